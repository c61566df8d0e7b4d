//! The state of a machine, as far as patterns find it in the printed lines.

use std::collections::BTreeMap;
use std::sync::Arc;

use orrery_maelstrom::numbers;
use regex_lite::Regex;
use serde_json::Value as Json;

use crate::body::intern;

/// Every machine has these fields.
const TAKEN: [&str; 5] = ["epoch", "last_line", "role", "up", "id"];

/// The fields that a machine has printed since its start.
pub(super) type Values = BTreeMap<&'static str, Arc<Json>>;

/// Reads the parameter `fields`.
pub(super) fn patterns(
    written: &BTreeMap<String, String>,
) -> Result<Vec<(&'static str, Regex)>, String> {
    let mut patterns = vec![];
    for (name, pattern) in written {
        if TAKEN.contains(&name.as_str()) {
            return Err(format!("every machine has the field `{name}` already: rename yours"));
        }
        if name.is_empty() || !name.chars().all(|it| it.is_ascii_alphanumeric() || it == '_') {
            return Err(format!("`{name}` cannot name a field: write letters, digits and `_`"));
        }
        let pattern = Regex::new(pattern).map_err(|error| {
            format!("the pattern of the field `{name}` is no regular expression: {error}")
        })?;
        // The whole match counts too.
        if !matches!(pattern.static_captures_len(), Some(2 | 3)) {
            return Err(format!(
                r"the pattern of the field `{name}` must capture a value, or a key and a value: write `commit (\d+)` or `applied (\d+) (.*)`, and `(?:..)` for other parentheses"
            ));
        }
        patterns.push((intern(name), pattern));
    }
    Ok(patterns)
}

#[derive(Clone, Default)]
pub(super) struct Fields {
    pub values: Values,
    /// The states that lines of the last event have left, in order.
    pub passed: Vec<Values>,
}

impl Fields {
    pub(super) fn take_line(&mut self, line: &str, patterns: &[(&'static str, Regex)]) {
        let mut changes = vec![];
        for (name, pattern) in patterns {
            let Some(captures) = pattern.captures(line) else { continue };
            let mut parts: Vec<&str> =
                captures.iter().skip(1).flatten().map(|it| it.as_str()).collect();
            let Some(text) = parts.pop() else { continue };
            changes.push((*name, parts.pop(), value_of(text)));
        }
        // A line that only adds something hides nothing.
        if changes.iter().any(|(name, key, new)| self.get(name, *key).is_some_and(|old| old != new))
        {
            self.passed.push(self.values.clone());
        }
        for (name, key, value) in changes {
            let field = Arc::make_mut(self.values.entry(name).or_default());
            match key {
                Some(key) => field[key] = value,
                None => *field = value,
            }
        }
    }

    fn get(&self, name: &str, key: Option<&str>) -> Option<&Json> {
        let field = &**self.values.get(name)?;
        key.map_or(Some(field), |key| field.get(key))
    }
}

/// The text as JSON if it is that, and else as a string.
fn value_of(text: &str) -> Json {
    // JSON allows no leading zeros.
    if let Ok(number) = text.parse::<i64>() {
        return number.into();
    }
    // A hash such as `12e3` is no number.
    if text.contains(['e', 'E']) && text.chars().all(|digit| digit.is_ascii_hexdigit()) {
        return text.into();
    }
    numbers::parse(text).unwrap_or_else(|_| text.into())
}
