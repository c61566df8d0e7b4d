//! A node for Maelstrom gets the same verdict with `--turns` as in real time.

use super::support::Folder;

/// Writes a node in Python. It runs `setup` once, and then `write` for each `line` of its replies.
fn write_node(folder: &Folder, setup: &str, write: &str, answers_to_init: u32) {
    let node = format!(
        r#"
import json, os, sys
{setup}
for text in sys.stdin:
    message = json.loads(text)
    request = message["body"]
    body = {{"type": request["type"] + "_ok", "in_reply_to": request["msg_id"]}}
    if request["type"] == "echo":
        body["echo"] = request["echo"]
    if request["type"] == "read":
        body["messages"] = []
    line = json.dumps({{"src": message["dest"], "dest": message["src"], "body": body}}) + "\n"
    if request["type"] == "init":
        line *= {answers_to_init}
    {write}
"#
    );
    folder.write("node.py", &node);
}

const ECHO: &str = "orrery run maelstrom/echo --node-count 1 --time-limit 1";
const FLUSHED: &str = "print(line, end='', flush=True)";

#[test]
fn a_node_that_never_flushes_answers_nobody() {
    let folder = Folder::python("never-flushes");
    write_node(&folder, "", "print(line, end='')", 1);
    folder.run(&format!("{ECHO} --bin 'python3 node.py' --turns"), 1, &["standard output flushed"]);
}

#[test]
#[ignore = "needs an optimised build"]
fn standard_output_has_the_buffers_that_the_program_asks_for() {
    let folder = Folder::python("buffers");
    let run = format!("{ECHO} --bin 'python3 node.py' --turns");
    for (setup, write, code) in [
        ("", "sys.stdout.write(line)", 1),
        ("", "sys.stdout.buffer.write(line.encode())", 1),
        ("", "print(line, end='', flush=request['type'] == 'init')", 1),
        ("out = open(1, 'w')", "out.write(line)", 1),
        ("out = os.fdopen(1, 'wb')", "out.write(line.encode())", 1),
        ("", FLUSHED, 0),
        ("", "os.write(1, line.encode())", 0),
        ("", "sys.stdout.buffer.write(line.encode()); sys.stdout.buffer.flush()", 0),
        ("sys.stdout.reconfigure(line_buffering=True)", "sys.stdout.write(line)", 0),
        ("out = open(1, 'w', buffering=1)", "out.write(line)", 0),
        ("out = os.fdopen(1, 'wb', 0)", "out.write(line.encode())", 0),
        // A turn ends in the middle of each line.
        (
            "import time",
            "os.write(1, line[:9].encode()); time.sleep(0.001); os.write(1, line[9:].encode())",
            0,
        ),
    ] {
        write_node(&folder, setup, write, 1);
        folder.run(&run, code, &[]);
    }
    write_node(&folder, "", "sys.stdout.write(line)", 1);
    folder.run(&run.replace("python3", "python3 -u"), 0, &[]);
}

/// Runs a node that answers `init` twice. The workload `broadcast` sends `topology` after the first answer.
fn check_second_init_ok(folder: &Folder, command: &str) {
    for workload in ["echo", "broadcast --set settle=0.1 --set clients.mix.broadcast=0"] {
        for mode in ["--turns", ""] {
            let run = format!("{} --bin '{command}' {mode}", ECHO.replace("echo", workload));
            let text = folder.run(&format!("{run} --as-maelstrom || true"), 0, &["measured"]);
            assert!(!text.contains("answered a request twice"), "{text}");
            folder.run(&run, 1, &["answered a request twice"]);
        }
    }
    folder.run(&format!("{ECHO} --bin '{command}' --turns --as-maelstrom"), 0, &[]);
}

#[test]
#[ignore = "needs an optimised build"]
fn only_the_rules_of_maelstrom_ignore_a_second_init_ok() {
    let folder = Folder::python("second-init-ok");
    write_node(&folder, "", FLUSHED, 2);
    check_second_init_ok(&folder, "python3 node.py");
}

#[test]
#[ignore = "needs Node.js"]
fn the_same_holds_in_javascript() {
    let folder = Folder::python("second-init-ok-js");
    let node = r#"
require("readline").createInterface({ input: process.stdin }).on("line", (text) => {
  const { src, dest, body: request } = JSON.parse(text);
  const body = { type: `${request.type}_ok`, in_reply_to: request.msg_id, echo: request.echo };
  if (request.type === "read") body.messages = [];
  const line = JSON.stringify({ src: dest, dest: src, body });
  console.log(request.type === "init" ? `${line}\n${line}` : line);
});
"#;
    folder.write("node.js", node);
    check_second_init_ok(&folder, "node node.js");
}
