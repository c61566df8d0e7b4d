//! The neighbors that the broadcast workload suggests.

use std::str::FromStr;

use serde_json::json;

use crate::workload::named;
use crate::{Json, Test, Workload};

/// Which nodes are neighbors. It is advice to the nodes and does not restrict the network.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Topology {
    /// One row.
    Line,
    /// The smallest square that holds all nodes, filled row by row.
    #[default]
    Grid,
    /// A tree with two children per node. It is also called `tree`.
    Tree2,
    /// A tree with three children per node.
    Tree3,
    /// A tree with four children per node.
    Tree4,
    /// Every node is a neighbor of every other.
    Total,
}

impl Topology {
    /// Whether two of `count` nodes are neighbors. They count from 0 here.
    fn joins(self, one: usize, other: usize, count: usize) -> bool {
        let (low, high) = (one.min(other), one.max(other));
        match self {
            _ if low == high => false,
            Self::Line => high == low + 1,
            Self::Grid => {
                let side = (count - 1).isqrt() + 1;
                high == low + side || (high == low + 1 && high % side != 0)
            }
            Self::Tree2 => (high - 1) / 2 == low,
            Self::Tree3 => (high - 1) / 3 == low,
            Self::Tree4 => (high - 1) / 4 == low,
            Self::Total => true,
        }
    }
}

impl FromStr for Topology {
    type Err = String;

    fn from_str(name: &str) -> Result<Self, String> {
        let known = [
            ("line", Self::Line),
            ("grid", Self::Grid),
            ("tree", Self::Tree2),
            ("tree2", Self::Tree2),
            ("tree3", Self::Tree3),
            ("tree4", Self::Tree4),
            ("total", Self::Total),
        ];
        named("topology", name, &known)
    }
}

impl Test {
    /// Returns the request that each node gets after `init`, if any. It is not part of the history.
    pub fn greeting(&self, names: &[String]) -> Option<Json> {
        if self.workload != Workload::Broadcast {
            return None;
        }
        let count = names.len();
        let neighbors = |node| -> Json {
            let others = (0..count).filter(|&other| self.topology.joins(node, other, count));
            others.map(|other| names[other].as_str()).collect()
        };
        let topology: Json = (0..count).map(|node| (&names[node], neighbors(node))).collect();
        Some(json!({"type": "topology", "topology": topology}))
    }
}
