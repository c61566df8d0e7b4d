//! What the two libraries claim, and one wrong use of each.

use libraries::store::Operation;
use libraries::{Use, omni, tikv};
use orrery_harness::definition::Testable;
use orrery_harness::property::Failing;
use orrery_harness::property::prelude::*;
use orrery_sim::{Node, Protocol, Replayed};

/// Three replicas of a store, three clients, and all faults of the crash-recovery model.
fn store<N>(usage: Use) -> PropertyTest<N>
where
    N: Testable + Node<Protocol: Protocol<Config = Use, Operation = Operation>>,
{
    let key = || prop_oneof![Just("a"), Just("b")].prop_map(String::from);
    orrery_harness::sweep::<N>(usage)
        .nodes(3)
        .clients(
            3,
            prop_oneof![
                (key(), 0..100_u64).prop_map(|(key, value)| Operation::Put { key, value }),
                key().prop_map(|key| Operation::Get { key }),
            ],
        )
        .faults(faults::all())
        .faults_for(secs(3))
        .linearizable(model::kv())
        .after_heal("clients are served", secs(3), |w| {
            w.history().answered_since_heal().count() > 2
        })
}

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
    store::<Omni>(Use::Right).connections().run(0..100);
}

#[test]
fn omnipaxos_loses_entries_without_a_sync() {
    let failing = find(store::<Omni>(Use::WithoutSync).connections());
    assert!(failing.summary().starts_with("linearizability"), "{failing}");
}

#[test]
fn omnipaxos_needs_links_that_keep_the_order() {
    let failing = find(store::<Omni>(Use::Right));
    assert!(failing.summary().contains("would overwrite decided entries"), "{failing}");
}

#[test]
fn raft_is_linearizable_under_all_faults() {
    store::<Tikv>(Use::Right).run(0..100);
    store::<Tikv>(Use::Right).hunt(50_000);
}

#[test]
fn raft_loses_entries_without_a_sync() {
    let failing = find(store::<Tikv>(Use::WithoutSync));
    assert!(failing.summary().contains("to_commit"), "{failing}");
}

#[test]
fn steps_back_show_what_steps_forward_showed() {
    let (subject, case) = store::<Omni>(Use::Right).connections().built();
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
