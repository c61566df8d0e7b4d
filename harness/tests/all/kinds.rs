//! The kinds of failures and of effects.

use orrery_harness::registered;
use orrery_harness::report::{Failure, FailureKind};
use orrery_harness::session::EffectKind;

use crate::support::{Registered, case};

#[test]
fn the_kind_of_a_failure_reads_back_from_its_stored_form() {
    use FailureKind::{Goal, History, Invariant, Linearizability, Panic, Purity, Undecided};
    for (kind, rule, found_by) in [
        (Invariant, "purity", "purity"),
        (Invariant, "goal `x`", "goal `x`"),
        (Goal, "x", "goal `x`"),
        (Linearizability, "linearizability", "linearizability"),
        (History, "x", "history"),
        (Purity, "x", "purity"),
        (Panic, "x", "panic"),
        (Undecided, "x", "undecided"),
    ] {
        let failure = Failure::new(kind, rule, "");
        let failure: Failure = serde_json::from_value(serde_json::json!(failure)).unwrap();
        assert_eq!((failure.kind, &*failure.found_by), (kind, found_by));
    }
}

#[test]
fn rows_have_the_kinds_of_their_effects() {
    let session = registered::<Registered>().open(&case(1)).unwrap();
    let count = |kind| session.rows().map(|row| row.effects_of(kind).count()).sum::<usize>();
    assert_eq!(count(EffectKind::Send) as u64, session.report().messages);
    assert!(
        session.report().stats["operations"].value <= count(EffectKind::Answer).try_into().unwrap()
    );
    assert!(session.rows().all(|row| !row.is_program_output()));
}
