//! Assertions about the state of one node. They catch a bug at its first wrong step, long before a client is harmed.
//!
//! They assume the protocol's fault model. The harness knows them by the last word of their names, and sets them aside in a
//! run with other faults or with a planted bug, so that such a run shows its harm.

use serde::Serialize;

use orrery_sim::step::Event;
use orrery_sim::{Monitor, Node, NodeId, Protocol, Step, Violation, WorldRef};

/// The fields of a node agree with each other, and it leaves no work undone.
pub(crate) const STATE: &str = "State Assertions";
/// A restart would restore what the node has in memory.
pub(crate) const JOURNAL: &str = "Journal Assertions";
/// What a node believes of others is true, and it keeps its promises to them.
pub(crate) const PEER: &str = "Peer Assertions";

/// How many records or entries at the end of a log are compared after an ordinary event.
pub(crate) const RECENT: usize = 4;

/// The error has the requirement, and the fact about the node that contradicts it.
pub(crate) type Check = Result<(), (&'static str, String)>;

/// Returns an error unless the condition holds. The fact is a format string whose subject, the node, is left out.
macro_rules! ensure {
    ($requirement:literal, $holds:expr, $($fact:tt)+) => {
        let holds: bool = $holds;
        if !holds {
            return Err(($requirement, format!($($fact)+)));
        }
    };
}

pub(crate) use ensure;

type RecordOf<N> = <<N as Node>::Protocol as Protocol>::Record;

/// A node that has just handled an event.
pub(crate) struct After<'a, N: Node> {
    pub id: NodeId,
    pub node: &'a N,
    pub step: &'a Step<N::Protocol>,
    pub world: WorldRef<'a, N>,
}

impl<'a, N: Node> After<'a, N> {
    /// Whether the event was the node's restart.
    pub(crate) fn is_restart(&self) -> bool {
        let restart = Some(orrery_sim::plan::ActionKind::Restart);
        matches!(&self.step.event, Event::Deed(outcome) if outcome.kind() == restart)
    }

    pub(crate) const fn is_sync(&self) -> bool {
        matches!(self.step.event, Event::Synced { .. })
    }

    /// Whether the event was a sync or a restart, or has notes. No summary hides these events from a monitor.
    pub(crate) fn is_notable(&self) -> bool {
        !self.step.notes.is_empty() || self.is_sync() || self.is_restart()
    }

    /// Whether all that the node has written is durable, so that its disk must agree with its memory.
    pub(crate) fn is_all_durable(&self) -> bool {
        let journal = self.world.journal(self.id);
        journal.durable() == journal.written() && !self.world.waits_for_disk(self.id)
    }

    /// The durable records of any node, newest first.
    pub(crate) fn disk(
        &self,
        id: NodeId,
    ) -> impl ExactSizeIterator<Item = &'a RecordOf<N>> + Clone + use<'a, N> {
        self.world.journal(id).records().rev()
    }
}

/// A monitor that checks a node after each [notable](After::is_notable) event. A wrong state that arises between two of
/// them is seen at the second.
pub(crate) fn assertions<N: Node>(
    name: &'static str,
    check: impl Fn(&After<'_, N>) -> Check + Clone + Send + 'static,
) -> Box<dyn Monitor<N>> {
    with_memory(name, (), move |(), after| if after.is_notable() { check(after) } else { Ok(()) })
}

/// A monitor that checks a node after each event, and remembers something of earlier ones.
pub(crate) fn with_memory<N: Node, M: Clone + Serialize + Send + 'static>(
    name: &'static str,
    memory: M,
    check: impl Fn(&mut M, &After<'_, N>) -> Check + Clone + Send + 'static,
) -> Box<dyn Monitor<N>> {
    Box::new(Assertions { name, memory, check })
}

#[derive(Clone, Serialize)]
struct Assertions<M, F> {
    name: &'static str,
    memory: M,
    #[serde(skip)]
    check: F,
}

impl<N: Node, M, F> Monitor<N> for Assertions<M, F>
where
    M: Clone + Serialize + Send + 'static,
    F: Fn(&mut M, &After<'_, N>) -> Check + Clone + Send + 'static,
{
    fn name(&self) -> &'static str {
        self.name
    }

    fn after(&mut self, step: &Step<N::Protocol>, world: WorldRef<'_, N>) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        let Some(node) = world.node(id) else { return Ok(()) };
        let result = (self.check)(&mut self.memory, &After { id, node, step, world });
        result.map_err(|(requirement, fact)| Violation {
            rule: self.name,
            source: requirement,
            facts: vec![format!("{id} {fact}, at {}", step.time)],
            nodes: vec![id],
        })
    }
}

/// A value for a fact, or `none`.
pub(crate) fn or_none(value: Option<impl std::fmt::Debug>) -> String {
    value.map_or_else(|| "none".into(), |value| format!("{value:?}"))
}
