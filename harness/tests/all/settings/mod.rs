//! Every setting of a property test has its effect in every search, or the search names it.

mod table;
mod witness;

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

use orrery_harness::CaseError;
use orrery_harness::prelude::*;
use orrery_harness::sim::NodeId;

use table::{ROWS, Test, Use, base, crashes, never};

/// A search, which returns whether it finds a failure.
type Search = fn(Test) -> Result<bool, CaseError>;

const SEARCHES: [(&str, Search); 3] = [
    ("run", |test| Ok(test.find(0..16)?.is_some())),
    ("hunt", |test| {
        Ok(test.find_by_hunting(crate::size(1_500, crate::sample(4_000, 20_000)))?.is_some())
    }),
    ("explore", |test| Ok(test.find_by_exploring(Bounds::new())?.is_some())),
];

/// The methods that end a test, or say how a failure is shown and stored.
const NO_SETTINGS: [&str; 14] = [
    "start",
    "check",
    "run",
    "hunt",
    "explore",
    "find",
    "find_by_checking",
    "find_by_hunting",
    "find_by_exploring",
    "built",
    "offered_as",
    "viewer",
    "saves_with",
    "adapter",
];

/// The modules `groups`, `own_models` and `administration` cross these with the searches, because they need other nodes.
const ELSEWHERE: [&str; 6] = ["group", "in_group", "clients_ask", "faults_of", "reads", "members"];

/// `patience` calls this, so its row tests both.
const OF_ADAPTERS: [&str; 1] = ["usual_patience"];

/// The methods without `_with_reason` call these, so their rows test both.
const WITH_REASON: [&str; 3] =
    ["after_heal_with_reason", "stays_after_heal_with_reason", "recurs_after_heal_with_reason"];

/// The names of the public methods of `PropertyTest` in the sources below `folder`.
fn methods(folder: &Path, names: &mut BTreeSet<String>) {
    for entry in std::fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            methods(&path, names);
            continue;
        }
        let mut is_inside = false;
        for line in std::fs::read_to_string(path).unwrap().lines() {
            if line.starts_with("impl") || line == "}" {
                is_inside = line.contains(" PropertyTest<");
            }
            if is_inside
                && line.starts_with("    pub ")
                && let Some((_, rest)) = line.split_once("fn ")
            {
                names.extend(rest.split(['(', '<']).next().map(String::from));
            }
        }
    }
}

