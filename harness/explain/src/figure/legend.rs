//! The line below a table. It says what has no room, and then explains the boxes as far as the width allows.
//!
//! ```text
//! 8 of 30 nodes    no room for commit    ( ) accepted    [ ] committed and applied    box: term, command
//! ```

use orrery_sim::figure::{Slot, Stage, Tone};

use super::grid::{Grid, Span, clipped};
use super::strips::{border, boxed};
use super::table::{Table, distinct};

/// The space before each item.
const SPACE: usize = 4;
/// The width of an empty box, with the space after it.
const SAMPLE_WIDTH: usize = 4;
/// The longest explanation that a protocol can give.
const MAX_WORDS_WIDTH: usize = 40;

impl Table<'_> {
    /// The legend of a table that stands for `group_size` nodes, and has no room for the columns with the headings `left_out`.
    pub(super) fn legend(&self, group_size: usize, left_out: &[&str]) -> Grid {
        let width = self.layout.width;
        let explanation = |x, words| Span::new(x, Tone::Faint, clipped(words, MAX_WORDS_WIDTH));
        let mut grid = Grid::default();
        if self.rows.len() < group_size {
            let text = format!("{} of {group_size} nodes", self.rows.len());
            grid.put(0, Span::new(0, Tone::Faint, text));
        }
        let x = grid.width() + SPACE;
        if !left_out.is_empty() && x < width {
            let text = format!("no room for {}", left_out.join(", "));
            grid.put(0, Span::new(x, Tone::Faint, clipped(&text, width - x)));
        }
        for (stage, words) in self.explained_stages() {
            let x = grid.width() + SPACE;
            let words = explanation(x + SAMPLE_WIDTH, words);
            if words.end() <= width {
                grid.put(0, boxed(x, &Slot::new(' ', Tone::Faint, stage), 1));
                grid.put(0, words);
            }
        }
        if let Some(words) = self.box_legend() {
            let words = explanation(grid.width() + SPACE, words);
            if words.end() <= width {
                grid.put(0, words);
            }
        }
        grid
    }

    /// What a box contains, if the boxes have details.
    pub(super) fn box_legend(&self) -> Option<&'static str> {
        self.rows.iter().find_map(|node| node.sketch.box_legend)
    }

    /// The nodes' own words for their stages, or else the words of a log for the stages in use.
    ///
    /// Boxes that are all only accepted need no words, because they may be those of a queue.
    fn explained_stages(&self) -> Vec<(Stage, &'static str)> {
        let declared = distinct(self.rows.iter().flat_map(|node| &node.sketch.legend).copied());
        let strips = self.rows.iter().flat_map(|node| &node.sketch.strips);
        let in_use = strips.flat_map(|strip| strip.slots.iter().flatten()).map(|slot| slot.stage);
        let mut stages = distinct([Stage::Accepted].into_iter().chain(in_use));
        if !declared.is_empty() || stages == [Stage::Accepted] {
            return declared;
        }
        stages.sort_unstable();
        stages.into_iter().map(|stage| (stage, border(stage).meaning)).collect()
    }
}
