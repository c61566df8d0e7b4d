//! Keeps the tests of an assignment to what their scenarios state.

use super::adaptive::names_no_fault;
use super::history::lacks_check;
use crate::cases::overrides::Override;
use crate::cases::scenario::Scenario;
use crate::document::tree::Tree;

/// The `overrides` of a test, after those that switch off the defaults of other scenarios. A handout promises its students which
/// faults occur and what is checked, and all students must get the same faults.
pub fn for_assignment(scenario: &Scenario, overrides: &[Override]) -> Vec<Override> {
    let set = |key: &str, value: &str| Override { key: key.into(), value: value.into() };
    let document = scenario.document_with(overrides);
    let mut all = vec![];
    if let Some(swarm) = document.at("swarm") {
        all.push(set("swarm.adaptive", "false"));
        // An assignment asks for the usual faults with `swarm = {}` in format 2.
        let has_format_2 = document.at("format").and_then(Tree::as_count) == Some(2);
        if names_no_fault(swarm) && !has_format_2 {
            all.push(set("swarm.crashes", "0"));
        }
    }
    // A file without `format` has asked for the check of its base.
    let takes_check_of_base =
        scenario.starts_from_base() && !["process", "linux"].contains(&scenario.protocol());
    if lacks_check(&document) && !takes_check_of_base {
        all.push(set("check.history", "{}"));
    }
    all.extend_from_slice(overrides);
    all
}
