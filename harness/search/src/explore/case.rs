//! Explores the states of a case: everything that can follow its start, or one of its events.

use std::ops::Range;

use serde::Serialize;

use orrery_explore::{Order, Progress};
use orrery_run::protocol::Definition;
use orrery_run::runner::sample;
use orrery_run::spec::{Case, CaseError, Never};
use orrery_run::verdict::{Failure, PropertyKind, Report, Verdict};

use super::search::Search;
use super::{Exclusion, Explored, Faults, Resources, excluded, rising};

/// What to explore, and how.
#[derive(Clone, Copy)]
pub struct ExploreOptions<'a> {
    /// The event after which the exploration starts, with everything that is in progress then. If absent, it starts
    /// when all nodes have started, and the case's plan is ignored.
    pub from: Option<u64>,
    /// The largest number of steps on a path.
    pub depth: Option<u32>,
    /// The largest number of states.
    pub states: u32,
    /// The search order.
    pub order: Order,
    /// The faults that may occur.
    pub faults: Faults,
    /// How many timers may fire in total; any number if absent.
    pub timers: Option<u32>,
    /// How many operations clients invoke in total, in turn: first those that the case's plan requests, then those that
    /// they invoke on their own.
    pub operations: usize,
    /// Whether all clocks are stopped, which nodes that read a clock require.
    pub is_time_frozen: bool,
    /// Whether states count as equal if they differ only by a permutation of nodes that are alike.
    pub has_symmetry: bool,
    /// Called regularly with the progress.
    pub progress: &'a dyn Fn(Progress),
}

impl Default for ExploreOptions<'_> {
    fn default() -> Self {
        Self {
            from: None,
            depth: None,
            states: 1_000_000,
            order: Order::Breadth,
            faults: Faults::default(),
            timers: None,
            operations: 1,
            is_time_frozen: false,
            has_symmetry: false,
            progress: &|_| {},
        }
    }
}

/// The result for an invariant or a goal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Finding {
    /// The invariant holds in every state that was to be explored; every order reaches the goal.
    Holds,
    /// The invariant is violated; a run misses the goal.
    Violated,
    /// Not all states were explored, or they do not decide it.
    Unknown,
    /// The goal refers to something that an exploration does not have: items of the plan, or faults.
    NotAsked,
}

/// An invariant or a goal with its result.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Found {
    /// Its name.
    pub name: String,
    /// The result.
    pub finding: Finding,
}

/// The result of an exploration.
#[derive(Clone, Debug, Serialize)]
pub struct Exploration {
    /// Fail if a property is violated. Pass if the search is complete, and has decided each safety property that the user has
    /// named. Otherwise unknown.
    pub verdict: Verdict,
    /// The number of different states.
    pub states: u64,
    /// The number of steps taken.
    pub transitions: u64,
    /// The number of states in which nothing more can happen.
    pub terminal: u64,
    /// The length up to which all paths were followed; absent if unknown.
    pub depth: Option<u32>,
    /// The limit that ended the exploration; absent if everything was explored.
    pub bound: Option<String>,
    /// Any other reason why there is no verdict.
    pub doubt: Option<String>,
    /// The invariants, and the consistency of the clients' history.
    pub rules: Vec<Found>,
    /// The goals, and whether every order reaches them.
    pub goals: Vec<Found>,
    /// An example of a violation.
    pub counterexample: Option<Counterexample>,
}

/// A path to a state in which an invariant is violated, or after which a goal is missed.
#[derive(Clone, Debug, Serialize)]
pub struct Counterexample {
    /// The invariant, or what else [found](orrery_run::verdict::Failure::found_by) the failure.
    pub rule: String,
    /// The facts that conflict.
    pub facts: Vec<String>,
    /// The steps of the path.
    pub steps: Vec<String>,
    /// The case that repeats the path as a run, with the report of that run.
    #[serde(skip)]
    pub run: Result<(Box<Case>, Box<Report>), CaseError>,
}

impl Counterexample {
    /// The failure of its run, if it has a run.
    pub fn failure(&self) -> Option<&Failure> {
        let (_, report) = self.run.as_ref().ok()?;
        if report.verdict == Verdict::Fail { report.violation.as_ref() } else { None }
    }
}

/// Explores the states of `case`.
///
/// # Errors
/// If the case cannot be run, or its nodes cannot be explored: a message that says what is wrong and how to correct it.
pub fn explore(
    definition: &dyn Definition,
    case: &Case,
    options: &ExploreOptions<'_>,
) -> Result<Exploration, CaseError> {
    Ok(explore_properties(definition, case, options)?.exploration)
}

