//! Disk faults, and what crashes and starts do to a disk.
//!
//! | fault | how real disks do it |
//! |---|---|
//! | torn write | A record is longer than what a disk writes atomically. |
//! | reordered writes | Caches and schedulers reorder writes (Pillai et al., "All File Systems Are Not Created Equal", OSDI 2014). |
//! | `corrupt`, `misdirect` | Bits rot, and firmware writes to the wrong address (Bairavasundaram et al., "An Analysis of Data Corruption in the Storage Stack", FAST 2008). |
//! | `stall` | A device retries again and again (Gunawi et al., "Fail-Slow at Scale", FAST 2018). |
//! | `full`, `error` | A sync returns `ENOSPC` or `EIO` (Rebello et al., "Can Applications Recover from fsync Failures?", USENIX ATC 2020). |
//! | `lie` | A volatile cache ignores flushes (Zheng et al., "Understanding the Robustness of SSDs under Power Fault", FAST 2013). |
//!
//! Truncations and checkpoints stand for changes that a file system makes atomically and in order, such as a rename.
//! A real log can take a corrupt record at its end for a torn one (Alagappan et al., "Protocol-Aware Recovery for Consensus-Based Storage", FAST 2018).

use std::mem::replace;

use crate::faults::ledger::Family;
use crate::faults::plan::{DiskFault, Trigger};
use crate::nodes::node::Node;
use crate::randomness::random::{Domain, Draw, StreamId, join, scale};
use crate::storage::{Damage, Damaged, Draws};
use crate::support::id::NodeId;
use crate::time::queue::QueueError;
use crate::world::step::ActionOutcome;

use crate::world::World;
use crate::world::actions::nodes::SPARED;
use crate::world::actions::outcome;
use crate::world::disks::DiskCondition;

/// The address for random draws of faults that have no address in the plan.
const NO_ITEM: u32 = (1 << 28) - 1;

impl<N: Node> World<N> {
    /// Decides which unsynced writes survive a crash.
    pub(in crate::world) fn crash_disk(&mut self, id: NodeId, keeps_all: bool) {
        let slot = &mut self.nodes[id.index()];
        slot.journal.kept_unsynced = keeps_all;
        let words = slot.disk.stream.group(&mut self.randomness);
        let unsynced = slot.journal.unsynced().len() as u64;

        // A disk may have written any prefix of the unsynced writes, from none to all.
        let survivors = match &self.replay_log {
            Some(replay_log) => replay_log.surviving(id).saturating_sub(slot.journal.durable().0),
            None if keeps_all => unsynced,
            None => scale(join(words[0], words[1]), unsynced + 1),
        };
        let may_tear = self.shared.groups.tolerates(id, Family::TornWrite);
        let is_torn = may_tear && self.disk.torn.holds(words[2]);
        let is_reordered =
            may_tear && self.disk.reordered.holds(words[3]) && unsynced > 0 && !keeps_all;
        // The group has too few words for one per write, so each crash of a node has a separate stream for them.
        let mut draw = is_reordered.then(|| {
            self.randomness.at(StreamId::new(Domain::Disk, id.0, slot.incarnation + 1), 0)
        });
        let mut coin = draw.as_mut().map(|draw| || draw.word() & 1 == 1);
        let survives = coin.as_mut().map(|coin| coin as &mut dyn FnMut() -> bool);
        let draws = Draws { survivors, is_torn, survives, event: self.step.number };
        let losses = slot.journal.crash(draws);
        slot.issued = slot.journal.written();
        slot.disk.forget_syncs(self.now);

        // A lying sync is harmless until a crash loses a write that it covered.
        let lie_mattered = losses.lost_synced_write && slot.disk.mark_effective(Family::LyingSync);
        self.ledger.tally_mut(Family::LyingSync).effective += u64::from(lie_mattered);
        self.ledger.tally_mut(Family::TornWrite).applied += u64::from(losses.is_torn);
        self.ledger.tally_mut(Family::ReorderedWrites).applied += u64::from(losses.missing > 0);
    }

