//! Administrative requests of programs, and convergence at the members of our Raft.

use super::support::Folder;

const STORE: &str = r#"from orrery import Node, run
class Store(Node):
    def on_start(self, journal):
        self.data, self.done = {}, set()
    def on_request(self, q):
        if self.id != "n1":
            return self.reply_error(q, 11, "ask n1")
        if q.type == "remove_member":
            pass
        if q.type == "put" and q["value"] not in self.done:
            self.done.add(q["value"])
            self.data[q["key"]] = q["value"]
        self.reply(q, {"type": q.type + "_ok", "value": self.data.get(q.get("key"))})
run(Store)
"#;

const SCENARIO: &str = r#"format = 1
title = "A store with changes of members"
protocol = "process"
command = "python3 node.py"
nodes = 3
stop_at = "1s"
clients = { count = 2, keys = 1, think = "100ms", mix = { put = 1, get = 1 } }
swarm = { until = "800ms", crashes = 0 }
plan = [{ at = "300ms", request = { client = "c1", operation = { type = "remove_member", node = "n3" }, to = "n1" } }]
check = { history = { linearizable = "kv" } }
"#;

const LIST: &str = r#"administration.requests = [{ type = "remove_member", node = "n1" }]"#;

#[test]
#[ignore = "needs an optimised build"]
fn listed_requests_are_drawn_and_passed_over() {
    let folder = Folder::python("administration");
    folder.write("node.py", STORE);
    folder.write("unlisted.toml", SCENARIO);
    folder.write("s.toml", &format!("{SCENARIO}{LIST}\n"));
    folder.run("orrery run unlisted.toml", 3, &["list it in `administration.requests`"]);
    folder.run("orrery sweep s.toml --seeds 0..5", 0, &["requests  remove_member:", "issued"]);
    folder.run("orrery run s.toml", 0, &["1 of 5 `remove_member` completed"]);
    folder.run("orrery hunt s.toml --events 300", 3, &["`remove_member` in ", "% of the runs"]);
    let never = r#"'check.never=["invoke remove_member where time > 310ms or time < 290ms"]'"#;
    folder.run(
        &format!("orrery hunt s.toml --method episodes --events 1000 --set {never}"),
        1,
        &[],
    );

    folder.write("node.py", &STORE.replace("pass", "self.data = {}"));
    folder.run("orrery hunt s.toml --events 5000 --out small.toml", 1, &["remove_member"]);
    folder.run("orrery run small.toml", 1, &["linearizability"]);
}

#[test]
#[ignore = "needs an optimised build"]
fn raft_converges_at_its_members_only() {
    let folder = Folder::python("administration-raft");
    let sweep =
        "orrery sweep raft/membership-chaos --seeds 0..3 --set check.converge=state_machine";
    let members = r#"'administration.members=["configurations.last.1.voters"]'"#;
    folder.run(&format!("{sweep} --set {members}"), 0, &["convergence (state_machine)"]);
    let of_all = "orrery run raft/membership-chaos --set check.converge=state_machine";
    folder.run(of_all, 1, &["goal not reached: convergence (state_machine)"]);
}
