//! The defaults that built-in scenarios have changed since their release. An older token gets them back as overrides, and so
//! repeats its run.

use crate::overrides::Override;

/// The scenario, a knob or parameter, its released value, and today's. The values are written as in the file.
const CHANGED: [(&str, &str, &str, &str); 4] = [
    ("peers/swarm", "pieces", "16", "32"),
    ("peers/swarm", "free_riders", "1", "4"),
    ("service/edge", "utilisation", "\"50%\"", "\"90%\""),
    ("service/edge", "outage", "\"8s\"", "\"2s\""),
];

/// The text of the scenario `name` with its released defaults, and the overrides that have the same effect.
pub(super) fn released(name: &str, mut text: String) -> (String, Vec<Override>) {
    let mut overrides = Vec::new();
    for (_, key, released, today) in CHANGED.into_iter().filter(|change| change.0 == name) {
        text = text.replacen(&format!("{key} = {today}"), &format!("{key} = {released}"), 1);
        overrides.push(Override { key: key.into(), value: released.trim_matches('"').into() });
    }
    (text, overrides)
}
