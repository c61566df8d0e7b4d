//! The values of operators and functions.

use std::cmp::Ordering;

use super::datum::{Datum, members_of, number_of};
use super::eval::Evaluation;
use super::expr::{Comparison, Expr, Fold, Members, Path, Root, Sign};
use super::order::{Relation, equals, is_same, order, relation};
use super::pattern::is_same_role;
use super::shortcut::length_at;
use super::shown::items;
use super::undecided::{Decided, joined};
use crate::support::id::NodeId;
use crate::support::value::Value;

impl Evaluation<'_> {
    /// Whether `expr` is true, and not false or undecided.
    pub(super) fn is_true(&self, expr: &Expr, each: Option<NodeId>) -> bool {
        matches!(self.truth(expr, each), Ok(true))
    }

    /// The truth value of `expr`. Inside a fold, `each` is the current node.
    pub(super) fn truth(&self, expr: &Expr, each: Option<NodeId>) -> Decided<bool> {
        let of_nodes = |inner| self.live().map(move |node| self.truth(inner, Some(node)));
        match expr {
            Expr::Not(inner) => Ok(!self.truth(inner, each)?),
            Expr::And(all) => joined(false, all.iter().map(|expr| self.truth(expr, each))),
            Expr::Or(all) => joined(true, all.iter().map(|expr| self.truth(expr, each))),
            Expr::Compare(left, comparison, right) => {
                let one = self.value(left, each)?;
                let other = self.value(right, each)?;
                let one = self.facing(one, left, *comparison, other, each);
                let other = self.facing(other, right, *comparison, one, each);
                self.compare(one, *comparison, other, left.is_role() || right.is_role())
                    .ok_or_else(|| self.undecided(expr, each, incomparable(one, other)))
            }
            Expr::In(member, members) => self.is_member(expr, member, members, each),
            Expr::Fold(Fold::Any, inner) => joined(true, of_nodes(inner)),
            Expr::Fold(Fold::All, inner) => {
                Ok(self.live().next().is_some() && joined(false, of_nodes(inner))?)
            }
            Expr::Fold(Fold::Count | Fold::Max | Fold::Min, _)
            | Expr::Literal(_)
            | Expr::Path(_)
            | Expr::Len(_)
            | Expr::Sum(..) => match self.value(expr, each)?.content() {
                Datum::Bool(truth) => Ok(truth),
                Datum::Missing | Datum::Null => Ok(false),
                other => {
                    let problem = format!("is neither true nor false, but {other}");
                    let mut undecided = self.undecided(expr, each, problem);
                    undecided.correction = Some(format!("{} != null", undecided.part));
                    Err(undecided)
                }
            },
        }
    }

    /// The value of `expr`; missing if it is undecided.
    pub(super) fn datum<'s>(&'s self, expr: &'s Expr, each: Option<NodeId>) -> Datum<'s> {
        self.value(expr, each).unwrap_or(Datum::Missing)
    }

    fn value<'s>(&'s self, expr: &'s Expr, each: Option<NodeId>) -> Decided<Datum<'s>> {
        match expr {
            Expr::Literal(literal) => Ok(Datum::of_literal(literal)),
            Expr::Path(path) => Ok(self.follow(path, each)),
            Expr::Len(path) => self.length(expr, path, each),
            Expr::Sum(first, rest) => self.sum(expr, first, rest, each),
            Expr::Fold(Fold::Count, inner) => {
                let mut count = 0;
                for node in self.live() {
                    count += i128::from(self.truth(inner, Some(node))?);
                }
                Ok(Datum::Number(count))
            }
            Expr::Fold(Fold::Max, inner) => self.extreme(expr, inner, Ordering::Greater),
            Expr::Fold(Fold::Min, inner) => self.extreme(expr, inner, Ordering::Less),
            Expr::Fold(Fold::Any | Fold::All, _)
            | Expr::Not(_)
            | Expr::And(_)
            | Expr::Or(_)
            | Expr::Compare(..)
            | Expr::In(..) => self.truth(expr, each).map(Datum::Bool),
        }
    }

    /// What the `value` of `expr` stands for in a comparison with `other`.
    #[inline]
    fn facing<'s>(
        &'s self,
        value: Datum<'s>,
        expr: &Expr,
        comparison: Comparison,
        other: Datum<'_>,
        each: Option<NodeId>,
    ) -> Datum<'s> {
        let (Datum::Tree(tree), Expr::Path(path)) = (value, expr) else { return value };
        match (tree, other) {
            _ if comparison == Comparison::Contains => value,
            (_, Datum::Text(_)) => self.as_shown(value, expr, each),
            // An answer such as `Value(None)` has no number yet.
            (Value::Variant(_, content), _)
                if path.root == Root::Payload
                    && path.steps.is_empty()
                    && **content == Value::Null
                    && matches!(other, Datum::Number(_) | Datum::Id(..) | Datum::Bool(_)) =>
            {
                Datum::Null
            }
            _ => value,
        }
    }

    /// `None` if the comparison cannot be made. What is missing equals nothing, and what is null is neither small nor large.
    fn compare(
        &self,
        one: Datum<'_>,
        comparison: Comparison,
        other: Datum<'_>,
        are_roles: bool,
    ) -> Option<bool> {
        let is = |wanted: fn(Ordering) -> bool| {
            Some(matches!(relation(one, other)?, Relation::Ordered(ordering) if wanted(ordering)))
        };
        match comparison {
            _ if matches!(one, Datum::Missing) || matches!(other, Datum::Missing) => Some(false),
            Comparison::Equal => self.are_equal(one, other, are_roles),
            Comparison::NotEqual => self.are_equal(one, other, are_roles).map(|equal| !equal),
            Comparison::Contains => match (one, other) {
                (Datum::Text(role), Datum::Text(part)) if are_roles => {
                    Some(role.to_lowercase().contains(&part.to_lowercase()))
                }
                _ => one.contains(other),
            },
            _ if one.is_absent() || other.is_absent() => Some(false),
            Comparison::Less => is(Ordering::is_lt),
            Comparison::LessOrEqual => is(Ordering::is_le),
            Comparison::Greater => is(Ordering::is_gt),
            Comparison::GreaterOrEqual => is(Ordering::is_ge),
        }
    }

    fn are_equal(&self, one: Datum<'_>, other: Datum<'_>, are_roles: bool) -> Option<bool> {
        match (one, other) {
            (Datum::Text(one), Datum::Text(other)) if are_roles => Some(is_same_role(one, other)),
            _ if self.is_strict => equals(one, other),
            _ => Some(is_same(one, other)),
        }
    }

    fn length(&self, whole: &Expr, path: &Path, each: Option<NodeId>) -> Decided<Datum<'_>> {
        if let Some(state) = self.typed_state(path, each)
            && let Some(length) = length_at(state, &path.steps)
        {
            return Ok(number_of(length));
        }
        let value = self.follow(path, each);
        match value {
            Datum::Text(text) => return Ok(number_of(text.chars().count())),
            Datum::Tree(tree) if let Some(length) = tree.len() => return Ok(number_of(length)),
            Datum::Cell(cell) => return Ok(number_of(items(cell).count())),
            Datum::Missing | Datum::Null => return Ok(Datum::Missing),
            _ => {}
        }
        let mut undecided = self.undecided(whole, each, format!("finds no length in {value}"));
        if let Datum::Tree(Value::Struct(_, fields)) = value
            && let Some((list, _)) = fields.iter().find(|(_, it)| members_of(it).is_some())
            && let Some(start) = undecided.part.strip_suffix(')')
        {
            undecided.correction = Some(format!("{start}.{list})"));
        }
        Err(undecided)
    }

    fn sum<'s>(
        &'s self,
        whole: &Expr,
        first: &'s Expr,
        rest: &'s [(Sign, Expr)],
        each: Option<NodeId>,
    ) -> Decided<Datum<'s>> {
        let mut total = self.value(first, each)?.content();
        for (sign, expr) in rest {
            let next = self.value(expr, each)?.content();
            if total.is_absent() || next.is_absent() {
                return Ok(Datum::Missing);
            }
            total = total.plus(*sign, next).ok_or_else(|| {
                self.undecided(whole, each, format!("cannot be computed from {total} and {next}"))
            })?;
        }
        Ok(total)
    }

    /// The value of `inner` that no live node exceeds in this `direction`.
    fn extreme<'s>(
        &'s self,
        whole: &Expr,
        inner: &'s Expr,
        direction: Ordering,
    ) -> Decided<Datum<'s>> {
        let mut best = Datum::Missing;
        for node in self.live() {
            let next = self.value(inner, Some(node))?.content();
            if next.is_absent() {
                continue;
            }
            let undecided = || self.undecided(whole, None, incomparable(best, next));
            if best.is_absent() || order(next, best).ok_or_else(undecided)? == direction {
                best = next;
            }
        }
        Ok(best)
    }

    fn is_member(
        &self,
        whole: &Expr,
        member: &Expr,
        members: &Members,
        each: Option<NodeId>,
    ) -> Decided<bool> {
        let value = self.value(member, each)?;
        let candidates: Vec<Datum<'_>> = match members {
            Members::Listed(all) => all.iter().map(Datum::of_literal).collect(),
            Members::Of(path) => match self.follow(path, each) {
                Datum::Tree(tree) if let Some(all) = members_of(tree) => all,
                Datum::Cell(cell) => items(cell).map(Datum::Cell).collect(),
                Datum::Missing | Datum::Null => vec![],
                other => {
                    let problem = format!("cannot look for {value} in {other}");
                    return Err(self.undecided(whole, each, problem));
                }
            },
        };
        // A collection may mix kinds. It answers if some element has the kind of the value.
        let mut has_kind = false;
        let mut misfit = None;
        for candidate in candidates {
            let value = match members {
                Members::Listed(_) => {
                    self.facing(value, member, Comparison::Equal, candidate, each)
                }
                Members::Of(_) => value,
            };
            match self.compare(value, Comparison::Equal, candidate, member.is_role()) {
                Some(true) => return Ok(true),
                Some(false) => has_kind |= !candidate.is_absent(),
                None => misfit = misfit.or(Some(candidate)),
            }
        }
        match misfit {
            Some(other) if !has_kind => {
                Err(self.undecided(whole, each, incomparable(value, other)))
            }
            _ => Ok(false),
        }
    }
}

fn incomparable(one: Datum<'_>, other: Datum<'_>) -> String {
    let advice = match (one, other) {
        (Datum::Tree(Value::Map(_)), Datum::Tree(Value::Map(_)))
        | (Datum::Tree(Value::List(_)), Datum::Tree(Value::List(_))) => {
            ": name a part, or add `.elementwise`"
        }
        (Datum::Tree(tree), _) | (_, Datum::Tree(tree)) => match tree {
            Value::Struct(..) => ": name one of its fields",
            Value::List(_) | Value::Map(_) => ": use `len`, `in` or an index",
            _ => "",
        },
        _ => "",
    };
    format!("cannot compare {one} with {other}{advice}")
}
