//! The members as properties see them, and the requests that change them.

use orrery_sim::NodeId;
use raft::eraftpb::ConfChangeType::{AddLearnerNode, AddNode, RemoveNode};
use raft::eraftpb::{
    ConfChangeSingle, ConfChangeTransition, ConfChangeType, ConfChangeV2, ConfState,
};
use serde::Serialize;

use crate::protocol::Operation;

/// The library's `ConfState`, with sorted lists.
#[derive(Default, Serialize)]
pub struct Members {
    pub voters: Vec<u64>,
    pub outgoing: Vec<u64>,
    pub learners: Vec<u64>,
    pub next_learners: Vec<u64>,
    pub auto_leave: bool,
}

impl Members {
    pub fn of(state: &ConfState) -> Self {
        let sorted = |list: &[u64]| {
            let mut list = list.to_vec();
            list.sort_unstable();
            list
        };
        Self {
            voters: sorted(&state.voters),
            outgoing: sorted(&state.voters_outgoing),
            learners: sorted(&state.learners),
            next_learners: sorted(&state.learners_next),
            auto_leave: state.auto_leave,
        }
    }

    pub fn all(&self) -> impl Iterator<Item = u64> {
        self.voters.iter().chain(&self.outgoing).chain(&self.learners).copied()
    }
}

/// The change that `operation` asks for in a cluster of `count` nodes, if it asks for one.
pub fn change(operation: &Operation, count: u32) -> Option<ConfChangeV2> {
    let mut change = ConfChangeV2::default();
    let steps = match operation {
        Operation::AddVoter(node) => vec![step(*node, AddNode)],
        Operation::AddLearner(node) => vec![step(*node, AddLearnerNode)],
        Operation::Remove(node) => vec![step(*node, RemoveNode)],
        Operation::Replace { voters, learners } => steps_to(voters, learners, count),
        Operation::EnterJoint { voters, learners } => {
            change.set_transition(ConfChangeTransition::Explicit);
            steps_to(voters, learners, count)
        }
        Operation::LeaveJoint => vec![],
        _ => return None,
    };
    change.set_changes(steps.into());
    Some(change)
}

fn steps_to(voters: &[NodeId], learners: &[NodeId], count: u32) -> Vec<ConfChangeSingle> {
    let kind = |node| {
        if voters.contains(&node) {
            AddNode
        } else if learners.contains(&node) {
            AddLearnerNode
        } else {
            RemoveNode
        }
    };
    NodeId::all(count).map(|node| step(node, kind(node))).collect()
}

fn step(node: NodeId, change_type: ConfChangeType) -> ConfChangeSingle {
    ConfChangeSingle { change_type, node_id: node.0.into(), ..ConfChangeSingle::default() }
}
