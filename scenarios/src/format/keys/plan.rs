//! The keys of plan items.

use serde_json::{Map, Value as Json, json};

use orrery_sim::plan::{Action, ActionKind, Behaviour, Part};

use super::declare::{Key, described, flag, keys, list, reference, table, tables, text, whole};
use crate::format::write;

/// The keys of triggers.
pub(crate) const TRIGGERS: [&str; 4] = ["at", "after", "when", "behind"];
/// The cuts that are a single word.
pub(crate) const PLAIN_CUTS: [&str; 3] = ["halves", "minority", "ring"];

tables! {
    ITEM("One trigger and one action.") = keys! {
        "name": text("The name by which other items, goals and predicates refer to this item."),
        "at": described("duration", "This trigger fires at a time of the run."),
        "after": text("This trigger fires after another item. `crash + 1500ms` is 1.5 s after the item `crash`, and `crash` is right after it."),
        "when": described("predicate", "This trigger fires when the predicate matches. If it never fires, the verdict is unknown."),
        "behind": whole("This trigger fires right after the event with this number. With 0, it fires before the first event."),
        "place": whole("The item draws its random values as if it stood at this position of the plan. Shrinking writes this key, so that the remaining items keep their values."),
        "within": described("duration", "The longest time for which the item waits for its trigger, or for a node that it can act on. By default, it waits until the end of the run."),
    }, ACTIONS.all.clone();
    ACTIONS("") = action_kinds().map(|kind| Key::new(kind.word(), move || action(kind))).collect::<Vec<_>>(), keys! {
        // These do not follow from the parts of an action. The first two replace those that do.
        "clock": CLOCK_ACTION.schema(),
        "disk": DISK_ACTION.schema(),
        "mend": described("target", "All faults of the node's disk end. Example: `mend = \"n1\"`."),
        "sync": described("target", "The node's disk completes its earliest open sync now. Example: `sync = \"n1\"`."),
    };
    CLOCK_ACTION("The node's clock drifts, stops or jumps. Example: `clock = { node = \"n1\", drift = \"-10%\" }`.", "node") = keys! {
        "node": described("target", "The node whose clock changes."),
        "drift": described("drift", "From now on, the clock runs this much faster than true time."),
        "freeze": flag("With `true`, the node's clocks stop, and its timers do not fire."),
        "jump": text("The wall clock jumps by this much, and `-5s` sets it back. Timers are not affected."),
    };
    DISK_ACTION("The node's disk gets a fault. Example: `disk = { node = \"n1\", fault = \"stall\" }`.", "node", "fault") = keys! {
        "node": described("target", "The node whose disk gets the fault."),
        "fault": json!({ "enum": ["stall", "full", "error", "lie", "corrupt", "misdirect"], "description": "The type of the fault." }),
        "record": whole("The record that `corrupt` or `misdirect` damages, counted from 0. The default is a random one."),
    };
    CUT("The links that are closed.") = keys! {
        "groups": list(reference("targets"), "The links between these groups of nodes are closed in both directions. The remaining nodes form one more group."),
        "isolate": described("target", "The links between this node and all others are closed in both directions."),
        "between": list(reference("targets"), "The links between these two sides are closed in both directions. All other nodes still reach both sides."),
        "bridge": described("target", "The other nodes are split into two halves, and only this node reaches both."),
    };
    ONE_WAY("One way.", "from", "to") = keys! {
        "from": described("targets", "The links from these nodes to the nodes of `to` are closed in this one direction."),
        "to": described("targets", "The nodes that get no messages from the nodes of `from`."),
    };
    FLAPPING("", "cut", "on", "off", "until") = keys! {
        "cut": reference("cut"),
        "on": described("range", "The time for which the partition lasts each time."),
        "off": described("range", "The time for which the network is healed between two partitions."),
        "until": described("duration", "From this time on, the network stays healed."),
    };
    FILTER("") = keys! {
        "from": described("target", "Only messages from this node match."),
        "to": described("target", "Only messages to this node match."),
        "kind": text("Only messages of this kind match."),
        "from_role": text("Only messages match whose sender has this role when it sends them. In a hold, `clients` selects the requests of clients, and `kind` then names an operation."),
        "to_role": text("Only messages match whose receiver has this role when they are sent."),
    };
    DISTURBANCE("") = FILTER.all.clone(), keys! {
        "loss": described("probability", "Each message is lost with this probability."),
        "burst": reference("burst"),
        "corruption": described("probability", "Each message is damaged with this probability."),
        "duplicate": described("probability", "Each message is duplicated with this probability."),
        "bandwidth": reference("bandwidth"),
        "delay": described("law", "Each message is delayed by this additional time."),
    };
}

/// The kinds of actions with their own key. The jump of a wall clock is written as `clock`.
pub(crate) fn action_kinds() -> impl Iterator<Item = ActionKind> {
    ActionKind::ALL.iter().copied().filter(|kind| *kind != ActionKind::ClockJump)
}

/// An action: the value of its only part, the value of its only required part, or a table of all parts by name.
fn action(kind: ActionKind) -> Json {
    let about =
        format!("{} Example: `{}`.", sentences(kind.declaration().about), written_example(kind));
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

/// An action of this kind, as a file has it.
fn written_example(kind: ActionKind) -> String {
    let mut example = kind.example::<Json>();
    // The engine knows no protocol, so its example has no operation.
    if let Action::Request { operation, .. } = &mut example {
        *operation = json!({ "Put": { "key": "x", "value": "1" } });
    }
    let (key, value) = write::action(&example);
    format!("{key} = {value}")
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
