//! The two traits that a protocol implements.
//!
//! [`Node::epoch`] complements [`Node::role`]. Without it, the engine could not say which of two leaders is newer.

use serde::Serialize;

use crate::nodes::borrowed::JournalRef;
use crate::nodes::call::Call;
use crate::nodes::context::Context;
use crate::nodes::figure::{Labelled, Sketch};
use crate::nodes::roles::ReportedRoles;
use crate::randomness::random::Draw;
use crate::storage::{Damaged, DiskError, Position};
use crate::support::data::Data;
use crate::support::digest::{Digest, DigestError};
use crate::support::id::{NodeId, OperationId};
use crate::support::measure::{Kind, size_of};
use crate::support::value::parts::Part;

/// The data types of one protocol. A protocol that does not need one of them uses `()`, or leaves it out of [`protocol!`](crate::protocol).
pub trait Protocol: Clone + std::fmt::Debug + PartialEq + Eq + Send + Sync + 'static {
    /// The configuration of a node, made from the scenario's parameters and passed at every start.
    type Config: Data;
    /// The messages that nodes send. The network may lose, duplicate, delay and reorder them.
    type Message: Data;
    /// The names of timers. Setting a timer that is already set moves it. A restart clears all timers.
    type Timer: Data + Ord;
    /// A record of the journal. Synced records survive a crash.
    type Record: Data;
    /// A fact that a node reports about itself, such as that it was elected. Monitors, goals and people watch for
    /// notes.
    type Note: Data;
    /// The operations that clients invoke.
    type Operation: Data;
    /// The result of an operation.
    type Output: Data;

    /// Feeds data of this protocol to a digest. Do not override it: only [`erased`](crate::erased) data does, which has
    /// a faster way.
    #[doc(hidden)]
    #[inline]
    fn feed<T: Data>(digest: &mut Digest, data: &T) -> Result<(), DigestError> {
        digest.feed(data)
    }

    /// The kind of data of this protocol. Do not override it.
    #[doc(hidden)]
    #[inline]
    fn kind<T: Data>(data: &T) -> Kind {
        Kind::of(data)
    }

    /// Feeds a sent message to a digest, and returns its kind and size. Do not override it.
    #[doc(hidden)]
    #[inline]
    fn sent(digest: &mut Digest, message: &Self::Message) -> Result<(Kind, u64), DigestError> {
        digest.feed(message)?;
        Ok((Kind::of(message), size_of(message)))
    }
}

