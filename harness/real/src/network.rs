//! The threads of a node's sockets. Each pair of nodes has one connection, which the node with the higher id makes.
//!
//! After the greeting, both nodes have the other's [`Members`], and say whether they find a [`Mismatch`]. Each later frame has a
//! [`Header`] as a line of JSON, and then a message. An empty frame shows that the sender is alive.

use std::collections::BTreeSet;
use std::io::{self, BufReader, ErrorKind, Write};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};
use std::sync::mpsc::{self, RecvTimeoutError, Sender, SyncSender};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;
use std::time::Duration;

use orrery_run::protocol::Codec;
use orrery_sim::real::Origin;
use orrery_sim::{Ending, NodeId};

use crate::Error;
use crate::identity::Mismatch;
use crate::members::Members;
use crate::membership::Membership;
use crate::server::Event;
use crate::wire::{self, CLIENT_FRAME, NODE_FRAME, Request, Response, SILENCE, VERSION, malformed};

/// A connection breaks if more bytes than this wait to be sent.
const QUEUE: usize = 4 * NODE_FRAME;
/// Clients are refused beyond so many connections. As many again leave room for peers.
const CLIENTS: usize = 256;
/// The longest that a client may be idle, or wait for one answer.
const PATIENCE: Duration = Duration::from_mins(1);
const KEEP_ALIVE: Duration = Duration::from_secs(1);
/// The pause after a connection has failed.
const PAUSE: Duration = Duration::from_millis(20);
/// A warning is not repeated until so many others have been given.
const WARNINGS: usize = 100;

/// The origin of a message, and what its sender knows if that has changed.
pub(crate) type Header = (Origin, Option<Members>);

/// Opens the port of a node.
///
/// # Errors
/// If it is taken, or the address is not of this machine.
pub fn listen(address: SocketAddr) -> Result<TcpListener, Error> {
    TcpListener::bind(address).map_err(|error| match error.kind() {
        ErrorKind::AddrInUse => Error(format!(
            "cannot listen on {address}: the port is taken. Stop the program that has it, or give a new cluster other `--peers`"
        )),
        _ => Error(format!("cannot listen on {address}: {error}")),
    })
}

/// The sending side of a connection. Dropping it ends the connection.
pub(crate) struct Link {
    socket: TcpStream,
    frames: Sender<String>,
    queued: Arc<AtomicUsize>,
}

impl Link {
    fn new(socket: &TcpStream) -> io::Result<Self> {
        let (frames, queue) = mpsc::channel();
        let link = Self { socket: socket.try_clone()?, frames, queued: Arc::default() };
        let (mut writer, queued) = (socket.try_clone()?, Arc::clone(&link.queued));
        thread::Builder::new().spawn(move || {
            while let frame @ (Ok(_) | Err(RecvTimeoutError::Timeout)) =
                queue.recv_timeout(KEEP_ALIVE)
                && let frame = frame.unwrap_or_default()
                && writer.write_all(&wire::frame(frame.as_bytes())).is_ok()
            {
                queued.fetch_sub(frame.len(), Relaxed);
            }
            writer.shutdown(Shutdown::Both)
        })?;
        Ok(link)
    }

    /// Queues a frame. If that is impossible, it breaks the connection and says why.
    pub(crate) fn send(&self, frame: String) -> io::Result<()> {
        let problem = if NODE_FRAME < frame.len() {
            format!("a message has more than {NODE_FRAME} bytes; send less at a time")
        } else if QUEUE < self.queued.fetch_add(frame.len(), Relaxed) {
            format!("more than {QUEUE} bytes wait for it")
        } else {
            return self.frames.send(frame).map_err(io::Error::other);
        };
        let _ = self.socket.shutdown(Shutdown::Both);
        Err(malformed(problem))
    }
}

/// What the threads share.
pub(crate) struct Network {
    pub node: NodeId,
    /// A digest of the protocol, its settings and the addresses.
    pub settings: u64,
    pub membership: Membership,
    pub codec: Codec,
    pub inbox: SyncSender<Event>,
    /// A lock for each node, so that its next connection begins after the last one has ended.
    pub peers: Vec<Mutex<()>>,
    pub warned: Mutex<BTreeSet<String>>,
    pub has_ended: AtomicBool,
}

