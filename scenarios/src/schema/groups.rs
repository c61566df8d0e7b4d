//! The schema of `groups` and of `check.groups`.

use serde_json::{Value as Json, json};

use super::{list, table, text, whole};

/// The keys of `check` that a group can have.
const INVARIANTS: [&str; 5] =
    ["agree", "durable", "one_per_epoch", "leader_has_committed", "never_decreases"];

pub(super) fn declarations() -> Json {
    let fault = json!({ "enum": ["crash", "pause", "clock", "disk", "wipe", "rot"] });
    let mut keys = json!({
        "count": whole("The number of its nodes; 1 by default."),
        "command": { "type": ["string", "array"], "items": { "type": "string" }, "description": "Their program, with paths relative to this file; the scenario's `command` by default." },
        "folder": text("The folder of the command's files, if it is not that of this file."),
        "config": { "type": "object", "description": "Keys that replace those of `parameters.config`." },
        "faults": list(fault, "The random faults that its nodes may get; all by default."),
        "down_at_most": whole("How many of its nodes random faults may take down at once; by default a minority, and at least one."),
    });
    let unnamed = table("A group.", &[], keys.clone());
    keys["name"] = text("Its name.");
    json!({
        "description": "The groups of nodes of the protocol `process` or `linux`, by their names. The first one begins at n1.",
        "anyOf": [
            { "type": "object", "additionalProperties": unnamed },
            list(table("A group.", &["name"], keys), "The same as a list."),
        ],
    })
}

/// Adds `groups` to the `keys` of `check`.
pub(super) fn add_checks(keys: &mut Json) {
    let invariants = INVARIANTS.into_iter().map(|key| (key, keys[key].clone())).collect();
    keys["groups"] = json!({
        "type": "object",
        "description": "Invariants that hold among the nodes of one group, by its name.",
        "additionalProperties": table("The invariants of a group.", &[], invariants),
    });
}
