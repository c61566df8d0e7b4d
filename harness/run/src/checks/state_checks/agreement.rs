//! Each slot is decided at most once. The monitor remembers the first decision, so it also notices a conflict with a node that
//! has crashed or has forgotten its decision since.

use std::collections::BTreeMap;
use std::sync::Arc;

use orrery_sim::monitor::MonitorState;
use orrery_sim::{Digest, EventTime, Monitor, Node, NodeId, Step, Value, Violation, WorldRef};

use super::fields::quoted;
use super::hashes::{self, LONG, Prefix};

/// Compares all that a node has decided with the earlier decisions.
type Read<N, K, V> = Arc<dyn Fn(&N, &mut Decisions<K, V>) -> Result<(), Violation> + Send + Sync>;

/// An entry, with the node and the event that decided it.
type Decision<V> = (Arc<V>, NodeId, EventTime);

/// What a node is read for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Scope {
    /// To note the entries with which it starts, committed or not.
    Initial,
    All,
    /// To compare the end of its log.
    End,
    /// To compare what `End` has skipped. Nothing new is decided.
    Skipped,
}

/// The part of a node's log that has agreed. It only saves work.
#[derive(Clone, Copy, Default)]
pub(super) struct Known {
    pub prefix: Prefix,
    /// The position of its first element.
    pub first: i128,
    pub is_list: bool,
}

#[derive(Clone)]
struct NodeMemory<K, V> {
    /// The entries with which the node has started. They agree without any protocol, so they are no evidence.
    initial: Option<Arc<BTreeMap<K, V>>>,
    known: Known,
    /// The number of its events since its log was read whole.
    partial_reads: usize,
}

/// The first decision for each slot `K`.
#[derive(Clone)]
pub struct Decisions<K, V> {
    rule: &'static str,
    /// Copies of a run share them.
    first: Arc<BTreeMap<K, Decision<V>>>,
    /// The event that is being checked.
    now: EventTime,
    /// The node that is being read.
    node: NodeId,
    pub(super) scope: Scope,
    nodes: Vec<NodeMemory<K, V>>,
    has_evidence: bool,
    /// Why some decisions that look equal may differ.
    pub(super) opaque: Option<String>,
    show_slot: fn(&K) -> Value,
    show_entry: fn(&V) -> Value,
    /// Why the decisions of some node could not be read.
    pub(super) unreadable: Option<String>,
}

impl<K: Ord + Clone, V: PartialEq + Clone> Decisions<K, V> {
    pub(super) fn known(&mut self) -> &mut Known {
        &mut self.nodes[self.node.index()].known
    }

    /// Notes that the node has not shown its first state yet.
    pub(super) fn await_start(&mut self) {
        if self.scope == Scope::Initial {
            self.nodes[self.node.index()].initial = None;
        }
    }

    pub(super) fn is_evidence(&self, slot: &K, entry: &V) -> bool {
        let initial = self.nodes[self.node.index()].initial.as_ref();
        matches!(self.scope, Scope::All | Scope::End)
            && initial.and_then(|it| it.get(slot)) != Some(entry)
    }

    /// Records that the node has decided `entry` for `slot`.
    ///
    /// # Errors
    /// If a node has decided another entry for this slot.
    pub fn compare(&mut self, slot: K, entry: &V) -> Result<(), Violation> {
        let node = self.node;
        if self.scope == Scope::Initial {
            let initial = self.nodes[node.index()].initial.get_or_insert_default();
            Arc::make_mut(initial).insert(slot, entry.clone());
            return Ok(());
        }
        self.has_evidence = self.has_evidence || self.is_evidence(&slot, entry);
        let Some((first, decider, then)) = self.first.get(&slot) else {
            if self.scope != Scope::Skipped {
                Arc::make_mut(&mut self.first)
                    .insert(slot, (Arc::new(entry.clone()), node, self.now));
            }
            return Ok(());
        };
        if **first == *entry {
            return Ok(());
        }
        let place = match (self.show_slot)(&slot) {
            Value::Null => String::new(),
            slot => format!(" at position {slot}"),
        };
        let mut nodes = vec![node, *decider];
        nodes.dedup();
        Err(Violation {
            rule: self.rule,
            source: "a decision is final, and the same at all nodes",
            facts: vec![
                format!(
                    "{node} has decided {}{place}, at {}",
                    quoted(&(self.show_entry)(entry)),
                    self.now
                ),
                format!(
                    "earlier, {decider} decided {}{place}, at {then}",
                    quoted(&(self.show_entry)(first))
                ),
            ],
            nodes,
        })
    }
}

impl<V: PartialEq + Clone> Decisions<u64, V> {
    /// Records that the node has committed `log`, whose positions count from 1.
    ///
    /// # Errors
    /// If a node has decided another entry for one of its positions.
    pub fn compare_log(&mut self, log: &[V]) -> Result<(), Violation> {
        let known = self.known().prefix;
        let has_grown = self.scope == Scope::End && known.len <= log.len();
        let skipped = if has_grown { known.resume_at() } else { 0 };
        self.known().prefix.len = log.len();
        self.known().is_list = true;
        let mut entries = (skipped as u64 + 1..).zip(&log[skipped..]);
        entries.try_for_each(|(position, entry)| self.compare(position, entry))
    }
}

