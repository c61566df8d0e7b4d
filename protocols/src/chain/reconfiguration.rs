//! Failures and the extension of the chain (§3) from the point of view of a server.

use orrery_sim::{Context, bug};

use crate::craq::Versions;

use super::bugs::{EARLY_NEW_TAIL, NO_RESEND_TO_SUCCESSOR};
use super::configuration::{Configuration, Member, Place};
use super::message::{Message, Transfer};
use super::server::{Joiner, Server};
use super::{Chain, MASTER, Note, Record, Timer};

impl Server {
    /// The master announces the current chain.
    pub(super) fn configured(
        &mut self,
        configuration: Configuration,
        successor_has: Option<Place>,
        ctx: &mut Context<'_, Chain>,
    ) {
        // A restarted server waits for the master, which reports what its successor has. An older message may come first.
        if configuration.number <= self.number() || Some(configuration.number) < self.recorded {
            return;
        }
        self.record(&configuration, ctx);
        self.passed_on.clear();
        let before = (self.predecessor(), self.successor());
        let joining = configuration.joining;
        let is_same_joining = self.configuration.as_ref().is_some_and(|old| old.joining == joining);
        self.configuration = Some(configuration);
        if self.predecessor() != before.0 {
            self.early.clear();
        }
        let was = self.joiner.take().filter(|_| is_same_joining);
        if self.is_in_chain() {
            self.joiner = joining.filter(|_| self.is_end()).map(|_| Joiner {
                // If the server had stopped being the tail before a crash, it is still not the tail.
                handed_over_at: (!self.is_tail()).then(|| self.hist.last()),
                ..was.unwrap_or_default()
            });
            if self.predecessor() != before.0 {
                self.report(ctx);
            }
            self.new_successor(before.1, successor_has, ctx);
            let number = self.number();
            ctx.note(Note::TookPlace { number, role: self.role() });
        } else {
            ctx.cancel_timer(Timer::Retransmit);
            self.report(ctx);
        }
    }

    /// Makes a configuration durable before any message depends on it. A new head that forgot it would acknowledge its
    /// own updates to the removed head, which has others at these places.
    fn record(&mut self, configuration: &Configuration, ctx: &mut Context<'_, Chain>) {
        if self.recorded < Some(configuration.number) {
            self.recorded = Some(configuration.number);
            self.write(Record::Configured(configuration.clone()), ctx);
            self.sync(ctx);
        }
    }

    /// The successor changed, or is gone, or the server has forgotten what its successor has.
    fn new_successor(
        &mut self,
        before: Option<Member>,
        successor_has: Option<Place>,
        ctx: &mut Context<'_, Chain>,
    ) {
        if self.is_end() {
            self.become_tail(ctx);
            if self.joiner.is_some_and(|joiner| joiner.received.is_none()) {
                self.send_transfer(ctx);
            }
            return;
        }
        if self.successor() == before {
            return;
        }
        self.successor_has = successor_has.unwrap_or_default();
        bug!(ctx, NO_RESEND_TO_SUCCESSOR, {
            if before.is_some() {
                self.acknowledged = self.hist.last();
            }
        });
        // Sent minus what the new successor has (§3, message 4 of a middle server's failure).
        if before.is_some() && self.acknowledged.max(self.successor_has) < self.hist.last() {
            ctx.probe("resent");
        }
        self.resend(self.unacknowledged(), ctx);
    }

    /// The tail failed, or this is the only server. All earlier servers have processed what this one has. So all its
    /// updates are acknowledged, and waiting clients are answered.
    fn become_tail(&mut self, ctx: &mut Context<'_, Chain>) {
        self.successor_has = Place(0);
        if self.is_tail() && self.acknowledged < self.durable && !self.is_recovering {
            ctx.probe("answered-as-new-tail");
        }
        self.end_of_chain(ctx);
    }

    /// Sends the state that results from `Hist` to the joining server. Later updates follow it.
    pub(super) fn send_transfer(&self, ctx: &mut Context<'_, Chain>) {
        let Some(joining) = self.configuration.as_ref().and_then(|known| known.joining) else {
            return;
        };
        let transfer = Transfer {
            link: joining.link,
            through: self.hist.last(),
            store: self.store.clone(),
            versions: self.versions.as_ref().map(Versions::newest_of_all),
        };
        ctx.send(joining.server, Message::Transfer(Box::new(transfer)));
        ctx.set_timer(Timer::Retransmit, self.settings.retransmit);
    }

    /// The joining server receives the state.
    pub(super) fn transfer(&mut self, transfer: Transfer, ctx: &mut Context<'_, Chain>) {
        if self.joining().is_none_or(|joining| joining.link != transfer.link) {
            return;
        }
        if self.hist.link != transfer.link {
            let through = transfer.through;
            self.rewrite(Record::Transferred(transfer.clone()), ctx);
            self.take_over(transfer);
            (self.acknowledged, self.is_recovering, self.restored) = (through, false, None);
            self.durable = through;
            ctx.note(Note::Transferred { through });
        }
        self.send_ack(ctx);
    }

    /// Whether this server has no successor in the chain.
    fn is_end(&self) -> bool {
        self.configuration.as_ref().is_some_and(|known| known.tail() == self.id)
    }

    /// Once the joining server has the state, this one stops being the tail. Once the joining server also has all
    /// updates that this one processed as the tail, the master may make it the new tail.
    pub(super) fn hand_over(&mut self, ctx: &mut Context<'_, Chain>) {
        let last = self.hist.last();
        let Some(joiner) = &mut self.joiner else { return };
        let Some(received) = joiner.received else { return };
        let number = self.configuration.as_ref().map(|configuration| configuration.number);
        let at = *joiner.handed_over_at.get_or_insert(last);
        let Some(number) = number else { return };
        if self.handed_over != Some(number) {
            self.handed_over = Some(number);
            self.write(Record::HandedOver { number }, ctx);
            ctx.note(Note::HandedOver { place: at });
        }
        let mut has_caught_up = received >= at;
        bug!(ctx, EARLY_NEW_TAIL, has_caught_up = true);
        if has_caught_up {
            self.sync(ctx);
            ctx.send(MASTER, Message::HandedOver { number });
        }
    }
}
