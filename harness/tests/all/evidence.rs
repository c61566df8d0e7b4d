//! A search passes only if it could have failed. Each wrong store here has a correct twin.

use std::collections::BTreeMap;

use orrery_harness::prelude::*;
use orrery_harness::sim::plan::{Action, Item, Target, Trigger};
use orrery_harness::sim::{Context, Node, NodeId, OperationId, Protocol, SimTime, Start};
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
enum Flaw {
    None,
    RefusesDeletes,
    IgnoresDeletes,
    SilentAfterRestart,
    RefusesAfterRestart,
    RefusesReadsAfterRestart,
    RefusesPutsAfterRestart,
    /// These three begin after some requests, without any fault.
    Dies,
    Hangs,
    StopsWriting,
    /// It is correct: a node may refuse an operation with a condition.
    StopsDeleting,
    /// It only counts the ticks of a timer, and redirects all clients.
    Waits,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Operation {
    Get {
        key: u8,
    },
    Put {
        key: u8,
        value: u8,
    },
    Delete {
        key: u8,
    },
    /// A read with a name that no model knows.
    Lookup(u8),
    Store(u8, u8),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
enum Output {
    Value(Option<u8>),
    Written,
    Deleted(bool),
}

/// A durable store that never talks to other nodes. So it is correct only alone.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Store {
    flaw: Flaw,
    has_restarted: bool,
    ticks: u32,
    values: BTreeMap<u8, Option<u8>>,
}

impl Protocol for Store {
    type Config = Flaw;
    type Message = ();
    type Timer = ();
    type Record = (u8, Option<u8>);
    type Note = ();
    type Operation = Operation;
    type Output = Output;
}

impl Store {
    fn write(&mut self, key: u8, value: Option<u8>, ctx: &mut Context<'_, Self>) -> Option<u8> {
        ctx.append((key, value));
        ctx.sync();
        self.values.insert(key, value).flatten()
    }
}

impl Node for Store {
    type Protocol = Self;

    fn on_start(start: Start<'_, Self>, ctx: &mut Context<'_, Self>) -> Self {
        if *start.config == Flaw::Waits {
            ctx.set_timer((), ms(100));
        }
        let values = start.journal.records().copied().collect();
        Self { flaw: *start.config, has_restarted: start.incarnation > 0, ticks: 0, values }
    }

    fn on_operation(&mut self, id: OperationId, operation: Operation, ctx: &mut Context<'_, Self>) {
        if matches!(self.flaw, Flaw::Dies | Flaw::Hangs | Flaw::StopsWriting | Flaw::StopsDeleting)
        {
            self.ticks += 1;
        }
        match (self.flaw, self.ticks > 10, &operation) {
            (Flaw::Hangs, true, _) => return,
            (Flaw::Dies, true, _)
            | (Flaw::StopsWriting, true, Operation::Put { .. })
            | (Flaw::StopsDeleting, true, Operation::Delete { .. }) => return ctx.fail(id),
            _ => {}
        }
        let output = match (self.flaw, self.has_restarted, operation) {
            (Flaw::Waits, ..) => return ctx.redirect(id, None),
            (Flaw::IgnoresDeletes, _, Operation::Delete { .. })
            | (Flaw::SilentAfterRestart, true, _) => return,
            (Flaw::RefusesDeletes, _, Operation::Delete { .. })
            | (Flaw::RefusesAfterRestart, true, _)
            | (Flaw::RefusesPutsAfterRestart, true, Operation::Put { .. })
            | (Flaw::RefusesReadsAfterRestart, true, Operation::Get { .. }) => return ctx.fail(id),
            (.., Operation::Get { key } | Operation::Lookup(key)) => {
                Output::Value(self.values.get(&key).copied().flatten())
            }
            (.., Operation::Put { key, value } | Operation::Store(key, value)) => {
                self.write(key, Some(value), ctx);
                Output::Written
            }
            (.., Operation::Delete { key }) => {
                Output::Deleted(self.write(key, None, ctx).is_some())
            }
        };
        ctx.complete(id, output);
    }

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<'_, Self>) {}

