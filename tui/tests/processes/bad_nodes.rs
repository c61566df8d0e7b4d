//! A node that misbehaves gets a verdict, and its run is recorded.

use crate::support::Folder;

const ECHO: &str = "orrery run maelstrom/echo --node-count 1 --time-limit 0.2 --rate 50";

/// Each mistake of `bad.py`, with what the verdict must say.
const MISTAKES: [(&str, &[&str]); 9] = [
    ("exits", &["n1 exited with code 1", "stderr: out of ideas"]),
    ("panics", &["stderr: panic: no map at 0x..\n"]),
    ("nonsense", &["n1 wrote a line that is not a message", "it wrote: hello", "standard error"]),
    ("bytes", &["n1 wrote bytes that are not text"]),
    ("gigabyte", &["n1 wrote too much in one line", "it wrote: xxx", "16 MiB"]),
    ("twice", &["n1 answered a request twice", "echo_ok"]),
    ("stranger", &["n1 wrote to an unknown address", r#""dest":"n9""#]),
    ("wrong-id", &["n1 answered a request that was never made", "101"]),
    ("malformed", &["n1 gave a malformed reply", "`echo`"]),
];

#[test]
fn a_verdict_names_node_time_line_and_expectation_in_turns_and_in_real_time() {
    let folder = Folder::python("mistakes");
    for (mistake, parts) in MISTAKES {
        for real_time in [false, true] {
            let run = format!(
                "{ECHO} --command 'python3 bad.py {mistake}' --set real_time={real_time} --record run.orrery"
            );
            let text = folder.run(
                &run,
                1,
                &[parts, &["fail  Node Protocol", "- at ", "- expected "]].concat(),
            );
            assert!(!text.contains('\u{1b}') && text.len() < 5_000, "{text}");
            folder.run("orrery why run.orrery", 0, &["Node Protocol"]);
        }
    }
    let passed = ["valid (echo)", "held:     Node Protocol\n"];
    let text = folder.run(&format!("{ECHO} --command 'python3 bad.py none'"), 0, &passed);
    assert!(!text.contains("lww_kv"), "{text}");
}

#[test]
fn a_node_that_hangs_in_half_a_line_is_quoted() {
    let run = format!(
        "{ECHO} --command 'python3 bad.py half-line' --set turn_limit=2s --record run.orrery"
    );
    Folder::python("hangs").run(
        &run,
        1,
        &["n1 did not answer within 2s", r#"line break: {"src":"#, "`turn_ok`"],
    );
}

#[test]
fn a_node_that_hangs_in_real_time_does_not_pass() {
    let folder = Folder::python("hangs-in-real-time");
    let run = |mistake| {
        format!(
            "{ECHO} --command 'python3 bad.py {mistake}' --set real_time=true --set turn_limit=3s"
        )
    };
    folder.run(&run("half-line"), 1, &["n1 stopped in the middle of a line", r#"break: {"src":"#]);
    folder.run(&run("hangs"), 3, &["n1 has written nothing since it got the request c"]);
}

#[test]
fn an_interrupted_run_in_real_time_is_recorded_and_has_no_verdict() {
    let folder = Folder::python("interrupted");
    let run = "orrery run maelstrom/echo --time-limit 600 --command 'python3 echo.py' --set real_time=true";
    // The note about real time comes just before the run.
    let interrupt = "until [ -s note ]; do sleep 0.1; done; sleep 2; kill -INT $$";
    let line = format!("({interrupt}) & exec {run} --record run.orrery 2>note");
    folder.run(&line, 3, &["the run was interrupted at "]);
    folder.run("orrery export screen run.orrery", 0, &["maelstrom/echo"]);
}

#[test]
fn a_node_that_does_not_start_is_explained() {
    let folder = Folder::python("start");
    folder.run(&format!("{ECHO} --command ./missing"), 1, &["n1 did not start", "missing"]);
    folder.run(&format!("{ECHO} --command echo.py"), 1, &["n1 did not start", "chmod"]);
    folder.run(&format!("{ECHO} --command true"), 1, &["n1 exited with code 0"]);
    folder.run(ECHO, 2, &["--command"]);
}

#[test]
fn a_node_that_reads_the_clock_is_named_with_its_handler() {
    let run = format!("{ECHO} --command 'python3 bad.py clock'");
    Folder::python("clock").run(
        &run,
        1,
        &["n1 is not deterministic in on_request(echo)", "first: ", "again: {"],
    );
}

#[test]
fn maelstroms_rules_ignore_stray_lines_but_not_malformed_replies() {
    let folder = Folder::python("lenient");
    for (mistake, code) in [("nonsense", 0), ("twice", 0), ("malformed", 1)] {
        folder.run(
            &format!("{ECHO} --command 'python3 bad.py {mistake}' --as-maelstrom -q"),
            code,
            &[],
        );
    }
}

#[test]
fn a_node_that_refuses_unknown_keys_runs_in_real_time() {
    Folder::python("strict").run(
        &format!("{ECHO} --command 'python3 bad.py strict'"),
        0,
        &["real time"],
    );
}

#[test]
fn wrong_settings_say_what_would_be_right() {
    let folder = Folder::python("settings");
    for (option, part) in [
        ("--nemesis flood", "partition, kill or pause"),
        ("--latency-dist normal", "exponential"),
        ("--availability 2", "from 0 to 1"),
        ("--topology star", "grid"),
        ("--node-count 5000", "at most 100"),
    ] {
        folder.run(&format!("orrery run maelstrom/broadcast --bin ./node {option}"), 2, &[part]);
    }
}
