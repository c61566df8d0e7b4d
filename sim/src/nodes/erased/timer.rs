//! Timers of any protocol behind one type.
//!
//! Timers without data are interned for the whole process, so that setting one counts no reference. No run can observe
//! that table. An erased timer is a tag and a thin pointer, which fit into two registers. Copying a wide pointer
//! through memory stalls the processor.

use std::any::Any;
use std::cmp::Ordering;
use std::fmt;
use std::sync::OnceLock;

use serde::{Serialize, Serializer};
use triomphe::Arc;

use crate::support::data::Data;
use crate::support::measure::{Kind, size_of};

use super::data::{DynData, known_as};

/// The name of a timer of some protocol.
#[derive(Clone)]
pub struct AnyTimer(Name);

/// Each variant has one thin pointer, so that a name is moved in two registers. A copy through memory would stall the processor.
#[derive(Clone)]
enum Name {
    /// A name without data, such as `Timer::Election`. Its address is copied and compared.
    Interned(&'static Interned),
    FaultFlags(Arc<Box<dyn DynTimer>>),
}

trait DynTimer: DynData {
    fn compare(&self, other: &dyn Any) -> Ordering;
}

impl<T: Data + Ord> DynTimer for T {
    fn compare(&self, other: &dyn Any) -> Ordering {
        self.cmp(known_as(other))
    }
}

/// An element of a list that only grows. Threads read it without a lock.
struct Interned {
    timer: Box<dyn DynTimer>,
    next: OnceLock<Box<Self>>,
}

/// The interned names of all protocols, by the position of their variant. No run can tell whether a name is among them.
static INTERNED: [OnceLock<Box<Interned>>; 32] = [const { OnceLock::new() }; 32];
/// Bounds each list, because a timer can have data that it does not serialize.
const MAX_INTERNED: usize = 64;
/// How many names with data a node keeps for reuse.
const MAX_USED: usize = 8;

impl AnyTimer {
    /// Wraps a timer of a protocol.
    pub fn new<T: Data + Ord>(timer: T) -> Self {
        Self(Name::FaultFlags(Arc::new(Box::new(timer))))
    }

    /// Like [`new`](Self::new), but allocates nothing for a name that is interned or among those that a node has `used`.
    #[inline]
    pub(super) fn reused<T: Data + Ord>(timer: T, used: &mut Vec<Self>) -> Self {
        if size_of(&timer) <= 1 {
            let mut place = &INTERNED[Kind::of(&timer).index as usize % INTERNED.len()];
            for _ in 0..MAX_INTERNED {
                let known = match place.get() {
                    Some(known) => known,
                    None => intern(place, Box::new(timer.clone())),
                };
                if (&*known.timer as &dyn Any).downcast_ref() == Some(&timer) {
                    return Self(Name::Interned(known));
                }
                place = &known.next;
            }
        }
        Self::recent(timer, used)
    }

    /// A node mostly cancels or moves a timer that it has set lately.
    fn recent<T: Data + Ord>(timer: T, used: &mut Vec<Self>) -> Self {
        if let Some(known) = used.iter().rfind(|known| *known.get::<T>() == timer) {
            return known.clone();
        }
        if used.len() == MAX_USED {
            used.remove(0);
        }
        let new = Self::new(timer);
        used.push(new.clone());
        new
    }

    /// The timer with its type restored. Panics if it has another type.
    #[inline]
    pub fn get<T: Data>(&self) -> &T {
        known_as(self.timer())
    }

    #[inline]
    fn timer(&self) -> &dyn DynTimer {
        match &self.0 {
            Name::Interned(known) => &*known.timer,
            Name::FaultFlags(timer) => &***timer,
        }
    }

    #[inline]
    pub(super) fn data(&self) -> &dyn DynData {
        self.timer()
    }
}

/// Fills `place`, unless another thread has just done so.
#[cold]
fn intern(place: &OnceLock<Box<Interned>>, timer: Box<dyn DynTimer>) -> &Interned {
    place.get_or_init(|| Box::new(Interned { timer, next: OnceLock::new() }))
}

impl PartialEq for AnyTimer {
    #[inline]
    fn eq(&self, other: &Self) -> bool {
        match (&self.0, &other.0) {
            (Name::Interned(one), Name::Interned(other)) => std::ptr::eq(*one, *other),
            (Name::FaultFlags(one), Name::FaultFlags(other)) if Arc::ptr_eq(one, other) => true,
            _ => self.data().is_equal(other.data()),
        }
    }
}

impl Eq for AnyTimer {}

impl PartialOrd for AnyTimer {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for AnyTimer {
    fn cmp(&self, other: &Self) -> Ordering {
        self.timer().compare(other.timer())
    }
}

impl fmt::Debug for AnyTimer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.data().as_debug().fmt(f)
    }
}

impl Serialize for AnyTimer {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        erased_serde::serialize(self.data().as_data(), serializer)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
    enum Timer {
        Beat,
        Retry(u32),
        Hidden(#[serde(skip)] u32),
    }

    #[test]
    fn names_compare_as_their_timers_however_they_are_stored() {
        let with_data = (0..70).flat_map(|number| [Timer::Retry(number), Timer::Hidden(number)]);
        let (mut used, mut all) = (vec![], vec![]);
        for timer in with_data.chain([Timer::Beat]) {
            let [first, again] = [(); 2].map(|()| AnyTimer::reused(timer, &mut used));
            all.extend([first, again, AnyTimer::new(timer)].map(|name| (timer, name)));
        }
        for (timer, name) in &all {
            assert_eq!(name.get::<Timer>(), timer);
            for (other, its_name) in &all {
                assert_eq!(
                    (name == its_name, name.cmp(its_name)),
                    (timer == other, timer.cmp(other))
                );
            }
        }
    }
}
