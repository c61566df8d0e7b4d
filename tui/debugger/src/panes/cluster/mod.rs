//! The picture of the nodes with their messages in flight. The sides of a partition stand apart, with a wall between them.

mod places;

use std::collections::BTreeMap;

use orrery_explain::events::{FlightView, NodeView};
use orrery_explain::figure::{Figure, Shape};
use orrery_sim::figure::Cell;
use orrery_sim::plan::Behaviour;
use orrery_sim::{NodeId, SimTime};
use ratatui::buffer::Buffer;
use ratatui::layout::{Position, Rect, Size};

use super::words;
use crate::render::text::{Line, Pen};
use crate::render::theme::{Theme, Tone};
use crate::state::model::Model;

use places::Places;

/// The most nodes and messages in a picture.
pub(crate) const MAX_NODES: usize = 16;
const MAX_MESSAGES: usize = 40;
/// With more messages, trails and labels would hide the nodes.
const MAX_LABELS: usize = 10;
/// How many events of its sender are searched for a message.
const SENDER_EVENTS: usize = 32;
/// The sizes of a node: a box, a line with its role, and its name alone.
const BOX: Size = Size::new(14, 3);
const LINE: Size = Size::new(15, 1);
const NAME: Size = Size::new(4, 1);

/// Draws the picture, with the largest nodes that fit. Returns false if none do.
pub(super) fn draw(model: &Model, theme: &Theme, area: Rect, buffer: &mut Buffer) -> bool {
    let view = model.session().view();
    if view.nodes.len() > MAX_NODES {
        return false;
    }
    // A ring that is higher than wide only makes the ways longer.
    let height = area.height.min(area.width / 5 * 2);
    let area = Rect { y: area.y + (area.height - height) / 2, height, ..area };
    let count = view.nodes.len() as u32;
    let sides = words::groups(&view.closed.to_vec(), count)
        .unwrap_or_else(|| vec![NodeId::all(count).collect()]);
    let figure = model.session().figure().annotated(view);
    let tiers = if sides.len() == 1 { draw_tiers(&figure, theme, area, buffer) } else { None };
    let Some(places) = tiers.or_else(|| largest(&figure, &sides, area.as_size())) else {
        return false;
    };
    let pen = Pen::new(buffer, area, theme);
    let mut picture = Picture { model, theme, places: &places, pen, taken: places.nodes.clone() };
    let flights: Vec<Flight<'_>> =
        view.in_flight.iter().take(MAX_MESSAGES).filter_map(|it| picture.flight(it)).collect();
    let detailed = if flights.len() <= MAX_LABELS { &flights[..] } else { &[] };
    for flight in detailed {
        picture.trail(flight);
    }
    picture.cuts();
    for flight in &flights {
        picture.sign(flight.at, flight.tone, flight.head);
    }
    for flight in detailed {
        picture.label(flight);
    }
    for (node, place) in view.nodes.iter().zip(&places.nodes) {
        let dot = figure.nodes.get(node.id.index()).and_then(|drawn| drawn.sketch.dot.as_ref());
        picture.node(node, dot, *place);
    }
    true
}

fn largest(figure: &Figure, groups: &[Vec<NodeId>], room: Size) -> Option<Places> {
    let names = figure.nodes.iter().map(|node| node.name().len() as u16 + 1);
    let name = Size { width: names.fold(NAME.width, u16::max), ..NAME };
    [BOX, LINE, name].into_iter().find_map(|size| Places::new(groups, size, room))
}

/// Draws the names of the tiers or regions, and returns the places below them. `None` if there are none, or no room.
fn draw_tiers(figure: &Figure, theme: &Theme, area: Rect, buffer: &mut Buffer) -> Option<Places> {
    let mut tiers: BTreeMap<_, Vec<NodeId>> = BTreeMap::new();
    for node in &figure.nodes {
        tiers.entry(node.sketch.tier.as_ref()?).or_default().push(node.id);
    }
    if tiers.len() < 2 {
        return None;
    }
    let groups: Vec<_> = tiers.values().cloned().collect();
    let mut places = largest(figure, &groups, Size::new(area.width, area.height.checked_sub(1)?))?;
    for node in &mut places.nodes {
        node.y += 1;
    }
    // Messages pass between tiers, so they have no walls.
    let ends = std::mem::take(&mut places.walls).into_iter().chain([area.width]);
    let mut pen = Pen::new(buffer, area, theme);
    let mut left = 0;
    for ((_, name), end) in tiers.keys().zip(ends.map(usize::from)) {
        let width = end.saturating_sub(left);
        let name = theme.line(Tone::Title, format!("{name:^width$}"));
        pen.line(left, 0, &name.clipped(width, theme.signs.ellipsis));
        left = end + 1;
    }
    Some(places)
}

