//! The base of Raft: its usual setting, its sentences, and what its nodes wait for.

use orrery_sim::WorldRef;
use orrery_sim::base::Importance::{Always, Detail, Once};
use orrery_sim::base::{Base, Sentence, Wait};
use orrery_sim::registration::NoteEntry;

use crate::shared::base::{Election, waits_for_leader};

use super::{Note, Raft, Server};

pub(super) const BASE: Base = {
    let mut base = Base::new(SCENARIO, SENTENCES);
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
    Once.at("note BecameCandidate", "{node} times out, and asks for votes in term {term}"),
    Once.at("note BecamePreCandidate", "{node} times out, and asks whether it could win an election"),
    Once.at("note Truncated", "{node} deletes its log from entry {from} on: it conflicts with the leader's")
        .unless(&["R10", "R28"]),
    Once.at("note Truncated", "{node} deletes its log from entry {from} on"),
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

pub(super) fn waits(
    world: WorldRef<'_, Server>,
    notes: &mut dyn Iterator<Item = NoteEntry<Raft>>,
) -> Vec<Wait> {
    let elections = notes.filter_map(|entry| match entry.note {
        Note::BecameCandidate { .. } | Note::BecamePreCandidate { .. } => {
            Some(Election::Begun(entry.time))
        }
        Note::Elected { .. } => Some(Election::Won),
        _ => None,
    });
    waits_for_leader(world, elections)
}
