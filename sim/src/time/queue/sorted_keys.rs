//! Keeps keys in order. With few keys it uses a heap and a separate first key, with many a calendar beside the heap.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use crate::time::SimTime;

use super::calendar::{Calendar, Size};
use super::key::{Key, NO_KEY, NO_SLOT};
use super::slab::Slab;

/// A calendar is created when this many keys are pending, and removed when only a quarter are left.
const MANY: usize = 32;
/// After how many keys the agenda first reviews its calendar. Each time that the calendar is kept as it is, this period
/// doubles.
const PERIOD_MIN: u64 = 512;
/// The longest period between two reviews.
const PERIOD_MAX: u64 = 1 << 16;

/// Keys in order. The order of the results depends only on the keys. The data structure affects only the speed.
#[derive(Debug)]
pub(super) struct SortedKeys {
    /// The first key, if it is not in the heap. Keys that are due before all others, as in a quiet system or at zero
    /// latency, never enter the heap. Not used together with a calendar.
    front: Key,
    heap: BinaryHeap<Reverse<Key>>,
    calendar: Option<Box<Calendar>>,
    /// The number of keys popped from the heap while there is no calendar.
    seen: u64,
    period: u64,
}

crate::support::reuse::clone_by_fields!(SortedKeys: front heap calendar seen period);

impl SortedKeys {
    pub(super) const fn new() -> Self {
        let heap = BinaryHeap::new();
        Self { front: NO_KEY, heap, calendar: None, seen: 0, period: PERIOD_MIN }
    }

    /// Inserts `key`. Returns the slot that follows it in the list of its day, if there is one.
    #[inline(always)]
    pub(super) fn insert(&mut self, key: Key) -> u32 {
        let Some(calendar) = &mut self.calendar else { return self.insert_without_calendar(key) };
        calendar.insert(key).unwrap_or_else(|| {
            self.heap.push(Reverse(key));
            NO_SLOT
        })
    }

    /// Inserts `key` if there is no calendar.
    #[inline(always)]
    fn insert_without_calendar(&mut self, key: Key) -> u32 {
        if self.front.is_none() {
            if self.heap.peek().is_none_or(|Reverse(top)| key < *top) {
                self.front = key;
            } else {
                self.heap.push(Reverse(key));
            }
        } else {
            let later = key.max(self.front);
            self.front = key.min(self.front);
            self.heap.push(Reverse(later));
        }
        NO_SLOT
    }

    /// Removes the first key, if it is due by `until`.
    #[inline(always)]
    pub(super) fn pop<T>(&mut self, until: SimTime, slab: &mut Slab<T>) -> Option<Key> {
        if let Some(calendar) = &mut self.calendar {
            if let Some(first) = calendar.first_today() {
                let is_first = self.heap.peek().is_none_or(|Reverse(top)| first < *top);
                if is_first && first.time() <= until {
                    calendar.pop_today();
                    return Some(first);
                }
            }
            return self.pop_slow(until, slab);
        }
        self.pop_without_calendar(until, slab)
    }

    /// Removes the first key if there is no calendar.
    #[inline(always)]
    fn pop_without_calendar<T>(&mut self, until: SimTime, slab: &mut Slab<T>) -> Option<Key> {
        if self.front.is_none() {
            return self.pop_heap(until, slab);
        }
        if self.front.time() <= until {
            return Some(std::mem::replace(&mut self.front, NO_KEY));
        }
        None
    }

    /// Removes the first key of the heap. There must be no calendar and no front.
    #[inline]
    fn pop_heap<T>(&mut self, until: SimTime, slab: &mut Slab<T>) -> Option<Key> {
        self.heap.peek().filter(|Reverse(key)| key.time() <= until)?;
        self.seen += 1;
        if PERIOD_MIN <= self.seen {
            self.seen = 0;
            if MANY <= self.heap.len() {
                self.resize(None, slab);
                return self.pop_slow(until, slab);
            }
        }
        self.heap.pop().map(|Reverse(key)| key)
    }

