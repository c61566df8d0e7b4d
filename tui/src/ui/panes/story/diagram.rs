//! Draws the lines of the story on the debugger's lanes. A crowd has no lanes, so its arrows name their nodes.

use orrery_harness::session::{Row, RowKind};
use orrery_scenarios::lesson::paragraphs;
use orrery_sim::NodeId;
use orrery_sim::step::Arrival;

use super::script::{Entry, Script, Sign};
use super::{is_opening, labels, safety};
use crate::ui::panes::lanes::{Lanes, Strip};
use crate::ui::panes::space_time::abbreviated;
use crate::ui::render::text::{Line, Pen, draw_lines};
use crate::ui::render::theme::{Theme, Tone};
use crate::ui::state::animation::WHOLE;
use crate::ui::state::model::Model;

/// The column of the lanes, after the letter of a fact and the time.
const LANES_AT: usize = 8;
/// The columns that the text wants, and those that it needs.
const TEXT: (usize, usize) = (48, 36);
/// The longest line of a sentence.
const LONGEST: usize = 100;
/// The columns of a name and of an arrow in a crowd.
const NAME: usize = 6;
const ARROW: usize = 5;
/// More walls between the lanes would say nothing about the sides.
const WALLS: usize = 2;

struct Diagram<'a> {
    model: &'a Model,
    theme: &'a Theme,
    lanes: Option<Lanes>,
}

/// Draws the names of the nodes with the lasting `faults`, and the story below them.
pub(super) fn draw(model: &Model, theme: &Theme, faults: Line, pen: &mut Pen<'_>) {
    if is_opening(model) && draw_description(model, theme, pen) {
        return;
    }
    let diagram = Diagram { model, theme, lanes: lanes(model, pen.width()) };
    let top = diagram.draw_heading(faults, pen);
    let script = Script {
        model,
        theme,
        text_width: pen.width().saturating_sub(diagram.text_at()).clamp(1, LONGEST),
        width: pen.width().min(LONGEST),
        height: pen.height().saturating_sub(top),
        has_lanes: diagram.lanes.is_some(),
    };
    if is_opening(model) {
        let text = Line::of(Tone::Faint, "The nodes have started.");
        return diagram.draw_entry(
            &Entry { event: model.cursor(), sign: Sign::Nothing, text },
            false,
            top,
            pen,
        );
    }
    let facts = safety::facts(model);
    let entries = if facts.is_empty() { script.entries() } else { script.failure(&facts) };
    let mut last_time = String::new();
    for (entry, y) in entries.iter().zip(top..) {
        let is_old = facts.is_empty() && entry.event <= model.drawing.since;
        diagram.draw_entry(entry, is_old, y, pen);
        let (Sign::Event(row) | Sign::Losses(row)) = &entry.sign else { continue };
        let time = labels::time(row.time);
        if time != last_time {
            pen.put(LANES_AT.saturating_sub(time.len()), y, Tone::Faint, &time);
            last_time = time;
        }
        let is_first = matches!(entry.sign, Sign::Event(_));
        if let Some(fact) = facts.iter().find(|fact| is_first && fact.event == Some(row.number)) {
            pen.put(0, y, Tone::Violation, fact.letter);
            pen.wash_cells(0, y, 1, Tone::Selected);
        }
    }
}

/// The scenario's description stands in for the first sentence. Returns whether there is one.
fn draw_description(model: &Model, theme: &Theme, pen: &mut Pen<'_>) -> bool {
    // It says what will happen with the scenario's own settings.
    let source =
        model.source().filter(|_| !model.is_hiding() && model.changed_settings().is_empty());
    let first = source.and_then(|source| paragraphs(source.scenario.about()).into_iter().next());
    let Some(first) = first.filter(|text| !text.is_empty()) else { return false };
    let mut lines = Line::of(Tone::Plain, first).wrap(pen.width().min(LONGEST), 0);
    if lines.len() > pen.height() {
        lines.truncate(pen.height().saturating_sub(1));
        lines.push(Line::of(Tone::Faint, format!("{} a shows all", theme.signs.ellipsis)));
    }
    draw_lines(pen, &lines, 0);
    true
}

/// `None` if not all nodes can have a lane.
fn lanes(model: &Model, width: usize) -> Option<Lanes> {
    let nodes: Vec<NodeId> = NodeId::all(model.session().header().nodes).collect();
    let room = |text| width.saturating_sub(LANES_AT + text);
    let wanted = room(TEXT.0).max(Lanes::narrowest(nodes.len())).min(room(TEXT.1));
    Some(Lanes::fit(wanted, nodes, model.selected)).filter(|lanes| !lanes.is_window())
}

