//! The timeline at the bottom of the story view: a line for each track, or several if its bars overlap.

use std::ops::Range;
use std::rc::Rc;

use orrery_harness::figure::Shape;
use orrery_harness::timeline::{Bar, Timeline, Track, TrackKind};
use orrery_harness::words::seconds;
use orrery_sim::SimTime;
use orrery_sim::figure::Tone as BarTone;
use ratatui::style::{Modifier, Style};
use unicode_width::UnicodeWidthStr as _;

use crate::ui::panes::words;
use crate::ui::render::text::Pen;
use crate::ui::render::theme::{Theme, Tone};
use crate::ui::state::model::Model;

/// The columns for the names of the tracks.
const NAME: usize = 8;
/// The fewest columns between two times on the axis.
const TICK: u64 = 10;
const HIDDEN: &str = "the rest is hidden";

/// A timeline with the line of each bar.
pub(super) struct Chart {
    timeline: Rc<Timeline>,
    lanes: Vec<Lane>,
    columns: usize,
}

/// One line of a track.
struct Lane {
    track: usize,
    bars: Vec<usize>,
    until: SimTime,
}

impl Chart {
    /// A track gets at most `most_lanes` lines.
    pub(super) fn new(model: &Model, width: usize, most_lanes: usize) -> Self {
        let timeline = model.timeline();
        let mut lanes = vec![];
        for (place, track) in timeline.tracks.iter().enumerate() {
            let most = if track.kind == TrackKind::Service { 1 } else { most_lanes };
            lanes.extend(lanes_of(place, track, most));
        }
        Self { timeline, lanes, columns: width.saturating_sub(NAME).max(1) }
    }

    pub(super) const fn height(&self) -> usize {
        self.lanes.len() + 1
    }

    fn column(&self, time: SimTime) -> usize {
        let end = u128::from(self.timeline.end.as_nanos().max(1));
        let place = u128::from(time.as_nanos()) * self.columns as u128 / end;
        NAME + (place as usize).min(self.columns - 1)
    }

    /// The last moment that the column `x` shows.
    pub(super) fn time_at(&self, x: usize) -> SimTime {
        let columns = (x + 1).saturating_sub(NAME).min(self.columns);
        let nanos =
            u128::from(self.timeline.end.as_nanos()) * columns as u128 / self.columns as u128;
        let is_last = columns == self.columns;
        let time = SimTime::from_nanos((nanos as u64).saturating_sub(u64::from(!is_last)));
        time.min(self.timeline.horizon.unwrap_or(time))
    }

    fn span(&self, bar: &Bar) -> Range<usize> {
        self.column(bar.from)..self.column(bar.until) + 1
    }

    pub(super) fn draw(&self, model: &Model, theme: &Theme, pen: &mut Pen<'_>) {
        let now = model.shown_time();
        let known = self.column(self.timeline.horizon.unwrap_or(self.timeline.end)) + 1;
        for (y, lane) in self.lanes.iter().enumerate() {
            let track = &self.timeline.tracks[lane.track];
            if y == 0 || self.lanes[y - 1].track != lane.track {
                pen.put(0, y, Tone::Plain, track.label);
                pen.put(NAME, y, Tone::Faint, &theme.signs.future.repeat(known - NAME));
            }
            let mut bars: Vec<&Bar> = lane.bars.iter().map(|place| &track.bars[*place]).collect();
            // Where several bars share a column, the one that went wrong shows.
            bars.sort_by_key(|bar| matches!(bar.words().1, BarTone::Bad | BarTone::Warning));
            let mut owners = vec![None; NAME + self.columns];
            for (place, bar) in bars.iter().enumerate() {
                let span = self.span(bar);
                let (sign, style) = fill(track.kind, bar, theme);
                pen.replace(span.start, y, style, &sign.repeat(span.len()));
                // Neighbours of one colour would look like one bar.
                if track.kind != TrackKind::Service && span.len() > 1 {
                    pen.replace(span.start, y, style, if theme.is_ascii() { "|" } else { "▏" });
                }
                owners[span].fill(Some(place));
            }
            let mut order: Vec<usize> = (0..bars.len()).collect();
            order.sort_by_key(|place| !(bars[*place].from..=bars[*place].until).contains(&now));
            for place in order {
                self.draw_label((track.kind, bars[place], place), &mut owners, theme, (y, pen));
            }
        }
        self.draw_axis(now, model.is_hiding(), theme, pen);
    }

