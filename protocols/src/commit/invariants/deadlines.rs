//! Votes that are later than their timeout. The protocols must treat such a vote like a failure.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use orrery_sim::step::Event;
use orrery_sim::{NodeId, Step, WorldRef};

use crate::commit::{Commit, Note, Site, Timer};
use crate::shared::bank::TxId;

/// The transactions in which a timeout expired before a vote had reached a node that counts it.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Deadlines {
    /// For each undecided transaction, the participants whose votes its coordinator has not counted.
    uncounted: BTreeMap<TxId, BTreeSet<NodeId>>,
    missed: BTreeSet<TxId>,
}

impl Deadlines {
    pub(super) fn is_missed(&self, tx: TxId) -> bool {
        self.missed.contains(&tx)
    }

    /// Records a step of node `id`. Linear and decentralised commit have no timeout that overrules a yes.
    pub(super) fn watch(&mut self, id: NodeId, step: &Step<Commit>, world: WorldRef<'_, Site>) {
        if let Event::Timer { timer: Timer::Vote(tx), .. } = step.event
            && world.config(id).protocol.coordinator_decides()
            && self.uncounted.get(&tx).is_some_and(|voters| !voters.is_empty())
        {
            self.missed.insert(tx);
        }
        for note in &step.notes {
            match note {
                Note::Began { tx, participants, .. } => {
                    self.uncounted.insert(*tx, participants.iter().copied().collect());
                }
                Note::Counted { tx, from, .. } => {
                    self.uncounted.entry(*tx).and_modify(|voters| _ = voters.remove(from));
                }
                Note::BallotBegan { tx, .. } if !self.is_accepted(*tx, world) => {
                    self.missed.insert(*tx);
                }
                Note::Decided { tx, .. } if id == tx.coordinator => _ = self.uncounted.remove(tx),
                _ => {}
            }
        }
    }

    /// Paxos Commit: whether the acceptors of ballot 0 have every yes. Each later ballot must then find them.
    fn is_accepted(&self, tx: TxId, world: WorldRef<'_, Site>) -> bool {
        let has = |acceptor: NodeId, voter: &NodeId| {
            let instance = world.node(acceptor)?.acceptor.as_ref()?.instances.get(&tx)?;
            instance.accepted.get(voter).map(|(_, is_yes)| *is_yes)
        };
        let acceptors = world.config(tx.coordinator).active(tx);
        let mut voters = self.uncounted.get(&tx).into_iter().flatten();
        voters.all(|voter| acceptors.iter().all(|acceptor| has(*acceptor, voter) == Some(true)))
    }
}
