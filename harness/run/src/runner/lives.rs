//! When each node was up, paused or down.

use orrery_sim::plan::ActionKind;
use orrery_sim::step::{ActionOutcome, Step};
use orrery_sim::{NodeId, Protocol, Sequence, SimTime};

/// A crash, wipe, restart, pause or resumption that has had an effect.
#[derive(Clone, Copy, Debug)]
pub struct Transition {
    pub event: u64,
    pub time: SimTime,
    pub node: NodeId,
    pub kind: ActionKind,
}

impl Transition {
    pub(super) fn of<P: Protocol>(action: &ActionOutcome, step: &Step<P>) -> Option<Self> {
        use ActionKind::{Crash, Pause, Restart, Resume, Wipe};
        let kind =
            action.kind().filter(|it| matches!(it, Crash | Wipe | Restart | Pause | Resume))?;
        Some(Self { event: step.number, time: step.time, node: action.node?, kind })
    }

    /// The condition of its node from then on.
    pub const fn condition(&self) -> Condition {
        match self.kind {
            ActionKind::Crash | ActionKind::Wipe => Condition::Down,
            ActionKind::Pause => Condition::Paused,
            _ => Condition::Up,
        }
    }
}

/// Whether a node can handle events.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Condition {
    /// It runs.
    Up,
    /// It keeps its state, and its events wait.
    Paused,
    /// It has crashed.
    Down,
}

/// The transitions of a whole run.
pub struct Lives {
    all: Vec<Transition>,
    by_node: Vec<Vec<Transition>>,
}

impl Lives {
    pub(super) fn new(transitions: &Sequence<Transition>, nodes: u32) -> Self {
        let mut by_node = vec![vec![]; nodes as usize];
        for transition in transitions {
            by_node[transition.node.index()].push(*transition);
        }
        Self { all: transitions.iter().copied().collect(), by_node }
    }

    /// All transitions, in order.
    pub fn all(&self) -> &[Transition] {
        &self.all
    }

    /// Those of one node.
    pub fn of(&self, node: NodeId) -> &[Transition] {
        self.by_node.get(node.index()).map_or(&[], Vec::as_slice)
    }

    /// The number of nodes.
    pub fn nodes(&self) -> u32 {
        self.by_node.len() as u32
    }

    /// The condition of `node` after `event`.
    pub fn condition(&self, node: NodeId, event: u64) -> Condition {
        let own = self.of(node);
        let earlier = &own[..own.partition_point(|it| it.event <= event)];
        earlier.last().map_or(Condition::Up, Transition::condition)
    }

    /// Whether `node` is down after `event`.
    pub fn is_down(&self, node: NodeId, event: u64) -> bool {
        self.condition(node, event) == Condition::Down
    }

    /// The nodes that are up or paused after `event`.
    pub fn running(&self, event: u64) -> impl Iterator<Item = NodeId> {
        NodeId::all(self.nodes()).filter(move |node| !self.is_down(*node, event))
    }
}
