//! A sequence that grows at the end and is cheap to copy. It holds the histories, logs and notes of worlds, of which
//! many copies are kept.

use std::fmt;
use std::ops::{Index, Range};

use serde::{Serialize, Serializer};
// It has no weak references, so a push needs no atomic write to learn that its chunk is not shared.
use triomphe::Arc;

use crate::support::value::stamp::Stamp;

/// The number of elements in a full chunk. A copy costs one reference count per chunk, and the first push after it
/// copies the last chunk, so chunks should be neither short nor long.
const CHUNK: usize = 128;

/// A sequence whose copies share their chunks. A copy costs a 128th of copying a `Vec`, and takes memory only for
/// elements that are added later. Sequences with the same elements are equal. It prints and serializes as a list.
pub struct Sequence<T> {
    /// All chunks are full except the last, and none is empty.
    chunks: Vec<Arc<Vec<T>>>,
    /// Kept separately, so that [`Sequence::len`] need not read the last chunk.
    len: usize,
    stamp: Stamp,
}

crate::support::reuse::clone_by_fields!(Sequence<T: Clone>: chunks len stamp);

impl<T> Default for Sequence<T> {
    fn default() -> Self {
        Self::new()
    }
}

impl<T> Sequence<T> {
    /// An empty sequence.
    pub const fn new() -> Self {
        Self { chunks: Vec::new(), len: 0, stamp: Stamp::new() }
    }

    /// The number of elements.
    #[inline]
    pub const fn len(&self) -> usize {
        self.len
    }

    /// Whether the sequence is empty.
    #[inline]
    pub const fn is_empty(&self) -> bool {
        self.chunks.is_empty()
    }

    /// The element at `index`, from 0.
    #[inline]
    pub fn get(&self, index: usize) -> Option<&T> {
        self.chunks.get(index / CHUNK)?.get(index % CHUNK)
    }

    /// The first element.
    pub fn first(&self) -> Option<&T> {
        self.get(0)
    }

    /// The last element.
    pub fn last(&self) -> Option<&T> {
        self.chunks.last()?.last()
    }

    /// The elements in order.
    pub fn iter(&self) -> Iter<'_, T> {
        Iter { sequence: self, range: 0..self.len() }
    }

    /// The number of elements at the beginning that satisfy `is_before`. All elements that satisfy it must come before
    /// all others.
    pub fn partition_point(&self, is_before: impl Fn(&T) -> bool) -> usize {
        let full = self.chunks.partition_point(|chunk| chunk.first().is_some_and(&is_before));
        let Some(last) = full.checked_sub(1) else { return 0 };
        last * CHUNK + self.chunks[last].partition_point(is_before)
    }

    /// The elements in `range`, as far as they exist.
    pub fn range(&self, range: Range<usize>) -> Iter<'_, T> {
        let end = range.end.min(self.len());
        Iter { sequence: self, range: range.start.min(end)..end }
    }
}

impl<T: Clone> Sequence<T> {
    /// Appends an element.
    #[inline]
    pub fn push(&mut self, element: T) {
        self.stamp.void();
        self.len += 1;
        match self.chunks.last_mut() {
            Some(last) if last.len() < CHUNK => {
                if let Some(last) = Arc::get_mut(last) {
                    return last.push(element);
                }
                // `Arc::make_mut` would leave no room, so that the push would copy the chunk again.
                let mut own = Vec::with_capacity((last.len() + 1).next_power_of_two());
                own.extend_from_slice(last);
                own.push(element);
                *last = Arc::new(own);
            }
            Some(_) | None => self.push_chunk(element),
        }
    }

    #[cold]
    fn push_chunk(&mut self, element: T) {
        // A short sequence takes no more memory than a `Vec`.
        let room = if self.chunks.is_empty() { 4 } else { CHUNK };
        let mut chunk = Vec::with_capacity(room);
        chunk.push(element);
        self.chunks.push(Arc::new(chunk));
    }

    /// The element at `index` for modification. Copies its chunk if that is shared.
    pub fn get_mut(&mut self, index: usize) -> Option<&mut T> {
        let chunk = self.chunks.get_mut(index / CHUNK)?;
        if chunk.len() <= index % CHUNK {
            return None;
        }
        self.stamp.void();
        Arc::make_mut(chunk).get_mut(index % CHUNK)
    }

    /// Keeps only the first `len` elements.
    pub fn truncate(&mut self, len: usize) {
        if self.len() <= len {
            return;
        }
        self.stamp.void();
        self.len = len;
        self.chunks.truncate(len.div_ceil(CHUNK));
        let rest = len % CHUNK;
        if rest != 0
            && let Some(last) = self.chunks.last_mut()
        {
            Arc::make_mut(last).truncate(rest);
        }
    }

