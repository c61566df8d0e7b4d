//! Released names that are now aliases. `.ci/compatible` cannot follow those that lead into another crate.

use std::any::TypeId;

use orrery_harness::{explore, lookout, marks, prelude, scan, session};
use orrery_sim::erased::{AnyNode, AnyProtocol};
use orrery_sim::{ledger, plan, step, world};

fn is_same<Old: ?Sized + 'static, New: ?Sized + 'static>() -> bool {
    TypeId::of::<Old>() == TypeId::of::<New>()
}

#[test]
fn old_names_mean_the_renamed_types() {
    assert!(is_same::<session::ArrivalFate, step::Arrival>());
    assert!(is_same::<marks::NodeChange, plan::NodeChange>());
    assert!(is_same::<prelude::faults::Group, ledger::Group>());
    assert!(is_same::<step::Deed, step::ActionOutcome>());
    assert!(is_same::<explore::Deed<AnyProtocol>, explore::Event<AnyProtocol>>());
    assert!(is_same::<world::Apart<AnyNode>, world::WorldParts<AnyNode>>());
    assert!(is_same::<world::Asker, world::ClientState>());
    assert!(is_same::<dyn lookout::Lookout, dyn scan::Scanner>());
}
