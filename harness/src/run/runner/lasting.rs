//! Goals that must last. A run fails at the first event that shows that one has not.

use orrery_sim::SimTime;
use orrery_sim::predicate::{EventFacts, Occurrences};
use orrery_sim::world::{facts, may_match};

use super::{GoalState, Runner};
use crate::run::case::{Goal, Lasting};

impl Runner {
    /// Updates the goals that must last. Their `reached` is the last time that they recurred, or the time since which they
    /// have stayed true.
    pub(super) fn follow_lasting_goals(&mut self) {
        let (world, now) = (&self.world, self.world.now());
        let mut lapsed = None;
        for (state, goal) in self.goals.iter_mut().zip(&self.case.checks.goals) {
            let (Some(lasting), Some(since)) = (state.lasting, state.since) else { continue };
            if let Some(reason) = state.lapse(goal, now) {
                lapsed = lapsed.or(Some((goal.name.clone(), reason)));
                state.reached = None;
                continue;
            }
            // What has made a goal recur does not count again.
            let last = state.reached.filter(|_| lasting == Lasting::Recurs).map(|(_, time)| time);
            let since = last.map_or(since, |time| SimTime::from_nanos(time.as_nanos() + 1));
            let mut is_true =
                state.watch.as_mut().is_some_and(|watch| watch.sees(world.into(), since));
            match &goal.when {
                Some(when) if when.event.is_none() => is_true = when.holds(world),
                Some(when) if may_match(world, when) => {
                    facts(world, &mut |fact: &EventFacts<'_>| {
                        if state.occurrences.after_fact(when, fact, world) {
                            (is_true, state.occurrences) = (true, Occurrences::default());
                        }
                    });
                }
                Some(_) | None => {}
            }
            let here = Some((world.events(), now));
            match (lasting, is_true) {
                (Lasting::Recurs, true) => state.reached = here,
                (Lasting::Recurs, false) => {}
                (Lasting::Stays, true) => state.reached = state.reached.or(here),
                (Lasting::Stays, false) => {
                    if state.reached.take().is_some() && state.lapse(goal, now).is_some() {
                        let reason = format!("{} stopped being true at {now}", subject(goal));
                        lapsed = lapsed.or(Some((goal.name.clone(), reason)));
                    }
                }
            }
        }
        if let Some((name, reason)) = lapsed.filter(|_| self.failure.is_none()) {
            self.miss_goal(&name, reason);
            self.has_ended = true;
        }
    }

    /// Fails a run whose last goal has not recurred in the time after its last event.
    pub(super) fn finish_lasting_goals(&mut self) {
        let goals = self.goals.iter_mut().zip(&self.case.checks.goals);
        let mut lapses = goals
            .filter_map(|(state, goal)| Some((state.lapse(goal, self.case.stop_at)?, state, goal)));
        if let Some((reason, state, goal)) = lapses.next() {
            state.reached = None;
            let name = goal.name.clone();
            self.miss_goal(&name, reason);
        }
    }
}

impl GoalState {
    /// Why a goal that must last has failed, if nothing happens before `now`.
    pub(super) fn lapse(&self, goal: &Goal, now: SimTime) -> Option<String> {
        let (since, within, what) = (self.since?, goal.within?, || subject(goal));
        let is_late = |start: SimTime| start.saturating_add(within) < now;
        match (self.lasting?, self.reached) {
            (Lasting::Stays, Some(_)) => None,
            (Lasting::Recurs, Some((_, last))) => is_late(last)
                .then(|| format!("{} happened at {last}, and not again within {within}", what())),
            (Lasting::Stays, None) => {
                is_late(since).then(|| format!("{} was not true {within} after {since}", what()))
            }
            (Lasting::Recurs, None) => is_late(since)
                .then(|| format!("{} did not happen within {within} of {since}", what())),
        }
    }
}

fn subject(goal: &Goal) -> String {
    goal.when.as_ref().map_or_else(|| format!("\"{}\"", goal.name), |when| format!("`{when}`"))
}
