//! The figure of the story view. It adds what the engine knows about time to the protocol's own columns.

use std::rc::Rc;

use orrery_harness::figure::{Emphasis, Figure, Grid, Layout, Shape};
use orrery_harness::session::NodeView;
use orrery_sim::Duration;
use orrery_sim::figure::{self as sketch, Cell};
use ratatui::buffer::Buffer;
use ratatui::layout::Rect;

use super::safety::{self, Fact};
use super::{is_opening, labels};
use crate::ui::panes::{cluster, figure, words};
use crate::ui::render::text::{Pen, clip};
use crate::ui::render::theme::{Theme, Tone};
use crate::ui::state::model::Model;

const CLOCK: &str = "clock";
const TIMEOUT: &str = "timeout";
/// The cells of a timer's bar, and of its name.
const BAR: usize = 7;
const TIMER_NAME: usize = 12;
/// From this width on, a timer has its name, and a clock both its offset and its rate.
const ROOMY: usize = 100;
/// Clocks that are closer than this many nanoseconds count as equal.
const SKEW: u64 = 1_000_000;
/// So many of the protocol's columns get their room before the timers.
const MAIN_COLUMNS: usize = 3;

/// What the figure has become.
pub(super) struct Drawn {
    pub height: usize,
    pub has_wall: bool,
}

pub(super) fn draw(model: &Model, theme: &Theme, area: Rect, buffer: &mut Buffer) -> Drawn {
    let facts = safety::facts(model);
    let margin = if facts.is_empty() { 0 } else { 2 };
    let inner = Rect { x: area.x + margin, width: area.width.saturating_sub(margin), ..area };
    let mut pen = Pen::new(buffer, inner, theme);
    let figure = model.session().figure().annotated(model.session().view());
    let emphasis = emphasis(model, &figure, &facts);
    // A legend comes with the first box. The lanes keep their place.
    let has_strips = figure.nodes.iter().any(|node| !node.sketch.strips.is_empty());
    let least = if has_strips { pen.height().min(figure.nodes.len() + 2) } else { 0 };
    let mut grid = grid(model, theme, figure, &emphasis, (pen.width(), pen.height()));
    grid.lines.truncate(pen.height());
    figure::draw_grid(&grid, (1, 1), &model.drawing.pointed, theme, &mut pen);

    let mut pen = Pen::new(buffer, area, theme);
    let mut has_wall = false;
    for (y, spans) in grid.lines.iter().enumerate() {
        if let Some(wall) = spans.first()
            && wall.text.contains(&emphasis.wall)
        {
            pen.wash_cells(margin.into(), y, wall.end(), Tone::Fault);
            has_wall = true;
        }
        let name = spans.first().filter(|span| span.shape == Shape::Heading && span.node.is_some());
        let own = facts.iter().filter(|fact| name.is_some_and(|name| fact.node == name.node));
        if let Some(letter) = own.map(|fact| fact.letter).min() {
            pen.put(0, y, Tone::Violation, letter);
            pen.wash_cells(0, y, 1, Tone::Selected);
        }
    }
    Drawn { height: grid.height().max(least), has_wall }
}

fn grid(
    model: &Model,
    theme: &Theme,
    mut figure: Figure,
    emphasis: &Emphasis,
    (width, height): (usize, usize),
) -> Grid {
    let view = model.session().view();
    let before = if is_opening(model) { None } else { model.drawing.before.clone() };
    let mut before = before.map(|before| before.annotated(view));
    let is_large = view.nodes.len() > cluster::MOST_NODES;
    if !is_large {
        let is_roomy = width >= ROOMY;
        let timers = view.nodes.iter().map(|node| timeout(model, theme, node, is_roomy)).collect();
        for (heading, cells) in [(CLOCK, clocks(model, is_roomy)), (TIMEOUT, timers)] {
            // Both figures get the same cells, because the passing of time is no change to mark.
            for figure in before.iter_mut().chain([&mut figure]) {
                add_column(figure, heading, &cells);
            }
        }
    }
    let has_chart = figure.is_crowd() || model.drawing.curve.is_some();
    let layout = Layout {
        width,
        height,
        is_ascii: theme.is_ascii(),
        against: before.as_ref(),
        focus: Some(model.selected),
        chart: if has_chart { model.chart(&figure) } else { None },
    };
    figure.emphasized(&layout, emphasis)
}

/// Adds a column, unless the protocol has its own of that name.
fn add_column(figure: &mut Figure, heading: &str, cells: &[Option<Cell>]) {
    let mut own = figure.nodes.iter().flat_map(|node| &node.sketch.columns);
    if own.any(|(other, _)| other == heading) || cells.iter().all(Option::is_none) {
        return;
    }
    for (node, cell) in figure.nodes.iter_mut().zip(cells) {
        if let Some(cell) = cell {
            Rc::make_mut(node).sketch.columns.push((heading.into(), cell.clone()));
        }
    }
}

