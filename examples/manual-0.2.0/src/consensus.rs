//! What every consensus library claims, as two property tests of a node that replicates the [`store`](crate::store).

use orrery_harness::definition::{ConfigOf, Testable};
use orrery_harness::property::prelude::*;
use orrery_sim::{Monitor, Node, NodeId, OperationId, Protocol, Step, Violation, WorldRef};
use serde::Serialize;

use crate::store::{Executed, Operation};

/// A node that takes the operations of the store, and notes each command that it executes.
pub trait Replica:
    Testable + Node<Protocol: Protocol<Operation = Operation, Note = Executed>>
{
}

impl<N: Testable + Node<Protocol: Protocol<Operation = Operation, Note = Executed>>> Replica for N {}

/// Three replicas and three clients. Only a panic fails this test.
#[track_caller]
pub fn cluster<N: Replica>(config: ConfigOf<N>) -> PropertyTest<N> {
    let key = || prop_oneof![Just("a"), Just("b")].prop_map(String::from);
    orrery_harness::sweep::<N>(config).nodes(3).clients(
        3,
        prop_oneof![
            (key(), 0..100_u64).prop_map(|(key, value)| Operation::Put { key, value }),
            key().prop_map(|key| Operation::Get { key }),
        ],
    )
}

/// Nothing wrong happens under all faults of the crash-recovery model.
#[track_caller]
pub fn safety<N: Replica>(config: ConfigOf<N>) -> PropertyTest<N> {
    cluster(config)
        .faults(faults::all())
        .faults_for(secs(3))
        .linearizable(model::kv())
        .monitor(Agreement::default())
}

/// The cluster is safe, and works again after the faults.
#[track_caller]
pub fn under_faults<N: Replica>(config: ConfigOf<N>) -> PropertyTest<N> {
    // Ten times the longest election timeout, because several elections in a row can fail.
    safety(config).recurs_after_heal("clients are served", secs(5), |w| {
        w.history().answered_since_heal().next().is_some()
    })
}

/// The claims without faults.
#[track_caller]
pub fn without_faults<N: Replica>(config: ConfigOf<N>) -> PropertyTest<N> {
    cluster(config)
        .faults(faults::none())
        .faults_for(secs(1))
        .monitor(StableLeader::default())
        .after_heal("clients are served", secs(2), |w| w.history().answered().next().is_some())
}

/// All nodes execute the same commands in the same order. This fails long before a client reads a wrong value.
#[derive(Clone, Default, Serialize)]
struct Agreement {
    /// Each command, with the node that executed it first.
    log: Vec<(OperationId, NodeId)>,
}

impl<N: Replica> Monitor<N> for Agreement {
    fn name(&self) -> &'static str {
        "replicas agree"
    }

    fn after(&mut self, step: &Step<N::Protocol>, _: WorldRef<'_, N>) -> Result<(), Violation> {
        let Some(node) = step.handled_by else { return Ok(()) };
        for &Executed { place, id } in &step.notes {
            match self.log.get(place) {
                None => self.log.push((id, node)),
                Some(&(other, first)) if other != id => {
                    return Err(Violation {
                        rule: "replicas agree",
                        source: "state machine replication",
                        facts: vec![format!(
                            "command {place} is {other} at {first}, and {id} at {node}"
                        )],
                        nodes: vec![first, node],
                    });
                }
                Some(_) => {}
            }
        }
        Ok(())
    }
}

/// No election begins after the first command is executed. Elections repair many bugs, so that only this shows them.
#[derive(Clone, Default, Serialize)]
struct StableLeader {
    /// The epoch in which the first command was executed.
    epoch: Option<u64>,
}

impl<N: Replica> Monitor<N> for StableLeader {
    fn name(&self) -> &'static str {
        "the leader stays"
    }

    fn after(&mut self, step: &Step<N::Protocol>, world: WorldRef<'_, N>) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        let Some(now) = world.node(id).map(Node::epoch) else { return Ok(()) };
        match self.epoch {
            None if !step.notes.is_empty() => self.epoch = Some(now),
            Some(first) if first < now => {
                return Err(Violation {
                    rule: "the leader stays",
                    source: "a cluster without faults",
                    facts: vec![format!(
                        "{id} begins epoch {now}, although epoch {first} has a leader that works"
                    )],
                    nodes: vec![id],
                });
            }
            _ => {}
        }
        Ok(())
    }
}
