//! What `orrery test` tells a student about a program with sockets.

use super::support::Folder;

const READY: &str =
    r#"check.goals = [{ name = "ready", when = 'note print where text ~ "ready"' }]"#;
const WRITES: &str = "client = 'python3 client.py'
clients = { count = 1, entries = ['n2'], mix = { put = 1 }, think = '200ms', patience = '600ms' }
check.history.linearizable = 'kv'";
const UDP: &str = "import select, socket, time
link = socket.socket(type=socket.SOCK_DGRAM)
link.bind(('', 7000))
is_first = socket.gethostname() == 'n1'
peer = (socket.gethostbyname('n2' if is_first else 'n1'), 7000)
time.sleep(0.1)";

/// A folder with the working folder `ada`, for an assignment whose only scenario ends with `rest`.
fn folder(name: &str, rest: &str) -> Folder {
    let folder = super::linux::folder(&format!("diagnoses-{name}"));
    folder.run("mkdir -p task/tests && cp client.py task/tests", 0, &[]);
    folder.write("task/handout.md", "# A task");
    folder.write(
        "task/assignment.toml",
        "format = 1\ntitle = 'T'\nidea = 'I'\nhours = 1\n[[requirements]]\nname = 'works'\ntitle = 'W'
        kind = 'safety'\npoints = 10\nscenarios = ['tests/one.toml']\nseeds = 1",
    );
    let head = "format = 1\ntitle = 'T'\nprotocol = 'linux'\nnodes = 2\nstop_at = '1s'";
    folder.write("task/tests/one.toml", &format!("{head}\nlink.latency = '1ms'\n{rest}"));
    folder.run("orrery assignment start ./task --in python --out ada", 0, &[]);
    folder
}

#[track_caller]
fn test(folder: &Folder, parts: &[&str]) -> String {
    folder.run("cd ada && orrery test; true", 0, parts)
}

#[test]
#[ignore = "needs tracing"]
fn the_exception_of_a_thread_fails_the_run() {
    let folder = folder("exception", WRITES);
    folder.run("sed 's/] = values/] = valus/' server.py >ada/node.py", 0, &[]);
    test(&folder, &["Programs Do Not Fail", "raised NameError", "node.py:", "in execute"]);
}

#[test]
#[ignore = "needs tracing"]
fn a_request_is_followed_to_where_it_is_stuck() {
    let folder = folder("stuck", WRITES);
    folder.run("sed 's/(request.encode/(request.strip().encode/' server.py >ada/node.py", 0, &[]);
    test(&folder, &["c1 asked n2 for `put", "without a line break", "then, on n1, python3 waits"]);
}

#[test]
#[ignore = "needs tracing"]
fn a_stated_budget_counts_messages_and_no_polls() {
    let folder = folder("budget", &format!("event_budget = 100\n{READY}"));
    let echoes = "link.sendto(b'AGAIN', peer)\nwhile True: link.sendto(*link.recvfrom(9))";
    folder.write("ada/node.py", &format!("{UDP}\n{echoes}"));
    test(&folder, &["the budget of 100 messages", "sent `AGAIN` to"]);
    let polls = "for _ in range(300): select.select([link], [], [], 0.0001)\nprint('ready')";
    folder.write("ada/node.py", &format!("{UDP}\n{polls}"));
    test(&folder, &["10 of 10 points"]);
}

#[test]
#[ignore = "needs tracing"]
fn the_default_budget_ends_a_storm() {
    let burst = "for n in range(11000 if is_first else 0): link.sendto(b'TRY %d' % n, peer)";
    let folder = folder("storm", &format!("link.loss = '100%'\n{READY}"));
    folder.write("ada/node.py", &format!("{UDP}\n{burst}\nprint('ready')\ntime.sleep(9)"));
    test(&folder, &["n1 sent a message like `TRY 0` to n2"]);
}

#[test]
#[ignore = "needs tracing"]
fn a_trace_shows_the_lost_datagrams_and_counts_those_that_it_leaves_out() {
    let folder = folder("losses", &format!("link.loss = '100%'\n{READY}"));
    let node = |count| {
        format!(
            "{UDP}\nfor n in range({count} * is_first): link.sendto(b'ACK %d' % n, peer); time.sleep(0.01)\n\
             for _ in range(9): time.sleep(0.01); print('waiting', flush=True)\nif not is_first: link.recv(9); print('ready', flush=True)\ntime.sleep(9)"
        )
    };
    folder.write("ada/node.py", &node(3));
    let text =
        test(&folder, &["[lost: ACK 0 to n2]", "[lost: ACK 1 to n2]", "[lost: ACK 2 to n2]"]);
    assert!(!text.contains("lost datagram"), "{text}");
    folder.write("ada/node.py", &node(20));
    test(&folder, &["[lost: ACK 0 to n2]", "[lost: ACK 19 to n2]", "18 lost datagrams"]);
}

#[test]
#[ignore = "needs tracing"]
fn a_thread_may_end_with_its_connection() {
    let folder = folder("connection", READY);
    let node = "import socket, threading, time
thread = threading.Thread(target=lambda: socket.create_connection(('127.0.0.1', 9)))
thread.start()
thread.join()
print('ready', flush=True)
time.sleep(9)";
    folder.write("ada/node.py", node);
    test(&folder, &["10 of 10 points"]);
}
