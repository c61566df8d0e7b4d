//! Decides which events share a row. The events of one row are a *round*, and those of one node in it are that node's *turn*.
//!
//! ```text
//! #10  n1 -> n2 Prepare                  #10  n1 -> n2 n3 Prepare     a broadcast, with each receiver's sync
//! #11  n1 -> n3 Prepare
//! #12  n2 synced               become
//! #13  n3 synced
//! #14  n2 -> n1 Promise                  #14  n2 n3 -> n1 Promise     equal replies
//! #15  n3 -> n1 Promise
//! ```
//!
//! The second row also notes that it replies to the first, so that [`table`](super::table) can merge the two where that saves room.
//! An event joins an earlier row only if it is independent of the rows between. So the rows are an order in which the run could have
//! happened.

use orrery_sim::Duration;

use super::event::{Event, Input};
use super::scenes::Scene;
use super::wording::Writer;
use super::{timers, traced};

/// A row shows one time, so its messages must arrive within this time of its first.
const MAX_SPAN: Duration = Duration::from_millis(100);

/// The events of one row.
#[derive(Clone)]
pub(super) struct Round<'a> {
    /// The events of each node.
    pub turns: Vec<Vec<&'a Scene<'a>>>,
    /// The first event of the row to which this one replies, if the two rows may be merged.
    pub request: Option<u64>,
}

impl<'a> Round<'a> {
    /// Adds an event to the turn of its node.
    pub(super) fn add(&mut self, scene: &'a Scene<'a>) {
        match self.turns.iter_mut().find(|turn| turn[0].event.node == scene.event.node) {
            Some(turn) => turn.push(scene),
            None => self.turns.push(vec![scene]),
        }
    }

    /// The timers of the round, the earliest first.
    pub(super) fn timers(&self) -> Vec<&'a Scene<'a>> {
        let mut timers = self.turns.concat();
        timers.retain(|scene| scene.event.input == Input::Timer);
        timers.sort_by_key(|scene| scene.event.number);
        timers
    }

    pub(super) fn events(&self) -> impl Iterator<Item = &Event> {
        self.turns.iter().flatten().map(|scene| scene.event)
    }

    /// The event whose number, time and input the row shows.
    pub(super) fn first(&self) -> &Event {
        self.turns[0][0].event
    }

    fn contains(&self, number: u64) -> bool {
        self.events().any(|event| event.number == number)
    }
}

/// The index of the round that has the event with this number.
pub(super) fn index_of(rounds: &[Round<'_>], number: u64) -> Option<usize> {
    rounds.iter().position(|round| round.contains(number))
}

/// Groups the `scenes` into rounds. Each joins the latest round that it belongs to, or else begins a new one.
pub(super) fn of<'a>(writer: &Writer<'_>, scenes: &[&'a Scene<'a>]) -> Vec<Round<'a>> {
    let mut rounds: Vec<Round<'a>> = vec![];
    for scene in scenes {
        let mut reachable = earliest_reachable(writer, &rounds, scene.event)..rounds.len();
        match reachable.rfind(|index| belongs(writer, &rounds, &rounds[*index], scene)) {
            Some(index) => rounds[index].add(scene),
            None => rounds.push(Round { turns: vec![vec![scene]], request: None }),
        }
    }
    let mut rounds = timers::fold(writer, &rounds);
    for index in 0..rounds.len() {
        rounds[index].request = mergeable_request(writer, &rounds[..index], &rounds[index]);
    }
    rounds
}

/// The index of the earliest round that `event` may join: the last one with an event that it must not pass.
fn earliest_reachable(writer: &Writer<'_>, rounds: &[Round<'_>], event: &Event) -> usize {
    let is_barrier =
        |round: &Round<'_>| round.events().any(|other| must_precede(writer, other, event));
    rounds.iter().rposition(is_barrier).unwrap_or(0)
}

/// Whether a reader would be misled if `later` stood above `earlier`.
fn must_precede(writer: &Writer<'_>, earlier: &Event, later: &Event) -> bool {
    let is_cause = earlier.node == later.node || later.sender == Some(earlier.number);
    let is_landmark = earlier.is_fault() || writer.is_cited(earlier) || writer.is_cited(later);
    // The order of requests and responses decides what is linearizable.
    let orders_operations = !later.answers.is_empty() && earlier.operations().next().is_some();
    is_cause || is_landmark || orders_operations
}

