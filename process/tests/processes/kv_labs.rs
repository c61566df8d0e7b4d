//! MIT's key/value labs, with a program that has their interfaces. The name of a key switches a mistake on.

use orrery_harness::{Case, Registry, Subject, Verdict};
use orrery_process::lab::{Explanation, Layout, Part, Rule, Trial};
use orrery_run::verdict::PropertyStatus;
use orrery_scenarios::Scenario;

use super::support::{Folder, ROOT};

const FIXTURE: &str = "process/tests/processes/go/kv";
/// The response to a request at 100 ms is lost.
const LOST_RESPONSE: &str = r#"{ name = "loss", at = "99ms", disturb = { from = "n1", loss = "100%" } }, { at = "150ms", heal = "loss" }"#;
const RESTART: &str = r#"{ at = "500ms", crash = "n1" }, { at = "510ms", restart = "n1" }"#;

struct Lab {
    subject: Subject,
    folder: &'static str,
    part: Part,
    groups: &'static str,
    nodes: u32,
}

impl Lab {
    fn new(folder: &'static str, part: Part) -> Self {
        let (groups, nodes) = match part {
            Part::Server | Part::Lock => ("{ gid = 0, servers = 1 }", 2),
            Part::Service | Part::Compaction => ("{ gid = 0, servers = 3 }", 4),
            _ => {
                ("{ gid = 1, servers = 3 }, { gid = 2, servers = 3 }, { gid = 0, servers = 1 }", 8)
            }
        };
        Self { subject: orrery_process::subject(), folder, part, groups, nodes }
    }

    fn ask(&self, ms: u64, operation: &str) -> String {
        let clients = self.nodes;
        format!(
            r#"{{ at = "{ms}ms", request = {{ client = "c1", to = "n{clients}", operation = {{ {operation} }} }} }}"#
        )
    }

