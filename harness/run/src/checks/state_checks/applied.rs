//! Nodes that have applied their logs up to the same position have the same state. This follows from State Machine Safety (Raft,
//! figure 3) if the state machine is deterministic and snapshots are complete.
//!
//! While checks are put off, a large state is read at intervals, and at the positions at which another node's was read.

use std::collections::BTreeMap;
use std::sync::Arc;

use orrery_sim::erased::AnyNode;
use orrery_sim::{EventTime, NodeId, Value, WorldRef};

use super::fields::{self, Shown, quoted};
use super::hashes::{self, Fingerprint, LONG};
use super::invariant::{Conflict, Invariant};

/// The first state that was seen at a position.
struct First {
    state: Value,
    /// A program has none.
    fingerprint: Option<Fingerprint>,
    node: NodeId,
    incarnation: u32,
    when: EventTime,
}

/// The last reading of a node while checks are put off.
#[derive(Clone, Copy)]
struct LastRead {
    position: i128,
    events_since: usize,
}

#[derive(Clone, Default)]
pub(super) struct EqualStates {
    state: &'static str,
    applied: &'static str,
    shows_json: bool,
    /// Copies of a run share them.
    first: Arc<BTreeMap<i128, Arc<First>>>,
    /// The number of elements in the latest of these states.
    size: usize,
    /// Present while checks are put off.
    last_reads: Option<BTreeMap<NodeId, LastRead>>,
    has_evidence: bool,
    opaque: Option<String>,
    unreadable: Option<String>,
}

impl EqualStates {
    pub(super) fn new(state: &'static str, applied: &'static str, shows_json: bool) -> Self {
        Self { state, applied, shows_json, ..Self::default() }
    }

    fn can_skip(&mut self, id: NodeId, position: i128) -> bool {
        let Some(last_reads) = &mut self.last_reads else { return false };
        if let Some(last) = last_reads.get_mut(&id)
            && !hashes::is_due(last.events_since, self.size)
            && (position == last.position || !self.first.contains_key(&position))
        {
            last.events_since += 1;
            return true;
        }
        last_reads.insert(id, LastRead { position, events_since: 0 });
        false
    }

    /// The error says why the node cannot be read.
    fn compare(
        &mut self,
        id: NodeId,
        node: &AnyNode,
        world: WorldRef<'_, AnyNode>,
    ) -> Result<Option<Conflict>, String> {
        let Some(shown) = Shown::of(node, self.shows_json) else { return Ok(None) };
        let Some(position) = fields::number(self.applied, &shown.value(self.applied)?)? else {
            return Ok(None);
        };
        if self.can_skip(id, position) {
            return Ok(None);
        }
        let fingerprint =
            if self.shows_json { None } else { Some(Fingerprint::of(node, self.state)) };
        let incarnation = world.incarnation(id);
        let when = world.when();
        let Some(first) = self.first.get(&position) else {
            let state = fields::sorted(shown.value(self.state)?);
            if self.shows_json && self.opaque.is_none() {
                self.opaque = fields::why_opaque(self.state, &state);
            }
            self.size = elements(&state);
            let first = First { state, fingerprint, node: id, incarnation, when };
            Arc::make_mut(&mut self.first).insert(position, Arc::new(first));
            return Ok(None);
        };
        if fingerprint.is_none() || fingerprint != first.fingerprint {
            let state = fields::sorted(shown.value(self.state)?);
            if state != first.state {
                let (path, now, then) = fields::difference(self.state.into(), &state, &first.state);
                let fact = |value| {
                    format!("`{path}` = {} with `{}` = {position}", quoted(value), self.applied)
                };
                let facts = vec![
                    format!("{id} has {}, at {when}", fact(now)),
                    format!("earlier, {} had {}, at {}", first.node, fact(then), first.when),
                ];
                return Ok(Some(Conflict { facts, nodes: vec![id, first.node] }));
            }
        }
        // The initial states are equal without any protocol.
        if !self.has_evidence && (first.node != id || first.incarnation != incarnation) {
            self.has_evidence =
                self.first.values().next().is_some_and(|initial| initial.state != first.state);
        }
        Ok(None)
    }
}

/// The number of elements in all lists and maps of a value.
fn elements(value: &Value) -> usize {
    match value {
        Value::List(items) => items.iter().map(|item| elements(item).max(1)).sum(),
        Value::Map(pairs) => pairs.iter().map(|(_, entry)| elements(entry).max(1)).sum(),
        Value::Struct(_, fields) => fields.iter().map(|(_, field)| elements(field)).sum(),
        Value::Variant(_, content) => elements(content),
        _ => 0,
    }
}

impl Invariant for EqualStates {
    const REQUIREMENT: &'static str = "equal applied positions imply equal states";

    fn forget(&mut self, id: NodeId) {
        if let Some(last_reads) = &mut self.last_reads {
            last_reads.remove(&id);
        }
    }

    fn check(
        &mut self,
        id: NodeId,
        node: &AnyNode,
        world: WorldRef<'_, AnyNode>,
    ) -> Result<(), Conflict> {
        match self.compare(id, node, world) {
            Ok(Some(conflict)) => return Err(conflict),
            Ok(None) => {}
            Err(problem) => self.unreadable = Some(problem),
        }
        Ok(())
    }

    fn defer(&mut self) -> bool {
        if self.size > LONG && !self.shows_json {
            self.last_reads = Some(BTreeMap::new());
        }
        self.last_reads.is_some()
    }

    fn catch_up(&mut self, world: WorldRef<'_, AnyNode>) -> bool {
        if self.last_reads.take().is_none() {
            return true;
        }
        // A copy reads the nodes, because a fact must not cite this event for a node that has not handled it.
        let mut copy = self.clone();
        let mut running = world.up().filter(|(id, _)| !world.is_blocked_by_sync(*id));
        running.all(|(id, node)| copy.check(id, node, world).is_ok())
    }

    fn why_not_checked(&self) -> Option<String> {
        if self.has_evidence {
            return self.opaque.clone();
        }
        Some(match &self.unreadable {
            Some(problem) if self.first.is_empty() => problem.clone(),
            _ => format!(
                "no two nodes changed `{}` and reached the same `{}`",
                self.state, self.applied
            ),
        })
    }

    fn memory(&self) -> Value {
        let states = self.first.iter().map(|(position, first)| {
            (Value::Int(*position), Value::List(vec![first.state.clone(), Value::of(&first.node)]))
        });
        Value::Map(states.collect())
    }
}
