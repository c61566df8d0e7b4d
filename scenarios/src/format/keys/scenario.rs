//! The keys of a scenario, of its clients and its swarm, and of its checks.

use serde_json::{Value as Json, json};

use orrery_run::histories::all_models;
use orrery_sim::ledger::{Drawn, Family};

use super::declare::{
    Key, described, either, flag, keys, list, reference, tables, text, texts, whole,
};
use crate::format::property_test::MIX_OF_TEST;
use crate::format::read::{EVENT_BUDGET, NODES_MAX};
use crate::format::short_keys::Kind as FaultKind;

/// The key, at the top level, among the parameters, in `new_version` and in `check`.
pub(crate) const GROUPS: &str = "groups";
/// The key under which a note names the settings that it needs.
pub(crate) const WITH: &str = "with";
/// The key under which it names the planted bugs that make it false.
pub(crate) const WITHOUT_BUGS: &str = "without_bugs";

tables! {
    SCENARIO("What happens to a distributed system, and what is judged. Any string may mention a variable of `knobs`: \"$outage * 2\".") = keys! {
        "format": json!({ "enum": [1, 2], "description": "The version of the file format; 1 and 2 mean the same. A file without this key starts from the defaults of its protocol." }),
        "title": text("The title, which says in one line what happens. The default is the name of the file."),
        "about": text("A paragraph that tells the reader what to watch for."),
        "protocol": protocol(),
        "command": json!({ "type": ["string", "array"], "items": { "type": "string" }, "description": "The program that each node runs, for the protocols `process` and `linux`. Its paths are relative to this file." }),
        "commands": json!({ "type": "array", "items": { "type": "string" }, "description": "For the protocol `linux`, one command for each node, in place of `command`." }),
        "setup": text("For the protocol `linux`, a command that prepares the disks, once for all seeds."),
        "client": text("For the protocol `linux`, the program that carries out the clients' requests."),
        "checker": json!({ "type": ["string", "array"], "items": { "type": "string" }, "description": "A program that judges each run, for the protocols `process` and `linux`." }),
        "nodes": whole(&format!("The number of nodes, at most {NODES_MAX}, or fewer for some protocols. They are called n1, n2 and so on. A file with `format` needs this key, unless it has groups, or its parameters list parts.")),
        "seed": whole("The seed of all random values, unless the command names another. The default is 1."),
        "one_seed": flag("With `true`, only the run of `seed` must reach the goals and have the expected verdict. Other seeds fail only if they are unsafe."),
        "stop_at": described("duration", "The end of the run, in simulated time. A file with `format` needs this key, unless a swarm chooses the end."),
        "event_budget": whole(&format!("A run with more events than this gets the verdict unknown. At most 1000 events of connections count. The default is {EVENT_BUDGET}.")),
        "relative_folders": flag("With `true`, the parameters `folder` and `checker_folder` are relative to this file. By default, they are relative to the current folder."),
        "knobs": json!({
            "anyOf": [{ "type": "object" }, { "const": false }],
            "description": "The variables of the file. Any string can refer to one as `$NAME`, and `--set NAME=VALUE` changes it. With `false`, `$` is an ordinary character.",
            "additionalProperties": { "type": ["string", "number", "boolean"] },
        }),
        "settings": list(SETTING.schema(), "Up to three settings that the reader is invited to change. The debugger and the web app have a control for each."),
        "numbers": list(
            json!({ "anyOf": [statistic(), NUMBER.schema()] }),
            "Up to three statistics that show the effect of the settings. The default is the first three of `check.stats`.",
        ),
        "parameters": json!({ "type": "object", "description": "The protocol's own parameters. Those that are absent have the protocol's defaults." }),
        "new_version": json!({ "type": "object", "description": "The parameters that an upgrade replaces. Swarms and hunts then draw upgrades and rollbacks." }),
        "bugs": texts("The planted bugs that are on in every run, in addition to those of `--bug`."),
        "tie": json!({ "enum": ["fifo", "shuffled"], "description": "The order of events at the same nanosecond. With the default `fifo`, they happen as they were scheduled. With `shuffled`, the seed draws their order." }),
        "topology": reference("topology"),
        "geography": reference("geography"),
        "link": described("link", "The settings of all links. By default, a link delivers each message at once."),
        "links": list(reference("link_override"), "Links with settings of their own. What an entry does not set is as in `link`, and later entries take precedence."),
        "clocks": list(reference("clock"), "The clocks that differ from true time. All other clocks are perfect."),
        "disk": reference("disk"),
        "clients": json!({ "anyOf": [reference("clients"), whole("Short for `clients.count`.")] }),
        "swarm": reference("swarm"),
        "liveness": either(
            "With `true`, only a core of nodes is repaired after the faults, and must reach the goals alone. With `harsh`, the other nodes can still reach some members of the core.",
            &[json!({ "type": "boolean" }), json!({ "const": "harsh" }), LIVENESS.schema()],
        ),
        "administration": ADMINISTRATION.schema(),
        "check": reference("check"),
        "play": PLAY.schema(),
        "saved": json!({ "type": "object", "description": "The messages and events of a failing run. Orrery writes them, and follows them when the code has changed." }),
        "expect": EXPECT.schema(),
        "notes": list(NOTE.schema(), "The sentences with which the report and the debugger narrate the run."),
        "plan": list(reference("item"), "The faults and requests of the run. Each item has one trigger and one action."),
        "compare": compared(),
        "duration": described("duration", "This key is short for `stop_at`."),
        "latency": of_all_links("law", "This key is short for `link.latency`. With a time, as in `300ms@2s..5s`, it adds a delay during that time."),
        "loss": of_all_links("probability", "This key is short for `link.loss`. With a time, as in `50%@2s..5s`, it loses messages during that time."),
        "random_faults": flag("With `true`, the seed draws the protocol's usual random faults."),
        "victim": text("The node or role that a fault hits if it names none, as in `crash = true`. The protocol has a default."),
        "at_work": text("The predicate at which a fault happens if it names no time, as in `crash = true`. The protocol has a default."),
    }, FaultKind::OF_NODES.map(short_fault).to_vec(), keys! {
        GROUPS: either("Several kinds of node, each with its own program, for the protocols `process` and `linux`. The first group begins at n1.", &[
            json!({ "type": "object", "additionalProperties": GROUP.schema() }),
            list(NAMED_GROUP.schema(), "The same as a list."),
        ]),
    };
    GROUP("A group.") = keys! {
        "count": whole("The number of nodes in the group. The default is 1."),
        "command": json!({ "type": ["string", "array"], "items": { "type": "string" }, "description": "The program of these nodes, with paths relative to this file or to `folder`. The default is the scenario's `command`." }),
        "folder": text("The folder that has the command's files. The default is the folder of this file."),
        "config": json!({ "type": "object", "description": "For the protocol `process`, keys that replace those of `parameters.config` for these nodes." }),
        "faults": list(json!({ "enum": ["crash", "pause", "clock", "disk", "wipe", "rot"] }), "The random faults that these nodes may get. By default, they may get all faults of the swarm."),
        "down_at_most": whole("The largest number of these nodes that random faults may take down at once. The default is a minority, and at least one."),
        "supervisor": json!({ "enum": ["none", "on-failure", "always"], "description": "For the protocol `linux`, this says when a command that has ended is started again. The default is `parameters.supervisor`." }),
    };
    NAMED_GROUP("A group.", "name") = GROUP.all.clone(), keys! { "name": text("The name of the group, if the groups are written as a list.") };
    SETTING("A setting.", "key", "values") = keys! {
        "key": text("The setting, which can be any key that `--set` takes."),
        "label": text("The text that people read in place of the key."),
        "values": list(json!({ "type": ["string", "number", "boolean"] }), "The scenario's own value, and then the values to try. Write a table as a string. For an optional parameter that is absent, the first value only describes what applies."),
    };
    NUMBER("A statistic with a label.", "stat") = keys! {
        "stat": statistic(),
        "label": text("The text that people read in place of the statistic's name."),
    };
    LIVENESS("The time at which the core is healed, if there is no swarm.", "at") = keys! {
        "at": described("duration", "The time at which a core of nodes is repaired, and all other nodes are shut out."),
        "harsh": json!({ "type": "boolean", "description": "With `true`, the other nodes can still reach some members of the core." }),
    };
    ADMINISTRATION("The requests of administrators, such as changes of the members, that swarms and hunts draw.") = keys! {
        "requests": list(json!({ "type": ["object", "string"] }), "The operations that swarms and hunts draw, with random nodes in place of those that they name. Checkers ignore operations of these kinds."),
        "members": one_or_more_texts("The fields in which a node lists the members. Goals need a majority of each list."),
    };
    EXPECT("The expected result of the run.") = keys! {
        "verdict": json!({ "enum": ["pass", "fail", "unknown", "error"], "description": "The verdict that the run should have. The default is `pass`." }),
    };
    NOTE("A sentence that is shown when something happens.", "when", "say") = keys! {
        "when": described("predicate", "The sentence is shown once, when this predicate matches."),
        "say": text("The sentence to show. A word in braces, such as `{node}`, is replaced by that field of the event."),
        WITH: json!({ "type": "object", "description": "The keys of `settings` that the sentence depends on, each with the value or the values for which it is true." }),
        WITHOUT_BUGS: texts("The planted bugs that make the sentence false. With one of them, it is not shown."),
    };
    PLAY("With this table, the debugger opens the scenario in free play: the run has no end, and its notes repeat.") = keys! {
        "linearizable": text("The model, such as `kv`, against which each response is checked. The protocol has a default."),
        "needs": text("The sentence that is shown while too few nodes can work together. The protocol has a default."),
        "requests": list(REQUEST.schema(), "The requests that the menu offers. The key `W` makes the first one, and `R` or `V` the second."),
        "node_requests": list(REQUEST.schema(), "The requests that a node's card offers in the web app. That node takes the place of `n1` in the operation."),
    };
    REQUEST("A request.", "label", "operation") = keys! {
        "label": text("The name of the request in the menu."),
        "operation": json!({ "description": "The operation that the client invokes. In its texts and in the label, `{n}` is the number of the request." }),
    };
    CLIENTS("The clients, which send requests to the nodes. A number is short for `clients.count`. By default, there are none.") = keys! {
        "count": json!({ "anyOf": [whole("The number of clients, at most a million. They are called c1, c2 and so on. `\"2n\"` means two for each node. A file with `format` needs this key."), { "type": "string", "pattern": "^[0-9]+n$", "description": "The number of clients for each node." }] }),
        "mix": json!({
            "anyOf": [{ "type": "object" }, { "const": MIX_OF_TEST }],
            "description": "The relative frequency of each operation that the clients invoke, as in `{ put = 1, get = 2 }`, or `test` for those of a property test. Without this key, clients send only what the plan requests.",
            "additionalProperties": whole("Its share."),
        }),
        "keys": whole("The number of keys that the operations use. The default is 1."),
        "think": described("law", "The pause of a client before each operation. The default is 10 ms."),
        "rate": json!({ "type": ["number", "string"], "description": "The operations per second of all clients together, with exponential pauses. This key replaces `think`." }),
        "timeout": described("duration", "After this time without a response, a client sends the operation again, under the same id, to the next of `entries`. The default is 500 ms."),
        "patience": described("duration", "This long after the invocation, a client gives up on an operation, whose outcome is then unknown. The default is 2 s."),
        "retry": described("duration", "The pause before a client goes to the node that it was redirected to. The default is 10 ms."),
        "entries": list(reference("node"), "The nodes or groups to which clients send their requests. By default, the protocol chooses them. A `mix` with several groups needs this key."),
        "until": described("duration", "From this time on, clients invoke no new operation. By default, they go on until the end of the run."),
    };
    SWARM("Random faults, which the seed draws. Each type of fault is off in half of the runs.") = keys! {
        "from": described("duration", "The time at which the faults begin. The default is the start of the run."),
        "until": described("duration", "The time at which all faults end, and which goals call `quiet`. The default is after two thirds of the run."),
        "outage": either("The longest time that a single fault lasts, or a range from the shortest to the longest. By default, it follows the nodes' timeouts. With `adaptive = false`, the default is 1 s.", &[reference("duration"), reference("range")]),
        "adaptive": flag("With `false`, no fault depends on the timeouts or the requests of the nodes. The default is `true`."),
        "moments": list(reference("predicate"), "The events that the faults of `aimed` wait for. The default is the protocol's moments, and each change of role, write, note, probe, message, timer, sync and restart."),
        "rollbacks": json!({ "type": "boolean", "description": "A scenario with `new_version` has a rolling upgrade in every run. With `false`, no node is rolled back. The default is `true`." }),
        "swizzles": whole("The largest number of swizzles. A swizzle clogs the links of some nodes one by one, and frees them in another order."),
        "service": described("duration", "The largest mean time that a slow node needs for an event. The default is 5 ms."),
        "delay": described("duration", "The largest mean of the additional delay of messages."),
        "bandwidth": described("bandwidth", "Links get one to three periods of low bandwidth, from `rate` to sixteen times as much."),
        "buggify": flag("With `true`, nodes take the rare paths that the protocol has marked with `ctx.buggify`, at some or all of these sites."),
        "jump": described("duration", "The largest distance of a wall clock's jump. The default is 10 s."),
        "drift": described("drift", "Each clock gets a random offset, and runs at most this much faster or slower."),
        "workload": json!({ "type": "boolean", "description": "With `true`, the seed also draws the clients' mix of operations and their timeouts." }),
        "nodes": whole("The seed draws the number of nodes, from this value up to the scenario's `nodes`."),
    }, Family::ALL.into_iter().filter_map(drawn).collect();
    CHECK("The properties that are checked. By default, these are all invariants of the protocol, and its clients' history.") = keys! {
        "always": either("The names of the invariants that are checked after every event. If a run cannot check one that you name, its verdict is unknown. The default is `all`.", &[json!({ "const": "all" }), texts("")]),
    }, INVARIANTS.all.clone(), keys! {
        "never": one_or_more_texts("Predicates that must never match. `then` joins several predicates into a sequence."),
        "converge": one_or_more_texts("The fields that must become equal at all members after the faults."),
        "oracles": flag("With `true`, a run or a hunt fails when a checkpoint resets a durable field, or when a node goes back to an earlier epoch."),
        "harmless_suspects": json!({
            "description": "The suspects that a hunt should not report, because the protocol intends them. Name one, such as `late-duplicate/Heartbeat`, or a whole kind, such as `epoch`.",
            "type": "array",
            "items": { "type": "string" },
        }),
        "ignore": texts("The properties, other than goals, after whose violation a run goes on, so that another property can fail it. If none does, the verdict is unknown. `hunt --keep-going` writes this key."),
        "conformance": flag("With `true`, each call of a handler is also checked against the protocol's conformance rules."),
        "history": HISTORY.schema(),
        "goals": list(reference("goal"), "The goals, which say what must happen in every run."),
        "tentative_goals": flag("With `true`, a run that misses a goal is unknown, and does not fail. Orrery sets it if you change the conditions for which built-in goals were written."),
        "sometimes": texts("The probes that at least one run of a sweep must reach."),
        "harmless": list(json!({ "enum": Family::ALL.map(Family::name) }), "The types of fault, such as `clock-jump`, that are allowed to have no effect in any run of a sweep."),
        "stats": texts("The statistics that the report shows. By default, it shows all."),
        GROUPS: json!({
            "type": "object",
            "description": "The table `groups.NAME` has invariants that hold among the nodes of one group. Its keys are `agree`, `durable`, `one_per_epoch`, `leader_has_committed` and `never_decreases`.",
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
        "log": text("The field that holds the log: a list, or a map from positions to entries."),
        "committed": text("The field that holds the last committed position of the log. Without it, `agree` compares all entries."),
        "compacted": text("The field that counts the entries that were removed from the front of the list."),
        "first_index": whole("The position of the first element of the list. The default is 1. Write 0 if the list starts with a dummy entry."),
    };
    AGREEMENT("A `log`, a `value` or a `state`. Each text names a field of the nodes' state.") = COMMITTED_LOG.all.clone(), keys! {
        "value": text("The field that holds a decision. It must be null while the node knows none."),
        "state": text("The field that holds a state machine. Nodes with the same `applied` must have the same state."),
        "applied": text("The field that holds the last position that was applied to the `state`."),
    };
    HISTORY("The consistency that the clients' history must have. The default is the model that the protocol states, and `{}` checks none.") = keys! {
        "linearizable": json!({ "enum": [], "description": "The history must be linearizable against this model, such as `kv` for a key-value store." }),
        "guessed": flag("With `true`, the nodes may promise less than `linearizable`, so a violation only makes the verdict unknown."),
        "at_once": flag("With `true`, a run ends at the event that violates linearizability. By default, the history is checked at the end."),
        "model": json!({ "enum": all_models().collect::<Vec<_>>(), "description": "A model of `orrery check`, for a consistency other than linearizability." }),
        "consistency": text("The consistency of `model`, as `orrery check --model list` names it. The default is the model's first one."),
    };
    GOAL("Something that must happen in every run. It needs `when` or `converge`, unless it is of a property test.", "name") = keys! {
        "name": text("The name of the goal in reports."),
        "when": described("predicate", "The event or condition that reaches the goal."),
        "converge": one_or_more_texts("The fields that must become equal at all members. This key replaces `when`."),
        "after": text("The item of the plan from which `within` counts. Nothing before that item reaches the goal. The default is the start of the run."),
        "within": described("duration", "The time limit of the goal. The default is the end of the run."),
        "stays": flag("With `true`, the condition must hold at every moment from the end of `within` to the end of the run. Such a goal needs `within`."),
        "recurs": flag("With `true`, the goal must be reached again and again until the end of the run, each time at most `within` after the time before. A run that ends before the second time is due has not checked it."),
    };
}

/// `schema` adds the names from its registry, here and to `linearizable`.
fn protocol() -> Json {
    json!({ "enum": [], "description": "The protocol that the nodes run. A file needs this key, here or in `compare`." })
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
            "description": format!("One fault or a list of faults, each written as for the option `--{}`, such as `{}`.", kind.word(), kind.example()),
            "examples": [kind.example()],
        })
    })
}

