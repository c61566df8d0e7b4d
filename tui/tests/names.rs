//! Names, topics and plan files in place of a scenario's name.

use serde_json::Value as Json;

use crate::support::{Folder, err, orrery, out, scratch};

fn report(folder: &Folder, arguments: &str) -> Json {
    let output = folder.typed(&format!("{arguments} --json"));
    serde_json::from_slice(&output.stdout)
        .unwrap_or_else(|_| panic!("{arguments}: {}", err(&output)))
}

fn write_plan(folder: &Folder, name: &str, scenario: &str, rest: &str) {
    folder.write(name, &format!("format = 1\nscenario = \"{scenario}\"\n{rest}"));
}

#[test]
#[ignore = "needs an optimised build"]
fn a_topic_leads_to_its_scenarios_and_a_typo_to_the_nearest_name() {
    for (arguments, wanted) in [
        (["why", "rafy"], "`raft`"),
        (["run", "clokcs"], "`clocks/"),
        (["lesson", "paxos"], "`paxos/"),
        (["run", "raft/elction"], "`raft/election`"),
    ] {
        let output = orrery(&arguments);
        assert!(err(&output).contains(&format!("did you mean {wanted}")), "{}", err(&output));
    }
}

#[test]
fn a_plan_file_names_its_whole_run() {
    let folder = &scratch("plan-by-name");
    let items = "plan = [{ behind = 9, crash = \"n1\" }]";
    let options = "seed = 7\nset = [\"stop_at=400ms\"]\nbugs = [\"R1\"]\n";
    write_plan(folder, "mine.toml", "raft/election", &[options, items].concat());
    let spelt =
        report(folder, "run raft/election --seed 7 --set stop_at=400ms --bug R1 --plan mine.toml");
    for command in ["run mine.toml", "replay mine.toml"] {
        assert_eq!(report(folder, command)["token"], spelt["token"]);
    }
    assert_eq!(report(folder, "run mine.toml --seed 8")["seed"], 8);
    write_plan(folder, "raft-election-9-1.plan.toml", "raft/election", items);
    assert_eq!(report(folder, "run raft-election-9-1.plan.toml")["seed"], 9);

    write_plan(folder, "bad.plan.toml", "raft/election", &["set = 1\n", items].concat());
    let output = folder.typed("run bad.plan.toml");
    assert!(err(&output).contains("`set` is a list"), "{}{}", out(&output), err(&output));
}

#[test]
#[ignore = "needs an optimised build"]
fn saved_free_play_runs_past_its_last_change() {
    let folder = &scratch("plan-of-play");
    write_plan(folder, "late.toml", "raft/play", "plan = [{ behind = 400, crash = \"n5\" }]");
    assert!(report(folder, "run late.toml")["events"].as_u64().unwrap() > 400);
    assert!(report(folder, "run late.toml --set stop_at=1s")["events"].as_u64().unwrap() < 400);

    let late = "plan = [{ behind = 400, crash = \"n5\" }]";
    write_plan(folder, "short.toml", "raft/play", &format!("set = [\"stop_at=1s\"]\n{late}"));
    let events = |arguments: &str| report(folder, arguments)["events"].as_u64().unwrap();
    for run in ["raft/play --plan late.toml", "raft/play --plan short.toml", "short.toml"] {
        assert!(events(&format!("run {run}")) > 400, "{run}");
        assert!(events(&format!("run {run} --duration 1s")) < 400, "{run}");
        assert!(
            out(&folder.typed(&format!("why {run} --event 401"))).contains("crash n5"),
            "{run}"
        );
    }
    // A run that reaches its last change keeps its end.
    write_plan(folder, "early.toml", "raft/play", "plan = [{ behind = 40, crash = \"n5\" }]");
    assert!(events("run raft/play --plan early.toml") < 400);
}

#[test]
fn flapping_alone_does_not_keep_an_endless_run_going() {
    let folder = &scratch("plan-flaps");
    let flap =
        r#"{ behind = 3, flap = { cut = "halves", on = "1s", off = "1s", until = "9000h" } }"#;
    let events = |more: &str, end: &str| {
        write_plan(folder, "flap.toml", "paxos/play", &format!("plan = [{flap}, {more}]"));
        report(folder, &format!("run flap.toml --set stop_at={end}"))["events"].as_u64().unwrap()
    };
    assert!(events("", "1000h") < 10);
    assert!(events("", "50s") > 50);
    for later in [r#"{ behind = 50, crash = "n1" }"#, r#"{ at = "50s", crash = "n1" }"#] {
        assert!((51..60).contains(&events(later, "1000h")), "{later}");
    }
}

/// Gives `name` to each command that takes a run. All must mean its base, and none may have a note about it.
fn assert_means_its_base(folder: &Folder, name: &str, base: &str) {
    for command in
        ["run", "run --duration 2s", "run --random-faults", "sweep --seeds 0..1 --jobs 1"]
    {
        assert_eq!(
            report(folder, &format!("{command} {name}"))["scenario"],
            base,
            "{command} {name}"
        );
    }
    folder.write("short.toml", &format!("protocol = '{name}'\n"));
    assert_eq!(
        report(folder, "run short.toml")["digest"],
        report(folder, &format!("run {name}"))["digest"]
    );
    // `export screen` draws what `tui` opens, and `link` names what `web` opens.
    for (command, wanted) in [("export screen", base), ("link", &format!("#run={base}@"))] {
        let output = folder.typed(&format!("{command} {name}"));
        assert!(
            out(&output).contains(wanted),
            "{command} {name}: {}{}",
            out(&output),
            err(&output)
        );
    }
    for command in [
        "compare --vary seed=1,2",
        "hunt --events 2000 --jobs 1",
        "explore --states 200 --freeze-time",
    ] {
        let output = folder.typed(&format!("{command} {name}"));
        let (is_accepted, notes) = (matches!(output.status.code(), Some(0 | 3)), err(&output));
        assert!(
            is_accepted && !notes.contains("introductory"),
            "{command} {name}: {}{notes}",
            out(&output)
        );
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn every_name_means_its_base_in_every_command() {
    let folder = &scratch("all-names");
    let catalogue = orrery_scenarios::Catalogue::builtin();
    for name in catalogue.base_names().into_iter().filter(|name| crate::is_in_sample(name, 90)) {
        assert_means_its_base(folder, name, name);
    }
    assert_means_its_base(folder, "mutex", "maekawa");
}

#[test]
fn a_name_keeps_its_algorithm_without_options() {
    let folder = &scratch("one-name");
    assert_eq!(report(folder, "run mutex")["scenario"], "maekawa");
    assert_eq!(err(&folder.typed("run dynamo --quiet")), "");
}
