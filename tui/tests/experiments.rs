//! A protocol's name with options, and the corrections of guessed commands.

use crate::support::{assert_refused, err, has, out, scratch};

#[test]
fn the_experiments_of_the_readme_pass_and_fit_the_screen() {
    let folder = scratch("readme-experiments");
    let readme = include_str!("../../README.md");
    for name in ["raft", "paxos", "gossip", "2pc"] {
        let line =
            readme.lines().find(|it| it.starts_with(&format!("orrery run {name} -"))).expect(name);
        let text = out(&folder.typed(&line["orrery".len()..]));
        assert!(text.contains("\npass  ") && text.contains("\nServed?     "), "{text}");
        assert!(!text.contains("elections are won") && !text.contains("Faults:"), "{text}");
        assert!(text.lines().count() <= 23 && text.lines().all(|it| it.len() <= 80), "{text}");
    }
}

#[test]
fn a_wrong_guess_gets_the_whole_command() {
    let folder = scratch("guesses");
    for (guess, right) in [
        ("raft -n 5 --kill master", "run raft --nodes 5 --crash leader"),
        ("simulate rfat --time 30 --partition 2s-5s", "run raft --duration 30s --partition 2s..5s"),
        (
            "run raft --pre-vote --heartbeet=10ms",
            "run raft --set pre_vote=true --set heartbeat=10ms",
        ),
        ("run 2pc --crash n2 --at 1s --runs 5", "compare 2pc --crash n2@1s --seeds 0..5"),
        ("run swim --drop 10 --latency 5-9ms", "run swim --loss 10% --latency 5ms..9ms"),
        ("run swim --nodes 4,8", "compare swim --vary nodes=4,8"),
        ("run raft --disable-no-op --fsync 5ms", "run raft --set no_op=false --set disk.sync=5ms"),
        ("run --protocol raft --kill-leader 2s", "run raft --crash leader@2s"),
        ("run raft election --bug r1", "run raft/election --bug R1"),
        ("run raft --time-limit 5 --servers 7", "run raft --duration 5s --nodes 7"),
        ("run 2pc --participants 4", "run 2pc --nodes 5"),
        ("run paxos --no-backoff", "run paxos --set backoff=0s..0s"),
        ("sweep raft --seed 3", "sweep raft --seeds 3..4"),
        ("explore paxos --drop 1", "explore paxos --drops 1"),
    ] {
        let output = folder.typed(guess);
        let message = err(&output).replace('\'', "");
        assert_eq!(output.status.code(), Some(2), "{guess}");
        assert!(message.trim_end().ends_with(right), "{guess}: {message}");
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn no_command_with_another_meaning_is_proposed() {
    let folder = scratch("no-guesses");
    for (guess, reason) in [
        ("run gossip --colour red", "the variables and parameters are"),
        ("run raft --heartbeat 50", "With `--heartbeat 50`"),
        ("run raft --reorder", "write a duration"),
        ("run raft --jitter 5ms", "a range"),
        ("run raft --crash random", "`--random-faults`"),
        ("run raft --crash n9", "there is no n9"),
        ("run raft --crashes 2", "names its nodes"),
        ("run raft --crash 2s --at 3s", "has its times"),
        ("run raft --nemesis kill", "`random_faults`"),
        ("run raft --bug R99", "no planted bug"),
        ("run raft --set plan=[]", "neither a variable nor a parameter"),
        ("run raft --no-fsync", "`--bug fsync`"),
        ("run raft --nodes n1,n2,n3", "`--nodes` takes a number"),
        ("sweep raft 100", "unexpected argument"),
        ("sweep raft --shrink", "the token of a failed run"),
        ("explore paxos --crash n1,n2", "`--crashes 1`"),
    ] {
        let output = folder.typed(guess);
        let message = err(&output);
        assert_eq!(output.status.code(), Some(2), "{guess}");
        assert!(has(&message, reason) && !message.contains("try:"), "{guess}: {message}");
    }
}

#[test]
fn each_fault_begins_and_ends_at_its_time() {
    let folder = scratch("timed-faults");
    for (option, first, second) in [
        ("--pause n1@1s..2s", "n1 is paused", "n1 resumes"),
        ("--partition n1->n2@1s..2s", "The link from n1 to n2 is cut", "The partition heals"),
        ("--wipe n1@1s..2s", "n1 loses its disk", "n1 restarts"),
        ("--crash n1@1s --restart +1s", "n1 crashes", "n1 restarts"),
        ("--loss 10%@1s..2s", "10% of messages are lost", "The loss ends"),
        ("--latency 9ms@1s..2s", "Messages take 9ms longer", "The delay ends"),
    ] {
        let text = out(&folder.typed(&format!("run swim --duration 3s {option}")));
        assert!(text.contains(&format!("1.00s       {first}")), "{text}");
        assert!(text.contains(&format!("2.00s       {second}")), "{text}");
    }
}

#[test]
fn the_order_of_options_does_not_change_the_token() {
    let folder = scratch("option-order");
    let token = |options: &[&str]| {
        let output = folder.typed(&format!("run raft --duration 2s --json {}", options.join(" ")));
        let report: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
        report["token"].as_str().unwrap().to_string()
    };
    let mut options = [
        "--latency 9ms@1s..1200ms",
        "--latency 5ms",
        "--latency 7ms@500ms..700ms",
        "--loss 50%@1s..1200ms",
        "--loss 1%",
        "--cut n1-n2@1s",
        "--cut 'n3>n4@500ms'",
    ];
    let first = token(&options);
    options.reverse();
    assert_eq!(token(&options), first);
    assert_ne!(token(&options[1..]), first);
    assert_refused(&folder.typed("run raft --loss 1% --loss 2%"), "both hold for the whole run");
}

#[test]
fn links_that_are_cut_together_are_one_step() {
    let text = out(&scratch("cuts").typed("run raft --duration 2s --cut n1-n4,n2-n5@1s..1500ms"));
    assert!(has(&text, "Links are cut: n1-n4 and n2-n5") && has(&text, "heals"), "{text}");
    assert!(!has(&text, "The link between"), "{text}");
}

#[test]
fn a_sweep_says_what_the_statistics_of_commit_count() {
    let text = out(&scratch("commit-statistics").typed("sweep 2pc --loss 1% --seeds 0..2"));
    let rows: Vec<_> = text.lines().filter(|row| row.starts_with("  messages")).collect();
    assert!(rows.len() == 1 && rows[0].contains("(of commits)"), "{text}");
    assert!(text.contains("blocked (by locks)"), "{text}");
}

#[test]
fn a_short_file_restarts_a_role_and_tells_a_bridge() {
    let folder = scratch("short-plan");
    let file = "protocol = 'raft'\nduration = '3s'\nplan = [
        { at = '1s', crash = 'leader' }, { at = '2s', restart = 'leader' }, { at = '2.5s', cut = { bridge = 'n4' } }]\n";
    folder.write("a.toml", file);
    let text = out(&folder.typed("run a.toml"));
    for told in ["n5 (the leader) crashes", "n5 restarts", "with n4 as a bridge"] {
        assert!(has(&text, told), "{text}");
    }
    folder.write("a.toml", &format!("{file}disk_delay = '5ms'\nfanout = 2"));
    let message = err(&folder.typed("run a.toml"));
    assert!(has(&message, "write: disk.sync = '5ms'") && has(&message, "remove it"), "{message}");
}

#[test]
fn a_sweep_draws_faults_unless_some_are_given_and_counts_the_answers() {
    let folder = scratch("swept-names");
    let random = out(&folder.typed("sweep two-phase-commit --seeds 0..30"));
    assert!(
        random.contains("faults    partition") && random.contains("Decided?    Yes in 30 runs."),
        "{random}"
    );
    let given = out(&folder.typed("sweep 2pc --seeds 0..5 --crash coordinator"));
    assert!(given.starts_with("as expected") && !given.contains("faults    partition"), "{given}");
    assert!(given.contains("Decided?    No in 5 runs (first: seed 0)."), "{given}");
}

#[test]
fn every_command_says_that_three_phase_commit_decides_where_two_phase_commit_blocks() {
    let folder = scratch("same-answers");
    let text = |command: &str| out(&folder.typed(&format!("{command} --crash coordinator")));
    let json = |command: &str| serde_json::from_str::<serde_json::Value>(&text(command)).unwrap();
    for (name, decided) in [("2pc", "No"), ("3pc", "Yes")] {
        let word = decided.to_lowercase();
        let run = text(&format!("run {name}"));
        assert!(run.contains(&format!("Decided?    {decided}. ")), "{run}");
        assert!(run.contains("Safe?       Yes. ") && run.contains("Served?     No. "), "{run}");
        let sweep = text(&format!("sweep {name} --seeds 1..2"));
        assert!(sweep.contains(&format!("Decided?    {decided} in 1 run")), "{sweep}");

        let answers = &json(&format!("run {name} --json"))["answers"];
        assert_eq!([&answers[1]["question"], &answers[1]["answer"]], ["decided", &word]);
        assert_eq!(
            json(&format!("sweep {name} --seeds 1..2 --json"))["answers"]["decided"][&word]["runs"],
            1
        );
    }
    let table = text("compare 2pc 3pc --seed 1");
    let words = table.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(words.contains("Decided? no yes Served? no no"), "{table}");
}

#[test]
fn a_failing_experiment_gets_the_short_report_with_its_story_or_its_nodes() {
    let folder = scratch("short-failure");
    for (experiment, parts) in [
        ("central-lock --crash n1@2s", ["n1 crashes", "never granted", "Live?       NO. n2 waits"]),
        ("maekawa --partition", ["A partition", "never granted", "The trace has more facts"]),
        ("dolev-strong --partition", ["A partition", "n4  traitor", "Safe?       NO. n2 is loyal"]),
    ] {
        let text = out(&folder.typed(&format!("run {experiment}")));
        assert!(parts.iter().all(|part| text.contains(part)), "{text}");
        assert!(text.lines().count() <= 30 && !text.contains("this scenario expects"), "{text}");
        let verbose = out(&folder.typed(&format!("run {experiment} --verbose")));
        assert!(verbose.contains(" events.") && !text.contains(" events."), "{verbose}");
    }
}

#[test]
fn a_sweep_does_not_call_a_failure_of_liveness_only_safe() {
    let folder = scratch("sweep-liveness");
    let text = out(&folder.typed("sweep central-lock --crash n1@2s --seeds 0..3"));
    assert!(has(&text, "Safe?       Yes in 3") && has(&text, "Live?       No in 3"), "{text}");
}

#[test]
fn a_violation_has_one_name() {
    let folder = scratch("one-name");
    let text = out(&folder.typed("run raft --nodes 3 --wipe n1@1s --duration 2s --verbose"));
    assert!(
        text.contains("\nfail  Terms Increase") && text.contains("violated: Terms Increase"),
        "{text}"
    );
    assert!(!text.contains("violated: One Vote"), "{text}");
}

#[test]
fn a_run_without_any_success_is_not_steady() {
    let folder = scratch("no-success");
    for (options, status) in [
        ("2pc --loss 100%", "blocked"),
        ("swim --duration 4s --pause all@1s", "blocked"),
        ("swim --duration 4s --pause all@1s..2s", "steady"),
    ] {
        let text = out(&folder.typed(&format!("run {options} --json")));
        let report: serde_json::Value = serde_json::from_str(&text).unwrap();
        assert_eq!(report["progress"]["status"], status, "{options}");
    }
}

#[test]
fn a_constant_latency_or_loss_is_stated() {
    let folder = scratch("constant-network");
    for (options, clause) in [
        ("--latency 40ms", Some("messages take 40ms")),
        ("--loss 20%", Some("20% of messages are lost")),
        ("--latency 10ms..80ms --loss 5%", Some("messages take 10ms to 80ms, and 5% are lost")),
        ("--latency 300ms@1s..2s --loss 50%@1s..2s", None),
        ("--loss AppendEntries:30%", None),
        ("--latency AppendEntries:10ms..90ms", None),
        ("--set link.latency.exponential=40ms", Some("messages take on average 40ms")),
    ] {
        let text = out(&folder.typed(&format!("run raft --duration 2s {options}")));
        let stated = text.lines().find_map(|row| row.strip_prefix("  Throughout the run, "));
        assert_eq!(stated, clause, "{text}");
    }
}

#[test]
fn a_new_file_and_a_recording_hold_the_options() {
    let folder = scratch("kept-options");
    let options = "2pc --nodes 4 --duration 2s --crash --clock n2:2x --seed 5";
    let story = |arguments: &str| {
        let text = out(&folder.typed(arguments));
        text.lines().skip(1).take_while(|it| !it.contains("step it")).collect::<Vec<_>>().join("\n")
    };
    let typed = story(&format!("run {options} --record r.orrery"));
    assert!(typed.contains("The clock of n2 runs 2 times as fast"), "{typed}");
    assert!(folder.typed("replay r.orrery").status.success());
    assert!(folder.typed(&format!("new scenario {options}")).status.success());
    assert_eq!(story("run 2pc.toml"), typed);
}

#[test]
fn a_new_file_has_every_parameter_once() {
    let folder = scratch("new-with-parameters");
    let registry = orrery_scenarios::registry();
    let names = [
        ("dynamo", "dynamo"),
        ("chain", "chain"),
        ("fedavg", "federated-averaging"),
        ("paxos", "paxos"),
        ("3pc", "commit"),
        ("raft/stale-read", "raft"),
    ];
    for (name, protocol) in names {
        assert!(folder.typed(&format!("new scenario {name}")).status.success());
        let path = folder.current.join(format!("{name}.toml"));
        let file = std::fs::read_to_string(&path).unwrap();
        for parameter in registry.get(protocol).unwrap().parameter_names() {
            let mentions = file.matches(&format!("parameters.{parameter} ")).count();
            assert_eq!(mentions, 1, "{parameter} in {file}");
        }

        let digest = || {
            let text = out(&folder.typed(&format!("run {name}.toml --json --set stop_at=1s")));
            serde_json::from_str::<serde_json::Value>(&text).unwrap()["digest"].clone()
        };
        let commented = digest();
        let lines = file.lines().filter(|line| !line.ends_with(" is not set"));
        let uncommented =
            lines.collect::<Vec<_>>().join("\n").replace("# parameters.", "parameters.");
        std::fs::write(&path, uncommented).unwrap();
        assert_eq!(digest(), commented, "{name}");
    }
}

#[test]
fn a_new_file_starts_from_the_scenario_of_its_name() {
    let folder = scratch("new-from-story");
    assert!(folder.typed("new scenario paxos/first-decree --nodes 5").status.success());
    let digest = |what: &str| {
        let text = out(&folder.typed(&format!("run {what} --json")));
        serde_json::from_str::<serde_json::Value>(&text).unwrap()["digest"].clone()
    };
    assert_eq!(digest("paxos/first-decree.toml"), digest("paxos/first-decree --nodes 5"));
}

#[test]
fn the_report_says_what_did_not_happen() {
    let folder = scratch("nothing-happened");
    let idle = "format = 1\nprotocol = 'paxos'\nnodes = 3\nstop_at = '100ms'\n";
    folder.write("a.toml", idle);
    let text = out(&folder.typed("run a.toml"));
    let line = text.lines().skip_while(|it| !it.contains("nothing happened")).nth(1).expect(&text);
    folder.write("a.toml", &format!("{line}\n{idle}"));
    let text = out(&folder.typed("run a.toml"));
    assert!(text.contains("is chosen") && !text.contains("not checked"), "{text}");

    let text = out(&folder.typed("run raft --duration 2s --crash candidate@1s"));
    assert!(text.contains("a crash never happened"), "{text}");
}

#[test]
fn after_an_intervention_the_base_tells_the_run() {
    let folder = scratch("intervened");
    let plan = "format = 1\nplan = [{ at = '105ms', crash = 'n1' }]\n";
    folder.write("p.toml", plan);
    // A stored plan may be the counterexample of a goal.
    assert_eq!(folder.typed("run paxos/first-decree --plan p.toml").status.code(), Some(1));
    folder.write("p.toml", &format!("{plan}goals = false"));
    let output = folder.typed("run paxos/first-decree --plan p.toml");
    let text = out(&output);
    assert_eq!(output.status.code(), Some(3), "{text}");
    assert!(has(&text, "n3 learn that blue is chosen"), "{text}");
    assert!(has(&text, "the goal was written for other conditions"), "{text}");
}

#[test]
fn a_spent_budget_blames_a_node_only_if_events_are_dense() {
    let folder = scratch("spent-budget");
    for (options, advice) in [
        ("--duration 1000h", "end the run before that time"),
        ("--set heartbeat=10us", "a node may be running away"),
    ] {
        let text = out(&folder.typed(&format!("run raft {options} --set event_budget=3000")));
        assert!(has(&text, advice), "{text}");
    }
}

#[test]
fn a_run_with_incomplete_evidence_is_not_called_safe() {
    let folder = scratch("incomplete-evidence");
    let ignoring = "3pc --duration 2s --set \"check.ignore=['AC1 Agreement','Money Conserved']\"";
    let violating = format!("{ignoring} --partition n3@precommit");
    let plan = "plan = [{ when = 'note Elected #9', crash = 'n1' }]";
    folder.write("no-crash.toml", &format!("protocol = 'raft'\nstop_at = '1s'\n{plan}"));
    for (case, answer, reason) in [
        (&*violating, "Unknown", "`AC1 Agreement` is violated, and ignored"),
        ("no-crash.toml", "Unknown", "The evidence is incomplete"),
        (ignoring, "Yes", "No rule was broken"),
    ] {
        let run = out(&folder.typed(&format!("run {case}")));
        assert!(has(&run, &format!("Safe?       {answer}. {reason}.")), "{run}");
        let sweep = out(&folder.typed(&format!("sweep {case} --seeds 1..2")));
        assert!(has(&sweep, &format!("Safe?       {answer} in 1 run")), "{sweep}");
    }
}

#[test]
fn a_minority_is_mentioned_only_if_it_is_no_quorum() {
    let folder = scratch("small-quorum");
    for (quorum, is_stuck) in [(2, false), (3, true)] {
        let command = format!("run paxos --nodes 5 --crash n3,n4,n5@0s --quorum {quorum}");
        let run = out(&folder.typed(&format!("{command} --duration 3s")));
        assert_eq!(has(&run, "no majority of 5 nodes"), is_stuck, "{run}");
        assert_eq!(has(&run, "Decided?    No."), is_stuck, "{run}");
    }
}

#[test]
fn a_late_commander_is_not_called_a_traitor() {
    let folder = scratch("late-commander");
    for (fault, reason) in [
        ("--pause n1@0s", "no loyal commander has given an order"),
        ("--pause n1@0s..5s", "no loyal lieutenant has decided after the order"),
        ("--crash n1@5ms", "the commander has crashed"),
    ] {
        let run = out(&folder.typed(&format!("run generals {fault}")));
        assert!(has(&run, &format!("not checked: IC2: {reason}")), "{run}");
    }
}

#[test]
fn the_report_says_when_a_jump_of_a_clock_has_no_effect() {
    let folder = scratch("clock-jumps");
    let remark = "a jump of a clock had no effect, because its node never read the wall clock";
    for (options, is_made) in [
        ("raft --clock leader:+1h@2s", true),
        ("lww-register --clock n2:+500ms@1s", false),
        ("cristian --clock n2:+500ms@5s", false),
    ] {
        let text = out(&folder.typed(&format!("run {options}")));
        assert_eq!(has(&text, remark), is_made, "{options}: {text}");
    }
}

#[test]
fn a_fault_without_effect_is_refused_only_when_it_is_typed() {
    let folder = scratch("idle-faults");
    let why = "this partition cuts nothing";
    assert_refused(&folder.typed("run raft --partition n1..n5@500ms --duration 1s"), why);

    folder.write("f.toml", "protocol = 'raft'\nduration = '1s'\npartition = 'n1..n5@500ms'\n");
    let token_of_016 = "raft@1+duration=1s+faults.partition=n1..n5%40500ms~68fee2e7";
    for (stored, place) in [("f.toml", "f.toml:3:13: "), (token_of_016, "n1..n5@500ms: ")] {
        let output = folder.typed(&format!("run {stored} --record r.orrery"));
        assert!(output.status.success() && has(&err(&output), &format!("{place}{why}")));
        assert!(out(&folder.typed("replay r.orrery")).starts_with("the same"), "{stored}");
    }
}

#[test]
fn an_empty_fault_in_a_file_is_no_fault() {
    let folder = scratch("empty-faults");
    for key in ["wipe", "crash", "partition"] {
        folder.write("f.toml", &format!("protocol = 'raft'\nduration = '2s'\n{key} = ''\n"));
        let output = folder.typed("run f.toml --json");
        assert!(has(&err(&output), &format!("this {key} is empty, so it has no effect")));
        assert!(output.status.success() && out(&output).contains(r#""ledger":{}"#), "{key}");
    }
}

#[test]
fn an_option_without_a_correction_does_not_hide_the_others() {
    let folder = scratch("half-corrections");
    assert!(err(&folder.typed("raft")).trim_end().ends_with("run raft"));

    let message = err(&folder.typed("simulate raft --kill master --colour blue"));
    for part in ["is `run`", "Write `--crash leader` for `--kill master`", "With `--colour blue`"] {
        assert!(has(&message, part), "{message}");
    }
    assert!(!message.contains("try:") && !message.contains("--set colour"), "{message}");
}
