//! Invariants that a user states in one line: nodes agree on a log or a value, and fields survive a restart.
//!
//! They become ordinary monitors beside those of the protocol, so every search checks them.

pub(crate) mod agreement;
mod durable;
mod fields;
mod panel;

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use orrery_sim::erased::AnyNode;
use orrery_sim::{Digest, Monitor, NodeId, Panel, Value, World};

use crate::run::case::{Case, CaseError};
use crate::run::panics;
use crate::support::names::constant;

use agreement::{Agreement, Decisions};
use durable::Durable;

/// An invariant over fields of the state that nodes show. A dot leads to an inner field: `acceptor.promised`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum StateCheck {
    /// A restart restores this field, except while writes of the node wait for a sync.
    Durable(String),
    /// This field has at most one value other than null, at all nodes and times.
    AgreedValue(String),
    /// Each position of this log has at most one committed entry, at all nodes and times.
    AgreedLog(LogFields),
}

/// The fields that make up a node's log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct LogFields {
    /// A list, whose positions count from 1, or a map from positions to entries. A null entry is a gap.
    pub entries: String,
    /// The last committed position. If absent, all entries are committed.
    pub committed: Option<String>,
    /// The number of entries that were removed from the front of the list.
    pub compacted: Option<String>,
}

impl StateCheck {
    /// Its name in reports, such as `durable (term)`.
    pub fn name(&self) -> String {
        match self {
            Self::Durable(field) => format!("durable ({field})"),
            Self::AgreedValue(field) => format!("agreement ({field})"),
            Self::AgreedLog(LogFields { entries, committed: None, .. }) => {
                format!("agreement ({entries})")
            }
            Self::AgreedLog(LogFields { entries, committed: Some(last), .. }) => {
                format!("agreement ({entries} up to {last})")
            }
        }
    }

    fn paths(&self) -> Vec<&str> {
        match self {
            Self::Durable(field) | Self::AgreedValue(field) => vec![field],
            Self::AgreedLog(LogFields { entries, committed, compacted }) => [entries]
                .into_iter()
                .chain(committed)
                .chain(compacted)
                .map(String::as_str)
                .collect(),
        }
    }

    fn monitor(self, runs_programs: bool) -> Result<Box<dyn Monitor<AnyNode>>, String> {
        let name = constant(&self.name())?;
        if let Self::Durable(field) = &self {
            return Ok(Box::new(Durable::new(name, constant(field)?, runs_programs)));
        }
        let read = move |node: &AnyNode, id, decisions: &mut Decisions<_, _>| {
            let state = fields::state(node, &self.paths());
            match fields::decided(&self, &state) {
                Ok(entries) => entries
                    .into_iter()
                    .try_for_each(|(slot, entry)| decisions.compare(id, slot, entry)),
                Err(problem) => {
                    decisions.unreadable = Some(problem);
                    Ok(())
                }
            }
        };
        Ok(Box::new(Agreement::new(name, Arc::new(read), fields::Slot::tree, Value::clone)))
    }

    /// Refuses a check that fits the state of none of these nodes. Nodes with different roles may have different fields.
    fn validate(&self, started: &World<AnyNode>) -> Result<(), String> {
        let mut first_problem = None;
        for id in NodeId::all(started.node_count()) {
            let Some(node) = started.node(id) else { return Ok(()) };
            let state = fields::whole_state(node);
            match fields::decided(self, &state) {
                Ok(_) => return Ok(()),
                Err(problem) => first_problem.get_or_insert(problem),
            };
        }
        first_problem.map_or(Ok(()), Err)
    }
}

/// Adds the monitors for the state checks of `case` to those of its protocol. `world` has had no event.
pub(super) fn add(
    of_protocol: Box<dyn Panel>,
    case: &Case,
    world: &World<AnyNode>,
    runs_programs: bool,
) -> Result<Box<dyn Panel>, CaseError> {
    let checks = case.checks.state_checks();
    if checks.is_empty() {
        return Ok(of_protocol);
    }
    // A new version may bring the field.
    let started = if case.new_version().is_some() { None } else { after_start(world, case) };
    let mut monitors = vec![];
    for check in checks {
        let name = check.name();
        let error = |problem| CaseError(format!("`{name}` cannot be checked: {problem}"));
        if let Some(started) = &started {
            check.validate(started).map_err(error)?;
        }
        monitors.push(check.monitor(runs_programs).map_err(error)?);
    }
    Ok(Box::new(panel::Joined::new(of_protocol, monitors)))
}

/// A copy of the world in which the nodes have started. `None` if that fails, which the run itself reports.
fn after_start(world: &World<AnyNode>, case: &Case) -> Option<World<AnyNode>> {
    let mut copy = world.clone();
    for _ in 0..world.node_count() {
        panics::catch(|| copy.step(case.stop_at).map(drop)).ok()?.ok()?;
    }
    Some(copy)
}

/// The digest of a monitor's memory. It goes by the text, because the digest of a tree does not tell `0` from `[]`.
fn digest(memory: &Value) -> Digest {
    Digest::of(&format!("{memory:?}")).unwrap_or_default()
}
