//! Fills in what a file without `format` leaves out.

use std::sync::Arc;

use orrery_harness::Subject;
use orrery_sim::Duration;
use orrery_sim::base::Base;
use orrery_sim::ledger::Family;
use serde_json::json;

use super::{FaultKind, RANDOM_FAULTS, short};
use crate::catalogue::Catalogue;
use crate::error::{Place, Problems, Source};
use crate::read::boolean;
use crate::scenario::plain;
use crate::tree::{Tree, Value, parse_document};

/// The setting of a protocol without a base.
const PLAIN: &str = r#"
nodes = 3
stop_at = "10s"
link = { latency = { uniform = "8ms..14ms" } }
"#;
/// Every base has time to recover from a fault at this time. A later fault makes the run as much longer.
const LAST_FAULT: Duration = Duration::from_secs(6);
/// The keys that a file takes from its base.
const INHERITED: [&str; 9] =
    ["nodes", "stop_at", "parameters", "link", "disk", "clients", "swarm", "liveness", "check"];

/// A file with `format` says everything itself, so its run never depends on a base.
pub(crate) fn starts_from_base(document: &Tree) -> bool {
    document.at("format").is_none()
}

pub(super) fn base_of(subject: Option<&dyn Subject>) -> Option<&'static Base> {
    subject?.definition()?.base()
}

/// Adds each key of the base that `document` lacks, also inside its tables.
pub(super) fn inherit(
    document: &mut Tree,
    subject: Option<&dyn Subject>,
    last_fault: Duration,
    problems: &mut Problems,
) {
    let is_random = document.at(RANDOM_FAULTS).and_then(|it| boolean(it, problems)) == Some(true);
    if starts_from_base(document) {
        if let Some(check) = document.at("check").filter(|it| it.as_table().is_none()) {
            let help = "remove it: all checks of the protocol are on";
            problems.push(check.problem("`check` is a table of further checks").help(help));
            document.remove("check");
        }
        let random = if is_random { subject.and_then(|it| random(document, it)) } else { None };
        let mut base = random.unwrap_or_else(|| usual(subject));
        leave_out_conflicts(&mut base, document, subject);
        match document.at("stop_at").and_then(Tree::as_duration) {
            Some(end) => short::fit_swarm(&mut base, end),
            None => extend(&mut base, last_fault),
        }
        merge(document, &base);
        check_history(document, subject);
    }
    if is_random && document.at("swarm").is_none() {
        let swarm = json!({ "crashes": 6, "partitions": 4, "loss": "10%", "duplicate": "10%" });
        document.set("swarm", document.made(&swarm));
    }
}

/// Gives a file without clients `count` of the base's clients, and checks their history.
pub(super) fn add_clients(document: &mut Tree, count: Tree, subject: Option<&dyn Subject>) {
    let mut base = usual(subject);
    leave_out_conflicts(&mut base, &plain(document), subject);
    if let Some(clients) = base.remove("clients") {
        document.set("clients", clients);
    }
    document.set("clients.count", count);
    check_history(document, subject);
}

/// The document of the protocol's base.
pub(super) fn usual(subject: Option<&dyn Subject>) -> Tree {
    parse("the protocol's base", base_of(subject).map_or(PLAIN, |base| base.scenario))
}

/// The document of the built-in scenario with the protocol's random faults.
pub(super) fn chaos(subject: &dyn Subject) -> Option<Tree> {
    let catalogue = Catalogue::builtin();
    let scenario = catalogue.get(catalogue.chaos_of_protocol(subject.name())?)?;
    Some(plain(&parse(scenario.name(), scenario.text())))
}

fn parse(name: &str, text: &str) -> Tree {
    let source = Source::OtherFile(Arc::new((name.into(), text.into())));
    parse_document(text, &|span| Place { source: source.clone(), span }, &mut Problems::default())
}

