//! A field never decreases while its node runs, like `currentTerm` and `commitIndex` (Raft, figure 2). What a restart must keep is
//! the subject of `durable`.

use std::cmp::Ordering;
use std::collections::BTreeMap;

use orrery_sim::erased::AnyNode;
use orrery_sim::predicate::{ELEMENTWISE, Relation, is_quantity};
use orrery_sim::{EventTime, Node, NodeId, Value, WorldRef};

use super::fields::{self, Shown, quoted};
use super::invariant::{Conflict, Invariant};
use super::versions;

#[derive(Clone, Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub(super) struct Monotonic {
    field: &'static str,
    is_elementwise: bool,
    shows_json: bool,
    /// The value of each node, and the event that set it.
    last: BTreeMap<NodeId, (Value, EventTime)>,
    has_increased: bool,
    /// Whether the field has turned out to have floats, and so no versions.
    has_floats: bool,
    /// Why some change could not be judged.
    unordered: Option<String>,
    unreadable: Option<String>,
}

impl Monotonic {
    pub(super) fn new(field: &'static str, shows_json: bool) -> Self {
        let (field, is_elementwise) = split(field);
        Self { field, is_elementwise, shows_json, ..Self::default() }
    }

    /// Compares the next value of a node with its last one.
    fn follow(
        &mut self,
        id: NodeId,
        node: &AnyNode,
        value: Value,
        now: EventTime,
    ) -> Result<(), Conflict> {
        let field = self.field;
        if let Some((before, then)) = self.last.get(&id) {
            if *before == value {
                return Ok(());
            }
            let mut change = relation(before, &value, self.is_elementwise);
            if !self.has_floats
                && let Some(text) = versions::ambiguous_text(before, &value, self.is_elementwise)
            {
                self.has_floats = versions::is_float(text, node);
                if !self.has_floats {
                    change = None;
                }
            }
            match change {
                Some(Relation::Ordered(Ordering::Equal)) => {}
                Some(Relation::Ordered(Ordering::Less)) => self.has_increased = true,
                // A field of a variant ends with that variant.
                Some(_) if fields::is_absent(node, field) => {}
                Some(_) => {
                    let facts = vec![
                        format!("{id} has lowered `{field}` to {}, at {now}", quoted(&value)),
                        format!("earlier, {id} had `{field}` = {}, at {then}", quoted(before)),
                    ];
                    return Err(Conflict { facts, nodes: vec![id] });
                }
                None => {
                    self.unordered.get_or_insert_with(|| {
                        format!(
                            "{} cannot be compared with its next value, {}",
                            quoted(before),
                            quoted(&value)
                        )
                    });
                }
            }
        }
        self.last.insert(id, (value, now));
        Ok(())
    }
}

/// The field that `path` names, and whether it is compared element by element.
fn split(path: &str) -> (&str, bool) {
    match path.rsplit_once('.') {
        Some((field, ELEMENTWISE)) => (field, true),
        _ => (path, false),
    }
}

/// Refuses a field whose values have no order.
pub(super) fn validate(path: &str, node: &AnyNode) -> Result<(), String> {
    let (field, is_elementwise) = split(path);
    let value = fields::value(node, field)?;
    if relation(&value, &value, is_elementwise).is_some() {
        return Ok(());
    }
    let kinds = if is_elementwise {
        "a list, map or struct"
    } else {
        "a number, a boolean, or a tuple, struct or map of these"
    };
    Err(format!("`{field}` must be {kinds}, but is {}", quoted(&value)))
}

/// The alphabet says nothing about the progress of a phase, and an empty list is no tuple.
fn can_grow(value: &Value) -> bool {
    match value {
        Value::Text(text) => text.is_empty() || is_quantity(text),
        Value::List(items) => !items.is_empty(),
        Value::Map(pairs) => pairs.iter().all(|(_, entry)| can_grow(entry)),
        Value::Variant(..) => false,
        _ => true,
    }
}

fn relation(before: &Value, after: &Value, is_elementwise: bool) -> Option<Relation> {
    if is_elementwise {
        Relation::elementwise(before, after)
    } else if can_grow(before) && can_grow(after) {
        Relation::of(before, after)
    } else {
        None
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
        let Some(shown) = Shown::of(node, self.shows_json) else { return Ok(()) };
        let value = match shown.value(field) {
            Ok(value) => value,
            Err(problem) => {
                self.unreadable = Some(problem);
                return Ok(());
            }
        };
        // A program may have printed several epochs in this event.
        if field == "epoch"
            && let Some(reported) = node.reported_roles()
        {
            for epoch in reported.changes().iter().filter_map(|change| change.epoch) {
                self.follow(id, node, Value::of(&epoch), world.when())?;
            }
        }
        self.follow(id, node, value, world.when())
    }

    fn why_undecided(&self) -> Option<String> {
        self.unordered.clone()
    }

    fn why_not_checked(&self) -> Option<String> {
        if self.has_increased {
            return None;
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

    fn order_of<T: serde::Serialize>(one: &T, other: &T) -> Option<Relation> {
        relation(&Value::of(one), &Value::of(other), false)
    }

    #[test]
    fn ballots_have_the_order_that_rust_derives() {
        let ballots = [None, Some((1, "n2")), Some((2, "n1")), Some((2, "n2")), Some((10, "n1"))];
        for one in ballots {
            for other in ballots {
                assert_eq!(order_of(&one, &other), Some(Relation::Ordered(one.cmp(&other))));
            }
        }
    }

    #[test]
    fn words_and_growing_sets_have_no_order() {
        assert_eq!(order_of(&"prepared", &"committed"), None);
        assert_eq!(order_of(&vec![2], &vec![1, 2]), None);
    }
}
