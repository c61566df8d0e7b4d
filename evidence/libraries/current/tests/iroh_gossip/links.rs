//! Connections as the library's module `net` keeps them: they are dialled on demand, and reported when they fail.

use std::collections::{BTreeMap, BTreeSet};

use iroh_gossip::proto::Message;
use orrery_harness::property::secs;
use orrery_sim::{Context, NodeId};

use crate::packet::packet;
use crate::peer::{Gossip, Timer};

#[derive(Default)]
pub struct Links {
    reachable: BTreeSet<NodeId>,
    /// The peers with which the library has a connection.
    open: BTreeSet<NodeId>,
    /// The messages that wait for a dial.
    queues: BTreeMap<NodeId, Vec<Message<u32>>>,
}

impl Links {
    pub fn send(&mut self, to: NodeId, message: Message<u32>, ctx: &mut Context<'_, Gossip>) {
        if self.reachable.contains(&to) {
            self.open.insert(to);
            return ctx.send(to, packet(message));
        }
        let queue = self.queues.entry(to).or_default();
        if queue.is_empty() {
            ctx.set_timer(Timer::Dial(to), secs(1));
        }
        queue.push(message);
    }

    pub fn on_received(&mut self, from: NodeId) {
        self.open.insert(from);
    }

    /// `net` forgets the connection, but leaves it open. So the other peer is not told.
    pub fn close(&mut self, peer: NodeId) {
        self.open.remove(&peer);
    }

    pub fn on_connected(&mut self, peer: NodeId, ctx: &mut Context<'_, Gossip>) {
        self.reachable.insert(peer);
        ctx.cancel_timer(Timer::Dial(peer));
        for message in self.queues.remove(&peer).unwrap_or_default() {
            self.send(peer, message, ctx);
        }
    }

    /// Returns whether the library has lost a connection.
    pub fn on_disconnected(&mut self, peer: NodeId) -> bool {
        self.reachable.remove(&peer);
        self.open.remove(&peer)
    }

    pub fn on_dial_failed(&mut self, peer: NodeId) {
        self.queues.remove(&peer);
    }
}
