//! Clusters of real processes. All sockets are on loopback, at ports that these tests have been given.

#![expect(clippy::disallowed_methods, reason = "real processes need real time")]

use std::collections::BTreeSet;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

use orrery::real::Client;
use orrery::sim::Ending;
use orrery::sim::random::{Domain, Randomness, StreamId};
use serde_json::json;

use crate::support::{Folder, blocks};

/// Free addresses, and the option that names them.
fn addresses(count: usize) -> (Vec<SocketAddr>, String) {
    let listeners: Vec<_> = (0..count).map(|_| TcpListener::bind("127.0.0.1:0").unwrap()).collect();
    let peers: Vec<_> = listeners.iter().map(|listener| listener.local_addr().unwrap()).collect();
    let texts: Vec<_> = peers.iter().map(ToString::to_string).collect();
    (peers, format!("--peers {}", texts.join(",")))
}

/// One node. Dropping it kills the process.
struct Process(Child);

impl Process {
    fn start(folder: &Folder, node: usize) -> Self {
        let mut command = Command::new(env!("CARGO_BIN_EXE_orrery"));
        command.args(["serve", "--node", &format!("n{node}")]).current_dir(folder.path());
        let mut child = command.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
        let mut line = String::new();
        BufReader::new(child.stdout.as_mut().unwrap()).read_line(&mut line).unwrap();
        assert!(line.contains("listens"), "n{node} did not start");
        Self(child)
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.0.kill().unwrap();
        self.0.wait().unwrap();
    }
}

#[test]
fn the_demonstration_of_the_manual_keeps_a_value_and_merges() {
    let folder = Folder::python("demonstration");
    let shown = &blocks("test/real.md", "console")[0];
    let typed = shown.lines().filter_map(|line| line.strip_prefix("> "));
    // Any node can win the first election.
    let typed: Vec<_> = typed.filter(|line| !line.starts_with("start")).collect();
    folder.write("typed", &typed.join("\r\n"));
    let serve = format!("orrery serve raft --nodes 3 {}", addresses(3).1);
    let printed = ["no authentication", "Written", "is killed", "  down", "Value \"blue\""];
    folder.run(&format!("{serve} < typed"), 0, &printed);
    folder.run("echo 'get colour' | orrery serve", 0, &["Value \"blue\""]);
    folder.run("orrery merge orrery-cluster", 0, &["linearizable (kv)", "crash", "sync:"]);
    folder.run("orrery merge orrery-cluster --json", 0, &["\"write_time\""]);
    folder.run("orrery export screen orrery-cluster/run.orrery", 0, &["leader", "✓ pass"]);
    folder.run("orrery serve raft --nodes 5", 2, &["has a cluster with other settings"]);
}

/// Appends a different value in each operation. Returns those that were acknowledged.
fn append_until(is_over: &AtomicBool, peers: &[SocketAddr], name: usize) -> Vec<(String, String)> {
    let (mut client, mut acknowledged) = (Client::new(peers), vec![]);
    for number in (0..).take_while(|_| !is_over.load(Ordering::Relaxed)) {
        let (key, value) = (format!("k{}", number / 20), format!("{name}.{number};"));
        let ending = client.invoke(&json!({"Append": {"key": key, "value": value}}));
        if matches!(ending, Ok(Ending::Ok(_))) {
            acknowledged.push((key.clone(), value));
        }
        let _ = client.invoke(&json!({"Get": {"key": key}}));
        thread::sleep(Duration::from_millis(30));
    }
    acknowledged
}

/// `ORRERY_KILLS` is the number of times that each process is killed. `.ci/release` sets it to 100.
#[test]
fn no_acknowledged_write_is_lost_while_processes_are_killed() {
    let kills: usize = std::env::var("ORRERY_KILLS").map_or(6, |text| text.parse().unwrap());
    let (folder, (peers, option)) = (Folder::python("kills"), addresses(3));
    folder.run(&format!("orrery serve raft --set snapshot_after=25 {option}"), 0, &[]);
    let is_over = AtomicBool::new(false);
    let kill = |node: usize| {
        let mut draw = Randomness::new(1).at(StreamId::new(Domain::Config, node as u32, 0), 0);
        for _ in 0..kills {
            let process = Process::start(&folder, node);
            thread::sleep(Duration::from_millis(draw.below(1_500)));
            drop(process);
            thread::sleep(Duration::from_millis(draw.below(100)));
        }
        Process::start(&folder, node)
    };
    thread::scope(|scope| {
        let (is_over, peers, kill) = (&is_over, &peers, &kill);
        let clients = [1, 2, 3].map(|name| scope.spawn(move || append_until(is_over, peers, name)));
        let killers = [1, 2, 3].map(|node| scope.spawn(move || kill(node)));
        let processes = killers.map(thread::ScopedJoinHandle::join);
        is_over.store(true, Ordering::Relaxed);
        let acknowledged = clients.map(|client| client.join().unwrap()).concat();
        assert!(processes.iter().all(Result::is_ok) && !acknowledged.is_empty());
        let mut client = Client::new(peers).waiting(Duration::from_secs(1), Duration::from_mins(1));
        let mut stored = vec![];
        for key in acknowledged.iter().map(|(key, _)| key).collect::<BTreeSet<_>>() {
            let Ok(Ending::Ok(read)) = client.invoke(&json!({"Get": {"key": key}})) else {
                panic!()
            };
            stored.extend(read["Value"].as_str().unwrap().split_inclusive(';').map(String::from));
        }
        for (_, value) in &acknowledged {
            assert_eq!(stored.iter().filter(|other| *other == value).count(), 1, "{value}");
        }
    });
    folder.run("orrery merge orrery-cluster", 0, &["linearizable (kv)"]);
}