/// A message as it is drawn.
struct Flight<'a> {
    kind: &'a str,
    path: Vec<Position>,
    at: Position,
    head: &'static str,
    tone: Tone,
}

struct Picture<'a> {
    model: &'a Model,
    theme: &'a Theme,
    places: &'a Places,
    pen: Pen<'a>,
    /// What a label must not cover.
    taken: Vec<Rect>,
}

impl Picture<'_> {
    fn flight<'f>(&self, flight: &'f FlightView) -> Option<Flight<'f>> {
        let view = self.model.session().view();
        let from = flight.message.from;
        let to = flight.message.to;
        let path = self.places.path(from, to);
        let at = path[path.len().checked_sub(1)? * travelled(self.model, flight) / 1_000];
        let head = head(self.places.centre(from)?, self.places.centre(to)?, self.theme);
        let is_blocked = view.closed.contains((from, to)) || !view.nodes[to.index()].is_up;
        let tone = if is_blocked { Tone::Lost } else { Tone::Message };
        Some(Flight { kind: &flight.kind, path, at, head, tone })
    }

    fn trail(&mut self, flight: &Flight<'_>) {
        for cell in &flight.path {
            self.pen.put(cell.x.into(), cell.y.into(), Tone::Faint, self.theme.signs.future);
        }
    }

    fn sign(&mut self, at: Position, tone: Tone, sign: &str) {
        self.pen.put(at.x.into(), at.y.into(), tone, sign);
        self.taken.push(Rect::new(at.x, at.y, 1, 1));
    }

    /// Writes the kind of a message beside it, if there is room.
    fn label(&mut self, flight: &Flight<'_>) {
        let text = self.theme.line(flight.tone, format!(" {} ", flight.kind));
        let Ok(width) = u16::try_from(text.width()) else { return };
        let starts = [Some(flight.at.x + 1), flight.at.x.checked_sub(width)];
        let mut places = starts.into_iter().flatten().map(|x| Rect::new(x, flight.at.y, width, 1));
        let is_free = |place: &Rect| {
            usize::from(place.right()) <= self.pen.width()
                && !self.taken.iter().any(|taken| taken.intersects(*place))
        };
        if let Some(place) = places.find(is_free) {
            self.pen.line(place.x.into(), place.y.into(), &text);
            self.taken.push(place);
        }
    }

    /// Draws the walls of a partition, or else each link that is cut. Clogged links are always drawn.
    fn cuts(&mut self) {
        let view = self.model.session().view();
        let signs = &self.theme.signs;
        for &x in &self.places.walls {
            for y in 0..self.pen.height() {
                self.sign(Position::new(x, y as u16), Tone::Fault, signs.cut);
            }
        }
        let closed = if self.places.walls.is_empty() { view.closed.to_vec() } else { vec![] };
        for (links, sign) in [(closed, signs.cut), (view.clogged.to_vec(), signs.paused)] {
            for (from, to) in links {
                let path = self.places.path(from, to);
                for cell in &path {
                    if !self.taken.iter().any(|taken| taken.contains(*cell)) {
                        self.pen.put(cell.x.into(), cell.y.into(), Tone::Lost, signs.future);
                    }
                }
                // The sign stands near the node that does not hear the other one.
                if let Some(at) = path.get(path.len() * 3 / 4) {
                    self.sign(*at, Tone::Fault, sign);
                }
            }
        }
    }

    fn node(&mut self, node: &NodeView, dot: Option<&Cell>, place: Rect) {
        let (tone, _) = condition(self.model, node, self.theme);
        let name = name(self.model, node, self.theme);
        let lines = match place.as_size() {
            BOX => self.boxed(node, name, tone),
            LINE => vec![name.then(tone, format!(" {}", role(node)))],
            _ => vec![name],
        };
        let width = usize::from(place.width);
        for (line, y) in lines.into_iter().zip(usize::from(place.y)..) {
            let line = line.clipped(width, self.theme.signs.ellipsis);
            let x = usize::from(place.x) + (width - line.width()) / 2;
            self.pen.line(x, y, &line);
            if let Some(dot) = dot
                && tone == Tone::Plain
            {
                // The node has the colour of its dot in the figure.
                let text = line.text();
                self.pen.put_styled(x, y, self.theme.shape_style(Shape::Dot, dot.tone), &text);
            }
        }
    }

    /// A box with the name above, the role inside, and the next timer below.
    fn boxed(&self, node: &NodeView, name: Line, tone: Tone) -> Vec<Line> {
        let border = &self.theme.signs.frame;
        let frame = if tone == Tone::Plain { Tone::Frame } else { tone };
        let inside = usize::from(BOX.width) - 2;
        let row = |left: &str, text: Line, right: &str| {
            let text = text.clipped(inside, self.theme.signs.ellipsis);
            let edge = border.horizontal_top.repeat(inside - text.width());
            self.theme.line(frame, left).and(text).then(frame, edge).then(frame, right)
        };
        let role = self.theme.line(tone, format!("{:^inside$}", role(node)));
        let timer = next_timer(self.model, node).unwrap_or_default();
        vec![
            row(
                border.top_left,
                self.theme.line(frame, " ").and(name).then(frame, " "),
                border.top_right,
            ),
            row(border.vertical_left, role, border.vertical_right),
            row(border.bottom_left, self.theme.line(Tone::Faint, timer), border.bottom_right),
        ]
    }
}

