//! Runs that share their processes.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use orrery_harness::{Registry, Subject};
use orrery_run::protocol::erased;
use orrery_run::runner::Runner;
use orrery_run::spec::{Case, CaseError, RunOptions};
use orrery_sandbox::internal::Stopwatch;
use orrery_sim::context::Effect;
use orrery_sim::ledger::Family;
use orrery_sim::step::{Event, Outcome};
use orrery_sim::{Duration, NodeId};

use crate::definition::Processes;
use crate::symptoms::Symptoms;
use crate::{slips, traffic};

/// The processes of some runs. They end when the pool and its subjects are dropped.
#[derive(Clone, Default)]
pub struct Pool(Arc<Processes>);

/// Adds to `stopwatch` the time for which the nodes of a new `pool` compute or sleep. Traced and embedded programs add none.
pub fn time_nodes(pool: &Pool, stopwatch: &Stopwatch) {
    pool.0.shared.time_of_nodes.get_or_init(|| stopwatch.clone());
}

/// The same for its checkers.
pub fn time_checkers(pool: &Pool, stopwatch: &Stopwatch) {
    pool.0.shared.time_of_checkers.get_or_init(|| stopwatch.clone());
}

impl Pool {
    /// A pool that waits for no program after `end`. A run that is not over by then reaches a limit.
    #[expect(clippy::disallowed_types, reason = "a submission has a limit of real time")]
    pub fn until(end: orrery_sandbox::Instant) -> Self {
        let pool = Self::default();
        pool.0.shared.end.get_or_init(|| end);
        pool
    }

    /// Makes the limits of time and memory part of the task. A run that reaches one then fails; otherwise it has no verdict.
    #[must_use]
    pub fn for_grading(self) -> Self {
        self.0.shared.is_grading.store(true, Ordering::Relaxed);
        self
    }

    /// Describes the common mistakes that a run shows: a timer that is longer than the whole run, a reply that reaches no
    /// handler, and a missing role or epoch if the run `needs_roles`.
    ///
    /// # Errors
    /// If the case cannot be run.
    pub fn slips(&self, case: &Case, needs_roles: bool) -> Result<Vec<String>, CaseError> {
        let length = Duration::from_nanos(case.stop_at.as_nanos());
        self.diagnose(case, |runner| slips::of(runner, length, needs_roles))
    }

    /// The forms of the replies in a run.
    ///
    /// # Errors
    /// If the case cannot be run.
    #[doc(hidden)]
    pub fn replies(&self, case: &Case) -> Result<traffic::ReplyFields, CaseError> {
        self.diagnose(case, traffic::replies)
    }

    /// The kinds of messages and timers that arrive in the beginning of a run.
    ///
    /// # Errors
    /// If the case cannot be run.
    #[doc(hidden)]
    pub fn inputs(&self, case: &Case) -> Result<Vec<traffic::Input>, CaseError> {
        self.diagnose(case, traffic::inputs)
    }

    /// A sentence for each of the first syncs of a run that make a record durable.
    ///
    /// # Errors
    /// If the case cannot be run.
    #[doc(hidden)]
    pub fn forced_writes(&self, case: &Case) -> Result<Vec<String>, CaseError> {
        self.diagnose(case, traffic::forced_writes)
    }

    /// Says what fills a run that has used up its events.
    ///
    /// # Errors
    /// If the case cannot be run.
    #[doc(hidden)]
    pub fn flood(&self, case: &Case) -> Result<Option<String>, CaseError> {
        self.diagnose(case, traffic::flood)
    }

    /// [`symptoms_of`](Self::symptoms_of) for a run that lacks progress if anything is `missed`.
    ///
    /// # Errors
    /// If the case cannot be run.
    #[doc(hidden)]
    pub fn symptoms(&self, case: &Case, missed: Option<&str>) -> Result<Symptoms, CaseError> {
        self.symptoms_of(case, missed.is_some())
    }

    /// The symptoms of a run of machines. If it `lacks_progress`, they include a request that was not served.
    ///
    /// # Errors
    /// If the case cannot be run.
    #[doc(hidden)]
    pub fn symptoms_of(&self, case: &Case, lacks_progress: bool) -> Result<Symptoms, CaseError> {
        let runner = self.tracing(case)?;
        #[cfg(all(feature = "linux", not(target_family = "wasm")))]
        if runner.definition().node_kind().has_kernel() {
            return Ok(crate::linux::symptoms(&runner, lacks_progress));
        }
        // A build without machines has no use for these.
        drop((runner, lacks_progress));
        Ok(Symptoms::default())
    }

    /// Looks for mistakes in the handlers of a node. A traced program has none, and its replies are those of the scenario's client.
    fn diagnose<T: Default>(
        &self,
        case: &Case,
        find: impl FnOnce(&mut Runner) -> T,
    ) -> Result<T, CaseError> {
        let mut runner = self.tracing(case)?;
        Ok(if runner.definition().node_kind().has_kernel() {
            T::default()
        } else {
            find(&mut runner)
        })
    }

    fn tracing(&self, case: &Case) -> Result<Runner, CaseError> {
        let registry = self.add_to(Registry::default());
        let definition = registry.get(&case.protocol).map(|subject| subject.shared_definition());
        let definition = definition.unwrap_or_else(|| erased(Arc::<Processes>::clone(&self.0)));
        let mut runner = Runner::new(&*definition, case, &RunOptions::default())?;
        runner.trace();
        Ok(runner)
    }

    /// The protocol `process`, with the processes of this pool.
    pub fn subject(&self) -> Subject {
        orrery_harness::defined(Arc::<Processes>::clone(&self.0))
    }

    /// Adds the protocols of this crate, with the processes of this pool: `process`, and `linux` if that feature is on.
    pub fn add_to(&self, registry: Registry) -> Registry {
        let registry = registry.with(self.subject());
        #[cfg(all(feature = "linux", not(target_family = "wasm")))]
        let registry = registry.with(crate::linux::subject(Arc::clone(&self.0.shared)));
        registry
    }

    /// The events of a run in which a node that may crash writes or syncs, or its disk answers. Each comes with its node.
    ///
    /// # Errors
    /// If the case cannot be run.
    pub fn disk_events(&self, case: &Case) -> Result<Vec<(u64, NodeId)>, CaseError> {
        let mut runner = self.tracing(case)?;
        let mut events = Vec::new();
        while runner.step() {
            let step = runner.world().last();
            let mut outcomes = step.outcomes.iter();
            if matches!(step.event, Event::Synced { .. })
                || outcomes.any(|outcome| {
                    matches!(outcome, Outcome::Done(Effect::Write(_) | Effect::Sync { .. }))
                })
            {
                events.extend(step.event.node().map(|node| (step.number, node)));
            }
        }
        events.retain(|(_, node)| runner.world().groups().tolerates(*node, Family::Crash));
        Ok(events)
    }
}
