//! Writes values as in scenario files. Reading the result gives the same value.

mod actions;
pub(crate) mod case;
pub(crate) mod swarm;

use std::fmt::Display;

use serde_json::Value as Json;

use orrery_sim::plan::Trigger;
use orrery_sim::{Burst, Duration, DurationRange, Law, Millionths, Probability, SimTime};

use crate::document::tree::{Tree, Value};
use crate::format::keys::declare::Keys;
use crate::format::keys::{self, LAW};

pub(crate) use actions::{action, target};

/// A TOML string.
pub(crate) fn quoted(text: &str) -> String {
    let mut quoted = String::from("\"");
    for c in text.chars() {
        match c {
            '"' => quoted += "\\\"",
            '\\' => quoted += "\\\\",
            '\n' => quoted += "\\n",
            '\t' => quoted += "\\t",
            c if c.is_control() => {
                let code = format!("\\u{:04X}", u32::from(c));
                quoted += &code;
            }
            c => quoted.push(c),
        }
    }
    quoted + "\""
}

/// A key of a table, with quotes if it needs them.
fn key(key: &str) -> String {
    let is_bare = !key.is_empty()
        && key.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'-'));
    if is_bare { key.into() } else { quoted(key) }
}

/// `{ key = value, .. }`.
fn table(entries: &[(&str, String)]) -> String {
    if entries.is_empty() {
        return String::from("{}");
    }
    let entries: Vec<String> =
        entries.iter().map(|(name, value)| format!("{} = {value}", key(name))).collect();
    format!("{{ {} }}", entries.join(", "))
}

impl Keys {
    /// `key = value`, for one of these keys.
    fn line(&self, key: &str, value: impl Display) -> String {
        debug_assert!(self.names.contains(&key), "`{key}` is not declared");
        format!("{key} = {value}")
    }

    /// A table with some of these keys.
    fn write(&self, entries: &[(&str, String)]) -> String {
        debug_assert!(entries.iter().all(|(key, _)| self.names.contains(key)), "{entries:?}");
        table(entries)
    }
}

/// `[value, ..]`.
pub(crate) fn list(values: impl IntoIterator<Item = String>) -> String {
    let values: Vec<String> = values.into_iter().collect();
    format!("[{}]", values.join(", "))
}

pub(crate) fn duration(duration: Duration) -> String {
    quoted(&duration.to_string())
}

/// A time of the run.
pub(crate) fn time(time: SimTime) -> String {
    duration(time.since(SimTime::ZERO))
}

/// A duration that may be negative, in nanoseconds.
pub(crate) fn signed_duration(nanos: i64) -> String {
    let sign = if nanos < 0 { "-" } else { "" };
    quoted(&format!("{sign}{}", Duration::from_nanos(nanos.unsigned_abs())))
}

/// A range, or a single duration if both ends are equal.
pub(crate) fn span(range: DurationRange) -> String {
    if range.min == range.max {
        return duration(range.min);
    }
    quoted(&format!("{range:?}"))
}

pub(crate) fn probability(probability: Probability) -> String {
    quoted(&probability.exact_text())
}

/// How much faster than true time a clock runs, in the largest unit that gives a whole number.
pub(crate) fn drift(ppb: i64) -> String {
    quoted(&match ppb {
        ppb if ppb % 10_000_000 == 0 => format!("{}%", ppb / 10_000_000),
        ppb if ppb % 1_000 == 0 => format!("{}ppm", ppb / 1_000),
        ppb => format!("{ppb}ppb"),
    })
}

fn millionths(number: Millionths) -> String {
    quoted(&number.to_string())
}

/// The key and the value of a trigger.
pub(crate) fn trigger(trigger: &Trigger) -> (&'static str, String) {
    match trigger {
        Trigger::At(at) => ("at", time(*at)),
        Trigger::After { item, delay } if delay.as_nanos() == 0 => ("after", quoted(item)),
        Trigger::After { item, delay } => ("after", quoted(&format!("{item} + {delay}"))),
        Trigger::When(predicate) => ("when", quoted(&predicate.to_string())),
        Trigger::Behind(event) => ("behind", event.to_string()),
    }
}

