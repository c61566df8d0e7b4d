//! Accepts connections. Each gets a thread, which greets it and then serves a peer or a client.

use std::io;
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::sync::mpsc;
use std::thread;
use std::time::Duration;

use crate::peers::Network;
use crate::server::Input;
use crate::wire::{self, CLIENT_FRAME, Hello, Peer, Request, Response, SILENCE, malformed};

/// The largest number of clients that are connected at once.
const CLIENTS: usize = 256;
/// So many more connections may be open besides those of peers. They leave room for a peer that returns.
const GREETINGS: usize = 64;
/// The longest that a client may be idle, or wait for one answer.
const PATIENCE: Duration = Duration::from_mins(1);
/// The pause after the system has refused a connection, as it does without free file descriptors.
const PAUSE: Duration = Duration::from_millis(100);

/// Counts the threads that hold a copy.
type Seats = Arc<()>;

pub(crate) fn accept(listener: &TcpListener, network: &Arc<Network>) {
    let (connections, clients) = (Seats::default(), Arc::new(Seats::default()));
    while !network.has_ended.load(Ordering::Relaxed) {
        let Ok((socket, address)) = listener.accept() else {
            thread::sleep(PAUSE);
            continue;
        };
        if CLIENTS + GREETINGS + network.nodes as usize <= Arc::strong_count(&connections) {
            continue;
        }
        let (network, clients) = (Arc::clone(network), Arc::clone(&clients));
        let seat = Arc::clone(&connections);
        // Without a thread, the connection is closed.
        let _ = thread::Builder::new().spawn(move || {
            let result = attend(&socket, &network, &clients);
            if let Err(error) = &result {
                let _ = refuse(&socket, error);
            }
            network.warn(&address.ip().to_string(), result);
            drop(seat);
        });
    }
}

fn refuse(socket: &TcpStream, error: &io::Error) -> io::Result<()> {
    if error.kind() != io::ErrorKind::InvalidData {
        return Ok(());
    }
    wire::send(socket, &Response::Refused(error.to_string()))
}

fn attend(socket: &TcpStream, network: &Network, clients: &Seats) -> io::Result<()> {
    wire::tune(socket, SILENCE)?;
    let Hello { orrery, peer } = wire::receive(socket, CLIENT_FRAME)?;
    let (me, version) = (network.node, wire::version());
    if orrery != version {
        return Err(malformed(format!(
            "{me} runs Orrery {version}, and the other side {orrery:.40}: use one version on both"
        )));
    }
    match peer {
        Some(Peer { cluster, .. }) if cluster != network.cluster => Err(malformed(format!(
            "{me} belongs to another cluster: all nodes need the same protocol, settings and addresses"
        ))),
        Some(Peer { node, .. }) if node <= me || network.nodes < node.0 => {
            Err(malformed(format!("{me} expects no connection from {node}")))
        }
        Some(Peer { node, .. }) => {
            wire::send(socket, &Response::Welcome)?;
            let result = network.converse(node, socket);
            network.warn(&node.to_string(), result);
            Ok(())
        }
        None => {
            let seat = Arc::clone(clients);
            if CLIENTS + 1 < Arc::strong_count(&seat) {
                return Err(malformed(format!("{me} serves at most {CLIENTS} clients at once")));
            }
            wire::send(socket, &Response::Welcome)?;
            socket.set_read_timeout(Some(PATIENCE))?;
            loop {
                let request = wire::receive(socket, CLIENT_FRAME)?;
                wire::send(socket, &ask(network, request)?)?;
            }
        }
    }
}

/// Lets the node answer a request.
fn ask(network: &Network, request: Request) -> io::Result<Response> {
    let (operation, timeout) = match &request {
        Request::Invoke { id, timeout_ms, .. } => (Some(*id), Duration::from_millis(*timeout_ms)),
        Request::Register | Request::Status => (None, PATIENCE),
    };
    let (respond, response) = mpsc::sync_channel(1);
    network.tell(Input::Request(request, respond))?;
    if let Ok(response) = response.recv_timeout(timeout.min(PATIENCE)) {
        return Ok(response);
    }
    operation.map_or(Ok(()), |operation| network.tell(Input::Forget(operation)))?;
    Ok(Response::Silent)
}
