//! What must hold after every event: the five properties of figure 3, and the two about terms and
//! votes on which their proofs rest.
//!
//! Each is a monitor with its own memory, because a property such as "at most one leader in a term" concerns the whole
//! run: the first leader may have crashed long before the second is elected. The memory is outside of the servers and
//! survives their crashes. After an event, a monitor checks only the server that handled it, and only what is new
//! there.
//!
//! | monitor | property | where |
//! |---|---|---|
//! | `ElectionSafety` | at most one leader per term | figure 3, §5.2 |
//! | `TermsAndVotes` | terms never go back; one vote per term and server, whatever crashes | §5.1, §5.2 |
//! | `LeaderAppendOnly` | a leader never deletes or overwrites its own entries | figure 3, §5.3 |
//! | `LogMatching` | the same index and term: the same log up to there | figure 3, §5.3 |
//! | `LeaderCompleteness` | a committed entry is in the log of every later leader | figure 3, §5.4 |
//! | `StateMachineSafety` | no two servers apply different entries at one index | figure 3, §5.4.3 |
//! | State, Journal and Peer Assertions | what must be true of one node | `assertions.rs` |

mod assertions;
mod commitment;
mod configurations;
mod elections;
mod logs;
mod members;

use commitment::{LeaderCompleteness, StateMachineSafety};
use configurations::ConfigurationSafety;
use elections::{ElectionSafety, TermsAndVotes};
pub use logs::log_matching;
use logs::{LeaderAppendOnly, LogMatching};
pub(crate) use members::Members;

use orrery_sim::{JournalRef, Monitor, NodeSummary};

use crate::shared::assertion::requirements::{JOURNAL, PEER, STATE, assertions};
use crate::shared::replicated::{ExactlyOnce, StateEqualsReplay};

use super::{Record, Server};

/// All of them, for a run of `nodes` servers.
pub fn all(nodes: u32) -> Vec<Box<dyn Monitor<Server>>> {
    vec![
        Box::new(ElectionSafety::default()),
        Box::new(TermsAndVotes::new(nodes)),
        Box::new(LeaderAppendOnly::new(nodes)),
        Box::new(LogMatching::new(nodes)),
        Box::new(LeaderCompleteness::default()),
        Box::new(StateMachineSafety::new(nodes)),
        Box::new(ConfigurationSafety::default()),
        Box::new(ExactlyOnce::new()),
        Box::new(StateEqualsReplay::new()),
        assertions(STATE, assertions::state),
        assertions(JOURNAL, assertions::journal),
        assertions(PEER, assertions::peers),
    ]
}

/// What some of them go by beside notes, of one server.
pub fn summarize(server: &Server, _: JournalRef<'_, Record>) -> Option<NodeSummary> {
    Some([
        u64::from(server.is_leader()),
        server.current_term().0,
        server.log().last_index().0,
        server.commit_index().0,
        server.last_applied().0,
    ])
}

/// The places of [`summarize`].
mod sign {
    use orrery_sim::Changes;

    pub(super) const LEADS: Changes = Changes::number(0);
    pub(super) const TERM: Changes = Changes::number(1);
    pub(super) const LAST_INDEX: Changes = Changes::number(2);
    pub(super) const COMMIT_INDEX: Changes = Changes::number(3);
    pub(super) const LAST_APPLIED: Changes = Changes::number(4);
}
