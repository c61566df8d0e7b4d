//! An overview of the whole run: the number of events over time, the landmarks, and the cursor.

use orrery_check::text::clip;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use orrery_harness::figure::chart::{columns, range};
use orrery_harness::inevitable::Inevitability;
use orrery_harness::{Mark, MarkKind};
use orrery_sim::SimTime;
use orrery_sim::plan::NodeChange;

use crate::ui::render::text::Pen;
use crate::ui::render::theme::{Theme, Tone};
use crate::ui::state::model::Model;

use super::words;

/// The label before the first slice.
const FROM: &str = "0s ";

/// The columns for the name of the curve.
const NAME: usize = 27;
/// On a screen with this many lines, a curve is shown by default, unless the figure has it.
const TALL: u16 = 34;

/// The number of lines on a screen with this height.
pub(crate) fn height(model: &Model, screen: u16) -> u16 {
    if model.is_projecting() && model.drawing.curve.is_none() && model.drawn.curve().is_none() {
        return 0;
    }
    let is_usual = TALL <= screen && model.drawing.is_hidden;
    let has_curve = model.curve().is_some() && (is_usual || model.drawing.curve.is_some());
    2 + u16::from(model.drawn.curve().is_some()) + u16::from(has_curve)
}

fn has_curve(model: &Model, area: Rect) -> bool {
    2 + u16::from(model.drawn.curve().is_some()) < area.height
}

/// The run's time cut into one slice per column.
struct Slices {
    end: u64,
    count: usize,
}

impl Slices {
    /// The slice of `time`.
    fn of(&self, time: SimTime) -> usize {
        let place = u128::from(time.as_nanos()) * self.count as u128 / u128::from(self.end.max(1));
        (place as usize).min(self.count.saturating_sub(1))
    }

    /// The last nanosecond of a slice.
    fn end_of(&self, slice: usize) -> SimTime {
        let end = u128::from(self.end) * (slice as u128 + 1) / self.count.max(1) as u128;
        SimTime::from_nanos(u64::try_from(end).unwrap_or(u64::MAX).saturating_sub(1))
    }
}

/// The end of the timeline. In free play, it doubles whenever the cursor gets there.
fn end(model: &Model) -> SimTime {
    const SECOND: u64 = 1_000_000_000;
    let seconds = (model.session().view().time.as_nanos() / SECOND + 1).next_power_of_two();
    if model.is_free_play() { SimTime::from_nanos(seconds * SECOND) } else { model.end() }
}

/// The run's time in as many slices as there is room for, and the column of the first one.
fn slices(model: &Model, area: Rect) -> (Slices, usize, String) {
    let end = end(model);
    let to = format!(" {}", words::short_time(end));
    let at = if has_curve(model, area) { NAME } else { FROM.len() };
    let count = usize::from(area.width).saturating_sub(at + to.len()).max(1);
    (Slices { end: end.as_nanos() + 1, count }, at, to)
}

/// The last event of the slice below the mouse.
pub(crate) fn event_at(model: &Model, area: Rect, x: u16) -> u64 {
    let (slices, at, _) = slices(model, area);
    let x = usize::from(x.saturating_sub(area.x));
    match x.checked_sub(at) {
        None => 0,
        Some(slice) => {
            let slice = slice.min(slices.count - 1);
            model.session().last_by(slices.end_of(slice))
        }
    }
}

