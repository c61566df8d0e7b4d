//! The default faults find six classic mistakes in Python nodes and in Linux programs, and pass their correct twins.
//!
//! The tests try a sample. With `ORRERY_ALL` they try every mistake at every pace, with three seeds.

use super::support::Folder;

const FOLDER: &str = "process/tests/processes/classics";
/// Each mistake, with the rule that it violates as a node and as a Linux program.
const MISTAKES: [(&str, &str, &str); 6] = [
    ("retry_without_key", "times > 1", "times > 1"),
    ("lock_without_fencing", "never decreases (token)", "never decreases (token)"),
    ("lease_from_reply", "token < max(token)", "linearizability"),
    ("deposed_leader", "linearizability", "linearizability"),
    ("ack_before_sync", "linearizability", "linearizability"),
    ("dual_write", "both agree", "both agree"),
];
const PACES: [&str; 4] = ["pace=1", "pace=15", "pace=1000", "pace=15 --set ticks=true"];
/// A hunt in Python makes about so many events in a minute on one core.
const EVENTS: u64 = 300_000;

fn seeds() -> std::ops::Range<u64> {
    1..if crate::tests_all() { 4 } else { 2 }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_hunt_finds_the_mistakes_of_python_nodes() {
    let folder = Folder::new("classic-nodes", &format!("{FOLDER}/nodes"));
    folder.run("cp \"$ROOT\"/process/libraries/python/orrery.py .", 0, &[]);
    for (name, rule, _) in MISTAKES {
        for pace in PACES {
            if !crate::tests_all() && (name, pace) != ("lock_without_fencing", "pace=1000") {
                continue;
            }
            let hunt = format!("orrery hunt {name}.toml --set {pace}");
            // The hunt misses this cell: a run has 15,000 ticks, so a minute holds only some twenty.
            let is_missed = name == "deposed_leader" && pace.contains("ticks");
            for seed in seeds().filter(|_| !is_missed) {
                folder.run(
                    &format!("{hunt} --set wrong=true --seed {seed} --events {EVENTS}"),
                    1,
                    &[rule],
                );
            }
            let events = if crate::tests_all() { EVENTS } else { 5_000 };
            folder.run(&format!("{hunt} --events {events}"), 3, &["nothing found"]);
        }
    }
}

#[test]
#[ignore = "needs tracing"]
fn a_short_sweep_finds_the_mistakes_of_linux_programs() {
    let folder = Folder::new("classic-machines", &format!("{FOLDER}/machines"));
    for (name, _, rule) in MISTAKES {
        if !crate::tests_all() && name != "retry_without_key" {
            continue;
        }
        let sweep = format!("orrery sweep {name}.toml --set verify=false --stop-at-failure");
        // Fewer than one run in ten shows these two, so twenty runs often miss them.
        let is_rare = matches!(name, "lock_without_fencing" | "lease_from_reply");
        let runs = if is_rare { 60 } else { 20 };
        if is_rare {
            print_rate(&folder, name, runs);
        }
        for first in seeds().map(|seed| runs * (seed - 1)) {
            folder.run(
                &format!("{sweep} --set wrong=true --seeds {first}..{}", first + runs),
                1,
                &[rule],
            );
        }
        folder.run(
            &format!("{sweep} --seeds 0..{}", if crate::tests_all() { 20 } else { 2 }),
            0,
            &[],
        );
    }
}

/// Prints how many runs show a mistake. `docs/test/linux.md` states these counts.
#[expect(clippy::print_stdout, reason = "the nightly job reports these counts")]
fn print_rate(folder: &Folder, name: &str, runs: u64) {
    let sweep = format!("orrery sweep {name}.toml --set verify=false --set wrong=true --json");
    let printed = folder.run(&format!("{sweep} --seeds 0..{runs} 2>/dev/null"), 1, &[]);
    let report: serde_json::Value = serde_json::from_str(&printed).unwrap();
    println!("{name}: {} of {runs} runs show the mistake", report["counts"]["fail"]);
}

/// Nodes with a lease of 15 s, in a file of format 1.
fn with_fixed_swarm(name: &str) -> Folder {
    let lines = "stop_at = \"100s\"\nswarm = { until = \"20s\", pauses = 4 }";
    let folder = Folder::new(name, &format!("{FOLDER}/nodes"));
    folder.run("cp \"$ROOT\"/process/libraries/python/orrery.py .", 0, &[]);
    let text = folder.read("lease_from_reply.toml");
    let text = text.replace("format = 2", "format = 1").replace("swarm = {}", lines);
    folder.write("fixed.toml", &text.replace("pace = 1,", "pace = 15,"));
    folder
}

#[test]
#[ignore = "needs an optimised build"]
fn a_sweep_of_format_1_names_a_timeout_that_it_cannot_outlast() {
    let folder = with_fixed_swarm("long-timeout");
    let sweep = "orrery sweep fixed.toml --seeds 0..20";
    let shown = folder.run(sweep, 0, &["a timeout: ", "swarm.outage = "]);
    let keys = ["swarm.outage = ", "swarm.until = ", "stop_at = "];
    let proposed =
        shown.lines().map(str::trim).filter(|it| keys.iter().any(|key| it.starts_with(key)));
    let options: Vec<_> = proposed.map(|it| format!("--set {}", it.replace(' ', ""))).collect();
    let shown = folder.run(&format!("{sweep} {}", options.join(" ")), 0, &[]);
    assert!(!shown.contains("a timeout: "), "{shown}");
}

#[test]
#[ignore = "needs an optimised build"]
fn a_hunt_that_has_tested_nothing_has_an_exit_code_of_its_own() {
    let folder = with_fixed_swarm("nothing-tested");
    let hunt = "orrery hunt fixed.toml --events 2000";
    folder.run(hunt, 3, &["nothing found", "longest timer ", "no crash"]);
    folder.run("sed -i.old 's/note job where token </note job where tokn </' fixed.toml", 0, &[]);
    folder.run(hunt, 3, &["left out: ", "no field `tokn`"]);
    for events in [1_000, 2_000, 4_000] {
        let hunt = format!("orrery hunt fixed.toml --events {events} --set 'check.goals=[]'");
        folder.run(&hunt, 2, &["nothing tested", "no field `tokn`"]);
    }
}
