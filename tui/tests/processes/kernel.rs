//! The rules of the simulated kernel that need the engine, and their revisions.

use super::linux::write_scenario;
use super::support::Folder;

fn folder(name: &str) -> Folder {
    Folder::new(&format!("kernel-{name}"), "tui/tests/processes/kernel")
}

#[test]
#[ignore = "needs tracing"]
fn files_of_an_earlier_release_keep_their_rules() {
    let folder = folder("released");
    folder.run(r#"cp "$ROOT"/tui/tests/released/linux-* ."#, 0, &[]);
    folder.run("orrery replay linux-roles.orrery", 0, &["the same"]);
    folder.run("orrery replay linux-power.orrery", 0, &["the same"]);
    // It rewrites a file under revision 4, which its scenario does not name.
    folder.run("orrery replay revision-4.orrery", 0, &["the same"]);
    folder.run("orrery run linux-devices.toml --record r.orrery", 1, &["Programs Do Not Fail"]);
    folder.run("orrery replay r.orrery", 0, &["the same", "verdict fail"]);
    folder.run("orrery run linux-devices.toml --set kernel_revision=3 --set stop_at=1s", 0, &[]);
    folder.run(
        "orrery run linux-devices.toml --set kernel_revision=99",
        2,
        &["`kernel_revision` 2 to"],
    );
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
    folder.run("orrery run s.toml --set kernel_revision=3", 1, &[]);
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
        ("echo two >file", 7, "--set kernel_revision=4", false),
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
    for (workload, rest) in [
        ("g-counter", ""),
        ("g-set", "parameters.settle = 30.5"),
        ("g-set", "stop_at = '45s'"),
        ("g-set", ""),
    ] {
        write_store(
            &folder,
            workload,
            "patience = '1s'",
            &format!("nodes = 1\nswarm = {{}}\n{rest}"),
        );
        folder.run(sweep, 0, &[]);
    }
    folder.run(&format!("{sweep} --set kernel_revision=4"), 3, &["answered no final read"]);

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
    folder.run("orrery run s.toml --set kernel_revision=4", 1, &["the final read of n1 lacks"]);

    // Each of the entries must still have all numbers, and must answer.
    write_store(&folder, "g-set", "until = '5s', entries = ['n3', 'n1']", rest);
    folder.run("orrery run s.toml", 1, &["lacks"]);
    write_store(&folder, "g-set", "until = '5s', entries = ['n2']", rest);
    folder.run("orrery run s.toml", 3, &[]);
}
