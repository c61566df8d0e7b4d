//! The goals that each path of an exploration has reached.

use orrery_sim::predicate::EventKind;
use orrery_sim::{Node, Predicate};

use super::{Nodes, NodesState};
use crate::run::case::Goal;

/// The most goals that are followed. A state has one bit for each.
pub(super) const MOST: usize = u64::BITS as usize;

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

    /// The index of a goal that is followed.
    pub(super) fn goal(&self, goal: &Goal) -> Option<usize> {
        let (judge, when) = (self.judge.as_ref()?, predicate(goal).ok()?);
        judge.goals.iter().position(|known| known.name == goal.name && known.when == *when)
    }
}
