//! A node of a user's own, on loopback.

#![expect(clippy::disallowed_methods, reason = "each node runs on a thread")]

use std::collections::BTreeMap;
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpListener};
use std::path::{Path, PathBuf};
use std::sync::mpsc;
use std::thread;
use std::time::Duration;

use orrery_real::{Client, Error, serve};
use orrery_sim::{Context, Ending, Node, NodeId, OperationId, Protocol, Start};
use serde::{Deserialize, Serialize};
use serde_json::json;

/// A node adds each number to a durable sum. It answers when its peer, or the only node, has echoed the sum.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Sums;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Message {
    Tell(OperationId, BTreeMap<NodeId, u64>),
    Echo(OperationId, BTreeMap<NodeId, u64>),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Added {
    number: u64,
    #[serde(skip)]
    is_large: bool,
}

impl Protocol for Sums {
    type Config = ();
    type Message = Message;
    type Timer = ();
    type Record = Added;
    type Note = ();
    type Operation = u64;
    type Output = u64;
}

#[derive(Clone, Serialize)]
struct Adder {
    sum: u64,
    last: Option<OperationId>,
}

impl Node for Adder {
    type Protocol = Sums;

    fn on_start(start: Start<'_, Sums>, _: &mut Context<'_, Sums>) -> Self {
        Self { sum: start.journal.records().map(|added| added.number).sum(), last: None }
    }

    fn on_operation(&mut self, id: OperationId, number: u64, ctx: &mut Context<'_, Sums>) {
        if self.last.replace(id) != Some(id) {
            self.sum += number;
            ctx.append(Added { number, is_large: 100 < number });
            ctx.sync();
        }
        ctx.send(NodeId(ctx.node_count()), Message::Tell(id, [(ctx.id(), self.sum)].into()));
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, Sums>) {
        match message {
            Message::Tell(id, sums) => ctx.send(from, Message::Echo(id, sums)),
            Message::Echo(id, sums) => ctx.complete(id, sums[&ctx.id()]),
        }
    }

    fn on_timer(&mut self, (): (), _: &mut Context<'_, Sums>) {}
}

fn listener() -> (TcpListener, SocketAddr) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    (listener, address)
}

fn folder(name: &str) -> PathBuf {
    let folder = PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join("real").join(name);
    let _ = std::fs::remove_dir_all(&folder);
    folder
}

/// Runs a node on a thread, and returns the error with which it ends.
fn start(node: u32, peers: &[SocketAddr], folder: &Path) -> mpsc::Receiver<Error> {
    let (peers, folder, (sender, error)) = (peers.to_vec(), folder.to_path_buf(), mpsc::channel());
    thread::spawn(move || {
        sender.send(serve::<Adder>(NodeId(node), (), &peers, folder).unwrap_err())
    });
    error
}

/// A client that waits for its answer, also on a busy machine.
fn patient_client(peers: &[SocketAddr]) -> Client {
    Client::new(peers).waiting(Duration::from_secs(10), Duration::from_mins(5))
}

#[test]
fn two_nodes_exchange_messages_and_a_client_gets_their_answer() {
    let (peers, folder) = ([listener(), listener()].map(|(_, address)| address), folder("pair"));
    let _errors = [1, 2].map(|node| start(node, &peers, &folder));
    let mut client = patient_client(&peers[..1]);
    assert_eq!(client.invoke(&2), Ok(Ending::Ok(json!(2))));
    assert_eq!(client.invoke(&3), Ok(Ending::Ok(json!(5))));
}

#[test]
fn a_record_that_does_not_read_back_ends_the_node_and_the_journal_keeps_the_others() {
    let (peers, folder) = ([listener().1], folder("lossy"));
    let error = start(1, &peers, &folder);
    let mut client = patient_client(&peers);
    assert_eq!(client.invoke(&7), Ok(Ending::Ok(json!(7))));
    let mut client = client.waiting(Duration::from_millis(100), Duration::from_millis(500));
    assert_eq!(client.invoke(&101), Ok(Ending::Unknown));
    assert!(error.recv().unwrap().to_string().contains("another record when it is read back"));
    let peers = [listener().1];
    let _error = start(1, &peers, &folder);
    assert_eq!(patient_client(&peers).invoke(&1), Ok(Ending::Ok(json!(8))));
}

#[test]
fn a_node_drops_a_peer_that_sends_wrong_frames_and_dials_again() {
    let (first, address) = listener();
    let peers = [address, listener().1];
    let _error = start(2, &peers, &folder("frames"));
    for wrong in [&b"\xff\xff\xff\xff"[..], b"\0\0\0\x03a\nb"] {
        let (mut socket, _) = first.accept().unwrap();
        let welcome = br#"{"Welcome":{"ids":{},"lives":{},"contacts":{}}}"#;
        let length = (welcome.len() as u32).to_be_bytes();
        socket.write_all(&[&length[..], welcome, b"\0\0\0\x04null", wrong].concat()).unwrap();
        // Only the greeting arrives. A node that kept the connection would send an empty frame after a second.
        let mut received = vec![];
        socket.read_to_end(&mut received).unwrap();
        assert!(received.ends_with(b"null"));
    }
    assert_eq!(patient_client(&peers[1..]).invoke(&4), Ok(Ending::Ok(json!(4))));
}
