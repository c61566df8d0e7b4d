//! The space-time diagram: one line per event in the order of execution, time running downward, one lane
//! per node, an arrow on the line where a message arrives.

use std::cmp::Ordering;
use std::iter::successors;
use std::ops::Range;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use orrery_harness::session::{Row, RowKind};
use orrery_harness::{Mark, MarkKind};
use orrery_sim::NodeId;

use crate::ui::input::action::{Action, Pane};
use crate::ui::input::keys::key_of;
use crate::ui::input::mouse::Mouse;
use crate::ui::navigation::index::DiagramLine;
use crate::ui::render::frame::{self, Caption};
use crate::ui::render::text::{Line, Pen};
use crate::ui::render::theme::{Theme, Tone};
use crate::ui::state::model::Model;

use super::lanes::{Lanes, Strip};
use super::words;

/// The column of the time: after the cursor and the mark.
const TIME_AT: usize = 3;
/// The columns that a long label needs.
const LABEL: usize = 52;
/// The letters that a name keeps above its lane, if the text has room.
const NAME: usize = 7;
/// With more nodes, most lanes would be empty, so the text names the nodes.
const LANES: usize = 8;

/// Where things are on a line.
struct Columns {
    lanes: Lanes,
    lanes_at: usize,
    text_at: usize,
}

/// Draws the diagram with its frame.
pub(crate) fn draw(model: &Model, theme: &Theme, title: Line, area: Rect, buffer: &mut Buffer) {
    let columns = columns(model, usize::from(area.width.saturating_sub(2)));
    let caption = Caption {
        title: with_window(model, title, &columns.lanes),
        position: if model.is_free_play() {
            String::new()
        } else {
            format!("event {} of {}", model.cursor(), model.last())
        },
        is_focused: model.focus == Pane::SpaceTime,
    };
    let inner = frame::draw(&caption, theme, area, buffer);
    let mut pen = Pen::new(buffer, inner, theme);
    draw_heading(model, &columns, &mut pen);
    for (lines, y) in window(model, area).into_iter().zip(1..) {
        match lines {
            [line] => draw_line(model, theme, &columns, *line, y, &mut pen),
            folded => draw_fold(model, theme, &columns, folded, y, &mut pen),
        }
    }
}

/// The visible lines around the cursor, without those of nodes that have no lane. Lines that are folded come together.
/// The cursor stays at three fifths of the height, except near both ends.
fn window(model: &Model, area: Rect) -> Vec<&[DiagramLine]> {
    let height = usize::from(area.height.saturating_sub(3));
    let (lines, cursor) = (model.index().lines(), model.index().line_of(model.cursor()));
    let at = |place: usize| Some(fold(model, lines.get(place)?.event).unwrap_or(place..place + 1));
    let seen = |places: Range<usize>| {
        let event = lines[places.start].event;
        let node = model.mark(event).and_then(|mark| mark.node);
        let is_hidden = places.len() == 1 && node.is_some_and(|node| model.hidden.contains(&node));
        (event == model.cursor() || !is_hidden).then(|| &lines[places])
    };
    let below = successors(at(cursor), |last| at(last.end)).filter_map(seen);
    let below: Vec<_> = below.take(height).collect();
    let above = successors(at(cursor), |last| at(last.start.checked_sub(1)?)).skip(1);
    let above: Vec<_> =
        above.filter_map(seen).take((height * 3 / 5).max(height - below.len())).collect();
    above.into_iter().rev().chain(below).take(height).collect()
}

/// The lines that are folded with that of a routine event. The cursor, the violation and marked events keep their lines,
/// and so do the neighbours of a cursor that steps through routine events.
fn fold(model: &Model, event: u64) -> Option<Range<usize>> {
    let (index, here) = (model.index(), model.cursor());
    let is_searching = model.search.is_some() || model.watches.asked.is_some();
    let stretch =
        index.routine_around(event).filter(|_| !model.drawing.is_unfolded && !is_searching)?;
    let (mut first, mut last) = (*stretch.start(), *stretch.end());
    let near = (here.saturating_sub(2)..=here + 2).filter(|_| stretch.contains(&here));
    for kept in near.chain(index.violation()).chain(model.branches.here().marks.keys().copied()) {
        match kept.cmp(&event) {
            Ordering::Less => first = first.max(kept + 1),
            Ordering::Equal => return None,
            Ordering::Greater => last = last.min(kept - 1),
        }
    }
    Some(index.line_of(first)..index.line_of(last) + 1)
}