/// Draws the lines: the share of other endings that fail, if it is known; the curve; the number of events over
/// time; the landmarks.
pub(crate) fn draw(model: &Model, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    if area.height < 2 {
        return;
    }
    let (slices, at, to) = slices(model, area);
    let count = slices.count;
    if let Some(curve) = model.drawn.curve().filter(|_| 2 < area.height) {
        let mut pen = Pen::new(buffer, area, theme);
        pen.put(0, 0, Tone::Bad, theme.signs.bad);
        draw_endings(curve, &slices, at, &mut pen, theme);
    }
    if has_curve(model, area) {
        let line = Rect { y: area.bottom() - 3, height: 1, ..area };
        draw_curve(model, &slices, &mut Pen::new(buffer, line, theme), theme);
    }
    let area = Rect { y: area.bottom() - 2, height: 2, ..area };
    let mut pen = Pen::new(buffer, area, theme);
    pen.put(at - FROM.len(), 0, Tone::Faint, FROM);
    draw_density(model, &slices, at, &mut pen, theme);
    pen.put(at + count, 0, Tone::Faint, &to);
    for mark in model.index().landmarks().iter().filter_map(|event| model.mark(*event)) {
        // A violation hides everything else in its slice, and the first landmark hides the others.
        if let Some((sign, tone)) = turning_point(mark, theme)
            && !mark.is_violation()
            && mark.time.as_nanos() < slices.end
        {
            pen.put(at + slices.of(mark.time), 1, tone, sign);
        }
    }
    let is_of_node = |event: &u64| model.mark(*event).map_or(SimTime::ZERO, |mark| mark.time);
    // If a breakpoint matches almost everywhere, its symbols would hide the run.
    let stops = model.watches.stops.iter().filter(|stop| stop.is_on && stop.hits().len() <= count);
    for event in stops.flat_map(crate::ui::navigation::watches::Watch::hits) {
        pen.put(at + slices.of(is_of_node(event)), 1, Tone::Key, "b");
    }
    for event in model.branches.here().marks.keys() {
        pen.put(at + slices.of(is_of_node(event)), 1, Tone::Key, "m");
    }
    if let Some(mark) = model.index().violation().and_then(|event| model.mark(event)) {
        let (sign, tone) = words::failure(model);
        pen.put(at + slices.of(mark.time), 1, tone, sign);
    }
    let here = slices.of(model.session().view().time);
    pen.put(at + here, 1, Tone::Focus, theme.signs.cursor_below);
    pen.wash_cells(at + here, 0, 1, Tone::Selected);
}

/// The sign that a crash, a pause, a partition or a new leader has in the lanes.
fn turning_point(mark: &Mark, theme: &Theme) -> Option<(&'static str, Tone)> {
    let signs = &theme.signs;
    let MarkKind::Fault(word) = mark.kind else {
        return mark.has_begun_to_lead().then_some((signs.star, Tone::Role));
    };
    match word.change() {
        NodeChange::Down => Some((signs.crash, Tone::Fault)),
        NodeChange::Paused => Some((signs.paused, Tone::Fault)),
        _ => word.traits().closes_links.then_some((signs.cut, Tone::Fault)),
    }
}

/// Draws the chosen count or statistic, after its name and its value at the cursor.
fn draw_curve(model: &Model, slices: &Slices, pen: &mut Pen<'_>, theme: &Theme) {
    let Some(chart) = model.chart(&model.session().figure()) else { return };
    pen.put(0, 0, Tone::Plain, &clip(&chart.title(), NAME - 1, theme.signs.ellipsis));
    let values = chart.curve.slices(end(model), slices.count);
    let line = columns(&values, range(&values), 1, theme.is_ascii()).concat();
    pen.put(NAME, 0, Tone::Message, &line);
    pen.wash_cells(NAME + slices.of(chart.now) + 1, 0, slices.count, Tone::Faint);
}

/// Draws the share of other endings that fail in the same way, for each starting moment.
fn draw_endings(
    curve: &Inevitability,
    slices: &Slices,
    at: usize,
    pen: &mut Pen<'_>,
    theme: &Theme,
) {
    let top = theme.signs.levels.len() as u64 - 1;
    let failed =
        slices.of(curve.moments.last().map_or(SimTime::ZERO, |it| SimTime::from_nanos(it.time_ns)));
    for slice in 0..=failed {
        let end = slices.end_of(slice).as_nanos();
        let known = curve.moments.partition_point(|moment| moment.time_ns <= end);
        let Some(moment) = known.checked_sub(1).and_then(|last| curve.moments.get(last)) else {
            continue;
        };
        let (same, all) = (moment.endings.same, moment.endings.all().max(1));
        let tone = if same == all { Tone::Bad } else { Tone::Plain };
        pen.put(at + slice, 0, tone, theme.signs.levels[(same * top / all) as usize]);
    }
}

fn draw_density(model: &Model, slices: &Slices, at: usize, pen: &mut Pen<'_>, theme: &Theme) {
    let ends = (0..slices.count).map(|slice| model.session().last_by(slices.end_of(slice)));
    let mut passed = model.session().oldest();
    let mut counts = Vec::with_capacity(slices.count);
    for end in ends {
        counts.push(end.saturating_sub(passed));
        passed = end;
    }
    let most = counts.iter().copied().max().unwrap_or(0).max(1);
    let here = slices.of(model.session().view().time);
    let top = theme.signs.levels.len() as u64 - 1;
    for (slice, count) in counts.into_iter().enumerate() {
        let tone = if here < slice { Tone::Faint } else { Tone::Plain };
        // An empty slice is blank; one event already shows.
        let level = theme.signs.levels[(count * top).div_ceil(most).min(top) as usize];
        pen.put(at + slice, 0, tone, if count == 0 { " " } else { level });
    }
}
