//! Maelstrom's workloads, and nodes that were written for it.

use crate::processes::support::{Folder, blocks};

#[test]
#[ignore = "needs an optimised build"]
fn every_workload_passes_a_correct_node_and_fails_a_wrong_one() {
    let folder = Folder::python("workloads");
    for (workload, node, more, rule) in [
        ("echo", "echo", "", "exact echoes"),
        ("unique-ids", "unique_ids", "--availability total", "unique ids"),
        ("broadcast", "broadcast", "--topology line", "no lost messages"),
        ("g-set", "g_set", "--latency 20 --latency-dist exponential", "no lost elements"),
        ("g-counter", "counter", "", "reads are sums of adds"),
        ("pn-counter", "counter", "", "final reads count every add"),
        ("lin-kv", "lin_kv", "", "linearizability"),
        ("kafka", "kafka", "", "no duplicated messages"),
        ("txn-list-append", "txn_list_append", "--max-txn-length 3", "strict-serializable"),
        (
            "txn-rw-register",
            "txn_rw_register",
            "--consistency-models read-committed",
            "replicas converge",
        ),
    ] {
        let options = "--node-count 3 --time-limit 5 --rate 30 --nemesis partition --json";
        let run = format!("orrery run maelstrom/{workload} {options} {more} --command");
        folder.run(&format!("{run} 'python3 {node}.py'"), 0, &[]);
        folder.run(&format!("{run} 'python3 wrong.py {workload}'"), 1, &[rule]);
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn lines_have_ids_and_numbers_keep_their_value() {
    let folder = Folder::python("numbers");
    folder.write(
        "wide.py",
        r#"import json, sys
def send(dest, **body): print(json.dumps({"src": "n0", "dest": dest, "body": body}), flush=True)
def ask(**body): send("lin-kv", msg_id=1, key=1, **body); return json.loads(input())["body"]
for message in map(json.loads, sys.stdin):
    reply = {"in_reply_to": message["body"]["msg_id"]}
    value = [2**80 + message["id"], 1798000000 + message["id"] / 7]
    if message["body"]["type"] == "init":
        send("c0", type="init_ok", **reply)
    elif reply["in_reply_to"] == 2:
        send(message["src"], type="error", **reply)
    else:
        ask(type="write", value=value)
        assert ask(type="read")["value"] == value
        send(message["src"], type="generate_ok", id=value[0], **reply)
"#,
    );
    let options = "--turns --node-count 1 --time-limit 1 --rate 20 --record run.orrery";
    folder.run(
        &format!("orrery run maelstrom/unique-ids --bin 'python3 wide.py' {options}"),
        0,
        &[],
    );
    folder.run("orrery replay run.orrery", 0, &[]);
}

#[test]
#[ignore = "needs an optimised build"]
fn the_page_leads_from_a_solution_to_its_bug() {
    let folder = Folder::new("page", "process/unmodified");
    let (commands, story) =
        (blocks("test/maelstrom.md", "sh"), &blocks("test/maelstrom.md", "text")[0]);
    folder.run(&commands[0], 1, &[story]);
    let screen = commands[1].replace("tui", "export screen").replace("--at", "--to");
    folder.run(&screen, 0, &["no lost messages"]);
    folder.run(&format!("cp threads.py flood.py && {}", commands[0]), 0, &["pass"]);
}

#[test]
#[ignore = "needs an optimised build"]
fn unmodified_nodes_get_the_same_verdicts_in_real_time_and_in_turns() {
    let folder = Folder::new("unmodified", "process/unmodified");
    for (workload, node, code) in
        [("broadcast", "flood", 1), ("broadcast", "threads", 0), ("g-counter", "counter", 0)]
    {
        let options = "--node-count 2 --time-limit 1 --rate 60 --nemesis partition --set settle=2 --set lag_limit=60s";
        let run = format!("orrery run maelstrom/{workload} --bin 'python3 {node}.py' {options}");
        folder.run(&run, code, &["cannot be reproduced from its seed", ".orrery"]);
        folder.run(&format!("{run} --turns -q"), code, &[]);
    }
    let recording = "maelstrom-broadcast-1-1.orrery";
    folder.run(
        &format!("orrery export screen {recording} --to violation"),
        0,
        &["no lost messages"],
    );
    folder.run(&format!("orrery shrink {recording}"), 2, &["real time", "--turns"]);
}

#[test]
#[ignore = "needs an optimised build"]
fn commands_of_maelstrom_run_as_typed() {
    let folder = Folder::python("typed");
    folder.write("node", "#!/bin/sh\nexec python3 \"$(dirname \"$0\")/bad.py\" \"say $1\"\n");
    let test = "chmod +x node && orrery maelstrom test --bin node --time-limit 1 --turns";
    let logs = ["n1  say it's me", "n1  receive c1 echo", "n1  answer c1.1 echo_ok", "1 node,"];
    let line =
        format!("{test} -w echo --nodes n1 --log-stderr --log-net-send --log-net-recv \"it's me\"");
    assert!(!folder.run(&line, 0, &logs).contains("calls n0"));
    folder.run(
        &format!("{test} -w echo --nodes n1 --node-count 2 --seed 7 --test-count 2"),
        0,
        &["calls n0", "seed 7, 2 nodes", "seed 8"],
    );
    folder.run(&format!("{test} --rate 0 --set as_maelstrom=false -q"), 3, &[]);
    folder.run(
        &format!("{test} --rate 0 --nodes n1"),
        3,
        &["0 operations completed, valid (lin-kv)"],
    );
    folder.run(&format!("{test} -w ecko"), 2, &["unique-ids"]);
    folder.run("orrery maelstrom serve", 2, &["--record"]);
}

#[test]
#[ignore = "needs an optimised build"]
fn pace_and_numbers_are_maelstroms() {
    let folder = Folder::python("pace");
    folder.write(
        "slow.py",
        r#"import json, sys, threading
def send(dest: str, **body: object) -> None: print(json.dumps({"src": "n0", "dest": dest, "body": body}), flush=True)
def beat() -> None: send("n0", type="beat"); threading.Timer(0.1, beat).start()
for message in map(json.loads, sys.stdin):
    body = message["body"]
    if body["type"] == "init":
        send("c0", type="init_ok", in_reply_to=1)
        beat()
    elif body["type"] == "echo":
        reply = {"type": "echo_ok", "in_reply_to": body["msg_id"], "echo": body["echo"]}
        threading.Timer(0.5, send, [message["src"]], reply).start()
"#,
    );
    // A client completes at most two operations a second. Below that, slow replies do not lower the rate.
    for (clients, operations) in [(5, 39..=40), (20, 108..=132)] {
        let test = "orrery maelstrom test -w echo --bin 'python3 slow.py' --node-count 1 --time-limit 4 --rate 30";
        let line =
            format!("{test} --concurrency {clients} --turns --as-maelstrom --json 2>/dev/null");
        let report: serde_json::Value = serde_json::from_str(&folder.run(&line, 0, &[])).unwrap();
        let count = report["stats"]["operations"].to_string();
        assert!(
            operations.contains(&count.trim_end_matches(".0").parse().unwrap_or(0)),
            "{report}"
        );
        // Messages count until the last reply.
        assert!((40..=46).contains(&report["messages"].as_u64().unwrap()), "{report}");
    }
}

#[test]
fn check_judges_a_history_of_a_workload() {
    let folder = Folder::python("recorded");
    let id = |end: &str| {
        format!(
            "{{:process 0, :type :invoke, :f :generate}}\n{{:process 0, :type :{end}, :f :generate, :value 7}}\n"
        )
    };
    for (history, code, part) in [
        (id("ok"), 0, "holds"),
        (id("ok").repeat(2), 1, "the id 7 was returned twice"),
        (id("info"), 3, "nothing was checked"),
        (String::new(), 3, "nothing was checked"),
    ] {
        folder.write("history.edn", &history);
        folder.run("orrery check history.edn --model unique-ids --html page.html", code, &[part]);
    }
}

/// Each request goes to n0. That node sends it to itself in the name of n1, and then answers in the name of the node that was asked.
const RELAY: &str = r#"
import json, sys
def send(src: str, dest: str, **body: object) -> None: print(json.dumps({"src": src, "dest": dest, "body": body}), flush=True)
for message in map(json.loads, sys.stdin):
    me, body = message["dest"], message["body"]
    if body["type"] == "init":
        send(me, "c0", type="init_ok", in_reply_to=1)
    elif body["type"] == "echo":
        send(me, "n0", type="first", request=message)
    elif body["type"] == "first":
        send("n1", "n0", type="second", request=body["request"])
    else:
        request = body["request"]
        assert message["src"] == "n1"
        send(request["dest"], request["src"], type="echo_ok", in_reply_to=request["body"]["msg_id"], echo=request["body"]["echo"])
"#;

#[test]
fn the_command_of_maelstrom_lets_a_node_write_in_the_name_of_another() {
    let folder = Folder::python("other-name");
    folder.write("relay.py", RELAY);
    let options = "--bin 'python3 relay.py' --node-count 2 --time-limit 1 --turns";
    folder.run(&format!("orrery maelstrom test -w echo {options} -q"), 0, &["pass"]);
    folder.run(&format!("orrery run maelstrom/echo {options}"), 1, &["in the name of another"]);
}
