//! The end of the faults, from which goals count.
//!
//! A node that backs off is slowest right after a long outage. Let it wait for up to 512 s, with a goal of 90 s:
//!
//! | the outage ends | the goal counts from | the node is back at | verdict |
//! |---|---|---|---|
//! | 600 s | 1,000 s, the stated end of the faults | 1,023 s | pass, although it took 423 s |
//! | 600 s | 600 s, the end of the last fault | 1,023 s | fail |
//!
//! So an adaptive run ends its faults with the last one that it has drawn, and in some runs that is a long outage of all links.

use std::collections::BTreeMap;

use serde_json::Value as Json;

use orrery_sim::ledger::Family;
use orrery_sim::plan::{Action, Cut, Item, Plan, Target, Trigger};
use orrery_sim::{Duration, DurationRange, NodeId, SimTime};

use super::aims::INSTANT;
use super::{Faults, purpose, stream};
use crate::spec::case::{Case, Swarm};
use crate::spec::plan::{PlanItem, starts_workload};
use crate::spec::settings::Stated;

impl Faults<'_> {
    /// In a quarter of the runs, cuts all links from a random moment until the faults end. Returns whether it has.
    pub(super) fn last_outage(&mut self, stated: Stated) -> bool {
        let draw = &mut stream(self.randomness, purpose::LAST_OUTAGE);
        // A sweep of a few runs needs each of them for its other faults, which a cut of all links would hide.
        let can_cut = self.allows(Family::Partition) && self.few_runs.is_none();
        if draw.below(4) > 0 || !can_cut || self.case.nodes < 2 {
            return false;
        }
        let swarm = self.swarm;
        let phase = swarm.until.since(swarm.from);
        // In a run of a stated length, a longer outage would leave too little time for the recovery.
        let longest = if stated.outage || stated.length { swarm.outage.min(phase) } else { phase };
        let length = draw.between(DurationRange::new(swarm.outage_at_least.min(longest), longest));
        let start = swarm.from.saturating_add(phase.saturating_sub(length.max(INSTANT)));
        let alone = NodeId::all(self.case.nodes).map(|id| vec![Target::Node(id)]);
        let cut = Action::Cut(Cut::Groups(alone.collect()));
        self.push(Some("last-outage".into()), Trigger::At(start), cut);
        true
    }
}

/// Takes out the time between the last drawn fault and `until`, and returns the new end of the faults.
pub(super) fn skip_idle_time(case: &mut Case, until: SimTime, stated: Stated) -> SimTime {
    let end = end_of_last_fault(case).map_or(until, |end| end.min(until));
    if stated.length {
        return end;
    }
    // The times that Orrery has chosen keep their distance to the end of the faults.
    let advance = |time: &mut SimTime| {
        if *time < SimTime::MAX {
            *time =
                SimTime::from_nanos(time.as_nanos().saturating_sub(until.since(end).as_nanos()));
        }
    };
    advance(&mut case.stop_at);
    advance(&mut case.clients.until);
    if let Some(swarm) = &mut case.swarm {
        swarm.until = end;
    }
    for item in case.plan.items.iter_mut().filter(|item| starts_workload(item)) {
        if let Trigger::At(start) = &mut item.trigger {
            advance(start);
        }
    }
    end
}

/// The first time by which the faults in the plan have surely ended. `None` if it has none.
fn end_of_last_fault(case: &Case) -> Option<SimTime> {
    let mut latest_times: BTreeMap<&str, SimTime> = BTreeMap::new();
    let mut end = None;
    for item in &case.plan.items {
        let time = latest_time(item, &latest_times);
        if let Some(name) = &item.name {
            latest_times.insert(name, time);
        }
        end = end.max(match &item.action {
            Action::Flap(flapping) => Some(flapping.until),
            Action::LoseResponse { away, .. } => {
                Some(time.saturating_add(away.unwrap_or_default()))
            }
            // These are no faults of their own, and come at the start of a run.
            Action::Buggify { .. } | Action::Moment => None,
            _ => Some(time),
        });
    }
    end.map(|end| end.saturating_add(INSTANT))
}

/// The latest time at which `item` can happen. `earlier` has those of the named items before it.
fn latest_time(item: &PlanItem, earlier: &BTreeMap<&str, SimTime>) -> SimTime {
    let wait = item.within.unwrap_or(Duration::ZERO);
    match &item.trigger {
        Trigger::At(time) => time.saturating_add(wait),
        Trigger::After { item, delay } => {
            let followed = earlier.get(item.as_str()).copied().unwrap_or(SimTime::MAX);
            followed.saturating_add(*delay).saturating_add(wait)
        }
        Trigger::When(_) if item.within.is_some() => SimTime::ZERO.saturating_add(wait),
        Trigger::When(_) | Trigger::Behind(_) => SimTime::MAX,
    }
}

/// Ends all faults, so that the run continues without any. If the protocol does not tolerate restarts, no node is
/// restarted. Otherwise the family of restarts would be reported as never effective.
pub(super) fn quieten(plan: &mut Plan<Json>, at: SimTime, nodes: u32, restarts: bool) {
    let mut push = |name: Option<&str>, action| {
        let (name, trigger) = (name.map(String::from), Trigger::At(at));
        plan.items.push(Item { name, trigger, within: None, action });
    };
    push(None, Action::Calm);
    for node in NodeId::all(nodes) {
        push(None, Action::Resume(Target::Node(node)));
        if restarts {
            push(None, Action::Restart(Target::Node(node)));
        }
    }
    push(Some(Swarm::QUIET), Action::Heal(None));
}
