//! Rumor mongering (Demers, section 1.4), in the order of a cycle.

use std::mem;

use orrery_sim::{Context, NodeId, bug};

use crate::shared::neighbours;

use super::bugs::{COUNTER_NOT_RESET, PARTNERS_IN_TURN};
use super::message::{Message, Note};
use super::parameters::{Counting, Parameters, Removal};
use super::registration::Rumor;
use super::site::{Site, State, cycle_at};

impl Site {
    /// In each cycle, a site pushes the update to one partner, or asks that partner for it.
    pub(super) fn contact(&mut self, ctx: &mut Context<'_, Rumor>) {
        let partner = self.partner(ctx);
        self.contacts += 1;
        if self.pushes() {
            self.send_update(partner, Message::Push { counter: self.counter }, ctx);
        } else {
            ctx.send(partner, Message::Pull);
        }
    }

    /// A partner, each neighbour with the same probability.
    fn partner(&self, ctx: &mut Context<'_, Rumor>) -> NodeId {
        let count = neighbours::count(ctx);
        // The count begins at the site itself, so that no two sites take their partners in the same order.
        let first = u64::from(ctx.id().0) - 1;
        bug!(ctx, PARTNERS_IN_TURN, return neighbours::nth((first + self.contacts) % count, ctx));
        let drawn = ctx.below(count);
        neighbours::nth((first + drawn) % count, ctx)
    }

    /// An infective site sends the update to each site that asks.
    pub(super) fn on_pull(&mut self, from: NodeId, ctx: &mut Context<'_, Rumor>) {
        if self.spreads() {
            self.send_update(from, Message::Reply { counter: self.counter }, ctx);
        }
    }

    /// The update infects a susceptible site. Its sender hears whether it was necessary.
    pub(super) fn on_update(&mut self, from: NodeId, ctx: &mut Context<'_, Rumor>) {
        let necessary = self.is_necessary();
        if self.learned.is_none() {
            self.learn(ctx);
        }
        self.give_feedback(from, necessary, ctx);
    }

    /// The site becomes infective, and spreads the update from the next cycle on.
    pub(super) fn learn(&mut self, ctx: &mut Context<'_, Rumor>) {
        self.learned = Some(self.cycle);
        self.state = State::Infective;
        ctx.note(Note::Learned { cycle: self.cycle });
        self.wait_for_cycle(ctx);
    }

    /// The sender counts the sites that it met in this cycle, and those that needed the update.
    pub(super) fn on_feedback(&mut self, necessary: bool) {
        self.met += 1;
        self.needed += u32::from(necessary);
    }

    /// An infective site loses interest after `k` cycles in which no site that it met needed the
    /// update, or with probability 1/`k` after each such cycle.
    pub(super) fn end_cycle(&mut self, ctx: &mut Context<'_, Rumor>) {
        let Parameters { k, counting, removal, cycle, .. } = self.settings;
        let (met, needed) = (mem::take(&mut self.met), mem::take(&mut self.needed));
        if met == 0 || self.state != State::Infective {
            return;
        }
        if 0 < needed {
            let mut must_reset = counting == Counting::Consecutive;
            bug!(ctx, COUNTER_NOT_RESET, must_reset = false);
            if must_reset {
                self.counter = 0;
            }
            return;
        }
        self.counter = self.counter.saturating_add(1);
        let loses_interest = match removal {
            Removal::Counter => k <= self.counter,
            Removal::Coin => ctx.below(u64::from(k)) == 0,
            Removal::Never => false,
        };
        if loses_interest {
            self.state = State::Removed;
            ctx.note(Note::LostInterest { cycle: cycle_at(ctx.now(), cycle) });
        }
    }
}
