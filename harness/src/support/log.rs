//! A list for states that are copied often and then grow a little.

use std::ops::{Index, IndexMut};
use std::sync::Arc;

/// An episode continues a copy for about a hundred events, so the chunks of a [`Sequence`](orrery_sim::Sequence) are too long.
const CHUNK: usize = 16;

/// A list whose copies share all but the last few elements.
pub(crate) struct Log<T> {
    full: Vec<Arc<[T]>>,
    rest: Vec<T>,
}

impl<T: Clone> Log<T> {
    pub(crate) const fn new() -> Self {
        Self { full: Vec::new(), rest: Vec::new() }
    }

    pub(crate) const fn len(&self) -> usize {
        self.full.len() * CHUNK + self.rest.len()
    }

    pub(crate) fn push(&mut self, element: T) {
        self.rest.reserve_exact(CHUNK - self.rest.len());
        self.rest.push(element);
        if self.rest.len() == CHUNK {
            self.full.push(self.rest.drain(..).collect());
        }
    }

    pub(crate) fn iter(&self) -> impl DoubleEndedIterator<Item = &T> + ExactSizeIterator + Clone {
        (0..self.len()).map(|place| &self[place])
    }

    pub(crate) fn into_vec(self) -> Vec<T> {
        self.iter().cloned().collect()
    }
}

impl<T: Clone> Clone for Log<T> {
    fn clone(&self) -> Self {
        let mut rest = Vec::with_capacity(CHUNK);
        rest.extend_from_slice(&self.rest);
        Self { full: self.full.clone(), rest }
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
        for (log, plain) in copies {
            assert_eq!(log.into_vec(), plain);
        }
    }
}
