//! Draws a scene as slanted lines between the rows of its nodes. Time runs to the right.
//!
//! A *lane* is the horizontal line of a node, and a *wall* is the row of crosses between two sides of a partition.
//! The *tip* of a message's line has the sign of its fate. All signs are placed first. Words then get the room that is
//! left, the most important first, and are left out where there is none.

use std::ops::Range;

use orrery_explain::events::Fate;

use super::axis::Axis;
use super::canvas::{Canvas, Cell, column_of};
use super::drawn::DrawnMessage;
use super::labels::{self, Sign};
use super::routes::Router;
use super::scene::{Arrow, Meaning, Milestone, Scene};
use super::table::Rows;
use crate::navigation::index::Lane;
use crate::render::text::{Line, Pen};
use crate::render::theme::{Theme, Tone};
use crate::state::model::Model;
use crate::state::selection::Selection;

/// The lines below the last lane: labels, times, the caption and the legend.
pub(super) const BELOW: usize = 4;
/// The most columns of a message's label, with a blank at each end.
const MAX_LABEL: usize = 26;
/// More wires than this cannot be told apart. A transaction of three nodes has twelve.
const MAX_WIRES: usize = 12;
/// More bursts of messages than this leave each too few columns for its labels.
const MAX_BURSTS: usize = 2;

/// A message that is on the canvas.
struct Wire<'a> {
    arrow: &'a Arrow,
    tip: Cell,
    /// The cells of its line and its label.
    cells: Vec<Cell>,
}

/// The order in which messages get their labels.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Priority {
    Deciding,
    Refusal,
    Loss,
    Other,
}

impl Priority {
    fn of(arrow: &Arrow) -> Self {
        if arrow.is_deciding {
            Self::Deciding
        } else if arrow.has_refused() {
            Self::Refusal
        } else if arrow.fate.is_loss() {
            Self::Loss
        } else {
            Self::Other
        }
    }
}

struct Diagram<'a> {
    theme: &'a Theme,
    rows: &'a Rows,
    axis: &'a Axis,
    canvas: Canvas,
}

/// Whether the scene is one short exchange, whose wires can be read in these columns.
pub(super) fn are_legible(scene: &Scene, columns: Range<usize>) -> bool {
    // The wires have no sign for a heartbeat that happens to be the last event.
    let has_arrived =
        |arrow: &Arrow| arrow.logged.ended == scene.cause && arrow.logged.sent < scene.cause;
    let is_origin = |it: &Milestone| it.event == scene.cause && !it.is_outcome();
    let has_cause = scene.planned_arrows.iter().any(has_arrived)
        || scene.planned_milestones.iter().any(is_origin);
    has_cause
        && (1..=MAX_WIRES).contains(&scene.planned_arrows.len())
        && Axis::new(scene, columns).all_bursts <= MAX_BURSTS
}

/// Draws the diagram from the column `left` on. Returns the messages that it shows.
pub(super) fn draw(
    model: &Model,
    theme: &Theme,
    scene: &Scene,
    (rows, left): (&Rows, usize),
    pen: &mut Pen<'_>,
) -> Vec<DrawnMessage> {
    let axis = Axis::new(scene, left..pen.width());
    let router = Router::new(model, &axis, rows);
    // The table has drawn each wall across the whole width, also over the time before the partition.
    for line in &rows.walls {
        pen.put(left, *line, Tone::Plain, &" ".repeat(router.wall_column.saturating_sub(left)));
    }

    let mut diagram = Diagram { theme, rows, axis: &axis, canvas: Canvas::default() };
    diagram.draw_lanes(model, pen);
    // What is drawn last is on top, so the line of a refusal keeps its colour where it meets another.
    // Arrivals come first, because their cells are fixed, while other tips can give way.
    let mut arrows: Vec<&Arrow> = scene.arrows().collect();
    arrows
        .sort_by_key(|arrow| (arrow.fate != Fate::Handled, std::cmp::Reverse(Priority::of(arrow))));
    let mut wires: Vec<Wire<'_>> =
        arrows.into_iter().filter_map(|arrow| diagram.add_line(arrow, &router)).collect();
    diagram.add_milestones(scene);
    wires.sort_by_key(|wire| Priority::of(wire.arrow));
    for index in 0..wires.len() {
        let label = diagram.add_label(&wires[index], &wires);
        wires[index].cells.extend(label.unwrap_or_default());
    }
    diagram.add_times();
    diagram.canvas.draw(theme, pen);

    let drawn: Vec<DrawnMessage> = wires.iter().map(|wire| wire.on_screen(pen)).collect();
    let bottom = (diagram.last_lane() + BELOW).min(pen.height().saturating_sub(1));
    pen.line(left, bottom - 1, &caption(model, scene, theme));
    pen.line(left, bottom, &legend(scene, &drawn, theme, axis.columns.len()));
    drawn
}

