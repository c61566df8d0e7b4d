//! Free play: a run without an end, in which a person makes the requests and the faults.
//!
//! It is a mode of a session, so its scenarios still end in runs and sweeps. The run is made 1,000 events ahead of the
//! cursor, and forgets old marks. Use `mark_of`, not an index into `marks`.

use serde_json::Value as Json;

use orrery_run::spec::Case;
use orrery_sim::{NodeId, SimTime};

/// A century. Unlike the largest time, it leaves room to add a timeout.
const NEVER: SimTime = SimTime::from_nanos(100 * 365 * 86_400 * 1_000_000_000);

/// What a scenario offers in free play.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FreePlay {
    /// The requests to choose from.
    pub requests: Vec<Request>,
    /// The requests [about](Request::about) a node, such as its removal. They are written for `n1`.
    pub node_requests: Vec<Request>,
    /// A sentence that says which nodes the protocol needs. Without it, only a waiting client shows a lack of progress.
    pub needs: Option<String>,
    /// The model for which the history must be linearizable. A run without requests could not pass that check.
    pub linearizable: Option<String>,
}

/// An operation that a person can let a client invoke.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Request {
    /// Its name in a menu: `write x=3`.
    pub label: String,
    /// The operation, as a scenario writes it.
    pub operation: Json,
}

impl Request {
    /// A request with this label.
    pub fn new(label: impl Into<String>, operation: Json) -> Self {
        Self { label: label.into(), operation }
    }

    /// The request with `node` in place of each text `n1` in its operation.
    #[must_use]
    pub fn about(&self, node: NodeId) -> Self {
        let text = self.operation.to_string().replace("\"n1\"", &format!("\"{node}\""));
        let operation = serde_json::from_str(&text);
        Self::new(&self.label, operation.unwrap_or_else(|_| self.operation.clone()))
    }

    /// The request with `number` in place of each `{n}` in its texts.
    #[must_use]
    pub fn numbered(&self, number: usize) -> Self {
        let fill = |text: &str| text.replace("{n}", &number.to_string());
        // In JSON, `{n}` can only be a part of a text.
        let operation = serde_json::from_str(&fill(&self.operation.to_string()));
        Self::new(fill(&self.label), operation.unwrap_or_else(|_| self.operation.clone()))
    }
}

/// The case without its end, and without the goals, which only an end can judge.
pub(crate) fn endless(case: &Case) -> Case {
    let mut case = Case { stop_at: NEVER, event_budget: u64::MAX, ..case.clone() };
    case.checks.goals.clear();
    case.checks.at_once = case.checks.linearizable.is_some();
    case
}
