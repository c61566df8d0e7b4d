//! The roles of a server, each with what only it needs.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use serde::Serialize;

use orrery_sim::{NodeId, OperationId, Position};

use crate::shared::kv::Operation;

use super::administration;
use super::by_server::ByServer;
use super::check_quorum::Contact;
use super::lease::Lease;
use super::membership::CatchUp;
use super::numbers::{Index, Round};
use super::snapshot::Sending;

/// The role of a server in its current term.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) enum Role {
    /// Follows a leader, or waits for one.
    Follower {
        /// The leader of the current term, once it is known. Clients are redirected to it.
        leader: Option<NodeId>,
    },
    /// It would start an election if others would vote for it (dissertation, §9.6).
    PreCandidate {
        /// The servers that would vote for it, including itself, in the order of arrival.
        would_vote: Vec<NodeId>,
    },
    /// Wants to lead.
    Candidate {
        /// The servers that voted for it, including itself, in the order of arrival. In raft.tla this is a set.
        votes_granted: Vec<NodeId>,
    },
    /// Leads.
    Leader(Box<Leadership>),
}

/// Volatile state on leaders (figure 2), made afresh at each election.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Leadership {
    /// For each follower, the next entry to send: a guess that refusals correct.
    pub next_index: ByServer<Index>,
    /// For each server, the index up to which its durable log is known to agree with this one. This is never a guess,
    /// because entries are committed on its basis.
    pub match_index: ByServer<Index>,
    /// Our own entries that are not known to be on our disk, with their places in the journal.
    pub unsynced: VecDeque<(Position, Index)>,
    /// The writes that clients requested here and that are not applied yet.
    pub asked: BTreeSet<OperationId>,
    /// The latest round of heartbeats.
    pub round: Round,
    /// For each follower, the latest round that it answered.
    pub acknowledged: ByServer<Round>,
    /// Reads that wait for us to commit an entry of our term.
    pub parked: Vec<(OperationId, Reader)>,
    /// Reads that wait for a round, in the order of their rounds.
    pub reads: VecDeque<Read>,
    /// The snapshots that are being sent to followers, because the log no longer contains the entries that they need.
    pub sending: BTreeMap<NodeId, Sending>,
    /// The membership changes that administrators requested. The first one is in progress.
    pub changes: VecDeque<(OperationId, administration::Request)>,
    /// The new servers of that one, until they have caught up.
    pub catch_up: Option<CatchUp>,
    /// When it last heard from each follower (`check_quorum.rs`).
    pub contact: Contact,
    /// Until then, no other leader can be elected (`lease.rs`).
    pub lease: Lease,
}

/// A read in progress (dissertation, §6.4).
#[expect(clippy::struct_field_names, reason = "the dissertation calls it readIndex")]
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Read {
    /// Which of which client.
    pub id: OperationId,
    /// Who is to be told.
    pub reader: Reader,
    /// The commit index when the read began. The state must be at least as new.
    pub read_index: Index,
    /// The round that proves that we still led after the read began.
    pub round: Round,
}

/// The reader that waits for the leader's confirmation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) enum Reader {
    /// The client, for the value.
    Client(Operation),
    /// A follower that will answer the client, for the read index.
    Follower(NodeId),
}

impl Leadership {
    /// The state of a new leader, `id`, of these peers. Its log ends at `last` and is on its disk.
    pub(super) fn new(id: NodeId, peers: &[NodeId], last: Index) -> Self {
        let matches = peers.iter().map(|peer| (*peer, Index(0)));
        Self {
            next_index: peers.iter().map(|peer| (*peer, last.next())).collect(),
            match_index: matches.chain([(id, last)]).collect(),
            unsynced: VecDeque::new(),
            asked: BTreeSet::new(),
            round: Round(0),
            acknowledged: peers.iter().map(|peer| (*peer, Round(0))).collect(),
            parked: vec![],
            reads: VecDeque::new(),
            sending: BTreeMap::new(),
            changes: VecDeque::new(),
            catch_up: None,
            contact: Contact::default(),
            lease: Lease::default(),
        }
    }

    /// The log of `peer` agrees with ours up to `index`, on its disk.
    pub(super) fn matches(&mut self, peer: NodeId, index: Index) {
        let matched = self.match_index.get_or_insert(peer, Index(0));
        *matched = index.max(*matched);
        let next = self.next_index.get_or_insert(peer, Index(0));
        *next = matched.next().max(*next);
    }

    /// The reads that wait for this leader: nothing was done for them.
    pub(crate) fn waiting_reads(&self) -> impl Iterator<Item = (OperationId, &Reader)> {
        let parked = self.parked.iter().map(|(id, reader)| (*id, reader));
        parked.chain(self.reads.iter().map(|read| (read.id, &read.reader)))
    }
}
