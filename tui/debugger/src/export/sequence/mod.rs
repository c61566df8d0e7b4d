//! A sequence diagram as wide as a page. Time runs down, and all text stands beside the arrows, so nothing overlaps.

mod steps;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use orrery_check::text::clip;
use orrery_explain::events::{Row, RowKind, leads};
use orrery_explain::session::Session;
use orrery_sim::NodeId;
use orrery_sim::step::Arrival;

use super::spans::{Being, Span, spans};
use super::{ExportError, Format, chosen, escaped};
use crate::render::text::Line;
use crate::render::theme::Tone;
use steps::{Hidden, Step, first_word, steps};

/// In pixels: the first lane, its upper end, and the height of a line of text.
const LEFT: usize = 96;
const TOP: usize = 48;
const LINE: usize = 16;
/// The width of the text, in characters of at most 7.25 pixels.
const COLUMNS: usize = 54;
/// In a larger run, only the nodes that take part get a lane.
const NODES: u32 = 9;
/// The number of classes `k0`, `k1`, .. for kinds of messages.
const COLOURS: usize = 6;

const STYLE: &str = "\
svg{color:#1f2328}rect{fill:#fff;stroke:#8886}circle,text{fill:currentColor}\
text{font:12px Menlo,Consolas,'DejaVu Sans Mono',monospace}\
path{fill:none;stroke:currentColor;stroke-width:1.3}.c{text-anchor:middle}.r{text-anchor:end}\
.b{font-weight:bold}.s{font-size:10px}.t{color:#636c76}.f{color:#c4281f}.x{stroke-dasharray:4 3}\
.lane{stroke:#8888}.bar{stroke-width:9;opacity:.3}\
.k0{color:#0969da}.k1{color:#9a6000}.k2{color:#1a7f37}.k3{color:#8250df}.k4{color:#bf3989}.k5{color:#08798a}\
@media(prefers-color-scheme:dark){svg{color:#e6edf3}rect{fill:#0d1117}.t{color:#9ba4ae}.f{color:#ff7b72}\
.k0{color:#6cb6ff}.k1{color:#e3b341}.k2{color:#56d364}.k3{color:#c8a2ff}.k4{color:#ff9bce}.k5{color:#56d4dd}}";

/// The events `range` as an SVG file, without the messages and notes that `hidden` names.
///
/// # Errors
/// If the run does not have these events, or if they are too many for this format.
pub fn export(
    session: &mut dyn Session,
    range: RangeInclusive<u64>,
    hidden: &[String],
) -> Result<String, ExportError> {
    let range = chosen(session, Format::Sequence, Some(range))?;
    let spans = spans(session, range.clone())?;
    let steps = steps(session, range, Hidden(hidden));
    let mut canvas = Canvas::new(session, &steps, Hidden(hidden));
    for step in &steps {
        canvas.step(step);
    }
    let events = std::mem::take(&mut canvas.elements).join("\n");
    canvas.lanes(&spans);
    let (width, height) = (canvas.text + COLUMNS * 29 / 4 + 8, canvas.y);
    Ok(format!(
        "<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 {width} {height}' width='{width}' height='{height}'>\n\
         <style>{STYLE}</style>\n<rect width='100%' height='100%' rx='6'/>\n{}\n{events}\n</svg>\n",
        canvas.elements.join("\n")
    ))
}

/// The words that hide something in these events.
pub fn hideable(session: &dyn Session, range: RangeInclusive<u64>) -> BTreeSet<String> {
    let mut words = BTreeSet::new();
    for row in super::rows(session, *range.start()..=session.events().min(*range.end())) {
        let arrived = matches!(row.kind, RowKind::Arrive { .. }).then_some(&row.title);
        let notes = row.note_lines();
        let texts = row.sent.iter().map(|sent| &sent.kind).chain(&notes).chain(arrived);
        words.extend(texts.map(|text| first_word(text).to_owned()));
    }
    words
}

