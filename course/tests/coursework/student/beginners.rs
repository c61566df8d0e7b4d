//! What a beginner reads after a common mistake.

use orrery_course::Language;

use super::Desk;

/// A solution of the requirement `single` of `register`.
const NODE: &str = r#"from orrery import Message, Node, run
class Mine(Node):
    def on_start(self, journal: list) -> None:
        self.store = {}
    def on_request(self, request: Message) -> None:
        self.request = request
        self.send(self.id, {"type": "ready"})
    def on_message(self, message: Message) -> None:
        if message.type == "ready":
            self.answer(self.request)
    def answer(self, request: Message) -> None:
        if "value" in request:
            self.store[request["key"]] = request["value"]
            self.reply(request, {"type": "put_ok"})
        else:
            self.reply(request, {"type": "get_ok", "value": self.store.get(request["key"])})
run(Mine)
"#;

#[test]
#[ignore = "needs an optimised build"]
fn each_mistake_is_named_without_the_protocol() {
    let desk = Desk::new().start("register");
    desk.write("node.py", NODE);
    desk.run("test single", 0);
    for (old, new, expected) in [
        (r#"{"type": "ready"}"#, "{}", "at node.py:7, in on_request: self.send(self.id, {})"),
        ("self.store = {}", "self.id = 0", "`id` belongs to the library"),
        ("self, journal: list", "self", "at node.py:3: def on_start(self)"),
        ("else:", "else", "at node.py:15: else"),
        ("self.reply(request,", "self.send(request.src,", "call `reply`"),
        ("put_ok", "ok", "with the type `ok`. Expected: `put_ok`."),
        (r#""value": self"#, r#""val": self"#, "with the field `val`. Expected: `value`."),
        ("ready", "raedy", r#""raedy". The nearest is for "ready", at node.py:9."#),
        ("on_message", "on_mesage", "nothing calls `on_mesage` at node.py:8"),
        ("self.store.get", "{}.get", "read None"),
        ("self.answer(self.request)", "pass", "single: Every request gets a reply"),
    ] {
        desk.write("node.py", &NODE.replacen(old, new, 1));
        let printed = desk.run("hint single", 0);
        assert!(printed.contains(expected) && !printed.contains("\"dest\""), "{printed}");
    }
}

#[test]
fn a_reply_that_the_tests_accept_costs_no_point() {
    let desk = Desk::with_template();
    desk.edit("mine/tests/check.py", "reply.type != \"take_ok\" or ", "");
    let reference = desk.read("mine/solutions/reference.py");
    let desk = desk.start("./mine");
    desk.write("node.py", &reference.replace("take_ok", "taken"));
    desk.run("test increasing --seeds 1", 0);
}

/// Inserts each statement into the skeleton, in front of `before`. The hint must quote it.
#[cfg(unix)]
fn hint_shows_the_line(language: Language, before: &str, statements: &[&str]) {
    let desk = Desk::new().start(&format!("echo --in {language}"));
    let skeleton = desk.read(language.main_file());
    for statement in statements {
        desk.write(
            language.main_file(),
            &skeleton.replacen(before, &format!("{statement} {before}"), 1),
        );
        desk.says("hint echo", 0, statement);
    }
}

#[test]
#[cfg(unix)]
#[ignore = "needs an optimised build"]
fn python_shows_the_line_of_a_wrong_call_and_of_a_loop() {
    let statements = ["self.send('x', {});", "while True: pass #"];
    hint_shows_the_line(Language::Python, "self.reply_error(", &statements);
}

#[test]
#[cfg(unix)]
#[ignore = "needs Java"]
fn java_shows_the_line_of_a_wrong_call_and_of_a_loop() {
    let statements = [r#"send("x", body("a"));"#, "while (epoch == 0) {}"];
    hint_shows_the_line(Language::Java, "replyError(", &statements);
}

#[test]
#[cfg(unix)]
#[ignore = "needs Go"]
fn go_shows_the_line_of_a_wrong_call_and_of_a_loop() {
    let statements = [r#"s.Send("x", request.Body);"#, "for s.Epoch == 0 {};"];
    hint_shows_the_line(Language::Go, "s.ReplyError(", &statements);
}

#[test]
#[cfg(unix)]
#[ignore = "needs an optimised build"]
fn rust_shows_the_line_of_a_wrong_call() {
    let statements = [r#"cx.send("x", body("a"));"#];
    hint_shows_the_line(Language::Rust, r#"cx.reply_error(request, 10, "echo"#, &statements);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_shrunk_crash_keeps_the_nodes_that_the_handout_promises() {
    let desk = Desk::new().start("delivery");
    desk.edit("node.py", "self.reply_error(", "self.peers[1]; self.reply_error(");
    desk.says("test --seeds 1", 1, "2 nodes;");
}
