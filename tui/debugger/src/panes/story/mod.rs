//! The body of the screen: a headline, the table of nodes, the picture of their messages, and the timeline.

mod axis;
mod canvas;
mod columns;
mod curve;
mod diagram;
pub(crate) mod drawn;
mod epidemic;
pub(super) mod footer;
mod headline;
pub(crate) mod labels;
mod lanes;
mod next_events;
mod picture;
mod pointing;
mod room;
mod routes;
mod rows;
pub(super) mod safety;
pub(crate) mod scene;
mod table;
mod timeline;
mod timeline_curves;
mod timeline_lane;
mod wires;

use orrery_sim::SimTime;
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect};

use crate::render::layout::{take_bottom, take_top};
use crate::render::text::{Line, Pen, draw_lines};
use crate::render::theme::Theme;
use crate::state::model::Model;
use crate::state::selection::Selection;
use pointing::Picture;
use timeline::Chart;

/// The lines that the headline takes even if it is shorter, so that the nodes keep their place.
const HEADLINE: usize = 3;
/// The most lines that the nodes can claim against the headline.
const NODES: usize = 8;
/// From this height on, the body has its timeline.
const USUAL: u16 = 18;
/// From this height on, it has blank lines between its parts, shows the next headline, and keeps its timeline beside the details.
const TALL: u16 = 28;

/// The parts of the body, each with its place.
struct Parts {
    headline: (Rect, Vec<Line>),
    picture: Rect,
    /// The line with the next headline.
    next: Rect,
    /// The list of what can happen next, which free play has in place of a timeline.
    list: Rect,
    timeline: Option<(Rect, Chart)>,
}

/// Draws the body into `area`, and returns where the parts of its picture are.
pub(crate) fn draw(model: &Model, theme: &Theme, area: Rect, buffer: &mut Buffer) -> Picture {
    let parts = arrange(model, theme, area);
    let (place, lines) = &parts.headline;
    draw_lines(&mut Pen::new(buffer, *place, theme), lines, 0);
    if !parts.next.is_empty() {
        Pen::new(buffer, parts.next, theme).line(0, 0, &headline::next(model));
    }
    let picture = picture::draw(model, theme, parts.picture, buffer);
    picture.highlight(model, theme, buffer);
    if !parts.list.is_empty() {
        let list = next_events::list(model, theme, parts.list.height.into());
        let lines: Vec<Line> = list.into_iter().map(|line| line.text).collect();
        draw_lines(&mut Pen::new(buffer, parts.list, theme), &lines, 0);
    }
    if let Some((place, chart)) = &parts.timeline {
        chart.draw(model, theme, &mut Pen::new(buffer, *place, theme));
    }
    picture
}

/// Where the parts of the picture are in a body with this area.
pub(crate) fn picture_in(model: &Model, area: Rect) -> Picture {
    draw(model, &model.theme(), area, &mut Buffer::empty(area))
}

/// The time at a click, if that is on the timeline of the body in `area`.
pub(crate) fn time_at(model: &Model, area: Rect, click: Position) -> Option<SimTime> {
    let (place, chart) = arrange(model, &model.theme(), area).timeline?;
    place.contains(click).then(|| chart.time_at(usize::from(click.x - place.x)))
}

/// The message or the timer at a click, if that is on the list of free play.
pub(crate) fn listed_at(model: &Model, area: Rect, click: Position) -> Option<Selection> {
    let theme = model.theme();
    let place = arrange(model, &theme, area).list;
    if !place.contains(click) {
        return None;
    }
    let list = next_events::list(model, &theme, place.height.into());
    list.get(usize::from(click.y - place.y))?.selection
}

fn arrange(model: &Model, theme: &Theme, area: Rect) -> Parts {
    let mut rest = Rect { x: area.x + 1, width: area.width.saturating_sub(2), ..area };
    let width = usize::from(rest.width);
    let is_tall = area.height >= TALL;
    let blank = usize::from(is_tall);
    let for_nodes = (model.session().header().nodes as usize + 2).min(NODES);
    let mut lines = if model.is_zoomed { vec![] } else { headline::lines(model, theme, width) };

    let mut list = Rect::default();
    let mut timeline = None;
    let mut next = Rect::default();
    if model.is_zoomed {
        return Parts { headline: (next, lines), picture: rest, next, list, timeline };
    }
    if model.is_time_stopped() {
        let share = if model.shows_details() { 2 } else { 3 };
        list = take_bottom(&mut rest, (usize::from(area.height) * share / 10).clamp(2, 10));
    } else if let Some(chart) = fitting_timeline(model, area, lines.len().max(HEADLINE) + for_nodes)
    {
        take_bottom(&mut rest, blank);
        timeline = Some((take_bottom(&mut rest, chart.height()), chart));
    }
    take_bottom(&mut rest, blank);
    if is_tall && model.follows_report() && !model.hides_future() && !model.shows_details() {
        next = take_bottom(&mut rest, 1);
        take_bottom(&mut rest, 1);
    }

    take_top(&mut rest, blank);
    let for_details = if model.shows_details() { room::MIN_DETAILS_HEIGHT } else { 0 };
    let most = usize::from(rest.height).saturating_sub(for_nodes + for_details + 2).max(HEADLINE);
    if lines.len() > most {
        // The last line ends with an ellipsis.
        let cut = lines.split_off(most - 1);
        lines.extend(cut.into_iter().reduce(Line::and));
    }
    let least = if area.height >= USUAL { HEADLINE } else { HEADLINE - 1 };
    let place = take_top(&mut rest, lines.len().max(least));
    take_top(&mut rest, blank);
    Parts { headline: (place, lines), picture: rest, next, list, timeline }
}

/// The timeline, if it has room beside the `needed` lines of the headline and the table.
fn fitting_timeline(model: &Model, area: Rect, needed: usize) -> Option<Chart> {
    let is_tall = area.height >= TALL;
    let is_asked_for = timeline_curves::height(model) > 0;
    let gives_way = model.shows_details() && !is_tall && !is_asked_for;
    if area.height < USUAL || model.is_free_play() || gives_way {
        return None;
    }
    let width = usize::from(area.width.saturating_sub(2));
    let free = usize::from(area.height).saturating_sub(needed);
    // Two bars on one line would misstate their times, so the diagram gives up half of its lines for a second one.
    let roomy = Chart::new(model, width, 3);
    let is_roomy = is_tall && roomy.height() + room::DIAGRAM_HEIGHT <= free;
    let chart = if is_roomy { roomy } else { Chart::new(model, width, 2) };
    let has_room = chart.height() + room::DIAGRAM_HEIGHT / 2 <= free;
    if has_room || is_asked_for { Some(chart) } else { None }
}
