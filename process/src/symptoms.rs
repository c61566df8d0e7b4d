//! What a run of machines shows about a student's mistake. Nothing here decides a verdict.

use std::collections::BTreeMap;

use orrery_sim::{EventTime, NodeId};

/// What the machines of one run have printed, repeated, and left unserved.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Symptoms {
    /// The lines of each node's command.
    pub printed: BTreeMap<NodeId, Vec<(EventTime, String)>>,
    /// A sentence on a message that floods a link.
    pub flood: Option<String>,
    /// The last files and calls that each machine was denied.
    pub denials: Vec<String>,
    /// A request that got no result, if the verdict misses one.
    pub unserved: Option<Unserved>,
}

/// The way of a request that got no result.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Unserved {
    /// How it began, how far it got, and how it ended.
    pub facts: Vec<String>,
    /// The events that show this.
    pub events: Vec<EventTime>,
}
