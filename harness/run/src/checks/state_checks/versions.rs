//! Texts such as `"3.9"`, which may be numbers or versions. As numbers 3.11 is less than 3.9, and as versions it is greater.

use orrery_sim::Value;
use orrery_sim::erased::AnyNode;
use orrery_sim::predicate::Relation;

/// The text in `after` whose order to its counterpart in `before` depends on the reading, if that order matters.
pub(super) fn ambiguous_text<'v>(
    before: &Value,
    after: &'v Value,
    is_elementwise: bool,
) -> Option<&'v str> {
    if let (Value::Text(old), Value::Text(new)) = (before, after) {
        let as_versions = Relation::Ordered(version(old)?.cmp(&version(new)?));
        return (Relation::of(before, after) != Some(as_versions)).then_some(new);
    }
    let mut changes = counterparts(before, after);
    changes.retain(|(old, new)| old != new);
    // Only the first part that differs decides the order of two tuples.
    if !is_elementwise && !matches!(after, Value::Map(_)) {
        changes.truncate(1);
    }
    changes.into_iter().find_map(|(old, new)| ambiguous_text(old, new, false))
}

/// Whether `node` has a float where its [`Value`] has `text`. A `Value` shows both alike, but JSON quotes only a text.
/// A node that has both counts as having the text, which leaves the verdict unknown.
pub(super) fn is_float(text: &str, node: &AnyNode) -> bool {
    serde_json::to_string(node).is_ok_and(|json| !json.contains(&format!("\"{text}\"")))
}

/// The major and the minor number. `1.05` is no version, because of its leading zero.
fn version(text: &str) -> Option<(u64, u64)> {
    let (major, minor) = text.split_once('.')?;
    if minor.starts_with('0') && minor != "0" {
        return None;
    }
    Some((major.parse().ok()?, minor.parse().ok()?))
}

/// The parts that two values have at the same position, field or key.
fn counterparts<'b, 'a>(before: &'b Value, after: &'a Value) -> Vec<(&'b Value, &'a Value)> {
    match (before, after) {
        (Value::List(old), Value::List(new)) => old.iter().zip(new).collect(),
        (Value::Struct(_, old), Value::Struct(_, new)) => {
            old.iter().zip(new).map(|((_, old), (_, new))| (old, new)).collect()
        }
        (Value::Map(old), Value::Map(new)) => {
            let mut pairs = vec![];
            for (key, value) in new {
                let counterpart = old.iter().find(|(old_key, _)| old_key == key);
                pairs.extend(counterpart.map(|(_, old_value)| (old_value, value)));
            }
            pairs
        }
        _ => vec![],
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_ambiguous<T: serde::Serialize>(before: &T, after: &T, is_elementwise: bool) -> bool {
        ambiguous_text(&Value::of(before), &Value::of(after), is_elementwise).is_some()
    }

    #[test]
    fn a_text_is_ambiguous_if_its_two_readings_disagree() {
        for (one, other) in [("3.9", "3.10"), ("3.11", "3.9"), ("2.25", "2.5"), ("1.10", "1.1")] {
            assert!(is_ambiguous(&one, &other, false) && is_ambiguous(&other, &one, false));
        }
        for (one, other) in [("3.10", "3.11"), ("3.10", "4.1"), ("1.05", "1.5"), ("3.0", "3.12")] {
            assert!(!is_ambiguous(&one, &other, false), "{one} {other}");
        }
    }

    #[test]
    fn a_part_counts_if_it_decides_the_order() {
        assert!(is_ambiguous(&(1, "3.11"), &(1, "3.9"), false));
        assert!(!is_ambiguous(&(1, "3.11"), &(2, "3.9"), false));
        assert!(is_ambiguous(&(1, "3.11"), &(2, "3.9"), true));
    }
}
