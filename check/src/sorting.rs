//! Stable sorts that build fast. The standard sort is large, and is compiled again for each call,
//! as it is for each `collect` into a B-tree. Except for [`sort_by_number`], these are for cold
//! code: they share one copy of it, and run slower.

use std::cmp::Ordering;

/// Sorts like [`slice::sort`].
pub(crate) fn sort<T: Ord>(items: &mut [T]) {
    sort_by(items, T::cmp);
}

/// Sorts like [`slice::sort_by`].
pub(crate) fn sort_by<T>(items: &mut [T], compare: impl Fn(&T, &T) -> Ordering) {
    let swaps = swaps(items.len(), &|one, other| compare(&items[one], &items[other]));
    for (place, &other) in swaps.iter().enumerate() {
        items.swap(place, other);
    }
}

/// Sorts like [`slice::sort_by_key`].
pub(crate) fn sort_by_key<T, K: Ord>(items: &mut [T], key: impl Fn(&T) -> K) {
    sort_by(items, |one, other| key(one).cmp(&key(other)));
}

/// Like [`sort_by_key`] for a key that is a number. This is as fast as the standard sort.
pub(crate) fn sort_by_number<T: Copy>(items: &mut Vec<T>, number: impl Fn(&T) -> u32) {
    // The index in the lower half makes the sort stable.
    let pack = |(index, item): (usize, &T)| u64::from(number(item)) << 32 | index as u64;
    let mut packed: Vec<u64> = items.iter().enumerate().map(pack).collect();
    packed.sort_unstable();
    *items = packed.iter().map(|&packed| items[packed as u32 as usize]).collect();
}

/// Returns the different items, ascending.
pub(crate) fn distinct<T: Ord>(items: impl Iterator<Item = T>) -> Vec<T> {
    let mut items: Vec<T> = items.collect();
    sort(&mut items);
    items.dedup();
    items
}

/// Returns for each position, in order, the position to swap it with. `compare` takes the original
/// positions of two items.
#[inline(never)]
fn swaps(count: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Vec<usize> {
    let mut sources: Vec<usize> = (0..count).collect();
    sources.sort_by(|one, other| compare(*one, *other));
    for place in 0..count {
        // An earlier swap has moved an item that was before this place.
        while sources[place] < place {
            sources[place] = sources[sources[place]];
        }
    }
    sources
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn it_agrees_with_the_standard_sort(mut items in prop::collection::vec((0..5_u8, any::<u8>()), 0..40)) {
            let mut expected = items.clone();
            expected.sort_by_key(|item| item.0);
            let mut by_number = items.clone();
            super::sort_by_number(&mut by_number, |item| u32::from(item.0));
            prop_assert_eq!(&by_number, &expected);
            super::sort_by_key(&mut items, |item| item.0);
            prop_assert_eq!(items, expected);
        }
    }
}
