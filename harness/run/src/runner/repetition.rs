//! Repeats a run whose goals say nothing about the nodes, because of what its seed has drawn for the clients.
//!
//! | the first attempt | what it lacks | the second attempt |
//! |---|---|---|
//! | misses "a write completes", with a drawn mix of only reads | a request that could reach the goal | has the stated mix |
//! | reaches a goal after 90 s, with a stated limit of 60 s | clients that are quick enough: they pause for 70 s, because the outages last minutes | has the stated limit, and quicker clients |
//!
//! The first attempt allows for slow clients by limits that [grow with the outages](crate::faults::adaptive). It counts if it
//! reaches its goals within the stated limits, so most runs need no second one. Which attempt counts depends only on
//! the case, so all tools show the same run.

use orrery_sim::{Duration, SimTime};

use super::Runner;
use crate::faults::adaptive::Limits;
use crate::protocol::definition::Definition;
use crate::spec::case::{Case, CaseError, Checks, RunOptions};
use crate::spec::checks::follows_faults;
use crate::verdict::failure::Failure;

/// Which attempt at the run of a case this is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Attempt {
    /// The clients are as the seed draws them.
    First,
    /// Their mix lacks no operation, and the goals have these limits.
    Second(Limits),
}

impl Attempt {
    pub(super) const fn limits(self) -> Limits {
        match self {
            Self::First => Limits::Grown,
            Self::Second(limits) => limits,
        }
    }
}

/// How a first attempt differs from what its user has stated.
pub(super) struct Allowances {
    lacks_operation: bool,
    /// For each goal, its stated limit if that has grown.
    stated_limits: Vec<Option<Duration>>,
}

impl Allowances {
    /// `None` if `drawn` has no goals, or does not differ from `stated` in these ways.
    pub(super) fn of(stated: &Case, drawn: &Case) -> Option<Self> {
        // Limits that Orrery has chosen itself may grow freely, since nobody has asked for them.
        let has_stated_limits = stated.adaptation().is_some_and(|times| !times.leaves_limits);
        let goals = stated.checks.goals.iter().zip(&drawn.checks.goals);
        let stated_limits: Vec<_> =
            goals
                .map(|(own, grown)| {
                    if has_stated_limits && own.within != grown.within { own.within } else { None }
                })
                .collect();
        let lacks_operation = !drawn.checks.goals.is_empty() && lacks_operation(stated, drawn);
        let differs = lacks_operation || stated_limits.iter().any(Option::is_some);
        differs.then_some(Self { lacks_operation, stated_limits })
    }
}

/// Whether the swarm has drawn the weight 0 for an operation of the stated mix.
pub(super) fn lacks_operation(stated: &Case, drawn: &Case) -> bool {
    let (Some(stated), Some(drawn)) = (&stated.clients.workload, &drawn.clients.workload) else {
        return false;
    };
    stated.mix.iter().any(|(kind, weight)| *weight > 0 && drawn.mix.get(kind) == Some(&0))
}

impl Runner {
    /// Prepares the run of `case`, and draws its swarm. It may have to make a first attempt, to know which one counts.
    ///
    /// # Errors
    /// If the case cannot be run: a message that says what is wrong and how to correct it.
    pub fn new(
        definition: &dyn Definition,
        case: &Case,
        options: &RunOptions,
    ) -> Result<Self, CaseError> {
        let first = Self::attempt(definition, case, options, Attempt::First)?;
        match first.choose_attempt(definition, case, options)? {
            Attempt::First => Ok(first),
            second @ Attempt::Second(_) => Self::attempt(definition, case, options, second),
        }
    }

    /// The attempt at `case` that counts. This runner is the first attempt, before its first event.
    pub(super) fn choose_attempt(
        &self,
        definition: &dyn Definition,
        case: &Case,
        options: &RunOptions,
    ) -> Result<Attempt, CaseError> {
        if self.allowances.is_none() || self.is_in_real_time() {
            return Ok(Attempt::First);
        }
        // An intervention must not change the events before it, so it has no say in the choice.
        let undisturbed = Case { interventions: vec![], only_interventions: false, ..case.clone() };
        // The display of progress leaves this trial out.
        let options = &RunOptions { gauge: None, ..options.clone() };
        let mut trial = Self::attempt(definition, &undisturbed, options, Attempt::First)?;
        trial.run_to_end();
        trial.attempt_that_counts(definition, &undisturbed, options)
    }

