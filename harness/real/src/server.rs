//! The thread that calls a node's handlers, and carries out their effects.

use std::collections::BTreeMap;
use std::io::{self, Write};
use std::net::{SocketAddr, TcpStream};
use std::path::Path;
use std::sync::atomic::Ordering;
use std::sync::mpsc::{self, Receiver, Sender};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::{Duration, Instant, SystemTime};

use orrery_run::protocol::host::Host;
use orrery_sim::alone::{Environment, Outside};
use orrery_sim::erased::{AnyData, AnyMessage, AnyNode, AnyProtocol};
use orrery_sim::journal::Change;
use orrery_sim::real::{Call, Driver, Input, Origin, Readings, fingerprint};
use orrery_sim::{LocalTime, Node, NodeId, OperationId, Position, WallTime};
use serde_json::Value as Json;
use serde_json::value::RawValue;

use crate::calls::{self, CallLog};
use crate::folder::{CLIENTS, Folder};
use crate::journal::{Journal, Record};
use crate::members::{Life, Members};
use crate::membership::Membership;
use crate::network::{Header, Link, Network, listen};
use crate::recovery::recover;
use crate::wire::{Request, Response, SILENCE};
use crate::{Error, Service};

/// The number of events that may wait for the node. Their senders wait beyond that.
const INBOX: usize = 16;
/// A node takes no event while more effects and syncs than this wait for its disk.
const BACKLOG: usize = 1_000;
/// How far the clocks of two machines may differ, in nanoseconds. Only folders without an identity depend on it.
const SKEW: i64 = 60_000_000_000;

/// What other threads tell the node.
pub(crate) enum Event {
    Connection(NodeId, Option<Link>),
    Message(Origin, AnyMessage),
    Request(Request, Sender<Response>),
    /// The client of this operation waits no longer.
    Forget(OperationId),
    Wake,
    End,
    Failed(Error),
}

/// When a sync began, the number of calls until then, and its changes.
type Sync = (Instant, usize, Vec<Change<Record>>);
type Synced = Result<Instant, Error>;

/// What a node starts with.
struct Start {
    life: Life,
    now: Readings,
    records: Vec<AnyData>,
    log: CallLog,
}

impl Service {
    /// Runs one node. If it `is_attached`, it ends with standard input.
    ///
    /// # Errors
    /// Those of [`serve`](crate::serve).
    pub fn serve(
        &self,
        node: NodeId,
        peers: &[SocketAddr],
        folder: &Path,
        is_attached: bool,
    ) -> Result<(), Error> {
        let Some((&address, _)) = peers.iter().zip(&self.configs).nth(node.index()) else {
            return Err(Error(format!("{node} is not among n1 to n{}", self.nodes())));
        };
        let (folder, listener) = (Folder::lock(folder, node)?, listen(address)?);
        let (start, journal, membership) = self.open(&folder, peers)?;
        let ((inbox, events), (disk, syncs)) = (mpsc::sync_channel(INBOX), mpsc::channel());
        let network = Arc::new(Network {
            node,
            settings: fingerprint(&(self.settings, peers)),
            membership,
            codec: self.codec,
            inbox,
            peers: peers.iter().map(|_| Mutex::default()).collect(),
            warned: Mutex::default(),
            has_ended: false.into(),
        });
        let server = Server::start(self, &folder, &network, disk, start)?;
        for (peer, &address) in NodeId::all(node.0 - 1).zip(peers) {
            let network = Arc::clone(&network);
            thread::spawn(move || network.dial(peer, address));
        }
        let (accepting, ending) = (Arc::clone(&network), Arc::clone(&network));
        thread::spawn(move || accepting.accept(&listener));
        if is_attached {
            thread::spawn(move || {
                let _ = io::copy(&mut io::stdin(), &mut io::sink());
                ending.tell(Event::End)
            });
        }
        let process = std::process::id();
        let _ = writeln!(
            io::stdout(),
            "{node} listens on {address} as process {process}, with no authentication"
        );
        // The scope waits for the last write, so that the next user of the folder meets none.
        let result = thread::scope(|scope| {
            let ((done, synced), network) = (mpsc::channel(), &*network);
            scope.spawn(move || write(journal, &syncs, &done, network));
            std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| server.run(&events, &synced)))
        });
        network.membership.close();
        network.has_ended.store(true, Ordering::Relaxed);
        // The listener's thread sees the end when it accepts.
        let _ = TcpStream::connect_timeout(&address, SILENCE);
        result.unwrap_or_else(|_| Err(Error(format!("{node} panicked"))))
    }

    /// Checks the node's files, and records its start in them.
    fn open(
        &self,
        folder: &Folder,
        peers: &[SocketAddr],
    ) -> Result<(Start, Journal, Membership), Error> {
        let is_local = |peer: &SocketAddr| peer.ip() == peers[0].ip() || peer.ip().is_loopback();
        let (nodes, skew) = (self.nodes(), if peers.iter().all(is_local) { 0 } else { SKEW });
        let (mut identity, journal, records) =
            recover(folder, self, (readings().wall.as_nanos(), skew))?;
        let records = records.iter().map(|record| (self.codec.decode_record)(record.get()));
        let records = records.collect::<Result<_, _>>().map_err(|error| {
            Error(format!("{} was written by another protocol: {error}", journal.path.display()))
        })?;
        let last = identity.lives.last().map(|life| life.number);
        let number = last.max(calls::numbers(&folder.path).pop_last()).map_or(0, |last| last + 1);
        // Nothing after a gap can be repeated.
        let limit = if identity.is_log_full { 0 } else { self.log_limit };
        let (now, mut log) = (readings(), CallLog::new(&folder.path, number, limit));
        log.append(&(
            now,
            Input::Start { seed: self.seed, journal: journal.position },
            Json::Null,
        ))?;
        if log.is_full() {
            identity.is_log_full = true;
            warn_of_full_log(folder.node);
        }
        let life = Life::new(number, now.wall.as_nanos(), journal.position);
        let membership = Membership::begin(folder, (nodes, skew), identity, life)?;
        Ok((Start { life, now, records, log }, journal, membership))
    }

    fn host(&self) -> Option<&dyn Host> {
        self.definition.as_ref()?.host()
    }
}

