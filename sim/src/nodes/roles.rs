//! The roles that a node reports one by one.

use super::node::Node;
use crate::support::value::Value;

/// A node takes a role.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct RoleChange {
    /// The new role. It may be the old one, in a new epoch.
    pub role: &'static str,
    /// Its epoch, if the node has named one with it.
    pub epoch: Option<u64>,
}

/// What a node has reported since its start. An unchanged program can pass through several roles in one event.
#[derive(Clone, Debug, Default)]
pub struct ReportedRoles {
    role: &'static str,
    epoch: Option<u64>,
    changes: Vec<RoleChange>,
}

impl ReportedRoles {
    /// Must be called at the start of each handler.
    pub fn begin_event(&mut self) {
        self.changes.clear();
    }

    /// Adds a change of role.
    pub fn report(&mut self, role: &'static str, epoch: Option<u64>) {
        self.role = role;
        self.epoch = epoch.or(self.epoch);
        self.changes.push(RoleChange { role, epoch });
    }

    /// The last role; empty if there was none.
    pub const fn role(&self) -> &'static str {
        self.role
    }

    /// The last epoch that came with any role.
    pub const fn epoch(&self) -> Option<u64> {
        self.epoch
    }

    /// The changes of the last handler, in order.
    pub fn changes(&self) -> &[RoleChange] {
        &self.changes
    }
}

/// The `state` of a node as checks read it. Recordings have 0 for an epoch that is not reported yet, and checks must see null.
pub fn without_unreported_epoch<N: Node>(node: &N, mut state: Value) -> Value {
    if node.reported_roles().is_some_and(|roles| roles.epoch.is_none()) {
        state.take_field("epoch");
    }
    state
}
