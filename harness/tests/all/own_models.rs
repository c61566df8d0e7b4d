//! Models that a test writes as one function, and the reads that it states.

use std::collections::BTreeMap;

use orrery_harness::node::*;
use orrery_harness::prelude::*;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Op {
    Lock(u8),
    IsLocked(u8),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
enum Locks {
    Last,
    Expire,
    /// An expired lock comes back.
    Flicker,
    RefuseReads,
}

/// Each operation returns whether its lock was taken before.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Server {
    config: Locks,
    locks: BTreeMap<u8, bool>,
}

impl Protocol for Server {
    type Config = Locks;
    type Message = ();
    type Timer = u8;
    type Record = ();
    type Note = ();
    type Operation = Op;
    type Output = bool;
}

impl Node for Server {
    type Protocol = Self;

    fn on_start(start: Start<'_, Self>, _: &mut Context<'_, Self>) -> Self {
        Self { config: *start.config, locks: BTreeMap::new() }
    }
    fn on_operation(&mut self, id: OperationId, op: Op, ctx: &mut Context<'_, Self>) {
        match op {
            Op::IsLocked(_) if self.config == Locks::RefuseReads => ctx.fail(id),
            Op::IsLocked(key) => ctx.complete(id, self.locks.get(&key) == Some(&true)),
            Op::Lock(key) => {
                if matches!(self.config, Locks::Expire | Locks::Flicker) {
                    ctx.set_timer(key, ms(40));
                }
                ctx.complete(id, self.locks.insert(key, true) == Some(true));
            }
        }
    }
    fn on_timer(&mut self, key: u8, ctx: &mut Context<'_, Self>) {
        self.locks.entry(key).and_modify(|is_locked| *is_locked = !*is_locked);
        if self.config == Locks::Flicker {
            ctx.set_timer(key, ms(40));
        }
    }
    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<'_, Self>) {}
}

fn test(locks: Locks) -> PropertyTest<Server> {
    let operations = prop_oneof![(0..2u8).prop_map(Op::Lock), (0..2u8).prop_map(Op::IsLocked)];
    let test = orrery_harness::sweep(locks).nodes(1).faults(faults::none()).faults_for(secs(1));
    test.clients(2, operations).reads(|op| matches!(op, Op::IsLocked(_)))
}

fn per_lock(model: model::Steps<Op, bool>) -> model::Steps<Op, bool> {
    model.per_key(|(Op::Lock(key) | Op::IsLocked(key))| *key)
}

fn lock() -> model::Steps<Op, bool> {
    model::deterministic("lock", false, |is_locked, op| match op {
        Op::Lock(_) => std::mem::replace(is_locked, true),
        Op::IsLocked(_) => *is_locked,
    })
}

fn lease() -> model::Steps<Op, bool> {
    per_lock(model::nondeterministic("lease", false, |is_locked, op| {
        let locks = matches!(op, Op::Lock(_));
        vec![(locks, false), (locks || *is_locked, *is_locked)]
    }))
}

#[test]
fn a_deterministic_model_names_the_right_response() {
    assert!(test(Locks::Last).linearizable(per_lock(lock())).find(0..5).unwrap().is_none());
    let failing = test(Locks::Expire).linearizable(per_lock(lock())).find(0..5).unwrap().unwrap();
    assert!(failing.to_string().contains("Expected: true."), "{failing}");
}

#[test]
fn without_keys_all_operations_share_one_state() {
    assert!(test(Locks::Last).linearizable(lock()).find(0..5).unwrap().is_some());
}

#[test]
fn a_lease_may_expire_but_not_come_back() {
    assert!(test(Locks::Last).linearizable(lease()).find(0..5).unwrap().is_none());
    assert!(test(Locks::Expire).linearizable(lease()).find(0..20).unwrap().is_none());
    let failing = test(Locks::Flicker).linearizable(lease()).find(0..20).unwrap().unwrap();
    assert!(failing.to_string().contains("Expected: false."), "{failing}");
}

#[test]
fn a_stated_read_that_changes_the_model_is_no_pass() {
    let wrong = test(Locks::Last).reads(|op| *op != Op::Lock(1)).linearizable(per_lock(lock()));
    let told = wrong.find(0..1).unwrap().unwrap().to_string();
    assert!(told.contains("`.reads` includes `Lock(0)`"), "{told}");
}

#[test]
fn each_search_needs_a_stated_read_to_complete() {
    for (locks, is_checked) in [(Locks::Last, true), (Locks::RefuseReads, false)] {
        let test = || test(locks).linearizable(lease());
        let errors = [
            test().find(0..3).err(),
            test().find_by_hunting(500).err(),
            test().find_by_exploring(Bounds::new()).err(),
        ];
        for error in errors {
            assert_eq!(error.is_none(), is_checked, "{error:?}");
            assert!(error.as_ref().is_none_or(|it| it.0.contains("read")), "{error:?}");
        }
    }
}
