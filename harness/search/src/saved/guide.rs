//! What an attempt follows: the saved run, adapted to the present names and timeouts.

use orrery_run::spec::Case;
use orrery_sim::plan::{Action, Target, Trigger};
use orrery_sim::{Duration, SimTime};

use super::record::{Name, SavedFailure};
use crate::adversary::dice::Dice;

/// A plan runs at most so many times faster or slower than it was saved.
const LARGEST_SCALE: u64 = 10;
/// The role that the engine knows in every protocol.
pub(super) const LEADER: &str = "leader";
/// Enough for a usual election.
const RECOVERY: Duration = Duration::from_millis(500);

#[derive(Clone)]
pub(super) struct Guide {
    pub case: Case,
    pub saved: SavedFailure,
}

impl Guide {
    /// The same run, in which messages of the kind `old` are called `new`.
    pub(super) fn renamed(&self, old: &str, new: &str) -> Self {
        let mut guide = self.clone();
        for message in guide.saved.messages.iter_mut().filter(|message| message.kind == old) {
            message.kind = new.into();
            message.content = message.content.replacen(&format!("{old:?}"), &format!("{new:?}"), 1);
        }
        for item in &mut guide.case.plan.items {
            let filter = match &mut item.action {
                Action::Hold(filter) => filter,
                Action::Disturb(disturbance) => &mut disturbance.filter,
                _ => continue,
            };
            if filter.kind.as_deref() == Some(old) {
                filter.kind = Some(new.into());
            }
        }
        guide
    }

    /// The same run at the pace at which `saved` becomes `now`.
    pub(super) fn scaled(&self, saved: Duration, now: Duration) -> Self {
        let saved = saved.as_nanos().max(1);
        let now = now.as_nanos().clamp(saved / LARGEST_SCALE, saved.saturating_mul(LARGEST_SCALE));
        self.retimed(|time| {
            let nanos = u128::from(time.as_nanos()) * u128::from(now) / u128::from(saved);
            Duration::from_nanos(nanos.try_into().unwrap_or(u64::MAX))
        })
    }

    /// The same run, in which the moment `saved` is at `now`. Later moments keep their distance from it.
    pub(super) fn moved(&self, saved: Duration, now: Duration) -> Self {
        self.retimed(|time| {
            if time < saved {
                time.min(now)
            } else {
                now.saturating_add(time.saturating_sub(saved))
            }
        })
    }

    /// The same run, with a longer or a shorter pause before one item of its plan.
    pub(super) fn jittered(&self, dice: &mut Dice) -> Self {
        let items = self.saved.events.iter().filter(|entry| matches!(entry.name, Name::Item(_)));
        let mut times = vec![Duration::ZERO];
        times.extend(items.map(|entry| entry.at));
        times.dedup();
        let Some(&[before, at]) = dice.any(times.windows(2)) else { return self.clone() };
        let percent = dice.pick(&[25, 50, 75, 90, 110, 125, 150, 200, 300]);
        let pause = at.saturating_sub(before).as_nanos().saturating_mul(percent) / 100;
        self.moved(at, before.saturating_add(Duration::from_nanos(pause)))
    }

    /// The same run, with time to recover before the first request after each fault. Shrinking leaves just enough for one seed.
    pub(super) fn relaxed(&self) -> Self {
        self.relaxed_by(RECOVERY)
    }

    /// Like [`relaxed`](Self::relaxed), with this time to recover.
    pub(super) fn relaxed_by(&self, recovery: Duration) -> Self {
        let mut times = vec![];
        // The start counts as a fault.
        let mut follows_fault = true;
        for entry in &self.saved.events {
            let Name::Item(place) = entry.name else { continue };
            let action = self.case.plan.items.get(place).map(|item| &item.action);
            let is_request = matches!(action, Some(Action::Request { .. }));
            if is_request && follows_fault {
                times.push(entry.at);
            }
            follows_fault = !is_request;
        }
        self.retimed(|time| {
            let pauses = times.partition_point(|at| *at <= time) as u64;
            time.saturating_add(Duration::from_nanos(recovery.as_nanos() * pauses))
        })
    }

    /// The same run, in which requests go to the leader. The plan names the node that led with the saved draws.
    pub(super) fn asking_leader(mut self) -> Self {
        for item in &mut self.case.plan.items {
            if let Action::Request { to, .. } = &mut item.action {
                *to = Some(Target::Role(LEADER.into()));
            }
        }
        self
    }

    /// `change` must keep the order of times.
    fn retimed(&self, change: impl Fn(Duration) -> Duration) -> Self {
        // The time limit of a goal stays, so the requests within it must keep their places.
        let goal_start = self.saved.goal_start(&self.case);
        let change = |time: Duration| match goal_start {
            Some(start) if time > start => change(start).saturating_add(time.saturating_sub(start)),
            _ => change(time),
        };
        let change_time = |time: &mut SimTime| {
            if *time != SimTime::MAX {
                *time = SimTime::ZERO.saturating_add(change(time.since(SimTime::ZERO)));
            }
        };
        let mut guide = self.clone();
        for item in &mut guide.case.plan.items {
            if let Trigger::At(time) = &mut item.trigger {
                change_time(time);
            }
            if let Action::Flap(flapping) = &mut item.action {
                change_time(&mut flapping.until);
            }
        }
        change_time(&mut guide.case.stop_at);
        change_time(&mut guide.case.clients.until);
        for entry in &mut guide.saved.events {
            entry.at = change(entry.at);
        }
        for message in &mut guide.saved.messages {
            message.sent = change(message.sent);
        }
        guide
    }
}
