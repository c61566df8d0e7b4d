//! The methods of a property test for changes of members, and for other administrative requests.

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value as Json;

use orrery_run::protocol::{OperationOf, Testable};
use orrery_sim::Duration;

use super::PropertyTest;

impl<N: Testable> PropertyTest<N> {
    /// Lists administrative requests, such as a change of members, a transfer or a snapshot. Runs and hunts draw them like faults,
    /// with a random node in place of each [`NodeId`](orrery_sim::NodeId), and models never see operations of these variants. The test
    /// passes only if each variant has completed in some run. It gets a client if it has none.
    ///
    /// ```text
    /// .administration([Op::Add(NodeId(1)), Op::Remove(NodeId(1)), Op::Snapshot])
    /// ```
    ///
    /// # Panics
    /// If a request has no form in JSON.
    #[track_caller]
    pub fn administration(mut self, requests: impl IntoIterator<Item = OperationOf<N>>) -> Self {
        let mut administration = self.case.checks.administration.clone();
        for request in requests {
            match serde_json::to_value(&request) {
                Ok(json) => administration.requests.push(with_node_names::<OperationOf<N>>(&json)),
                Err(error) => panic!("`.administration` cannot write {request:?} as JSON: {error}"),
            }
        }
        self.case.checks.administration = administration;
        self.case.clients.count = self.case.clients.count.max(1);
        self
    }

    /// Names the fields in which a node lists the members: one, or two for a joint configuration. Goals are then required only while
    /// a majority of each list is up, and [`converges`](Self::converges) and [`Seen::members`](super::Seen::members) leave out removed nodes.
    pub fn members<'a>(mut self, fields: impl IntoIterator<Item = &'a str>) -> Self {
        let mut administration = self.case.checks.administration.clone();
        administration.members.extend(fields.into_iter().map(String::from));
        self.case.checks.administration = administration;
        self
    }

    /// Requires that these fields are equal at all [members](Self::members) that are up, at some moment `within` this time after
    /// the faults.
    pub fn converges<'a>(
        mut self,
        fields: impl IntoIterator<Item = &'a str>,
        within: Duration,
    ) -> Self {
        let fields = fields.into_iter().map(String::from).collect();
        self.case.checks.add_convergence(fields, Some(within));
        self
    }
}

/// The request as a scenario has it, with `"n1"` for a node. In JSON a node is a number, and only a node can also be read from its name.
fn with_node_names<O: Serialize + DeserializeOwned>(request: &Json) -> Json {
    let mut named = request.clone();
    for (pointer, number) in numbers(request, "") {
        let mut trial = named.clone();
        let Some(place) = trial.pointer_mut(&pointer) else { continue };
        *place = format!("n{number}").into();
        let read = O::deserialize(&trial).and_then(serde_json::to_value);
        if read.is_ok_and(|read| read == *request) {
            named = trial;
        }
    }
    named
}

/// Each whole number in `json` with its JSON pointer. `at` is that of `json` itself.
fn numbers(json: &Json, at: &str) -> Vec<(String, u64)> {
    let parts: Vec<(String, &Json)> = match json {
        Json::Array(items) => (0_usize..).map(|index| index.to_string()).zip(items).collect(),
        Json::Object(fields) => fields.iter().map(|(key, part)| (key.clone(), part)).collect(),
        _ => return Vec::from_iter(json.as_u64().map(|number| (at.into(), number))),
    };
    parts.iter().flat_map(|(step, part)| numbers(part, &format!("{at}/{step}"))).collect()
}
