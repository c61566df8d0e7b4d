//! The figure of the story view, with as many lines for each node as its messages need.

use std::collections::BTreeMap;
use std::rc::Rc;

use orrery_harness::figure::circle::Circle;
use orrery_harness::figure::{Emphasis, Figure, Grid, Layout, NodeFigure, Shape, Span};
use orrery_harness::marks::leads;
use orrery_harness::session::NodeView;
use orrery_sim::figure::{self as sketch, Cell};
use orrery_sim::units::Purpose;
use orrery_sim::{Duration, NodeId};

use super::headline::is_opening;
use super::labels;
use super::safety::{self, Fact};
use crate::ui::panes::{cluster, figure, words};
use crate::ui::render::text::Pen;
use crate::ui::render::theme::{Theme, Tone};
use crate::ui::state::model::Model;

const CLOCK: &str = "clock";
const WALL: &str = "partition";
/// From this width on, a clock has both its offset and its rate.
const ROOMY: usize = 100;
/// Clocks that are closer than this many nanoseconds count as equal.
const SKEW: u64 = 1_000_000;
/// The columns for the letter of a fact.
const MARGIN: usize = 2;

/// The nodes at the cursor.
pub(super) struct Table<'a> {
    pub model: &'a Model,
    pub theme: &'a Theme,
    /// Whether it has only the main columns of its protocol.
    pub is_brief: bool,
    figure: Figure,
    /// The figure at the last headline.
    before: Option<Figure>,
    facts: Vec<Fact>,
    emphasis: Emphasis,
}

/// Where a table has drawn its nodes.
#[derive(Default)]
pub(super) struct Rows {
    /// The line of each node.
    pub nodes: BTreeMap<NodeId, usize>,
    /// The lines of the walls between the sides of a partition.
    pub walls: Vec<usize>,
    /// The lines that each node has.
    pub pitch: usize,
}

/// The node whose row a line is.
fn node_of(line: &[Span]) -> Option<NodeId> {
    line.first().filter(|span| span.shape == Shape::Heading)?.node
}

fn is_wall(line: &[Span]) -> bool {
    matches!(line, [span] if span.part == Emphasis::WALL)
}

/// The lines of a grid down to the row of its last node, and the number of these rows.
pub(super) fn extent(grid: &Grid) -> (usize, usize) {
    let last = grid.lines.iter().rposition(|line| node_of(line).is_some());
    let nodes = grid.lines.iter().filter(|line| node_of(line).is_some()).count();
    (last.map_or(0, |last| last + 1), nodes)
}

impl<'a> Table<'a> {
    pub(super) fn new(model: &'a Model, theme: &'a Theme) -> Self {
        let view = model.session().view();
        let facts = safety::facts(model);
        let before = if is_opening(model) { None } else { model.drawing.before.clone() };
        let figure = model.session().figure().annotated(view);
        let mut table = Self {
            model,
            theme,
            is_brief: model.follows_report() && model.drawing.pointed.is_empty(),
            emphasis: emphasis(model, &figure, &facts),
            figure,
            before: before.map(|before| before.annotated(view)),
            facts,
        };
        if view.nodes.len() <= cluster::MOST_NODES {
            table.restyle();
        }
        table
    }

    /// Leaves out what a class need not read, and makes leaders and crashed nodes stand out.
    fn restyle(&mut self) {
        let signs = &self.theme.signs;
        // A proposer of Paxos has the role of a leader for one ballot.
        let has_leaders =
            self.model.walkthrough().map_or_else(|| self.has_strips(), |it| !it.has_decisions());
        let facts: Vec<String> = self.facts.iter().map(|fact| fact.text.to_lowercase()).collect();
        let cited: Vec<&str> = facts.iter().flat_map(|text| labels::words_of(text)).collect();
        // The columns are about each node's present transaction, which need not be the violated one.
        let violated = self.model.walkthrough().and_then(|it| it.units().get(it.violated()?));
        let is_past = !self.facts.is_empty()
            && violated.is_some_and(|unit| {
                unit.purpose == Purpose::Transaction && unit.outcomes.len() > 1
            });
        for figure in self.before.iter_mut().chain([&mut self.figure]) {
            for node in figure.nodes.iter_mut().map(Rc::make_mut) {
                if is_past {
                    node.sketch.columns.clear();
                }
                let status = &mut node.status.text;
                if node.is_down {
                    *status = format!("{} DOWN", signs.crash);
                } else if has_leaders && node.status.tone == sketch::Tone::Good && leads(status) {
                    *status = format!("{} {}", signs.star, status.to_uppercase());
                }
                if self.is_brief {
                    abridge(node, &cited);
                }
            }
        }
    }

    pub(super) fn has_strips(&self) -> bool {
        self.figure.nodes.iter().any(|node| !node.sketch.strips.is_empty())
    }

    /// Whether each node has exactly one row, and no other form stands beside the rows.
    pub(super) fn has_row_for_each(&self, grid: &Grid) -> bool {
        let rows = grid.lines.iter().filter_map(|line| node_of(line));
        let has_chart = self.model.drawing.curve.is_some();
        rows.count() == self.figure.nodes.len() && !has_chart && Circle::of(&self.figure).is_none()
    }

    fn margin(&self) -> usize {
        if self.facts.is_empty() { 0 } else { MARGIN }
    }

