//! Shrinks a stall: a goal that is missed without a planted bug, or under a workload after a heal.
//!
//! "It still misses the goal" is too weak a test, because correct nodes miss it too if a run gives
//! them no chance. In this plan, the goal is that a client gets a lock after the heal:
//!
//! ```text
//! 1 s   c1 takes the lock
//! 2 s   c1 releases it
//! 3 s   n1 crashes
//! 5 s   heal: n1 restarts, and wrongly believes that c1 has the lock
//! ```
//!
//! Without the release and the crash, the goal is still missed, but not because of the bug. The
//! shrinker has no correct code that could show this. So it runs the wrong code in easier cases,
//! and each one that reaches the goal allows more:
//!
//! 1. Without the faults. Then any fault may go, but each smaller run must reach the goal without
//!    its faults too. The run in which c1 keeps the lock does not, so it is rejected.
//! 2. Also without the operations before the heal. Then these may go.
//! 3. Also with almost no time before the heal. Then the pauses there may get shorter.
//!
//! Drawn faults may always go, and any fault if the goal counts from `quiet`. The nodes, the time
//! limit and the operations after the heal stay. Delays stay random, because constant ones can keep
//! correct nodes in step for ever.

use std::collections::BTreeSet;

use orrery_run::runner::Runner;
use orrery_run::spec::{Case, PlanItem, RunOptions, Swarm, start_of_workload, starts_workload};
use orrery_run::support::panics;
use orrery_sim::{Duration, SimTime};

use super::edit::{groups, is_fault, is_operation, until, without, without_time};
use super::explicit::{requests, time_of};
use super::search::Search;
use crate::witness::Witness;

/// A pause is worth shortening if it takes more than one in so many parts of the time before the heal.
const PARTS: u64 = 20;

/// What is known about a stall. It is empty for other failures.
#[derive(Default)]
pub(super) struct Stall {
    /// The addresses of the items that the goal may need.
    pub needed: BTreeSet<u32>,
    /// Whether the nodes reach the goal without the faults.
    pub needs_faults: bool,
    /// Whether they reach it with nothing before the heal.
    pub can_start_idle: bool,
}

impl Search<'_> {
    /// Finds out what may be removed from a stall of the `given` case.
    pub(super) fn examine_stall(&mut self, given: &Case) {
        if !self.is_stall() || self.is_spent() {
            return;
        }
        let needs_faults = self.reaches_goal(&without_faults(&self.best));
        let mut free_until = SimTime::ZERO;
        if let Some(heal) = self.heal_time()
            && self.reaches_goal(&idle_until(&self.best, heal))
            && self.request_early_operations(heal)
        {
            self.stall.can_start_idle = true;
            free_until = heal;
        }
        self.stall.needs_faults = needs_faults;

        let faults = faults_of(&self.best);
        let own: BTreeSet<u32> =
            (0..given.plan.items.len()).map(|place| given.plan.address(place)).collect();
        for (place, item) in self.best.plan.items.iter().enumerate() {
            let address = self.best.plan.address(place);
            // The author may have written the goal for just this plan.
            let may_be_meant = own.contains(&address) && !needs_faults;
            let is_needed = if faults.contains(&address) {
                may_be_meant && !self.counts_from_quiet()
            } else {
                may_be_meant || !is_before(item, free_until)
            };
            if is_needed {
                self.stall.needed.insert(address);
            }
        }
    }

    /// Whether the goal must be reached after any faults, and with any seed.
    pub(super) fn counts_from_quiet(&self) -> bool {
        self.best.checks.goals.iter().all(|goal| goal.after.as_deref() == Some(Swarm::QUIET))
    }

    fn heal_time(&self) -> Option<SimTime> {
        Some(self.heal.as_ref()?.time(&self.best.plan))
    }

    /// Ends the run with the time limit of its goal.
    pub(super) fn end_with_goal(&mut self) {
        if let Some(heal) = self.heal_time()
            && let Some(within) = self.best.checks.goals.first().and_then(|goal| goal.within)
            && self.best.checks.lasting(&self.wanted.rule).is_none()
            && heal.saturating_add(within) < self.best.stop_at
        {
            self.attempt(until(&self.best, heal.saturating_add(within)));
        }
    }

    /// Turns the operations that clients draw before `heal` into requests. Returns whether the run still fails.
    fn request_early_operations(&mut self, heal: SimTime) -> bool {
        if self.best.clients.workload.is_none() || self.best.workload_start() >= heal {
            return true;
        }
        let Ok(witness) = Witness::unexplained(self.subject.definition(), &self.best) else {
            return false;
        };
        let early = requests(&witness).filter(|item| is_before(item, heal));
        self.attempt(with_late_workload(&self.best, early.collect(), heal))
    }

    /// Whether a candidate reaches the goal without its faults, if the first run does. Otherwise it has another cause, such
    /// as a lock whose release was removed.
    pub(super) fn still_needs_faults(&self, candidate: &Case) -> bool {
        !self.stall.needs_faults || self.reaches_goal(&without_faults(candidate))
    }

    fn reaches_goal(&self, case: &Case) -> bool {
        let definition = self.subject.definition();
        let must_last = case.checks.lasting(&self.wanted.rule).is_some();
        let reaches = || {
            let Ok(mut runner) = Runner::new(&*definition, case, &RunOptions::default()) else {
                return false;
            };
            runner.skip_explanation();
            while runner.step() {
                if !must_last
                    && runner.are_goals_reached()
                    && runner.reached_goals().next().is_some()
                {
                    return true;
                }
            }
            let has_failed = runner.failure().is_some();
            !has_failed && runner.conclude().goals.iter().all(|goal| goal.reached_at_ns.is_some())
        };
        panics::catch(reaches).unwrap_or(false)
    }

    /// Shortens the pauses between the items before the heal.
    pub(super) fn shorter_pauses(&mut self) {
        let Some(heal) = self.heal_time() else { return };
        if !self.stall.can_start_idle || self.has_steps || self.is_spent() {
            return;
        }
        let shortest = heal.as_nanos() / PARTS;
        let most = Duration::from_nanos(heal.as_nanos() - shortest / PARTS);
        if !self.reaches_goal(&without_time(&idle_until(&self.best, heal), SimTime::ZERO, most)) {
            return;
        }
        let mut times: Vec<SimTime> = self.best.plan.items.iter().filter_map(time_of).collect();
        times.retain(|time| *time <= heal);
        times.push(SimTime::ZERO);
        times.sort_unstable();
        // From the last pause on, so that the earlier ones keep their times.
        for pair in times.windows(2).rev() {
            let mut pause = pair[1].since(pair[0]).as_nanos();
            // The limit of a goal counts from the end of the last fault, so at best the heal follows that at once.
            let is_last = pair[0] < heal && pair[1] == heal;
            let almost_all = Duration::from_nanos(pause.saturating_sub(1));
            if is_last && self.attempt(without_time(&self.best, pair[0], almost_all)) {
                continue;
            }
            for percent in [90, 75, 50, 50, 25] {
                if pause <= shortest {
                    break;
                }
                let removed = first_digit(pause / 100 * percent);
                if self.attempt(without_time(&self.best, pair[0], Duration::from_nanos(removed))) {
                    pause -= removed;
                }
            }
        }
    }
}

