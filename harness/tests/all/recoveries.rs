//! Outages let a backoff climb, and what a test says about a recovery is true.

use orrery_explain::searches;
use orrery_harness::node::*;
use orrery_harness::prelude::*;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
struct Config {
    /// The longest pause between two attempts to join; `None` if a worker never repeats its request.
    max_backoff: Option<Duration>,
    /// The period of a timer of n1 that has nothing to do with joining.
    housekeeping: Option<Duration>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
enum Timer {
    Renew,
    Housekeeping,
}

/// n2 renews its membership at n1 every two seconds, and backs off while n1 is silent. n1 answers each operation at once, and
/// the others redirect it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Worker {
    config: Config,
    unanswered: u32,
    cleanups: u64,
}

protocol!(Worker { Config = Config, Timer = Timer });

impl Node for Worker {
    type Protocol = Self;

    fn on_start(start: Start<'_, Self>, ctx: &mut Context<'_, Self>) -> Self {
        match (start.id, start.config.housekeeping) {
            (NodeId(1), Some(period)) => ctx.set_timer(Timer::Housekeeping, period),
            (NodeId(2), _) => ctx.set_timer(Timer::Renew, secs(2)),
            _ => {}
        }
        Self { config: *start.config, unanswered: 0, cleanups: 0 }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_, Self>) {
        let next = if timer == Timer::Housekeeping {
            self.cleanups += 1;
            self.config.housekeeping
        } else {
            ctx.send(NodeId(1), ());
            self.unanswered += 1;
            self.config.max_backoff.map(|most| most.min(secs(1 << self.unanswered.min(20))))
        };
        if let Some(delay) = next {
            ctx.set_timer(timer, delay);
        }
    }

    fn on_message(&mut self, from: NodeId, (): (), ctx: &mut Context<'_, Self>) {
        if ctx.id() == NodeId(1) {
            return ctx.send(from, ());
        }
        self.unanswered = 0;
        ctx.set_timer(Timer::Renew, secs(2));
    }

    fn on_operation(&mut self, id: OperationId, (): (), ctx: &mut Context<'_, Self>) {
        if ctx.id() == NodeId(1) { ctx.complete(id, ()) } else { ctx.redirect(id, Some(NodeId(1))) }
    }
}

fn test(max_backoff: Option<u64>, housekeeping: Option<u64>) -> PropertyTest<Worker> {
    let config =
        Config { max_backoff: max_backoff.map(secs), housekeeping: housekeeping.map(secs) };
    let is_member = |worker: &Worker| worker.unanswered == 0;
    orrery_harness::sweep::<Worker>(config)
        .nodes(2)
        .after_heal("a member", secs(90), move |w| w.node(2).is_some_and(is_member))
}

fn facts(test: PropertyTest<Worker>) -> String {
    let failing = test.find(0..100).unwrap().expect("the goal is missed");
    failing.report.violation.unwrap().facts.join("\n")
}

#[test]
#[ignore = "needs an optimised build"]
fn a_long_backoff_is_found_and_named_beside_any_other_timer() {
    for housekeeping in [None, Some(60), Some(200), Some(500)] {
        let facts = facts(test(Some(512), housekeeping));
        assert!(facts.contains("n2 waited for its timer `Renew`"), "{facts}");
        assert!(facts.contains("a longer limit") && !facts.contains("its timer `House"), "{facts}");
    }
}

#[test]
#[cfg_attr(feature = "thorough", ignore = "needs an optimised build")]
fn a_short_backoff_passes() {
    test(Some(20), Some(600)).run(0..crate::size(3, 100));
}

#[test]
fn no_limit_is_advised_for_a_request_that_is_never_repeated() {
    for housekeeping in [None, Some(60), Some(3_600)] {
        let facts = facts(test(None, housekeeping));
        assert!(!facts.contains("limit") && !facts.contains("its timer"), "{facts}");
    }
}

#[test]
fn the_limit_counts_from_the_end_of_the_last_drawn_fault() {
    use orrery_harness::case::Swarm;
    use orrery_harness::{Case, RunOptions};
    use orrery_run::runner::Runner;
    use orrery_sim::step::Event;

    let (subject, case) = test(Some(20), None).faults(faults::none().and(Crash)).built();
    let mut gaps = vec![];
    for seed in 0..60 {
        let case = Case { seed, ..case.clone() };
        let mut runner = Runner::new(subject.definition(), &case, &RunOptions::default()).unwrap();
        let mut last_action = None;
        while runner.step() {
            let step = runner.world().last();
            let Event::Action(action) = &step.event else { continue };
            let item = action.item.map(|index| &runner.case().plan.items[index]);
            if item.is_some_and(|item| item.name.as_deref() == Some(Swarm::QUIET)) {
                gaps.extend(last_action.map(|time| step.time.since(time)));
            } else if action.word == "restart" && action.changed {
                last_action = Some(step.time);
            }
        }
    }
    // In the other runs, the last fault that was drawn has had no effect.
    let exact = gaps.iter().filter(|gap| **gap <= ms(1)).count();
    assert!(2 * exact > gaps.len(), "{gaps:?}");
}

#[test]
#[ignore = "needs an optimised build"]
fn the_slowest_recovery_is_not_a_pause_of_the_clients() {
    let config = Config { max_backoff: Some(secs(20)), housekeeping: None };
    let test = orrery_harness::sweep::<Worker>(config).clients(2, Just(()));
    let test = test.after_heal("served", secs(60), |w| w.history().ok_since_heal(()) >= 3);
    let reach = searches::reach(&test.hunt(300_000));
    assert!(reach.contains("slowest recovery 0 ms"), "{reach}");
}

#[test]
fn a_script_waits_for_the_longest_timer() {
    let config = Config { max_backoff: None, housekeeping: Some(secs(45)) };
    let mut run = orrery_harness::sweep::<Worker>(config).start(1);
    run.apply([strategies::Step::AdvanceByTimer(250)]);
    assert_eq!(run.node(1).cleanups, 2);
}
