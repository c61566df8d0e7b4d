//! Reads `parameters`, which the protocol checks.

use serde_json::Value as Json;

use orrery_harness::Subject;

use super::fields::{MOVE_UP, explained};
use crate::document::error::{Problem, Problems};
use crate::document::rejection::Rejection;
use crate::document::tree::{Entry, Table, Tree, Value};
use crate::format::short_keys::{Kind as FaultKind, path_of};

/// The parameters with all defaults filled in, if they are valid.
pub(super) fn parameters(
    entry: Option<&Entry>,
    nodes: Option<(u32, &Tree)>,
    subject: Option<&Subject>,
    problems: &mut Problems,
) -> Json {
    let empty = Json::Object(serde_json::Map::new());
    let json = entry.map_or(empty, |entry| entry.value.to_json());
    if let Some(entry) = entry.filter(|entry| entry.value.as_table().is_none()) {
        let message = format!("`parameters` is {}, not a table", entry.value.kind());
        problems.push(entry.value.problem(message).help("write `parameters = { .. }`"));
        return json;
    }
    let (Some(subject), Some((nodes, written))) = (subject, nodes) else { return json };
    match subject.complete_parameters(&with_lists(&json, subject), nodes) {
        Ok(complete) => complete,
        Err(message) => {
            let table = entry.and_then(|entry| entry.value.as_table());
            let single = table.map(|table| one_by_one(table, subject, nodes)).unwrap_or_default();
            if single.is_empty() {
                let rejection = Rejection::of(&message);
                problems.push(rejection.problem(|wrong| match entry {
                    _ if rejection.is_of_nodes() => written.problem(wrong),
                    Some(entry) => Problem::at(&entry.key_place, wrong),
                    None => Problem::nowhere(wrong),
                }));
            }
            for problem in single {
                problems.push(problem);
            }
            json
        }
    }
}

/// The stated parameters, with a list in place of each text such as `n1` or `[n1,n3]` where the protocol's default is a list.
/// A shell makes the quotes of `["n1", "n3"]` hard to type.
fn with_lists(stated: &Json, subject: &Subject) -> Json {
    let no_parameters = Json::Object(serde_json::Map::new());
    let defaults = subject.definition().with(&no_parameters).and_then(|it| it.parameters());
    let defaults = defaults.unwrap_or_default();
    let mut parameters = stated.clone();
    for (key, value) in parameters.as_object_mut().into_iter().flatten() {
        if defaults[key].is_array()
            && let Some(text) = value.as_str()
        {
            let items = text.trim_matches(['[', ']']).split(',').map(str::trim);
            let item = |word: &str| word.parse::<u64>().map_or_else(|_| word.into(), Json::from);
            *value = items.map(item).collect();
        }
    }
    parameters
}

/// The words that a parameter can be, if it is an enum. `parameter` is a property of `schema`.
pub(crate) fn parameter_variants(parameter: &Json, schema: &Json) -> Vec<Json> {
    let named = parameter["$ref"].as_str().and_then(|path| schema.pointer(path.strip_prefix('#')?));
    let kind = named.unwrap_or(parameter);
    let list = |key: &str| kind[key].as_array().into_iter().flatten();
    let parts = list("oneOf").chain(list("anyOf"));
    let nested = parts.flat_map(|part| parameter_variants(part, schema));
    list("enum").chain(kind.get("const")).cloned().chain(nested).collect()
}

/// The errors that single parameters cause, each at its own key. A parameter causes an error if the table has that error,
/// the parameter alone has it too, and the defaults do not.
fn one_by_one(table: &Table, subject: &Subject, nodes: u32) -> Vec<Problem> {
    let names = subject.parameter_names();
    let (mut left, unknown): (Vec<&Entry>, Vec<&Entry>) =
        table.0.iter().partition(|entry| names.is_empty() || names.contains(&entry.key));
    let unknown = unknown.into_iter().map(|entry| {
        let message = format!("`{}` has no parameter `{}`", subject.name(), entry.key);
        let problem = Problem::at(&entry.key_place, message);
        if is_of_scenario(&entry.key) && !entry.key_place.is_argument() {
            problem.help(MOVE_UP)
        } else {
            problem.suggest(&entry.key, names, "parameters")
        }
    });
    let mut found: Vec<Problem> = unknown.collect();
    let error = |entries: &[&Entry]| {
        let pairs = entries.iter().map(|entry| (entry.key.clone(), entry.value.to_json()));
        subject.complete_parameters(&with_lists(&pairs.collect(), subject), nodes).err()
    };
    let of_defaults = error(&[]);
    while let Some(message) = error(&left).filter(|message| Some(message) != of_defaults.as_ref())
        && let Some(place) = left.iter().position(|one| error(&[*one]).as_ref() == Some(&message))
    {
        found.push(explained(culprit(&left.remove(place).value, &message), &message));
    }
    found
}

/// Whether it is one of the keys that people add at the end of a short file.
fn is_of_scenario(key: &str) -> bool {
    ["nodes", "seed"].contains(&key)
        || FaultKind::OF_NODES.map(FaultKind::word).contains(&key)
        || path_of(key).is_some()
}

/// The part of a parameter that a message is about. In a list of named tables, this is the first table whose name the
/// message quotes, or the value of its first quoted key.
fn culprit<'t>(parameter: &'t Tree, message: &str) -> &'t Tree {
    let Value::List(items) = &parameter.value else { return parameter };
    let rejection = Rejection::of(message);
    let value = |item: &'t Tree, key: &str| Some(&item.as_table()?.get(key)?.value);
    let named =
        |name| items.iter().find(|item| value(item, "name").and_then(Tree::as_text) == Some(name));
    let Some(item) = rejection.names().find_map(named) else { return parameter };
    rejection.names().find_map(|words| value(item, words.split(' ').next()?)).unwrap_or(item)
}
