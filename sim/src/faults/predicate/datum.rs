//! The values of expressions, and how they compare.

use std::cmp::Ordering;

use super::expr::{Comparison, Literal, Step};
use super::shown::{ballot_order, cell_equals, cell_order, meaning};
use crate::support::id::NodeId;
use crate::support::value::Value;
use crate::time::Duration;

/// The value of an expression.
#[derive(Clone, Copy)]
pub(super) enum Datum<'v> {
    /// The field does not exist, belongs to a node that is down, or lies beyond the end of a list.
    Missing,
    Null,
    Bool(bool),
    Number(i128),
    /// In nanoseconds.
    Duration(i128),
    Text(&'v str),
    Tree(&'v Value),
    /// The text in a column of the figure.
    Cell(&'v str),
}

impl<'v> Datum<'v> {
    pub(super) fn of_value(value: &'v Value) -> Self {
        match value {
            Value::Null => Self::Null,
            Value::Bool(truth) => Self::Bool(*truth),
            Value::Int(number) | Value::Id(_, number) => Self::Number(*number),
            Value::Text(text) => Self::Text(text),
            Value::List(_) | Value::Map(_) | Value::Struct(..) | Value::Variant(..) => {
                Self::Tree(value)
            }
        }
    }

    pub(super) fn of_literal(literal: &'v Literal) -> Self {
        match literal {
            Literal::Null => Self::Null,
            Literal::Bool(truth) => Self::Bool(*truth),
            Literal::Int(number) => Self::Number(*number),
            Literal::Text(text) => Self::Text(text),
            Literal::Id(_, number) => Self::Number(i128::from(*number)),
            Literal::Duration(duration) => Self::Duration(i128::from(duration.as_nanos())),
        }
    }

    pub(super) fn of_node(node: Option<NodeId>) -> Self {
        node.map_or(Self::Missing, |node| Self::Number(i128::from(node.0)))
    }

    /// The value as a number, also from inside a variant. A text counts as one only with `as_duration`, if it is a
    /// duration.
    pub(super) fn number(self, as_duration: bool) -> Option<i128> {
        match self {
            Self::Number(number) | Self::Duration(number) => Some(number),
            Self::Text(text) if as_duration => {
                text.parse().ok().map(|duration: Duration| i128::from(duration.as_nanos()))
            }
            Self::Tree(Value::Variant(_, inner)) => Self::of_value(inner).number(as_duration),
            Self::Cell(cell) => meaning(cell).number(as_duration),
            Self::Missing | Self::Null | Self::Bool(_) | Self::Text(_) | Self::Tree(_) => None,
        }
    }

    pub(super) fn is_duration(self) -> bool {
        matches!(self, Self::Duration(_))
    }

    pub(super) fn equals(self, other: Self) -> bool {
        match (self, other) {
            (Self::Null, Self::Null) => true,
            (Self::Bool(left), Self::Bool(right)) => left == right,
            (Self::Text(left), Self::Text(right)) => {
                left == right || ballot_order(self, other) == Some(Ordering::Equal)
            }
            (Self::Cell(cell), value) | (value, Self::Cell(cell)) => cell_equals(cell, value),
            (Self::Tree(left), Self::Tree(right)) => left == right,
            (Self::Tree(Value::Variant(name, inner)), scalar)
            | (scalar, Self::Tree(Value::Variant(name, inner))) => {
                matches!(scalar, Self::Text(text) if text == *name)
                    || (**inner != Value::Null && Self::of_value(inner).equals(scalar))
            }
            _ => self.compared(other) == Some(Ordering::Equal),
        }
    }

    /// The order of two values, if their kinds have one.
    pub(super) fn compared(self, other: Self) -> Option<Ordering> {
        match (self, other) {
            (Self::Cell(cell), _) => cell_order(cell, other),
            (_, Self::Cell(cell)) => cell_order(cell, self).map(Ordering::reverse),
            (Self::Text(left), Self::Text(right)) => {
                Some(ballot_order(self, other).unwrap_or_else(|| left.cmp(right)))
            }
            (Self::Tree(_), Self::Text(_)) | (Self::Text(_), Self::Tree(_)) => {
                ballot_order(self, other)
            }
            _ => {
                let as_duration = self.is_duration() || other.is_duration();
                Some(self.number(as_duration)?.cmp(&other.number(as_duration)?))
            }
        }
    }

    pub(super) fn contains(self, other: Self) -> bool {
        match (self, other) {
            (Self::Text(text) | Self::Cell(text), Self::Text(part) | Self::Cell(part)) => {
                text.contains(part)
            }
            (Self::Tree(tree), Self::Text(part) | Self::Cell(part)) => {
                tree.to_string().contains(part)
            }
            _ => false,
        }
    }
}

/// A count as a value; missing if there was nothing to count.
pub(super) fn number_of(count: Option<usize>) -> Datum<'static> {
    count.and_then(|count| i128::try_from(count).ok()).map_or(Datum::Missing, Datum::Number)
}

/// Whether the comparison is true. It is always false if a value is missing.
pub(super) fn compare(left: Datum<'_>, comparison: Comparison, right: Datum<'_>) -> bool {
    if matches!(left, Datum::Missing) || matches!(right, Datum::Missing) {
        return false;
    }
    match comparison {
        Comparison::Equal => left.equals(right),
        Comparison::NotEqual => !left.equals(right),
        Comparison::Less => left.compared(right).is_some_and(Ordering::is_lt),
        Comparison::LessOrEqual => left.compared(right).is_some_and(Ordering::is_le),
        Comparison::Greater => left.compared(right).is_some_and(Ordering::is_gt),
        Comparison::GreaterOrEqual => left.compared(right).is_some_and(Ordering::is_ge),
        Comparison::Contains => left.contains(right),
    }
}

/// The value that `steps` lead to from `start`.
pub(super) fn walk<'v>(start: Option<&'v Value>, steps: &[Step]) -> Datum<'v> {
    value_at(start, steps).map_or(Datum::Missing, Datum::of_value)
}