    fn on_timer(&mut self, (): (), ctx: &mut Context<'_, Self>) {
        self.ticks += 1;
        ctx.set_timer((), ms(100));
    }
}

fn store(flaw: Flaw, clients: u32, keys: u8, reads: u32) -> PropertyTest<Store> {
    let operations = prop_oneof![
        reads => (0..keys).prop_map(|key| Operation::Get { key }),
        1 => (0..keys, any::<u8>()).prop_map(|(key, value)| Operation::Put { key, value }),
        1 => (0..keys).prop_map(|key| Operation::Delete { key }),
    ];
    orrery_harness::sweep::<Store>(flaw)
        .nodes(1)
        .clients(clients, operations)
        .patience(ms(100))
        .faults(faults::none())
        .linearizable(model::kv())
}

#[test]
fn a_sweep_needs_each_kind_of_operation_and_an_answer_after_a_restart() {
    let sweep = |flaw| {
        store(flaw, 1, 2, 1).faults(faults::none().and(Crash)).faults_for(ms(300)).find(0..12)
    };
    assert!(sweep(Flaw::None).unwrap().is_none());
    for (flaw, missing) in [
        (Flaw::RefusesDeletes, "`Delete`"),
        (Flaw::IgnoresDeletes, "`Delete`"),
        (Flaw::SilentAfterRestart, "(kv) after a restart"),
        (Flaw::RefusesAfterRestart, "(kv) after a restart"),
        (Flaw::RefusesReadsAfterRestart, "with reads after a restart"),
        (Flaw::RefusesPutsAfterRestart, "Put late in a run with a restart"),
    ] {
        let error = sweep(flaw).unwrap_err();
        assert!(error.0.contains(missing), "{flaw:?}: {error}");
    }
}

#[test]
fn operations_must_still_complete_late_in_some_run() {
    let sweep = |flaw| store(flaw, 1, 2, 1).faults_for(ms(300)).find(0..2);
    for flaw in [Flaw::None, Flaw::StopsDeleting] {
        assert!(sweep(flaw).unwrap().is_none());
    }
    for flaw in [Flaw::Dies, Flaw::Hangs, Flaw::StopsWriting] {
        let error = sweep(flaw).unwrap_err();
        assert!(error.0.contains("late in a run"), "{flaw:?}: {error}");
    }
}

#[test]
fn a_retry_after_the_restart_needs_an_answer_too() {
    let at = |millis, action| {
        let trigger = Trigger::At(SimTime::ZERO.saturating_add(ms(millis)));
        Item { name: None, trigger, within: None, action }
    };
    let node = Target::Node(NodeId(1));
    let crash = Action::Crash { node: node.clone(), after_effects: None };
    let plan = vec![at(500, crash), at(900, Action::Restart(node))];
    for (flaw, passes) in [(Flaw::None, true), (Flaw::SilentAfterRestart, false)] {
        // The client waits for one operation from the crash to the end of the run.
        let test = store(flaw, 1, 2, 1).patience(secs(9)).faults_for(ms(300));
        assert_eq!(test.plan(Just(plan.clone())).find(0..4).is_ok(), passes);
    }
}

#[test]
fn an_exploration_reads_what_it_has_written() {
    for (clients, keys, reads) in [(1, 3, 1), (2, 100, 1), (3, 2, 20)] {
        for (nodes, fails) in [(1, false), (2, true)] {
            let test = store(Flaw::None, clients, keys, reads).nodes(nodes);
            assert_eq!(test.find_by_exploring(Bounds::new()).unwrap().is_some(), fails);
        }
    }
}

#[test]
fn an_exploration_without_a_read_of_a_written_key_has_no_verdict() {
    let apart =
        prop_oneof![Just(Operation::Get { key: 0 }), Just(Operation::Put { key: 1, value: 1 })];
    let test = || store(Flaw::None, 1, 2, 1).nodes(2);
    for (test, operations) in [(test(), 1), (test().clients(2, apart), 2)] {
        let error = test.find_by_exploring(Bounds::new().operations(operations)).unwrap_err();
        assert!(error.0.contains("no read completes after a write of its key"), "{error}");
    }
}

#[test]
fn operations_with_other_names_come_in_both_orders_on_one_key() {
    for lookups in [1, 40] {
        let operations = prop_oneof![
            lookups => (0..3_u8).prop_map(Operation::Lookup),
            8 => (0..3_u8).prop_map(|key| Operation::Store(key, 7)),
        ];
        let test = orrery_harness::sweep::<Store>(Flaw::None).nodes(1).clients(1, operations);
        let test = test.always("unread", |w| {
            w.history().answered().all(|it| it.output != Output::Value(Some(7)))
        });
        assert!(test.find_by_exploring(Bounds::new()).unwrap().is_some());
    }
}

#[test]
fn an_idle_exploration_has_no_verdict() {
    let test = |flaw| {
        orrery_harness::sweep::<Store>(flaw)
            .nodes(2)
            .clients(1, Just(Operation::Store(0, 1)))
            .always("true", |_| true)
    };
    let bounds = Bounds::new();
    assert!(test(Flaw::None).find_by_exploring(bounds).unwrap().is_none());
    for bounds in [bounds.operations(0), bounds, bounds.crashes(1), bounds.timers(2)] {
        let error = test(Flaw::Waits).find_by_exploring(bounds).unwrap_err();
        assert!(error.0.contains("no node sends a message"), "{error}");
    }
}
