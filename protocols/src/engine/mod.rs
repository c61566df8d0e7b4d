//! Small models whose results are known exactly. They test the engine's draws, links and clocks, and teach the basics
//! of all protocols.
//!
//! - [`queue`]: jobs that wait for servers, and Little's law.
//! - [`at_least_once`]: a sender that repeats messages until they are acknowledged.
//! - [`quorum_wait`]: how long the *k*-th of *n* answers takes.
//! - [`retry_layers`]: services that retry each other, and how their retries multiply.
//! - [`commit_wait`]: timestamps from inexact clocks.
//!
#![doc = include_str!("details.md")]

pub mod at_least_once;
pub mod commit_wait;
pub mod queue;
pub mod quorum_wait;
pub mod retry_layers;
mod times;

use times::Shape;
pub use times::Times;

/// `sum / count` in units of 1 / `factor`, rounded down; `None` if there is no mean.
fn mean(sum: u128, count: u64, factor: u64) -> Option<i64> {
    let scaled = sum.checked_mul(u128::from(factor))?;
    i64::try_from(scaled.checked_div(u128::from(count))?).ok()
}
