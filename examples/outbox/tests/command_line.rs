//! The commands and the debugger call the nodes of groups by their names.

#![allow(clippy::disallowed_methods, reason = "tests prepare files directly")]

use std::process::Command;

fn outbox(arguments: &[&str]) -> String {
    let mut command = Command::new(env!("CARGO_BIN_EXE_outbox"));
    let output = command.args(arguments).current_dir(env!("CARGO_TARGET_TMPDIR")).output().unwrap();
    String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
}

fn assert_only_names(text: &str) {
    assert!(text.contains("db") && text.contains("api"), "{text}");
    let mut words = text.split(|sign: char| !sign.is_alphanumeric());
    assert!(!words.any(|word| word.parse::<orrery::sim::NodeId>().is_ok()), "{text}");
}

#[test]
fn no_screen_has_an_id() {
    assert_only_names(&outbox(&["run", "shop", "--record", "shop.orrery"]));
    assert_only_names(&outbox(&["export", "sequence", "shop", "--to", "60"]));
    assert_only_names(&outbox(&["export", "screen", "shop.orrery", "--to", "60"]));
    for keys in ["2", "3", "5", "6", "i"] {
        assert_only_names(&outbox(&["export", "screen", "shop", "--to", "60", "--keys", keys]));
    }
}

#[test]
fn a_group_gets_another_size() {
    assert!(outbox(&["run", "shop", "--set", "parameters.worker=3"]).contains("worker3"));
    let refused = outbox(&["run", "shop", "--set", "nodes=7"]);
    assert!(refused.contains("the groups have 6 nodes"), "{refused}");
}

const SCENARIO: &str = r#"
    format = 1
    title = "A worker crashes"
    protocol = "shop"
    stop_at = "1s"
    clients = { count = 1, mix = "test" }
    plan = [
      { when = "timer Poll on worker1", crash = "worker2" },
      { at = "900ms", hold = { to = "carrier", kind = "Ship" } },
    ]
"#;

fn run(file: &str, scenario: &str) -> String {
    std::fs::write(format!("{}/{file}", env!("CARGO_TARGET_TMPDIR")), scenario).unwrap();
    outbox(&["run", file])
}

#[test]
fn a_scenario_names_nodes() {
    let told = run("named.toml", SCENARIO);
    assert!(told.contains("worker2 crashes") && told.contains("\npass"), "{told}");
}

#[test]
fn a_misspelt_name_is_no_pass() {
    for (right, wrong, advice) in [
        ("worker1", "workers", "from `worker1` to `worker2`"),
        ("worker2", "worker3", "from `worker1` to `worker2`"),
        ("carrier", "carier", "did you mean `carrier`?"),
        ("Ship", "Shipp", "did you mean `Ship`?"),
    ] {
        let told = run("misspelt.toml", &SCENARIO.replace(right, wrong));
        assert!(told.contains(advice) && !told.contains("\npass"), "{told}");
    }
}
