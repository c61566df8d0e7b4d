//! The default sketch of a node that declares none. It is guessed from the tree of the node's state.
//!
//! A plain field becomes a column, and a list that looks like a log becomes a strip. For example:
//!
//! | field | how it is drawn |
//! |---|---|
//! | `term: 3` | the column `term` |
//! | `votes: [n1, n2]` | the column `votes`, because a few plain items may be a set |
//! | `accepted: [[3, n1], "x"]` | the column `accepted`, because its items differ in kind, as those of a tuple do |
//! | `log: [{term: 0}, {term: 1}]` | the strip `log`, with boxes 0 and 1, because it begins with a dummy entry |
//! | `disk: Disk { used: 7 }` | the column `disk.used` |

use std::mem::discriminant;

use orrery_run::checks::is_dummy;
use orrery_run::notation::{Notation, is_ballot};
use orrery_sim::figure::{Cell, Sketch, Slot, Stage, Tone};
use orrery_sim::{NodeId, Value};

/// The heading of the column for a state without fields, and for the variant of a node that is an enum.
pub(crate) const STATE: &str = "state";
/// The most strips of a sketch. Further lists become columns, unless they hold objects, as a program's log does.
const MAX_STRIPS: usize = 2;
/// The most items that one cell shows well. A longer list becomes a strip, and a larger object is taken for a map.
const MAX_ITEMS: usize = 8;

/// What is known of a node without a sketch.
pub(super) struct Source<'a> {
    /// Its state, in which long lists may lack their first items.
    pub state: &'a Value,
    /// Reads its state with all items, if that is possible. It is called only for a list that lacks some.
    pub whole_state: &'a dyn Fn() -> Option<Value>,
    pub epoch: u64,
    /// Whether its role or its group already says what kind of node it is.
    pub has_kind: bool,
    pub notation: Notation,
}

impl Source<'_> {
    pub(super) fn sketch(&self) -> Sketch {
        let mut sketch = self.of_state(self.state);
        // A program reports its epoch apart from its state.
        if self.epoch > 0 {
            put_first(&mut sketch, "epoch", Tone::Series(self.epoch).on(self.epoch));
        }
        sketch
    }

    fn of_state(&self, state: &Value) -> Sketch {
        let mut sketch = Sketch::new();
        match state {
            Value::Null => {}
            Value::Variant(name, content) => return self.of_variant(name, content, state),
            Value::Struct(_, fields) => {
                for (name, value) in fields {
                    sketch = self.with_field(sketch, name, value);
                }
            }
            // The state of a program is a JSON object.
            Value::Map(pairs) => {
                for (name, value) in pairs {
                    sketch = self.with_field(sketch, &name.to_string(), value);
                }
            }
            _ => sketch = self.with_value(sketch, STATE, state),
        }
        sketch
    }

    /// A node that is an enum. `Idle` and `Holding(3)` are one cell, and `Waiting { since: 3 }` is the cell `Waiting` and its fields.
    fn of_variant(&self, name: &str, content: &Value, variant: &Value) -> Sketch {
        match content {
            // The outer variant only wraps one kind of node, as in `Client(Idle)`.
            Value::Variant(..) => self.of_state(content),
            Value::Struct(..) | Value::Map(_) => {
                let mut sketch = self.of_state(content);
                if !self.has_kind {
                    put_first(&mut sketch, STATE, name.into());
                }
                sketch
            }
            Value::List(items) if is_log(STATE, items) => self.of_state(content),
            _ => Sketch::new().column(STATE, self.notation.write(variant)),
        }
    }

    /// Adds a field of the state. The fields of a struct in it get columns of their own, but deeper structs are written as one value.
    fn with_field(&self, mut sketch: Sketch, name: &str, value: &Value) -> Sketch {
        // The table shows the id and the role anyway, and settings never change.
        if matches!(name, "id" | "role" | "config" | "parameters") {
            return sketch;
        }
        match value {
            Value::Struct(_, fields) if !is_ballot(value) => {
                for (key, inner) in fields {
                    sketch = self.with_value(sketch, &format!("{name}.{key}"), inner);
                }
                sketch
            }
            _ => self.with_value(sketch, name, value),
        }
    }

    /// Adds a strip or a column for a value. An object around a list is opened, however deep it lies.
    fn with_value(&self, mut sketch: Sketch, name: &str, value: &Value) -> Sketch {
        match value {
            Value::Map(pairs) if wraps_list(pairs) => {
                for (key, inner) in pairs {
                    sketch = self.with_value(sketch, &format!("{name}.{key}"), inner);
                }
                sketch
            }
            // An empty list does not say whether it will be a strip or a column.
            Value::List(items) if items.is_empty() => sketch,
            Value::List(items) if is_log(name, items) && has_room_for_strip(&sketch, items) => {
                self.with_strip(sketch, name, items)
            }
            Value::Null => sketch.column(name, Tone::Faint.on(self.notation.write(value))),
            _ => sketch.column(name, self.notation.write(value)),
        }
    }

    /// Adds a strip with one box for each item. The first item of the whole list has the number 1, or 0 if it is a dummy.
    fn with_strip(&self, sketch: Sketch, name: &str, list: &[Value]) -> Sketch {
        let left_out = count_left_out(list);
        let items = if left_out.is_some() { &list[1..] } else { list };
        let has_dummy = match left_out {
            Some(_) => self.whole_list(name).is_some_and(|whole| begins_with_dummy(&whole)),
            None => begins_with_dummy(list),
        };
        let first = left_out.unwrap_or(0).saturating_add(u64::from(!has_dummy));
        let numbers = first..first.saturating_add(items.len() as u64);
        sketch.strip(name, numbers, |number| Some(self.slot(&items[(number - first) as usize])))
    }

    /// All items of the list with this name, such as `storage.log`.
    fn whole_list(&self, name: &str) -> Option<Vec<Value>> {
        let state = (self.whole_state)()?;
        let mut value = &state;
        for field in name.split('.') {
            value = value.field(field)?;
        }
        if let Value::List(items) = value { Some(items.clone()) } else { None }
    }

    /// The box of an item, coloured by its first number. In a log, that is usually the term.
    fn slot(&self, item: &Value) -> Slot {
        let colour = first_number(item).map_or(0, |number| number.unsigned_abs() as u64);
        // A box has no room for the names of fields.
        let parts: Vec<&Value> = match item {
            Value::List(parts) => parts.iter().collect(),
            Value::Map(pairs) => pairs.iter().map(|(_, part)| part).collect(),
            Value::Struct(_, fields) if !is_ballot(item) => {
                fields.iter().map(|(_, part)| part).collect()
            }
            _ => vec![item],
        };
        let text = Cell::list(parts.into_iter().map(|part| self.notation.write(part))).text;
        Slot::new(text, Tone::Series(colour), Stage::Accepted)
    }
}

