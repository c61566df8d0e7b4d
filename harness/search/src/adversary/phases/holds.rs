//! What a race keeps back: some messages, or the syncs of one disk.

use std::collections::BTreeMap;

use orrery_sim::erased::AnyProtocol;
use orrery_sim::ledger::Family;
use orrery_sim::step::Outcome;
use orrery_sim::{Effect, NodeId, Protocol};

use super::walk::Walk;
use crate::adversary::decision::{Decision, Due};
use crate::adversary::episode::Game;
use crate::adversary::faults::Fault;
use crate::adversary::messages::SentMessage;
use crate::adversary::novelty::{hash, mix};
use crate::adversary::odds;

/// The most holds at once.
const MAX_HOLDS: usize = 3;
/// The end of a hold delivers at most so many of its messages.
const MAX_MESSAGES: usize = 6;

/// What a hold takes besides its first message.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Scope {
    Nothing,
    KindOnLink,
    KindFromSender,
    KindToReceiver,
    /// On a link that keeps the order, no message can overtake it.
    Link,
    /// It has no message. A disk stalls.
    Disk,
}

#[derive(Clone)]
pub(super) struct Hold {
    pub from: NodeId,
    pub to: NodeId,
    /// The hash of the kind of its first message or record.
    pub kind: u64,
    scope: Scope,
    /// The indices of its messages.
    pub messages: Vec<usize>,
}

impl Hold {
    pub(super) fn is_of_disk(&self) -> bool {
        self.scope == Scope::Disk
    }

    /// Lets later messages overtake those that it has.
    pub(super) const fn close(&mut self) {
        if !matches!(self.scope, Scope::Link | Scope::Disk) {
            self.scope = Scope::Nothing;
        }
    }

    /// Returns whether the message is held.
    fn take(&mut self, index: usize, message: &SentMessage) -> bool {
        if self.messages.contains(&index) {
            return true;
        }
        let is_sender = message.address.from == self.from;
        let is_receiver = message.address.to == self.to;
        let is_kind = message.kind_hash == self.kind;
        let is_taken = match self.scope {
            Scope::Nothing | Scope::Disk => false,
            Scope::KindOnLink => is_kind && is_sender && is_receiver,
            Scope::KindFromSender => is_kind && is_sender,
            Scope::KindToReceiver => is_kind && is_receiver,
            Scope::Link => is_sender && is_receiver && index > self.messages[0],
        };
        if is_taken && self.messages.len() < MAX_MESSAGES {
            self.messages.push(index);
        }
        is_taken
    }
}

/// How often a campaign has held each kind.
#[derive(Default)]
pub(super) struct HeldKinds(BTreeMap<u64, u64>);

impl HeldKinds {
    /// The chance of a hold in percent, if an average kind has the chance `usual`. Heartbeats would crowd out all else.
    fn chance(&self, kind: u64, usual: u32) -> u32 {
        let total: u64 = self.0.values().sum();
        let scaled = |count: &u64| u64::from(usual) * total / (count * self.0.len() as u64);
        self.0
            .get(&kind)
            .map_or(odds::races::LIKELIEST_HOLD, scaled)
            .min(odds::races::LIKELIEST_HOLD) as u32
    }
}

impl Walk<'_> {
    /// Takes the held messages out of those that are about to arrive.
    pub(super) fn apply_holds(&mut self) {
        let episode = &mut self.game.episode;
        for hold in &mut self.holds {
            episode.fresh.retain(|index| !hold.take(*index, &episode.messages[*index]));
        }
    }

    /// May hold what the actor has just written, or has sent from `first_message` on. Each kind has one chance, and is then among
    /// the `passed` ones. Returns whether a hold has begun.
    pub(super) fn try_hold(
        &mut self,
        first_message: usize,
        chance: u32,
        passed: &mut Vec<u64>,
    ) -> bool {
        if self.holds.len() >= MAX_HOLDS {
            return false;
        }
        let Some(hold) = self.draw_hold(first_message) else { return false };
        if passed.contains(&hold.kind) {
            return false;
        }
        let usual = if hold.is_of_disk() { chance / 2 } else { chance };
        let chance = self.shared.held_kinds.chance(hold.kind, usual);
        if !self.dice().percent(chance) {
            passed.push(hold.kind);
            return false;
        }
        *self.shared.held_kinds.0.entry(hold.kind).or_default() += 1;
        if hold.is_of_disk() {
            self.game.play(Decision::Fault(Fault::Stall, hold.to));
        }
        self.holds.push(hold);
        true
    }

    fn draw_hold(&mut self, first_message: usize) -> Option<Hold> {
        self.apply_holds();
        let game = &self.game;
        let from = self.adversary.actor;
        let dice = &mut self.adversary.dice;
        // The node of the services comes after the others, and has no faults.
        let is_to_node =
            |index: &usize| game.episode.messages[*index].address.to.0 <= game.arena.case.nodes;
        let new = game.episode.fresh.iter().copied().filter(|index| *index >= first_message);
        let sent = dice.any(new.filter(is_to_node));
        if let Some(kind) = unsynced_kind(game, from)
            && (sent.is_none() || dice.percent(odds::races::HOLDS_DISK))
        {
            return Some(Hold { from, to: from, kind, scope: Scope::Disk, messages: vec![] });
        }
        let index = sent?;
        let message = game.episode.messages[index];
        let scope = if game.arena.is_fifo {
            Scope::Link
        } else {
            dice.pick(&[
                Scope::Nothing,
                Scope::KindOnLink,
                Scope::KindFromSender,
                Scope::KindToReceiver,
            ])
        };
        Some(Hold {
            from,
            to: message.address.to,
            kind: message.kind_hash,
            scope,
            messages: vec![index],
        })
    }
}

/// A hash of the kind of record that `node` has just written, if its disk may stall before the sync.
fn unsynced_kind(game: &Game<'_>, node: NodeId) -> Option<u64> {
    if !game.arena.allows(Family::DiskStall) || !game.is_pending(Due::Sync(node)) {
        return None;
    }
    let writes = |outcome: &Outcome<_>| matches!(outcome, Outcome::Done(Effect::Write(_)));
    if !game.world().last().outcomes.iter().any(writes) {
        return None;
    }
    let record = game.world().journal(node).as_written().last()?;
    // A record and a message often have the same name.
    Some(mix(hash(AnyProtocol::kind(record).name), 1))
}
