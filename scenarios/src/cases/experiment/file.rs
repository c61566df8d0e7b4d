//! Writes an experiment as a file.

use orrery_harness::{Registry, Subject};
use serde_json::Value as Json;

use super::base::usual;
use super::{FaultKind, RANDOM_FAULTS, starts_from_base};
use crate::cases::overrides::Override;
use crate::cases::scenario::Scenario;
use crate::document::error::{Problems, ScenarioErrors};
use crate::document::tree::Tree;
use crate::format::write;

impl Scenario {
    /// The text of a file whose run is that of this scenario with a seed, overrides and bugs.
    ///
    /// # Errors
    /// As [`Scenario::case`].
    #[doc(hidden)]
    pub fn file_with(
        &self,
        registry: &Registry,
        seed: Option<u64>,
        overrides: &[Override],
        bugs: &[String],
    ) -> Result<String, ScenarioErrors> {
        let case = self.case(registry, seed, overrides, bugs)?;
        let (mut document, subject) =
            self.changed(registry, overrides, bugs, &mut Problems::default());
        document.set("seed", document.made(&case.seed.into()));
        if !case.bugs.is_empty() {
            document.set("bugs", document.made(&case.bugs.into()));
        }
        let parameters = commented_parameters(&document, subject, &case.parameters);
        if !starts_from_base(&document) {
            // A late fault may have moved the end.
            let end = case.stop_at.since(orrery_sim::SimTime::ZERO).to_string();
            document.set("stop_at", document.made(&end.into()));
            return Ok([lines(&document), parameters].concat().join("\n") + "\n");
        }
        let mut all = lines(&document);
        let mut others =
            if document.at(RANDOM_FAULTS).is_some() { vec![] } else { lines(&usual(subject)) };
        others.extend(
            FaultKind::OF_NODES.map(|kind| format!("{} = \"{}\"", kind.word(), kind.example())),
        );
        others.retain(|line| {
            line.split([' ', '.'])
                .next()
                .is_some_and(|key| key != "parameters" && document.at(key).is_none())
        });
        all.push(
            "\n# The protocol's base supplies the rest. These lines can change it, or add faults."
                .into(),
        );
        all.extend(
            others
                .iter()
                .map(|line| format!("# {}", line.replace("\"$nodes\"", &case.nodes.to_string()))),
        );
        all.extend(parameters);
        Ok(all.join("\n") + "\n")
    }
}

/// A heading, and a comment for each parameter of the protocol that `document` does not state. Nothing if it states them all.
fn commented_parameters(document: &Tree, subject: Option<&Subject>, values: &Json) -> Vec<String> {
    let mut lines = vec![];
    // The names come from the schema, because `values` lacks some optional parameters that are not set.
    for name in subject.map(|subject| subject.parameter_names()).unwrap_or_default() {
        let key = format!("parameters.{name}");
        if document.at(&key).is_some() {
            continue;
        }
        lines.push(match &values[name] {
            Json::Null => format!("# {key} is not set"),
            value => format!("# {key} = {}", write::json(value)),
        });
    }
    if !lines.is_empty() {
        lines.insert(0, "\n# The protocol's parameters:".into());
    }
    lines
}

/// A line for each key of a document.
fn lines(document: &Tree) -> Vec<String> {
    let mut lines = vec![];
    for entry in document.as_table().iter().flat_map(|table| &table.0) {
        let key = &entry.key;
        let is_fault = FaultKind::all().any(|kind| kind.word() == key);
        match entry.value.to_json() {
            Json::Array(items) if is_fault && items.len() == 1 => {
                lines.push(format!("{key} = {}", write::json(&items[0])));
            }
            Json::Array(items) if items.iter().any(Json::is_object) => {
                let items: Vec<String> = items.iter().map(write::json).collect();
                lines.push(format!("{key} = [\n  {},\n]", items.join(",\n  ")));
            }
            // JSON would sort the groups, whose order gives the nodes their ids.
            _ if let Some(groups) = entry.value.as_table()
                && key == crate::cases::groups::GROUPS =>
            {
                for group in &groups.0 {
                    let value = write::json(&group.value.to_json());
                    lines.push(format!("{key}.{} = {value}", group.key));
                }
            }
            // Unlike a table in braces, dotted keys leave room for more.
            Json::Object(values) if key == "parameters" => {
                lines.extend(
                    values.iter().map(|(name, it)| format!("{key}.{name} = {}", write::json(it))),
                );
            }
            value => lines.push(format!("{key} = {}", write::json(&value))),
        }
    }
    lines
}