#[test]
fn a_program_that_forgets_its_values_fails_the_merge() {
    let folder = Folder::python("forgetful");
    let options =
        format!("--nodes 1 --set services=false --set clients.patience=5s {}", addresses(1).1);
    let serve = format!("orrery serve maelstrom/lin-kv --command 'python3 store.py' {options}");
    folder.run(&format!("printf 'write 1 5\\nread 1\\n' | {serve}"), 0, &["read_ok 5"]);
    folder.run("orrery merge orrery-cluster", 0, &["pass"]);
    folder.run("echo 'read 1' | orrery serve", 0, &["read_ok null"]);
    folder.run("orrery merge orrery-cluster", 1, &["fail  linearizability", "--at violation"]);
    folder.run(
        "echo '{\"type\": \"read\", \"key\": [1]}' | orrery serve 2>&1 | cat",
        0,
        &["TypeError"],
    );
}

#[test]
fn a_node_says_what_is_wrong_with_its_disk_and_loses_nothing() {
    let (folder, (peers, option)) = (Folder::python("disks"), addresses(1));
    let taken = TcpListener::bind(peers[0]).unwrap();
    let serve = format!("orrery serve raft --nodes 1 {option}");
    folder.run(&serve, 2, &["the port is taken"]);
    drop(taken);
    folder.run(&format!("echo 'put a 1' | {serve}"), 0, &["Written"]);
    let running = Process::start(&folder, 1);
    folder.run("orrery serve --node n1", 2, &["n1 is in use"]);
    folder.run("orrery merge orrery-cluster", 2, &["n1 is in use"]);
    folder.run("orrery client get a", 0, &["Value \"1\""]);
    drop(running);
    folder.run("orrery client get a", 2, &["no node answers"]);

    // The call log has no room for the value, and the journal has none in the second attempt.
    let large = "printf 'put a %020000d\\n' 0";
    for option in ["", "--no-log"] {
        let limited = format!("trap '' XFSZ; ulimit -f 16; {large} | orrery serve {option}");
        folder.run(&limited, 0, &["no space is left for", "unknown"]);
    }
    folder.run("echo 'get a' | orrery serve", 0, &["bytes off the journal", "Value \"1\""]);
    folder.run("orrery merge orrery-cluster", 2, &["--no-log"]);

    let journal = folder.path().join("orrery-cluster/n1/journal");
    let damaged =
        std::fs::read_to_string(&journal).unwrap().replace("\"value\":\"1\"", "\"value\":\"2\"");
    std::fs::write(&journal, &damaged).unwrap();
    folder.run("orrery serve", 2, &["n1/journal:", "is damaged"]);
    assert_eq!(std::fs::read_to_string(&journal).unwrap(), damaged);
}

#[test]
fn a_merge_notices_a_journal_that_has_lost_synced_records() {
    let folder = Folder::python("wiped");
    folder.run(&format!("echo 'put a 1' | orrery serve raft --nodes 1 {}", addresses(1).1), 0, &[]);
    folder.run("rm orrery-cluster/n1/journal; echo 'get a' | orrery serve", 0, &["Value null"]);
    folder.run("orrery merge orrery-cluster", 3, &["has lost records that were synced"]);
}

#[test]
fn a_node_refuses_wrong_frames_and_goes_on() {
    let (folder, (peers, option)) = (Folder::python("frames"), addresses(2));
    folder.run(&format!("orrery serve raft --nodes 2 {option}"), 0, &[]);
    let _first = Process::start(&folder, 1);
    let frame = |text: &str| [&(text.len() as u32).to_be_bytes(), text.as_bytes()].concat();
    let hello = |peer: &str| {
        frame(&format!(r#"{{"orrery": "{}+wire1", "peer": {peer}}}"#, env!("CARGO_PKG_VERSION")))
    };
    for (sent, expected) in [
        (vec![0xff; 4], "at most 131072 are allowed"),
        (frame("hello"), "a frame is malformed"),
        (frame(r#"{"orrery": "0.0.1"}"#), "use one version on both"),
        (hello(r#"{"node": 2, "cluster": 1}"#), "belongs to another cluster"),
        ([hello("null"), frame("[]")].concat(), "a frame is malformed"),
    ] {
        let (mut socket, mut answer) = (TcpStream::connect(peers[0]).unwrap(), vec![]);
        socket.write_all(&sent).unwrap();
        socket.read_to_end(&mut answer).unwrap();
        let answer = String::from_utf8_lossy(&answer);
        assert!(answer.contains(expected), "{answer}");
    }
    let _second = Process::start(&folder, 2);
    folder.run("orrery client put a 1", 0, &["Written"]);
    folder.run("orrery client jump", 2, &["expected one of `Put`"]);
}
