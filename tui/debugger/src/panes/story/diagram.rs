//! Draws the diagram of messages: time runs downward, each node has a lane, and each row is an event or a message.
//!
//! ```text
//!           n1 n2 n3 n4  tx1   5 of 21 messages
//!   1.181s  ├╌╌┼╌╌✗  │   Commit tx1 lost: node is down
//!   2.151s  │  │  ●  │   n3 restarts
//! ▸ 2.182s  ├──┼─▶★  │   Commit tx1 → committed
//!           │◀─┼──┤  │   Ack under way
//! ```

use orrery_explain::events::{Fate, Row, RowKind};
use orrery_sim::NodeId;

use super::drawn::DrawnMessage;
use super::labels;
use super::lanes::{Lanes, Strip};
use super::rows::{self, Content, DiagramRow};
use super::scene::{Arrow, Milestone, Scene};
use crate::panes::{message_tone, words};
use crate::render::text::{Line, Pen};
use crate::render::theme::{Theme, Tone};
use crate::state::model::Model;
use crate::state::selection::Selection;

/// The columns for the cursor, and for the sign of a violation, a breakpoint or a mark.
const MARGIN: usize = 2;
/// The columns of a time, with the blank after it.
const TIME: usize = 7;
/// The columns that a long label needs. The lanes move together for them.
const LABEL: usize = 52;
/// The columns of a usual label, such as `RequestVoteResponse yes, t2`. The time is left out for them.
pub(super) const USUAL_LABEL: usize = 27;
/// The columns that the labels keep, even if some lanes have to go.
const MIN_LABEL: usize = 12;
/// The letters that a name keeps above its lane, if the text has room.
const NAME: usize = 7;
/// With more nodes, most lanes would be empty, so the text names the nodes.
const MAX_LANES: usize = 8;

/// What a diagram shows, for the mouse and for the selection.
#[derive(Default)]
pub(super) struct DrawnRows {
    pub messages: Vec<DrawnMessage>,
    /// The line on the screen of each row that stands at an event, with that event.
    pub events: Vec<(u16, u64)>,
}

struct Diagram<'a> {
    model: &'a Model,
    theme: &'a Theme,
    scene: &'a Scene,
    lanes: Lanes,
    /// The first column of the lanes, and that of the labels.
    lanes_at: usize,
    text_at: usize,
}

/// The width of a diagram without its labels.
pub(super) fn width_without_labels(model: &Model) -> usize {
    MARGIN + TIME + Lanes::narrowest(nodes_with_lanes(model).len())
}

fn nodes_with_lanes(model: &Model) -> Vec<NodeId> {
    let all = NodeId::all(model.session().header().nodes);
    let nodes: Vec<NodeId> = all.filter(|node| !model.hidden.contains(node)).collect();
    if nodes.len() > MAX_LANES && !model.drawing.is_unfolded { vec![] } else { nodes }
}

/// Draws the names of the lanes, and the rows below them.
pub(super) fn draw(model: &Model, theme: &Theme, scene: &Scene, pen: &mut Pen<'_>) -> DrawnRows {
    let diagram = Diagram::new(model, theme, scene, pen.width());
    let rows = rows::shown(model, scene, pen.height().saturating_sub(1));
    let mut drawn = DrawnRows::default();
    for (row, y) in rows.iter().zip(1..) {
        let end = match &row.content {
            Content::Event => diagram.draw_event(row.event, y, pen),
            Content::Routine(count) => diagram.draw_routine(row.event, *count, y, pen),
            Content::Messages(arrows) => diagram.draw_messages(row.event, arrows, y, pen),
        };
        let cells: Vec<_> = (diagram.lanes_at..end).filter_map(|x| pen.position(x, y)).collect();
        let sent = row.arrows().iter().filter(|arrow| arrow.logged.sent <= scene.cursor);
        let addresses = sent.map(|arrow| arrow.logged.address).chain(rows::address_of(model, row));
        let messages = addresses.map(|address| DrawnMessage::in_row(address, cells.clone()));
        let first_of_row = drawn.messages.len();
        drawn.messages.extend(messages);
        diagram.draw_margin(row, &drawn.messages[first_of_row..], y, pen);
        if row.event <= model.last()
            && let Some(position) = pen.position(0, y)
        {
            drawn.events.push((position.y, row.event));
        }
    }
    diagram.draw_heading(&drawn.messages, pen);
    drawn
}

