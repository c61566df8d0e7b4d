//! A Rust node is compared with a restarted copy whenever the field or the journal has changed, so a missing write fails at once.
//!
//! A restart reads the whole journal. While the field and a long journal only grow, a wrong record stays wrong, so the
//! comparison can be put off. It is made before anything else happens to either.
//!
//! A map changes in place. With much data, it is compared in [some states](super::samples), at checkpoints, at crashes and at the end
//! of a stretch. A small map is still read at each event, so its change without a write is always compared.

use std::collections::BTreeMap;

use orrery_sim::erased::{AnyData, AnyNode, AnyProtocol};
use orrery_sim::journal::Change;
use orrery_sim::monitor::MonitorState;
use orrery_sim::{Digest, Monitor, NodeId, Position, Sequence, Step, Value, Violation, WorldRef};

use super::acknowledgements::Acknowledgements;
use super::samples::Samples;
use super::{Promise, has_faulty_disk, pending_writes};
use crate::checks::state_checks::fields::{self, quoted};
use crate::checks::state_checks::hashes::{self, Fingerprint, LONG};
use crate::support::panics;

/// Maps with more values are not read at each event.
const LARGE: usize = 2 * LONG;

/// The last state of a node that a restart had to restore. It only saves work.
#[derive(Clone)]
struct Snapshot {
    event: u64,
    incarnation: u32,
    fingerprint: Fingerprint,
    durable: Position,
    records: usize,
    last_record: Option<AnyData>,
    /// The number of records at the last comparison.
    compared_records: usize,
    /// The journal, if the comparison was put off.
    uncompared: Option<Sequence<AnyData>>,
    /// The number of events since the field was read whole.
    partial_reads: usize,
    /// Whether the node has had events since the fingerprint.
    is_stale: bool,
    /// The writes of these events that are not durable yet.
    pending: Vec<Change<AnyData>>,
}

impl Snapshot {
    /// Whether the field has maps, and a comparison costs much.
    const fn is_sampled(&self) -> bool {
        self.is_large() || (self.fingerprint.unordered > 0 && self.records > LONG)
    }

    const fn is_large(&self) -> bool {
        self.fingerprint.unordered > LARGE
    }

    /// The number of records that the node has appended and synced. `None` if anything else has happened to its journal.
    fn appended(&self, id: NodeId, world: WorldRef<'_, AnyNode>) -> Option<usize> {
        let journal = world.whole().journal(id);
        let writes = journal.durable().0.saturating_sub(self.durable.0) as usize;
        let has_only_grown = journal.written() <= journal.durable()
            && journal.as_written().len() == self.records + writes;
        has_only_grown.then_some(writes)
    }

    /// Moves on to the present journal without a comparison.
    fn put_off(&mut self, id: NodeId, world: WorldRef<'_, AnyNode>) {
        let journal = world.whole().journal(id);
        let records = journal.as_written();
        self.durable = journal.durable();
        self.records = records.len();
        self.last_record = records.last().cloned();
        self.uncompared = Some(records.clone());
    }

    /// Moves on to the present state without a comparison, if that can be put off. Returns whether it can.
    fn advance(&mut self, id: NodeId, grown: Fingerprint, world: WorldRef<'_, AnyNode>) -> bool {
        let journal = world.whole().journal(id);
        let records = journal.as_written();
        let writes = journal.durable().0.saturating_sub(self.durable.0) as usize;
        if records.len() != self.records + writes {
            return false;
        }
        if writes == 0 {
            return grown == self.fingerprint;
        }
        // Comparisons get rarer as they get dearer, so their cost for each record is constant.
        let is_due = self.records <= LONG || records.len() > self.compared_records / 2 * 3;
        if is_due
            || journal.written() > journal.durable()
            || records.get(self.records - 1) != self.last_record.as_ref()
        {
            return false;
        }
        self.fingerprint = grown;
        self.put_off(id, world);
        true
    }

    /// Makes the checks that were put off. Returns whether they have held.
    fn catch_up(&mut self, id: NodeId, field: &str, world: WorldRef<'_, AnyNode>) -> bool {
        if !self.is_stale && self.has_hidden_change(id, field, world) {
            return false;
        }
        let Some(records) = self.uncompared.take() else { return true };
        let mut records = records.into_vec();
        for change in self.pending.drain(..) {
            match change {
                Change::Append(record) => records.push(record),
                Change::Truncate(kept) => records.truncate(kept),
                Change::Checkpoint(all) => records = all,
            }
        }
        let restore = || Fingerprint::of(&world.whole().restarted_copy(id, records), field);
        let Ok(restored) = panics::catch(restore) else { return false };
        if !self.is_stale {
            return restored == self.fingerprint;
        }
        let Some(node) = world.last_state(id) else { return false };
        let present = Fingerprint::of(node, field);
        // A node may apply a write only after its sync.
        let of_synced = || Fingerprint::of(&world.restarted_copy(id), field);
        present == restored || panics::catch(of_synced).is_ok_and(|synced| present == synced)
    }