    /// Writes a bar's words on it, or else beside it. `owners` has the bar that each column shows.
    fn draw_label(
        &self,
        (kind, bar, place): (TrackKind, &Bar, usize),
        owners: &mut [Option<usize>],
        theme: &Theme,
        (y, pen): (usize, &mut Pen<'_>),
    ) {
        let span = self.span(bar);
        let (words, tone) = bar.words();
        let colour = colour(kind, tone, theme);
        for text in [words, bar.label.clone()].into_iter().filter(|text| !text.is_empty()) {
            let text = format!(" {text} ");
            let width = text.width();
            let are = |start: usize, owner| {
                owners
                    .get(start..start + width)
                    .is_some_and(|all| all.iter().all(|it| *it == owner))
            };
            if let Some(x) = span.clone().find(|x| are(*x, Some(place))) {
                let skipped = usize::from(x == span.start && kind != TrackKind::Service);
                pen.replace(
                    x + skipped,
                    y,
                    colour.add_modifier(Modifier::REVERSED),
                    &text[skipped..],
                );
                return;
            }
            // An arrow says that the words are no part of the time that they cover.
            let after = (Some(span.end), format!("{}{text}", theme.signs.head_left));
            let before =
                (span.start.checked_sub(width + 1), format!("{text}{}", theme.signs.head_right));
            for (x, text) in [after, before] {
                if let Some(x) = x.filter(|x| *x >= NAME && are(*x, None) && are(*x + 1, None)) {
                    pen.replace(x, y, colour, &text);
                    owners[x..=x + width].fill(Some(usize::MAX));
                    return;
                }
            }
        }
    }

    fn draw_axis(&self, now: SimTime, is_hiding: bool, theme: &Theme, pen: &mut Pen<'_>) {
        let y = self.lanes.len();
        let x = self.column(now);
        let sign = theme.signs.cursor_below;
        let mut text = format!("{sign} {}", seconds(now));
        let mut start = x;
        if x + text.width() > NAME + self.columns {
            text = format!("{} {sign}", seconds(now));
            start = (x + 1).saturating_sub(text.width());
        }
        let right = NAME + self.columns;
        // The note stands at the end that is further from the cursor.
        let is_late = start > right / 2;
        let note = match (is_hiding, is_late) {
            (false, _) => 0..0,
            (true, false) => right.saturating_sub(HIDDEN.len())..right,
            (true, true) => 0..HIDDEN.len(),
        };
        let end = self.timeline.end.as_nanos();
        let step = round_step(end / (self.columns as u64 / TICK).max(1));
        for time in (0..=end / step).map(|count| SimTime::from_nanos(count * step)) {
            let label = words::short_time(time);
            let at = self.column(time);
            let is_apart = |other: &Range<usize>| at + label.len() < other.start || at > other.end;
            if is_apart(&(start..start + text.width()))
                && is_apart(&note)
                && at + label.len() <= right
            {
                pen.put(at, y, Tone::Faint, &label);
            }
        }
        if is_hiding {
            pen.put(note.start, y, Tone::Key, HIDDEN);
        }
        pen.put(start, y, Tone::Title, &text);
    }
}

/// Puts each bar on the first line that is free, or else on the one that is free first.
fn lanes_of(place: usize, track: &Track, most: usize) -> Vec<Lane> {
    let mut lanes: Vec<Lane> = vec![];
    for (number, bar) in track.bars.iter().enumerate() {
        let mut free = lanes.iter().position(|lane| lane.until <= bar.from);
        if free.is_none() && lanes.len() < most {
            free = Some(lanes.len());
            lanes.push(Lane { track: place, bars: vec![], until: bar.until });
        }
        let earliest = || (0..lanes.len()).min_by_key(|it| lanes[*it].until);
        if let Some(chosen) = free.or_else(earliest) {
            lanes[chosen].bars.push(number);
            lanes[chosen].until = lanes[chosen].until.max(bar.until);
        }
    }
    lanes
}

fn colour(kind: TrackKind, tone: BarTone, theme: &Theme) -> Style {
    if kind == TrackKind::Faults {
        theme.style(Tone::Fault)
    } else {
        theme.shape_style(Shape::Text, tone)
    }
}

/// The character of a bar, which tells its meaning without colours too, and its style.
fn fill(kind: TrackKind, bar: &Bar, theme: &Theme) -> (&'static str, Style) {
    let signs = &theme.signs;
    let (_, tone) = bar.words();
    let colour = colour(kind, tone, theme);
    let sign = match (kind, tone) {
        (TrackKind::Service, BarTone::Good) => {
            return (if theme.is_ascii() { "=" } else { "▄" }, colour);
        }
        (TrackKind::Service, _) => return (signs.bad, colour),
        (TrackKind::Faults, _) => signs.cut,
        (_, BarTone::Good) => signs.good,
        (_, BarTone::Bad) => signs.bad,
        (_, BarTone::Warning) => "?",
        _ => signs.wire,
    };
    (sign, colour.add_modifier(Modifier::REVERSED))
}

/// The smallest of 1, 2, 5, 10, 20 and so on that is at least `least`.
fn round_step(least: u64) -> u64 {
    let powers = (0..19).map(|power| 10_u64.pow(power));
    let mut steps = powers.flat_map(|power| [power, 2 * power, 5 * power]);
    steps.find(|step| *step >= least).unwrap_or(u64::MAX)
}
