//! Shortens the times of a counterexample to the digits that matter: `0.3s` for `0.300000s`, and `2.201s` for `2.201874s`.

use std::collections::BTreeSet;

use orrery_run::verdict::Fact;

/// The decimals of a time as it prints itself, and those that are usually kept.
const MICROS: usize = 6;
const MILLIS: usize = 3;

/// Says which times of a counterexample need their microseconds.
#[derive(Clone, Debug)]
pub(super) struct Times {
    /// The milliseconds in which a fact's time differs from another one. The failure may depend on that difference.
    close_to_facts: BTreeSet<String>,
}

impl Times {
    /// For a counterexample with these facts, and these texts in its story.
    pub(super) fn new(facts: &[Fact], texts: &[&str]) -> Self {
        let of_facts: Vec<_> = facts.iter().flat_map(|fact| numbers(&fact.written)).collect();
        let all = texts.iter().flat_map(|text| numbers(text)).chain(of_facts.iter().copied());
        let close = all.filter(|number| of_facts.iter().any(|other| are_close(number, other)));
        Self { close_to_facts: close.map(|number| millis(number).into()).collect() }
    }

    pub(super) fn shorten(&self, text: &str) -> String {
        let short = |piece: &str| match number_of_time(piece) {
            Some(number) => format!("{}{}", self.digits(number, text), &piece[number.len()..]),
            None => piece.into(),
        };
        pieces(text).map(short).collect()
    }

    /// A time also keeps its microseconds if it would look like zero, or like another one in its `text`.
    fn digits<'a>(&self, number: &'a str, text: &str) -> &'a str {
        let millis = millis(number);
        if number.ends_with("000") {
            millis.trim_end_matches('0').trim_end_matches('.')
        } else if millis == "0.000"
            || self.close_to_facts.contains(millis)
            || numbers(text).any(|other| are_close(number, other))
        {
            number
        } else {
            millis
        }
    }
}

fn millis(number: &str) -> &str {
    &number[..number.len() - (MICROS - MILLIS)]
}

fn are_close(number: &str, other: &str) -> bool {
    number != other && millis(number) == millis(other)
}

fn numbers(text: &str) -> impl Iterator<Item = &str> {
    pieces(text).filter_map(number_of_time)
}

const fn is_gap(letter: char) -> bool {
    !letter.is_ascii_alphanumeric() && !matches!(letter, '.' | '_')
}

/// The words of a text, each with the sign that follows it.
fn pieces(text: &str) -> impl Iterator<Item = &str> {
    text.split_inclusive(is_gap)
}

/// `0.300000`, if the piece is `0.300000s`.
fn number_of_time(piece: &str) -> Option<&str> {
    let number = piece.trim_end_matches(is_gap).trim_end_matches('.').strip_suffix('s')?;
    let (seconds, micros) = number.split_once('.')?;
    let is_time =
        seconds.parse::<u64>().is_ok() && micros.len() == MICROS && micros.parse::<u32>().is_ok();
    if is_time { Some(number) } else { None }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn short(text: &str) -> String {
        Times::new(&[], &[text]).shorten(text)
    }

    #[test]
    fn a_time_has_milliseconds_unless_more_digits_tell_it_apart() {
        assert_eq!(short("at 0.000000s, 10.000000s, -0.300000s."), "at 0s, 10s, -0.3s.");
        assert_eq!(short("(sent=2.201874s) → 2.200400s"), "(sent=2.201s) → 2.200s");
        assert_eq!(short("2.201874s -> 2.201875s"), "2.201874s -> 2.201875s");
        assert_eq!(short("0.300000s < 0.300012s, 0.000040s"), "0.3s < 0.300012s, 0.000040s");
        assert_eq!(short("v1.000000s 1.000000 30ms"), "v1.000000s 1.000000 30ms");
    }

    #[test]
    fn a_time_close_to_that_of_a_fact_keeps_its_digits() {
        let texts = ["until = 2.201874s", "sent = 1.500100s", "sent = 1.500200s"];
        let sentence = String::from("it does not hold, at 2.201875s");
        let fact = Fact {
            written: sentence.clone(),
            text: sentence,
            events: vec![],
            is_quotation: false,
            is_narration: false,
            after_time: None,
        };
        let times = Times::new(&[fact], &texts);
        let short = texts.map(|text| times.shorten(text));
        assert_eq!(short, ["until = 2.201874s", "sent = 1.500s", "sent = 1.500s"]);
    }
}
