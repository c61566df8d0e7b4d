//! A checkpoint or a restart loses nothing that was durable. What a journal holds is what a copy of its node restores from it.

use std::collections::BTreeSet;
use std::sync::Arc;

use orrery_sim::erased::{AnyData, AnyNode};
use orrery_sim::journal::Change;
use orrery_sim::plan::ActionKind;
use orrery_sim::step::{Event, Outcome};
use orrery_sim::{Effect, Node, NodeId, Sequence, Value, World};

use super::state::{self, field, named, quoted};
use super::{Alarm, Oracle, Sampler, Weight};
use crate::support::panics;

/// What is known about one node. Copies of a run share the large parts.
#[derive(Clone, Default)]
struct Memory {
    /// The journal from which it has started. `None` while it is down.
    started_from: Option<Arc<Sequence<AnyData>>>,
    epoch: u64,
    /// Its journal when it entered that epoch. `None` if it has no epoch, or if earlier writes were not yet durable.
    before_epoch: Option<Arc<Sequence<AnyData>>>,
    /// Whether it had writes that were not durable, after its last event.
    is_dirty: bool,
    /// The number of syncs that its disk has not answered.
    open_syncs: u32,
    /// Its state after a start from an empty journal.
    blank: Option<Arc<Value>>,
    /// Its state before its crash, if it was not waiting for its disk.
    crashed: Option<Arc<Value>>,
    /// The fields that a restart has kept.
    kept: Arc<BTreeSet<String>>,
}

#[derive(Clone)]
pub(super) struct Durability(Vec<Memory>);

impl Durability {
    pub(super) fn new(nodes: u32) -> Self {
        Self(vec![Memory::default(); nodes as usize])
    }

    pub(super) fn observe(
        &mut self,
        world: &World<AnyNode>,
        samples: &mut Sampler<'_>,
    ) -> Vec<Alarm> {
        let step = world.last();
        let Some(id) = step.event.node() else { return vec![] };
        let memory = &mut self.0[id.index()];
        if wiped(world).is_some() {
            *memory = Memory::default();
        }
        let Some(node) = world.node(id) else {
            // It may restart as another version.
            memory.blank.take_if(|_| world.installed(id).is_some());
            // A crash inside an event interrupts the handler's writes.
            let was_idle = std::mem::take(&mut memory.open_syncs) == 0 && step.handled_by.is_none();
            if memory.started_from.take().is_some() && was_idle && samples(Oracle::Restart, id, "")
            {
                memory.crashed = Some(state::of(world.last_state(id)).into());
            }
            return vec![];
        };
        let journal = world.journal(id);
        let records = || Arc::new(journal.as_written().clone());
        memory.started_from.get_or_insert_with(records);
        if std::mem::replace(&mut memory.epoch, node.epoch()) != memory.epoch {
            memory.before_epoch = (memory.epoch != 0 && !memory.is_dirty).then(records);
        }
        memory.is_dirty = journal.durable() < journal.written();
        if matches!(step.event, Event::Synced { is_waiting: false, .. }) {
            memory.open_syncs = memory.open_syncs.saturating_sub(1);
        }
        let mut has_checkpoint = false;
        for outcome in &step.outcomes {
            memory.open_syncs += u32::from(matches!(outcome, Outcome::Done(Effect::Sync { .. })));
            if let Outcome::Done(effect) | Outcome::Waits(effect) = outcome {
                has_checkpoint |= matches!(effect, Effect::Write(Change::Checkpoint(_)));
            }
        }
        if let Some(before) = memory.crashed.take() {
            memory.judge_restart(world, id, &before)
        } else if has_checkpoint && samples(Oracle::Checkpoint, id, "") {
            memory.judge_checkpoint(world, id)
        } else {
            vec![]
        }
    }
}

impl Memory {
    fn blank(&mut self, world: &World<AnyNode>, id: NodeId) -> Arc<Value> {
        Arc::clone(self.blank.get_or_insert_with(|| restored(world, id, vec![]).into()))
    }

