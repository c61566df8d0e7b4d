//! Clusters of real processes. All sockets are on loopback, at ports that these tests have reserved.

#![expect(clippy::disallowed_methods, reason = "real processes need real time")]

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream, UdpSocket};
use std::ops::Range;
use std::process::{Child, Command, Stdio};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

use orrery::real::Client;
use orrery::sim::Ending;
use orrery_sim::random::{Domain, Randomness, StreamId};
use serde_json::json;

use crate::processes::support::{Folder, blocks};

/// Systems give none of these ports to an outgoing connection, or to a listener that asks for any port.
const PORTS: Range<u16> = 21_000..25_000;

/// An address that stays free until a node listens on it, and between two starts of that node.
fn reserved_address() -> SocketAddr {
    /// A test program holds the UDP port of the same number until it ends, so no other test takes the address.
    static RESERVATIONS: Mutex<Vec<UdpSocket>> = Mutex::new(Vec::new());
    for port in PORTS {
        let address = SocketAddr::from((Ipv4Addr::LOCALHOST, port));
        if let Ok(reservation) = UdpSocket::bind(address)
            && TcpListener::bind(address).is_ok()
        {
            RESERVATIONS.lock().unwrap().push(reservation);
            return address;
        }
    }
    panic!("no port of {PORTS:?} is free");
}

/// Free addresses, and the option that names them.
pub(crate) fn addresses(count: usize) -> (Vec<SocketAddr>, String) {
    let peers: Vec<_> = (0..count).map(|_| reserved_address()).collect();
    let texts: Vec<_> = peers.iter().map(ToString::to_string).collect();
    (peers, format!("--peers {}", texts.join(",")))
}

/// One node. Dropping it kills the process.
pub(crate) struct Process(Child);

impl Process {
    fn start(folder: &Folder, node: usize) -> Self {
        Self::with(folder, &format!("--node n{node}"))
    }

    /// Its warnings are added to the file `warnings`.
    #[track_caller]
    pub(crate) fn with(folder: &Folder, options: &str) -> Self {
        let mut command = Command::new(env!("CARGO_BIN_EXE_orrery"));
        command.arg("serve").args(options.split_whitespace()).current_dir(&folder.current);
        let warnings = File::options().create(true).append(true).open(folder.join("warnings"));
        let mut child = command.stdout(Stdio::piped()).stderr(warnings.unwrap()).spawn().unwrap();
        let mut line = String::new();
        BufReader::new(child.stdout.as_mut().unwrap()).read_line(&mut line).unwrap();
        assert!(line.contains("listens"), "{options}: {}", folder.run("cat warnings", 0, &[]));
        Self(child)
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.0.kill().unwrap();
        self.0.wait().unwrap();
    }
}

/// Repeats a command of a client until it succeeds. A client gives up after 5 s, and on a busy machine an election can take longer.
/// The limit on the tries only ends the test of a cluster that never answers.
pub(crate) fn until_answered(command: &str) -> String {
    format!("tries=0; until {command}; do tries=$((tries + 1)); [ $tries -lt 30 ] || break; done")
}

/// Runs `commands` while `orrery serve` runs with these options. All nodes have ended when it returns.
#[track_caller]
pub(crate) fn serving(folder: &Folder, options: &str, commands: &str, parts: &[&str]) {
    let start = format!(": > said; orrery serve {options} > said & serve=$!");
    let wait = "until grep -q Ctrl-C said || ! kill -0 $serve; do sleep 0.05; done";
    folder.run(&format!("{start}; {wait}; {commands}; kill $serve; cat said"), 0, parts);
}

