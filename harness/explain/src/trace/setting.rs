//! What the reader must know before a trace.

use orrery_run::protocol::Definition;
use orrery_run::spec::Case;
use orrery_run::text::{clipped, one_line};
use orrery_sim::text::plural;
use serde_json::Value as Json;

/// The most columns of a parameter with its value.
const MAX_WIDTH: usize = 70;

/// The sentences before a trace.
pub(crate) fn setting(nodes: u32, parameters: &[String], is_episode: bool) -> String {
    let nodes = plural(nodes, "node");
    let with = if parameters.is_empty() { "" } else { ", with " };
    let rest =
        if is_episode { " Only these messages arrive; the others are lost or late." } else { "" };
    format!("The run has {nodes}{with}{}.{rest}", parameters.join(", "))
}

/// The parameters of `case` that differ from the defaults, each as `name = value`. Programs see only their `config`.
pub(crate) fn changed_parameters(definition: &dyn Definition, case: &Case) -> Vec<String> {
    // The parameters of a test are the sizes of its groups, which the trace shows anyway.
    if !definition.groups().is_empty() {
        return vec![];
    }
    let Ok(given) = definition.with(&case.parameters) else { return vec![] };
    let values = given.parameters().unwrap_or_default();
    let mut changed = if given.node_kind().is_external() {
        differences("config", &values["config"], &Json::Null)
    } else {
        differences("", &values, &definition.parameters().unwrap_or_default())
    };
    if let Some(new) = case.new_version.as_ref().filter(|new| !new.parameters.is_empty()) {
        changed.extend(differences("new_version", &new.parameters.clone().into(), &Json::Null));
    }
    changed
}

fn differences(path: &str, value: &Json, default: &Json) -> Vec<String> {
    let dot = if path.is_empty() { "" } else { "." };
    match value {
        _ if value == default => vec![],
        Json::Object(fields) if !fields.is_empty() => fields
            .iter()
            .flat_map(|(key, value)| {
                differences(&format!("{path}{dot}{key}"), value, &default[key])
            })
            .collect(),
        _ => vec![one_line(&clipped(&format!("{path} = {value}"), MAX_WIDTH))],
    }
}
