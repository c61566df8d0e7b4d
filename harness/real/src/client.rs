//! A client that retries and follows redirections, as the simulator's clients do.

use std::collections::BTreeMap;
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
    sockets: BTreeMap<NodeId, TcpStream>,
    /// The node that is asked next.
    node: NodeId,
    /// The last operation, if it has ended. Otherwise the client needs a new id, because that operation may still arrive.
    last: Option<OperationId>,
    timeout: Duration,
    patience: Duration,
}

/// What a node says about itself.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Status {
    /// As [`Node::role`](orrery_sim::Node::role).
    pub role: String,
    /// As [`Node::epoch`](orrery_sim::Node::epoch).
    pub epoch: u64,
}

impl Client {
    /// A client of the nodes at these addresses, `n1` first. It connects when it needs to.
    pub fn new(peers: &[SocketAddr]) -> Self {
        Self {
            peers: peers.into(),
            sockets: BTreeMap::new(),
            node: NodeId(1),
            last: None,
            timeout: Duration::from_millis(500),
            patience: Duration::from_secs(5),
        }
    }

    /// Asks the next node after `timeout`, and gives an operation up after `patience`. The defaults are 500 ms and 5 s.
    #[must_use]
    pub fn waiting(self, timeout: Duration, patience: Duration) -> Self {
        Self { timeout: timeout.max(Duration::from_millis(1)), patience, ..self }
    }

    /// The role of a node; `None` if it does not answer.
    ///
    /// # Errors
    /// If the node refuses this client.
    pub fn status(&mut self, node: NodeId) -> Result<Option<Status>, Error> {
        // The first attempt may meet a connection that broke while the client was idle.
        for _ in 0..2 {
            if let Exchange::Answered(Response::Status { role, epoch }) =
                self.exchange(node, &Request::Status)?
            {
                return Ok(Some(Status { role, epoch }));
            }
        }
        Ok(None)
    }

    /// Invokes an operation. It ends as [`Ending::Ok`] with its output in JSON, as [`Ending::Fail`], or as [`Ending::Unknown`].
    ///
    /// # Errors
    /// If the protocol has no such operation, or no node can be reached. The operation then has no effect.
    pub fn invoke(&mut self, operation: &impl Serialize) -> Result<Ending<Json>, Error> {
        let operation =
            serde_json::to_value(operation).map_err(|error| Error(error.to_string()))?;
        if CLIENT_FRAME - 1_000 < operation.to_string().len() {
            return Err(Error(format!(
                "an operation must be shorter than {} KiB",
                (CLIENT_FRAME >> 10) - 1
            )));
        }
        let client = self.register()?;
        let started = Instant::now();
        let id = OperationId { client, number: self.last.take().map_or(1, |last| last.number + 1) };
        let timeout_ms = self.timeout.as_millis().try_into().unwrap_or(u64::MAX);
        let (mut is_first, mut hints) = (true, 0);
        while started.elapsed() < self.patience {
            let request =
                Request::Invoke { id, is_first, operation: operation.clone(), timeout_ms };
            let (hint, is_taken_up) = match self.exchange(self.node, &request)? {
                Exchange::Answered(Response::Ok(output)) => {
                    return Ok(self.end(id, Ending::Ok(output)));
                }
                Exchange::Answered(Response::Fail) => return Ok(self.end(id, Ending::Fail)),
                Exchange::Answered(Response::Unknown) => break,
                Exchange::Answered(Response::Elsewhere(hint)) => (hint, false),
                Exchange::Answered(Response::HandedOver(hint)) => (hint, true),
                Exchange::Unreachable => (None, false),
                Exchange::Answered(_) | Exchange::Broken => (None, true),
            };
            is_first &= !is_taken_up;
            // Nodes can name each other in a circle.
            hints = (hints + 1) % (self.peers.len() + 1);
            match hint.filter(|hint| hints != 0 && hint.index() < self.peers.len()) {
                Some(hint) => self.node = hint,
                None => self.move_on(),
            }
        }
        Ok(Ending::Unknown)
    }

    fn end(&mut self, id: OperationId, ending: Ending<Json>) -> Ending<Json> {
        self.last = Some(id);
        ending
    }

    fn move_on(&mut self) {
        self.node = NodeId(self.node.0 % (self.peers.len() as u32).max(1) + 1);
        std::thread::sleep(RETRY);
    }

    /// The id under which the next operation is invoked. A node gives it out, and no other client of the cluster gets it.
    ///
    /// # Errors
    /// If no node can be reached.
    pub fn register(&mut self) -> Result<ClientId, Error> {
        if let Some(last) = self.last {
            return Ok(last.client);
        }
        let started = Instant::now();
        while started.elapsed() < self.patience {
            match self.exchange(self.node, &Request::Register)? {
                Exchange::Answered(Response::Registered(client)) => {
                    self.last = Some(OperationId { client, number: 0 });
                    return Ok(client);
                }
                _ => self.move_on(),
            }
        }
        let peers: Vec<String> = self.peers.iter().map(ToString::to_string).collect();
        Err(Error(format!("no node answers at {}: start the cluster", peers.join(", "))))
    }

    fn exchange(&mut self, node: NodeId, request: &Request) -> Result<Exchange, Error> {
        let Some(address) = self.peers.get(node.index()) else { return Ok(Exchange::Unreachable) };
        let refused =
            |reason: &dyn std::fmt::Display| Error(format!("{node} at {address}: {reason}"));
        // The node says by itself that the timeout has passed.
        let connect = || wire::connect(*address, None, self.timeout.saturating_mul(2));
        let socket = match self.sockets.remove(&node).map_or_else(connect, Ok) {
            Ok(socket) => socket,
            Err(error) if error.kind() == io::ErrorKind::InvalidData => {
                return Err(refused(&error));
            }
            Err(_) => return Ok(Exchange::Unreachable),
        };
        match wire::send(&socket, request).and_then(|()| wire::receive(&socket, NODE_FRAME)) {
            Ok(Response::Refused(reason)) => Err(refused(&reason)),
            Ok(response) => {
                self.sockets.insert(node, socket);
                Ok(Exchange::Answered(response))
            }
            Err(_) => Ok(Exchange::Broken),
        }
    }
}

enum Exchange {
    Answered(Response),
    /// The request was not sent.
    Unreachable,
    /// The request may have arrived.
    Broken,
}
