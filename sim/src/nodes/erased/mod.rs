//! Nodes of any protocol behind one type.
//!
//! A [`World`](crate::World) is generic over its node, and so would be all code that runs, judges, records and explores
//! worlds. Compiling it again for each protocol would take minutes. [`AnyNode`] is a node whose handlers call those of
//! a wrapped node of any protocol, so one compiled engine serves all protocols. Data, digests and random draws are the
//! same as without it.
//!
//! A test of a single type of node can still use a typed `World`. That is faster, because it calls the handlers directly, and keeps
//! the messages in its queue.

mod data;
mod effects;
mod member;
mod message;
mod timer;

use std::any::Any;
use std::fmt;

use serde::{Serialize, Serializer};
use triomphe::Arc;

use crate::nodes::call::Call;
use crate::nodes::context::Context;
use crate::nodes::figure::{Labelled, Sketch};
use crate::nodes::node::{Node, Protocol, Start};
use crate::nodes::roles::ReportedRoles;
use crate::randomness::random::Draw;
use crate::storage::{Damaged, DiskError, Position};
use crate::support::data::Data;
use crate::support::digest::{Digest, DigestError};
use crate::support::field::{Query, Reading};
use crate::support::id::{NodeId, OperationId};
use crate::support::measure::Kind;
use crate::support::value::parts::Part;

pub use data::{AnyConfig, AnyData};
pub use member::{Member, MemberType};
pub use message::AnyMessage;
pub use timer::AnyTimer;

use data::Maker;
use effects::typed;

pub(crate) use effects::ErasedEffects;
pub(crate) use message::EnvelopePool;

/// The protocol of [`AnyNode`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AnyProtocol {}

impl Protocol for AnyProtocol {
    type Config = AnyConfig;
    type Message = AnyMessage;
    type Timer = AnyTimer;
    type Record = AnyData;
    type Note = AnyData;
    type Operation = AnyData;
    type Output = AnyData;

    #[inline]
    fn feed<T: Data>(digest: &mut Digest, data: &T) -> Result<(), DigestError> {
        match data::known(data) {
            Some(data) => data.feed(digest),
            None => digest.feed(data),
        }
    }

    #[inline]
    fn kind<T: Data>(data: &T) -> Kind {
        if let Some(message) = (data as &dyn Any).downcast_ref::<AnyMessage>() {
            return message.kind();
        }
        data::known(data).map_or_else(|| Kind::of(data), data::DynData::kind)
    }

    #[inline]
    fn sent(digest: &mut Digest, message: &AnyMessage) -> Result<(Kind, u64), DigestError> {
        Ok(message.sent(digest))
    }
}

/// A node of any protocol. Only the code that creates it knows the protocol.
///
/// Copies of a world share the node until one of them calls it.
pub struct AnyNode(Arc<Box<dyn DynNode>>);