    /// A field that one restart has kept is not reset by a later one.
    fn judge_restart(&mut self, world: &World<AnyNode>, id: NodeId, before: &Value) -> Vec<Alarm> {
        let (after, blank) = (state::of(world.node(id)), self.blank(world, id));
        let mut alarms = vec![];
        for (path, initial) in state::fields(&blank) {
            let Some(had) = field(before, &path).filter(|had| *had != initial) else { continue };
            let (has, name) = (field(&after, &path), named(&path));
            if has == Some(had) {
                Arc::make_mut(&mut self.kept).insert(name);
            } else if has == Some(initial) && self.kept.contains(&name) {
                let had = quoted(Some(had));
                alarms.push(Alarm {
                    oracle: Oracle::Restart,
                    subject: Some(path[0].into()),
                    // Often only some elements of a collection are durable.
                    weight: if is_collection(initial) { Weight::Hint } else { Weight::Suspect },
                    node: id,
                    fact: format!(
                        "{id} loses {name} = {had}, a field that an earlier restart kept"
                    ),
                });
            }
        }
        alarms
    }

    /// A field that the node has, and that the journal restored before the checkpoint, is restored after it too.
    fn judge_checkpoint(&mut self, world: &World<AnyNode>, id: NodeId) -> Vec<Alarm> {
        let Some(journals) = around_checkpoint(world, id) else { return vec![] };
        let live = state::of(world.node(id));
        let [old, new] = journals.map(|records| restored(world, id, records));
        let (blank, mut alarms) = (self.blank(world, id), vec![]);
        for (path, initial) in state::fields(&blank) {
            let Some(value) = field(&live, &path).filter(|it| *it != initial) else { continue };
            let left = field(&new, &path);
            if field(&old, &path) != Some(value) || left == Some(value) {
                continue;
            }
            // A node that counts its starts, or begins a new session at each, has lost nothing.
            if let (Value::Int(live), Some(Value::Int(restored))) = (value, left)
                && left != Some(initial)
                && live.checked_add(1) == Some(*restored)
            {
                continue;
            }
            // A checkpoint may drop elements that are no longer needed, values of earlier epochs, and what the node has only
            // computed at its start.
            let is_newer_than = |journal: &Option<Arc<Sequence<AnyData>>>| {
                journal.as_ref().is_some_and(|records| {
                    let earlier = restored(world, id, records.iter().cloned().collect());
                    field(&earlier, &path) != Some(value)
                })
            };
            let is_reset = left == Some(initial)
                && !is_collection(initial)
                && is_newer_than(&self.before_epoch)
                && is_newer_than(&self.started_from);
            alarms.push(Alarm {
                oracle: Oracle::Checkpoint,
                subject: Some(path[0].into()),
                weight: if is_reset { Weight::Verdict } else { Weight::Suspect },
                node: id,
                fact: format!(
                    "{id} has {} = {}. A restart before its checkpoint restores that, and one after it restores {}",
                    named(&path),
                    quoted(Some(value)),
                    quoted(left)
                ),
            });
        }
        alarms
    }
}

const fn is_collection(value: &Value) -> bool {
    matches!(value, Value::List(_) | Value::Map(_))
}

/// The node that has lost its disk in the last event.
pub(super) fn wiped(world: &World<AnyNode>) -> Option<NodeId> {
    let Event::Action(outcome) = &world.last().event else { return None };
    outcome.node.filter(|_| outcome.word == ActionKind::Wipe.word())
}

/// The state of a copy that starts from `records`. It has no fields if the copy panics.
fn restored(world: &World<AnyNode>, id: NodeId, records: Vec<AnyData>) -> Value {
    state::of(panics::catch(|| world.restarted_copy(id, records)).ok().as_ref())
}

/// The records of a node before its last checkpoint, and after all its writes.
fn around_checkpoint(world: &World<AnyNode>, id: NodeId) -> Option<[Vec<AnyData>; 2]> {
    let journal = Some(world.journal(id)).filter(|journal| !journal.is_damaged())?;
    let waiting = world.waiting_for_disk(id).filter_map(|effect| match effect {
        Effect::Write(change) => Some(change),
        _ => None,
    });
    let (mut before, mut records) = (None, journal.records().cloned().collect::<Vec<_>>());
    for change in journal.unsynced().chain(waiting) {
        match change {
            Change::Append(record) => records.push(record.clone()),
            Change::Truncate(keep) => records.truncate(*keep),
            Change::Checkpoint(all) => before = Some(std::mem::replace(&mut records, all.clone())),
        }
    }
    Some([before?, records])
}