/// What the last sentence, a violation or a lesson names must be visible.
fn emphasis(model: &Model, figure: &Figure, facts: &[Fact]) -> Emphasis {
    let last =
        model.animation.target().or_else(|| model.told_within(0..model.cursor() + 1).next_back());
    let mut texts = model.drawing.pointed.clone();
    texts.extend(facts.iter().map(|fact| fact.text.clone()));
    texts.extend(last.and_then(|event| model.told(event)));
    let text = texts.join(" ").to_lowercase();
    let said: Vec<&str> = labels::words_of(&text).collect();

    let mut emphasis = Emphasis::default();
    emphasis.has_captions = true;
    emphasis.last_columns = &[CLOCK, TIMEOUT];
    emphasis.nodes = figure::wanted_nodes(model);
    emphasis.nodes.extend(labels::named_nodes(&text));
    for pair in said.windows(2).filter(|pair| matches!(pair[0], "entry" | "index" | "slot")) {
        emphasis.boxes.extend(pair[1].parse::<u64>());
    }
    let sketches = figure.nodes.iter().take(cluster::MOST_NODES).map(|node| &node.sketch);
    let headings = sketches.flat_map(|sketch| &sketch.columns).map(|(heading, _)| heading.as_str());
    let named = headings.clone().filter(|heading| is_named(heading, &said));
    let ranked = ["side", "role"].into_iter().chain(named).chain([CLOCK]);
    emphasis.columns =
        ranked.chain(headings.take(MAIN_COLUMNS)).chain([TIMEOUT]).map(String::from).collect();

    let cut = model.index().link_changes(model.cursor()).last().and_then(|it| model.mark(*it));
    emphasis.wall = match cut.filter(|_| model.session().view().clogged.is_empty()) {
        Some(cut) => format!("partition since {}", words::short_time(cut.time)),
        None => String::from("network partition"),
    };
    emphasis
}

/// Whether one of the words is the first of a heading, in any form: `votes` names `voted for`.
fn is_named(heading: &str, said: &[&str]) -> bool {
    let first = labels::words_of(heading).next().unwrap_or(heading);
    let stem = first.trim_end_matches(['s', 'd']).trim_end_matches('e');
    said.iter().any(|word| *word == first || stem.len() >= 3 && word.starts_with(stem))
}

/// A bar for the time that is left of a node's next timer.
fn timeout(model: &Model, theme: &Theme, node: &NodeView, is_roomy: bool) -> Option<Cell> {
    if !node.is_up {
        return None;
    }
    let session = model.session();
    let timers = node.timers.iter().zip(session.timer_causes(node.id));
    let running = timers.filter_map(|((name, due), cause)| Some(((*due)?, name, *cause)));
    let (due, name, cause) = running.min()?;
    let length = due.since(model.mark(cause)?.time).as_nanos().max(1);
    // Scripts switch a timer off by making it longer than their run.
    if !model.is_free_play() && session.case().is_some_and(|case| length > case.stop_at.as_nanos())
    {
        return None;
    }
    let left = due.as_nanos().saturating_sub(model.shown_time().as_nanos()).min(length);
    let full = (u128::from(left) * BAR as u128).div_ceil(length.into()) as usize;
    let [filled, empty] = if theme.is_ascii() { ["#", "."] } else { ["■", "·"] };
    let bar = filled.repeat(full) + &empty.repeat(BAR - full);
    let tone = if full <= BAR / 3 { sketch::Tone::Warning } else { sketch::Tone::Plain };
    if !is_roomy {
        return Some(tone.on(bar));
    }
    let kind =
        clip(labels::words_of(name).next().unwrap_or(name), TIMER_NAME, theme.signs.ellipsis);
    Some(tone.on(format!("{bar} {kind:TIMER_NAME$}")))
}

/// How each clock deviates from true time. Empty if all agree.
fn clocks(model: &Model, is_roomy: bool) -> Vec<Option<Cell>> {
    let view = model.session().view();
    let clock = |node: &NodeView| {
        let rate = model.session().clock_rate(node.id);
        let offset = node.wall_clock.as_nanos().saturating_sub_unsigned(view.time.as_nanos());
        let mut parts = vec![];
        // A rate below one percent matters only by the offset that it causes.
        let is_drifting = rate.unsigned_abs() >= 10_000_000;
        if is_drifting {
            parts.push(orrery_harness::words::clock_rate(rate));
        }
        if offset.unsigned_abs() >= SKEW && (is_roomy || !is_drifting) {
            let sign = if offset < 0 { '-' } else { '+' };
            let size = words::rounded(Duration::from_nanos(offset.unsigned_abs() / SKEW * SKEW));
            parts.push(format!("{sign}{size:5}"));
        }
        (!parts.is_empty()).then(|| sketch::Tone::Warning.on(parts.join(" ")))
    };
    let cells: Vec<_> = view.nodes.iter().map(clock).collect();
    if cells.windows(2).all(|pair| pair[0] == pair[1]) { vec![] } else { cells }
}
