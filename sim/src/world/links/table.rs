//! A hash table of links, for networks with too many nodes for a square table.

use crate::support::id::NodeId;

/// Marks a free cell. No node has the number 0.
const FREE: (NodeId, NodeId) = (NodeId(0), NodeId(0));
/// The number of cells in a new table.
const CELLS_MIN: usize = 64;

/// Maps sender and receiver to the position of their link, with open addressing. Every message needs a lookup, so a
/// search tree would be noticeably slower. Nothing depends on the order of the cells.
#[derive(Clone, Debug)]
pub(super) struct Table {
    /// The length is a power of two, and at most half of the cells are in use.
    cells: Vec<((NodeId, NodeId), u32)>,
    used: usize,
}

impl Table {
    /// An empty table, which allocates nothing unless it `is_needed`.
    pub(super) fn new(is_needed: bool) -> Self {
        Self { cells: if is_needed { vec![(FREE, 0); CELLS_MIN] } else { vec![] }, used: 0 }
    }

    /// The position of the link, if it is in the table.
    #[inline]
    pub(super) fn get(&self, from: NodeId, to: NodeId) -> Option<u32> {
        let (key, index) = self.cells[self.cell(from, to)];
        (key != FREE).then_some(index)
    }

    /// Inserts a link that is not in the table yet.
    pub(super) fn insert(&mut self, from: NodeId, to: NodeId, index: u32) {
        if self.cells.len() <= 2 * self.used {
            let cells = vec![(FREE, 0); self.cells.len() * 2];
            for (key, index) in std::mem::replace(&mut self.cells, cells) {
                if key != FREE {
                    let cell = self.cell(key.0, key.1);
                    self.cells[cell] = (key, index);
                }
            }
        }
        let cell = self.cell(from, to);
        self.cells[cell] = ((from, to), index);
        self.used += 1;
    }

    /// All links with their positions, in no particular order.
    pub(super) fn iter(&self) -> impl Iterator<Item = ((NodeId, NodeId), u32)> {
        self.cells.iter().copied().filter(|(key, _)| *key != FREE)
    }

    /// The cell of a link, or the free cell where it belongs.
    #[inline]
    fn cell(&self, from: NodeId, to: NodeId) -> usize {
        let mask = self.cells.len() - 1;
        let key = u64::from(from.0) << 32 | u64::from(to.0);
        // Multiplying by the golden ratio spreads numbers that are close together (Knuth, volume 3, 6.4). The upper
        // half is mixed best.
        let mut cell = (key.wrapping_mul(0x9E37_79B9_7F4A_7C15) >> 32) as usize & mask;
        while self.cells[cell].0 != FREE && self.cells[cell].0 != (from, to) {
            cell = (cell + 1) & mask;
        }
        cell
    }

    /// The size of a copy in bytes.
    pub(super) const fn bytes(&self) -> usize {
        size_of_val(self.cells.as_slice())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_finds_what_was_put_in_and_nothing_else() {
        let mut table = Table::new(true);
        let ends = |n: u32| (NodeId(n % 97 + 1), NodeId(n / 97 + 1));
        for n in 0..5_000 {
            let (from, to) = ends(n);
            assert_eq!(table.get(from, to), None);
            table.insert(from, to, n);
        }
        for n in 0..5_000 {
            let (from, to) = ends(n);
            assert_eq!(table.get(from, to), Some(n));
        }
        assert_eq!(table.get(NodeId(98), NodeId(1)), None);
        assert!(5_000 * 2 <= table.cells.len() && table.cells.len() <= 32_768);
    }
}
