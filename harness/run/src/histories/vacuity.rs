//! Histories that every consistency model accepts, whatever the nodes hold. Checking one is no evidence.

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::client::{HistoryEntry, HistoryKind};
use orrery_sim::registration::Workload;
use orrery_sim::{Protocol, Sequence};

use crate::histories::reads::{self, Reads};

/// The usual names of writes.
const WRITES: [&str; 5] = ["put", "write", "append", "cas", "add"];

/// Which of the two classes of operations have occurred. Whatever is no read counts as a write.
#[derive(Clone, Copy, Default)]
pub(crate) struct Classes {
    reads: bool,
    writes: bool,
}

impl Classes {
    const fn has_both(self) -> bool {
        self.reads && self.writes
    }

    /// Whether each class of `other` has occurred here too.
    pub(crate) const fn covers(self, other: Self) -> bool {
        (self.reads || !other.reads) && (self.writes || !other.writes)
    }

    pub(crate) fn add(&mut self, is_read: bool) {
        if is_read {
            self.reads = true;
        } else {
            self.writes = true;
        }
    }
}

/// The classes of operations that the clients of a run have requested, and those that have completed.
#[derive(Clone, Copy, Default)]
pub(crate) struct Operations {
    requested: Classes,
    completed: Classes,
    /// Whether a workload has generated them.
    are_generated: bool,
}

impl Operations {
    /// Those of `history`, without the `administrative` ones, which checkers ignore.
    pub(crate) fn of<P: Protocol>(
        history: &Sequence<HistoryEntry<P>>,
        workload: Option<&Workload>,
        administrative: &[&str],
        reads: &Reads,
    ) -> Self {
        let mut operations = Self { are_generated: workload.is_some(), ..Self::default() };
        let mut names = BTreeSet::new();
        let mut open = BTreeMap::new();
        for entry in history {
            if let HistoryKind::Invoke(operation) = &entry.what {
                let name = P::kind(operation).name;
                if !administrative.contains(&name) {
                    let is_read = reads.contains::<P>(operation);
                    operations.requested.add(is_read);
                    names.insert(name);
                    open.insert(entry.operation, is_read);
                }
            } else if let Some(is_read) = open.remove(&entry.operation)
                && matches!(entry.what, HistoryKind::Ok(_))
            {
                operations.completed.add(is_read);
            }
            // A working system gets here after a few operations.
            if operations.completed.has_both() {
                return operations;
            }
        }
        // A client that waits for ever requests nothing more, so the mix counts too, provided that its keys name operations.
        let is_in_mix = |name: &&str| {
            let mut mix = workload.iter().flat_map(|workload| &workload.mix);
            mix.any(|(key, weight)| *weight > 0 && key.eq_ignore_ascii_case(name))
        };
        if !reads.are_stated() && names.iter().all(is_in_mix) {
            operations.requested.reads |= reads::USUAL_NAMES.iter().any(is_in_mix);
            operations.requested.writes |= WRITES.iter().any(is_in_mix);
        }
        operations
    }

    /// Why the history says nothing about consistency; `None` if it does.
    pub(crate) const fn why_vacuous(self) -> Option<&'static str> {
        if !self.completed.reads && !self.completed.writes {
            Some("no operation completed")
        } else if !self.are_generated {
            // A plan can ask for a single read in order to see it refused. A workload means all its operations to be served.
            None
        } else if self.requested.reads && !self.completed.reads {
            Some("no read completed")
        } else if self.requested.writes && !self.completed.writes {
            Some("no write completed")
        } else {
            None
        }
    }

    /// Whether both a read and a write have completed. `None` unless both were requested.
    pub(crate) fn has_completed_both(self) -> Option<bool> {
        self.requested.has_both().then_some(self.completed.has_both())
    }
}
