//! A space-time diagram (Lamport 1978): a line per node, time to the right, messages as arrows between them.

use std::ops::RangeInclusive;

use orrery_check::text::clip;
use orrery_check::xml::{svg_line, svg_text};
use orrery_explain::events::{Row, RowKind, leads};
use orrery_explain::session::{Session, SessionError};
use orrery_sim::step::Arrival;
use orrery_sim::{NodeId, SimTime};

use super::escaped;
use super::figure::Picture;
use super::spans::{Being, spans};

/// In pixels: the margins left of and above the lines, and the distance between them.
const LEFT: u64 = 70;
const TOP: u64 = 64;
const LANE: u64 = 70;
/// The distance between two events. It shrinks if there are many.
const STEP: u64 = 32;
const WIDEST: u64 = 40_000;
/// The largest number of messages for which labels are drawn.
const LABELLED: usize = 200;
/// The largest number of nodes for which a diagram is drawn.
const NODES: u32 = 128;

const STYLE: &str = "\
text{font:12px sans-serif;fill:#222}.t{font-size:10px;fill:#666}.lane{stroke:#999}\
.lead{fill:#8ec07c}.role{fill:#d5dbe3}.down{fill:#e8b4ae}.paused{fill:#f1dfa9}\
.m{stroke:#3b6ea5;stroke-width:1}.x{stroke:#b5403a;stroke-width:1;stroke-dasharray:4 3}\
.e{fill:#3b6ea5}.f{fill:#c07c17}.v{fill:#c4281f}.l{font-size:10px;fill:#3b6ea5}";

/// The positions of all elements. Each event has its own position, so that a burst can be read. Later events are
/// further to the right, but only the axis shows how much later they are.
struct Canvas {
    first: u64,
    times: Vec<SimTime>,
    step: u64,
    /// The labels so far: the line of each, and its first and last column.
    labels: Vec<(u64, u64, u64)>,
}

impl Canvas {
    fn width(&self) -> u64 {
        (self.times.len() as u64 + 1) * self.step
    }

    /// The position of an event; for one before the range, the left end.
    fn x(&self, event: u64) -> u64 {
        LEFT + (event + 1).saturating_sub(self.first) * self.step
    }

    /// A label at the first free place from this one upwards, if there is one nearby.
    fn label(&mut self, class: &str, (x, y): (u64, u64), text: &str) -> Option<String> {
        let end = x + 6 * text.chars().count() as u64;
        let is_free = |y: &u64| {
            self.labels
                .iter()
                .all(|(line, from, to)| 11 <= line.abs_diff(*y) || end < *from || *to < x)
        };
        let y = [y, y - 11, y - 22].into_iter().find(is_free)?;
        self.labels.push((y, x, end));
        Some(svg_text(class, (x, y), &escaped(text)))
    }

    fn y(node: NodeId) -> u64 {
        TOP + LANE * u64::from(node.0.saturating_sub(1)) + LANE / 2
    }
}

pub(super) fn has_diagram(session: &dyn Session) -> bool {
    session.header().nodes <= NODES
}

/// One `svg` element, or none if there are too many nodes.
pub(super) fn diagram(
    session: &mut dyn Session,
    range: RangeInclusive<u64>,
) -> Result<Picture, SessionError> {
    if !has_diagram(session) {
        return Ok(Picture::default());
    }
    let header = session.header().clone();
    let spans = spans(session, range.clone())?;
    let first = *range.start();
    let rows: Vec<_> = super::rows(session, range).collect();
    let step = (WIDEST / rows.len().max(1) as u64).clamp(2, STEP);
    let times = rows.iter().map(|row| row.time).collect();
    let mut canvas = Canvas { first, times, step, labels: vec![] };
    let width = canvas.width();
    let height = TOP + LANE * u64::from(header.nodes) + 50;
    let all = LEFT + width + 40;
    let mut lines = vec![format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" data-step=\"{step}\" viewBox=\"0 0 {all} {height}\" width=\"{all}\" height=\"{height}\">\n<style>{STYLE}</style>\n\
         <rect width=\"100%\" height=\"100%\" fill=\"#fff\"/>\n\
         <text x=\"10\" y=\"20\">{}, seed {}: {}</text>",
        escaped(&header.scenario),
        header.seed,
        escaped(&header.title)
    )];
    for node in (1..=header.nodes).map(NodeId) {
        let y = Canvas::y(node);
        let name = svg_text("", (10, y + 4), &node.to_string());
        lines.push(name + &svg_line("lane", (LEFT, y), (LEFT + width, y), ""));
    }
    for span in &spans {
        let (class, name) = match &span.being {
            Being::Role(role) if leads(role) => ("lead", role.as_str()),
            Being::Role(role) => ("role", role.as_str()),
            Being::Down => ("down", "down"),
            Being::Paused => ("paused", "paused"),
        };
        let (x, to, y) = (canvas.x(span.from.event), canvas.x(span.to.event), Canvas::y(span.node));
        lines.push(format!(
            "<rect class=\"{class}\" x=\"{x}\" y=\"{}\" width=\"{}\" height=\"10\"><title>{} {}: {} to {}</title></rect>",
            y - 5,
            (to - x).max(1),
            span.node,
            escaped(name),
            span.from.time,
            span.to.time
        ));
    }
    axis(&canvas, height, &mut lines);
    messages(&rows, &mut canvas, &mut lines);
    for row in &rows {
        event(row, &mut canvas, &mut lines);
    }
    let svg = lines.join("\n") + "\n</svg>\n";
    Ok(Picture { width: all as usize, height: height as usize, elements: vec![svg] })
}