fn draw_fold(
    model: &Model,
    theme: &Theme,
    columns: &Columns,
    lines: &[DiagramLine],
    y: usize,
    pen: &mut Pen<'_>,
) {
    let Some(DiagramLine { event, .. }) = lines.last().copied() else { return };
    let strip = Strip::new(&columns.lanes, model.index(), event, theme);
    for (x, (_, sign)) in strip.cells().iter().enumerate() {
        pen.put(columns.lanes_at + x, y, Tone::Faint, sign);
    }
    let is_open = event == model.last() && !model.session().is_complete();
    let count = if is_open { String::from("only") } else { lines.len().to_string() };
    pen.put(
        columns.text_at,
        y,
        Tone::Faint,
        &format!("{} {count} routine events", theme.signs.ellipsis),
    );
    if model.cursor() < event {
        pen.put(0, y, Tone::Faint, theme.signs.future);
    }
}

/// What a cell of the diagram shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Spot {
    /// The name of a node.
    Node(NodeId),
    /// An event; 0 is the start of the run.
    Event(u64),
}

/// What is below the mouse in the diagram with this area.
pub(crate) fn spot(model: &Model, area: Rect, mouse: Mouse) -> Option<Spot> {
    let y = usize::from(mouse.y).checked_sub(usize::from(area.y) + 1)?;
    let x = usize::from(mouse.x).saturating_sub(usize::from(area.x) + 1);
    if let Some(line) = y.checked_sub(1) {
        return window(model, area).get(line).map(|lines| Spot::Event(lines[0].event));
    }
    let columns = columns(model, usize::from(area.width.saturating_sub(2)));
    let distance = |node: &NodeId| {
        columns
            .lanes
            .column(*node)
            .map_or(usize::MAX, |column| x.abs_diff(columns.lanes_at + column))
    };
    columns.lanes.nodes().min_by_key(distance).map(Spot::Node)
}

fn columns(model: &Model, width: usize) -> Columns {
    let lanes_at = TIME_AT + words::seconds(model.end()).len() + 1;
    let text = match width {
        70.. => 26,
        50..70 => 20,
        _ => 12,
    };
    let nodes = NodeId::all(model.session().header().nodes);
    let nodes: Vec<NodeId> = nodes.filter(|node| !model.hidden.contains(node)).collect();
    let nodes = if LANES < nodes.len() && !model.drawing.is_unfolded { vec![] } else { nodes };
    // Lanes move together for the labels, but none of the first ones disappears for them.
    let wanted = width.saturating_sub(lanes_at + LABEL).max(Lanes::narrowest(nodes.len()));
    let groups = model.session().groups();
    let named = nodes.iter().filter(|node| groups.of(**node).is_some());
    let spacing = named.map(|node| groups.name_of(*node).len().min(NAME) + 1).max();
    let wanted = wanted.max(1 + nodes.len() * spacing.unwrap_or(0));
    let lanes =
        Lanes::fit(wanted.min(width.saturating_sub(lanes_at + text)), nodes, model.selected);
    let text_at = lanes_at + lanes.width() + usize::from(lanes.is_window());
    Columns { lanes, lanes_at, text_at }
}

fn with_window(model: &Model, title: Line, lanes: &Lanes) -> Line {
    let mut title = title;
    if lanes.is_window()
        && let (Some(first), Some(last)) = (lanes.nodes().next(), lanes.nodes().last())
    {
        title.add(Tone::Faint, format!("{first}-{last} of {} (h/l) ", lanes.total()));
    }
    if !model.hidden.is_empty() {
        let key = key_of(&Action::ShowAll);
        title.add(Tone::Faint, format!("{} hidden ({key} shows them) ", model.hidden.len()));
    }
    title
}

fn draw_heading(model: &Model, columns: &Columns, pen: &mut Pen<'_>) {
    pen.put(TIME_AT, 0, Tone::Faint, "t(s)");
    let groups = model.session().groups();
    for node in columns.lanes.nodes() {
        let Some(column) = columns.lanes.column(node) else { continue };
        let name = abbreviated(&groups.name_of(node), columns.lanes.spacing() - 1);
        // A name is centred over its lane as far as it can without touching its neighbour.
        let at = columns.lanes_at + column - usize::from(name.len() > 2 || !groups.is_empty());
        let tone = if node == model.selected { Tone::Selected } else { Tone::Title };
        pen.put(at, 0, tone, &name);
    }
    pen.put(columns.text_at, 0, Tone::Faint, "event");
}

/// A name that is too long keeps its first letters and its number: `work2`.
fn abbreviated(name: &str, width: usize) -> String {
    let word = name.trim_end_matches(|sign: char| sign.is_ascii_digit());
    let number = &name[word.len()..];
    let letters = width.saturating_sub(number.len()).max(1);
    format!("{word:.letters$}{number}")
}

