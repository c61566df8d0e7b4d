//! A surface for slanted lines, and for words that do not cover each other.
//!
//! A *cell* is one character of the terminal. A braille character divides it into *dots*, two across and four down, so
//! lines are placed in dots. Without Unicode, a line has one of `| . \ /` in each of its cells. Words cover lines.

use std::collections::{BTreeMap, BTreeSet};

use ratatui::style::Style;

use crate::render::text::{Line, Pen};
use crate::render::theme::{Theme, Tone};

pub(super) const DOTS_ACROSS: i64 = 2;
const DOTS_DOWN: i64 = 4;
/// The braille character without dots. Each dot adds one bit to it.
const BLANK_BRAILLE: u32 = 0x2800;
/// The bit of each dot of a braille character, by its row and its column.
const BRAILLE_BITS: [[u8; 2]; 4] = [[0x01, 0x08], [0x02, 0x10], [0x04, 0x20], [0x40, 0x80]];

/// A position in dots.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Dot {
    pub x: i64,
    pub y: i64,
}

/// A position in cells.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Cell {
    pub column: usize,
    pub line: usize,
}

impl Dot {
    pub(super) fn cell(self) -> Cell {
        Cell { column: column_of(self.x), line: usize::try_from(self.y / DOTS_DOWN).unwrap_or(0) }
    }
}

/// The column that has the dot `x`.
pub(super) fn column_of(x: i64) -> usize {
    usize::try_from(x / DOTS_ACROSS).unwrap_or(0)
}

/// The first dot of a column.
pub(super) fn x_of_column(column: usize) -> i64 {
    i64::try_from(column).unwrap_or(0) * DOTS_ACROSS
}

/// The dot of a line that is level with the character `─`.
pub(super) fn y_of_line(line: usize) -> i64 {
    i64::try_from(line).unwrap_or(0) * DOTS_DOWN + 1
}

/// What the slanted lines have left in one cell. The letter and the tone are those of the last line.
struct Ink {
    braille_bits: u8,
    ascii: char,
    tone: Tone,
}

#[derive(Default)]
pub(super) struct Canvas {
    ink: BTreeMap<Cell, Ink>,
    /// Each text with its first cell.
    texts: Vec<(Cell, Line)>,
    /// The cells that have text.
    taken: BTreeSet<Cell>,
}

impl Canvas {
    /// Draws a straight line. Returns its cells.
    pub(super) fn line(&mut self, from: Dot, to: Dot, tone: Tone) -> Vec<Cell> {
        let across = to.x - from.x;
        let down = to.y - from.y;
        let ascii = ascii_for_slope(across, down);
        let steps = across.abs().max(down.abs()).max(1);
        let mut cells = vec![];
        for step in 0..=steps {
            let dot = Dot { x: from.x + across * step / steps, y: from.y + down * step / steps };
            let row = (dot.y % DOTS_DOWN).unsigned_abs() as usize;
            let column = (dot.x % DOTS_ACROSS).unsigned_abs() as usize;
            let earlier_bits = self.ink.get(&dot.cell()).map_or(0, |ink| ink.braille_bits);
            let braille_bits = earlier_bits | BRAILLE_BITS[row][column];
            self.ink.insert(dot.cell(), Ink { braille_bits, ascii, tone });
            cells.push(dot.cell());
        }
        cells.dedup();
        cells
    }

    pub(super) fn has_text(&self, cell: Cell) -> bool {
        self.taken.contains(&cell)
    }

    /// Writes over whatever is there.
    pub(super) fn write(&mut self, start: Cell, text: Line) {
        self.taken.extend(cells_of(start, &text));
        self.texts.push((start, text));
    }

    /// Writes unless other text is in the way. Returns the cells that it has written.
    pub(super) fn write_if_free(&mut self, start: Cell, text: &Line) -> Option<Vec<Cell>> {
        let cells = cells_of(start, text);
        if cells.iter().any(|cell| self.has_text(*cell)) {
            return None;
        }
        self.write(start, text.clone());
        Some(cells)
    }

    pub(super) fn draw(&self, theme: &Theme, pen: &mut Pen<'_>) {
        for (cell, ink) in &self.ink {
            let braille = char::from_u32(BLANK_BRAILLE + u32::from(ink.braille_bits));
            let letter = if theme.is_ascii() { ink.ascii } else { braille.unwrap_or(ink.ascii) };
            pen.replace(cell.column, cell.line, theme.style(ink.tone), &letter.to_string());
        }
        for (start, text) in &self.texts {
            // The blanks remove the colour of the lines below the text.
            pen.replace(start.column, start.line, Style::new(), &" ".repeat(text.width()));
            pen.line(start.column, start.line, text);
        }
    }
}

fn cells_of(start: Cell, text: &Line) -> Vec<Cell> {
    (start.column..start.column + text.width()).map(|column| Cell { column, ..start }).collect()
}

/// The letter that looks most like a line that goes so many dots to the right and down.
const fn ascii_for_slope(across: i64, down: i64) -> char {
    let is_steep = across * 3 < down.abs();
    let is_flat = down.abs() * 2 < across;
    if is_steep {
        '|'
    } else if is_flat {
        '.'
    } else if down > 0 {
        '\\'
    } else {
        '/'
    }
}
