//! What a run without faults has shown about a protocol's timeouts and messages. `runner/pilot.rs` makes that run.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use serde_json::Value as Json;

use orrery_sim::{Duration, Law, NodeId};

use crate::spec::case::Case;

/// The number of operations that a pilot generates for each of the first clients.
pub(crate) const OPERATIONS: u64 = 8;

/// The most pilots that a definition remembers.
const REMEMBERED: usize = 256;

/// A time after which a node acts on its own.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Timeout {
    pub length: Duration,
    pub is_timer: bool,
}

/// The messages of one kind on one link.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Flow {
    pub kind: &'static str,
    pub from: NodeId,
    pub to: NodeId,
}

/// Replies, with the kind of the requests that they answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Exchange {
    pub reply: Flow,
    pub request: &'static str,
}

/// What a pilot run has shown.
#[derive(Debug, Default)]
pub struct Pilot {
    /// The longest timeout of each power of two.
    pub(crate) timeouts: BTreeMap<u32, Timeout>,
    pub flows: BTreeSet<Flow>,
    pub exchanges: BTreeSet<Exchange>,
    /// For the first clients, operations that their workload could have generated.
    pub operations: Vec<Vec<Json>>,
    /// How long the calm has lasted.
    pub calm: Duration,
    /// The events of the calm that follow from the clients' operations, and the others.
    pub events_of_clients: u64,
    pub events_of_nodes: u64,
    /// The number of operations in the calm.
    pub invoked: u64,
    /// Whether some node has had the role `leader`.
    pub has_leader: bool,
    /// Whether a workload or a checker program judges the end of a run.
    pub judges_end: bool,
    /// The distributions of the clients' pauses that runs have asked about, each with its mean.
    pub(crate) mean_pauses: Mutex<Vec<(Law, Option<Duration>)>>,
}

type Slot = Arc<OnceLock<Option<Arc<Pilot>>>>;

/// The pilots of one definition, by the text of their cases. All runs of a sweep share them.
#[derive(Clone, Default)]
pub struct Pilots(Arc<Mutex<BTreeMap<String, Slot>>>);

impl Pilots {
    pub(crate) fn slot(&self, case: &Case) -> Slot {
        let mut slots = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if slots.len() == REMEMBERED {
            slots.clear();
        }
        Arc::clone(slots.entry(format!("{case:?}")).or_default())
    }
}

impl Pilot {
    /// The timeouts, from the shortest to the longest.
    pub(crate) fn timeouts(&self) -> impl Iterator<Item = Timeout> {
        self.timeouts.values().copied()
    }

    /// The mean of a distribution of the clients' pauses.
    ///
    /// Computing it takes about 15,000 samples, which costs more than a short run. Each run asks dozens of times while it weighs
    /// its time scales, and all runs of a sweep have the same scales. So the pilot remembers the answers.
    pub(crate) fn mean_pause(&self, pauses: &Law) -> Option<Duration> {
        let mut known = self.mean_pauses.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((_, mean)) = known.iter().find(|(law, _)| law == pauses) {
            return *mean;
        }
        let mean = pauses.mean();
        known.push((pauses.clone(), mean));
        mean
    }
}
