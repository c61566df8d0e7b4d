//! The passes that create smaller candidates.
//!
//! 1. **Randomness.** The swarm becomes a plan. Each item gets the time at which it happened and the node that it affected.
//!    Items without effect are left out. Each operation that a client chose becomes a `request` to the node that was
//!    invoked first.
//! 2. **The end.** The run ends where it fails, and operations that cannot have influenced the failure are removed. A very long
//!    run also loses its first half, for as long as it fails without it.
//! 3. **Faults and operations.** A long plan first loses whole kinds of fault. Then items are removed in chunks: all,
//!    halves, quarters, down to single items (Zeller and Hildebrandt 2002, *Simplifying and Isolating Finding-Inducing
//!    Input*). A fault is removed together with what ends it.
//! 4. **Nodes,** from the last one on. The others keep their names, and the result says how many are left. Without a
//!    control, nodes stay if a smaller cluster fails although nothing happens to it: the rule then assumes their number.
//! 5. **The environment:** loss, corruption, duplication and bandwidth of links, torn records, clock errors, random
//!    latencies. Links keep their order, and connections stay connections.
//! 6. **Numbers.** Times are rounded. Probabilities, delays and jumps get smaller. Clients without requests are removed.
//! 7. **Coincidences.** An item may matter only because a message that is not sent shifts the random values of later
//!    messages on its link. So halves, and single items if few are left, are also removed under twelve other seeds and with
//!    twice the time.
//!
//! These steps repeat until nothing more can be removed.
//!
//! A removed fault changes no random value of another one, because every random value has an address. Some items draw
//! values when they happen or while they last, such as a delay or a partition into halves. They use their position in the
//! plan as the address, and `place` keeps this position when earlier items are removed.

use std::collections::BTreeSet;

use orrery_run::Runnable;
use orrery_run::causes::{Influence, happened_before};
use orrery_run::runner::Runner;
use orrery_run::spec::{Case, PlanItem, RunOptions, starts_workload};
use orrery_run::support::panics;
use orrery_sim::plan::ActionKind;
use orrery_sim::{Duration, NodeId, SimTime};

use super::edit::{self, groups, until, with_nodes, without};
use super::end_after;
use super::episodes::LONG_PLAN;
use super::explicit::time_of;
use super::groups::{is_needed_by_check, without_node};
use super::search::Search;
use super::values::raise_loss;
use crate::witness::Witness;

/// Ten runs with more events take all the events that the passes have before [episodes](super::episodes) are tried.
const VERY_LONG_RUN: u64 = 5_000;