    /// Removes the first key in the slow cases: when it is not simply the next key of today.
    #[inline(never)]
    fn pop_slow<T>(&mut self, until: SimTime, slab: &mut Slab<T>) -> Option<Key> {
        loop {
            let top = self.heap.peek().map_or(NO_KEY, |Reverse(top)| *top);
            let Some(calendar) = &mut self.calendar else {
                return self.pop_without_calendar(until, slab);
            };
            // Checked here as well because a day that is far too long may never end.
            if self.period <= calendar.habits.seen() {
                self.review(slab);
                continue;
            }
            if let Some(first) = calendar.first_today() {
                if until < first.min(top).time() {
                    return None;
                }
                if first < top {
                    calendar.pop_today();
                    return Some(first);
                }
                calendar.habits.aside += 1;
                return self.heap.pop().map(|Reverse(key)| key);
            }
            if let Some((day, start)) = calendar.next_day()
                && start <= top.time()
            {
                if until < start {
                    return None;
                }
                calendar.begin(day, slab);
                if let Some(first) = calendar.first_today()
                    && first < top
                    && first.time() <= until
                {
                    calendar.pop_today();
                    return Some(first);
                }
                continue;
            }
            if top.is_none() || until < top.time() {
                return None;
            }
            calendar.pass(top.time());
            return self.heap.pop().map(|Reverse(key)| key);
        }
    }

    /// Reviews the calendar, and resizes or removes it if another one would be faster.
    #[cold]
    fn review<T>(&mut self, slab: &mut Slab<T>) {
        let pending = self.len();
        let Some(calendar) = &mut self.calendar else { return };
        let size = calendar.better_size();
        if size == Some(calendar.size()) && MANY / 4 <= pending {
            calendar.habits = super::calendar::Habits::default();
            self.period = (self.period * 2).min(PERIOD_MAX);
            return;
        }
        self.resize(size, slab);
    }

    /// Creates a calendar of `size`, or of a size that fits the keys. Creates none if there are few keys.
    #[cold]
    fn resize<T>(&mut self, size: Option<Size>, slab: &mut Slab<T>) {
        let mut keys: Vec<Key> = self.heap.drain().map(|Reverse(key)| key).collect();
        if let Some(mut calendar) = self.calendar.take() {
            keys.extend(calendar.drain(slab));
        }
        keys.sort_unstable();
        self.period = PERIOD_MIN.max(keys.len() as u64);
        let times: Vec<SimTime> = keys.iter().map(|key| key.time()).collect();
        let first = times.first().copied().unwrap_or(SimTime::ZERO);
        if MANY / 4 <= keys.len()
            && let Some(size) = size.or_else(|| Size::fitting(&times))
        {
            self.calendar = Some(Box::new(Calendar::new(size, first)));
        }
        for key in keys {
            let next = self.insert(key);
            slab.link(key, next);
        }
    }

    /// The time of the first key.
    pub(super) fn first_time<T>(&self, slab: &Slab<T>) -> Option<SimTime> {
        let top = self.heap.peek().map(|Reverse(key)| key.time());
        let front = Some(self.front).filter(|key| !key.is_none()).map(Key::time);
        let today = self.calendar.as_ref().and_then(|calendar| {
            let first = calendar.first_today().map(Key::time);
            first.or_else(|| calendar.first_of(calendar.next_day()?.0, slab))
        });
        [front, top, today].into_iter().flatten().min()
    }

    /// The number of keys.
    pub(super) fn len(&self) -> usize {
        let calendar = self.calendar.as_ref().map_or(0, |calendar| calendar.len());
        self.heap.len() + usize::from(!self.front.is_none()) + calendar
    }

    /// The number of keys in the calendar, and the number of all keys.
    #[cfg(test)]
    pub(super) fn in_calendar(&self) -> (usize, usize) {
        (self.calendar.as_ref().map_or(0, |calendar| calendar.len()), self.len())
    }
}