/// The selected message in full, or else the one that has led to the headline. Its wire may have no room for a label.
fn caption(model: &Model, scene: &Scene, theme: &Theme) -> Line {
    let selection = model.selection();
    let selected =
        scene.arrows().find(|it| selection == Some(Selection::Message(it.logged.address)));
    let is_cause = |it: &&Arrow| it.logged.ended == scene.cause && it.logged.sent < scene.cause;
    let Some(arrow) = selected.or_else(|| scene.arrows().find(is_cause)) else {
        return Line::default();
    };
    let way = format!("{} {} {}  ", arrow.sender(), theme.signs.to, arrow.receiver());
    let pointer = theme.line(Tone::Focus, format!("{} ", theme.signs.cursor));
    pointer.then(Tone::Plain, way + &arrow.label).and(labels::fates(&[arrow], theme))
}

impl Wire<'_> {
    fn on_screen(&self, pen: &Pen<'_>) -> DrawnMessage {
        let position = |cell: &Cell| pen.position(cell.column, cell.line);
        let cells = self.cells.iter().filter_map(position).collect();
        DrawnMessage { address: self.arrow.logged.address, cells, tip: position(&self.tip) }
    }
}

/// The line below the diagram, such as `tx1   ○ no   9 of 12 messages   latency 8 to 12 ms`.
fn legend(scene: &Scene, drawn: &[DrawnMessage], theme: &Theme, width: usize) -> Line {
    let mut line = theme.line(Tone::Title, &scene.title);
    if let Some(refusal) = scene.arrows().find(|arrow| arrow.has_refused()) {
        line =
            line.then(Tone::Plain, "   ").and(labels::arrow_sign(refusal, theme).with("no", theme));
    }
    if let Some(share) = labels::share_drawn(scene, drawn) {
        line.add(Tone::Faint, format!("   {share}"));
    }
    if let Some(latency) = labels::latency(scene)
        && line.width() + latency.len() + 3 <= width
    {
        line.add(Tone::Faint, format!("   {latency}"));
    }
    line
}

/// The labels that a message can have, the best first.
fn label_texts(arrow: &Arrow, theme: &Theme) -> Vec<String> {
    let kind = arrow.logged.kind;
    let label = arrow.label.clone();
    match (arrow.fate, arrow.meaning) {
        // The kind alone, such as `Vote`, would not say that the answer is no.
        (Fate::Handled, Meaning::Refusal) => vec![label, "no".into()],
        (Fate::Handled, Meaning::Answer) => vec![label, kind.into()],
        (Fate::Handled, Meaning::Request) => {
            [Some(label), labels::short_label(arrow, theme), Some(kind.into())]
                .into_iter()
                .flatten()
                .collect()
        }
        (Fate::InFlight, Meaning::Request) => vec![kind.into()],
        (Fate::InFlight, _) => vec![],
        (fate, _) => {
            let fate = labels::fate_name(fate);
            vec![format!("{kind} {fate}"), fate.into()]
        }
    }
}

