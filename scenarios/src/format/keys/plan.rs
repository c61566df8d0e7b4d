//! The keys of plan items.

use serde_json::{Map, Value as Json, json};

use orrery_sim::plan::{ActionKind, Behaviour, Part};

use super::declare::{Key, described, flag, keys, list, reference, table, tables, text, whole};

/// The keys of triggers.
pub(crate) const TRIGGERS: [&str; 4] = ["at", "after", "when", "behind"];
/// The cuts that are a single word.
pub(crate) const PLAIN_CUTS: [&str; 3] = ["halves", "minority", "ring"];

tables! {
    ITEM("One trigger and one action.") = keys! {
        "name": text("What other items, goals and predicates call it."),
        "at": described("duration", "When it happens."),
        "after": text("How long after another item: `crash + 1500ms`."),
        "when": described("predicate", "The event or condition at which it happens."),
        "behind": whole("The event right after which it happens; 0 is before the first event."),
        "place": whole("The position in another plan that determines its random values, if that differs from its own."),
        "within": described("duration", "How long it waits before it counts as planned only."),
    }, ACTIONS.all.clone();
    ACTIONS("") = action_kinds().map(|kind| Key::new(kind.word(), move || action(kind))).collect::<Vec<_>>(), keys! {
        // These do not follow from the parts of an action. The first two replace those that do.
        "clock": CLOCK_ACTION.schema(),
        "disk": DISK_ACTION.schema(),
        "mend": described("target", "Repairs the node's disk."),
        "sync": described("target", "The node's disk answers its earliest open sync now."),
    };
    CLOCK_ACTION("Changes how the node's clock runs.", "node") = keys! {
        "node": reference("target"),
        "drift": reference("drift"),
        "freeze": flag("The clocks stop."),
        "jump": text("The wall clock jumps: `-5s` is back."),
    };
    DISK_ACTION("Injects a fault into the node's disk.", "node", "fault") = keys! {
        "node": reference("target"),
        "fault": json!({ "enum": ["stall", "full", "error", "lie", "corrupt", "misdirect"] }),
        "record": whole("Which record, from 0; a random one by default."),
    };
    CUT("Which links are closed.") = keys! {
        "groups": list(reference("targets"), "Both ways between the groups; the remaining nodes form another group."),
        "isolate": reference("target"),
        "between"("Both ways; the others still reach both sides."): list(reference("targets"), "The two sides."),
        "bridge"("Two halves that only one node reaches."): reference("target"),
    };
    ONE_WAY("One way.", "from", "to") = keys! { "from": reference("targets"), "to": reference("targets") };
    FLAPPING("", "cut", "on", "off", "until") = keys! {
        "cut": reference("cut"),
        "on": described("range", "How long the partition lasts each time."),
        "off": described("range", "How long the network is healed between partitions."),
        "until": described("duration", "The time from which it stays healed."),
    };
    FILTER("") = keys! {
        "from": reference("target"),
        "to": reference("target"),
        "kind": text("The kind of message."),
        "from_role": text("The sender's role at the moment of sending. In a hold, `clients` selects the requests of clients."),
        "to_role": text("The receiver's role at the moment of sending."),
    };
    DISTURBANCE("") = FILTER.all.clone(), keys! {
        "loss": described("probability", "Each message is lost with this probability."),
        "burst": reference("burst"),
        "corruption": described("probability", "Each message is damaged with this probability."),
        "duplicate": described("probability", "Each message is duplicated with this probability."),
        "bandwidth": reference("bandwidth"),
        "delay": described("law", "The additional delay of each message."),
    };
}

/// The kinds of actions with their own key. The jump of a wall clock is written as `clock`.
pub(crate) fn action_kinds() -> impl Iterator<Item = ActionKind> {
    ActionKind::ALL.iter().copied().filter(|kind| *kind != ActionKind::ClockJump)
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
        Part::Flapping(_) => FLAPPING.described(about),
        Part::Disturbance(_) => DISTURBANCE.described(about),
        Part::Filter(_) => FILTER.described(about),
        Part::Message(_) => {
            json!({ "type": "string", "description": about, "examples": ["n1>n2#17"] })
        }
        Part::Later(_) | Part::Absence(_) => described("duration", about),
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