struct Canvas<'a> {
    session: &'a dyn Session,
    hidden: Hidden<'a>,
    /// The position of each lane, the distance between them, and the position of the text.
    lanes: BTreeMap<NodeId, usize>,
    pitch: usize,
    text: usize,
    /// The height of the next line, and of each event so far.
    y: usize,
    heights: BTreeMap<u64, usize>,
    /// The kinds of messages, numbered by their first appearance.
    kinds: BTreeMap<String, usize>,
    elements: Vec<String>,
}

impl<'a> Canvas<'a> {
    fn new(session: &'a dyn Session, steps: &[Step], hidden: Hidden<'a>) -> Self {
        let count = session.header().nodes;
        let mut nodes: BTreeSet<NodeId> = NodeId::all(count).filter(|_| count <= NODES).collect();
        for row in steps.iter().flat_map(|step| &step.rows) {
            nodes.extend(row.node);
            nodes.extend(hidden.sent(row).filter(|sent| sent.is_lost).map(|sent| sent.message.to));
            if let RowKind::Arrive { message, .. } = &row.kind {
                nodes.extend([message.from, message.to]);
            }
        }
        let gaps = nodes.len().saturating_sub(1);
        let longest =
            nodes.iter().map(|node| session.groups().name_of(*node).len()).max().unwrap_or(0);
        let pitch = (240 / gaps.max(1)).max(36).max(8 * longest);
        Self {
            session,
            hidden,
            lanes: nodes.into_iter().zip((LEFT..).step_by(pitch)).collect(),
            pitch,
            text: LEFT + gaps * pitch + (4 * longest + 8).max(24),
            y: TOP + LINE,
            heights: BTreeMap::new(),
            kinds: BTreeMap::new(),
            elements: vec![],
        }
    }

    fn put(&mut self, class: &str, (x, y): (usize, usize), text: &str) {
        let (y, text) = (y + 4, escaped(text));
        self.elements.push(format!("<text class='{class}' x='{x}' y='{y}'>{text}</text>"));
    }

    fn path(&mut self, class: &str, path: &str) {
        self.elements.push(format!("<path class='{class}' d='{path}'/>"));
    }

    /// Adds lines to the text beside the lanes.
    fn write(&mut self, class: &str, indent: usize, text: &str) {
        let text = self.session.groups().with_names(text);
        for line in Line::of(Tone::Plain, super::line(&text, 4 * COLUMNS)).wrap(COLUMNS - indent, 0)
        {
            let text = line.text();
            self.put(class, (self.text + 7 * indent, self.y), text.trim_end());
            self.y += LINE;
        }
    }

    fn colour(&mut self, kind: &str) -> String {
        let next = self.kinds.len();
        format!("k{}", *self.kinds.entry(kind.to_owned()).or_insert(next) % COLOURS)
    }

    fn step(&mut self, step: &Step) {
        let first = &step.rows[0];
        let class = match first.kind {
            RowKind::Arrive { .. } => self.colour(&first.title),
            RowKind::Fault { .. } | RowKind::Panic => String::from("f"),
            RowKind::Ask { .. } | RowKind::GiveUp { .. } => String::new(),
            RowKind::Start | RowKind::Timer | RowKind::Synced => String::from("t"),
        };
        // A bundle of arrows needs room to be told apart.
        self.y += 4 * (step.rows.len().min(10) - 1);
        let tenths = first.time.as_nanos() / 100_000;
        self.put("t s r", (LEFT - 20, self.y), &format!("{}.{} ms", tenths / 10, tenths % 10));
        for row in &step.rows {
            self.event(row, &class);
        }
        self.write(&format!("b {class}"), 0, &step.label);
        for results in step.results.chunk_by(|one, other| one.1 == other.1) {
            let nodes: BTreeSet<&NodeId> = results[0].1.iter().collect();
            let nodes: Vec<String> = nodes.iter().map(ToString::to_string).collect();
            let nodes = nodes.join(", ");
            let mut line = format!("{nodes}: {}", results[0].0);
            for (text, _) in &results[1..] {
                line = if line.len() + text.len() + 4 <= COLUMNS {
                    format!("{line}; {text}")
                } else {
                    self.write("", 2, &line);
                    format!("{nodes}: {text}")
                };
            }
            self.write("", 2, &line);
        }
        for rule in step.rows.iter().filter_map(|row| row.violation.as_ref()) {
            self.write("b f", 0, &format!("violated: {}", rule.headline()));
        }
        self.y += 6;
    }

