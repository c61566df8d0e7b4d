//! What a test does differently if its nodes are adapters for programs, such as those of `orrery-tokio`.

use orrery_sim::erased::AnyNode;
use orrery_sim::{Node, NodeId};

use crate::run::case::{Case, CaseError, RunOptions};
use crate::run::definition::Definition;
use crate::run::runner::Runner;

/// The advice that ends a test's messages, for people who wrote a program and no handlers.
#[doc(hidden)]
#[derive(Clone, Copy, Debug)]
pub struct Adapter {
    /// For a call that does not return.
    pub(super) hang: &'static str,
    /// For runs that differ.
    pub(super) leak: &'static str,
}

impl Adapter {
    /// With the advice for a call that does not return, and for runs that differ.
    pub const fn new(hang: &'static str, leak: &'static str) -> Self {
        Self { hang, leak }
    }
}

/// One start of a node, up to its crash.
struct Life {
    incarnation: u32,
    /// The events that called it.
    events: Vec<u64>,
    /// A copy after the last of them.
    node: AnyNode,
}

/// Runs `case`, and then replays each start of each node alone. Returns the first event that differs, and how. Whole runs
/// can repeat although their nodes share memory, but a step back replays single nodes.
pub(super) fn replay_alone(
    definition: &dyn Definition,
    case: &Case,
) -> Result<Option<(u64, String)>, CaseError> {
    let mut runner = Runner::new(definition, case, &RunOptions::default())?;
    let mut lives: Vec<Vec<Life>> =
        NodeId::all(runner.world().node_count()).map(|_| vec![]).collect();
    while runner.step() && !runner.has_panicked() {
        let world = runner.world();
        let Some(id) = world.last().handled_by else { continue };
        let Some(node) = world.node(id).cloned() else { continue };
        let (incarnation, event) = (world.incarnation(id), world.events());
        match lives[id.index()].last_mut().filter(|life| life.incarnation == incarnation) {
            Some(life) => {
                life.events.push(event);
                life.node = node;
            }
            None => lives[id.index()].push(Life { incarnation, events: vec![event], node }),
        }
    }
    drop(runner);
    let difference = |life: &Life| {
        let (call, difference) = life.node.replay_alone()?;
        Some((life.events.get(call).copied().unwrap_or_default(), difference))
    };
    Ok(lives.iter().flatten().filter_map(difference).min())
}
