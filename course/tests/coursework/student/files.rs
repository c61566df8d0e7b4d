//! The files that reach students, their corrections, and the files that students hand in.

use super::Desk;

#[test]
fn each_file_is_passed_on_or_named() {
    let mut desk = Desk::with_template();
    desk.write("mine/handout.md", "![A run](./pictures/run.svg), unlike answer.svg");
    for path in
        "pictures/run.svg answer.svg starter/data.json starter/python/node.py starter/go/aid.go"
            .split(' ')
    {
        desk.write(&format!("mine/{path}"), "# given");
    }
    desk.write("mine/hidden/forgotten.toml", &desk.read("mine/tests/calm.toml"));
    let report =
        "manual_requirements = [{ name = 'a', title = 'A', points = 1, files = ['a.pdf'] }]\nhours";
    desk.edit("mine/assignment.toml", "hours", report);
    let printed = desk.run("assignment start ./mine --out work", 0);
    for part in ["left out: answer.svg\n", "hidden/forgotten.toml never runs"] {
        assert!(printed.contains(part), "{printed}");
    }
    desk.0.current.push("work");
    for path in ["pictures/run.svg", "data.json", "node.py"] {
        assert_eq!(desk.read(path), "# given");
    }
    for path in ["answer.svg", "aid.go", "hidden", "solutions"] {
        assert!(!desk.join(path).exists(), "{path}");
    }
    desk.says("hand-in", 1, "also asks for a.pdf");
    desk.write("a.pdf", "");
    desk.write("table.csv", "");
    desk.says("hand-in", 0, "with\n  a.pdf\n  node.py\n  orrery.py\n  submission.toml\nUpload");
    desk.says("hand-in", 0, "them: table.csv\n");
}

#[test]
fn a_refresh_replaces_the_tests_and_keeps_the_work() {
    let desk = Desk::with_template();
    let write_starters = |text| {
        desk.write("mine/starter/edited.py", text);
        desk.write("mine/starter/untouched.py", text);
    };
    write_starters("old");
    desk.run("assignment start ./mine --out work", 0);
    let own = ["node.py", "orrery.py", "edited.py", "tests/own.toml", "failures/restarts.toml"];
    for path in own.iter().chain(&["failures/increasing.toml"]) {
        desk.write(&format!("work/{path}"), "own");
    }
    desk.write("work/tests/own.toml", &desk.read("mine/tests/calm.toml"));
    desk.write("work/submission.toml", "assignment = 'mine'\nhints = { restarts = 2 }");
    let work = || own.map(|path| desk.read(&format!("work/{path}")));
    let before = work();

    write_starters("new");
    std::fs::rename(desk.join("mine/tests/calm.toml"), desk.join("mine/tests/quiet.toml")).unwrap();
    desk.edit("mine/assignment.toml", "calm", "quiet");
    desk.run("assignment start ./mine --out second-version", 0);
    desk.says("assignment start ./second-version --out work", 0, "kept     edited.py");

    assert_eq!(work(), before);
    assert_eq!(desk.read("work/untouched.py"), "new");
    assert_eq!(desk.read("work/assignment.toml"), desk.read("mine/assignment.toml"));
    assert_eq!(desk.read("work/tests/quiet.toml"), desk.read("work/.replaced/tests/calm.toml"));
    assert_eq!(desk.read("work/.replaced/failures/increasing.toml"), "own");
    assert!(desk.read("work/submission.toml").contains("restarts = 2"));
}

#[test]
#[ignore = "needs an optimised build"]
fn a_hidden_scenario_uses_the_public_checker() {
    let desk = Desk::with_template();
    desk.write("mine/hidden/crashes.toml", &desk.read("mine/tests/crashes.toml"));
    desk.edit(
        "mine/assignment.toml",
        "\"tests/crashes.toml\"",
        "'tests/calm.toml', 'hidden/crashes.toml'",
    );
    desk.edit("mine/assignment.toml", "seeds = 10", "seeds = 2");
    desk.edit("mine/solutions/wrong.py", "sync(self)", "append(self, record)");
    desk.says("new assignment mine --check --only restarts", 0, "never-syncs  fails `restarts`");
}

#[test]
fn a_second_refresh_keeps_the_first_copy() {
    let desk = Desk::new().start("echo");
    for notes in ["first", "second"] {
        desk.write("handout.md", notes);
        desk.run("assignment start echo --out .", 0);
    }
    assert_eq!(desk.read(".replaced/handout.md"), "first");
    assert_eq!(desk.read(".replaced/handout.md.2"), "second");
}

#[test]
#[ignore = "needs an optimised build"]
fn a_check_names_a_timeout_that_the_swarm_cannot_outlast() {
    let desk = Desk::with_template();
    desk.shorten_template("mine");
    let check = "new assignment mine --check --sample 0 --only increasing";
    // A swarm pauses only a minority of the nodes, and only for some seeds.
    desk.edit("mine/assignment.toml", crate::sample("seeds = 1", "seeds = 3"), "seeds = 20");
    desk.edit("mine/assignment.toml", ", \"tests/cluster.toml\"]", "]");
    desk.edit("mine/assignment.toml", ", \"counts-alone\"]", "]");
    let swarm = "nodes = 3\nswarm = { until = '1s', pauses = 4 }";
    desk.edit("mine/tests/calm.toml", "nodes = 1", swarm);
    assert!(!desk.run(check, 0).contains("a timeout"));
    let timer = "self.set_timer('lease', 15)\n        self.last = max";
    desk.edit("mine/solutions/reference.py", "self.last = max", timer);
    desk.says(check, 0, "calm.toml does not test a timeout: a node sets a timer of 15 s");
}
