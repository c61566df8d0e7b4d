//! What an application knows of a topic that it has joined.

use std::collections::BTreeSet;

use iroh_gossip::proto::Event;
use serde::Serialize;

use crate::rules::{self, Broken};

/// The content of a broadcast: its origin, the origin's restarts, and a number.
pub type News = (u32, u32, u32);

#[derive(Default, Serialize)]
pub struct Topic {
    /// The active view, by the library's events.
    pub neighbors: BTreeSet<u32>,
    /// This peer's last broadcast to the swarm.
    pub last: Option<News>,
    #[serde(skip)]
    pub delivered: BTreeSet<News>,
}

impl Topic {
    pub fn on_event(&mut self, event: Event<u32>, broken: &mut Broken) {
        match event {
            Event::NeighborUp(peer) => {
                if !self.neighbors.insert(peer) {
                    broken.add(rules::EVENTS_ALTERNATE, format!("n{peer} is up twice"));
                }
            }
            Event::NeighborDown(peer) => {
                if !self.neighbors.remove(&peer) {
                    broken.add(rules::EVENTS_ALTERNATE, format!("n{peer} is down twice"));
                }
            }
            Event::Received(gossip) => {
                let news = serde_json::from_slice(&gossip.content).expect("a peer wrote it");
                if !self.delivered.insert(news) {
                    broken.add(rules::DELIVERED_ONCE, format!("{news:?} is delivered twice"));
                }
            }
        }
    }
}