impl<'a> Diagram<'a> {
    fn new(model: &'a Model, theme: &'a Theme, scene: &'a Scene, width: usize) -> Self {
        let nodes = nodes_with_lanes(model);
        let has_times = width >= width_without_labels(model) + USUAL_LABEL;
        let lanes_at = if has_times { MARGIN + TIME } else { MARGIN };
        let groups = model.session().groups();
        let named = nodes.iter().filter(|node| groups.of(**node).is_some());
        let spacing = named.map(|node| groups.name_of(*node).len().min(NAME) + 1).max();
        let wanted = width.saturating_sub(lanes_at + LABEL).max(Lanes::narrowest(nodes.len()));
        let wanted = wanted.max(1 + nodes.len() * spacing.unwrap_or(0));
        let room = width.saturating_sub(lanes_at + MIN_LABEL);
        let lanes = Lanes::fit(wanted.min(room), nodes, model.selected);
        let text_at = lanes_at + lanes.width() + usize::from(lanes.is_window());
        Self { model, theme, scene, lanes, lanes_at, text_at }
    }

    fn draw_heading(&self, messages: &[DrawnMessage], pen: &mut Pen<'_>) {
        let model = self.model;
        let groups = model.session().groups();
        for node in self.lanes.nodes() {
            let Some(column) = self.lanes.column(node) else { continue };
            let name = abbreviated(&groups.name_of(node), self.lanes.spacing() - 1);
            // A name is centred over its lane as far as it can without touching its neighbour.
            let x = self.lanes_at + column - usize::from(name.len() > 2 || !groups.is_empty());
            let is_selected = model.has_details && node == model.target();
            pen.put(x, 0, if is_selected { Tone::Selected } else { Tone::Title }, &name);
            pen.mark_node(node, x, 0, name.len());
        }

        let mut remarks = vec![];
        let mut title = self.theme.line(Tone::Title, "events");
        if model.shows_exchange() {
            title = self.theme.line(Tone::Title, &self.scene.title);
            remarks.extend(labels::share_drawn(self.scene, messages));
        }
        if let (true, Some(first), Some(last)) =
            (self.lanes.is_window(), self.lanes.nodes().next(), self.lanes.nodes().last())
        {
            remarks.push(format!("{first}-{last} of {} (h/l)", self.lanes.total()));
        }
        if !model.hidden.is_empty() {
            remarks.push(format!("{} hidden (X shows them)", model.hidden.len()));
        }
        for remark in remarks {
            title.add(Tone::Faint, format!("  {remark}"));
        }
        pen.line(self.text_at, 0, &title);
    }

    /// Draws the pointer at the selected message, or else at the cursor, and the sign of a violation, a mark or a breakpoint.
    fn draw_margin(
        &self,
        row: &DiagramRow,
        messages: &[DrawnMessage],
        y: usize,
        pen: &mut Pen<'_>,
    ) {
        let model = self.model;
        let signs = &self.theme.signs;
        let is_cursor = row.shows(model.cursor());
        let is_pointed = match model.selection() {
            Some(selection) => {
                messages.iter().any(|it| Selection::Message(it.address) == selection)
            }
            None => is_cursor,
        };
        if is_cursor {
            pen.wash(y, Tone::Cursor);
        }
        if is_pointed {
            pen.put(0, y, Tone::Focus, signs.cursor);
        } else if row.event > model.cursor() && model.shows_future() {
            pen.put(0, y, Tone::Faint, signs.future);
        }
        if !row.shows(row.event) || row.event > model.cursor() && !model.shows_future() {
            return;
        }
        if model.violation_event() == Some(row.event) {
            pen.put(1, y, Tone::Violation, "!");
        } else if model.branches.here().marks.contains_key(&row.event) {
            pen.put(1, y, Tone::Key, "m");
        } else if model.watches.is_stop(row.event) {
            pen.put(1, y, Tone::Key, "b");
        }
    }

