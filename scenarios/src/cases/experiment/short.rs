//! The keys that have the names of the command line's options, such as `loss` for `link.loss`.

use orrery_harness::Subject;
use orrery_sim::Duration;
use serde_json::json;

use super::FaultKind;
use super::base::{add_clients, starts_from_base};
use crate::document::error::Problems;
use crate::document::tree::{Tree, Value};
use crate::support::usual::synonym;

pub(crate) use crate::format::short_keys::{KEYS, path_of};

/// Moves the short keys of a file to their paths.
pub(crate) fn expand(document: &mut Tree, problems: &mut Problems) {
    for (key, path) in KEYS {
        let is_full = |tree: &Tree| matches!(tree.value, Value::Table(_) | Value::List(_));
        if key == "clients" && document.at(key).is_some_and(is_full) {
            continue;
        }
        let Some(value) = take_setting(document, key) else { continue };
        if document.at(path).is_some() {
            let message = format!("`{key}` and `{path}` set the same value");
            problems.push(value.problem(message).help("leave one of them out"));
        }
        document.set(path, value);
    }
}

/// Removes the value of a short key. Of a list such as `loss = ["30%", "90%@6s..7s"]`, it takes the first value without a
/// time, and the others stay as faults.
fn take_setting(document: &mut Tree, key: &str) -> Option<Tree> {
    let is_fault =
        |tree: &Tree| tree.as_text().is_some_and(|text| FaultKind::of_links(key, text).is_some());
    let mut values = document.items(key).to_vec();
    if !values.iter().any(is_fault) {
        return document.remove(key);
    }
    let setting = values.remove(values.iter().position(|value| !is_fault(value))?);
    document.set(key, Tree::new(setting.place.clone(), Value::List(values)));
    Some(setting)
}

/// Copies the value of a key such as `network` to the key that it means. The reader refuses the first, and reports the errors
/// in the second at the same time.
pub(super) fn copy_misnamed(document: &mut Tree) {
    const TABLES: [&str; 4] = ["link", "clients", "parameters", "check"];
    const VALUES: [&str; 8] =
        ["nodes", "stop_at", "latency", "loss", "partition", "crash", "restart", "clock"];
    let mut copies = vec![];
    for entry in document.as_table().iter().flat_map(|table| &table.0) {
        let known: &[&str] = match entry.value.value {
            Value::Table(_) => &TABLES,
            Value::List(_) => continue,
            _ if VALUES.contains(&entry.key.as_str()) => continue,
            _ => &VALUES,
        };
        let path = synonym(&entry.key, known)
            .map(|key| if key == "clients" { key } else { path_of(key).unwrap_or(key) });
        if let Some(path) = path.filter(|path| document.at(path).is_none()) {
            copies.push((path, entry.value.clone()));
        }
    }
    for (path, value) in copies {
        document.set(path, value);
    }
}

/// Applies an override of the short key for `path`.
pub(crate) fn set(document: &mut Tree, path: &str, value: Tree, subject: Option<&Subject>) {
    if path == "clients.count" && document.at("clients").is_none() && !starts_from_base(document) {
        return add_clients(document, value, subject);
    }
    if path == "link.latency" {
        document.remove("geography");
    }
    if let ("stop_at", Some(end)) = (path, value.as_duration()) {
        // A workload of Maelstrom ends with its final reads, which follow its time limit.
        if document.at("parameters.workload").is_some() && document.at("knobs.time_limit").is_some()
        {
            let seconds = end.as_nanos().div_ceil(1_000_000_000);
            return document.set("knobs.time_limit", value.made(&json!(seconds)));
        }
        fit_swarm(document, end);
    }
    document.set(path, value);
}

/// Gives a swarm its default times, if its own do not fit into a run with this end.
pub(super) fn fit_swarm(document: &mut Tree, end: Duration) {
    if document.at("swarm.until").and_then(Tree::as_duration).is_some_and(|until| until >= end) {
        document.remove("swarm.from");
        document.remove("swarm.until");
    }
}

/// Adds a fault to those of its kind.
pub(crate) fn add_fault(document: &mut Tree, kind: FaultKind, fault: Tree) {
    let mut all = document.items(kind.word()).to_vec();
    let place = fault.place.clone();
    all.push(fault);
    document.set(kind.word(), Tree::new(place, Value::List(all)));
}

/// Lets `restart = "leader"` in a plan mean the node of the last `crash = "leader"`, because a node that is down has no role.
pub(super) fn restart_crashed_roles(document: &mut Tree) {
    let Some(Value::List(items)) = document.at_mut("plan").map(|tree| &mut tree.value) else {
        return;
    };
    for index in 0..items.len() {
        let (earlier, [item, ..]) = items.split_at_mut(index) else { continue };
        let role = item.at("restart").and_then(Tree::as_text);
        let Some(role) = role.filter(|it| it.chars().all(char::is_alphabetic)) else { continue };
        let is_its_crash = |it: &&mut Tree| it.at("crash").and_then(Tree::as_text) == Some(role);
        let Some(crash) = earlier.iter_mut().rfind(is_its_crash) else { continue };
        if crash.at("name").is_none() {
            crash.set("name", crash.made(&json!(format!("crash_before_{}", index + 1))));
        }
        if let Some(name) = crash.at("name").and_then(Tree::as_text) {
            item.set("restart", item.made(&json!(format!("{name}.node"))));
        }
    }
}
