//! The faults of programs on a [simulated kernel](crate::protocol::kernel).
//!
//! A store writes for a small part of its time, so a crash at a random time seldom meets a write. These crashes wait for a call
//! that changes the disk. They come in series: each further crash of a series meets the recovery from the last one.

use orrery_sim::ledger::Family;
use orrery_sim::plan::{Action, Target, Trigger};
use orrery_sim::predicate::{EventKind, EventPattern, Who};
use orrery_sim::random::Draw;
use orrery_sim::{Duration, DurationRange, Predicate, Probability, SimTime};

use super::aims::{INSTANT, Window, follows, parts};
use super::{Faults, purpose, stream};
use crate::protocol::kernel::{DISK_CHANGE, LONG_PREEMPTION, RARE_DISK_CHANGE};

/// The most series in a run, apart from that of the first start.
const SERIES: u64 = 6;
/// The most crashes in a series.
const CRASHES: u64 = 3;
/// A crash comes within so many calls: in a start, and later.
const IN_START: &[u64] = &[4, 8, 16, 32];
const LATER: &[u64] = &[2, 4, 8];

/// A call that changes the disk. Nobody knows how many calls a program makes, so each order of magnitude gets its share.
fn disk_call(bounds: &[u64], draw: &mut Draw<'_>) -> Predicate {
    let probe = if draw.below(3) == 0 { DISK_CHANGE } else { RARE_DISK_CHANGE };
    let name = Some(probe.into());
    let mut call = Predicate::of_event(EventPattern {
        kind: EventKind::Probe,
        name,
        from: None,
        to: None,
        on: None,
    });
    let most = bounds[draw.below(bounds.len() as u64) as usize];
    call.occurrence = 1 + draw.below(most) as u32;
    call
}

