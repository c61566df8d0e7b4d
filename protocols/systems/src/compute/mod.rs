//! Distributed computation on workers that are slow, crash or return wrong results.

mod mapreduce;
mod queue;
mod vote;

use orrery_sim::NodeId;

pub use mapreduce::MapReduce;
pub use queue::WorkQueue;
pub use vote::Voting;

/// The node that hands out the work.
const COORDINATOR: NodeId = NodeId(1);