#[test]
fn the_demonstration_of_the_manual_keeps_a_value_and_merges() {
    let folder = Folder::python("demonstration");
    let shown = &blocks("test/real.md", "console")[1];
    let typed = shown.lines().filter_map(|line| line.strip_prefix("$ "));
    let typed: Vec<_> = typed.chain(["orrery client load 100ms"]).map(until_answered).collect();
    // Any node can win the first election.
    let leader = "$(orrery client status | awk '/leader/ { print $3 }')";
    let typed = typed.join("; ").replace("19935", leader);
    let printed = ["no authentication", "Written", "Start it again", "blue", "a second"];
    let peers = addresses(3).1;
    serving(&folder, &format!("raft --nodes 3 {peers}"), &typed, &printed);
    serving(
        &folder,
        &format!("raft {peers}"),
        &until_answered("orrery client get colour"),
        &["blue"],
    );
    folder.run("orrery client status", 1, &["n3  down"]);
    folder.run("orrery merge orrery-cluster", 0, &["linearizable (kv)", "crash", "sync:"]);
    folder.run("orrery merge orrery-cluster --json --out away.orrery", 0, &["\"write_time\""]);
    let screen = |file| folder.run(&format!("orrery export screen {file}"), 0, &["✓ Safe"]);
    assert!(screen("orrery-cluster/run.orrery").contains("] committed"), "Raft's own figure");
    assert!(!screen("away.orrery").contains("] committed"));
    for other in
        ["--nodes 5", &format!("{peers} --set sticky=false"), &format!("{peers} --set think=1s")]
    {
        folder.run(
            &format!("orrery serve raft {other}"),
            2,
            &["has a cluster with other settings"],
        );
    }
    folder.run("orrery client put x", 2, &["write `put KEY VALUE`"]);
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

#[test]
#[ignore = "needs an optimised build"]
fn no_acknowledged_write_is_lost_while_processes_are_killed() {
    let kills = crate::sample(6, 100);
    let (folder, (peers, option)) = (Folder::python("kills"), addresses(3));
    serving(&folder, &format!("raft --set snapshot_after=25 {option}"), "true", &[]);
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

const STORE: &str = "maelstrom/lin-kv --command 'python3 store.py' --nodes 1 --set services=false";

#[test]
#[ignore = "needs an optimised build"]
fn a_program_that_forgets_its_values_fails_the_merge() {
    let folder = Folder::python("forgetful");
    let options = format!("{STORE} --set clients.patience=2s {}", addresses(1).1);
    serving(&folder, &options, "orrery client put 1 5; orrery client get 1", &["read_ok\":5"]);
    folder.run("orrery merge orrery-cluster", 0, &["pass"]);
    serving(&folder, "", "orrery client read 1", &["read_ok\":null"]);
    folder.run("orrery merge orrery-cluster", 1, &["fail  linearizability", "--at violation"]);
    serving(&folder, "", r#"orrery client '{"type": "read", "key": [1]}'"#, &["TypeError"]);
}

#[test]
#[cfg(target_os = "linux")]
#[ignore = "needs an optimised build"]
fn the_turns_of_a_served_program_do_not_stay_in_memory() {
    let (folder, (peers, option)) = (Folder::python("memory"), addresses(1));
    serving(&folder, &format!("{STORE} {option}"), "true", &[]);
    let (node, mut client) = (Process::start(&folder, 1), Client::new(&peers));
    let write = json!({"type": "write", "key": 1, "value": "x".repeat(50_000)});
    let [before, after] = [20, 200].map(|writes| {
        (0..writes).for_each(|_| assert!(matches!(client.invoke(&write), Ok(Ending::Ok(_)))));
        let resident = format!("awk '/VmRSS/ {{ print $2 }}' /proc/{}/status", node.0.id());
        folder.run(&resident, 0, &[]).trim().parse::<u64>().unwrap()
    });
    // The lines of these turns have 20 MB.
    assert!(after < before + 8_000, "{before} kB became {after} kB");
}

#[test]
#[ignore = "needs an optimised build"]
fn a_node_says_what_is_wrong_with_its_disk_and_loses_nothing() {
    let (folder, (peers, option)) = (Folder::python("disks"), addresses(1));
    let taken = TcpListener::bind(peers[0]);
    // Three requests below get no answer.
    let options = format!("raft --nodes 1 --set clients.patience=1s {option}");
    folder.run(&format!("orrery serve {options} --set think=1ms"), 2, &["the port is taken"]);
    drop(taken);
    let put = |key| format!("orrery client put {key} $(printf %020000d 0)");
    let get = until_answered("orrery client get a");
    let puts = [until_answered("orrery client put a 1"), until_answered(&put("b"))];
    serving(&folder, &options, &puts.join("; "), &["Written"]);
    serving(&folder, "", "orrery serve --node n1", &["n1 is in use"]);
    serving(&folder, "", "orrery merge orrery-cluster", &["n1 is in use"]);
    folder.run("orrery client get a", 2, &["no node answers"]);

    // Files end at 30 KiB. The first value is too much for the journal, and the second one for the log of calls.
    for (more, file) in [("", "n1/journal. All"), ("$(printf %020000d 0)", ".jsonl. All")] {
        let limited = "trap '' XFSZ; ulimit -f 60; orrery serve --node n1";
        let full = format!("({limited}) & {get}; {}{more}; wait $!", put("a"));
        folder.run(&full, 2, &["no space is left for", file, "unknown"]);
    }
    let journal = "orrery-cluster/n1/journal";
    folder.run(&format!("printf torn >> {journal}"), 0, &[]);
    serving(&folder, "", &get, &["bytes off the journal", r#"{"Value":"1"}"#]);
    folder.run(&format!("sed s/Put/Pot/ {journal} > damaged; cp damaged {journal}"), 0, &[]);
    folder.run("orrery serve", 2, &["n1/journal: line", "is damaged"]);
    folder.run(&format!("cmp damaged {journal} && rm {journal}"), 0, &[]);
    folder.run("orrery serve", 2, &["n1/journal is missing", "no node has started"]);
}

#[test]
fn a_node_refuses_wrong_frames_and_goes_on() {
    let (folder, (peers, option)) = (Folder::python("frames"), addresses(2));
    serving(&folder, &format!("raft --nodes 2 {option}"), "true", &[]);
    let _first = Process::start(&folder, 1);
    let frame = |text: &str| [&(text.len() as u32).to_be_bytes(), text.as_bytes()].concat();
    // The release before `+` does not matter.
    let hello = |peer| frame(&format!(r#"["9.9.9+wire2", {peer}]"#));
    for (sent, expected) in [
        (vec![0xff; 4], "at most 131072 fit"),
        (frame("hello"), "a frame is malformed"),
        (frame(r#"["0.0.1", null]"#), "use one version on both"),
        (frame(r#"["0.1.3+wire3", null]"#), "wire2, and the other side wire3"),
        (hello("[2, 1]"), "belongs to another cluster"),
        ([hello("null"), frame("[]")].concat(), "a frame is malformed"),
    ] {
        let (mut socket, mut answer) = (TcpStream::connect(peers[0]).unwrap(), vec![]);
        socket.write_all(&sent).unwrap();
        socket.read_to_end(&mut answer).unwrap();
        let answer = String::from_utf8_lossy(&answer);
        assert!(answer.contains(expected), "{answer}");
    }
    let _second = Process::start(&folder, 2);
    folder.run(&until_answered("orrery client put a 1"), 0, &["Written"]);
    folder.run(&until_answered("orrery client read a"), 0, &[r#"{"Value":"1"}"#]);
    folder.run(r#"orrery client '{"Read": {}}'"#, 2, &["expected one of `Put`"]);
}

#[test]
fn a_node_greets_in_the_only_way_that_release_0_1_3_accepts() {
    let folder = Folder::python("greeting");
    let (peers, option) = addresses(2);
    let first = TcpListener::bind(peers[0]).unwrap();
    let _second = Process::with(&folder, &format!("raft --nodes 2 {option} --node n2"));
    let mut greeting = [0; 18];
    first.accept().unwrap().0.read_exact(&mut greeting).unwrap();
    assert!(greeting.ends_with(br#"["0.1.3+wire2""#), "{greeting:?}");
}