/// The time until a node's next timer. Scripts switch a timer off by setting it beyond their end.
fn next_timer(model: &Model, node: &NodeView) -> Option<String> {
    let session = model.session();
    let due = node.timers.iter().filter_map(|(_, due)| *due).min()?;
    if !model.is_free_play() && session.case().is_some_and(|case| due > case.stop_at) {
        return None;
    }
    Some(format!("timer {}", words::rounded(due.since(session.view().time))))
}

/// The tone and the sign for the condition of a node.
fn condition(model: &Model, node: &NodeView, theme: &Theme) -> (Tone, &'static str) {
    let signs = &theme.signs;
    match node {
        _ if !node.is_up && !super::node::has_started(model, node) => (Tone::Faint, signs.future),
        _ if !node.is_up => (Tone::Fault, signs.crash),
        _ if node.is_paused => (Tone::Fault, signs.paused),
        _ if node.behaviour != Behaviour::Honest => (Tone::Fault, "?"),
        _ if words::leads(&node.role) => (Tone::Role, signs.star),
        _ => (Tone::Plain, ""),
    }
}

/// The name of a node, with the sign of its condition.
pub(super) fn name(model: &Model, node: &NodeView, theme: &Theme) -> Line {
    let (tone, sign) = condition(model, node, theme);
    let name = if node.id == model.target() { Tone::Selected } else { Tone::Title };
    theme.line(name, node.id.to_string()).then(tone, sign)
}

fn role(node: &NodeView) -> String {
    match node.epoch {
        _ if !node.is_up => String::from("down"),
        epoch @ 1..1_000 => format!("{} {epoch}", node.role),
        // A larger number encodes something, such as a ballot with its proposer.
        _ => node.role.clone(),
    }
}

/// The arrow head for the direction of a message. A cell is about twice as high as wide.
const fn head(from: Position, to: Position, theme: &Theme) -> &'static str {
    let is_steep = from.y.abs_diff(to.y) > from.x.abs_diff(to.x) / 2;
    match (is_steep, to.x > from.x, to.y > from.y) {
        (true, _, true) => theme.signs.head_down,
        (true, _, false) => theme.signs.head_up,
        (false, true, _) => theme.signs.head_right,
        (false, false, _) => theme.signs.head_left,
    }
}

/// The progress of a message, in thousandths. It starts a little way out, so that the messages of a broadcast are apart.
fn travelled(model: &Model, flight: &FlightView) -> usize {
    let (Some(arrives), Some(sent)) = (flight.arrives, sent(model, flight)) else { return 660 };
    let whole = u128::from(arrives.since(sent).as_nanos()).max(1);
    let passed = u128::from(model.shown_time().since(sent).as_nanos()).min(whole);
    250 + (passed * 750 / whole) as usize
}

/// When a message was sent, if that was recently.
fn sent(model: &Model, flight: &FlightView) -> Option<SimTime> {
    let (sender, mut event) = (flight.message.from, model.cursor() + 1);
    for _ in 0..SENDER_EVENTS {
        event = model.index().on_node_before(sender, event)?;
        let row = model.row(event)?;
        if row.sent.iter().any(|sent| sent.message == flight.message) {
            return Some(row.time);
        }
    }
    None
}
