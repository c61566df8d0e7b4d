//! The story view: a headline, the nodes with the messages of the current unit, and the timeline.

mod axis;
mod canvas;
mod columns;
mod curve;
pub(crate) mod drawn;
mod epidemic;
mod fates;
mod foot;
pub(super) mod footer;
mod headline;
pub(in crate::ui) mod labels;
mod message_list;
mod picture;
mod pointing;
mod room;
mod routes;
pub(super) mod safety;
pub(crate) mod scene;
mod table;
mod timeline;
mod timeline_lane;
mod wires;

use orrery_sim::SimTime;
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use crate::ui::input::mouse::Mouse;
use crate::ui::render::text::{Line, Pen, draw_lines};
use crate::ui::render::theme::Theme;
use crate::ui::state::model::Model;
use crate::ui::state::selection::Selection;
use drawn::DrawnMessage;
use pointing::Picture;
use timeline::Chart;

/// The lines that the headline takes even if it is shorter, so that the nodes keep their place.
const HEADLINE: usize = 3;
/// The most lines that the nodes can claim against the headline.
const NODES: usize = 8;
/// With so many lines to spare, the parts have blank lines between them.
const SPARE: usize = 8;
/// From these heights on, the view has its timeline and blank lines, and shows the next headline.
const USUAL: u16 = 18;
const TALL: u16 = 30;
/// The fewest lines of the list of offers: its title and the selected line.
const MIN_LIST: usize = 2;

/// The parts of the view, each with its place.
struct Parts {
    headline: (Rect, Vec<Line>),
    picture: Rect,
    /// The next headline.
    next: (Rect, Vec<Line>),
    /// The list of offers. It takes the place of the next headline and the timeline, so that a selection does not move the picture.
    list: Option<Rect>,
    timeline: Option<(Rect, Chart)>,
}

/// Draws the view between the first line and the keys. Returns the messages of its picture.
pub(in crate::ui) fn draw(
    model: &Model,
    theme: &Theme,
    area: Rect,
    buffer: &mut Buffer,
) -> Vec<DrawnMessage> {
    let parts = arrange(model, theme, area);
    for (place, lines) in [&parts.headline, &parts.next] {
        draw_lines(&mut Pen::new(buffer, *place, theme), lines, 0);
    }
    let picture = draw_picture(model, theme, parts.picture, buffer);
    picture.highlight(model, theme, buffer);
    if let Some(place) = parts.list {
        let list = foot::list(model, theme, place.as_size());
        let lines: Vec<Line> = list.into_iter().map(|line| line.text).collect();
        draw_lines(&mut Pen::new(buffer, place, theme), &lines, 0);
    }
    if let Some((place, chart)) = &parts.timeline {
        chart.draw(model, theme, &mut Pen::new(buffer, *place, theme));
    }
    picture.messages
}

/// The time below the mouse, if that is on the timeline of the view in `area`.
pub(in crate::ui) fn time_at(model: &Model, area: Rect, mouse: Mouse) -> Option<SimTime> {
    let theme = model.theme();
    let (place, chart) = arrange(model, &theme, area).timeline?;
    let is_inside = place.contains((mouse.x, mouse.y).into());
    is_inside.then(|| chart.time_at(usize::from(mouse.x - place.x)))
}

/// The offer below the mouse, in the view in `area`.
pub(in crate::ui) fn selection_at(model: &Model, area: Rect, mouse: Mouse) -> Option<Selection> {
    let theme = model.theme();
    let parts = arrange(model, &theme, area);
    let position = (mouse.x, mouse.y).into();
    if let Some(place) = parts.list.filter(|place| place.contains(position)) {
        let list = foot::list(model, &theme, place.as_size());
        return list.get(usize::from(mouse.y - place.y))?.selection;
    }
    if !parts.picture.contains(position) {
        return None;
    }
    draw_picture(model, &theme, parts.picture, &mut Buffer::empty(area)).selection_at(position)
}

fn draw_picture(model: &Model, theme: &Theme, area: Rect, buffer: &mut Buffer) -> Picture {
    let mut pen = Pen::new(buffer, area, theme);
    let messages = picture::draw(model, theme, &mut pen);
    Picture { messages, nodes: pen.into_node_areas() }
}

fn arrange(model: &Model, theme: &Theme, area: Rect) -> Parts {
    let mut rest = Rect { x: area.x + 1, width: area.width.saturating_sub(2), ..area };
    let width = usize::from(rest.width);
    let height = usize::from(area.height);
    let is_usual = area.height >= USUAL;
    let is_tall = area.height >= TALL;
    let for_nodes = (model.session().header().nodes as usize + 2).min(NODES);
    let mut lines = headline::lines(model, theme, width);

    take_bottom(&mut rest, usize::from(is_tall));
    let mut timeline = None;
    if is_usual && !model.is_free_play() {
        // Overlapping bars share a line if the headline needs the room.
        let room = height.saturating_sub(lines.len() + for_nodes + 2);
        let most_lanes = if is_tall { 3 } else { 2 };
        let mut charts = (1..=most_lanes).rev().map(|lanes| Chart::new(model, width, lanes));
        if let Some(chart) = charts.find(|chart| chart.height() <= room) {
            timeline = Some((take_bottom(&mut rest, chart.height()), chart));
        }
    }
    let mut next = if model.is_time_stopped() {
        vec![Line::default(); (height * 3 / 10).min(10)]
    } else if is_tall && model.follows_report() && !model.hides_future() {
        vec![Line::default(), headline::next(model), Line::default()]
    } else {
        // A blank line above the timeline, if the nodes can spare it.
        vec![
            Line::default();
            usize::from(usize::from(rest.height) >= lines.len() + for_nodes + SPARE)
        ]
    };
    let next_place = take_bottom(&mut rest, next.len());
    let mut list = None;
    if model.is_time_stopped() || model.selection().is_some() {
        let below = usize::from(area.bottom() - rest.bottom());
        take_bottom(&mut rest, MIN_LIST.saturating_sub(below));
        list = Some(Rect { y: rest.bottom(), height: area.bottom() - rest.bottom(), ..rest });
        next.clear();
        timeline = None;
    }
    let next = (next_place, next);

    let room = usize::from(rest.height).saturating_sub(for_nodes).max(HEADLINE);
    take_top(&mut rest, usize::from(is_usual && lines.len() + 2 <= room));
    if lines.len() > room {
        // The last line ends with an ellipsis.
        let cut = lines.split_off(room - 1);
        lines.extend(cut.into_iter().reduce(Line::and));
    }
    let least = if is_usual { HEADLINE } else { HEADLINE - 1 };
    let place = take_top(&mut rest, lines.len().max(least));
    take_top(&mut rest, usize::from(is_usual && lines.len() + 2 <= room || is_tall));
    Parts { headline: (place, lines), picture: rest, next, list, timeline }
}

fn take_top(area: &mut Rect, lines: usize) -> Rect {
    let taken = Rect { height: area.height.min(lines as u16), ..*area };
    area.y += taken.height;
    area.height -= taken.height;
    taken
}

fn take_bottom(area: &mut Rect, lines: usize) -> Rect {
    let height = area.height.min(lines as u16);
    area.height -= height;
    Rect { y: area.bottom(), height, ..*area }
}