impl Faults<'_> {
    pub(super) fn crashes_at_disk_calls(&mut self) {
        let draw = &mut stream(self.randomness, purpose::DISK_CALLS);
        // Some bugs need a process that lives long.
        let is_off = draw.below(8) == 0;
        if is_off
            || self.swarm.count(Family::Crash) == 0
            || !self.bears(Family::Crash)
            || !self.bears(Family::Restart)
        {
            return;
        }
        let half = Probability::ratio(1, 2);
        if self.bears(Family::TornWrite) {
            self.case.disk.torn = self.case.disk.torn.max(half);
        }
        if self.bears(Family::ReorderedWrites) {
            self.case.disk.reordered = self.case.disk.reordered.max(half);
        }
        // A store creates its files before the other faults begin.
        if draw.below(4) != 0 {
            self.series(0, SimTime::ZERO, CRASHES, draw);
        }
        let count = 1 + draw.below(SERIES);
        self.spread_series(count, CRASHES, draw);
    }

    /// Aims those crashes that the swarm allows and has not drawn. Its items begin at `first`.
    pub(super) fn remaining_crashes_at_disk_calls(&mut self, first: usize) {
        let items = self.case.plan.items[first..].iter();
        let drawn = items.filter(|item| matches!(item.action, Action::Crash { .. })).count()
            + usize::from(self.power_failure.is_some());
        let left = u64::from(self.swarm.count(Family::Crash)).saturating_sub(drawn as u64);
        let draw = &mut stream(self.randomness, purpose::DISK_CALLS);
        // Some bugs need a process that lives long.
        if left == 0 || draw.below(4) == 0 {
            return;
        }
        let count = 1 + draw.below(left.min(SERIES));
        self.spread_series(count, (left / count).min(CRASHES), draw);
    }

    /// Adds one crash, which is as long as `period`. It comes at the start of that, unless it has met a call before.
    pub(super) fn crash_at_disk_call_or_later(&mut self, period: Window, draw: &mut Draw<'_>) {
        let (start, end) = period;
        let node = self.victim(Family::Crash, draw);
        let mut call = disk_call(LATER, draw);
        if let Some(event) = &mut call.event {
            event.on = Some(Who::Node(node));
        }
        let delay = draw.between(DurationRange::new(Duration::ZERO, start.since(self.swarm.from)));
        let from = self.swarm.from.saturating_add(delay);
        self.wait("disk_call".into(), call, (from, start), Action::Moment);

        // A condition is tested only after an event.
        self.push(None, Trigger::At(start), Action::Moment);
        let is_due = format!("disk_call.node > 0 or time >= {}ns", start.as_nanos());
        let is_due = Predicate::parse(&is_due).expect("only its number varies");
        let name = String::from("crash-1");
        let crash = Action::Crash { node: Target::Node(node), after_effects: None };
        self.wait(name.clone(), is_due, (from, end), crash);
        let later = Trigger::After { item: name, delay: end.since(start) };
        self.push(None, later, Action::Restart(Target::Node(node)));
    }

    /// Adds `count` series of at most so many `crashes`, each in its own part of the time of the faults.
    fn spread_series(&mut self, count: u64, crashes: u64, draw: &mut Draw<'_>) {
        for (number, (from, until)) in (1..).zip(parts((self.swarm.from, self.swarm.until), count))
        {
            let delay = draw.between(DurationRange::new(Duration::ZERO, until.since(from)));
            self.series(number, from.saturating_add(delay), crashes, draw);
        }
    }

    fn series(&mut self, number: u64, from: SimTime, crashes: u64, draw: &mut Draw<'_>) {
        let mut call = disk_call(if from == SimTime::ZERO { IN_START } else { LATER }, draw);
        for place in 1..=crashes {
            let name = format!("disk-crash-{number}-{place}");
            if !self.crash_at(call, from, &name, draw) || draw.below(2) == 0 {
                return;
            }
            call = disk_call(IN_START, draw).and(follows(name, true));
        }
    }

    /// Adds a crash and its restart. Returns false if they do not fit into the time of the faults.
    fn crash_at(
        &mut self,
        call: Predicate,
        from: SimTime,
        name: &str,
        draw: &mut Draw<'_>,
    ) -> bool {
        // Most outages are short, so that the clients get some work done.
        let least = self.swarm.outage_at_least.max(INSTANT);
        let most = Duration::from_nanos(self.swarm.outage.as_nanos() >> draw.below(8));
        let outage = draw.between(DurationRange::new(least, most.max(least)));
        let latest = self
            .swarm
            .until
            .since(SimTime::ZERO)
            .saturating_sub(outage.saturating_add(INSTANT * 2));
        let window: Window = (from, SimTime::ZERO.saturating_add(latest));
        if window.1 <= from {
            return false;
        }
        let mark = format!("before-{name}");
        self.wait(mark.clone(), call, window, Action::Moment);
        let crash = Action::Crash { node: Target::Item(mark.clone()), after_effects: None };
        self.push(Some(name.into()), Trigger::After { item: mark, delay: INSTANT }, crash);
        let restart = Action::Restart(Target::Item(name.into()));
        self.push(None, Trigger::After { item: name.into(), delay: outage }, restart);
        true
    }

    /// Allows long preemptions for a while. They pause a part of a node, so they belong to that family.
    pub(super) fn long_preemptions(&mut self) {
        if !self.is_on(Family::Pause) {
            return;
        }
        let draw = &mut stream(self.randomness, purpose::PREEMPTIONS);
        // The last quarter is left for them to end.
        let quarter = Duration::from_nanos(self.swarm.until.since(self.swarm.from).as_nanos() / 4);
        let start = draw.between(DurationRange::new(Duration::ZERO, quarter * 2));
        let name = String::from(LONG_PREEMPTION.name);
        let action = Action::Buggify {
            site: LONG_PREEMPTION.name.into(),
            share: Probability::ratio(1, 1 << draw.below(5)),
        };
        self.push(Some(name.clone()), Trigger::At(self.swarm.from.saturating_add(start)), action);
        self.push(
            None,
            Trigger::After { item: name.clone(), delay: quarter },
            Action::Heal(Some(name)),
        );
    }
}
