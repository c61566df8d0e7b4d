//! The checkers that can judge a recorded history. They are the choices of `orrery check --model`.

use crate::{aggregates, causal, convergence, linearizability, sessions, transactions};

pub use crate::checker::{Checker, Judge, Options, Start};

/// Returns every checker, grouped by family.
pub fn subjects() -> impl Iterator<Item = &'static Checker> {
    let families: [&'static [Checker]; 6] = [
        &linearizability::SUBJECTS,
        // There is one family on each line.
        &causal::SUBJECTS,
        &sessions::SUBJECTS,
        &transactions::SUBJECTS,
        &convergence::SUBJECTS,
        &aggregates::SUBJECTS,
    ];
    families.into_iter().flatten()
}

/// Returns the checker of this name.
pub fn subject(name: &str) -> Option<&'static Checker> {
    subjects().find(|subject| subject.name == name)
}
