//! Sweeps as a user sees them: killed and continued, divided into shards and merged, and written as jobs.

use std::path::Path;
use std::process::{Command, Stdio};

use crate::support::{assert_refused, err, out, printed, scratch};

const SWEEP: [&str; 6] = ["sweep", "raft/chaos", "--bug", "R8", "--seeds", "0..24"];

/// How many runs a progress file has.
fn runs(path: &Path) -> usize {
    let text = std::fs::read(path).unwrap_or_default();
    text.split(|byte| *byte == b'\n').count().saturating_sub(2)
}

#[test]
#[ignore = "needs an optimised build"]
fn a_sweep_that_is_killed_goes_on_and_shards_merge_into_the_same_report() {
    let folder = scratch("killed");
    let whole = folder.orrery(&SWEEP);
    assert_eq!(whole.status.code(), Some(1), "{}", err(&whole));
    assert!(out(&whole).contains("seeds 0..24: ") && err(&whole).contains(" a second"));

    let kept = [&SWEEP[..], &["--progress", "killed.sweep"]].concat();
    let path = folder.join("killed.sweep");
    let mut command = folder.program();
    let mut child =
        command.args(&kept).stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
    while runs(&path) < 3 {
        assert!(child.try_wait().unwrap().is_none(), "it ended before it could be killed");
        std::hint::spin_loop();
    }
    // This is SIGKILL, so the program cannot clean up.
    child.kill().unwrap();
    child.wait().unwrap();
    let done = runs(&path);
    assert!((3..24).contains(&done), "{done} runs were there");
    let resumed = folder.orrery(&kept);
    assert!(
        err(&resumed).contains(&format!("killed.sweep has {done} of 24 runs")),
        "{}",
        err(&resumed)
    );
    assert_eq!((out(&resumed), resumed.status.code()), (out(&whole), Some(1)));

    for (number, name) in ["1.sweep", "2.sweep", "3.sweep"].into_iter().enumerate() {
        let part = [&SWEEP[..], &["--shard", "auto", "--progress", name]].concat();
        let mut command = folder.program();
        command.env("JOB_COMPLETION_INDEX", number.to_string()).env("ORRERY_SHARDS", "3");
        let part = command.args(part).output().unwrap();
        let read =
            format!("shard {}/3: JOB_COMPLETION_INDEX={number}, ORRERY_SHARDS=3", number + 1);
        assert!(err(&part).contains(&read), "{}", err(&part));
    }
    let merged =
        folder.orrery(&["merge", "3.sweep", "1.sweep", "2.sweep", "--out", "merged.sweep"]);
    assert_eq!((out(&merged), merged.status.code()), (out(&whole), Some(1)), "{}", err(&merged));
    let bytes = |name: &str| std::fs::read(folder.join(name)).unwrap();
    assert!(bytes("merged.sweep") == bytes("killed.sweep"));
    let refused = folder.orrery(&["merge", "3.sweep", "1.sweep"]);
    let missing = "sweep raft/chaos --bug R8 --seeds 0..24 --shard 2/3 --progress FILE";
    assert_refused(&refused, missing);
}

#[test]
fn a_sweep_is_written_as_a_job() {
    let folder = scratch("jobs");
    let emit = |more: &[&str]| {
        let emit = [
            "sweep",
            "raft/chaos",
            "--seeds",
            "0..10_000",
            "--set",
            "snapshot_after=200",
            "--shards",
            "4",
        ];
        printed(&folder.orrery(&[&emit[..], more].concat()), 0)
            .replace(env!("CARGO_BIN_EXE_orrery"), "/path/to/orrery")
    };
    insta::assert_snapshot!("job_slurm", emit(&["--emit", "slurm"]));
    insta::assert_snapshot!("job_github", emit(&["--emit", "github"]));
    let image = ["--emit", "k8s", "--image", "registry.example/orrery:1"];
    insta::assert_snapshot!("job_k8s", emit(&image));
    assert_refused(&folder.typed("sweep raft/chaos --seeds 0..9 --emit k8s"), "--image NAME");
}

