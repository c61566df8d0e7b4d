//! A list that nodes and messages share.
//!
//! A checkpoint of PBFT carries the whole log, and most messages of `HotStuff` a whole branch. So a log is a chain of entries, in
//! which each entry has the digest of all before it. Copying, appending, comparing and sending then need not read the entries.

use std::cmp::Ordering;
use std::fmt::{self, Debug, Formatter};
use std::sync::Arc;

use serde::{Serialize, Serializer};

use orrery_sim::internal::Summary;

/// It is ordered, printed and measured like a `Vec`. Logs with the same digest are equal. Finding an entry takes logarithmic time.
pub struct Log<T>(Option<Arc<Entry<T>>>);

/// The last entry of a log.
struct Entry<T> {
    element: T,
    len: usize,
    summary: Summary,
    before: Log<T>,
    /// A beginning of `before`, to which a search can jump (Myers, "An applicative random-access stack", 1983).
    jump: Log<T>,
}

impl<T> Log<T> {
    pub(crate) const fn new() -> Self {
        Self(None)
    }

    pub(crate) fn len(&self) -> usize {
        self.0.as_ref().map_or(0, |last| last.len)
    }

    pub(crate) fn last(&self) -> Option<&T> {
        self.0.as_ref().map(|last| &last.element)
    }

    /// The element at `index`, from 0.
    pub(crate) fn get(&self, index: usize) -> Option<&T> {
        if index < self.len() { self.prefix(index + 1).last() } else { None }
    }

    /// The elements from the one at `index` on, in order.
    pub(crate) fn elements_from(&self, index: usize) -> impl Iterator<Item = &T> {
        Elements { log: self, index }
    }

    /// Keeps only the first `len` elements.
    pub(crate) fn truncate(&mut self, len: usize) {
        *self = self.prefix(len).clone();
    }

    /// Whether it begins with all elements of `other`.
    pub(crate) fn extends(&self, other: &Self) -> bool {
        self.prefix(other.len()) == other
    }

    /// The number of elements before the first difference between the logs.
    pub(crate) fn common_len(&self, other: &Self) -> usize {
        let mut own = self.prefix(other.len());
        let mut other = other.prefix(own.len());
        // Logs of the same length have jumps of the same length.
        while own != other
            && let (Some(own_last), Some(other_last)) = (&own.0, &other.0)
        {
            if own_last.jump == other_last.jump {
                own = &own_last.before;
                other = &other_last.before;
            } else {
                own = &own_last.jump;
                other = &other_last.jump;
            }
        }
        own.len()
    }

    /// The log of its first `len` elements, as far as they exist.
    fn prefix(&self, len: usize) -> &Self {
        let mut log = self;
        while let Some(last) = &log.0
            && last.len > len
        {
            log = if last.jump.len() >= len { &last.jump } else { &last.before };
        }
        log
    }

    fn jump(&self) -> &Self {
        self.0.as_ref().map_or(self, |last| &last.jump)
    }

    fn summary(&self) -> Summary {
        self.0.as_ref().map_or_else(Summary::default, |last| last.summary)
    }
}

impl<T: Serialize> Log<T> {
    pub(crate) fn push(&mut self, element: T) {
        // One jump spans two equal ones, so that they pass 1, 1, 3, 1, 1, 3, 7, .. entries.
        let first = self.jump();
        let second = first.jump();
        let are_equal = self.len() - first.len() == first.len() - second.len();
        let jump = if are_equal { second.clone() } else { self.clone() };
        let len = self.len() + 1;
        let summary = self.summary().followed_by(&element);
        let before = std::mem::take(self);
        self.0 = Some(Arc::new(Entry { element, len, summary, before, jump }));
    }
}

impl<T> Drop for Entry<T> {
    /// Frees the chain in a loop. Recursion would overflow the stack.
    fn drop(&mut self) {
        self.jump = Log::new();
        let mut next = self.before.0.take();
        while let Some(mut entry) = next.and_then(Arc::into_inner) {
            next = entry.before.0.take();
        }
    }
}

