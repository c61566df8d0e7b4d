//! Agreement, durability and generated workloads in property tests, with each of the three searches.

use std::collections::BTreeSet;
use std::panic::catch_unwind;

use orrery_harness::node::*;
use orrery_harness::prelude::*;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
enum Saving {
    Syncs,
    /// Responds while its sync runs.
    SyncsInBackground,
    SyncsAfterResponse,
    WritesAfterResponse,
    /// Syncs at a timer, and responds then.
    SyncsLater,
    /// Syncs, and then compacts the journal without a sync.
    Compacts,
    NoWrite,
    NoSync,
    CheckpointWithoutSync,
    CheckpointDropsEntries,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Operation {
    Write(u64),
    Read,
    Resize { size: u64 },
    Small { value: u8 },
}

/// A register that logs its writes, and talks to no other node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Logger {
    saving: Saving,
    log: Vec<u64>,
    last: Option<OperationId>,
}

impl Protocol for Logger {
    type Config = Saving;
    type Message = ();
    type Timer = OperationId;
    type Record = Vec<u64>;
    type Note = ();
    type Operation = Operation;
    type Output = Option<u64>;
}

impl Node for Logger {
    type Protocol = Self;

    fn on_start(start: Start<'_, Self>, _: &mut Context<'_, Self>) -> Self {
        let log = start.journal.records().flatten().copied().collect();
        Self { saving: *start.config, log, last: None }
    }

    fn on_operation(&mut self, id: OperationId, operation: Operation, ctx: &mut Context<'_, Self>) {
        self.last = Some(id);
        let Operation::Write(value) = operation else {
            return ctx.complete(id, self.log.last().copied());
        };
        self.log.push(value);
        match self.saving {
            Saving::NoWrite => {}
            Saving::SyncsAfterResponse => {
                ctx.append(vec![value]);
                ctx.complete(id, None);
                return ctx.sync();
            }
            Saving::WritesAfterResponse => {
                ctx.complete(id, None);
                ctx.append(vec![value]);
                return ctx.sync();
            }
            Saving::CheckpointWithoutSync => drop(ctx.checkpoint(vec![self.log.clone()])),
            Saving::CheckpointDropsEntries => drop(ctx.checkpoint(vec![vec![value]])),
            _ => drop(ctx.append(vec![value])),
        }
        match self.saving {
            Saving::NoSync | Saving::CheckpointWithoutSync => {}
            Saving::SyncsInBackground => ctx.sync_in_background(),
            Saving::SyncsLater => return ctx.set_timer(id, ms(5)),
            _ => ctx.sync(),
        }
        if self.saving == Saving::Compacts && self.log.len() == 4 {
            self.log.drain(..3);
            ctx.checkpoint(vec![self.log.clone()]);
        }
        ctx.complete(id, None);
    }

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<'_, Self>) {}

    fn on_timer(&mut self, id: OperationId, ctx: &mut Context<'_, Self>) {
        ctx.sync();
        ctx.complete(id, None);
    }
}

fn test(saving: Saving) -> PropertyTest<Logger> {
    orrery_harness::sweep::<Logger>(saving)
        .nodes(1)
        .workload(1, ["write"])
        .faults(faults::all().down_at_most(1))
        .faults_for(secs(1))
}

/// Whether a sweep, a hunt and an exploration find a failure.
fn finds(test: impl Fn() -> PropertyTest<Logger>) -> [bool; 3] {
    [
        test().find(0..crate::size(10, 100)).unwrap().is_some(),
        test().find_by_hunting(crate::size(2_000, 20_000)).unwrap().is_some(),
        test().find_by_exploring(Bounds::new().timers(2).crashes(1)).unwrap().is_some(),
    ]
}

#[test]
#[ignore = "needs an optimised build"]
fn a_durable_field_may_wait_for_its_sync() {
    for saving in [Saving::Syncs, Saving::SyncsLater, Saving::Compacts] {
        assert_eq!(finds(|| test(saving).durable(["log"])), [false; 3], "{saving:?}");
    }
}

#[test]
fn a_node_is_not_blamed_for_its_disk() {
    let faults = faults::all().and(Rot).and(Amnesia).down_at_most(1);
    let failing = test(Saving::Syncs).faults(faults).durable(["log"]).find(0..20).unwrap();
    assert_eq!(failing.map(|it| it.to_string()), None);
}

