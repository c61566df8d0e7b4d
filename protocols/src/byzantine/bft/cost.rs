//! What a finished request costs in messages between replicas. A request is *finished* when its client has accepted the result.
//!
//! An *attempt* is one try to order a command: in PBFT a sequence number in a view, and in `HotStuff` a view. Only the messages of
//! the attempts that have ordered a finished request count. Checkpoints and view changes are no part of any attempt.

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::registration::NoteEntry;
use orrery_sim::{NodeId, WorldRef};

use super::messages::{HotStuffMessage, Message, Note, PbftMessage};
use super::replica::Replica;
use super::{Algorithm, Bft};
use crate::shared::kit::{counts_lost_until, kept_states};

/// The kinds of messages that belong to attempts. In `HotStuff`, `NewView` does too.
const KINDS: [&str; 6] = ["PrePrepare", "Prepare", "Commit", "Vote", "PreCommit", "Decide"];

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Attempt {
    view: u64,
    /// It is 0 in `HotStuff`.
    sequence: usize,
}

impl Attempt {
    const fn new(view: u64, sequence: usize, is_hotstuff: bool) -> Self {
        Self { view, sequence: if is_hotstuff { 0 } else { sequence } }
    }

    /// The attempt that a message belongs to, if any.
    pub(super) const fn of(message: &Message) -> Option<Self> {
        match message {
            Message::Pbft(
                PbftMessage::PrePrepare { view, sequence, .. }
                | PbftMessage::Prepare { view, sequence, .. }
                | PbftMessage::Commit { view, sequence, .. },
            ) => Some(Self { view: *view, sequence: *sequence }),
            Message::HotStuff(
                HotStuffMessage::NewView { view, .. }
                | HotStuffMessage::Prepare { view, .. }
                | HotStuffMessage::Vote { view, .. },
            ) => Some(Self { view: *view, sequence: 0 }),
            Message::HotStuff(
                HotStuffMessage::PreCommit { justify }
                | HotStuffMessage::Commit { justify }
                | HotStuffMessage::Decide { justify },
            ) => Some(Self { view: justify.view, sequence: 0 }),
            _ => None,
        }
    }
}

/// The mean number of messages of a finished request, in thousandths.
pub(super) fn per_request(world: WorldRef<'_, Replica>, notes: &[NoteEntry<Bft>]) -> Option<u64> {
    let is_hotstuff = world.config(NodeId(1)).parameters.algorithm == Algorithm::Hotstuff;
    let finished = finished_attempts(notes, is_hotstuff);
    // A crash may have erased what a replica had sent in an attempt that came to nothing.
    let lost_until = counts_lost_until(world);
    for entry in notes.iter().take_while(|entry| Some(entry.time) <= lost_until) {
        if let Note::Proposed { view, sequence, .. } | Note::Prepared { view, sequence, .. } =
            entry.note
            && !finished.contains(&Attempt::new(view, sequence, is_hotstuff))
        {
            return None;
        }
    }
    let kinds = world.counters().messages();
    let of_attempts =
        kinds.filter(|(kind, _)| KINDS.contains(kind) || (is_hotstuff && *kind == "NewView"));
    let mut messages: u64 = of_attempts.map(|(_, count)| count.sent).sum();
    for replica in kept_states(world).values() {
        let others = replica.service.sent.iter().filter(|(attempt, _)| !finished.contains(attempt));
        messages = messages.saturating_sub(others.map(|(_, count)| count).sum());
    }
    (messages * 1_000).checked_div(finished.len() as u64)
}

/// For each finished request, the last attempt in which a loyal replica had prepared it by then.
fn finished_attempts(notes: &[NoteEntry<Bft>], is_hotstuff: bool) -> BTreeSet<Attempt> {
    let mut prepared = BTreeMap::new();
    let mut finished = BTreeSet::new();
    for entry in notes {
        match entry.note {
            Note::Prepared { view, sequence, command } => {
                prepared.insert(command, Attempt::new(view, sequence, is_hotstuff));
            }
            Note::Accepted { command, .. } => finished.extend(prepared.get(&command)),
            _ => {}
        }
    }
    finished
}
