//! Agreement and durability on a leader that writes in batches. Its log is so long that checks are put off.

use orrery_harness::node::*;
use orrery_harness::prelude::*;

#[expect(clippy::disallowed_types, reason = "the checks must ignore their order")]
type Unordered = (std::collections::HashSet<u64>, std::collections::HashMap<u64, u64>);

/// The leader makes its mistake when its log has this length.
const LENGTH: u64 = 150;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
enum Mistake {
    None,
    WrongRecord,
    /// The next event writes the record.
    LateRecord,
    ChangesOldEntry,
    /// The next event changes it back.
    ChangesLastEntry,
    /// In every batch.
    RespondsBeforeSync,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Operation {
    Write(u64),
}

/// Each tick writes a batch, sends it before its sync, and responds for the batch before.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Leader {
    mistake: Mistake,
    log: Vec<u64>,
    first: Unordered,
    queued: Vec<OperationId>,
    /// The operations of the last batch.
    written: Vec<OperationId>,
    ticks: u64,
}

impl Protocol for Leader {
    type Config = Mistake;
    type Message = ();
    type Timer = ();
    type Record = u64;
    type Note = ();
    type Operation = Operation;
    type Output = ();
}

impl Leader {
    fn push(&mut self, value: u64) {
        self.log.push(value);
        if value < 10 {
            self.first.0.insert(value);
            self.first.1.insert(value, value);
        }
    }
}

impl Node for Leader {
    type Protocol = Self;

    fn on_start(start: Start<'_, Self>, ctx: &mut Context<'_, Self>) -> Self {
        let mut leader = Self {
            mistake: *start.config,
            log: vec![],
            first: Unordered::default(),
            queued: vec![],
            written: vec![],
            ticks: 0,
        };
        start.journal.records().for_each(|value| leader.push(*value));
        ctx.set_timer((), ms(10));
        leader
    }

    fn on_operation(&mut self, id: OperationId, _: Operation, _: &mut Context<'_, Self>) {
        self.queued.push(id);
    }

    fn on_message(&mut self, _: NodeId, (): (), _: &mut Context<'_, Self>) {}

    fn on_timer(&mut self, (): (), ctx: &mut Context<'_, Self>) {
        ctx.set_timer((), ms(10));
        self.ticks += 1;
        let mut record = self.ticks;
        match (self.mistake, self.ticks.checked_sub(LENGTH)) {
            (Mistake::WrongRecord, Some(0)) => record = 1_000,
            (Mistake::LateRecord, Some(0)) => return self.push(record),
            (Mistake::LateRecord, Some(1)) => drop(ctx.append(LENGTH)),
            (Mistake::ChangesOldEntry, Some(0)) => self.log[20] += 1,
            (Mistake::ChangesLastEntry, Some(0 | 1)) => {
                *self.log.last_mut().unwrap() ^= 1;
                return;
            }
            (Mistake::RespondsBeforeSync, _) => self.written.append(&mut self.queued),
            _ => {}
        }
        self.push(self.ticks);
        ctx.append(record);
        ctx.broadcast(&());
        for id in std::mem::replace(&mut self.written, std::mem::take(&mut self.queued)) {
            ctx.complete(id, ());
        }
        ctx.sync();
    }
}

fn test(mistake: Mistake) -> PropertyTest<Leader> {
    orrery_harness::sweep::<Leader>(mistake).nodes(2).faults(faults::none()).faults_for(secs(2))
}

#[test]
#[ignore = "needs an optimised build"]
fn a_leader_may_send_and_answer_earlier_operations_before_its_sync() {
    let fails = |mistake| {
        test(mistake).workload(2, ["write"]).durable(["log"]).find(0..1).unwrap().is_some()
    };
    assert!(!fails(Mistake::None));
    assert!(fails(Mistake::RespondsBeforeSync));
}

#[test]
fn sets_and_maps_have_no_order() {
    assert!(test(Mistake::None).durable(["first"]).find(0..1).unwrap().is_none());
}

#[test]
#[ignore = "needs an optimised build"]
fn a_run_ends_at_its_first_wrong_event() {
    let durable = |mistake| test(mistake).durable(["log"]);
    let agreed = |mistake| test(mistake).agrees_on_log("one log", |node| &node.log);
    let tests = vec![
        durable(Mistake::WrongRecord),
        durable(Mistake::LateRecord),
        durable(Mistake::ChangesOldEntry),
        durable(Mistake::ChangesLastEntry),
        agreed(Mistake::ChangesOldEntry),
        agreed(Mistake::ChangesLastEntry),
    ];
    for test in tests {
        let report = test.nodes(1).find(0..1).unwrap().unwrap().report;
        assert_eq!(report.sim_ns / ms(10).as_nanos(), LENGTH, "{:?}", report.violation);
    }
}