    /// The lanes as they are after `event`. An exchange shows no later state than that at the cursor.
    fn strip(&self, event: u64) -> Strip<'_> {
        let event = if self.model.shows_future() { event } else { event.min(self.scene.cursor) };
        Strip::new(&self.lanes, self.model.index(), event, self.theme)
    }

    /// Draws the time of `event`, the lanes and the text of a row. Returns the column after the text.
    fn draw_row(
        &self,
        event: u64,
        strip: &Strip<'_>,
        text: &Line,
        y: usize,
        pen: &mut Pen<'_>,
    ) -> usize {
        let is_future = event > self.scene.cursor && self.model.shows_future();
        if self.lanes_at > MARGIN
            && (event <= self.scene.cursor || is_future)
            && let Some(mark) = self.model.mark(event)
        {
            pen.put(MARGIN, y, Tone::Faint, &labels::time(mark.time));
        }
        for (x, (tone, sign)) in strip.cells().iter().enumerate() {
            pen.put(self.lanes_at + x, y, if is_future { Tone::Faint } else { *tone }, sign);
        }
        if !is_future {
            return pen.line(self.text_at, y, text);
        }
        pen.line(self.text_at, y, &Line::of(Tone::Faint, text.text()))
    }

    fn draw_routine(&self, last: u64, count: usize, y: usize, pen: &mut Pen<'_>) -> usize {
        let is_open = last == self.model.last() && !self.model.session().is_complete();
        let count = if is_open { String::from("only") } else { count.to_string() };
        let text = format!("{} {count} routine events", self.theme.signs.ellipsis);
        // Event 0 has no time, as a stretch of events has none.
        self.draw_row(0, &self.strip(last), &Line::of(Tone::Faint, text), y, pen)
    }

    fn draw_event(&self, event: u64, y: usize, pen: &mut Pen<'_>) -> usize {
        let Self { model, theme, .. } = *self;
        let mut strip = self.strip(event);
        // An animation has the room for an event before it reaches it.
        if event > self.scene.cursor && !model.shows_future() {
            return self.draw_row(event, &strip, &Line::default(), y, pen);
        }
        let Some(row) = words::shown_row(model, event) else {
            let words =
                if model.last() == 0 { "nothing happens in this run" } else { "start of the run" };
            return self.draw_row(event, &strip, &theme.line(Tone::Faint, words), y, pen);
        };
        if let Some(tone) = message_tone::of_arrival(model, &row) {
            strip.message_tone = tone;
        }
        strip.draw_row(&row, self.origin(&row));
        let outcome = self.outcome(event, &mut strip).unwrap_or_default();
        let text = self.with_ending(self.text_of_event(&row), outcome, pen.width());
        let end = self.draw_row(event, &strip, &text, y, pen);
        let is_hit = model.search.as_ref().is_some_and(|it| it.hits.binary_search(&event).is_ok());
        if is_hit || model.watches.is_asked_for(event) {
            pen.wash_cells(self.text_at, y, end.saturating_sub(self.text_at), Tone::Hit);
        }
        end
    }

    /// An exchange tells its events in plain words. Among all events, a row has the words that a breakpoint can name.
    fn text_of_event(&self, row: &Row) -> Line {
        let Self { model, theme, .. } = *self;
        let is_far = match row.kind {
            RowKind::Arrive { message, .. } => !self.has_lanes(message.from, message.to),
            _ => false,
        };
        if model.shows_future() {
            words::row_line(row, model.session().header().nodes, theme, is_far)
        } else {
            labels::plain_row(model, row, theme, is_far)
        }
    }

    fn draw_messages(&self, event: u64, planned: &[Arrow], y: usize, pen: &mut Pen<'_>) -> usize {
        let mut strip = self.strip(event);
        let is_sent =
            |arrow: &&Arrow| arrow.logged.sent <= self.scene.cursor || self.model.shows_future();
        let arrows: Vec<&Arrow> = planned.iter().filter(is_sent).collect();
        let Some(first) = arrows.first() else {
            return self.draw_row(event, &strip, &Line::default(), y, pen);
        };
        strip.draw_arrows(&arrows);

        let mut text = self.theme.empty_line();
        if !arrows.iter().all(|arrow| self.has_lanes(arrow.sender(), arrow.receiver())) {
            let receivers = match arrows.len() {
                1 => first.receiver().to_string(),
                count => format!("{count} nodes"),
            };
            text.add(Tone::Faint, format!("{}{}{receivers} ", first.sender(), self.theme.signs.to));
        }
        text.add(Tone::Plain, labels::of_arrows(&arrows));
        let mut ending = labels::fates(&arrows, self.theme);
        if arrows.len() == 1 && first.fate == Fate::Handled {
            let result = self.outcome(event, &mut strip).or_else(|| self.new_role(event));
            ending = result.unwrap_or_default();
        }
        self.draw_row(event, &strip, &self.with_ending(text, ending, pen.width()), y, pen)
    }

    /// A `text` with its fate or outcome in a diagram of this `width`. The fields of a long text give way first:
    /// `AppendEntries t1, #1… lost`. The ending is only cut for the first word, which names the message.
    fn with_ending(&self, text: Line, ending: Line, width: usize) -> Line {
        let ellipsis = self.theme.signs.ellipsis;
        let words = text.text();
        let first_word = words.split(' ').next().unwrap_or_default();
        let least = first_word.chars().count() + ellipsis.chars().count();
        let room = width.saturating_sub(self.text_at + ending.width());
        text.clipped(room.max(least), ellipsis).and(ending)
    }

    /// Draws the star of the unit's outcome in `event`, and returns its words.
    fn outcome(&self, event: u64, strip: &mut Strip<'_>) -> Option<Line> {
        let is_its_outcome = |it: &&Milestone| it.event == event && it.is_outcome();
        let outcome = self.scene.milestones().find(is_its_outcome)?;
        let sign = labels::milestone_sign(outcome.kind, self.theme);
        strip.put_node(outcome.node, sign.tone, sign.text);
        let name = labels::milestone_name(outcome.kind).unwrap_or_default();
        Some(self.theme.line(sign.tone, format!(" {} {name}", sign.text)))
    }

    fn new_role(&self, event: u64) -> Option<Line> {
        let row = self.model.row(event)?;
        let role = row.new_role.as_ref()?;
        Some(self.theme.line(Tone::Role, format!(" {} {role}", self.theme.signs.to)))
    }

    fn has_lanes(&self, sender: NodeId, receiver: NodeId) -> bool {
        self.lanes.column(sender).is_some() && self.lanes.column(receiver).is_some()
    }

    /// The sender of the message of `row`. If that is hidden, the last node with a lane among the causes of the message.
    fn origin(&self, row: &Row) -> Option<NodeId> {
        let RowKind::Arrive { message, .. } = &row.kind else { return None };
        let hidden = &self.model.hidden;
        if !hidden.contains(&message.from) {
            return Some(message.from);
        }
        let mut cause = row.cause;
        while let Some(mark) = cause.and_then(|event| self.model.mark(event)) {
            if let Some(node) = mark.node.filter(|node| !hidden.contains(node)) {
                return Some(node);
            }
            cause = mark.cause();
        }
        None
    }
}

/// A name that is too long keeps its first letters and its number: `work2`.
fn abbreviated(name: &str, width: usize) -> String {
    let word = name.trim_end_matches(|sign: char| sign.is_ascii_digit());
    let number = &name[word.len()..];
    let letters = width.saturating_sub(number.len()).max(1);
    format!("{word:.letters$}{number}")
}
