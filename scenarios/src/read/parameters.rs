//! Reads `parameters`, which the protocol checks.

use serde_json::Value as Json;

use orrery_harness::subject::Subject;

use crate::error::{Problem, Problems};
use crate::suggest::did_you_mean;
use crate::tree::{Entry, Table, Tree, Value};

/// The parameters with all defaults filled in, if they are valid.
pub(super) fn parameters(
    entry: Option<&Entry>,
    nodes: Option<u32>,
    subject: Option<&dyn Subject>,
    problems: &mut Problems,
) -> Json {
    let empty = Json::Object(serde_json::Map::new());
    let json = entry.map_or(empty, |entry| entry.value.to_json());
    if let Some(entry) = entry.filter(|entry| entry.value.as_table().is_none()) {
        let message = format!("`parameters` is {}, not a table", entry.value.kind());
        problems.push(entry.value.problem(message).help("write `parameters = { .. }`"));
        return json;
    }
    let (Some(subject), Some(nodes)) = (subject, nodes) else { return json };
    match subject.complete_parameters(&json, nodes) {
        Ok(complete) => complete,
        Err(message) => {
            let table = entry.and_then(|entry| entry.value.as_table());
            let single = table.map(|table| one_by_one(table, subject, nodes)).unwrap_or_default();
            if single.is_empty() {
                problems.push(match entry {
                    Some(entry) => explained(Problem::at(&entry.key_place, ""), &message),
                    None => explained(Problem::nowhere(""), &message),
                });
            }
            for problem in single {
                problems.push(problem);
            }
            json
        }
    }
}

/// The names of the parameters that a protocol has.
pub(crate) fn parameter_names(subject: &dyn Subject) -> Vec<String> {
    let schema = subject.parameters_schema();
    let properties = schema.get("properties").and_then(Json::as_object);
    properties.map(|properties| properties.keys().cloned().collect()).unwrap_or_default()
}

/// Checks each parameter alone, so that all errors are reported and each points at its own key.
fn one_by_one(table: &Table, subject: &dyn Subject, nodes: u32) -> Vec<Problem> {
    let names = parameter_names(subject);
    let mut found = Vec::new();
    for entry in &table.0 {
        if !names.is_empty() && !names.contains(&entry.key) {
            let message = format!("`{}` has no parameter `{}`", subject.name(), entry.key);
            let hint = did_you_mean(&entry.key, &names, "parameters");
            found.push(Problem::at(&entry.key_place, message).help(hint));
            continue;
        }
        let alone =
            Json::Object([(entry.key.clone(), entry.value.to_json())].into_iter().collect());
        if let Err(message) = subject.complete_parameters(&alone, nodes) {
            found.push(explained(culprit(&entry.value, &message).problem(""), &message));
        }
    }
    found
}

/// The part of a parameter that a message is about. In a list of named tables, this is the first table whose name the
/// message quotes, or the value of its first quoted key.
fn culprit<'t>(parameter: &'t Tree, message: &str) -> &'t Tree {
    let Value::List(items) = &parameter.value else { return parameter };
    let wrong = message.split_once(": ").map_or(message, |(wrong, _)| wrong);
    let quoted = || wrong.split('`').skip(1).step_by(2);
    let value = |item: &'t Tree, key: &str| Some(&item.as_table()?.get(key)?.value);
    let named =
        |name| items.iter().find(|item| value(item, "name").and_then(Tree::as_text) == Some(name));
    let Some(item) = quoted().find_map(named) else { return parameter };
    quoted().find_map(|words| value(item, words.split(' ').next()?)).unwrap_or(item)
}

/// Fills in `problem` from a message of the form `what is wrong: how to correct it`.
fn explained(problem: Problem, message: &str) -> Problem {
    match message.split_once(": ") {
        Some((wrong, right)) => Problem { message: wrong.into(), ..problem.help(right) },
        None => Problem { message: message.into(), ..problem },
    }
}
