//! The thread that calls a node's handlers, and carries out their effects.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io;
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::{self, Receiver, SyncSender};
use std::thread;
use std::time::{Duration, Instant, SystemTime};

use orrery_sim::alone::Surroundings;
use orrery_sim::erased::{AnyData, AnyMessage, AnyNode, AnyProtocol};
use orrery_sim::journal::Change;
use orrery_sim::real::{Call, Driver, Duties, Readings, Recovered, fingerprint};
use orrery_sim::{Ending, LocalTime, Node, NodeId, OperationId, WallTime};
use serde_json::value::RawValue;

use crate::calls::{self, Entry, Log, Logged, Origin};
use crate::disk::Disk;
use crate::folder::{CLIENTS, Folder};
use crate::journal::{Journal, Record};
use crate::peers::{Link, Network};
use crate::wire::{Request, Response, SILENCE};
use crate::{Error, Service, listener};

/// The number of inputs that may wait for the node. Their senders wait beyond that.
const INBOX: usize = 16;
/// A node takes no input while more effects and syncs than this wait for its disk.
const BACKLOG: usize = 1_000;
/// A warning is not repeated until so many others have been given.
const WARNINGS: usize = 100;

/// What other threads tell the node.
pub(crate) enum Input {
    Connected(NodeId, Link),
    Disconnected {
        peer: NodeId,
        serial: u64,
    },
    Message {
        peer: NodeId,
        serial: u64,
        origin: Origin,
        message: AnyMessage,
    },
    Request(Request, SyncSender<Response>),
    /// The client of this operation waits no longer.
    Forget(OperationId),
    Warning(String),
    /// The disk has answered.
    Wake,
    End,
}

/// A node that has its folder and its port, and has not started.
pub struct Server {
    service: Service,
    peers: Vec<SocketAddr>,
    folder: Folder,
    journal: (Journal, Recovered<AnyData>),
    listener: TcpListener,
    network: Arc<Network>,
    inbox: Receiver<Input>,
}

impl Server {
    /// Locks the node's folder, reads its journal and listens on its address.
    ///
    /// # Errors
    /// If one of these fails.
    pub fn open(
        service: Service,
        node: NodeId,
        peers: &[SocketAddr],
        folder: &Path,
    ) -> Result<Self, Error> {
        let nodes = service.nodes();
        let Some(address) = peers.get(node.index()).filter(|_| peers.len() == nodes as usize)
        else {
            let count = peers.len();
            return Err(Error(format!(
                "{node} is not among n1 to n{nodes}, which have {count} addresses"
            )));
        };
        let folder = Folder::lock(folder, node)?;
        let listener = TcpListener::bind(address).map_err(|error| match error.kind() {
            io::ErrorKind::AddrInUse => Error(format!(
                "{node} cannot listen on {address}: the port is taken. Stop the program that has it, or choose other ports"
            )),
            _ => Error(format!("{node} cannot listen on {address}: {error}")),
        })?;
        let path = folder.path.join("journal");
        let (journal, Recovered { records, position }, torn) = Journal::open(&path)?;
        let records = records.iter().map(|record| (service.codec.decode_record)(record.get()));
        let records = records.collect::<Result<_, _>>().map_err(|error| {
            Error(format!("{} was written by another protocol: {error}", path.display()))
        })?;
        let (sender, inbox) = mpsc::sync_channel(INBOX);
        if 0 < torn {
            let cut = format!("cut {torn} bytes off the journal: no sync had covered them");
            let _ = sender.send(Input::Warning(cut));
        }
        let network = Arc::new(Network {
            node,
            nodes,
            cluster: fingerprint(&(service.identity, peers)),
            codec: service.codec,
            inbox: sender,
            connections: AtomicU64::new(0),
            has_ended: AtomicBool::new(false),
        });
        let journal = (journal, Recovered { records, position });
        Ok(Self { service, peers: peers.into(), folder, journal, listener, network, inbox })
    }

    /// A function that makes [`run`](Self::run) return.
    pub fn ender(&self) -> impl FnOnce() + Send + use<> {
        let inbox = self.network.inbox.clone();
        move || drop(inbox.send(Input::End))
    }

    /// Starts the node, and runs it.
    ///
    /// # Errors
    /// If its disk fails, or it stops or panics.
    pub fn run(self, logs_calls: bool, warn: &mut dyn FnMut(&str)) -> Result<(), Error> {
        let (network, address) = (Arc::clone(&self.network), self.peers[self.network.node.index()]);
        let result =
            catch_unwind(AssertUnwindSafe(|| Running::start(self, logs_calls, warn)?.run()));
        network.has_ended.store(true, Ordering::Relaxed);
        // The listener's thread sees the end when it accepts.
        let _ = TcpStream::connect_timeout(&address, SILENCE);
        result.unwrap_or_else(|_| Err(Error(format!("{} panicked", network.node))))
    }
}

/// The machine's clocks. The monotonic one starts at the reading of the wall clock, so that it continues after a restart.
struct Clocks {
    started: Instant,
    base: i64,
}

impl Clocks {
    fn new() -> Self {
        Self { started: Instant::now(), base: Self::wall() }
    }