#[test]
fn each_method_has_its_row_here_and_in_the_documentation() {
    let harness = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let mut names = BTreeSet::new();
    methods(&harness.join("src"), &mut names);
    let known = ROWS.iter().map(|row| row.method).chain(NO_SETTINGS).chain(ELSEWHERE);
    assert_eq!(names, known.chain(OF_ADAPTERS).chain(WITH_REASON).map(String::from).collect());

    let source = std::fs::read_to_string(harness.join("src/property/mod.rs")).unwrap();
    let (_, rest) = source.split_once("/// # Settings in each search").unwrap();
    let (section, _) = rest.split_once("pub struct PropertyTest").unwrap();
    for row in ROWS {
        assert!(section.contains(&format!("`.{}`", row.method)), "{}", row.method);
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn each_setting_has_its_effect_or_is_refused() {
    let mut wrong = vec![];
    for row in ROWS {
        let mut result_of_runs = None;
        for ((name, search), expected) in SEARCHES.into_iter().zip(row.uses) {
            if matches!(expected, Use::Named(_)) {
                continue;
            }
            let with = search((row.set)((row.test)())).map_err(|error| error.0);
            let is_as_in_runs = *result_of_runs.get_or_insert(with.clone()) == with;
            let is_right = match (expected, &with) {
                (Use::Effect, Ok(fails)) => {
                    is_as_in_runs && search((row.test)()).ok() == Some(!fails)
                }
                (Use::Always, Ok(_)) => is_as_in_runs,
                (Use::Error(text), Err(error)) => error.contains(text),
                _ => false,
            };
            if !is_right {
                wrong.push(format!("{} in {name}: {with:?}", row.method));
            }
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

/// What a person sees of this test under `cargo test`, split at each [`SEPARATOR`].
fn shown_by(test: &str) -> Vec<String> {
    let mut command = Command::new(std::env::current_exe().unwrap());
    let output =
        command.args([&format!("settings::{test}"), "--exact", "--ignored"]).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stderr).unwrap().split(SEPARATOR).map(String::from).collect()
}

const SEPARATOR: &str = "----\n";

fn separate() {
    std::io::Write::write_all(&mut std::io::stderr(), SEPARATOR.as_bytes()).unwrap();
}

/// Each search that leaves a setting out, with that test and the text that names the setting.
fn named() -> Vec<(Search, Test, &'static str)> {
    let mut all = vec![];
    for row in ROWS {
        for ((_, search), expected) in SEARCHES.into_iter().zip(row.uses) {
            if let Use::Named(text) = expected {
                all.push((search, (row.set)((row.test)()), text));
            }
        }
    }
    all
}

#[test]
#[ignore = "another test reads what it prints"]
fn searches_that_leave_something_out() {
    for (search, test, _) in named() {
        drop(search(test));
        separate();
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_search_names_what_it_leaves_out() {
    let shown = shown_by("searches_that_leave_something_out");
    for (index, (.., text)) in named().into_iter().enumerate() {
        // A test prints no line twice.
        assert!(shown[..=index].concat().contains(text), "{text}: {}", shown[index]);
    }
}

#[test]
fn all_faults_crash_one_of_few_nodes() {
    for nodes in [1, 2] {
        let test = || never("restart").nodes(nodes);
        assert!(test().faults(faults::all()).find(0..30).unwrap().is_some(), "{nodes}");
        let without_crashes = test().faults(faults::all().except(Crash).except(Disk));
        assert!(without_crashes.find(0..5).unwrap().is_none(), "{nodes}");
    }
}

#[test]
fn a_named_fault_strikes_one_of_few_nodes() {
    for nodes in [1, 2] {
        for (group, family) in [(Crash, "crash"), (Pause, "pause"), (Amnesia, "amnesia")] {
            let report = base().nodes(nodes).faults(faults::none().and(group)).run(0..16);
            assert!(report.ledger[family].applied > 0, "{family}");
        }
    }
    let error = base().faults(crashes().down_at_most(0)).find(0..1).unwrap_err();
    assert!(error.0.contains("names `Crash`"), "{error}");
}

#[test]
fn a_crash_of_one_of_two_nodes_leaves_both_in_the_core() {
    let test = base().faults(crashes()).heals_only_a_core();
    assert!(
        test.after_heal("both", ms(500), |w| w.up().count() == 2).find(0..8).unwrap().is_none()
    );
}

#[test]
#[cfg_attr(feature = "thorough", ignore = "needs an optimised build")]
fn every_search_keeps_the_limit_on_nodes_that_are_down() {
    for (limit, fails) in [(1, false), (2, true)] {
        let test = || {
            base().faults(crashes().and(Pause).down_at_most(limit)).always("one runs", |w| {
                let world = w.world();
                let is_running = |id| world.node(id).is_some() && !world.is_paused(id);
                NodeId::all(world.node_count()).any(is_running)
            })
        };
        for (name, search) in &SEARCHES[..2] {
            assert_eq!(search(test()).unwrap(), fails, "{name}");
        }
        let found = test().find_by_exploring(Bounds::new().operations(1).crashes(2).freeze_time());
        assert_eq!(found.unwrap().is_some(), fails);
    }
}

#[test]
fn keep_going_reports_each_violated_property() {
    let message = |test: Test| {
        let hunt = std::panic::AssertUnwindSafe(|| test.hunt(2_000));
        *std::panic::catch_unwind(hunt).unwrap_err().downcast::<String>().unwrap()
    };
    // Each run violates the first property before it can violate the second.
    let test = base()
        .always("no write", |w| w.up().all(|node| node.value.is_none()))
        .always("one write", |w| w.up().all(|node| node.committed == 0))
        .always("no read", |w| w.up().all(|node| !node.seen.contains("read")))
        .after_heal("three nodes", ms(100), |w| w.up().count() == 3);
    assert!(!message(test.clone()).contains("one write"));
    let all = message(test.keep_going());
    for text in [
        "violated: no write, one write, three nodes\n",
        "this run also violates `no write`",
        "still checked: no read",
    ] {
        assert!(all.contains(text), "{text}: {all}");
    }
}
