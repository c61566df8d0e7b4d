//! The base of gossip: its usual setting, and the sentences for stepping through a run.

use orrery_sim::base::Importance::{Always, Detail};
use orrery_sim::base::{Base, Sentence};

use super::units;

pub(super) const BASE: Base = {
    let mut base = Base::new(SCENARIO, SENTENCES);
    base.units = units::UNITS;
    base.achieves = Some("all running sites have the same data");
    base.at_work = Some("note Adopted");
    base
};

const SCENARIO: &str = r#"
nodes = 16
stop_at = "30s" # Convergence is due some forty rounds of anti-entropy after the last change.
parameters = { distribute = "rumor", anti_entropy = "400ms" }
link = { latency = { uniform = "20ms..40ms" } }
disk = { sync = "1ms" }
clients = { count = 1, think = "1200ms", timeout = "300ms", retry = "50ms", patience = "10s", until = "7s", keys = 8, mix = { put = 1 } }
"#;

#[rustfmt::skip]
const SENTENCES: &[Sentence] = &[
    Detail.at("note Updated where key in node.hot", "{node} gets the update {key}, and starts a rumor"),
    Detail.at("note Updated", "{node} gets the update {key}"),
    Detail.at("note Adopted where all(entries = node.entries)", "{node} learns {key} from {from}. All running sites agree"),
    Detail.at(r#"note Adopted where by = "AntiEntropy""#, "Anti-entropy: {node} compares its data with {from}, and gets {key}"),
    Detail.at("note Adopted where key in node.hot", "{node} hears the rumor {key} from {from}, and spreads it"),
    Detail.at("note Adopted", "{node} learns {key} from {from}"),
    Detail.at("note Reactivated", "{by} offers the deleted {key}, so {node} wakes its death certificate"),
    Always.at("crash where any(up)", "{node} crashes. Gossip needs no particular site"),
];
