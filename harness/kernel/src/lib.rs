//! What an operating system would keep for a node. This crate is internal to Orrery, and any release may change its interface.
//!
//! A [`Kernel`] is one start of a node, and sockets and files are keys into it. No call waits: a front end runs the program, and
//! repeats a call when the [`scheduler`] has woken its thread. One front end is the seal of `orrery-tokio`, and the other a tracer of
//! system calls. The [`driver`] connects either to the engine.
//!
//! Files are records in the journal, so they follow the disk's faults.
#![doc(hidden)]
#![expect(clippy::disallowed_macros, reason = "a running program is replayed, and never cloned")]

mod boot;
mod content;
pub mod crash;
mod datagrams;
mod descriptors;
mod disk;
mod disk_errors;
pub mod driver;
mod errno;
mod files;
pub mod front_end;
mod hosts;
pub mod inotify;
pub mod label;
pub mod mounts;
mod names;
pub mod polling;
#[cfg(target_os = "linux")]
pub mod posix;
pub mod preemption;
mod range_locks;
mod rarity;
mod ready;
pub mod real;
mod recovery;
pub mod scheduler;
mod sectors;
mod snapshot;
mod sockets;
mod space;
mod streams;
mod time;
mod tree;
mod unix;
pub mod wakeups;
pub mod wire;
mod writeback;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use orrery_sim::erased::AnyData;
use orrery_sim::journal::DiskError;
use orrery_sim::{Ending, NodeId, OperationId, Position};

use descriptors::Table;
use disk::Disk;
use streams::Streams;
use wakeups::Waiters;
use wire::{Packet, Record, Scope};

pub use boot::{Boot, Options};
pub use content::Content;
pub use descriptors::Fd;
pub use disk::{SyncTicket, Synced};
pub use errno::Errno;
pub use files::{At, Flags, Lock};
pub use front_end::{claim_thread, mix, random, take_log};
pub use hosts::{Hosts, ip};
pub use ready::Ready;
pub use recovery::Recovered;
pub use sockets::{EPHEMERAL, Setting, State};
pub use streams::Receipt;
pub use time::{Clocks, WallJump, draw_delay, earlier, one_in};
pub use tree::{Entry, Found, ROOT, Status, Tree};
pub use unix::Domain;
pub use wakeups::{Cause, Waiter};

/// The descriptors up to this one are left to the front end.
pub const RESERVED: Fd = (1 << 30) + 8;

/// An event, as the node's thread gets it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// Nothing but the time.
    Time,
    Packet(NodeId, Packet),
    Connected(NodeId),
    Disconnected(NodeId),
    Synced(Position, Result<(), DiskError>),
    Operation(OperationId, AnyData),
    /// Whether writes find the disk full from now on.
    DiskFull(bool),
    /// A thread may be preempted for long in this event.
    LongPreemption,
    Receipt(NodeId, Receipt),
    /// Whether a peer's machine answers with resets from now on, because its processes are gone.
    Refuses(NodeId, bool),
    /// The programs are asked to end.
    Terminate,
}

/// Something that the engine is to do for the node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    Send(NodeId, Packet),
    Append(Record),
    Checkpoint(Vec<Record>),
    Sync,
    /// A sync up to this position that blocks the thread, and so the whole node.
    BlockingSync(Position),
    Answer(OperationId, Ending<AnyData>),
    Stop,
    /// The next record is of a rare kind.
    RareChange,
    Receipt(NodeId, Receipt),
}

/// Hands an operation to the program. Returns false if that takes none.
pub(crate) type OperationHandler = Box<dyn Fn(OperationId, AnyData) -> bool + Send>;

pub struct Kernel {
    pub hosts: Hosts,
    options: Options,
    /// See [`Options::is_like_linux`].
    pub is_like_linux: bool,
    /// The process that makes the present call.
    pub process: i32,
    /// The monotonic clock.
    pub now: Duration,
    /// The wall clock, since 1970.
    pub wall: Duration,
    alarms: BTreeMap<Duration, Waiters>,
    last_descriptor: Fd,
    last_port: usize,
    /// Whether the node may choose this port by itself.
    pub may_choose_port: Box<dyn Fn(u16) -> bool + Send>,
    pub sockets: Table<sockets::Socket>,
    streams: Streams,
    ends: unix::Ends,
    pub files: Table<files::OpenFile>,
    pub lower_files: BTreeMap<Fd, real::OpenLower>,
    pub real: real::RealFiles,
    pub isolation: real::Isolation,
    pub pollables: Table<polling::Pollable>,
    range_locks: Vec<range_locks::RangeLock>,
    pub disk: Disk,
    disk_errors: disk_errors::DiskErrors,
    pub watching: inotify::Watching,
    writeback: writeback::Writeback,
    pub rarity: rarity::Rarity,
    /// The sync that the present call has begun. Its thread waits for it when it has left the kernel.
    pub begun_sync: Option<SyncTicket>,
    /// Whether this turn has made a blocking sync.
    pub is_blocked: bool,
    pub tree: Tree,
    /// Up to which offset `fallocate` has given each file blocks since the start.
    allocated: BTreeMap<Entry, u64>,
    folder_times: time::FolderTimes,
    /// The effects of this event, in order.
    pub outbox: Vec<Effect>,
    pub operations: Option<OperationHandler>,
}