impl Network {
    /// Hands an event to the node. It waits while the inbox is full, which slows the sender down.
    pub(crate) fn tell(&self, event: Event) -> io::Result<()> {
        self.inbox.send(event).map_err(|_| ErrorKind::BrokenPipe.into())
    }

    /// Reports an error that `other` has caused. A connection that merely breaks is no news.
    pub(crate) fn warn(&self, other: impl std::fmt::Display, result: io::Result<()>) {
        let Err(error) = result else { return };
        let mut warned = self.warned.lock().unwrap_or_else(PoisonError::into_inner);
        if WARNINGS <= warned.len() {
            warned.clear();
        }
        let warning = format!("{}: closed the connection with {other}: {error}", self.node);
        if error.kind() == ErrorKind::InvalidData && warned.insert(warning.clone()) {
            let _ = writeln!(io::stderr(), "{warning}");
        }
    }

    /// Keeps a connection to `peer` for as long as the node runs.
    pub(crate) fn dial(&self, peer: NodeId, address: SocketAddr) {
        while !self.has_ended.load(Relaxed) {
            let socket = wire::connect(address, Some((self.node, self.settings)), SILENCE);
            let result = socket.and_then(|(socket, members)| {
                wire::send(&socket, &self.membership.members())?;
                self.converse(peer, &socket, &members)
            });
            self.warn(peer, result);
            thread::sleep(PAUSE);
        }
    }

    /// Gives each connection a thread. Their copies of `self` count them.
    pub(crate) fn accept(self: Arc<Self>, listener: &TcpListener) {
        while !self.has_ended.load(Relaxed) {
            let accepted = listener.accept().inspect_err(|_| thread::sleep(PAUSE));
            let (network, open) = (Arc::clone(&self), Arc::strong_count(&self));
            let Some((socket, from)) = accepted.ok().filter(|_| open < 2 * CLIENTS) else {
                continue;
            };
            // Without a thread, the connection is closed.
            let _ = thread::Builder::new().spawn(move || {
                let result = network.attend(&socket, open);
                if let Err(error) = &result
                    && error.kind() == ErrorKind::InvalidData
                {
                    let _ = wire::send(&socket, &Response::Refused(error.to_string()));
                }
                network.warn(from.ip(), result);
            });
        }
    }

    /// Greets a peer or a client, and serves it.
    fn attend(&self, socket: &TcpStream, open: usize) -> io::Result<()> {
        wire::tune(socket, SILENCE)?;
        let (version, peer): wire::Hello = wire::receive(socket, CLIENT_FRAME)?;
        let me = self.node;
        let refusal = match peer {
            _ if wire::format_of(&version) != wire::format_of(VERSION) => format!(
                "{me} has the frame format {}, and the other side {:.40}: use one version on both",
                wire::format_of(VERSION),
                wire::format_of(&version)
            ),
            Some((_, settings)) if settings != self.settings => format!(
                "{me} belongs to another cluster: all nodes need the same protocol, settings and addresses"
            ),
            Some((node, _)) if me < node && node.index() < self.peers.len() => {
                wire::send(socket, &Response::Welcome(self.membership.members()))?;
                return self.converse(node, socket, &wire::receive(socket, CLIENT_FRAME)?);
            }
            Some((node, _)) => format!("{me} expects no connection from {node}"),
            None if open < CLIENTS => return self.answer(socket),
            None => format!("{me} has {CLIENTS} connections, and takes no more clients"),
        };
        Err(malformed(refusal))
    }