    fn wall() -> i64 {
        SystemTime::UNIX_EPOCH.elapsed().map_or(0, nanos)
    }

    fn local(&self) -> LocalTime {
        LocalTime::from_nanos(self.base.saturating_add(nanos(self.started.elapsed())))
    }

    fn stamp(&self, call: Logged) -> (Entry, Readings) {
        let (local, wall) = (self.local(), Self::wall());
        let readings = Readings { local, wall: WallTime::from_nanos(wall) };
        (Entry { local: local.as_nanos(), wall, call }, readings)
    }
}

fn nanos(duration: Duration) -> i64 {
    duration.as_nanos().try_into().unwrap_or(i64::MAX)
}

struct Running<'w> {
    node: NodeId,
    service: Service,
    /// It is dropped before the lock of the folder.
    disk: Disk,
    folder: Folder,
    driver: Driver<AnyNode>,
    clocks: Clocks,
    log: Log,
    inbox: Receiver<Input>,
    links: BTreeMap<NodeId, Link>,
    /// The number of messages to each node since the start.
    sent: BTreeMap<NodeId, u64>,
    to_self: VecDeque<(Origin, AnyMessage)>,
    clients: BTreeMap<OperationId, SyncSender<Response>>,
    warned: BTreeSet<String>,
    warn: &'w mut dyn FnMut(&str),
}

impl<'w> Running<'w> {
    fn start(
        server: Server,
        has_calls: bool,
        warn: &'w mut dyn FnMut(&str),
    ) -> Result<Self, Error> {
        let Server { service, peers, folder, journal: (journal, found), listener, network, inbox } =
            server;
        let (node, clocks, seed) = (network.node, Clocks::new(), service.seed);
        let start =
            Logged::Start { format: calls::FORMAT, seed, journal: found.position.0, has_calls };
        let (entry, readings) = clocks.stamp(start);
        let log = Log::begin(&folder.path, &entry)?;
        let config = service.config(node).expect("`open` has checked the node");
        let surroundings = Surroundings::new(network.nodes, service.topology, service.bugs.clone());
        let (driver, duties) =
            Driver::start((node, log.life), config, (surroundings, seed), found, readings);
        let disk = Disk::start(journal, network.inbox.clone());
        for (peer, address) in NodeId::all(node.0 - 1).zip(peers) {
            let network = Arc::clone(&network);
            thread::spawn(move || network.dial(peer, address));
        }
        thread::spawn(move || listener::accept(&listener, &network));
        let mut running = Self {
            node,
            service,
            disk,
            folder,
            driver,
            clocks,
            log,
            inbox,
            links: BTreeMap::new(),
            sent: BTreeMap::new(),
            to_self: VecDeque::new(),
            clients: BTreeMap::new(),
            warned: BTreeSet::new(),
            warn,
        };
        running.carry_out(duties)?;
        Ok(running)
    }

    /// Takes the sources of events in turns, so that none starves another.
    fn run(&mut self) -> Result<(), Error> {
        loop {
            let ended = self.disk.ended(BACKLOG < self.driver.backlog())?;
            if let Some((took, call)) = ended.zip(self.driver.synced()) {
                self.call(Logged::Synced { took_ns: nanos(took).cast_unsigned() }, call)?;
                if BACKLOG < self.driver.backlog() {
                    continue;
                }
            }
            let now = self.clocks.local();
            if let Some((timer, _)) = self.driver.next_timer().filter(|(_, due)| *due <= now) {
                self.call(Logged::Timer(fingerprint(timer)), Call::Timer(timer.clone()))?;
            }
            if let Some((origin, message)) = self.to_self.pop_front() {
                self.deliver(self.node, origin, message)?;
            }
            let wait = match self.driver.next_timer() {
                _ if ended.is_some() || !self.to_self.is_empty() => Duration::ZERO,
                Some((_, due)) => Duration::from_nanos(due.since(self.clocks.local()).as_nanos()),
                None => Duration::MAX,
            };
            match self.inbox.recv_timeout(wait) {
                Ok(Input::End) => return self.log.write(&self.clocks.stamp(Logged::End).0),
                Ok(input) => self.take(input)?,
                Err(_) => {}
            }
        }
    }

    fn take(&mut self, input: Input) -> Result<(), Error> {
        let is_current =
            |peer, serial| self.links.get(&peer).is_some_and(|link| link.serial == serial);
        match input {
            Input::Connected(peer, link) => {
                if self.links.remove(&peer).is_some() {
                    self.connection(peer, false)?;
                }
                self.links.insert(peer, link);
                self.connection(peer, true)?;
            }
            Input::Disconnected { peer, serial } if is_current(peer, serial) => {
                self.links.remove(&peer);
                self.connection(peer, false)?;
            }
            Input::Message { peer, serial, origin, message } if is_current(peer, serial) => {
                self.deliver(peer, origin, message)?;
            }
            Input::Request(request, respond) => self.request(request, respond)?,
            Input::Forget(operation) => drop(self.clients.remove(&operation)),
            Input::Warning(warning) => self.warn(warning),
            Input::Disconnected { .. } | Input::Message { .. } | Input::Wake | Input::End => {}
        }
        Ok(())
    }

