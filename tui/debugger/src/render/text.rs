//! Lines of text whose pieces have a tone, and a pen that never writes outside of its area.

use std::borrow::Cow;

use orrery_check::text::{clip, fitting};
use orrery_run::text::shown;
use orrery_sim::NodeId;
use orrery_sim::groups::Groups;
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};
use ratatui::style::Style;
use unicode_width::UnicodeWidthStr;

use super::theme::{Theme, Tone};

/// One line: pieces of text, each with its tone.
///
/// Ids reach the screen in the texts of all layers, and a line must know its width before it is laid out. So a line that
/// `Theme::line` has begun replaces each id by the name of its node as the text enters: `n3` becomes `worker1`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Line {
    pieces: Vec<(Tone, String)>,
    /// The groups that name the nodes in further pieces.
    groups: Groups,
}

impl Line {
    /// A line of one piece, in which ids stay as they are. This is for fixed words, and for what the user has typed.
    pub fn of(tone: Tone, text: impl Into<String>) -> Self {
        Self::default().then(tone, text)
    }

    /// An empty line that calls the nodes of `groups` by their names.
    pub(super) const fn with_names_of(groups: Groups) -> Self {
        Self { pieces: Vec::new(), groups }
    }

    /// One more piece.
    #[must_use]
    pub fn then(mut self, tone: Tone, text: impl Into<String>) -> Self {
        self.add(tone, text);
        self
    }

    /// Adds a piece.
    pub fn add(&mut self, tone: Tone, text: impl Into<String>) {
        let text = text.into();
        self.add_verbatim(tone, &self.groups.with_names(&text));
    }

    /// Adds a piece in which no id becomes a name.
    fn add_verbatim(&mut self, tone: Tone, text: &str) {
        if !text.is_empty() {
            self.pieces.push((tone, in_cells(text).into_owned()));
        }
    }

    /// Fills the line with blanks up to `width` cells.
    #[must_use]
    pub(crate) fn pad_to(self, width: usize) -> Self {
        let missing = width.saturating_sub(self.width());
        self.then(Tone::Plain, " ".repeat(missing))
    }

    /// Appends the pieces of another line.
    #[must_use]
    pub fn and(mut self, other: Self) -> Self {
        self.pieces.extend(other.pieces);
        self
    }

    /// At most `width` cells of the line. If something is left out, it ends with `ellipsis`.
    #[must_use]
    pub(crate) fn clipped(self, width: usize, ellipsis: &str) -> Self {
        if self.width() <= width {
            return self;
        }
        let mut line = Self::with_names_of(self.groups);
        let mut room = width;
        for (tone, text) in self.pieces {
            if text.width() < room {
                room -= text.width();
                line.add_verbatim(tone, &text);
                continue;
            }
            let width = room.saturating_sub(ellipsis.width());
            let part = if width == 0 { "" } else { split_at_width(&text, width).0 };
            if room > 0 {
                line.add_verbatim(tone, &format!("{part}{ellipsis}"));
            }
            break;
        }
        line
    }

    /// The text without its tones.
    pub fn text(&self) -> String {
        self.pieces.iter().map(|(_, piece)| piece.as_str()).collect()
    }

    /// How many cells it takes.
    pub fn width(&self) -> usize {
        self.pieces.iter().map(|(_, text)| text.width()).sum()
    }

    /// Its pieces.
    pub fn pieces(&self) -> &[(Tone, String)] {
        &self.pieces
    }

