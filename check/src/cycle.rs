//! Finds a short cycle in a directed graph.

use std::collections::VecDeque;

/// The number of start nodes that the cycle search tries. It returns the shortest cycle through any
/// of them. In small graphs this is the shortest cycle of all.
const STARTS: usize = 64;

/// The edges leaving each node, in one array.
pub(crate) struct Graph {
    /// The index in `order` of the first edge of each node.
    starts: Vec<u32>,
    /// The indexes of the edges, sorted by the node that they leave.
    order: Vec<u32>,
    ends: Vec<(u32, u32)>,
}

impl Graph {
    /// Builds a graph of `nodes` nodes. Each edge is a pair of source and target.
    pub(crate) fn new(nodes: usize, ends: Vec<(u32, u32)>) -> Self {
        let mut starts = vec![0; nodes + 1];
        for &(from, _) in &ends {
            starts[from as usize + 1] += 1;
        }
        for node in 0..nodes {
            starts[node + 1] += starts[node];
        }
        let mut free = starts.clone();
        let mut order = vec![0; ends.len()];
        for (edge, &(from, _)) in (0u32..).zip(&ends) {
            order[free[from as usize] as usize] = edge;
            free[from as usize] += 1;
        }
        Self { starts, order, ends }
    }

    fn nodes(&self) -> usize {
        self.starts.len() - 1
    }

    /// Returns the edges that leave a node: their indexes and targets.
    pub(crate) fn from(&self, node: u32) -> impl Iterator<Item = (usize, u32)> + '_ {
        let range = self.starts[node as usize] as usize..self.starts[node as usize + 1] as usize;
        self.order[range].iter().map(|&edge| (edge as usize, self.ends[edge as usize].1))
    }

    /// Returns the nodes in topological order. If there are cycles, only the nodes that no cycle
    /// leads to are included.
    pub(crate) fn sorted(&self) -> Vec<u32> {
        let mut waits_for = vec![0u32; self.nodes()];
        for &(_, to) in &self.ends {
            waits_for[to as usize] += 1;
        }
        let mut sorted: Vec<u32> =
            (0..self.nodes() as u32).filter(|&node| waits_for[node as usize] == 0).collect();
        let mut next = 0;
        while next < sorted.len() {
            let node = sorted[next];
            next += 1;
            for (_, to) in self.from(node) {
                waits_for[to as usize] -= 1;
                if waits_for[to as usize] == 0 {
                    sorted.push(to);
                }
            }
        }
        sorted
    }

    /// Returns the edges of a short cycle, in order, or `None` if there is no cycle.
    pub(crate) fn cycle(&self) -> Option<Vec<usize>> {
        let sorted = self.sorted();
        if sorted.len() == self.nodes() {
            return None;
        }
        let cyclic = self.cyclic(&sorted);
        let is_open = |edge: usize| cyclic[self.ends[edge].1 as usize];
        let others = (0..self.nodes() as u32).filter(|&node| cyclic[node as usize]);
        let starts = others.take(STARTS).chain([self.on_a_cycle(&cyclic)]);
        let cycles = starts.filter_map(|start| self.path(start, start, is_open, |_| false));
        cycles.min_by_key(Vec::len)
    }

    /// Returns a node that is on a cycle. Every remaining node has an edge to another remaining
    /// one, so a walk along such edges must reach a node twice.
    fn on_a_cycle(&self, remains: &[bool]) -> u32 {
        let mut node =
            remains.iter().position(|&remains| remains).expect("there is a cycle") as u32;
        let mut passed = vec![false; self.nodes()];
        while !std::mem::replace(&mut passed[node as usize], true) {
            let mut next = self.from(node).map(|(_, end)| end);
            node = next.find(|&end| remains[end as usize]).expect("it leads to one that remains");
        }
        node
    }

    /// Returns which nodes remain after removing those that no cycle leads to (`sorted`) and those
    /// that lead to no cycle.
    pub(crate) fn cyclic(&self, sorted: &[u32]) -> Vec<bool> {
        let mut remains = vec![true; self.nodes()];
        for &node in sorted {
            remains[node as usize] = false;
        }
        let back =
            Self::new(self.nodes(), self.ends.iter().map(|&(from, to)| (to, from)).collect());
        for node in back.sorted() {
            remains[node as usize] = false;
        }
        remains
    }

    /// Returns the edges of a path of at least one edge, which uses only edges for which
    /// `is_open` holds. It has the fewest edges for which `is_free` does not hold.
    pub(crate) fn path(
        &self,
        from: u32,
        to: u32,
        is_open: impl Fn(usize) -> bool,
        is_free: impl Fn(usize) -> bool,
    ) -> Option<Vec<usize>> {
        let mut came_by: Vec<Option<u32>> = vec![None; self.nodes()];
        let mut costs = vec![u32::MAX; self.nodes()];
        if from != to {
            costs[from as usize] = 0;
        }
        let mut queue = VecDeque::from([(from, 0)]);
        while let Some((node, cost)) = queue.pop_front() {
            if node == to && came_by[to as usize].is_some() {
                return Some(self.walk_back(&came_by, from, to));
            }
            for (edge, end) in self.from(node) {
                let reached = cost + u32::from(!is_free(edge));
                if reached >= costs[end as usize] || !is_open(edge) {
                    continue;
                }
                costs[end as usize] = reached;
                came_by[end as usize] = Some(edge as u32);
                if reached == cost {
                    queue.push_front((end, reached));
                } else {
                    queue.push_back((end, reached));
                }
            }
        }
        None
    }

    fn walk_back(&self, came_by: &[Option<u32>], from: u32, to: u32) -> Vec<usize> {
        let (mut path, mut node) = (Vec::new(), to);
        loop {
            let edge =
                came_by[node as usize].expect("the walk goes back along the search") as usize;
            path.push(edge);
            node = self.ends[edge].0;
            if node == from {
                path.reverse();
                return path;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_shortest_cycle_is_found() {
        // A cycle of three nodes leads into a cycle of two. There is a tail on both sides.
        let ends = vec![(0, 1), (1, 2), (2, 3), (3, 1), (3, 4), (4, 5), (5, 4), (5, 6)];
        let graph = Graph::new(7, ends);
        assert_eq!(graph.cycle(), Some(vec![5, 6]));
        assert_eq!(graph.path(0, 6, |_| true, |_| false), Some(vec![0, 1, 2, 4, 5, 7]));
        // A longer path of free edges is better.
        let ends = vec![(0, 3), (0, 1), (1, 2), (2, 3)];
        assert_eq!(Graph::new(4, ends).path(0, 3, |_| true, |edge| edge > 0), Some(vec![1, 2, 3]));
        assert_eq!(Graph::new(3, vec![(2, 0), (2, 1), (1, 0)]).cycle(), None);
        assert_eq!(Graph::new(1, vec![(0, 0)]).cycle(), Some(vec![0]));
    }
}
