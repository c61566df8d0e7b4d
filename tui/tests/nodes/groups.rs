//! Groups in scenario files, with the manual's two-phase commit.
#![cfg(unix)]

use crate::processes::support::{Folder, ROOT, blocks};

const EXAMPLE: &str = "examples/two-phase-commit";

/// A folder with the example in `mine`.
fn folder(name: &str) -> Folder {
    let folder = Folder::new(&format!("groups-{name}"), EXAMPLE);
    folder.run("orrery new node mine --in python && mv *.py *.toml mine", 0, &[]);
    folder
}

fn scenario() -> String {
    std::fs::read_to_string(format!("{ROOT}/{EXAMPLE}/scenario.toml")).unwrap()
}

#[test]
fn the_manual_shows_the_example() {
    assert!(blocks("test/groups.md", "toml").contains(&scenario()));
}

#[test]
#[ignore = "needs an optimised build"]
fn two_phase_commit_passes_and_an_impatient_participant_fails() {
    let folder = folder("commit");
    folder.run("orrery sweep mine/scenario.toml --seeds 0..20", 0, &[]);
    let wrong = "mine/scenario.toml --set groups.participant.command='python3 mine/impatient.py'";
    let text = folder.run(&format!("orrery sweep {wrong} --stop-at-failure"), 1, &["agreement"]);
    let token = crate::processes::support::token(&text);
    folder.run(&format!("orrery shrink {token} --max-runs 100 --out saved.toml"), 0, &[]);
    // The saved failure finds its programs from any folder.
    let replay = "cd mine; orrery run ../saved.toml";
    folder.run(replay, 1, &["agreement (outcomes)", "coordinator -> participant"]);
    folder.run(
        &format!("{replay} --set groups.participant.command='python3 participant.py'"),
        0,
        &[],
    );
}

#[test]
#[ignore = "needs an optimised build"]
fn options_and_predicates_take_the_names_of_groups_and_nodes() {
    let folder = folder("names");
    folder.write(
        "mine/calm.toml",
        &scenario()
            .replace("swarm", "# swarm")
            .replace("restart", "# restart")
            .replace("durable", "# durable"),
    );
    for (options, never, code) in [
        ("--crash participant@300ms..1s", "crash participant3", 1),
        ("--crash participant1..participant2@300ms..1s", "crash participant3", 0),
        ("--crash participant2@300ms..1s", "crash participant", 1),
        ("--crash coordinator@300ms..1s", "crash participant", 0),
        (
            "--partition coordinator/participant@300ms..1s",
            "drop from coordinator to participant",
            1,
        ),
        ("--set groups.participant.count=4", "count(id in participant) = 4", 1),
        ("", "count(id in participant) = 4", 0),
    ] {
        let line = format!("orrery run mine/calm.toml {options} --set check.never='{never}'");
        folder.run(&line, code, &[if code == 0 { "pass" } else { "fail  never " }]);
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn random_faults_spare_a_group_that_does_not_have_them() {
    let folder = folder("faults");
    let line =
        "orrery sweep mine/scenario.toml --seeds 0..12 --set check.never='crash coordinator'";
    folder.run(line, 1, &["never crash coordinator"]);
    folder.run(&format!("{line} --set groups.coordinator.faults='[]'"), 0, &[]);
}

#[test]
fn each_mistake_is_reported_at_its_line() {
    let folder = folder("mistakes");
    for (old, new, expected) in [
        ("count = 3", "count = 0", "from 1"),
        ("count = 3", "cuont = 3", "`count`"),
        ("count = 3", "count = 300", "at most 100"),
        ("count = 3", "faults = ['crashes']", "`crash`"),
        ("[groups.coordinator]", "[groups.c1]", "rename it"),
        ("[check.groups.participant]", "[check.groups.participants]", "`participant`"),
        (", entries = [\"coordinator\"]", "", "which groups they ask"),
        ("[\"coordinator\"]", "['cordinator']", "`coordinator`"),
        ("stop_at = \"2s\"", "nodes = 5", "groups.participant.count"),
        ("deliver commit to participant", "participant.prepared = 1", "name one node"),
    ] {
        folder.write("mine/s.toml", &scenario().replace(old, new));
        let line = 1 + scenario().lines().position(|line| line.contains(old)).unwrap();
        folder.run("orrery run mine/s.toml", 2, &[&format!("s.toml:{line}:"), expected]);
    }
    for (option, expected) in [
        ("--set groups.participants.count=2", "there is no group"),
        ("--command 'python3 node.py'", "groups.coordinator.command"),
    ] {
        folder.run(&format!("orrery run mine/scenario.toml {option}"), 2, &[expected]);
    }
}
