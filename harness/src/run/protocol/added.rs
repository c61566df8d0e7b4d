//! Reads and writes the [`Added`] parameters of a protocol. One that is not set is not written, so recordings stay as they were.

use std::collections::BTreeMap;

use serde::de::DeserializeOwned;
use serde_json::{Value as Json, json};

use orrery_sim::added::Added;
use orrery_sim::registration::Registration;

/// Removes them from `parameters`.
pub(super) fn take<R: Registration>(parameters: &mut Json) -> Result<Added, String> {
    let mut added = Added::default();
    added.counts = take_all(R::ADDED_COUNTS, "a whole number, such as 2", parameters)?;
    added.nodes = take_all(R::ADDED_NODES, r#"a list of nodes, such as ["n2"]"#, parameters)?;
    Ok(added)
}

fn take_all<T: DeserializeOwned>(
    declared: &[(&'static str, &str)],
    kind: &str,
    parameters: &mut Json,
) -> Result<BTreeMap<&'static str, T>, String> {
    let mut values = BTreeMap::new();
    for (name, _) in declared {
        let value = parameters.as_object_mut().and_then(|all| all.remove(*name));
        if let Some(value) = value.filter(|value| !value.is_null()) {
            let read = serde_json::from_value(value);
            values.insert(*name, read.map_err(|_| format!("`{name}` must be {kind}"))?);
        }
    }
    Ok(values)
}

pub(super) fn add_to(added: &Added, mut parameters: Json) -> Json {
    for (name, count) in &added.counts {
        parameters[name] = json!(count);
    }
    for (name, nodes) in &added.nodes {
        parameters[name] = json!(nodes);
    }
    parameters
}

pub(super) fn add_to_schema<R: Registration>(mut schema: Json) -> Json {
    for (name, about) in R::ADDED_COUNTS {
        schema["properties"][name] = json!({ "description": about, "type": ["integer", "null"], "minimum": 0, "default": null });
    }
    for (name, about) in R::ADDED_NODES {
        schema["properties"][name] = json!({
            "description": about,
            "type": ["array", "null"],
            "items": { "type": "string" },
            "default": null,
        });
    }
    schema
}
