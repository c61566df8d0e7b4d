//! The manual's table of limits says how many nodes each name accepts. `UPDATE_DOCS=1` rewrites it.

use std::collections::BTreeMap;
use std::path::Path;

use orrery_scenarios::{Catalogue, Scenario, registry};
use orrery_sim::internal::grouped;

use crate::support::{case, load};

const HEADING: &str = "| most nodes | names |\n|---|---|\n";
/// The limit of all scenarios.
const MOST: u32 = 100_000;

fn accepts(scenario: &Scenario, nodes: u32) -> bool {
    let setting = format!("nodes={nodes}").parse().unwrap();
    scenario.case(&registry(), None, &[setting], &[]).is_ok()
}

/// The largest number of nodes with which `orrery run NAME` begins.
fn most_nodes(name: &str) -> u32 {
    let scenario = load(name);
    if accepts(&scenario, MOST) {
        assert!(!accepts(&scenario, MOST + 1), "{name}");
        return MOST;
    }
    let mut accepted = case(name, &[]).nodes;
    let mut refused = MOST;
    while accepted + 1 < refused {
        let middle = accepted.midpoint(refused).min(2 * accepted + 1);
        // Some names take only whole groups. `spanner`, for example, refuses 7 and 8 nodes, and accepts 9.
        match (middle..refused).take(3).find(|nodes| accepts(&scenario, *nodes)) {
            Some(nodes) => accepted = nodes,
            None => refused = middle,
        }
    }
    accepted
}

fn table() -> String {
    let catalogue = Catalogue::builtin();
    let mut names_by_limit: BTreeMap<u32, Vec<String>> = BTreeMap::new();
    for name in catalogue.base_names() {
        names_by_limit.entry(most_nodes(name)).or_default().push(format!("`{name}`"));
    }
    names_by_limit.insert(MOST, vec![String::from("all others")]);
    let row = |(limit, mut names): (u32, Vec<String>)| {
        names.sort();
        format!("| {} | {} |", grouped(u64::from(limit)), names.join(", "))
    };
    names_by_limit.into_iter().map(row).collect::<Vec<_>>().join("\n")
}

#[test]
#[ignore = "needs an optimised build"]
#[expect(clippy::disallowed_methods, reason = "a switch of the test, no input of a run")]
fn the_manual_has_the_limit_of_each_name() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs/reference/performance.md");
    let page = std::fs::read_to_string(&path).unwrap();
    let (before, rest) = page.split_once(HEADING).unwrap();
    let (stated, after) = rest.split_once("\n\n").unwrap();
    let current = table();
    if std::env::var_os("UPDATE_DOCS").is_some() {
        std::fs::write(&path, format!("{before}{HEADING}{current}\n\n{after}")).unwrap();
    } else {
        assert_eq!(
            stated, current,
            "the table is stale: UPDATE_DOCS=1 cargo thorough --test all limits::"
        );
    }
}
