//! The base of Multi-Paxos: its usual setting, and the sentences for stepping through a run.

use orrery_sim::base::Importance::{Always, Detail};
use orrery_sim::base::{Base, Sentence};

use super::units;

pub(super) const BASE: Base = {
    let mut base = Base::new(SCENARIO, SENTENCES);
    base.units = units::UNITS;
    base.topic = units::topic;
    base.history = Some("kv");
    base.needs = Some("Multi-Paxos needs a quorum that can communicate");
    base.target = "leader";
    base.aliases = &[("proposer", "leader"), ("acceptor", "follower")];
    base
};

const SCENARIO: &str = r#"
nodes = 5
stop_at = "10s"
link = { latency = { uniform = "8ms..14ms" } }
disk = { sync = "1ms" }
clients = { count = 2, think = { exponential = "60ms" }, timeout = "300ms", retry = "50ms", patience = "10s", keys = 1, mix = { put = 1, get = 2 } }
"#;

#[rustfmt::skip]
const SENTENCES: &[Sentence] = &[
    Always.at("note Adopted", "{node} has the promises of a quorum, and leads ballot {ballot}")
        .unless(&["P13"]),
    Always.at("note Adopted", "{node} leads ballot {ballot}"),
    Detail.at("note Scouting", "Phase 1: {node} asks for promises for ballot {ballot}"),
    Detail.at("note Preempted", "{node} learns of the higher ballot {by}, and gives up {ballot}"),
    Always.at("note Retired", "{node} is no acceptor any more, and steps down"),
    Detail.at("note Proposed where fills_gap", "{node} fills the gap at slot {slot} with a no-op"),
    Detail.at("note Proposed", "Phase 2: {node} proposes a command for slot {slot}"),
    Detail.at("note Chosen", "{node} learns that the command of slot {slot} is chosen"),
    Detail.at(r#"complete Get where payload ~ "(""#, "{client} reads {payload} from {node}"),
    Detail.at("note Performed", "{node} performs the command of slot {slot}"),
    Detail.at(r#"invoke where node.role != "leader""#, "{client} asks {node}, which does not lead"),
    Always.at("note DiskLost", "{node} has lost its promises, so it may only learn from now on"),
    Always.at("crash leader where any(up)", "The leader {node} crashes. The others will notice only its silence"),
    Always.at("crash", "{node} crashes. What it has promised and accepted stays on disk"),
];
