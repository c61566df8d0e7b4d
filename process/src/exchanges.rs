//! The requests of a run, with the replies that its nodes gave.

use std::collections::BTreeMap;

use orrery_harness::Subject;
use orrery_run::runner::Runner;
use orrery_run::spec::{Case, CaseError, RunOptions};
use orrery_sim::client::HistoryKind;
use serde_json::Value as Json;

use crate::body::{Body, Reply};

/// The body of each request that has succeeded in a run of the protocol `process`, with that of its reply.
///
/// # Errors
/// If the case cannot be run.
pub fn exchanges(subject: &Subject, case: &Case) -> Result<Vec<(Json, Json)>, CaseError> {
    let definition = subject.definition();
    if definition.node_kind().has_kernel() {
        return Ok(Vec::new());
    }
    let mut runner = Runner::new(definition, case, &RunOptions::default())?;
    while runner.step() {}
    let (mut requests, mut exchanges) = (BTreeMap::new(), Vec::new());
    for entry in runner.world().history() {
        match &entry.what {
            HistoryKind::Invoke(request) => {
                requests.insert(entry.operation, Json::clone(request.get::<Body>().json()));
            }
            HistoryKind::Ok(reply) => {
                let reply = Json::clone(reply.get::<Reply>().0.json());
                exchanges.extend(requests.remove(&entry.operation).map(|request| (request, reply)));
            }
            HistoryKind::Fail | HistoryKind::Info => {}
        }
    }
    Ok(exchanges)
}
