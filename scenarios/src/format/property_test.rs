//! A property test as a protocol of scenarios: its own scenario, and the failures that it has saved.
//!
//! The test's case is written as the text of a scenario, and read again. So options and tokens work on a test without code of their own.

use orrery_harness::property::case_for_test;
use orrery_harness::{Registry, Subject};
use orrery_run::spec::{Administration, Case};
use orrery_search::saved::SavedFailure;
use orrery_sim::ledger::Family;
use orrery_sim::plan::{Action, Trigger};
use orrery_sim::text::quoted_list;
use serde_json::Value as Json;

use crate::document::error::{Problem, Problems};
use crate::document::tree::Tree;
use crate::format::write::case::{Words, scenario_with};
use crate::format::write::swarm::swarm;

/// The value of `clients.mix` that stands for the operations of a test.
pub(crate) const MIX_OF_TEST: &str = "test";

/// The case of `subject`, if it is a property test.
pub(crate) fn case_of(subject: &Subject) -> Option<Case> {
    subject.definition().test_case().cloned()
}

/// The scenario that gives each seed the same run as the test of `case` does.
#[doc(hidden)]
pub fn write_test_scenario(case: &Case) -> String {
    let mut case = case.clone();
    // A test draws its plan for each run. So this one has only the moments at which faults are aimed.
    let mut moments = vec![];
    for item in std::mem::take(&mut case.plan.items) {
        if let Trigger::When(moment) = item.trigger {
            moments.push(moment);
        }
    }
    // A test allows faults without an effect, such as those of disks that no node uses.
    case.checks.harmless = Family::ALL.to_vec();
    // The file inherits them from the test, because TOML has no null.
    case.checks.administration = Administration::default();
    let mut lines = vec![];
    lines.extend(swarm(&case, &moments).map(|table| format!("swarm = {table}")));
    if case.liveness.is_some() {
        lines.push("liveness = true".into());
    }
    if case.new_version.is_some() {
        lines.push("new_version = {}".into());
    }
    let title = format!("The property test `{}`", case.protocol);
    let words = Words { title: &title, about: &[], with_notes: false, has_relative_folders: false };
    let text = scenario_with(&case, &words, lines);
    if case.parameters.as_object().is_none_or(serde_json::Map::is_empty) {
        return text;
    }
    // The parameters of a test are the sizes of its groups. The number of nodes follows from them, also after `--set`.
    text.replacen(&format!("\nnodes = {}\n", case.nodes), "\n", 1)
}

/// The case of a test as a file of one run has it. TOML has no null, so an operation with one becomes JSON in a string.
pub(crate) fn for_file(case: &Case) -> Case {
    fn has_null(json: &Json) -> bool {
        match json {
            Json::Array(items) => items.iter().any(has_null),
            Json::Object(fields) => fields.values().any(has_null),
            _ => json.is_null(),
        }
    }
    let mut case = case.clone();
    case.checks.harmless.clear();
    case.checks.administration = Administration::default();
    for item in &mut case.plan.items {
        if let Action::Request { operation, .. } = &mut item.action
            && has_null(operation)
        {
            *operation = operation.to_string().into();
        }
    }
    case
}

/// The test that has saved the failure in `document`. The file names only the type of the nodes, and the test's function in its `title`.
pub(crate) fn owner<'r>(
    document: &Tree,
    title: &str,
    registry: &'r Registry,
    problems: &mut Problems,
) -> Option<&'r Subject> {
    let protocol = document.at("protocol")?;
    let node = protocol.as_text()?;
    if let Some(named) = registry.get(node) {
        return Some(named);
    }
    let all = registry.all();
    let tests: Vec<&Subject> =
        all.filter(|test| case_of(test).is_some_and(|case| case.protocol == node)).collect();
    let function = title.rsplit([' ', ':']).next();
    let namesake = tests.iter().find(|test| Some(&*test.name().replace('-', "_")) == function);
    let help = match (namesake, &tests[..]) {
        (Some(test), _) | (None, [test]) => return Some(*test),
        (None, []) => {
            "add that test to a command line: `orrery::Cli::new().with_test(NAME, TEST)`".into()
        }
        (None, _) => {
            let names: Vec<&str> = tests.iter().map(|test| test.name()).collect();
            format!("say which one with `--set protocol=NAME`; there are {}", quoted_list(&names))
        }
    };
    let which = if tests.is_empty() { "" } else { ", and none here has its name" };
    let message = format!("a property test of `{node}` has saved this failure{which}");
    problems.push(Problem::at(&protocol.place, message).help(help));
    None
}

/// Gives the case of a saved failure the properties of its test.
pub(crate) fn complete(
    case: Case,
    saved: &SavedFailure,
    subject: &Subject,
    problems: &mut Problems,
) -> Option<Case> {
    let name = subject.name();
    let Some(test) = case_of(subject) else { return Some(case) };
    match case_for_test(saved, subject, &test, case) {
        Ok(case) => Some(Case { protocol: name.into(), ..case }),
        Err(error) => {
            problems.push(Problem::nowhere(format!("this failure does not fit `{name}`: {error}")));
            None
        }
    }
}
