//! Vector clocks of many operations in little memory.
//!
//! The clock of an operation differs little from that of the previous operation, or of the write that it read. So a
//! clock is a row of fixed-size pieces, and operations share the pieces in which they do not differ.

/// The number of counts in a piece.
const PIECE: usize = 16;

type Piece = [u16; PIECE];

/// The largest number of operations in a line, since a count has 16 bits. A process with more
/// operations has several lines.
const LINE: u32 = u16::MAX as u32;

/// The number of pieces in a block. A single vector of pieces would take up to three times its size while it grows.
const BLOCK: usize = 4096;

/// The first line of each process, and the number of all lines at the end.
pub(super) struct Lines(Vec<u32>);

impl Lines {
    /// Returns the lines of processes with these numbers of operations.
    pub(super) fn new(processes: impl Iterator<Item = usize>) -> Self {
        let mut starts = vec![0];
        for operations in processes {
            starts.push(starts[starts.len() - 1] + (operations as u32).div_ceil(LINE));
        }
        Self(starts)
    }

    /// Returns the number of lines.
    pub(super) fn count(&self) -> usize {
        self.0[self.0.len() - 1] as usize
    }

    /// Returns the line of an operation, and its position there.
    pub(super) fn place(&self, process: u32, seat: u32) -> (u32, u32) {
        (self.0[process as usize] + seat / LINE, seat % LINE)
    }
}

/// The vector clocks of all operations. A clock says how many operations of each line come before
/// its operation, including this one.
#[derive(Default)]
pub(super) struct Clocks {
    /// The number of pieces in a clock.
    width: usize,
    /// By operation: the numbers of its pieces.
    rows: Vec<u32>,
    blocks: Vec<Vec<Piece>>,
    /// Pieces from this number on belong to a single operation each and can be changed.
    own: u32,
    /// The entries of `rows` to restore after an attempt, the last change first. `None` outside of an attempt.
    before: Option<Vec<(usize, u32)>>,
}

/// The vector clock of an operation.
#[derive(Clone, Copy)]
pub(super) struct Clock<'c> {
    row: &'c [u32],
    blocks: &'c [Vec<Piece>],
}

impl Clock<'_> {
    /// Returns how many operations of the line it includes.
    pub(super) fn count(self, line: u32) -> u32 {
        let piece = get(self.blocks, self.row[line as usize / PIECE]);
        u32::from(piece[line as usize % PIECE])
    }
}

impl Clocks {
    /// Returns clocks for this number of operations. All counts are 0.
    pub(super) fn new(lines: &Lines, operations: usize) -> Self {
        let width = lines.count().div_ceil(PIECE);
        let (rows, blocks) = (vec![0; operations * width], vec![vec![[0; PIECE]]]);
        Self { width, rows, blocks, ..Self::default() }
    }

