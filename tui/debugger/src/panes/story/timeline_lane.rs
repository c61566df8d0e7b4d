//! Draws the bars of one line of the timeline, with their words.
//!
//! Each column of a bar shows what is true at that time. A fault, a leader and a gap in the service are true all along
//! their bars. A transaction is not committed until its bar ends, so the bar is a plain line, and only its last column
//! has the outcome: `▏tx1 ──────✓ committed`.

use std::cmp::Reverse;
use std::ops::Range;

use orrery_check::text::clip;
use orrery_explain::figure::Shape;
use orrery_explain::story_view::{Bar, TrackKind};
use orrery_sim::SimTime;
use orrery_sim::figure::Tone as BarTone;
use ratatui::style::{Modifier, Style};
use unicode_width::UnicodeWidthStr as _;

use crate::render::text::Pen;
use crate::render::theme::{Theme, Tone};

/// The fewest columns of a bar on which the beginning of a long label says something.
const MIN_CLIPPED_BAR: usize = 16;

/// A bar with the columns of its time.
pub(super) struct PlacedBar<'a> {
    pub bar: &'a Bar,
    pub columns: Range<usize>,
}

/// What a column of the line shows.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Content {
    Nothing,
    /// The body of the bar with this index, on which its label may stand.
    Body(usize),
    /// The first or the last column of the bar with this index.
    Edge(usize),
    /// Words, or the name of the track.
    Text,
}

struct Painter<'a, 'p> {
    kind: TrackKind,
    theme: &'a Theme,
    pen: &'a mut Pen<'p>,
    contents: Vec<Content>,
}

/// Draws bars into the first line of the pen, within `columns`. Returns how many are wholly covered by others.
pub(super) fn draw(
    kind: TrackKind,
    mut bars: Vec<PlacedBar<'_>>,
    columns: Range<usize>,
    now: SimTime,
    theme: &Theme,
    pen: &mut Pen<'_>,
) -> usize {
    let mut contents = vec![Content::Nothing; columns.end];
    contents[..columns.start].fill(Content::Text);
    let mut painter = Painter { kind, theme, pen, contents };

    // What is drawn last is on top: a bar that went wrong, and else the shorter one, such as a wipe during a partition.
    bars.sort_by_key(|placed| {
        let has_gone_wrong = matches!(placed.bar.words().1, BarTone::Bad | BarTone::Warning);
        (has_gone_wrong, Reverse(placed.columns.len()))
    });
    for (index, placed) in bars.iter().enumerate() {
        painter.draw_bar(index, placed);
    }
    if kind == TrackKind::Service {
        painter.uncover_successes(&bars);
    } else {
        painter.uncover_outcomes(&bars);
    }
    let mut visible: Vec<usize> =
        (0..bars.len()).filter(|index| painter.is_visible(*index)).collect();

    // The bars at the cursor get their words first, and then those that have gone wrong.
    visible.reverse();
    visible.sort_by_key(|index| !(bars[*index].bar.from..=bars[*index].bar.until).contains(&now));
    for index in &visible {
        painter.draw_words(*index, &bars[*index]);
    }
    bars.len() - visible.len()
}

impl Painter<'_, '_> {
    fn colour(&self, tone: BarTone) -> Style {
        if self.kind == TrackKind::Faults {
            self.theme.style(Tone::Fault)
        } else {
            self.theme.shape_style(Shape::Text, tone)
        }
    }

    /// The style of a bar while it lasts. Faults and leaders are solid, because they are what a reader looks for first.
    fn body_style(&self, bar: &Bar) -> Style {
        let colour = self.colour(bar.tone);
        let is_solid = matches!(self.kind, TrackKind::Faults | TrackKind::Leaders);
        if is_solid { colour.add_modifier(Modifier::REVERSED) } else { colour }
    }