/// Whether `scene` can share the row of `round`, which is one of `rounds`.
fn belongs(
    writer: &Writer<'_>,
    rounds: &[Round<'_>],
    round: &Round<'_>,
    scene: &Scene<'_>,
) -> bool {
    let event = scene.event;
    let first = round.first();
    if let Some(request) = writer.trace.request_of_sync(event) {
        return round.contains(request);
    }
    // A thread that goes on after a preemption stays in its row, until that row has answered a client.
    if writer.kind.is_traced && traced::continues(writer.trace, first.number, event) {
        return round.events().all(|member| member.answers.is_empty());
    }
    if !has_same_message(writer, round, scene) {
        return false;
    }
    if event.sender == first.sender {
        is_further_receiver(writer, round, event)
    } else {
        is_further_reply(writer, rounds, round, event)
    }
}

/// Whether the row of `round` would say the same about the message of `scene` as about its own. A cited event or a fault shares no row.
fn has_same_message(writer: &Writer<'_>, round: &Round<'_>, scene: &Scene<'_>) -> bool {
    let first = round.first();
    is_plain_message(scene.event)
        && is_plain_message(first)
        && is_soon_after(writer, first, scene.event)
        && scene.row.payload == round.turns[0][0].row.payload
        && writer.late_since(scene.event) == writer.late_since(first)
        && round.events().all(|member| !writer.is_cited(member) && !member.is_fault())
}

/// Whether `event` brings the broadcast of `round` to a node that the row does not have yet.
fn is_further_receiver(writer: &Writer<'_>, round: &Round<'_>, event: &Event) -> bool {
    !writer.is_cited(event) && round.events().all(|member| member.node != event.node)
}

/// Whether `event` is the next reply to the same broadcast as the replies in `round`, and their receiver still waits.
///
/// n1 needs two promises, and gets three. The first two share a row, in which n1 sends `Accept`. The third has a row of its own,
/// so that a row says how many replies were enough.
fn is_further_reply(
    writer: &Writer<'_>,
    rounds: &[Round<'_>],
    round: &Round<'_>,
    event: &Event,
) -> bool {
    let row_of_sender = |reply: &Event| index_of(rounds, reply.sender?);
    let answers_same_row = row_of_sender(event) == row_of_sender(round.first());
    let is_from_other_peer =
        round.events().all(|reply| reply.node == event.node && reply.peer() != event.peer());
    let is_still_waiting =
        round.events().all(|reply| reply.sent.is_empty() && !reply.is_milestone());
    let previous_input = writer.trace.earlier_at_node(event).next().map(|input| input.number);
    let is_next_input = previous_input == round.events().last().map(|reply| reply.number);
    answers_same_row && is_from_other_peer && is_still_waiting && is_next_input
}

/// The first event of the round among `earlier` to which `replies` reply, if the two may be printed as `Read: Found`.
fn mergeable_request(
    writer: &Writer<'_>,
    earlier: &[Round<'_>],
    replies: &Round<'_>,
) -> Option<u64> {
    let first = replies.first();
    let index = index_of(earlier, first.sender?)?;
    let request = earlier[index].first();
    let is_prompt_reply = first.is_reply
        && is_plain_message(first)
        && is_plain_message(request)
        && is_soon_after(writer, request, first)
        && writer.late_since(first).is_none();
    let can_move_up = replies.events().all(|reply| {
        reply.node == request.peer()
            && !writer.is_cited(reply)
            && earliest_reachable(writer, earlier, reply) == index
    });
    // The row of a node that only asks itself could not show which changes the reply has made.
    let asks_other_node = earlier[index].events().any(|arrival| arrival.node != first.node);
    if is_prompt_reply && can_move_up && asks_other_node { Some(request.number) } else { None }
}

/// Whether the event is a message of which a row says only what it changed.
const fn is_plain_message(event: &Event) -> bool {
    event.peer().is_some()
        && event.is_handled
        && event.duplicate_of.is_none()
        && !event.has_crash_inside
        && !event.has_printed
}

/// Whether `event` is close in time to `first`, and on the same side of the sentence "Then only events like these happen".
fn is_soon_after(writer: &Writer<'_>, first: &Event, event: &Event) -> bool {
    let selection = writer.selection;
    event.time.since(first.time) <= MAX_SPAN
        && selection.is_after_stuck(first) == selection.is_after_stuck(event)
}