/// Rounds down to one significant digit.
fn first_digit(number: u64) -> u64 {
    number - number % 10_u64.pow(number.checked_ilog10().unwrap_or(0))
}

fn is_before(item: &PlanItem, end: SimTime) -> bool {
    time_of(item).is_some_and(|time| time < end)
}

/// The addresses of the faults and their ends, apart from the item that the goal waits for.
fn faults_of(case: &Case) -> BTreeSet<u32> {
    let plan = &case.plan;
    let mut begins = BTreeSet::new();
    let mut awaited = None;
    for (place, item) in plan.items.iter().enumerate() {
        if item.name.is_some() && case.checks.goals.iter().any(|goal| goal.after == item.name) {
            awaited = Some(plan.address(place));
        } else if is_fault(item) {
            begins.insert(plan.address(place));
        }
    }
    let faults = groups(plan).into_iter().filter(|group| begins.contains(&group[0]));
    faults.flatten().filter(|address| Some(*address) != awaited).collect()
}

fn without_faults(case: &Case) -> Case {
    let faults = faults_of(case);
    without(case, |address, _| faults.contains(&address))
}

/// The case without faults, and without operations before `heal`.
fn idle_until(case: &Case, heal: SimTime) -> Case {
    let idle =
        without(&without_faults(case), |_, item| is_operation(item) && is_before(item, heal));
    with_late_workload(&idle, vec![], heal.max(case.workload_start()))
}

/// The case with these further `requests`, whose clients draw operations only from `start` on.
fn with_late_workload(case: &Case, requests: Vec<PlanItem>, start: SimTime) -> Case {
    let mut late = without(case, |_, item| starts_workload(item));
    let plan = &mut late.plan;
    assert_eq!(plan.places.len(), plan.items.len(), "`without` gives each item an address");
    // The first run had items that the plan has lost, so the new addresses come from the other end.
    let added = requests.into_iter().chain([start_of_workload(start)]);
    for (item, address) in added.zip((0..u32::MAX / 2).rev()) {
        let later = plan.items.iter().position(|other| time_of(other) > time_of(&item));
        let place = later.unwrap_or(plan.items.len());
        plan.items.insert(place, item);
        plan.places.insert(place, address);
    }
    late
}
