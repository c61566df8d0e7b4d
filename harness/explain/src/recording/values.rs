//! Finds the first value that differs between two releases, whatever they call their private fields.
//!
//! | recorded | now | differs |
//! |---|---|---|
//! | `Vote { term: 3 }` | `Vote { epoch: 3 }` | no: the field was renamed |
//! | `Vote { term: 3 }` | `Vote { term: 3, is_early: false }` | no: the recording says nothing about the new field |
//! | `Vote { term: 3 }` | `Vote { epoch: 4 }` | yes, at `epoch` |

use orrery_sim::Value;

/// Two values at the same place.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Mismatch {
    /// The path to the values, such as `.log[3].term`.
    pub place: String,
    pub recorded: String,
    pub now: String,
}

impl Mismatch {
    fn of(recorded: &impl ToString, now: &impl ToString) -> Self {
        Self { place: String::new(), recorded: recorded.to_string(), now: now.to_string() }
    }

    /// Puts a further step before the path.
    pub(super) fn within(self, step: &str) -> Self {
        Self { place: format!("{step}{}", self.place), ..self }
    }
}

/// Compares two states.
pub(super) fn in_trees(recorded: &Value, now: &Value) -> Option<Mismatch> {
    match (recorded, now) {
        _ if recorded == now => None,
        // The names of types are private too.
        (Value::Id(_, recorded), Value::Id(_, now)) if recorded == now => None,
        (Value::Struct(_, recorded), Value::Struct(_, now)) => in_fields(recorded, now, in_trees),
        (Value::Variant(name, recorded), Value::Variant(same, now)) if name == same => {
            in_trees(recorded, now)
        }
        (Value::List(recorded), Value::List(now)) if recorded.len() == now.len() => {
            in_items(recorded, now, in_trees)
        }
        (Value::Map(recorded), Value::Map(now)) if recorded.len() == now.len() => {
            recorded.iter().zip(now).find_map(|(recorded, now)| {
                let mismatch =
                    in_trees(&recorded.0, &now.0).or_else(|| in_trees(&recorded.1, &now.1))?;
                Some(mismatch.within(&format!("[{}]", now.0)))
            })
        }
        _ => Some(Mismatch::of(recorded, now)),
    }
}

/// Compares two messages or records, which a recording holds as text.
pub(super) fn in_texts(recorded: &str, now: &str) -> Option<Mismatch> {
    if recorded == now {
        return None;
    }
    let in_parts = |recorded: &&str, now: &&str| in_texts(recorded, now);
    if let Some((recorded, now)) = Bracketed::of(recorded).zip(Bracketed::of(now))
        && recorded.head == now.head
    {
        if let Some((recorded, now)) = recorded.fields().zip(now.fields()) {
            return in_fields(&recorded, &now, in_parts);
        }
        if recorded.parts.len() == now.parts.len() {
            return in_items(&recorded.parts, &now.parts, in_parts);
        }
    }
    Some(Mismatch::of(&recorded, &now))
}

fn in_items<T>(
    recorded: &[T],
    now: &[T],
    compare: impl Fn(&T, &T) -> Option<Mismatch>,
) -> Option<Mismatch> {
    let mut pairs = recorded.iter().zip(now).enumerate();
    pairs.find_map(|(index, (recorded, now))| {
        Some(compare(recorded, now)?.within(&format!("[{index}]")))
    })
}

/// Compares the fields of the same name. If both structs have equally many other fields, these count as renamed.
fn in_fields<T>(
    recorded: &[(&str, T)],
    now: &[(&str, T)],
    compare: impl Fn(&T, &T) -> Option<Mismatch>,
) -> Option<Mismatch> {
    let has = |fields: &[(&str, T)], name: &str| fields.iter().any(|field| field.0 == name);
    let removed: Vec<_> = recorded.iter().filter(|field| !has(now, field.0)).collect();
    let added = now.iter().filter(|field| !has(recorded, field.0)).count();
    let mut renamed = if removed.len() == added { removed } else { vec![] }.into_iter();
    now.iter().find_map(|(name, value)| {
        let namesake = recorded.iter().find(|field| field.0 == *name);
        let (_, recorded_value) = namesake.or_else(|| renamed.next())?;
        Some(compare(recorded_value, value)?.within(&format!(".{name}")))
    })
}

