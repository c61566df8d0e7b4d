//! The requests of clients as units. They are told unless the protocol has its own units for that work.

use orrery_sim::OperationId;
use orrery_sim::units::{Key, Purpose, UnitKind, UnitStep};

pub(super) const KIND: UnitKind =
    UnitKind::new("request", "the request {key}", Purpose::Request, |_| None)
        .with_key(|key| format!("c{}.{}", key.group, key.index))
        .or_else("[gets|get] no response");

/// Each attempt is this step.
pub(super) static ASKED: UnitStep = UnitStep::new("asked").opens().waits_for("a response");
pub(super) static SERVED: UnitStep = UnitStep::new("served").succeeds("[is|are] served in {took}");
pub(super) static REFUSED: UnitStep = UnitStep::new("refused").fails("[is|are] refused");
pub(super) static UNKNOWN: UnitStep =
    UnitStep::new("unknown").fails("[has|have] an unknown outcome");
pub(super) static GIVEN_UP: UnitStep =
    UnitStep::new("given up").fails("[is|are] given up without a response");

/// Whether the protocol's own units leave out the work that clients ask for.
pub(super) fn are_needed(own: &[UnitKind]) -> bool {
    own.iter().all(|kind| {
        [Purpose::Preparation, Purpose::Leader, Purpose::Notice].contains(&kind.purpose)
    })
}

pub(super) fn key(operation: OperationId) -> Key {
    Key::group(u64::from(operation.client.0)).at(operation.number)
}
