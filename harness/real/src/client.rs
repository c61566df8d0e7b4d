//! A client that retries and follows redirections, as the simulator's clients do.

use std::io;
use std::net::{SocketAddr, TcpStream};
use std::time::{Duration, Instant};

use orrery_sim::{ClientId, Ending, NodeId, OperationId};
use serde::Serialize;
use serde_json::Value as Json;

use crate::Error;
use crate::wire::{self, CLIENT_FRAME, NODE_FRAME, Request, Response};

/// The pause before a node is asked that nobody has named.
const RETRY: Duration = Duration::from_millis(10);

/// Invokes operations at a cluster, one at a time.
#[derive(Debug)]
pub struct Client {
    peers: Vec<SocketAddr>,
    /// The index of the node that is asked next, and the connection to it.
    node: (usize, Option<TcpStream>),
    /// The last operation, if it has ended. Otherwise the client needs a new id, because that operation may still arrive.
    last: Option<OperationId>,
    timeout: Duration,
    patience: Duration,
}

impl Client {
    /// A client of the nodes at these addresses, `n1` first. It connects when it needs to.
    pub fn new(peers: &[SocketAddr]) -> Self {
        let (timeout, patience) = (Duration::from_millis(500), Duration::from_secs(5));
        Self { peers: peers.into(), node: (0, None), last: None, timeout, patience }
    }

    /// Asks the next node after `timeout`, and gives an operation up after `patience`. The defaults are 500 ms and 5 s.
    #[must_use]
    pub fn waiting(self, timeout: Duration, patience: Duration) -> Self {
        Self { timeout: timeout.max(Duration::from_millis(1)), patience, ..self }
    }

    /// What the node at `address` says about itself, for people: its process and its role, or why it says nothing.
    pub fn status(address: SocketAddr) -> String {
        match Self::new(&[address]).exchange(&Request::Status) {
            Ok(Response::Status(status)) => status,
            Ok(_) => String::from("down"),
            Err(refusal) => refusal.0,
        }
    }

    /// Invokes an operation. It ends as [`Ending::Ok`] with its output in JSON, as [`Ending::Fail`], or as [`Ending::Unknown`].
    ///
    /// # Errors
    /// If the protocol has no such operation, or no node can be reached. The operation then has no effect.
    pub fn invoke(&mut self, operation: &impl Serialize) -> Result<Ending<Json>, Error> {
        let operation =
            serde_json::to_value(operation).map_err(|error| Error(error.to_string()))?;
        let longest = CLIENT_FRAME - 1_000;
        if longest < operation.to_string().len() {
            return Err(Error(format!("an operation may have at most {longest} bytes")));
        }
        let (client, started, timeout) = (self.register()?, Instant::now(), self.timeout);
        let id = OperationId { client, number: self.last.take().map_or(1, |last| last.number + 1) };
        let (mut is_first, mut hints) = (true, 0);
        while started.elapsed() < self.patience {
            let request = Request::Invoke { id, is_first, operation: operation.clone(), timeout };
            let Response::Ended(ending) = self.exchange(&request)? else { break };
            let (Ending::Elsewhere(hint) | Ending::HandedOver(hint)) = ending else {
                self.last = (ending != Ending::Unknown).then_some(id);
                return Ok(ending);
            };
            is_first &= matches!(ending, Ending::Elsewhere(_));
            // Nodes can name each other in a circle.
            hints = (hints + 1) % (self.peers.len() + 1);
            self.move_on(hint.filter(|_| hints != 0));
        }
        Ok(Ending::Unknown)
    }

    fn move_on(&mut self, hint: Option<NodeId>) {
        if hint.is_none() {
            std::thread::sleep(RETRY);
        }
        self.node = (hint.map_or(self.node.0 + 1, NodeId::index) % self.peers.len(), None);
    }

    /// The id under which the next operation is invoked. A node gives it out, and no other client of the cluster gets it.
    ///
    /// # Errors
    /// If no node can be reached.
    pub fn register(&mut self) -> Result<ClientId, Error> {
        let started = Instant::now();
        while self.last.is_none() && !self.peers.is_empty() && started.elapsed() < self.patience {
            match self.exchange(&Request::NewId)? {
                Response::Id(client) => self.last = Some(OperationId { client, number: 0 }),
                _ => self.move_on(None),
            }
        }
        let silence = || Error(format!("no node answers at {:?}: start the cluster", self.peers));
        self.last.map(|last| last.client).ok_or_else(silence)
    }

    /// Asks the current node. A request that was not sent ends as `Elsewhere`, and one without an answer as `HandedOver`.
    fn exchange(&mut self, request: &Request) -> Result<Response, Error> {
        let address = self.peers[self.node.0];
        // The node says by itself that the timeout has passed.
        let connect = || wire::connect(address, None, self.timeout.saturating_mul(2));
        let socket = match self.node.1.take().map_or_else(connect, Ok) {
            Ok(socket) => &*self.node.1.insert(socket),
            Err(error) if error.kind() == io::ErrorKind::InvalidData => {
                return Err(Error(format!("{address}: {error}")));
            }
            Err(_) => return Ok(Response::Ended(Ending::Elsewhere(None))),
        };
        match wire::send(socket, request).and_then(|()| wire::receive(socket, NODE_FRAME)) {
            Ok(Response::Refused(reason)) => Err(Error(reason)),
            response => Ok(response.unwrap_or(Response::Ended(Ending::HandedOver(None)))),
        }
    }
}
