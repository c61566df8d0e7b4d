//! Each error has a line and column, and says what is wrong and how to correct it.

use crate::format::paper::{case_of, errors, registry, scenario};
use orrery_scenarios::Scenario;

/// Asserts that the errors of `rest` are exactly `expected`.
#[track_caller]
fn check(rest: &str, expected: &str) {
    let found = errors(rest);
    assert_eq!(found.trim_end(), expected.trim(), "\n{found}");
}

#[test]
fn unknown_keys_are_told_with_the_key_that_was_meant() {
    check(
        "knbs = { a = 1 }",
        "x.toml:6:1: a scenario has no key `knbs`\n  help: did you mean `knobs`?\n        write: knobs = { a = 1 }",
    );
    check(
        "link = { latency = \"1ms\", los = 0.1 }",
        "x.toml:6:27: `link` has no key `los`\n  help: did you mean `loss`?\n        write: link = { latency = \"1ms\", loss = 0.1 }",
    );
}

#[test]
fn all_errors_of_a_file_are_told_at_once() {
    check(
        r#"link = { latency = { unifrm = "1ms..2ms" }, loss = "often" }
clients = { count = 2, timeout = "-5ms", mix = { pt = 1 } }
plan = [
  { at = "2s", crahs = "n1" },
  { at = "2", crash = "n9" },
]"#,
        "\
x.toml:6:22: there is no distribution `unifrm`
  help: did you mean `uniform`?
x.toml:6:52: `often` is not a probability
  help: write `5%` or `0.05`, from 0 to 1
x.toml:7:34: `-5ms` is negative
  help: a duration starts at `0s`
x.toml:7:50: there is no operation `pt`
  help: there are put, get and cas
x.toml:9:16: an item of the plan has no key `crahs`
  help: did you mean `crash`?
        write: { at = \"2s\", crash = \"n1\" },
x.toml:10:10: `2` is not a duration
  help: a duration has a unit, as in `150ms` or `2s`
        write: { at = \"2s\", crash = \"n5\" },
x.toml:10:23: there is no n9
  help: the scenario has 5 nodes, n1 to n5: name one of them, or raise `nodes`
        write: { at = \"2s\", crash = \"n5\" },",
    );
}

#[test]
fn a_site_that_the_protocol_does_not_have_is_told() {
    check(
        r#"plan = [{ at = "1s", buggify = "erly-snapshot" }]"#,
        "x.toml:6:32: there is no site `erly-snapshot`\n  help: did you mean `early-snapshot`?",
    );
}

#[test]
fn predicates_have_their_own_columns_even_behind_escapes() {
    check(
        r#"plan = [{ when = "delivr AppendEntries", crash = "n1" }]"#,
        "x.toml:6:19: no event kind `delivr`\n  help: did you mean `deliver`?",
    );
    let found =
        errors("notes = [{ when = \"n1.role = \\\"leader\\\" and n7.term > 2\", say = \"x\" }]");
    assert!(found.starts_with("x.toml:6:45: there is no n7"), "{found}");
}

#[test]
fn items_that_can_never_happen_are_errors() {
    check(
        r#"plan = [
  { name = "a", after = "b", crash = "n1" },
  { name = "b", after = "a + 1s", restart = "a.node" },
]"#,
        "\
x.toml:7:25: `a` waits for itself and can never happen
  help: let one of them happen at a time (`at`) or event (`when`) of its own
x.toml:8:25: `b` waits for itself and can never happen
  help: let one of them happen at a time (`at`) or event (`when`) of its own",
    );
    check(
        r#"plan = [
  { name = "crash", at = "2s", crash = "n1" },
  { at = "1s", restart = "crash.node" },
  { after = "crash + 5s", restart = "n1" },
]"#,
        "\
x.toml:8:10: this happens at 1.000000s, but `crash` only at 2.000000s
  help: write `after = \"crash + 1s\"` to let it follow
x.toml:9:13: this `restart` happens at 7.000000s, but the run ends at 6.000000s
  help: let it happen earlier, or raise `stop_at`",
    );
}

#[test]
fn triggers_and_actions_are_one_each_and_items_are_known() {
    check(
        r#"plan = [
  { at = "1s", when = "note Elected", crash = "n1" },
  { at = "1s", crash = "n1", pause = "n2" },
  { crash = "n1" },
  { after = "crsh + 1s", restart = "n1" },
  { name = "crash", at = "1s", crash = "n1" },
  { name = "crash", after = "crash - 1s", heal = "crash" },
  { at = "1s", restart = "leader" },
]"#,
        "\
x.toml:7:16: this item has `at` and `when`, but an item happens once, by one trigger
  help: split it into two items
x.toml:8:30: this item has `crash` and `pause`, but an item does one thing
  help: write two items with the same trigger
x.toml:9:3: this item has no trigger
  help: say when it happens: `at = \"2s\"`, `after = \"ITEM + 1s\"`, `when = \"note Elected\"` or `behind = 120`
x.toml:10:14: the plan has no item named `crsh`
  help: did you mean `crash`?
x.toml:12:12: another item is named `crash` already
  help: give each item a name of its own
x.toml:12:36: nothing happens before the item that it waits for
  help: write a delay of `0s` or more
x.toml:12:50: the item `crash` is a `heal`, not a `cut`, `flap`, `clog`, `disturb` or `buggify`
  help: name an item that is a `cut`, `flap`, `clog`, `disturb` or `buggify`, or write `all`
x.toml:13:26: no node that is down has the role `leader`
  help: name the node (`n1`) or the item that crashed it (`crash.node`)",
    );
}

