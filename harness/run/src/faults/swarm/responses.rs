//! Lost responses, and the late retries that follow them. They show a server that executes a retry again.
//!
//! ```text
//! 12 s   n2 answers c1; the response is lost, and c1 is away for 40 s
//! 31 s   n2 crashes, and restarts at once
//! 52 s   c1 retries
//! ```
//!
//! A quick retry shows only the crudest mistake. During the absence, other clients overwrite the operation's effect, sessions
//! expire and logs are compacted. The restart shows a table of requests that is only in memory, or that a snapshot lacks.

use orrery_sim::ledger::{Drawn, Family};
use orrery_sim::plan::{Action, Target, Trigger};
use orrery_sim::random::Draw;
use orrery_sim::{ClientId, Duration, DurationRange};

use super::Faults;
use super::aims::INSTANT;
use crate::spec::plan::PlanItem;

/// A client that loses more responses in one run is away for most of the time, and tests little else.
const MAX_PER_CLIENT: u64 = 5;
/// How long the responder is down, unless outages have a shortest length.
const DOWNTIME: Duration = Duration::from_millis(1);

impl Faults<'_> {
    /// Draws the lost responses. The items of the swarm begin at `first`.
    pub(super) fn lose_responses(&mut self, is_adaptive: bool, first: usize) {
        let clients = u64::from(self.case.clients.count);
        let most = u64::from(self.max_lost_responses(is_adaptive)).min(MAX_PER_CLIENT * clients);
        if most == 0 {
            return;
        }
        let draw = &mut self.stream(Family::LostResponse);
        let mut crashes = self.remaining_crashes(first);
        for number in 1..=1 + draw.below(most) {
            let client = ClientId(1 + draw.below(clients) as u32);
            let name = format!("{}-{number}", Family::LostResponse.name());
            let Some(away) = self.lose_response(&name, client, draw) else { continue };
            // A restart also wipes what is wrong in the responder's memory, so some responders stay up.
            if draw.below(4) > 0 && crashes > 0 {
                crashes -= 1;
                let delay = draw.between(DurationRange::new(INSTANT, away));
                self.restart_responder(&name, delay);
            }
        }
    }

    /// The number that the swarm states. An adaptive swarm that states none has the usual number if it can lose messages.
    fn max_lost_responses(&self, is_adaptive: bool) -> u32 {
        let stated = self.swarm.counts.get(&Family::LostResponse).copied();
        let can_lose_messages =
            [Family::Loss, Family::Burst, Family::Partition].into_iter().any(|it| self.allows(it));
        match (stated, Family::LostResponse.traits().drawn) {
            (Some(count), _) => count,
            (None, Drawn::Count { usual, .. }) if is_adaptive && can_lose_messages => usual,
            (None, _) => 0,
        }
    }

    /// How many crashes the swarm allows beside those that it has drawn. A responder must be able to restart.
    fn remaining_crashes(&self, first: usize) -> usize {
        if !self.bears(Family::Crash) || !self.bears(Family::Restart) {
            return 0;
        }
        let items = self.case.plan.items[first..].iter();
        let drawn = items.filter(|item| matches!(item.action, Action::Crash { .. })).count();
        (self.swarm.count(Family::Crash) as usize).saturating_sub(drawn)
    }

    /// Adds one loss, and returns how long its client is away. `None` if that would outlast the time of the faults.
    fn lose_response(
        &mut self,
        name: &str,
        client: ClientId,
        draw: &mut Draw<'_>,
    ) -> Option<Duration> {
        let swarm = self.swarm;
        let outage = draw.between(DurationRange::new(swarm.outage_at_least, swarm.outage));
        // No client retries sooner than it would without a response.
        let away = outage.max(self.case.clients.timeout).max(INSTANT);
        let needed = away.saturating_add(self.downtime()).saturating_add(INSTANT);
        let room = swarm.until.since(swarm.from).saturating_sub(needed);
        if room == Duration::ZERO {
            return None;
        }
        let offset = draw.between(DurationRange::new(Duration::ZERO, room));
        let action = Action::LoseResponse { client, away: Some(away) };
        let mut item = PlanItem::new(Trigger::At(swarm.from.saturating_add(offset)), action);
        item.name = Some(name.into());
        // If no response comes for long, the item is skipped. So the absence and the restart end before the faults do.
        item.within = Some((room - offset).min(swarm.outage));
        self.case.plan.items.push(item);
        Some(away)
    }

    /// Crashes the node whose response the item `loss` has lost, so much later, and restarts it.
    fn restart_responder(&mut self, loss: &str, delay: Duration) {
        let name = format!("{loss}-crash");
        let crash = Action::Crash { node: Target::Item(loss.into()), after_effects: None };
        self.push(Some(name.clone()), Trigger::After { item: loss.into(), delay }, crash);
        let restart = Action::Restart(Target::Item(name.clone()));
        self.push(None, Trigger::After { item: name, delay: self.downtime() }, restart);
    }

    fn downtime(&self) -> Duration {
        DOWNTIME.min(self.swarm.outage).max(self.swarm.outage_at_least)
    }
}
