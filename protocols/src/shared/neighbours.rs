//! Picks partners among the nodes with which a node has a link.

use orrery_sim::{Context, NodeId, Protocol, Topology};

/// The number of neighbours. A clique can have a million nodes, so they are not counted one by one.
pub(crate) fn count<P: Protocol>(ctx: &Context<'_, P>) -> u64 {
    if ctx.topology() == Topology::Clique {
        return u64::from(ctx.node_count()) - 1;
    }
    ctx.neighbours().count() as u64
}

/// The neighbour at `place` in the order of ids. `place` is below [`count`].
pub(crate) fn nth<P: Protocol>(place: u64, ctx: &Context<'_, P>) -> NodeId {
    if ctx.topology() == Topology::Clique {
        let id = place as u32 + 1;
        return NodeId(if id < ctx.id().0 { id } else { id + 1 });
    }
    ctx.neighbours().nth(place as usize).expect("the place is below the number of neighbours")
}

/// A neighbour, each with the same probability.
pub(crate) fn random<P: Protocol>(ctx: &mut Context<'_, P>) -> NodeId {
    let place = ctx.below(count(ctx));
    nth(place, ctx)
}

/// Sends `message` to each neighbour.
pub(crate) fn send_to_all<P: Protocol>(message: &P::Message, ctx: &mut Context<'_, P>) {
    for neighbour in ctx.neighbours() {
        ctx.send(neighbour, message.clone());
    }
}