    /// The elements as a `Vec`. They are moved if no copy shares them, and cloned otherwise.
    pub fn into_vec(self) -> Vec<T> {
        let mut elements = Vec::with_capacity(self.len());
        for chunk in self.chunks {
            elements.append(&mut Arc::unwrap_or_clone(chunk));
        }
        elements
    }
}

impl<T> Index<usize> for Sequence<T> {
    type Output = T;

    #[inline]
    fn index(&self, index: usize) -> &T {
        &self.chunks[index / CHUNK][index % CHUNK]
    }
}

impl<T: PartialEq> PartialEq for Sequence<T> {
    fn eq(&self, other: &Self) -> bool {
        let same = |(a, b): (&Arc<Vec<T>>, &Arc<Vec<T>>)| Arc::ptr_eq(a, b) || a == b;
        self.len() == other.len() && self.chunks.iter().zip(&other.chunks).all(same)
    }
}

impl<T: Eq> Eq for Sequence<T> {}

impl<T: PartialEq> PartialEq<[T]> for Sequence<T> {
    fn eq(&self, other: &[T]) -> bool {
        self.len() == other.len() && self.iter().eq(other)
    }
}

impl<T: PartialEq, const N: usize> PartialEq<[T; N]> for Sequence<T> {
    fn eq(&self, other: &[T; N]) -> bool {
        *self == other[..]
    }
}

impl<T: fmt::Debug> fmt::Debug for Sequence<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self).finish()
    }
}

impl<T: Serialize> Serialize for Sequence<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.stamp.serialize_or(serializer, |serializer| serializer.collect_seq(self))
    }
}

impl<T: Clone> Extend<T> for Sequence<T> {
    fn extend<I: IntoIterator<Item = T>>(&mut self, elements: I) {
        for element in elements {
            self.push(element);
        }
    }
}

impl<T: Clone> FromIterator<T> for Sequence<T> {
    fn from_iter<I: IntoIterator<Item = T>>(elements: I) -> Self {
        let mut sequence = Self::new();
        sequence.extend(elements);
        sequence
    }
}

impl<T: Clone> From<Vec<T>> for Sequence<T> {
    fn from(elements: Vec<T>) -> Self {
        elements.into_iter().collect()
    }
}

impl<'a, T> IntoIterator for &'a Sequence<T> {
    type Item = &'a T;
    type IntoIter = Iter<'a, T>;

    fn into_iter(self) -> Iter<'a, T> {
        self.iter()
    }
}

/// An iterator over a [`Sequence`], from both ends. Two are equal if their remaining elements are.
pub struct Iter<'a, T> {
    sequence: &'a Sequence<T>,
    range: Range<usize>,
}

impl<T> Clone for Iter<'_, T> {
    fn clone(&self) -> Self {
        Self { sequence: self.sequence, range: self.range.clone() }
    }
}

impl<'a, T> Iter<'a, T> {
    /// Whether there are none.
    pub const fn is_empty(&self) -> bool {
        self.range.end <= self.range.start
    }

    /// The element `place` positions ahead, without removing it.
    pub fn get(&self, index: usize) -> Option<&'a T> {
        let index = self.range.start.checked_add(index).filter(|index| *index < self.range.end)?;
        self.sequence.get(index)
    }
}

impl<T: Clone> Iter<'_, T> {
    /// The remaining elements as a `Vec`.
    pub fn to_vec(&self) -> Vec<T> {
        self.clone().cloned().collect()
    }
}

impl<T: fmt::Debug> fmt::Debug for Iter<'_, T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.clone()).finish()
    }
}

impl<T: PartialEq> PartialEq for Iter<'_, T> {
    fn eq(&self, other: &Self) -> bool {
        self.clone().eq(other.clone())
    }
}

impl<T: PartialEq> PartialEq<[T]> for Iter<'_, T> {
    fn eq(&self, other: &[T]) -> bool {
        self.clone().eq(other)
    }
}

impl<T: PartialEq> PartialEq<&[T]> for Iter<'_, T> {
    fn eq(&self, other: &&[T]) -> bool {
        *self == **other
    }
}

impl<T: PartialEq, const N: usize> PartialEq<[T; N]> for Iter<'_, T> {
    fn eq(&self, other: &[T; N]) -> bool {
        *self == other[..]
    }
}

impl<'a, T> Iterator for Iter<'a, T> {
    type Item = &'a T;

    #[inline]
    fn next(&mut self) -> Option<&'a T> {
        self.range.next().map(|index| &self.sequence[index])
    }

    fn nth(&mut self, count: usize) -> Option<&'a T> {
        self.range.nth(count).map(|index| &self.sequence[index])
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        self.range.size_hint()
    }
}