    /// Wraps the line at words to `width` cells. All lines but the first start with `indent` blanks.
    pub fn wrap(self, width: usize, indent: usize) -> Vec<Self> {
        if self.width() <= width || width == 0 {
            return vec![self];
        }
        let indent = if indent + 8 < width { indent } else { 0 };
        let mut lines = Vec::new();
        let empty = Self::with_names_of(self.groups);
        let mut line = empty.clone();
        let mut used = 0;
        for (tone, text) in self.pieces {
            for word in text.split_inclusive(' ') {
                let mut rest = word;
                while !rest.is_empty() {
                    let room = width.saturating_sub(used);
                    let fits = rest.trim_end().width() <= room;
                    let start = if lines.is_empty() { 0 } else { indent };
                    if !fits && start < used {
                        lines.push(std::mem::replace(&mut line, empty.clone()));
                        line.add(Tone::Plain, " ".repeat(indent));
                        used = indent;
                        continue;
                    }
                    // A blank at the end of a line is dropped.
                    let (part, after) = match fits {
                        true if room < rest.width() => (rest.trim_end(), ""),
                        true => (rest, ""),
                        false => split_at_width(rest, room),
                    };
                    line.add_verbatim(tone, part);
                    used += part.width();
                    rest = after;
                }
            }
        }
        lines.push(line);
        lines
    }
}

/// The text with a visible character in every cell, because a buffer drops control characters.
fn in_cells(text: &str) -> Cow<'_, str> {
    let text = shown(text);
    if text.contains(['\n', '\t']) { text.replace(['\n', '\t'], " ").into() } else { text }
}

/// The longest beginning of `text` that fits into `width` cells, but at least one character, and the rest.
fn split_at_width(text: &str, width: usize) -> (&str, &str) {
    let first_letter = text.chars().next().map_or(0, char::len_utf8);
    text.split_at(fitting(text, width).len().max(first_letter))
}

pub use orrery_sim::internal::grouped;

/// Writes into one area of a buffer and nowhere else. Positions count from the area's corner.
pub(crate) struct Pen<'a> {
    buffer: &'a mut Buffer,
    area: Rect,
    theme: &'a Theme,
    /// The cells that have been marked as showing a node.
    nodes: Vec<NodeArea>,
}

/// Cells of the screen that show something about one node.
pub(crate) struct NodeArea {
    pub node: NodeId,
    pub area: Rect,
}

impl<'a> Pen<'a> {
    /// A pen for `area`.
    pub(crate) fn new(buffer: &'a mut Buffer, area: Rect, theme: &'a Theme) -> Self {
        let area = area.intersection(buffer.area);
        Self { buffer, area, theme, nodes: vec![] }
    }

    /// Notes that `width` cells from `x` on show `node`, so that a click on them can select the node.
    pub(crate) fn mark_node(&mut self, node: NodeId, x: usize, y: usize, width: usize) {
        if x < self.width() && y < self.height() {
            let area = Rect::new(self.area.x + x as u16, self.area.y + y as u16, width as u16, 1);
            self.nodes.push(NodeArea { node, area: area.intersection(self.area) });
        }
    }

    /// The marked cells, in the order of drawing.
    pub(crate) fn into_node_areas(self) -> Vec<NodeArea> {
        self.nodes
    }

