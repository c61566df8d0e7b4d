//! Model-checks a property test.

use orrery_run::protocol::Testable;
use orrery_run::spec::{Case, CaseError};
use orrery_run::verdict::Verdict;
use orrery_search::explore::{self, Counterexample, Exploration, ExploreOptions, Explored, Faults};
use orrery_search::shrink::Deadline;
use orrery_sim::internal::counted;
use orrery_sim::text::joined;

use super::PropertyTest;
use super::progress::{Progress, tell, tell_once};
use super::run::{Test, cargo_command, name_of};
use super::settings::Settings;
use crate::subject::Subject;

/// The default number of operations: a write, and a read that can miss it.
const OPERATIONS: usize = 2;

/// The bounds of [`PropertyTest::explore`]: `Bounds::new().timers(1).crashes(1)`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Bounds {
    operations: usize,
    timers: u32,
    faults: Faults,
    depth: Option<u32>,
    states: u32,
    is_time_frozen: bool,
    /// The event of a scripted run after which it starts.
    pub(super) from: Option<u64>,
}

impl Default for Bounds {
    fn default() -> Self {
        Self::new()
    }
}

impl Bounds {
    /// Two operations, no timers and no faults.
    pub fn new() -> Self {
        let ExploreOptions { faults, depth, states, is_time_frozen, .. } =
            ExploreOptions::default();
        Self {
            operations: OPERATIONS,
            timers: 0,
            faults,
            depth,
            states,
            is_time_frozen,
            from: None,
        }
    }

    /// Sets how many operations the clients invoke in total.
    pub const fn operations(mut self, count: usize) -> Self {
        self.operations = count;
        self
    }

    /// Sets how many timers may fire in total.
    pub const fn timers(mut self, count: u32) -> Self {
        self.timers = count;
        self
    }

    /// Sets how many crashes may occur. A node may restart at any time.
    pub const fn crashes(mut self, count: u32) -> Self {
        self.faults.crashes = count;
        self
    }

    /// Sets how many messages may be lost.
    pub const fn drops(mut self, count: u32) -> Self {
        self.faults.drops = count;
        self
    }

    /// Sets how many messages may be duplicated.
    pub const fn duplicates(mut self, count: u32) -> Self {
        self.faults.duplicates = count;
        self
    }

    /// Follows each order of events for only this many steps.
    pub const fn depth(mut self, count: u32) -> Self {
        self.depth = Some(count);
        self
    }

    /// Sets the number of states after which the search gives up, and the test fails. The default is a million.
    pub const fn states(mut self, count: u32) -> Self {
        self.states = count;
        self
    }

    /// Stops all clocks. Nodes that read a clock cannot be explored otherwise.
    pub const fn freeze_time(mut self) -> Self {
        self.is_time_frozen = true;
        self
    }
}

impl<N: Testable> PropertyTest<N> {
    /// Checks the safety properties in every order of events within `bounds`, whose faults replace those of the test. It names
    /// what it leaves to [`run`](Self::run), such as the properties that must become true.
    ///
    /// Panics if a property is violated, with the smallest run that violates it. Also panics if the search is incomplete, or
    /// cannot check a safety property.
    ///
    /// ```
    #[doc = include_str!("example.txt")]
    /// test.explore(Bounds::new().operations(1).timers(2).crashes(1));
    /// # }
    /// ```
    #[track_caller]
    pub fn explore(self, bounds: Bounds) -> Exploration {
        let viewer = self.viewer.clone();
        let Self { adapter, store, .. } = self;
        let outcome = self.with_bounds(bounds, move |subject, case| {
            let settings = Settings::read()?;
            Test { subject, case, settings, viewer: viewer.as_ref(), adapter, store }
                .explore(bounds)
        });
        match outcome {
            Ok(Ok(exploration)) => exploration,
            Ok(Err(problem)) | Err(problem) => panic!("{problem}"),
        }
    }

    /// Like [`find`](Self::find), with an [exploration](Self::explore).
    ///
    /// # Errors
    /// If the test cannot be explored, or the search reaches no verdict.
    pub fn find_by_exploring(self, bounds: Bounds) -> Result<Option<Counterexample>, CaseError> {
        let outcome = self.with_bounds(bounds, move |subject, case| search(subject, case, bounds));
        Ok(outcome.flatten().map_err(CaseError)?.exploration.counterexample)
    }

