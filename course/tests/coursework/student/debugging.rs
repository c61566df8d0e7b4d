//! A node under a debugger, and the values of Python.

use std::fs::File;

use super::Desk;

/// It reports all that a replay must reproduce.
const NODE: &str = r#"import random, time
from orrery import Node, run
class Mine(Node):
    def on_start(self, journal):
        self.append(random.random())
        self.sync()
        self.journal = journal
        self.set_timer("t", 0.3)
    def on_timer(self, name):
        seen = (time.time(), random.random(), hash("a"), self.restarts, self.journal)
        breakpoint()
        assert not self.restarts, f"<{seen}>"
run(Mine)
"#;

const SCENARIO: &str = "format = 1
title = 'A restart'
protocol = 'process'
command = 'python3 node.py'
nodes = 2
stop_at = '2s'
plan = [{ at = '500ms', crash = 'n2' }, { at = '600ms', restart = 'n2' }]
";

/// What Orrery prints on standard output when pdb gets these `keys`.
fn typing(desk: &Desk, arguments: &str, keys: &str) -> String {
    desk.write("keys", keys);
    let keys = File::open(desk.join("keys")).unwrap();
    String::from_utf8(desk.command(arguments).stdin(keys).output().unwrap().stdout).unwrap()
}

fn between<'a>(text: &'a str, start: &str, end: &str) -> &'a str {
    text.split_once(start).and_then(|(_, rest)| rest.split_once(end)).expect(text).0
}

#[test]
#[ignore = "needs an optimised build"]
fn pdb_sees_the_time_the_random_numbers_and_the_journal_of_the_run() {
    let desk = Desk::new().start("echo");
    desk.write("node.py", NODE);
    desk.write("s.toml", SCENARIO);
    let report = desk.run("run s.toml --json", 1);
    let seen = between(&report, "AssertionError: <", ">");
    let printed = typing(&desk, "replay s.toml --debug", "c\np seen\np 'at', replay_event\nq\n");
    assert!(printed.contains(seen), "{seen}\n{printed}");

    let event = between(&printed, "('at', ", ")");
    assert!(report.contains(&format!("\"event\":{event},")), "{event}\n{report}");
    let at = format!("replay s.toml --debug --at {event}");
    let printed = typing(&desk, &at, "n\np seen\nq\n");
    assert!(printed.contains("node.py(10)on_timer") && printed.contains(seen), "{printed}");

    let printed = typing(&desk, "replay s.toml --debug --node n1", "p self.id\nq\n");
    assert!(printed.contains("'n1'"), "{printed}");
    desk.says(&format!("{at} --node n1"), 2, "calls no handler of n1");
    desk.says("replay s.toml --debug --node n3", 2, "it has n1, n2");
    desk.says("replay ping/hello --debug", 2, "needs a node that uses Orrery's library");
    assert!(!desk.run("hand-in", 0).contains("replay."));
}

#[test]
#[ignore = "needs an optimised build"]
fn a_test_skips_a_breakpoint_and_prints_the_command_that_stops_there() {
    const ECHO: &str = "from orrery import Node, run
class Mine(Node):
    def on_request(self, request):
        breakpoint()
        # breakpoint()
        self.reply(request, {'type': 'echo_ok', 'echo': VALUE})
run(Mine)";
    let desk = Desk::new().start("echo");
    for (value, code) in [("request['echo']", 0), ("7", 1)] {
        desk.write("node.py", &ECHO.replace("VALUE", value));
        let printed = desk.run("test echo", code);
        assert!(printed.contains("breakpoint() at node.py:4."), "{printed}");
        let command = format!("replay {}", between(&printed, " replay ", "\n"));
        let printed = typing(&desk, &command, "p request\nq\n");
        assert!(printed.contains("Message('c"), "{printed}");
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_failure_remarks_on_values_that_json_converts() {
    const SENDER: &str = "from orrery import Node, run
class Mine(Node):
    def on_request(self, request):
        self.request = request
        self.zero = 0.0
        self.send(self.id, {'type': 'ask', 'v': SENT})
    def on_message(self, message):
        self.got = READ
        self.reply(self.request, {'type': 'echo_ok', 'echo': 7})
run(Mine)";
    let desk = Desk::new().start("echo");
    for (sent, read, remark) in [
        ("(1, 'n1')", "message['v']", Some("a tuple in `v` of `ask`")),
        ("(1, 'n1')", "tuple(message['v'])", None),
        ("[{1: 2}]", "message.get('v')", Some("the keys in `v` of `ask`")),
        ("[{'1': 2}]", "message['v']", None),
    ] {
        desk.write("node.py", &SENDER.replace("SENT", sent).replace("READ", read));
        let printed = desk.run("test echo", 1);
        assert!(printed.contains("zero = 0.0") && !printed.contains("read as"), "{printed}");
        let hint = desk.run("hint echo", 0);
        assert_eq!(hint.contains(remark.unwrap_or("read as")), remark.is_some(), "{hint}");
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_node_that_refuses_its_requests_uses_no_hint() {
    Desk::new().start("echo").says("hint unique", 0, "none was used");
    Desk::new().start("glomers-4-counter").says("hint", 0, "none was used");
}