#[test]
fn crashes_inside_events_need_an_event_that_is_handled() {
    check(
        r#"plan = [{ when = "note Elected", crash = { node = "n1", after_effects = 1 } }]"#,
        "x.toml:6:42: `after_effects` cannot fall into a `note`, which no node handles\n  help: a crash \
         inside an event needs `when` with an event that a node handles: `deliver`, `timer`, `start`, \
         `invoke` or `sync`",
    );
}

#[test]
fn checks_name_what_the_protocol_has() {
    check(
        r#"check = { always = ["Election Saftey"], history = { linearizable = "kvs" }, sometimes = ["won"], stats = ["x"],
  goals = [{ name = "g", when = "note Elected", after = "crash" }, { when = "note X" }] }
expect = { verdict = "passed" }"#,
        "\
x.toml:6:21: there is no invariant `Election Saftey`
  help: did you mean `Election Safety`?
x.toml:6:68: there is no model `kvs`
  help: did you mean `kv`?
x.toml:6:90: there is no probe `won`
  help: the probes of this protocol are `elected twice`
x.toml:6:107: there is no statistic `x`
  help: the statistics of this protocol are `events`, `messages`, `bytes`, `operations`, `forced_writes` and 10 more
x.toml:7:57: the plan has no item named `crash`
  help: no item of the plan has a name: give one `name = \"..\"`
x.toml:7:68: this goal has no name
  help: write `name = \"a second leader\"`: reports use this name for the goal
x.toml:8:22: there is no verdict `passed`
  help: did you mean `pass`?",
    );
}

#[test]
fn what_is_harmless_is_a_family_of_faults() {
    check(
        r#"check = { harmless = ["clock-jmp"] }"#,
        "\
x.toml:6:23: there is no fault type `clock-jmp`
  help: did you mean `clock-jump`?",
    );
}

