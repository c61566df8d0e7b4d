//! Goals about the final state: they count from `quiet`, and have the form `STATE and time > T`.
//!
//! The faults of an episode end at any time, so `T` means nothing there. Such a goal counts from the end of the rest that
//! follows the other goals.

use orrery_run::spec::{Case, Goal, Swarm};
use orrery_sim::predicate::{Comparison, EventKind, Expr, Literal, Path, Root};
use orrery_sim::{Predicate, SimTime};

/// The item of an episode's plan from which these goals count.
pub(crate) const RESTED: &str = "rested";

/// Whether this goal of an episode is about the final state.
pub(super) fn is_final(goal: &Goal) -> bool {
    goal.after.as_deref() == Some(RESTED)
}

/// A goal of `case` as episodes judge it, if it is about the final state.
pub(super) fn for_episodes(goal: &Goal, case: &Case) -> Option<Goal> {
    if goal.after.as_deref() != Some(Swarm::QUIET) || goal.within.is_some() {
        return None;
    }
    let when = without_time(goal.when.clone()?, case.swarm.as_ref()?.until)?;
    Some(Goal { when: Some(when), after: Some(RESTED.into()), ..goal.clone() })
}

fn without_time(mut when: Predicate, quiet: SimTime) -> Option<Predicate> {
    // A timer only says when to read the state. Any other event may need clients, which are idle during the rest.
    if when.event.as_ref().is_some_and(|event| event.kind != EventKind::Timer) {
        return None;
    }
    let Some(Expr::And(parts)) = &mut when.condition else { return None };
    let place = parts.iter().position(|part| earliest_time(part) >= Some(quiet))?;
    parts.remove(place);
    // A predicate also has its text, and places in that text.
    when.to_string().parse().ok()
}

/// The `T` of `time > T` or `time >= T`.
fn earliest_time(condition: &Expr) -> Option<SimTime> {
    let Expr::Compare(left, Comparison::Greater | Comparison::GreaterOrEqual, right) = condition
    else {
        return None;
    };
    match (&**left, &**right) {
        (Expr::Path(Path { root: Root::Time, .. }), Expr::Literal(Literal::Duration(time))) => {
            Some(SimTime::from_nanos(time.as_nanos()))
        }
        _ => None,
    }
}