    /// Reads the disk of a node that is about to start. Returns a description of the damage, as an error if the node
    /// cannot start.
    pub(in crate::world) fn read_disk(&mut self, id: NodeId) -> Result<String, String> {
        let slot = &mut self.nodes[id.index()];

        // Damage has an effect only when a node reads it.
        for damage in slot.journal.read() {
            self.ledger.tally_mut(family_of(damage)).effective += 1;
        }
        let damage: Vec<Damaged> = slot.journal.damage().collect();
        let found = match damage.as_slice() {
            [] => Ok(String::new()),
            [first, rest @ ..] => {
                let others = match rest.len() {
                    0 => String::new(),
                    count => format!(" and {count} more are damaged"),
                };
                let found = format!("record {} is {}{others}", first.place, first.damage);
                if N::recovers_from(&slot.config, &damage) {
                    Ok(format!("{found}: its protocol handles it"))
                } else if slot.journal.cut_torn_end() > 0 {
                    Ok(format!("{found}: cut off, no sync had covered it"))
                } else {
                    Err(format!("stays down: {found}, and its protocol does not handle it"))
                }
            }
        }?;
        slot.journal.rely();
        Ok(found)
    }

    pub(in crate::world) fn do_wipe(&mut self, id: NodeId) -> Result<ActionOutcome, QueueError> {
        // All records that a sync or a start reported as durable, even if the crash destroys some.
        let was_durable = self.nodes[id.index()].journal.as_written().len();
        let was_up = self.crash(id);
        self.repair_disk(id)?;
        self.nodes[id.index()].journal.wipe();
        self.ledger.tally_mut(Family::Amnesia).effective += u64::from(was_durable > 0);
        let detail = format!("{was_durable} records lost");
        Ok(ActionOutcome {
            detail,
            changed: was_up || was_durable > 0,
            ..outcome("wipe", Some(id))
        })
    }

    /// Carries out and counts a disk fault. Damage beyond the budget counts as planned only, and so does a fault
    /// beyond the crash limit.
    pub(in crate::world) fn do_disk(
        &mut self,
        item: Option<usize>,
        id: NodeId,
        fault: DiskFault,
    ) -> Result<(), QueueError> {
        // A node may stop at a failed sync, so these faults count against the crash limit.
        let is_limited = matches!(fault, DiskFault::Error | DiskFault::Full)
            || (fault == DiskFault::Stall && self.plan.limits_pauses);
        let is_spared = is_limited && self.exceeds_crash_limit(item, id);
        let condition = &mut self.nodes[id.index()].disk.condition;
        let word = fault.word();
        let family = fault.family();
        let result = match fault {
            _ if is_spared => Err(String::from(SPARED)),
            DiskFault::Mend => Ok((self.repair_disk(id)?, String::new())),
            DiskFault::Answer => Ok((self.force_sync_completion(item, id)?, String::new())),
            DiskFault::Corrupt(record) => self.damage(item, id, Damage::Corrupt, record),
            DiskFault::Misdirect(record) => self.damage(item, id, Damage::Misdirected, record),
            DiskFault::Stall => Ok((!replace(&mut condition.is_stalled, true), String::new())),
            DiskFault::Error => Ok((!replace(&mut condition.is_failing, true), String::new())),
            DiskFault::Lie => Ok((!replace(&mut condition.is_lying, true), String::new())),
            DiskFault::Full => {
                let was_full = condition.room.is_some();
                let room = self.nodes[id.index()].journal.as_written().len();
                self.nodes[id.index()].disk.condition.room.get_or_insert(room);
                self.shared.machines.full_disks.push(id);
                Ok((!was_full, format!("no room for more than {room} records")))
            }
        };
        let is_applied = result.is_ok();
        let (changed, text) = result.unwrap_or_else(|over_budget| (false, over_budget));
        let detail = if text.is_empty() { String::from(word) } else { format!("{word}: {text}") };
        let outcome = ActionOutcome { item, detail, changed, ..outcome("disk", Some(id)) };
        if is_applied {
            self.count_fault(family, &outcome);
        } else if item.is_none()
            && let Some(family) = family
        {
            self.ledger.tally_mut(family).planned += 1;
        }

        // The fault counts as effective later, when a sync or a crash first meets it.
        let not_yet_effective = &mut self.nodes[id.index()].disk.not_yet_effective;
        if let Some(family) = family.filter(|family| changed && !not_yet_effective.contains(family))
        {
            not_yet_effective.push(family);
        }
        self.finish_action(item, outcome)
    }