    fn has_hidden_change(&mut self, id: NodeId, field: &str, world: WorldRef<'_, AnyNode>) -> bool {
        std::mem::take(&mut self.partial_reads) > 0
            && world
                .last_state(id)
                .is_some_and(|node| self.fingerprint.has_hidden_change(node, field))
    }
}

#[derive(Clone, Default)]
pub(crate) struct Copies {
    rule: &'static str,
    field: &'static str,
    acknowledgements: Acknowledgements,
    /// The value with which each node began. Any node restores that, so it proves nothing.
    initial: BTreeMap<NodeId, Fingerprint>,
    last: BTreeMap<NodeId, Snapshot>,
    samples: Samples,
    is_deferring: bool,
    was_checked: bool,
    /// Why the field could not be read from these nodes.
    unreadable: BTreeMap<NodeId, String>,
}

impl Copies {
    pub(crate) fn new(rule: &'static str, field: &'static str) -> Self {
        Self { rule, field, ..Self::default() }
    }

    /// Whether the state of `node` needs no comparison now.
    fn can_skip(
        &mut self,
        id: NodeId,
        node: &AnyNode,
        world: WorldRef<'_, AnyNode>,
    ) -> Result<bool, Violation> {
        // The explorer shares monitors between paths, and gives all its events one number.
        let is_past = |last: &&mut Snapshot| {
            last.event < world.events() && last.incarnation == world.incarnation(id)
        };
        let Some(last) = self.last.get_mut(&id).filter(is_past) else { return Ok(false) };
        if !self.is_deferring {
            let journal = world.journal(id);
            return Ok(!last.is_stale
                && last.durable == journal.durable()
                && last.records == journal.records().len()
                && last.fingerprint == Fingerprint::of(node, self.field));
        }
        let cost = last.records + last.fingerprint.unordered;
        if last.is_stale {
            if last.appended(id, world).is_none() || self.samples.take(id, cost) {
                last.uncompared = None;
                return Ok(false);
            }
            last.put_off(id, world);
            return Ok(true);
        }
        if hashes::is_due(last.partial_reads, last.fingerprint.longest())
            && last.has_hidden_change(id, self.field, world)
        {
            return Err(self.suspicion(id));
        }
        last.partial_reads += 1;
        let Some(grown) = last.fingerprint.grown(node, self.field) else {
            let has_written = last.appended(id, world).is_some_and(|writes| writes > 0);
            if !(self.was_checked && last.is_sampled() && has_written)
                || self.samples.take(id, cost)
            {
                return Ok(false);
            }
            last.fingerprint = Fingerprint::of(node, self.field);
            last.put_off(id, world);
            return Ok(true);
        };
        let is_first_evidence = !self.was_checked && grown != last.fingerprint;
        Ok(!is_first_evidence && last.advance(id, grown, world))
    }

    /// Drops the snapshot of a node, after the checks that were put off.
    fn forget(&mut self, id: NodeId, world: WorldRef<'_, AnyNode>) -> Result<(), Violation> {
        let have_held =
            self.last.remove(&id).is_none_or(|mut last| last.catch_up(id, self.field, world));
        if have_held { Ok(()) } else { Err(self.suspicion(id)) }
    }

    fn suspicion(&self, id: NodeId) -> Violation {
        let fact = format!("an earlier restart of {id} might not have restored `{}`", self.field);
        Promise::Synced.broken(self.rule, id, fact)
    }

