//! The timers of one node. Each has at most one entry in the event queue, which follows its deadline, so postponing a
//! timer leaves no dead entries in the queue.

use crate::time::{LocalTime, SimTime};

/// A timer that is or was armed.
#[derive(Clone, Debug)]
struct Armed<T> {
    timer: T,
    /// The deadline by the node's clock; `None` while the timer is not armed.
    deadline: Option<LocalTime>,
    /// The deadline in true time; `None` if the clock will never reach it.
    due: Option<SimTime>,
    /// Its order among simultaneous events, fixed when it was armed.
    order: u64,
    /// The number of the event that armed it.
    set_by: u64,
    /// Its entry in the event queue: the time at which it pops, and its name.
    entry: Option<(SimTime, u64)>,
}

/// Most nodes have fewer timers than this, so theirs are never removed from the list.
const ROOM: usize = 8;

/// The timers of one node.
#[derive(Debug)]
pub(crate) struct Timers<T> {
    armed: Vec<Armed<T>>,
    /// The length at which unarmed timers are removed from the list. Protocols that name a timer after an operation
    /// would otherwise leave one behind for each operation.
    room: usize,
    /// The number of entries named so far. A name is never reused, even across crashes.
    entries: u64,
}

crate::support::reuse::clone_by_fields!(Timers<T: Clone>: armed room entries);

/// What an entry of the event queue means when it pops.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PoppedTimer<T> {
    /// The timer is due now. The number is that of the event that armed it.
    Due(T, u64),
    /// The timer was moved: the entry must be queued again for this time and order.
    Later(SimTime, u64),
    /// The timer was cancelled, or has another entry.
    Stale,
}

/// An entry to be queued: time, order and name.
pub(crate) type Entry = (SimTime, u64, u64);

impl<T: Clone + Ord> Timers<T> {
    pub(crate) const fn new() -> Self {
        Self { armed: Vec::new(), room: ROOM, entries: 0 }
    }

    /// Arms or moves `timer`. Returns the entry to be queued, unless the existing one can be used.
    #[inline(always)]
    pub(crate) fn set(
        &mut self,
        timer: &T,
        deadline: LocalTime,
        due: Option<SimTime>,
        order: u64,
        set_by: u64,
    ) -> Option<Entry> {
        let Some(armed) = self.armed.iter_mut().find(|armed| armed.timer == *timer) else {
            let timer = timer.clone();
            let armed = Armed { timer, deadline: Some(deadline), due, order, set_by, entry: None };
            return self.add(armed);
        };
        armed.deadline = Some(deadline);
        armed.due = due;
        armed.order = order;
        armed.set_by = set_by;
        Self::entry(armed, &mut self.entries)
    }

    #[cold]
    fn add(&mut self, mut armed: Armed<T>) -> Option<Entry> {
        if self.room <= self.armed.len() {
            // Their entries in the event queue become stale.
            self.armed.retain(|armed| armed.deadline.is_some());
            self.room = ROOM.max(2 * self.armed.len());
        }
        let entry = Self::entry(&mut armed, &mut self.entries);
        self.armed.push(armed);
        entry
    }

    #[inline]
    fn entry(armed: &mut Armed<T>, entries: &mut u64) -> Option<Entry> {
        let due = armed.due?;
        if armed.entry.is_some_and(|(time, _)| time <= due) {
            return None;
        }
        *entries += 1;
        armed.entry = Some((due, *entries));
        Some((due, armed.order, *entries))
    }

    /// Disarms `timer`. Its queue entry remains. It becomes stale, or is used when the timer is armed again.
    pub(crate) fn cancel(&mut self, timer: &T) {
        if let Some(armed) = self.armed.iter_mut().find(|armed| armed.timer == *timer) {
            armed.deadline = None;
            armed.due = None;
        }
    }

    /// Interprets the entry `name` with `order`, which was popped at `now`.
    #[inline]
    pub(crate) fn popped(&mut self, name: u64, order: u64, now: SimTime) -> PoppedTimer<T> {
        let entry = self.armed.iter_mut().find(|armed| armed.entry.is_some_and(|(_, n)| n == name));
        let Some(armed) = entry else { return PoppedTimer::Stale };
        match armed.due {
            Some(due) if due <= now && armed.order == order => {
                armed.deadline = None;
                armed.due = None;
                armed.entry = None;
                PoppedTimer::Due(armed.timer.clone(), armed.set_by)
            }
            Some(due) => {
                armed.entry = Some((due, name));
                PoppedTimer::Later(due, armed.order)
            }
            None => {
                armed.entry = None;
                PoppedTimer::Stale
            }
        }
    }

    /// The event that set this timer last.
    pub(crate) fn set_by(&self, timer: &T) -> Option<u64> {
        self.armed.iter().find(|armed| armed.timer == *timer).map(|armed| armed.set_by)
    }

    /// Disarms a timer that is forced to fire now. Returns whether it was armed.
    pub(crate) fn fire(&mut self, timer: &T) -> bool {
        let mut armed = self.armed.iter().filter(|armed| armed.deadline.is_some());
        let is_armed = armed.any(|armed| armed.timer == *timer);
        self.cancel(timer);
        is_armed
    }

