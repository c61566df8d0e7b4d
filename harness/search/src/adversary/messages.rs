//! The messages of an episode: what the adversary remembers of each, and how it delivers one.

use orrery_sim::ledger::Family;
use orrery_sim::plan::{Action, MessageAddress};
use orrery_sim::step::{Event, Outcome, Passage};
use orrery_sim::{Node, NodeId, SimTime};

use super::decision::Decision;
use super::episode::{Episode, Game};
use super::knowledge::CausalPast;
use super::novelty::hash;

/// A message that was sent.
#[derive(Clone, Copy)]
pub(super) struct SentMessage {
    pub address: MessageAddress,
    pub kind: &'static str,
    pub kind_hash: u64,
    /// Whether the world still holds it.
    pub is_held: bool,
    pub has_arrived: bool,
    /// How many of its kind were sent before it.
    pub ordinal: u32,
    sent: SimTime,
    /// The epoch of its sender at that time.
    pub epoch: u64,
    /// The restart counts of its sender and its receiver at that time.
    incarnations: (u32, u32),
    /// What its sender had heard at that time.
    heard: CausalPast,
    /// The `kind_hash` of the request, if it is a response. A response to a response is the next request.
    pub answers: Option<u64>,
}

/// A kind of message, and how many of it were sent.
#[derive(Clone)]
pub(super) struct MessageKind {
    name: &'static str,
    hash: u64,
    sent: u32,
}

impl Game<'_> {
    /// Records the messages that the last event has sent.
    pub(super) fn record_sent(&mut self) {
        let Episode { runner, messages, fresh, kinds, answering, knowledge, .. } =
            &mut self.episode;
        let world = runner.world();
        let step = world.last();
        for outcome in &step.outcomes {
            let Outcome::Sent { message, kind, passage: Passage::Held, .. } = outcome else {
                continue;
            };
            let known = kinds.iter().position(|known| known.name == kind.name);
            let index = known.unwrap_or_else(|| {
                kinds.push(MessageKind { name: kind.name, hash: hash(kind.name), sent: 0 });
                kinds.len() - 1
            });
            let kind = &mut kinds[index];
            // Protocols do not declare their responses. A message counts as one if it goes back to the sender of a request.
            let request = answering[message.from.index()].map(|index| messages[index]);
            let request = request.filter(|request| request.address.from == message.to);
            fresh.push(messages.len());
            messages.push(SentMessage {
                address: *message,
                kind: kind.name,
                kind_hash: kind.hash,
                is_held: true,
                has_arrived: false,
                ordinal: kind.sent,
                sent: step.time,
                heard: knowledge.of(message.from),
                epoch: world.node(message.from).map_or(0, Node::epoch),
                incarnations: (world.incarnation(message.from), world.incarnation(message.to)),
                answers: request.map(|request| request.kind_hash),
            });
            kind.sent += 1;
        }
    }

    /// Whether a message is still held, and younger than the lifetime that the protocol assumes.
    pub(super) fn can_arrive(&self, message: &SentMessage) -> bool {
        let age = self.world().now().since(message.sent);
        message.is_held && self.arena.lifetime.is_none_or(|lifetime| age < lifetime)
    }

    /// The decision that delivers the message at `index`.
    pub(super) fn delivery(&self, index: usize, keeps_copy: bool) -> Decision {
        let SentMessage { address: MessageAddress { from, to, .. }, kind, .. } =
            self.episode.messages[index];
        let age = self.latest_of_kind(from, to, kind).take_while(|later| index < *later).count();
        Decision::Deliver { from, to, kind, age, keeps_copy }
    }

    /// The indices of the messages of a kind on a link, the latest first.
    pub(super) fn latest_of_kind(
        &self,
        from: NodeId,
        to: NodeId,
        kind: &str,
    ) -> impl Iterator<Item = usize> {
        let messages = self.episode.messages.iter().enumerate().rev();
        let on_link =
            messages.filter(move |(_, sent)| (sent.address.from, sent.address.to) == (from, to));
        on_link.filter(move |(_, message)| message.kind == kind).map(|(index, _)| index)
    }

    /// Delivers a message. On a link that keeps the order, the earlier ones arrive first or never.
    pub(super) fn deliver_in_order(&mut self, index: usize, keeps_copy: bool) {
        if self.arena.is_fifo {
            self.clear_link_before(index);
        }
        let MessageAddress { from, to, .. } = self.episode.messages[index].address;
        // The node of the services comes after the others, and expects each request once.
        let may_copy = self.arena.allows(Family::Duplication)
            && !self.arena.is_fifo
            && from.max(to).0 <= self.arena.case.nodes;
        self.deliver(index, keeps_copy && may_copy);
    }

    /// Loses the held messages that precede this one on its link. If the link loses nothing, they arrive.
    fn clear_link_before(&mut self, index: usize) {
        let MessageAddress { from, to, .. } = self.episode.messages[index].address;
        for earlier in 0..index {
            let SentMessage { address, is_held, .. } = self.episode.messages[earlier];
            if !is_held || address.from != from || address.to != to {
                continue;
            }
            if self.arena.allows_loss() {
                self.episode.messages[earlier].is_held = false;
                self.act(Action::Drop(address));
            } else {
                self.deliver(earlier, false);
            }
        }
    }

    /// A delivery is two events: the action that releases the message, and its arrival.
    fn deliver(&mut self, index: usize, keeps_copy: bool) {
        let message = self.episode.messages[index];
        let address = message.address;
        // A write would copy the messages around it, which other episodes share.
        if message.is_held != keeps_copy || !message.has_arrived {
            self.episode.messages[index] =
                SentMessage { is_held: keeps_copy, has_arrived: true, ..message };
        }
        self.act(if keeps_copy { Action::Duplicate(address) } else { Action::Deliver(address) });

        // The arrival is recorded and observed with these facts, so they are set before it.
        self.episode.knowledge.hear(address.to, message.heard);
        self.episode.answering[address.to.index()] = message.answers.is_none().then_some(index);
        let is_stale = !self.episode.fresh.contains(&index) && message.sent < self.world().now();
        self.episode.lateness = self.lateness(&message) << 1 | u64::from(is_stale);
        if self.crash_inside(address.to) {
            return;
        }
        // Only the report that a node has stopped itself can come first.
        while self.step() && matches!(self.world().last().event, Event::Action(_)) {}
    }

    /// The ways in which a message is late, as flags: it is a duplicate, its epoch is over, or either node has restarted.
    pub(super) fn lateness(&self, message: &SentMessage) -> u64 {
        let world = self.world();
        let MessageAddress { from, to, .. } = message.address;
        let flags = [
            message.has_arrived,
            message.epoch < self.episode.summaries.epoch(to),
            message.incarnations.0 != world.incarnation(from),
            message.incarnations.1 != world.incarnation(to),
        ];
        flags.into_iter().fold(0, |all, flag| all << 1 | u64::from(flag))
    }
}