impl Diagram<'_> {
    fn text_at(&self) -> usize {
        // The last lane needs less room on its right than the others.
        let width = |lanes: &Lanes| lanes.width() - lanes.spacing().saturating_sub(3);
        LANES_AT + self.lanes.as_ref().map_or(2 * NAME + ARROW + 2, width)
    }

    /// Returns the number of its lines.
    fn draw_heading(&self, faults: Line, pen: &mut Pen<'_>) -> usize {
        let x =
            self.text_at() + self.lanes.as_ref().map_or(0, Lanes::spacing).saturating_sub(4).max(2);
        let mut y = 0;
        if self.lanes.is_some() && x + faults.width() <= pen.width() {
            pen.line(x, 0, &faults);
        } else if faults.width() > 0 && pen.height() > 3 {
            let lines = faults.wrap(pen.width(), 0);
            y = lines.len().min(2);
            draw_lines(pen, &lines[..y], 0);
        }
        let Some(lanes) = &self.lanes else { return y };
        let groups = self.model.session().groups();
        for node in lanes.nodes() {
            let name = abbreviated(&groups.name_of(node), lanes.spacing() - 1);
            let column = LANES_AT + lanes.column(node).unwrap_or(0);
            pen.put(column - usize::from(!groups.is_empty()), y, Tone::Title, &name);
        }
        y + 1
    }

    fn draw_entry(&self, entry: &Entry, is_old: bool, y: usize, pen: &mut Pen<'_>) {
        let shade = |tone| if is_old { Tone::Faint } else { tone };
        let shaded = |line: &Line| {
            line.pieces()
                .iter()
                .fold(Line::default(), |line, (tone, text)| line.then(shade(*tone), text))
        };
        if matches!(entry.sign, Sign::Covered) {
            pen.line(0, y, &shaded(&entry.text));
            return;
        }
        if let Some(lanes) = &self.lanes {
            for (x, (tone, sign)) in self.strip(lanes, entry).cells().iter().enumerate() {
                if *sign != " " {
                    pen.put(LANES_AT + x, y, shade(*tone), sign);
                }
            }
        } else if let Some(arrow) = self.named_arrow(&entry.sign) {
            pen.line(LANES_AT, y, &shaded(&arrow).clipped(self.text_at() - LANES_AT, ""));
        }
        pen.line(self.text_at(), y, &shaded(&entry.text));
    }

    fn strip<'s>(&'s self, lanes: &'s Lanes, entry: &Entry) -> Strip<'s> {
        let mut strip = Strip::new(lanes, self.model.index(), entry.event, self.theme);
        let closed = self.closed_after(entry.event);
        let neighbours = lanes.nodes().zip(lanes.nodes().skip(1));
        if neighbours.filter(|pair| closed.contains(pair)).count() <= WALLS {
            strip.draw_cut(&closed, Tone::Lost);
        }
        match &entry.sign {
            Sign::Nothing | Sign::Covered => {}
            Sign::Event(row) => strip.draw_row(row, None),
            Sign::Losses(row) => strip.draw_lost(row),
            Sign::Flight(row, progress) => {
                if let RowKind::Arrive { message, .. } = row.kind {
                    strip.draw_flight(message.from, message.to, *progress as usize);
                }
            }
            Sign::Response(row) => {
                if let Some(node) = row.node {
                    strip.put_node(node, Tone::Client, self.theme.signs.client);
                }
            }
        }
        strip
    }

    /// The links that are known to be cut after an event: those of the present, or those that the last change has cut.
    fn closed_after(&self, event: u64) -> Vec<(NodeId, NodeId)> {
        let model = self.model;
        let last = model.index().link_changes(event).last();
        if last == model.index().link_changes(model.cursor()).last() {
            return model.session().view().closed.clone();
        }
        match last.and_then(|change| model.row(*change)).as_deref() {
            Some(Row { kind: RowKind::Fault { word: "cut" | "flap", pairs }, .. }) => pairs.clone(),
            _ => vec![],
        }
    }

    fn named_arrow(&self, sign: &Sign) -> Option<Line> {
        let signs = &self.theme.signs;
        let arrival = |row: &Row| match row.kind {
            RowKind::Arrive { message, fate, .. } => Some((message, fate)),
            _ => None,
        };
        let ((message, fate), progress) = match sign {
            Sign::Event(row) => (arrival(row)?, WHOLE),
            Sign::Flight(row, progress) => ((arrival(row)?.0, Arrival::Handled), *progress),
            Sign::Losses(row) => {
                ((row.sent.iter().find(|sent| sent.is_lost)?.message, Arrival::CutOff), WHOLE)
            }
            _ => return None,
        };
        let (tone, wire, head) = match fate {
            Arrival::Handled => (Tone::Message, signs.wire, signs.head_right),
            Arrival::Waits | Arrival::Clogged => (Tone::Fault, signs.wire, signs.paused),
            _ => (Tone::Lost, signs.wire_lost, signs.lost),
        };
        let arrow = wire.repeat((ARROW - 1) * progress as usize / WHOLE as usize) + head;
        let groups = self.model.session().groups();
        let [from, to] =
            [message.from, message.to].map(|node| abbreviated(&groups.name_of(node), NAME - 1));
        Some(
            Line::of(Tone::Title, format!("{from:>NAME$} "))
                .then(tone, format!("{arrow:ARROW$} "))
                .then(Tone::Title, to),
        )
    }
}
