//! The invariants of the papers on replication, each in one line. They name fields, and skip a node that lacks them.

use orrery_run::protocol::Testable;
use orrery_run::spec::{LogFields, StateCheck};

use super::PropertyTest;

impl<N: Testable> PropertyTest<N> {
    /// Asserts that no two nodes have this [role](orrery_sim::Node::role) in the same [epoch](orrery_sim::Node::epoch), even at
    /// different times. With `"leader"`, this is Raft's Election Safety.
    pub fn one_per_epoch(mut self, role: &str) -> Self {
        self.case.checks.add_state_check(StateCheck::OnePerEpoch(role.into()));
        self
    }

    /// Asserts that a node which takes the [role](orrery_sim::Node::role) `leader` or `primary` has every entry that was committed in an earlier
    /// [epoch](orrery_sim::Node::epoch). This is Raft's Leader Completeness. A leader that fetches entries after its election
    /// needs another role until it has them.
    ///
    /// ```text
    /// .leader_has_committed(LogFields::new("log", "commit_index").compacted("snapshot_index"))
    /// ```
    pub fn leader_has_committed(mut self, log: LogFields) -> Self {
        self.case.checks.add_state_check(StateCheck::LeaderHasCommitted(log));
        self
    }

    /// Asserts that the field `state` is equal wherever the number in the field `applied` is, at all nodes and times. It notices a
    /// state machine that is not deterministic, and a snapshot that leaves something out.
    ///
    /// ```text
    /// .agrees_on_state("store", "last_applied")
    /// ```
    pub fn agrees_on_state(mut self, state: &str, applied: &str) -> Self {
        let check = StateCheck::AgreedState { state: state.into(), applied: applied.into() };
        self.case.checks.add_state_check(check);
        self
    }

    /// Asserts that a running node never lowers these fields. A restart may, unless the field is also [`durable`](Self::durable).
    /// Numbers, booleans, options, tuples and structs have the order that `#[derive(Ord)]` gives them. No entry of a map may fall, and no
    /// element of a list that is named as in `clock.elementwise`.
    pub fn never_decreases<'a>(mut self, fields: impl IntoIterator<Item = &'a str>) -> Self {
        for field in fields {
            self.case.checks.add_state_check(StateCheck::NeverDecreases(field.into()));
        }
        self
    }
}
