//! The invariants that a user states in one line, as data. `checks/state_checks` makes their monitors.

use serde::{Deserialize, Serialize};

/// An invariant over fields of the state that nodes show. A dot leads to an inner field: `acceptor.promised`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum StateCheck {
    /// A restart restores this field, except while writes of the node wait for a sync. A response must not acknowledge such a write.
    Durable(String),
    /// This field has at most one value other than null, at all nodes and times.
    AgreedValue(String),
    /// Each position of this log has at most one committed entry, at all nodes and times.
    AgreedLog(LogFields),
    /// Nodes with the same applied position have the same state, at all times.
    AgreedState {
        /// The state machine.
        state: String,
        /// The last position that was applied to it.
        applied: String,
    },
    /// At most one node ever has this [role](orrery_sim::Node::role) in an [epoch](orrery_sim::Node::epoch).
    OnePerEpoch(String),
    /// A node with the role `leader` or `primary` has all entries of this log that were committed in earlier epochs.
    LeaderHasCommitted(LogFields),
    /// This field never decreases between two starts of its node. With `.elementwise` after it, none of its elements does.
    NeverDecreases(String),
    /// The invariant holds among the nodes of the group with this name.
    InGroup(String, Box<Self>),
}

/// The fields that make up a node's log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct LogFields {
    /// A list, or a map from positions to entries. A null entry is a gap.
    pub entries: String,
    /// The last committed position. If absent, all entries are committed.
    pub committed: Option<String>,
    /// The number of entries that were removed from the front of the list.
    pub compacted: Option<String>,
    /// The position of the first element of the list, before any compaction. By default it is 1, or 0 if the list starts with a
    /// dummy entry or `committed` starts at -1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub first_index: Option<u64>,
}

impl LogFields {
    /// Names the field with the entries, and the one with the last committed position.
    pub fn new(entries: &str, committed: &str) -> Self {
        Self { entries: entries.into(), committed: Some(committed.into()), ..Self::default() }
    }

    /// Names the field with the number of entries that snapshots have replaced.
    pub fn compacted(self, field: &str) -> Self {
        Self { compacted: Some(field.into()), ..self }
    }

    /// States the position of the first element of the list, before any compaction.
    pub fn first_index(self, position: u64) -> Self {
        Self { first_index: Some(position), ..self }
    }
}

impl StateCheck {
    /// Its name in reports, such as `durable (term)`.
    pub fn name(&self) -> String {
        match self {
            Self::InGroup(group, check) => name_in(&check.name(), group),
            Self::Durable(field) => format!("durable ({field})"),
            Self::AgreedValue(field) => format!("agreement ({field})"),
            Self::AgreedLog(LogFields { entries, committed: None, .. }) => {
                format!("agreement ({entries})")
            }
            Self::AgreedLog(LogFields { entries, committed: Some(last), .. }) => {
                format!("agreement ({entries} up to {last})")
            }
            Self::AgreedState { state, applied } => format!("agreement ({state} at {applied})"),
            Self::OnePerEpoch(role) => format!("one {role} per epoch"),
            Self::LeaderHasCommitted(log) => format!("leader completeness ({})", log.entries),
            Self::NeverDecreases(field) => format!("never decreases ({field})"),
        }
    }

    /// The same invariant among the nodes of one group.
    #[must_use]
    pub fn in_group(self, group: &str) -> Self {
        Self::InGroup(group.into(), Box::new(self))
    }
}

/// The name of an invariant that applies to one group.
pub(crate) fn name_in(invariant: &str, group: &str) -> String {
    format!("{invariant} in {group}")
}
