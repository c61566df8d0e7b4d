//! The goals that each path of an exploration has reached.

use orrery_explore::Property;
use orrery_run::spec::{Checks, Goal, Lasting};
use orrery_sim::predicate::EventKind;
use orrery_sim::{Node, Predicate};

use super::{Nodes, NodesState};

/// The most goals that are followed. A state has one bit for each.
pub(super) const MAX_GOALS: usize = u64::BITS as usize;

/// The predicate of a goal, or why states of the explorer cannot show it.
pub(super) fn predicate(goal: &Goal) -> Result<&Predicate, String> {
    use EventKind::{Complete, Deliver, Fail, Invoke, Note, Restart, Sync, Timer, Unknown};
    if let Some(item) = &goal.after {
        return Err(format!("it counts from `{item}`, and an exploration has no plan"));
    }
    let when = goal.when.as_ref().ok_or("only a run can evaluate it")?;
    let is_shown = when.event.as_ref().map_or(when.occurrence == 1, |event| {
        matches!(
            event.kind,
            Deliver | Timer | Note | Restart | Sync | Invoke | Complete | Fail | Unknown
        )
    });
    if is_shown { Ok(when) } else { Err(format!("only a run can show `{when}`")) }
}

/// Whether the goal with this name must stay true whatever happens, and not only after an item of the plan. It is then an invariant.
pub(super) fn is_safety(checks: &Checks, name: &str) -> bool {
    checks.lasting(name) == Some(Lasting::Stays)
        && checks.goals.iter().any(|goal| goal.name == name && goal.after.is_none())
}

impl<N: Node + Clone + 'static> Nodes<N> {
    /// Adds the goals that the last step has reached.
    pub(super) fn note_goals(&self, state: &mut NodesState<N>) {
        let (Some(judge), Some(judged)) = (&self.judge, &state.judged) else { return };
        for (place, goal) in judge.goals.iter().enumerate() {
            let is_reached = state.has_reached(place)
                || match goal.when.event {
                    Some(_) => judged.matches.get(place) == Some(&goal.when.occurrence),
                    None => judge.holds(&state.sites, place),
                };
            state.reached |= u64::from(is_reached) << place;
        }
    }

    /// For each goal, the property that every path reaches it.
    pub(super) fn goal_properties(&self) -> Vec<Property<Self>> {
        let goals = || self.judge.iter().flat_map(|judge| &judge.goals).enumerate();
        let mut properties = Vec::new();
        for (place, goal) in goals() {
            properties.push(Property::eventually(&goal.name, move |_, state: &NodesState<N>| {
                state.has_reached(place)
            }));
        }
        // A property has one counterexample. One with an added fault must not hide one without.
        if self.faults.exceeds(self.own_faults) {
            for (place, goal) in goals() {
                properties.push(Property::eventually(&goal.name, move |nodes: &Self, state| {
                    state.has_reached(place) || nodes.has_added_fault(state)
                }));
            }
        }
        properties
    }

    /// Whether the path to `state` has a fault that the scenario does not have by itself.
    pub(super) const fn has_added_fault(&self, state: &NodesState<N>) -> bool {
        self.faults.minus(state.left).exceeds(self.own_faults)
    }

    /// The index of a goal that is followed.
    pub(super) fn goal(&self, goal: &Goal) -> Option<usize> {
        let (judge, when) = (self.judge.as_ref()?, predicate(goal).ok()?);
        judge.goals.iter().position(|known| known.name == goal.name && known.when == *when)
    }
}
