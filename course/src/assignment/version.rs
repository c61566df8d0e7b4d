//! Fingerprints of all that decides a requirement. Texts for people, such as the handout and the hints, are not in them.

use std::collections::{BTreeMap, BTreeSet};

use toml::{Table, Value};

use super::{Assignment, HIDDEN, TESTS};
use crate::Requirement;
use crate::files::{self, Files};
use crate::grading::fingerprint;

/// The keys of `assignment.toml`, and of a requirement there, that change no run. Any other key counts.
const IGNORED_KEYS: [&str; 12] = [
    // The files themselves count.
    "shared",
    "title",
    "idea",
    "hours",
    "requests",
    "notes",
    "manual_requirements",
    "part",
    "hints",
    "rules",
    "rejects",
    "needs",
];

impl Assignment {
    /// Identifies the public tests in eight hexadecimal digits. A hand-in records it.
    pub fn tests_version(&self) -> String {
        let fingerprints = self.public_fingerprints();
        let needs = self.requirements.iter().map(|requirement| requirement.needs.join(" "));
        let parts: Vec<_> = fingerprints.into_values().chain(needs).collect();
        of_texts(&parts)[..8].into()
    }

    /// The fingerprint of each requirement's public test, by its name.
    pub(crate) fn public_fingerprints(&self) -> BTreeMap<String, String> {
        let mut manifest: Table = self.public_manifest().parse().unwrap_or_default();
        let written = manifest.remove("requirements");
        let tables =
            written.iter().filter_map(Value::as_array).flatten().filter_map(Value::as_table);
        let tables: BTreeMap<_, _> =
            tables.filter_map(|table| Some((table.get("name")?.as_str()?, table))).collect();
        let shared = [
            deciding_keys(&manifest),
            self.needs_roles().to_string(),
            shared_files(&self.public_files(), TESTS),
        ];
        let of_requirement = |requirement: &Requirement| {
            let mut parts = shared.to_vec();
            parts.extend(tables.get(&*requirement.name).map(|table| deciding_keys(table)));
            parts.extend(requirement.all_scenarios().map(|name| self.scenario_fingerprint(name)));
            (requirement.name.clone(), of_texts(&parts))
        };
        self.requirements.iter().map(of_requirement).collect()
    }

    /// The fingerprint of what a requirement's hidden scenarios add to its public test.
    pub(crate) fn hidden_fingerprint(&self, requirement: &Requirement) -> String {
        let names = self.hidden_scenarios(requirement);
        let mut parts: Vec<_> = names.iter().map(|name| self.scenario_fingerprint(name)).collect();
        if !names.is_empty() {
            parts.push(shared_files(&self.files, HIDDEN));
        }
        of_texts(&parts)
    }

    fn scenario_fingerprint(&self, name: &str) -> String {
        let Ok(scenario) = self.scenario(name) else { return name.into() };
        of_texts(&[name.into(), scenario.text().into()])
    }

    /// The public and hidden scenarios of all requirements.
    pub(crate) fn named_scenarios(&self) -> BTreeSet<String> {
        let mut names: BTreeSet<_> = self.hidden.values().flatten().cloned().collect();
        for requirement in &self.requirements {
            names.extend(requirement.all_scenarios().cloned());
            let calm_corners = self.calm_corners_of(requirement);
            names.extend(calm_corners.iter().map(|corner| corner.name.clone()));
        }
        names
    }

    /// The files in `tests/` and `hidden/` that are scenarios, but that no requirement names.
    pub fn unused_scenarios(&self) -> Vec<&str> {
        let named = self.named_scenarios();
        let paths = self.files.keys().map(String::as_str);
        let tests = paths.filter(|path| path.starts_with(TESTS) || path.starts_with(HIDDEN));
        tests.filter(|path| is_scenario(&self.files, path) && !named.contains(*path)).collect()
    }
}

impl Requirement {
    /// The scenarios of the runs and of the hunt, and the bases of the corners.
    pub(crate) fn all_scenarios(&self) -> impl Iterator<Item = &String> {
        let hunted = self.hunt.as_ref().and_then(|hunt| hunt.scenario.as_ref());
        let bases = self.corners.iter().flat_map(|corners| &corners.scenarios);
        self.scenarios.iter().chain(hunted).chain(bases)
    }
}

fn deciding_keys(table: &Table) -> String {
    let entries = table.iter().filter(|(key, _)| !IGNORED_KEYS.contains(&key.as_str()));
    let mut lines: Vec<_> = entries.map(|(key, value)| format!("{key} = {value}")).collect();
    lines.sort();
    lines.join("\n")
}

/// The fingerprint of the files in `folder` that any scenario may use, such as a checker and its data.
fn shared_files(all: &Files, folder: &str) -> String {
    let mut parts = Vec::new();
    for (path, content) in all {
        if path.starts_with(folder) && !is_scenario(all, path) {
            parts.extend([path.clone(), fingerprint(&[&files::with_line_feeds(content)])]);
        }
    }
    of_texts(&parts)
}

pub(super) fn is_scenario(all: &Files, path: &str) -> bool {
    if !files::has_extension(path, &["toml"]) {
        return false;
    }
    let table = files::text(all, path).and_then(|text| text.parse::<Table>().ok());
    table.is_some_and(|table| table.contains_key("format") && table.contains_key("protocol"))
}

fn of_texts(parts: &[String]) -> String {
    fingerprint(&parts.iter().map(String::as_bytes).collect::<Vec<_>>())
}