    pub(super) fn of(&self, node: u32) -> Clock<'_> {
        let width = self.width;
        Clock { row: &self.rows[node as usize * width..][..width], blocks: &self.blocks }
    }

    /// Sets the final clock of an operation. The operation comes after those in `after` and has this place.
    pub(super) fn set(
        &mut self,
        node: u32,
        after: impl Iterator<Item = u32>,
        (line, place): (u32, u32),
    ) {
        self.own = self.count();
        for other in after {
            self.join(other, node);
        }
        let at = node as usize * self.width + line as usize / PIECE;
        let mut piece = *get(&self.blocks, self.rows[at]);
        piece[line as usize % PIECE] = place as u16 + 1;
        self.put(at, piece);
    }

    /// Records that `to` comes after `from`. Returns whether this was new.
    pub(super) fn join(&mut self, from: u32, to: u32) -> bool {
        let width = self.width;
        let (from, to) = (from as usize * width, to as usize * width);
        let mut is_news = false;
        for at in 0..width {
            let (one, other) = (self.rows[from + at], self.rows[to + at]);
            if one == other {
                continue;
            }
            let (earlier, later) = (get(&self.blocks, one), get(&self.blocks, other));
            let joined: Piece = std::array::from_fn(|of| earlier[of].max(later[of]));
            if joined == *later {
                continue;
            }
            is_news = true;
            if joined == *earlier && one < self.own && other < self.own {
                self.turn(to + at, one);
            } else {
                self.put(to + at, joined);
            }
        }
        is_news
    }

    /// Starts an attempt. [`Self::forget`] undoes all joins from now on.
    pub(super) fn attempt(&mut self) {
        (self.own, self.before) = (self.count(), Some(Vec::new()));
    }

    /// Restores the clocks that were there before the attempt.
    pub(super) fn forget(&mut self) {
        for (at, piece) in self.before.take().into_iter().flatten().rev() {
            self.rows[at] = piece;
        }
        let length = self.own as usize;
        self.blocks.truncate(length.div_ceil(BLOCK));
        if let Some(last) = self.blocks.last_mut() {
            last.truncate((length - 1) % BLOCK + 1);
        }
    }

    /// Returns the number of pieces.
    fn count(&self) -> u32 {
        let last = self.blocks.last().map_or(0, Vec::len);
        (self.blocks.len().saturating_sub(1) * BLOCK + last) as u32
    }

    fn put(&mut self, at: usize, piece: Piece) {
        let old = self.rows[at];
        if old >= self.own {
            self.blocks[old as usize / BLOCK][old as usize % BLOCK] = piece;
            return;
        }
        let number = self.count();
        match self.blocks.last_mut() {
            Some(last) if last.len() < BLOCK => last.push(piece),
            _ => {
                let mut block = Vec::with_capacity(BLOCK);
                block.push(piece);
                self.blocks.push(block);
            }
        }
        self.turn(at, number);
    }

    fn turn(&mut self, at: usize, piece: u32) {
        let old = std::mem::replace(&mut self.rows[at], piece);
        if let Some(before) = &mut self.before {
            before.push((at, old));
        }
    }
}

fn get(blocks: &[Vec<Piece>], piece: u32) -> &Piece {
    &blocks[piece as usize / BLOCK][piece as usize % BLOCK]
}

#[cfg(test)]
mod tests {
    use super::*;

    fn counts(clocks: &Clocks, lines: &Lines, node: u32) -> Vec<u32> {
        (0..lines.count() as u32).map(|line| clocks.of(node).count(line)).collect()
    }

    #[test]
    fn what_was_tried_is_forgotten() {
        let lines = Lines::new([2, 1].into_iter());
        let mut clocks = Clocks::new(&lines, 3);
        clocks.set(0, [].into_iter(), lines.place(0, 0));
        clocks.set(1, [0].into_iter(), lines.place(0, 1));
        clocks.set(2, [0].into_iter(), lines.place(1, 0));
        assert_eq!([0, 1, 2].map(|node| counts(&clocks, &lines, node)), [[1, 0], [2, 0], [1, 1]]);
        for _ in 0..2 {
            clocks.attempt();
            assert!(clocks.join(2, 1));
            assert!(!clocks.join(2, 1));
            assert_eq!(counts(&clocks, &lines, 1), [2, 1]);
            clocks.forget();
            assert_eq!(counts(&clocks, &lines, 1), [2, 0]);
        }
        assert_eq!(clocks.count(), 4);
    }

    #[test]
    fn a_long_process_has_several_lines() {
        let lines = Lines::new([LINE as usize, LINE as usize + 1, 1].into_iter());
        assert_eq!(lines.count(), 4);
        let places = [(0, LINE - 1), (1, LINE - 1), (1, LINE), (2, 0)];
        let places = places.map(|(process, seat)| lines.place(process, seat));
        assert_eq!(places, [(0, LINE - 1), (1, LINE - 1), (2, 0), (3, 0)]);
        let mut clocks = Clocks::new(&lines, 1);
        clocks.set(0, [].into_iter(), places[1]);
        assert_eq!(counts(&clocks, &lines, 0), [0, LINE, 0, 0]);
    }

    /// There are 300 processes. Each of them reads what the one before it wrote.
    #[test]
    fn clocks_share_what_they_have_in_common() {
        let (processes, rounds) = (300u32, 20);
        let lines = Lines::new(std::iter::repeat_n(rounds as usize, processes as usize));
        let mut clocks = Clocks::new(&lines, (processes * rounds) as usize);
        for node in 0..processes * rounds {
            let before = [processes, 1].into_iter().filter_map(|back| node.checked_sub(back));
            clocks.set(node, before, lines.place(node % processes, node / processes));
        }
        assert_eq!(clocks.count(), 1 + processes * rounds);
    }
}
