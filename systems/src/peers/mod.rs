//! Peer-to-peer systems: the distributed hash tables Chord and Kademlia, and a swarm that shares a file.

mod dht;
mod swarm;

pub use dht::Dht;
pub use swarm::Swarm;