/// The operations on a node of any protocol.
trait DynNode: Any + Send + Sync {
    /// The most frequent calls have methods of their own, so that their arguments stay in registers.
    fn receive(&mut self, from: NodeId, message: AnyMessage, ctx: &mut Context<'_, AnyProtocol>);
    fn fire(&mut self, timer: &AnyTimer, ctx: &mut Context<'_, AnyProtocol>);
    fn call(&mut self, call: Call<AnyProtocol>, ctx: &mut Context<'_, AnyProtocol>);
    fn forge(&self, to: NodeId, message: &AnyMessage, draw: &mut Draw<'_>) -> Option<AnyMessage>;
    fn crash_message(&self) -> Option<AnyMessage>;
    fn keeps_unsynced_writes(&self) -> bool;
    fn is_recovering(&self) -> bool;
    fn role(&self) -> &'static str;
    fn epoch(&self) -> u64;
    fn reported_roles(&self) -> Option<&ReportedRoles>;
    fn feed(&self, digest: &mut Digest) -> Result<(), DigestError>;
    fn as_data(&self) -> &dyn erased_serde::Serialize;
    fn as_part(&self) -> &dyn Part;
    fn read(&self, query: Query<'_>) -> Option<Reading>;
    fn sketch(&self) -> Option<Sketch>;
    fn printed(&self) -> &str;
    fn thread_waits(&self) -> Vec<String>;
    fn termination_timer(&self) -> Option<AnyTimer>;
    fn crash_probe(&self) -> Option<&'static str>;
    fn copies_by_replay(&self) -> bool;
    fn replay_alone(&self) -> Option<(usize, String)>;
    fn copy(&self) -> Box<dyn DynNode>;
}

type TimerOf<N> = <<N as Node>::Protocol as Protocol>::Timer;

/// A node of a protocol.
struct TypedNode<N: Node> {
    node: N,
    /// The names of timers that it has used. They are not part of its state.
    timers: Vec<AnyTimer>,
}

impl<N: Node + Clone + Send + Sync> DynNode for TypedNode<N> {
    fn receive(&mut self, from: NodeId, message: AnyMessage, ctx: &mut Context<'_, AnyProtocol>) {
        let message = ctx.shared.envelopes.open(message);
        let mut typed = typed(ctx, &mut self.timers);
        self.node.on_message(from, message, &mut typed);
        let (written, fault_flags) = typed.results();
        ctx.take_results(written, fault_flags);
    }
    fn fire(&mut self, timer: &AnyTimer, ctx: &mut Context<'_, AnyProtocol>) {
        let mut typed = typed(ctx, &mut self.timers);
        self.node.on_timer(timer.get::<TimerOf<N>>().clone(), &mut typed);
        let (written, fault_flags) = typed.results();
        ctx.take_results(written, fault_flags);
    }
    fn call(&mut self, call: Call<AnyProtocol>, erased: &mut Context<'_, AnyProtocol>) {
        let Self { node, timers } = self;
        let ctx = &mut typed(erased, timers);
        match call {
            Call::Message(..) | Call::Timer(_) => unreachable!("they have their own methods"),
            Call::Operation { id, payload, .. } => node.on_operation(id, payload.into(), ctx),
            Call::Synced(through) => node.on_synced(through, ctx),
            Call::SyncFailed(through, error) => node.on_sync_failed(through, error, ctx),
            Call::Connection { peer, is_up: true } => node.on_connected(peer, ctx),
            Call::Connection { peer, is_up: false } => node.on_disconnected(peer, ctx),
        }
        let (written, fault_flags) = ctx.results();
        erased.take_results(written, fault_flags);
    }
    fn forge(&self, to: NodeId, message: &AnyMessage, draw: &mut Draw<'_>) -> Option<AnyMessage> {
        self.node.forge(to, message.get(), draw).map(AnyMessage::new)
    }
    fn crash_message(&self) -> Option<AnyMessage> {
        self.node.crash_message().map(AnyMessage::new)
    }

    fn keeps_unsynced_writes(&self) -> bool {
        self.node.keeps_unsynced_writes()
    }
    fn is_recovering(&self) -> bool {
        self.node.is_recovering()
    }
    fn role(&self) -> &'static str {
        self.node.role()
    }
    fn epoch(&self) -> u64 {
        self.node.epoch()
    }
    fn reported_roles(&self) -> Option<&ReportedRoles> {
        self.node.reported_roles()
    }
    fn feed(&self, digest: &mut Digest) -> Result<(), DigestError> {
        self.node.feed(digest)
    }
    fn as_data(&self) -> &dyn erased_serde::Serialize {
        &self.node
    }
    fn as_part(&self) -> &dyn Part {
        &self.node
    }
    fn read(&self, query: Query<'_>) -> Option<Reading> {
        query.read(&self.node)
    }
    fn sketch(&self) -> Option<Sketch> {
        self.node.sketch()
    }
    fn printed(&self) -> &str {
        self.node.printed()
    }
    fn thread_waits(&self) -> Vec<String> {
        self.node.thread_waits()
    }
    fn termination_timer(&self) -> Option<AnyTimer> {
        self.node.termination_timer().map(AnyTimer::new)
    }
    fn crash_probe(&self) -> Option<&'static str> {
        self.node.crash_probe()
    }
    fn copies_by_replay(&self) -> bool {
        self.node.copies_by_replay()
    }
    fn replay_alone(&self) -> Option<(usize, String)> {
        self.node.replay_alone()
    }
    fn copy(&self) -> Box<dyn DynNode> {
        Box::new(Self { node: self.node.clone(), timers: Vec::new() })
    }
}

impl AnyNode {
    /// A state of a node without its type, for a monitor.
    #[doc(hidden)]
    pub fn of<N: Node + Clone + Send + Sync>(node: N) -> Self {
        Self(Arc::new(Box::new(TypedNode { node, timers: Vec::new() })))
    }

    /// The node with its type restored. Panics if it has another type.
    #[inline]
    pub fn get<N: Node>(&self) -> &N {
        let node: &dyn Any = &**self.0;
        node.downcast_ref::<TypedNode<N>>().map_or_else(|| data::wrong::<N>(), |known| &known.node)
    }

    /// The node, if it has this type.
    #[doc(hidden)]
    pub fn try_get<N: Node>(&self) -> Option<&N> {
        let node: &dyn Any = &**self.0;
        node.downcast_ref::<TypedNode<N>>().map(|known| &known.node)
    }

    /// As [`Query::read`].
    #[doc(hidden)]
    pub fn read(&self, query: Query<'_>) -> Option<Reading> {
        self.0.read(query)
    }

    /// The node for modification. It is copied first if it is shared.
    #[inline]
    fn make_mut(&mut self) -> &mut dyn DynNode {
        &mut **Arc::make_mut(&mut self.0)
    }
}

impl Clone for Box<dyn DynNode> {
    #[cold]
    fn clone(&self) -> Self {
        self.copy()
    }
}

impl Clone for AnyNode {
    fn clone(&self) -> Self {
        // If the two shared a node, the first to call it would have to replay all earlier calls.
        Self(if self.0.copies_by_replay() { Arc::new(self.0.copy()) } else { Arc::clone(&self.0) })
    }
}

impl Serialize for AnyNode {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        erased_serde::serialize(self.0.as_data(), serializer)
    }
}

impl fmt::Debug for AnyNode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", crate::support::value::Value::of(self))
    }
}

