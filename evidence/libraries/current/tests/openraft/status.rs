//! What properties and the debugger see of a node.

use std::collections::{BTreeMap, BTreeSet};

use openraft::async_runtime::WatchReceiver;
use serde::{Deserialize, Serialize};

use crate::server::Server;

#[derive(Default, Serialize, Deserialize)]
#[allow(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub struct Status {
    pub id: u32,
    pub leads: bool,
    pub term: u64,
    /// Why openraft has stopped, if it has.
    pub error: Option<String>,

    /// The id of the entry with the membership that the node uses.
    pub membership: Option<String>,
    pub voters: BTreeSet<u32>,
    /// The first set of voters of a joint membership.
    pub old_voters: BTreeSet<u32>,
    /// The voters and the learners.
    pub nodes: BTreeSet<u32>,
    /// The last applied index, unless the membership comes from a later entry.
    pub membership_holds_at: Option<u64>,

    pub last: Option<u64>,
    pub snapshot: Option<u64>,
    pub purged: Option<u64>,
    pub applied: Option<u64>,
    pub store: Content,

    pub started_from_snapshot: bool,
    pub has_installed_snapshot: bool,
    pub has_read_as_follower: bool,
}

#[derive(Default, Serialize, Deserialize)]
pub struct Content {
    values: BTreeMap<String, u64>,
    checksum: u64,
}

impl Status {
    pub fn votes(&self) -> bool {
        self.voters.contains(&self.id) || self.old_voters.contains(&self.id)
    }

    pub fn of(server: &Server) -> Self {
        let metrics = server.raft.metrics();
        let metrics = metrics.borrow_watched();
        let state = server.machine.state.lock().unwrap();
        let membership = &metrics.membership_config;
        let (voters, old_voters) = match membership.get_joint_config().as_slice() {
            [] => Default::default(),
            [voters] => (voters.clone(), BTreeSet::new()),
            [old_voters, .., voters] => (voters.clone(), old_voters.clone()),
        };
        let membership_index = membership.log_id().map(|id| id.index);
        let last_applied = metrics.last_applied.map(|id| id.index);
        Self {
            id: metrics.id,
            leads: metrics.state.is_leader(),
            term: metrics.current_term,
            error: metrics.running_state.as_ref().err().map(ToString::to_string),
            membership: membership.log_id().map(|id| id.to_string()),
            voters,
            old_voters,
            nodes: membership.nodes().map(|(id, _)| *id).collect(),
            membership_holds_at: last_applied.filter(|_| membership_index <= last_applied),
            last: metrics.last_log_index,
            snapshot: metrics.snapshot.map(|id| id.index),
            purged: metrics.purged.map(|id| id.index),
            applied: state.applied.map(|id| id.index),
            store: Content { values: state.values.clone(), checksum: state.checksum },
            started_from_snapshot: server.installed_at_start > 0,
            has_installed_snapshot: server.machine.installed() > server.installed_at_start,
            has_read_as_follower: server.has_read_as_follower.get(),
        }
    }
}
