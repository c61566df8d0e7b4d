//! What the library promises, as parts of property tests.

use std::collections::{BTreeMap, BTreeSet};

use orrery_harness::property::prelude::*;
use orrery_sim::{NodeId, Replayed};

use crate::peer::{Config, Operation, Peer};
use crate::rules;
use crate::topic::Topic;

pub type Test = PropertyTest<Replayed<Peer>>;
type World<'a> = Seen<'a, Replayed<Peer>>;
/// The peers that have joined one topic.
type Swarm<'a> = BTreeMap<u32, &'a Topic>;

/// The library's default, which has room for all other peers.
pub const ROOMY: Config = Config { topics: 1, capacity: 5, fires_timers: true };
/// Peers must drop neighbors, as in a large swarm.
pub const CROWDED: Config = Config { capacity: 3, ..ROOMY };

pub const REQUESTS: [Operation; 3] =
    [Operation::Join(NodeId(1)), Operation::Leave, Operation::TellNeighbors];

/// Five peers on connections. Nothing panics, views are bounded, and no message is delivered twice.
#[track_caller]
pub fn safety(config: Config) -> Test {
    let test = orrery_harness::sweep::<Replayed<Peer>>(config)
        .nodes(5)
        .connections()
        .faults(faults::all().except(Disk).except(Clock))
        .outages(ms(0)..secs(5))
        .faults_for(secs(10))
        .always("views are bounded", |w| {
            w.up().all(|peer| {
                peer.topics.values().all(|topic| {
                    topic.neighbors.len() <= peer.config.capacity
                        && !topic.neighbors.contains(&peer.id)
                })
            })
        });
    upholds(upholds(test, rules::EVENTS_ALTERNATE), rules::DELIVERED_ONCE)
}

pub fn upholds(test: Test, rule: &'static str) -> Test {
    test.always(rule, move |w| w.up().try_for_each(|peer| peer.broken.check(rule)))
}

/// The library does not promise to merge the parts of a swarm that has split. So a broadcast need only reach its own part.
pub fn delivery(test: Test) -> Test {
    in_each_swarm(test, "broadcasts reach all connected peers", |swarm| {
        for (&origin, topic) in swarm {
            let Some(news) = topic.last else { continue };
            let part = connected_to(origin, swarm);
            if let Some(peer) = part.iter().find(|id| !swarm[id].delivered.contains(&news)) {
                return Err(format!("n{peer} lacks {news:?}"));
            }
        }
        Ok(())
    })
}

pub fn symmetry(test: Test) -> Test {
    in_each_swarm(test, "views are symmetric", |swarm| {
        for (id, topic) in swarm {
            for peer in &topic.neighbors {
                if swarm.get(peer).is_some_and(|other| !other.neighbors.contains(id)) {
                    return Err(format!("n{id} has the neighbor n{peer}, but not the reverse"));
                }
            }
        }
        Ok(())
    })
}

pub fn leaving(test: Test) -> Test {
    in_each_swarm(test, "a peer that has left is no neighbor", |swarm| {
        for (id, topic) in swarm {
            if let Some(peer) = topic.neighbors.iter().find(|peer| !swarm.contains_key(peer)) {
                return Err(format!("n{id} has the neighbor n{peer}"));
            }
        }
        Ok(())
    })
}

/// The runs do fill views, and peers do leave and hear each other.
pub fn coverage(test: Test) -> Test {
    test.sometimes("a view is full", |w| {
        w.up().any(|peer| peer.topics.values().any(|it| it.neighbors.len() == peer.config.capacity))
    })
    .sometimes("a peer has left", |w| w.up().any(|it| it.topics.len() < it.config.topics.into()))
    .sometimes("a broadcast reaches all five", |w| {
        let swarm = swarm(w, 0);
        let mut broadcasts = swarm.values().filter_map(|topic| topic.last);
        swarm.len() == 5
            && broadcasts.any(|news| swarm.values().all(|topic| topic.delivered.contains(&news)))
    })
}

/// Requires that this holds again and again after the faults. The time outlasts several shuffles.
fn in_each_swarm(
    test: Test,
    name: &'static str,
    holds: fn(&Swarm<'_>) -> Result<(), String>,
) -> Test {
    test.recurs_after_heal_with_reason(name, secs(15), move |w| {
        let topics = w.up().map(|peer| peer.config.topics).max().unwrap_or_default();
        (0..topics).try_for_each(|topic| holds(&swarm(w, topic)))
    })
}

fn swarm<'a>(w: &World<'a>, topic: u8) -> Swarm<'a> {
    w.up().filter_map(|peer| Some((peer.id, peer.topics.get(&topic)?))).collect()
}

/// The peers that `origin` reaches over pairs that list each other as neighbors.
fn connected_to(origin: u32, swarm: &Swarm<'_>) -> BTreeSet<u32> {
    let mut part = BTreeSet::from([origin]);
    let mut open = vec![origin];
    while let Some(id) = open.pop() {
        for &peer in &swarm[&id].neighbors {
            let is_mutual = swarm.get(&peer).is_some_and(|other| other.neighbors.contains(&id));
            if is_mutual && part.insert(peer) {
                open.push(peer);
            }
        }
    }
    part
}
