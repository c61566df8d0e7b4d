//! Moves a shard to another group (§2.2). The bulk is copied while the shard serves. Then the shard is frozen, its locks
//! drain, and the rest is handed over. Each step is an entry of a log, so a new leader continues the move.

use std::sync::Arc;

use orrery_sim::{OperationId, bug};

use crate::store::bugs::MOVES_LOCKED_SHARD;

use super::tablet::{Phase, Shard};
use super::wire::{Batch, Command, Message, Note, Output};
use super::{Ctx, Server};

impl Server {
    /// The client follows the shard to its owner. A group that does not exist makes the operation fail.
    pub(super) fn request_move(
        &mut self,
        id: OperationId,
        key: &str,
        to: usize,
        ctx: &mut Ctx<'_>,
    ) {
        let (groups, shard) = (self.leaders.len(), self.tablet.shard_of(key));
        let phase = self.tablet.shards[shard - 1].phase;
        let owner = if let Phase::Away { owner } = phase { owner } else { self.number };
        if !(1..=groups).contains(&to) {
            ctx.fail(id);
        } else if self.leads(owner, id, ctx) {
            if phase == Phase::Serving && to == owner {
                return ctx.complete(id, Output::Moved);
            }
            self.leader.moves.push((id, shard, to));
            self.group.propose(Command::Move { shard, to }, ctx);
        }
    }

    pub(super) fn begin_move(&mut self, shard: usize, to: usize, ctx: &mut Ctx<'_>) {
        let Shard { phase, versions, .. } = &mut self.tablet.shards[shard - 1];
        if *phase != Phase::Serving || to == self.number {
            return;
        }
        let bulk = versions.len();
        *phase = Phase::Copying { to, bulk };
        self.copied[shard - 1] = 0;
        if self.is_proposer() {
            ctx.note(Note::Moving { shard, to, versions: bulk });
            self.send_batch(shard, ctx);
        }
    }

    /// Sends the next versions, or all the rest if the shard is frozen and has no locks.
    fn send_batch(&self, shard: usize, ctx: &mut Ctx<'_>) {
        let Shard { phase, epoch, ref versions } = self.tablet.shards[shard - 1];
        let (to, most, floor) = match phase {
            Phase::Copying { to, .. } => (to, self.parameters.batch as usize, None),
            Phase::Frozen { to } => {
                let mut is_locked =
                    self.tablet.locks().any(|held| self.tablet.shard_of(held.key()) == shard);
                bug!(ctx, MOVES_LOCKED_SHARD, is_locked = false);
                if is_locked {
                    return;
                }
                (to, usize::MAX, Some(self.tablet.floor))
            }
            Phase::Serving | Phase::Away { .. } => return,
        };
        let offset = self.copied[shard - 1].min(versions.len());
        let versions = versions.range(offset..versions.len()).take(most).cloned().collect();
        let batch = Batch { shard, epoch: epoch + 1, sender: ctx.id(), offset, versions, floor };
        self.send_to(to, &Message::Copy(Arc::new(batch)), ctx);
    }

    /// Stores a batch at the new group, and confirms how much it has.
    pub(super) fn receive(&mut self, batch: &Batch, ctx: &mut Ctx<'_>) {
        let (is_new_owner, shard) = (self.tablet.receive(batch), batch.shard);
        let Shard { phase, epoch, ref versions } = self.tablet.shards[shard - 1];
        let (length, is_installed) = (versions.len(), batch.epoch <= epoch);
        if is_new_owner {
            self.routes[shard - 1] = self.number;
        }
        if self.is_proposer() && is_new_owner {
            ctx.note(Note::Installed { shard, versions: length });
        }
        // A shard can come back before this group has released it. The sender then tries again later.
        if self.is_proposer() && (is_installed || matches!(phase, Phase::Away { .. })) {
            let length = (!is_installed).then_some(length);
            ctx.send(batch.sender, Message::Copied { shard, epoch: batch.epoch, length });
        }
    }

    pub(super) fn on_copied(
        &mut self,
        shard: usize,
        epoch: u64,
        length: Option<usize>,
        ctx: &mut Ctx<'_>,
    ) {
        let held = &self.tablet.shards[shard - 1];
        if held.epoch + 1 != epoch {
            return;
        }
        let Some(length) = length else {
            return self.group.propose(Command::Release { shard, epoch }, ctx);
        };
        let is_news = std::mem::replace(&mut self.copied[shard - 1], length) != length;
        if matches!(held.phase, Phase::Copying { bulk, .. } if bulk <= length) {
            self.group.propose(Command::Freeze { shard, epoch }, ctx);
        } else if is_news {
            self.send_batch(shard, ctx);
        }
    }

    pub(super) fn freeze(&mut self, shard: usize, epoch: u64, ctx: &mut Ctx<'_>) {
        let held = &mut self.tablet.shards[shard - 1];
        if let Phase::Copying { to, .. } = held.phase
            && held.epoch + 1 == epoch
        {
            held.phase = Phase::Frozen { to };
            if self.is_proposer() {
                ctx.note(Note::Frozen { shard });
                self.send_batch(shard, ctx);
            }
        }
    }

    /// Deletes a shard that the other group has installed, and remembers where it went.
    pub(super) fn release(&mut self, shard: usize, epoch: u64, ctx: &mut Ctx<'_>) {
        let held = &mut self.tablet.shards[shard - 1];
        let Phase::Frozen { to: owner } = held.phase else { return };
        if held.epoch + 1 != epoch {
            return;
        }
        (held.phase, held.epoch) = (Phase::Away { owner }, epoch);
        held.versions.truncate(0);
        self.routes[shard - 1] = owner;
        for (id, _, to) in self.leader.moves.extract_if(.., |(_, moved, _)| *moved == shard) {
            if to == owner { ctx.complete(id, Output::Moved) } else { ctx.hand_over(id, None) }
        }
    }

    /// Hands over the frozen shards whose last lock is gone. A repetition covers all moves, and goes to all members.
    pub(super) fn send_batches(&mut self, is_repeated: bool, ctx: &mut Ctx<'_>) {
        for shard in 1..=self.tablet.shards.len() {
            match self.tablet.shards[shard - 1].phase {
                Phase::Copying { to, .. } | Phase::Frozen { to } if is_repeated => {
                    self.leaders[to - 1] = None;
                }
                Phase::Frozen { .. } if self.is_proposer() => {}
                _ => continue,
            }
            self.send_batch(shard, ctx);
        }
    }
}
