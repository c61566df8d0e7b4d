//! What an operating system would keep for a node. It lives on the node's thread or in its process, and sockets and files are keys into it.
//!
//! `net`, `fs` and `posix` are three ways to call it.
//!
//! Files are records in the journal, so they follow the disk's faults. The real disk lies below them, read-only.
#![cfg_attr(
    not(sealed),
    allow(dead_code, unused_imports, reason = "only `posix` makes some calls")
)]

pub(crate) mod crash;
mod datagrams;
mod descriptors;
mod disk_errors;
mod errno;
mod files;
mod hosts;
mod names;
mod pipe;
pub(crate) mod polling;
mod range_locks;
mod rarity;
mod recovery;
mod sectors;
mod sockets;
mod streams;
mod time;
mod tree;
pub(crate) mod wakeups;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use orrery::sim::erased::AnyData;
use orrery::sim::journal::DiskError;
use orrery::sim::{Ending, NodeId, OperationId, Position};
use tokio::sync::mpsc::UnboundedSender;
use tokio::sync::oneshot;

use crate::App;
use crate::journal::{Disk, Synced};
use crate::local::{has_own_process, node_local};
use crate::wire::{Packet, Record, Scope};
use descriptors::Table;
use streams::Streams;
use wakeups::Waiters;

pub(crate) use descriptors::{Fd, Owned};
pub(crate) use errno::Errno;
pub(crate) use files::{At, Flags, Lock};
pub(crate) use hosts::Hosts;
pub use hosts::ip;
pub(crate) use recovery::{Recovered, recover};
pub(crate) use sockets::{Setting, State};
pub(crate) use time::{Delay, draw_delay, earlier, one_in};
pub(crate) use tree::{Entry, ROOT, Tree};
pub(crate) use wakeups::{Cause, Waiter};

/// The descriptors up to this one are those of the runtime and of devices.
pub(crate) const RESERVED: Fd = orrery_seal::system::RUNTIME + 8;

node_local! {
    static KERNEL: Option<Kernel> = None;
}

/// An event, as the node's thread gets it.
pub(crate) enum Input {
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
}

/// Something that the engine is to do for the node.
pub(crate) enum Effect {
    Send(NodeId, Packet),
    Append(Record),
    Checkpoint(Vec<Record>),
    Sync,
    /// A sync up to this position that blocks the thread, and so the whole node.
    BlockingSync(Position),
    Answer(OperationId, Ending<AnyData>),
    Stop,
    /// The next record is of a [rare kind](rarity).
    RareChange,
}

#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(crate) struct Kernel {
    pub(crate) hosts: Hosts,
    uses_tcp: bool,
    /// See [`App::LIKE_LINUX`].
    pub(crate) is_like_linux: bool,
    /// See [`Boot::is_revised`](crate::runner::Boot::is_revised).
    pub(crate) is_revised: bool,
    pub(crate) real_files: &'static [&'static str],
    /// The monotonic clock.
    now: Duration,
    /// The wall clock, since 1970.
    pub(crate) wall: Duration,
    alarms: BTreeMap<Duration, Waiters>,
    last_descriptor: Fd,
    last_port: usize,
    pub(crate) sockets: Table<sockets::Socket>,
    streams: Streams,
    pub(crate) files: Table<files::OpenFile>,
    pub(crate) pollables: Table<polling::Pollable>,
    range_locks: Vec<range_locks::RangeLock>,
    pub(crate) disk: Disk,
    disk_errors: disk_errors::DiskErrors,
    pub(crate) rarity: rarity::Rarity,
    /// The sync that the present call has begun. Its thread waits for it when it has left the kernel.
    pub(crate) begun_sync: Option<oneshot::Receiver<Synced>>,
    /// Whether this turn has made a blocking sync.
    pub(crate) is_blocked: bool,
    pub(crate) tree: Tree,
    /// The effects of this event, in order.
    pub(crate) outbox: Vec<Effect>,
    pub(crate) operations: Option<UnboundedSender<(OperationId, AnyData)>>,
}

