//! The workloads that measure the engine's speed. Each has a counterpart written by hand without nodes, links or
//! digest. `cargo measure speed` runs them.

mod choice;
mod echo;
mod engine;
mod flood;
mod floor;
mod idle;
mod ring;

use orrery_sim::{Digest, Duration, DurationRange};

/// A request in [`Workload::Flood`], which a node sends on its own.
const REQUEST: u64 = 0;
/// The answer to a request.
const REPLY: u64 = 1;

/// Workloads that stress one part of the engine each.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Workload {
    /// A token travels around a ring of five nodes. At most one event is pending. This measures the cost of the engine
    /// itself.
    Ring,
    /// Each of fifty nodes sends a request to a random other one every millisecond and gets an answer. About 5 000
    /// messages are in flight. This measures the cost of the queue.
    Flood,
    /// Each of a hundred nodes sends a heartbeat to all others every 50 ms, and re-arms its election timer whenever one
    /// arrives. This measures the cost of timers and of 9 900 links.
    Echo,
}

/// The result of running a workload.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Work {
    /// The number of messages delivered to nodes.
    pub deliveries: u64,
    /// The number of delivered messages and fired timers.
    pub events: u64,
    /// The simulated time.
    pub simulated: Duration,
    /// The digest of the run; `None` for the versions without an engine.
    pub digest: Option<Digest>,
}

/// A run that is ready to be measured. Its argument is the number of messages to deliver.
pub type Prepared = Box<dyn FnOnce(u64) -> Work>;

impl Workload {
    /// All of them.
    pub const ALL: [Self; 3] = [Self::Ring, Self::Flood, Self::Echo];

    /// Its name in commands and tables.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Ring => "ring",
            Self::Flood => "flood",
            Self::Echo => "echo",
        }
    }

    /// The number of nodes.
    pub const fn nodes(self) -> u32 {
        match self {
            Self::Ring => ring::NODES,
            Self::Flood => flood::NODES,
            Self::Echo => echo::NODES,
        }
    }

    /// The range of the uniformly distributed latency.
    pub const fn latency(self) -> DurationRange {
        match self {
            Self::Ring | Self::Echo => millis(1, 10),
            Self::Flood => millis(1, 100),
        }
    }

    /// Prepares the workload as Orrery runs every protocol, with this seed.
    pub fn engine(self, seed: u64) -> Prepared {
        let (nodes, latency) = (self.nodes(), self.latency());
        match self {
            Self::Ring => engine::shared::<ring::Member>(vec![(); nodes as usize], latency, seed),
            Self::Flood => {
                engine::shared::<flood::Asker>(choice::one_each(nodes, seed), latency, seed)
            }
            Self::Echo => {
                engine::shared::<echo::Beater>(choice::one_each(nodes, seed), latency, seed)
            }
        }
    }

    /// Prepares the workload on an engine that is compiled for its nodes alone. Tests of single nodes can do that with
    /// [`World`](orrery_sim::World).
    pub fn typed(self, seed: u64) -> Prepared {
        let (nodes, latency) = (self.nodes(), self.latency());
        match self {
            Self::Ring => engine::typed::<ring::Member>(vec![(); nodes as usize], latency, seed),
            Self::Flood => {
                engine::typed::<flood::Asker>(choice::one_each(nodes, seed), latency, seed)
            }
            Self::Echo => {
                engine::typed::<echo::Beater>(choice::one_each(nodes, seed), latency, seed)
            }
        }
    }

    /// Prepares the same work written by hand: an array of nodes, a heap and one stream of random words.
    pub fn floor(self, seed: u64) -> Prepared {
        floor::prepare(self, seed)
    }
}

/// Prepares five nodes that send messages and `nodes - 5` that do not, on the engine. This measures the cost of idle
/// nodes.
pub fn idle(nodes: u32, seed: u64) -> Prepared {
    let configs = choice::one_each(nodes, seed);
    engine::shared::<idle::Talker>(configs, Workload::Echo.latency(), seed)
}

/// The range from `min` up to but not including `max`, in milliseconds.
const fn millis(min: u64, max: u64) -> DurationRange {
    DurationRange::new(Duration::from_millis(min), Duration::from_millis(max))
}