/// Waits for the disk, so that handlers go on during a sync. One write serves all syncs that wait.
fn write(mut journal: Journal, syncs: &Receiver<Sync>, done: &Sender<Synced>, network: &Network) {
    let mut result = Ok(());
    while let Ok(first) = syncs.recv() {
        let (starts, calls, changes): (Vec<_>, Vec<_>, Vec<_>) =
            [first].into_iter().chain(syncs.try_iter()).collect();
        result = result.and_then(|()| {
            journal.commit(&changes.concat()).map_err(Error::of_file(&journal.path))?;
            network.membership.record_sync(journal.position, calls[calls.len() - 1])
        });
        for start in starts {
            let _ = done.send(result.clone().map(|()| start));
        }
        // If the inbox is full, the node is awake.
        let _ = network.inbox.try_send(Event::Wake);
    }
}

/// The machine's clocks. The monotonic one starts at the reading of the wall clock, so that it continues after a restart.
fn readings() -> Readings {
    static FIRST: std::sync::OnceLock<(Duration, Instant)> = std::sync::OnceLock::new();
    let wall = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
    let (base, started) = *FIRST.get_or_init(|| (wall, Instant::now()));
    let [local, wall] = [base + started.elapsed(), wall].map(|time| time.as_nanos() as i64);
    Readings { local: LocalTime::from_nanos(local), wall: WallTime::from_nanos(wall) }
}

fn warn_of_full_log(node: NodeId) {
    let _ = writeln!(
        io::stderr(),
        "{node}: the call logs are full. The node goes on, but `merge` cannot check its further calls"
    );
}

struct Server<'s> {
    service: &'s Service,
    folder: &'s Folder,
    network: &'s Network,
    driver: Driver<AnyNode>,
    disk: Sender<Sync>,
    log: CallLog,
    /// The last line of the log, and the last message.
    last: Origin,
    /// Each with what its peer was last told.
    links: BTreeMap<NodeId, (Link, Members)>,
    to_self: Vec<Event>,
    clients: BTreeMap<OperationId, Sender<Response>>,
}

impl<'s> Server<'s> {
    fn start(
        service: &'s Service,
        folder: &'s Folder,
        network: &'s Network,
        disk: Sender<Sync>,
        Start { life, now, records, log }: Start,
    ) -> Result<Self, Error> {
        let (node, seed, Life { number: life, found, .. }) = (network.node, service.seed, life);
        service.host().inspect(|host| host.serve());
        let (driver, outside) = Driver::start(
            (node, life, service.configs[node.index()].clone()),
            (Environment::new(service.nodes(), service.topology, service.bugs.clone()), seed),
            (records, Position(found)),
            now,
        );
        let last = Origin { node, life, line: 0, number: 0 };
        let (links, to_self, clients) = Default::default();
        let mut server =
            Self { service, folder, network, driver, disk, log, last, links, to_self, clients };
        server.carry_out(outside)?;
        Ok(server)
    }

    /// Takes the sources of events in turns, so that none starves another.
    fn run(mut self, events: &Receiver<Event>, synced: &Receiver<Synced>) -> Result<(), Error> {
        loop {
            let is_behind = BACKLOG < self.driver.backlog();
            let sync = if is_behind { synced.recv().ok() } else { synced.try_recv().ok() };
            let sync = sync.transpose()?.zip(self.driver.lone().next_synced());
            if let Some((began, position)) = sync {
                let took_ns = began.elapsed().as_nanos() as u64;
                self.call(Input::Synced { took_ns }, Json::Null, Call::Synced(position))?;
            }
            if is_behind {
                continue;
            }
            let now = readings().local;
            if let Some((timer, _)) = self.driver.next_timer().filter(|(_, due)| *due <= now) {
                self.call(
                    Input::Timer(fingerprint(timer)),
                    Json::Null,
                    Call::Timer(timer.clone()),
                )?;
            }
            for message in std::mem::take(&mut self.to_self) {
                self.take(message)?;
            }
            let wait = match self.driver.next_timer() {
                _ if sync.is_some() || !self.to_self.is_empty() => Duration::ZERO,
                Some((_, due)) => Duration::from_nanos(due.since(readings().local).as_nanos()),
                None => Duration::MAX,
            };
            match events.recv_timeout(wait) {
                Ok(Event::End) => {
                    self.log(Input::End, Json::Null)?;
                    return self.record_log_end();
                }
                event => self.take(event.unwrap_or(Event::Wake))?,
            }
        }
    }

