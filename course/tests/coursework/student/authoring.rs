//! Mistakes of authors.

use orrery_course::{Assignment, Error};

use super::Desk;

const MANIFEST: &str = "mine/assignment.toml";

#[test]
fn mistakes_in_the_manifest_have_their_line() {
    let desk = Desk::with_template();
    let original = desk.read(MANIFEST);
    for (old, new, expected) in [
        ("format = 1", "format = 2", "`format = 1`"),
        ("seeds = 3", "sedes = 3", "`seeds`"),
        ("seeds = 3", "seeds = 0", "from 1"),
        ("seeds = 3", "set = ['nodes']", "KEY=VALUE"),
        ("seeds = 3", "needs = ['restarts']", "an earlier requirement"),
        ("seeds = 3", "detects = ['a']", "detection"),
        ("seeds = 3", "hunt = { evnts = 9 }", "`events`"),
        ("seeds = 3", "hunt = { events = 0 }", "from 1"),
        ("seeds = 3", "hunt = { events = 9, scenario = 'none.toml' }", "neither a file"),
        ("kind = \"safety\"", "hunt = { events = 9 }\nkind = 'liveness'", "a hunt needs"),
        ("\"tests/calm.toml\", \"tests/cluster.toml\"", "'hidden/calm.toml'", "not hidden"),
        ("nodes = [1, 3]", "nodes = [0]", "sizes from 1"),
        ("nodes = [1, 3]", "node = [3]", "`nodes`"),
        ("down = \"all\"", "down = 'some'", "\"minority\""),
        ("count = 4", "count = 0", "from 1"),
        ("until = \"1300ms\"", "until = '200ms'", "does not fit"),
        ("until = \"1300ms\"", "until = '1s', from = '2s'", "a later time"),
        ("until = \"1300ms\"", "until = '9s'", "raise `stop_at`"),
        (", until = \"1300ms\"", "", "nothing says when the faults end"),
        ("\"tests/calm.toml\"", "'tests/calm.toml', 'hidden/none.toml'", "neither a file"),
        ("seeds = 3", "hunt = { events = 9, scenario = 'hidden/a.toml' }", "run the hunt too"),
        ("calm.toml", "clam.toml", "neither a file"),
        ("\"safety\"", "'task'", "answer = \"run\""),
        (
            "kind = \"safety\"",
            "bands = [{ points = 4, most = { event = 1 } }]\nkind = 'budget'",
            "`events`",
        ),
    ] {
        desk.write(MANIFEST, &original.replacen(old, new, 1));
        let Err(Error::File(errors)) = Assignment::from_folder(&desk.join("mine")) else {
            panic!("`{new}` is accepted");
        };
        let line = 1 + original.lines().position(|line| line.contains(old)).unwrap();
        let text = errors.plain();
        assert!(
            text.contains(&format!("assignment.toml:{line}:")) && text.contains(expected),
            "{text}"
        );
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_check_finds_weak_tests_and_misspelled_solutions() {
    let desk = Desk::with_template();
    desk.edit(MANIFEST, "never-counts", "never-cuonts\", \"never-syncs");
    desk.edit("mine/tests/check.py", "@rule", "# @rule");
    desk.edit("mine/solutions/reference.py", "run(Tickets)", "Tickets.step = 0; run(Tickets)");
    let text = desk.run("new assignment mine --check --only increasing", 1);
    for expected in
        ["reference loses", "skeleton earns", "`never-cuonts` must start", "`never-syncs` passes"]
    {
        assert!(text.contains(expected), "{expected}\n{text}");
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_check_finds_a_rule_that_is_wrong_for_shrunk_runs() {
    let desk = Desk::with_template();
    // Without enough requests, no solution keeps this rule.
    let replies = "    replies = run.select(\"ok\")\n";
    let demand = "    if len(replies) < 2:\n        raise Violation(\"too few tickets\")\n";
    desk.edit("mine/tests/check.py", replies, &format!("{replies}{demand}"));
    desk.says(
        "new assignment mine --check --only increasing",
        1,
        "the reference fails the shrunk run",
    );
}

#[test]
#[ignore = "needs an optimised build"]
fn a_check_names_the_cheat_that_earns_all_points() {
    const COMMAND: &str = "new assignment mine --check --sample 0";
    let desk = Desk::with_template();
    desk.shorten_template("mine");
    if crate::tests_all() {
        desk.says(COMMAND, 0, "no sync           fails `restarts`");
    }
    desk.edit(MANIFEST, "rejects = [\"never-syncs\"]", "");
    desk.edit(MANIFEST, "outage = ", "# outage = ");
    desk.edit("mine/tests/crashes.toml", "plan = ", "# plan = ");
    desk.says(COMMAND, 1, "a node with no sync earns all points: add `crash_points = true`");

    let excuse = |name: &str| {
        let text = format!("[[harmless]]\nwhy = 'The handout allows it.'\ncheats = ['{name}']");
        desk.write("mine/solutions/mutants.toml", &text);
    };
    excuse("no syncs");
    let text = desk.run(COMMAND, 2);
    assert!(text.contains("mutants.toml:3:") && text.contains("`no sync`"), "{text}");
    if crate::tests_all() {
        excuse("random replies");
        desk.says(COMMAND, 1, "`cheats = [\"no sync\"]`");
        excuse("no sync");
        desk.says(
            COMMAND,
            0,
            "no sync           not tried: solutions/mutants.toml calls it harmless",
        );
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_check_finds_a_rule_that_fails_an_empty_run() {
    let desk = Desk::with_template();
    desk.shorten_template("mine");
    let replies = "    replies = run.select(\"ok\")\n";
    let demand = "    if not replies:\n        raise Violation(\"no ticket at all\")\n";
    desk.edit("mine/tests/check.py", replies, &format!("{replies}{demand}"));
    desk.says("new assignment mine --check --sample 0", 1, "without requests and faults");
}

#[test]
#[ignore = "needs an optimised build"]
fn the_token_of_a_failing_reference_works_as_printed() {
    let desk = Desk::with_template();
    desk.edit("mine/solutions/reference.py", "step = 1", "step = 0");
    let text = desk.run("new assignment mine --check --only increasing", 1);
    let (_, command) = text.split_once(" tui ").unwrap();
    let (token, _) = command.split_once(' ').unwrap();
    desk.says(&format!("replay {token}"), 1, "Tickets Increase");
}

#[test]
fn guessed_commands_lead_to_the_right_ones() {
    let desk = Desk::new();
    desk.says("assignment list", 0, "raft-kv");
    desk.says("assignment new mine", 2, "new assignment mine");
    desk.says("course add ./mine", 2, "[[assignments]]");
}

/// Marks depend on this text.
#[test]
fn the_corners_of_the_template_stay_as_they_are() {
    let desk = Desk::with_template().start("./mine");
    let names = ["1", "2", "3", "4", "short-1", "short-2", "short-3"];
    let corners = names.map(|name| desk.read(&format!("tests/corner-restarts-{name}.toml")));
    insta::assert_snapshot!(corners.join("\n"));
}

#[test]
#[ignore = "needs an optimised build"]
fn a_mutant_that_survives_needs_a_test_or_a_true_reason() {
    const COMMAND: &str = "new assignment mine --mutants";
    let desk = Desk::with_template();
    desk.shorten_template("mine");
    desk.edit("mine/solutions/reference.py", "self.sync()", "self.sync()\n        self.note('é')");
    let excuse = |name: &str| {
        let text = format!("[[harmless]]\nwhy = 'No rule reads it.'\nmutants = [\"{name}\"]");
        desk.write("mine/solutions/mutants.toml", &text);
    };
    desk.says(
        &format!("{COMMAND} --only note"),
        1,
        "survives  reference.py:25  on_request: delete",
    );
    desk.write("mine/solutions/mutants.toml", "harmles = 1");
    desk.says("new assignment mine --check", 2, "expected `harmless`");
    excuse("on_request: delete self.note('é')");
    if crate::tests_all() {
        desk.says(
            COMMAND,
            0,
            "12 of 12 mutants tried, 1 of them harmless. The tests reject 11 of the other 11.",
        );
    }
    let sample = || desk.run(&format!("{COMMAND} --sample 2 --seed 7 --json"), 0);
    let first = sample();
    assert_eq!(first.matches("\"fate\"").count(), 2);
    assert_eq!(first, sample());
    excuse("on_request: delete self.last += self.step");
    desk.says(
        &format!("{COMMAND} --only step"),
        1,
        "`increasing` rejects a mutant that solutions/mutants.toml calls harmless",
    );
    desk.says(&format!("{COMMAND} --only sync"), 0, "1 of 12 mutants tried");
    excuse("gone");
    desk.says(&format!("{COMMAND} --sample 1"), 1, "names no mutant: gone");
    desk.says("new assignment stale-read --mutants", 2, "only programs have mutants");
}

#[test]
fn built_in_assignments_are_valid_as_folders_and_use_every_wrong_solution() {
    for name in Assignment::builtin_names() {
        let assignment = Assignment::load(name).unwrap();
        let folder = format!("{}/../course/assignments/{name}", env!("CARGO_MANIFEST_DIR"));
        assert!(
            Assignment::load(&folder).unwrap().files.keys().eq(assignment.files.keys()),
            "{name}"
        );
        let Some(wrong) = assignment.files.get("solutions/wrong.py") else { continue };
        let lines = str::from_utf8(wrong).unwrap().lines();
        for (solution, _) in
            lines.filter_map(|line| line.strip_prefix("    \"")?.split_once("\": "))
        {
            let mut rejected =
                assignment.requirements.iter().flat_map(|requirement| &requirement.rejects);
            assert!(
                rejected.any(|rejected_name| rejected_name == solution),
                "{name} never tries {solution}"
            );
        }
    }
}
