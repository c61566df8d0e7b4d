//! `docs/reference/faults/connections.md`

use std::collections::BTreeSet;

use orrery::node::*;

#[derive(Clone, Debug, PartialEq, Eq)]
struct Sending;

protocol!(Sending { Message = () });

#[derive(Clone, Default, Serialize)]
struct Sender {
    in_flight: BTreeSet<NodeId>,
}

impl Node for Sender {
    type Protocol = Sending;

    fn on_start(_start: Start<'_, Sending>, _ctx: &mut Context<'_, Sending>) -> Self {
        Self::default()
    }

    fn on_message(&mut self, _from: NodeId, _message: (), _ctx: &mut Context<'_, Sending>) {}

    fn on_disconnected(&mut self, peer: NodeId, ctx: &mut Context<'_, Self::Protocol>) {
        self.in_flight.remove(&peer);
    }

    fn on_connected(&mut self, peer: NodeId, ctx: &mut Context<'_, Self::Protocol>) {
        self.send_again(peer, ctx);
    }
}

impl Sender {
    fn send_again(&mut self, peer: NodeId, ctx: &mut Context<'_, Sending>) {
        ctx.send(peer, ());
    }
}
