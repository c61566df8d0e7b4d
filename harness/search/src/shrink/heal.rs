//! The end of the faults, after which a missed goal had to be reached. A run in which a fault outlives it misses the
//! goal too, but for a reason that is no bug.
//!
//! The heal keeps its items while the run shrinks, and every fault that ended by then still does. Repairs that find nothing to repair are
//! removed last. Nodes outside of a healed core stay out, unless the goal is also missed when all nodes are healed.

use std::collections::BTreeSet;

use serde_json::Value as Json;

use orrery_run::faults::swarm::shut_out_by;
use orrery_run::spec::{Case, PlanItem, starts_workload};
use orrery_sim::SimTime;
use orrery_sim::plan::{Action, Target, Trigger};

use super::Witness;
use super::edit::{is_fault, is_operation, lasting, without};
use super::explicit::{nodes_of, time_of};
use orrery_sim::plan::Plan;

/// The items that end the faults. They stay as they are while a run shrinks, even those that change nothing: without
/// some other item, they may have to.
pub(super) struct Heal {
    /// Its time in the first run.
    first_time: SimTime,
    /// The address of the item that the goal waits for.
    awaited: u32,
    /// The addresses of that item and of those directly before it.
    items: BTreeSet<u32>,
    /// The addresses of the items that happened earlier.
    earlier: BTreeSet<u32>,
}

impl Heal {
    /// `None` if the goal counts from the start of the run, from a fault or from an operation.
    pub(super) fn before(goal: &str, witness: &Witness) -> Option<Self> {
        let plan = &witness.case.plan;
        let goals = &witness.case.checks.goals;
        let name = goals.iter().find(|candidate| candidate.name == goal)?.after.as_ref()?;
        let last = plan.items.iter().position(|item| item.name.as_ref() == Some(name))?;
        let awaited = &plan.items[last];
        if is_fault(awaited) || is_operation(awaited) {
            return None;
        }
        let time = witness.happened.get(&last)?.time;
        let is_simultaneous = |place: &usize| plan.items[*place].trigger == Trigger::At(time);
        let belongs = |place: &usize| {
            let item = &plan.items[*place];
            !is_operation(item) && (!is_fault(item) || shut_out_by(&item.action).is_some())
        };
        let items = (0..last).rev().take_while(is_simultaneous).filter(belongs).chain([last]);
        let earlier = witness.happened.iter().filter(|(_, happened)| happened.time < time);
        Some(Self {
            first_time: time,
            awaited: plan.address(last),
            items: items.map(|place| plan.address(place)).collect(),
            earlier: earlier.map(|(place, _)| plan.address(*place)).collect(),
        })
    }

    /// Its time in `plan`.
    pub(super) fn time(&self, plan: &Plan<Json>) -> SimTime {
        let place = (0..plan.items.len()).find(|place| plan.address(*place) == self.awaited);
        place.and_then(|place| time_of(&plan.items[place])).unwrap_or(self.first_time)
    }

    /// Whether the item with this address is part of it.
    pub(super) fn has(&self, address: u32) -> bool {
        self.items.contains(&address)
    }

    /// The addresses of the earlier faults that outlive it in `plan`.
    pub(super) fn outliving(&self, plan: &Plan<Json>) -> BTreeSet<u32> {
        &lasting(plan, self.time(plan)) & &self.earlier
    }

    /// The case in which all nodes are healed, not only a core. `None` if a node would stay paused.
    pub(super) fn of_all_nodes(&self, case: &Case) -> Option<Case> {
        let mut healed = case.clone();
        for (place, item) in healed.plan.items.iter_mut().enumerate() {
            if !self.has(case.plan.address(place)) {
                continue;
            }
            let Some(node) = shut_out_by(&item.action) else { continue };
            let pauses = |candidate: &PlanItem| {
                matches!(candidate.action, Action::Pause(_))
                    && nodes_of(&candidate.action).iter().all(|id| *id == node)
            };
            if case.plan.items.iter().any(pauses) {
                return None;
            }
            item.action = Action::Restart(Target::Node(node));
        }
        (healed.plan != case.plan).then_some(healed)
    }

    /// The case without the repairs that find nothing to repair in its run, `witness`.
    pub(super) fn without_idle_repairs(&self, case: &Case, witness: &Witness) -> Case {
        let idle = witness.happened.iter().filter(|(_, happened)| !happened.changed);
        let idle: BTreeSet<u32> = idle.map(|(place, _)| case.plan.address(*place)).collect();
        without(case, |address, item| {
            self.has(address)
                && address != self.awaited
                && !is_fault(item)
                && !starts_workload(item)
                && idle.contains(&address)
        })
    }
}