    fn event(&mut self, row: &Row, class: &str) {
        let y = self.y;
        self.heights.insert(row.number, y);
        let Some(x) = row.node.map(|node| self.lanes[&node]) else {
            return self
                .path(&format!("x {class}"), &format!("M{} {y}H{}", LEFT - 12, self.text - 12));
        };
        match &row.kind {
            RowKind::Arrive { message, sent_at, fate, .. } if !self.hidden.has(&row.title) => {
                let has_waited = self.session.row(*sent_at).is_some_and(
                    |row| matches!(&row.kind, RowKind::Arrive { message: other, .. } if other == message),
                );
                let from = if has_waited { x } else { self.lanes[&message.from] };
                let sent = self.heights.get(sent_at).copied().unwrap_or(TOP);
                let is_lost = matches!(fate, Arrival::Down | Arrival::CutOff | Arrival::Damaged);
                self.arrow(class, (from, sent), (x, y), is_lost);
            }
            _ => self.elements.push(format!("<circle class='{class}' cx='{x}' cy='{y}' r='3.5'/>")),
        }
        for lost in self.hidden.sent(row).filter(|sent| sent.is_lost) {
            let (class, to) = (self.colour(&lost.kind), self.lanes[&lost.message.to]);
            self.arrow(&class, (x, y), ((x + 4 * to) / 5, y + LINE), true);
        }
    }

    /// The arrow of a lost message is dashed, and ends in a cross.
    fn arrow(&mut self, class: &str, from: (usize, usize), to: (usize, usize), is_lost: bool) {
        let [from_x, from_y, x, y] = [from.0, from.1, to.0, to.1].map(usize::cast_signed);
        let line = format!("M{from_x} {from_y}L{x} {y}");
        if is_lost {
            self.path(&format!("x {class}"), &line);
            return self.path("f", &format!("M{x} {y}m-5-5l10 10m0-10l-10 10"));
        }
        let (right, down) = (x - from_x, y - from_y);
        let length = (right * right + down * down).isqrt().max(1);
        let [one, other] = [4, -4].map(|aside| {
            let (left, up) = (9 * right + aside * down, 9 * down - aside * right);
            format!("{} {}", x - left / length, y - up / length)
        });
        self.path(class, &format!("{line}M{one}L{x} {y}L{other}"));
    }

    /// The heading, and each lane with its node's first role. A bar shows that the node leads, is down or is paused.
    fn lanes(&mut self, spans: &[Span]) {
        let (header, bottom) = (self.session.header(), self.y - 10);
        let mut title = vec![header.scenario.clone(), format!("seed {}", header.seed)];
        title.extend(header.bugs.iter().map(|bug| format!("bug {bug}")));
        self.put("t", (self.text, 18), &clip(&title.join(", "), COLUMNS, "..."));
        for (node, x) in self.lanes.clone() {
            self.put("b c", (x, 18), &self.session.groups().name_of(node));
            self.path("lane", &format!("M{x} {TOP}V{bottom}"));
            for (place, span) in spans.iter().filter(|span| span.node == node).enumerate() {
                let (class, name) = match &span.being {
                    Being::Role(role) => (leads(role).then_some("bar k2"), role.as_str()),
                    Being::Down => (Some("bar f"), "down"),
                    Being::Paused => (Some("bar k1"), "paused"),
                };
                let height = |event| self.heights.get(&event).copied();
                let from = height(span.from.event).unwrap_or(TOP);
                let to = height(span.to.event).unwrap_or(bottom);
                if let Some(class) = class {
                    self.path(class, &format!("M{x} {from}V{to}"));
                }
                if place == 0 && 6 * name.chars().count() < self.pitch.min(2 * LEFT) {
                    self.put("t s c", (x, 34), name);
                }
            }
        }
    }
}
