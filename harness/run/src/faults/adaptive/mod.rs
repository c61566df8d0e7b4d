//! Adaptive swarms: random faults that follow the nodes' timeouts, and meet their requests.
//!
//! An outage of 500 ms tests nothing of a lease of 15 s. So a pilot run first observes the nodes. Each seed then draws a
//! time scale that suits their timeouts, and the swarm aims [some faults](super::swarm) at the requests that the pilot
//! has seen. For that lease, with a heartbeat each second:
//!
//! | longest outage | faults occur for | rough share of the runs |
//! |---|---|---|
//! | 500 ms, as without adaptation | 5 s | a fifth |
//! | 3 s, which outlasts the heartbeat | 16 s | a quarter |
//! | 12 s | 1 min | a tenth |
//! | 50 s, which outlasts the lease | 4 min | a third |
//! | 200 s and more, for timeouts that no timer shows | 17 min and more | the rest |
//!
//! A stated time limit of a goal does not grow: `runner/repetition.rs` says how it is checked.
//!
//! The pilot has no seed of its own, so a run is still a function of its case.
//!
//! The pilot always has seed 0, so a run stays a function of its case, and sweeps, hunts and shrinking need not know of the pilot.
//! Built-in scenarios and assignments keep the lengths that they state.

pub(crate) mod scales;

use std::sync::Arc;

use orrery_sim::Duration;

use crate::protocol::pilot::Pilot;
use crate::spec::settings::Stated;

/// The time limits that the goals of an adaptive run get.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Limits {
    /// They grow with the outages, as the clients' pauses do. Such a run cannot show that a stated limit holds, unless its
    /// goals are reached within that.
    Grown,
    /// The goals that follow the faults have their stated limits, and the clients are quick enough for those.
    Stated,
    /// The faults keep the length that they have without adaptation, so all limits are as stated.
    OfOwnScale,
}

/// A timeout of the nodes that no pause or partition of a swarm can outlast.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LongTimeout {
    /// Its length.
    pub timeout: Duration,
    /// Whether a node has set a timer of this length. Otherwise it has acted after so long without messages.
    pub is_timer: bool,
    /// The longest pause or partition.
    pub outage: Duration,
    /// The longest outage that would suit it.
    pub suitable: Duration,
}

/// What the swarm and the runner must know of an adaptive run.
pub struct Adaptation {
    /// What a run without faults has shown of the nodes' timers.
    pub pilot: Arc<Pilot>,
    /// The times that the user has stated, which stay as they are.
    pub stated: Stated,
    /// The run ends so long after its faults have ended and its goals are reached, if no check needs the rest of its time.
    pub time_after_goals: Option<Duration>,
}

impl Adaptation {
    /// Whether the longest timeout of the nodes is no timer of its own, but passes in many ticks.
    pub fn counts_ticks(&self) -> bool {
        self.pilot.timeouts().last().is_some_and(|timeout| !timeout.is_timer)
    }
}