/// A text that ends with one pair of brackets, such as `Vote { term: 3, log: [1, 2] }` or `[1, 2]`.
struct Bracketed<'a> {
    /// The text up to the opening bracket, and that bracket.
    head: &'a str,
    /// The texts between the commas within the brackets.
    parts: Vec<&'a str>,
}

impl<'a> Bracketed<'a> {
    fn of(text: &'a str) -> Option<Self> {
        let (head, inner) = text.split_at(text.find(['{', '[', '('])? + 1);
        let mut parts = vec![];
        let mut part_start = 0;
        let mut depth = 0;
        for (position, letter) in inner.char_indices() {
            match letter {
                '{' | '[' | '(' => depth += 1,
                '}' | ']' | ')' if depth > 0 => depth -= 1,
                ',' if depth == 0 => {
                    parts.push(inner[part_start..position].trim());
                    part_start = position + 1;
                }
                '}' | ']' | ')' => {
                    parts.push(inner[part_start..position].trim());
                    parts.retain(|part| !part.is_empty());
                    return (position + 1 == inner.len()).then_some(Self { head, parts });
                }
                _ => {}
            }
        }
        None
    }

    /// The names and values, if it is a struct. A map such as `{k1: 3}` has no name before its brace, and its keys are values.
    fn fields(&self) -> Option<Vec<(&'a str, &'a str)>> {
        if !self.head.ends_with(" {") {
            return None;
        }
        self.parts.iter().map(|part| part.split_once(": ")).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn told(mismatch: Option<Mismatch>) -> Option<String> {
        mismatch.map(|it| format!("{} {} {}", it.place, it.recorded, it.now))
    }

    #[test]
    fn the_names_of_fields_in_a_text_do_not_count() {
        let recorded = "Append { term: 3, entries: [Entry { term: 1, op: Put(x) }] }";
        for now in [
            "Append { epoch: 3, entries: [Entry { epoch: 1, op: Put(x) }] }",
            "Append { entries: [Entry { term: 1, op: Put(x) }], term: 3 }",
            "Append { term: 3, entries: [Entry { term: 1, op: Put(x), is_new: true }] }",
            "Append { entries: [Entry { term: 1, op: Put(x) }] }",
        ] {
            assert_eq!(in_texts(recorded, now), None, "{now}");
        }
    }

    #[test]
    fn another_value_in_a_text_is_found_with_its_place() {
        for (recorded, now, expected) in [
            ("Vote { term: 3 }", "Vote { epoch: 4 }", ".epoch 3 4"),
            ("A { log: [E { t: 1 }] }", "A { log: [E { t: 2 }] }", ".log[0].t 1 2"),
            ("A { log: [1] }", "A { log: [1, 2] }", ".log [1] [1, 2]"),
            ("A { map: {k1: 3} }", "A { map: {k2: 3} }", ".map[0] k1: 3 k2: 3"),
            ("Yes { term: 3 }", "No { term: 3 }", " Yes { term: 3 } No { term: 3 }"),
        ] {
            assert_eq!(told(in_texts(recorded, now)).as_deref(), Some(expected));
        }
    }

    #[test]
    fn the_names_of_types_and_fields_in_a_state_do_not_count() {
        let state = |name, field, term| {
            let entry = Value::Struct(name, vec![(field, Value::Id(name, term))]);
            Value::Struct(name, vec![("log", Value::List(vec![entry]))])
        };
        let recorded = state("Old", "term", 3);
        assert_eq!(in_trees(&recorded, &state("New", "epoch", 3)), None);
        let mismatch = in_trees(&recorded, &state("New", "epoch", 4)).unwrap();
        assert_eq!(mismatch.place, ".log[0].epoch");
    }
}
