//! An uncaught exception in any thread or task fails the run. One that the node catches and logs does not.

use super::support::Folder;

const OPTIONS: &str = "--node-count 1 --time-limit 2 --set lag_limit=60s";

/// An echo server for Maelstrom that runs `statement` at its start. The division in `work` is on line 4.
fn python(name: &str, statement: &str) -> Folder {
    let folder = Folder::python(&format!("uncaught-{name}"));
    let node = format!(
        r#"import asyncio, concurrent.futures, json, logging, sys, threading

def work() -> None:
    print(1 // 0)

def careful() -> None:
    try:
        work()
    except ZeroDivisionError:
        logging.exception("Exception in thread worker:")

async def task() -> None:
    work()

async def patient() -> None:
    failing = asyncio.ensure_future(task())
    await asyncio.sleep(0.5)
    await asyncio.gather(failing, return_exceptions=True)

async def main() -> None:
    loop = asyncio.get_running_loop()
    {statement}
    while line := await loop.run_in_executor(None, sys.stdin.readline):
        message = json.loads(line)
        request = message["body"]
        body = {{"type": request["type"] + "_ok", "in_reply_to": request["msg_id"]}}
        if "echo" in request:
            body["echo"] = request["echo"]
        print(json.dumps({{"src": message["dest"], "dest": message["src"], "body": body}}), flush=True)

asyncio.run(main())
"#
    );
    folder.write("node.py", &node);
    folder
}

const DIVISION: [&str; 2] = ["raised ZeroDivisionError", "node.py:4, in work"];

#[track_caller]
fn run(folder: &Folder, command: &str, mode: &str, code: i32, parts: &[&str]) {
    let line = format!("orrery run maelstrom/echo --bin '{command}' {OPTIONS} {mode}");
    folder.run(&line, code, parts);
}

#[test]
fn a_thread_of_python_fails_the_run_but_keeps_the_verdict_of_maelstrom() {
    let folder = python("thread", "threading.Thread(target=work).start()");
    run(&folder, "python3 node.py", "--turns", 1, &DIVISION);
    let test = format!("orrery maelstrom test -w echo --bin 'python3 node.py' {OPTIONS} --turns");
    folder.run(&test, 0, &DIVISION);
}

#[test]
#[ignore = "needs an optimised build"]
fn tasks_callbacks_and_pools_of_python_fail_it_too() {
    for statement in [
        "asyncio.ensure_future(task())",
        "kept = asyncio.ensure_future(task())",
        "loop.call_later(0.1, work)",
        "concurrent.futures.ThreadPoolExecutor().submit(work)",
    ] {
        run(&python("tasks", statement), "python3 node.py", "--turns", 1, &DIVISION);
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn a_thread_of_python_fails_a_run_in_real_time() {
    let folder = python("real-time", "threading.Timer(0.3, work).start()");
    run(&folder, "python3 node.py", "", 1, &DIVISION);
}

#[test]
fn exceptions_that_are_caught_raise_no_alarm() {
    let statement = "threading.Thread(target=careful).start(); kept = asyncio.ensure_future(patient()); \
                     concurrent.futures.ThreadPoolExecutor().submit(work).exception()";
    run(&python("caught", statement), "python3 node.py", "--turns", 0, &["pass"]);
}

#[test]
fn a_thread_of_a_node_with_the_library_fails_the_run() {
    let folder = Folder::python("uncaught-library");
    let node = "import threading
from orrery import Node, run
class Mine(Node):
    def on_start(self, journal: list) -> None:
        thread = threading.Thread(target=lambda: {}['key'])
        thread.start()
        thread.join()
run(Mine)";
    folder.write("node.py", node);
    let parts = ["Handlers Do Not Fail", "raised KeyError", "node.py:5"];
    run(&folder, "python3 node.py", "", 1, &parts);
}

#[test]
#[ignore = "needs Java"]
fn a_thread_of_java_fails_the_run() {
    let folder = Folder::python("uncaught-java");
    let node = r#"public class Main {
    static void work() { throw new IllegalStateException("no term"); }
    public static void main(String[] arguments) throws Exception {
        Thread thread = new Thread(Main::work);
        thread.start();
        thread.join();
        System.exit(new ProcessBuilder("python3", arguments[0]).inheritIO().start().waitFor());
    }
}"#;
    folder.write("Main.java", node);
    folder.run("javac -J-XX:TieredStopAtLevel=1 -d classes Main.java", 0, &[]);
    let parts = ["threw IllegalStateException: no term", "Main.java:2, in work"];
    run(&folder, "java -cp ./classes Main ./echo.py", "", 1, &parts);
}

#[test]
#[ignore = "needs an optimised build"]
fn a_thread_of_rust_fails_the_run_and_a_panic_that_main_catches_does_not() {
    let folder = Folder::python("uncaught-rust");
    let node = r#"fn work() { panic!("no term") }
fn main() {
    let arguments: Vec<String> = std::env::args().collect();
    let _ = if arguments[1] == "thread" { std::thread::spawn(work).join() } else { std::panic::catch_unwind(work) };
    std::process::Command::new("python3").arg(&arguments[2]).status().unwrap();
}"#;
    folder.write("main.rs", node);
    folder.run("rustc -o node main.rs", 0, &[]);
    run(&folder, "./node thread ./echo.py", "", 1, &["panicked: no term", "main.rs:1"]);
    run(&folder, "./node caught ./echo.py", "", 0, &["pass"]);
}

#[test]
#[ignore = "needs Node.js"]
fn a_rejected_promise_fails_the_run() {
    let folder = Folder::python("uncaught-promise");
    let node = r#"setTimeout(async () => { throw new RangeError("no term"); }, 100);
require("readline").createInterface({ input: process.stdin }).on("line", (text) => {
  const { src, dest, body } = JSON.parse(text);
  console.log(JSON.stringify({ src: dest, dest: src, body: { type: `${body.type}_ok`, in_reply_to: body.msg_id, echo: body.echo } }));
});"#;
    folder.write("node.js", node);
    run(&folder, "node node.js", "--turns", 1, &["RangeError: no term", "node.js:1"]);
}
