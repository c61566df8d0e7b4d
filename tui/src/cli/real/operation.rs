//! Operations as people type them, and their results as people read them.

use serde_json::{Map, Value as Json, json};

use crate::cli::CliError;

/// The names of the arguments of a store's operations, in the order in which they are typed.
fn parameters(word: &str, is_program: bool) -> &'static [&'static str] {
    match word {
        "get" | "read" | "delete" => &["key"],
        "put" | "write" | "append" => &["key", "value"],
        "cas" if is_program => &["key", "from", "to"],
        "cas" => &["key", "expected", "new"],
        _ => &[],
    }
}

/// Splits a line as a shell does. A line of JSON is one word.
pub(super) fn words(line: &str) -> Result<Vec<String>, CliError> {
    let line = line.trim_start_matches('\u{feff}').trim();
    if line.starts_with('{') {
        return Ok(vec![line.into()]);
    }
    shlex::split(line).ok_or_else(|| CliError::Input(String::from("a quote is not closed")))
}

/// Reads `put colour blue`, `propose value=7`, or an operation in JSON.
pub(super) fn read(first: &str, rest: &[String], is_program: bool) -> Result<Json, CliError> {
    if first.trim_start().starts_with('{') {
        let read = serde_json::from_str(&[&[first.into()], rest].concat().join(" "));
        return read.map_err(|error| CliError::Input(format!("the operation is no JSON: {error}")));
    }
    let word = first.to_lowercase();
    let names = parameters(&word, is_program);
    let value = |text: &str| serde_json::from_str(text).unwrap_or_else(|_| Json::from(text));
    let mut fields = Map::new();
    if !names.is_empty() && names.len() == rest.len() {
        // The built-in store has only text.
        let values = rest.iter().map(|text| if is_program { value(text) } else { json!(text) });
        fields.extend(names.iter().map(ToString::to_string).zip(values));
    } else {
        for text in rest {
            let Some((name, text)) = text.split_once('=') else { return Err(usage(&word, names)) };
            fields.insert(name.into(), value(text));
        }
        if rest.is_empty() && !names.is_empty() && !is_program {
            return Err(usage(&word, names));
        }
    }
    if is_program {
        fields.insert(String::from("type"), first.into());
        return Ok(fields.into());
    }
    // Operations are the variants of an enum.
    let name = if names.is_empty() { first } else { &word };
    let mut letters = name.chars();
    let variant: String =
        letters.next().into_iter().flat_map(char::to_uppercase).chain(letters).collect();
    Ok(json!({ variant: fields }))
}

fn usage(word: &str, names: &[&str]) -> CliError {
    let form = if names.is_empty() {
        String::from("NAME=VALUE ..")
    } else {
        names.join(" ").to_uppercase()
    };
    CliError::Input(format!("write `{word} {form}`; `help` lists all commands"))
}

/// An output in one line: `Written`, or `Value "blue"`.
pub(super) fn shown(output: &Json) -> String {
    match output {
        Json::String(word) => word.clone(),
        Json::Object(fields) if fields.len() == 1 => fields
            .iter()
            .map(|(word, value)| format!("{word} {value}"))
            .collect::<Vec<_>>()
            .concat(),
        other => other.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn typed(line: &str, is_program: bool) -> Result<Json, String> {
        let words = words(line).map_err(|error| error.to_string())?;
        read(&words[0], &words[1..], is_program).map_err(|error| error.to_string())
    }

    #[test]
    fn operations_are_typed_as_words_or_as_json() {
        assert_eq!(
            typed("PUT 1 'a = b'", false),
            Ok(json!({"Put": {"key": "1", "value": "a = b"}}))
        );
        assert_eq!(typed("AddServer server=n4", false), Ok(json!({"AddServer": {"server": "n4"}})));
        assert_eq!(typed("write 1 x", true), Ok(json!({"type": "write", "key": 1, "value": "x"})));
        assert_eq!(typed("propose value=7", true), Ok(json!({"type": "propose", "value": 7})));
        assert_eq!(typed(r#"{"type": "read"}"#, true), Ok(json!({"type": "read"})));
        assert!(typed("put x", false).unwrap_err().starts_with("write `put KEY VALUE`"));
    }
}