/// A scenario in a file that no longer exists when the jobs run, with a value of several lines.
#[cfg(unix)]
#[test]
fn a_job_brings_its_scenario_along() {
    let folder = scratch("own");
    let path = folder.join("it's mine.toml");
    let text = "format = 1\ntitle = \"x\" # ${{ github.token }}\nprotocol = \"ping\"\nnodes = \"$x\"\n\
                stop_at = \"1s\"\nknobs = { x = 2 }\n";
    std::fs::write(&path, text).unwrap();
    let set = "check.always=[\n  \"One Answer Each\",\n]";
    let what = ["sweep", "it's mine.toml", "--seeds", "0..4", "--set", set, "--shards", "2"];
    let emit = |more: &[&str]| printed(&folder.orrery(&[&what[..], more].concat()), 0);
    insta::assert_snapshot!("own_k8s", emit(&["--emit", "k8s", "--image", "x # \"y\""]));
    let workflow = emit(&["--emit", "github"]);
    assert!(!workflow.contains("${{ github.token"), "{workflow}");
    // GitHub limits the length of a step that has an expression.
    let writing = workflow.split("- run:").find(|step| step.contains("protocol = ")).unwrap();
    assert!(!writing.contains("${{"), "{writing}");
    folder.write("job.sh", &emit(&["--emit", "slurm"]));
    std::fs::remove_file(path).unwrap();
    // This does what Slurm would do, one job after the other.
    let sbatch = "#!/bin/sh\ncat >job\ncase \"$*\" in\n*--array=1-2*) for SLURM_ARRAY_TASK_ID in 1 2; do\n\
                  export SLURM_ARRAY_TASK_ID; sh job >&2; done; echo 7 ;;\n*) sh job ;;\nesac\n";
    folder.write("sbatch", sbatch);
    let mut shell = Command::new("sh");
    shell.args(["-c", "PATH=.:$PATH sh job.sh"]).current_dir(&folder.current);
    let report = shell.output().unwrap();
    assert!(out(&report).starts_with("as expected"), "{}{}", out(&report), err(&report));
}

#[cfg(unix)]
#[test]
fn a_job_leaves_a_scenario_beside_its_program() {
    let folder = scratch("job-of-program");
    folder.write("orrery.py", include_str!("../../process/libraries/python/orrery.py"));
    folder.write("echo.py", include_str!("../../process/libraries/python/echo.py"));
    folder.write("s.toml", "protocol = 'process'\ncommand = 'python3 echo.py'\nnodes = 1\n");
    let job = printed(&folder.typed("sweep s.toml --seeds 0..2 --emit slurm"), 0);
    assert!(
        job.contains(" sweep s.toml --seeds 0..2 --shard") && !job.contains("echo.py"),
        "{job}"
    );
}

#[test]
fn a_matrix_of_github_has_an_end() {
    let folder = scratch("matrix");
    let sweep = "sweep ping/hello --seeds 0..999 --emit github";
    let emit = |shards: &str| folder.typed(&format!("{sweep} --shards {shards}"));
    assert_eq!(emit("256").status.code(), Some(0));
    assert_refused(&emit("257"), "--shards 256");
}

#[test]
#[ignore = "needs an optimised build"]
fn a_pattern_sweeps_every_scenario_that_matches() {
    let folder = scratch("pattern");
    let sweep = |more: &[&str]| folder.orrery(&[&["sweep", "--seeds", "0..20"], more].concat());
    let good = printed(&sweep(&["Ping/*"]), 0);
    assert!(good.contains("as expected  ping/lossy  seeds 0..20: 20 pass"), "{good}");
    assert!(good.ends_with("2 of 2 sweeps as expected, 40 runs\n"), "{good}");

    let parts = out(&sweep(&["paxos/roles-*"]));
    assert!(parts.contains("paxos/roles-chaos --set 'compare=no refusals' "), "{parts}");

    // Only `ping` has this bug.
    let bad = printed(&sweep(&["*/lossy", "--bug", "H1"]), 1);
    assert!(bad.contains("orrery tui ping/lossy@0+bug=H1~"), "{bad}");

    for (arguments, message) in [
        (&["nothing/*"][..], "no scenario matches"),
        (&["ping/*", "--conformance"], "`ping` has no conformance rules"),
        (&["ping/*", "--progress", "file"], "need one scenario"),
    ] {
        assert_refused(&sweep(arguments), message);
    }
}

#[test]
fn a_broken_conformance_rule_fails_a_sweep_and_its_token_repeats_and_shrinks() {
    let folder = scratch("conformance");
    let sweep = ["sweep", "raft/election", "--seeds", "0..2", "--bug", "R2"];
    assert_eq!(folder.orrery(&sweep).status.code(), Some(0));
    let text = out(&folder.orrery(&[&sweep[..], &["--conformance"]].concat()));
    assert!(text.contains("seed 0: fail Persistent State"), "{text}");
    let token = text.split_whitespace().find(|word| word.contains('~')).unwrap();
    for command in [
        &["replay", token][..],
        &["why", token],
        &["shrink", token, "--out", "small.toml"],
        &["run", "small.toml"],
    ] {
        let told = folder.orrery(command);
        assert!(
            out(&told).contains("Persistent State"),
            "{command:?}: {}{}",
            out(&told),
            err(&told)
        );
    }
    let explored = folder.orrery(&["explore", token]);
    assert!(err(&explored).contains("cannot check conformance rules"), "{}", err(&explored));
}