/// The key of a swarm that limits the faults of `family`.
fn drawn(family: Family) -> Option<Key> {
    let name = family.name();
    let about = family.about().trim();
    let count = move || {
        whole(&format!(
            "{about} This is the largest number of such faults (type `{name}`) in a run."
        ))
    };
    let share = move || {
        described(
            "probability",
            &format!("{about} This is the largest probability of that fault (type `{name}`)."),
        )
    };
    match family.traits().drawn {
        Drawn::Count { key, .. } => Some(Key::new(key, count)),
        Drawn::Share { key, .. } => Some(Key::new(key, share)),
        Drawn::Otherwise => None,
    }
}

/// What an entry of `compare` says in place of the scenario.
fn compared() -> Json {
    let about = "Several variants of the scenario, for `orrery compare`. Each entry replaces the keys that it names.";
    let mut entry = json!({
        "type": "object",
        "description": "A name, a protocol, its parameters, and any other key of a scenario that is not the same for all.",
    });
    entry["properties"] = json!({
        "name": text("The heading of the variant in the table. The default is the name of its protocol."),
        "protocol": protocol(),
        "parameters": { "type": "object", "description": "The parameters of the variant. A variant with another protocol does not inherit those of the scenario." },
        "nodes": whole("The number of nodes of the variant."),
        "knobs": { "type": "object", "description": "New values of variables. The other variables keep their values." },
    });
    list(entry, about)
}
