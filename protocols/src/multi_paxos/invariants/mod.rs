//! The invariants. Each is a monitor whose memory is outside of the processes and survives their crashes. After an
//! event it checks only the process that handled the event, and only what is new there.
//!
//! | monitor | property | where |
//! |---|---|---|
//! | [`Agreement`] | one command chosen per slot; with Validity, P2c and Integrity | Paxos Made Simple, §2.1, §2.2 |
//! | [`PromisesIncrease`] | an acceptor's ballot never falls, whatever crashes, and what it accepts is at least that | PMMC, §2.2, invariants A1 and A2 |
//! | [`UniqueBallots`] | each ballot is adopted once at most, and by its own leader | PMMC, §2.2 |
//! | [`SameOrder`] | no two processes perform different commands in one slot, and each performs them without a gap | PMMC, §2.1, invariants R1 to R4 |
//! | [`ExactlyOnce`], [`StateEqualsReplay`] | what all replicated logs have in common | |
//! | State, Journal and Peer Assertions | what must be true of one node | `assertions.rs` |

mod agreement;
mod assertions;
mod ballots;
mod disk;
mod members;
mod validity;

use agreement::Agreement;
use ballots::{PromisesIncrease, UniqueBallots};
pub(crate) use members::Members;

use orrery_sim::{JournalRef, Monitor, NodeSummary, PerNode};

use crate::shared::assertion::requirements::{JOURNAL, PEER, STATE, assertions, with_memory};
use crate::shared::replicated::{ExactlyOnce, SameOrder, StateEqualsReplay};

use super::registration::Parameters;
use super::server::{Record, Server};

/// All of them, for a run of `nodes` processes.
pub(super) fn all(parameters: &Parameters, nodes: u32) -> Vec<Box<dyn Monitor<Server>>> {
    vec![
        Box::new(Agreement::new(parameters, nodes)),
        Box::new(PromisesIncrease::new(nodes)),
        Box::new(UniqueBallots::default()),
        Box::new(SameOrder::new(nodes, "PMMC, §2.1, invariants R1 to R4")),
        Box::new(ExactlyOnce::new()),
        Box::new(StateEqualsReplay::new()),
        assertions(STATE, assertions::state),
        assertions(JOURNAL, assertions::journal),
        with_memory(PEER, PerNode::new(nodes, vec![]), assertions::peers),
    ]
}

/// What some of them go by beside notes, of one process.
pub(super) fn summarize(process: &Server, journal: JournalRef<'_, Record>) -> Option<NodeSummary> {
    let acceptor = process.acceptor();
    if journal.is_damaged() {
        return None; // Damage comes and goes without a trace in these numbers.
    }
    let (round, leader) = acceptor.ballot_num.map_or((0, 0), |at| (at.round, at.leader.0));
    let lease_end = acceptor.lease.map_or(0, |lease| lease.until.as_nanos().cast_unsigned());
    Some([
        u64::from(acceptor.can_vote) | lease_end << 1,
        round,
        u64::from(leader),
        journal.durable().0,
        journal.as_written().len() as u64,
    ])
}

/// The places of [`summarize`].
mod sign {
    use orrery_sim::Changes;

    /// Whether it can vote, the end of its lease, and its ballot.
    pub(super) const ACCEPTOR: Changes =
        Changes::number(0).and(Changes::number(1)).and(Changes::number(2));
    /// What is on its disk.
    pub(super) const JOURNAL: Changes =
        Changes::number(3).and(Changes::number(4)).and(Changes::DISK);
}
