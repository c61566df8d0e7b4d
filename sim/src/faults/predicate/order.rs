//! The one order of values, for predicates and invariants. `None` means that two values cannot be compared.
//!
//! JSON has no ids, durations or numeric keys, and a [`Value`] has no floats. All of these arrive as texts, so a text counts as
//! what it spells.
//!
//! A condition on such values is undecided, and not false. Otherwise an invariant could pass or fail without evidence.

use std::cmp::Ordering;

use super::datum::Datum;
use super::decimal::Digits;
use super::shown::{cell_equals, cell_operands};
use crate::support::value::Value;

/// The last step of a path whose value is compared element by element, as a vector clock is.
pub const ELEMENTWISE: &str = "elementwise";

/// How two comparable values relate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Relation {
    /// The first is less than, equal to or greater than the second.
    Ordered(Ordering),
    /// Each of two vectors is greater in some element.
    Concurrent,
}

impl Relation {
    /// The relation of two values. Null is least.
    pub fn of(one: &Value, other: &Value) -> Option<Self> {
        relation(Datum::of_value(one), Datum::of_value(other))
    }

    /// The same for two lists, maps or structs as vectors.
    pub fn elementwise(one: &Value, other: &Value) -> Option<Self> {
        relation(Datum::of_vector(one), Datum::of_vector(other))
    }
}

/// Whether a text stands for a number, a node, a ballot or a duration. Other texts have only the order of the alphabet.
pub fn is_quantity(text: &str) -> bool {
    let datum = Datum::Text(text);
    datum.digits().is_some() || datum.nanos().is_some() || ballot(datum).is_some()
}

/// Whether a text stands for a value without a JSON form. The node libraries show the name of its type, as in `<Decimal>`.
pub fn is_placeholder(text: &str) -> bool {
    text.strip_prefix('<').and_then(|rest| rest.strip_suffix('>')).is_some_and(|name| {
        name.starts_with(|first: char| !first.is_numeric())
            && name.chars().all(|it| it.is_alphanumeric() || it == '_')
    })
}

/// Whether a text hides its value, or is the float that has no order.
fn is_opaque(text: &str) -> bool {
    matches!(text, "NaN" | "nan") || is_placeholder(text)
}

pub(super) fn relation(one: Datum<'_>, other: Datum<'_>) -> Option<Relation> {
    let ordering = match (one, other) {
        (Datum::Number(one) | Datum::Id(_, one), Datum::Number(other) | Datum::Id(_, other)) => {
            one.cmp(&other)
        }
        (Datum::Missing, _) | (_, Datum::Missing) => return None,
        (Datum::Cell(_), _) | (_, Datum::Cell(_)) => {
            let [one, other] = cell_operands(one, other);
            return relation(one, other);
        }
        (Datum::Null, Datum::Null) => Ordering::Equal,
        (Datum::Null, _) => Ordering::Less,
        (_, Datum::Null) => Ordering::Greater,
        (Datum::Bool(one), Datum::Bool(other)) => one.cmp(&other),
        (Datum::Vector(_), _) | (_, Datum::Vector(_)) => return elementwise(one, other),
        (Datum::Tree(_), _) | (_, Datum::Tree(_)) => return relation_of_trees(one, other),
        (Datum::Duration(_), _) | (_, Datum::Duration(_)) => one.nanos()?.cmp(&other.nanos()?),
        (Datum::Text(one), Datum::Text(other)) => order_of_texts(one, other)?,
        (Datum::Text(text), Datum::Id(name, id)) => order_with_id(text, name, id)?,
        (Datum::Id(name, id), Datum::Text(text)) => order_with_id(text, name, id)?.reverse(),
        _ => order_of_numbers(one, other)?,
    };
    Some(Relation::Ordered(ordering))
}

/// Like [`relation`], where concurrent vectors are of no use.
pub(super) fn order(one: Datum<'_>, other: Datum<'_>) -> Option<Ordering> {
    match relation(one, other)? {
        Relation::Ordered(ordering) => Some(ordering),
        Relation::Concurrent => None,
    }
}

fn order_of_numbers(one: Datum<'_>, other: Datum<'_>) -> Option<Ordering> {
    Some(Digits::parse(&one.digits()?)?.order(Digits::parse(&other.digits()?)?))
}

fn order_with_id(text: &str, letter: char, id: i128) -> Option<Ordering> {
    match Datum::id_in(text) {
        Some((own, number)) if own == letter => Some(number.cmp(&id)),
        Some(_) => None,
        // Programs in languages without null write "no node" so.
        None if text.is_empty() => Some(Ordering::Less),
        None => order_of_numbers(Datum::Text(text), Datum::Number(id)),
    }
}

