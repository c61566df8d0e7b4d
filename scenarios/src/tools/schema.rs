//! The JSON Schema of scenario files, for editors: `#:schema scenarios/schema.json` in the first line.

use serde_json::{Map, Value as Json, json};

use orrery_harness::{Registry, Subject};
use orrery_run::histories::MODELS;

use crate::cases::experiment::protocol_named;
use crate::format::keys;
use crate::format::keys::declare::{Keys, either, keys, reference, tables};

/// The schema of a scenario file for the protocols of `registry`.
pub fn schema(registry: &Registry) -> Json {
    let declared = registry.all().flat_map(|subject| subject.definition().models());
    let models: Vec<String> = MODELS.into_iter().map(String::from).chain(declared).collect();
    let mut definitions = DEFINITIONS.properties();
    let history = &mut definitions["check"]["properties"]["history"];
    history["properties"]["linearizable"]["enum"] = json!(models);
    let mut cases = Vec::new();
    for subject in registry.all() {
        cases.push(protocol_case(subject, &mut definitions));
    }
    let mut protocols: Vec<&str> = registry.all().map(|subject| subject.name()).collect();
    for usual in ["2pc", "gossip"] {
        if protocol_named(usual).is_some_and(|name| protocols.contains(&name)) {
            protocols.push(usual);
        }
    }
    let mut properties = keys::SCENARIO.properties();
    properties["protocol"]["enum"] = json!(protocols);
    properties["compare"]["items"]["properties"]["protocol"]["enum"] = json!(protocols);
    json!({
        "$schema": "https://json-schema.org/draft/2020-12/schema",
        "title": "Orrery scenario",
        "description": keys::SCENARIO.about,
        "type": "object",
        "additionalProperties": false,
        "anyOf": [{ "required": ["protocol"] }, { "required": ["compare"] }],
        "properties": properties,
        "allOf": cases,
        "$defs": definitions,
    })
}

/// The parameters of one protocol, which hold where a scenario names it.
fn protocol_case(subject: &Subject, definitions: &mut Map<String, Json>) -> Json {
    let mut parameters = subject.definition().parameters_schema();
    let prefix = format!("{}_", subject.name());
    if let Some(object) = parameters.as_object_mut() {
        for key in ["$schema", "title"] {
            object.remove(key);
        }
        if let Some(Json::Object(inner)) = object.remove("$defs") {
            for (name, mut schema) in inner {
                rename_references(&mut schema, &prefix);
                definitions.insert(format!("{prefix}{name}"), schema);
            }
        }
        if let Some(properties) = object.get_mut("properties").and_then(Json::as_object_mut) {
            for property in properties.values_mut() {
                rename_references(property, &prefix);
                let about = property.get("description").cloned();
                *property = json!({ "anyOf": [property.take(), reference("knob")] });
                if let (Some(about), Some(property)) = (about, property.as_object_mut()) {
                    property.insert("description".into(), about);
                }
            }
        }
    }
    json!({
        "if": { "properties": { "protocol": { "const": subject.name() } } },
        "then": { "properties": { "parameters": parameters } },
    })
}

/// Makes references to a protocol's definitions point to where they are put.
fn rename_references(schema: &mut Json, prefix: &str) {
    match schema {
        Json::Object(fields) => {
            for (key, value) in fields {
                match value {
                    Json::String(target) if key == "$ref" => {
                        *target = target.replace("#/$defs/", &format!("#/$defs/{prefix}"));
                    }
                    other => rename_references(other, prefix),
                }
            }
        }
        Json::Array(items) => items.iter_mut().for_each(|item| rename_references(item, prefix)),
        _ => {}
    }
}

tables! {
    DEFINITIONS("") = keys! {
        "knob": json!({ "type": "string", "pattern": "\\$", "description": "A variable or an expression with variables: `$servers`, `$outage * 2`." }),
        "duration": json!({ "type": "string", "description": "A number and its unit: h, min, s, ms, us or ns.", "examples": ["150ms", "1.5s"] }),
        "probability": json!({ "type": ["string", "number"], "description": "From 0 to 1, or a percentage.", "examples": ["5%", 0.05] }),
        "number": json!({ "type": ["string", "number"], "description": "A positive number with at most six places.", "examples": [1.5] }),
        "range": json!({ "type": "string", "description": "A range of durations without its end, or one exact duration.", "examples": ["1s..2s", "1s"] }),
        "flag": json!({ "anyOf": [{ "type": "boolean" }, reference("knob")] }),
        "drift": json!({ "type": "string", "description": "How much faster than true time a clock runs.", "examples": ["200ppm", "-10%", "5ppb"] }),
        "predicate": json!({
            "type": "string",
            "description": "An event, a condition on the world, or both.",
            "examples": ["note Elected #2", "deliver AppendEntries to n3 where term = 2 and len(entries) > 0", "count(role = \"leader\") >= 2"],
        }),
        "node": json!({ "type": "string", "description": "A node: `n1`.", "examples": ["n1"] }),
        "nodes": json!({ "anyOf": [reference("node"), { "type": "array", "items": reference("node") }] }),
        "target": json!({ "type": "string", "description": "A node (`n1`), a role (`leader`), or the node of an item (`crash.node`).", "examples": ["n1", "leader", "crash.node"] }),
        "targets": json!({ "anyOf": [reference("target"), { "type": "array", "items": reference("target") }] }),
        "law": either(keys::LAW.about, &[vec![reference("duration")], keys::LAW.alternatives()].concat()),
        "burst": keys::BURST.schema(),
        "bandwidth": keys::BANDWIDTH.schema(),
        "topology": with_words(&keys::PLAIN_TOPOLOGIES, &keys::TOPOLOGY, None),
        "geography": either("The locations of the nodes, which determine the latencies in place of `link.latency`.", &[keys::CLOUD.schema(), keys::RACKS.schema(), keys::PLACES.schema()]),
        "link": keys::LINK.schema(),
        "link_override": keys::LINK_OVERRIDE.schema(),
        "clock": keys::CLOCK.schema(),
        "disk": keys::DISK.schema(),
        "clients": keys::CLIENTS.schema(),
        "swarm": keys::SWARM.schema(),
        "check": keys::CHECK.schema(),
        "agreement": keys::AGREEMENT.schema(),
        "committed_log": keys::COMMITTED_LOG.schema(),
        "goal": keys::GOAL.schema(),
        "item": item(),
        "cut": with_words(&keys::PLAIN_CUTS, &keys::CUT, Some(keys::ONE_WAY.schema())),
    };
}

/// One of `words`, a table with one of `keys`, an `other` form, or a knob.
fn with_words(words: &[&str], keys: &Keys, other: Option<Json>) -> Json {
    let mut forms = vec![json!({ "enum": words })];
    forms.extend(keys.alternatives().into_iter().chain(other).chain([reference("knob")]));
    either(keys.about, &forms)
}

fn item() -> Json {
    let required = |key: &str| json!({ "required": [key] });
    let actions: Vec<Json> =
        keys::ACTIONS.properties().keys().map(String::as_str).map(required).collect();
    let mut item = keys::ITEM.schema();
    item["allOf"] = json!([{ "oneOf": keys::TRIGGERS.map(required) }, { "oneOf": actions }]);
    item
}