    /// Returns the fingerprint of the field if a restart would restore it, and else the fact against that.
    fn compare(
        &mut self,
        id: NodeId,
        node: &AnyNode,
        world: WorldRef<'_, AnyNode>,
    ) -> Result<Fingerprint, String> {
        let when = world.when();
        let copy = panics::catch(|| world.restarted_copy(id))
            .map_err(|panic| format!("a restart of {id} would panic: {panic}, at {when}"))?;
        let fingerprint = Fingerprint::of(node, self.field);
        if fingerprint != Fingerprint::of(&copy, self.field) {
            let had = self.read(node);
            let restored = self.read(&copy);
            if had != restored {
                let (path, had, restored) = fields::difference(self.field.into(), &had, &restored);
                return Err(format!(
                    "{id} has `{path}` = {}, but a restart would restore {}, at {when}",
                    quoted(had),
                    quoted(restored)
                ));
            }
        }
        if !self.was_checked {
            match fields::value(node, self.field) {
                Ok(_) => self.was_checked = self.initial[&id] != fingerprint,
                Err(problem) => {
                    self.unreadable.insert(id, problem);
                }
            }
        }
        Ok(fingerprint)
    }

    fn read(&self, node: &AnyNode) -> Value {
        fields::value(node, self.field).map_or(Value::Null, fields::sorted)
    }
}

impl Monitor<AnyNode> for Copies {
    fn name(&self) -> &'static str {
        self.rule
    }

    fn after(
        &mut self,
        step: &Step<AnyProtocol>,
        world: WorldRef<'_, AnyNode>,
    ) -> Result<(), Violation> {
        let Some(id) = step.handled_by.or_else(|| step.event.node()) else { return Ok(()) };
        let acknowledged = self.acknowledgements.observe(id, step, world);
        let Some(node) = world.node(id) else { return self.forget(id, world) };
        if has_faulty_disk(id, world) {
            return self.forget(id, world);
        }
        if step.handled_by.is_none() {
            return Ok(());
        }
        self.initial.entry(id).or_insert_with(|| Fingerprint::of(node, self.field));
        if self.is_deferring
            && let Some(last) = self.last.get_mut(&id)
            && last.is_sampled()
        {
            self.samples.observe(id, step, world);
            if last.is_large() && self.was_checked {
                last.is_stale = true;
                last.pending = pending_writes(id, world).cloned().collect();
                last.uncompared = Some(world.whole().journal(id).as_written().clone());
            }
        }
        let Some(promise) = Promise::of(id, acknowledged, world) else { return Ok(()) };
        if self.can_skip(id, node, world)? {
            return Ok(());
        }
        self.forget(id, world)?;
        let fingerprint =
            self.compare(id, node, world).map_err(|fact| promise.broken(self.rule, id, fact))?;
        let journal = world.whole().journal(id);
        let records = journal.as_written();
        let snapshot = Snapshot {
            event: world.events(),
            incarnation: world.incarnation(id),
            fingerprint,
            durable: journal.durable(),
            records: records.len(),
            last_record: records.last().cloned(),
            compared_records: records.len(),
            uncompared: None,
            partial_reads: 0,
            is_stale: false,
            pending: vec![],
        };
        self.last.insert(id, snapshot);
        Ok(())
    }

    fn defer(&mut self) -> bool {
        self.is_deferring = self
            .last
            .values()
            .any(|last| last.is_large() || last.records.max(last.fingerprint.longest()) > LONG);
        self.is_deferring
    }

    fn catch_up(&mut self, world: WorldRef<'_, AnyNode>) -> bool {
        self.is_deferring = false;
        let mut have_held = true;
        // A wrong fingerprint must not excuse a later state.
        self.last.retain(|id, last| {
            let has_held = last.catch_up(*id, self.field, world);
            have_held &= has_held;
            has_held
        });
        have_held
    }

    fn checks_steps_only(&self) -> bool {
        true
    }

    fn why_not_checked(&self, world: WorldRef<'_, AnyNode>) -> Option<String> {
        if self.was_checked {
            return None;
        }
        if self.initial.is_empty() {
            return Some("no node showed its state".into());
        }
        let unchanged = format!("no node changed `{}` and synced its writes", self.field);
        if world.groups().is_empty() {
            return Some(self.unreadable.values().next_back().cloned().unwrap_or(unchanged));
        }
        // Any group may be the one that was meant.
        let mut reasons = vec![unchanged];
        for group in world.groups().all() {
            if let Some(problem) = group.nodes().find_map(|id| self.unreadable.get(&id)) {
                reasons.push(format!("in `{}`, {problem}", group.name));
            }
        }
        Some(reasons.join("; "))
    }
}

impl MonitorState<AnyNode> for Copies {
    fn copy(&self) -> Box<dyn Monitor<AnyNode>> {
        Box::new(self.clone())
    }

    fn memory(&self) -> Digest {
        Digest::of(&self.acknowledgements).unwrap_or_default()
    }

    fn memory_tree(&self) -> Value {
        self.acknowledgements.tree()
    }
}
