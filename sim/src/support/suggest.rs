//! Suggests the word that was probably meant.

use crate::support::sorting::sort_by_key;
use crate::support::text::{and_more, quoted_list};

/// The most names that an error lists.
const LISTED: usize = 5;

/// ``did you mean `word`?`` if a candidate is close. Otherwise it lists up to five, those that contain the word first.
pub fn did_you_mean<S: AsRef<str>>(word: &str, candidates: &[S], what: &str) -> String {
    let candidates: Vec<&str> = candidates.iter().map(AsRef::as_ref).collect();
    suggestion(word, &candidates, what)
}

/// The part of [`did_you_mean`] that is compiled only once.
fn suggestion(word: &str, candidates: &[&str], what: &str) -> String {
    match closest(word, candidates.iter().copied()) {
        Some(candidate) => format!("did you mean `{candidate}`?"),
        None if candidates.is_empty() => format!("there are no {what}"),
        None if candidates.len() <= LISTED => format!("the {what} are {}", quoted_list(candidates)),
        None => {
            let lower = word.to_lowercase();
            let parts: Vec<&str> = lower.split(['_', '-', ' ']).filter(|it| it.len() > 2).collect();
            let mut names = candidates.to_vec();
            sort_by_key(&mut names, |name| {
                !parts.iter().any(|part| name.to_lowercase().contains(part))
            });
            let quoted = names.iter().map(|name| format!("`{name}`"));
            format!("the {what} are {}", and_more(quoted, LISTED))
        }
    }
}

/// The candidate closest to `word`, unless all are too different to be a typing error.
pub fn closest<'c, S: AsRef<str> + ?Sized + 'c>(
    word: &str,
    candidates: impl IntoIterator<Item = &'c S>,
) -> Option<&'c str> {
    let lower = word.to_lowercase();
    let limit = 1 + word.chars().count() / 4;
    let distances = candidates.into_iter().map(|candidate| {
        let candidate = candidate.as_ref();
        (strsim::osa_distance(&lower, &candidate.to_lowercase()), candidate)
    });
    let near = distances.filter(|(distance, _)| *distance <= limit);
    near.min_by_key(|(distance, _)| *distance).map(|(_, candidate)| candidate)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slips_are_recognised_and_other_words_left_alone() {
        let kinds = ["deliver", "drop", "send", "note"];
        assert_eq!(closest("delivr", kinds), Some("deliver"));
        assert_eq!(closest("Deliver", kinds), Some("deliver"));
        assert_eq!(closest("sned", kinds), Some("send"));
        assert_eq!(closest("elected", kinds), None);
        assert_eq!(closest("", kinds), None);
    }

    #[test]
    fn a_word_that_is_no_slip_gets_the_list() {
        let keys = ["crash", "restart", "heal"];
        assert_eq!(did_you_mean("crahs", &keys, "actions"), "did you mean `crash`?");
        assert_eq!(
            did_you_mean("explode", &keys, "actions"),
            "the actions are `crash`, `restart`, `heal`"
        );
        assert_eq!(did_you_mean::<&str>("x", &[], "knobs"), "there are no knobs");
        assert_eq!(
            did_you_mean("timeout", &["a", "b", "c", "d", "e", "vote_timeout"], "keys"),
            "the keys are `vote_timeout`, `a`, `b`, `c`, `d` and 1 more"
        );
    }
}
