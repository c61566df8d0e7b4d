//! Configurations: which servers form the chain, and in which order.

use std::sync::Arc;

use serde::Serialize;

use orrery_sim::NodeId;

use crate::shared::number::number;

number! {
    /// The number of a configuration: the master counts them, from `e1`.
    Epoch, "e", "epoch"
}
number! {
    /// A position in `Hist`, from `p1`. It is also the number of updates up to it, so `p0` is before the first one.
    Place, "p", "place"
}

impl Place {
    /// The position before; `p0` stays `p0`.
    #[must_use]
    pub const fn previous(self) -> Self {
        Self(self.0.saturating_sub(1))
    }
}

/// The chain, as the master decided it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Configuration {
    /// The number of this configuration.
    pub number: Epoch,
    /// The servers from head to tail. Never empty. A single server is both.
    pub chain: Arc<[Member]>,
    /// The server that will become the next tail, if there is one.
    pub joining: Option<Member>,
}

/// A server in the chain, or about to join it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Member {
    /// The server.
    pub server: NodeId,
    /// The link by which it receives updates. Its number is that of the configuration that gave the server its current
    /// predecessor. Updates with another link number are ignored.
    pub link: Epoch,
}

impl Configuration {
    /// The first one: these servers, in this order.
    pub fn first(servers: impl IntoIterator<Item = NodeId>) -> Self {
        let number = Epoch(1);
        let chain = servers.into_iter().map(|server| Member { server, link: number }).collect();
        Self { number, chain, joining: None }
    }

    /// The head, which receives updates.
    pub(crate) fn head(&self) -> NodeId {
        self.chain[0].server
    }

    /// The tail, which receives queries.
    pub(crate) fn tail(&self) -> NodeId {
        self.chain[self.chain.len() - 1].server
    }

    /// The servers, from the head to the tail.
    pub fn servers(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.chain.iter().map(|member| member.server)
    }

    /// Whether `id` is in the chain.
    pub fn contains(&self, id: NodeId) -> bool {
        self.place(id).is_some()
    }

    /// The predecessor of `id` and their link. For the joining server, it is the tail.
    pub(crate) fn predecessor(&self, id: NodeId) -> Option<Member> {
        if let Some(joining) = self.joining.filter(|joining| joining.server == id) {
            return Some(Member { server: self.tail(), link: joining.link });
        }
        let place = self.place(id)?;
        let server = self.chain.get(place.checked_sub(1)?)?.server;
        Some(Member { server, link: self.chain[place].link })
    }

    /// The successor of `id` and their link. For the tail, it is the joining server.
    pub(crate) fn successor(&self, id: NodeId) -> Option<Member> {
        let place = self.place(id)?;
        self.chain.get(place + 1).copied().or(self.joining)
    }

    fn place(&self, id: NodeId) -> Option<usize> {
        self.chain.iter().position(|member| member.server == id)
    }
}
