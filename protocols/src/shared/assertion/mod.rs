//! Assertions: invariants of one node's state, which fail at the first wrong step and before a client is harmed.
//!
//! A server that forgets to write its vote harms nobody until it crashes and votes again. An assertion fails at the missing write.
//! A run with a planted bug, or with a fault beyond the fault model, skips the assertions unless the scenario names one. A run that skips
//! all its other properties is unknown, even if the assertions hold.
//!
//! To add one, write the requirement, its condition, and the fact to print, as in `raft/invariants/assertions.rs`. This module makes the
//! monitors, and `Monitor::is_assertion` marks them. State what must be true, and not what the handler does. Then hunt the correct
//! protocol, and a mistake that you invent afterwards.

pub(crate) mod requirements;

use serde::Serialize;

use orrery_sim::borrowed::Records;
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
        matches!(&self.step.event, Event::Action(it) if it.word == const { ActionKind::Restart.word() })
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
    pub fn disk(
        &self,
        id: NodeId,
    ) -> impl DoubleEndedIterator<Item = &'a Record<N>> + ExactSizeIterator + Clone + use<'a, N>
    {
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
        self.node.filter(|_| is_due && self.is_all_durable())
    }

    /// Whether all that the node has written is durable, so that its disk must agree with its memory.
    pub(crate) fn is_all_durable(&self) -> bool {
        let journal = self.world.journal(self.id);
        // Records that follow a sync reach the journal only when the disk has answered it.
        journal.written() == journal.durable() && !self.world.waits_for_disk(self.id)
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
    let check = move |memory: &mut M, turn: &Turn<'_, N>| {
        check(memory, turn).map_or(Ok(()), |fact| Err((requirement, fact)))
    };
    Box::new(Assertion { name, check, memory: M::default() })
}

/// Journal Assertions: `check` compares a node with its durable records, oldest first, whenever they must agree.
pub fn journal_assertions<N: Node + Clone>(
    check: fn(&N, Records<'_, Record<N>>) -> Option<String>,
) -> Box<dyn Monitor<N>> {
    let check = move |(): &mut (), turn: &Turn<'_, N>| {
        let records = turn.world.journal(turn.id).records();
        let fact = turn.state_to_compare().and_then(|node| check(node, records));
        fact.map_or(Ok(()), |fact| Err(("a restart restores what a node has in memory", fact)))
    };
    Box::new(Assertion { name: "Journal Assertions", check, memory: () })
}

#[derive(Clone, Serialize)]
struct Assertion<M, F> {
    #[serde(skip)]
    name: &'static str,
    #[serde(skip)]
    check: F,
    memory: M,
}

impl<N: Node, M, F> Monitor<N> for Assertion<M, F>
where
    M: Clone + Serialize + Send + 'static,
    F: Fn(&mut M, &Turn<'_, N>) -> requirements::Check + Clone + Send + 'static,
{
    fn is_assertion(&self) -> bool {
        true
    }

    fn name(&self) -> &'static str {
        self.name
    }

    fn after(&mut self, step: &Step<N::Protocol>, world: WorldRef<'_, N>) -> Result<(), Violation> {
        let wiped = match &step.event {
            Event::Action(action) if action.word == const { ActionKind::Wipe.word() } => {
                action.node
            }
            _ => None,
        };
        let Some(id) = step.handled_by.or(wiped) else { return Ok(()) };
        let node = world.node(id);
        let result = (self.check)(&mut self.memory, &Turn { id, node, step, world });
        result.map_err(|(requirement, fact)| Violation {
            rule: self.name,
            source: requirement,
            facts: vec![format!("{id} {fact}, at {}", step.when())],
            nodes: vec![id],
        })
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
