//! How each kind of requirement awards its points.

use orrery_course::Assignment;

use super::Desk;

/// Work on the template, whose first requirement has these `keys`. The node is the reference with one change.
fn tickets(keys: &str, old: &str, new: &str) -> Desk {
    let desk = Desk::with_template();
    desk.edit("mine/assignment.toml", "kind = \"safety\"", keys);
    desk.edit("mine/assignment.toml", ", \"tests/cluster.toml\"]", "]");
    let desk = desk.start("./mine");
    desk.write("node.py", &desk.read("../mine/solutions/reference.py"));
    desk.edit("node.py", old, new);
    desk
}

#[test]
#[ignore = "needs an optimised build"]
fn liveness_earns_a_share() {
    let desk = tickets(
        "kind = 'liveness'",
        "self.last = ",
        "self.step = self.random.randrange(2); self.last = ",
    );
    let outcome = desk.failing("increasing --seeds 12");
    let passed: u64 = outcome["next"].as_str().unwrap().split(' ').next().unwrap().parse().unwrap();
    assert_eq!(outcome["verdict"], "partial");
    assert_eq!(outcome["points"], 4 * passed / 12);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_node_that_reaches_a_limit_is_tried_once() {
    for (limit, statement, mishap) in [
        ("turn_limit=2s", "while True: pass", "limit"),
        ("memory_limit=40", "big = b'x' * 2**26; __import__('time').sleep(9)", "limit"),
        ("event_budget=3", "self.sync()", "event_budget"),
    ] {
        let desk =
            tickets(&format!("kind = 'liveness'\nset = ['{limit}']"), "self.sync()", statement);
        let text =
            desk.run("test increasing --seeds 100 --json", if mishap == "limit" { 1 } else { 3 });
        assert!(
            text.contains(r#""runs":1,"#) && text.contains(&format!(r#""mishap":"{mishap}""#)),
            "{text}"
        );
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_budget_measures_the_same_after_another_requirement_with_its_scenario() {
    let failure = |set: &str| {
        let desk = Desk::with_template();
        let budget = format!(
            "kind = 'budget'\npoints = 6\nscenarios = ['tests/calm.toml']\nseeds = 2\nset = [{set}]\n\
             bands = [{{ points = 6, most = {{ events = 1 }} }}]"
        );
        let old = "kind = \"safety\"\npoints = 6\nscenarios = [\"tests/crashes.toml\"]\nseeds = 10";
        desk.edit("mine/assignment.toml", old, &budget);
        desk.edit("mine/assignment.toml", "corners = ", "# corners = ");
        let desk = desk.start("./mine");
        desk.write("node.py", &desk.read("../mine/solutions/reference.py"));
        let alone = desk.failing("restarts");
        let all: serde_json::Value =
            serde_json::from_str(&desk.run("test --all --json", 1)).unwrap();
        assert_eq!(all["requirements"][1], alone);
        alone["failure"]["sentence"].clone()
    };
    assert_ne!(failure(""), failure("'stop_at=1s'"));
}

#[test]
fn a_budget_earns_its_best_band() {
    let bands = "[{ points = 4, most = { events = 1, forced_writes = 1.5 } }, { points = 1, most = { forced_writes = 99 } }]";
    let outcome =
        tickets(&format!("kind = 'budget'\nbands = {bands}"), "", "").failing("increasing");
    assert_eq!(outcome["points"], 1);
    assert_eq!(
        outcome["next"],
        "With events at most 1 and forced_writes at most 1.5, you get 4 of 4 points."
    );
    assert_eq!(outcome["failure"]["sentence"].to_string().matches("the limit is").count(), 2);
}

#[test]
#[ignore = "needs an optimised build"]
fn crash_points_find_a_missing_sync() {
    let desk = tickets("kind = 'safety'\ncrash_points = true", "self.sync()", "");
    let failure = &desk.failing("increasing")["failure"];
    assert!(failure["token"].to_string().contains("crash_event"));
    desk.replays(&failure["token"], "Tickets Increase");
    desk.replays(&failure["saved"]["token"], "Tickets Increase");
}

#[test]
#[ignore = "needs an optimised build"]
fn an_exploration_finds_what_no_run_does() {
    let keys = "kind = 'safety'\nexplore = { crashes = 1, depth = 5 }";
    let desk = tickets(keys, "self.last = ", "assert not journal; self.last = ");
    let outcome = desk.failing("increasing");
    assert_ne!(outcome["counts"]["states"], 0);
    desk.replays(&outcome["failure"]["saved"]["token"], "AssertionError");
}

#[test]
fn an_exploration_that_spends_its_budget_costs_no_point() {
    let desk = tickets("kind = 'safety'\nexplore = { crashes = 1, states = 2 }", "", "");
    desk.says("test increasing", 0, "4/4");
}

const HUNT: &str = "kind = 'safety'\nhunt = { events = 3000, scenario = 'tests/crashes.toml' }";

#[test]
#[ignore = "needs an optimised build"]
fn a_hunt_finds_what_no_run_does_and_tells_its_story() {
    let desk =
        tickets(HUNT, "max(journal, default=0)", "max(journal, default=0) * (self.restarts < 2)");
    let failure = &desk.failing("increasing")["failure"];
    let story = failure["story"].as_array().unwrap();
    assert_eq!(story.iter().filter(|line| line.to_string().contains("restart n1")).count(), 2);
    assert!(story.len() < 12, "{story:#?}");
    desk.replays(&failure["saved"]["token"], "Tickets Increase");
    desk.says("test", 1, "debug it:");
    desk.edit("node.py", "self.last = ", "self.set_timer('idle', 0); self.last = ");
    desk.says("test increasing", 1, "the run that failed before");
    desk.edit("node.py", " * (self.restarts < 2)", "");
    desk.says("test increasing", 0, "4/4");
}

#[test]
#[ignore = "needs an optimised build"]
fn a_hunt_spends_its_budget_in_proportion_to_the_seeds() {
    let desk = tickets(HUNT, "", "");
    for (seeds, events) in [(3, 3_000), (6, 6_000)] {
        let text = desk.run(&format!("test increasing --json --seeds {seeds}"), 0);
        let results: serde_json::Value = serde_json::from_str(&text).unwrap();
        let states = results["requirements"][0]["counts"]["states"].as_u64().unwrap();
        assert!((events..events + 1_000).contains(&states), "{text}");
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_hunt_searches_each_world_with_its_own_requests() {
    let vary = "3000, vary = [[], ['parameters.request_values.take.size=[1, 2]']]";
    let keys = HUNT.replace("3000", vary);
    let desk = tickets(&keys, "self.sync()", "self.sync(); assert request.body.get('size') != 2");
    let outcome = desk.failing("increasing");
    assert!(1_500 <= outcome["counts"]["states"].as_u64().unwrap());
    desk.replays(&outcome["failure"]["saved"]["token"], "AssertionError");
}

#[test]
#[ignore = "needs an optimised build"]
fn a_suspect_is_a_remark_and_costs_no_point() {
    let forgets = "self.flag = bool(journal) and self.restarts < 3; self.last = ";
    let desk = tickets(HUNT, "self.last = ", forgets);
    assert!(!desk.run("test increasing", 0).contains("remark"));
    desk.edit("assignment.toml", "events =", "all_suspects = true, events =");
    desk.says("test increasing", 0, "remark  increasing: n1 loses");
}

#[test]
fn a_checker_can_follow_the_durable_records() {
    const RULE: &str = "@rule('Records')
def records(run: Run) -> None:
    journal: list[int] = []
    for fact in run.facts:
        if fact.kind == 'journal':
            journal[fact['kept']:] = fact['records']
        elif fact.kind == 'ok':
            last = fact['ticket']
            assert journal == list(range(max(1, last - last % 4), last + 1))
serve()";
    let desk = Desk::with_template();
    desk.edit("mine/tests/check.py", "serve()", RULE);
    desk.edit("mine/tests/crashes.toml", "nodes", "parameters.checker_sees_journals = true\nnodes");
    desk.edit("mine/assignment.toml", "calm.toml\", \"tests/cluster.toml", "crashes.toml");
    let desk = desk.start("./mine");
    desk.write("node.py", &desk.read("../mine/solutions/reference.py"));
    desk.edit(
        "node.py",
        "self.sync()",
        "self.last % 4 or self.checkpoint([self.last]); self.sync()",
    );
    desk.says("test increasing", 0, "4/4");
}

#[test]
#[ignore = "needs an optimised build"]
fn a_hunt_does_not_shrink_a_node_that_hangs() {
    let keys = format!("{HUNT}\nset = ['turn_limit=1s']");
    let desk = tickets(
        &keys,
        "self.last = ",
        "self.restarts and __import__('time').sleep(9); self.last = ",
    );
    let failure = &desk.failing("increasing")["failure"];
    assert_eq!(failure["mishap"], "limit");
    assert!(failure["saved"]["token"].is_string());
}

#[test]
fn a_token_answers_a_task_unless_it_changes_the_scenario() {
    let desk = Desk::new().start("stale-read");
    desk.write("cut.toml", "format = 1\nplan = [{ at = '500ms', cut = { isolate = 'n2' } }]");
    for (options, code, expected) in [
        ("--seed 5", 0, "15/15"),
        ("--set read_repair=false", 1, "leave out `--set"),
        ("--bug Q4", 1, "leave out `--bug"),
    ] {
        let report =
            desk.run(&format!("run tests/small-quorums.toml --plan cut.toml --json {options}"), 0);
        let report: serde_json::Value = serde_json::from_str(&report).unwrap();
        desk.write("answers/small-quorums.token", report["token"].as_str().unwrap());
        desk.says("test small-quorums", code, expected);
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_checker_earns_points_for_each_wrong_node_unless_it_accuses_the_correct_one() {
    let desk = Desk::new().start("invariants");
    let reference = &Assignment::load("invariants").unwrap().files["solutions/reference.py"];
    desk.write("check.py", str::from_utf8(reference).unwrap());
    desk.says("test once --seeds 1", 0, "20/20");
    desk.edit(
        "check.py",
        "    added =",
        "    run.facts = [own for own in run.facts if own.time < 0.5]\n    added =",
    );
    assert_eq!(desk.failing("origin --seeds 1")["points"], 10);
    desk.edit("check.py", "first is not removal", "first is removal");
    let outcome = desk.failing("origin --seeds 1");
    assert_eq!(outcome["points"], 0);
    desk.replays(&outcome["failure"]["token"], "returned twice");
}

#[test]
#[ignore = "needs an optimised build"]
fn the_checker_of_shards_agrees_with_a_trial_of_all_orders() {
    let desk = Desk::new().start("sharded-kv");
    let output = std::process::Command::new("python3")
        .args(["-B", "-c", include_str!("orders.py"), "tests/orders.py"])
        .env("PYTHONPATH", concat!(env!("CARGO_MANIFEST_DIR"), "/../process/libraries/python"))
        .current_dir(&desk.current)
        .output()
        .unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}

#[test]
#[ignore = "needs an optimised build"]
fn a_test_begins_with_the_requirement_that_failed_last() {
    let desk = tickets("kind = 'safety'", "max(journal,", "max([],");
    desk.edit("assignment.toml", "seeds = 10", "seeds = 1");
    desk.edit("assignment.toml", "source = \"docs/test/journal.md\"", "");
    desk.says("test", 1, "pass     increasing");
    let printed = desk.run("test", 1);
    assert!(printed.contains("came first") && !printed.contains("increasing"), "{printed}");
    desk.says("hint", 0, "1 of 3 hints");
    desk.edit("node.py", "max([],", "max(journal,");
    desk.says("test", 0, "increasing    4/4\n  pass     restarts      6/6\n");
}
