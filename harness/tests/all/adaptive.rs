//! Adaptive swarms follow the nodes' timeouts, and keep to what a test states.

use orrery_explain::searches;
use orrery_harness::node::*;
use orrery_harness::prelude::*;
use orrery_harness::sim::ledger::Family;
use orrery_harness::{Case, RunOptions, Verdict, sweep};
use orrery_run::runner::Runner;
use orrery_run::runner::adaptation::long_timeout;

const BEAT: Duration = secs(1);

/// How a backup notices that the primary is silent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
enum Watch {
    Timer(Duration),
    Ticks(u32),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
enum Timer {
    Beat,
    Takeover,
}

/// A backup takes over after a silence, and nothing stops the primary.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Pair {
    watch: Watch,
    is_primary: bool,
    silent_ticks: u32,
}

impl Protocol for Pair {
    type Config = Watch;
    type Message = ();
    type Timer = Timer;
    type Record = ();
    type Note = ();
    type Operation = ();
    type Output = ();
}

impl Node for Pair {
    type Protocol = Self;

    fn on_start(start: Start<'_, Self>, ctx: &mut Context<'_, Self>) -> Self {
        ctx.set_timer(Timer::Beat, BEAT);
        Self { watch: *start.config, is_primary: start.id == NodeId(1), silent_ticks: 0 }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_, Self>) {
        self.silent_ticks += 1;
        self.is_primary |=
            timer == Timer::Takeover || self.watch == Watch::Ticks(self.silent_ticks);
        if self.is_primary {
            ctx.broadcast(&());
        }
        ctx.set_timer(Timer::Beat, BEAT);
    }

    fn on_message(&mut self, _: NodeId, (): (), ctx: &mut Context<'_, Self>) {
        self.silent_ticks = 0;
        if let Watch::Timer(timeout) = self.watch {
            ctx.set_timer(Timer::Takeover, timeout);
        }
    }
}

fn pair(watch: Watch) -> PropertyTest<Pair> {
    sweep::<Pair>(watch)
        .always("one primary", |w| w.up().filter(|node| node.is_primary).count() <= 1)
}

/// Asks until it gets a response, and waits twice as long each time, up to 8 s.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Backoff {
    wait: Duration,
    is_answered: bool,
}

impl Protocol for Backoff {
    type Config = ();
    /// Whether it is a request.
    type Message = bool;
    type Timer = ();
    type Record = ();
    type Note = ();
    type Operation = ();
    type Output = ();
}

impl Node for Backoff {
    type Protocol = Self;

    fn on_start(_: Start<'_, Self>, ctx: &mut Context<'_, Self>) -> Self {
        ctx.set_timer((), BEAT);
        Self { wait: BEAT, is_answered: false }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<'_, Self>) {
        if !self.is_answered {
            self.wait = (self.wait * 2).min(secs(8));
        }
        self.is_answered = false;
        ctx.broadcast(&true);
        ctx.set_timer((), self.wait);
    }

    fn on_message(&mut self, from: NodeId, is_request: bool, ctx: &mut Context<'_, Self>) {
        if is_request {
            return ctx.send(from, false);
        }
        *self = Self { wait: BEAT, is_answered: true };
        ctx.set_timer((), BEAT);
    }
}

/// The runs of the first seeds, as a check makes them.
fn runs<N: orrery_harness::Testable>(test: PropertyTest<N>, seeds: u64) -> Vec<Runner> {
    let (subject, case) = test.built();
    let definition = subject.definition();
    let run =
        |seed| Runner::new(&*definition, &Case { seed, ..case.clone() }, &RunOptions::default());
    (0..seeds).map(|seed| run(seed).unwrap()).collect()
}

fn outage(run: &Runner) -> Duration {
    run.case().swarm.as_ref().unwrap().outage
}

