//! Searches that go on from a scripted run.

use orrery_run::checks::Checklist;
use orrery_run::faults::adaptive::Limits;
use orrery_run::protocol::Testable;
use orrery_run::runner::{Attempt, Runner};
use orrery_run::spec::{Case, CaseError, PlanItem, RunOptions, start_of_workload, starts_workload};
use orrery_run::verdict::Verdict;
use orrery_search::explore::Exploration;
use orrery_sim::internal::counted;
use orrery_sim::plan::{Action, CrashLimit, Trigger};
use orrery_sim::{Digest, Duration, SimTime};

use super::{TestRun, or_panic};
use crate::property::Bounds;
use crate::property::progress::{Progress, tell};
use crate::property::run::{Test, name_of};
use crate::property::settings::{Settings, hunt_events};
use crate::subject::Subject;

/// What follows a script begins so much later, so that it changes no event of the script.
pub(super) const INSTANT: Duration = Duration::from_nanos(1);

/// How many faults are aimed at moments of the protocol, in every second run of a hunt.
const AIMED: u32 = 50;

/// A scripted run, after which the test's clients begin to work.
pub(super) struct Continuation {
    case: Case,
    /// The number of the script's events, and their digest.
    events: u64,
    digest: Digest,
    /// How much more time the goals get, because the clients cannot retry.
    slack: Duration,
}

impl Continuation {
    /// The script, with the checks and the end of `test`.
    pub(super) fn with_checks_of(&self, test: &Case) -> Case {
        let mut case = self.case.clone();
        case.checks = test.checks.clone();
        for goal in &mut case.checks.goals {
            goal.within = goal.within.map(|within| within.saturating_add(self.slack));
        }
        case.stop_at = test.stop_at.saturating_add(self.slack);
        case.event_budget = test.event_budget.saturating_add(self.events);
        case
    }

    /// The script, and then the random faults and delays of `drawn`.
    fn with_faults_of(&self, drawn: &Case) -> Case {
        let mut case = self.with_checks_of(drawn);
        case.clients.think = drawn.clients.think.clone();
        case.clients.until = case.clients.until.min(drawn.clients.until);
        let workload_start = case.workload_start().max(drawn.workload_start());
        let plan = &mut case.plan;
        if let Some(item) = plan.items.iter_mut().find(|item| starts_workload(item)) {
            *item = start_of_workload(workload_start);
        }
        let reseed = Action::Reseed(drawn.seed);
        plan.items.push(PlanItem::new(Trigger::Behind(self.events), reseed));
        if let Some(CrashLimit { items, nodes }) = &drawn.plan.crash_limit {
            let first = plan.items.len();
            plan.items.extend_from_slice(&drawn.plan.items[items.start..]);
            plan.crash_limit =
                Some(CrashLimit { items: first..first + items.len(), nodes: *nodes });
        }
        case
    }
}

impl<N: Testable> TestRun<N> {
    /// Searches for a failure from this point on, for this many events. Each run repeats the script, and goes on with the test's
    /// clients and random faults. A fault of the script lasts until one of these ends it. The handle stays where it is.
    ///
    /// Unlike [`PropertyTest::hunt`](crate::property::PropertyTest::hunt), it makes only whole runs, because the adversary must
    /// control a run from its start.
    ///
    /// Panics if a property is violated, with the smallest run that violates it. Also panics if a property was never checked.
    #[track_caller]
    pub fn hunt(&mut self, events: u64) {
        let continuation = self.begin_search();
        let test = self.test.clone();
        let viewer = test.viewer.clone();
        let adapter = test.adapter;
        let now = self.now().since(SimTime::ZERO);
        let outcome = test.with_random_faults(None, move |subject, case| {
            let case = &postponed(case, now);
            let settings = Settings::read()?;
            let test =
                Test { subject, case, settings, viewer: viewer.as_ref(), adapter, store: None };
            hunt(test, &continuation, hunt_events()?.unwrap_or(events))
        });
        self.end_search(outcome.flatten());
    }

    /// Like [`PropertyTest::explore`](crate::property::PropertyTest::explore), from this point on. Messages in flight and open
    /// operations go on. Nodes that are down may restart, and all other faults of the script end. The handle stays where it is.
    #[track_caller]
    pub fn explore(&mut self, mut bounds: Bounds) -> Exploration {
        let continuation = self.begin_search();
        let later = postponed(&self.case, self.now().since(SimTime::ZERO));
        let case = continuation.with_checks_of(&later);
        bounds.from = Some(continuation.events);
        let test = self.test.clone();
        let viewer = test.viewer.clone();
        let adapter = test.adapter;
        let outcome = test.with_bounds(bounds, move |subject, _| {
            let settings = Settings::read()?;
            Test { subject, case: &case, settings, viewer: viewer.as_ref(), adapter, store: None }
                .explore(bounds)
        });
        self.end_search(outcome.flatten())
    }

