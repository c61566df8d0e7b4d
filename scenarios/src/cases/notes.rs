//! Selects the notes that are true with the settings and the planted bugs of a run.

use orrery_sim::suggest::did_you_mean;

use crate::cases::overrides::Override;
use crate::cases::scenario::{Scenario, plain};
use crate::document::error::{Problem, Problems};
use crate::document::tree::{Entry, Tree, Value};
use crate::format::keys::{WITH, WITHOUT_BUGS};

impl Scenario {
    /// Removes the notes that need other settings, or the absence of a planted bug, from `document`.
    pub(crate) fn select_notes(
        &self,
        document: &mut Tree,
        overrides: &[Override],
        bugs: &[String],
        problems: &mut Problems,
    ) {
        let planted = [&texts(&plain(document), "bugs"), bugs].concat();
        let is_false =
            |note: &Tree| texts(note, WITHOUT_BUGS).iter().any(|it| planted.contains(it));
        if let Value::Table(table) = &mut document.value
            && let Some(entry) = table.get_mut("notes")
            && let Value::List(notes) = &mut entry.value.value
        {
            notes.retain(|note| self.is_told(note, overrides, problems) && !is_false(note));
        }
    }

    fn is_told(&self, note: &Tree, overrides: &[Override], problems: &mut Problems) -> bool {
        let Some(with) = note.as_table().and_then(|table| table.get(WITH)) else { return true };
        let Some(needs) = with.value.as_table() else {
            let message = format!("`{WITH}` is {}, not a table", with.value.kind());
            problems.push(with.value.problem(message).help("write `with = { pre_vote = true }`"));
            return false;
        };
        let mut is_told = true;
        for need in &needs.0 {
            is_told &= self.is_set(need, overrides, problems);
        }
        is_told
    }

    /// Whether a setting has the value of `need`, or one in its list.
    fn is_set(&self, need: &Entry, overrides: &[Override], problems: &mut Problems) -> bool {
        let offers = &self.header().settings;
        let Some(offer) = offers.iter().find(|offer| offer.key.name == need.key) else {
            let keys: Vec<&str> = offers.iter().map(|offer| offer.key.name.as_str()).collect();
            let message = format!("`settings` does not offer `{}`", need.key);
            let help = did_you_mean(&need.key, &keys, "settings");
            problems.push(Problem::at(&need.key_place, message).help(help));
            return false;
        };
        let offered: Vec<&str> = offer.values.iter().map(|(value, _)| value.as_str()).collect();
        let setting = self.setting(offer, overrides);
        let wanted = match &need.value.value {
            Value::List(values) => values.as_slice(),
            _ => std::slice::from_ref(&need.value),
        };
        let mut is_set = false;
        for tree in wanted {
            let value = tree.as_argument().unwrap_or_default();
            if !offered.contains(&value.as_str()) {
                let message = format!("the setting `{}` does not offer {}", need.key, tree.shown());
                problems.push(tree.problem(message).help(did_you_mean(&value, &offered, "values")));
            }
            is_set |= value == setting.chosen().value;
        }
        is_set
    }
}

/// The texts in the list under `key`. The reader of the scenario reports anything else.
fn texts(tree: &Tree, key: &str) -> Vec<String> {
    match tree.as_table().and_then(|table| table.get(key)).map(|entry| &entry.value.value) {
        Some(Value::List(items)) => {
            items.iter().filter_map(Tree::as_text).map(String::from).collect()
        }
        _ => vec![],
    }
}