#[test]
#[ignore = "needs an optimised build"]
fn a_run_outlasts_a_timeout_unless_the_test_states_shorter_outages() {
    for (watch, timeout, is_timer) in [
        (Watch::Timer(secs(15)), secs(15), true),
        (Watch::Timer(secs(90)), secs(90), true),
        (Watch::Ticks(40), secs(40), false),
    ] {
        assert!(pair(watch).find(0..20).unwrap().is_some(), "{watch:?}");
        let short = || pair(watch).outages(ms(0)..ms(500));
        assert!(short().find(0..10).unwrap().is_none(), "{watch:?}");
        let (subject, case) = short().built();
        let long = long_timeout(subject.definition(), &case).unwrap();
        assert!(timeout - BEAT <= long.timeout && long.timeout <= timeout, "{long:?}");
        assert_eq!((long.is_timer, long.outage), (is_timer, ms(500)));
        let suited = pair(watch).outages(ms(0)..long.suitable);
        assert!(runs(suited, 20).into_iter().any(|run| run.finish().verdict == Verdict::Fail));
    }
}

#[test]
fn what_a_test_states_holds() {
    let test = || pair(Watch::Timer(secs(15))).clients(1, Just(()));
    assert!(runs(test(), 20).iter().any(|run| run.case().clients.patience > secs(5)));
    assert!(
        runs(test().patience(secs(1)), 20).iter().all(|run| run.case().clients.patience == secs(1))
    );
    assert!(runs(test().outages(ms(0)..secs(2)), 20).iter().all(|run| outage(run) == secs(2)));

    let short = runs(test().faults_for(secs(60)), 20);
    assert!(short.iter().all(|run| run.case().stop_at.as_nanos() == ms(61_100).as_nanos()));
    assert_eq!(short.iter().map(outage).max(), Some(secs(30)));

    for run in runs(test().faults(faults::none().and(Crash)), 20) {
        let families = run.case().plan.items.iter().filter_map(|item| item.action.family());
        // A rare path is no fault, and every test takes some.
        let mut faults = families.filter(|family| *family != Family::Buggify);
        assert!(faults.all(|it| matches!(it, Family::Crash | Family::Restart)));
    }
}

#[test]
#[cfg_attr(feature = "thorough", ignore = "needs an optimised build")]
fn a_node_that_backs_off_reaches_its_goal_after_any_outage() {
    let test = |goal: fn(&Backoff) -> bool| {
        sweep::<Backoff>(()).after_heal("answered", secs(12), move |w| w.up().all(goal))
    };
    let right = runs(test(|node| node.is_answered), crate::size(15, 300));
    assert!(right.iter().any(|run| outage(run) > secs(10)));
    for run in right {
        let report = run.finish();
        assert_eq!(report.verdict, Verdict::Pass, "{report:?}");
    }
    for run in runs(test(|node| node.wait < BEAT), 5) {
        assert_eq!(run.finish().verdict, Verdict::Fail);
    }
}

#[test]
fn a_search_says_how_far_it_has_reached() {
    let test = sweep::<Pair>(Watch::Timer(secs(15))).faults(faults::none().and(Partition));
    let coverage = test.outages(ms(0)..secs(2)).hunt(5_000);
    assert_eq!(coverage.longest_timer(), Some(secs(15)));
    assert!(coverage.has_timer_beyond_outages());
    assert_eq!(coverage.untried_faults(), ["crash", "pause", "disk fault", "clock fault"]);
    let [(kind, length)] = coverage.longest_outages().collect::<Vec<_>>()[..] else { panic!() };
    assert!(kind == "partition" && length < secs(10), "{length}");
}

/// These hunts are short. A longer one also cuts links for some time, which is a partition.
#[test]
fn the_loss_of_held_messages_counts_as_no_partition() {
    let lossy = || faults::none().and(Message);
    for faults in [lossy(), lossy().and(Crash)] {
        let coverage = sweep::<Pair>(Watch::Timer(secs(15))).faults(faults).hunt(5_000);
        assert!(coverage.untried_faults().contains(&"partition"), "{}", searches::reach(&coverage));
        assert!(!coverage.has_timer_beyond_outages());
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_check_requires_what_must_sometimes_be_true() {
    let test = |name, wait| {
        sweep::<Backoff>(()).sometimes(name, move |w| w.up().any(|node| node.wait == wait))
    };
    assert!(test("a long wait", secs(8)).find_by_checking(1).unwrap().is_none());
    let error = test("an odd wait", secs(3)).find_by_checking(1).unwrap_err();
    assert!(error.0.contains("`an odd wait` never came true"), "{error}");
}
