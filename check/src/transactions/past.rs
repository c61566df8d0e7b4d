//! The causal past: what each transaction has seen, directly or through other transactions.

use super::cycles::Step;
use super::facts::{Facts, INITIAL, ReadFrom};
use super::graph::{Arc, Graph, Kind, Node};
use super::history::{Family, Transactions, Txn};
use super::lattice::Order;

/// The write-read dependencies and, if the level includes it, the session order, as a graph. Node n is
/// transaction n. Each version of a list is a node too, since a transaction that reads a list has seen all
/// that appended to it.
pub(crate) struct Past {
    pub(crate) graph: Graph,
    txns: Node,
    /// By key: the node of its first version. Empty for registers.
    pub(crate) versions: Vec<Node>,
}

impl Past {
    pub(crate) fn new(history: &Transactions, facts: &Facts, order: Order) -> Self {
        let txns = history.txns.len() as Node;
        let (mut arcs, mut versions, mut nodes) = (Vec::new(), Vec::new(), txns);
        if order >= Order::Session {
            let follows = |(from, to)| Arc::new(from, to, Kind::Session);
            arcs.extend(facts.sessions(history).map(follows));
        }
        if history.family != Family::Lists {
            let reads = facts.reads.iter().filter(|read| read.from != INITIAL);
            arcs.extend(reads.map(|read| Arc::new(read.from, read.txn, Kind::WriteRead)));
            return Self {
                graph: Graph::new(nodes as usize, arcs.iter(), u8::MAX),
                txns,
                versions,
            };
        }
        for chain in &facts.chains {
            versions.push(nodes);
            for (index, &writer) in chain.writers.iter().enumerate() {
                arcs.push(Arc::new(writer, nodes, Kind::WriteRead));
                if index > 0 {
                    arcs.push(Arc::new(nodes - 1, nodes, Kind::Silent));
                }
                nodes += 1;
            }
        }
        for read in facts.reads.iter().filter(|read| read.seen > 0) {
            let version = versions[read.key as usize] + read.seen - 1;
            arcs.push(Arc::new(version, read.txn, Kind::Silent));
        }
        Self { graph: Graph::new(nodes as usize, arcs.iter(), u8::MAX), txns, versions }
    }

    /// Returns the node that a read shows: a version of a list, or the writer of a register.
    pub(crate) fn source(&self, read: &ReadFrom) -> Option<Node> {
        match self.versions.get(read.key as usize) {
            Some(_) if read.seen == 0 => None,
            Some(first) => Some(first + read.seen - 1),
            None => (read.from != INITIAL).then_some(read.from),
        }
    }

    /// Returns the steps by which a transaction has seen `from`: the nearest one for which `is_reader` holds.
    pub(crate) fn path(&self, from: Txn, is_reader: impl Fn(Txn) -> bool) -> Option<Vec<Step>> {
        let is_txn = |node: Node| node < self.txns;
        let arcs = self.graph.path(from, |node| is_txn(node) && is_reader(node))?;
        let (mut steps, mut begun) = (Vec::new(), (from, Kind::Silent));
        for arc in arcs {
            if is_txn(arc.from) {
                begun = (arc.from, arc.kind());
            }
            if is_txn(arc.to()) {
                steps.push(Step { from: begun.0, to: arc.to(), kind: begun.1 });
            }
        }
        Some(steps)
    }
}
