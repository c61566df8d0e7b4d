//! The requests of clients as units. A report has them unless the protocol has its own units for that work.
//!
//! No protocol declares these steps: `log` takes them from the clients' history. If c1 asks n1, times out, asks n2 and gets a response,
//! the unit "the request c1.1" has two marks of `ASKED` and one of `SERVED`.

use orrery_sim::OperationId;
use orrery_sim::units::{Key, Purpose, UnitKind, UnitStep};

pub(super) const KIND: UnitKind =
    UnitKind::new("request", "the request {key}", Purpose::Request, |_| None)
        .with_key(|key| format!("c{}.{}", key.group, key.index))
        .or_else("[gets|get] no response");

/// A client asks a node. Each further attempt is this step again.
pub(super) static ASKED: UnitStep = UnitStep::new("asked")
    .says_in_detail("A client sends {unit} to {who}")
    .opens()
    .waits_for("a response");
pub(super) static SERVED: UnitStep = UnitStep::new("served").succeeds("[is|are] served in {took}");
pub(super) static REFUSED: UnitStep = UnitStep::new("refused").fails("[is|are] refused");
pub(super) static UNKNOWN: UnitStep =
    UnitStep::new("unknown").fails("[has|have] an unknown outcome");
pub(super) static GIVEN_UP: UnitStep =
    UnitStep::new("given up").fails("[is|are] given up without a response");

/// Whether the protocol's own units leave out the work that clients ask for. Elections do; a log's entries or transactions do not.
pub(super) fn are_needed(own: &[UnitKind]) -> bool {
    own.iter().all(|kind| {
        [Purpose::Preparation, Purpose::Leader, Purpose::Notice].contains(&kind.purpose)
    })
}

/// The key of a request has its client as the group, and its number as the index.
pub(super) fn key(operation: OperationId) -> Key {
    Key::group(u64::from(operation.client.0)).at(operation.number)
}
