//! Decides whether two failures are the same. All code that shrinks or compares failures uses this definition.
//!
//! They must agree in who found them (an invariant, a checker, a goal or a panic), in the rule, and in the words of the
//! first fact. Numbers, ids, times, and text in brackets, quotes and backticks do not count.

use orrery_run::verdict::Failure;

/// What two failures must have in common to be the same: the checker that found them, the violated rule, and the class
/// of their first fact.
///
/// The class of a fact is its plain words in order, without numbers, ids, times, names, repetitions, and text in
/// brackets, quotes or backticks. So "n1 and n3 both lead term 4" and "n2 and n5 both lead term 9" are in the same
/// class. "n1 executed ..., n2 executed ..." and "n1 forgot ..." are in different classes, even if they violate the
/// same rule. A missed goal has no class, because its facts differ in every run.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Fingerprint {
    /// The checker that found it.
    pub found_by: String,
    /// The violated rule.
    pub rule: String,
    /// The class of the first fact.
    pub class: String,
}

impl Fingerprint {
    /// The fingerprint of a failure.
    pub fn of(failure: &Failure) -> Self {
        let is_goal = failure.is_goal();
        let fact = failure.facts.first().filter(|_| !is_goal);
        Self {
            found_by: failure.found_by.clone(),
            rule: failure.rule.clone(),
            class: fact.map_or_else(String::new, |fact| class(fact)),
        }
    }
}

/// Whether two failures are the same. An incorrect history stays incorrect, even if a shorter one contradicts itself in
/// another way.
pub(crate) fn are_same(one: &Failure, other: &Failure) -> bool {
    one.has_rule_of(other)
        && (one.is_of_history() || Fingerprint::of(one) == Fingerprint::of(other))
}

/// The plain words of a fact.
fn class(fact: &str) -> String {
    let mut words: Vec<&str> = Vec::new();
    let outside = outside(fact);
    for word in outside.split_whitespace() {
        let word = word.trim_matches(|c: char| c.is_ascii_punctuation());
        let is_plain =
            !word.is_empty() && word.bytes().all(|b| b.is_ascii_lowercase() || b == b'-');
        if is_plain && words.last() != Some(&word) {
            words.push(word);
        }
    }
    words.join(" ")
}

/// The text outside of brackets, quotes and backticks.
fn outside(fact: &str) -> String {
    let (mut depth, mut quote) = (0_u32, None);
    let mut outside = String::new();
    for c in fact.chars() {
        match (quote, c) {
            (Some(open), c) if c == open => quote = None,
            (Some(_), _) => {}
            (None, '"' | '`') => quote = Some(c),
            (None, '(' | '[' | '{') => depth += 1,
            (None, ')' | ']' | '}') => depth = depth.saturating_sub(1),
            (None, c) if depth == 0 => outside.push(c),
            (None, _) => outside.push(' '),
        }
    }
    outside
}

#[cfg(test)]
mod tests {
    use super::class;

    #[test]
    fn a_class_has_no_numbers_ids_or_contents() {
        let one = class("n1 and n3 both lead term 4: n1 since 1.2s (#17), `x` [1, 2]");
        assert_eq!(one, "and both lead term since");
        assert_eq!(one, class("n2 and n5 both lead term 12: n5 since 900ms (#3), `y z` [Put {a}]"));
        assert_ne!(one, class("n1 forgot its vote of term 4"));
        assert_eq!(class("1, 2, and and 3"), "and");
    }
}
