//! Durability of a store whose journal is so long that only some of its states are compared.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};

use orrery_harness::RunOptions;
use orrery_harness::node::*;
use orrery_harness::prelude::*;
use orrery_sim::SimTime;
use orrery_sim::plan::{Action, Item, Target, Trigger};

/// The store makes its mistake at this tick, of about a thousand.
const TICK: u64 = 701;
/// The starts of correct stores, including those of copies.
static STARTS: AtomicU64 = AtomicU64::new(0);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
enum Mistake {
    None,
    /// The next tick writes the record.
    LateRecord,
    /// A restart ignores a removal, and the next tick puts the key back.
    IgnoresRemoval,
    /// It writes a key that it does not have.
    WrongKey,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
enum Record {
    Put(u64, u64),
    Remove(u64),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Store {
    mistake: Mistake,
    keys: u64,
    values: BTreeMap<u64, u64>,
    ticks: u64,
}

impl Protocol for Store {
    type Config = (Mistake, u64);
    type Message = ();
    type Timer = ();
    type Record = Record;
    type Note = ();
    type Operation = ();
    type Output = ();
}

impl Node for Store {
    type Protocol = Self;

    fn on_start(start: Start<'_, Self>, ctx: &mut Context<'_, Self>) -> Self {
        let (mistake, keys) = *start.config;
        if mistake == Mistake::None {
            STARTS.fetch_add(1, Ordering::Relaxed);
        }
        let mut values = BTreeMap::new();
        for record in start.journal.records() {
            if let Record::Put(key, value) = record {
                values.insert(*key, *value);
            }
        }
        ctx.set_timer((), ms(10));
        Self { mistake, keys, values, ticks: 0 }
    }

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<'_, Self>) {}

    fn on_timer(&mut self, (): (), ctx: &mut Context<'_, Self>) {
        ctx.set_timer((), ms(10));
        self.ticks += 1;
        let key = if self.ticks.abs_diff(TICK) <= 1 { 1 } else { self.ticks % self.keys };
        let mut record = Record::Put(key, self.ticks);
        self.values.insert(key, self.ticks);
        match (self.mistake, self.ticks) {
            (Mistake::LateRecord, TICK) => return,
            (Mistake::IgnoresRemoval, TICK) => {
                self.values.remove(&key);
                record = Record::Remove(key);
            }
            (Mistake::WrongKey, TICK) => record = Record::Put(u64::MAX, 0),
            _ => {}
        }
        ctx.append(record);
        ctx.sync();
    }
}

/// The tick at which a run fails. The store crashes soon after its mistake.
fn failing_tick(mistake: Mistake, keys: u64) -> Option<u64> {
    let test = orrery_harness::sweep::<Store>((mistake, keys)).nodes(1).faults(faults::none());
    let (subject, mut case) = test.faults_for(secs(9)).durable(["values"]).built();
    let node = Target::Node(NodeId(1));
    for action in [Action::Crash { node: node.clone(), after_effects: None }, Action::Restart(node)]
    {
        let trigger = Trigger::At(SimTime::ZERO.saturating_add(ms(10 * TICK + 25)));
        case.plan.items.push(Item { name: None, trigger, within: None, action });
    }
    let report = subject.run(&case, &RunOptions::default()).unwrap();
    Some(report.violation?.time_ns / ms(10).as_nanos())
}

#[test]
#[ignore = "needs an optimised build"]
fn a_run_ends_at_its_first_wrong_event() {
    for keys in [4, 60] {
        for mistake in [Mistake::LateRecord, Mistake::IgnoresRemoval, Mistake::WrongKey] {
            assert_eq!(failing_tick(mistake, keys), Some(TICK), "{mistake:?} with {keys} keys");
        }
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn most_changes_cost_no_restart() {
    for keys in [4, 1_000] {
        assert_eq!(failing_tick(Mistake::None, keys), None);
        let starts = STARTS.swap(0, Ordering::Relaxed);
        assert!(starts < 350, "{starts} starts with {keys} keys");
    }
}
