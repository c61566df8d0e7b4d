//! A stable sort for cold code. The standard sort is large, and is compiled again for each call.

use std::cmp::Ordering;

/// Sorts like [`slice::sort_by`], with the same result. All calls share one copy of the standard
/// sort, so this one builds much faster. It runs slower, and allocates.
pub fn sort_by<T>(items: &mut [T], compare: impl Fn(&T, &T) -> Ordering) {
    let swaps = swaps(items.len(), &|one, other| compare(&items[one], &items[other]));
    for (place, other) in swaps.into_iter().enumerate() {
        items.swap(place, other);
    }
}

/// Sorts like [`slice::sort_by_key`], by means of [`sort_by`].
pub fn sort_by_key<T, K: Ord>(items: &mut [T], key: impl Fn(&T) -> K) {
    sort_by(items, |one, other| key(one).cmp(&key(other)));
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
        fn it_agrees_with_the_standard_sort(mut items: Vec<(bool, u8)>) {
            let mut expected = items.clone();
            expected.sort_by_key(|item| (item.0, item.1 % 4));
            super::sort_by_key(&mut items, |item| (item.0, item.1 % 4));
            prop_assert_eq!(items, expected);
        }
    }
}