pub(crate) fn law(law: &Law) -> String {
    match law {
        Law::Constant(constant) => duration(*constant),
        Law::Uniform(range) => LAW.write(&[("uniform", quoted(&format!("{range:?}")))]),
        Law::Exponential(mean) => LAW.write(&[("exponential", duration(*mean))]),
        Law::Normal { mean, sd } => {
            let inner = keys::NORMAL.write(&[("mean", duration(*mean)), ("sd", duration(*sd))]);
            LAW.write(&[("normal", inner)])
        }
        Law::LogNormal { median, sigma } => {
            let inner = keys::LOG_NORMAL
                .write(&[("median", duration(*median)), ("sigma", millionths(*sigma))]);
            LAW.write(&[("log-normal", inner)])
        }
        Law::Pareto { scale, shape } => {
            let inner =
                keys::PARETO.write(&[("scale", duration(*scale)), ("shape", millionths(*shape))]);
            LAW.write(&[("pareto", inner)])
        }
        Law::Empirical(measured) => {
            LAW.write(&[("empirical", list(measured.iter().copied().map(duration)))])
        }
        Law::Shifted { by, law } => {
            let inner = keys::SHIFTED.write(&[("by", duration(*by)), ("law", self::law(law))]);
            LAW.write(&[("shifted", inner)])
        }
    }
}

pub(crate) fn burst(burst: Burst) -> String {
    keys::BURST.write(&[
        ("begin", probability(burst.begin)),
        ("end", probability(burst.end)),
        ("loss", probability(burst.loss)),
    ])
}

/// A JSON value as TOML, which has no null. In a table and at the end of a list, as in `["r", "x", null]`, a null is omitted.
/// Elsewhere it becomes an empty table, which does not read back as null.
pub(crate) fn json(tree: &Json) -> String {
    match tree {
        Json::Null => String::from("{}"),
        Json::Bool(flag) => flag.to_string(),
        Json::Number(number) => number.to_string(),
        Json::String(text) => quoted(text),
        Json::Array(items) => {
            list(items.strip_suffix(&[Json::Null]).unwrap_or(items).iter().map(json))
        }
        Json::Object(fields) => {
            let fields = fields.iter().filter(|(_, value)| !value.is_null());
            let fields: Vec<(&str, String)> =
                fields.map(|(name, value)| (name.as_str(), json(value))).collect();
            table(&fields)
        }
    }
}

/// A whole document, with a line for each of its keys. Decimal numbers keep their digits, which JSON would not.
pub(crate) fn document(tree: &Tree) -> String {
    let entries = tree.as_table().iter().flat_map(|table| &table.0).collect::<Vec<_>>();
    entries.iter().map(|entry| key(&entry.key) + " = " + &value(&entry.value) + "\n").collect()
}

fn value(tree: &Tree) -> String {
    match &tree.value {
        Value::Text(text) => quoted(&text.text),
        Value::Integer(number) => number.to_string(),
        Value::Decimal(digits) => digits.clone(),
        Value::Boolean(flag) => flag.to_string(),
        Value::List(items) => list(items.iter().map(value)),
        Value::Table(entries) => {
            let entries = entries.0.iter().map(|entry| (entry.key.as_str(), value(&entry.value)));
            table(&entries.collect::<Vec<_>>())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn strings_are_escaped() {
        assert_eq!(quoted("a \"b\" \\ \n\t\u{1}ü"), r#""a \"b\" \\ \n\t\u0001ü""#);
        assert_eq!(
            (key("a-b_1"), key("a b"), key("")),
            ("a-b_1".into(), "\"a b\"".into(), "\"\"".into())
        );
    }

    #[test]
    fn a_read_without_a_result_has_two_parts() {
        assert_eq!(json(&serde_json::json!(["r", "x", null])), r#"["r", "x"]"#);
    }

    #[test]
    fn drifts_have_the_largest_unit_that_needs_no_point() {
        for (ppb, text) in
            [(0, "0%"), (-1_000_000_000, "-100%"), (200_000, "200ppm"), (-5, "-5ppb")]
        {
            assert_eq!(drift(ppb), format!("\"{text}\""));
        }
        assert_eq!(millionths(Millionths(1_500_000)), "\"1.5\"");
        assert_eq!(millionths(Millionths(20_000_000)), "\"20\"");
    }
}