    /// Computes all deadlines in true time again after the clock changed. Returns the entries to be queued, and how
    /// many timers moved.
    pub(crate) fn remap(
        &mut self,
        when: impl Fn(LocalTime) -> Option<SimTime>,
    ) -> (Vec<Entry>, u64) {
        let mut made = Vec::new();
        let mut moved = 0;
        for armed in &mut self.armed {
            if let Some(deadline) = armed.deadline {
                let due = when(deadline);
                moved += u64::from(due != armed.due);
                armed.due = due;
                made.extend(Self::entry(armed, &mut self.entries));
            }
        }
        (made, moved)
    }

    /// Removes all timers, as a crash does.
    pub(crate) fn clear(&mut self) {
        self.armed.clear();
    }

    /// The armed timers with their deadlines by the node's clock and in true time, in the order in which they were
    /// first armed.
    pub(crate) fn armed(&self) -> impl Iterator<Item = (T, LocalTime, Option<SimTime>)> {
        self.armed
            .iter()
            .filter_map(|a| a.deadline.map(|deadline| (a.timer.clone(), deadline, a.due)))
    }

    /// The events that have set the armed timers, in the same order.
    pub(crate) fn causes(&self) -> impl Iterator<Item = u64> {
        self.armed.iter().filter(|armed| armed.deadline.is_some()).map(|armed| armed.set_by)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(nanos: u64) -> SimTime {
        SimTime::from_nanos(nanos)
    }

    fn set(timers: &mut Timers<char>, timer: char, due: u64, order: u64) -> Option<Entry> {
        timers.set(&timer, LocalTime::from_nanos(due.cast_signed()), Some(at(due)), order, 0)
    }

    #[test]
    fn moving_a_timer_later_makes_no_new_entry() {
        let mut timers = Timers::new();
        assert_eq!(set(&mut timers, 'e', 10, 1), Some((at(10), 1, 1)));
        assert_eq!(set(&mut timers, 'e', 30, 2), None);
        assert_eq!(timers.popped(1, 1, at(10)), PoppedTimer::Later(at(30), 2));
        assert_eq!(timers.popped(1, 2, at(30)), PoppedTimer::Due('e', 0));
        assert_eq!(timers.popped(1, 2, at(30)), PoppedTimer::Stale);
    }

    #[test]
    fn moving_a_timer_earlier_leaves_one_stale_entry() {
        let mut timers = Timers::new();
        set(&mut timers, 'e', 30, 1);
        assert_eq!(set(&mut timers, 'e', 10, 2), Some((at(10), 2, 2)));
        assert_eq!(timers.popped(2, 2, at(10)), PoppedTimer::Due('e', 0));
        assert_eq!(timers.popped(1, 1, at(30)), PoppedTimer::Stale);
    }

    #[test]
    fn a_cancelled_timer_never_fires_and_may_be_armed_again() {
        let mut timers = Timers::new();
        set(&mut timers, 'e', 10, 1);
        timers.cancel(&'e');
        assert_eq!(set(&mut timers, 'e', 20, 2), None);
        assert_eq!(timers.popped(1, 1, at(10)), PoppedTimer::Later(at(20), 2));
        timers.cancel(&'e');
        assert_eq!(timers.popped(1, 2, at(20)), PoppedTimer::Stale);
        assert_eq!(timers.armed().count(), 0);
    }

    #[test]
    fn timers_with_names_of_their_own_leave_nothing_behind() {
        let mut timers = Timers::new();
        let mut orders = 0;
        let mut set = |timers: &mut Timers<u64>, timer, due| {
            orders += 1;
            let entry = timers.set(&timer, LocalTime::from_nanos(9), Some(at(due)), orders, 0);
            (entry, orders)
        };
        let (keeper, order) = set(&mut timers, 0, 5_000);
        for timer in 1..1_000 {
            let (entry, order) = set(&mut timers, timer, timer);
            let (_, _, name) = entry.expect("a new timer has an entry of its own");
            if timer.is_multiple_of(2) {
                timers.cancel(&timer);
            } else {
                assert_eq!(timers.popped(name, order, at(timer)), PoppedTimer::Due(timer, 0));
            }
            assert!(timers.armed.len() <= ROOM, "{timer}");
        }
        let (_, _, name) = keeper.expect("the first has one, too");
        assert_eq!(timers.popped(name, order, at(5_000)), PoppedTimer::Due(0, 0));
    }

    #[test]
    fn the_place_among_simultaneous_events_is_that_of_the_arming() {
        let mut timers = Timers::new();
        set(&mut timers, 'e', 10, 1);
        set(&mut timers, 'e', 10, 5);
        assert_eq!(timers.popped(1, 1, at(10)), PoppedTimer::Later(at(10), 5));
        assert_eq!(timers.popped(1, 5, at(10)), PoppedTimer::Due('e', 0));
    }
}
