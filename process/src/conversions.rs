//! Finds the values of a Python node that JSON gives another type. A story shows a tuple and a list alike.

use std::collections::BTreeSet;

use orrery_harness::Subject;
use orrery_run::runner::Runner;
use orrery_run::spec::{Case, CaseError, RunOptions};
use serde::Deserialize;

use crate::libraries::Library;
use crate::member::Member;

/// The nodes are asked after so many events.
const EVENTS: u64 = 500;

/// A field of a message or a record that does not arrive as it was written.
#[derive(Debug, Deserialize, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct Conversion {
    /// Whether it has a tuple. Otherwise it has a dict with a key that is no string.
    pub is_tuple: bool,
    /// The type of the message; `None` for a record of the journal.
    pub message: Option<String>,
    /// The name of the field.
    pub field: String,
}

/// The conversions in the beginning of a run of the protocol `process`.
///
/// # Errors
/// If the case cannot be run.
pub fn of(subject: &Subject, case: &Case) -> Result<BTreeSet<Conversion>, CaseError> {
    let mut found = BTreeSet::new();
    let definition = subject.definition();
    if definition.node_kind().has_kernel() {
        return Ok(found);
    }
    let mut runner = Runner::new(definition, case, &RunOptions::default())?;
    while runner.world().events() < EVENTS && runner.step() {
        let world = runner.world();
        let node = world.last().handled_by.and_then(|id| world.node(id)?.get::<Member>().process());
        if let Some(node) = node
            && node.breach.is_none()
            && node.program().command.library() == Some(Library::Python)
        {
            found.extend(node.conversions());
        }
    }
    Ok(found)
}
