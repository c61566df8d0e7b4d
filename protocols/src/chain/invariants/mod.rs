//! The invariants, which are checked after every event.
//!
//! Each is a monitor with memory outside of the nodes. "The chain" means the one that the master decided last.
//!
//! | monitor | property | where |
//! |---|---|---|
//! | [`UpdatePropagation`] | a server's `Hist` is a prefix of its predecessor's | §3, Update Propagation Invariant |
//! | [`InprocessRequests`] | what its successor lacks is in a server's `Sent` | §3, Inprocess Requests Invariant |
//! | [`RepliedEverywhere`] | what a client was told of is in every `Hist` of the chain | §2, §3 |
//! | [`QueriesAtTail`] | one tail at a time answers queries, and knows all that was replied | §2 |
//! | [`CleanVersions`] | CRAQ: a query is answered with a version that the tail has processed | CRAQ, §2.3 |
//! | [`SameOrder`], [`ExactlyOnce`] | updates that the tail has processed are the same everywhere, and take effect once | [`crate::shared::replicated`] |
//! | State, Journal and Peer Assertions | what must be true of one node | `assertions.rs` |

mod answers;
mod assertions;
mod ghost;
mod histories;
mod members;

use std::sync::LazyLock;

use orrery_sim::Monitor;

use crate::shared::assertion::requirements::{JOURNAL, PEER, STATE, assertions};

use super::{Note, Station};
use crate::shared::kv::Store;
use crate::shared::replicated::{ExactlyOnce, Milestone, Replica, SameOrder};

use answers::{CleanVersions, QueriesAtTail, RepliedEverywhere};
use histories::{InprocessRequests, UpdatePropagation};
pub(crate) use members::Members;

/// An empty store, for nodes that have none.
static NOTHING: LazyLock<Store> = LazyLock::new(Store::default);

/// An update counts as executed once the tail is known to have processed it. Updates that have not reached the tail may
/// be lost with a head.
impl Replica for Station {
    fn store(&self) -> &Store {
        self.server().map_or(&NOTHING, |server| &server.store)
    }

    fn executed(&self) -> u64 {
        self.server().map_or(0, |server| server.acknowledged.0)
    }

    fn milestone(note: &Note) -> Option<Milestone<'_>> {
        match note {
            Note::Stable { place, command, took_effect } => {
                let (position, took_effect) = (place.0, *took_effect);
                Some(Milestone::Executed { position, command, took_effect })
            }
            Note::Recovered { through } | Note::Transferred { through } => {
                Some(Milestone::Installed { position: through.0 })
            }
            Note::Processed { .. }
            | Note::Replied { .. }
            | Note::Answered { .. }
            | Note::AnsweredVersion { .. }
            | Note::Failed { .. }
            | Note::Configured { .. }
            | Note::TookPlace { .. }
            | Note::HandedOver { .. } => None,
        }
    }
}

/// All monitors, for a run of `nodes` nodes.
pub(crate) fn all(nodes: u32) -> Vec<Box<dyn Monitor<Station>>> {
    vec![
        Box::new(UpdatePropagation::default()),
        Box::new(InprocessRequests::default()),
        Box::new(RepliedEverywhere::default()),
        Box::new(QueriesAtTail::default()),
        Box::new(CleanVersions::default()),
        Box::new(SameOrder::new(nodes, "van Renesse & Schneider 2004, §2")),
        Box::new(ExactlyOnce::new()),
        assertions(STATE, assertions::state),
        assertions(JOURNAL, assertions::journal),
        assertions(PEER, assertions::peers),
    ]
}
