//! The items of a plan that tell the harness something: where a swarm aims, when clients begin, and that a run is an episode.

use serde_json::Value as Json;

use orrery_sim::plan::{Action, Item, MessageFilter, Trigger};
use orrery_sim::{Predicate, SimTime};

use crate::spec::case::Case;

/// The name of the moment before which clients generate no operations.
const WORKLOAD: &str = "start-workload";

/// An item of a plan, with its operation as a scenario writes it.
pub type PlanItem = Item<Json>;

impl Case {
    /// Removes the moments at which the swarm aims, and returns them.
    #[doc(hidden)]
    pub fn take_moments(&mut self) -> Vec<Predicate> {
        let plan = &mut self.plan;
        let moments = plan.items.iter().filter_map(aimed_moment).cloned().collect();
        let mut items = plan.items.iter();
        plan.places.retain(|_| items.next().and_then(aimed_moment).is_none());
        plan.items.retain(|item| aimed_moment(item).is_none());
        moments
    }

    /// Whether the plan has items of its own, beside the swarm's moments.
    #[doc(hidden)]
    pub fn has_plan(&self) -> bool {
        self.plan.items.iter().any(|item| aimed_moment(item).is_none())
    }

    /// The time from which clients generate operations.
    #[doc(hidden)]
    pub fn workload_start(&self) -> SimTime {
        match self.plan.items.iter().find(|item| starts_workload(item)) {
            Some(PlanItem { trigger: Trigger::At(time), .. }) => *time,
            _ => SimTime::ZERO,
        }
    }

    /// Whether the plan is an episode of the adversary.
    pub fn is_episode(&self) -> bool {
        let start = start_of_episode();
        let mut items = self.plan.items.iter();
        items.any(|item| item.behind() == Some(0) && item.action == start)
    }
}

/// The moment of an item that [aims the swarm](super::swarm::Swarm::aim_at).
const fn aimed_moment(item: &PlanItem) -> Option<&Predicate> {
    match (&item.name, &item.trigger, &item.action) {
        (None, Trigger::When(moment), Action::Moment) => Some(moment),
        _ => None,
    }
}

/// The item that makes clients generate operations only from `time` on.
pub fn start_of_workload(time: SimTime) -> PlanItem {
    let name = Some(WORKLOAD.into());
    Item { name, trigger: Trigger::At(time), within: None, action: Action::Moment }
}

/// Whether `item` is a [start of the workload](start_of_workload).
pub fn starts_workload(item: &PlanItem) -> bool {
    item.action == Action::Moment && item.name.as_deref() == Some(WORKLOAD)
}

/// The first action of an episode. It holds all messages, so only those arrive that the plan delivers.
pub fn start_of_episode<O>() -> Action<O> {
    Action::Hold(MessageFilter::default())
}