/// A deterministic state machine without clock, socket, thread or random source. All that it may know or do comes
/// through its [`Context`]. The same inputs in the same order must produce the same effects, so that a run can be
/// replayed from its seed.
///
/// All nodes of a run share one [`Protocol`]. A test that begins with `sweep_groups` mixes several types of node.
pub trait Node: Sized + Serialize + 'static {
    /// The protocol that this node runs.
    type Protocol: Protocol;

    /// Creates the node at the start of the run and after each crash. After a crash, the journal is all that is left of
    /// its state.
    fn on_start(start: Start<'_, Self::Protocol>, ctx: &mut Context<'_, Self::Protocol>) -> Self;

    /// Passes a call to its handler. Do not override it.
    #[doc(hidden)]
    #[inline(always)]
    fn on_call(&mut self, call: Call<Self::Protocol>, ctx: &mut Context<'_, Self::Protocol>) {
        match call {
            Call::Message(from, message) => self.on_message(from, message, ctx),
            Call::Timer(timer) => self.on_timer(timer, ctx),
            Call::Operation { id, payload, .. } => self.on_operation(id, payload, ctx),
            Call::Synced(through) => self.on_synced(through, ctx),
            Call::SyncFailed(through, error) => self.on_sync_failed(through, error, ctx),
            Call::Connection { peer, is_up: true } => self.on_connected(peer, ctx),
            Call::Connection { peer, is_up: false } => self.on_disconnected(peer, ctx),
        }
    }

    /// A message arrived.
    fn on_message(
        &mut self,
        from: NodeId,
        message: <Self::Protocol as Protocol>::Message,
        ctx: &mut Context<'_, Self::Protocol>,
    );

    /// A timer came due. A node that sets no timer can leave this out.
    fn on_timer(
        &mut self,
        _timer: <Self::Protocol as Protocol>::Timer,
        _ctx: &mut Context<'_, Self::Protocol>,
    ) {
    }

    /// A client invokes an operation at this node. The node answers now or later with [`Context::complete`], or sends
    /// the client to another node with [`Context::redirect`].
    fn on_operation(
        &mut self,
        _id: OperationId,
        _operation: <Self::Protocol as Protocol>::Operation,
        _ctx: &mut Context<'_, Self::Protocol>,
    ) {
    }

    /// The disk made everything up to `through` durable.
    fn on_synced(&mut self, _through: Position, _ctx: &mut Context<'_, Self::Protocol>) {}

    /// A sync failed that would have made everything up to `through` durable. Changes that only this sync would have
    /// covered are not durable, and the effects that wait for it keep waiting. The handler may sync again, now or
    /// later. That sync also covers what the failed one would have covered, and once it succeeds, the waiting effects
    /// happen.
    ///
    /// By default the node stops, because a process that does not know what is on its disk should not continue. See A.
    /// Rebello et al., "Can Applications Recover from fsync Failures?", USENIX ATC 2020.
    fn on_sync_failed(
        &mut self,
        _through: Position,
        _error: DiskError,
        ctx: &mut Context<'_, Self::Protocol>,
    ) {
        ctx.stop();
    }

    /// A connection to `peer` was established, at the start of the run or after an earlier one broke. This is only called
    /// if the links are [connections](crate::Order::Connection).
    fn on_connected(&mut self, _peer: NodeId, _ctx: &mut Context<'_, Self::Protocol>) {}

    /// The connection to `peer` broke. The messages in flight are lost in both directions. Messages that are sent before
    /// the next [`on_connected`](Self::on_connected) are lost, too.
    fn on_disconnected(&mut self, _peer: NodeId, _ctx: &mut Context<'_, Self::Protocol>) {}

    /// Whether the protocol can start from a journal with this damage. `damage` is in order and not empty. If so, the
    /// node reads the [entries](JournalRef::entries) and decides what it still knows. Places that it truncates or
    /// replaces by a checkpoint are no longer damaged.
    ///
    /// If not, it depends on where the damage is. A damaged end that no sync had covered is cut off, as every log with
    /// checksums does, and the node starts. With any other damage the node stays down, because the unreadable record
    /// may contain a promise that it made.
    fn recovers_from(_config: &<Self::Protocol as Protocol>::Config, _damage: &[Damaged]) -> bool {
        false
    }

    /// The message that a node which equivocates (`equivocate`) sends to `to` in place of `message`; `None` if the
    /// protocol has no lie for that message. It is called once for each receiver, so `to` and `draw` decide whether
    /// receivers are told different things. The node's own state still follows the protocol.
    fn forge(
        &self,
        _to: NodeId,
        _message: &<Self::Protocol as Protocol>::Message,
        _draw: &mut Draw<'_>,
    ) -> Option<<Self::Protocol as Protocol>::Message> {
        None
    }

    /// The message that a receiver without a checksum reads after the link damaged `message`. `None` means that a
    /// checksum detects the damage: the message is discarded and counted.
    fn corrupt(
        _config: &<Self::Protocol as Protocol>::Config,
        _message: &<Self::Protocol as Protocol>::Message,
        _draw: &mut Draw<'_>,
    ) -> Option<<Self::Protocol as Protocol>::Message> {
        None
    }

    /// Whether `message` is a datagram. On a link that is a [connection](crate::Order::Connection), a datagram travels
    /// beside the connection: it may be lost, duplicated and overtaken, and it does not matter whether the connection
    /// is up.
    fn is_datagram(
        _config: &<Self::Protocol as Protocol>::Config,
        _message: &<Self::Protocol as Protocol>::Message,
    ) -> bool {
        false
    }

    /// The stream to which `message` belongs, if a [connection](crate::Order::Connection) carries several. It then waits
    /// only for earlier messages of that stream. A message of no stream waits for all earlier ones.
    fn stream_of(
        _config: &<Self::Protocol as Protocol>::Config,
        _message: &<Self::Protocol as Protocol>::Message,
    ) -> Option<u64> {
        None
    }

    /// The message that goes out on each of the node's [connections](crate::Order::Connection) if it crashes now. An
    /// operating system closes the sockets of a killed process in this way. With `None`, the crash is silent.
    fn crash_message(&self) -> Option<<Self::Protocol as Protocol>::Message> {
        None
    }

    /// Whether all unsynced writes survive if the node crashes now, as those of a killed process do in the page cache. The next
    /// start learns that from [`JournalRef::kept_unsynced_writes`](crate::JournalRef::kept_unsynced_writes).
    fn keeps_unsynced_writes(&self) -> bool {
        false
    }

    /// Whether the node still lacks data that it lost in a crash. Such a node counts as down: randomly drawn crashes
    /// spare the other nodes meanwhile.
    fn is_recovering(&self) -> bool {
        false
    }

    /// The node's role in one word, such as `leader`. Plans and predicates select nodes by it.
    fn role(&self) -> &'static str {
        ""
    }

    /// The term, ballot, view or epoch in which the node has its role. If several nodes have the same role, plans and
    /// predicates mean the one with the highest epoch.
    fn epoch(&self) -> u64 {
        0
    }

    /// The changes of role, for a node that reports each. For any other, they follow from `role` and `epoch` after each event.
    #[doc(hidden)]
    fn reported_roles(&self) -> Option<&ReportedRoles> {
        None
    }

    /// The node's part of the [figure](crate::figure). With `None`, its plain fields become columns and its sequences
    /// become strips.
    fn sketch(&self) -> Option<Sketch> {
        None
    }

    /// Describes data in a few words: its kind, then what decides the outcome, as in `RequestVote t5, last 2 of t3`. With
    /// `None`, the whole value is shown.
    fn label(_data: Labelled<'_, Self::Protocol>) -> Option<String> {
        None
    }

    /// The label that a node with this configuration gives. Do not override it: only [`erased`](crate::erased) nodes do,
    /// whose configuration determines their type.
    #[doc(hidden)]
    fn label_with(
        _config: &<Self::Protocol as Protocol>::Config,
        data: Labelled<'_, Self::Protocol>,
    ) -> Option<String> {
        Self::label(data)
    }

    /// What the last handler printed. It is shown at its event, and is no part of the run's digest.
    #[expect(clippy::unnecessary_literal_bound, reason = "other nodes return text that they own")]
    fn printed(&self) -> &str {
        ""
    }

    /// A line for each thread of a program, with what it waits for. It is no part of the run's digest.
    #[doc(hidden)]
    fn thread_waits(&self) -> Vec<String> {
        vec![]
    }

    /// The timer that fires when the plan [asks the node to end](crate::plan::Action::Terminate).
    #[doc(hidden)]
    fn termination_timer(&self) -> Option<<Self::Protocol as Protocol>::Timer> {
        None
    }

    /// The probe that counts a crash of the node in its present state.
    #[doc(hidden)]
    fn crash_probe(&self) -> Option<&'static str> {
        None
    }

    /// Whether a copy replays all earlier calls. Do not override it: only [`Replayed`](crate::Replayed) does.
    #[doc(hidden)]
    fn copies_by_replay(&self) -> bool {
        false
    }

    /// Replays all calls on a new node. Returns the first one with other effects, counted from `on_start` as 0, and what
    /// differs. Do not override it: only [`Replayed`](crate::Replayed) does.
    #[doc(hidden)]
    fn replay_alone(&self) -> Option<(usize, String)> {
        None
    }

    /// Feeds its state to a digest. Do not override it: only [`erased`](crate::erased) nodes do, which have a faster
    /// way.
    #[doc(hidden)]
    fn feed(&self, digest: &mut Digest) -> Result<(), DigestError> {
        digest.feed(self)
    }

    /// Its state, to look at a part of it. Do not override it: only [`erased`](crate::erased) nodes do, which keep their type behind it.
    #[doc(hidden)]
    fn as_part(&self) -> &dyn Part {
        self
    }
}

/// What a node is given when it starts.
#[derive(Debug)]
pub struct Start<'a, P: Protocol> {
    /// The node's own id.
    pub id: NodeId,
    /// Its configuration.
    pub config: &'a P::Config,
    /// The restart count: how often the node has started before. 0 at the start of the run.
    pub incarnation: u32,
    /// The records that are on its disk.
    pub journal: JournalRef<'a, P::Record>,
}