    fn warn(&mut self, warning: String) {
        if WARNINGS <= self.warned.len() {
            self.warned.clear();
        }
        if !self.warned.contains(&warning) {
            (self.warn)(&warning);
            self.warned.insert(warning);
        }
    }

    fn connection(&mut self, peer: NodeId, is_up: bool) -> Result<(), Error> {
        self.call(Logged::Connection { peer, is_up }, Call::Connection { peer, is_up })
    }

    fn deliver(&mut self, from: NodeId, origin: Origin, message: AnyMessage) -> Result<(), Error> {
        let logged = Logged::Message { from, origin, fingerprint: fingerprint(&message) };
        self.call(logged, Call::Message(from, message))
    }

    fn request(&mut self, request: Request, respond: SyncSender<Response>) -> Result<(), Error> {
        let no_id =
            || Response::Refused(format!("a cluster has only the clients c1 to c{CLIENTS}"));
        let response = match request {
            Request::Register => self
                .folder
                .next_client(self.service.nodes())?
                .map_or_else(no_id, Response::Registered),
            Request::Status => self.driver.node().map_or(Response::Silent, |node| {
                Response::Status { role: node.role().into(), epoch: node.epoch() }
            }),
            Request::Invoke { id, .. } if !(1..=CLIENTS).contains(&id.client.0) => no_id(),
            Request::Invoke { id, is_first, operation, .. } => {
                match (self.service.operation)(&operation) {
                    Err(problem) => Response::Refused(problem),
                    Ok(payload) => {
                        self.clients.insert(id, respond);
                        let logged = Logged::Operation { id, is_first, operation };
                        return self.call(logged, Call::Operation { id, payload, is_first });
                    }
                }
            }
        };
        // The client may be gone.
        let _ = respond.try_send(response);
        Ok(())
    }

    fn call(&mut self, logged: Logged, call: Call<AnyProtocol>) -> Result<(), Error> {
        let (entry, readings) = self.clocks.stamp(logged);
        self.log.write(&entry)?;
        let duties = self.driver.call(call, readings);
        self.carry_out(duties)
    }

    fn carry_out(&mut self, Duties { outside, syncs }: Duties<AnyProtocol>) -> Result<(), Error> {
        for changes in syncs {
            let changes = changes.into_iter().map(|change| self.encode(change));
            let changes = changes.collect::<Result<_, _>>()?;
            self.disk.sync(changes);
        }
        for (to, message) in outside.sent {
            self.send(to, message)?;
        }
        for (operation, ending) in outside.answers {
            let Some(respond) = self.clients.remove(&operation) else { continue };
            let _ = respond.try_send(match ending {
                Ending::Ok(output) => Response::Ok(serde_json::to_value(&output).map_err(unfit)?),
                Ending::Fail => Response::Fail,
                Ending::Unknown => Response::Unknown,
                Ending::Elsewhere(hint) => Response::Elsewhere(hint),
                Ending::HandedOver(hint) => Response::HandedOver(hint),
            });
        }
        let node =
            self.driver.node().ok_or_else(|| Error(format!("{} stopped itself", self.node)))?;
        self.service.breach(node).map_or(Ok(()), |breach| Err(Error(breach)))
    }

    fn send(&mut self, to: NodeId, message: AnyMessage) -> Result<(), Error> {
        let (from, nodes) = (self.node, self.service.nodes());
        if nodes as usize <= to.index() {
            return Err(Error(format!(
                "{from} sent to {to}: the cluster has the nodes n1 to n{nodes}"
            )));
        }
        if !self.service.topology.links(from, to, nodes) {
            return Ok(());
        }
        let number = self.sent.entry(to).or_default();
        *number += 1;
        let origin = Origin { life: self.log.life, line: self.log.line, number: *number };
        if to == from {
            self.to_self.push_back((origin, message));
        } else if let Some(link) = self.links.get(&to) {
            let text = (self.service.codec.encode_message)(&message).map_err(unfit)?;
            if let Err(problem) = link.send(origin, &text) {
                self.warn(format!("closed the connection with {to}: {problem}"));
            }
        }
        Ok(())
    }

    /// Each record is read back before it is written, because a restart would be too late to learn of a loss.
    fn encode(&self, change: Change<AnyData>) -> Result<Change<Record>, Error> {
        let codec = self.service.codec;
        let encode = |record: &AnyData| {
            let text = (codec.encode_record)(record).map_err(unfit)?;
            if (codec.decode_record)(&text).map_err(unfit)? != *record {
                return Err(unfit(format!("{record:?} is another record when it is read back")));
            }
            RawValue::from_string(text).map_err(unfit)
        };
        Ok(match change {
            Change::Append(record) => Change::Append(encode(&record)?),
            Change::Truncate(keep) => Change::Truncate(keep),
            Change::Checkpoint(records) => {
                Change::Checkpoint(records.iter().map(encode).collect::<Result<_, _>>()?)
            }
        })
    }
}

fn unfit(problem: impl std::fmt::Display) -> Error {
    Error(format!("the node's data must go to JSON and back without loss: {problem}"))
}
