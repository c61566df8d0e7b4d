//! The state of all links during a run.

mod barrier;
mod state;
mod table;

use std::collections::BTreeMap;

use crate::network::link::LinkUsage;
use crate::network::{Links, Topology};
use crate::randomness::random::{Domain, Stream, StreamId};
use crate::support::id::NodeId;
use crate::time::SimTime;

pub(crate) use barrier::{Barrier, Barriers};
pub(crate) use state::{ExtraFaults, LinkState, Packet};
use table::Table;

/// With up to this many nodes, links are looked up in a table of n^2 numbers. With more, in a table of the links in
/// use.
const DENSE_NODES: usize = 256;
/// Marks a link that was never used.
const UNUSED: u32 = u32::MAX;

/// The state of the network.
#[derive(Debug)]
pub(crate) struct Network {
    config: Links,
    nodes: usize,
    states: Vec<LinkState>,
    /// For each sender and receiver, the position of their link in `states`. Empty if there are too many nodes.
    dense: Vec<u32>,
    sparse: Table,
    pub barriers: Barriers,
}

crate::support::reuse::clone_by_fields!(Network: config nodes states dense sparse barriers);

impl Network {
    pub(crate) fn new(config: Links, nodes: usize) -> Self {
        let is_dense = nodes <= DENSE_NODES;
        let dense = if is_dense { vec![UNUSED; nodes * nodes] } else { vec![] };
        Self {
            config,
            nodes,
            states: vec![],
            dense,
            sparse: Table::new(!is_dense),
            barriers: Barriers::default(),
        }
    }

    /// The state of the link from `from` to `to`, created on first use.
    #[inline(always)]
    pub(crate) fn link(&mut self, from: NodeId, to: NodeId) -> &mut LinkState {
        // A large network has an empty dense table, so the bounds check also selects the table.
        let index = match self.dense.get(self.cell(from, to)) {
            Some(index) => *index,
            None => self.sparse.get(from, to).unwrap_or(UNUSED),
        };
        let index = if index == UNUSED { self.connect(from, to) } else { index };
        &mut self.states[index as usize]
    }

    /// The position of a link in the dense table.
    #[inline]
    const fn cell(&self, from: NodeId, to: NodeId) -> usize {
        from.index().wrapping_mul(self.nodes).wrapping_add(to.index())
    }

    #[cold]
    fn connect(&mut self, from: NodeId, to: NodeId) -> u32 {
        let config = self.config.law(from, to);
        let exists = self.config.topology.links(from, to, self.nodes as u32);
        let stream = Stream::new(StreamId::new(Domain::Link, from.0, to.0));
        let index = self.states.len() as u32;
        self.states.push(LinkState::new(config, exists, stream));
        let cell = self.cell(from, to);
        match self.dense.get_mut(cell) {
            Some(stored) => *stored = index,
            None => self.sparse.insert(from, to, index),
        }
        index
    }

    /// The usage of each link to which a bandwidth has applied.
    pub(crate) fn usage(&self, now: SimTime) -> BTreeMap<(NodeId, NodeId), LinkUsage> {
        let all = || NodeId::all(self.nodes as u32);
        let pairs = all().flat_map(|from| all().map(move |to| (from, to)));
        let links = pairs.zip(self.dense.iter().copied()).chain(self.sparse.iter());
        links
            .filter_map(|(ends, index)| Some((ends, self.states.get(index as usize)?.usage(now)?)))
            .collect()
    }

    /// The approximate size of a copy in bytes.
    pub(crate) const fn bytes(&self) -> usize {
        size_of_val(self.dense.as_slice())
            + size_of_val(self.states.as_slice())
            + self.sparse.bytes()
    }

    /// Whether messages on this link arrive in the order in which they were sent.
    pub(crate) fn is_in_order(&self, from: NodeId, to: NodeId) -> bool {
        self.config.law(from, to).order.is_kept()
    }

    /// Which links exist.
    #[inline]
    pub(crate) const fn topology(&self) -> Topology {
        self.config.topology
    }

    /// Stops all links from losing, damaging and duplicating messages. Returns whether any link did.
    pub(crate) fn calm(&mut self) -> bool {
        let mut changed = self.config.default.calm();
        for config in self.config.overrides.values_mut() {
            changed |= config.calm();
        }
        for state in &mut self.states {
            changed |= state.calm();
        }
        changed
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dense_and_sparse_tables_agree() {
        for nodes in [5, DENSE_NODES + 5] {
            let mut network = Network::new(Links::default(), nodes);
            network.link(NodeId(1), NodeId(5)).sent = 7;
            network.link(NodeId(5), NodeId(1)).sent = 8;
            assert_eq!(network.link(NodeId(1), NodeId(5)).sent, 7);
            assert_eq!(network.states.len(), 2);
        }
    }
}
