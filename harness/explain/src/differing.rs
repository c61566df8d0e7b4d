//! The range in which two sequences differ.

/// Two sequences without the items with which both begin and end. Of `[a b z]` and `[a c d z]`, these are `[b]` and `[c d]`.
pub(crate) struct Differing<'a, T> {
    /// The number of items with which both begin.
    pub start: usize,
    pub old: &'a [T],
    pub new: &'a [T],
}

impl<'a, T: PartialEq> Differing<'a, T> {
    pub(crate) fn of(old: &'a [T], new: &'a [T]) -> Self {
        let are_equal = |(one, other): &(&T, &T)| one == other;
        let start = old.iter().zip(new).take_while(are_equal).count();
        let (old, new) = (&old[start..], &new[start..]);
        let suffix = old.iter().rev().zip(new.iter().rev()).take_while(are_equal).count();
        Self { start, old: &old[..old.len() - suffix], new: &new[..new.len() - suffix] }
    }
}
