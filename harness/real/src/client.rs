//! A client that retries and follows redirections, as the simulator's clients do.

use std::collections::BTreeSet;
use std::io;
use std::net::{SocketAddr, TcpStream};
use std::path::PathBuf;
use std::time::{Duration, Instant};

use orrery_sim::{ClientId, Ending, NodeId, OperationId};
use serde::Serialize;
use serde_json::Value as Json;

use crate::members::Members;
use crate::wire::{self, CLIENT_FRAME, NODE_FRAME, Request, Response};
use crate::{Error, identity};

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
    folder: Option<PathBuf>,
    /// What the folder and the nodes that have answered know about the cluster.
    members: Members,
    /// The addresses at which another cluster answered the last connection.
    foreign: BTreeSet<SocketAddr>,
}

impl Client {
    /// A client of the nodes at these addresses, `n1` first. It connects when it needs to, and keeps to the cluster that
    /// answers first.
    pub fn new(peers: &[SocketAddr]) -> Self {
        let (timeout, patience) = (Duration::from_millis(500), Duration::from_secs(5));
        let (node, last, folder, members, foreign) = Default::default();
        Self { peers: peers.into(), node, last, timeout, patience, folder, members, foreign }
    }

    /// Asks only nodes of the cluster that keeps its files below `folder`, whoever else has their addresses.
    #[must_use]
    pub fn of_folder(self, folder: impl Into<PathBuf>) -> Self {
        Self { folder: Some(folder.into()), members: Members::default(), node: (0, None), ..self }
    }

    /// Asks the next node after `timeout`, and gives an operation up after `patience`. The defaults are 500 ms and 5 s.
    #[must_use]
    pub fn waiting(self, timeout: Duration, patience: Duration) -> Self {
        Self { timeout: timeout.max(Duration::from_millis(1)), patience, ..self }
    }

    /// What the node at `address` says about itself, for people: its process and its role, or why it says nothing.
    pub fn status(address: SocketAddr) -> String {
        Self::new(&[address]).status_of(NodeId(1)).unwrap_or_else(|error| error.0)
    }

    /// The process and the role of `node`, for people.
    ///
    /// # Errors
    /// If it is down, or refuses the client.
    pub fn status_of(&mut self, node: NodeId) -> Result<String, Error> {
        let unknown = || Error(format!("the client has no address of {node}"));
        let address = *self.peers.get(node.index()).ok_or_else(unknown)?;
        self.node = (node.index(), None);
        match self.exchange(&Request::Status)? {
            Response::Status(status) => Ok(status),
            _ if self.foreign.contains(&address) => Err(self.other_cluster(address)),
            _ => Err(Error(String::from("down"))),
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
                _ if self.foreign.len() == self.peers.len() => break,
                _ => self.move_on(None),
            }
        }
        self.last.map(|last| last.client).ok_or_else(|| match self.foreign.first() {
            Some(address) => self.other_cluster(*address),
            None => Error(format!("no node answers at {:?}: start the cluster", self.peers)),
        })
    }

    fn other_cluster(&self, address: SocketAddr) -> Error {
        Error(match self.folder.as_ref().map(|folder| folder.display()) {
            Some(folder) if self.members.ids.is_empty() => format!(
                "{address} may belong to another cluster, because no node has run in {folder}: copy `members` there from the folder of a node's machine"
            ),
            Some(folder) => format!(
                "{address} belongs to another cluster than {folder}: name that cluster's folder, or stop it and start this one"
            ),
            None => {
                format!("{address} belongs to another cluster than the one that answered first")
            }
        })
    }

    /// Connects to a node of this cluster. A node of another one counts as down.
    fn connect(&mut self, address: SocketAddr) -> io::Result<TcpStream> {
        self.foreign.remove(&address);
        // The node says by itself that the timeout has passed.
        let (socket, members) = wire::connect(address, None, self.timeout.saturating_mul(2))?;
        let is_member = match &self.folder {
            _ if self.members.is_same_cluster(&members) => true,
            Some(folder) => {
                self.members.join(&identity::known(folder, None));
                self.members.is_same_cluster(&members)
            }
            None => self.members.conflict(&members).is_none(),
        };
        if !is_member {
            self.foreign.insert(address);
            return Err(io::ErrorKind::ConnectionRefused.into());
        }
        self.members.join(&members);
        Ok(socket)
    }

    /// Asks the current node. A request that was not sent ends as `Elsewhere`, and one without a response as `HandedOver`.
    fn exchange(&mut self, request: &Request) -> Result<Response, Error> {
        let address = self.peers[self.node.0];
        let socket = match self.node.1.take().map_or_else(|| self.connect(address), Ok) {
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
