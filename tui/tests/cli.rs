//! The program as a user sees it: what it prints, where, and its exit codes.

use std::process::Command;

use crate::support::{assert_refused, err, has, orrery, out, printed, scratch};

fn json(arguments: &[&str]) -> serde_json::Value {
    let output = orrery(arguments);
    serde_json::from_slice(&output.stdout)
        .unwrap_or_else(|error| panic!("{arguments:?}: {error}: {}{}", out(&output), err(&output)))
}

#[test]
fn the_main_command_tells_its_story_in_eighty_columns() {
    let text = printed(&orrery(&["run", "raft/leader-crash"]), 0);
    // The commands at the end begin with the path of the program.
    let mut story = text.lines().take_while(|line| !line.starts_with("  again:"));
    assert!(text.lines().count() <= 45 && story.all(|line| line.len() <= 80), "{text}");
    for part in
        ["crash", "leads", "Served?", "linearizable", "digest", "replay raft/leader-crash@42~"]
    {
        assert!(text.contains(part), "no `{part}` in\n{text}");
    }
}

#[test]
fn a_planted_bug_fails_with_its_rule_its_facts_and_the_next_command() {
    let text = printed(&orrery(&["run", "raft/figure-8", "--bug", "R1"]), 1);
    assert!(text.contains("\nfail  Leader Completeness (Raft, figure 3 and §5.4.3)"), "{text}");
    assert!(
        has(&text, "NO. n1 committed entry 2 of term 2") && has(&text, "has entry 2 of term 3"),
        "{text}"
    );
    assert!(!text.contains("what changed") && !text.contains("Served?"), "{text}");
    let verbose = out(&orrery(&["run", "raft/figure-8", "--bug", "R1", "--verbose"]));
    assert!(verbose.contains("Safe?       NO.") && verbose.contains(" of 141 events"), "{verbose}");
    assert!(text.contains("tui raft/figure-8@"), "{text}");
}

#[test]
fn a_history_is_judged_as_what_the_scenario_asks() {
    // One reader finds the new value, and later another one finds the old value. No register allows this. But no client
    // sees its own reads go back.
    for (asked, code, told) in [
        ("{ linearizable = \"register\" }", 1, "not linearizable (register)"),
        ("{ model = \"sessions\" }", 0, "all (sessions)"),
        ("{ model = \"causal\", consistency = \"CM\" }", 0, "CM (causal)"),
        ("{ model = \"queue\" }", 3, "not checked whether linearizable (queue)"),
    ] {
        let history = format!("check.history={asked}");
        let what = ["run", "replication/read-inversion", "--bug", "Q1"];
        let output =
            orrery(&[&what[..], &["--set", "check.always=[]", "--set", &history]].concat());
        let text = out(&output);
        assert_eq!(output.status.code(), Some(code), "{asked}: {text}{}", err(&output));
        assert!(text.contains(told), "{asked}: {text}");
    }
}

