//! Writes plan files.

use serde_json::Value as Json;

use orrery_sim::plan::Item;

use crate::document::error::Problems;
use crate::format::read;
use crate::format::write::case::item as entries;
use crate::format::write::{quoted, time};

use super::{Options, PlanFile};

/// Why a plan cannot be written.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PlanFileError {
    /// An item would be parsed as another one, or not at all.
    #[error("item {place} of the plan, a `{word}`, cannot be written: {problem}")]
    Item {
        /// The index of the item, from 0.
        place: usize,
        /// The name of the item's action.
        word: &'static str,
        /// A description of the problem.
        problem: String,
    },
}

/// The text of a plan file. Every item has been checked to parse to itself.
pub(crate) fn checked(
    scenario: &str,
    options: &Options,
    replaces: bool,
    items: &[Item<Json>],
) -> Result<String, PlanFileError> {
    let mut text = format!("format = 1\nscenario = {}\nreplaces = {replaces}\n", quoted(scenario));
    if let Some(seed) = options.seed {
        text += &["seed = ", &seed.to_string(), "\n"].concat();
    }
    text += &list("set", &options.overrides);
    text += &list("bugs", &options.bugs);
    if options.has_tentative_goals {
        text += "goals = false\n";
    }
    if let Some(end) = options.runs_until {
        text += &["runs_until = ", &time(end), "\n"].concat();
    }
    if items.is_empty() {
        text += "plan = []\n";
    }
    for (place, item) in items.iter().enumerate() {
        let written = self::item(item);
        if let Some(problem) = misread(item, &written) {
            return Err(PlanFileError::Item { place, word: item.action.word(), problem });
        }
        text += "\n[[plan]]\n";
        text += &written;
    }
    Ok(text)
}

/// The line with a list of texts, or nothing for an empty list.
fn list(key: &str, values: &[impl ToString]) -> String {
    if values.is_empty() {
        return String::new();
    }
    let texts: Vec<String> = values.iter().map(|value| quoted(&value.to_string())).collect();
    format!("{key} = [{}]\n", texts.join(", "))
}

/// The lines of one item.
fn item(item: &Item<Json>) -> String {
    let mut lines = String::new();
    for (key, value) in entries(item) {
        lines += &[key, " = ", &value, "\n"].concat();
    }
    lines
}

/// Why `text` does not parse to `item`; `None` if it does.
fn misread(item: &Item<Json>, text: &str) -> Option<String> {
    let file = match PlanFile::from_text("plan", &format!("format = 1\n[[plan]]\n{text}")) {
        Ok(file) => file,
        Err(errors) => return Some(errors.to_string()),
    };
    let mut problems = Problems::default();
    let back = read::lone_item(&file.items, &mut problems);
    if !problems.is_empty() {
        return Some(problems.into_errors("plan", &text.into()).to_string());
    }
    let meant: Item<Json> = Item {
        action: item.action.clone().try_map(|operation| Ok::<_, String>(plain(operation))).ok()?,
        ..item.clone()
    };
    (back != Some(meant)).then(|| String::from("it would read back as a different item"))
}

/// The same tree without null values in tables, which mean the same as missing ones.
fn plain(tree: Json) -> Json {
    match tree {
        Json::Object(fields) => {
            let fields = fields.into_iter().filter(|(_, value)| !value.is_null());
            Json::Object(fields.map(|(name, value)| (name, plain(value))).collect())
        }
        Json::Array(items) => items.into_iter().map(plain).collect(),
        Json::Null | Json::Bool(_) | Json::Number(_) | Json::String(_) => tree,
    }
}
