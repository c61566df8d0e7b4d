//! The monitor of an invariant that reads the node of each event.

use orrery_sim::erased::{AnyNode, AnyProtocol};
use orrery_sim::monitor::{Caveat, MonitorState};
use orrery_sim::step::Event;
use orrery_sim::{Digest, Monitor, NodeId, Step, Value, Violation, WorldRef};

/// The facts against an invariant, and the nodes that they name.
pub(super) struct Conflict {
    pub facts: Vec<String>,
    pub nodes: Vec<NodeId>,
}

/// An invariant with its memory.
pub(super) trait Invariant: Clone + Send + 'static {
    /// What it requires. A failure prints this after its name.
    const REQUIREMENT: &'static str;

    /// Whether it is also shown a node that waits for a sync.
    const SEES_SYNCING_NODES: bool = false;

    /// Notes that a node has lost its memory.
    fn forget(&mut self, _: NodeId) {}

    /// Checks a node that has handled an event.
    fn check(
        &mut self,
        id: NodeId,
        node: &AnyNode,
        world: WorldRef<'_, AnyNode>,
    ) -> Result<(), Conflict>;

    /// As [`Monitor::why_not_checked`].
    fn why_not_checked(&self) -> Option<String>;

    /// Why a violation may have gone unnoticed.
    fn why_undecided(&self) -> Option<String> {
        None
    }

    /// All that later verdicts depend on. The explorer merges states in which this is equal.
    fn memory(&self) -> Value;

    /// As [`Monitor::defer`].
    fn defer(&mut self) -> bool {
        false
    }

    /// As [`Monitor::catch_up`].
    fn catch_up(&mut self, _: WorldRef<'_, AnyNode>) -> bool {
        true
    }

    fn named(self, name: &'static str) -> Box<dyn Monitor<AnyNode>> {
        Box::new(Named { name, invariant: self })
    }
}

#[derive(Clone)]
struct Named<I> {
    name: &'static str,
    invariant: I,
}

impl<I: Invariant> Monitor<AnyNode> for Named<I> {
    fn name(&self) -> &'static str {
        self.name
    }

    fn after(
        &mut self,
        step: &Step<AnyProtocol>,
        world: WorldRef<'_, AnyNode>,
    ) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        // The only action that calls a handler is a restart.
        if matches!(step.event, Event::Start { .. } | Event::Action(_)) {
            self.invariant.forget(id);
        }
        let Some(node) = world.node(id) else { return Ok(()) };
        // A real node would still be inside its call of `sync`, and a crash undoes what the handler did after it.
        if !I::SEES_SYNCING_NODES && world.is_blocked_by_sync(id) {
            return Ok(());
        }
        self.invariant.check(id, node, world).map_err(|Conflict { facts, mut nodes }| {
            nodes.dedup();
            Violation { rule: self.name, source: I::REQUIREMENT, facts, nodes }
        })
    }

    fn defer(&mut self) -> bool {
        self.invariant.defer()
    }

    fn catch_up(&mut self, world: WorldRef<'_, AnyNode>) -> bool {
        self.invariant.catch_up(world)
    }

    fn checks_steps_only(&self) -> bool {
        true
    }

    fn why_not_checked(&self, _: WorldRef<'_, AnyNode>) -> Option<String> {
        self.invariant.why_undecided().or_else(|| self.invariant.why_not_checked())
    }

    fn caveat(&self) -> Option<Caveat> {
        self.invariant.why_undecided().map(Caveat::Undecided)
    }
}

impl<I: Invariant> MonitorState<AnyNode> for Named<I> {
    fn copy(&self) -> Box<dyn Monitor<AnyNode>> {
        Box::new(self.clone())
    }

    fn memory(&self) -> Digest {
        super::digest(&self.invariant.memory())
    }

    fn memory_tree(&self) -> Value {
        self.invariant.memory()
    }
}
