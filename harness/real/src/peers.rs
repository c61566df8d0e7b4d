//! The connections between nodes. Each pair has one, which the node with the higher id makes.
//!
//! A frame has the message's [`Origin`] as a line of JSON, and then the message. An empty frame shows that the sender is alive.

use std::io::{self, BufReader, Write};
use std::net::{Shutdown, SocketAddr, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError, Sender, SyncSender};
use std::thread;
use std::time::Duration;

use orrery_harness::definition::Codec;
use orrery_sim::NodeId;
use orrery_sim::erased::AnyMessage;

use crate::calls::Origin;
use crate::server::Input;
use crate::wire::{self, NODE_FRAME, Peer, SILENCE, malformed};

/// A connection breaks if more bytes than this wait to be sent.
const QUEUE: usize = 4 * NODE_FRAME;
const KEEP_ALIVE: Duration = Duration::from_secs(1);
const REDIAL: Duration = Duration::from_millis(20);

/// What the threads of a node's sockets share.
pub(crate) struct Network {
    pub node: NodeId,
    pub nodes: u32,
    pub cluster: u64,
    pub codec: Codec,
    pub inbox: SyncSender<Input>,
    /// The number of connections to peers so far.
    pub connections: AtomicU64,
    pub has_ended: AtomicBool,
}

/// The sending side of a connection. Dropping it breaks the connection.
pub(crate) struct Link {
    pub serial: u64,
    socket: TcpStream,
    frames: Sender<Vec<u8>>,
    queued: Arc<AtomicUsize>,
}

impl Link {
    fn new(socket: &TcpStream, serial: u64) -> io::Result<Self> {
        let (frames, queue) = mpsc::channel::<Vec<u8>>();
        let queued = Arc::new(AtomicUsize::new(0));
        let (mut writer, left) = (socket.try_clone()?, Arc::clone(&queued));
        thread::Builder::new().spawn(move || {
            loop {
                let frame = match queue.recv_timeout(KEEP_ALIVE) {
                    Ok(frame) => frame,
                    Err(RecvTimeoutError::Timeout) => vec![],
                    Err(RecvTimeoutError::Disconnected) => break,
                };
                if writer.write_all(&wire::frame(&frame)).is_err() {
                    break;
                }
                left.fetch_sub(frame.len(), Ordering::Relaxed);
            }
            let _ = writer.shutdown(Shutdown::Both);
        })?;
        Ok(Self { serial, socket: socket.try_clone()?, frames, queued })
    }

    /// Queues a message. If that is impossible, it breaks the connection and says why.
    pub(crate) fn send(&self, origin: Origin, message: &str) -> Result<(), String> {
        let origin = serde_json::to_string(&origin).expect("it has only numbers");
        let frame = format!("{origin}\n{message}").into_bytes();
        let problem = if NODE_FRAME < frame.len() {
            format!("a message has more than {NODE_FRAME} bytes; send less at a time")
        } else if QUEUE < self.queued.fetch_add(frame.len(), Ordering::Relaxed) {
            format!("more than {QUEUE} bytes wait for it")
        } else {
            // If the writer has ended, the reader reports the broken connection.
            let _ = self.frames.send(frame);
            return Ok(());
        };
        let _ = self.socket.shutdown(Shutdown::Both);
        Err(problem)
    }
}

impl Drop for Link {
    fn drop(&mut self) {
        let _ = self.socket.shutdown(Shutdown::Both);
    }
}

impl Network {
    /// Hands an input to the node. It waits while the inbox is full, which slows the sender down.
    pub(crate) fn tell(&self, input: Input) -> io::Result<()> {
        self.inbox.send(input).map_err(|_| io::ErrorKind::BrokenPipe.into())
    }

    /// Reports an error that `other` has caused. A connection that merely breaks is no news.
    pub(crate) fn warn(&self, other: &str, result: io::Result<()>) {
        if let Some(error) = result.err().filter(|error| error.kind() == io::ErrorKind::InvalidData)
        {
            let _ =
                self.tell(Input::Warning(format!("closed the connection with {other}: {error}")));
        }
    }

    /// Keeps a connection to `peer` for as long as the node runs.
    pub(crate) fn dial(&self, peer: NodeId, address: SocketAddr) {
        while !self.has_ended.load(Ordering::Relaxed) {
            let me = Peer { node: self.node, cluster: self.cluster };
            let socket = wire::connect(address, Some(me), SILENCE);
            let result = socket.and_then(|socket| self.converse(peer, &socket));
            self.warn(&format!("{peer} at {address}"), result);
            thread::sleep(REDIAL);
        }
    }

    /// Passes the messages of a greeted peer to the node, until the connection breaks.
    pub(crate) fn converse(&self, peer: NodeId, socket: &TcpStream) -> io::Result<()> {
        let serial = self.connections.fetch_add(1, Ordering::Relaxed);
        self.tell(Input::Connected(peer, Link::new(socket, serial)?))?;
        let result = self.forward(peer, serial, socket);
        self.tell(Input::Disconnected { peer, serial })?;
        result
    }

    fn forward(&self, peer: NodeId, serial: u64, socket: &TcpStream) -> io::Result<()> {
        let mut reader = BufReader::new(socket);
        loop {
            let frame = wire::read(&mut reader, NODE_FRAME)?;
            if !frame.is_empty() {
                let decoded = self.decode(&frame);
                let (origin, message) = decoded
                    .map_err(|error| malformed(format!("a message is malformed: {error}")))?;
                self.tell(Input::Message { peer, serial, origin, message })?;
            }
        }
    }

    fn decode(&self, frame: &[u8]) -> Result<(Origin, AnyMessage), Box<dyn std::error::Error>> {
        let (origin, message) =
            str::from_utf8(frame)?.split_once('\n').ok_or("it has no header")?;
        Ok((serde_json::from_str(origin)?, (self.codec.decode_message)(message)?))
    }
}
