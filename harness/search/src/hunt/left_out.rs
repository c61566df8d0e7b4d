//! What the user has named and a search has not checked.

use orrery_run::checks::Checklist;
use orrery_run::spec::Case;
use orrery_run::verdict::{PropertyKind, PropertyResult};

use super::Coverage;
use crate::adversary::why_goal_is_unfair;

impl Coverage {
    /// The properties of `cases` that the search has not checked, and the goals that only its whole runs have checked, each
    /// with the reason. `cases` are the searched scenarios as they are written.
    pub fn left_out(&self, cases: &[Case]) -> Vec<PropertyResult> {
        let mut list = Checklist::default();
        for case in cases {
            list.merge(&Checklist::of_case(case));
            for name in case.checks.sometimes.iter().filter(|name| !self.has_reached(name)) {
                let reason = "it was never reached, which only a sweep requires";
                list.require(PropertyKind::Sometimes, name, reason);
            }
        }
        list.merge(&self.evidence.checklist);
        let mut left_out: Vec<PropertyResult> = list.missing().cloned().collect();
        for (rule, property) in &self.evidence.reach.ignored {
            if cases.iter().any(|case| case.checks.ignores(rule)) {
                left_out.retain(|result| result.name != *property);
                let reason = "it is violated, and ignored";
                left_out.push(PropertyKind::Invariant.undecided(rule, reason));
            }
        }

        let Some(of_episodes) = &self.evidence.goals_of_episodes else { return left_out };
        for case in cases {
            for goal in case.checks.goals.iter().filter(|goal| !of_episodes.contains(&goal.name)) {
                let why = why_goal_is_unfair(goal, case).unwrap_or("a longer hunt may");
                let is_this =
                    |it: &PropertyResult| it.kind == PropertyKind::Goal && it.name == goal.name;
                let reason = if list.missing().any(is_this) {
                    format!("no run or episode checked it; {why}")
                } else {
                    format!("whole runs checked it, but no episode; {why}")
                };
                left_out.retain(|it| !is_this(it));
                left_out.push(PropertyKind::Goal.not_checked(&goal.name, &reason));
            }
        }
        left_out
    }
}