impl Node for AnyNode {
    type Protocol = AnyProtocol;

    fn on_start(start: Start<'_, AnyProtocol>, ctx: &mut Context<'_, AnyProtocol>) -> Self {
        (start.config.maker().start)(start, ctx)
    }

    #[inline]
    fn on_call(&mut self, call: Call<AnyProtocol>, ctx: &mut Context<'_, AnyProtocol>) {
        match call {
            Call::Message(from, message) => self.make_mut().receive(from, message, ctx),
            Call::Timer(timer) => self.make_mut().fire(&timer, ctx),
            call => self.make_mut().call(call, ctx),
        }
    }

    #[inline]
    fn on_message(
        &mut self,
        from: NodeId,
        message: AnyMessage,
        ctx: &mut Context<'_, AnyProtocol>,
    ) {
        self.make_mut().receive(from, message, ctx);
    }

    #[inline]
    fn on_timer(&mut self, timer: AnyTimer, ctx: &mut Context<'_, AnyProtocol>) {
        self.make_mut().fire(&timer, ctx);
    }

    fn on_operation(
        &mut self,
        id: OperationId,
        payload: AnyData,
        ctx: &mut Context<'_, AnyProtocol>,
    ) {
        let is_first = ctx.is_first_attempt();
        self.make_mut().call(Call::Operation { id, payload, is_first }, ctx);
    }

    fn on_synced(&mut self, through: Position, ctx: &mut Context<'_, AnyProtocol>) {
        self.make_mut().call(Call::Synced(through), ctx);
    }

    fn on_sync_failed(
        &mut self,
        through: Position,
        error: DiskError,
        ctx: &mut Context<'_, AnyProtocol>,
    ) {
        self.make_mut().call(Call::SyncFailed(through, error), ctx);
    }

    fn on_connected(&mut self, peer: NodeId, ctx: &mut Context<'_, AnyProtocol>) {
        self.make_mut().call(Call::Connection { peer, is_up: true }, ctx);
    }

    fn on_disconnected(&mut self, peer: NodeId, ctx: &mut Context<'_, AnyProtocol>) {
        self.make_mut().call(Call::Connection { peer, is_up: false }, ctx);
    }

    fn recovers_from(config: &AnyConfig, damage: &[Damaged]) -> bool {
        (config.maker().recovers_from)(config, damage)
    }

    fn forge(&self, to: NodeId, message: &AnyMessage, draw: &mut Draw<'_>) -> Option<AnyMessage> {
        self.0.forge(to, message, draw)
    }