    /// Like [`watched`](Self::watched), for an exploration within `bounds`.
    pub(super) fn with_bounds<T: Send + 'static>(
        self,
        bounds: Bounds,
        work: impl FnOnce(&Subject, &Case) -> T + Send + 'static,
    ) -> Result<T, String> {
        self.check_explorable(bounds.faults)?;
        let unused = self.left_to_runs(bounds.faults).join(", ");
        if !unused.is_empty() {
            tell_once(&self.case, &format!("the exploration leaves {unused} to `.run`"));
        }
        self.watched(None, work)
    }
}

impl Test<'_> {
    pub(super) fn explore(&self, bounds: Bounds) -> Result<Exploration, String> {
        self.verify(self.case.seed)?;
        self.replay_saved()?;
        let explored = search(self.subject, self.case, bounds)?;
        let exploration = &explored.exploration;
        let Some(path) = &exploration.counterexample else {
            tell(&format!("{}: {}", name_of(self.case), summary(&explored, bounds)));
            return Ok(explored.exploration);
        };
        let Ok((case, report)) = &path.run else {
            let fact = path.facts.first().map_or("", String::as_str);
            let message = format!("{}: {fact}\n\n{path}", path.rule);
            return Err(self.subject.groups(self.case).with_names(&message).into());
        };
        let deadline = Deadline::after(self.settings.shrink_time);
        let smallest = self.shrink_run(case, report, &deadline).map_err(|error| error.0)?;
        let origin = format!(
            "The exploration found it after {} states.\n{}",
            exploration.states,
            smallest.failing.origin()
        );
        let again = cargo_command(&self.case.scenario);
        Err(self.save_and_tell(&smallest.counterexample, &origin, &again, deadline))
    }
}

/// What an exploration that has passed has tried, and what its bounds exclude.
fn summary(explored: &Explored, bounds: Bounds) -> String {
    let Faults { crashes, drops, duplicates } = bounds.faults;
    let faults = [(crashes, "crashes"), (drops, "lost messages"), (duplicates, "duplicates")];
    let mut excluded = explored.left_out.clone();
    for (_, name) in faults.into_iter().filter(|(count, _)| *count == 0) {
        if !excluded.contains(&name) {
            excluded.push(name);
        }
    }
    let states = counted(explored.exploration.states, "state");
    let within = format!(" with {}", explored.bounds);
    format!("no violation in {states}{within}\n  that excludes {}", joined(&excluded, "and"))
}

/// An exploration that has passed or failed. The error says why there is no verdict.
fn search(subject: &Subject, case: &Case, bounds: Bounds) -> Result<Explored, String> {
    let Bounds { operations, timers, faults, depth, states, is_time_frozen, from } = bounds;
    let mut case = case.clone();
    case.checks.goals.clear();
    case.checks.sometimes.clear();
    let timers = Some(timers);
    let progress = Progress::new(name_of(&case), states.into(), "allowed states");
    let options = ExploreOptions {
        progress: &|so_far| progress.reached(so_far.states),
        from,
        depth,
        states,
        faults,
        timers,
        operations,
        is_time_frozen,
        ..ExploreOptions::default()
    };
    let groups = subject.groups(&case);
    // The explorer names the option of the command line.
    let for_tests = |error: CaseError| {
        groups.with_names(&error.0).replace("`--freeze-time`", "`Bounds::freeze_time`")
    };
    let definition = subject.definition();
    let explored = explore::explore_properties(definition, &case, &options).map_err(for_tests)?;
    if matches!(explored.exploration.verdict, Verdict::Pass | Verdict::Fail) {
        return Ok(explored);
    }
    let exploration = explored.exploration;
    let advice = if exploration.states >= u64::from(states) {
        "Lower the bounds, set `Bounds::depth`, or raise `Bounds::states`."
    } else if exploration.bound.is_none() {
        "If the nodes need more to get that far, raise `Bounds::timers` or `Bounds::operations`.\n\
         If only a run can decide it, use `.check` or `.hunt`."
    } else {
        "`.hunt` needs no bounds."
    };
    let reason = exploration.doubt.or(exploration.bound).unwrap_or_default();
    Err(format!(
        "the exploration of {} has no verdict: {}.\n{advice}",
        counted(exploration.states, "state"),
        groups.with_names(&reason)
    ))
}
