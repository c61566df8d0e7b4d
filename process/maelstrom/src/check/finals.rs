//! Decides which reads are final: replicas have had time to converge before them.
//!
//! The time decides, not a mark. Shrinking moves reads and removes repairs, so a marked read would blame a node that
//! had no chance to converge.

use std::collections::BTreeSet;

use crate::json::{kind, steps};
use crate::{Extent, Finding, Operation, Test};

use super::Checked;
use super::report::seconds;

/// Whether the operation can change what a read returns.
pub(crate) fn is_update(operation: &Operation) -> bool {
    match kind(&operation.request) {
        "broadcast" | "add" | "send" | "write" | "cas" => true,
        "txn" => steps(&operation.request).any(|step| !step.is_read),
        _ => false,
    }
}

pub(super) enum Finals {
    /// The history is a prefix, which needs no final reads.
    NotDue,
    /// A fault is still active, so no read is final.
    Unhealed,
    /// Reads that are invoked from this time on are final. The nodes that must answer one follow, unless all must.
    From(u64, Option<Vec<u32>>),
    /// The same for a history that names no nodes. Its reader requires the final reads.
    Recorded(u64),
}

impl Finals {
    pub(super) fn new(
        test: &Test,
        history: &[Operation],
        extent: Extent,
        entries: Option<&[u32]>,
    ) -> Self {
        match extent {
            Extent::Prefix => Self::NotDue,
            Extent::Whole { healed_at: None } => Self::Unhealed,
            Extent::Whole { healed_at: Some(healed_at) } => {
                let last = history.iter().rfind(|operation| is_update(operation));
                let updated_at = last.map_or(0, |update| update.invoked.time);
                let from = healed_at.max(updated_at).saturating_add(test.settle);
                if history.iter().all(|operation| operation.node.is_some()) {
                    Self::From(from, entries.map(<[u32]>::to_vec))
                } else {
                    Self::Recorded(from)
                }
            }
        }
    }

    pub(super) fn includes(&self, read: &Operation) -> bool {
        matches!(*self, Self::From(time, _) | Self::Recorded(time) if read.invoked.time >= time)
    }

    /// Whether Maelstrom's rules apply, and a final read has ended. They give a verdict even if none was answered.
    pub(super) fn satisfy_maelstrom(&self, test: &Test, history: &[Operation]) -> bool {
        test.as_maelstrom && history.iter().any(|read| self.includes(read) && read.ended.is_some())
    }

    /// Requires a final read of every node that clients ask, among these answered reads. Maelstrom's rules require
    /// only one, from any node. `what` names the read.
    pub(super) fn require(&self, test: &Test, what: &str, reads: &[&Operation]) -> Checked {
        let (from, entries) = match self {
            Self::NotDue | Self::Recorded(_) => return Ok(()),
            Self::From(time, entries) => (*time, entries),
            Self::Unhealed => {
                return Err(Finding::Unknown(format!(
                    "a fault lasts to the end, so no read is final: end all faults more than {} before the run ends",
                    seconds(test.settle)
                )));
            }
        };
        let nodes: BTreeSet<_> =
            reads.iter().filter(|read| self.includes(read)).filter_map(|read| read.node).collect();
        let is_asked = |node: &u32| entries.as_ref().is_none_or(|entries| entries.contains(node));
        match (1..=test.nodes).filter(is_asked).find(|node| !nodes.contains(node)) {
            Some(node) if !test.as_maelstrom || nodes.is_empty() => Err(Finding::Unknown(format!(
                "n{node} answered no final {what}: it must answer one that is sent at {} or later, {} after the last fault and update",
                seconds(from),
                seconds(test.settle)
            ))),
            _ => Ok(()),
        }
    }
}
