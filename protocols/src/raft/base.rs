//! The base of Raft: its usual setting, and the sentences for stepping through a run.

use orrery_sim::base::Importance::{Always, Detail};
use orrery_sim::base::{Base, Sentence};

use super::units;

pub(super) const BASE: Base = {
    let mut base = Base::new(SCENARIO, SENTENCES);
    base.units = units::UNITS;
    base.topic = units::topic;
    base.history = Some("kv");
    base.needs = Some("Raft needs a majority that can communicate");
    base.target = "leader";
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
    Always.at("note Elected", "{node} wins a majority, and leads term {term}")
        .unless(&["R12", "R13", "R15", "R25"]),
    Always.at("note Elected", "{node} leads term {term}"),
    Detail.at("note BecameCandidate", "{node} times out, and asks for votes in term {term}"),
    Detail.at("note BecamePreCandidate", "{node} times out, and asks whether it could win an election"),
    Detail.at("note Truncated", "{node} deletes its log from entry {from} on: it conflicts with the leader's")
        .unless(&["R10", "R28"]),
    Detail.at("note Truncated", "{node} deletes its log from entry {from} on"),
    Always.at("note SteppedDown where term < node.current_term", "{node} learns of a higher term, and steps down"),
    Always.at("note LostQuorum", "{node} has not heard from a majority, and steps down"),
    Always.at("note SteppedDown", "{node} steps down"),
    Detail.at("note Voted where candidate != node", "{node} votes for {candidate} in term {term}"),
    Detail.at(r#"deliver RequestVoteResponse where vote_granted = false and to.role = "candidate""#, "{from} refuses its vote to {to}"),
    Detail.at("complete Put", "{node} has committed the write, and responds to {client}")
        .unless(&["R34"]),
    Detail.at("complete Put", "{node} tells {client} that the write is done"),
    Detail.at(r#"complete Get where payload ~ "(""#, "{client} reads {payload} from {node}"),
    Detail.at("complete Get", "{node} tells {client} that the key has no value"),
    Detail.at(r#"note Committed where node.role = "leader""#, "{node} commits its log up to entry {index}"),
    Detail.at(r#"invoke Put where node.role = "leader""#, "{client} asks the leader {node} to write {key}={value}"),
    Detail.at(r#"invoke Get where node.role = "leader""#, "{client} asks {node} for {key}"),
    Detail.at(r#"invoke where node.role != "leader""#, "{client} asks {node}, which does not lead"),
    Detail.at(r#"write append where payload = "Append" and node.role = "leader""#, "{node} appends entry {index}, and sends it to its followers"),
    Detail.at(r#"write append where payload = "Append" and entry.payload.Command = "NoOp""#, "{node} copies entry {index}, the no-op of term {entry.term}"),
    Detail.at(r#"write append where payload = "Append""#, "{node} copies entry {index} from the leader"),
    Detail.at("become follower", "{node} gives up its election, and becomes a follower"),
    Detail.at("note Committed where min(commit_index) = max(commit_index)", "All running servers have committed the same entries")
        .unless(&["R9", "R11"]),
    Always.at("crash leader where any(up)", "The leader {node} crashes. The others will notice only its silence"),
    Always.at("crash", "{node} crashes. Its term, its vote and its log stay on disk")
        .unless(&["R2", "R3", "R4", "R41"]),
    Always.at("restart", "{node} restarts as a follower, with what its disk has kept"),
];