    #[track_caller]
    fn begin_search(&mut self) -> Continuation {
        self.driver.synchronize();
        self.expect_no_failure();
        or_panic(self.continuation())
    }

    #[track_caller]
    fn end_search<T>(&mut self, outcome: Result<T, String>) -> T {
        self.is_reported |= outcome.is_err();
        or_panic(outcome)
    }

    pub(super) fn continuation(&mut self) -> Result<Continuation, CaseError> {
        self.driver.synchronize();
        let clients = &self.case.clients;
        let mut case = self.case()?;
        case.clients.count = case.clients.count.max(clients.count);
        case.clients.workload.clone_from(&clients.workload);
        case.plan.items.push(start_of_workload(self.now().saturating_add(INSTANT)));

        // The clients retry as the test says, unless they would then have done so in the script.
        let mut slack = Duration::ZERO;
        case.clients.timeout = clients.timeout;
        if self.driver.repeated(&case)?.is_none() {
            case.clients.timeout = clients.patience;
            slack = clients.patience;
        }
        let world = self.driver.world();
        Ok(Continuation { case, events: world.events(), digest: world.digest(), slack })
    }
}

/// The case of a test, with its faults and its end so much later.
fn postponed(case: &Case, time: Duration) -> Case {
    let mut case = case.clone();
    let of_swarm = case.swarm.iter_mut().flat_map(|swarm| [&mut swarm.from, &mut swarm.until]);
    let of_liveness = case.liveness.iter_mut().map(|liveness| &mut liveness.at);
    for moment in of_swarm.chain(of_liveness).chain([&mut case.stop_at]) {
        *moment = moment.saturating_add(time);
    }
    case
}

/// Makes runs that begin with the script, and go on with the faults of `test`. Returns a message if one fails.
fn hunt(test: Test<'_>, continuation: &Continuation, budget: u64) -> Result<(), String> {
    let name = name_of(test.case);
    let progress = Progress::new(name, budget, "events");
    let mut checklist = Checklist::default();
    let mut events = 0;
    let mut runs = 0;
    let mut seed = 0;
    let stated = continuation.with_checks_of(test.case).checks;
    while events < budget {
        seed += 1;
        let start = |attempt| {
            start(test.subject, test.case, continuation, seed, attempt).map_err(|it| it.0)
        };
        let mut runner = start(Attempt::First)?;
        runner.run_while(&|world| world.events() < continuation.events);
        // Some faults of services are aimed at their first start.
        if runner.world().digest() != continuation.digest {
            events += continuation.events;
            continue;
        }
        runs += 1;
        runner.run_to_end();
        let mut report = runner.conclude();
        // The limits have grown with the outages. A late run is repeated with the stated ones, as any other run of the test.
        if report.verdict == Verdict::Pass && runner.exceeds_limits_of(&stated) {
            events += report.events;
            runner = start(Attempt::Second(Limits::Stated))?;
            runner.run_to_end();
            report = runner.conclude();
        }
        if report.verdict != Verdict::Pass && !runner.checklist().lacks_only_evidence() {
            let message = Test { case: runner.case(), ..test }.check_seed(report.seed).err();
            return Err(message.unwrap_or_else(|| {
                String::from(
                    "this code is not deterministic: a run fails, and passes when it is repeated",
                )
            }));
        }
        checklist.record_run(runner.checklist().results());
        events += report.events;
        progress.reached(events.min(budget));
    }
    if runs == 0 {
        return Err(format!("no run has repeated the script within {budget} events"));
    }
    let runs = counted(runs, "run");
    if let Some(reason) = checklist.why_unknown() {
        return Err(format!("no property is violated in {runs}, but {reason}"));
    }
    tell(&format!("{name}: no violation in {runs} from event {} on", continuation.events));
    Ok(())
}

/// The run that goes on with the faults that `seed` draws for `case`.
fn start(
    subject: &Subject,
    case: &Case,
    continuation: &Continuation,
    seed: u64,
    attempt: Attempt,
) -> Result<Runner, CaseError> {
    let definition = subject.definition();
    let mut case = Case { seed, ..case.clone() };
    // Further faults would exceed the swarm of a test, or end an outage early.
    let settings = definition.test_settings();
    if seed.is_multiple_of(2) && !settings.has_own_swarm && !settings.has_shortest_outage() {
        case.set_aimed(case.aimed().max(AIMED));
    }
    let drawn = Runner::attempt(definition, &case, &RunOptions::default(), attempt)?;
    Runner::new(definition, &continuation.with_faults_of(drawn.case()), &RunOptions::default())
}
