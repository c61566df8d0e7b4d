//! Byzantine nodes. Their messages pass through this code, which may change them. A node never sends messages in
//! another node's name, and its state and journal stay as its protocol defines.
//!
//! This is a part of the fault model of Lamport, Shostak and Pease ("The Byzantine Generals Problem", 1982). Lies do not change the random
//! numbers of other messages: a withheld message keeps its number, and a repeated one has a number of its own.

use std::collections::VecDeque;

use crate::faults::ledger::Family;
use crate::faults::plan::{Behaviour, MessageAddress};
use crate::nodes::node::{Node, Protocol};
use crate::randomness::probability::Probability;
use crate::randomness::random::{Domain, Draw, StreamId};
use crate::support::id::NodeId;
use crate::time::queue::QueueError;
use crate::world::step::{ActionOutcome, Outcome};

use crate::world::actions::outcome;
use crate::world::{Impurity, World, tag};

/// How many of its last messages a replaying node keeps.
const MAX_RECENT: usize = 8;
/// The probability that a message is withheld.
const WITHHELD: Probability = Probability::ratio(1, 2);

/// A node that deviates from its protocol.
#[derive(Clone, Debug)]
pub(in crate::world) struct Byzantine<P: Protocol> {
    behaviour: Behaviour,
    /// Whether the ledger has counted that it deviated.
    was_effective: bool,
    /// Its last messages, if it replays them. The newest is last.
    recent: VecDeque<(MessageAddress, P::Message)>,
}

impl<N: Node> World<N> {
    pub(in crate::world) fn do_byzantine(
        &mut self,
        id: NodeId,
        behaviour: Behaviour,
    ) -> ActionOutcome {
        let changed = self.behaviour(id) != behaviour;
        let detail = match behaviour {
            Behaviour::Honest => "honest",
            Behaviour::Equivocate => "equivocate",
            Behaviour::Withhold => "withhold",
            Behaviour::Replay => "replay",
        };
        if behaviour == Behaviour::Honest {
            self.byzantine.remove(&id);
        } else if !changed && let Some(byzantine) = self.byzantine.get_mut(&id) {
            byzantine.was_effective = false;
        } else {
            let was_effective = false;
            let recent = VecDeque::new();
            self.byzantine.insert(id, Byzantine { behaviour, was_effective, recent });
        }
        ActionOutcome { detail: detail.into(), changed, ..outcome("byzantine", Some(id)) }
    }

    /// How a node deviates from its protocol.
    pub fn behaviour(&self, id: NodeId) -> Behaviour {
        self.byzantine.get(&id).map_or(Behaviour::Honest, |byzantine| byzantine.behaviour)
    }

    /// Sends a message while some node is byzantine.
    #[cold]
    #[inline(never)]
    pub(in crate::world) fn send_byzantine(
        &mut self,
        from: NodeId,
        to: NodeId,
        message: <N::Protocol as Protocol>::Message,
    ) -> Result<(), QueueError> {
        let behaviour = self.behaviour(from);
        if behaviour == Behaviour::Honest {
            return self.transmit(from, to, message);
        }

        // The draws depend on the address that the message is about to get.
        let number = self.network.link(from, to).sent + 1;
        let address = MessageAddress { from, to, number };
        match behaviour {
            Behaviour::Honest => self.transmit(from, to, message),
            Behaviour::Equivocate => {
                let message = self.forged(address, message);
                self.transmit(from, to, message)
            }
            Behaviour::Withhold => {
                if !self.byzantine_draw(address).chance(WITHHELD) {
                    return self.transmit(from, to, message);
                }
                self.withhold(address, message);
                Ok(())
            }
            Behaviour::Replay => {
                self.transmit(from, to, message.clone())?;
                self.replay(address)?;
                self.remember_sent(address, message);
                Ok(())
            }
        }
    }

    /// The random draw for one message of a byzantine node.
    fn byzantine_draw(&self, MessageAddress { from, to, number }: MessageAddress) -> Draw<'static> {
        self.randomness.at(StreamId::new(Domain::Byzantine, from.0, to.0), number)
    }

    /// The message to send instead of `truth`: a forged one, or `truth` if the protocol forges none.
    fn forged(
        &mut self,
        address: MessageAddress,
        truth: <N::Protocol as Protocol>::Message,
    ) -> <N::Protocol as Protocol>::Message {
        let Some(node) = &self.nodes[address.from.index()].node else { return truth };
        let forged = node.forge(address.to, &truth, &mut self.byzantine_draw(address));

        // `forge` is code of the protocol, so the purity check covers it too.
        if self.clone_for_purity_check.is_some() && self.impurity.is_none() {
            let again = node.forge(address.to, &truth, &mut self.byzantine_draw(address));
            if again != forged {
                self.impurity = Some(Impurity {
                    event: self.step.number,
                    node: address.from,
                    handler: format!("forge({}, {truth:?})", address.to),
                    difference: format!("{forged:?} against {again:?}"),
                });
            }
        }
        let Some(forged) = forged.filter(|forged| *forged != truth) else { return truth };
        self.record_deviation(address, tag::FORGED);
        if self.records_outcomes {
            self.step.outcomes.push(Outcome::Forged { message: address, truth });
        }
        forged
    }

    /// Withholds a message. It still uses its number and random words, so that all other messages keep theirs.
    fn withhold(&mut self, address: MessageAddress, message: <N::Protocol as Protocol>::Message) {
        self.record_deviation(address, tag::WITHHELD);
        let link = self.network.link(address.from, address.to);
        link.next_number();
        link.stream.skip_group();
        if self.records_outcomes {
            let kind = N::Protocol::kind(&message);
            self.step.outcomes.push(Outcome::Withheld { message: address, kind, payload: message });
        }
    }

    /// Sends one of the node's earlier messages to the same receiver again, in addition to the message at `address`.
    fn replay(&mut self, address: MessageAddress) -> Result<(), QueueError> {
        let Some(byzantine) = self.byzantine.get(&address.from) else { return Ok(()) };
        if byzantine.recent.is_empty() {
            return Ok(());
        }
        let index = self.byzantine_draw(address).below(byzantine.recent.len() as u64) as usize;
        let (first, message) = byzantine.recent[index].clone();
        let number = self.network.link(first.from, first.to).sent + 1;
        let again = MessageAddress { number, ..first };
        self.record_deviation(again, tag::REPLAYED);
        if self.records_outcomes {
            self.step.outcomes.push(Outcome::Replayed { message: again, first });
        }
        self.transmit(first.from, first.to, message)
    }

    fn remember_sent(
        &mut self,
        address: MessageAddress,
        message: <N::Protocol as Protocol>::Message,
    ) {
        let Some(byzantine) = self.byzantine.get_mut(&address.from) else { return };
        if byzantine.recent.len() == MAX_RECENT {
            byzantine.recent.pop_front();
        }
        byzantine.recent.push_back((address, message));
    }

    /// Records a deviation of a byzantine node.
    fn record_deviation(&mut self, MessageAddress { from, to, number }: MessageAddress, how: u64) {
        self.digest.pair(number, tag::DEVIATED | how << 4 | tag::link(from, to));
        if let Some(byzantine) = self.byzantine.get_mut(&from)
            && !byzantine.was_effective
        {
            byzantine.was_effective = true;
            self.ledger.tally_mut(Family::Byzantine).effective += 1;
        }
    }
}
