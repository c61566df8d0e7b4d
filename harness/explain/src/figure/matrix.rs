//! The matrix of a table: what the node of each row believes about each *subject*, which is the node of a column.
//!
//! ```text
//!     believes n1 n2   n3
//! n1           ok susp ok
//! n3           ok ok   ok
//! ```

use unicode_width::UnicodeWidthStr;

use orrery_sim::NodeId;
use orrery_sim::figure::{Cell, Tone};

use super::NodeFigure;
use super::grid::{Grid, Span, clipped};
use super::table::{MAX_BOX_WIDTH, Table, distinct};

/// A column of the matrix.
struct Subject {
    id: NodeId,
    width: usize,
}

impl Table<'_> {
    /// The heading and the subjects that fit into `width`, in the order of their ids. The others are counted below the heading.
    pub(super) fn matrix(&self, heading: &str, width: usize) -> Grid {
        let title = Span::heading(0, clipped(heading, width / 2));
        let mut x = title.end() + 1;
        let mut subjects = self.subjects();
        let all = subjects.len();
        // A space follows each column but the last.
        subjects.truncate(count_fitting(&subjects, (width + 1).saturating_sub(x)));
        subjects.sort_unstable_by_key(|subject| subject.id);

        let mut grid = Grid::default();
        grid.put(0, title);
        if subjects.len() < all {
            let more = format!("+{} more", all - subjects.len());
            grid.put(1, Span::new(0, Tone::Faint, clipped(&more, x - 1)));
        }
        for Subject { id, width } in subjects {
            grid.put(0, Span::new(x, Tone::Faint, self.name_of(id)));
            for (node, y) in self.rows.iter().zip(1..) {
                let Some(cell) = belief(node, id) else { continue };
                let tone = if node.is_down { Tone::Faint } else { cell.tone };
                let span = Span { tone, ..Span::of(x, cell, width) };
                grid.put(y, self.placed(span, node, heading, |node| belief(node, id).cloned()));
            }
            x += width + 1;
        }
        grid
    }

    /// All subjects, the troubled ones first. If only n17 of 20 members is suspected, its column is the first to get room.
    fn subjects(&self) -> Vec<Subject> {
        let beliefs_about = |id| self.rows.iter().filter_map(move |node| belief(node, id));
        let is_calm =
            |id| beliefs_about(id).all(|cell| !matches!(cell.tone, Tone::Warning | Tone::Bad));
        let mut ids = distinct(self.rows.iter().flat_map(|node| beliefs(node)).map(|(id, _)| *id));
        ids.sort_by_cached_key(|id| (is_calm(*id), *id));

        let mut subjects = vec![];
        for id in ids {
            let widest = beliefs_about(id).map(|cell| cell.text.width()).max().unwrap_or(0);
            let width = widest.min(MAX_BOX_WIDTH).max(self.name_of(id).len());
            subjects.push(Subject { id, width });
        }
        subjects
    }
}

/// How many of the first subjects fit into `width`, each with a space after it.
fn count_fitting(subjects: &[Subject], width: usize) -> usize {
    let mut used = 0;
    for (index, subject) in subjects.iter().enumerate() {
        used += subject.width + 1;
        if used > width {
            return index;
        }
    }
    subjects.len()
}

fn beliefs(node: &NodeFigure) -> &[(NodeId, Cell)] {
    node.sketch.beliefs.as_ref().map_or(&[], |(_, about)| about)
}

fn belief(node: &NodeFigure, about: NodeId) -> Option<&Cell> {
    beliefs(node).iter().find(|(id, _)| *id == about).map(|(_, cell)| cell)
}
