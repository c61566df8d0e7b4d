//! Explains an impossible value by the writes that it consists of.

use std::collections::BTreeSet;

use crate::model::Sources;
use crate::shown::precedes;

use super::consistency::Consistency;
use super::erased::{Erased, Operation};
use super::parts::Part;

/// What is wrong with one write in a value.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Flaw {
    Failed,
    /// It was invoked after the read had returned.
    Later,
    Doubled,
    Missing,
}

/// Returns a write that makes the response of `read` impossible, if the model can [split](Model::sources) that response.
pub(super) fn wrong_write<'a>(
    model: &dyn Erased,
    part: &Part<'a>,
    read: &Operation,
    consistency: Consistency,
) -> Option<(Flaw, &'a Operation)> {
    let all: Vec<_> = part.operations.iter().chain(&part.failed).copied().collect();
    let Sources { writes: sources, only_grows } = model.sources(read, &all)?;
    let has_real_time = consistency == Consistency::Linearizable;

    let mut seen = BTreeSet::new();
    for write in sources.iter().map(|&index| all[index]) {
        if model.is_pure(write.input, write.output()) {
            return None;
        }
        // The explanation of a value of one write is found without a split.
        let is_part = sources.len() > 1;
        if is_part && write.is_failed() {
            return Some((Flaw::Failed, write));
        }
        if is_part && has_real_time && read.completed()?.time < write.invoked.time {
            return Some((Flaw::Later, write));
        }
        if !seen.insert(write.id) {
            return Some((Flaw::Doubled, write));
        }
    }
    if !has_real_time {
        return None;
    }

    // A write may be absent because another one has overwritten it, but not if the value began before it.
    let first = all[*sources.first()?];
    let missing = part.operations.iter().find(|write| {
        !model.is_pure(write.input, write.output())
            && !seen.contains(&write.id)
            && precedes(write, read)
            && (only_grows || model.builds_on_state(write.input) && precedes(first, write))
    });
    missing.map(|write| (Flaw::Missing, *write))
}
