//! Workarounds for the library's bugs. With all of them the tests pass, and without one they meet only that bug.

use raft_io::{Event, Message, RaftLog, RaftNode};
use serde::Serialize;

use crate::disk::Disk;

/// Each guard keeps one kind of input from the library.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum Guard {
    /// The leader's commit index, if it comes with entries that end below the node's own.
    OldEntries,
    /// A change of members before the leader has committed an entry of its own term.
    EarlyChange,
    /// A read at a leader that is removing itself.
    ReadAtRemovedLeader,
    /// A read probe of an earlier term.
    OldProbe,
    /// The removal of a leader that has only one other voter.
    LeaderOfTwoLeaves,
}

const ALL: [Guard; 5] = [
    Guard::OldEntries,
    Guard::EarlyChange,
    Guard::ReadAtRemovedLeader,
    Guard::OldProbe,
    Guard::LeaderOfTwoLeaves,
];

/// What the library may see of an event, with all guards but those that are `lifted`.
pub fn filter(mut event: Event, lifted: &[Guard], library: &RaftNode<Disk>) -> Option<Event> {
    for guard in ALL {
        if !lifted.contains(&guard) && guard.applies(&event, library) {
            let Event::Message(Message::AppendEntries(append)) = &mut event else { return None };
            append.leader_commit = 0;
        }
    }
    Some(event)
}

impl Guard {
    fn applies(self, event: &Event, library: &RaftNode<Disk>) -> bool {
        match (self, event) {
            (Self::OldEntries, Event::Message(Message::AppendEntries(append))) => {
                let last = append.prev_log_index + append.entries.len() as u64;
                last < library.commit_index()
                    || append.prev_log_index < library.log().snapshot_index()
            }
            (
                Self::EarlyChange,
                Event::AddServer(_) | Event::PromoteLearner(_) | Event::RemoveServer(_),
            ) => library.log().term_at(library.commit_index()) != Some(library.term()),
            (Self::ReadAtRemovedLeader, Event::Read { .. }) => {
                !library.members().contains(&library.id())
            }
            (Self::OldProbe, Event::Message(Message::ReadProbe(probe))) => {
                probe.term < library.term()
            }
            (Self::LeaderOfTwoLeaves, Event::RemoveServer(id)) => {
                *id == library.id() && library.members().len() == 2
            }
            _ => false,
        }
    }
}