impl Diagram<'_> {
    fn last_lane(&self) -> usize {
        self.rows.nodes.values().max().copied().unwrap_or(0)
    }

    /// A lane is dotted where time is left out, dashed where its node is paused, and blank where its node is down.
    fn draw_lanes(&mut self, model: &Model, pen: &mut Pen<'_>) {
        let signs = &self.theme.signs;
        let columns = self.axis.columns.clone();
        let events: Vec<u64> =
            columns.clone().map(|column| self.axis.event_at(model, column)).collect();
        for (node, &line) in &self.rows.nodes {
            let mut was_down = false;
            for (column, event) in columns.clone().zip(&events) {
                let state = model.index().lane(*node, *event);
                match state {
                    Lane::Down if was_down => {}
                    Lane::Down => {
                        self.canvas.write(
                            Cell { column, line },
                            self.theme.line(Tone::Fault, signs.crash),
                        );
                    }
                    Lane::Paused => _ = pen.put(column, line, Tone::Fault, signs.wire_lost),
                    Lane::Up | Lane::Unborn => {
                        let sign =
                            if self.axis.is_pause(column) { signs.wire_hidden } else { signs.wire };
                        pen.put(column, line, Tone::Faint, sign);
                    }
                }
                was_down = state == Lane::Down;
            }
        }
    }

    /// Draws a message as far as it has come, with the sign at its tip.
    fn add_line<'a>(&mut self, arrow: &'a Arrow, router: &Router<'_>) -> Option<Wire<'a>> {
        let route = router.route(arrow)?;
        let Sign { text, tone } = labels::arrow_sign(arrow, self.theme);
        let mut cells = self.canvas.line(route.start, route.bend.unwrap_or(route.tip), tone);
        if let Some(bend) = route.bend {
            cells.extend(self.canvas.line(bend, route.tip, tone));
        }
        let sign = match arrow.fate {
            Fate::InFlight => self.theme.signs.head_right,
            Fate::Handled if !arrow.has_refused() => self.theme.signs.local,
            _ => text,
        };
        let tip = self.free_cell_for_tip(arrow, route.tip.cell());
        cells.push(tip);
        self.canvas.write(tip, self.theme.line(tone, sign));
        Some(Wire { arrow, tip, cells })
    }

    /// Two messages that die on a wall at one moment get two signs side by side. An arrival has its own cell already.
    fn free_cell_for_tip(&self, arrow: &Arrow, tip: Cell) -> Cell {
        if arrow.fate == Fate::Handled {
            return tip;
        }
        let to_the_right = tip.column..self.axis.columns.end;
        let to_the_left = (self.axis.columns.start..tip.column).rev();
        let mut cells = to_the_right.chain(to_the_left).map(|column| Cell { column, ..tip });
        cells.find(|cell| !self.canvas.has_text(*cell)).unwrap_or(tip)
    }

    /// Names a message beside its tip, if there is room. Returns the cells of the label.
    fn add_label(&mut self, wire: &Wire<'_>, all: &[Wire<'_>]) -> Option<Vec<Cell>> {
        let tone = labels::arrow_sign(wire.arrow, self.theme).tone;
        for text in label_texts(wire.arrow, self.theme) {
            let label = self.theme.line(tone, format!(" {text} "));
            if label.width() > MAX_LABEL {
                continue;
            }
            for column in self.label_columns(wire, all, label.width()) {
                let fits = column >= self.axis.columns.start
                    && column + label.width() <= self.axis.columns.end;
                if fits
                    && let Some(cells) =
                        self.canvas.write_if_free(Cell { column, ..wire.tip }, &label)
                {
                    return Some(cells);
                }
            }
        }
        None
    }

    /// The columns at which a label of this width may begin, the best first.
    ///
    /// Replies leave to the right of an arrival, so its label stands on the left. If another sign is there, a message
    /// that matters may be named on the right, behind the outcome that it has caused: `Vote yes ●●★ Vote yes`.
    fn label_columns(&self, wire: &Wire<'_>, all: &[Wire<'_>], width: usize) -> Vec<usize> {
        let before = wire.tip.column.checked_sub(width);
        let after = wire.tip.column + 1;
        if wire.arrow.fate != Fate::Handled {
            return [Some(after), before].into_iter().flatten().collect();
        }
        let mut columns = Vec::from_iter(before);
        if wire.arrow.matters() {
            let next_cell = Cell { column: after, ..wire.tip };
            let is_next_a_message = all.iter().any(|other| other.tip == next_cell);
            let is_next_an_outcome = self.canvas.has_text(next_cell) && !is_next_a_message;
            columns.push(after + usize::from(is_next_an_outcome));
        }
        columns
    }

    /// Marks the milestones on their lanes, and names them. An outcome often follows its timeout at once, and is named first.
    fn add_milestones(&mut self, scene: &Scene) {
        let mut placed: Vec<(&Milestone, Cell)> = vec![];
        for milestone in scene.milestones() {
            let Some(x) = self.axis.x_of_milestone(milestone) else { continue };
            let Some(&line) = self.rows.nodes.get(&milestone.node) else { continue };
            let cell = Cell { column: column_of(x), line };
            let sign = labels::milestone_sign(milestone.kind, self.theme);
            self.canvas.write(cell, self.theme.line(sign.tone, sign.text));
            placed.push((milestone, cell));
        }
        placed.sort_by_key(|(milestone, _)| !milestone.is_outcome());
        for (milestone, cell) in placed {
            self.name_milestone(milestone, cell);
        }
    }

    /// Writes the name above or below the sign. Most lines leave a lane towards the middle, so the outer side is tried first.
    fn name_milestone(&mut self, milestone: &Milestone, sign: Cell) {
        let Some(name) = labels::milestone_name(milestone.kind) else { return };
        let tone = labels::milestone_sign(milestone.kind, self.theme).tone;
        let label = self.theme.line(tone, format!("{name} "));
        let centred = sign.column.saturating_sub(label.width() / 2);
        let rightmost = self.axis.columns.end.saturating_sub(label.width());
        let column = centred.min(rightmost).max(self.axis.columns.start);

        let lanes_above = self.rows.nodes.values().filter(|lane| **lane < sign.line).count();
        let is_in_upper_half = lanes_above * 2 < self.rows.nodes.len();
        let above = sign.line.saturating_sub(1);
        let below = sign.line + 1;
        for line in if is_in_upper_half { [above, below] } else { [below, above] } {
            if self.canvas.write_if_free(Cell { column, line }, &label).is_some() {
                return;
            }
        }
    }

    /// Writes below the last lane when each burst of messages begins, and when the last one ends.
    fn add_times(&mut self) {
        let line = self.last_lane() + BELOW - 2;
        let bursts = &self.axis.bursts;
        let starts = bursts.iter().map(|burst| (burst.start, burst.from));
        let end = bursts.last().map(|burst| (burst.end, burst.until));
        for (x, time) in starts.chain(end) {
            let text = self.theme.line(Tone::Faint, format!("{} ", labels::time(time)));
            let column = column_of(x).min(self.axis.columns.end.saturating_sub(text.width()));
            self.canvas.write_if_free(Cell { column, line }, &text);
        }
    }
}
