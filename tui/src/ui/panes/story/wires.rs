//! The messages of the current unit as slanted lines between the rows of their nodes. Time runs to the right.

use orrery_harness::MarkKind;
use orrery_sim::{Duration, NodeId, SimTime};

use super::canvas::{ACROSS, Canvas, DOWN, Point, cell};
use super::labels::{self, fate_sign};
use super::table::Rows;
use crate::ui::navigation::exchange::{Exchange, Message};
use crate::ui::navigation::index::Lane;
use crate::ui::render::text::{Line, Pen};
use crate::ui::render::theme::{Theme, Tone};
use crate::ui::state::model::Model;
use orrery_harness::internal::Fate;

/// The columns for a time in which no message is under way, however long it is.
const PAUSE: usize = 5;
/// The fewest columns for a time in which messages are under way.
const BURST: usize = 9;
/// The columns before the first message and after the last one.
const MARGINS: [usize; 2] = [3, 3];
/// The lines below the last lane: labels, times, and the legend.
pub(super) const BELOW: usize = 3;
/// The longest label on a lane.
const LABEL: usize = 24;

/// A time in which some message is always under way.
struct Burst {
    from: SimTime,
    until: SimTime,
    has_loss: bool,
    /// Its first dot, and the number of its dots.
    x: i64,
    dots: i64,
}

struct Diagram<'a> {
    model: &'a Model,
    theme: &'a Theme,
    rows: &'a Rows,
    bursts: Vec<Burst>,
    /// How long a message is drawn that has stopped on its way.
    stub: Duration,
    /// The first column of the lanes, and the one after the last.
    columns: [usize; 2],
    canvas: Canvas,
}

/// Draws the diagram from the column `left` on.
pub(super) fn draw(
    model: &Model,
    theme: &Theme,
    exchange: &Exchange,
    (rows, left): (&Rows, usize),
    pen: &mut Pen<'_>,
) {
    if exchange.messages.is_empty() {
        return;
    }
    let latencies =
        exchange.messages.iter().filter_map(|it| Some(it.logged.arrives?.since(it.logged.sent_at)));
    let stub = latencies.min().unwrap_or(Duration::from_millis(1));
    let columns = [left, pen.width()];
    let mut diagram =
        Diagram { model, theme, rows, bursts: vec![], stub, columns, canvas: Canvas::default() };
    diagram.find_bursts(exchange);
    diagram.place_bursts();
    diagram.draw_lanes(pen);
    diagram.shorten_walls(pen);
    let ends: Vec<_> = exchange.messages.iter().filter_map(|it| diagram.add_line(it)).collect();
    diagram.add_events(exchange);
    // Losses get their words first.
    for is_loss in [true, false] {
        for (message, fate, end) in ends.iter().filter(|(_, fate, _)| fate.is_loss() == is_loss) {
            diagram.add_label(message, *fate, *end);
        }
    }
    diagram.add_times();
    diagram.canvas.draw(theme, pen);
    let bottom = rows.nodes.values().max().map_or(0, |last| last + BELOW);
    pen.line(left, bottom.min(pen.height().saturating_sub(1)), &legend(model, theme, exchange));
}

fn legend(model: &Model, theme: &Theme, exchange: &Exchange) -> Line {
    let mut line = Line::of(Tone::Title, labels::unit(model, exchange));
    let is_refusal = |it: &&Message| {
        it.refusal.is_some() && it.logged.fate_at(model.cursor()) == Some(Fate::Handled)
    };
    if let Some(message) = exchange.messages.iter().find(is_refusal) {
        let (sign, tone) = fate_sign(message, Fate::Handled, theme);
        line.add(tone, format!("   {sign} no"));
    }
    let latency = labels::latency(exchange, model.cursor());
    line.then(Tone::Faint, latency.map(|it| format!("   {it}")).unwrap_or_default())
}

