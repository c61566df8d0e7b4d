//! The functions that map keys to servers.
//!
//! **Sources:** D. Karger et al., *Consistent Hashing and Random Trees*, 1997. D. Thaler and C. Ravishankar, *Using Name-Based
//! Mappings to Increase Hit Rates*, 1998. V. Mirrokni, M. Thorup and M. Zadimoghaddam, *Consistent Hashing with Bounded
//! Loads*, 2018.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use orrery_sim::NodeId;

use super::Parameters;

/// The scheme that assigns keys to servers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Scheme {
    /// The hash of the key modulo the number of servers.
    Modulo,
    /// The next point on a ring, on which each server has `virtual` points.
    Ring,
    /// The server for which key and server have the highest hash.
    Rendezvous,
    /// The next point on the ring whose server is not full.
    #[serde(alias = "bounded-loads")]
    Bounded,
}

/// A family of hash functions: output `value` of the generator `SplitMix64` that `salt` seeds.
pub(crate) const fn hash(salt: u64, value: u64) -> u64 {
    let z = salt.wrapping_add(value.wrapping_add(1).wrapping_mul(0x9E37_79B9_7F4A_7C15));
    orrery_sim::random::splitmix64(z)
}

/// The points of the servers on the ring, in order. Servers are numbered from 0.
pub(super) fn ring(parameters: &Parameters, salt: u64, servers: u32) -> Vec<(u64, u32)> {
    let points = |server| {
        let seed = hash(salt, u64::from(server) + 1);
        (0..parameters.points).map(move |point| (hash(seed, point.into()), server))
    };
    let mut ring: Vec<_> = (0..servers).flat_map(points).collect();
    ring.sort_unstable();
    ring
}

/// The server of each key.
pub(super) fn owners(parameters: &Parameters, salt: u64, servers: u32) -> Vec<NodeId> {
    let node = |server| NodeId(server + 2);
    let keys = (0..parameters.keys).map(|key| hash(hash(salt, 0), key.into()));
    let capacity = match parameters.scheme {
        Scheme::Modulo => return keys.map(|key| node((key % u64::from(servers)) as u32)).collect(),
        Scheme::Rendezvous => {
            let highest = |key| (0..servers).max_by_key(|server| hash(key, (*server).into()));
            return keys.filter_map(highest).map(node).collect();
        }
        Scheme::Ring => u64::MAX,
        Scheme::Bounded => parameters.capacity(servers),
    };
    let (ring, mut loads) = (ring(parameters, salt, servers), vec![0; servers as usize]);
    let place = |key| {
        let (before, after) = ring.split_at(ring.partition_point(|(point, _)| *point < key));
        let mut clockwise = after.iter().chain(before).map(|(_, server)| server);
        let server = clockwise.find(|server| loads[**server as usize] < capacity)?;
        loads[*server as usize] += 1;
        Some(node(*server))
    };
    keys.filter_map(place).collect()
}