fn draw_line(
    model: &Model,
    theme: &Theme,
    columns: &Columns,
    line: DiagramLine,
    y: usize,
    pen: &mut Pen<'_>,
) {
    let (here, signs) = (model.cursor(), &theme.signs);
    let is_future = here < line.event;
    let shade = |tone| if is_future { Tone::Faint } else { tone };
    // A message that arrives later but has already been sent is in transit.
    let is_on_its_way = is_future
        && model.mark(line.event).is_some_and(|mark| {
            matches!(mark.kind, MarkKind::Arrive(_))
                && mark.cause().is_some_and(|sent| sent <= here)
        });
    let mut strip = Strip::new(&columns.lanes, model.index(), line.event, theme);
    let text = match words::shown_row(model, line.event) {
        None => start_line(model),
        Some(row) if line.is_lost => {
            strip.draw_lost(&row);
            lost_line(&row, theme)
        }
        Some(row) => {
            if let Some(tone) = super::message_tone::of_arrival(model, &row) {
                strip.message_tone = tone;
            }
            strip.draw_row(&row, origin(model, &row));
            if let Some((sign, tone)) = words::mark(&Mark::of(&row), theme) {
                pen.put(1, y, tone, sign);
            }
            pen.put(TIME_AT, y, shade(Tone::Plain), &words::seconds(row.time));
            let is_far = row_is_far(&row, &columns.lanes);
            let is_end = !model.is_free_play() && model.index().violation() == Some(row.number);
            let stall = is_end.then(|| words::stall(model)).flatten();
            let text = words::row_line(&row, model.session().header().nodes, theme, is_far);
            stall.into_iter().fold(text, |text, stall| text.then(Tone::Plain, " ").and(stall))
        }
    };
    for (x, (tone, sign)) in strip.cells().iter().enumerate() {
        let is_way = is_on_its_way && *tone == Tone::Message;
        pen.put(columns.lanes_at + x, y, if is_way { *tone } else { shade(*tone) }, sign);
    }
    let is_hit = model.search.as_ref().is_some_and(|it| it.hits.binary_search(&line.event).is_ok())
        || model.watches.is_asked_for(line.event);
    let end = pen.line(columns.text_at, y, &shaded(text, is_future));
    if !line.is_lost && is_hit {
        pen.wash_cells(columns.text_at, y, end - columns.text_at, Tone::Hit);
    }
    if !line.is_lost {
        let is_marked = model.branches.here().marks.contains_key(&line.event);
        let letter = if is_marked { "m" } else { "b" };
        if is_marked || model.watches.is_stop(line.event) {
            pen.put(2, y, Tone::Key, letter);
        }
    }
    if is_future {
        pen.put(0, y, Tone::Faint, signs.future);
    } else if line.event == here && !line.is_lost {
        pen.put(0, y, Tone::Focus, signs.cursor);
        pen.wash(y, Tone::Cursor);
    }
}

/// Everything that has not happened yet is faint.
fn shaded(line: Line, is_future: bool) -> Line {
    if !is_future {
        return line;
    }
    let text: String = line.pieces().iter().map(|(_, text)| text.as_str()).collect();
    Line::of(Tone::Faint, text)
}

fn start_line(model: &Model) -> Line {
    let theme = &model.theme();
    let words = if model.last() == 0 { "nothing happens in this run" } else { "start of the run" };
    theme.line(Tone::Faint, words)
}

fn lost_line(row: &Row, theme: &Theme) -> Line {
    let lost: Vec<&str> =
        row.sent.iter().filter(|sent| sent.is_lost).map(|sent| sent.kind.as_str()).collect();
    let kind = lost.first().copied().unwrap_or_default();
    let words = if lost.len() == 1 {
        format!("{kind} lost in flight")
    } else {
        format!("{} {kind} lost in flight", lost.len())
    };
    theme.line(Tone::Lost, words)
}

/// If the sender of a message has no lane: the last node with a lane among the causes of the message.
fn origin(model: &Model, row: &Row) -> Option<NodeId> {
    let RowKind::Arrive { message, .. } = &row.kind else { return None };
    if !model.hidden.contains(&message.from) {
        return Some(message.from);
    }
    let mut cause = row.cause;
    while let Some(mark) = cause.and_then(|event| model.mark(event)) {
        if let Some(node) = mark.node.filter(|node| !model.hidden.contains(node)) {
            return Some(node);
        }
        cause = mark.cause();
    }
    None
}

/// Whether one end of the row's message is not visible, so that it must be named.
fn row_is_far(row: &Row, lanes: &Lanes) -> bool {
    let RowKind::Arrive { message, .. } = &row.kind else { return false };
    lanes.column(message.from).is_none() || lanes.column(message.to).is_none()
}
