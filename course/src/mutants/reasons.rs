//! The author's reasons why some mutants are no mistakes.

use std::collections::BTreeMap;

use serde::Deserialize;

use crate::{Assignment, Error, files};

pub(super) const FILE: &str = "solutions/mutants.toml";

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    #[serde(default)]
    harmless: Vec<Harmless>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Harmless {
    why: String,
    mutants: Vec<String>,
}

/// The reasons, by the names of the mutants.
pub(super) fn of(assignment: &Assignment) -> Result<BTreeMap<String, String>, Error> {
    let text = files::text(&assignment.files, FILE).unwrap_or_default();
    let file: File = toml::from_str(&text).map_err(|error| Error::toml(FILE, &text, &error))?;
    let pairs = file
        .harmless
        .iter()
        .flat_map(|group| group.mutants.iter().map(|name| (name.clone(), group.why.clone())));
    Ok(pairs.collect())
}
