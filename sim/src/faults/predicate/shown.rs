//! Reads names and values as figures write them.

use std::cmp::Ordering;

use super::datum::Datum;
use super::parse::as_id;
use crate::support::value::Value;

/// The decimal places that a comparison reads.
const PLACES: usize = 12;

/// The name of a column in predicates: `voted_for` for the heading `voted for`.
pub fn column_name(heading: &str) -> String {
    let words = heading.split(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_');
    words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join("_")
}

/// Whether a cell with this text compares with numbers and ids.
pub fn is_number(cell: &str) -> bool {
    decimal(Datum::Cell(cell)).is_some()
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
        _ => {
            let digits = as_id(cell).map_or(cell, |(_, digits)| digits);
            digits.parse().map_or(Datum::Text(cell), Datum::Number)
        }
    }
}

/// The items of a cell that shows a list.
pub(super) fn items(cell: &str) -> impl Iterator<Item = &str> {
    cell.split([' ', ',', '[', ']', '{', '}']).filter(|item| !matches!(*item, "" | "-"))
}

pub(super) fn cell_equals(cell: &str, other: Datum<'_>) -> bool {
    match other {
        Datum::Text(text) | Datum::Cell(text) if text == cell => true,
        // Both `a1` and `b1` stand for 1.
        Datum::Text(_) | Datum::Cell(_) if as_id(cell).is_some() => false,
        _ => cell_order(cell, other) == Some(Ordering::Equal) || meaning(cell).equals(other),
    }
}

pub(super) fn cell_order(cell: &str, other: Datum<'_>) -> Option<Ordering> {
    if let Some((left, right)) = decimal(Datum::Cell(cell)).zip(decimal(other)) {
        return Some(left.cmp(&right));
    }
    ballot_order(Datum::Cell(cell), other).or_else(|| meaning(cell).compared(other))
}

/// The order of two ballots, if one is written as in a figure.
pub(super) fn ballot_order(left: Datum<'_>, right: Datum<'_>) -> Option<Ordering> {
    match (left, right) {
        // Two values of one form compare as any other texts or trees do.
        (Datum::Text(one), Datum::Text(other))
            if one.starts_with('b') == other.starts_with('b') =>
        {
            None
        }
        (Datum::Tree(_), Datum::Tree(_)) => None,
        _ => Some(ballot(left)?.cmp(&ballot(right)?)),
    }
}

/// The round and the node of `1.n2`, of `b1.n2`, or of a struct that begins with these two.
fn ballot(datum: Datum<'_>) -> Option<(i128, i128)> {
    match datum {
        Datum::Text(text) | Datum::Cell(text) => {
            let (round, node) = text.strip_prefix('b').unwrap_or(text).split_once('.')?;
            Some((round.parse().ok()?, node.strip_prefix('n')?.parse().ok()?))
        }
        Datum::Tree(Value::Struct(_, fields)) => match &fields[..] {
            [(_, round), (_, Value::Id("NodeId", node)), ..] => Some((round.as_int()?, *node)),
            _ => None,
        },
        _ => None,
    }
}

/// A number such as `3`, `0.25` or `40%`, with its point moved by [`PLACES`].
fn decimal(datum: Datum<'_>) -> Option<i128> {
    match datum {
        Datum::Number(number) => number.checked_mul(10_i128.pow(PLACES as u32)),
        Datum::Cell(cell) => decimal(meaning(cell)),
        Datum::Text(text) => {
            let text = text.strip_suffix('%').unwrap_or(text);
            let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
            if whole.parse::<i128>().is_err() || fraction.len() > PLACES {
                return None;
            }
            format!("{whole}{fraction:0<PLACES$}").parse().ok()
        }
        _ => None,
    }
}
