//! The verdict of a scripted run, and the message about its failure.

use orrery_explain::counterexample::{Counterexample, summary};
use orrery_run::protocol::Testable;
use orrery_run::spec::{Case, CaseError, PlanItem, Swarm};
use orrery_run::text::shell_path;
use orrery_run::verdict::{Failure, FailureKind, Report, Verdict};
use orrery_search::shrink::Deadline;
use orrery_sim::ledger::Family;
use orrery_sim::plan::{Action, Target, Trigger};
use orrery_sim::{Duration, NodeId};
use proptest::test_runner::TestCaseError;

use super::search::INSTANT;
use super::{TestRun, or_panic};
use crate::property::Viewer;
use crate::property::failing::message;
use crate::property::run::{Test, cargo_command};
use crate::property::settings::Settings;
use crate::subject::Subject;

impl<N: Testable> TestRun<N> {
    /// Ends all faults, lets the nodes come to rest as [`run`](crate::property::PropertyTest::run) does, and checks the history.
    /// If the test has goals such as [`after_heal`](crate::property::PropertyTest::after_heal), they count from now, and its
    /// [`clients`](crate::property::PropertyTest::clients) begin to work. [`sometimes`](crate::property::PropertyTest::sometimes)
    /// is not required of a single run.
    ///
    /// Panics if a property is violated, with the story of the run. Also panics if the run has not checked a property, as when no
    /// operation of a history has completed. After [`apply`](Self::apply), that only gives the report the verdict unknown.
    ///
    /// A handle that is dropped without this call still checks the history so far.
    #[track_caller]
    pub fn check(mut self) -> Report {
        or_panic(self.conclude())
    }

    /// Like [`check`](Self::check), for `?` inside `proptest!`. A panic would print the story of each run that shrinking tries.
    /// A run that is too short to check a property is no error, and has the verdict unknown.
    ///
    /// # Errors
    /// If a property is violated or cannot be decided, with the story of the run.
    pub fn try_check(mut self) -> Result<Report, TestCaseError> {
        self.is_drawn = true;
        self.conclude().map_err(TestCaseError::fail)
    }

    fn conclude(&mut self) -> Result<Report, String> {
        self.is_reported = true;
        self.come_to_rest().map_err(|error| error.0)?;
        let report = self.driver.runner.conclude();
        let is_too_short = self.driver.runner.checklist().lacks_only_evidence();
        if report.verdict == Verdict::Pass || self.is_drawn && is_too_short {
            return Ok(report);
        }
        Err(self.message(&report))
    }

    fn come_to_rest(&mut self) -> Result<(), CaseError> {
        self.end_faults();
        let rest = self
            .case
            .swarm
            .as_ref()
            .map_or(Duration::ZERO, |swarm| self.case.stop_at.since(swarm.until));
        if self.case.checks.goals.is_empty() || self.driver.runner.has_ended_early() {
            self.driver.advance(rest);
            return Ok(());
        }
        let continuation = self.continuation()?;
        let quiet = self.now().saturating_add(INSTANT);
        let mut end_of_faults = PlanItem::new(Trigger::At(quiet), Action::Heal(None));
        end_of_faults.name = Some(Swarm::QUIET.into());
        let test = Case { stop_at: quiet.saturating_add(rest), ..self.case.clone() };
        let mut case = continuation.with_checks_of(&test);
        case.plan.items.push(end_of_faults);
        self.driver.finish_as(case)
    }

    fn end_faults(&mut self) {
        let world = self.driver.world();
        let model = self.driver.runner.definition().fault_model(world.node_count());
        let mut actions = vec![];
        if world.has_lasting_fault() {
            actions.push(Action::Calm);
        }
        for id in NodeId::all(world.node_count()) {
            if world.is_paused(id) {
                actions.push(Action::Resume(Target::Node(id)));
            } else if world.node(id).is_none() && model.families.contains(&Family::Restart) {
                actions.push(Action::Restart(Target::Node(id)));
            }
        }
        for action in actions {
            self.driver.act(action);
        }
    }

    /// Panics if a violation or a limit has ended the run.
    #[track_caller]
    pub(super) fn expect_no_failure(&mut self) {
        if self.driver.runner.has_ended_early() {
            self.is_reported = true;
            let report = self.driver.runner.conclude();
            panic!("{}", self.message(&report));
        }
    }

    /// Ends the run at the test's own panic.
    fn blame_test(&mut self) -> Report {
        // Its recording then reaches to the time of the panic.
        self.driver.synchronize();
        let facts = vec![
            format!(
                "it has panicked at {}, after these events; its message stands above",
                self.now()
            ),
            String::from(
                "the debugger and the recording show the run up to there, and judge only its properties",
            ),
        ];
        let runner = &mut self.driver.runner;
        let world = runner.world();
        let failure =
            Failure::new(FailureKind::Invariant, "the test", "an assertion or another panic");
        runner.fail(failure.with_facts(facts).at(world.events(), world.now().as_nanos()));
        runner.conclude()
    }

    fn message(&self, report: &Report) -> String {
        let subject = &self.subject;
        let viewer = self.test.viewer.as_ref();
        let is_drawn = self.is_drawn;
        let told = self.case().and_then(|case| {
            // A thread that panics cannot open the debugger, which sets a panic hook.
            let tell = || tell(subject, &case, report, viewer, is_drawn);
            let joined = std::thread::scope(|scope| scope.spawn(tell).join());
            joined.unwrap_or_else(|_| Err(CaseError("repeating it has panicked".into())))
        });
        told.unwrap_or_else(|error| format!("{}\n\nThe run has no trace: {error}", summary(report)))
    }
}

/// The story of a run that has not passed, and what to do next. Shows it in the debugger, if that was requested.
fn tell(
    subject: &Subject,
    case: &Case,
    report: &Report,
    viewer: Option<&Viewer>,
    is_drawn: bool,
) -> Result<String, CaseError> {
    let settings = Settings::read().map_err(CaseError)?;
    let test = Test { subject, case, settings, viewer, adapter: None, store: None };
    let found = Counterexample::of(subject, case, report)?;
    let story = message(&found, &format!("This is the test's run, with seed {}:", case.seed));
    if is_drawn && !test.settings.is_shown {
        // `ORRERY_TUI` would open each failing run that proptest tries. The last recording is that of the smallest.
        let see = test
            .record(case)
            .map(|path| format!("\n\nsee it:  orrery tui {}\n", shell_path(&path)));
        return Ok(story + &see.unwrap_or_default());
    }
    let again = cargo_command(&case.scenario);
    Ok(test.with_next_steps(vec![story], case, &again, Deadline::after(Duration::ZERO)))
}

impl<N: Testable> Drop for TestRun<N> {
    #[expect(clippy::print_stderr, reason = "the test runner shows it with the panic")]
    fn drop(&mut self) {
        if self.is_reported {
            return;
        }
        if std::thread::panicking() {
            let report = self.blame_test();
            eprintln!("{}", self.message(&report));
        } else {
            self.driver.runner.check_history();
            self.expect_no_failure();
        }
    }
}