/// A monitor that checks that no two nodes decide different entries for one slot.
pub struct Agreement<N, K, V> {
    read: Read<N, K, V>,
    decisions: Decisions<K, V>,
    is_deferring: bool,
}

impl<N, K, V> Agreement<N, K, V> {
    /// The monitor of `rule`. `read` gives a node's decisions, and the other two functions show them in a violation.
    pub fn new(
        rule: &'static str,
        read: Read<N, K, V>,
        show_slot: fn(&K) -> Value,
        show_entry: fn(&V) -> Value,
    ) -> Self {
        let first = Arc::default();
        Self {
            read,
            is_deferring: false,
            decisions: Decisions {
                rule,
                first,
                now: EventTime::default(),
                node: NodeId(1),
                scope: Scope::All,
                nodes: vec![],
                has_evidence: false,
                opaque: None,
                show_slot,
                show_entry,
                unreadable: None,
            },
        }
    }

    fn read(&mut self, id: NodeId, node: &N, scope: Scope) -> Result<(), Violation> {
        self.decisions.node = id;
        self.decisions.scope = scope;
        (self.read)(node, &mut self.decisions)
    }

    /// Compares the entries that were skipped since the log was read whole.
    fn read_skipped(&mut self, id: NodeId, node: &N) -> Result<(), Violation> {
        let Some(memory) = self.decisions.nodes.get_mut(id.index()) else { return Ok(()) };
        if std::mem::take(&mut memory.partial_reads) == 0 {
            return Ok(());
        }
        let known = memory.known;
        let result = self.read(id, node, Scope::Skipped);
        self.decisions.nodes[id.index()].known = known;
        result
    }
}

impl<N: Node, K, V> Monitor<N> for Agreement<N, K, V>
where
    K: Clone + Send + Sync + 'static,
    V: Clone + Send + Sync + 'static,
{
    fn name(&self) -> &'static str {
        self.decisions.rule
    }

    fn after(&mut self, step: &Step<N::Protocol>, world: WorldRef<'_, N>) -> Result<(), Violation> {
        let Some(id) = step.handled_by.or_else(|| step.event.node()) else { return Ok(()) };
        if self.decisions.nodes.is_empty() {
            let blank = NodeMemory { initial: None, known: Known::default(), partial_reads: 0 };
            self.decisions.nodes = vec![blank; world.node_count() as usize];
        }
        let Some(node) = world.node(id) else {
            let result = world.last_state(id).map_or(Ok(()), |last| self.read_skipped(id, last));
            // A restart builds the whole log again.
            self.decisions.nodes[id.index()].known = Known::default();
            return result;
        };
        if step.handled_by.is_none() {
            return Ok(());
        }
        self.decisions.now = step.when();
        let initial = &mut self.decisions.nodes[id.index()].initial;
        if initial.is_none() {
            *initial = Some(Arc::default());
            self.read(id, node, Scope::Initial)?;
        }
        // A real node would still be inside its call of `sync`, and a crash undoes what the handler did after it.
        if world.is_blocked_by_sync(id) {
            return Ok(());
        }
        let memory = &mut self.decisions.nodes[id.index()];
        if self.is_deferring && !hashes::is_due(memory.partial_reads, memory.known.prefix.len) {
            memory.partial_reads += 1;
            return self.read(id, node, Scope::End);
        }
        memory.partial_reads = 0;
        self.read(id, node, Scope::All)
    }

    fn defer(&mut self) -> bool {
        let mut logs = self.decisions.nodes.iter().map(|memory| memory.known);
        self.is_deferring = logs.any(|log| log.is_list && log.prefix.len > LONG);
        self.is_deferring
    }

    fn catch_up(&mut self, world: WorldRef<'_, N>) -> bool {
        self.is_deferring = false;
        world.up().all(|(id, node)| self.read_skipped(id, node).is_ok())
    }

    fn checks_steps_only(&self) -> bool {
        true
    }

    fn why_not_checked(&self, _: WorldRef<'_, N>) -> Option<String> {
        let Decisions { first, has_evidence, opaque, unreadable, .. } = &self.decisions;
        if *has_evidence {
            return opaque.clone();
        }
        Some(match unreadable {
            Some(problem) => problem.clone(),
            None if first.is_empty() => "no node decided anything".into(),
            None => "no node decided anything but what it had at its start".into(),
        })
    }
}

impl<N: Node, K, V> MonitorState<N> for Agreement<N, K, V>
where
    K: Clone + Send + Sync + 'static,
    V: Clone + Send + Sync + 'static,
{
    fn copy(&self) -> Box<dyn Monitor<N>> {
        Box::new(Self { read: Arc::clone(&self.read), decisions: self.decisions.clone(), ..*self })
    }

    fn memory(&self) -> Digest {
        super::digest(&self.memory_tree())
    }

    fn memory_tree(&self) -> Value {
        let Decisions { first, show_slot, show_entry, .. } = &self.decisions;
        let decisions = first.iter().map(|(slot, (entry, node, _))| {
            (show_slot(slot), Value::List(vec![show_entry(entry), Value::of(node)]))
        });
        Value::Map(decisions.collect())
    }
}