#[test]
#[cfg_attr(feature = "thorough", ignore = "needs an optimised build")]
fn a_missing_or_late_write_or_sync_fails_without_a_fault() {
    for saving in [
        Saving::NoWrite,
        Saving::NoSync,
        Saving::SyncsInBackground,
        Saving::SyncsAfterResponse,
        Saving::WritesAfterResponse,
        Saving::CheckpointWithoutSync,
        Saving::CheckpointDropsEntries,
    ] {
        let test = || test(saving).faults(faults::none()).durable(["log"]);
        assert_eq!(finds(test), [true; 3], "{saving:?}");
    }
}

#[test]
#[cfg_attr(feature = "thorough", ignore = "needs an optimised build")]
fn a_node_must_agree_with_itself_across_restarts() {
    let test = |saving| test(saving).agrees_on_log("one log", |node| &node.log);
    assert_eq!(finds(|| test(Saving::Syncs)), [false; 3]);
    assert_eq!(finds(|| test(Saving::NoWrite)), [true; 3]);
}

#[test]
#[cfg_attr(feature = "thorough", ignore = "needs an optimised build")]
fn nodes_must_agree_with_each_other() {
    let test = |nodes| {
        test(Saving::Syncs).nodes(nodes).agrees_on_value("first", |it| it.log.first().copied())
    };
    assert_eq!(finds(|| test(1)), [false; 3]);
    assert_eq!(finds(|| test(2)), [true; 3]);
}

#[test]
fn what_nodes_have_at_their_start_is_no_evidence() {
    let test = || test(Saving::Syncs).nodes(2).faults(faults::none());
    for test in [
        test().agrees_on_log("dummy", |_| &[0]),
        test().agrees_on_value("constant", |_| Some(7)),
        test().agrees_on_entries("genesis", |_| [(0, "genesis")]),
    ] {
        let error = test.find(0..1).unwrap_err();
        assert!(error.0.contains("at its start"), "{error}");
    }
}

#[test]
fn an_exploration_passes_only_what_it_has_checked() {
    let test = || test(Saving::SyncsLater).durable(["log"]).after_heal("never", secs(1), |_| false);
    test().explore(Bounds::new().timers(2));
    for (bounds, reason) in [
        (Bounds::new(), "nothing to check"),
        (Bounds::new().timers(2).states(2), "`Bounds::states`"),
    ] {
        let error = test().find_by_exploring(bounds).unwrap_err();
        assert!(error.0.contains(reason), "{error}");
    }
}

#[test]
fn a_workload_writes_each_value_once() {
    let test = test(Saving::Syncs).workload(3, ["write"]).faults(faults::none());
    let is_unique = |it: &Logger| it.log.iter().collect::<BTreeSet<_>>().len() == it.log.len();
    let test = test.always("unique", move |w| w.up().all(is_unique));
    assert!(
        test.sometimes("long", |w| w.up().any(|it| it.log.len() > 50))
            .find(0..1)
            .unwrap()
            .is_none()
    );
}

#[test]
#[expect(clippy::large_stack_arrays, reason = "the rows of the table are whole tests")]
fn a_wrong_name_is_an_error() {
    let test = || test(Saving::Syncs);
    for (test, message) in [
        (test().durable(["logs"]), "did you mean `log`?"),
        (test().workload(1, ["wirte"]), "did you mean `write`?"),
        (test().workload(1, ["resize"]), "but not `size`"),
        (test().workload(1, ["small"]), "at least 32 bits"),
        (test().workload(1, []), "nothing to request"),
    ] {
        let error = test.find(0..1).unwrap_err();
        assert!(error.0.contains(message), "{error}");
    }
}

fn message_of(test: fn()) -> String {
    *catch_unwind(test).unwrap_err().downcast().unwrap()
}

#[test]
fn a_model_that_does_not_fit_blames_no_run() {
    let message = message_of(|| drop(test(Saving::Syncs).linearizable(model::kv()).run(0..1)));
    assert!(
        message.contains("`model::deterministic`") && message.lines().count() == 3,
        "{message}"
    );
}

#[test]
fn a_failure_has_one_name_for_a_client_and_for_an_operation() {
    let message = message_of(|| {
        let test = test(Saving::Syncs).nodes(2).workload(2, ["write", "read"]);
        test.linearizable(model::register()).explore(Bounds::new());
    });
    let first = message.lines().next().unwrap();
    assert!(
        first.contains(" c1 ") && !first.contains(" p1 ") && first.contains("s to 0.0"),
        "{message}"
    );

    let message = message_of(|| drop(test(Saving::Syncs).durable(["last"]).explore(Bounds::new())));
    assert!(message.contains("`last` = c1.1"), "{message}");
}
