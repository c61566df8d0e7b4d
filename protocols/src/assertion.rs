//! Assertions: invariants of one node's state, which fail at the first wrong step and before a client is harmed.
//!
//! The harness knows them by the last word of their names. It sets them aside in a run with a planted bug or with a
//! fault outside the model, so that such a run shows its harm.

use serde::Serialize;

use orrery_sim::plan::ActionKind;
use orrery_sim::step::Event;
use orrery_sim::{Monitor, Node, NodeId, Protocol, Step, Violation, WorldRef};

type Record<N> = <<N as Node>::Protocol as Protocol>::Record;

/// An event at one node, and the world after it.
#[non_exhaustive]
pub struct Turn<'a, N: Node> {
    /// The node.
    pub id: NodeId,
    /// Its state; `None` if it went down in the event.
    pub node: Option<&'a N>,
    /// The event.
    pub step: &'a Step<N::Protocol>,
    /// The world.
    pub world: WorldRef<'a, N>,
}

impl<'a, N: Node> Turn<'a, N> {
    /// Whether the node has just restarted.
    pub fn is_restart(&self) -> bool {
        matches!(&self.step.event, Event::Deed(it) if it.kind() == Some(ActionKind::Restart))
    }

    /// The sender, if the event is a message of this kind.
    #[inline]
    pub fn sender_of(&self, wanted: &str) -> Option<NodeId> {
        match &self.step.event {
            Event::Arrive { message, kind, .. } if kind.name == wanted => Some(message.from),
            _ => None,
        }
    }

    /// The durable records of any node, newest first.
    pub fn disk(&self, id: NodeId) -> impl DoubleEndedIterator<Item = &'a Record<N>> + use<'a, N> {
        self.world.journal(id).records().rev()
    }

    /// The node's state, if all its writes are durable and it is due to be compared with its whole journal. That is
    /// after a restart, and after syncs that grow rarer with the journal, so that a run takes linear time.
    pub fn state_to_compare(&self) -> Option<&'a N> {
        const CHECKS_PER_DOUBLING: u64 = 4;
        let is_due = match self.step.event {
            Event::Synced { through, .. } => {
                let spacing = through.0.next_power_of_two().div_ceil(2 * CHECKS_PER_DOUBLING);
                through.0.is_multiple_of(spacing)
            }
            _ => self.is_restart(),
        };
        let journal = is_due.then(|| self.world.journal(self.id))?;
        // Records that follow a sync reach the journal only when the disk has answered it.
        let is_durable =
            journal.written() == journal.durable() && !self.world.waits_for_disk(self.id);
        self.node.filter(|_| is_durable)
    }
}

/// Returns what is wrong with the node, as a sentence without its subject. `M` is the memory of the check.
type Check<N, M> = fn(&mut M, &Turn<'_, N>) -> Option<String>;

/// A monitor that checks a node after each of its events, and after the loss of its disk.
pub fn assertion<N: Node + Clone, M: Clone + Default + Serialize + Send + 'static>(
    name: &'static str,
    requirement: &'static str,
    check: Check<N, M>,
) -> Box<dyn Monitor<N>> {
    Box::new(Assertion { name, requirement, check, memory: M::default() })
}

#[derive(Clone, Serialize)]
struct Assertion<N: Node, M> {
    #[serde(skip)]
    name: &'static str,
    #[serde(skip)]
    requirement: &'static str,
    #[serde(skip)]
    check: Check<N, M>,
    memory: M,
}

impl<N: Node + Clone, M: Clone + Serialize + Send + 'static> Monitor<N> for Assertion<N, M> {
    fn name(&self) -> &'static str {
        self.name
    }

    fn after(&mut self, step: &Step<N::Protocol>, world: WorldRef<'_, N>) -> Result<(), Violation> {
        let wiped = match &step.event {
            Event::Deed(action) if action.kind() == Some(ActionKind::Wipe) => action.node,
            _ => None,
        };
        let Some(id) = step.handled_by.or(wiped) else { return Ok(()) };
        let node = world.node(id);
        let Some(fact) = (self.check)(&mut self.memory, &Turn { id, node, step, world }) else {
            return Ok(());
        };
        let facts = vec![format!("{id} {fact}")];
        Err(Violation { rule: self.name, source: self.requirement, facts, nodes: vec![id] })
    }
}

/// The first difference between a map in memory and the map that the journal implies. Both are in the order of keys.
pub fn differs<K: Ord + std::fmt::Display, V: PartialEq + std::fmt::Debug>(
    what: &str,
    memory: impl IntoIterator<Item = (K, V)>,
    journal: impl IntoIterator<Item = (K, V)>,
) -> Option<String> {
    let (mut memory, mut journal) = (memory.into_iter(), journal.into_iter());
    let pairs = std::iter::repeat_with(|| [memory.next(), journal.next()]);
    let pair = pairs.take_while(|pair| *pair != [None, None]).find(|[one, other]| one != other)?;
    let key = pair.iter().flatten().map(|(key, _)| key).min()?;
    let [has, implied] = pair.each_ref().map(|entry| match entry {
        Some((of, value)) if of == key => format!("{value:?}"),
        _ => "nothing".into(),
    });
    Some(format!("has {has} as {what} {key}, but its journal implies {implied}"))
}