/// Like [`walk`], as a part of the tree.
pub(super) fn value_at<'v>(start: Option<&'v Value>, steps: &[Step]) -> Option<&'v Value> {
    steps.iter().try_fold(start?, step)
}

/// Like [`walk`], in the output of an operation. There `value` also names the content of a variant without named fields,
/// because a program's reply `{"type": "read_ok", "value": 3}` has the form `read_ok(3)`.
pub(super) fn walk_output<'v>(output: Option<&'v Value>, steps: &[Step]) -> Datum<'v> {
    if let Some(Value::Variant(_, content)) = output
        && let [Step::Field(name), rest @ ..] = steps
        && name == "value"
        && content.field(name).is_none()
        && !matches!(**content, Value::Struct(..))
    {
        return walk(Some(content), rest);
    }
    walk(output, steps)
}

fn step<'v>(value: &'v Value, step: &Step) -> Option<&'v Value> {
    match (value, step) {
        (Value::Variant(name, inner), Step::Field(field)) if name == field => Some(inner),
        (_, Step::Field(field)) => value.field(field),
        (Value::Variant(_, inner), Step::Index(_)) => self::step(inner, step),
        (Value::List(items), Step::Index(Literal::Int(position))) => {
            let from_start = if position.is_negative() {
                i128::try_from(items.len()).ok()?.checked_add(*position)?
            } else {
                *position
            };
            items.get(usize::try_from(from_start).ok()?)
        }
        (Value::Map(pairs), Step::Index(key)) => {
            let key = Datum::of_literal(key);
            pairs
                .iter()
                .find(|(candidate, _)| Datum::of_value(candidate).equals(key))
                .map(|(_, value)| value)
        }
        (_, Step::Index(_)) => None,
    }
}

/// Whether `value` is an element of the list or a key of the map `tree`.
pub(super) fn has_member(tree: &Value, value: Datum<'_>) -> bool {
    match tree {
        Value::List(items) => items.iter().any(|item| Datum::of_value(item).equals(value)),
        Value::Map(pairs) => pairs.iter().any(|(key, _)| Datum::of_value(key).equals(value)),
        Value::Variant(_, inner) => has_member(inner, value),
        Value::Null
        | Value::Bool(_)
        | Value::Int(_)
        | Value::Text(_)
        | Value::Id(..)
        | Value::Struct(..) => false,
    }
}
