//! Understands the tokens of releases before 0.2.0. Their first five digits are a hash of the whole text, with its prose.

use orrery_sim::Digest;

use super::{Token, first_digits};
use crate::cases::overrides::Override;
use crate::cases::scenario::Scenario;
use crate::format::read::ONE_SEED;
use crate::format::read::settings::{NUMBERS, SETTINGS};

/// The code of the tokens of release 0.1.0. No release has made a smaller one.
pub(super) const OLDEST_CODE: usize = 0x2e6;

/// The digits of a short file of three-phase commit also covered this digest of its random faults.
const THREE_PHASE_FAULTS: &str = "72582850";

/// The defaults that built-in scenarios have changed: the scenario, its digits before the change, the key, and its value then.
const CHANGED_DEFAULTS: [(&str, &str, &str, &str); 4] = [
    ("peers/swarm", "83d9d", "pieces", "16"),
    ("peers/swarm", "83d9d", "free_riders", "1"),
    ("service/edge", "592ed", "utilisation", "50%"),
    ("service/edge", "592ed", "outage", "8s"),
];

/// The overrides that give a token the defaults which its scenario had then.
pub(super) fn earlier_defaults(token: &Token) -> Vec<Override> {
    let mut overrides = vec![];
    for (scenario, digits, key, value) in CHANGED_DEFAULTS {
        if token.scenario == scenario && token.scenario_digits() == digits {
            overrides.push(Override { key: key.into(), value: value.into() });
        }
    }
    overrides
}

/// Whether such a release has made `digits` from the present text of a user's file, and from that of its plan file.
pub(super) fn is_of_file(digits: &str, scenario: &Scenario) -> bool {
    let text = without_offers(scenario);
    let mut texts = Vec::from(as_saved(&text));
    texts.push(text + THREE_PHASE_FAULTS);
    for text in &texts {
        let is_hashed = |line: &&str| line.trim_end().strip_prefix(ONE_SEED) != Some(" = true");
        let text: String = text.split_inclusive('\n').filter(is_hashed).collect();
        let hashed = match scenario.plan_file() {
            None => vec![text],
            Some(file) => as_saved(file.text()).map(|plan| format!("{text}\0{plan}")).into(),
        };
        if hashed.iter().any(|text| text_digits(text) == digits) {
            return true;
        }
    }
    false
}

pub(super) fn text_digits(text: &str) -> String {
    first_digits(Digest::of(text).expect("a text has a digest"))
}

/// The text, and the forms in which Windows saves it. Release 0.1.0 hashed the bytes of a file.
fn as_saved(text: &str) -> [String; 3] {
    let windows = text.replace('\n', "\r\n");
    [text.into(), format!("\u{feff}{windows}"), windows]
}

/// The text without the lines of `settings = ..` and `numbers = ..`, which were not hashed.
fn without_offers(scenario: &Scenario) -> String {
    let mut text = scenario.text().to_string();
    let entries = scenario.document().as_table().into_iter().flat_map(|table| table.0.iter().rev());
    for entry in entries.filter(|entry| [SETTINGS, NUMBERS].contains(&entry.key.as_str())) {
        let (start, end) = (entry.key_place.span.start, entry.value.place.span.end);
        // Other tables can stand between those of `[[settings]]`, so that form was hashed.
        if start == 0 || text[..start].ends_with('\n') {
            let end = text[end..].find('\n').map_or(text.len(), |rest| end + rest + 1);
            text.replace_range(start..end, "");
        }
    }
    text
}