    /// A pen for the lines of its area from `y` on.
    pub(crate) fn below(&mut self, y: usize) -> Pen<'_> {
        let skipped = y.min(self.height()) as u16;
        let area =
            Rect { y: self.area.y + skipped, height: self.area.height - skipped, ..self.area };
        Pen::new(self.buffer, area, self.theme)
    }

    /// The position on the screen of a cell of its area. `None` if the area has no such cell.
    pub(crate) const fn position(&self, x: usize, y: usize) -> Option<Position> {
        if x >= self.width() || y >= self.height() {
            return None;
        }
        Some(Position::new(self.area.x + x as u16, self.area.y + y as u16))
    }

    /// The width of its area.
    pub(crate) const fn width(&self) -> usize {
        self.area.width as usize
    }

    /// The height of its area.
    pub(crate) const fn height(&self) -> usize {
        self.area.height as usize
    }

    /// Writes `text` and returns the position after it.
    pub(crate) fn put(&mut self, x: usize, y: usize, tone: Tone, text: &str) -> usize {
        self.put_styled(x, y, self.theme.style(tone), text)
    }

    pub(crate) fn put_styled(&mut self, x: usize, y: usize, style: Style, text: &str) -> usize {
        if self.height() <= y || self.width() <= x {
            return x;
        }
        let (left, top) = (self.area.x + x as u16, self.area.y + y as u16);
        let text = in_cells(text);
        let (end, _) = self.buffer.set_stringn(left, top, text, self.width() - x, style);
        (end - self.area.x) as usize
    }

    /// Writes `text`, and keeps nothing of the style that its cells had.
    pub(crate) fn replace(&mut self, x: usize, y: usize, style: Style, text: &str) -> usize {
        self.put_styled(x, y, Style::reset().patch(style), text)
    }

    /// Writes `line` from `x` on. What does not fit ends with an ellipsis.
    pub(crate) fn line(&mut self, x: usize, y: usize, line: &Line) -> usize {
        let ellipsis = self.theme.signs.ellipsis;
        let is_cut = self.width() < x + line.width();
        let mut x = x;
        for (tone, text) in line.pieces() {
            let room = self.width().saturating_sub(x);
            let shown = if is_cut { clip(text, room, ellipsis) } else { text.clone() };
            let is_last = shown != *text;
            x = self.put(x, y, *tone, &shown);
            if is_last {
                break;
            }
        }
        x
    }

    /// Adds the style of `tone` to a whole line.
    pub(crate) fn wash(&mut self, y: usize, tone: Tone) {
        if y < self.height() {
            let row = Rect { y: self.area.y + y as u16, height: 1, ..self.area };
            self.buffer.set_style(row, self.theme.style(tone));
        }
    }

    /// Adds the style of `tone` to `count` cells.
    pub(crate) fn wash_cells(&mut self, x: usize, y: usize, count: usize, tone: Tone) {
        if x < self.width() && y < self.height() {
            let (left, top) = (self.area.x + x as u16, self.area.y + y as u16);
            let width = count.min(self.width() - x) as u16;
            self.buffer.set_style(Rect::new(left, top, width, 1), self.theme.style(tone));
        }
    }

    /// Makes the area empty.
    pub(crate) fn clear(&mut self) {
        for position in self.area.positions() {
            self.buffer[position].reset();
        }
    }
}

/// Draws `lines` from `offset` on.
pub(crate) fn draw_lines(pen: &mut Pen<'_>, lines: &[Line], offset: usize) {
    for (y, line) in lines.iter().skip(offset).take(pen.height()).enumerate() {
        pen.line(0, y, line);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn texts(lines: &[Line]) -> Vec<String> {
        let text = Line::text;
        lines.iter().map(text).collect()
    }

    #[test]
    fn lines_break_between_words_and_long_words_anywhere() {
        let line = Line::of(Tone::Plain, "one two ").then(Tone::Bad, "three four");
        assert_eq!(texts(&line.wrap(14, 2)), ["one two three ", "  four"]);
        let long = Line::of(Tone::Plain, "abcdefghij");
        assert_eq!(texts(&long.wrap(4, 0)), ["abcd", "efgh", "ij"]);
        assert_eq!(texts(&Line::of(Tone::Plain, "日本語").wrap(1, 0)).len(), 3);
    }

    #[test]
    fn a_line_is_clipped_across_its_pieces() {
        let line = || Line::of(Tone::Plain, "abc").then(Tone::Bad, "def").then(Tone::Plain, "g");
        let clipped = |width| texts(&[line().clipped(width, "…")]).concat();
        assert_eq!([7, 6, 4, 3, 1, 0].map(clipped), ["abcdefg", "abcde…", "abc…", "ab…", "…", ""]);
    }

    #[test]
    fn control_characters_are_seen_and_counted() {
        let line = Line::of(Tone::Plain, "a\u{1b}[31m\u{202e}\nb");
        assert_eq!(texts(std::slice::from_ref(&line)), [r"a\u{1b}[31m\u{202e} b"]);
        assert_eq!(line.width(), 21);
    }

    #[test]
    fn clipping_counts_cells() {
        assert_eq!(clip("abcdef", 6, "…"), "abcdef");
        assert_eq!(clip("abcdef", 4, "…"), "abc…");
        assert_eq!(clip("日本語", 4, "…"), "日…");
        assert_eq!(clip("abc", 1, "…"), "…");
        assert_eq!(clip("abc", 0, "…"), "");
    }
}
