//! The schema of plans.

use serde_json::{Map, Value as Json, json};

use orrery_sim::plan::{ActionKind, Behaviour, Part};

use super::{described, flag, list, map, reference, table, text, whole};

pub(super) fn definitions() -> Map<String, Json> {
    let kinds = ActionKind::ALL.iter().filter(|kind| **kind != ActionKind::ClockJump);
    let mut actions: Map<String, Json> =
        kinds.map(|kind| (kind.word().into(), action(*kind))).collect();
    actions.extend(machines());
    let one_of = |keys: Vec<&str>| -> Vec<Json> {
        keys.iter().map(|key| json!({ "required": [key] })).collect()
    };
    let action_keys: Vec<String> = actions.keys().cloned().collect();
    let mut keys = map(json!({
        "name": text("What other items, goals and predicates call it."),
        "at": described("duration", "When it happens."),
        "after": text("How long after another item: `crash + 1500ms`."),
        "when": described("predicate", "The event or condition at which it happens."),
        "behind": whole("The event right after which it happens; 0 is before the first event."),
        "place": whole("The position in another plan that determines its random values, if that differs from its own."),
        "within": described("duration", "How long it waits before it counts as planned only."),
    }));
    keys.extend(actions);
    let mut item = table("One trigger and one action.", &[], Json::Object(keys));
    item["allOf"] = json!([
        { "oneOf": one_of(vec!["at", "after", "when", "behind"]) },
        { "oneOf": one_of(action_keys.iter().map(String::as_str).collect()) },
    ]);
    map(json!({ "item": item, "cut": cut() }))
}

/// An action: the value of its only part, the value of its only required part, or a table of all parts by name.
fn action(kind: ActionKind) -> Json {
    let about = sentences(kind.declaration().about);
    let example = kind.example::<Json>();
    let names = kind.declaration().parts;
    let parts: Vec<_> = names.iter().zip(example.parts()).collect();
    match parts.as_slice() {
        [] => flag(&about),
        [(_, only)] => part(*only, &about),
        parts => {
            let needed = parts.iter().filter(|(_, part)| !part.is_optional());
            let needed: Vec<_> = needed.copied().collect();
            let required: Vec<&str> = needed.iter().map(|(text, _)| text.name).collect();
            let properties: Map<String, Json> = parts
                .iter()
                .map(|(text, value)| (text.name.into(), part(*value, &sentences(text.about))))
                .collect();
            let all = table(&about, &required, Json::Object(properties));
            match needed.as_slice() {
                [(text, only)] => {
                    let alone = part(*only, &sentences(text.about));
                    json!({ "description": about, "anyOf": [alone, all] })
                }
                _ => all,
            }
        }
    }
}

/// Joins the lines of a documentation comment.
fn sentences(lines: &[&str]) -> String {
    lines.iter().map(|line| line.trim()).collect::<Vec<_>>().join(" ")
}

fn part(part: Part<'_, Json>, about: &str) -> Json {
    match part {
        Part::Node(_) | Part::DownNode(_) | Part::Entry(_) => described("target", about),
        Part::Cut(_) => described("cut", about),
        Part::Flapping(_) => table(
            about,
            &["cut", "on", "off", "until"],
            json!({
                "cut": reference("cut"),
                "on": described("range", "How long the partition lasts each time."),
                "off": described("range", "How long the network is healed between partitions."),
                "until": described("duration", "The time from which it stays healed."),
            }),
        ),
        Part::Disturbance(_) => {
            let mut disturbing = filter();
            disturbing["loss"] =
                described("probability", "Each message is lost with this probability.");
            disturbing["burst"] = reference("burst");
            disturbing["corruption"] =
                described("probability", "Each message is damaged with this probability.");
            disturbing["duplicate"] =
                described("probability", "Each message is duplicated with this probability.");
            disturbing["bandwidth"] = reference("bandwidth");
            disturbing["delay"] = described("law", "The additional delay of each message.");
            table(about, &[], disturbing)
        }
        Part::Filter(_) => table(about, &[], filter()),
        Part::Message(_) => {
            json!({ "type": "string", "description": about, "examples": ["n1>n2#17"] })
        }
        Part::Later(_) => described("duration", about),
        Part::Service(_) => described("law", about),
        Part::Behaviour(_) => {
            json!({ "description": about, "enum": Behaviour::ALL.map(Behaviour::word) })
        }
        Part::Share(_) => described("probability", about),
        Part::Rate(_) => described("drift", about),
        Part::Effects(_) | Part::Seed(_) => whole(about),
        Part::Client(_) => json!({ "type": "string", "description": about, "examples": ["c1"] }),
        Part::Operation(_) => json!({ "type": ["object", "string"], "description": about }),
        Part::Ended(_) | Part::Timer(_) | Part::Site(_) | Part::Jump(_) | Part::DiskFault(_) => {
            text(about)
        }
    }
}

fn cut() -> Json {
    let sides = |about| list(reference("targets"), about);
    json!({
        "description": "Which links are closed.",
        "anyOf": [
            { "enum": ["halves", "minority", "ring"] },
            table("", &["groups"], json!({ "groups": sides("Both ways between the groups; the remaining nodes form another group.") })),
            table("", &["isolate"], json!({ "isolate": reference("target") })),
            table("Both ways; the others still reach both sides.", &["between"], json!({ "between": sides("The two sides.") })),
            table("Two halves that only one node reaches.", &["bridge"], json!({ "bridge": reference("target") })),
            table("One way.", &["from", "to"], json!({ "from": reference("targets"), "to": reference("targets") })),
            reference("knob"),
        ],
    })
}

/// The keys that select messages.
fn filter() -> Json {
    json!({
        "from": reference("target"),
        "to": reference("target"),
        "kind": text("The kind of message."),
        "from_role": text("The sender's role at the moment of sending. In a hold, `clients` selects the requests of clients."),
        "to_role": text("The receiver's role at the moment of sending."),
    })
}

/// Actions whose keys do not follow from their parts.
fn machines() -> Map<String, Json> {
    map(json!({
        "clock": table("Changes how the node's clock runs.", &["node"], json!({
            "node": reference("target"),
            "drift": reference("drift"),
            "freeze": flag("The clocks stop."),
            "jump": text("The wall clock jumps: `-5s` is back."),
        })),
        "disk": table("Injects a fault into the node's disk.", &["node", "fault"], json!({
            "node": reference("target"),
            "fault": { "enum": ["stall", "full", "error", "lie", "corrupt", "misdirect"] },
            "record": whole("Which record, from 0; a random one by default."),
        })),
        "upgrade": described("target", "The node restarts on its journal as `new_version`. A node that is down stays down."),
        "rollback": described("target", "The node restarts on its journal as the old version. A node that is down stays down."),
        "mend": described("target", "Repairs the node's disk."),
        "sync": described("target", "The node's disk answers its earliest open sync now."),
    }))
}
