//! Lets a recording see that a long list is unchanged, without reading it.
//!
//! A recording takes the [fingerprint](super::fingerprint) of a node's state after each event. Most events leave the node's log as it
//! was, and hashing its end each time would take two fifths of the recording.

use std::any::type_name;
use std::sync::atomic::{AtomicU64, Ordering};

use serde::Serializer;

use super::fingerprint::Hasher;

/// The content has changed since its last fingerprint.
const VOID: u64 = 0;

/// The last number that any stamp has got. Only fingerprints read these numbers, so no run and no output depends on them.
static LAST: AtomicU64 = AtomicU64::new(VOID);

/// Stands for the content of a collection in its fingerprint. No two contents have the same stamp.
pub(crate) struct Stamp(AtomicU64);

impl Stamp {
    pub(crate) const fn new() -> Self {
        Self(AtomicU64::new(VOID))
    }

    /// Each method that can change the collection must call this.
    #[inline]
    pub(crate) fn void(&mut self) {
        *self.0.get_mut() = VOID;
    }

    /// Gives the stamp to a serializer that takes a fingerprint. Any other serializer gets the `content`.
    #[inline]
    pub(crate) fn serialize_or<S: Serializer>(
        &self,
        serializer: S,
        content: impl FnOnce(S) -> Result<S::Ok, S::Error>,
    ) -> Result<S::Ok, S::Error> {
        // serde has no other way to recognize one serializer.
        if type_name::<S>() != type_name::<Hasher<'_>>() {
            return content(serializer);
        }
        if self.0.load(Ordering::Relaxed) == VOID {
            self.0.store(LAST.fetch_add(1, Ordering::Relaxed) + 1, Ordering::Relaxed);
        }
        serializer.serialize_newtype_struct("Stamp", &self.0.load(Ordering::Relaxed))
    }
}

impl Clone for Stamp {
    fn clone(&self) -> Self {
        Self(AtomicU64::new(self.0.load(Ordering::Relaxed)))
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use serde::{Serialize, Serializer};

    use crate::support::sequence::Sequence;
    use crate::support::value::parts::Part;

    #[test]
    fn each_change_of_a_sequence_changes_its_fingerprint() {
        let changes: [fn(&mut Sequence<u8>); 4] = [
            |log| log.push(7),
            |log| *log.get_mut(1).unwrap() = 9,
            |log| log.truncate(2),
            |log| *log = vec![5, 5].into(),
        ];
        let mut log: Sequence<u8> = vec![1, 2, 3].into();
        for change in changes {
            let before = log.fingerprint(8);
            let copy = log.clone();
            change(&mut log);
            assert_ne!(log.fingerprint(8), before);
            assert_eq!(copy.fingerprint(8), before);
        }
    }

    #[test]
    fn only_a_fingerprint_leaves_the_elements_unread() {
        #[derive(Clone)]
        struct Counted<'a>(&'a Cell<usize>);
        impl Serialize for Counted<'_> {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                self.0.update(|reads| reads + 1);
                serializer.serialize_unit()
            }
        }
        let reads = Cell::new(0);
        let log: Sequence<Counted<'_>> = vec![Counted(&reads); 3].into();
        log.fingerprint(8);
        assert_eq!(reads.get(), 0);
        log.tree(8);
        assert_eq!(reads.get(), 3);
    }
}
