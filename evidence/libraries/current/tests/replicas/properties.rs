//! What every replicated data type promises.

use orrery_harness::property::prelude::*;
use orrery_sim::Replayed;

use super::node::Replica;
use super::{Library, Order, Sends, Setup};

pub const SAME_VALUE: &str = "the same updates give the same value";
pub const SAME_AFTER_LOADING: &str = "a snapshot gives the value that was saved";

pub type Test<L> = PropertyTest<Replayed<Replica<L>>>;

/// Three replicas under all faults, and three clients that make these `edits`.
///
/// No replica may have one of these `errors`. They are checked first: a replica with a wrong value often also differs from the others,
/// and its error says more than that difference.
#[track_caller]
pub fn convergence<L: Library>(
    setup: Setup<L::Config>,
    edits: impl Strategy<Value = L::Edit> + Send + Sync + 'static,
    errors: &[&'static str],
) -> Test<L> {
    let mut test = orrery_harness::sweep::<Replayed<Replica<L>>>(setup)
        .nodes(3)
        .clients(3, edits)
        .faults(faults::all())
        .faults_for(secs(2))
        .keep_going();
    for property in errors {
        test = without_error(test, property);
    }
    test = test.always(SAME_VALUE, same_value);
    with_coverage(without_error(test, SAME_AFTER_LOADING), setup.sends, setup.order)
}

/// Requires that no replica has an error of this kind.
fn without_error<L: Library>(test: Test<L>, property: &'static str) -> Test<L> {
    test.always(property, move |w| {
        for replica in w.up() {
            if let Some(text) = replica.errors.get(property) {
                return Err(format!("{}: {text}", replica.id));
            }
        }
        Ok(())
    })
}

/// Requires that a hunt of this many events finds a violation of `property`.
#[track_caller]
pub fn must_find<L: Library>(test: Test<L>, property: &str, events: u64) {
    let found = test.find_by_hunting(events).expect("the test has a verdict");
    let finding = found.expect("the hunt finds a violation");
    assert!(finding.summary().starts_with(property), "{finding}");
}

/// While an update waits for another, the value is the library's choice.
fn same_value<L: Library>(w: &Seen<'_, Replayed<Replica<L>>>) -> Result<(), String> {
    for one in w.up() {
        for other in w.up().filter(|other| one.id < other.id) {
            if one.value != other.value && one.updates == other.updates && one.updates.is_complete()
            {
                let first = format!("{} shows {}", one.id, one.value);
                return Err(format!("{first}, {} shows {}", other.id, other.value));
            }
        }
    }
    Ok(())
}

fn with_coverage<L: Library>(mut test: Test<L>, sends: Sends, order: Order) -> Test<L> {
    if sends != Sends::Updates {
        test = test.sometimes("a state is merged", |w| w.up().any(|n| n.reached.merged_states > 0));
    }
    if sends != Sends::States {
        test = test
            .sometimes("an update is repeated", |w| w.up().any(|n| n.reached.repeated_updates > 0));
    }
    if sends != Sends::States && order != Order::Causal {
        test = test.sometimes("an update overtakes its cause", |w| {
            w.up().any(|n| n.reached.early_updates > 0)
        });
    }
    test.sometimes("a node restarts from a checkpoint", |w| {
        w.up().any(|n| n.reached.has_restarted_from_checkpoint)
    })
    .sometimes("all have the same twenty updates", |w| {
        let Some(first) = w.node(1) else { return false };
        first.updates.count() >= 20 && w.up().filter(|n| n.updates == first.updates).count() == 3
    })
}
