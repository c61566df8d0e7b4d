//! The data that `Checks`, `Failure` and `Row` encode in their texts.

use orrery_harness::case::{Checks, Lasting};
use orrery_harness::registered;
use orrery_harness::report::{Failure, FailureKind};
use orrery_harness::session::EffectKind;

use crate::support::{Registered, case};

#[test]
fn checks_read_back_after_every_sequence_of_four_changes() {
    let choices = [None, Some(vec![]), Some(vec![String::from("a"), String::from("b")])];
    let goals = ["a", "(stays) b"];
    for sequence in 0..6_usize.pow(4) {
        let mut checks = Checks::default();
        let (mut invariants, mut has_conformance, mut lasting) = (None, false, [None; 2]);
        for step in 0..4 {
            match sequence / 6_usize.pow(step) % 6 {
                goal @ 0..2 => {
                    checks.set_lasting(goals[goal], *lasting[goal].insert(Lasting::ALL[goal]));
                }
                2 => {
                    has_conformance = true;
                    checks.add_conformance();
                }
                choice => {
                    invariants.clone_from(&choices[choice - 3]);
                    checks.set_invariants(invariants.clone());
                }
            }
            assert_eq!(checks.invariants(), invariants);
            assert_eq!(checks.has_conformance(), has_conformance);
            assert_eq!(goals.map(|goal| checks.lasting(goal)), lasting);
        }
    }
}

#[test]
fn the_kind_of_a_failure_reads_back_from_its_text() {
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
        assert_eq!((failure.kind(), &*failure.found_by), (kind, found_by));
    }
}

#[test]
fn the_kinds_of_effects_read_back_from_rows() {
    let session = registered::<Registered>().open(&case(1)).unwrap();
    let count = |kind| session.rows().map(|row| row.effects_of(kind).count()).sum::<usize>();
    assert_eq!(count(EffectKind::Send) as u64, session.report().messages);
    assert!(
        session.report().stats["operations"].value <= count(EffectKind::Answer).try_into().unwrap()
    );
    assert!(session.rows().all(|row| !row.is_program_output()));
}
