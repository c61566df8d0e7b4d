//! What an event costs through a `TestRun`, as a multiple of its cost in `.run`. Both have the same nodes and invariant, and one
//! client. Run with `cargo bench --package orrery-harness-benches`.

#![expect(clippy::print_stdout, reason = "a benchmark prints its table")]

use orrery_harness::node::{
    Context, Duration, Node, NodeId, OperationId, Protocol, Serialize, Start,
};
use orrery_harness::prelude::*;
use orrery_harness::{Case, RunOptions};
use rustix::time::{ClockId, clock_gettime};

const SEEDS: u64 = 500;
const ROUNDS: usize = 5;
/// As many as the client of `.run` makes in one run, with its mean pause.
const REQUESTS: usize = 100;
const PAUSE: Duration = ms(50);

/// It asks all others for each request, and responds when they have answered.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Server {
    open: Option<OperationId>,
    answers: u32,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
enum Call {
    Ask,
    Answer,
}

impl Protocol for Server {
    type Config = ();
    type Message = Call;
    type Timer = ();
    type Record = ();
    type Note = ();
    type Operation = ();
    type Output = ();
}

impl Node for Server {
    type Protocol = Self;

    fn on_start(_: Start<'_, Self>, _: &mut Context<'_, Self>) -> Self {
        Self { open: None, answers: 0 }
    }

    fn on_operation(&mut self, id: OperationId, (): (), ctx: &mut Context<'_, Self>) {
        *self = Self { open: Some(id), answers: 0 };
        ctx.broadcast(&Call::Ask);
    }

    fn on_message(&mut self, from: NodeId, call: Call, ctx: &mut Context<'_, Self>) {
        if call == Call::Ask {
            return ctx.send(from, Call::Answer);
        }
        self.answers += 1;
        if let Some(id) = self.open.take_if(|_| self.answers == ctx.node_count() - 1) {
            ctx.complete(id, ());
        }
    }
}

fn test() -> PropertyTest<Server> {
    let test = orrery_harness::sweep::<Server>(()).nodes(5).clients(1, Just(()));
    test.faults(faults::none()).always("few answers", |w| w.up().all(|it| it.answers < 100))
}

/// Returns the number of events.
fn scripts(pause: Duration) -> u64 {
    let script = |seed| {
        let mut run = test().start(seed);
        for _ in 0..REQUESTS {
            assert_eq!(run.request(1, ()), Ok(()));
            run.advance(pause);
        }
        run.check().events
    };
    (0..SEEDS).map(script).sum()
}

/// The processor time of all threads for each event that `work` reports, in picoseconds.
fn cost(work: impl Fn() -> u64) -> u64 {
    let now = || {
        let time = clock_gettime(ClockId::ProcessCPUTime);
        time.tv_sec.cast_unsigned() * 1_000_000_000 + time.tv_nsec.cast_unsigned()
    };
    let start = now();
    let events = work();
    (now() - start) * 1_000 / events
}

fn main() {
    let (subject, case) = test().built();
    let run = |seed| subject.run(&Case { seed, ..case.clone() }, &RunOptions::default());
    let events = (0..SEEDS).map(|seed| run(seed).expect("a run").events).sum();
    let sweep = || {
        test().run(0..SEEDS);
        events
    };

    // The three take turns, and each keeps its best round.
    let mut best = [u64::MAX; 3];
    for _ in 0..ROUNDS {
        let costs = [cost(sweep), cost(|| scripts(Duration::ZERO)), cost(|| scripts(PAUSE))];
        best = std::array::from_fn(|index| best[index].min(costs[index]));
    }
    let names = [".run", "handle, requests", "handle, requests and waits"];
    for (name, cost) in names.into_iter().zip(best) {
        let percent = cost * 100 / best[0];
        println!(
            "{name:<28}{:>7} ns an event{:>5}.{:02} times",
            cost / 1_000,
            percent / 100,
            percent % 100
        );
    }
}
