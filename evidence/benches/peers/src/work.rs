//! The numbers of `evidence/measure/src/workloads`, and the measurement. Times are in nanoseconds.

use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

use rustix::time::{ClockId, clock_gettime};
use serde::{Deserialize, Serialize};

use crate::Result;

pub const SEED: u64 = 1;
pub const MS: u64 = 1_000_000;
/// The time between two heartbeats of a node in `echo`.
pub const PERIOD: u64 = 50 * MS;
/// How long it waits for one.
pub const PATIENCE: Range<u64> = 150 * MS..300 * MS;

pub const REQUEST: u64 = 0;
pub const RESPONSE: u64 = 1;
pub const BEAT: u64 = 7;

#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Workload {
    Ring,
    Flood,
    Echo,
}

impl Workload {
    pub const fn nodes(self) -> usize {
        match self {
            Self::Ring => 5,
            Self::Flood => 50,
            Self::Echo => 100,
        }
    }

    pub const fn latency(self) -> Range<u64> {
        match self {
            Self::Ring | Self::Echo => MS..10 * MS,
            Self::Flood => MS..100 * MS,
        }
    }

    pub fn others(self, me: usize) -> impl Iterator<Item = usize> {
        (0..self.nodes()).filter(move |other| *other != me)
    }
}

pub const fn next_in_ring(me: usize) -> usize {
    (me + 1) % Workload::Ring.nodes()
}

pub const fn first_beat(me: usize) -> u64 {
    MS + me as u64 * MS % PERIOD
}

pub const fn nanos(count: u64) -> Duration {
    Duration::from_nanos(count)
}

/// The random choices of a node, which cost the same on every engine: SplitMix64 (Steele, Lea and Flood 2014).
#[derive(Serialize, Deserialize)]
pub struct Choice(u64);

impl Choice {
    const STEP: u64 = 0x9E37_79B9_7F4A_7C15;

    pub const fn new(me: usize) -> Self {
        let state = SEED.wrapping_mul(Self::STEP) ^ (me as u64).wrapping_mul(0xD1B5_4A32_D192_ED03);
        Self(state.wrapping_add(Self::STEP))
    }

    pub const fn within(&mut self, range: Range<u64>) -> u64 {
        self.0 = self.0.wrapping_add(Self::STEP);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
        scaled(mixed ^ (mixed >> 31), range)
    }

    /// The node that `me` asks in `flood`.
    pub const fn other(&mut self, me: usize) -> usize {
        let other = self.within(0..Workload::Flood.nodes() as u64 - 1) as usize;
        if me <= other { other + 1 } else { other }
    }
}

pub const fn scaled(bits: u64, range: Range<u64>) -> u64 {
    range.start + ((bits as u128 * (range.end - range.start) as u128) >> 64) as u64
}

static DELIVERED: AtomicU64 = AtomicU64::new(0);

/// All engines run on one thread, so this needs no atomic addition.
pub fn count_delivery() {
    DELIVERED.store(DELIVERED.load(Relaxed) + 1, Relaxed);
}

/// Calls `step` until so many messages are delivered. Prints the result with the fields of `cargo measure speed`.
pub fn measure(messages: u64, mut step: impl FnMut() -> Result) -> Result {
    let spent = || Duration::try_from(clock_gettime(ClockId::ProcessCPUTime));
    let start = spent()?;
    while DELIVERED.load(Relaxed) < messages {
        step()?;
    }
    let (seconds, delivered) = ((spent()? - start).as_secs_f64(), DELIVERED.load(Relaxed));
    println!("{{\"messages_delivered\":{delivered},\"cpu_seconds\":{seconds}}}");
    // Dropping the engine would add to the counted instructions.
    std::process::exit(0)
}