/// Makes a cell the first one, unless the node has a field of that name.
fn put_first(sketch: &mut Sketch, heading: &str, cell: Cell) {
    if sketch.columns.iter().all(|(other, _)| other != heading) {
        sketch.columns.insert(0, (heading.into(), cell));
    }
}

fn has_room_for_strip(sketch: &Sketch, items: &[Value]) -> bool {
    sketch.strips.len() < MAX_STRIPS || matches!(items.last(), Some(Value::Map(_)))
}

/// Whether an object is a struct around a list, as `{offset: 3, entries: [..]}` is.
///
/// JSON does not tell structs from maps. But the values of a map are alike, so either all of them are lists or none is.
fn wraps_list(pairs: &[(Value, Value)]) -> bool {
    let has_list = |(_, value): &(Value, Value)| match value {
        Value::Map(inner) => wraps_list(inner),
        _ => matches!(value, Value::List(_)),
    };
    pairs.len() <= MAX_ITEMS && pairs.iter().any(has_list) && !pairs.iter().all(has_list)
}

/// Whether a list is drawn with the positions of its items. Sets and tuples are lists in the tree too, but their positions say nothing.
fn is_log(name: &str, items: &[Value]) -> bool {
    if name.contains("log") {
        return true;
    }
    // A set can hold tuples, such as `("n2", 7)`, but no dictionaries.
    let may_be_set_of_tuples = items.iter().all(|item| matches!(item, Value::List(_)));
    if may_be_set_of_tuples && !name.contains("entries") {
        return false;
    }
    if items.len() > MAX_ITEMS {
        return !items.iter().all(is_node);
    }
    items.iter().any(is_record) && !is_tuple(items)
}

/// Whether a value has several parts, as an entry of a log has its term and its command.
fn is_record(value: &Value) -> bool {
    matches!(value, Value::List(_) | Value::Map(_) | Value::Struct(..)) && !is_ballot(value)
}

/// Whether a short list has items of different kinds, as the pair of a ballot and a value has. A gap in a log is of no kind,
/// but no log ends with one, so `[[0, 0], null]` is a pair too.
fn is_tuple(items: &[Value]) -> bool {
    if matches!(items, [_, Value::Null]) {
        return true;
    }
    let mut filled = items.iter().filter(|item| **item != Value::Null && !item.is_empty());
    let Some(first) = filled.next() else { return false };
    filled.any(|other| !are_alike(first, other))
}

/// Whether two values could be entries of one log. Entries can have different commands, so only their outline counts.
fn are_alike(one: &Value, other: &Value) -> bool {
    match (one, other) {
        (Value::Struct(one_name, _), Value::Struct(other_name, _)) => one_name == other_name,
        // `{round: 3, node: n1}` and `{key: "x", value: 1}` share no key.
        (Value::Map(one_pairs), Value::Map(other_pairs)) => one_pairs
            .iter()
            .any(|(key, _)| other_pairs.iter().any(|(other_key, _)| other_key == key)),
        // `[3, n1]` and `["write", 1]` begin differently.
        (Value::List(one_parts), Value::List(other_parts)) => {
            one_parts.first().map(discriminant) == other_parts.first().map(discriminant)
        }
        _ => discriminant(one) == discriminant(other),
    }
}

fn is_node(value: &Value) -> bool {
    value.to_string().parse::<NodeId>().is_ok() && !matches!(value, Value::Int(_))
}

/// Whether the first item only fills position 0, as `{term: 0}` does in most implementations of Raft.
///
/// If the second item looks the same, the protocol counts its terms or views from 0, and both are real entries.
fn begins_with_dummy(items: &[Value]) -> bool {
    items.first().is_some_and(is_dummy) && !items.get(1).is_some_and(is_dummy)
}

/// How many first items a shortened list lacks. Its first item then is the [ellipsis](Value::ellipsis) that stands for them.
fn count_left_out(items: &[Value]) -> Option<u64> {
    let first = items.first()?;
    let count: usize = first.to_string().split(' ').next()?.parse().ok()?;
    if *first == Value::ellipsis(count) { Some(count as u64) } else { None }
}

fn first_number(value: &Value) -> Option<i128> {
    match value {
        Value::List(items) => items.iter().find_map(first_number),
        Value::Map(pairs) => pairs.iter().find_map(|(_, value)| first_number(value)),
        Value::Struct(_, fields) => fields.iter().find_map(|(_, value)| first_number(value)),
        Value::Variant(_, inner) => first_number(inner),
        _ => value.as_int(),
    }
}
