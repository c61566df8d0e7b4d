//! The key/value labs. See docs/learn/mit-raft-lab.md.
//!
//! Operations are requests of the plan to the node of the clients, which answers at once. Its notes tell when a call into the
//! solution begins and returns, and `calls` makes the history from them. So the plan can also ask for delays and
//! reconfigurations, which no model knows, and all of it shrinks.
//!
//! `safety` checks the history against `model`, and `diagnosis` names what is wrong with it.

mod calls;
mod diagnosis;
mod model;
mod panics;
mod plans;
mod progress;
mod safety;
mod story;

pub(super) use calls::{Invocation, Response};
pub(super) use panics::NoPanic;
pub(super) use plans::scenario;
pub(super) use progress::Progress;
pub(super) use safety::monitors;
pub(super) use story::{has_rejoin, heading, select};

/// The role of the node that runs all clerks, locks and controllers.
pub(super) const CLIENTS: &str = "clients";

/// The gid and the number of servers of each group in a scenario's `config`, from n1 upwards.
pub(super) fn groups(config: &serde_json::Value) -> Vec<(u64, u64)> {
    let listed = config["groups"].as_array().into_iter().flatten();
    listed.filter_map(|group| group["gid"].as_u64().zip(group["servers"].as_u64())).collect()
}
