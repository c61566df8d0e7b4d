//! Suspicion and incarnations (§4.2): a member's opinions about others, and the rules for changing them.

use std::collections::BTreeSet;

use orrery_sim::{Context, NodeId, bug};

use super::bugs::{ALIVE_BEATS_SUSPECT, FIXED_SUSPICION_TIMEOUT, FORGETS_FAILED_MEMBERS};
use super::lifeguard::{rounds, shortened};
use super::member::{Member, Note, Suspicion, Swim, Timer};
use super::message::{Opinion, Status, Update};

impl Member {
    /// Receives several pieces of news.
    pub(super) fn hear_all(&mut self, updates: &[Update], ctx: &mut Context<'_, Swim>) {
        for update in updates {
            self.hear(*update, ctx);
        }
    }

    /// Receives a piece of news. If it overrides the current opinion, it is stored and passed on.
    pub(super) fn hear(&mut self, update: Update, ctx: &mut Context<'_, Swim>) {
        if update.member == self.id {
            return self.hear_of_itself(update.opinion, ctx);
        }
        let held = self.opinion(update.member);
        if overrides(update.opinion, held, ctx) {
            self.adopt(update, ctx);
        } else if update.opinion == held && held.status == Status::Suspect {
            self.count_accuser(update, ctx);
        }
    }

    /// Receives an opinion about this member itself. The member denies that it has failed, if necessary in a new
    /// incarnation. No other member may do so.
    fn hear_of_itself(&mut self, opinion: Opinion, ctx: &mut Context<'_, Swim>) {
        if opinion <= self.own_word().opinion {
            // An old accusation. Its sender has not received the denial.
            if opinion.status != Status::Alive {
                self.news.put(self.own_word());
            }
            return;
        }
        ctx.probe("denial");
        self.health.worsen(1, self.settings.local_health);
        self.incarnate(opinion.incarnation.next(), ctx);
    }

    /// Takes over what overrides its own opinion.
    fn adopt(&mut self, update: Update, ctx: &mut Context<'_, Swim>) {
        let Update { member, opinion: Opinion { incarnation, status }, by } = update;
        let was_suspect = self.suspects.remove(&member).is_some();
        self.faulty.remove(&member);
        self.opinions.insert(member, update.opinion);
        self.news.put(update);
        match status {
            Status::Alive => {
                ctx.note(Note::Trusts { member, incarnation });
            }
            Status::Suspect => {
                self.suspicions += 1;
                let accusers = BTreeSet::from([by]);
                self.suspects.insert(member, Suspicion { since: ctx.now(), accusers });
                ctx.note(Note::Suspects { member, incarnation, by });
                return self.await_denial(member, ctx);
            }
            Status::Faulty => {
                self.confirmations += 1;
                self.faulty.insert(member);
                ctx.note(Note::Confirms { member, incarnation, by });
            }
        }
        if was_suspect {
            ctx.cancel_timer(Timer::Suspicion(member));
        }
    }

    /// Another member accuses a suspect. The more accusers there are, the less time remains for a denial (Lifeguard,
    /// §IV.B).
    fn count_accuser(&mut self, update: Update, ctx: &mut Context<'_, Swim>) {
        let wanted = self.settings.accusers_wanted as usize;
        let Some(suspicion) = self.suspects.get_mut(&update.member) else { return };
        if wanted < suspicion.accusers.len() || !suspicion.accusers.insert(update.by) {
            return;
        }
        ctx.probe("second-accuser");
        self.news.put(update);
        self.await_denial(update.member, ctx);
    }

    /// Waits as long as a suspect may take to deny.
    fn await_denial(&self, member: NodeId, ctx: &mut Context<'_, Swim>) {
        let Some(suspicion) = self.suspects.get(&member) else { return };
        let others = suspicion.accusers.len() as u32 - 1;
        let mut log = rounds(self.members);
        bug!(ctx, FIXED_SUSPICION_TIMEOUT, log = 1);
        let least = self.settings.period * u64::from(self.settings.suspicion) * u64::from(log);
        let timeout = shortened(&self.settings, self.members, least, others);
        let passed = ctx.now().since(suspicion.since);
        ctx.set_timer(Timer::Suspicion(member), timeout.saturating_sub(passed));
    }

    /// A suspect has not denied in time: it has failed.
    pub(super) fn confirm(&mut self, member: NodeId, ctx: &mut Context<'_, Swim>) {
        let held = self.opinion(member);
        if held.status != Status::Suspect {
            return;
        }
        let opinion = Opinion { status: Status::Faulty, ..held };
        self.adopt(Update { member, opinion, by: self.id }, ctx);
    }
}

/// Whether a new opinion about a member overrides the current one, which it does if it is greater.
fn overrides(news: Opinion, held: Opinion, ctx: &Context<'_, Swim>) -> bool {
    let mut overrides = held < news;
    bug!(ctx, ALIVE_BEATS_SUSPECT, {
        overrides &= news.status != Status::Suspect || news.incarnation != held.incarnation;
    });
    bug!(ctx, FORGETS_FAILED_MEMBERS, {
        overrides |= held.status == Status::Faulty && news.status == Status::Alive;
    });
    overrides
}
