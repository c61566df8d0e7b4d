//! No useless node passes a property that should notice it, however the library makes the verdict. A correct node passes all.
//! `process/tests/processes/useless_nodes.rs` does the same with the commands.

use std::ops::ControlFlow;
use std::panic::{AssertUnwindSafe, catch_unwind};

use orrery_explain::recording::{Part, Source};
use orrery_harness::explore::{ExploreOptions, explore};
use orrery_harness::prelude::*;
use orrery_harness::sim::plan::{Action, Item, Target, Trigger};
use orrery_harness::sim::{
    Context, Monitor, Node, NodeId, OperationId, Protocol, SimTime, Start, Step, Violation,
    WorldRef,
};
use orrery_harness::{Case, RunOptions, Subject, Verdict};
use orrery_search::hunt::Search;
use orrery_search::sweep::{Shard, SweepOptions, SweepResults};
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
enum Behaviour {
    Correct,
    /// Correct, but refuses every second request.
    Busy,
    Silent,
    Refusing,
    RefusingReads,
    RefusingWrites,
    AnsweringOnce,
    NeverStarting,
    DeadAfterRestart,
    /// Serves again only 1.8 s after a restart, which is beyond the limits of the goals.
    LateAfterRestart,
}

use Behaviour::{
    AnsweringOnce, Busy, Correct, DeadAfterRestart, LateAfterRestart, NeverStarting, Refusing,
    RefusingReads, RefusingWrites, Silent,
};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Operation {
    Read,
    Write(u8),
}

/// A durable register on one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Register {
    behaviour: Behaviour,
    has_restarted: bool,
    has_answered: bool,
    value: Option<u8>,
    /// It has one entry from the first write on.
    log: Vec<bool>,
    committed: usize,
}

impl Protocol for Register {
    type Config = Behaviour;
    type Message = ();
    type Timer = ();
    /// The value after each operation.
    type Record = Option<u8>;
    type Note = ();
    type Operation = Operation;
    type Output = Option<u8>;
}

impl Node for Register {
    type Protocol = Self;

    fn on_start(start: Start<'_, Self>, ctx: &mut Context<'_, Self>) -> Self {
        assert_ne!(*start.config, NeverStarting);
        if *start.config == LateAfterRestart && start.incarnation > 0 {
            ctx.set_timer((), ms(1_800));
        }
        let last = start.journal.records().next_back();
        let committed = usize::from(matches!(last, Some(Some(_))));
        Self {
            behaviour: *start.config,
            has_restarted: start.incarnation > 0,
            has_answered: last.is_some(),
            value: last.copied().flatten(),
            log: vec![true; committed],
            committed,
        }
    }

    fn on_operation(&mut self, id: OperationId, operation: Operation, ctx: &mut Context<'_, Self>) {
        let refuses = match self.behaviour {
            Correct | NeverStarting => false,
            Silent => return,
            Busy => id.number.is_multiple_of(2),
            Refusing => true,
            RefusingReads => operation == Operation::Read,
            RefusingWrites => operation != Operation::Read,
            AnsweringOnce => self.has_answered,
            DeadAfterRestart | LateAfterRestart => self.has_restarted,
        };
        if refuses {
            return ctx.fail(id);
        }
        if let Operation::Write(value) = operation {
            self.value = Some(value);
            self.log = vec![true];
            self.committed = 1;
        }
        self.has_answered = true;
        ctx.append(self.value);
        ctx.sync();
        ctx.complete(id, self.value);
    }

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<'_, Self>) {}

    fn on_timer(&mut self, (): (), _: &mut Context<'_, Self>) {
        self.behaviour = Correct;
    }

    fn role(&self) -> &'static str {
        if self.has_answered { "leader" } else { "" }
    }

    fn epoch(&self) -> u64 {
        self.has_restarted.into()
    }
}

/// An invariant that has nothing to check until a value is written.
#[derive(Clone, Serialize)]
struct Written;

impl Monitor<Register> for Written {
    fn name(&self) -> &'static str {
        "written"
    }

    fn after(&mut self, _: &Step<Register>, _: WorldRef<'_, Register>) -> Result<(), Violation> {
        Ok(())
    }

    fn why_not_checked(&self, world: WorldRef<'_, Register>) -> Option<String> {
        world.up().all(|(_, node)| node.value.is_none()).then(|| "nothing was written".into())
    }
}

type Test = PropertyTest<Register>;

