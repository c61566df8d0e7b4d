//! The reasons why some mutants are no mistakes, from `reasons.toml`.

use std::collections::BTreeMap;

use serde::Deserialize;

use crate::MUTANTS;

/// Why no sweep can detect a mutant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Kind {
    /// The nodes send, write and answer the same as without it.
    Equivalent,
    /// The nodes behave differently, and the protocol is still safe and live.
    Harmless,
}

/// A reason, and the mutants for which it holds.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Reason {
    pub(crate) kind: Kind,
    pub(crate) why: String,
    mutants: Vec<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct File {
    #[serde(default)]
    reason: Vec<Reason>,
}

/// The reasons by the numbers of their mutants.
///
/// # Errors
/// If the text is invalid, or names a mutant twice or one that does not exist.
pub(crate) fn read(text: &str) -> Result<BTreeMap<usize, Reason>, String> {
    let file: File = toml::from_str(text).map_err(|error| format!("reasons.toml: {error}"))?;
    let (mut reasons, mut errors) = (BTreeMap::new(), vec![]);
    for reason in &file.reason {
        for name in &reason.mutants {
            match MUTANTS.iter().position(|mutant| mutant.name == name) {
                Some(id) if reasons.insert(id, reason.clone()).is_none() => {}
                Some(_) => errors.push(format!("reasons.toml has two reasons for {name}")),
                None => errors.push(format!("reasons.toml names no mutant of the code: {name}")),
            }
        }
    }
    if errors.is_empty() { Ok(reasons) } else { Err(errors.join("\n")) }
}