    /// The character of a bar while it lasts, which tells its meaning without colours too.
    const fn body_sign(&self, bar: &Bar) -> &'static str {
        let signs = &self.theme.signs;
        match (self.kind, bar.tone) {
            (TrackKind::Service, BarTone::Good) if self.theme.is_ascii() => "=",
            (TrackKind::Service, BarTone::Good) => "▄",
            (TrackKind::Service, _) => signs.bad,
            (TrackKind::Faults, _) => signs.cut,
            _ => signs.wire,
        }
    }

    /// The character in the last column of a bar with an outcome.
    const fn outcome_sign(&self, tone: BarTone) -> &'static str {
        let signs = &self.theme.signs;
        match tone {
            BarTone::Good => signs.good,
            BarTone::Bad => signs.bad,
            BarTone::Warning => "?",
            _ => signs.send_left,
        }
    }

    fn draw_bar(&mut self, index: usize, placed: &PlacedBar<'_>) {
        let PlacedBar { bar, columns } = placed;
        let style = self.body_style(bar);
        self.pen.replace(columns.start, 0, style, &self.body_sign(bar).repeat(columns.len()));
        self.contents[columns.clone()].fill(Content::Body(index));
        // Without a mark at its start, a bar would merge with a neighbour of its colour.
        if self.kind != TrackKind::Service && columns.len() > 1 {
            self.pen.replace(
                columns.start,
                0,
                style,
                if self.theme.is_ascii() { "|" } else { "▏" },
            );
            self.contents[columns.start] = Content::Edge(index);
        }
        if let Some((_, tone)) = bar.outcome {
            self.pen.replace(columns.end - 1, 0, self.colour(tone), self.outcome_sign(tone));
            self.contents[columns.end - 1] = Content::Edge(index);
            // A longer bar goes on below this one. Without a gap, its outcome would seem to belong to this bar's label.
            if let Some(&Content::Body(below)) = self.contents.get(columns.end) {
                self.pen.put(columns.end, 0, Tone::Faint, self.theme.signs.ellipsis);
                self.contents[columns.end] = Content::Edge(below);
            }
        }
    }

    /// Shows each success that shares a column with a gap. Two long waits with a success between them would otherwise look like one.
    /// A gap keeps its last visible column, so that it does not vanish between two successes.
    fn uncover_successes(&mut self, bars: &[PlacedBar<'_>]) {
        for (index, PlacedBar { bar, columns }) in bars.iter().enumerate() {
            if bar.tone != BarTone::Good {
                continue;
            }
            for column in [columns.start, columns.end - 1] {
                let above = self.contents[column];
                if self.contents.iter().filter(|content| **content == above).count() > 1 {
                    self.pen.replace(column, 0, self.body_style(bar), self.body_sign(bar));
                    self.contents[column] = Content::Body(index);
                }
            }
        }
    }

    /// Shows each outcome in whose column the next bar begins. The earlier bar would otherwise look unfinished.
    fn uncover_outcomes(&mut self, bars: &[PlacedBar<'_>]) {
        for (index, PlacedBar { bar, columns }) in bars.iter().enumerate() {
            let Some((_, tone)) = bar.outcome else { continue };
            let column = columns.end - 1;
            let Content::Edge(above) = self.contents[column] else { continue };
            let next = &bars[above].columns;
            if next.start == column && next.len() > 1 {
                self.pen.replace(column, 0, self.colour(tone), self.outcome_sign(tone));
                self.contents[column] = Content::Edge(index);
            }
        }
    }

    fn is_visible(&self, index: usize) -> bool {
        self.contents.contains(&Content::Body(index))
            || self.contents.contains(&Content::Edge(index))
    }

    /// Writes a bar's label on it and its outcome behind it. Words that do not fit there stand beside the bar.
    fn draw_words(&mut self, index: usize, placed: &PlacedBar<'_>) {
        let PlacedBar { bar, columns } = placed;
        if bar.label.is_empty() {
            return;
        }
        let body_style = self.body_style(bar);
        let Some((outcome, tone)) = &bar.outcome else {
            let is_written = self.write_on_body(index, placed, &bar.label)
                || self.write_beside(index, columns, &bar.label, self.colour(bar.tone));
            if !is_written && columns.len() >= MIN_CLIPPED_BAR {
                let clipped = clip(&bar.label, columns.len() - 2, self.theme.signs.ellipsis);
                self.write_on_body(index, placed, &clipped);
            }
            return;
        };
        let outcome_style = self.colour(*tone);
        if self.write_on_body(index, placed, &bar.label) {
            if !self.write_behind(index, columns, &format!(" {outcome} "), outcome_style) {
                self.write_before_end(index, columns, outcome);
            }
        } else if !self.write_beside(index, columns, &bar.words().0, outcome_style) {
            self.write_beside(index, columns, &bar.label, body_style);
        }
    }

    /// Writes `text` from the column `start` on, if all its columns have the content `expected`. Returns whether it has.
    fn write_over(&mut self, expected: Content, start: usize, text: &str, style: Style) -> bool {
        let Some(contents) = self.contents.get_mut(start..start + text.width()) else {
            return false;
        };
        if contents.iter().any(|content| *content != expected) {
            return false;
        }
        contents.fill(Content::Text);
        self.pen.replace(start, 0, style, text);
        true
    }

    /// Writes on the first part of a bar that is wide enough.
    fn write_on_body(&mut self, index: usize, placed: &PlacedBar<'_>, words: &str) -> bool {
        let mut style = self.body_style(placed.bar);
        if self.kind == TrackKind::Service {
            style = style.add_modifier(Modifier::REVERSED);
        }
        for start in placed.columns.clone() {
            let follows_mark = self.contents[start - 1] == Content::Edge(index);
            let text = if follows_mark { format!("{words} ") } else { format!(" {words} ") };
            if self.write_over(Content::Body(index), start, &text, style) {
                return true;
            }
        }
        false
    }

    /// Whether the bar with this index shows in `column`, so that words next to that column are seen as its own.
    fn shows(&self, index: usize, column: usize) -> bool {
        [Content::Body(index), Content::Edge(index)].contains(&self.contents[column])
    }

    fn write_behind(
        &mut self,
        index: usize,
        columns: &Range<usize>,
        text: &str,
        style: Style,
    ) -> bool {
        self.shows(index, columns.end - 1)
            && self.write_over(Content::Nothing, columns.end, text, style)
    }

    /// Writes the outcome on the end of a bar that has no room behind it. An arrow points to the time at which it is true.
    fn write_before_end(&mut self, index: usize, columns: &Range<usize>, outcome: &str) {
        let text = format!(" {outcome} {}", self.theme.signs.head_right);
        if let Some(start) = (columns.end - 1).checked_sub(text.width())
            && self.shows(index, columns.end - 1)
        {
            self.write_over(Content::Body(index), start, &text, self.theme.style(Tone::Faint));
        }
    }

    /// Writes behind a bar, or else before it. An arrow says that the words are no part of the time that they cover.
    fn write_beside(
        &mut self,
        index: usize,
        columns: &Range<usize>,
        words: &str,
        style: Style,
    ) -> bool {
        let signs = &self.theme.signs;
        let behind = format!("{} {words} ", signs.head_left);
        let before = format!(" {words} {}", signs.head_right);
        if self.write_behind(index, columns, &behind, style) {
            return true;
        }
        let Some(start) = columns.start.checked_sub(before.width()) else { return false };
        self.shows(index, columns.start) && self.write_over(Content::Nothing, start, &before, style)
    }
}