/// One client, and one restart.
fn test(behaviour: Behaviour) -> Test {
    let at = |millis, action| {
        let trigger = Trigger::At(SimTime::ZERO.saturating_add(ms(millis)));
        Item { name: None, trigger, within: None, action }
    };
    let node = Target::Node(NodeId(1));
    let crash = Action::Crash { node: node.clone(), after_effects: None };
    orrery_harness::sweep::<Register>(behaviour)
        .nodes(1)
        .clients(1, prop_oneof![Just(Operation::Read), any::<u8>().prop_map(Operation::Write)])
        .patience(ms(200))
        .faults(faults::none().and(Message))
        .faults_for(ms(400))
        .plan(Just(vec![at(300, crash), at(301, Action::Restart(node))]))
}

fn served_since_heal(w: &Seen<'_, Register>) -> bool {
    w.history().answered_since_heal().next().is_some()
}

fn served(w: &Seen<'_, Register>) -> bool {
    w.history().answered().next().is_some()
}

/// A kind of property, its test, and the useless nodes that it must notice beside those that [all](NEVER_SERVING) do.
type Property = (&'static str, fn(Behaviour) -> Test, &'static [Behaviour]);

const NEVER_SERVING: [Behaviour; 3] = [Silent, Refusing, NeverStarting];
const DYING: &[Behaviour] = &[AnsweringOnce, DeadAfterRestart, LateAfterRestart];

const PROPERTIES: [Property; 14] = [
    (
        "agreed value",
        |node| test(node).agrees_on_value("written", |it| it.value.map(drop)),
        &[RefusingWrites],
    ),
    (
        "agreed log",
        |node| {
            test(node).agrees_on_log("written", |it| if it.value.is_some() { &[()] } else { &[] })
        },
        &[RefusingWrites],
    ),
    ("durable field", |node| test(node).durable(["value"]), &[RefusingWrites]),
    ("agreed state", |node| test(node).agrees_on_state("log", "committed"), &[RefusingWrites]),
    ("one leader", |node| test(node).one_per_epoch("leader"), &[]),
    (
        "complete leader",
        |node| test(node).leader_has_committed(LogFields::new("log", "committed")),
        &[RefusingWrites],
    ),
    ("rising field", |node| test(node).never_decreases(["committed"]), &[RefusingWrites]),
    ("invariant", |node| test(node).monitor(Written), &[RefusingWrites]),
    (
        "history",
        |node| test(node).linearizable(model::register()),
        &[RefusingReads, RefusingWrites, AnsweringOnce],
    ),
    ("goal", |node| test(node).after_heal("served", secs(1), served_since_heal), DYING),
    (
        "staying goal",
        |node| test(node).stays_after_heal("served", secs(1), served_since_heal),
        DYING,
    ),
    ("recurring goal", |node| test(node).recurs_after_heal("served", secs(1), served), DYING),
    // The node is correct until its upgrade.
    ("new version", |node| test(Correct).upgrade_to(node).without_rollbacks(), &[DeadAfterRestart]),
    (
        "new version with a history",
        |node| test(Correct).upgrade_to(node).without_rollbacks().linearizable(model::register()),
        &[RefusingReads, RefusingWrites],
    ),
];

