//! Distributed machine learning: two ways to combine what many nodes have learned.

mod all_reduce;
mod average;
mod learner;
mod regression;

use orrery_sim::Duration;

pub use all_reduce::AllReduce;
pub use average::FederatedAveraging;

/// A message that is unanswered after this time is sent again.
const RETRY: Duration = Duration::from_millis(500);
