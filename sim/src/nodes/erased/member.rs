//! Nodes of several types that share one protocol.
//!
//! A `World` has only one type of node. So nodes of several kinds, such as brokers and consumers, are all a `Member`, whose
//! configuration chooses what it wraps.

use std::any::{Any, type_name};
use std::marker::PhantomData;
use std::sync::Arc;

use serde::{Serialize, Serializer};

use super::data::Maker;
use super::{AnyConfig, AnyProtocol, MakerOf, start_with};
use crate::faults::groups::Groups;
use crate::nodes::call::Call;
use crate::nodes::context::Context;
use crate::nodes::figure::{Labelled, Sketch};
use crate::nodes::node::{Node, Protocol, Start};
use crate::nodes::roles::ReportedRoles;
use crate::randomness::random::Draw;
use crate::storage::{DiskError, Position};
use crate::support::digest::{Digest, DigestError};
use crate::support::id::{NodeId, OperationId};

/// A node of a test with groups. It has the type of its group, which [`get`](Self::get) restores.
pub struct Member<P: Protocol> {
    node: Box<dyn DynMember<P>>,
    groups: Groups,
}

impl<P: Protocol> Member<P> {
    /// The node, if it has this type.
    pub fn get<N: Node<Protocol = P>>(&self) -> Option<&N> {
        let node: &dyn Any = &*self.node;
        node.downcast_ref::<Typed<N>>().map(|typed| &typed.0)
    }

    /// The name of the node's type.
    #[doc(hidden)]
    pub fn type_name(&self) -> &'static str {
        self.node.type_name()
    }
}

/// The type of the nodes of one group.
#[doc(hidden)]
#[derive(Clone, Copy)]
pub struct MemberType(&'static Maker);

impl MemberType {
    /// The type `N`.
    pub const fn of<N: Node + Clone + Send + Sync>() -> Self {
        Self(MemberMaker::<N>::MAKER)
    }

    /// Lets each configuration start a node of its group's type. `types` has one for each group.
    pub fn assign(types: &[Self], groups: &Groups, configs: &mut [AnyConfig]) {
        let roster = Arc::new(Roster { groups: groups.clone(), types: types.to_vec() });
        for (group, member_type) in groups.all().iter().zip(types) {
            for id in group.nodes() {
                configs[id.index()].join(member_type.0, Arc::clone(&roster));
            }
        }
    }
}

/// The groups of a run with their types.
pub(super) struct Roster {
    groups: Groups,
    types: Vec<MemberType>,
}

impl Roster {
    /// The data is shared, so any of the types may label it.
    pub(super) fn label(&self, data: Labelled<'_, AnyProtocol>) -> Option<String> {
        self.types.iter().find_map(|member_type| (member_type.0.label)(data))
    }
}

/// Creates members of type `N`.
struct MemberMaker<N>(PhantomData<N>);

impl<N: Node + Clone + Send + Sync> MemberMaker<N> {
    const MAKER: &'static Maker = &Maker {
        start: |start, ctx| {
            let roster = start.config.roster().expect("`assign` sets it with the maker");
            ctx.shared.groups = roster.groups.clone();
            start_with::<Member<N::Protocol>>(&start, ctx, |start, ctx| Member {
                node: Box::new(Typed(N::on_start(start, ctx))),
                groups: ctx.shared.groups.clone(),
            })
        },
        ..MakerOf::<N>::WITHOUT_START
    };
}