    /// Lets the node answer the requests of a client.
    fn answer(&self, socket: &TcpStream) -> io::Result<()> {
        wire::send(socket, &Response::Welcome(self.membership.members()))?;
        socket.set_read_timeout(Some(PATIENCE))?;
        loop {
            let request = wire::receive(socket, CLIENT_FRAME)?;
            let (if_silent, timeout) = match request {
                Request::Invoke { id, timeout, .. } => (Event::Forget(id), PATIENCE.min(timeout)),
                Request::NewId | Request::Status => (Event::Wake, PATIENCE),
            };
            let (respond, response) = mpsc::channel();
            self.tell(Event::Request(request, respond))?;
            let silence =
                |_| self.tell(if_silent).map(|()| Response::Ended(Ending::HandedOver(None)));
            wire::send(socket, &response.recv_timeout(timeout).or_else(silence)?)?;
        }
    }

    /// Passes the messages of a greeted peer to the node, until the connection breaks.
    fn converse(&self, peer: NodeId, socket: &TcpStream, members: &Members) -> io::Result<()> {
        let mine = self.membership.mismatch(members);
        wire::send(socket, &mine)?;
        self.admit(peer, members, [mine, wire::receive(socket, CLIENT_FRAME)?])?;
        let _only = self.peers[peer.index()].lock();
        self.tell(Event::Connection(peer, Some(Link::new(socket)?)))?;
        let mut reader = BufReader::new(socket);
        let frames = std::iter::repeat_with(|| wire::read(&mut reader, NODE_FRAME));
        let result =
            frames.filter(|frame| !frame.as_ref().is_ok_and(Vec::is_empty)).try_for_each(|frame| {
                let unread = |error| malformed(format!("a message is malformed: {error}"));
                let (message, members) = self.decode(peer, &frame?).map_err(unread)?;
                if let Some(members) = members {
                    self.admit(peer, &members, [self.membership.mismatch(&members), None])?;
                }
                self.tell(message)
            });
        let _ = socket.shutdown(Shutdown::Both);
        self.tell(Event::Connection(peer, None)).and(result)
    }

    /// Learns what `peer` knows, unless this node or that peer has found a mismatch.
    fn admit(
        &self,
        peer: NodeId,
        members: &Members,
        found: [Option<Mismatch>; 2],
    ) -> io::Result<()> {
        let result = match found {
            [None, None] => self.membership.learn(members),
            [None, Some(_)] => Ok(()),
            [Some(mine), theirs] => {
                self.membership.refuse_if_unfit(mine, (peer, theirs.is_none()), members)
            }
        };
        if let Err(error) = result {
            return self.tell(Event::Failed(error)).and(Err(ErrorKind::BrokenPipe.into()));
        }
        Err(malformed(match found {
            [None, None] => return Ok(()),
            [Some(Mismatch::Cluster(node)), _] | [_, Some(Mismatch::Cluster(node))] => format!(
                "{peer} belongs to another cluster, which has another {node}. Stop one cluster, or give a new one other `--peers`"
            ),
            [None, _] => format!("the folder of {peer} is an older copy"),
            _ => format!("{peer} belongs to a copy of this cluster that has run separately"),
        }))
    }

    fn decode(
        &self,
        node: NodeId,
        frame: &[u8],
    ) -> Result<(Event, Option<Members>), Box<dyn std::error::Error>> {
        let (header, text) = str::from_utf8(frame)?.split_once('\n').ok_or("it has no header")?;
        let (origin, members): Header = serde_json::from_str(header)?;
        Ok((Event::Message(Origin { node, ..origin }, (self.codec.decode_message)(text)?), members))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_connection_breaks_when_its_queue_is_full_and_not_before() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let link = Link::new(&TcpStream::connect(listener.local_addr().unwrap()).unwrap()).unwrap();
        let (mut peer, _) = listener.accept().unwrap();
        let (send, fit) = (|| link.send("x".repeat(1 << 20)), QUEUE >> 20);
        for _ in 0..2 * fit {
            send().unwrap();
            while wire::read(&mut peer, NODE_FRAME).unwrap().is_empty() {}
        }
        // The peer stops reading. The system's buffers take some frames too.
        let (sent, error) = (0..2 * fit).find_map(|sent| Some((sent, send().err()?))).unwrap();
        assert!(fit <= sent && error.to_string().contains("bytes wait for it"), "{sent}: {error}");
        assert!(io::copy(&mut peer, &mut io::sink()).unwrap() < QUEUE as u64);
    }
}
