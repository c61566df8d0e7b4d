//! Lays out the timeline at the bottom of the screen, and draws its axis of time.
//!
//! A *track* is one subject, such as the faults. It has a line for its bars, or several *lanes* if they overlap.
//! The module `timeline_lane` draws the bars of one lane.

use std::ops::Range;
use std::rc::Rc;

use orrery_explain::story_view::{Bar, Timeline, Track, TrackKind};
use orrery_sim::SimTime;
use orrery_sim::figure::Tone as BarTone;
use orrery_sim::internal::seconds;
use unicode_width::UnicodeWidthStr as _;

use super::timeline_curves;
use super::timeline_lane::{self, PlacedBar};
use crate::navigation::watches::Watch;
use crate::panes::words;
use crate::render::text::Pen;
use crate::render::theme::{Theme, Tone};
use crate::state::model::Model;

/// The columns for the names of the tracks.
pub(super) const NAME: usize = 8;
/// The fewest columns between two times on the axis.
const MIN_TICK: u64 = 10;
const HIDDEN: &str = "the rest is hidden";

/// A timeline with the line of each bar.
pub(super) struct Chart {
    timeline: Rc<Timeline>,
    lanes: Vec<Lane>,
    /// The number of columns for the whole run.
    pub columns: usize,
    /// The number of lines above the lanes.
    curves: usize,
}

/// One line of a track.
struct Lane {
    track_index: usize,
    bar_indexes: Vec<usize>,
    /// The end of its last bar.
    until: SimTime,
    /// Whether two of its bars share some time.
    has_overlap: bool,
}

impl Chart {
    /// A track gets at most `max_lanes` lines.
    pub(super) fn new(model: &Model, width: usize, max_lanes: usize) -> Self {
        let timeline = model.timeline();
        let mut lanes = vec![];
        for (index, track) in timeline.tracks.iter().enumerate() {
            let max_lanes = if track.kind == TrackKind::Service { 1 } else { max_lanes };
            lanes.extend(lanes_of(index, track, max_lanes));
        }
        let columns = width.saturating_sub(NAME).max(1);
        Self { timeline, lanes, columns, curves: timeline_curves::height(model) }
    }

    /// The lines of the curves, of the lanes and of the axis.
    pub(super) const fn height(&self) -> usize {
        self.curves + self.lanes.len() + 1
    }

    /// The time at the right end.
    pub(super) fn end(&self) -> SimTime {
        self.timeline.end
    }

    /// The column after the last one.
    const fn right(&self) -> usize {
        NAME + self.columns
    }

    pub(super) fn column(&self, time: SimTime) -> usize {
        let end = u128::from(self.timeline.end.as_nanos().max(1));
        let offset = u128::from(time.as_nanos()) * self.columns as u128 / end;
        NAME + (offset as usize).min(self.columns - 1)
    }

    /// The last moment that the column `x` shows.
    pub(super) fn time_at(&self, x: usize) -> SimTime {
        let columns = (x + 1).saturating_sub(NAME).min(self.columns);
        let end = u128::from(self.timeline.end.as_nanos());
        let next_column_begins = (end * columns as u128 / self.columns as u128) as u64;
        let is_last = columns == self.columns;
        let nanos = if is_last { next_column_begins } else { next_column_begins.saturating_sub(1) };
        let time = SimTime::from_nanos(nanos);
        time.min(self.timeline.horizon.unwrap_or(time))
    }

