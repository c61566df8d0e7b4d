//! What a value must contain: each write, unless an edit that has seen it has removed or replaced it.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::nested::Path;
use crate::replicas::{Error, Outcome, Updates};

pub const NOTHING_LOST: &str = "a write stays until an edit that has seen it removes it";
pub const NOTHING_RETURNS: &str = "a write is gone after an edit that has seen it removes it";

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Edit {
    Write(Path),
    /// Removes all that begins with this path.
    Remove(Path),
}

pub fn check(shown: &BTreeSet<Path>, updates: &Updates<Edit>, overwrites: bool) -> Outcome<()> {
    let mut expected = BTreeSet::new();
    for write in updates.iter() {
        let Edit::Write(path) = &write.edit else { continue };
        let mut later = updates.iter().rev().filter(|update| update.follows(write.name));
        if !later.any(|update| removes(&update.edit, path, overwrites)) {
            expected.insert(path.clone());
        }
    }
    if let Some(path) = expected.difference(shown).next() {
        return Err(Error { property: NOTHING_LOST, text: format!("{path:?} is missing") });
    }
    if let Some(path) = shown.difference(&expected).next() {
        return Err(Error { property: NOTHING_RETURNS, text: format!("{path:?} is there") });
    }
    Ok(())
}

fn removes(edit: &Edit, written: &[u8], overwrites: bool) -> bool {
    match edit {
        Edit::Write(path) => overwrites && written.starts_with(&path[..path.len() - 1]),
        Edit::Remove(path) => written.starts_with(path),
    }
}
