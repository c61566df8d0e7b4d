//! A node that misbehaves gets a verdict, and its run is recorded.

use crate::processes::support::Folder;

const ECHO: &str =
    "orrery run maelstrom/echo --node-count 1 --time-limit 0.2 --rate 50 --set lag_limit=60s";

/// Each mistake of `bad.py`, with what the verdict must say.
const MISTAKES: [(&str, &[&str]); 8] = [
    ("exits", &["n1 exited with code 1", "stderr: out of ideas"]),
    ("panics", &["stderr: panic: no map at 0x..\n"]),
    ("nonsense", &["n1 wrote a line that is not a message", "it wrote: hello", "standard error"]),
    ("bytes", &["n1 wrote bytes that are not text"]),
    ("twice", &["n1 answered a request twice", "echo_ok"]),
    ("stranger", &["n1 wrote to an unknown address", r#""dest":"n9""#]),
    ("wrong-id", &["n1 answered a request that was never made", "101"]),
    ("malformed", &["n1 gave a malformed reply", "`echo`"]),
];

#[test]
#[ignore = "needs an optimised build"]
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
                &[parts, &["fail  Node Protocol", "  A  n1 ", "\nA ", "-  expected "]].concat(),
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
#[ignore = "needs an optimised build"]
fn too_much_output_is_unknown_and_names_the_key_that_allows_more() {
    let folder = Folder::python("output");
    for (setting, limit) in [
        ("real_time=false", "16 MiB"),
        ("real_time=true", "16 MiB"),
        ("memory_limit=1280", "20 MiB"),
    ] {
        let run = format!("{ECHO} --command 'python3 bad.py gigabyte' --set {setting}");
        folder.run(
            &run,
            3,
            &["n1 wrote too much in one line", "it wrote: xxx", "`memory_limit`", limit],
        );
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_node_that_hangs_in_half_a_line_is_quoted() {
    let run = format!(
        "{ECHO} --command 'python3 bad.py half-line' --set turn_limit=2s --record run.orrery"
    );
    Folder::python("hangs").run(
        &run,
        3,
        &["n1 did not answer within 2s", r#"line break: {"src":"#, "`turn_ok`"],
    );
}

#[test]
#[ignore = "needs an optimised build"]
fn a_node_that_hangs_in_real_time_does_not_pass() {
    let folder = Folder::python("hangs-in-real-time");
    let run = |mistake| {
        format!(
            "{ECHO} --command 'python3 bad.py {mistake}' --set real_time=true --set turn_limit=3s"
        )
    };
    folder.run(&run("half-line"), 3, &["n1 stopped in the middle of a line", r#"break: {"src":"#]);
    folder.run(&run("hangs"), 3, &["n1 has written nothing since it got the request c"]);
}

#[test]
fn an_interrupted_run_in_real_time_is_recorded_and_has_no_verdict() {
    let folder = Folder::python("interrupted");
    let run = "orrery run maelstrom/echo --time-limit 600 --command 'python3 echo.py' --set real_time=true --set lag_limit=60s";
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
#[ignore = "needs an optimised build"]
fn maelstroms_rules_ignore_only_replies_that_nobody_awaits() {
    let folder = Folder::python("lenient");
    for (mistake, code) in [("nonsense", 1), ("stranger", 1), ("twice", 0), ("malformed", 1)] {
        folder.run(
            &format!("{ECHO} --command 'python3 bad.py {mistake}' --as-maelstrom -q"),
            code,
            &[],
        );
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_node_that_refuses_unknown_keys_runs_in_real_time() {
    let folder = Folder::python("strict");
    for mistake in ["strict", "complains", "repeats-init"] {
        folder.run(&format!("{ECHO} --command 'python3 bad.py {mistake}'"), 0, &["real time"]);
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_node_that_skips_lines_with_unknown_keys_runs_in_real_time() {
    Folder::python("skips").run(
        &format!("{ECHO} --command 'python3 bad.py skips'"),
        0,
        &["real time"],
    );
}

#[test]
#[ignore = "needs an optimised build"]
fn turns_hide_no_mistake_in_the_answer_to_init() {
    let folder = Folder::python("init");
    for (mistake, part) in [
        ("no-init", "n1 has still not answered `init`"),
        ("init-type", "expected `init_ok`"),
        ("init-id", "with 1 as `in_reply_to`"),
    ] {
        folder.run(&format!("{ECHO} --turns --command 'python3 bad.py {mistake}'"), 1, &[part]);
    }
}

#[test]
#[cfg(target_os = "linux")]
fn a_refused_write_names_the_isolation() {
    let run = format!("{ECHO} --command 'python3 bad.py log-file' || true");
    let text = Folder::python("log-file").run(&run, 0, &[]);
    assert!(text.contains("nodes are isolated") || text.contains("not isolated"), "{text}");
}

#[test]
#[ignore = "needs an optimised build"]
fn a_loop_of_messages_needs_a_latency() {
    let (folder, run) =
        (Folder::python("polls"), format!("{ECHO} --command 'python3 bad.py polls' --json"));
    folder.run(&run, 3, &["the clock stands still", "--latency"]);
    folder.run(&format!("{run} --latency 500"), 0, &[]);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_machine_that_falls_behind_gives_no_verdict() {
    let folder = Folder::python("behind");
    let run = "orrery run maelstrom/echo --node-count 1 --time-limit 600 --command 'python3 echo.py' --set real_time=true";
    let stall = "while kill -STOP $$; do sleep 1.5; kill -CONT $$; sleep 1; done";
    let line = format!("({stall}) >/dev/null 2>&1 & exec {run}");
    folder.run(&line, 3, &["this machine fell more than 1s behind", "behind:   "]);
}

#[test]
#[ignore = "needs an optimised build"]
fn real_time_shows_replies_and_refuses_a_wrong_output_before_the_run() {
    let folder = Folder::python("replies");
    let run = format!("{ECHO} --command 'python3 echo.py' --set real_time=true --record");
    folder.run(&format!("{run} missing/run.orrery"), 2, &["cannot write missing/run.orrery"]);
    folder.run(&format!("{run} run.orrery --shrink"), 2, &["`--shrink` needs a reproducible run"]);
    folder.run(&format!("{run} run.orrery"), 0, &["valid (echo)"]);
    let text = folder.run("orrery export jsonl run.orrery", 0, &["replies echo_ok to c1"]);
    assert!(!text.contains("timer output"), "{text}");
}

#[test]
fn wrong_settings_say_what_would_be_right() {
    let folder = Folder::python("settings");
    for (option, part) in [
        ("--nemesis flood", "partition, kill or pause"),
        ("--latency-dist normal", "exponential"),
        ("--availability 2", "from 0 to 1"),
        ("--nodes a,b", "n1,n2,n3"),
        ("--topology star", "grid"),
        ("--node-count 5000", "at most 100"),
    ] {
        folder.run(&format!("orrery run maelstrom/broadcast --bin ./node {option}"), 2, &[part]);
    }
}
