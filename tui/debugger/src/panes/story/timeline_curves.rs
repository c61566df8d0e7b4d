//! The lines that the user can add above the timeline: a curve, and the share of other endings that fail.

use orrery_explain::figure::{columns, range};

use super::timeline::{Chart, NAME};
use crate::render::text::Pen;
use crate::render::theme::{Theme, Tone};
use crate::state::model::Model;

/// A curve has a line for its title, and one for its values.
const CURVE_HEIGHT: usize = 2;

/// The number of these lines.
pub(super) fn height(model: &Model) -> usize {
    let for_curve = if model.drawing.curve.is_some() { CURVE_HEIGHT } else { 0 };
    for_curve + usize::from(model.drawn.curve().is_some())
}

/// Draws these lines from the top of the pen, on the time axis of `timeline`.
pub(super) fn draw(model: &Model, theme: &Theme, timeline: &Chart, pen: &mut Pen<'_>) {
    if model.drawing.curve.is_some()
        && let Some(chart) = model.chart(&model.session().figure())
    {
        pen.put(NAME, 0, Tone::Plain, &chart.title());
        let values = chart.curve.slices(timeline.end(), timeline.columns);
        let levels = columns(&values, range(&values), 1, theme.is_ascii()).concat();
        pen.put(NAME, 1, Tone::Message, &levels);
        pen.wash_cells(timeline.column(chart.now) + 1, 1, timeline.columns, Tone::Faint);
    }
    let Some(inevitability) = model.drawn.curve() else { return };
    let y = height(model) - 1;
    pen.put(0, y, Tone::Bad, "fails");
    let moments = &inevitability.moments;
    let top = theme.signs.levels.len() as u64 - 1;
    for x in NAME..NAME + timeline.columns {
        let end = timeline.time_at(x).as_nanos();
        let known = moments.partition_point(|moment| moment.time_ns <= end);
        let Some(moment) = moments[..known].last() else { continue };
        let same = moment.endings.same;
        let all = moment.endings.all().max(1);
        let tone = if same == all { Tone::Bad } else { Tone::Plain };
        pen.put(x, y, tone, theme.signs.levels[(same * top / all) as usize]);
        if known == moments.len() {
            break;
        }
    }
}
