//! Makes one search of a property test at one size, as in `searches hunt-events 200000`. `evidence/benches/run --only searches` runs it at two
//! sizes, and measures its time and memory.
//!
//! The nodes keep a log that grows with the run, because such a log shows the costs that grow too fast.

use orrery_harness::node::{
    Context, Duration, Node, NodeId, OperationId, Protocol, Serialize, Start,
};
use orrery_harness::prelude::*;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

const PRIMARY: NodeId = NodeId(1);
const TICK: Duration = ms(100);
/// The seeds of the searches whose size is their duration.
const SEEDS: u64 = 20;

/// The primary appends each value to its log, and sends it to the backups. Nothing is on disk, so the tests have no crashes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Replica {
    log: Vec<u64>,
    ticks: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
enum Message {
    /// The entries of the primary from this index on.
    Append { index: usize, entries: Vec<u64> },
    /// A backup lacks the entries from this index on.
    Missing { index: usize },
}

impl Protocol for Replica {
    type Config = ();
    type Message = Message;
    type Timer = ();
    type Record = ();
    type Note = ();
    type Operation = u64;
    type Output = ();
}

impl Node for Replica {
    type Protocol = Self;

    fn on_start(_: Start<'_, Self>, ctx: &mut Context<'_, Self>) -> Self {
        if ctx.id() == PRIMARY {
            ctx.set_timer((), TICK);
        }
        Self { log: vec![], ticks: 0 }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<'_, Self>) {
        self.ticks += 1;
        ctx.broadcast(&Message::Append { index: self.log.len(), entries: vec![] });
        ctx.set_timer((), TICK);
    }

    fn on_operation(&mut self, id: OperationId, value: u64, ctx: &mut Context<'_, Self>) {
        if ctx.id() != PRIMARY {
            return ctx.redirect(id, Some(PRIMARY));
        }
        ctx.broadcast(&Message::Append { index: self.log.len(), entries: vec![value] });
        self.log.push(value);
        ctx.complete(id, ());
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, Self>) {
        match message {
            Message::Append { index, .. } if index > self.log.len() => {
                ctx.send(from, Message::Missing { index: self.log.len() });
            }
            Message::Append { index, entries } => {
                let known = self.log.len() - index;
                self.log.extend(entries.into_iter().skip(known));
            }
            Message::Missing { index } => {
                ctx.send(from, Message::Append { index, entries: self.log[index..].to_vec() });
            }
        }
    }
}

fn test() -> PropertyTest<Replica> {
    orrery_harness::sweep::<Replica>(())
        .clients(2, 1..100_u64)
        .faults(faults::none().and(Message).and(Partition))
        .agrees_on_log("one log", |replica| &replica.log[..])
}

fn explore(states: u32) {
    let bounds = Bounds::new().operations(6).timers(4).drops(2).states(states);
    // A search that reaches its limit on states has no verdict.
    let result = test().find_by_exploring(bounds);
    assert!(result.is_err(), "the bounds must allow more than {states} states");
}

/// The run fails after so many seconds, whatever its faults and requests are. So the shrinker removes all of them.
fn shrink(seconds: u64) {
    let most_ticks = secs(seconds).as_nanos() / TICK.as_nanos();
    let failing = test()
        .faults_for(secs(seconds + 1))
        .always("few ticks", move |world| world.up().all(|replica| replica.ticks < most_ticks));
    assert!(failing.find(0..SEEDS).expect("the test can run").is_some());
}

fn main() {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let [search, size] = &words[..] else { panic!("give a search and its size") };
    let size: u64 = size.parse().expect("a size is a number");
    match search.as_str() {
        "run-seeds" => _ = test().run(0..size),
        "run-seconds" => _ = test().faults_for(secs(size)).run(0..SEEDS),
        "hunt-events" => _ = test().hunt(size),
        "check-nodes" => _ = test().nodes(size as u32).check(),
        "explore-states" => explore(size as u32),
        "shrink-seconds" => shrink(size),
        _ => panic!("there is no search `{search}`"),
    }
}
