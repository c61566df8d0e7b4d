//! Slanted lines in braille dots or in ASCII, and words that do not cover each other.

use std::collections::{BTreeMap, BTreeSet};

use ratatui::style::Style;

use crate::ui::render::text::{Line, Pen};
use crate::ui::render::theme::{Theme, Tone};

/// The dots of a cell, across and down.
pub(super) const ACROSS: i64 = 2;
pub(super) const DOWN: i64 = 4;
/// The bit of each dot in a braille character, by its line and its column.
const BITS: [[u8; 2]; 4] = [[0x01, 0x08], [0x02, 0x10], [0x04, 0x20], [0x40, 0x80]];

/// A place in dots.
pub(super) type Point = (i64, i64);
/// A place in cells.
type Place = (usize, usize);

#[derive(Default)]
pub(super) struct Canvas {
    /// The dots of each cell, its character in ASCII, and its tone.
    cells: BTreeMap<Place, (u8, char, Tone)>,
    words: Vec<(Place, Line)>,
    /// The cells that have words.
    taken: BTreeSet<Place>,
}

/// The cell of a point.
pub(super) fn cell((x, y): Point) -> Place {
    let whole = |dots: i64, size| usize::try_from(dots / size).unwrap_or(0);
    (whole(x, ACROSS), whole(y, DOWN))
}

impl Canvas {
    pub(super) fn line(&mut self, from: Point, to: Point, tone: Tone) {
        let across = to.0 - from.0;
        let down = to.1 - from.1;
        let letter = match down {
            _ if across * 3 < down.abs() => '|',
            _ if down.abs() * 2 < across => '.',
            1.. => '\\',
            _ => '/',
        };
        let steps = across.abs().max(down.abs()).max(1);
        for step in 0..=steps {
            let point = (from.0 + across * step / steps, from.1 + down * step / steps);
            let [column, line] =
                [point.0 % ACROSS, point.1 % DOWN].map(|it| it.unsigned_abs() as usize);
            let dots = self.cells.get(&cell(point)).map_or(0, |(dots, ..)| *dots);
            self.cells.insert(cell(point), (dots | BITS[line][column], letter, tone));
        }
    }

    /// Writes over whatever is there.
    pub(super) fn sign(&mut self, (x, y): Place, text: Line) {
        self.taken.extend((x..x + text.width()).map(|x| (x, y)));
        self.words.push(((x, y), text));
    }

    /// Writes unless other words are in the way. Returns whether it has.
    pub(super) fn label(&mut self, (x, y): Place, text: Line) -> bool {
        let is_free =
            self.taken.iter().all(|it| it.1 != y || !(x..x + text.width()).contains(&it.0));
        if is_free {
            self.sign((x, y), text);
        }
        is_free
    }

    pub(super) fn draw(&self, theme: &Theme, pen: &mut Pen<'_>) {
        for ((x, y), (dots, letter, tone)) in &self.cells {
            let braille = char::from_u32(0x2800 + u32::from(*dots)).unwrap_or(*letter);
            let sign = if theme.is_ascii() { *letter } else { braille };
            pen.replace(*x, *y, theme.style(*tone), &sign.to_string());
        }
        for ((x, y), text) in &self.words {
            pen.replace(*x, *y, Style::new(), &" ".repeat(text.width()));
            pen.line(*x, *y, text);
        }
    }
}
