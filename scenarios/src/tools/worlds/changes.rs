//! A change gives a world five nodes, or another value of one parameter. The values follow from the parameter's type, so a new
//! parameter is hunted without being listed. A change must be safe, but it may prevent progress.

use serde_json::{Value as Json, json};

use orrery_run::spec::Case;
use orrery_sim::Duration;

use super::{Alternatives, NODES, of_protocol, set};
use crate::cases::overrides::Override;
use crate::format::read::parameter_variants;

/// The names that can change, each with its values. Without values, they follow from the value in the scenario.
#[derive(Default)]
pub(super) struct Changes(Vec<(String, Vec<Json>)>);

impl Changes {
    /// Leaves out what is fixed, and the parameters that have `declared` values.
    pub(super) fn new(protocol: &str, schema: &Json, declared: &[Alternatives]) -> Self {
        let is_declared = |name| declared.iter().flatten().flatten().any(|it| it.key == key(name));
        let parameters = schema["properties"].as_object().into_iter().flatten();
        let mut all: Vec<_> = parameters
            .filter(|(name, _)| !is_declared(name))
            .map(|(name, parameter)| (name.clone(), parameter_variants(parameter, schema)))
            .chain([(NODES.into(), vec![json!(5)])])
            .collect();
        for world in of_protocol(protocol) {
            let listed = || world.fixed.values().flatten().chain(world.seldom.keys());
            all.retain(|(name, _)| listed().all(|other| other != name));
            all.extend(world.seldom);
        }
        Self(all)
    }

    /// For each name, the overrides that change it in `case`.
    pub(super) fn of(&self, case: &Case) -> Vec<Vec<Override>> {
        let of_name = |(name, listed): &(String, Vec<Json>)| -> Vec<Override> {
            let own = if name == NODES { &json!(case.nodes) } else { &case.parameters[name] };
            let values = if listed.is_empty() { &others(own) } else { listed };
            values.iter().filter(|it| *it != own).map(|value| set(&key(name), value)).collect()
        };
        self.0.iter().map(of_name).filter(|values| !values.is_empty()).collect()
    }
}

fn key(name: &str) -> String {
    if name == NODES { name.into() } else { format!("parameters.{name}") }
}

/// Other values for a switch, a count, a probability, a duration or a range of durations.
fn others(value: &Json) -> Vec<Json> {
    match value {
        Json::Bool(is_on) => vec![json!(!is_on)],
        Json::Number(_) => vec![json!(1), json!(2), json!(3)],
        Json::String(text) if text.ends_with('%') => vec![json!("5%"), json!("40%")],
        Json::String(text) if text.parse() == Ok(Duration::ZERO) => vec![json!("2ms")],
        Json::String(text) => {
            [(1, 4), (2, 1)].into_iter().filter_map(|by| scaled(text, by)).collect()
        }
        _ => vec![],
    }
}

fn scaled(durations: &str, (numerator, denominator): (u64, u64)) -> Option<Json> {
    let scale = |text: &str| {
        Some(text.parse::<Duration>().ok()?.checked_mul_ratio(numerator, denominator)?.to_string())
    };
    Some(durations.split("..").map(scale).collect::<Option<Vec<_>>>()?.join("..").into())
}
