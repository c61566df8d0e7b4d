//! Nodes on a circle. Terminals, exports and the browser all take its positions and edges from here.
//!
//! On a *ring*, the protocol gives each node its positions, as Chord does by the hash of a node. In a *graph*, the protocol gives only
//! edges, and the nodes are evenly spaced. A *position* counts clockwise from the top, and a whole [`TURN`] is the top again.

use orrery_sim::NodeId;
use orrery_sim::figure::{Cell, TURN, Tone};

use super::{Figure, crowd};

/// The radius in which [`point`] measures.
pub const RADIUS: i64 = 1_000;
/// The most nodes that a circle shows.
const MAX_NODES: usize = 128;

/// A ring or a graph.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Circle<'a> {
    /// Whether the protocol gave the positions.
    pub is_ring: bool,
    /// Each position with its node and the tone of that node.
    pub places: Vec<(u32, NodeId, Tone)>,
    /// The edges of nodes that are up: the positions of their start and their end, and their label.
    pub edges: Vec<(u32, u32, &'a Cell)>,
}

/// The point at a position, relative to the centre. `y` grows downwards.
pub fn point(position: u32) -> (i64, i64) {
    // Bhaskara's approximation of the sine is exact to 0.2 %, and needs only integers.
    let sine = |position: u32| {
        let half = i64::from(TURN / 2);
        let angle = i64::from(position % TURN);
        let product = angle % half * (half - angle % half);
        let sine = RADIUS * 16 * product / (5 * half * half - 4 * product);
        if angle < half { sine } else { -sine }
    };
    (sine(position), -sine(position % TURN + TURN / 4))
}

impl<'a> Circle<'a> {
    /// `None` if the figure has neither positions nor edges, or too many nodes.
    pub fn of(figure: &'a Figure) -> Option<Self> {
        let nodes = &figure.nodes;
        if nodes.len() > MAX_NODES {
            return None;
        }
        let is_ring = nodes.iter().any(|node| !node.sketch.positions.is_empty())
            || figure.marks().next().is_some();
        let mut circle = Self { is_ring, places: vec![], edges: vec![] };
        for (node, index) in nodes.iter().zip(0..) {
            let evenly_spaced = [index * TURN / nodes.len() as u32];
            let positions: &[u32] = if is_ring { &node.sketch.positions } else { &evenly_spaced };
            for position in positions {
                circle.places.push((*position, node.id, crowd::state(node).tone));
            }
        }
        for node in nodes.iter().filter(|node| !node.is_down) {
            for (to, label) in &node.sketch.edges {
                circle.add_edge(node.id, *to, label);
            }
        }
        if let Some((mut from, path)) = figure.path() {
            for (to, label) in &path.hops {
                circle.add_edge(from, *to, label);
                from = *to;
            }
        }
        if !is_ring {
            // A graph shows only the nodes that have an edge.
            let edges = &circle.edges;
            let has_edge = |at: u32| edges.iter().any(|(from, to, _)| at == *from || at == *to);
            circle.places.retain(|(position, ..)| has_edge(*position));
            if edges.is_empty() {
                return None;
            }
        }
        Some(circle)
    }

    /// Adds an edge between the first positions of two different nodes, if both have one.
    fn add_edge(&mut self, from: NodeId, to: NodeId, label: &'a Cell) {
        if from != to
            && let Some(start) = self.position_of(from)
            && let Some(end) = self.position_of(to)
        {
            self.edges.push((start, end, label));
        }
    }

    fn position_of(&self, node: NodeId) -> Option<u32> {
        let (position, ..) = self.places.iter().find(|(_, placed, _)| *placed == node)?;
        Some(*position)
    }
}
