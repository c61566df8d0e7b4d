//! Draws the lanes of a trace: a vertical line for each node, with the arrows of a row between them.
//!
//! ```text
//! n1 n2 n3
//! ├─▶●─▶●     n1 sends to n2 and n3
//! ├◀▶●  │     n1 sends to n2, and n2 replies
//! │  ●  │     a timer or a sync of n2
//! ◇  │  │     a client's request to n1
//! │  │  ×     a fault of n3
//! ```

use std::cmp::Ordering;

use orrery_run::text::padded;
use orrery_sim::NodeId;
use orrery_sim::groups::Groups;

use crate::trace::entry::{Entry, Origin};

/// The columns from one lane to the next, if the names are short or stacked. That is room for two arrowheads.
pub(super) const MIN_PITCH: usize = 3;

#[derive(Clone, Copy)]
pub(super) struct Lanes<'a> {
    /// The nodes that have a lane, in ascending order.
    pub nodes: &'a [NodeId],
    /// The columns from one lane to the next.
    pub pitch: usize,
}

impl<'a> Lanes<'a> {
    pub(super) const NONE: Self = Self { nodes: &[], pitch: MIN_PITCH };

    /// Lanes above which the names of the nodes fit into one row.
    pub(super) fn as_wide_as_names(nodes: &'a [NodeId], groups: &Groups) -> Self {
        let longest_name = nodes.iter().map(|node| groups.name_of(*node).len()).max().unwrap_or(0);
        Self { nodes, pitch: MIN_PITCH.max(longest_name + 1) }
    }

    pub(super) const fn width(self) -> usize {
        self.nodes.len() * self.pitch
    }

    /// The lanes of a line in which nothing happens.
    pub(super) fn idle(self) -> String {
        padded("│", self.pitch).repeat(self.nodes.len())
    }

    /// The lanes of the first line of a row.
    pub(super) fn arrows(self, entry: &Entry) -> String {
        let mut signs: Vec<char> = self.idle().chars().collect();
        let senders = self.columns(entry.peers());
        let receivers = self.columns(&entry.nodes);
        let left = senders.iter().chain(&receivers).min().copied().unwrap_or(0);
        let right = senders.iter().chain(&receivers).max().copied().unwrap_or(0);
        if !senders.is_empty() {
            signs[left..right].fill('─');
        }
        for sender in &senders {
            for receiver in &receivers {
                draw_arrowhead(&mut signs, *sender, *receiver);
            }
            for replier in self.columns(&entry.repliers) {
                draw_arrowhead(&mut signs, replier, *sender);
            }
        }
        for sender in senders {
            signs[sender] = match sender {
                _ if sender == left => '├',
                _ if sender == right => '┤',
                _ => '┼',
            };
        }
        for receiver in receivers {
            signs[receiver] = match entry.origin {
                Origin::Peers(_) | Origin::Local => '●',
                Origin::Client(_) => '◇',
                Origin::Fault => '×',
            };
        }
        String::from_iter(signs)
    }

    /// The columns of the lanes of these nodes.
    fn columns(self, nodes: &[NodeId]) -> Vec<usize> {
        let indices = nodes.iter().filter_map(|node| self.nodes.binary_search(node).ok());
        indices.map(|index| index * self.pitch).collect()
    }
}

/// Draws the head of an arrow beside the column `to`. A message of a node to itself has none.
fn draw_arrowhead(signs: &mut [char], from: usize, to: usize) {
    match from.cmp(&to) {
        Ordering::Less => signs[to - 1] = '▶',
        Ordering::Greater => signs[to + 1] = '◀',
        Ordering::Equal => {}
    }
}
