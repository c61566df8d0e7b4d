//! Compares the processor time that turmoil and Orrery need for the same programs: `cargo run --release -p beside-turmoil`.
#![allow(clippy::duplicate_mod, reason = "all run the same source")]

mod unchanged;
mod with_orrery;
mod with_turmoil;

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

use rustix::time::{ClockId, clock_gettime};
use serde::Serialize;

/// How often they take turns. The table has the medians.
const ROUNDS: usize = 5;

/// How many messages the programs have received. It shows that both simulators did the same work.
static RECEIVED: AtomicU64 = AtomicU64::new(0);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
enum Program {
    /// Two nodes pass a number back and forth over TCP.
    PingPong,
    /// `n1` sends a datagram to all others at this interval. They answer, and wait with a timeout.
    Heartbeats { nodes: u32, millis: u64 },
}

impl Program {
    const fn nodes(self) -> u32 {
        match self {
            Self::PingPong => 2,
            Self::Heartbeats { nodes, .. } => nodes,
        }
    }
}

/// Times are simulated milliseconds.
#[derive(Clone, Copy)]
struct Workload {
    name: &'static str,
    program: Program,
    latency: u64,
    millis: u64,
}

const FIVE: Program = Program::Heartbeats { nodes: 5, millis: 100 };
const FIFTY: Program = Program::Heartbeats { nodes: 50, millis: 1_000 };

const WORKLOADS: [Workload; 6] = [
    Workload {
        name: "TCP ping-pong, 1 ms",
        program: Program::PingPong,
        latency: 1,
        millis: 10_000,
    },
    Workload {
        name: "TCP ping-pong, 10 ms",
        program: Program::PingPong,
        latency: 10,
        millis: 30_000,
    },
    Workload { name: "5 nodes, 10 beats/s, 20 s", program: FIVE, latency: 3, millis: 20_000 },
    Workload { name: "50 nodes, 1 beat/s, 2 s", program: FIFTY, latency: 3, millis: 2_000 },
    Workload { name: "50 nodes, 1 beat/s, 10 s", program: FIFTY, latency: 3, millis: 10_000 },
    Workload { name: "starting 5 nodes", program: FIVE, latency: 3, millis: 1 },
];

/// The time of all threads of this process, in the program and in the kernel.
fn processor_time() -> Duration {
    clock_gettime(ClockId::ProcessCPUTime).try_into().expect("it is not negative")
}

/// The processor time of a run, and its messages.
fn measure(run: fn(Workload), workload: Workload) -> (Duration, u64) {
    let before = processor_time();
    run(workload);
    (processor_time().saturating_sub(before), RECEIVED.swap(0, Relaxed))
}

fn main() {
    let only = std::env::args().nth(1).unwrap_or_default();
    println!("{:26} {:>10} {:>10} {:>10}   messages", "", "turmoil", "net", "tokio::net");
    for workload in WORKLOADS.into_iter().filter(|workload| workload.name.contains(&only)) {
        let ways = [with_turmoil::run, with_orrery::run::<false>, with_orrery::run::<true>];
        let rounds = [(); ROUNDS].map(|()| ways.map(|way| measure(way, workload)));
        let medians = [0, 1, 2].map(|way| {
            let mut times = rounds.map(|round| round[way]);
            times.sort_unstable();
            times[ROUNDS / 2]
        });
        let ([theirs, ours, unchanged], sent) = (medians.map(|it| it.0), medians.map(|it| it.1));
        println!(
            "{:26} {theirs:>10.1?} {ours:>10.1?} {unchanged:>10.1?}   {sent:?}",
            workload.name
        );
    }
}
