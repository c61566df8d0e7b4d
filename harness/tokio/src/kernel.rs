//! What an operating system would keep for a node. It lives on the node's thread, and sockets and files are keys into it.

use std::any::Any;
use std::cell::RefCell;
use std::rc::Rc;
use std::task::{Context, Poll, Waker};

use orrery::sim::erased::AnyData;
use orrery::sim::journal::DiskError;
use orrery::sim::{Ending, NodeId, OperationId, Position};
use tokio::sync::mpsc::UnboundedSender;

use crate::fs::Tree;
use crate::journal::Disk;
use crate::net::Network;
use crate::wire::{Packet, Record};

thread_local! {
    static KERNEL: RefCell<Option<Kernel>> = const { RefCell::new(None) };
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
}

/// Something that the engine is to do for the node.
pub(crate) enum Effect {
    Send(NodeId, Packet),
    Append(Record),
    Checkpoint(Vec<Record>),
    Sync,
    Answer(OperationId, Ending<AnyData>),
    Stop,
}

/// An [`App::View`](crate::App::View).
pub(crate) type View = Box<dyn Any + Send>;

pub(crate) struct Kernel {
    pub(crate) network: Network,
    pub(crate) disk: Disk,
    pub(crate) tree: Tree,
    /// The effects of this event, in order.
    pub(crate) outbox: Vec<Effect>,
    pub(crate) view: Option<Rc<dyn Fn() -> View>>,
    pub(crate) operations: Option<UnboundedSender<(OperationId, AnyData)>>,
}

impl Kernel {
    pub(crate) const fn new(network: Network, disk: Disk, tree: Tree) -> Self {
        Self { network, disk, tree, outbox: Vec::new(), view: None, operations: None }
    }

    /// Takes an input, and wakes the tasks that wait for it.
    pub(crate) fn deliver(&mut self, input: Input) {
        match input {
            Input::Time => {}
            Input::Packet(from, packet) => self.network.receive(from, packet, &mut self.outbox),
            Input::Connected(peer) => self.network.tcp.connected(peer, &mut self.outbox),
            Input::Disconnected(peer) => self.network.tcp.disconnected(peer),
            Input::Synced(through, result) => self.disk.synced(through, result),
            Input::Operation(id, operation) => {
                if self.operations.as_ref().is_none_or(|to| to.send((id, operation)).is_err()) {
                    self.outbox.push(Effect::Answer(id, Ending::Elsewhere(None)));
                }
            }
        }
    }

    /// Delivers what the node has just sent to itself, without the engine.
    fn loop_back(&mut self) {
        let local = self.network.id;
        let is_local = |effect: &mut Effect| matches!(effect, Effect::Send(to, _) if *to == local);
        let mut looped = vec![];
        loop {
            while let Some(Effect::Send(_, packet)) = self.outbox.pop_if(is_local) {
                looped.push(packet);
            }
            let Some(packet) = looped.pop() else { return };
            self.network.receive(local, packet, &mut self.outbox);
        }
    }
}

/// Gives this thread another kernel, and returns the one that it had.
pub(crate) fn replace(kernel: Option<Kernel>) -> Option<Kernel> {
    KERNEL.replace(kernel)
}

/// Makes a system call. `call` must not run code of the program, which could make another one.
#[track_caller]
pub(crate) fn with<T>(call: impl FnOnce(&mut Kernel) -> T) -> T {
    try_with(call).expect(
        "the sockets and files of orrery-tokio work only on a node: \
        use them in `App::main`, in its tasks or in `spawn_blocking`, and not on a thread of your own",
    )
}

/// [`with`] for destructors, which may run after the node has ended.
pub(crate) fn try_with<T>(call: impl FnOnce(&mut Kernel) -> T) -> Option<T> {
    let called = KERNEL.try_with(|kernel| {
        let mut kernel = kernel.borrow_mut();
        let kernel = kernel.as_mut()?;
        let result = call(kernel);
        kernel.loop_back();
        Some(result)
    });
    called.ok().flatten()
}

/// [`with`] for a call that may wait. It counts against the task's budget, as tokio's own sockets do.
pub(crate) fn poll<T>(
    cx: &mut Context<'_>,
    call: impl FnOnce(&mut Kernel, &Waker) -> Poll<T>,
) -> Poll<T> {
    let budget = std::task::ready!(tokio::task::coop::poll_proceed(cx));
    let result = with(|kernel| call(kernel, cx.waker()));
    if result.is_ready() {
        budget.made_progress();
    }
    result
}

/// The tasks that wait for something.
#[derive(Default)]
pub(crate) struct Waiters(Vec<Waker>);

impl Waiters {
    pub(crate) fn wait<T>(&mut self, waker: &Waker) -> Poll<T> {
        if !self.0.iter().any(|known| known.will_wake(waker)) {
            self.0.push(waker.clone());
        }
        Poll::Pending
    }

    pub(crate) fn wake(&mut self) {
        self.0.drain(..).for_each(Waker::wake);
    }
}