#[test]
#[ignore = "needs an optimised build"]
fn a_hunt_in_a_protocol_tells_a_story_that_its_token_repeats() {
    let folder = scratch("hunt");
    let json = |arguments: &[&str]| -> serde_json::Value {
        let output = folder.orrery(arguments);
        serde_json::from_str(&out(&output)).unwrap_or_else(|_| panic!("{}", err(&output)))
    };
    // Votes of an earlier term count. A sweep needs thirty million events to see that.
    let hunt =
        json(&["hunt", "Raft", "--bug", "R13", "--seed", "3", "--events", "1_000_000", "--json"]);
    let story = hunt["story"].as_array().unwrap();
    let lines: Vec<&str> = story.iter().filter_map(serde_json::Value::as_str).collect();
    let is_late_vote = |row: &[&str]| {
        row[0].contains("RequestVoteResponse yes") && row.concat().contains("[sent in #")
    };
    assert!(lines.windows(2).any(is_late_vote), "{story:#?}");
    assert!(story.len() <= 30, "{story:#?}");
    let again = json(&["replay", hunt["token"].as_str().unwrap(), "--json"]);
    assert_eq!(again["violation"]["rule"], hunt["rule"]);
}

#[test]
fn a_hunt_that_keeps_going_saves_a_file_for_each_violated_rule() {
    let folder = scratch("hunt-going");
    let json = |arguments: &[&str]| -> serde_json::Value {
        let output = folder.orrery(&[arguments, &["--json"]].concat());
        serde_json::from_str(&out(&output)).unwrap_or_else(|_| panic!("{}", err(&output)))
    };
    let rules = "check.never=['send Ping', 'send Pong']";
    let command = ["hunt", "ping/hello", "--set", rules, "--events", "500", "--out", "found.toml"];
    assert!(json(&command).get("failures").is_none());
    let hunt = json(&[&command[..], &["--keep-going"]].concat());
    let failures = hunt["failures"].as_array().unwrap();
    assert_eq!(failures.len(), 2, "{hunt}");
    assert_eq!(failures[1]["also_violates"][0], hunt["rule"]);
    for (failure, file) in failures.iter().zip(["found.toml", "found-2.toml"]) {
        assert_eq!(failure["file"], file);
        assert_eq!(json(&["run", file])["violation"]["rule"], failure["rule"]);
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_hunt_that_finds_nothing_says_what_it_covered_and_resumes() {
    let folder = scratch("hunt-nothing");
    // The length of the first sweep depends on the limit, so this hunt has no whole runs.
    let command = ["hunt", "raft/election-chaos", "--method", "episodes,rounds,exhaustive"];
    let hunt = |more: &[&str]| folder.orrery(&[&command, more].concat());
    let whole = hunt(&["--events", "100000"]);
    assert_eq!(whole.status.code(), Some(3));
    for part in [
        "nothing found",
        "in 1 configuration",
        "different steps",
        "messages never sent",
        "TimeoutNow",
    ] {
        assert!(out(&whole).contains(part), "{}", out(&whole));
    }
    hunt(&["--events", "50000", "--progress", "p"]);
    let resumed = hunt(&["--events", "100000", "--progress", "p"]);
    assert!(err(&resumed).starts_with("p has "), "{}", err(&resumed));
    assert_eq!(out(&resumed), out(&whole));
    let other = hunt(&["--seed", "9", "--progress", "p"]);
    assert!(err(&other).contains("belongs to a hunt with other"), "{}", err(&other));
    printed(&hunt(&["--vary", "nodes=3,many"]), 2);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_hunt_lists_stale_replies_only_on_request() {
    let folder = scratch("hunt-suspects");
    let command = ["hunt", "paxos/synod-chaos", "--method", "episodes", "--events", "10000"];
    let hunt = |more: &[&str]| out(&folder.orrery(&[&command, more].concat()));
    assert!(hunt(&["--all-suspects"]).contains("suspect  stale-reply/"));
    assert!(!hunt(&[]).contains("stale-reply"));
}

#[cfg(unix)]
#[test]
fn an_interrupted_sweep_tells_what_it_has_found() {
    use rustix::process::{Pid, Signal, kill_process};

    let folder = scratch("interrupted");
    let scenario = "format = 1\ntitle = 'Never as expected'\nprotocol = 'ping'\nnodes = 2\nstop_at = '1s'\nexpect.verdict = 'fail'";
    folder.write("a.toml", scenario);
    let mut command = folder.program();
    command.args(["sweep", "a.toml", "--seeds", "0..1000000", "--progress", "a.sweep"]);
    let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    while runs(&folder.join("a.sweep")) < 2 {
        assert!(child.try_wait().unwrap().is_none(), "it ended before the signal");
    }
    kill_process(Pid::from_child(&child), Signal::INT).unwrap();
    let output = child.wait_with_output().unwrap();
    let told = err(&output);
    assert!(told.contains("interrupted") && told.contains("seed 1: "), "{told}");
    assert_eq!(output.status.code(), None, "the signal ends it, so it has no verdict");
}
