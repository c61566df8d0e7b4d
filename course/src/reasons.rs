//! The author's reasons why some mutants and cheats are no mistakes.

use std::collections::BTreeMap;

use serde::Deserialize;

use crate::strength::Cheat;
use crate::{Assignment, Error, files};

pub(crate) const FILE: &str = "solutions/mutants.toml";

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Reasons {
    #[serde(default)]
    harmless: Vec<Harmless>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Harmless {
    why: String,
    #[serde(default)]
    mutants: Vec<String>,
    #[serde(default)]
    cheats: Vec<Cheat>,
}

impl Reasons {
    pub(crate) fn of(assignment: &Assignment) -> Result<Self, Error> {
        let text = files::text(&assignment.files, FILE).unwrap_or_default();
        toml::from_str(&text).map_err(|error| Error::toml(FILE, &text, &error))
    }

    /// The reasons, by the names of the mutants.
    pub(crate) fn by_mutant(&self) -> BTreeMap<String, String> {
        let pairs = self
            .harmless
            .iter()
            .flat_map(|group| group.mutants.iter().map(|name| (name.clone(), group.why.clone())));
        pairs.collect()
    }

    pub(crate) fn is_harmless(&self, cheat: Cheat) -> bool {
        self.harmless.iter().any(|group| group.cheats.contains(&cheat))
    }
}

impl Assignment {
    /// Reads the reasons for harmless mutants and cheats, so that a mistake there shows before any test has run.
    ///
    /// # Errors
    /// Returns an error if their file is invalid.
    #[doc(hidden)]
    pub fn validate_reasons(&self) -> Result<(), Error> {
        Reasons::of(self).map(drop)
    }
}
