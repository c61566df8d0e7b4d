//! The systems that introductions to distributed systems name. Each has invariants, planted bugs, and a statistic that
//! theory predicts.

#![forbid(unsafe_code)]

pub mod compute;
pub mod learning;
pub mod ledger;
pub mod peers;
pub mod placement;
mod prelude;
pub mod service;
pub mod store;