/// Like [`explore`], with the result of each property and its reason.
///
/// # Errors
/// As there.
pub fn explore_properties(
    definition: &dyn Definition,
    case: &Case,
    options: &ExploreOptions<'_>,
) -> Result<Explored, CaseError> {
    explore_with(definition, case, options, &Resources::default())
}

/// Like [`explore_properties`], with limits on what it uses of the machine.
///
/// # Errors
/// As there.
pub fn explore_with(
    definition: &dyn Definition,
    case: &Case,
    options: &ExploreOptions<'_>,
    resources: &Resources,
) -> Result<Explored, CaseError> {
    Search::new(definition, case, options, resources).run().map(Explored::doubt_unvaried_draws)
}

/// Like [`explore`], but only for what is checked after each step. Goals and the checks at the end of a run are left out.
///
/// # Errors
/// As there.
pub fn explore_steps(
    definition: &dyn Definition,
    case: &Case,
    options: &ExploreOptions<'_>,
) -> Result<Exploration, CaseError> {
    Ok(explore_steps_with(definition, case, options, &Resources::default())?.exploration)
}

/// Like [`explore_steps`], with the results and limits of [`explore_with`].
///
/// # Errors
/// As there.
#[doc(hidden)]
pub fn explore_steps_with(
    definition: &dyn Definition,
    case: &Case,
    options: &ExploreOptions<'_>,
    resources: &Resources,
) -> Result<Explored, CaseError> {
    Search { checks_ends: false, ..Search::new(definition, case, options, resources) }
        .run()
        .map(Explored::doubt_unvaried_draws)
}

/// Explores `case` with rising bounds. Returns the first failure, or else the result for the largest bounds that it completed
/// within the [budget](Resources::budget). The verdict is unknown if it completed none, or none with a fault.
/// If clients need a leader, and its election alone is too large, it starts after [one order](Explored::elected) of that.
///
/// It chooses the timers, the operations, the faults and the number of states itself, and freezes time. The other `options`
/// apply. The faults are those of the protocol's fault model. A program declares none, and gets those of the scenario.
///
/// # Errors
/// As [`explore`].
pub fn explore_rising(
    definition: &dyn Definition,
    case: &Case,
    options: &ExploreOptions<'_>,
    resources: &Resources,
) -> Result<Explored, CaseError> {
    let least =
        ExploreOptions { timers: Some(0), operations: 1, faults: Faults::default(), ..*options };
    explore_rising_from(definition, case, &least, resources)
}

/// Like [`explore_rising`], with at least the timers, operations and faults of `options` in each search.
///
/// # Errors
/// As there.
#[doc(hidden)]
pub fn explore_rising_from(
    definition: &dyn Definition,
    case: &Case,
    options: &ExploreOptions<'_>,
    resources: &Resources,
) -> Result<Explored, CaseError> {
    rising::explore(definition, case, options, resources).map(Explored::doubt_unvaried_draws)
}

/// What `rule` names, and a search of `case` with these options excludes. `None` also if no search can start.
#[doc(hidden)]
pub fn exclusion(
    rule: &Never,
    definition: &dyn Definition,
    case: &Case,
    options: &ExploreOptions<'_>,
) -> Option<Exclusion> {
    excluded::exclusion(rule, definition, case, options)
}

impl Explored {
    /// Makes it a failure if an ordinary run of `case` fails, which may go beyond the bounds. Tries the seed of the case, and
    /// as many of `seeds` as take a moment.
    ///
    /// # Errors
    /// If the case cannot be run.
    pub fn compare_with_runs(
        &mut self,
        definition: &dyn Definition,
        case: &Case,
        seeds: Range<u64>,
    ) -> Result<(), CaseError> {
        if !self.ends_search() {
            let mut limit = None;
            let mut undecided_goal = None;
            let seeds = std::iter::once(case.seed).chain(seeds);
            if let Some((case, report)) =
                sample::failing_run(definition, case, seeds, &mut |run| {
                    limit = run.reached_limit();
                    let mut goals =
                        run.properties().iter().filter(|it| it.kind == PropertyKind::Goal);
                    if let Some(goal) = goals.find(|it| it.is_undecided) {
                        undecided_goal.get_or_insert_with(|| goal.not_checked_sentence());
                    }
                })?
            {
                self.fail(Counterexample::of_run(&case, report, vec![]));
            } else if let Some(limit) = limit {
                self.stop_at_limit(&limit);
            } else if let Some(reason) = undecided_goal {
                self.miss("ordinary runs", &reason);
            }
        }
        Ok(())
    }
}
