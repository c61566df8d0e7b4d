//! A list for states that are copied often and then grow a little.

use std::ops::{Index, IndexMut};
use std::sync::Arc;

/// An episode continues a copy for about a hundred events, so the chunks of a [`Sequence`](orrery_sim::Sequence) are too long.
const CHUNK: usize = 16;

/// A list whose copies share all but the last few elements.
pub struct Log<T> {
    full: Vec<Arc<[T]>>,
    rest: Vec<T>,
}

impl<T: Clone> Clone for Log<T> {
    fn clone(&self) -> Self {
        Self { full: self.full.clone(), rest: self.rest.clone() }
    }

    /// Related lists begin with the same chunks, whose reference counts then need no atomic writes.
    fn clone_from(&mut self, source: &Self) {
        let pairs = self.full.iter().zip(&source.full);
        let shared = pairs.take_while(|(own, other)| Arc::ptr_eq(own, other)).count();
        self.full.truncate(shared);
        self.full.extend_from_slice(&source.full[shared..]);
        self.rest.clone_from(&source.rest);
    }
}

#[expect(
    clippy::new_without_default,
    clippy::len_without_is_empty,
    reason = "no caller needs them"
)]
impl<T: Clone> Log<T> {
    /// An empty list.
    pub const fn new() -> Self {
        Self { full: Vec::new(), rest: Vec::new() }
    }

    /// The number of elements.
    pub const fn len(&self) -> usize {
        self.full.len() * CHUNK + self.rest.len()
    }

    /// Appends an element.
    pub fn push(&mut self, element: T) {
        self.rest.reserve_exact(CHUNK - self.rest.len());
        self.rest.push(element);
        if self.rest.len() == CHUNK {
            self.full.push(self.rest.drain(..).collect());
        }
    }

    /// The elements, oldest first.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = &T> + ExactSizeIterator + Clone {
        (0..self.len()).map(|place| &self[place])
    }

    /// The place of the last element that `is_it`.
    pub(crate) fn rposition(&self, is_it: impl Fn(&T) -> bool) -> Option<usize> {
        (0..=self.full.len()).rev().find_map(|index| {
            let chunk = self.full.get(index).map_or(&self.rest[..], |chunk| chunk);
            Some(index * CHUNK + chunk.iter().rposition(&is_it)?)
        })
    }

    /// The elements, oldest first.
    pub fn into_vec(self) -> Vec<T> {
        self.iter().cloned().collect()
    }
}

impl<T> Index<usize> for Log<T> {
    type Output = T;

    #[inline]
    fn index(&self, place: usize) -> &T {
        match self.full.get(place / CHUNK) {
            Some(chunk) => &chunk[place % CHUNK],
            None => &self.rest[place - self.full.len() * CHUNK],
        }
    }
}

impl<T: Clone> IndexMut<usize> for Log<T> {
    fn index_mut(&mut self, place: usize) -> &mut T {
        match place.checked_sub(self.full.len() * CHUNK) {
            Some(place) => &mut self.rest[place],
            None => &mut Arc::make_mut(&mut self.full[place / CHUNK])[place % CHUNK],
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_copy_keeps_its_elements_while_the_original_changes() {
        let (mut log, mut plain, mut copies) = (Log::new(), vec![], vec![]);
        for number in 0..5 * CHUNK {
            copies.push((log.clone(), plain.clone()));
            log.push(number);
            plain.push(number);
            log[number * 2 / 3] += 100;
            plain[number * 2 / 3] += 100;
        }
        let mut reused = log;
        for (log, plain) in copies {
            reused.clone_from(&log);
            assert!(reused.iter().eq(&plain));
            assert_eq!(log.rposition(|it| 150 < *it), plain.iter().rposition(|it| 150 < *it));
            assert_eq!(log.into_vec(), plain);
        }
    }
}
