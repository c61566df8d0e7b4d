//! Replies that a library drops, and replies that a client uses.

use super::Desk;

#[test]
#[ignore = "needs an optimised build"]
fn a_dropped_reply_is_a_slip_unless_it_is_late_or_a_duplicate() {
    const NODE: &str = "from orrery import Message, Node, run
class Mine(Node):
    def on_request(self, request: Message) -> None:
        STATEMENT
    def on_message(self, message: Message) -> None:
        self.reply(message, {'type': 'result'})
        self.reply(message, {'type': 'result'})
run(Mine)";
    let desk = Desk::with_template().start("./mine");
    for (statement, is_slip) in [
        ("self.send('n1', request.body)", true),
        ("self.rpc('n1', request.body, id)", false),
        ("self.rpc('n1', request.body, id, 1e-9)", false),
    ] {
        desk.write("node.py", &NODE.replace("STATEMENT", statement));
        let printed = desk.run("hint", 0);
        assert_eq!(printed.contains("dropped the reply `result`"), is_slip, "{printed}");
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_request_carries_a_value_from_the_latest_reply_to_its_client() {
    const SCENARIO: &str = "format = 1
title = 'Locks'
protocol = 'process'
command = 'python3 node.py'
nodes = 1
stop_at = '1s'
clients = { count = 2, keys = 2, think = '20ms', mix = { acquire = 1, write = 2 } }
parameters.from_replies.write.fence = { reply = 'acquire_ok', key = 'token', same = ['key'], default = 0 }";
    const NODE: &str = "from orrery import Message, Node, run
class Mine(Node):
    def on_start(self, journal: list) -> None:
        self.tokens = {}
    def on_request(self, request: Message) -> None:
        holder = request.src + request['key']
        if request.type == 'acquire':
            self.tokens[holder] = request['value']
        else:
            assert request.get('fence') == self.tokens.get(holder, 0)
        self.reply(request, {'type': request.type + '_ok', 'token': request['value']})
run(Mine)";
    let desk = Desk::with_template().start("./mine");
    desk.write("node.py", NODE);
    desk.write("locks.toml", SCENARIO);
    desk.run("run locks.toml", 0);
    desk.edit("locks.toml", "same = ['key'],", "");
    desk.says("run locks.toml", 1, "AssertionError");
}
