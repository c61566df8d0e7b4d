//! What the two libraries claim, and one wrong use of each.

use libraries::consensus::{cluster, under_faults, without_faults};
use libraries::{Use, omni, tikv};
use orrery_harness::definition::Testable;
use orrery_harness::property::{Failing, PropertyTest};
use orrery_sim::Replayed;

type Omni = Replayed<omni::Server>;
type Tikv = Replayed<tikv::Server>;

/// Finds the smallest run that fails, and checks that a person can read it.
fn find<N: Testable>(test: PropertyTest<N>) -> Failing {
    let failing = test.find(0..1_000).unwrap().expect("this use of the library is wrong");
    assert!(failing.size[1].total() <= 15, "{failing}");
    failing
}

#[test]
fn omnipaxos_is_linearizable_on_connections() {
    under_faults::<Omni>(Use::Right).connections().run(0..100);
}

#[test]
fn no_new_leader_is_elected_without_faults() {
    without_faults::<Omni>(Use::Right).connections().run(0..100);
    without_faults::<Tikv>(Use::Right).run(0..100);
}

#[test]
fn omnipaxos_loses_entries_without_a_sync() {
    let failing = find(under_faults::<Omni>(Use::WithoutSync).connections());
    assert!(failing.summary().starts_with("replicas agree"), "{failing}");
}

#[test]
fn omnipaxos_needs_links_that_keep_the_order() {
    let failing = find(cluster::<Omni>(Use::Right));
    assert!(failing.summary().contains("would overwrite decided entries"), "{failing}");
}

#[test]
fn raft_is_linearizable_under_all_faults() {
    under_faults::<Tikv>(Use::Right).run(0..100);
    under_faults::<Tikv>(Use::Right).hunt(50_000);
}

#[test]
fn raft_loses_entries_without_a_sync() {
    let failing = find(under_faults::<Tikv>(Use::WithoutSync));
    assert!(failing.summary().contains("to_commit"), "{failing}");
}

#[test]
fn steps_back_show_what_steps_forward_showed() {
    let (subject, case) = under_faults::<Omni>(Use::Right).connections().built();
    let mut session = subject.open(&case).unwrap();
    let mut seen_at = |event| {
        session.seek(event).unwrap();
        (session.view().clone(), session.figure(), session.row(event))
    };
    // The session remembers fewer events, so it must prepare earlier ones while it steps back.
    let forward: Vec<_> = (0..1_500).map(&mut seen_at).collect();
    for seen in forward.iter().rev() {
        assert_eq!(seen_at(seen.0.event), *seen);
    }
    let branch = session.fork(&orrery_sim::plan::Action::Reseed(1)).unwrap();
    assert_eq!((forward[1_499].0.event, branch.cursor()), (1_499, 1));
}
