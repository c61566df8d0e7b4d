//! A topological order that is kept up to date while edges are added and removed. A new edge moves only nodes between
//! its two ends, so it is cheap if the order was nearly right.

use std::cmp::Reverse;
use std::collections::{BTreeSet, BinaryHeap, VecDeque};

use super::graph::{Arc, Graph, Kind, Node};

/// An edge of the graph, or an added one.
#[derive(Clone, Copy)]
pub(super) struct Edge {
    pub(super) arc: Arc,
    /// The number that the edge was added with. `None` for an edge of the graph.
    pub(super) label: Option<u32>,
}

/// The nodes that must move for a new edge.
pub(super) struct Shift {
    pub(super) nodes: Vec<Node>,
    /// Whether they move after its source. Otherwise they move before its target.
    is_later: bool,
}

pub(super) struct TopologicalOrder {
    nodes: Vec<Node>,
    /// By node: its index in `nodes`.
    positions: Vec<usize>,
    /// By node: the edges that lead to it. Added edges come last.
    incoming: Vec<Vec<Edge>>,
    /// By node: the targets of its edges, in the same order.
    outgoing: Vec<Vec<Node>>,
    /// By node: the edge over which the current search has reached it.
    reached_by: Vec<Option<Edge>>,
    pub(super) steps: u64,
}

impl TopologicalOrder {
    /// Sorts the nodes by their times, and moves a node ahead where an edge requires it. Returns `None` for a cycle.
    pub(super) fn new(graph: &Graph, time: impl Fn(Node) -> u64) -> Option<Self> {
        let count = graph.nodes();
        let mut incoming = vec![Vec::new(); count];
        let mut successors = vec![0; count];
        let mut ready = BinaryHeap::new();
        for node in 0..count as Node {
            for arc in graph.arcs(node) {
                incoming[arc.to() as usize].push(Edge { arc, label: None });
                successors[node as usize] += 1;
            }
            if successors[node as usize] == 0 {
                ready.push((time(node), node));
            }
        }
        // Kahn's algorithm, from the end.
        let mut nodes = vec![0; count];
        let mut positions = vec![0; count];
        for position in (0..count).rev() {
            let (_, node) = ready.pop()?;
            nodes[position] = node;
            positions[node as usize] = position;
            for Edge { arc, .. } in &incoming[node as usize] {
                successors[arc.from as usize] -= 1;
                if successors[arc.from as usize] == 0 {
                    ready.push((time(arc.from), arc.from));
                }
            }
        }
        let outgoing =
            (0..count as Node).map(|node| graph.arcs(node).map(Arc::to).collect()).collect();
        Some(Self { nodes, positions, incoming, outgoing, reached_by: vec![None; count], steps: 0 })
    }

    pub(super) fn nodes(&self) -> &[Node] {
        &self.nodes
    }

    pub(super) fn position(&self, node: Node) -> usize {
        self.positions[node as usize]
    }

    /// Returns the smaller of the two shifts that make an edge lead forward. Without `may_delay`, nodes only move ahead.
    ///
    /// # Errors
    /// If the edge would close a cycle: the other edges of that cycle.
    pub(super) fn shift_for(
        &mut self,
        (from, to): (Node, Node),
        may_delay: bool,
    ) -> Result<Shift, Vec<Edge>> {
        let ancestors = self.ancestors(from, to)?;
        let mut descendants = BTreeSet::new();
        descendants.insert(to);
        let mut open = vec![to];
        while may_delay && descendants.len() < ancestors.len() {
            let Some(node) = open.pop() else {
                return Ok(Shift { nodes: descendants.into_iter().collect(), is_later: true });
            };
            for &next in &self.outgoing[node as usize] {
                self.steps += 1;
                if self.position(next) < self.position(from) && descendants.insert(next) {
                    open.push(next);
                }
            }
        }
        Ok(Shift { nodes: ancestors, is_later: false })
    }

    /// Returns `from` and its ancestors, as far as they come after `to`. The error is a path from `to` to `from`.
    fn ancestors(&mut self, from: Node, to: Node) -> Result<Vec<Node>, Vec<Edge>> {
        let first = self.position(to);
        if self.position(from) < first {
            return Ok(Vec::new());
        }
        let mut moved = vec![from];
        let mut queue = VecDeque::new();
        let mut postponed = BinaryHeap::new();
        let mut node = from;
        'search: while node != to {
            for &edge in &self.incoming[node as usize] {
                self.steps += 1;
                if self.positions[edge.arc.from as usize] < first {
                    continue;
                }
                // A cycle is most useful if it has only old labels, and few dependencies between reads and writes.
                match (edge.label, edge.arc.kind()) {
                    (Some(label), _) => postponed.push(Reverse((label, edge.arc))),
                    (None, Kind::Session | Kind::RealTime | Kind::Silent) => queue.push_front(edge),
                    (None, _) => queue.push_back(edge),
                }
            }
            loop {
                let added = || {
                    postponed.pop().map(|Reverse((label, arc))| Edge { arc, label: Some(label) })
                };
                let Some(edge) = queue.pop_front().or_else(added) else { break 'search };
                if self.reached_by[edge.arc.from as usize].is_none() {
                    node = edge.arc.from;
                    self.reached_by[node as usize] = Some(edge);
                    moved.push(node);
                    break;
                }
            }
        }
        let next = |edge: &Edge| self.reached_by[edge.arc.to() as usize];
        let cycle: Vec<Edge> = std::iter::successors(self.reached_by[to as usize], next).collect();
        for &node in &moved {
            self.reached_by[node as usize] = None;
        }
        if cycle.is_empty() { Ok(moved) } else { Err(cycle) }
    }

    /// Adds an edge, with the shift that [`shift_for`](Self::shift_for) has returned for it.
    pub(super) fn add(&mut self, (from, to): (Node, Node), label: u32, shift: Shift) {
        let arc = Arc::new(from, to, Kind::Inferred);
        self.incoming[to as usize].push(Edge { arc, label: Some(label) });
        self.outgoing[from as usize].push(to);
        let Shift { nodes: mut moved, is_later } = shift;
        if moved.is_empty() {
            return;
        }
        let region = self.position(to)..=self.position(from);
        moved.sort_unstable_by_key(|&node| self.position(node));
        let mut next_moved = moved.iter().peekable();
        let mut others = self.nodes[region.clone()].to_vec();
        others.retain(|node| next_moved.next_if_eq(&node).is_none());
        let parts = if is_later { [others, moved] } else { [moved, others] };
        for (position, node) in region.zip(parts.concat()) {
            self.nodes[position] = node;
            self.positions[node as usize] = position;
        }
    }

    /// Returns to an earlier order. All edges that were added since must have been removed.
    pub(super) fn restore(&mut self, nodes: &[Node]) {
        self.nodes.copy_from_slice(nodes);
        for (position, &node) in nodes.iter().enumerate() {
            self.positions[node as usize] = position;
        }
    }

    /// Removes the edge that was added last. The order stays as it is.
    pub(super) fn remove_last(&mut self, (from, to): (Node, Node)) {
        self.incoming[to as usize].pop();
        self.outgoing[from as usize].pop();
    }
}
