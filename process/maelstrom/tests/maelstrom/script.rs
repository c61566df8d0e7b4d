//! Writes histories by hand.

use std::sync::Arc;

use orrery_maelstrom::{Extent, Finding, Json, Moment, Operation, Outcome, Test, Workload};
use serde_json::json;

pub(crate) const SECOND: u64 = 1_000_000_000;
pub(crate) const WHOLE: Extent = Extent::Whole { healed_at: Some(0) };

/// A history on two nodes. No time passes unless the script waits.
#[derive(Clone)]
pub(crate) struct Script {
    pub(crate) test: Test,
    pub(crate) history: Vec<Operation>,
    time: u64,
}

impl Script {
    pub(crate) fn new(workload: Workload) -> Self {
        Self { test: Test::new(workload, 2), history: Vec::new(), time: 0 }
    }

    pub(crate) fn model(mut self, name: &str) -> Self {
        self.test.consistency_models = vec![name.to_owned()];
        self
    }

    pub(crate) fn wait(mut self, seconds: u64) -> Self {
        self.time += seconds * SECOND;
        self
    }

    pub(crate) fn push(mut self, client: u32, request: Json, outcome: Outcome) -> Self {
        let at = |position| Moment { time: self.time, event: position as u64, position };
        let position = 2 * self.history.len();
        let (invoked, ended) = (at(position), Some(at(position + 1)));
        let node = (client - 1) % self.test.nodes + 1;
        self.history.push(Operation {
            client,
            node: Some(node),
            request: Arc::new(request),
            invoked,
            ended,
            outcome,
        });
        self
    }

    /// Adds an answered operation. The reply gets its type here.
    pub(crate) fn ok(self, client: u32, request: Json, mut reply: Json) -> Self {
        reply["type"] = match reply.get("code") {
            Some(_) => json!("error"),
            None => json!(format!("{}_ok", request["type"].as_str().unwrap())),
        };
        self.push(client, request, Outcome::Ok(Arc::new(reply)))
    }

    pub(crate) fn done(self, client: u32, request: Json) -> Self {
        self.ok(client, request, json!({}))
    }

    /// Makes the last two operations concurrent.
    pub(crate) fn overlap(mut self) -> Self {
        let [first, second] = self.history.last_chunk_mut().unwrap();
        std::mem::swap(first.ended.as_mut().unwrap(), &mut second.invoked);
        self
    }

    /// Returns `holds`, `unknown` or the violated rule.
    pub(crate) fn verdict(&self, extent: Extent) -> String {
        match self.test.judge(&self.history, extent) {
            Finding::Holds => "holds".to_owned(),
            Finding::Unknown(_) => "unknown".to_owned(),
            Finding::Violated(violation) => violation.rule,
        }
    }

    /// Returns the strict verdict on the whole run, and Maelstrom's.
    pub(crate) fn whole(self) -> [String; 2] {
        self.both(WHOLE)
    }

    pub(crate) fn prefix(self) -> [String; 2] {
        self.both(Extent::Prefix)
    }

    fn both(mut self, extent: Extent) -> [String; 2] {
        let strict = self.verdict(extent);
        self.test.as_maelstrom = true;
        [strict, self.verdict(extent)]
    }

    /// Returns the facts of the violation, and then the lines of its picture.
    pub(crate) fn explanation(&self) -> Vec<String> {
        let Finding::Violated(violation) = self.test.judge(&self.history, WHOLE) else {
            panic!("no violation")
        };
        let picture = violation.picture.unwrap_or_default();
        violation.facts.into_iter().chain(picture.lines().map(str::to_owned)).collect()
    }
}

/// Returns a seeded `below`.
pub(crate) fn random(mut state: u64) -> impl FnMut(u64) -> u64 {
    move |limit| {
        state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (state >> 33) % limit
    }
}
