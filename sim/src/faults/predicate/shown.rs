//! Reads names and values as figures write them.

use std::cmp::Ordering;

use super::datum::Datum;
use super::decimal::Digits;
use super::order::{ballot, equals, order};
use crate::support::value::Value;

/// The name of a column in predicates: `voted_for` for the heading `voted for`.
pub fn column_name(heading: &str) -> String {
    let words = heading.split(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_');
    words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join("_")
}

/// Whether a text is a decimal number, such as `-2.5`.
pub fn is_number(text: &str) -> bool {
    Digits::parse(text).is_some()
}

/// A ballot as figures write it, such as `1.n2`; `None` for any other value.
pub fn ballot_text(value: &Value) -> Option<String> {
    ballot(Datum::of_value(value)).map(|(round, node)| format!("{round}.n{node}"))
}

/// What the text of a cell stands for.
pub(super) fn meaning(cell: &str) -> Datum<'_> {
    match cell {
        "" | "-" => Datum::Null,
        "true" | "yes" => Datum::Bool(true),
        "false" | "no" => Datum::Bool(false),
        _ if let Some((letter, number)) = Datum::id_in(cell) => Datum::Id(letter, number),
        _ => cell.parse().map_or_else(|_| without_percent(cell), Datum::Number),
    }
}

fn without_percent(text: &str) -> Datum<'_> {
    match text.strip_suffix('%') {
        Some(number) if is_number(number) => Datum::Text(number),
        _ => Datum::Text(text),
    }
}

/// The items of a cell that shows a list.
pub(super) fn items(cell: &str) -> impl Iterator<Item = &str> {
    cell.split([' ', ',', '[', ']', '{', '}']).filter(|item| !matches!(*item, "" | "-"))
}

/// What two values stand for if at least one of them is a cell.
pub(super) fn cell_operands<'v>(one: Datum<'v>, other: Datum<'v>) -> [Datum<'v>; 2] {
    [one, other].map(|datum| match datum {
        Datum::Cell(cell) => meaning(cell),
        Datum::Text(text) => without_percent(text),
        _ => datum,
    })
}

pub(super) fn cell_equals(cell: &str, other: Datum<'_>) -> Option<bool> {
    match other {
        Datum::Text(text) | Datum::Cell(text) if text == cell => Some(true),
        // Both `a1` and `b1` stand for 1.
        Datum::Text(_) | Datum::Cell(_) if Datum::id_in(cell).is_some() => Some(false),
        Datum::Text(_) | Datum::Cell(_) => {
            Some(order(Datum::Cell(cell), other) == Some(Ordering::Equal))
        }
        _ => equals(meaning(cell), other),
    }
}
