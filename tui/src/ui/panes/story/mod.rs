//! The story view: what has held, the figure, and the sentences on the lanes of the nodes. A large screen adds the network and
//! the operations of clients.

mod diagram;
mod foot;
pub(in crate::ui) mod labels;
mod operations;
pub(super) mod safety;
mod script;
mod table;

use orrery_harness::standing::{Obstacle, lasting_faults};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::{cluster, figure, network};
use crate::ui::render::text::{Line, Pen, draw_lines};
use crate::ui::render::theme::{Theme, Tone};
use crate::ui::state::model::Model;

/// The lines that the lanes keep, however large the figure is, and the other way round.
const LANES: usize = 3;
const FIGURE: usize = 4;
/// From these heights on, the view has its lines of properties and progress, and blank lines between its parts.
const USUAL: u16 = 16;
const AIRY: u16 = 28;
/// The smallest width with the network beside the lanes.
const WIDE: u16 = 116;
/// The fewest and the most lines of the network.
const NETWORK: (u16, u16) = (12, 19);

/// Draws the view between the first line and the keys.
pub(in crate::ui) fn draw(model: &Model, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let mut rest = Rect { x: area.x + 1, width: area.width.saturating_sub(2), ..area };
    let width = usize::from(rest.width);
    let height = usize::from(area.height);
    let gap = usize::from(area.height >= AIRY);
    let mut write = |place: Rect, lines: &[Line]| {
        draw_lines(&mut Pen::new(buffer, place, theme), lines, 0);
    };
    if area.height >= USUAL {
        write(take_top(&mut rest, 1 + gap), &[safety::properties(model, theme, width)]);
    }
    if model.has_offers() {
        let lines = foot::offers(model, theme, (height * 3 / 10).min(10));
        write(take_bottom(&mut rest, lines.len()), &lines);
    } else if area.height >= USUAL {
        write(take_bottom(&mut rest, 1), &[foot::progress(model, theme, width)]);
    }
    take_bottom(&mut rest, gap);

    let facts = figure::remarks(model).into_iter().chain(figure::stall(model));
    let facts: Vec<Line> = facts.flat_map(|line| line.wrap(width, 2)).collect();
    let free = usize::from(rest.height).saturating_sub(facts.len());
    let room = free.saturating_sub(LANES.max(free * 3 / 8)).max(FIGURE);
    let place = Rect { height: rest.height.min(room as u16), ..rest };
    let drawn = table::draw(model, theme, place, buffer);
    take_top(&mut rest, drawn.height);
    draw_lines(&mut Pen::new(buffer, take_top(&mut rest, facts.len()), theme), &facts, 0);
    if rest.height > 10 {
        take_top(&mut rest, 1);
    }

    let nodes = model.session().view().nodes.len();
    if rest.width >= WIDE && rest.height >= NETWORK.0 && (2..=cluster::MOST_NODES).contains(&nodes)
    {
        let width = rest.width * 3 / 8;
        draw_beside(model, theme, Rect { x: rest.right() - width, width, ..rest }, buffer);
        rest.width -= width + 2;
    }
    diagram::draw(model, theme, faults(model, drawn.has_wall), &mut Pen::new(buffer, rest, theme));
}

/// Draws the network, and below it the operations.
fn draw_beside(model: &Model, theme: &Theme, mut area: Rect, buffer: &mut Buffer) {
    let spare = area.height - NETWORK.0;
    let has_operations = model.session().header().clients > 0 && spare >= 4;
    let below = if has_operations { spare.min(8) } else { 0 };
    let height = (area.height - below).min(NETWORK.1);
    let mut picture = take_top(&mut area, height.into());
    let caption = take_bottom(&mut picture, 1);
    cluster::draw(model, theme, picture, buffer);
    Pen::new(buffer, caption, theme).line(0, 0, &network::flights(model));
    if has_operations {
        take_top(&mut area, 1);
        operations::draw(model, theme, &mut Pen::new(buffer, area, theme));
    }
}

/// The faults that last. A partition needs no words if the figure has its wall.
fn faults(model: &Model, has_wall: bool) -> Line {
    let mut line = Line::default();
    for fault in lasting_faults(model.session().view()) {
        if !(has_wall && matches!(fault, Obstacle::Partition(_))) {
            line.add(Tone::Fault, format!("{fault}. "));
        }
    }
    line
}

/// Whether the story has not begun.
fn is_opening(model: &Model) -> bool {
    model.cursor() <= model.drawing.start
        && !model.is_animating()
        && model.told_within(0..model.cursor() + 1).next().is_none()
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
