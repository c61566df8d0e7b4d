//! Any number of deadlines behind one timer for each kind. The engine searches a node's timers one by one, which would be
//! too slow for a source with ten thousand open requests.

use std::collections::BTreeSet;

use serde::Serialize;

use orrery_sim::LocalTime;

use super::Ctx;
use super::wire::Timer;

/// An entry of the agenda. The one who sets it chooses the number.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub(super) struct Alarm {
    pub(super) timer: Timer,
    pub(super) due: LocalTime,
    pub(super) number: u64,
}

#[derive(Clone, Default, Serialize)]
pub(super) struct Agenda(BTreeSet<Alarm>);

impl Agenda {
    pub(super) fn set(&mut self, alarm: Alarm, ctx: &mut Ctx<'_>) {
        self.0.insert(alarm);
        if self.first(alarm.timer) == Some(alarm) {
            arm(alarm, ctx);
        }
    }

    pub(super) fn cancel(&mut self, alarm: Alarm, ctx: &mut Ctx<'_>) {
        self.0.remove(&alarm);
        match self.first(alarm.timer) {
            None => ctx.cancel_timer(alarm.timer),
            Some(next) if alarm < next => arm(next, ctx),
            Some(_) => {}
        }
    }

    /// Removes the entry for which `timer` has fired, and returns its number. While the node was paused, that entry may
    /// have been cancelled, so the next one is taken only if it is due.
    pub(super) fn take(&mut self, timer: Timer, ctx: &mut Ctx<'_>) -> Option<u64> {
        let due = self.first(timer).filter(|alarm| alarm.due <= ctx.now());
        let taken = due.and_then(|alarm| self.0.take(&alarm));
        if let Some(next) = self.first(timer) {
            arm(next, ctx);
        }
        taken.map(|alarm| alarm.number)
    }

    fn first(&self, timer: Timer) -> Option<Alarm> {
        let earliest = Alarm { timer, due: LocalTime::from_nanos(i64::MIN), number: 0 };
        self.0.range(earliest..).next().copied().filter(|alarm| alarm.timer == timer)
    }
}

fn arm(alarm: Alarm, ctx: &mut Ctx<'_>) {
    ctx.set_timer(alarm.timer, alarm.due.since(ctx.now()));
}
