//! Work on a node.

use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};

use orrery_course::files::Files;
use orrery_course::{Assignment, Language, Options, Submission, evaluate, zip};

use super::Desk;

const ECHO: &str = r#"self.reply_error(request, 10, "echo is not written yet")"#;

fn skeleton_runs_and_tokens_rebuild_it(language: Language) {
    let desk = Desk::new().start(&format!("echo --in {language}"));
    let failure = &desk.failing("echo")["failure"];
    assert!(failure["story"].to_string().contains("echo is not written yet"), "{failure}");
    desk.replays(&failure["token"], "availability");
    desk.replays(&failure["saved"]["token"], "availability");
    let debug = format!("replay {} --debug", failure["saved"]["token"].as_str().unwrap());
    desk.says(&debug, 0, "n1 handles `echo ");
    if language == Language::Go {
        desk.edit("orrery/orrery.go", "ORRERY_REPLAY", "ANOTHER");
        desk.says(&debug, 2, "orrery/orrery.go is from an earlier release");
    }
    if language == Language::Rust {
        desk.write(language.main_file(), "nonsense");
        desk.says(&format!("replay {}", failure["token"].as_str().unwrap()), 2, "does not compile");
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn the_python_skeleton_runs_and_tokens_rebuild_it() {
    skeleton_runs_and_tokens_rebuild_it(Language::Python);
}

#[test]
#[ignore = "needs Java"]
fn the_java_skeleton_runs_and_tokens_rebuild_it() {
    skeleton_runs_and_tokens_rebuild_it(Language::Java);
}

#[test]
#[ignore = "needs Go"]
fn the_go_skeleton_runs_and_tokens_rebuild_it() {
    skeleton_runs_and_tokens_rebuild_it(Language::Go);
}

#[test]
#[ignore = "needs an optimised build"]
fn the_rust_skeleton_runs_and_tokens_rebuild_it() {
    skeleton_runs_and_tokens_rebuild_it(Language::Rust);
}

#[test]
#[ignore = "needs an optimised build"]
fn results_depend_neither_on_jobs_nor_on_folders() {
    let desk = Desk::new().start("echo");
    desk.edit(
        "node.py",
        ECHO,
        "self.set_timer('late', 0.1); self.on_timer = lambda _: {}[object()]",
    );
    let (registry, assignment) = (orrery_scenarios::registry(), Assignment::load("echo").unwrap());
    let [one, three] = [1, 3].map(|jobs| {
        let built = Submission::open(&desk.current).unwrap().build(&assignment).unwrap();
        let options =
            Options { jobs, seeds: &|_| vec![7, 8, 9], stop_at_first: true, ..Options::default() };
        evaluate(&registry, &assignment, &built, &options).unwrap()
    });
    assert_eq!(one, three);
    assert!(format!("{one:?}").contains("KeyError"));
    assert!(one.requirements[0].failure.as_ref().unwrap().saved.is_some());
}

#[test]
#[ignore = "needs an optimised build"]
fn usual_slips_are_named_and_cost_no_hint() {
    let desk = Desk::new().start("raft");
    let start = "    def on_start(self, journal: list) -> None:";
    desk.edit("node.py", start, &format!("{start}\n        self.set_timer('election', 150)"));
    let printed = desk.run("hint", 0);
    for part in ["`election` to fire after 150s", "ever reported a `role`", "none was used"] {
        assert!(printed.contains(part), "{printed}");
    }
    desk.edit("node.py", "150)", "0.15); self.role = 'follower'");
    let printed = desk.run("hint", 0);
    assert!(printed.contains("1 of 4") && !printed.contains("a common mistake"), "{printed}");
}

#[test]
#[ignore = "needs an optimised build"]
fn a_failure_begins_with_its_exception_and_the_own_line() {
    let desk = Desk::new().start("echo");
    desk.edit("node.py", ECHO, "(lambda: (lambda: (lambda: request['absent'])())())()");
    let failure = &desk.failing("echo")["failure"];
    assert!(
        failure["sentence"].as_str().unwrap().ends_with("raised KeyError: 'absent'"),
        "{failure}"
    );
    assert!(failure["facts"][0].as_str().unwrap().starts_with("at node.py:"), "{failure}");
    let screen = format!("export screen {} --to violation", failure["token"].as_str().unwrap());
    desk.says(&screen, 0, "raised  KeyError: 'absent'");
}

#[test]
fn changed_tests_do_not_count_and_deleted_ones_come_back() {
    let desk = Desk::new().start("echo");
    desk.write("tests/echo.toml", "");
    std::fs::remove_file(desk.join("tests/ids.toml")).unwrap();
    desk.says("test", 1, "tests/echo.toml was changed");
    assert!(desk.join("tests/ids.toml").exists());
}

#[test]
#[ignore = "needs an optimised build"]
fn watching_tests_the_saved_code() {
    let desk = Desk::new().start("echo");
    let mut child = desk
        .command("test echo --watch --json")
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    let mut lines = BufReader::new(child.stdout.take().unwrap()).lines().map(Result::unwrap);
    let first = lines.next();
    let solved = r#"self.reply(request, {"type": "echo_ok", "echo": request["echo"]})"#;
    desk.write("saved", &desk.read("node.py").replace(ECHO, solved));
    std::fs::rename(desk.join("saved"), desk.join("node.py")).unwrap();
    let second = lines.next();
    child.kill().unwrap();
    child.wait().unwrap();
    assert!(first.unwrap().starts_with(r#"{"points":0,"#));
    assert!(second.unwrap().starts_with(r#"{"points":20,"#));
}

#[test]
#[expect(clippy::disallowed_methods, reason = "it waits for other processes")]
fn a_test_that_is_killed_leaves_no_folder() {
    let (desk, temporary) = (Desk::new().start("echo"), Desk::new());
    let wait_for = |is_reached: fn(usize) -> bool| {
        (0..3_000).any(|_| {
            std::thread::sleep(std::time::Duration::from_millis(10));
            is_reached(temporary.current.read_dir().unwrap().count())
        })
    };
    desk.write("node.py", "import time; time.sleep(60)");
    let mut child = desk.command("test").env("TMPDIR", &temporary.current).spawn().unwrap();
    let has_started = wait_for(|folders| 1 < folders);
    child.kill().unwrap();
    child.wait().unwrap();
    assert!(has_started && wait_for(|folders| folders == 0));
}

#[test]
#[ignore = "needs an optimised build"]
fn a_hand_in_repeats_and_has_the_sources_and_the_hints() {
    let desk = Desk::new().start("echo");
    desk.says("hint echo --again", 0, "0 of 4");
    for used in [1, 2, 3, 4, 4] {
        desk.says("hint echo", 0, &format!("{used} of 4"));
    }
    let [first, second] = ["a.zip", "b.zip"].map(|name| {
        desk.run(&format!("hand-in --out {name}"), 0);
        std::fs::read(desk.join(name)).unwrap()
    });
    assert_eq!(first, second);
    let submission = Submission::open(&desk.join("a.zip")).unwrap();
    assert!(submission.files.keys().eq(["node.py", "orrery.py", "submission.toml"]));
    assert_eq!(submission.marker.unwrap().hints["echo"], 4);
}

#[test]
fn a_virtual_environment_of_any_name_is_not_handed_in() {
    let desk = Desk::new().start("echo");
    let paths = "lib/mine.py lab/pyvenv.cfg lab/bin/tool.py old/Scripts/activate_this.py old/Lib/os.py \
        envs/ds/conda-meta/history envs/ds/LICENSE.txt copy/Lib/site-packages/pip/check.py \
        pyvenv.cfg bin/tool.py lib/python3.12/os.py";
    let mut files: Files = paths.split(' ').map(|path| (path.into(), vec![])).collect();
    orrery_course::files::write(&desk.current, &files).unwrap();
    desk.says(
        "hand-in",
        0,
        "with\n  lib/mine.py\n  node.py\n  orrery.py\n  submission.toml\nUpload",
    );

    files.extend((0..2_001).map(|number| (format!("lab/src/{number}.py"), vec![])));
    files.extend(["node.py", "lab/echo/node.py"].map(|path| (path.into(), vec![])));
    let unpacked = zip::unpack(&zip::pack(&files), |path| path != "pyvenv.cfg").unwrap();
    assert_eq!(unpacked.keys().collect::<Vec<_>>(), ["lab/echo/node.py", "lib/mine.py", "node.py"]);
}

#[test]
fn archives_of_other_tools_are_read_and_damaged_ones_refused() {
    let desk = Desk::new().start("echo --in go");
    std::fs::remove_file(desk.join("submission.toml")).unwrap();
    let path = desk.current.with_extension("zip");
    Command::new("python3")
        .args(["-m", "zipfile", "-c"])
        .args([&path, &desk.current])
        .status()
        .unwrap();
    let submission = Submission::open(&path).unwrap();
    assert_eq!(submission.language, Some(Language::Go));
    assert_eq!(submission, Submission::open(&desk.current).unwrap());

    // Our own archives cannot have such paths.
    let script = "import sys, zipfile
with zipfile.ZipFile(sys.argv[1], 'w') as archive:
    for name in '../a.py', '/b.py', 'c.py':
        archive.writestr(name, b'\\1')";
    Command::new("python3").args(["-c", script]).arg(&path).status().unwrap();
    let archive = std::fs::read(&path).unwrap();
    assert!(zip::unpack(&archive, |_| true).unwrap().keys().eq(["c.py"]));
    for at in 0..archive.len() {
        let mut damaged = archive.clone();
        damaged[at] ^= 0xff;
        assert!(
            zip::unpack(&damaged, |_| true)
                .unwrap_or_default()
                .values()
                .all(|content| *content == [1])
        );
    }
}

#[test]
fn wrong_commands_say_what_is_right() {
    let desk = Desk::new();
    desk.says("test", 2, "assignment start NAME");
    desk.says("assignment start ehco", 2, "did you mean `echo`");
    desk.says("assignment start invariants --in go", 2, "written in Python");
    let desk = desk.start("echo");
    desk.says("assignment start raft --out .", 2, "exists");
    desk.says("assignment start echo --in go --out .", 2, "exists");
    desk.says("assignment start echo --out tests", 2, "exists");
    desk.says("test uniqe --watch", 2, "did you mean `unique`");
    desk.says("hand-in --out node.py", 2, "`.zip`");
    std::fs::rename(desk.join("node.py"), desk.join("mine.py")).unwrap();
    desk.says("test", 2, "it must be node.py");
    desk.says("hand-in", 1, "it must be node.py");
}
