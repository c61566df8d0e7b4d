//! Invariants over what machines print.
#![cfg(unix)]

use crate::processes::support::Folder;

const HEAD: &str = r"protocol = 'linux'
stop_at = '1s'
knobs = false
parameters.roles.leader = 'leads (\d+)'
parameters.fields = { term = 'term (\d+)', chosen = 'chose (.*)', log = 'applied (\d+) (.*)' }";

#[test]
#[ignore = "needs tracing"]
fn each_invariant_catches_a_wrong_machine_and_passes_its_twin() {
    let folder = Folder::new("fields", "tui/tests/nodes/fixtures");
    let restores = "sleep 0.1; echo term $(cat t || echo 0); echo 5 > t; sync t .; echo term 5";
    for (check, wrong, right) in [
        (
            "never_decreases = 'term'",
            "echo term 5; echo term 3; echo term 6",
            "echo term 3; echo term 5; echo term 6",
        ),
        ("agree.value = 'chosen'", "sleep 0.1; echo chose v{n}", "sleep 0.1; echo chose v"),
        (
            "agree.log = 'log'",
            "sleep 0.1; echo applied 1 x{n}; echo applied 1 y",
            "sleep 0.1; echo applied {n} x{n}; echo applied 3 y",
        ),
        (
            "agree = { state = 'chosen', applied = 'term' }",
            "echo term 0 chose a; sleep 0.1; echo term 1; echo chose v{n}",
            "echo term 0 chose a; sleep 0.1; echo term 1; echo chose v",
        ),
        ("durable = 'term'", &restores.replace("cat t", "false"), restores),
    ] {
        for (command, code) in [(wrong, 1), (right, 0)] {
            let text = format!("{HEAD}\nnodes = 2\ncommand = '{command}'\ncheck.{check}");
            folder.write("s.toml", &text);
            let text =
                folder.run("cat s.toml; orrery run s.toml --crash n1@500ms..600ms", code, &[]);
            assert!(!text.contains("fail  Programs"), "{text}");
        }
    }
}

#[test]
#[ignore = "needs tracing"]
fn each_shard_can_have_its_own_leader() {
    let folder = Folder::new("shards", "tui/tests/nodes/fixtures");
    let shards = format!(
        "{HEAD}\ncommand = 'echo leads {{n}}'\ngroups = {{ east.count = 2, west.count = 2 }}"
    );
    folder.write("s.toml", &shards);
    folder.run("orrery run s.toml", 1, &["became leader", "write `check.groups."]);
    let checks = "[check.groups]\neast.one_per_epoch = 'leader'\nwest.one_per_epoch = 'leader'";
    folder.write("s.toml", &format!("{shards}\n{checks}"));
    folder.run("orrery run s.toml --json", 0, &["one leader per epoch in east"]);
    let line = "orrery run s.toml --set groups.west.command='echo leads 1'";
    folder.run(line, 1, &["fail  one leader per epoch in west"]);
}
