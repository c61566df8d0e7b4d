//! The rules of the simulated kernel that need the engine, and files that name an earlier kernel.

use super::judging::write_task;
use super::linux::write_scenario;
use super::support::Folder;

const NOTE: &str = "`kernel_revision` has no effect";

fn folder(name: &str) -> Folder {
    Folder::new(&format!("kernel-{name}"), "process/tests/processes/kernel")
}

#[test]
#[ignore = "needs tracing"]
fn recordings_of_earlier_kernels_open_without_a_note() {
    let folder = folder("released");
    folder.run(r#"cp "$ROOT"/tui/tests/released/linux-* ."#, 0, &[]);
    for name in ["linux-roles", "linux-power", "revision-4"] {
        let text = folder.run(&format!("orrery export jsonl {name}.orrery"), 0, &["start"]);
        // Today's kernel may give another run.
        let replayed = folder.run(&format!("orrery replay {name}.orrery || [ $? = 1 ]"), 0, &[]);
        assert!(!format!("{text}{replayed}").contains(NOTE), "{text}{replayed}");
    }
    // It has saved a fault of its kernel, in which `/dev/shm` was on the disk.
    folder.run("orrery run linux-devices.toml --set stop_at=1s", 0, &[]);
}

#[test]
#[ignore = "needs tracing"]
fn a_server_that_release_0_2_0_has_written_runs() {
    let folder = Folder::new("kernel-server", "tui/tests/released/0.2.0/linux");
    folder.run("orrery run scenario.toml", 0, &["linearizable"]);
}

/// Release 0.1.8 has saved these, under the `kernel_revision` in their names.
#[test]
#[ignore = "needs tracing"]
fn failures_of_earlier_kernels_still_fail_by_their_rule() {
    let folder = Folder::new("kernel-saved", "process/tests/processes/classics/machines");
    folder.run(r#"cp "$ROOT"/process/tests/processes/kernel/saved/* ."#, 0, &[]);
    for (name, rule) in [
        ("ack_before_sync-2", "linearizability"),
        ("ack_before_sync-3", "linearizability"),
        ("ack_before_sync-4", "linearizability"),
        ("retry_without_key-3", "times > 1"),
    ] {
        let text = folder.run(&format!("orrery run {name}.toml"), 1, &[rule]);
        assert!(!text.contains(NOTE), "{text}");
    }
}

#[test]
#[ignore = "needs tracing"]
fn a_named_kernel_changes_no_run_and_gets_one_note() {
    let folder = folder("named");
    let run = |options: &str, notes: usize| {
        let line = format!("orrery run s.toml {options} --json >report.json");
        assert_eq!(folder.run(&line, 1, &[]).matches(NOTE).count(), notes, "{line}");
        let report: serde_json::Value = serde_json::from_str(&folder.read("report.json")).unwrap();
        report["digest"].as_str().unwrap().to_owned()
    };
    let command = "echo text >file; sync; false";
    write_scenario(&folder, command, "");
    let digest = run("", 0);
    assert_eq!(run("--set kernel_revision=2", 1), digest);
    write_scenario(&folder, command, "parameters.kernel_revision = 3");
    assert_eq!(run("", 1), digest);
    assert_eq!(run("--set kernel_revision=99", 1), digest);

    folder.run("orrery shrink s.toml --max-runs 2 --out saved.toml", 0, &[]);
    assert!(!folder.read("saved.toml").contains("kernel_revision ="));
}

#[test]
#[ignore = "needs tracing"]
fn an_assignment_is_graded_on_the_kernel_of_a_run() {
    let folder = folder("graded");
    // Earlier kernels had `/dev/shm` on the disk.
    let scenario = r#"protocol = 'linux'
        nodes = 1
        check.goals = [{ name = 'two devices', when = 'note print where text = "True"' }]"#;
    let node = "import os\nprint(os.stat('.').st_dev != os.stat('/dev/shm').st_dev)";
    for (student, line, notes) in [("ada", "", 0), ("bob", "parameters.kernel_revision = 2", 1)] {
        write_task(&folder, &format!("{scenario}\n{line}"));
        folder.run(&format!("orrery assignment start ./task --out {student}"), 0, &[]);
        folder.write(&format!("{student}/node.py"), node);
        let text = folder.run(&format!("cd {student} && orrery test"), 0, &["1 of 1 points"]);
        assert_eq!(text.matches(NOTE).count(), notes, "{text}");
    }
}

#[test]
#[ignore = "needs tracing"]
fn deadlines_keep_their_clock() {
    let folder = folder("deadlines");
    folder.run("cc -pthread deadlines.c -o deadlines", 0, &[]);
    folder.run("orrery run deadlines.toml --set jump=-3s --set wait=8", 0, &[]);
    folder.run("orrery run deadlines.toml --set jump=+3s --set wait=2", 0, &[]);
}

#[test]
#[ignore = "needs tracing"]
fn long_messages_split_between_machines() {
    let folder = folder("messages");
    folder.run("cc messages.c -o messages", 0, &[]);
    folder.run("orrery run messages.toml --set length=1400", 0, &[]);
    folder.run("orrery run messages.toml", 1, &["came in parts"]);
}

#[test]
#[ignore = "needs tracing"]
fn the_kernel_writes_old_changes_back() {
    let folder = folder("writeback");
    let crash = |at: u32| {
        format!("{{ at = '{at}s', crash = 'n1' }}, {{ at = '{}s', restart = 'n1' }}", at + 1)
    };
    // ext4 commits a name within 5 s, and writes data within 35 s.
    for (check, at, is_safe) in
        [("-e", 3, false), ("-e", 6, true), ("-s", 28, false), ("-s", 36, true)]
    {
        let command = format!(
            "[ -e ran ] && {{ [ {check} file ] || exit 1; exit 0; }}; : >ran; sync; echo text >file; while sleep 1; do echo >>log; done"
        );
        let rest = format!("plan = [{}]\ncheck.always = ['Programs Do Not Fail']", crash(at));
        write_scenario(&folder, &command, &rest);
        let options = "--set crash_kind=power --set nodes=1 --set stop_at=40s --set verify=false";
        let sweep = format!("orrery sweep s.toml {options} --seeds 0..6 --stop-at-failure");
        folder.run(&sweep, i32::from(!is_safe), &[]);
    }
}

#[test]
#[ignore = "needs tracing"]
fn only_the_timers_of_programs_count_as_timeouts() {
    let folder = folder("timeouts");
    folder.run("orrery new server store", 0, &[]);
    // Its longest timer has half a second. The kernel writes back after 5 s, and TCP waits for minutes.
    let text = folder.read("store/scenario.toml");
    let text = text.replace("format = 2", "format = 1").replace("outage = \"500ms\", ", "");
    folder.write("store/s.toml", &text);
    let sweep = "orrery sweep store/s.toml --seeds 0..2 --set verify=false";
    let hunt = "orrery hunt store/s.toml --events 200 --set verify=false";
    let shown = folder.run(sweep, 0, &[]);
    assert!(!shown.contains("a timeout: "), "{shown}");
    folder.run(hunt, 3, &["longest timer 500 ms"]);

    let command = "sleep 15 & python3 server.py";
    folder.write("store/s.toml", &text.replace("python3 server.py", command));
    folder.run(sweep, 0, &["a node sets a timer of 15 s"]);
    folder.run(hunt, 3, &["longest timer 15 s"]);

    // These processes are preempted, but never sleep.
    let rest = "swarm = { until = '1s', pauses = 1 }\ncheck.always = ['Programs Do Not Fail']";
    write_scenario(&folder, "seq 100000 | sort >file; sync", rest);
    folder.run("orrery hunt s.toml --events 200", 3, &["no timer"]);
}

#[test]
#[ignore = "needs tracing"]
fn a_sync_takes_time_unless_the_scenario_says_otherwise() {
    let folder = folder("sync-time");
    let command = "a=$(date +%s%N); for i in $(seq 10); do sync .; done; [ $(($(date +%s%N) - a)) -gt 40000000 ]";
    write_scenario(&folder, command, "check.always = ['Programs Do Not Fail']");
    folder.run("orrery run s.toml", 0, &[]);
    folder.run("orrery run s.toml --set disk.torn=10%", 0, &[]);
    folder.run("orrery shrink s.toml --set disk.sync=0s --max-runs 3 --out fast.toml", 0, &[]);
    folder.run("orrery run fast.toml", 1, &[]);
}

#[test]
#[ignore = "needs tracing"]
fn ext4_writes_a_rewritten_file_when_it_is_closed() {
    let folder = folder("rewrites");
    let python = |code: &str| format!("python3 -S -c \"import os; {code}\"");
    let by_descriptor =
        python("f = os.open('file', os.O_WRONLY); os.ftruncate(f, 0); os.write(f, b'two')");
    let by_path = python("os.truncate('file', 0); open('file', 'a').write('two')");
    // The rewrite is at 1 s, and the next commit at 5 s.
    for (rewrite, crash, option, is_safe) in [
        ("echo two >file", 7, "", true),
        (&by_descriptor, 7, "", true),
        (&by_path, 7, "", true),
        ("echo two >file", 3, "", false),
        ("exec 3>file; echo two >&3", 7, "", false),
        ("echo two >>file", 7, "", false),
        (": >file; echo two >>file", 7, "", false),
        ("rm file; echo two >file", 7, "", false),
        ("echo two >file", 7, "--set file_system=posix", false),
    ] {
        let command = format!(
            "[ -e ran ] && exec grep -q two file; echo one >file; : >ran; sync; sleep 1; {rewrite}; sleep 99"
        );
        let rest = format!(
            "plan = [{{ at = '{crash}s', crash = 'n1' }}, {{ at = '8s', restart = 'n1' }}]
            check.always = ['Programs Do Not Fail']"
        );
        write_scenario(&folder, &command, &rest);
        let options = "--set crash_kind=power --set nodes=1 --set stop_at=9s --set verify=false";
        let sweep =
            format!("orrery sweep s.toml {options} {option} --seeds 0..10 --stop-at-failure");
        folder.run(&sweep, i32::from(!is_safe), &[]);
    }
}

/// Writes a scenario whose client keeps its numbers in a file. The client of n2 never answers.
fn write_store(folder: &Folder, workload: &str, clients: &str, rest: &str) {
    let scenario = format!(
        "format = 2
        title = 'A store'
        protocol = 'linux'
        command = 'sleep 99999'
        client = 'python3 -S store.py {workload}'
        clients = {{ count = 1, mix = {{ add = 1 }}, think = '2s', {clients} }}
        parameters.workload = '{workload}'
        parameters.verify = false
        {rest}"
    );
    folder.write("s.toml", &scenario);
}

#[test]
#[ignore = "needs tracing"]
fn a_workload_without_stated_times_has_final_reads() {
    let folder = folder("default-times");
    let sweep = "orrery sweep s.toml --seeds 0..2";
    let workloads = [
        ("g-counter", ""),
        ("g-set", "parameters.settle = 30.5"),
        ("g-set", "stop_at = '45s'"),
        ("g-set", ""),
    ];
    for (workload, rest) in crate::sample(&workloads[3..], &workloads) {
        write_store(
            &folder,
            workload,
            "patience = '1s'",
            &format!("nodes = 1\nswarm = {{}}\n{rest}"),
        );
        folder.run(sweep, 0, &[]);
    }

    folder.write("store.py", &folder.read("store.py").replace("os.fsync(file.fileno())", ""));
    let sweep = "orrery sweep s.toml --seeds 0..10 --set crash_kind=power --stop-at-failure";
    folder.run(sweep, 1, &["the final read of n1 lacks"]);
}

#[test]
#[ignore = "needs tracing"]
fn final_reads_go_to_the_nodes_that_clients_ask() {
    let folder = folder("entries");
    let rest = "nodes = 3\nstop_at = '10s'\nparameters.settle = 1";
    for workload in ["g-counter", "g-set"] {
        write_store(&folder, workload, "until = '5s', entries = ['n3']", rest);
        folder.run("orrery run s.toml", 0, &[]);
    }

    // Each of the entries must still have all numbers, and must answer.
    write_store(&folder, "g-set", "until = '5s', entries = ['n3', 'n1']", rest);
    folder.run("orrery run s.toml", 1, &["lacks"]);
    write_store(&folder, "g-set", "until = '5s', entries = ['n2']", rest);
    folder.run("orrery run s.toml", 3, &[]);
}
