//! Decides which events share a row: the arrivals of one request at several nodes, their equal replies, and a write with its sync.
//!
//! An event joins an earlier row only if it is independent of the rows between. So the rows are an order in which the run could have happened.

use orrery_sim::Duration;

use super::event::{Event, Input};
use super::scenes::Scene;
use super::wording::Writer;
use super::{timers, traced};

/// A row has one time, so its events must be this close.
const SPAN: Duration = Duration::from_millis(100);

/// The events of one row.
#[derive(Clone)]
pub(super) struct Round<'a> {
    /// The events of each node.
    pub turns: Vec<Vec<&'a Scene<'a>>>,
    /// The first event of the row that it replies to, if it may be told there.
    pub request: Option<u64>,
}

impl<'a> Round<'a> {
    pub(super) fn add(&mut self, scene: &'a Scene<'a>) {
        match self.turns.iter_mut().find(|turn| turn[0].event.node == scene.event.node) {
            Some(turn) => turn.push(scene),
            None => self.turns.push(vec![scene]),
        }
    }

    /// Its timers, the earliest first.
    pub(super) fn timers(&self) -> Vec<&'a Scene<'a>> {
        let mut timers = self.turns.concat();
        timers.retain(|scene| scene.event.input == Input::Timer);
        timers.sort_by_key(|scene| scene.event.number);
        timers
    }

    pub(super) fn events(&self) -> impl Iterator<Item = &Event> {
        self.turns.iter().flatten().map(|scene| scene.event)
    }

    pub(super) fn first(&self) -> &Event {
        self.turns[0][0].event
    }
}

/// The place of the row that has this event.
pub(super) fn place_of(rounds: &[Round<'_>], event: u64) -> Option<usize> {
    rounds.iter().position(|round| round.events().any(|it| it.number == event))
}

pub(super) fn of<'a>(writer: &Writer<'_>, scenes: &'a [Scene<'a>]) -> Vec<Round<'a>> {
    let mut rounds: Vec<Round<'a>> = vec![];
    for scene in scenes {
        let reach = earliest_place(writer, &rounds, scene.event);
        let Some(place) = (reach..rounds.len()).rfind(|it| belongs(writer, &rounds, *it, scene))
        else {
            rounds.push(Round { turns: vec![vec![scene]], request: None });
            continue;
        };
        rounds[place].add(scene);
    }
    let mut rounds = timers::fold(writer, &rounds);
    for place in 0..rounds.len() {
        rounds[place].request = request_of(writer, &rounds[..place], &rounds[place]);
    }
    rounds
}

/// The last row that `event` must not pass.
fn earliest_place(writer: &Writer<'_>, rounds: &[Round<'_>], event: &Event) -> usize {
    let precedes = |other: &Event| {
        other.node == event.node
            || event.sender == Some(other.number)
            || other.is_fault()
            || writer.is_cited(other)
            || writer.is_cited(event)
            // The order of requests and responses decides what is linearizable.
            || !event.answers.is_empty() && other.operations().next().is_some()
    };
    rounds.iter().rposition(|round| round.events().any(precedes)).unwrap_or(0)
}

fn belongs(writer: &Writer<'_>, rounds: &[Round<'_>], place: usize, scene: &Scene<'_>) -> bool {
    let trace = writer.trace;
    let round = &rounds[place];
    let event = scene.event;
    let first = round.first();
    if let Some(request) = trace.request_of_sync(event) {
        return round.events().any(|it| it.number == request);
    }
    if writer.kind.is_traced && traced::continues(trace, first.number, event) {
        return round.events().all(|it| it.answers.is_empty());
    }
    let is_alike = is_plain_message(event)
        && is_plain_message(first)
        && is_close(writer, first, event)
        && scene.row.payload == round.turns[0][0].row.payload
        && writer.late_since(event) == writer.late_since(first)
        && round.events().all(|it| !writer.is_cited(it) && !it.is_fault());
    if !is_alike {
        return false;
    }
    if event.sender == first.sender {
        return !writer.is_cited(event) && round.events().all(|it| it.node != event.node);
    }

    // A reply after the deciding one has its own row, so that a row says how many replies were enough.
    let origin = |event: &Event| place_of(rounds, event.sender?);
    let is_waiting = |it: &Event| it.sent.is_empty() && !it.is_milestone();
    let previous = event.node.and_then(|id| trace.handled_before(id, event.number).next());
    origin(event) == origin(first)
        && round.events().all(|it| it.node == event.node && it.peer() != event.peer())
        && round.events().all(is_waiting)
        && previous.map(|it| it.number) == round.events().last().map(|it| it.number)
}

fn request_of(writer: &Writer<'_>, earlier: &[Round<'_>], reply: &Round<'_>) -> Option<u64> {
    let first = reply.first();
    let place = place_of(earlier, first.sender?)?;
    let request = earlier[place].first();
    let is_prompt_reply = first.is_reply
        && is_plain_message(first)
        && is_plain_message(request)
        && is_close(writer, request, first)
        && writer.late_since(first).is_none();
    let can_move = reply.events().all(|it| {
        it.node == request.peer()
            && !writer.is_cited(it)
            && earliest_place(writer, earlier, it) == place
    });
    let has_other_node = earlier[place].events().any(|it| it.node != first.node);
    if is_prompt_reply && can_move && has_other_node { Some(request.number) } else { None }
}

/// Whether it is a message of which a row says only what it changed.
const fn is_plain_message(event: &Event) -> bool {
    event.peer().is_some()
        && event.is_handled
        && event.duplicate_of.is_none()
        && !event.has_crash_inside
        && !event.has_printed
}

fn is_close(writer: &Writer<'_>, first: &Event, event: &Event) -> bool {
    let repeats = |it: &Event| writer.selection.stuck_after().is_some_and(|last| it.number > last);
    event.time.since(first.time) <= SPAN && repeats(first) == repeats(event)
}