    /// Repairs a disk. Returns whether it had any fault.
    pub(in crate::world) fn repair_disk(&mut self, id: NodeId) -> Result<bool, QueueError> {
        let slot = &mut self.nodes[id.index()];
        let condition = std::mem::take(&mut slot.disk.condition);
        self.shared.machines.full_disks.retain(|full| *full != id);
        // Records whose sync was only pretended can still be lost.
        slot.disk.not_yet_effective.retain(|family| *family == Family::LyingSync);
        let was_damaged = slot.journal.repair();
        if condition.is_stalled {
            self.resume_stalled_syncs(id)?;
        }
        Ok(was_damaged || condition != DiskCondition::default())
    }

    /// Repairs all disks. Returns whether any had a fault.
    pub(in crate::world) fn calm_disks(&mut self) -> Result<bool, QueueError> {
        let mut changed = false;
        for id in NodeId::all(self.node_count()) {
            changed |= self.repair_disk(id)?;
        }
        Ok(changed)
    }

    /// Damages a record. If it is misdirected, this also damages the record in whose place it was written. Returns
    /// whether there was a record to damage, and a description. The error says how this exceeds the budget.
    fn damage(
        &mut self,
        item: Option<usize>,
        id: NodeId,
        damage: Damage,
        record: Option<u64>,
    ) -> Result<(bool, String), String> {
        let mut draw = self.damage_draw(item, id);
        let journal = &self.nodes[id.index()].journal;
        let mut intact: Vec<usize> = Vec::new();
        intact.extend(journal.entries().enumerate().filter(|(_, e)| e.is_ok()).map(|(i, _)| i));
        let mut take = |wanted: Option<u64>| {
            // A named record draws too, so that naming it does not change the draw for the second one.
            let drawn = draw.bits();
            let index = match wanted {
                Some(wanted) => intact.iter().position(|index| *index as u64 == wanted)?,
                None if intact.is_empty() => return None,
                None => scale(drawn, intact.len() as u64) as usize,
            };
            Some(intact.remove(index))
        };
        let indices: Option<Vec<usize>> = match damage {
            Damage::Misdirected => [record, None].into_iter().map(take).collect(),
            Damage::Corrupt | Damage::Torn | Damage::Missing => {
                take(record).map(|index| vec![index])
            }
        };
        let Some(indices) = indices else {
            let count = journal.as_written().len();
            return Ok((false, format!("of {count} durable records none that it could damage")));
        };
        self.check_damage_budget(id, indices.len())?;
        let detail = match indices.as_slice() {
            [index, other] => format!("record {index} lies in the place of record {other}"),
            [index, ..] => format!("record {index}"),
            [] => String::new(),
        };
        let event = self.step.number;
        for index in indices {
            self.nodes[id.index()].journal.damage_record(index, damage, event);
        }
        Ok((true, detail))
    }

    /// The random draw for an item. An intervention draws the same values when it is repeated as an item after the same
    /// event.
    fn damage_draw(&self, item: Option<usize>, id: NodeId) -> Draw<'static> {
        let items = self.plan.items();
        let aimed = item.filter(|index| !matches!(items[*index].trigger, Trigger::Behind(_)));
        let (address, position) =
            aimed.map_or((NO_ITEM, self.step.number), |index| (self.plan.address(index), 0));
        self.randomness.at(StreamId::new(Domain::Fault, address, id.0), position)
    }

    /// Checks that the budget allows `count` more damaged records of `id`. The error says why not.
    fn check_damage_budget(&self, id: NodeId, count: usize) -> Result<(), String> {
        let Some(budget) = self.disk.budget else { return Ok(()) };
        let damaged = |id: NodeId| {
            let indices = self.nodes[id.index()].journal.damage();
            indices.filter(|index| !index.damage.is_of_crash()).count()
        };
        let others = NodeId::all(self.node_count()).filter(|other| *other != id);
        let nodes = 1 + others.filter(|other| damaged(*other) > 0).count();
        if nodes > budget.nodes as usize {
            return Err(format!("beyond the budget of {} damaged nodes", budget.nodes));
        }
        if damaged(id) + count > budget.records as usize {
            return Err(format!("beyond the budget of {} damaged records", budget.records));
        }
        Ok(())
    }
}

const fn family_of(damage: Damage) -> Family {
    match damage {
        Damage::Torn => Family::TornWrite,
        Damage::Missing => Family::ReorderedWrites,
        Damage::Corrupt => Family::Rot,
        Damage::Misdirected => Family::Misdirection,
    }
}