    /// The run of `case` at its end, before it is concluded. Unlike [`new`](Self::new), it makes most runs only once.
    ///
    /// # Errors
    /// If the case cannot be run.
    pub fn at_end(
        definition: &dyn Definition,
        case: &Case,
        options: &RunOptions,
    ) -> Result<Self, CaseError> {
        if !case.interventions.is_empty() || case.only_interventions {
            let mut counted = Self::new(definition, case, options)?;
            counted.run_to_end();
            return Ok(counted);
        }
        let mut first = Self::attempt(definition, case, options, Attempt::First)?;
        first.run_to_end();
        first.into_counted(definition, case, options)
    }

    /// Takes the ended first attempt at `case`, and returns the one that counts, also at its end.
    ///
    /// # Errors
    /// If the case cannot be run.
    pub fn into_counted(
        self,
        definition: &dyn Definition,
        case: &Case,
        options: &RunOptions,
    ) -> Result<Self, CaseError> {
        if self.second_attempt().is_none() || self.is_in_real_time() {
            return Ok(self);
        }
        let attempt = self.attempt_that_counts(definition, case, options)?;
        let mut counted = Self::attempt(definition, case, options, attempt)?;
        counted.run_to_end();
        Ok(counted)
    }

    /// Whether this is a first attempt whose drawn mix lacks an operation.
    pub fn lacks_operation(&self) -> bool {
        self.allowances.as_ref().is_some_and(|allowances| allowances.lacks_operation)
    }

    /// Whether a goal that follows the faults has taken longer in this ended run than it may in `stated`.
    pub fn exceeds_limits_of(&self, stated: &Checks) -> bool {
        let mut goals =
            self.goals.iter().zip(&stated.goals).filter(|(_, goal)| follows_faults(goal));
        goals.any(|(state, goal)| {
            goal.within.is_some_and(|limit| state.time_taken(self.case.stop_at) > Some(limit))
        })
    }

    /// A run in real time cannot be repeated, so its first attempt always counts.
    fn is_in_real_time(&self) -> bool {
        let hosting = self.definition.host().and_then(|host| host.hosting(self.case()).ok());
        hosting.is_some_and(|hosting| hosting.is_real_time)
    }

    /// The attempt that the goals of this ended first one call for. `None` if they are in order.
    pub fn second_attempt(&self) -> Option<Attempt> {
        let allowances = self.allowances.as_ref()?;
        let has_failed_by_goal = self.failure.as_ref().is_some_and(Failure::is_goal);
        let is_whole = self.failure.is_none() && !self.is_cut_short();
        // Goals are excused if too few members are up for any progress. Other clients would not change that.
        if !(has_failed_by_goal || is_whole) || self.are_goals_excused() {
            return None;
        }
        // A goal that must stay true can fail early, and end the run. The other goals are then judged as if no time had passed.
        let end = if is_whole { self.case.stop_at } else { SimTime::ZERO };
        let mut limits = None;
        let goals = self.goals.iter().zip(&self.case.checks.goals);
        for ((state, goal), stated_limit) in goals.zip(&allowances.stated_limits) {
            let is_missed = match &self.failure {
                Some(failure) => failure.rule == goal.name,
                None => state.is_missed(goal, end),
            };
            let is_late = stated_limit.is_some_and(|limit| state.time_taken(end) > Some(limit));
            if stated_limit.is_some() && (is_missed || is_late) {
                if follows_faults(goal) {
                    return Some(Attempt::Second(Limits::Stated));
                }
                // A goal that counts from the start has a limit that was stated for faults of the usual length. So the faults
                // get that length again.
                limits = Some(Limits::OfOwnScale);
            } else if is_missed && allowances.lacks_operation {
                limits = limits.or(Some(Limits::Grown));
            }
        }
        limits.map(Attempt::Second)
    }

    /// Concludes this ended first attempt at `case`, and decides whether it counts.
    fn attempt_that_counts(
        mut self,
        definition: &dyn Definition,
        case: &Case,
        options: &RunOptions,
    ) -> Result<Attempt, CaseError> {
        let Some(second) = self.second_attempt() else { return Ok(Attempt::First) };
        match self.conclude().failing() {
            // A violation of safety counts, whatever the clients have done.
            Some(failure) if !failure.is_goal() => Ok(Attempt::First),
            // Even the grown limit was missed, which is a failure. The second attempt shows it better, if it fails too.
            Some(_) if !self.lacks_operation() => {
                let report = Self::attempt(definition, case, options, second)?.finish();
                Ok(if report.failing().is_some() { second } else { Attempt::First })
            }
            Some(_) | None => Ok(second),
        }
    }
}