    fn place<'a>(&self, bar: &'a Bar) -> PlacedBar<'a> {
        PlacedBar { bar, columns: self.column(bar.from)..self.column(bar.until) + 1 }
    }

    pub(super) fn draw(&self, model: &Model, theme: &Theme, pen: &mut Pen<'_>) {
        timeline_curves::draw(model, theme, self, pen);
        let pen = &mut pen.below(self.curves);
        let now = model.shown_time();
        let known_columns =
            self.column(self.timeline.horizon.unwrap_or(self.timeline.end)) + 1 - NAME;
        let mut name_line = 0;
        for (y, lane) in self.lanes.iter().enumerate() {
            let track = &self.timeline.tracks[lane.track_index];
            if y == 0 || self.lanes[y - 1].track_index != lane.track_index {
                name_line = y;
                pen.put(0, y, Tone::Plain, track.label);
                pen.put(NAME, y, Tone::Faint, &theme.signs.future.repeat(known_columns));
            }
            let bars =
                lane.bar_indexes.iter().map(|index| self.place(&track.bars[*index])).collect();
            let covered = timeline_lane::draw(
                track.kind,
                bars,
                NAME..self.right(),
                now,
                theme,
                &mut pen.below(y),
            );
            // A plus after the name says that a bar, or a part of it, lies below another one.
            let is_hiding = covered > 0 || lane.has_overlap;
            if is_hiding && track.kind != TrackKind::Service {
                pen.put(track.label.len(), name_line, Tone::Key, "+");
            }
        }
        self.draw_axis(now, model.is_hiding(), theme, &self.marks(model), pen);
    }

    /// The columns of the user's breakpoints and marks, each with its letter.
    fn marks(&self, model: &Model) -> Vec<(usize, &'static str)> {
        // If a breakpoint matches almost everywhere, its letters would hide the axis.
        let stops = model.watches.stops.iter();
        let stops = stops.filter(|stop| stop.is_on && stop.hits().len() <= self.columns);
        let hits = stops.flat_map(Watch::hits).map(|event| (*event, "b"));
        let marked = model.branches.here().marks.keys().map(|event| (*event, "m"));
        let place = |(event, letter)| Some((self.column(model.mark(event)?.time), letter));
        hits.chain(marked).filter_map(place).collect()
    }

    /// Draws the cursor with its time, the note that the future is hidden, the `marks`, and round times where these leave room.
    fn draw_axis(
        &self,
        now: SimTime,
        is_hiding: bool,
        theme: &Theme,
        marks: &[(usize, &str)],
        pen: &mut Pen<'_>,
    ) {
        let y = self.lanes.len();
        let x = self.column(now);
        let sign = theme.signs.cursor_below;
        let mut cursor_text = format!("{sign} {}", seconds(now));
        let mut cursor_start = x;
        if x + cursor_text.width() > self.right() {
            cursor_text = format!("{} {sign}", seconds(now));
            cursor_start = (x + 1).saturating_sub(cursor_text.width());
        }
        let cursor_columns = cursor_start..cursor_start + cursor_text.width();

        let mut note_columns = 0..0;
        if is_hiding {
            // The note stands at the end that is further from the cursor.
            let is_cursor_late = cursor_start > self.right() / 2;
            let start = if is_cursor_late { 0 } else { self.right().saturating_sub(HIDDEN.len()) };
            note_columns = start..start + HIDDEN.len();
            pen.put(start, y, Tone::Key, HIDDEN);
        }

        let end = self.timeline.end.as_nanos();
        let max_ticks = (self.columns as u64 / MIN_TICK).max(1);
        let step = round_step(end / max_ticks);
        for tick in 0..=end / step {
            let time = SimTime::from_nanos(tick * step);
            let label = words::short_time(time);
            let start = self.column(time);
            let is_apart =
                |other: &Range<usize>| start + label.len() < other.start || start > other.end;
            if is_apart(&cursor_columns)
                && is_apart(&note_columns)
                && marks.iter().all(|(x, _)| is_apart(&(*x..*x + 1)))
                && start + label.len() <= self.right()
            {
                pen.put(start, y, Tone::Faint, &label);
            }
        }
        for (x, letter) in marks {
            pen.put(*x, y, Tone::Key, letter);
        }
        pen.put(cursor_start, y, Tone::Title, &cursor_text);
    }
}

/// Puts each bar on the first lane that is free. If none is, and no lane may be added, it takes the one that is free first.
fn lanes_of(track_index: usize, track: &Track, max_lanes: usize) -> Vec<Lane> {
    let mut lanes: Vec<Lane> = vec![];
    for (bar_index, bar) in track.bars.iter().enumerate() {
        let is_replaced_at_once = track.kind == TrackKind::Faults && bar.tone == BarTone::Faint;
        if is_replaced_at_once {
            continue;
        }
        let is_free = |lane: &Lane| lane.until <= bar.from;
        if !lanes.iter().any(is_free) && lanes.len() < max_lanes {
            let until = bar.from;
            lanes.push(Lane { track_index, bar_indexes: vec![], until, has_overlap: false });
        }
        // All free lanes count as equally free, so the first of them is taken.
        if let Some(lane) = lanes.iter_mut().min_by_key(|lane| lane.until.max(bar.from)) {
            lane.bar_indexes.push(bar_index);
            lane.has_overlap |= !is_free(lane);
            lane.until = lane.until.max(bar.until);
        }
    }
    lanes
}

/// The smallest of 1, 2, 5, 10, 20 and so on that is at least `least`.
fn round_step(least: u64) -> u64 {
    let powers = (0..19).map(|exponent| 10_u64.pow(exponent));
    let mut steps = powers.flat_map(|power| [power, 2 * power, 5 * power]);
    steps.find(|step| *step >= least).unwrap_or(u64::MAX)
}