    /// Its layout in this room, with the margin.
    pub(super) fn grid(&self, width: usize, height: usize) -> Grid {
        let model = self.model;
        let mut figure = self.figure.clone();
        let mut before = self.before.clone();
        let is_large = figure.nodes.len() > cluster::MOST_NODES;
        if !is_large {
            let cells = clocks(model, width >= ROOMY);
            // Both figures get the same cells, because the passing of time is no change to mark.
            for figure in before.iter_mut().chain([&mut figure]) {
                add_column(figure, CLOCK, &cells);
            }
        }
        let has_chart = (is_large && figure.is_crowd()) || model.drawing.curve.is_some();
        let layout = Layout {
            width: width.saturating_sub(self.margin()),
            height,
            is_ascii: self.theme.is_ascii(),
            against: before.as_ref(),
            focus: Some(model.selected),
            chart: if has_chart { model.chart(&figure) } else { None },
        };
        let mut grid = figure.emphasized(&layout, &self.emphasis);
        grid.lines.truncate(height);
        for span in grid.lines.iter_mut().flatten() {
            span.x += self.margin();
        }
        grid
    }

    /// Draws a grid with `pitch` lines for each node, and its walls across the whole width.
    pub(super) fn draw(&self, grid: &Grid, pitch: usize, pen: &mut Pen<'_>) -> Rows {
        let mut rows = Rows { pitch, ..Rows::default() };
        let mut spaced = Grid::default();
        let last = grid.lines.iter().rposition(|line| node_of(line).is_some());
        for (place, line) in grid.lines.iter().enumerate() {
            if is_wall(line) {
                rows.walls.push(spaced.height());
                spaced.lines.resize_with(spaced.height() + 1 + usize::from(pitch > 3), Vec::new);
                continue;
            }
            let node = node_of(line);
            rows.nodes.extend(node.map(|node| (node, spaced.height())));
            spaced.lines.push(line.clone());
            if node.is_some() && Some(place) != last {
                // A wall takes the place of one blank line.
                let is_before_wall = pitch > 3 && is_wall(&grid.lines[place + 1]);
                let blank = pitch - 1 - usize::from(is_before_wall);
                spaced.lines.resize_with(spaced.height() + blank, Vec::new);
            }
        }
        figure::draw_grid(&spaced, (1, 1), &self.model.drawing.pointed, self.theme, pen);
        for y in &rows.walls {
            pen.put(0, *y, Tone::Lost, &self.theme.signs.cut.repeat(pen.width()));
            pen.put(pen.width().min(grid.width()) / 3, *y, Tone::Fault, &format!(" {WALL} "));
        }
        for (node, y) in &rows.nodes {
            let own = self.facts.iter().filter(|fact| fact.node == Some(*node));
            if let Some(letter) = own.map(|fact| fact.letter).min() {
                pen.put(0, *y, Tone::Violation, letter);
            }
        }
        rows
    }
}

/// Keeps the main columns of a node and those that are `cited`, and one word of each detail.
fn abridge(node: &mut NodeFigure, cited: &[&str]) {
    let sketch = &mut node.sketch;
    let main = sketch.main_columns;
    if !main.is_empty() {
        sketch
            .columns
            .retain(|(heading, _)| main.contains(&heading.as_str()) || is_named(heading, cited));
    }
    // A violation can be about the values in the boxes.
    if cited.is_empty() {
        for (number, detail) in &mut sketch.details {
            if let Some(word) = sketch.short_details.get(number) {
                *detail = String::from(*word);
            }
        }
    }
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
    let coming = model.animation.target().and_then(|event| model.sentences_at(event).pop());
    let sentence = coming.or_else(|| Some(model.last_sentence()?.1));
    let mut texts = model.drawing.pointed.clone();
    texts.extend(facts.iter().map(|fact| fact.text.clone()));
    texts.extend(sentence.map(|sentence| sentence.text));
    let text = texts.join(" ").to_lowercase();
    let said: Vec<&str> = labels::words_of(&text).collect();

    let mut emphasis = Emphasis::default();
    emphasis.has_captions = true;
    emphasis.last_columns = &[CLOCK];
    emphasis.nodes = figure::wanted_nodes(model);
    emphasis.nodes.extend(labels::named_nodes(&text));
    for pair in said.windows(2).filter(|pair| matches!(pair[0], "entry" | "index" | "slot")) {
        emphasis.boxes.extend(pair[1].parse::<u64>());
    }
    let sketches = figure.nodes.iter().take(cluster::MOST_NODES).map(|node| &node.sketch);
    let headings = sketches.flat_map(|sketch| &sketch.columns).map(|(heading, _)| heading.as_str());
    let named = headings.filter(|heading| is_named(heading, &said));
    let ranked = ["side", "role"].into_iter().chain(named).chain([CLOCK]);
    emphasis.columns = ranked.map(String::from).collect();
    emphasis
}

/// Whether one of the words is the first of a heading, in any form: `votes` names `voted for`.
fn is_named(heading: &str, said: &[&str]) -> bool {
    let first = labels::words_of(heading).next().unwrap_or(heading);
    let stem = first.trim_end_matches(['s', 'd']).trim_end_matches('e');
    said.iter().any(|word| *word == first || stem.len() >= 3 && word.starts_with(stem))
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
