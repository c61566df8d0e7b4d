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
