//! The pane of the network: its picture, and below it the partitions, the messages in flight and the clients.

use std::collections::BTreeMap;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use crate::render::text::{Line, Pen, draw_lines};
use crate::render::theme::{Theme, Tone};
use crate::state::model::Model;

use super::{cluster, words};

/// From this height on, the text below the picture always has two lines, so that the nodes do not move.
const ROOMY: u16 = 12;

/// Draws the pane's inside.
pub(crate) fn draw(model: &Model, theme: &Theme, area: Rect, buffer: &mut Buffer) {
    let view = model.session().view();
    let mut foot = vec![flights(model)];
    if area.height >= ROOMY {
        foot.insert(0, clients(model, theme));
    }
    let picture = Rect { height: area.height.saturating_sub(foot.len() as u16), ..area };
    if !cluster::draw(model, theme, picture, buffer) {
        draw_lines(
            &mut Pen::new(buffer, picture, theme),
            &rows(model, theme, area.width.into()),
            0,
        );
        if !view.closed.is_empty() {
            let cut =
                words::cut_words(&view.closed.to_vec(), model.session().header().nodes, theme);
            foot.insert(0, theme.line(Tone::Fault, format!("cut: {cut}")));
        }
    }
    let height = area.height.min(foot.len() as u16);
    let mut pen = Pen::new(buffer, Rect { y: area.bottom() - height, height, ..area }, theme);
    pen.clear();
    draw_lines(&mut pen, &foot, 0);
}

/// The numbers of messages, and their kinds.
pub(super) fn flights(model: &Model) -> Line {
    let theme = &model.theme();
    let view = model.session().view();
    let mut line = theme.line(Tone::Faint, format!("{} in flight", view.in_flight.len()));
    let mut kinds: BTreeMap<&str, usize> = BTreeMap::new();
    for flight in &view.in_flight {
        *kinds.entry(&flight.kind).or_default() += 1;
    }
    if !view.kept_back.is_empty() {
        line.add(Tone::Faint, format!(", {} held back", view.kept_back.len()));
    }
    for (kind, count) in kinds {
        line.add(Tone::Message, format!("  {count} {kind}"));
    }
    line
}

/// The last operation of each client.
fn clients(model: &Model, theme: &Theme) -> Line {
    let operations = &model.session().view().operations;
    let last: BTreeMap<_, _> = operations.iter().map(|it| (it.client, it)).collect();
    let mut line = theme.empty_line();
    for (client, operation) in last {
        line.add(Tone::Client, format!("{client} {} ", operation.asked));
        match &operation.ending {
            Some(ending) => line.add(Tone::Plain, format!("{} {ending}  ", theme.signs.to)),
            None => line.add(Tone::Faint, "waits  "),
        }
    }
    line
}

/// Many nodes, one after the other.
fn rows(model: &Model, theme: &Theme, width: usize) -> Vec<Line> {
    let nodes = &model.session().view().nodes;
    let labels: Vec<Line> = nodes.iter().map(|node| cluster::name(model, node, theme)).collect();
    let widest = labels.iter().map(Line::width).max().unwrap_or(0) + 1;
    let in_row = (width / widest).max(1);
    let row = |labels: &[Line]| {
        labels.iter().enumerate().fold(theme.empty_line(), |line, (place, label)| {
            line.pad_to(place * widest).and(label.clone())
        })
    };
    labels.chunks(in_row).map(row).collect()
}
