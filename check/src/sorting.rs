//! Stable sorts for code that is generic over a model. The standard sort is large, and would be compiled for each model.

use std::cmp::Ordering;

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

/// Returns, for each position in order, the position to swap it with. `compare` takes the original positions of two
/// items.
#[inline(never)]
fn swaps(count: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Vec<usize> {
    let mut sorted: Vec<usize> = (0..count).collect();
    let (mut item_at, mut place_of) = (sorted.clone(), sorted.clone());
    sorted.sort_by(|one, other| compare(*one, *other));
    let swap = |(place, item): (usize, usize)| {
        let (from, displaced) = (place_of[item], item_at[place]);
        (item_at[from], place_of[displaced]) = (displaced, from);
        from
    };
    sorted.into_iter().enumerate().map(swap).collect()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn it_agrees_with_the_standard_sort(mut items in prop::collection::vec((0..5_u8, any::<u8>()), 0..40)) {
            let mut expected = items.clone();
            expected.sort_by_key(|item| item.0);
            super::sort_by_key(&mut items, |item| item.0);
            prop_assert_eq!(items, expected);
        }
    }
}