#[test]
fn one_json_object_per_run_with_the_documented_keys() {
    let report = json(&["run", "raft/leader-crash", "--json"]);
    for key in [
        "scenario",
        "seed",
        "verdict",
        "expected",
        "as_expected",
        "token",
        "digest",
        "events",
        "messages",
        "sim_ns",
        "wall_ns",
        "invariants",
        "violation",
        "goals",
        "probes",
        "ledger",
        "stats",
    ] {
        assert!(report.get(key).is_some(), "no `{key}` in {report}");
    }
    assert_eq!(report["verdict"], "pass");
    let again = json(&["replay", report["token"].as_str().unwrap(), "--json"]);
    assert_eq!(again["digest"], report["digest"]);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_sweep_is_the_same_whatever_the_number_of_jobs() {
    let sweep = |jobs| {
        let mut report =
            json(&["sweep", "raft/chaos", "--seeds", "0..6", "--jobs", jobs, "--json"]);
        report.as_object_mut().unwrap().remove("wall_ns");
        report
    };
    let one = sweep("1");
    assert_eq!(one, sweep("3"));
    assert_eq!(one["counts"]["pass"], 6);
    for key in ["n", "mean", "sd", "se", "min", "p50", "p90", "p99", "p999", "max"] {
        assert!(one["stats"]["events"].get(key).is_some(), "no `{key}`");
    }
}

#[test]
fn an_older_token_runs_its_seed_on_todays_code() {
    let noted = orrery(&["replay", "raft/figure-8@8+bug=R1~a54ee2e6"]);
    let text = err(&noted);
    assert_eq!(noted.status.code(), Some(1), "{text}");
    assert!(
        text.contains("older than Orrery 0.2.0") && text.contains("raft/figure-8@8+bug=R1~"),
        "{text}"
    );
    let today = text.split_whitespace().find(|word| word.contains('~')).unwrap();
    let again = orrery(&["replay", today]);
    assert_eq!((again.status.code(), err(&again)), (Some(1), String::new()));
}

#[test]
fn every_wrong_input_is_told_with_what_would_be_right() {
    let cases: &[(&[&str], &str)] = &[
        (&["run", "raft/leader-crush"], "raft/leader-crash"),
        (&["run", "raft/leader-crash", "--bug", "R99"], "R9"),
        (&["run", "raft/leader-crash", "--set", "server=7"], "servers"),
        (&["run", "raft/leader-crash", "--set", "servers"], "="),
        (&["run", "nowhere.toml"], "nowhere.toml"),
        (&["sweep", "raft/chaos", "--seeds", "9..3"], "9..1009"),
        (&["sweep", "raft/chaos", "--seeds", "all"], "0..1000"),
        (&["replay", "raft/leader-crash@42~00000000"], "run raft/leader-crash --seed 42"),
        (&["replay", "raft/leader-crash@x~00000000"], "token"),
        (&["replay", "no-such-file.jsonl"], "neither a token"),
        (&["tui", "raft/leader-crash", "--at", "noon"], "start, end or violation"),
        (&["tui", "raft/leader-crash", "--theme", "pink"], "dark, light"),
        (&["frobnicate"], "Usage"),
    ];
    for (arguments, right) in cases {
        let output = orrery(arguments);
        let said = err(&output);
        assert_eq!(output.status.code(), Some(2), "{arguments:?}: {said}");
        assert!(said.contains(right), "{arguments:?} does not say `{right}`: {said}");
        assert!(!said.contains("panicked"), "{said}");
    }
}

#[test]
fn a_scenario_file_is_told_its_line_and_column() {
    let folder = scratch("line-and-column");
    let path = folder.join("wrong.toml");
    std::fs::write(&path, "format = 1\ntitle = \"x\"\nprotocol = \"rafft\"\nnodes = 3\n").unwrap();
    let output = orrery(&["run", path.to_str().unwrap()]);
    let said = err(&output);
    assert_eq!(output.status.code(), Some(2), "{said}");
    assert!(said.contains("wrong.toml:3:12") && said.contains("raft"), "{said}");
}

#[test]
fn a_starter_scenario_runs_as_it_is_and_is_not_overwritten() {
    let folder = scratch("starter");
    let name = folder.join("mine");
    let name = name.to_str().unwrap();
    printed(&orrery(&["new", "scenario", name]), 0);
    printed(&orrery(&["run", &format!("{name}.toml")]), 0);
    assert_refused(&orrery(&["new", "scenario", name]), "exists");
}

#[test]
fn a_recording_proves_itself_and_damage_is_told() {
    let folder = scratch("recording");
    let path = folder.join("run.orrery");
    let file = path.to_str().unwrap();
    let made = orrery(&["run", "raft/election", "--record", file, "--quiet"]);
    assert_eq!((made.status.code(), out(&made).trim()), (Some(0), "pass"), "{}", err(&made));
    let same = printed(&orrery(&["replay", file]), 0);
    assert!(same.starts_with("the same"), "{same}");
    let proof = json(&["replay", file, "--json"]);
    assert_eq!((&proof["same"], &proof["verdict"]), (&true.into(), &"pass".into()));
    let bytes = std::fs::read(&path).unwrap();
    std::fs::write(&path, &bytes[..bytes.len() / 2]).unwrap();
    assert_refused(&orrery(&["replay", file]), "ends early");
    let mut damaged = bytes.clone();
    damaged[bytes.len() / 8] ^= 1;
    std::fs::write(&path, damaged).unwrap();
    for command in ["replay", "tui"] {
        assert_refused(&orrery(&[command, file]), "damaged");
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_recorded_run_is_told_as_any_other() {
    let folder = scratch("told");
    let path = folder.join("run.orrery");
    let file = path.to_str().unwrap();
    for arguments in [&["raft/leader-crash"][..], &["raft/figure-8", "--bug", "R1"]] {
        let plain = orrery(&[&["run"], arguments].concat());
        let recorded = orrery(&[&["run", "--record", file], arguments].concat());
        assert_eq!(recorded.status.code(), plain.status.code());
        let text = out(&recorded);
        let more = text.strip_prefix(&out(&plain)).unwrap_or_else(|| panic!("{text}"));
        for command in ["tui", "replay"] {
            assert!(more.contains(&format!("{command} {file}")), "no {command} in {more}");
        }
    }
}

/// A recording of `ping/hello` whose case does not follow from its scenario.
fn forged(name: &str, change: impl Fn(&mut orrery_harness::Case)) -> String {
    use orrery_explain::recording::{Source, write};
    let registry = orrery_scenarios::registry();
    let scenario = orrery_scenarios::Catalogue::builtin().load("ping/hello").unwrap();
    let mut case = scenario.case(&registry, None, &[], &[]).unwrap();
    let subject = registry.get(&case.protocol).unwrap();
    change(&mut case);
    let source = Source { text: Some(scenario.text().into()), ..Source::default() };
    let path = scratch(name).join("run.orrery");
    write(&path, subject.record(&case, &source).unwrap()).unwrap();
    path.to_str().unwrap().into()
}

#[test]
fn a_run_that_differs_from_its_recording_is_shown_side_by_side() {
    let file = forged("forged", |case| {
        case.links.default.latency =
            orrery_sim::Law::Constant(orrery_sim::Duration::from_millis(3));
    });
    let text = printed(&orrery(&["replay", &file]), 1);
    assert!(text.starts_with("different: first at event"), "{text}");
    assert!(text.contains("    recorded: ") && text.contains("    now:      "), "{text}");
    let proof = json(&["replay", &file, "--json"]);
    assert_eq!(proof["same"], false);
    assert_eq!(proof["recorded"]["n"], proof["event"]);
    assert_ne!(proof["recorded"], proof["now"]);
}

#[test]
fn a_recording_by_another_release_says_so_where_it_differs() {
    use orrery_explain::recording::{Line, Part, Source, write};
    let registry = orrery_scenarios::registry();
    let scenario = orrery_scenarios::Catalogue::builtin().load("ping/hello").unwrap();
    let case = scenario.case(&registry, None, &[], &[]).unwrap();
    let subject = registry.get(&case.protocol).unwrap();
    let source = Source { text: Some(scenario.text().into()), ..Source::default() };
    let path = scratch("other-release").join("run.orrery");
    let file = path.to_str().unwrap();
    for (of_part, old, new) in [
        (Part::Event(6), "\"node\":\"n", "\"node\":\"n1"),
        (Part::Header, "\"seed\":", "\"seed\":"),
    ] {
        let mut checksum = orrery_sim::Digest::default();
        let lines = subject.record(&case, &source).unwrap().map(|Line { part, mut text }| {
            if part == Part::Header {
                let engine = orrery_explain::recording::engine();
                text = text.replace(&format!("\"{engine}\""), "\"0.0.7+rng0\"");
            }
            if part == of_part {
                assert!(text.contains(old), "{text}");
                text = text.replace(old, new);
            }
            if let Part::End(_) = part {
                let mut end: serde_json::Value = serde_json::from_str(&text).unwrap();
                end["digest"] = "ab".into();
                end["checksum"] = checksum.to_string().into();
                text = end.to_string();
            }
            checksum.feed(&text).unwrap();
            Line { part, text }
        });
        write(&path, lines).unwrap();
        // The digest of another release does not count.
        let (code, first) = if of_part == Part::Header { (0, "the same:") } else { (1, "event 6") };
        let text = printed(&orrery(&["replay", file]), code);
        assert!(text.contains(first), "{text}");
        assert!(text.contains("recorded by orrery 0.0.7+rng0; this is"), "{text}");
    }
}

#[test]
fn an_empty_file_is_no_recording() {
    let path = scratch("empty").join("run.orrery");
    std::fs::write(&path, "").unwrap();
    for command in ["replay", "tui"] {
        assert_refused(&orrery(&[command, path.to_str().unwrap()]), "is empty");
    }
}

#[test]
fn a_run_that_ends_earlier_than_its_recording_is_told() {
    let file = forged("shorter", |case| case.event_budget = 5);
    let text = printed(&orrery(&["replay", &file]), 1);
    assert!(
        text.contains("event 6") && text.contains("recorded: the run has already ended"),
        "{text}"
    );
}

#[test]
fn a_recording_of_another_protocol_is_not_made_again() {
    let file = forged("foreign", |case| case.protocol = String::from("gossip"));
    let refused = orrery(&["replay", &file]);
    for part in ["the protocol `gossip`", "ping, raft", "Cli::builtin().with", "orrery tui"] {
        assert_refused(&refused, part);
    }
}

#[test]
fn a_recording_is_no_scenario_and_cannot_be_changed() {
    let file = forged("fixed", |_| ());
    assert_refused(&orrery(&["run", &file]), "orrery replay");
    assert_refused(&orrery(&["tui", &file, "--seed", "7"]), "leave out --seed");
}

#[test]
fn nothing_is_left_behind_where_a_recording_cannot_be_written() {
    let folder = scratch("unwritable");
    let path = folder.join("no").join("such").join("folder.jsonl");
    printed(&orrery(&["run", "raft/election", "--record", path.to_str().unwrap()]), 2);
    assert_eq!(std::fs::read_dir(folder.current).unwrap().count(), 0);
}

#[test]
fn without_a_terminal_it_prints_the_catalogue_and_refuses_the_debugger() {
    let bare = printed(&orrery(&[]), 0);
    assert!(bare.contains("raft/figure-8") && bare.contains("run one:"));
    let tui = orrery(&["tui", "raft/election"]);
    assert_refused(&tui, "terminal");
    assert!(!out(&tui).contains('\u{1b}'));
}

#[test]
fn lists_are_json_where_asked() {
    let scenarios = json(&["list", "--json"]);
    assert!(10 < scenarios.as_array().unwrap().len());
    let bugs = json(&["bugs", "--json"]);
    let r1 = bugs.as_array().unwrap().iter().find(|bug| bug["id"] == "R1").unwrap();
    for key in ["id", "protocol", "summary", "breaks", "found_by"] {
        assert!(r1.get(key).is_some(), "no `{key}` in {r1}");
    }
}

#[test]
fn a_planted_bug_is_shown_by_id_or_name_with_a_command_that_fails() {
    let text = out(&orrery(&["bugs", "p8"]));
    assert_eq!(text, out(&orrery(&["bugs", "counts-across-ballots"])));
    assert!(text.contains("fn acceptors_of") && !text.contains("COUNTS_DUPLICATES"), "{text}");
    let token = text.split_whitespace().last().unwrap().trim_matches(['\'', '"']);
    assert_eq!(orrery(&["replay", token]).status.code(), Some(1), "{text}");
    let misspelt = err(&orrery(&["bugs", "skip_gaps"]));
    assert!(misspelt.contains("did you mean `SKIPS_GAPS`?"), "{misspelt}");
}

#[test]
#[ignore = "needs an optimised build"]
fn every_planted_bug_is_a_statement_with_a_name_of_its_own() {
    let list = json(&["bugs", "--json"]);
    let mut arguments = vec!["bugs", "--json"];
    arguments.extend(list.as_array().unwrap().iter().map(|bug| bug["id"].as_str().unwrap()));
    let mut problems = vec![];
    let mut names = std::collections::BTreeSet::new();
    for bug in json(&arguments).as_array().unwrap() {
        if bug["name"].is_null() {
            problems.push(format!("{} has no name", bug["id"]));
        } else if !names.insert(bug["name"].to_string()) {
            problems.push(format!("{} has the name of another bug", bug["id"]));
        }
        if !bug["places"].to_string().contains("bug!(") {
            problems.push(format!("{} has no `bug!` statement", bug["id"]));
        }
    }
    for (file, text) in orrery_scenarios::bug_files() {
        if text.contains(".bug(&") {
            problems.push(format!("{file} has `.bug(` in place of `bug!`"));
        }
    }
    assert!(problems.is_empty(), "{problems:#?}");
}

#[test]
#[ignore = "needs an optimised build"]
fn a_comparison_has_a_column_for_each_that_takes_part() {
    let text = printed(&orrery(&["compare", "replication/compare"]), 0);
    let parts = [
        "verdict",
        "latency p99 (ms)",
        "forced writes",
        "longest gap (ms)",
        "elections after first",
        "leader_changes",
    ];
    for part in parts {
        assert!(text.contains(part), "no `{part}` in\n{text}");
    }
    // The lines with tokens may be longer.
    let mut table = text.lines().filter(|line| !line.contains("step it"));
    assert!(table.all(|line| line.chars().count() <= 80), "{text}");
    let comparison = json(&["compare", "replication/compare", "--seeds", "3..6", "--json"]);
    assert_eq!(comparison["seeds"], serde_json::json!([3, 6]));
    let rows = comparison["compared"].as_array().expect("a list");
    assert!(2 <= rows.len(), "{comparison}");
    for row in rows {
        assert_eq!(row["counts"], serde_json::json!({ "pass": 3 }), "{row}");
        assert!(1.0 < row["messages_per_operation"].as_f64().unwrap(), "{row}");
        let quantile = |name: &str| row["stats"][name]["mean"].as_f64().unwrap();
        assert!(quantile("latency_p50") <= quantile("latency_p99"), "{row}");
        assert!(quantile("served") <= 100.0, "{row}");
        // The leader crashes once, and another one takes over. Only ABD has no leader.
        assert_eq!(0.0 < quantile("elections"), row["protocol"] != "abd", "{row}");
    }
    let one = rows[1]["name"].as_str().unwrap();
    let alone =
        json(&["compare", "replication/compare", "--seeds", "3..6", "--only", one, "--json"]);
    assert_eq!(alone["compared"], serde_json::json!([rows[1]]));
    let run = json(&["run", rows[1]["token"].as_str().unwrap(), "--json"]);
    assert_eq!((&run["seed"], &run["verdict"]), (&3.into(), &"pass".into()));
}

#[test]
fn a_scenario_is_compared_under_several_protocols_and_with_others() {
    let names = |arguments: &[&str]| -> Vec<String> {
        let all = json(&[&["compare", "--json"], arguments].concat());
        let rows = all["compared"].as_array().expect("a list").clone();
        rows.iter().map(|row| row["name"].as_str().expect("a name").to_string()).collect()
    };
    assert_eq!(names(&["raft/leader-crash", "ping/hello"]), ["raft/leader-crash", "ping/hello"]);
    assert_eq!(names(&["raft/leader-crash", "--protocols", "raft"]), ["raft"]);
    let wrong = orrery(&["compare", "raft/leader-crash", "--protocols", "raft,rfat"]);
    assert_refused(&wrong, "did you mean `raft`?");
    let wrong = orrery(&["compare", "replication/compare", "--only", "nobody"]);
    assert!(err(&wrong).contains("there are raft"), "{}", err(&wrong));
}

#[cfg(unix)]
#[test]
#[ignore = "needs an optimised build"]
fn a_build_that_does_otherwise_is_shown_side_by_side_at_its_first_event() {
    let report = json(&["run", "ping/lossy", "--seed", "5", "--json"]);
    let other_run = report["token"].as_str().expect("a report has a token");
    // This stands for a different build: it makes the run of another seed.
    let script = format!(
        "#!/bin/sh\nexec '{}' verify-determinism '{other_run}' --print \"$4\"\n",
        env!("CARGO_BIN_EXE_orrery")
    );
    let folder = scratch("against");
    folder.write("other", &script);
    let program = folder.join("other");
    let path = program.to_string_lossy();
    let same = ["verify-determinism", "ping/lossy", "--against", env!("CARGO_BIN_EXE_orrery")];
    assert_eq!(orrery(&same).status.code(), Some(0));
    let text = printed(&orrery(&["verify-determinism", "ping/lossy", "--against", &path]), 1);
    let runs = judged(1, &["verify-determinism", "ping/lossy", "--against", &path]);
    assert!(runs["runs"][0]["same"] == false && runs["runs"][0]["event"].is_u64(), "{runs}");
    for part in ["differs", "first at event", "- in n", "- once:", "- again:"] {
        assert!(text.contains(part), "no `{part}` in\n{text}");
    }
}

#[test]
fn inevitable_says_when_the_plan_decides() {
    let text = out(&orrery(&["inevitable", "raft/figure-8", "--bug=R1", "--runs=2", "--points=2"]));
    assert!(text.contains("Decided by the scenario's own plan"), "{text}");
}

/// The one JSON object of a command that ends with `code`, with and without `--json`.
#[track_caller]
fn judged(code: i32, arguments: &[&str]) -> serde_json::Value {
    let output = orrery(&[arguments, &["--json"]].concat());
    assert_eq!(output.status.code(), Some(code), "{arguments:?}: {}", err(&output));
    assert_eq!(orrery(arguments).status.code(), Some(code), "{arguments:?}");
    let object: serde_json::Value = serde_json::from_slice(&output.stdout).expect("one document");
    assert_eq!(object["as_expected"], code == 0, "{object}");
    object
}

#[test]
fn a_build_is_checked_against_the_golden_digests() {
    let golden = ["verify-determinism", "--golden", "ping/hello"];
    assert!(out(&orrery(&golden)).ends_with("1 of 1 golden digests are the same\n"));
    let runs = &judged(0, &[&golden[..], &["raft/options-chaos"]].concat())["runs"];
    assert!(
        runs[1]["scenario"] == "raft/options-chaos+leases" && runs[1]["same"] == true,
        "{runs}"
    );
    assert_refused(&orrery(&[&golden[..], &["mine.toml"]].concat()), "no golden digest");
}

#[test]
fn commands_that_judge_print_one_json_object() {
    let runs = &judged(0, &["verify-determinism", "ping/hello", "ping/lossy"])["runs"];
    assert!(runs[0]["events"] == 10 && runs[1]["same"] == true, "{runs}");
    let bugs = &judged(0, &["bugs", "--verify", "--only", "H1"])["bugs"];
    assert!(bugs[0]["id"] == "H1" && bugs[0]["caught"] == true && bugs[1].is_null(), "{bugs}");
    let lesson = ["lesson", "raft/first-election"];
    assert!(judged(0, &[&lesson[..], &["--check"]].concat())["lesson"]["steps"].is_u64());
    let idle = judged(1, &[&lesson[..], &["--did", "raft/election"]].concat());
    assert!(idle["task"]["done"] == false && idle["task"]["reason"].is_string(), "{idle}");
    assert_eq!(orrery(&[&lesson[..], &["--json"]].concat()).status.code(), Some(2));

    let folder = scratch("judged");
    let tables = folder.join("tables.toml").display().to_string();
    let table = "[[table]]\ntitle = 't'\nsource = 's'\nscenario = 'clocks/sync'\nruns = 2\n\
        columns = ['error', 'bound']\nrows = [{ set = [], answers = ['2', '3'] }]";
    std::fs::write(&tables, table).expect("the folder is ours");
    let cells = &judged(1, &["answers", &tables])["tables"][0]["rows"][0]["cells"];
    assert!(cells[0]["agrees"] == true && cells[1]["agrees"] == false, "{cells}");
    assert_eq!(cells[1]["measured"]["mean"], 2.0);
}

#[test]
fn tables_show_the_digits_of_small_numbers() {
    let service = "parameters.parts.listener.service=12345ns";
    for command in [&["run"][..], &["compare"], &["sweep", "--seeds", "0..1"]] {
        let settings =
            ["--set", service, "--set", "check.stats=['latency']", "--set", "requests=9"];
        let text = out(&orrery(&[command, &["service/backlog"], &settings].concat()));
        assert!(text.contains(" 0.0000123"), "{text}");
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_run_names_the_bottleneck_and_a_comparison_draws_several_statistics() {
    let text = out(&orrery(&["run", "service/capacity", "--set", "requests=300"]));
    assert!(text.contains("p95 (s)") && text.contains("bottleneck: db"), "{text}");
    let command = "compare service/capacity --vary connections=1,8 --plot db.p95,goodput";
    let text = out(&orrery(&command.split(' ').collect::<Vec<_>>()));
    let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(!text.contains("operations completed"), "{text}");
    for expected in ["bottleneck db web", "mean of db.p95 (s)", "mean of goodput"] {
        assert!(text.contains(expected), "{text}");
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn the_bottleneck_can_be_a_disk_a_link_or_none() {
    for (command, expected) in [
        ("run service/flash-sale --set disk.sync=20ms", "disk of inventory"),
        ("run service/edge --set compare=upload --set uplink=300kB/s", "link from site to cloud"),
        ("run service/rollout --set devices=5", "none"),
    ] {
        let text = out(&orrery(&command.split(' ').collect::<Vec<_>>()));
        assert!(text.contains(&format!("bottleneck: {expected}\n")), "{text}");
    }
}

#[test]
fn an_export_names_the_restarts_of_a_participant_and_an_older_recording_is_the_same_run() {
    let released = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/released");
    for format in ["jsonl", "shiviz", "perfetto"] {
        let text = out(&orrery(&["export", format, &format!("{released}/restarted.toml")]));
        assert!(text.contains("restarts: 1, is_refused: true"), "{text}");
        assert!(!text.contains("429496729"), "{text}");
    }
    for name in ["restarted", "co-located"] {
        let text = out(&orrery(&["replay", &format!("{released}/{name}.orrery")]));
        assert!(text.starts_with("the same"), "{text}");
    }
}

#[test]
fn a_link_names_the_run_its_violation_and_the_site() {
    let link = |more: &[&str]| orrery(&[&["link", "raft/figure-8", "--bug", "R1"], more].concat());
    let text = out(&link(&["--site", "https://lab.example/ds/#run=ping/hello"]));
    assert!(text.starts_with("https://lab.example/ds/#run=raft/figure-8@8+bug=R1~"), "{text}");
    assert!(text.ends_with("&at=141\n"), "{text}");
    for wrong in [["--site", "lab.example"], ["--at", "9999"]] {
        assert_eq!(link(&wrong).status.code(), Some(2), "{wrong:?}");
    }
}

#[test]
fn an_exit_code_survives_a_closed_pipe() {
    for (line, code) in [
        ("run raft/figure-8 --bug R1", 1),
        ("run raft/figure-8 --bug R1 --json", 1),
        ("sweep raft/figure-8 --bug R1 --seeds 0..3", 1),
        ("sweep ping/* --bug H1 --seeds 0..3", 1),
        ("run ping/hello --set event_budget=3", 3),
        ("run ping/hello", 0),
        ("export jsonl ping/hello", 0),
    ] {
        let (_, closed) = std::io::pipe().unwrap();
        let mut command = Command::new(env!("CARGO_BIN_EXE_orrery"));
        let output = command.args(line.split(' ')).stdout(closed).output().unwrap();
        assert_eq!(output.status.code(), Some(code), "{line}: {}", err(&output));
    }
}

#[test]
fn an_invariant_that_was_not_checked_is_not_listed_as_held() {
    let with = |command, more: &[&'static str]| [&[command, "store/last-write"], more].concat();
    let text = out(&orrery(&with("run", &[])));
    let line = text.lines().find(|line| line.contains("Replicas Converge")).unwrap();
    assert!(line.starts_with("  not checked: Replicas Converge: "), "{text}");
    for report in [with("run", &["--json"]), with("sweep", &["--json", "--seeds", "0..3"])] {
        let report = json(&report);
        let mut properties = report["properties"].as_array().unwrap().iter();
        let result = properties.find(|result| result["name"] == "Replicas Converge").unwrap();
        assert!(result["status"] == "not_checked" && result["reason"].is_string(), "{result}");
        assert!(report["invariants"]["Replicas Converge"].is_null());
    }
    let named = with("run", &["--set", "check.always=[\"Replicas Converge\"]"]);
    assert_eq!(orrery(&named).status.code(), Some(3));
}

#[test]
fn the_list_of_operations_has_the_names_that_the_explanation_uses() {
    let file = concat!(env!("CARGO_TARGET_TMPDIR"), "/names.edn");
    let history = "{:type :invoke :process 0 :f :txn :value [[:append :x 1]]}
        {:type :fail :process 0 :f :txn :value [[:append :x 1]]}
        {:type :invoke :process 1 :f :txn :value [[:r :x nil]]}
        {:type :ok :process 1 :f :txn :value [[:r :x [1]]]}";
    std::fs::write(file, history).unwrap();
    let text = out(&orrery(&["check", file, "--model", "list-append"]));
    assert!(text.contains("1  o0 of ") && text.contains("2  o1 of "), "{text}");
}

/// Shrinks a run that needs minutes, and returns what has stopped it. `meanwhile` gets the id of the process.
fn shrink_stopped(time: &str, meanwhile: impl FnOnce(u32)) -> serde_json::Value {
    let file = format!("{}/stopped-{time}.toml", env!("CARGO_TARGET_TMPDIR"));
    let mut command = Command::new(env!("CARGO_BIN_EXE_orrery"));
    command.args("shrink raft/chaos --seed 539 --bug R7 --json --time".split(' '));
    let child = command.args([time, "--out", &file]).stdout(std::process::Stdio::piped()).spawn();
    let child = child.unwrap();
    meanwhile(child.id());
    let output = child.wait_with_output().unwrap();
    let report: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(json(&["run", &file, "--json"])["violation"]["rule"], report["rule"]);
    report["stopped_by"].clone()
}

#[test]
#[ignore = "needs an optimised build"]
fn shrinking_ends_at_its_time_limit_with_a_failing_run() {
    assert_eq!(shrink_stopped("1ms", |_| {}), "time_limit");
}

#[test]
#[cfg(target_os = "linux")]
#[ignore = "needs an optimised build"]
fn shrinking_ends_at_an_interrupt_with_a_failing_run() {
    let interrupt = |id| {
        // The second thread is the one that listens for signals.
        let script = format!(
            "for _ in $(seq 600); do grep -q 'Threads:.1$' /proc/{id}/status || break; sleep 0.05; done; kill -INT {id}"
        );
        assert!(Command::new("sh").args(["-c", &script]).status().unwrap().success());
    };
    assert_eq!(shrink_stopped("0s", interrupt), "interrupt");
}

#[test]
fn a_missed_goal_is_told_from_a_violation_and_in_the_protocols_words() {
    let told = |line: &str| out(&orrery(&line.split(' ').collect::<Vec<_>>()));
    let stalled = told("run paxos/livelock --set stop_at=1s --set check.tentative_goals=false");
    assert!(stalled.contains("Safe, but no progress") && !stalled.contains(" { "), "{stalled}");
    assert!(stalled.contains("has waited"), "{stalled}");
    let violated = told("run raft/liar");
    assert!(violated.contains("violated:") && !violated.contains("no progress"), "{violated}");
}

#[test]
fn a_failure_without_its_saved_events_is_said_to_have_changed_only_if_it_has() {
    let folder = scratch("without-saved-events");
    for (protocol, event) in [("paxos", "note Learned #3"), ("2pc", "deliver Commit #2")] {
        folder.write("first.toml", &format!("protocol = '{protocol}'\ncheck.never = ['{event}']"));
        folder.typed(&format!("shrink first.toml --out {protocol}.toml"));
        let saved = folder.read(&format!("{protocol}.toml"));
        // Without its rule, the same run passes.
        let (same, _) = saved.split_once("never = [").unwrap();
        let other_times = same.replace("8ms..14ms", "2ms..4ms");
        let other_message = same.replace(" Prepare ", " Other ");
        for (text, has_changed) in [(same, false), (&other_times, true), (&other_message, true)] {
            folder.write("edited.toml", text);
            let output = folder.typed("run edited.toml");
            let run = err(&output) + &printed(&output, 0);
            assert_eq!(run.contains("the run has changed"), has_changed, "{run}");
        }
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_late_failure_is_moved_to_the_beginning_in_a_few_runs() {
    let line = "shrink raft --nodes 3 --wipe n1,n2,n3@60s --duration 61s --max-runs 12 --json";
    let output = scratch("late-failure").orrery(&line.split(' ').collect::<Vec<_>>());
    let shrunk: serde_json::Value = serde_json::from_str(&out(&output)).unwrap();
    assert!(shrunk["before"]["events"].as_u64().unwrap() > 15_000, "{shrunk}");
    assert!(shrunk["after"]["stop_at_ns"].as_u64().unwrap() < 20_000_000_000, "{shrunk}");
}
