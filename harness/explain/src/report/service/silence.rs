//! Finds the times in which clients ask and get no response at all, not even a refusal.
//!
//! [`Progress`](crate::report::progress::Progress) reports these *silences*. If c1 asks at 2.0s, c2 asks at 2.1s, and the next
//! response reaches c2 at 2.4s, a silence lasts from 2.0s to 2.4s. c1 still waits, so another one begins at 2.4s.

use std::collections::BTreeMap;

use orrery_sim::{ClientId, SimTime};

/// The silences of a run, up to the last entry of its history that was added.
#[derive(Default)]
pub(crate) struct Silence {
    /// The beginning and the end of the longest silence that has ended.
    pub longest: [SimTime; 2],
    /// The beginning of the silence that still lasts.
    pub since: Option<SimTime>,
    /// Each client that has asked since its last response, with the time of its first such request.
    unanswered: BTreeMap<ClientId, SimTime>,
    /// The clients that have given up, and have not asked again.
    departed: Vec<ClientId>,
}

impl Silence {
    pub(super) fn add_request(&mut self, client: ClientId, time: SimTime) {
        self.unanswered.entry(client).or_insert(time);
        self.departed.retain(|other| *other != client);
        self.since.get_or_insert(time);
    }

    /// A request has ended without an outcome. That ends no silence, so its client stays unanswered.
    pub(super) fn add_departure(&mut self, client: ClientId) {
        self.departed.push(client);
    }

    pub(super) fn add_response(&mut self, client: ClientId, time: SimTime) {
        let [from, to] = self.longest;
        if let Some(since) = self.since
            && time.since(since) > to.since(from)
        {
            self.longest = [since, time];
        }
        self.unanswered.remove(&client);
        // The service works again, so the clients that have given up are not blocked.
        for departed in self.departed.drain(..) {
            self.unanswered.remove(&departed);
        }
        self.since = if self.unanswered.is_empty() { None } else { Some(time) };
    }

    /// Each client that has asked since its last response, with the time of its first such request.
    pub(crate) fn unanswered(&self) -> Vec<(ClientId, SimTime)> {
        self.unanswered.iter().map(|(client, since)| (*client, *since)).collect()
    }
}
