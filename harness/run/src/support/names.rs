//! Interns the names of types, fields, actions and invariants that come from a file. In a live run they are constants of the
//! program, and [`Value`](orrery_sim::Value) requires constants.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

/// More names than any protocol has types and fields. A file with more is not the recording of a run.
const NAMES_MAX: usize = 1 << 16;

/// Each name once. They are kept until the program ends.
static NAMES: Mutex<BTreeSet<&'static str>> = Mutex::new(BTreeSet::new());

/// The constant equal to `name`.
///
/// # Errors
/// If there are too many names.
pub fn constant(name: &str) -> Result<&'static str, String> {
    let mut names = NAMES.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(known) = names.get(name) {
        return Ok(known);
    }
    if names.len() == NAMES_MAX {
        return Err(format!("it has more than {NAMES_MAX} names of types and fields"));
    }
    // Protocols have few names, so this leaks little memory.
    let made: &'static str = Box::leak(name.into());
    names.insert(made);
    Ok(made)
}
