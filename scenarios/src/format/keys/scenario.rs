//! The keys of a scenario, of its clients and its swarm, and of its checks.

use serde_json::{Value as Json, json};

use orrery_harness::history;
use orrery_sim::ledger::{Drawn, Family};

use super::declare::{
    Key, described, either, flag, keys, list, reference, tables, text, texts, whole,
};
use crate::format::property_test::MIX_OF_TEST;
use crate::format::short_keys::Kind as FaultKind;

/// The key, at the top level, among the parameters, in `new_version` and in `check`.
pub(crate) const GROUPS: &str = "groups";
/// The key under which a note names the settings that it needs.
pub(crate) const WITH: &str = "with";
/// The key under which it names the planted bugs that make it false.
pub(crate) const WITHOUT_BUGS: &str = "without_bugs";

tables! {
    SCENARIO("What happens to a distributed system, and what is judged. Any string may mention a variable of `knobs`: \"$outage * 2\".") = keys! {
        "format": json!({ "enum": [1, 2], "description": "The version of this format; 1 and 2 mean the same. Without it, the file starts from the base of its protocol." }),
        "title": text("What happens, in one line."),
        "about": text("What to watch for."),
        "protocol": protocol(),
        "command": json!({ "type": ["string", "array"], "items": { "type": "string" }, "description": "The program of the protocol `process` or `linux`, with paths relative to this file." }),
        "commands": json!({ "type": "array", "items": { "type": "string" }, "description": "One command for each node of the protocol `linux`." }),
        "setup": text("The command that prepares the disks of the protocol `linux`, once for all seeds."),
        "client": text("The program that carries out the requests of the protocol `linux`."),
        "checker": json!({ "type": ["string", "array"], "items": { "type": "string" }, "description": "A program that judges each run of the protocol `process` or `linux`." }),
        "nodes": whole("How many nodes: n1 to nN. A file with `format` needs it, unless it has groups, or the parameters list parts."),
        "seed": whole("The default seed. It determines all random values."),
        "one_seed": flag("Whether only the run of `seed` must have the expected verdict."),
        "stop_at": described("duration", "The end of the run, in simulated time."),
        "event_budget": whole("More events than this make the verdict unknown."),
        "relative_folders": flag("Whether the parameters `folder` and `checker_folder` are relative to this file, and not to the current folder."),
        "knobs": json!({
            "anyOf": [{ "type": "object" }, { "const": false }],
            "description": "Named values for `--set NAME=VALUE`, mentioned as `$NAME` in any string. With `false`, all strings are literal.",
            "additionalProperties": { "type": ["string", "number", "boolean"] },
        }),
        "settings": list(SETTING.schema(), "Up to three settings that are offered beside the run."),
        "numbers": list(
            json!({ "anyOf": [statistic(), NUMBER.schema()] }),
            "Up to three statistics that show the effect of the settings; by default the first of `check.stats`.",
        ),
        "parameters": json!({ "type": "object", "description": "The protocol's own parameters." }),
        "new_version": json!({ "type": "object", "description": "The parameters that an upgrade replaces. Swarms and hunts then draw upgrades and rollbacks." }),
        "bugs": texts("The planted bugs that are on in every run, in addition to those of `--bug`."),
        "tie": json!({ "enum": ["fifo", "shuffled"], "description": "The order of simultaneous events: as they were scheduled, or drawn from the seed." }),
        "topology": reference("topology"),
        "geography": reference("geography"),
        "link": described("link", "The settings of all links."),
        "links": list(reference("link_override"), "Links with settings of their own; what they do not set is as in `link`."),
        "clocks": list(reference("clock"), "Clocks that are not perfect."),
        "disk": reference("disk"),
        "clients": json!({ "anyOf": [reference("clients"), whole("Short for `clients.count`.")] }),
        "swarm": reference("swarm"),
        "liveness": either(
            "Whether a core of nodes must make progress alone after the faults. With `harsh`, other nodes can still reach some of its members.",
            &[json!({ "type": "boolean" }), json!({ "const": "harsh" }), LIVENESS.schema()],
        ),
        "administration": ADMINISTRATION.schema(),
        "check": reference("check"),
        "play": PLAY.schema(),
        "saved": json!({ "type": "object", "description": "The messages and events of a failing run. Orrery writes them, and follows them when the code has changed." }),
        "expect": EXPECT.schema(),
        "notes": list(NOTE.schema(), "The narration of the run."),
        "plan": list(reference("item"), "The faults and requests of the run."),
        "compare": compared(),
        "duration": described("duration", "Short for `stop_at`."),
        "latency": of_all_links("law", "Short for `link.latency`."),
        "loss": of_all_links("probability", "Short for `link.loss`."),
        "random_faults": flag("Whether the seed draws the protocol's usual faults."),
        "victim": text("The node or role that a fault hits if it names none."),
        "at_work": text("The predicate at which a fault happens if it names no time."),
    }, FaultKind::OF_NODES.map(short_fault).to_vec(), keys! {
        GROUPS: either("The groups of nodes of the protocol `process` or `linux`, by their names. The first one begins at n1.", &[
            json!({ "type": "object", "additionalProperties": GROUP.schema() }),
            list(NAMED_GROUP.schema(), "The same as a list."),
        ]),
    };
    GROUP("A group.") = keys! {
        "count": whole("The number of its nodes; 1 by default."),
        "command": json!({ "type": ["string", "array"], "items": { "type": "string" }, "description": "Their program, with paths relative to this file; the scenario's `command` by default." }),
        "folder": text("The folder of the command's files, if it is not that of this file."),
        "config": json!({ "type": "object", "description": "Keys that replace those of `parameters.config`." }),
        "faults": list(json!({ "enum": ["crash", "pause", "clock", "disk", "wipe", "rot"] }), "The random faults that its nodes may get; all by default."),
        "down_at_most": whole("How many of its nodes random faults may take down at once; by default a minority, and at least one."),
        "supervisor": json!({ "enum": ["none", "on-failure", "always"], "description": "When a `linux` machine starts its ended command again." }),
    };
    NAMED_GROUP("A group.", "name") = GROUP.all.clone(), keys! { "name": text("Its name.") };
    SETTING("A setting.", "key", "values") = keys! {
        "key": text("A key that `--set` takes."),
        "label": text("What people read in place of the key."),
        "values": list(json!({ "type": ["string", "number", "boolean"] }), "The scenario's own value, and then those to try."),
    };
    NUMBER("A statistic with a label.", "stat") = keys! {
        "stat": statistic(),
        "label": text("What people read in place of the name."),
    };
    LIVENESS("The time at which the core is healed, if there is no swarm.", "at") = keys! {
        "at": described("duration", "When a core is healed and all others are shut out."),
        "harsh": json!({ "type": "boolean", "description": "Whether other nodes can still reach some members of the core." }),
    };
    ADMINISTRATION("Changes of members, and other requests of administrators.") = keys! {
        "requests": list(json!({ "type": ["object", "string"] }), "The operations that swarms and hunts draw, with random nodes in place of those that they name. Checkers pass over their kinds."),
        "members": one_or_more_texts("The fields in which a node lists the members. Goals need a majority of each list."),
    };
    EXPECT("The expected result of the run.") = keys! {
        "verdict": json!({ "enum": ["pass", "fail", "unknown", "error"], "description": "The verdict; `pass` by default." }),
    };
    NOTE("A sentence that is shown when something happens.", "when", "say") = keys! {
        "when": reference("predicate"),
        "say": text("The sentence. Words in braces are replaced by fields of the event: `{node}`."),
        WITH: json!({ "type": "object", "description": "The keys of `settings` that the sentence depends on, each with the value or the values for which it is true." }),
        WITHOUT_BUGS: texts("The planted bugs that make the sentence false. With one of them, it is not shown."),
    };
    PLAY("Free play: in the debugger, the run has no end and its notes repeat.") = keys! {
        "linearizable": text("The model for which the requests must be linearizable, such as `kv`."),
        "needs": text("A sentence that says which nodes the protocol needs to make progress."),
        "requests": list(REQUEST.schema(), "The requests to choose from."),
        "node_requests": list(REQUEST.schema(), "The requests on a node's card in a browser. That node takes the place of `n1`."),
    };
    REQUEST("A request.", "label", "operation") = keys! {
        "label": text("Its name in the menu."),
        "operation": json!({ "description": "The operation. In its texts and in the label, `{n}` is the number of the request." }),
    };
    CLIENTS("The clients.") = keys! {
        "count": json!({ "anyOf": [whole("How many: c1 to cN."), { "type": "string", "pattern": "^[0-9]+n$", "description": "The number of clients for each node." }] }),
        "mix": json!({
            "anyOf": [{ "type": "object" }, { "const": MIX_OF_TEST }],
            "description": "The relative frequency of each operation that the clients invoke, or `test` for those of a property test.",
            "additionalProperties": whole("Its share."),
        }),
        "keys": whole("How many keys the operations spread over; 1 by default."),
        "think": described("law", "How long they pause before each operation."),
        "rate": json!({ "type": ["number", "string"], "description": "In place of `think`: operations per second of all clients together." }),
        "timeout": described("duration", "How long they wait for a response before they try the next node."),
        "patience": described("duration", "How long after its invocation they give up on an operation."),
        "retry": described("duration", "How long they wait before they follow a redirect."),
        "entries": list(reference("node"), "The nodes that they ask; the protocol's own choice by default."),
        "until": described("duration", "The time from which they invoke no new operation."),
    };
    SWARM("Faults drawn from the seed. Each fault type is off in half of the runs.") = keys! {
        "from": described("duration", "When faults begin."),
        "until": described("duration", "When everything heals: the item `quiet`."),
        "outage": either("How long a single fault lasts at most, or a range from the shortest to the longest.", &[reference("duration"), reference("range")]),
        "adaptive": flag("With `false`, no fault depends on the timeouts or the requests of the nodes. It is true by default."),
        "moments": list(reference("predicate"), "The events that targeted faults wait for; the protocol's and derived ones by default."),
        "rollbacks": json!({ "type": "boolean", "description": "Whether nodes are also rolled back from `new_version`; true by default." }),
        "swizzles": whole("The largest number of swizzles. A swizzle clogs the links of some nodes one by one, and frees them in another order."),
        "service": described("duration", "The largest mean time that a slow node needs for an event."),
        "delay": described("duration", "The largest mean of the additional delay of messages."),
        "bandwidth": reference("bandwidth"),
        "buggify": flag("Whether nodes take rare paths more often, at some or all of the protocol's sites."),
        "jump": described("duration", "The largest jump of a wall clock."),
        "drift": described("drift", "Clocks run at most this much faster or slower."),
        "workload": json!({ "type": "boolean", "description": "Whether the clients' mix and timeouts are drawn, too." }),
        "nodes": whole("The smallest number of nodes. The largest is the scenario's `nodes`."),
    }, Family::ALL.into_iter().filter_map(drawn).collect();
    CHECK("The properties that are checked.") = keys! {
        "always": either("The invariants that are checked; `all` by default.", &[json!({ "const": "all" }), texts("")]),
    }, INVARIANTS.all.clone(), keys! {
        "never": one_or_more_texts("What must never happen: a predicate, or several that `then` joins."),
        "converge": one_or_more_texts("The fields that must become equal at all members after the faults."),
        "oracles": flag("Whether a run or a hunt fails when a checkpoint resets a durable field or an epoch falls."),
        "harmless_suspects": json!({
            "description": "The kinds of suspects that the protocol intends, such as `late-duplicate/Heartbeat`, or whole oracles.",
            "type": "array",
            "items": { "type": "string" },
        }),
        "ignore": texts("Rules after whose violation a run goes on, so that another can fail it. Such a run cannot pass."),
        "conformance": flag("Whether each call of a handler is checked against the protocol's conformance rules."),
        "history": HISTORY.schema(),
        "goals": list(reference("goal"), "What must happen in every run."),
        "sometimes": texts("Probes that some run of a sweep must reach."),
        "harmless": list(json!({ "enum": Family::ALL.map(Family::name) }), "Fault types that may change nothing in any run of a sweep."),
        "stats": texts("The statistics that are shown; all by default."),
        GROUPS: json!({
            "type": "object",
            "description": "Invariants that hold among the nodes of one group, by its name.",
            "additionalProperties": INVARIANTS.schema(),
        }),
    };
    INVARIANTS("The invariants of a group.") = keys! {
        "agree": one_or_more("agreement", "The logs, values and states on which the nodes must agree, at all times and across restarts."),
        "durable": one_or_more_texts("The fields of a node that a restart must restore, except while writes wait for a sync."),
        "one_per_epoch": one_or_more_texts("The roles, such as `leader`, that at most one node ever has in an epoch."),
        "leader_has_committed": one_or_more("committed_log", "The logs of which a leader must have all entries that were committed in earlier epochs."),
        "never_decreases": one_or_more_texts("The fields that a running node must never lower."),
    };
    COMMITTED_LOG("Each text names a field of the nodes' state.", "log", "committed") = keys! {
        "log": text("A list, or a map from positions to entries."),
        "committed": text("The last committed position of the log. Without it, `agree` compares all entries."),
        "compacted": text("The number of entries that were removed from the front of the list."),
        "first_index": whole("The position of the first element of the list. By default 1, or 0 if the list starts with a dummy entry."),
    };
    AGREEMENT("A `log`, a `value` or a `state`. Each text names a field of the nodes' state.") = COMMITTED_LOG.all.clone(), keys! {
        "value": text("A decision. It is null while the node knows none."),
        "state": text("A state machine. It is equal wherever `applied` is."),
        "applied": text("The last position that was applied to the `state`."),
    };
    HISTORY("The consistency that the clients' history must have.") = keys! {
        "linearizable": json!({ "enum": [], "description": "Linearizable against this model." }),
        "guessed": flag("Whether the nodes may promise less than `linearizable`. A violation then makes the verdict unknown."),
        "at_once": flag("Whether a run ends at the event that violates linearizability. Otherwise the history is checked at the end."),
        "model": json!({ "enum": history::all_models().collect::<Vec<_>>(), "description": "The model for a consistency other than linearizability." }),
        "consistency": text("The consistency, as `orrery check --model list` names it; the model's first by default."),
    };
    GOAL("Something that must happen in every run. It needs `when` or `converge`, unless it is of a property test.", "name") = keys! {
        "name": text("Its name in reports."),
        "when": reference("predicate"),
        "converge": one_or_more_texts("In place of `when`: the fields that must become equal at all members."),
        "after": text("The plan item from which the bound counts; the start of the run by default."),
        "within": described("duration", "The bound; the end of the run by default."),
        "stays": flag("Whether the condition must be true from the end of the bound to the end of the run."),
        "recurs": flag("Whether it must happen again and again until the end of the run, each time within the bound."),
    };
}