impl Diagram<'_> {
    fn end_of(&self, message: &Message) -> SimTime {
        let stopped = message.logged.sent_at.as_nanos().saturating_add(self.stub.as_nanos());
        message.logged.arrives.unwrap_or(SimTime::from_nanos(stopped))
    }

    fn find_bursts(&mut self, exchange: &Exchange) {
        let mut spans = vec![];
        for message in &exchange.messages {
            let has_loss = message.logged.fate_at(u64::MAX).is_some_and(Fate::is_loss);
            spans.push((message.logged.sent_at, self.end_of(message), has_loss));
        }
        let outcomes = labels::all_outcomes(self.model, exchange).map(|outcome| outcome.event);
        let last = self.model.animation.target().unwrap_or(self.model.cursor());
        for event in exchange.origins.iter().copied().chain(outcomes).filter(|it| *it <= last) {
            spans.extend(self.model.mark(event).map(|mark| (mark.time, mark.time, false)));
        }
        spans.sort_unstable();
        for (from, until, has_loss) in spans {
            match self.bursts.last_mut() {
                // A sync between an arrival and its reply is no pause.
                Some(last) if from.since(last.until.min(from)) <= self.stub => {
                    last.until = last.until.max(until);
                    last.has_loss |= has_loss;
                }
                _ => self.bursts.push(Burst { from, until, has_loss, x: 0, dots: 0 }),
            }
        }
    }

    /// Gives all bursts one scale. If not all fit, those with losses and the newest ones stay.
    fn place_bursts(&mut self) {
        let [left, right] = self.columns;
        let width = right.saturating_sub(left + MARGINS[0] + MARGINS[1]);
        while self.bursts.len() > (width / (BURST + PAUSE)).max(1) {
            let older = &self.bursts[..self.bursts.len() - 1];
            self.bursts.remove(older.iter().position(|it| !it.has_loss).unwrap_or(0));
        }
        let length = |burst: &Burst| u128::from(burst.until.since(burst.from).as_nanos());
        let total: u128 = self.bursts.iter().map(length).sum();
        let dots = |columns: usize| i64::try_from(columns).unwrap_or(0) * ACROSS;
        let free = dots(width.saturating_sub(PAUSE * (self.bursts.len() - 1))).unsigned_abs();
        let mut x = dots(left + MARGINS[0]);
        for burst in &mut self.bursts {
            burst.x = x;
            burst.dots =
                i64::try_from(length(burst) * u128::from(free) / total.max(1)).unwrap_or(0);
            x += burst.dots + dots(PAUSE);
        }
    }

    /// The dot of a time. `None` if it is in no burst.
    fn x(&self, time: SimTime) -> Option<i64> {
        let burst = self.bursts.iter().find(|it| (it.from..=it.until).contains(&time))?;
        let whole = burst.until.since(burst.from);
        Some(burst.x + part(burst.dots, time.since(burst.from), whole))
    }

    /// The dot of a node's lane.
    fn y(&self, node: NodeId) -> Option<i64> {
        self.rows.nodes.get(&node).map(|line| middle(*line))
    }

    /// The time that a column shows, and whether that is in a pause.
    fn time_at(&self, column: usize) -> (SimTime, bool) {
        let x = i64::try_from(column).unwrap_or(0) * ACROSS;
        let Some(burst) = self.bursts.iter().rfind(|burst| burst.x <= x) else {
            return (self.bursts[0].from, false);
        };
        let passed = (x - burst.x).min(burst.dots).unsigned_abs();
        let nanos = u128::from(burst.until.since(burst.from).as_nanos()) * u128::from(passed);
        let nanos = nanos / u128::from(burst.dots.max(1).unsigned_abs());
        let time = SimTime::from_nanos(burst.from.as_nanos() + nanos as u64);
        let is_last = self.bursts.last().is_some_and(|last| last.from == burst.from);
        (time, x > burst.x + burst.dots + ACROSS && !is_last)
    }

    /// A lane is dashed where time is left out, and ends where its node is down.
    fn draw_lanes(&self, pen: &mut Pen<'_>) {
        let model = self.model;
        let signs = &self.theme.signs;
        let [left, right] = self.columns;
        for (node, y) in &self.rows.nodes {
            let mut was_down = false;
            for x in left..right {
                let (time, is_pause) = self.time_at(x);
                let is_after = x + MARGINS[1] >= right;
                let event = if is_after { u64::MAX } else { model.session().last_by(time) };
                let lane = model.index().lane(*node, event.min(model.cursor()));
                let (tone, sign) = match lane {
                    Lane::Down if was_down => (Tone::Faint, " "),
                    Lane::Down => (Tone::Fault, signs.crash),
                    Lane::Paused => (Tone::Fault, signs.wire_lost),
                    _ if is_pause => (Tone::Faint, signs.wire_hidden),
                    _ => (Tone::Faint, signs.wire),
                };
                was_down = lane == Lane::Down;
                pen.put(x, *y, tone, sign);
            }
        }
    }

    /// Removes the walls where the diagram shows a time before the partition.
    fn shorten_walls(&self, pen: &mut Pen<'_>) {
        let model = self.model;
        let cuts = |event: &&u64| {
            let kind = model.mark(**event).map(|mark| mark.kind);
            matches!(kind, Some(MarkKind::Fault(word)) if word.traits().closes_links)
        };
        let landmarks = model.index().landmarks().iter().rev();
        let cut = landmarks.skip_while(|event| **event > model.cursor()).find(cuts);
        let Some(since) = cut.and_then(|event| model.mark(*event)).map(|mark| mark.time) else {
            return;
        };
        let [left, right] = self.columns;
        let before = (left..right - MARGINS[1]).take_while(|x| self.time_at(*x).0 < since).count();
        for y in &self.rows.walls {
            pen.put(left, *y, Tone::Plain, &" ".repeat(before));
        }
    }

    /// Draws a message as far as it has come. Returns its fate and its end.
    fn add_line<'m>(&mut self, message: &'m Message) -> Option<(&'m Message, Fate, Point)> {
        let fate = message.logged.fate_at(self.model.cursor())?;
        let from = (self.x(message.logged.sent_at)?, self.y(message.logged.address.from)?);
        let to = (self.x(self.end_of(message))?, self.y(message.logged.address.to)?);
        let along = |done: i64, whole: i64| {
            let [x, y] = [to.0 - from.0, to.1 - from.1].map(|length| length * done / whole.max(1));
            (from.0 + x, from.1 + y)
        };
        let walls = self.rows.walls.iter().map(|line| middle(*line));
        let between = walls.filter(|y| (from.1.min(to.1)..from.1.max(to.1)).contains(y));
        let wall = between.map(|y| (y - from.1).abs()).min();
        let stop = match (message.logged.fate_at(u64::MAX)?, wall) {
            (Fate::CutOff, Some(distance)) => along(distance, (to.1 - from.1).abs()),
            (Fate::Lost | Fate::CutOff, _) => along(3, 5),
            _ if message.logged.arrives.is_none() => along(3, 5),
            _ => to,
        };
        let mut end = stop;
        if fate == Fate::InFlight {
            let whole = self.end_of(message).since(message.logged.sent_at);
            let passed = self.model.shown_time().since(message.logged.sent_at).min(whole);
            // A message that has just left must be visible.
            let reached = along(part(100, passed, whole).max(15), 100);
            end = if reached.0 <= stop.0 { reached } else { stop };
        }
        let (sign, tone) = fate_sign(message, fate, self.theme);
        self.canvas.line(from, end, tone);
        let sign = match fate {
            Fate::InFlight => self.theme.signs.head_right,
            Fate::Handled if message.refusal.is_none() => self.theme.signs.local,
            _ => sign,
        };
        self.canvas.sign(cell(end), Line::of(tone, sign));
        Some((message, fate, end))
    }

    /// Names a message beside its end, if there is room.
    fn add_label(&mut self, message: &Message, fate: Fate, end: Point) {
        let (x, y) = cell(end);
        let (_, tone) = fate_sign(message, fate, self.theme);
        let [short, _] = labels::fate(fate);
        let texts = match fate {
            Fate::Handled if message.refusal.is_some() => vec![String::from("no")],
            Fate::Handled => {
                let reply = message.is_answer.then(|| String::from("reply"));
                [message.label.clone(), message.logged.kind.to_string()]
                    .into_iter()
                    .chain(reply)
                    .collect()
            }
            Fate::InFlight if message.is_answer => vec![],
            Fate::InFlight => vec![message.logged.kind.to_string()],
            _ => vec![format!("{} {short}", message.logged.kind), short.into()],
        };
        let [left, right] = self.columns;
        for text in texts {
            let line = Line::of(tone, format!(" {text} "));
            let width = line.width();
            let before = x.checked_sub(width).filter(|start| *start >= left);
            let after = (x + width < right).then_some(x + 1);
            // Replies leave to the right of an arrival.
            let places = if fate == Fate::Handled { [before, None] } else { [after, before] };
            let mut places = places.into_iter().flatten();
            if width <= LABEL + 2 && places.any(|x| self.canvas.label((x, y), line.clone())) {
                return;
            }
        }
    }

    /// Marks timeouts, requests and outcomes on the lanes, and names them above or below.
    fn add_events(&mut self, exchange: &Exchange) {
        let model = self.model;
        let signs = &self.theme.signs;
        let mut events = labels::outcomes(model, self.theme, exchange);
        for event in exchange.origins.iter().copied().filter(|event| *event <= model.cursor()) {
            let Some(mark) = model.mark(event) else { continue };
            let line = match mark.kind {
                MarkKind::Timer => {
                    Line::of(Tone::Role, format!("{} timer", timer_sign(self.theme)))
                }
                MarkKind::Ask => Line::of(Tone::Client, format!("{} request", signs.client)),
                _ => continue,
            };
            events.extend(mark.node.map(|node| (event, node, line)));
        }
        let [left, right] = self.columns;
        let mut marked = vec![];
        for (event, node, line) in events {
            let x = model.mark(event).and_then(|mark| self.x(mark.time));
            let (Some(point), Some((tone, text))) = (x.zip(self.y(node)), line.pieces().first())
            else {
                continue;
            };
            let (x, y) = cell(point);
            // An outcome often follows its timeout at once, and matters more.
            if marked.contains(&(x, y)) {
                continue;
            }
            marked.push((x, y));
            let (sign, words) = text.split_once(' ').unwrap_or((text, ""));
            let words = Line::of(*tone, format!("{words} "));
            let start = x
                .saturating_sub(words.width() / 2)
                .min(right.saturating_sub(words.width()))
                .max(left);
            // Most lines leave a lane towards the middle.
            let is_upper = self.rows.nodes.values().filter(|other| **other < y).count() * 2
                < self.rows.nodes.len();
            let lines =
                if is_upper { [y.saturating_sub(1), y + 1] } else { [y + 1, y.saturating_sub(1)] };
            if lines.into_iter().any(|line| self.canvas.label((start, line), words.clone())) {
                self.canvas.sign((x, y), Line::of(*tone, sign));
            }
        }
    }

    /// Writes the times of the bursts below the last lane.
    fn add_times(&mut self) {
        let y = self.rows.nodes.values().max().map_or(0, |last| last + BELOW - 1);
        let starts = self.bursts.iter().map(|burst| (burst.x, burst.from));
        let end = self.bursts.last().map(|burst| (burst.x + burst.dots, burst.until));
        let times: Vec<(i64, SimTime)> = starts.chain(end).collect();
        for (x, time) in times {
            let text = Line::of(Tone::Faint, format!("{} ", labels::time(time)));
            let x = cell((x, 0)).0.min(self.columns[1].saturating_sub(text.width()));
            self.canvas.label((x, y), text);
        }
    }
}

const fn timer_sign(theme: &Theme) -> &'static str {
    if theme.is_ascii() { "T" } else { "◆" }
}

/// The dot in the middle of a line.
fn middle(line: usize) -> i64 {
    i64::try_from(line).unwrap_or(0) * DOWN + 1
}

/// The share of `size` that `done` is of `whole`.
fn part(size: i64, done: Duration, whole: Duration) -> i64 {
    let share =
        i128::from(size) * i128::from(done.as_nanos()) / i128::from(whole.as_nanos().max(1));
    i64::try_from(share).unwrap_or(size)
}