/// The times of some events, with room between them.
fn axis(canvas: &Canvas, height: u64, lines: &mut Vec<String>) {
    let every = (100 / canvas.step) as usize;
    for (place, time) in canvas.times.iter().enumerate().step_by(every.max(1)) {
        let x = canvas.x(canvas.first + place as u64);
        lines.push(svg_text("t", (x, height - 14), &time.to_string()));
    }
}

fn messages(rows: &[std::rc::Rc<Row>], canvas: &mut Canvas, lines: &mut Vec<String>) {
    let arrivals = rows.iter().filter(|row| matches!(row.kind, RowKind::Arrive { .. })).count();
    for row in rows {
        for lost in row.sent.iter().filter(|sent| sent.is_lost) {
            let (from, to) = (Canvas::y(lost.message.from), Canvas::y(lost.message.to));
            let (x, half) = (canvas.x(row.number), u64::midpoint(from, to));
            let title = escaped(&format!("{} {} lost", lost.message, lost.kind));
            lines.push(svg_line("x", (x, from), (x + 6, half), &title));
        }
        let RowKind::Arrive { message, sent_at, fate, .. } = &row.kind else { continue };
        let class = match fate {
            Arrival::Handled | Arrival::Waits => "m",
            Arrival::Down | Arrival::CutOff | Arrival::Clogged | Arrival::Damaged => "x",
        };
        let sender = sent_at.checked_sub(canvas.first).and_then(|place| rows.get(place as usize));
        let has_waited = sender.is_some_and(
            |row| matches!(&row.kind, RowKind::Arrive { message: other, .. } if other == message),
        );
        let from = if has_waited { message.to } else { message.from };
        let payload = row.payload.as_deref().unwrap_or_default();
        let (a, b) =
            ((canvas.x(*sent_at), Canvas::y(from)), (canvas.x(row.number), Canvas::y(message.to)));
        lines.push(svg_line(class, a, b, &escaped(&format!("{message} {} {payload}", row.title))));
        if arrivals <= LABELLED {
            let (x, y) = (u64::midpoint(a.0, b.0) + 3, u64::midpoint(a.1, b.1));
            let label =
                payload.split([',', '{']).next().filter(|head| head.starts_with(&row.title));
            let title = clip(label.unwrap_or(&row.title).trim_end(), 28, "...");
            lines.extend(canvas.label("l", (x, y + 8), &title));
        }
    }
}

/// Marks an event: a dot for an arrival, a diamond for a fault, and a bar across all lines for a violation.
fn event(row: &Row, canvas: &mut Canvas, lines: &mut Vec<String>) {
    let (x, title) = (canvas.x(row.number), escaped(&format!("{} {}", row.time, row.title)));
    let y = row.node.map(Canvas::y);
    if matches!(row.kind, RowKind::Fault { .. } | RowKind::Panic) {
        let y = y.unwrap_or(TOP);
        let label = canvas.label("t", (x + 8, y - 8), &clip(&row.title, 40, "..."));
        lines.push(format!(
            "<path class=\"f\" d=\"M{x} {} l6 6 l-6 6 l-6 -6 z\"><title>{title}</title></path>{}",
            y - 6,
            label.map(|text| text + "\n").unwrap_or_default()
        ));
    } else if let Some(y) = y {
        lines.push(format!(
            "<circle class=\"e\" cx=\"{x}\" cy=\"{y}\" r=\"2.5\"><title>{title}</title></circle>"
        ));
    }
    if let Some(rule) = &row.violation {
        let y = y.unwrap_or(TOP);
        let rule = escaped(&rule.to_string());
        lines.push(format!(
            "<circle class=\"v\" cx=\"{x}\" cy=\"{y}\" r=\"7\"><title>{rule}</title></circle><text x=\"{}\" y=\"44\" text-anchor=\"end\" style=\"fill:#c4281f\">{rule}</text>",
            x + 20
        ));
    }
}