impl<T> DoubleEndedIterator for Iter<'_, T> {
    #[inline]
    fn next_back(&mut self) -> Option<Self::Item> {
        self.range.next_back().map(|index| &self.sequence[index])
    }
}

impl<T> ExactSizeIterator for Iter<'_, T> {}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::support::digest::Digest;
    use crate::support::value::Value;

    /// An operation on a sequence.
    #[derive(Clone, Copy, Debug)]
    enum Operation {
        Push(usize),
        Truncate(usize),
        Change(usize),
        /// Replaces the original by the last copy.
        GoBack,
        Copy,
    }

    fn operations() -> impl Strategy<Value = Vec<Operation>> {
        let operation = prop_oneof![
            4 => (1_usize..200).prop_map(Operation::Push),
            2 => (0_usize..600).prop_map(Operation::Truncate),
            1 => (0_usize..600).prop_map(Operation::Change),
            1 => Just(Operation::GoBack),
            2 => Just(Operation::Copy),
        ];
        prop::collection::vec(operation, 0..20)
    }

    fn check(sequence: &Sequence<usize>, model: &Vec<usize>) -> Result<(), TestCaseError> {
        prop_assert_eq!((sequence.len(), sequence.is_empty()), (model.len(), model.is_empty()));
        prop_assert!(sequence.iter().eq(model) && sequence.iter().rev().eq(model.iter().rev()));
        prop_assert_eq!((sequence.first(), sequence.last()), (model.first(), model.last()));
        prop_assert_eq!(sequence.get(model.len()), None);
        prop_assert_eq!(format!("{sequence:?}"), format!("{model:?}"));
        prop_assert_eq!(Digest::of(sequence).unwrap(), Digest::of(model).unwrap());
        prop_assert_eq!(Value::of(sequence), Value::of(model));
        let middle = model.len() / 3..model.len() / 2;
        let part = sequence.range(middle.clone());
        prop_assert_eq!(part.get(0), model[middle.clone()].first());
        prop_assert_eq!(part.get(middle.len()), None);
        prop_assert_eq!(
            (part.is_empty(), part.to_vec()),
            (middle.is_empty(), model[middle.clone()].to_vec())
        );
        prop_assert_eq!(part, &model[middle.clone()]);
        prop_assert_eq!(sequence.iter().nth(middle.end), model.get(middle.end));
        prop_assert_eq!(sequence, &model.iter().copied().collect::<Sequence<_>>());
        let half = model.last().map_or(0, |last| last / 2);
        prop_assert_eq!(
            sequence.partition_point(|element| *element < half),
            model.partition_point(|element| *element < half)
        );
        prop_assert_eq!(&sequence.clone().into_vec(), model);
        Ok(())
    }

    proptest! {
        #[test]
        fn it_behaves_as_a_vec_does_and_so_do_its_copies(operations in operations()) {
            let (mut sequence, mut model) = (Sequence::new(), Vec::new());
            let mut copies: Vec<(Sequence<usize>, Vec<usize>)> = Vec::new();
            for operation in operations {
                match operation {
                    Operation::Push(count) => {
                        let first = model.len() * 7;
                        model.extend(first..first + count);
                        sequence.extend(first..first + count);
                    }
                    Operation::Truncate(len) => {
                        model.truncate(len);
                        sequence.truncate(len);
                    }
                    Operation::Change(index) => {
                        let (element, its_model) = (sequence.get_mut(index), model.get_mut(index));
                        prop_assert_eq!(element.is_some(), its_model.is_some());
                        if let Some((element, its_model)) = element.zip(its_model) {
                            (*element, *its_model) = (*element + 1, *its_model + 1);
                        }
                    }
                    Operation::Copy => copies.push((sequence.clone(), model.clone())),
                    Operation::GoBack => {
                        if let Some((copy, its_model)) = copies.last() {
                            (sequence, model) = (copy.clone(), its_model.clone());
                        }
                    }
                }
                check(&sequence, &model)?;
            }
            for (copy, its_model) in &copies {
                check(copy, its_model)?;
            }
        }
    }

    #[test]
    fn copies_share_all_but_the_last_chunk() {
        let mut sequence: Sequence<u32> = (0..1_000).collect();
        let copy = sequence.clone();
        sequence.push(1_000);
        let shared = sequence
            .chunks
            .iter()
            .zip(&copy.chunks)
            .filter(|(chunk, other)| Arc::ptr_eq(chunk, other));
        assert_eq!((shared.count(), sequence.chunks.len()), (7, 8));
        assert_ne!(sequence, copy);
        sequence.truncate(1_000);
        assert_eq!(sequence, copy);
    }
}