/// A way to get a verdict, which returns whether the test passes.
type Way = (&'static str, fn(&dyn Fn() -> Test) -> bool);

const WAYS: [Way; 8] = [
    // An exported test makes this call too.
    ("run", |test| {
        let (subject, case) = test().built();
        subject.run(&case, &RunOptions::default()).unwrap().verdict == Verdict::Pass
    }),
    ("debugger", |test| {
        let (subject, case) = test().built();
        subject.open(&case).unwrap().report().verdict == Verdict::Pass
    }),
    ("recording", |test| {
        let (subject, case) = test().built();
        let last = subject.record(&case, &Source::default()).unwrap().last().unwrap();
        matches!(last.part, Part::End(report) if report.verdict == Verdict::Pass)
    }),
    ("sweep", |test| sweep(test(), 3).report.as_expected),
    (".find", |test| matches!(test().find(0..3), Ok(None))),
    // After a violation, `.run` would keep its seed beside this file.
    (".run", |test| sweep(test(), 3).report.failed == 0 && returns(|| test().run(0..3))),
    (".hunt", |test| returns(|| test().hunt(500))),
    (".find_by_hunting", |test| matches!(test().find_by_hunting(500), Ok(None))),
];

fn returns<T>(call: impl FnOnce() -> T) -> bool {
    catch_unwind(AssertUnwindSafe(call)).is_ok()
}

fn sweep(test: Test, seeds: u64) -> SweepResults {
    let (subject, case) = test.built();
    sweep_of(&subject, &case, seeds)
}

fn sweep_of(subject: &Subject, case: &Case, seeds: u64) -> SweepResults {
    let options =
        SweepOptions { jobs: 1, stops_at_failure: false, failures_shown: 1, progress: &|_, _| {} };
    let sweep = subject.sweep(case, 0..seeds, Shard::WHOLE, &options);
    sweep.results(&|seed| seed.to_string(), None).unwrap()
}

#[test]
#[ignore = "needs an optimised build"]
fn no_useless_node_passes() {
    let mut passing = vec![];
    for (property, test, noticed) in PROPERTIES {
        for node in NEVER_SERVING.iter().chain(noticed) {
            for (way, passes) in WAYS {
                if passes(&|| test(*node)) {
                    passing.push((node, property, way));
                }
            }
        }
    }
    assert_eq!(passing, []);
}

#[test]
#[ignore = "needs an optimised build"]
fn every_correct_node_passes() {
    for (property, test, _) in PROPERTIES {
        for node in [Correct, Busy] {
            for (way, passes) in WAYS {
                assert!(passes(&|| test(node)), "{node:?}, {property}, {way}");
            }
        }
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn an_exploration_passes_only_the_correct_node() {
    // The others are goals and upgrades, which are left to runs, or need the restart of the plan. The invariant judges the end of a run.
    let explored =
        ["agreed value", "agreed log", "durable field", "one leader", "rising field", "history"];
    for (property, test, noticed) in PROPERTIES.into_iter().filter(|it| explored.contains(&it.0)) {
        for node in [Correct].iter().chain(&NEVER_SERVING).chain(noticed) {
            let passes = returns(|| test(*node).explore(Bounds::new()));
            assert_eq!(passes, *node == Correct, "{node:?}, {property}");
        }
    }
}

#[test]
fn no_way_passes_a_violated_rule_that_is_ignored() {
    for passes in [true, false] {
        let keeps_rule = move |register: &Register| passes || !register.has_answered;
        let (subject, mut case) =
            test(Correct).always("the rule", move |w| w.up().all(keeps_rule)).built();
        case.checks.ignored = vec!["the rule".into()];
        let definition = subject.definition();
        let expected = if passes { Verdict::Pass } else { Verdict::Unknown };

        assert_eq!(subject.run(&case, &RunOptions::default()).unwrap().verdict, expected);
        assert_eq!(subject.open(&case).unwrap().report().verdict, expected);
        assert_eq!(sweep_of(&subject, &case, 3).verdict, expected);

        let options = ExploreOptions { operations: 1, ..ExploreOptions::default() };
        let exploration = explore(definition, &case, &options).unwrap();
        assert_eq!(exploration.verdict, expected, "{exploration:?}");
        assert_eq!(exploration.doubt.is_some_and(|it| it.contains("the rule")), !passes);

        let worlds = |_| Ok(case.clone());
        let search = Search::new(definition, &worlds).events(500).jobs(1);
        let (coverage, found) = search.run(&mut |_| ControlFlow::Continue(())).unwrap();
        let is_named = coverage.left_out(&[case.clone()]).iter().any(|it| it.name == "the rule");
        assert_eq!((found.is_none(), is_named), (true, !passes));
    }
}

#[test]
fn a_sweep_requires_sometimes_and_a_hunt_names_it() {
    for (node, passes) in [(Correct, true), (Silent, false), (Refusing, false)] {
        let test = || test(node).sometimes("served", served);
        assert_eq!(sweep(test(), 3).report.as_expected, passes);
        assert_eq!(test().find(0..3).is_ok(), passes);
        assert_eq!(returns(|| test().run(0..3)), passes);
        assert_eq!(test().hunt(1_000).left_out(&[test().built().1]).is_empty(), passes);
    }
}

#[test]
fn a_sweep_needs_a_property_in_one_run_only() {
    // The only operation that this node serves is a write in some runs.
    let results = sweep(test(AnsweringOnce).monitor(Written), 10);
    assert_eq!(results.report.counts.keys().copied().collect::<Vec<_>>(), ["pass", "unknown"]);
    assert_eq!(results.verdict, Verdict::Pass);

    let results = sweep(test(Refusing).monitor(Written), 10);
    assert_eq!(results.verdict, Verdict::Unknown);
    assert_eq!(results.report.problems, ["no run has checked `written`: nothing was written"]);
}

#[test]
fn a_sweep_counts_what_each_version_did() {
    let results = sweep(test(Correct).upgrade_to(Correct).without_rollbacks(), 5);
    let counts = &results.properties[0].result.counts;
    assert_eq!((counts["upgrades"], counts["rollbacks"]), (5, 0));
    assert!(counts["operations of the old version"] > 0);
    assert!(counts["operations of the new version"] > counts["operations of the old version"]);
}

#[test]
fn a_short_upgrade_with_only_writes_does_not_speak_for_the_sweep() {
    for (new, verdict) in [(Correct, Verdict::Pass), (RefusingReads, Verdict::Unknown)] {
        let test = test(Correct).upgrade_to(new).linearizable(model::register());
        assert_eq!(sweep(test, 40).verdict, verdict);
    }
}