impl Search<'_> {
    /// Repeats all passes until none of them finds a smaller run.
    pub(super) fn shrink(&mut self) {
        loop {
            let before = format!("{:?}", self.best);
            self.fewer_kinds();
            self.fewer_groups();
            self.heal_all_nodes();
            self.shorten();
            self.fewer_nodes();
            self.fewer_items();
            self.plainer_world();
            self.shorten();
            let is_done = before == format!("{:?}", self.best) && !self.other_luck();
            if is_done || self.is_spent() {
                break;
            }
        }
        self.shorter_pauses();
        if !self.has_steps {
            self.rounder_values();
        }
        self.few_clients();
        self.fewer_repairs();
    }

    /// Whether the item with this address must stay as it is.
    pub(super) fn is_fixed(&self, address: u32) -> bool {
        self.stall.needed.contains(&address)
            || self.heal.as_ref().is_some_and(|heal| heal.has(address))
    }

    /// The units without the items that must stay.
    fn removable(&self, mut units: Vec<Vec<u32>>) -> Vec<Vec<u32>> {
        for unit in &mut units {
            unit.retain(|address| !self.is_fixed(*address));
        }
        units.retain(|unit| !unit.is_empty());
        units
    }

    /// Heals the nodes outside of the core too.
    fn heal_all_nodes(&mut self) {
        if let Some(candidate) = self.heal.as_ref().and_then(|heal| heal.of_all_nodes(&self.best)) {
            self.attempt(candidate);
        }
    }

    /// Removes the items of the heal that change nothing. It is the last pass, so no fault can come to need them.
    fn fewer_repairs(&mut self) {
        let Some(heal) = &self.heal else { return };
        let Ok(witness) = Witness::of(self.subject.definition(), &self.best) else { return };
        let candidate = heal.without_idle_repairs(&self.best, &witness);
        self.runs += 2;
        if let Some(report) = self.fails(&candidate).filter(|_| self.passes_control(&candidate)) {
            (self.best, self.report) = (candidate, report);
        }
    }

    /// Ends the run where it fails.
    pub(super) fn shorten(&mut self) {
        if self.is_goal {
            if self.is_stall() {
                self.end_with_goal();
            } else {
                self.halve_the_end(SimTime::ZERO);
            }
            return;
        }
        let Some(failure) = self.report.violation.as_ref() else { return };
        let failed = end_after(failure.time_ns);
        if failed < self.best.stop_at && !self.attempt(until(&self.best, failed)) {
            // A check of the whole history may need a longer run.
            self.halve_the_end(failed);
        }
    }

    /// Halves a very long run from its beginning, because each later candidate costs as much as the run is long.
    ///
    /// If all disks are wiped at 100 s, the first candidate wipes them at 50 s, and lacks the faults and operations that were over by
    /// then. All candidates together are about as long as the first run.
    pub(super) fn skip_beginning(&mut self) {
        // A rule about progress may rely on the time that the nodes have had.
        if !self.bears_any_delay() || self.has_steps || self.best.is_episode() {
            return;
        }
        while self.report.events > VERY_LONG_RUN {
            let skipped = Duration::from_nanos(self.report.sim_ns / 2);
            let over = self.over_before(SimTime::ZERO.saturating_add(skipped));
            let rest = without(&self.best, |address, _| over.contains(&address));
            let mut candidate = edit::without_time(&rest, SimTime::ZERO, skipped);
            // The nodes draw other delays, so the failure may come a little later.
            candidate.stop_at = candidate.stop_at.saturating_add(skipped / 10);
            if !self.attempt(candidate) {
                return;
            }
            self.shorten();
        }
    }

    /// The addresses of the operations and faults that are over before `time`.
    fn over_before(&self, time: SimTime) -> BTreeSet<u32> {
        let plan = &self.best.plan;
        let mut early = BTreeSet::new();
        let mut with_end = BTreeSet::new();
        for (place, item) in plan.items.iter().enumerate() {
            if time_of(item).is_some_and(|it| it < time) && !starts_workload(item) {
                early.insert(plan.address(place));
            }
            if item.action.traits().ended_by.is_some() {
                with_end.insert(plan.address(place));
            }
        }
        // A crash without a restart is never over.
        let is_endless = |unit: &[u32]| matches!(unit, [begin] if with_end.contains(begin));
        let mut units = self.removable(groups(plan));
        units
            .retain(|unit| !is_endless(unit) && unit.iter().all(|address| early.contains(address)));
        units.into_iter().flatten().collect()
    }

    /// Searches for the earliest end after `least` by bisection.
    fn halve_the_end(&mut self, least: SimTime) {
        const STEPS: usize = 8;
        let mut low = least;
        for _ in 0..STEPS {
            let span = self.best.stop_at.since(low).as_nanos();
            let middle = SimTime::from_nanos(low.as_nanos() + span / 2);
            if !self.attempt(until(&self.best, middle)) {
                low = middle;
            }
        }
    }

    /// Removes at once what cannot have influenced the failure: operations that no cause of it came from.
    pub(super) fn only_causes(&mut self) {
        if self.is_goal || self.is_spent() {
            return;
        }
        let Some(event) = self.report.violation.as_ref().map(|failure| failure.event) else {
            return;
        };
        // The causes are the same without the check of the history, which takes time.
        let mut unchecked = self.best.clone();
        unchecked.checks.linearizable = None;
        let causes = || times_of_causes(self.subject, &unchecked, event);
        let Ok(Some(times)) = panics::catch(causes) else { return };
        let is_late = |_, item: &PlanItem| {
            edit::is_operation(item) && time_of(item).is_some_and(|time| !times.contains(&time))
        };
        self.attempt(without(&self.best, is_late));
    }

    /// Removes all faults of one kind from a long plan. Most kinds have no part in a failure, and an episode cannot repeat some.
    fn fewer_kinds(&mut self) {
        if self.best.plan.items.len() <= LONG_PLAN {
            return;
        }
        let family = |item: &PlanItem| item.action.family();
        let families: BTreeSet<_> =
            self.best.plan.items.iter().filter(|item| edit::is_fault(item)).map(family).collect();
        for removed in families.into_iter().rev() {
            let plan = &self.best.plan;
            let places =
                (0..plan.items.len()).filter(|place| family(&plan.items[*place]) == removed);
            let faults: BTreeSet<u32> = places.map(|place| plan.address(place)).collect();
            let units = self.removable(groups(plan)).into_iter();
            let out: BTreeSet<u32> =
                units.filter(|unit| faults.contains(&unit[0])).flatten().collect();
            self.attempt(without(&self.best, |address, _| out.contains(&address)));
        }
    }

    /// Removes operations, and faults together with their ends.
    fn fewer_groups(&mut self) {
        self.take_out(self.removable(groups(&self.best.plan)));
    }

    /// Removes single items: the end of a fault without its beginning, or a beginning, which also removes its end.
    fn fewer_items(&mut self) {
        if self.is_stall() {
            return;
        }
        let plan = &self.best.plan;
        let units = (0..plan.items.len()).map(|place| vec![plan.address(place)]).collect();
        self.take_out(self.removable(units));
    }

    /// Delta debugging: removes chunks of `units` while the run still fails without them. It starts with all units and
    /// continues with smaller chunks.
    fn take_out(&mut self, mut units: Vec<Vec<u32>>) {
        let mut chunk = units.len();
        while 0 < chunk && !self.is_spent() {
            let mut any = false;
            // Later ones come first, because little depends on them.
            let mut end = units.len();
            while 0 < end && !self.is_spent() {
                let start = end.saturating_sub(chunk);
                let out: BTreeSet<u32> = units[start..end].iter().flatten().copied().collect();
                if self.attempt(without(&self.best, |place, _| out.contains(&place))) {
                    units.drain(start..end);
                    any = true;
                }
                end = start;
            }
            // Single units are tried again as long as one was removed. In the end, each remaining unit is necessary.
            chunk = if 1 < chunk { chunk.div_ceil(2).min(chunk - 1) } else { usize::from(any) };
        }
    }

    /// Removes parts of the plan under other seeds and with more time. A missing message changes the random draws of
    /// later messages, so an item may seem necessary although it is not. Returns whether a smaller run was found.
    fn other_luck(&mut self) -> bool {
        const SEEDS: u64 = 12;
        /// Up to this number of units, each is also removed alone.
        const FEW: usize = 12;
        let needs_seed =
            self.is_stall() && !(self.stall.can_start_idle && self.counts_from_quiet());
        if needs_seed || self.has_steps || self.is_spent() {
            return false;
        }
        let units = self.removable(groups(&self.best.plan));
        // A rare race needs more luck than a common one. Many units left are a sign of one.
        let seeds = if FEW < units.len() { 4 * SEEDS } else { SEEDS };
        let mut parts: Vec<Vec<Vec<u32>>> = vec![];
        if 1 < units.len() {
            let (first, second) = units.split_at(units.len() / 2);
            parts.extend([first.to_vec(), second.to_vec()]);
            parts.push(units.iter().step_by(2).cloned().collect());
        }
        if units.len() <= FEW {
            parts.extend(units.iter().map(|unit| vec![unit.clone()]));
        } else {
            parts.extend(units.chunks(units.len().div_ceil(4)).map(<[_]>::to_vec));
            parts.extend(units.chunks(units.len().div_ceil(8)).map(<[_]>::to_vec));
        }
        let end = SimTime::from_nanos(self.best.stop_at.as_nanos().saturating_mul(2));
        for seed in 0..seeds {
            for part in &parts {
                if self.is_spent() {
                    return false;
                }
                let out: BTreeSet<u32> = part.iter().flatten().copied().collect();
                let mut candidate = without(&self.best, |place, _| out.contains(&place));
                candidate.seed = candidate.seed.wrapping_add(seed);
                candidate.stop_at = if self.is_goal { candidate.stop_at } else { end };
                if seed % 2 == 1 && self.bears_any_delay() {
                    raise_loss(&mut candidate);
                }
                if self.attempt(candidate) {
                    self.shorten();
                    return true;
                }
            }
        }
        false
    }

    /// Reduces the number of nodes. The remaining ones keep their names.
    fn fewer_nodes(&mut self) {
        if self.is_stall() || self.keeps_nodes() {
            return;
        }
        if !self.subject.node_kind(&self.best).groups().is_empty() {
            return self.smaller_groups();
        }
        if self.control.is_none() && self.needs_more_than_majority() {
            return;
        }
        for count in 1..self.best.nodes {
            let mut candidate = with_nodes(&self.best, count);
            let completed =
                panics::catch(|| self.subject.complete_parameters(&candidate.parameters, count));
            let Ok(Ok(parameters)) = completed else { continue };
            candidate.parameters = parameters;
            if self.attempt_fewer_nodes(candidate) {
                return;
            }
        }
    }

    /// Tries the run without each node in turn. Each group keeps one.
    fn smaller_groups(&mut self) {
        for id in NodeId::all(self.best.nodes).rev() {
            if let Some(group) = self.subject.node_kind(&self.best).groups().of(id)
                && group.count > 1
                && !is_needed_by_check(&self.best, id)
            {
                let mut candidate = without_node(self.subject.definition(), &self.best, group, id);
                // Nodes with other ids draw other delays, so the failure may come later.
                candidate.stop_at = candidate.stop_at.saturating_add(candidate.clients.timeout);
                self.attempt_fewer_nodes(candidate);
            }
        }
    }

    fn attempt_fewer_nodes(&mut self, candidate: Case) -> bool {
        let idle = without(&candidate, |_, _| true);
        let larger = (self.best.clone(), self.report.clone());
        if !self.attempt(candidate) {
            return false;
        }
        if self.control.is_some() || larger.0.plan.items.is_empty() {
            return true;
        }
        // If fewer nodes fail although nothing happens to them, the rule assumes their number.
        self.runs += 1;
        if self.fails(&idle).is_none() {
            return true;
        }
        (self.best, self.report) = larger;
        false
    }

    /// Removes clients that invoke nothing.
    pub(super) fn few_clients(&mut self) {
        if self.best.clients.workload.is_some() {
            // Clients that draw their operations can only be removed with all of them.
            for count in 1..self.best.clients.count {
                let is_of_removed = |_, item: &PlanItem| {
                    item.action.kind() == ActionKind::LoseResponse
                        && item.action.client().is_some_and(|client| count < client.0)
                };
                let mut candidate = without(&self.best, is_of_removed);
                candidate.clients.count = count;
                if self.is_goal || self.attempt(candidate) {
                    break;
                }
            }
            return;
        }
        let asking = self.best.plan.items.iter().filter_map(|item| item.action.client()).max();
        let count = asking.map_or(0, |client| client.0);
        let mut candidate = self.best.clone();
        candidate.clients.count = count;
        if count < self.best.clients.count {
            self.attempt(candidate);
        }
    }

    /// Tries `change` on the best case. `change` returns `None` if there is nothing to change.
    pub(super) fn try_change(&mut self, change: impl FnOnce(&mut Case) -> Option<()>) -> bool {
        if self.is_spent() {
            return false;
        }
        let mut candidate = self.best.clone();
        change(&mut candidate).is_some() && self.attempt(candidate)
    }
}

/// The times of the causes of an event in the run of `case`.
fn times_of_causes(subject: &Runnable, case: &Case, event: u64) -> Option<BTreeSet<SimTime>> {
    let mut runner = Runner::new(subject.definition(), case, &RunOptions::default()).ok()?;
    let mut events = vec![];
    while runner.world().events() < event && runner.step() {
        events.push((runner.world().now(), Influence::of_last(&runner)));
    }
    let at = |number: u64| events.get(number as usize - 1);
    let causes = happened_before(1..=event, &|number| Some(at(number)?.1));
    Some(causes.into_iter().filter_map(|cause| Some(at(cause)?.0)).collect())
}