#[test]
fn parameters_are_judged_one_by_one() {
    check(
        r#"parameters = { election_timeout = "300ms..150ms", hartbeat = "1s" }"#,
        "\
x.toml:6:35: `300ms..150ms` runs backwards
  help: write `150ms..300ms`
x.toml:6:51: `raft` has no parameter `hartbeat`
  help: did you mean `heartbeat`?
        write: parameters = { election_timeout = \"300ms..150ms\", heartbeat = \"1s\" }",
    );
}

#[test]
fn knobs_that_are_wrong_are_told_once() {
    check(
        r#"knobs = { outage = "1s" }
clients = { count = 1, timeout = "$outag * 2" }"#,
        "x.toml:7:35: there is no variable `outag`\n  help: did you mean `outage`?; a variable is declared in `knobs = { outag = .. }`",
    );
    check(
        r#"knobs = { outage = "1s" }
clients = { count = 1, timeout = "$outage - 3s" }"#,
        "x.toml:7:34: `-2s` is negative\n  help: a duration starts at `0s`",
    );
}

#[test]
fn overrides_are_errors_of_the_command_line() {
    let plain =
        |set: &[&str]| case_of(&scenario("knobs = { servers = 5 }"), set).unwrap_err().plain();
    assert_eq!(
        plain(&["servrs=7"]),
        "--set servrs=7: there is neither a variable nor a parameter `servrs`\n  help: did you mean `servers`?\n"
    );
    assert_eq!(
        plain(&["link.loss=often"]),
        "--set link.loss=often: `often` is not a probability\n  help: write `5%` or `0.05`, from 0 to 1\n"
    );
    assert_eq!(
        plain(&["lnk.loss=1%"]),
        "--set lnk.loss=1%: a scenario has no key `lnk`\n  help: did you mean `link`?\n"
    );
    let loaded = Scenario::from_text("x.toml", &scenario("")).unwrap();
    let error = loaded.case(&registry(), None, &[], &["R2".into()]).unwrap_err();
    assert_eq!(
        error.plain(),
        "--bug R2: `raft` has no planted bug `R2`\n  help: the bugs of this protocol are `R1`\n        `orrery bugs R1` describes one\n"
    );
}

#[test]
fn syntax_and_head_are_judged_first() {
    let errors = Scenario::from_text("x.toml", "format = 1\ntitle = \nnodes = 3ms\n").unwrap_err();
    assert!(2 <= errors.errors().len(), "{}", errors.plain());
    assert_eq!(errors.errors()[0].line_and_column(), Some((2, 9)), "{}", errors.plain());
    let errors =
        Scenario::from_text("x.toml", "format = 3\nprotocol = \"raft\"\nnodes = 0\n").unwrap_err();
    assert_eq!(
        errors.plain(),
        "\
x.toml:1:1: the scenario has no `stop_at`
  help: say when the run ends: `stop_at = \"10s\"`
x.toml:1:10: this version of Orrery reads formats 1 and 2, not `3`
  help: write `format = 2`
x.toml:3:9: `0` is out of range
  help: write a number from 1 to 100000
"
    );
}

#[test]
fn protocols_with_larger_lists_of_all_nodes_have_lower_limits() {
    for (keys, limit) in [
        ("protocol = 'raft'", 30_000),
        ("protocol = 'chain'", 20_000),
        ("protocol = 'snapshot'", 20_000),
        ("protocol = 'snapshot'\ntopology = 'ring'", 100_000),
        ("protocol = 'mutex'\nparameters = { algorithm = 'suzuki-kasami' }", 50_000),
    ] {
        let text = format!("format = 1\n{keys}\nnodes = {}\nstop_at = '1s'", limit + 1);
        let scenario = Scenario::from_text("x.toml", &text);
        let case = scenario.and_then(|it| it.case(&orrery_scenarios::registry(), None, &[], &[]));
        let errors = case.unwrap_err().plain();
        assert!(errors.contains(&format!("can hold\n  help: write at most {limit}\n")), "{errors}");
    }
}

#[test]
fn sizes_that_no_machine_can_hold_are_refused_with_their_limit() {
    let text = scenario("geography = { racks = 2, within = '1ms', between = '2ms' }");
    for (set, limit) in [
        (&["nodes=5000000000"][..], 100_000),
        (&["clients.count=1000001"], 1_000_000),
        (&["nodes=100", "clients.count=60000n"], 1_000_000),
        (&["swarm.partitions=4000000000"], 100_000),
        (&["swarm.swizzles=4000000000"], 100_000),
        (&["nodes=5001", "geography.racks=5001"], 5_000),
    ] {
        let errors = case_of(&text, set).unwrap_err().plain();
        assert!(errors.contains(&format!("can hold\n  help: write at most {limit}\n")), "{errors}");
    }
    let most = ["clients.count=1000000", "swarm.partitions=100000", "geography.racks=5001"];
    case_of(&text, &most).unwrap();
}

#[test]
fn an_unknown_protocol_lists_those_that_are_known() {
    let text = scenario("").replace("raft", "paxos");
    let error = Scenario::from_text("x.toml", &text).unwrap().case(&registry(), None, &[], &[]);
    let plain = error.unwrap_err().plain();
    assert_eq!(
        plain,
        "x.toml:3:12: there is no protocol `paxos`\n  help: the protocols are `raft`\n"
    );
}

#[test]
fn signs_of_word_processors_are_named() {
    for (text, sign) in
        [("title = \u{201c}a\u{201d}\n", "\u{201c}"), ("a = \u{2018}b\u{2019}\n", "\u{2018}")]
    {
        let errors = Scenario::from_text("a.toml", text).unwrap_err().plain();
        assert!(errors.contains(&format!("`{sign}` is a typographic character")), "{errors}");
        assert!(errors.contains("write a straight one"), "{errors}");
    }
}

#[test]
fn a_code_fence_is_named() {
    let errors = Scenario::from_text("a.toml", "```toml\nprotocol = 'raft'\n```\n").unwrap_err();
    assert_eq!(errors.errors().len(), 2, "{}", errors.plain());
    assert!(errors.errors().iter().all(|error| error.message().contains("code fence")));
}

#[test]
fn an_unknown_protocol_is_the_only_error_of_a_scenario_with_groups() {
    let text =
        "protocol = 'PROCESS'\ngroups.worker.command = 'x'\ncheck.groups.worker.durable = 'x'";
    let errors = case_of(text, &[]).unwrap_err();
    assert_eq!(errors.errors().len(), 1, "{}", errors.plain());
}

#[test]
fn a_key_of_the_scenario_below_the_parameters_must_move_up() {
    for line in ["crash = 'n1@1s'", "loss = '5%'", "nodes = 3"] {
        let errors = errors(&format!("[parameters]\n{line}"));
        assert!(errors.contains("move it above the first [table]"), "{errors}");
    }
}

#[test]
fn no_other_node_is_proposed_for_n0() {
    check(
        r#"plan = [{ at = "1s", crash = "n0" }]"#,
        "x.toml:6:30: there is no n0\n  help: the nodes are n1 to n5; if a program counts from n0, its n0 is n5",
    );
}

#[test]
fn a_no_break_space_is_named_where_it_is_the_cause() {
    let errors = |text| Scenario::from_text("a.toml", text).unwrap_err().plain();
    for text in ["nodes =\u{a0}3", "nodes\u{202f}= 3", "title = \"a\"\u{a0}", "\u{a0}# a"] {
        assert!(errors(text).contains("no-break space"), "{}", errors(text));
    }
    for text in ["a = [\"1\u{a0}s\", b]", "a = b # 1\u{a0}s"] {
        assert!(errors(text).contains("need quotes"), "{}", errors(text));
    }
}

#[test]
fn a_wrong_title_is_the_only_error_of_a_scenario_with_parts() {
    let text =
        include_str!("../../../catalogue/service/cache.toml").replacen("title =", "title = 1 #", 1);
    let errors = Scenario::from_text("a.toml", &text).unwrap_err();
    assert_eq!(errors.to_string(), "this is a whole number, not a string");
}

#[test]
fn a_key_of_a_table_is_told_with_its_table() {
    let errors = errors("reorder = \"5ms\"");
    assert!(errors.contains("it belongs inside a table: write `link.reorder`"), "{errors}");
    let set = ["crashes=3"].map(|text| text.parse().unwrap());
    let scenario = Scenario::from_text("a.toml", &scenario("")).unwrap();
    let errors = scenario.case(&registry(), None, &set, &[]).unwrap_err().plain();
    assert!(errors.contains("write `swarm.crashes`"), "{errors}");
}

#[test]
fn many_errors_are_told_in_part_and_deep_brackets_not_at_all() {
    let log = "12:00:00 INFO a line of a log\n".repeat(1_000);
    let errors = Scenario::from_text("a.toml", &log).unwrap_err();
    assert_eq!(errors.errors().len(), 21);
    assert!(errors.plain().contains("there are more errors"));
    let deep = format!("knobs = {{ a = 1 }}\nlink = {{ latency = \"{}$a\" }}", "(".repeat(20_000));
    let errors = case_of(&scenario(&deep), &[]).map(|_| ()).unwrap_err();
    // The message contains the place, because the line is too long to be shown.
    let message = errors.to_string();
    assert!(message.starts_with("x.toml:7:") && message.len() < 100, "{message}");
    assert!(message.ends_with("brackets are nested deeper than 64 levels"), "{message}");
}

#[test]
fn a_chain_of_many_items_is_followed_at_once() {
    let item =
        |item| format!("{{ name = \"i{item}\", after = \"i{} + 1ms\", crash = \"n1\" }}", item - 1);
    let items = (1..7_000).map(item).collect::<Vec<_>>().join(",\n");
    let plan = format!("plan = [\n  {{ name = \"i0\", at = \"1ms\", crash = \"n1\" }},\n{items}]");
    // The run ends after 6 s, and the items go on to 7 s.
    let errors = errors(&plan);
    assert!(
        errors.contains("`i6001` happens at 6.002000s, but the run ends at 6.000000s"),
        "{errors}"
    );
}