/// `schema` adds the names from its registry, here and to `linearizable`.
fn protocol() -> Json {
    json!({ "enum": [], "description": "The protocol that the nodes run." })
}

fn statistic() -> Json {
    text("The name of a statistic.")
}

fn one_or_more(name: &str, about: &str) -> Json {
    either(about, &[reference(name), list(reference(name), "")])
}

fn one_or_more_texts(about: &str) -> Json {
    either(about, &[json!({ "type": "string" }), texts("")])
}

/// A setting of all links, or a fault of theirs.
fn of_all_links(name: &str, about: &str) -> Json {
    let timed = json!({
        "type": ["string", "array"],
        "items": { "type": "string" },
        "pattern": "@",
        "description": "A fault of all links: how much, then `@` and a time or a span.",
    });
    json!({ "anyOf": [described(name, about), timed] })
}

fn short_fault(kind: FaultKind) -> Key {
    Key::new(kind.word(), move || {
        json!({
            "type": ["string", "boolean", "array"],
            "items": { "type": ["string", "boolean"] },
            "description": format!("As the option `--{}`: who, then `@` and a time or a span.", kind.word()),
            "examples": [kind.example()],
        })
    })
}

/// The key of a swarm that limits the faults of `family`.
fn drawn(family: Family) -> Option<Key> {
    let about = family.about().trim();
    let count = move || whole(&format!("The largest number of these faults. {about}"));
    let share = move || described("probability", &format!("The largest share. {about}"));
    match family.traits().drawn {
        Drawn::Count { key, .. } => Some(Key::new(key, count)),
        Drawn::Share { key, .. } => Some(Key::new(key, share)),
        Drawn::Otherwise => None,
    }
}

/// What an entry of `compare` says in place of the scenario.
fn compared() -> Json {
    let about = "Several scenarios in one, for `orrery compare`: each entry replaces the keys that it names.";
    let mut entry = json!({
        "type": "object",
        "description": "A name, a protocol, its parameters, and any other key of a scenario that is not the same for all.",
    });
    entry["properties"] = json!({
        "name": text("Its name in the table; its protocol's name by default."),
        "protocol": protocol(),
        "parameters": { "type": "object", "description": "The protocol's own parameters." },
        "nodes": whole("How many nodes: n1 to nN."),
        "knobs": { "type": "object", "description": "Values of variables; others keep theirs." },
    });
    list(entry, about)
}
