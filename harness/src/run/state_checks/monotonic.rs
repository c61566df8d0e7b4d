//! A field never decreases while its node runs, like `currentTerm` and `commitIndex` (Raft, figure 2). What a restart must keep is
//! the subject of `durable`.

use std::cmp::Ordering;
use std::collections::BTreeMap;

use orrery_sim::erased::AnyNode;
use orrery_sim::{EventTime, NodeId, Value, WorldRef};

use super::fields::{self, Shown, quoted};
use super::invariant::{Conflict, Invariant};

#[derive(Clone, Default)]
pub(super) struct Monotonic {
    field: &'static str,
    runs_programs: bool,
    /// The value of each node, and the event that set it.
    last: BTreeMap<NodeId, (Value, EventTime)>,
    has_increased: bool,
    /// Why some change could not be judged.
    unordered: Option<String>,
    unreadable: Option<String>,
}

impl Monotonic {
    pub(super) fn new(field: &'static str, runs_programs: bool) -> Self {
        Self { field, runs_programs, ..Self::default() }
    }
}

/// Refuses a field whose values have no order.
pub(super) fn validate(field: &str, value: &Value) -> Result<(), String> {
    order(value, value).map(drop).ok_or_else(|| why_unordered(field, value))
}

fn why_unordered(field: &str, value: &Value) -> String {
    format!(
        "`{field}` must be a number, a boolean, or a tuple or struct of these, but is {}",
        quoted(value)
    )
}

/// The order that Rust derives. A list whose length changes is no tuple, and may be a set.
fn order(one: &Value, other: &Value) -> Option<Ordering> {
    let then = |so_far: Ordering, one, other| match so_far {
        Ordering::Equal => order_of_parts(one, other),
        _ => Some(so_far),
    };
    match (one, other) {
        (Value::Null, Value::Null) => Some(Ordering::Equal),
        (Value::Null, value) => order(value, value).and(Some(Ordering::Less)),
        (value, Value::Null) => order(value, value).and(Some(Ordering::Greater)),
        (Value::Bool(one), Value::Bool(other)) => Some(one.cmp(other)),
        (Value::Int(one) | Value::Id(_, one), Value::Int(other) | Value::Id(_, other)) => {
            Some(one.cmp(other))
        }
        (Value::List(ones), Value::List(others))
            if ones.len() == others.len() && !ones.is_empty() =>
        {
            let mut pairs = ones.iter().zip(others);
            pairs.try_fold(Ordering::Equal, |so_far, (one, other)| then(so_far, one, other))
        }
        (Value::Struct(_, ones), Value::Struct(_, others)) if ones.len() == others.len() => {
            let mut pairs = ones.iter().zip(others);
            pairs.try_fold(Ordering::Equal, |so_far, (one, other)| then(so_far, &one.1, &other.1))
        }
        _ => None,
    }
}

/// The ballot of a program often ends with the name of a node, as in `[3, "n1"]`.
fn order_of_parts(one: &Value, other: &Value) -> Option<Ordering> {
    match (one, other) {
        (Value::Text(one), Value::Text(other)) => Some(one.cmp(other)),
        _ => order(one, other),
    }
}

impl Invariant for Monotonic {
    const REQUIREMENT: &'static str = "a running node never lowers the field";

    fn forget(&mut self, id: NodeId) {
        self.last.remove(&id);
    }

    fn check(
        &mut self,
        id: NodeId,
        node: &AnyNode,
        world: WorldRef<'_, AnyNode>,
    ) -> Result<(), Conflict> {
        let field = self.field;
        let Some(shown) = Shown::of(node, self.runs_programs) else { return Ok(()) };
        let value = match shown.value(field) {
            Ok(value) => value,
            Err(problem) => {
                self.unreadable = Some(problem);
                return Ok(());
            }
        };
        let now = world.when();
        if let Some((before, then)) = self.last.get(&id) {
            if *before == value {
                return Ok(());
            }
            match order(before, &value) {
                // A field of a variant ends with that variant.
                Some(Ordering::Greater) if fields::is_absent(node, field) => {}
                Some(Ordering::Greater) => {
                    let facts = vec![
                        format!("{id} has lowered `{field}` to {}, at {now}", quoted(&value)),
                        format!("earlier, {id} had `{field}` = {}, at {then}", quoted(before)),
                    ];
                    return Err(Conflict { facts, nodes: vec![id] });
                }
                Some(_) => self.has_increased = true,
                None => self.unordered = Some(why_unordered(field, &value)),
            }
        }
        self.last.insert(id, (value, now));
        Ok(())
    }

    fn why_not_checked(&self) -> Option<String> {
        if self.has_increased || self.unordered.is_some() {
            return self.unordered.clone();
        }
        Some(match &self.unreadable {
            Some(problem) if self.last.values().all(|(value, _)| *value == Value::Null) => {
                problem.clone()
            }
            _ => format!("no running node changed `{}`", self.field),
        })
    }

    fn memory(&self) -> Value {
        Value::Map(
            self.last.iter().map(|(id, (value, _))| (Value::of(id), value.clone())).collect(),
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn order_of<T: serde::Serialize>(one: &T, other: &T) -> Option<Ordering> {
        order(&Value::of(one), &Value::of(other))
    }

    #[test]
    fn ballots_have_the_order_that_rust_derives() {
        let ballots = [None, Some((1, "n2")), Some((2, "n1")), Some((2, "n2")), Some((10, "n1"))];
        for one in ballots {
            for other in ballots {
                assert_eq!(order_of(&one, &other), Some(one.cmp(&other)));
            }
        }
    }

    #[test]
    fn texts_and_growing_sets_have_no_order() {
        assert_eq!(order_of(&"9", &"10"), None);
        assert_eq!(order_of(&vec![2], &vec![1, 2]), None);
    }
}
