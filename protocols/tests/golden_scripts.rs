//! Every rule of a consensus or replication protocol has a golden script: a fixed schedule with an expected result,
//! short enough to be read next to the paper. Tables in the crate's documentation name them. This test checks that they
//! exist.

use std::fs;
use std::path::Path;

/// Files of documentation in `src`, and the folders of their tests.
const PAGES: &[(&str, &str)] = &[
    ("raft/details.md", "raft"),
    ("paxos/details.md", "paxos"),
    ("multi_paxos/details.md", "multi_paxos"),
    ("fast_paxos/details.md", "fast_paxos"),
    ("viewstamped/details.md", "vr"),
    ("chain/details.md", "chain"),
    ("abd/details.md", "replication"),
    ("primary_backup/details.md", "replication"),
];
/// The largest number of lines in a script.
const LONGEST: usize = 60;

fn read(path: impl AsRef<Path>) -> String {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(path);
    fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// How many lines the test `name` has in this file; `None` if it does not exist.
fn length(file: &str, name: &str) -> Option<usize> {
    let mut lines = file.lines().skip_while(|line| *line != "#[test]");
    while let Some(line) = lines.next() {
        if line == format!("fn {name}() {{") {
            return Some(lines.take_while(|line| *line != "}").count() + 2);
        }
    }
    None
}

/// How many lines the plan of a scenario has. The rest of the file is explanation.
fn plan(scenario: &str) -> Option<usize> {
    let mut lines = scenario.lines().skip_while(|line| *line != "plan = [");
    lines.next().map(|_| lines.take_while(|line| *line != "]").count() + 2)
}

/// What is wrong with a script that a page names: `stories.rs::name`, the scenario `raft/name`, or `rare/name`.
fn problem(folder: &str, script: &str) -> Option<String> {
    let lines = match script.split_once("::") {
        Some((file, name)) => length(&read(format!("tests/{folder}/{file}")), name),
        None if script.starts_with("rare/") => {
            plan(&read(format!("../scenarios/tests/all/{script}.toml")))
        }
        None => plan(&read(format!("../scenarios/catalogue/{script}.toml"))),
    };
    match lines {
        None => Some(String::from("is not there")),
        Some(lines) if LONGEST < lines => Some(format!("has {lines} lines")),
        Some(_) => None,
    }
}

#[test]
fn each_rule_has_a_short_script() {
    for (page, folder) in PAGES {
        let text = read(format!("src/{page}"));
        let section = text.lines().skip_while(|line| *line != "# Rules and their tests").skip(1);
        let section = section.take_while(|line| !line.starts_with("# "));
        let mut table = section.filter(|line| line.starts_with('|'));
        assert!(table.next().is_some_and(|head| head.ends_with("| golden script |")), "{page}");
        let rules: Vec<&str> = table.skip(1).collect();
        assert!(5 < rules.len(), "{page} has {} rules", rules.len());
        for rule in rules {
            let cell = rule.trim_end_matches('|').rsplit(" | ").next().unwrap_or_default();
            let scripts: Vec<&str> = cell.split('`').skip(1).step_by(2).collect();
            assert!(!scripts.is_empty(), "{page}: no script for {rule}");
            for script in scripts {
                assert_eq!(problem(folder, script), None, "{page}: {script}");
            }
        }
    }
}