impl Kernel {
    fn new(boot: Boot, options: Options) -> Self {
        let streams = Streams::new(&boot, options);
        let Boot { id, node_count, groups, incarnation, recovered, written, .. } = boot;
        let now = boot.clocks.monotonic;
        Self {
            hosts: Hosts { own: id, count: node_count, names: options.hosts, groups },
            options,
            is_like_linux: options.is_like_linux,
            process: 0,
            now: Duration::ZERO,
            wall: Duration::ZERO,
            alarms: BTreeMap::new(),
            last_descriptor: RESERVED,
            // A new process seldom gets the ports of the last one.
            last_port: incarnation as usize * 1_000,
            may_choose_port: Box::new(|_| true),
            sockets: Table::new(),
            streams,
            ends: unix::Ends::default(),
            files: Table::new(),
            lower_files: BTreeMap::new(),
            real: real::RealFiles::default(),
            isolation: real::Isolation::default(),
            pollables: Table::new(),
            range_locks: vec![],
            disk: Disk::new(recovered.entries, written),
            disk_errors: disk_errors::DiskErrors::new(options.handles_disk_errors),
            watching: inotify::Watching::default(),
            writeback: writeback::Writeback::new(options.is_like_linux, recovered.has_cache, now),
            rarity: rarity::Rarity::default(),
            begun_sync: None,
            is_blocked: false,
            tree: recovered.tree,
            allocated: BTreeMap::new(),
            folder_times: time::FolderTimes::new(boot.clocks.wall),
            outbox: Vec::new(),
            operations: None,
        }
    }

    /// When something is due next, by the monotonic clock.
    pub fn deadline(&self) -> Option<Duration> {
        let own = [self.streams.deadline(), self.streams.next_check(), self.writeback.due];
        own.into_iter().fold(self.next_alarm(), earlier)
    }

    /// Like [`deadline`](Self::deadline), but only for the timers that programs have set.
    pub fn next_alarm(&self) -> Option<Duration> {
        self.alarms.keys().next().copied()
    }

    /// Takes the time and an input, and wakes the tasks that wait for them.
    pub fn deliver(&mut self, now: Duration, input: Input) {
        (self.now, self.is_blocked) = (now, false);
        self.streams.advance(now);
        while let Some(alarm) = self.alarms.first_entry().filter(|alarm| *alarm.key() <= now) {
            alarm.remove().wake();
        }
        match input {
            // Another input follows. Timeouts must wait for it, because a later receipt may end them.
            Input::Receipt(peer, receipt) => return self.streams.take_in(peer, receipt),
            Input::Refuses(peer, refuses) => {
                self.streams.set_refusing(peer, refuses, &mut self.outbox);
            }
            Input::Time | Input::LongPreemption | Input::Terminate => {}
            Input::DiskFull(is_full) => self.disk_errors.is_full = is_full,
            Input::Packet(from, packet) => self.arrive(from, packet),
            Input::Connected(peer) => {
                self.streams.connected(peer, &mut self.outbox);
                self.probe(peer);
            }
            Input::Disconnected(peer) => {
                self.streams.disconnected(peer, &mut self.outbox);
                self.probe(peer);
            }
            Input::Synced(through, result) => self.synced(through, result),
            Input::Operation(id, operation) => {
                if !self.operations.as_ref().is_some_and(|handle| handle(id, operation)) {
                    self.outbox.push(Effect::Answer(id, Ending::Elsewhere(None)));
                }
            }
        }
        self.streams.check_peers(&mut self.outbox);
        self.write_back_if_due();
    }

    fn arrive(&mut self, peer: NodeId, packet: Packet) {
        let own = ip(self.hosts.own);
        let there = |port| SocketAddr::new(ip(peer), port);
        match packet {
            Packet::Connect { flow } => {
                self.offer(peer, flow, [(own, flow.port).into(), there(flow.client_port)]);
            }
            Packet::Reset { flow: Scope::Start(number) } => self.streams.ended(peer, number),
            Packet::Reset { flow: Scope::Interrupted } => self.streams.interrupted(peer),
            Packet::Reset { flow: Scope::Port { closed, sender } } => {
                self.refuse_datagram(sender, there(closed));
            }
            Packet::Datagram { from, to, bytes } => {
                let here = (bytes.group().unwrap_or(own), to).into();
                if !self.take_datagram(there(from), here, bytes.bytes()) {
                    let flow = Scope::Port { closed: to, sender: from };
                    self.outbox.push(Effect::Send(peer, Packet::Reset { flow }));
                }
            }
            Packet::Accept { flow }
            | Packet::Data { flow, .. }
            | Packet::Window { flow, .. }
            | Packet::Close { flow, .. }
            | Packet::Reset { flow: Scope::Stream(flow) } => {
                self.streams.receive((peer, flow.reversed()), packet, &mut self.outbox);
            }
        }
    }

    /// Delivers all that the node has sent to itself, without the engine.
    pub fn loop_back(&mut self) {
        let local = self.hosts.own;
        let is_local = |effect: &Effect| matches!(effect, Effect::Send(to, _) if *to == local);
        while let Some(place) = self.outbox.iter().position(is_local) {
            if let Effect::Send(_, packet) = self.outbox.remove(place) {
                self.arrive(local, packet);
            }
        }
    }

    /// Like [`loop_back`](Self::loop_back), for the packets at the end of the outbox.
    pub fn loop_back_last(&mut self) {
        let local = self.hosts.own;
        let is_local = |effect: &mut Effect| matches!(effect, Effect::Send(to, _) if *to == local);
        let mut looped = vec![];
        loop {
            while let Some(Effect::Send(_, packet)) = self.outbox.pop_if(is_local) {
                looped.push(packet);
            }
            let Some(packet) = looped.pop() else { return };
            self.arrive(local, packet);
        }
    }
}