fn order_of_texts(one: &str, other: &str) -> Option<Ordering> {
    if is_opaque(one) || is_opaque(other) {
        return None;
    }
    let left = Datum::Text(one);
    let right = Datum::Text(other);
    if let Some((left, right)) = Datum::id_in(one).zip(Datum::id_in(other))
        && left.0 != right.0
    {
        return Some(one.cmp(other));
    }
    if let Some(ordering) = order_of_numbers(left, right) {
        return Some(ordering);
    }
    if let Some((left, right)) = ballot(left).zip(ballot(right)) {
        return Some(left.cmp(&right));
    }
    if let Some((left, right)) = left.nanos().zip(right.nanos()) {
        return Some(left.cmp(&right));
    }
    let is_word = |text| !is_quantity(text) || Datum::id_in(text).is_some();
    if (is_word(one) && is_word(other)) || one.is_empty() || other.is_empty() {
        return Some(one.cmp(other));
    }
    None
}

/// At least one of the two is a tree.
fn relation_of_trees(one: Datum<'_>, other: Datum<'_>) -> Option<Relation> {
    match (one.variant(), other.variant()) {
        // A tree does not keep the order in which variants are declared.
        (Some((one, _)), Some((other, _))) if one != other => return None,
        (Some((_, one)), Some((_, other))) => return relation(one, other),
        (Some((_, Datum::Null)), None) | (None, Some((_, Datum::Null))) => return None,
        (Some((_, content)), None) => return relation(content, other),
        (None, Some((_, content))) => return relation(one, content),
        (None, None) => {}
    }
    if let Some((ones, others)) = tuple(one).zip(tuple(other)) {
        // A list whose length changes is no tuple, and may be a set. The text of a ballot leaves out any further parts.
        let has_text = matches!(one, Datum::Text(_)) || matches!(other, Datum::Text(_));
        let are_ballots = || ballot(one).is_some() && ballot(other).is_some();
        if ones.len() != others.len() && !(has_text && are_ballots()) {
            return None;
        }
        let equal = Some(Relation::Ordered(Ordering::Equal));
        let mut parts = ones.into_iter().zip(others).map(|(one, other)| relation(one, other));
        return parts.find(|part| *part != equal).unwrap_or(equal);
    }
    // A map with other keys than nodes may be a program's struct, and JSON does not say which of its fields comes first.
    match elementwise(one, other)? {
        Relation::Concurrent if !has_nodes_as_keys(one) || !has_nodes_as_keys(other) => None,
        relation => Some(relation),
    }
}

fn has_nodes_as_keys(map: Datum<'_>) -> bool {
    entries(map).is_some_and(|all| all.iter().all(|(key, _)| key.digits().is_some()))
}

