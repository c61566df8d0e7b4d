//! The requests, faults and properties of the tests.

use std::ops::Deref;

use orrery_harness::definition::Testable;
use orrery_sim::{Node, Protocol};
use orrery_tokio::prelude::*;

use crate::server::Operation;
use crate::settings::{Settings, Use};
use crate::status::Status;
use crate::types::Put;

/// The server, in a process of its own or in that of the test.
pub trait Replica:
    Testable
    + Node<Protocol: Protocol<Config = Settings, Operation = Operation>>
    + Deref<Target: Deref<Target = Status>>
{
}

impl<N> Replica for N where
    N: Testable
        + Node<Protocol: Protocol<Config = Settings, Operation = Operation>>
        + Deref<Target: Deref<Target = Status>>
{
}

fn operations() -> impl Strategy<Value = Operation> {
    let key = || prop_oneof![Just("x"), Just("y")].prop_map(String::from);
    prop_oneof![
        (key(), 0..1_000_u64).prop_map(|(key, value)| Operation::Put(Put { key, value })),
        key().prop_map(|key| Operation::Get { key }),
    ]
}

fn administration() -> [Operation; 7] {
    let node = NodeId(1);
    [
        Operation::AddLearner(node),
        Operation::RemoveLearner(node),
        Operation::SetVoters { voters: vec![node], retain: false },
        Operation::SetVoters { voters: vec![node], retain: true },
        Operation::Transfer(node),
        Operation::Snapshot,
        Operation::Purge,
    ]
}

/// Nothing wrong happens, whatever the requests and faults are.
fn safety<N: Replica>(test: PropertyTest<N>) -> PropertyTest<N> {
    test.members(["voters", "old_voters", "nodes"])
        .outages(ms(0)..ms(2_500))
        .faults_for(secs(5))
        .linearizable(model::kv())
        .always("openraft runs", |w| w.up().find_map(|node| node.error.clone()).map_or(Ok(()), Err))
        .agrees_on_state("store", "applied")
        .agrees_on_entries("one membership at each index", |node: &N| {
            node.membership_holds_at.map(|index| (index, node.membership.clone()))
        })
        .never_decreases(["term", "applied"])
}

/// Three nodes change their voters, and replace each entry by a snapshot at once.
pub fn changes_under_partitions<N: Replica>(test: PropertyTest<N>) -> PropertyTest<N> {
    let settings = Settings::any(Use::Right).prop_map(|settings| Settings {
        entries_between_snapshots: 1,
        kept_entries: 0,
        ..settings
    });
    safety(test)
        .nodes(3)
        .configs(settings)
        .clients(2, operations())
        .administration([Operation::SetVoters { voters: vec![NodeId(1)], retain: true }])
        .faults(faults::none().and(Partition))
}

/// Four nodes, of which three are the first voters.
pub fn under_faults<N: Replica>(test: PropertyTest<N>, usage: Use) -> PropertyTest<N> {
    let test = safety(test)
        .nodes(4)
        .configs(Settings::any(usage))
        .clients(3, operations())
        .administration(administration())
        .faults(faults::all().down_at_most(2))
        .after_heal("a write succeeds", secs(6), |w| {
            let mut answers = w.history().answered_since_heal();
            answers.any(|answer| matches!(answer.operation, Operation::Put(_)))
        })
        .after_heal("the members are those of a leader", secs(6), |w| {
            w.up().filter(|node| node.leads).any(|leader| {
                let listed = w.up().filter(|node| leader.nodes.contains(&node.id));
                listed.map(|node| node.id).eq(w.members().map(|node| node.id))
            })
        })
        .converges(["membership", "applied"], secs(6));
    with_coverage(test)
}

/// These show that the features under test are reached.
fn with_coverage<N: Replica>(test: PropertyTest<N>) -> PropertyTest<N> {
    test.sometimes("a joint membership", |w| w.up().any(|node| !node.old_voters.is_empty()))
        .sometimes("n4 leads", |w| w.node(4).is_some_and(|node| node.leads))
        .sometimes("a first voter is a learner", |w| {
            let is_learner = |node: &N| node.nodes.contains(&node.id) && !node.votes();
            w.up().any(|node| node.id < 4 && is_learner(node))
        })
        .sometimes("a first voter is removed", |w| {
            w.up().any(|node| node.leads && (1..4).any(|id| !node.nodes.contains(&id)))
        })
        .sometimes("a log is purged", |w| w.up().any(|node| node.purged.is_some()))
        .sometimes("a snapshot is installed", |w| w.up().any(|node| node.has_installed_snapshot))
        .sometimes("a start from a snapshot", |w| w.up().any(|node| node.started_from_snapshot))
        .sometimes("a follower reads", |w| w.up().any(|node| node.has_read_as_follower))
}
