//! Checks the clients' history of a scenario that says nothing about it. `check.history = {}` says that no check is wanted.

use orrery_harness::Subject;
use serde_json::{Value as Json, json};

use crate::cases::experiment::history_of_base;
use crate::document::tree::Tree;
use crate::format::property_test;

/// Adds `check.history` to a complete document whose clients make requests.
pub(super) fn add_usual_check(document: &mut Tree, subject: &Subject) {
    // The reader reports a `check` that is no table.
    let can_add = document.at("check").is_none_or(|check| check.as_table().is_some());
    // A property test has its own checks.
    if can_add
        && lacks_check(document)
        && !has_only_administrators(document, subject)
        && property_test::case_of(subject).is_none()
        && let Some(check) = usual_check(document, subject)
    {
        document.set("check.history", document.made(&check));
    }
}

/// Whether clients make requests, and nothing judges their responses.
pub(super) fn lacks_check(document: &Tree) -> bool {
    let has_requests = document.items("plan").iter().any(|item| item.at("request").is_some());
    let judges = ["check.history", "checker", "parameters.checker", "parameters.workload"];
    (has_workload(document) || has_requests) && judges.iter().all(|key| document.at(key).is_none())
}

/// Whether every request is administrative, such as a change of members. No model of a history judges those.
fn has_only_administrators(document: &Tree, subject: &Subject) -> bool {
    let definition = subject.definition();
    let is_administrative = |operation: &Tree| {
        definition
            .administrative()
            .iter()
            .any(|kind| operation.at(kind).is_some() || operation.as_text() == Some(kind))
    };
    let mut operations = document.items("plan").iter().filter_map(|it| it.at("request.operation"));
    !has_workload(document) && operations.all(is_administrative)
}

fn has_workload(document: &Tree) -> bool {
    document.at("clients.mix").is_some()
        && document.at("clients.count").and_then(Tree::as_count) != Some(0)
}

/// The value of `check.history` that fits the protocol. `None` if only its invariants can judge its responses.
fn usual_check(document: &Tree, subject: &Subject) -> Option<Json> {
    if let Some(model) = subject.definition().models().first() {
        return Some(json!({ "linearizable": model }));
    }
    if let Some(of_base) = history_of_base(subject) {
        return of_base.check;
    }
    // Clients that get and put talk to a store. But the store may promise less than linearizability, as a cache does.
    let operations = document.at("clients.mix")?.as_table()?.keys();
    let has_any =
        |kinds: [&str; 2]| operations.iter().any(|it| kinds.contains(&&*it.to_lowercase()));
    let is_store = has_any(["get", "read"]) && has_any(["put", "write"]);
    is_store.then(|| json!({ "linearizable": "kv", "guessed": true }))
}