    fn write(&self, kind: &str) -> String {
        self.ask(100, &format!(r#"{kind} = {{ client = 1, key = "$key", value = "<1>" }}"#))
    }

    fn run(&self, key: &str, plan: &[&str]) -> (Trial, Case) {
        let Self { subject, folder, part, groups, nodes } = self;
        let storm_limit = if *nodes > 2 { "storm_limit = 100" } else { "" };
        let text = format!(
            r#"format = 1
            title = "A twin"
            protocol = "process"
            command = ["{ROOT}/{FIXTURE}/{folder}"]
            nodes = {nodes}
            stop_at = "30s"
            knobs = {{ key = "{key}" }}
            link = {{ latency = "2ms" }}
            clients = {{ count = 1 }}
            plan = [{}]
            [parameters]
            kv_lab = "{}"
            verify = false
            [parameters.config]
            calm_ms = 1000
            keep_alive = true
            cites_panics = true
            silent_get_state = true
            groups = [{groups}]
            keys = ["{key}"]
            final_locks = {}
            {storm_limit}"#,
            plan.join(", "),
            part.name(),
            *part == Part::Lock
        );
        let registry = Registry::default().with(subject.clone());
        let case =
            Scenario::from_text("twin", &text).unwrap().case(&registry, None, &[], &[]).unwrap();
        (Trial::of(subject, *part, &case).unwrap(), case)
    }

    #[track_caller]
    fn passes(&self, key: &str, plan: &[&str]) {
        let (Trial { report, properties, .. }, _) = self.run(key, plan);
        assert_eq!(report.verdict, Verdict::Pass, "{:?}", report.violation);
        assert!(properties.iter().all(|it| it.status == PropertyStatus::Held), "{properties:?}");
    }

    /// Returns all that is told about the failure, which must have these `parts`.
    #[track_caller]
    fn fails(&self, key: &str, plan: &[&str], rule: &str, parts: &[&str]) -> String {
        let (trial, case) = self.run(key, plan);
        let failure = trial.report.violation.expect(rule);
        let told = Explanation::of(&self.subject, &case, &failure).unwrap();
        let text = [told.story, failure.facts].concat().join("\n") + &told.beyond_the_lab.concat();
        assert_eq!((trial.report.verdict, &*failure.rule), (Verdict::Fail, rule), "{text}");
        assert!(Rule::named(rule).is_some());
        for part in parts {
            assert!(crate::support::has(&text, part), "no `{part}` in:\n{text}");
        }
        text
    }
}

#[test]
#[ignore = "needs Go"]
fn each_rule_holds_for_the_service_and_fails_for_its_twin() {
    let lab = Lab::new("kvraft1", Part::Compaction);
    let put = lab.write("put");
    let other = lab.ask(200, r#"put = { client = 2, key = "other", value = "<2>" }"#);
    let plan = [&put, &other, LOST_RESPONSE, RESTART];
    lab.passes("correct", &plan);
    // Its clerk would retry for ever if a Call did not wait for the handler.
    lab.passes("slow", &[&put]);
    let twice = ["applied twice", "a Call to n1 returns false", "index 3: another copy of the Put"];
    lab.fails("repeats", &plan, "At Most Once", &twice);
    let text = lab.fails("denies", &plan, "ErrVersion Is Definite", &twice);
    for noise in ["<2>", "in GetState", "27 ms"] {
        assert!(!text.contains(noise), "{text}");
    }
    let late = r#"{ name = "late", at = "99ms", hold = { from = "n4" } }, { at = "500ms", release = "late" }"#;
    lab.fails("repeats", &[&put, late], "At Most Once", &["longer than the lab's 27 ms"]);
    let lost = ["misses a write", "saves a snapshot of 5 bytes", "starts from its saved snapshot"];
    lab.fails("forgets", &[&put, RESTART], "Linearizable", &lost);
    lab.fails("gives-up", &plan, "Clerks Retry", &["returns ErrWrongLeader"]);
    lab.fails("hangs", &[&put], "Every Call Returns", &["(*Server).Do at toy/server.go:"]);
    let cited =
        ["(*Server).apply at toy/server.go:", "client 1 calls", "the panic is in this call"];
    lab.fails("panics", &[&put], "No Panic", &cited);
    lab.fails("storms", &[&put], "No Storm", &["times n1 -> n3 Ping"]);
    let text = lab.fails("grows", &[&put], "The Log Is Bounded", &["its state has 8001 bytes"]);
    assert!(!text.contains('#'), "{text}");
}

#[test]
#[ignore = "needs Go"]
fn an_append_is_applied_once_in_the_labs_until_2024() {
    for (folder, part) in [("kvraft", Part::Service), ("kvsrv", Part::Server)] {
        let lab = Lab::new(folder, part);
        let plan = [&lab.write("append"), LOST_RESPONSE];
        lab.passes("correct", &plan);
        lab.fails("repeats", &plan, "At Most Once", &["a Call to n1 returns false"]);
    }
}

#[test]
#[ignore = "needs Go"]
fn a_late_append_comes_back_after_a_put() {
    let lab = Lab::new("kvraft", Part::Service);
    let late = r#"{ name = "late", at = "99ms", disturb = { from = "n4", delay = "700ms" } }, { at = "150ms", heal = "late" }"#;
    let put = lab.ask(600, r#"put = { client = 2, key = "$key", value = "<2>" }"#);
    let told = ["it is back after a Put", "Messages from n4 take 700ms longer", "[late: sent at"];
    lab.fails("repeats", &[&lab.write("append"), late, &put], "At Most Once", &told);
}

#[test]
#[ignore = "needs Go"]
fn a_lock_has_one_holder() {
    let lab = Lab::new("kvsrv1", Part::Lock);
    let first = lab.ask(100, r#"lock = { client = 1, key = "$key", ms = 50 }"#);
    let second = lab.ask(120, r#"lock = { client = 2, key = "$key", ms = 50 }"#);
    lab.passes("correct", &[&first, &second]);
    lab.fails("unshared", &[&first, &second], "One Holder", &["client 2 calls Acquire"]);
}

#[test]
#[ignore = "needs Go"]
fn a_change_of_the_configuration_completes() {
    let lab = Lab::new("shardkv1", Part::Recovery);
    let change = |ms, gid| lab.ask(ms, &format!("reconfigure = {{ client = 8, leaving = {gid} }}"));
    let before =
        [lab.write("put"), change(200, 1), lab.ask(300, "replace = { client = 8 }")].join(", ");
    lab.passes("correct", &[&before, &change(500, 2)]);
    let told = ["a new one replaces it", "configuration 3, group 1 leaves"];
    lab.fails("correct", &[&before, &change(500, 1)], "Changes Complete", &told);
}

#[test]
#[ignore = "needs Go"]
fn a_lab_in_a_gopath_must_apply_both_of_two_equal_appends() {
    let folder = Folder::new("kv-gopath", FIXTURE);
    folder.run(r#"rm go.mod; sed -i.old 's#"6.5840/#"6.824/src/#' */*.go"#, 0, &[]);
    // This server takes an equal value for a retry.
    let test = "export XDG_STATE_HOME=$PWD/state; cd kvraft; orrery test service --seeds 1";
    let text = folder.run(test, 1, &["a write is missing that equals the one before it"]);
    assert!(!text.contains("a bug in Raft"), "{text}");
}

#[test]
#[ignore = "needs Go"]
fn a_lab_must_apply_both_of_two_equal_puts() {
    let folder = Folder::new("kv-puts", FIXTURE);
    let test = "export XDG_STATE_HOME=$PWD/state; cd kvsrv; orrery test --seeds 1";
    // This server then takes only an equal Put for a retry.
    folder.run(r"sed -i.old 's/isKnown &&/false \&\& isKnown \&\&/' toy/server.go", 0, &[]);
    folder.run(test, 1, &["a write is missing that equals the one before it", "Put"]);
    folder.run("sed -i.old 's/action.Text != old.Put/true/' toy/server.go", 0, &[]);
    folder.run(test, 0, &[]);
}

#[test]
fn the_folder_chooses_the_lab() {
    let folder = Folder::new("kv-folders", FIXTURE);
    let parts =
        ["Testing your sharded key/value service in", "not begun: `InitController` is empty"];
    folder.run("cd shardkv1/shardgrp; orrery test 5B", 1, &parts);
    folder.run("cd kvraft1; orrery test log", 2, &["it has service, compaction"]);
    folder.run("cd kvsrv1/lock; orrery test log", 2, &["it has server, lock"]);
    for other in ["mr", "shardkv", "shardctrler"] {
        folder.run(&format!("mkdir {other}; cd {other}; orrery test"), 2, &["is not covered"]);
    }
}

#[test]
#[ignore = "needs Go"]
fn the_drawn_scenarios_are_valid() {
    let registry = Registry::default().with(orrery_process::subject());
    for folder in ["kvsrv1", "kvraft1", "shardkv1"] {
        let layout =
            Layout::around(format!("{ROOT}/{FIXTURE}/{folder}").as_ref()).unwrap().unwrap();
        for part in layout.parts(None).unwrap() {
            for seed in 0..8 {
                let scenario = Scenario::from_text("drawn", &layout.scenario(part, seed)).unwrap();
                assert!(scenario.case(&registry, None, &[], &[]).unwrap().plan.items.len() > 1);
            }
        }
    }
}

#[test]
#[ignore = "needs Go"]
fn one_command_tells_why_a_write_was_applied_twice() {
    let folder = Folder::new("kv-command", FIXTURE);
    let clerk = folder.read("toy/clerk.go");
    folder.write("toy/clerk.go", &clerk.replace(r#"key != "denies""#, r#"reply.Err == "OK""#));
    let test = "export XDG_STATE_HOME=$PWD/state; cd kvraft1; orrery test";
    let text = folder.run(test, 1, &["a write was applied twice", "another copy of the Put"]);
    let again = text.lines().find_map(|line| line.strip_prefix("  reproduce:")).unwrap();
    folder.run(again, 1, &["ErrVersion Is Definite"]);
}

#[test]
#[ignore = "needs Go"]
fn a_lost_wake_up_is_found_and_told() {
    let folder = Folder::new("kv-wake-up", FIXTURE);
    folder.run(r#"sed -i.old 's/case "oversleeps"/default/' toy/server.go"#, 0, &[]);
    let test = "export XDG_STATE_HOME=$PWD/state; cd kvraft1; orrery test service --seeds 45";
    folder.run(test, 1, &["seed 2: Every Call Returns", "awaitWakeUp at toy/server.go:"]);
}

#[test]
#[ignore = "needs Go"]
fn raft_is_tested_first_and_again_only_after_a_change() {
    let folder = Folder::new("kv-raft", "process/tests/processes/go/lab");
    // This service does not compile, so each test ends after Raft.
    folder.run("mkdir kvraft; echo 'package kvraft; func MakeClerk(' >kvraft/client.go", 0, &[]);
    let test = "export XDG_STATE_HOME=$PWD/state; cd kvraft; orrery test --seeds 1";
    for (edited, is_remembered) in
        [("raft/raft.go", false), ("kvraft/client.go", true), ("raft/raft.go", false)]
    {
        let text = folder.run(
            &format!("echo >>{edited}; {test}"),
            2,
            &["Testing your Raft", "persistence"],
        );
        assert_eq!(text.contains("unchanged since that test"), is_remembered, "{text}");
    }
}
