//! The schema of links, clocks and disks.

use serde_json::{Map, Value as Json, json};

use orrery_sim::Geography;

use super::{described, flag, list, map, reference, table, text, whole};

pub(super) fn definitions() -> Map<String, Json> {
    let mut all = laws();
    all.extend(places());
    all.extend(links());
    all.extend(machines());
    all
}

fn laws() -> Map<String, Json> {
    map(json!({
        "law": {
            "description": "How a duration is drawn.",
            "anyOf": [
                reference("duration"),
                table("A constant duration.", &["constant"], json!({ "constant": reference("duration") })),
                table("A uniform distribution.", &["uniform"], json!({ "uniform": { "type": "string", "examples": ["1ms..10ms"] } })),
                table("An exponential distribution.", &["exponential"], json!({ "exponential": described("duration", "The mean.") })),
                table("A normal distribution, truncated at zero.", &["normal"], json!({ "normal": table("", &["mean", "sd"], json!({
                    "mean": described("duration", "The mean before truncation."),
                    "sd": described("duration", "The standard deviation before truncation."),
                })) })),
                table("A log-normal distribution.", &["log-normal"], json!({ "log-normal": table("", &["median", "sigma"], json!({
                    "median": described("duration", "The median."),
                    "sigma": described("number", "The standard deviation of the natural logarithm."),
                })) })),
                table("A Pareto distribution.", &["pareto"], json!({ "pareto": table("", &["scale", "shape"], json!({
                    "scale": described("duration", "The minimum."),
                    "shape": described("number", "The exponent: the smaller, the heavier the tail."),
                })) })),
                table("An empirical distribution.", &["empirical"], json!({ "empirical": list(reference("duration"), "The measured durations, in any order.") })),
                table("A duration plus another distribution.", &["shifted"], json!({ "shifted": table("", &["by", "law"], json!({
                    "by": described("duration", "What is added to every draw."),
                    "law": reference("law"),
                })) })),
            ],
        },
        "burst": table("Losses in bursts (Gilbert-Elliott).", &["begin", "end", "loss"], json!({
            "begin": described("probability", "How likely a good link turns bad before a message."),
            "end": described("probability", "How likely a bad link turns good before a message."),
            "loss": described("probability", "How likely a bad link loses a message."),
        })),
        "bandwidth": table("The bandwidth of a link.", &["rate"], json!({
            "rate": { "type": "string", "description": "Bytes per second.", "examples": ["1MB/s", "64KiB/s"] },
            "queue": { "type": "string", "description": "The size of the queue. A message that finds it full is lost. Unlimited if absent.", "examples": ["64kB"] },
        })),
    }))
}

fn places() -> Map<String, Json> {
    let node_places = |about| list(json!({ "type": "string" }), about);
    map(json!({
        "topology": {
            "description": "Which links exist. If absent, all nodes are linked.",
            "anyOf": [
                { "enum": ["clique", "ring", "star"] },
                table("n1 is the root.", &["tree"], json!({ "tree": whole("How many children each node has.") })),
                table("Filled row by row.", &["grid"], json!({ "grid": whole("The number of nodes in a row.") })),
                reference("knob"),
            ],
        },
        "geography": {
            "description": "The locations of the nodes, which determine the latencies.",
            "anyOf": [
                table("Regions of the bundled cloud.", &["cloud"], json!({
                    "cloud": list(json!({ "anyOf": [{ "enum": Geography::cloud().places }, reference("knob")] }), "The region of n1, n2, and so on. A short list repeats."),
                })),
                table("n1 is in the first rack, n2 in the second, and so on.", &["racks", "within", "between"], json!({
                    "racks": whole("How many racks."),
                    "within": described("law", "How long a message travels inside a rack."),
                    "between": described("law", "How long a message travels from rack to rack."),
                })),
                table("Places of your own.", &["places", "nodes", "latency"], json!({
                    "places": node_places("Their names."),
                    "nodes": node_places("The place of n1, n2, and so on. A short list repeats."),
                    "latency": list(list(reference("law"), "To each place."), "A row for each place that messages come from."),
                })),
            ],
        },
    }))
}

fn links() -> Map<String, Json> {
    let laws = json!({
        "latency": described("law", "How long a message travels."),
        "loss": described("probability", "How likely a message is lost."),
        "burst": reference("burst"),
        "corruption": described("probability", "How likely a message is damaged."),
        "duplicate": described("probability", "How likely a message arrives twice."),
        "fifo": flag("Whether messages arrive in the order in which they were sent."),
        "reorder": described("duration", "The longest time by which a message overtakes another."),
        "connection": {
            "description": "The nodes have a connection: messages arrive in order and once, until it breaks. `true`, or the time without a response after which it breaks.",
            "anyOf": [reference("flag"), reference("duration")],
        },
        "bandwidth": reference("bandwidth"),
    });
    let mut overriding = laws.clone();
    let ends = |about: &str| json!({ "description": about, "anyOf": [reference("nodes"), { "const": "all" }] });
    overriding["from"] = ends("The senders.");
    overriding["to"] = ends("The receivers.");
    overriding["both"] = json!({ "type": "boolean", "description": "Whether the links back have the same settings." });
    map(json!({
        "link": table("The settings of a directed link.", &[], laws),
        "link_override": table("Links with settings of their own.", &["from", "to"], overriding),
    }))
}

fn machines() -> Map<String, Json> {
    map(json!({
        "clock": table("A clock.", &["node"], json!({
            "node": reference("nodes"),
            "offset": { "type": "string", "description": "Its offset at the start; `-5ms` is behind.", "examples": ["5ms", "-5ms"] },
            "drift": reference("drift"),
            "wall": table("The node's wall clock.", &[], json!({
                "offset": text("How far it is ahead of true time at the start, `-3s` for behind."),
                "every": described("duration", "The time between two corrections."),
                "error": described("duration", "The largest error of a correction."),
                "drift_bound": described("drift", "The largest drift that the node assumes for its clock."),
            })),
        })),
        "disk": table("The disks.", &[], json!({
            "sync": described("law", "How long a sync takes."),
            "torn": described("probability", "How likely a crash leaves a part of the first lost record."),
            "reordered": described("probability", "How likely a crash keeps any of the unsynced records instead of the first ones."),
            "budget": table("How much damage the plan may do.", &["nodes", "records"], json!({
                "nodes": whole("Nodes with damaged records at one time."),
                "records": whole("Damaged records of each of them at one time."),
            })),
        })),
    }))
}
