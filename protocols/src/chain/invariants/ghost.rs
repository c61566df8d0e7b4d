//! The master's decisions about the chain, recorded outside of the nodes.

use serde::Serialize;

use orrery_sim::step::Event;
use orrery_sim::{NodeId, Step, WorldRef};

use crate::chain::{Chain, Epoch, MASTER, Note, Record, Server, Station};
use crate::shared::node_list::NodeList;

/// The latest chain, and the tail of every configuration.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Ghost {
    /// From head to tail; empty before the first step.
    pub(super) chain: NodeList,
    /// The tail of each configuration, `e1` first.
    tails: Vec<NodeId>,
}

impl Ghost {
    /// Updates the record after a step. Returns whether the chain changed.
    pub(super) fn look(&mut self, step: &Step<Chain>, world: WorldRef<'_, Station>) -> bool {
        if self.chain.is_empty() {
            let first = &world.config(MASTER).settings.first;
            self.chain = first.servers().collect();
            self.tails = vec![first.tail()];
        }
        let mut has_changed = false;
        // A crash can keep the record of a decision and lose its note. The restarted master goes by the record.
        if step.handled_by == Some(MASTER) && matches!(step.event, Event::Action(_)) {
            for record in world.journal(MASTER).records() {
                if let Record::Configured(known) = record
                    && self.tail(known.number).is_none()
                {
                    self.decide(known.number, known.servers().collect());
                    has_changed = true;
                }
            }
        }
        for note in &step.notes {
            if let Note::Configured { number, chain, .. } = note {
                self.decide(*number, chain.clone());
                has_changed = true;
            }
        }
        has_changed
    }

    fn decide(&mut self, number: Epoch, chain: Vec<NodeId>) {
        // If a master loses a decision in a crash before any node learned of it, it uses the number again.
        self.tails.truncate(usize::try_from(number.0 - 1).unwrap_or(usize::MAX));
        self.tails.extend(chain.last());
        self.chain = chain.into();
    }

    /// The tail of that configuration.
    pub(super) fn tail(&self, number: Epoch) -> Option<NodeId> {
        self.tails.get(usize::try_from(number.0.checked_sub(1)?).ok()?).copied()
    }

    /// The pairs of neighbours that are both up: those that include `id`, or all.
    pub(super) fn pairs<'a>(
        &'a self,
        id: Option<NodeId>,
        world: WorldRef<'a, Station>,
    ) -> impl Iterator<Item = [(NodeId, &'a Server); 2]> {
        let around =
            |place: usize| &self.chain[place.saturating_sub(1)..self.chain.len().min(place + 2)];
        let part = match id {
            Some(id) => self.chain.position(id).map_or(&[][..], around),
            None => &self.chain[..],
        };
        part.windows(2).filter_map(move |pair| {
            Some([(pair[0], server(world, pair[0])?), (pair[1], server(world, pair[1])?)])
        })
    }
}

/// The server `id`, if it is up.
pub(super) fn server(world: WorldRef<'_, Station>, id: NodeId) -> Option<&Server> {
    world.node(id).and_then(Station::server)
}