    fn take(&mut self, event: Event) -> Result<(), Error> {
        match event {
            Event::Connection(peer, link) => {
                let is_up = link.is_some();
                self.links.remove(&peer);
                self.links.extend(link.map(|link| (peer, (link, Members::default()))));
                let input = Input::Connection { peer, is_up };
                self.call(input, Json::Null, Call::Connection { peer, is_up })?;
            }
            Event::Message(origin, message) => {
                let input = Input::Message(origin, fingerprint(&message));
                self.call(input, Json::Null, Call::Message(origin.node, message))?;
            }
            Event::Request(request, respond) => self.request(request, respond)?,
            Event::Forget(operation) => drop(self.clients.remove(&operation)),
            Event::Failed(error) => return Err(error),
            Event::Wake | Event::End => {}
        }
        Ok(())
    }

    fn request(&mut self, request: Request, respond: Sender<Response>) -> Result<(), Error> {
        let (process, nodes) = (std::process::id(), self.service.nodes());
        let response = match request {
            Request::NewId => Response::Id(self.folder.next_client(nodes)?),
            Request::Status => Response::Status(match self.node()?.role() {
                "" => format!("process {process}"),
                role => format!("process {process}  {role} in epoch {}", self.node()?.epoch()),
            }),
            Request::Invoke { id, .. } if !(1..=CLIENTS).contains(&id.client.0) => {
                Response::Refused(format!("a cluster has only the clients c1 to c{CLIENTS}"))
            }
            Request::Invoke { id, is_first, operation, .. } => {
                match (self.service.operation)(&operation) {
                    Err(problem) => Response::Refused(problem),
                    Ok(payload) => {
                        self.clients.insert(id, respond);
                        let call = Call::Operation { id, payload, is_first };
                        return self.call(Input::Operation { id, is_first }, operation, call);
                    }
                }
            }
        };
        // The client may be gone.
        let _ = respond.send(response);
        Ok(())
    }

    fn node(&self) -> Result<&AnyNode, Error> {
        self.driver.lone().node().ok_or_else(|| Error(format!("{} stopped itself", self.last.node)))
    }

    fn log(&mut self, input: Input, payload: Json) -> Result<Readings, Error> {
        let now = readings();
        self.last.line += 1;
        if !self.log.is_full() {
            self.log.append(&(now, input, payload))?;
            if self.log.is_full() {
                self.record_log_end()?;
                warn_of_full_log(self.last.node);
            }
        }
        Ok(now)
    }

    fn record_log_end(&self) -> Result<(), Error> {
        self.network.membership.record_log_end(self.last.line + 1, self.log.is_full())
    }

    fn call(&mut self, input: Input, payload: Json, call: Call<AnyProtocol>) -> Result<(), Error> {
        let now = self.log(input, payload)?;
        let outside = self.driver.call(call, now);
        self.carry_out(outside)
    }

    fn carry_out(&mut self, outside: Outside<AnyProtocol>) -> Result<(), Error> {
        while let Some(changes) = self.driver.take_sync() {
            let changes = changes.into_iter().map(|change| self.encode(change));
            let sync = (Instant::now(), self.last.line + 1, changes.collect::<Result<_, _>>()?);
            let _ = self.disk.send(sync);
        }
        outside.sent.into_iter().try_for_each(|(to, message)| self.send(to, message))?;
        for (operation, ending) in outside.answers {
            let Some(respond) = self.clients.remove(&operation) else { continue };
            let in_json = serde_json::to_value(ending).and_then(serde_json::from_value);
            let _ = respond.send(Response::Ended(in_json.map_err(unfit)?));
        }
        let node = self.node()?;
        self.service.host().and_then(|host| host.breach(node)).map(Error).map_or(Ok(()), Err)
    }

    fn send(&mut self, to: NodeId, message: AnyMessage) -> Result<(), Error> {
        let (from, nodes) = (self.last.node, self.service.nodes());
        if nodes as usize <= to.index() {
            return Err(Error(format!("{from} sent to {to}, but the nodes are n1 to n{nodes}")));
        }
        if !self.service.topology.links(from, to, nodes) {
            return Ok(());
        }
        self.last.number += 1;
        if to == from {
            self.to_self.push(Event::Message(self.last, message));
        } else if let Some((link, told)) = self.links.get_mut(&to) {
            let text = (self.service.codec.encode_message)(&message).map_err(unfit)?;
            let members = self.network.membership.members();
            let header: Header = (self.last, (members != *told).then(|| members.clone()));
            *told = members;
            let header = serde_json::to_string(&header).map_err(unfit)?;
            self.network.warn(to, link.send(format!("{header}\n{text}")));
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
