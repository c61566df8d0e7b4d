//! Pieces of text at their places on a grid of characters.

use orrery_check::text::clip;
use orrery_run::text::one_line;
use unicode_width::UnicodeWidthStr;

use orrery_sim::NodeId;
use orrery_sim::figure::{Cell, Stage, Tone};

/// What a span stands for. Outputs with graphics draw a shape in place of some characters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shape {
    /// Text.
    Text,
    /// The heading of a column, or the name of a node.
    Heading,
    /// A box of a strip. Its first and last characters are its border.
    Slot(Stage),
    /// A node of a crowd.
    Dot,
}

/// A piece of a line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Span {
    /// Its first column.
    pub x: usize,
    /// Its text, without control characters.
    pub text: String,
    /// Its tone.
    pub tone: Tone,
    /// What it stands for.
    pub shape: Shape,
    /// Whether the other figure differs here.
    pub is_changed: bool,
    /// The node that it describes.
    pub node: Option<NodeId>,
    /// The heading of its column, strip or matrix; empty if it has none.
    pub part: String,
}

impl Span {
    pub(super) fn new(x: usize, tone: Tone, text: impl Into<String>) -> Self {
        let (text, part) = (text.into(), String::new());
        Self { x, text, tone, shape: Shape::Text, is_changed: false, node: None, part }
    }

    /// A protocol's cell, in at most `width` columns.
    pub(super) fn of(x: usize, cell: &Cell, width: usize) -> Self {
        Self::new(x, cell.tone, clipped(&cell.text, width))
    }

    pub(super) fn heading(x: usize, text: impl Into<String>) -> Self {
        Self { shape: Shape::Heading, ..Self::new(x, Tone::Plain, text) }
    }

    /// The column after its last one.
    pub fn end(&self) -> usize {
        self.x + self.text.width()
    }
}

/// `text` on one line of at most `width` columns. A cut ends with `~`.
pub(super) fn clipped(text: &str, width: usize) -> String {
    let is_plain = text.bytes().all(|byte| byte.is_ascii_graphic() || byte == b' ');
    let text = if is_plain { text.to_string() } else { one_line(text).replace('\t', " ") };
    clip(&text, width, "~")
}

/// Lines of spans. The spans of a line are in order and do not overlap.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Grid {
    /// The lines, from the top.
    pub lines: Vec<Vec<Span>>,
}

impl Grid {
    /// The number of columns.
    pub fn width(&self) -> usize {
        self.lines.iter().filter_map(|line| line.last()).map(Span::end).max().unwrap_or(0)
    }

    /// The number of lines.
    pub fn height(&self) -> usize {
        self.lines.len()
    }

    /// Adds a span at the end of line `y`.
    pub(super) fn put(&mut self, y: usize, span: Span) {
        if self.lines.len() <= y {
            self.lines.resize_with(y + 1, Vec::new);
        }
        self.lines[y].push(span);
    }

    /// Adds `other` to the right, after `gap` empty columns.
    pub(crate) fn put_beside(&mut self, gap: usize, other: Self) {
        let x = self.width() + gap;
        for (y, line) in other.lines.into_iter().enumerate() {
            for span in line {
                self.put(y, Span { x: x + span.x, ..span });
            }
        }
    }

    /// Adds `other` below, with `gap` empty lines between the two.
    pub(crate) fn put_below(&mut self, gap: usize, other: Self) {
        if !self.lines.is_empty() && !other.lines.is_empty() {
            self.lines.resize_with(self.height() + gap, Vec::new);
        }
        self.lines.extend(other.lines);
    }

    /// The lines without colours.
    pub fn text(&self) -> Vec<String> {
        let line = |spans: &Vec<Span>| {
            let (mut text, mut x) = (String::new(), 0);
            for span in spans {
                text.extend([&" ".repeat(span.x.saturating_sub(x)), span.text.as_str()]);
                x = span.end();
            }
            text.trim_end().to_string()
        };
        self.lines.iter().map(line).collect()
    }
}
