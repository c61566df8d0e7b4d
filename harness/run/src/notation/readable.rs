//! Gives operations and times in a protocol's data the form that they have everywhere else.
//!
//! Workloads write values such as `c1.9`, which digests and recordings depend on. Quotes tell them from the operation `c1.9`.

use orrery_sim::{Labelled, Protocol, SimTime, Value};

/// The value with `c1.3` for an operation, `0.150000s` for a time, and quotes around a text that looks like an operation.
pub(crate) fn readable(mut value: Value) -> Value {
    visit(&mut value, &mut |part| {
        let text = match part {
            Value::Struct("OperationId", fields) if fields.len() == 2 => {
                format!("{}.{}", fields[0].1, fields[1].1)
            }
            Value::Id("SimTime" | "LocalTime" | "WallTime", nanos) => {
                let sign = if *nanos < 0 { "-" } else { "" };
                format!("{sign}{}", SimTime::from_nanos(nanos.unsigned_abs() as u64))
            }
            Value::Text(text) if begins_like_operation(text) => format!("\"{text}\""),
            _ => return,
        };
        *part = Value::Text(text);
    });
    value
}

/// The label of `data`, with quotes around those of its texts that look like operations.
pub(super) fn with_quoted_values<P: Protocol>(mut label: String, data: Labelled<'_, P>) -> String {
    if !label.match_indices('c').any(|(start, _)| begins_like_operation(&label[start..])) {
        return label;
    }
    let mut texts = vec![];
    let mut operations = vec![];
    visit(&mut data.value(), &mut |part| match part {
        Value::Text(text) if begins_like_operation(text) => texts.push(text.clone()),
        Value::Struct("OperationId", _) => operations.push(readable(part.clone()).into_text()),
        _ => {}
    });
    for text in texts {
        label = quote(&label, &text, operations.contains(&text));
    }
    label
}

fn quote(label: &str, text: &str, is_ambiguous: bool) -> String {
    let continues = |letter: char| letter.is_alphanumeric() || letter == '"';
    let mut quoted = String::from(label);
    for (start, _) in label.rmatch_indices(text) {
        let end = start + text.len();
        let before = &label[..start];
        // An operation can write its own name: `Put x="c1.2" of c1.2`.
        let is_operation = is_ambiguous && !before.ends_with('=');
        if !is_operation && !before.ends_with(continues) && !label[end..].starts_with(continues) {
            quoted.insert(end, '"');
            quoted.insert(start, '"');
        }
    }
    quoted
}

fn begins_like_operation(text: &str) -> bool {
    let parts = text.strip_prefix('c').and_then(|rest| rest.split_once('.'));
    parts.is_some_and(|(client, rest)| {
        client.parse::<u32>().is_ok() && rest.starts_with(|letter: char| letter.is_ascii_digit())
    })
}

/// Calls `change` on the value, and then on its parts.
fn visit(value: &mut Value, change: &mut dyn FnMut(&mut Value)) {
    change(value);
    let parts: Vec<&mut Value> = match value {
        Value::List(items) => items.iter_mut().collect(),
        Value::Map(entries) => entries.iter_mut().flat_map(|(key, value)| [key, value]).collect(),
        Value::Struct(_, fields) => fields.iter_mut().map(|(_, value)| value).collect(),
        Value::Variant(_, content) => vec![content],
        Value::Null | Value::Bool(_) | Value::Int(_) | Value::Text(_) | Value::Id(..) => vec![],
    };
    for part in parts {
        visit(part, change);
    }
}
