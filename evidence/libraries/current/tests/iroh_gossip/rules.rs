//! The rules that a peer checks in the library's output. Each is a property of its own.

use std::collections::BTreeMap;

use serde::Serialize;

pub const EVENTS_ALTERNATE: &str = "a neighbor is up and down in turns";
pub const DELIVERED_ONCE: &str = "a message is delivered once";
pub const ONLY_NEIGHBORS: &str = "a broadcast is sent only to neighbors";
pub const ALL_NEIGHBORS: &str = "a broadcast to neighbors is sent to each";
pub const NEIGHBORS_STAY_CONNECTED: &str = "the connection to a neighbor is kept";

/// The first violation of each rule.
#[derive(Default, Serialize)]
pub struct Broken(BTreeMap<&'static str, String>);

impl Broken {
    pub fn add(&mut self, rule: &'static str, fact: String) {
        self.0.entry(rule).or_insert(fact);
    }

    pub fn check(&self, rule: &str) -> Result<(), String> {
        self.0.get(rule).cloned().map_or(Ok(()), Err)
    }
}