    fn corrupt(
        config: &AnyConfig,
        message: &AnyMessage,
        draw: &mut Draw<'_>,
    ) -> Option<AnyMessage> {
        (config.maker().corrupt)(config, message, draw)
    }

    fn stream_of(config: &AnyConfig, message: &AnyMessage) -> Option<u64> {
        (config.maker().stream_of)(config, message)
    }

    fn crash_message(&self) -> Option<AnyMessage> {
        self.0.crash_message()
    }

    fn keeps_unsynced_writes(&self) -> bool {
        self.0.keeps_unsynced_writes()
    }

    fn is_datagram(config: &AnyConfig, message: &AnyMessage) -> bool {
        (config.maker().is_datagram)(config, message)
    }

    fn is_recovering(&self) -> bool {
        self.0.is_recovering()
    }

    fn role(&self) -> &'static str {
        self.0.role()
    }

    fn epoch(&self) -> u64 {
        self.0.epoch()
    }

    fn reported_roles(&self) -> Option<&ReportedRoles> {
        self.0.reported_roles()
    }

    fn sketch(&self) -> Option<Sketch> {
        self.0.sketch()
    }

    fn label_with(config: &AnyConfig, data: Labelled<'_, AnyProtocol>) -> Option<String> {
        match config.roster() {
            Some(roster) => roster.label(data),
            None => (config.maker().label)(data),
        }
    }

    fn printed(&self) -> &str {
        self.0.printed()
    }

    fn thread_waits(&self) -> Vec<String> {
        self.0.thread_waits()
    }

    fn termination_timer(&self) -> Option<AnyTimer> {
        self.0.termination_timer()
    }

    fn crash_probe(&self) -> Option<&'static str> {
        self.0.crash_probe()
    }

    fn copies_by_replay(&self) -> bool {
        self.0.copies_by_replay()
    }

    fn replay_alone(&self) -> Option<(usize, String)> {
        self.0.replay_alone()
    }

    fn feed(&self, digest: &mut Digest) -> Result<(), DigestError> {
        self.0.feed(digest)
    }

    fn as_part(&self) -> &dyn Part {
        self.0.as_part()
    }
}

/// Starts a node with the types of its protocol.
fn start_with<N: Node + Clone + Send + Sync>(
    start: &Start<'_, AnyProtocol>,
    ctx: &mut Context<'_, AnyProtocol>,
    on_start: impl FnOnce(Start<'_, N::Protocol>, &mut Context<'_, N::Protocol>) -> N,
) -> AnyNode {
    let Start { id, config, incarnation, journal } = *start;
    let start = Start { id, config: config.get::<N>(), incarnation, journal: journal.known() };
    let mut timers = Vec::new();
    let mut typed = typed(ctx, &mut timers);
    let node = on_start(start, &mut typed);
    let (written, fault_flags) = typed.results();
    ctx.take_results(written, fault_flags);
    AnyNode(Arc::new(Box::new(TypedNode { node, timers })))
}

/// Creates nodes of type `N`.
struct MakerOf<N>(N);

impl<N: Node + Clone + Send + Sync> MakerOf<N> {
    const MAKER: &'static Maker =
        &Maker { start: |start, ctx| start_with(&start, ctx, N::on_start), ..Self::WITHOUT_START };

    /// A [`Member`] starts in another way, and its crate should not have to compile both.
    const WITHOUT_START: Maker = Maker {
        start: |_, _| unreachable!("each maker replaces this"),
        recovers_from: |config, damage| N::recovers_from(config.get::<N>(), damage),
        label: |data| {
            N::label(match data {
                Labelled::Message(message) => Labelled::Message(message.get()),
                Labelled::Timer(timer) => Labelled::Timer(timer.get()),
                Labelled::Record(record) => Labelled::Record(record.get()),
                Labelled::Note(note) => Labelled::Note(note.get()),
                Labelled::Operation(operation) => Labelled::Operation(operation.get()),
                Labelled::Output(output) => Labelled::Output(output.get()),
            })
        },
        corrupt: |config, message, draw| {
            N::corrupt(config.get::<N>(), message.get(), draw).map(AnyMessage::new)
        },
        stream_of: |config, message| N::stream_of(config.get::<N>(), message.get()),
        is_datagram: |config, message| N::is_datagram(config.get::<N>(), message.get()),
    };
}
