//! The default sketch of a node, made from the tree of its state.

use orrery_sim::Value;
use orrery_sim::figure::{Cell, Sketch, Slot, Stage, Tone};

use crate::run::notation::{Notation, is_ballot};

/// How deep the structs lie whose fields are still shown.
const DEPTH: usize = 2;
/// The most strips of a sketch. Further sequences become columns, unless they hold objects, as a log does.
const STRIPS: usize = 2;
/// The most items of a list or map in a cell.
const ITEMS: usize = 8;

/// Plain fields become columns, and logs become strips.
pub(crate) fn sketch(state: &Value, epoch: u64, notation: Notation) -> Sketch {
    let mut sketch = fields(state, notation);
    // A program reports its epoch apart from its state.
    if epoch > 0 && sketch.columns.iter().all(|(heading, _)| heading != "epoch") {
        sketch.columns.insert(0, (String::from("epoch"), Tone::Series(epoch).on(epoch)));
    }
    sketch
}

fn fields(state: &Value, notation: Notation) -> Sketch {
    match state {
        Value::Null => Sketch::new(),
        Value::Variant(_, inner) => fields(inner, notation),
        // The state of a program is a JSON object.
        Value::Map(pairs) => pairs.iter().fold(Sketch::new(), |sketch, (name, value)| {
            field(sketch, &name.to_string(), value, 1, notation)
        }),
        _ => field(Sketch::new(), "state", state, 0, notation),
    }
}

/// Whether an object is a struct around a list. JSON does not tell structs from maps, but the values of a map are alike.
fn wraps_list(pairs: &[(Value, Value)]) -> bool {
    let has_list = |(_, value): &(Value, Value)| match value {
        Value::Map(inner) => wraps_list(inner),
        _ => matches!(value, Value::List(_)),
    };
    pairs.len() <= ITEMS && pairs.iter().any(has_list) && !pairs.iter().all(has_list)
}

fn field(sketch: Sketch, name: &str, value: &Value, depth: usize, notation: Notation) -> Sketch {
    match value {
        // The table shows id and role anyway, and settings never change.
        _ if matches!(name, "id" | "role" | "config" | "parameters") => sketch,
        Value::Struct(_, fields) if depth == 0 || depth < DEPTH && !is_ballot(value) => {
            fields.iter().fold(sketch, |sketch, (key, value)| {
                let name = if depth == 0 { String::from(*key) } else { format!("{name}.{key}") };
                field(sketch, &name, value, depth + 1, notation)
            })
        }
        Value::Map(pairs) if wraps_list(pairs) => {
            pairs.iter().fold(sketch, |sketch, (key, value)| {
                field(sketch, &format!("{name}.{key}"), value, depth + 1, notation)
            })
        }
        // An empty list does not say whether it will be a strip or a column.
        Value::List(items) if items.is_empty() => sketch,
        Value::List(items) if sketch.strips.len() < STRIPS && is_log(name, items) => {
            strip(sketch, name, items, notation)
        }
        Value::List(items) if matches!(items.last(), Some(Value::Map(_))) => {
            strip(sketch, name, items, notation)
        }
        Value::Null => sketch.column(name, Tone::Faint.on(notation.write(value))),
        _ => sketch.column(name, notation.write(value)),
    }
}

/// Whether a list is drawn with the positions of its items. A few plain items may be a set or a tuple, which has none.
fn is_log(name: &str, items: &[Value]) -> bool {
    let is_record = |item: &Value| {
        matches!(item, Value::List(_) | Value::Map(_) | Value::Struct(..)) && !is_ballot(item)
    };
    let is_long = items.len() > ITEMS && !items.iter().all(is_node);
    name.contains("log") || is_long || items.iter().any(is_record)
}

fn is_node(value: &Value) -> bool {
    value.to_string().parse::<orrery_sim::NodeId>().is_ok() && !matches!(value, Value::Int(_))
}

/// Each item is a box, coloured by its first number. In a log, that is usually the term.
fn strip(sketch: Sketch, name: &str, items: &[Value], notation: Notation) -> Sketch {
    let left_out = items.first().and_then(|first| {
        let count = first.to_string().split(' ').next()?.parse().ok()?;
        (*first == Value::ellipsis(count)).then_some(count as u64)
    });
    let items = &items[usize::from(left_out.is_some())..];
    let first = left_out.unwrap_or(0).saturating_add(1);
    sketch.strip(name, first..first.saturating_add(items.len() as u64), |number| {
        let item = &items[(number - first) as usize];
        let tone =
            Tone::Series(first_number(item).map_or(0, |number| number.unsigned_abs() as u64));
        // A box has no room for the names of fields.
        let values: Vec<&Value> = match item {
            Value::List(items) => items.iter().collect(),
            Value::Map(pairs) => pairs.iter().map(|(_, value)| value).collect(),
            Value::Struct(_, fields) if !is_ballot(item) => {
                fields.iter().map(|(_, it)| it).collect()
            }
            _ => vec![item],
        };
        let text = Cell::list(values.into_iter().map(|value| notation.write(value))).text;
        Some(Slot::new(text, tone, Stage::Accepted))
    })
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
