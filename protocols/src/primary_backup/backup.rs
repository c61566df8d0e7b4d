//! How a backup handles a primary's updates.

use orrery_sim::{Context, NodeId, bug};

use super::bugs::ACCEPTS_OLD_EPOCH;
use super::log::Index;
use super::message::{Message, Update};
use super::server::Server;
use super::{Note, PrimaryBackup, Record};

impl Server {
    /// An update from a primary. If it belongs to an earlier epoch, it is refused, even if its sender still considers
    /// itself the primary: this is the fencing. If it belongs to a later epoch, the server enters that epoch as a
    /// backup.
    pub(super) fn install(
        &mut self,
        from: NodeId,
        update: Update,
        ctx: &mut Context<'_, PrimaryBackup>,
    ) {
        let mut is_stale = update.epoch < self.epoch;
        bug!(ctx, ACCEPTS_OLD_EPOCH, is_stale = false);
        if is_stale {
            ctx.probe("fenced");
            ctx.note(Note::Fenced { epoch: update.epoch, primary: from });
            return self.refuse(from, self.committed.next(), ctx);
        }
        if self.epoch < update.epoch {
            self.enter(update.epoch, ctx);
            self.step_down(ctx);
        }
        if self.log.holds(update.prev, update.prev_epoch) {
            self.accept(from, update, ctx);
        } else {
            self.refuse(from, self.retry_from(update.prev), ctx);
        }
    }

    /// Where a primary should continue after it found no match at `index`. If the log is too short, this is after its
    /// end. Otherwise it is after the last entry known to be committed, because committed entries are the same
    /// everywhere.
    fn retry_from(&self, index: Index) -> Index {
        let last = self.log.last();
        if last < index { last.next() } else { self.committed.next() }
    }

    fn refuse(&self, to: NodeId, retry_from: Index, ctx: &mut Context<'_, PrimaryBackup>) {
        ctx.send(to, Message::Refuse { epoch: self.epoch, retry_from });
    }

    /// Makes the log equal to the primary's up to the end of the update, and acknowledges once it is
    /// durable. Only conflicting entries are deleted, because later ones may be newer than this message.
    fn accept(&mut self, from: NodeId, update: Update, ctx: &mut Context<'_, PrimaryBackup>) {
        let mut index = update.prev;
        let mut has_written = false;
        for entry in update.entries {
            index = index.next();
            if self.log.holds(index, entry.epoch) {
                continue;
            }
            if index <= self.log.last() {
                ctx.probe("log-conflict");
                self.truncate_from(index, ctx);
            }
            self.log.push(entry.clone());
            ctx.append(Record::Append { index, entry });
            has_written = true;
        }
        if has_written {
            ctx.sync();
        }
        ctx.send(from, Message::Ack { epoch: update.epoch, matched: index });
        let committed = update.committed.min(index);
        if self.committed < committed {
            self.commit(committed, ctx);
        }
    }
}