/// The setting for random faults, without what the keys of `document` make false.
fn random(document: &Tree, subject: &dyn Subject) -> Option<Tree> {
    base_of(Some(subject))?;
    let mut base = chaos(subject)?;
    let mut keys = INHERITED.into_iter().chain(FaultKind::all().map(FaultKind::word));
    let is_changed = keys.any(|key| key != "nodes" && document.at(key).is_some())
        || ["plan", "links", "geography", "topology", "clocks"]
            .iter()
            .any(|key| document.at(key).is_some());
    // The deadlines of its goals fit only its own links, clients and timeouts.
    if is_changed {
        base.remove("check.goals");
    }
    if let Some(nodes) = document.at("nodes").and_then(Tree::as_count) {
        base.remove("swarm.nodes");
        let parameters = base.at("parameters").map_or_else(|| json!({}), Tree::to_json);
        if subject.complete_parameters(&parameters, nodes).is_err() {
            base.remove("parameters");
            base.remove("check.goals");
        }
    }
    // The user has named neither these probes nor these faults. One node, for example, has no link to cut.
    if is_changed || document.at("nodes").is_some() {
        base.remove("check.sometimes");
        base.set("check.harmless", base.made(&json!(Family::ALL.map(Family::name)[..])));
    }
    // `check_history` adds it if there are requests.
    base.remove("check.history");
    Some(base)
}

/// Removes the keys of `base` that the file replaces by other keys.
fn leave_out_conflicts(base: &mut Tree, document: &Tree, subject: Option<&dyn Subject>) {
    for (own, replaced) in [("geography", "link.latency"), ("clients.rate", "clients.think")] {
        if document.at(own).is_some() {
            base.remove(replaced);
        }
    }
    if (has_requests(document) || document.at("play").is_some())
        && document.at("clients.mix").is_none()
    {
        for key in ["clients.mix", "clients.keys", "clients.think", "clients.until"] {
            base.remove(key);
        }
    }
    if base.at("clients.keys").and_then(Tree::as_text) == Some("$nodes") {
        let nodes = document.at("nodes").or(base.at("nodes")).and_then(Tree::as_count);
        base.set("clients.keys", base.made(&json!(nodes.unwrap_or(0).max(2))));
    }
    // Parts and groups determine the number of nodes.
    let definition = subject.and_then(Subject::definition);
    if definition.is_some_and(|it| !it.part_statistics().is_empty() || !it.groups().is_empty()) {
        base.remove("nodes");
    }
}

fn has_requests(document: &Tree) -> bool {
    document.items("plan").iter().any(|item| item.at("request").is_some())
}

fn extend(base: &mut Tree, last_fault: Duration) {
    let more = last_fault.as_nanos().saturating_sub(LAST_FAULT.as_nanos());
    for key in ["stop_at", "clients.until"] {
        if let Some(time) = base.at(key).and_then(Tree::as_duration) {
            let later = Duration::from_nanos(time.as_nanos().saturating_add(more));
            base.set(key, base.made(&json!(later.to_string())));
        }
    }
}

fn merge(document: &mut Tree, base: &Tree) {
    for key in INHERITED {
        let Some(usual) = base.at(key) else { continue };
        match (document.at_mut(key).map(|own| &mut own.value), usual.as_table()) {
            (None, _) => document.set(key, usual.clone()),
            (Some(Value::Table(own)), Some(usual)) => {
                for entry in &usual.0 {
                    if own.get(&entry.key).is_none() {
                        own.0.push(entry.clone());
                    }
                }
            }
            (Some(_), _) => {}
        }
    }
}

/// Adds the check of the history, if clients make requests.
fn check_history(document: &mut Tree, subject: Option<&dyn Subject>) {
    let has_workload = document.at("clients.mix").is_some()
        && document.at("clients.count").and_then(Tree::as_count) != Some(0);
    if let Some(model) = base_of(subject).and_then(|base| base.history)
        && (has_workload || has_requests(document))
        && document.at("check.history").is_none()
    {
        document.set("check.history.linearizable", document.made(&json!(model)));
    }
}
