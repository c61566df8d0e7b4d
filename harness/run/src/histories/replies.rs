//! Reads requests and replies as the functions and values of a history. Checks, pictures and exported files all use this.

use orrery_check::record;
use orrery_sim::Value;

/// The function, key and argument of an operation.
pub(crate) fn asked(operation: &Value) -> (String, Option<record::Value>, record::Value) {
    let function = lower(operation.kind().unwrap_or("operation"));
    let inner = if let Value::Variant(_, inner) = operation { inner } else { operation };
    let Value::Struct(_, fields) = inner else { return (function, None, plain(inner)) };
    let key = field(inner, "key");
    if key.is_some()
        && let Some(value) = argument_of_store(&function, inner)
    {
        return (function, key, value);
    }
    let rest: Vec<_> = fields.iter().filter(|(name, _)| *name != "key").collect();
    let value = match *rest {
        [] => record::Value::Nil,
        [(_, value)] => plain(value),
        [("expected", expected), ("new", new)] => {
            record::Value::List(vec![plain(expected), plain(new)])
        }
        _ => record::Value::Map(rest.into_iter().map(|(name, value)| named(name, value)).collect()),
    };
    (function, key, value)
}

/// What a write of a key-value store writes, whatever other fields it has.
fn argument_of_store(function: &str, request: &Value) -> Option<record::Value> {
    match function {
        "put" | "append" => field(request, "value"),
        "cas" if field(request, "expected").is_some() || field_count(request) == 2 => {
            let expected = field(request, "expected").unwrap_or(record::Value::Nil);
            Some(record::Value::List(vec![expected, field(request, "new")?]))
        }
        _ => None,
    }
}

/// The value that an output contains. A reply such as `get_ok` may have further fields, which no model reads.
pub(crate) fn answer(output: &Value) -> record::Value {
    let Value::Variant(kind, content) = output else { return plain(output) };
    if lacks_value(output) {
        return record::Value::Nil;
    }
    // The models read these two fields themselves.
    let has_outcome = ["swapped", "deleted"].iter().any(|name| field(content, name).is_some());
    if (*kind == "ok" || kind.to_ascii_lowercase().ends_with("_ok"))
        && !has_outcome
        && let Some(value) = field(content, "value")
    {
        return value;
    }
    plain(content)
}

/// Whether a reply to `get` has fields, but no `value`. That counts as null, because many encoders leave out such a field.
pub(crate) fn lacks_value(output: &Value) -> bool {
    let Value::Variant("get_ok", content) = output else { return false };
    field_count(content) > 0 && field(content, "value").is_none()
}

fn field(content: &Value, wanted: &str) -> Option<record::Value> {
    let Value::Struct(_, fields) = content else { return None };
    fields.iter().find(|(name, _)| *name == wanted).map(|(_, value)| plain(value))
}

fn field_count(content: &Value) -> usize {
    if let Value::Struct(_, fields) = content { fields.len() } else { 0 }
}

fn named(name: &str, value: &Value) -> (record::Value, record::Value) {
    (record::Value::Text(name.to_string()), plain(value))
}

/// A value without the names of its types.
fn plain(value: &Value) -> record::Value {
    match value {
        Value::Null => record::Value::Nil,
        Value::Bool(value) => record::Value::Bool(*value),
        Value::Int(number) | Value::Id(_, number) => i64::try_from(*number)
            .map_or_else(|_| record::Value::Number(number.to_string()), record::Value::Int),
        Value::Text(text) => record::Value::Text(text.clone()),
        Value::List(list) => record::Value::List(list.iter().map(plain).collect()),
        Value::Map(entries) => {
            let entry = |(key, value): &(Value, Value)| (plain(key), plain(value));
            record::Value::Map(entries.iter().map(entry).collect())
        }
        Value::Struct(_, fields) => {
            record::Value::Map(fields.iter().map(|(name, value)| named(name, value)).collect())
        }
        Value::Variant(name, inner) if **inner == Value::Null => {
            record::Value::Text((*name).to_string())
        }
        Value::Variant(name, inner) => record::Value::Map(vec![named(name, inner)]),
    }
}

/// The name as files write it: `MultiGet` becomes `multi-get`.
fn lower(name: &str) -> String {
    let mut lower = String::with_capacity(name.len() + 2);
    for (index, sign) in name.char_indices() {
        if sign.is_ascii_uppercase() && name[..index].ends_with(|it: char| !it.is_ascii_uppercase())
        {
            lower.push('-');
        }
        lower.push(sign.to_ascii_lowercase());
    }
    lower
}