impl<T> Clone for Log<T> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<T> Default for Log<T> {
    fn default() -> Self {
        Self::new()
    }
}

impl<T: Serialize> FromIterator<T> for Log<T> {
    fn from_iter<I: IntoIterator<Item = T>>(elements: I) -> Self {
        let mut log = Self::new();
        for element in elements {
            log.push(element);
        }
        log
    }
}

impl<T> PartialEq for Log<T> {
    fn eq(&self, other: &Self) -> bool {
        self.len() == other.len() && self.summary() == other.summary()
    }
}

impl<T> Eq for Log<T> {}

impl<T: Ord> Ord for Log<T> {
    fn cmp(&self, other: &Self) -> Ordering {
        let common = self.common_len(other);
        self.get(common).cmp(&other.get(common))
    }
}

impl<T: Ord> PartialOrd for Log<T> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl<T: Debug> Debug for Log<T> {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.elements_from(0)).finish()
    }
}

impl<T: Serialize> Serialize for Log<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.summary().serialize_with(&Elements { log: self, index: 0 }, serializer)
    }
}

/// The elements from the one at `index` on. A view that shows only the end of a log skips the others without reading them.
struct Elements<'a, T> {
    log: &'a Log<T>,
    index: usize,
}

impl<'a, T> Iterator for Elements<'a, T> {
    type Item = &'a T;

    fn next(&mut self) -> Option<&'a T> {
        let element = self.log.get(self.index)?;
        self.index += 1;
        Some(element)
    }

    fn nth(&mut self, skipped: usize) -> Option<&'a T> {
        self.index = self.index.saturating_add(skipped);
        self.next()
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        let left = self.log.len().saturating_sub(self.index);
        (left, Some(left))
    }
}

impl<T: Serialize> Serialize for Elements<'_, T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.log.elements_from(self.index))
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use orrery_sim::Value;
    use orrery_sim::measure::size_of;
    use orrery_sim::real::fingerprint;

    use super::*;

    fn log_of(list: &[u32]) -> Log<u32> {
        list.iter().copied().collect()
    }

    #[test]
    fn a_log_behaves_like_a_list() {
        let mut lists = vec![vec![], vec![1], vec![9], vec![10], vec![1, 0, 10]];
        for fork in [0, 1, 6, 7, 15, 30] {
            lists.push((0..fork).collect());
            lists.push((0..fork).chain([99]).chain(fork + 1..40).collect());
        }
        for list in &lists {
            let log = log_of(list);
            assert_eq!(format!("{log:?}"), format!("{list:?}"));
            assert_eq!((Value::of(&log), size_of(&log)), (Value::of(list), size_of(list)));
            for index in 0..=list.len() {
                assert_eq!(log.get(index), list.get(index));
                assert!(log.elements_from(index).eq(&list[index..]));
                assert_eq!(log.elements_from(0).nth(index), list.get(index));
                let mut shorter = log.clone();
                shorter.truncate(index);
                assert_eq!(shorter, log_of(&list[..index]));
            }
            for other in &lists {
                let other_log = log_of(other);
                let common = list.iter().zip(other).take_while(|(own, other)| own == other);
                assert_eq!(log.common_len(&other_log), common.count());
                assert_eq!(log.cmp(&other_log), list.cmp(other));
                assert_eq!(log.extends(&other_log), list.starts_with(other));
                assert_eq!(fingerprint(&log) == fingerprint(&other_log), list == other);
            }
        }
    }

    /// Counts how often it is serialized.
    struct Counted<'a>(&'a Cell<u32>);

    impl Serialize for Counted<'_> {
        fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
            self.0.set(self.0.get() + 1);
            serializer.serialize_u8(0)
        }
    }

    #[test]
    fn a_long_log_is_sent_without_reading_it_and_dropped_without_recursion() {
        let reads = Cell::new(0);
        let log: Log<_> = (0..100_000).map(|_| Counted(&reads)).collect();
        reads.set(0);
        assert_ne!(fingerprint(&log), fingerprint(&Log::<u8>::new()));
        assert_eq!((size_of(&log), reads.get()), (100_004, 0));
    }
}
