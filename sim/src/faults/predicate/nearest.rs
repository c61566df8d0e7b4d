//! Chooses the few names that an error lists.

use crate::support::suggest::closest;
use crate::support::text::and_more;

/// The most names in an error.
const MAX_NAMES: usize = 5;

/// Lists at most five of `names`: those that resemble `word`, and then the first of the others.
pub fn nearest_names(word: &str, names: &[&str]) -> String {
    if names.len() <= MAX_NAMES {
        return names.join(", ");
    }
    let word = word.to_lowercase();
    let (near, others): (Vec<&str>, Vec<&str>) = names.iter().partition(|name| {
        let name = name.to_lowercase();
        let overlaps = name.contains(&word) || word.contains(&name);
        overlaps || closest(&word, [&name]).is_some()
    });
    and_more([near, others].concat().iter(), MAX_NAMES)
}
