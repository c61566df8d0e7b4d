//! The library's messages, with a short text for counterexamples.

use std::fmt;

use orrery_sim::Kind;
use orrery_sim::foreign::Printed;
use raft_io::Message;

#[derive(Clone)]
pub struct Packet(pub Message);

pub fn packet(message: Message) -> Printed<Packet> {
    Printed::new(kind(&message), Packet(message))
}

const fn kind(message: &Message) -> Kind {
    let (index, name) = match message {
        Message::PreVote(_) => (0, "PreVote"),
        Message::PreVoteReply(_) => (1, "PreVoteReply"),
        Message::RequestVote(_) => (2, "RequestVote"),
        Message::RequestVoteReply(_) => (3, "Vote"),
        Message::AppendEntries(_) => (4, "Append"),
        Message::AppendEntriesReply(_) => (5, "AppendReply"),
        Message::InstallSnapshot(_) => (6, "Snapshot"),
        Message::InstallSnapshotReply(_) => (7, "SnapshotReply"),
        Message::TimeoutNow(_) => (8, "TimeoutNow"),
        Message::ReadProbe(_) => (9, "ReadProbe"),
        Message::ReadProbeReply(_) => (10, "ReadProbeReply"),
        _ => (11, "Other"),
    };
    Kind { index, name }
}

/// `5@t2` is entry 5, of term 2. It stands for the entry's command too.
impl fmt::Debug for Packet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} t{}", kind(&self.0).name, self.0.term())?;
        match &self.0 {
            Message::PreVote(it) => write!(f, ", last {}@t{}", it.last_log_index, it.last_log_term),
            Message::PreVoteReply(it) => write!(f, ", {}", it.vote_granted),
            Message::RequestVote(it) => {
                let forced = if it.force { ", forced" } else { "" };
                write!(f, ", last {}@t{}{forced}", it.last_log_index, it.last_log_term)
            }
            Message::RequestVoteReply(it) => write!(f, ", {}", it.vote_granted),
            Message::AppendEntries(it) => {
                write!(
                    f,
                    ", {} after {}@t{}",
                    it.entries.len(),
                    it.prev_log_index,
                    it.prev_log_term
                )?;
                write!(f, ", commit {}", it.leader_commit)
            }
            Message::AppendEntriesReply(it) if it.success => write!(f, ", has {}", it.match_index),
            Message::AppendEntriesReply(it) => {
                write!(f, ", conflict {}@t{}", it.conflict_index, it.conflict_term)
            }
            Message::InstallSnapshot(it) => {
                write!(f, ", {}@t{}", it.snapshot.index, it.snapshot.term)
            }
            Message::InstallSnapshotReply(it) => write!(f, ", has {}", it.last_index),
            Message::ReadProbe(it) => write!(f, ", round {}", it.seq),
            Message::ReadProbeReply(it) => write!(f, ", round {}", it.seq),
            _ => Ok(()),
        }
    }
}
