//! Finds the units that the faults of a run have hurt. They are what the user wanted to see by asking for a fault.
//!
//! A *period* is the part of a run from one fault to the next. The end of a fault, such as a restart, begins a period too.

use std::collections::BTreeSet;

use orrery_sim::units::Purpose;

use super::Run;
use super::units::Unit;
use super::waits::WaitEnd;
use crate::events::fault::FaultKind;

/// A run with more faults than this has drawn them at random, and no single one of them is its point.
const MAX_FAULTS: usize = 80;

impl Run<'_> {
    /// For each fault in turn, the first unit that it has hurt, as an index into `units`. Each can be described step by step.
    pub(crate) fn hurt_units(&self, units: &[&Unit<'_>]) -> Vec<usize> {
        let mut hurt = self.first_affected(units, |fault| !fault.is_end());
        if let Some(vetoed) = self.first_vetoed(units)
            && !hurt.contains(&vetoed)
        {
            hurt.push(vetoed);
        }
        hurt
    }

    /// The first transaction that is refused by a node which takes part in no success.
    ///
    /// With `--vote-no n3`, no event is a fault, but each transaction that involves n3 is aborted. A bank that refuses one
    /// overdraft and commits other transfers is working as usual.
    fn first_vetoed(&self, units: &[&Unit<'_>]) -> Option<usize> {
        let mut cooperating = BTreeSet::new();
        for unit in units.iter().filter(|unit| unit.is_success()) {
            cooperating.extend(unit.marks.iter().map(|mark| mark.node));
        }
        units.iter().position(|unit| {
            let mut refusals = unit.marks.iter().filter(|mark| mark.taken.step.is_refusal);
            unit.is_for(Purpose::Transaction)
                && refusals.any(|refusal| !cooperating.contains(&refusal.node))
                && self.has_steps(unit)
        })
    }

    /// The same for the ends of faults: a paused member resumes, and suspects the others.
    pub(super) fn disturbed_by_repairs(&self, units: &[&Unit<'_>]) -> Vec<usize> {
        self.first_affected(units, FaultKind::is_end)
    }

    /// For each fault that `is_meant` accepts, a unit that was under way when it struck, or else the first to go wrong in its period.
    fn first_affected(&self, units: &[&Unit<'_>], is_meant: fn(&FaultKind) -> bool) -> Vec<usize> {
        if self.log.faults.len() > MAX_FAULTS {
            return vec![];
        }
        let first = |is_affected: &dyn Fn(&Unit<'_>) -> bool| {
            units.iter().position(|unit| is_affected(unit) && self.has_steps(unit))
        };
        let mut affected = vec![];
        for fault in self.log.faults.iter().filter(|fault| is_meant(&fault.what.kind)) {
            let found = first(&|unit| self.is_struck_by(unit, fault.event))
                .or_else(|| first(&|unit| self.goes_wrong_after(unit, fault.event)));
            if let Some(index) = found
                && !affected.contains(&index)
            {
                affected.push(index);
            }
        }
        affected
    }

    /// The number of the period that an event is in, which is the number of faults up to that event.
    pub(super) fn period(&self, event: u64) -> usize {
        self.log.faults.partition_point(|fault| fault.event <= event)
    }

    /// Whether a unit has got its outcome in a later period than the one in which it began.
    pub(super) fn outlasts_period(&self, unit: &Unit<'_>) -> bool {
        unit.end.is_some_and(|end| self.period(end.event) != self.period(unit.first().event))
    }

    /// Whether a unit was under way at the event of a fault, and shows it.
    ///
    /// tx1 begins at 1.00s, a partition cuts off n3 at 1.01s, and n3 times out. A transaction that commits without any timeout has not
    /// noticed the partition. One that survives a crash is worth describing all the same.
    fn is_struck_by(&self, unit: &Unit<'_>, fault: u64) -> bool {
        let last_event = match unit.end {
            Some(end) if unit.is_for(Purpose::Update) => end.event,
            _ => unit.last().event,
        };
        if unit.is_attempt() || !(unit.first().event..=last_event).contains(&fault) {
            return false;
        }
        if unit.kind.is_told_in_full && unit.is_success() && !unit.is_for(Purpose::Leader) {
            return self.has_lost_owner(unit, fault);
        }
        !unit.is_success()
            || unit.is_for(Purpose::Update)
            || self.lives.all().iter().any(|change| change.event == fault)
            || self.waits(unit).iter().any(|wait| self.end_of(wait) == WaitEnd::Timeout)
    }

    /// Whether a unit begins in the period of a fault, and takes another course than it would without faults.
    ///
    /// An update spreads only after the partition has healed. A transaction is aborted, although nobody voted no. A member is suspected.
    fn goes_wrong_after(&self, unit: &Unit<'_>, fault: u64) -> bool {
        let opened = unit.first().event;
        if opened <= fault || self.period(opened) != self.period(fault) {
            return false;
        }
        match unit.kind.purpose {
            Purpose::Update => !unit.is_success() || self.outlasts_period(unit),
            Purpose::Transaction => !unit.is_success() && !unit.has_refusal(),
            Purpose::Round | Purpose::Log => {
                !unit.is_attempt() && (!unit.is_success() || self.outlasts_period(unit))
            }
            _ => !unit.is_attempt(),
        }
    }
}
