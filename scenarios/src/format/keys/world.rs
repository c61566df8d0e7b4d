//! The keys of distributions, links, clocks and disks.

use serde_json::{Value as Json, json};

use orrery_sim::Geography;

use super::declare::{described, either, flag, keys, list, reference, tables, text, texts, whole};

/// The topologies that are a single word.
pub(crate) const PLAIN_TOPOLOGIES: [&str; 3] = ["clique", "ring", "star"];

tables! {
    LAW("How a duration is drawn.") = keys! {
        "constant"("A constant duration."): reference("duration"),
        "uniform"("A uniform distribution."): json!({ "type": "string", "examples": ["1ms..10ms"] }),
        "exponential"("An exponential distribution."): described("duration", "The mean."),
        "normal"("A normal distribution, truncated at zero."): NORMAL.schema(),
        "log-normal"("A log-normal distribution."): LOG_NORMAL.schema(),
        "pareto"("A Pareto distribution."): PARETO.schema(),
        "empirical"("An empirical distribution."): list(reference("duration"), "The measured durations, in any order."),
        "shifted"("A duration plus another distribution."): SHIFTED.schema(),
    };
    NORMAL("", "mean", "sd") = keys! {
        "mean": described("duration", "The mean before truncation."),
        "sd": described("duration", "The standard deviation before truncation."),
    };
    LOG_NORMAL("", "median", "sigma") = keys! {
        "median": described("duration", "The median."),
        "sigma": described("number", "The standard deviation of the natural logarithm."),
    };
    PARETO("", "scale", "shape") = keys! {
        "scale": described("duration", "The minimum."),
        "shape": described("number", "The exponent: the smaller, the heavier the tail."),
    };
    SHIFTED("", "by", "law") = keys! {
        "by": described("duration", "What is added to every draw."),
        "law": reference("law"),
    };
    BURST("Losses in bursts (Gilbert-Elliott).", "begin", "end", "loss") = keys! {
        "begin": described("probability", "How likely a good link turns bad before a message."),
        "end": described("probability", "How likely a bad link turns good before a message."),
        "loss": described("probability", "How likely a bad link loses a message."),
    };
    BANDWIDTH("The bandwidth of a link.", "rate") = keys! {
        "rate": json!({ "type": "string", "description": "Bytes per second.", "examples": ["1MB/s", "64KiB/s"] }),
        "queue": json!({ "type": "string", "description": "The size of the queue. A message that finds it full is lost. Unlimited if absent.", "examples": ["64kB"] }),
    };
    TOPOLOGY("Which links exist. If absent, all nodes are linked.") = keys! {
        "tree"("n1 is the root."): whole("How many children each node has."),
        "grid"("Filled row by row."): whole("The number of nodes in a row."),
    };
    CLOUD("Regions of the bundled cloud.", "cloud") = keys! {
        "cloud": list(json!({ "anyOf": [{ "enum": Geography::cloud().places }, reference("knob")] }), "The region of n1, n2, and so on. A short list repeats."),
    };
    RACKS("n1 is in the first rack, n2 in the second, and so on.", "racks", "within", "between") = keys! {
        "racks": whole("How many racks."),
        "within": described("law", "How long a message travels inside a rack."),
        "between": described("law", "How long a message travels from rack to rack."),
    };
    PLACES("Places of your own.", "places", "nodes", "latency") = keys! {
        "places": texts("Their names."),
        "nodes": texts("The place of n1, n2, and so on. A short list repeats."),
        "latency": list(list(reference("law"), "To each place."), "A row for each place that messages come from."),
    };
    LINK("The settings of a directed link.") = keys! {
        "latency": described("law", "How long a message travels."),
        "loss": described("probability", "How likely a message is lost."),
        "burst": reference("burst"),
        "corruption": described("probability", "How likely a message is damaged."),
        "duplicate": described("probability", "How likely a message arrives twice."),
        "fifo": flag("Whether messages arrive in the order in which they were sent."),
        "reorder": described("duration", "The longest time by which a message overtakes another."),
        "connection": either(
            "The nodes have a connection: messages arrive in order and once, until it breaks. `true`, or the time without a response after which it breaks.",
            &[reference("flag"), reference("duration")],
        ),
        "bandwidth": reference("bandwidth"),
    };
    LINK_OVERRIDE("Links with settings of their own.", "from", "to") = LINK.all.clone(), keys! {
        "from": ends("The senders."),
        "to": ends("The receivers."),
        "both": json!({ "type": "boolean", "description": "Whether the links back have the same settings." }),
    };
    CLOCK("A clock.", "node") = keys! {
        "node": reference("nodes"),
        "offset": json!({ "type": "string", "description": "Its offset at the start; `-5ms` is behind.", "examples": ["5ms", "-5ms"] }),
        "drift": reference("drift"),
        "wall": WALL.schema(),
    };
    WALL("The node's wall clock.") = keys! {
        "offset": text("How far it is ahead of true time at the start, `-3s` for behind."),
        "every": described("duration", "The time between two corrections."),
        "error": described("duration", "The largest error of a correction."),
        "drift_bound": described("drift", "The largest drift that the node assumes for its clock."),
    };
    DISK("The disks.") = keys! {
        "sync": described("law", "How long a sync takes."),
        "torn": described("probability", "How likely a crash leaves a part of the first lost record."),
        "reordered": described("probability", "How likely a crash keeps any of the unsynced records instead of the first ones."),
        "budget": BUDGET.schema(),
    };
    BUDGET("How much damage the plan may do.", "nodes", "records") = keys! {
        "nodes": whole("Nodes with damaged records at one time."),
        "records": whole("Damaged records of each of them at one time."),
    };
}

fn ends(about: &str) -> Json {
    either(about, &[reference("nodes"), json!({ "const": "all" })])
}