/// The methods of [`Node`] that a node of any type has.
trait DynMember<P: Protocol>: Any + Send + Sync {
    fn call(&mut self, call: Call<P>, ctx: &mut Context<'_, P>);
    fn forge(&self, to: NodeId, message: &P::Message, draw: &mut Draw<'_>) -> Option<P::Message>;
    fn crash_message(&self) -> Option<P::Message>;
    fn keeps_unsynced_writes(&self) -> bool;
    fn is_recovering(&self) -> bool;
    fn role(&self) -> &'static str;
    fn epoch(&self) -> u64;
    fn reported_roles(&self) -> Option<&ReportedRoles>;
    fn sketch(&self) -> Option<Sketch>;
    fn printed(&self) -> &str;
    fn thread_waits(&self) -> Vec<String>;
    fn crash_probe(&self) -> Option<&'static str>;
    fn copies_by_replay(&self) -> bool;
    fn replay_alone(&self) -> Option<(usize, String)>;
    fn feed(&self, digest: &mut Digest) -> Result<(), DigestError>;
    fn as_data(&self) -> &dyn erased_serde::Serialize;
    fn type_name(&self) -> &'static str;
    fn copy(&self) -> Box<dyn DynMember<P>>;
}

struct Typed<N>(N);

impl<P: Protocol, N: Node<Protocol = P> + Clone + Send + Sync> DynMember<P> for Typed<N> {
    fn call(&mut self, call: Call<P>, ctx: &mut Context<'_, P>) {
        self.0.on_call(call, ctx);
    }
    fn forge(&self, to: NodeId, message: &P::Message, draw: &mut Draw<'_>) -> Option<P::Message> {
        self.0.forge(to, message, draw)
    }
    fn crash_message(&self) -> Option<P::Message> {
        self.0.crash_message()
    }
    fn keeps_unsynced_writes(&self) -> bool {
        self.0.keeps_unsynced_writes()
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
    fn printed(&self) -> &str {
        self.0.printed()
    }
    fn thread_waits(&self) -> Vec<String> {
        self.0.thread_waits()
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
    fn as_data(&self) -> &dyn erased_serde::Serialize {
        &self.0
    }
    fn type_name(&self) -> &'static str {
        type_name::<N>()
    }
    fn copy(&self) -> Box<dyn DynMember<P>> {
        Box::new(Self(self.0.clone()))
    }
}

impl<P: Protocol> Clone for Member<P> {
    fn clone(&self) -> Self {
        Self { node: self.node.copy(), groups: self.groups.clone() }
    }
}

impl<P: Protocol> Serialize for Member<P> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        erased_serde::serialize(self.node.as_data(), serializer)
    }
}

impl<P: Protocol> Node for Member<P> {
    type Protocol = P;

    fn on_start(_: Start<'_, P>, _: &mut Context<'_, P>) -> Self {
        panic!(
            "the node is in no group: add groups to the test, as in `.group::<Store>(\"store\", 1)`"
        )
    }

    fn on_call(&mut self, call: Call<P>, ctx: &mut Context<'_, P>) {
        // A node that is explored, or checked on a copy, has no world around it.
        if ctx.shared.groups.is_empty() {
            ctx.shared.groups = self.groups.clone();
        }
        self.node.call(call, ctx);
    }
    fn on_message(&mut self, from: NodeId, message: P::Message, ctx: &mut Context<'_, P>) {
        self.on_call(Call::Message(from, message), ctx);
    }
    fn on_timer(&mut self, timer: P::Timer, ctx: &mut Context<'_, P>) {
        self.on_call(Call::Timer(timer), ctx);
    }
    fn on_operation(&mut self, id: OperationId, payload: P::Operation, ctx: &mut Context<'_, P>) {
        let is_first = ctx.is_first_attempt();
        self.on_call(Call::Operation { id, payload, is_first }, ctx);
    }
    fn on_synced(&mut self, through: Position, ctx: &mut Context<'_, P>) {
        self.on_call(Call::Synced(through), ctx);
    }
    fn on_sync_failed(&mut self, through: Position, error: DiskError, ctx: &mut Context<'_, P>) {
        self.on_call(Call::SyncFailed(through, error), ctx);
    }
    fn on_connected(&mut self, peer: NodeId, ctx: &mut Context<'_, P>) {
        self.on_call(Call::Connection { peer, is_up: true }, ctx);
    }
    fn on_disconnected(&mut self, peer: NodeId, ctx: &mut Context<'_, P>) {
        self.on_call(Call::Connection { peer, is_up: false }, ctx);
    }
    fn forge(&self, to: NodeId, message: &P::Message, draw: &mut Draw<'_>) -> Option<P::Message> {
        self.node.forge(to, message, draw)
    }
    fn crash_message(&self) -> Option<P::Message> {
        self.node.crash_message()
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
    fn sketch(&self) -> Option<Sketch> {
        self.node.sketch()
    }
    fn printed(&self) -> &str {
        self.node.printed()
    }
    fn thread_waits(&self) -> Vec<String> {
        self.node.thread_waits()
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
    fn feed(&self, digest: &mut Digest) -> Result<(), DigestError> {
        self.node.feed(digest)
    }
}