/// The parts of a list, struct or ballot, the most significant first.
fn tuple(datum: Datum<'_>) -> Option<Vec<Datum<'_>>> {
    match datum {
        Datum::Tree(Value::List(_) | Value::Struct(..)) => {
            Some(entries(datum)?.into_iter().map(|(_, part)| part).collect())
        }
        _ => ballot(datum).map(|(round, node)| vec![Datum::Number(round), Datum::Id('n', node)]),
    }
}

/// The round and the node of `1.n2`, of `b1.n2`, of a struct or list that begins with these two, or of a map that has only them.
pub(super) fn ballot(datum: Datum<'_>) -> Option<(i128, i128)> {
    let pair = |round: &Value, node: &Value| match node {
        Value::Id("NodeId", node) => Some((round.as_int()?, *node)),
        Value::Text(node) => Some((round.as_int()?, node.strip_prefix('n')?.parse().ok()?)),
        _ => None,
    };
    match datum {
        Datum::Text(text) => {
            let (round, node) = text.strip_prefix('b').unwrap_or(text).split_once(".n")?;
            Some((round.parse().ok()?, node.parse().ok()?))
        }
        Datum::Tree(Value::Struct(_, fields)) => pair(&fields.first()?.1, &fields.get(1)?.1),
        Datum::Tree(Value::List(items)) => pair(items.first()?, items.get(1)?),
        Datum::Tree(Value::Map(pairs)) => {
            let [(_, first), (_, second)] = &pairs[..] else { return None };
            pair(first, second).or_else(|| pair(second, first))
        }
        _ => None,
    }
}

/// The positions, keys or fields of a tree, each with its value.
type Entries<'v> = Vec<(Datum<'v>, Datum<'v>)>;

fn entries(datum: Datum<'_>) -> Option<Entries<'_>> {
    let (Datum::Tree(tree) | Datum::Vector(tree)) = datum else { return None };
    let of = Datum::of_value;
    Some(match tree {
        Value::List(items) => (0..).map(Datum::Number).zip(items.iter().map(of)).collect(),
        Value::Map(pairs) => pairs.iter().map(|(key, value)| (of(key), of(value))).collect(),
        Value::Struct(_, fields) => {
            fields.iter().map(|(name, value)| (Datum::Text(name), of(value))).collect()
        }
        _ => return None,
    })
}

/// The two values for each key of two trees. One of them may be missing.
fn aligned<'v>(one: Datum<'v>, other: Datum<'v>) -> Option<Vec<[Datum<'v>; 2]>> {
    let is_list = |it| matches!(it, Datum::Tree(Value::List(_)) | Datum::Vector(Value::List(_)));
    if is_list(one) != is_list(other) {
        return None;
    }
    // The keys are mostly in the same order, and then each is found at the front.
    let mut others = std::collections::VecDeque::from(entries(other)?);
    let mut pairs = vec![];
    for (key, value) in entries(one)? {
        let place = others.iter().position(|(candidate, _)| is_same(*candidate, key));
        let partner = place.and_then(|place| others.remove(place));
        pairs.push([value, partner.map_or(Datum::Missing, |(_, value)| value)]);
    }
    pairs.extend(others.into_iter().map(|(_, value)| [Datum::Missing, value]));
    Some(pairs)
}

/// The order of vector clocks. A missing element is 0 beside a number, and otherwise least.
fn elementwise(one: Datum<'_>, other: Datum<'_>) -> Option<Relation> {
    let least = |beside: Datum<'_>| beside.digits().map_or(Datum::Null, |_| Datum::Number(0));
    let equal = Relation::Ordered(Ordering::Equal);
    let mut so_far = equal;
    for pair in aligned(one, other)? {
        let next = match pair {
            [Datum::Missing, other] => relation(least(other), other)?,
            [one, Datum::Missing] => relation(one, least(one))?,
            [one, other] => relation(one, other)?,
        };
        if next != equal && next != so_far {
            so_far = if so_far == equal { next } else { Relation::Concurrent };
        }
    }
    Some(so_far)
}

/// Whether two values are equal. Values of different kinds cannot be compared, except with null.
pub(super) fn equals(one: Datum<'_>, other: Datum<'_>) -> Option<bool> {
    match (one, other) {
        (Datum::Text(one), Datum::Text(other)) => texts_equal(one, other),
        (Datum::Cell(cell), value) | (value, Datum::Cell(cell)) => cell_equals(cell, value),
        (Datum::Null, value) | (value, Datum::Null) => Some(matches!(value, Datum::Null)),
        (Datum::Tree(Value::Variant(name, content)), value)
        | (value, Datum::Tree(Value::Variant(name, content))) => {
            variant_equals(name, Datum::of_value(content), value)
        }
        (Datum::Tree(_), Datum::Tree(_)) if let Some(pairs) = aligned(one, other) => {
            if !pairs.iter().all(|[one, other]| is_same(*one, *other)) {
                return Some(false);
            }
            // Placeholders look the same, whatever they stand for.
            pairs.iter().try_fold(true, |_, [one, other]| equals(*one, *other))
        }
        (Datum::Text(text), Datum::Id(letter, id)) | (Datum::Id(letter, id), Datum::Text(text))
            if let Some(written) = Datum::id_in(text) =>
        {
            Some(written == (letter, id))
        }
        _ => Some(relation(one, other)? == Relation::Ordered(Ordering::Equal)),
    }
}

/// Like [`equals`], but values that cannot be compared are the same only if they look the same.
pub(super) fn is_same(one: Datum<'_>, other: Datum<'_>) -> bool {
    equals(one, other).unwrap_or_else(|| match (one, other) {
        (Datum::Text(one), Datum::Text(other)) => one == other,
        (Datum::Tree(one), Datum::Tree(other)) => one == other,
        _ => false,
    })
}

fn texts_equal(one: &str, other: &str) -> Option<bool> {
    // Most texts are words, which have only one spelling.
    let may_be_more = |text: &str| {
        let rest = text.strip_prefix(['b', '-']).unwrap_or(text);
        rest.starts_with(|first: char| first.is_ascii_digit()) || is_opaque(text)
    };
    if !may_be_more(one) || !may_be_more(other) {
        return Some(one == other);
    }
    if is_opaque(one) || is_opaque(other) {
        return None;
    }
    let is_equal = one == other || order_of_texts(one, other) == Some(Ordering::Equal);
    // `1.10` and `1.1` are one amount, but two versions.
    let is_padded = |text: &str| text.contains('.') && Digits::parse(text).is_some();
    if is_equal && one != other && (is_padded(one) || is_padded(other)) {
        return None;
    }
    Some(is_equal)
}

/// A variant equals its name, and also its content.
fn variant_equals(name: &str, content: Datum<'_>, other: Datum<'_>) -> Option<bool> {
    match (other.variant(), other) {
        (Some((other_name, _)), _) if other_name != name => Some(false),
        (Some((_, other)), _) => equals(content, other),
        (None, Datum::Text(text)) => Some(text == name || is_same(content, other)),
        (None, _) if matches!(content, Datum::Null) => None,
        (None, _) => equals(content, other),
    }
}
