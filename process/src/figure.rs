//! Labels for the JSON of programs, and the sketch of the services.

use orrery_maelstrom::Services;
use orrery_sim::{Labelled, Sketch, Value};
use serde_json::{Map, Value as Json};

use crate::body::Body;
use crate::member::{Lines, Message};

/// The most items that are shown of an array, an object or a service's table.
const ITEMS: usize = 6;
/// The deepest arrays and objects whose content is shown.
const DEPTH: usize = 2;
/// The most characters that are shown of a string.
const LETTERS: usize = 40;

/// The type of a body and its fields: `vote term=3 granted=true`.
pub(crate) fn label(data: Labelled<'_, Lines>) -> Option<String> {
    Some(match data {
        Labelled::Message(Message::Peer(data))
        | Labelled::Note(data)
        | Labelled::Operation(data) => body(data),
        Labelled::Message(Message::Service(name, data)) => format!("{} ({name})", body(data)),
        Labelled::Message(Message::Forwarded(client, data)) => {
            format!("{} (of {client})", body(data))
        }
        Labelled::Output(reply) => body(&reply.0),
        Labelled::Record(record) => match record.parse() {
            Json::Object(object) if !object.is_empty() => fields(&object, 0),
            other => brief(&other, 0),
        },
        Labelled::Timer(_) => return None,
    })
}

fn body(body: &Body) -> String {
    let rest = body.without(&["type", "msg_id", "in_reply_to"]);
    if rest.is_empty() {
        text(body.kind)
    } else {
        format!("{} {}", text(body.kind), fields(&rest, 0))
    }
}

/// Plain fields come first, so that a long array does not push a term off the screen.
fn fields(fields: &Map<String, Json>, depth: usize) -> String {
    let (nested, plain): (Vec<_>, Vec<_>) =
        fields.iter().partition(|(_, value)| value.is_array() || value.is_object());
    let all = plain.into_iter().chain(nested);
    first(all.map(|(key, value)| format!("{}={}", text(key), brief(value, depth))))
}

fn brief(json: &Json, depth: usize) -> String {
    match json {
        Json::Array(_) | Json::Object(_) if DEPTH <= depth => String::from(".."),
        Json::Array(items) => {
            format!("[{}]", first(items.iter().map(|item| brief(item, depth + 1))))
        }
        Json::Object(object) => format!("({})", fields(object, depth + 1)),
        Json::String(string) if !string.is_empty() => text(string),
        _ => json.to_string(),
    }
}

/// The start of a program's text, without characters that a terminal would obey.
pub(crate) fn text(text: &str) -> String {
    let mut letters = text.chars().map(|letter| if letter.is_control() { ' ' } else { letter });
    let start: String = letters.by_ref().take(LETTERS).collect();
    if letters.next().is_some() { start + ".." } else { start }
}

fn first(mut words: impl Iterator<Item = String>) -> String {
    let start = words.by_ref().take(ITEMS).collect::<Vec<_>>().join(" ");
    if words.next().is_some() { start + " .." } else { start }
}

/// One column for each service that holds something.
pub(crate) fn services(services: &Services) -> Sketch {
    let state = Value::brief(services, ITEMS);
    let paths: [&[&str]; 4] =
        [&["lin_kv"], &["seq_kv", "newest"], &["lww_kv", "merged"], &["lin_tso"]];
    Services::NAMES.into_iter().zip(paths).fold(Sketch::new(), |sketch, (name, path)| {
        match path.iter().try_fold(&state, |value, field| value.field(field)) {
            Some(Value::Map(pairs)) if !pairs.is_empty() => sketch
                .column(name, first(pairs.iter().map(|(key, value)| format!("{key}={value}")))),
            Some(Value::Int(count @ 1..)) => sketch.column(name, count),
            _ => sketch,
        }
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_label_has_the_type_and_then_the_plain_fields() {
        let json =
            json!({"log": [{"term": 1, "op": [2]}], "msg_id": 7, "type": "append", "to": "a\nb"});
        assert_eq!(body(&Body::of(json)), "append to=a b log=[(term=1 op=..)]");
        assert_eq!(body(&Body::of(json!({"type": "ok", "in_reply_to": 7}))), "ok");
        assert_eq!(brief(&json!([1, 2, 3, 4, 5, 6, 7]), 0), "[1 2 3 4 5 6 ..]");
    }

    #[test]
    fn only_services_in_use_have_a_column() {
        let mut all = Services::default();
        assert_eq!(services(&all), Sketch::new());
        for name in ["lin-kv", "seq-kv"] {
            all.handle(name, 1, &json!({"type": "write", "key": 1, "value": 2}), &mut |_| 0);
        }
        assert_eq!(services(&all), Sketch::new().column("lin-kv", "1=2").column("seq-kv", "1=2"));
    }
}
