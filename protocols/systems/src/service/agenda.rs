//! Any number of deadlines behind one timer for each kind. The engine searches a node's timers one by one, which would be
//! too slow for a source with ten thousand open requests.

use std::collections::BTreeSet;

use serde::Serialize;

use orrery_sim::LocalTime;

use super::Ctx;
use super::wire::Timer;

/// An entry of the agenda. The one who sets it chooses the number.
#[derive(Clone, Copy, Serialize)]
pub(super) struct Alarm {
    pub(super) timer: Timer,
    pub(super) due: LocalTime,
    pub(super) number: u64,
}

/// The time and the number of each entry of one kind.
type Entries = BTreeSet<(LocalTime, u64)>;

#[derive(Clone, Default)]
pub(super) struct Agenda(Vec<(Timer, Entries)>);

impl Agenda {
    pub(super) fn set(&mut self, Alarm { timer, due, number }: Alarm, ctx: &mut Ctx<'_>) {
        let entries = self.entries(timer);
        entries.insert((due, number));
        if entries.first() == Some(&(due, number)) {
            arm(timer, due, ctx);
        }
    }

    pub(super) fn cancel(&mut self, Alarm { timer, due, number }: Alarm, ctx: &mut Ctx<'_>) {
        let entries = self.entries(timer);
        entries.remove(&(due, number));
        match entries.first() {
            None => ctx.cancel_timer(timer),
            Some(&(next, _)) if due < next => arm(timer, next, ctx),
            Some(_) => {}
        }
    }

    /// Removes the entry for which `timer` has fired, and returns its number. While the node was paused, that entry may
    /// have been cancelled, so the next one is taken only if it is due.
    pub(super) fn take(&mut self, timer: Timer, ctx: &mut Ctx<'_>) -> Option<u64> {
        let entries = self.entries(timer);
        let taken = if entries.first()?.0 <= ctx.now() { entries.pop_first() } else { None };
        if let Some(&(next, _)) = entries.first() {
            arm(timer, next, ctx);
        }
        taken.map(|(_, number)| number)
    }

    fn entries(&mut self, timer: Timer) -> &mut Entries {
        let place = self.0.iter().position(|(known, _)| *known == timer).unwrap_or_else(|| {
            self.0.push((timer, Entries::new()));
            self.0.len() - 1
        });
        &mut self.0[place].1
    }
}

fn arm(timer: Timer, due: LocalTime, ctx: &mut Ctx<'_>) {
    ctx.set_timer(timer, due.since(ctx.now()));
}
