//! The keys of distributions, links, clocks and disks.

use serde_json::{Value as Json, json};

use orrery_sim::Geography;

use super::declare::{described, either, flag, keys, list, reference, tables, text, texts, whole};

/// The topologies that are a single word.
pub(crate) const PLAIN_TOPOLOGIES: [&str; 3] = ["clique", "ring", "star"];

tables! {
    LAW("How a duration is drawn.") = keys! {
        "constant": described("duration", "The duration is always the same."),
        "uniform": json!({ "type": "string", "description": "The duration is drawn uniformly from a range such as `1ms..10ms`, without its end.", "examples": ["1ms..10ms"] }),
        "exponential": described("duration", "The duration is drawn from an exponential distribution with this mean."),
        "normal": NORMAL.schema(),
        "log-normal": LOG_NORMAL.schema(),
        "pareto": PARETO.schema(),
        "empirical": list(reference("duration"), "These measured durations, in any order, are taken as quantiles at even steps. A duration is drawn uniformly between two neighbours."),
        "shifted": SHIFTED.schema(),
    };
    NORMAL("The duration is drawn from a normal distribution, which is truncated at zero.", "mean", "sd") = keys! {
        "mean": described("duration", "The mean before truncation."),
        "sd": described("duration", "The standard deviation before truncation."),
    };
    LOG_NORMAL("The duration is drawn from a log-normal distribution, in which a few values are much longer than the median.", "median", "sigma") = keys! {
        "median": described("duration", "The median of the durations."),
        "sigma": described("number", "The standard deviation of the natural logarithm."),
    };
    PARETO("The duration is drawn from a Pareto distribution. Its variance is infinite for shapes up to 2, and its mean for shapes up to 1.", "scale", "shape") = keys! {
        "scale": described("duration", "The shortest duration."),
        "shape": described("number", "The exponent. A smaller one gives a heavier tail."),
    };
    SHIFTED("The duration is a fixed part plus a draw from another distribution.", "by", "law") = keys! {
        "by": described("duration", "The time that is added to every draw."),
        "law": described("law", "The distribution of the other part."),
    };
    BURST("Messages are lost in bursts, because the link alternates between a good and a bad state (the Gilbert-Elliott model).", "begin", "end", "loss") = keys! {
        "begin": described("probability", "The probability that a good link turns bad before a message."),
        "end": described("probability", "The probability that a bad link turns good before a message."),
        "loss": described("probability", "The probability that a bad link loses a message."),
    };
    BANDWIDTH("The link transmits only so many bytes per second, and messages queue behind each other.", "rate") = keys! {
        "rate": json!({ "type": "string", "description": "The bytes per second, such as `1MB/s` or `64KiB/s`.", "examples": ["1MB/s", "64KiB/s"] }),
        "queue": json!({ "type": "string", "description": "The size of the queue, such as `64kB`. A message that finds it full is lost. By default, the queue is unlimited.", "examples": ["64kB"] }),
    };
    TOPOLOGY("The links that exist. The default `clique` links all nodes, `ring` links neighbours, and `star` links n1 with each other node.") = keys! {
        "tree": whole("The nodes form a tree with n1 as its root, and with this many children for each node."),
        "grid": whole("The nodes fill a grid row by row, with this many nodes in a row."),
    };
    CLOUD("Regions of the bundled cloud.", "cloud") = keys! {
        "cloud": list(json!({ "anyOf": [{ "enum": Geography::cloud().places }, reference("knob")] }), "The cloud regions of n1, n2 and so on. A list that is too short is repeated."),
    };
    RACKS("n1 is in the first rack, n2 in the second, and so on.", "racks", "within", "between") = keys! {
        "racks": whole("The number of racks. n1 is in the first rack, n2 in the second, and so on."),
        "within": described("law", "The time that a message travels inside a rack."),
        "between": described("law", "The time that a message travels from one rack to another."),
    };
    PLACES("Places of your own.", "places", "nodes", "latency") = keys! {
        "places": texts("The names of your own places."),
        "nodes": texts("The places of n1, n2 and so on. A list that is too short is repeated."),
        "latency": list(list(reference("law"), "To each place."), "The times that messages travel, with a row for each place that they come from, and a column for each place that they go to."),
    };
    LINK("The settings of a directed link.") = keys! {
        "latency": described("law", "The time that a message travels. The default is 0."),
        "loss": described("probability", "The probability that a message is lost. The default is 0."),
        "burst": reference("burst"),
        "corruption": described("probability", "The probability that a message is damaged. The default is 0."),
        "duplicate": described("probability", "The probability that a message arrives twice. The default is 0."),
        "fifo": flag("With `true`, messages arrive in the order in which they were sent. By default, they can overtake each other."),
        "reorder": described("duration", "A message overtakes another by at most this time. This key excludes `fifo = true`."),
        "connection": either(
            "The nodes have a connection, on which messages arrive once and in order until it breaks. The value is the time without a response after which it breaks, and `true` means 1 s. This key excludes `fifo` and `reorder`.",
            &[reference("flag"), reference("duration")],
        ),
        "bandwidth": reference("bandwidth"),
    };
    LINK_OVERRIDE("Links with settings of their own.", "from", "to") = LINK.all.clone(), keys! {
        "from": ends("The senders of the links that the entry changes."),
        "to": ends("The receivers of the links that the entry changes."),
        "both": json!({ "type": "boolean", "description": "With `true`, the links in the opposite direction get the same settings." }),
    };
    CLOCK("A clock.", "node") = keys! {
        "node": described("nodes", "The nodes that have such a clock."),
        "offset": json!({ "type": "string", "description": "The clock is this far ahead of true time at the start, and `-5ms` puts it behind. The default is 0.", "examples": ["5ms", "-5ms"] }),
        "drift": described("drift", "The clock runs this much faster than true time. The default is 0."),
        "wall": WALL.schema(),
    };
    WALL("The node's wall clock, which tells the time of day, and which timers ignore.") = keys! {
        "offset": text("The wall clock is this far ahead of true time at the start, and `-3s` puts it behind. The default is 0."),
        "every": described("duration", "The time between two corrections of the wall clock. By default, it is never corrected."),
        "error": described("duration", "The largest error that remains after a correction. The default is 0."),
        "drift_bound": described("drift", "The largest drift that the node assumes for its clock. The default is 0."),
    };
    DISK("The settings of all disks.") = keys! {
        "sync": described("law", "The time that a sync takes. The default is 0, but 1 to 20 ms for the protocol `linux`."),
        "torn": described("probability", "The probability that a crash leaves a part of the first lost record. The default is 0."),
        "reordered": described("probability", "The probability that a crash keeps any of the unsynced records, and not only the oldest ones. The default is 0."),
        "budget": BUDGET.schema(),
    };
    BUDGET("The damage that the plan may do to records. A fault beyond this budget is not applied. By default, there is no limit.", "nodes", "records") = keys! {
        "nodes": whole("The largest number of nodes that have damaged records at one time."),
        "records": whole("The largest number of damaged records on each of these nodes."),
    };
}

fn ends(about: &str) -> Json {
    either(about, &[reference("nodes"), json!({ "const": "all" })])
}