impl Kernel {
    pub(crate) fn new<A: App>(
        hosts: Hosts,
        incarnation: u32,
        disk: Disk,
        tree: Tree,
        is_revised: bool,
    ) -> Self {
        Self {
            hosts,
            uses_tcp: A::USES_TCP,
            is_like_linux: A::LIKE_LINUX || has_own_process(),
            is_revised,
            real_files: A::REAL_FILES,
            now: Duration::ZERO,
            wall: Duration::ZERO,
            alarms: BTreeMap::new(),
            last_descriptor: RESERVED,
            // A new process seldom gets the ports of the last one.
            last_port: incarnation as usize * 1_000,
            sockets: Table::new(),
            streams: Streams::new(incarnation),
            files: Table::new(),
            pollables: Table::new(),
            range_locks: vec![],
            disk,
            disk_errors: disk_errors::DiskErrors::new(A::HANDLES_DISK_ERRORS),
            rarity: rarity::Rarity::default(),
            begun_sync: None,
            is_blocked: false,
            tree,
            outbox: Vec::new(),
            operations: None,
        }
    }

    /// When something is due next, by the monotonic clock.
    pub(crate) fn deadline(&self) -> Option<Duration> {
        let alarm = self.alarms.keys().next().copied();
        earlier(earlier(alarm, self.streams.deadline()), self.streams.next_check())
    }

    /// Takes the time and an input, and wakes the tasks that wait for them.
    pub(crate) fn deliver(&mut self, now: Duration, input: Input) {
        (self.now, self.is_blocked) = (now, false);
        self.streams.advance(now);
        while let Some(alarm) = self.alarms.first_entry().filter(|alarm| *alarm.key() <= now) {
            alarm.remove().wake();
        }
        match input {
            Input::Time | Input::LongPreemption => {}
            Input::DiskFull(is_full) => self.disk_errors.is_full = is_full,
            Input::Packet(from, packet) => self.arrive(from, packet),
            Input::Connected(peer) => {
                self.streams.connected(peer, &mut self.outbox);
                self.probe(peer);
            }
            Input::Disconnected(peer) => {
                self.streams.disconnected(peer);
                self.probe(peer);
            }
            Input::Synced(through, result) => self.synced(through, result),
            Input::Operation(id, operation) => match self.operations.clone() {
                Some(to) if !to.is_closed() => {
                    wakeups::notify(move || drop(to.send((id, operation))));
                }
                _ => self.outbox.push(Effect::Answer(id, Ending::Elsewhere(None))),
            },
        }
        self.streams.check_peers(&mut self.outbox);
    }

    fn arrive(&mut self, peer: NodeId, packet: Packet) {
        let own = ip(self.hosts.own);
        let there = |port| SocketAddr::new(ip(peer), port);
        match packet {
            Packet::Connect { flow } => {
                self.offer(peer, flow, [(own, flow.port).into(), there(flow.client_port)]);
            }
            Packet::Reset { flow: Scope::Process } => self.streams.killed(peer),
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

    /// Delivers what the node has just sent to itself, without the engine.
    fn loop_back(&mut self) {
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

pub(crate) fn install(kernel: Kernel) {
    KERNEL.try_with(|slot| *slot = Some(kernel));
}

/// Makes a system call for a task. `call` must not run code of the program, which could make another one.
#[track_caller]
pub(crate) fn with<T>(call: impl FnOnce(&mut Kernel) -> T) -> T {
    #[cfg(sealed)]
    if has_own_process() {
        crate::isolated::start_notifier();
    }
    try_with(call).expect(
        "the sockets and files of orrery-tokio work only on a node: \
        use them in `App::main`, in its tasks or in `spawn_blocking`, and not on a thread of your own",
    )
}

/// [`with`] for the C library, and for destructors, which may run after the node has ended.
pub(crate) fn try_with<T>(call: impl FnOnce(&mut Kernel) -> T) -> Option<T> {
    let called = KERNEL.try_with(|kernel| {
        let kernel = kernel.as_mut()?;
        let result = call(kernel);
        if matches!(kernel.outbox.last(), Some(Effect::Send(to, _)) if *to == kernel.hosts.own) {
            kernel.loop_back();
        }
        Some(result)
    });
    called.flatten()
}
