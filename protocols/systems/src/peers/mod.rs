//! Peer-to-peer systems: the distributed hash tables Chord and Kademlia, and a swarm that shares a file.

mod dht;
mod swarm;

use orrery_sim::{Context, Protocol};

pub use dht::Dht;
pub use swarm::Swarm;

/// A uniform sample of `size` numbers below `count`, or all of them. Floyd's method needs one draw for each.
fn sample<P: Protocol>(count: usize, size: u32, ctx: &mut Context<'_, P>) -> Vec<usize> {
    let mut sample = vec![];
    for last in count.saturating_sub(size as usize)..count {
        let drawn = ctx.below(last as u64 + 1) as usize;
        sample.push(if sample.contains(&drawn) { last } else { drawn });
    }
    sample
}
