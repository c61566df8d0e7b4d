//! The base of two-phase commit between banks: its usual setting, and the sentences for stepping through a run.

use orrery_sim::base::Importance::{Always, Detail};
use orrery_sim::base::{Base, Sentence};

use super::units;

pub(super) const BASE: Base = {
    let mut base = Base::new(SCENARIO, SENTENCES);
    base.units = units::UNITS;
    base.topic = units::topic;
    base.needs = Some("A transaction needs its coordinator and each of its banks");
    base.target = "coordinator";
    // The first vote arrives somewhere. In linear commit and in Paxos Commit, it goes to another node than the coordinator,
    // inside another message.
    base.at_work =
        Some(r#"deliver where name = "Vote" or name = "Abort" or from.role = "uncertain""#);
    base.aliases = &[("leader", "coordinator"), ("bank", "participant")];
    base
};

const SCENARIO: &str = r#"
nodes = 3
stop_at = "10s"
link = { latency = { uniform = "8ms..14ms" } }
disk = { sync = "1ms" }
clients = { count = 1, think = { uniform = "100ms..200ms" }, timeout = "1s", retry = "200ms", patience = "10s", keys = "$nodes", mix = { transfer = 1 } }
"#;

#[rustfmt::skip]
const SENTENCES: &[Sentence] = &[
    Detail.at(r#"note Decided where node.role = "coordinator" and outcome = "commit""#, "Phase 2: {node} decides to commit"),
    Detail.at(r#"note Decided where node.role = "coordinator""#, "Phase 2: {node} decides to {outcome}"),
    Detail.at(r#"note Voted where vote = "No""#, "{node} votes no, and aborts"),
    Always.at("note Heuristic", "{node} waits no longer, and decides alone to {outcome}"),
    Detail.at("note TookOver", "{node} takes over from the silent coordinator"),
    Detail.at("note Decided", "{node} carries out the {outcome}, and releases its locks")
        .unless(&["T10"]),
    Detail.at("note Decided", "{node} carries out the {outcome}"),
    // An abort can arrive before the vote is on disk.
    Detail.at(r#"note Prepared where node.role = "uncertain""#, "{node} has voted yes. It is uncertain, and may not decide alone")
        .unless(&["T3", "T4"]),
    Detail.at(r#"note Prepared where node.role = "uncertain""#, "{node} has voted yes, and is uncertain"),
    Detail.at(r#"note Voted where vote = "Yes""#, "{node} can commit, and forces its vote to disk before it responds")
        .unless(&["T1", "T16"]),
    Detail.at("note Began", "Phase 1: the accounts are locked, and {node} asks for votes"),
    Detail.at("note Counted", "{node} counts the vote of {from}: {vote}"),
    Detail.at("become participant", "{node} receives the decision")
        .unless(&["T3", "T4", "T9"]),
    Detail.at("note Waits", "The transfer waits at {node}: another one holds the lock"),
    Detail.at("send Inquiry", "{from} is blocked. It keeps its locks, and asks for the decision")
        .unless(&["T10"]),
    Detail.at("complete Transfer", "{client} learns that its transfer has committed"),
    Detail.at("fail Transfer", "{client} learns that its transfer has aborted"),
    Detail.at("invoke Transfer", "{client} asks {node} for a transfer"),
    Always.at("crash coordinator", "The coordinator {node} crashes. Only what is on its disk survives"),
    Always.at("crash", "{node} crashes. Only what is on its disk survives"),
    Always.at("restart", "{node} restarts, and reads its log"),
];
