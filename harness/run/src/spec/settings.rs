//! The settings of a run for administrative requests, upgrades and adaptive swarms.

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json};

/// What a test or scenario says about administrative requests and members.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Administration {
    /// The requests that swarms and hunts draw, as a plan has them. Each node that they name is replaced by a random one.
    pub requests: Vec<Json>,
    /// The fields in which a node lists the members. Progress needs a majority of each list.
    pub members: Vec<String>,
}

/// The version that upgrades install. Swarms and hunts upgrade the nodes of a case that [has one](crate::spec::case::Case::new_version).
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct NewVersion {
    /// The parameters that it replaces.
    pub parameters: Map<String, Json>,
    /// Whether swarms and hunts never roll a node back.
    pub is_one_way: bool,
}

/// The settings that a test or scenario states. An adaptive swarm leaves these as they are.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "each is a setting of its own")]
pub struct Stated {
    /// The length of outages.
    pub outage: bool,
    /// The length of the run, or any time in it.
    pub length: bool,
    /// The delay of messages.
    pub delay: bool,
    /// The clients' pauses.
    pub think: bool,
    /// The clients' timeouts.
    pub timeouts: bool,
    /// Whether Orrery has chosen the time limits of the goals, as for a scenario that takes them from a base. Only such
    /// limits grow with the outages.
    pub leaves_limits: bool,
}
