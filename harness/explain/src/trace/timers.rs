//! Folds timers of which nobody learns into one row.
//!
//! A candidate that is cut off times out again and again, and each of its messages is lost:
//!
//! ```text
//! #31  n3 timer Election   term 2, send RequestVote [lost]
//! #35  n3 timer Election   term 3, send RequestVote [lost]    become    #31  n3 timer Election, 3 times until 0.9s
//! #38  n3 timer Election   term 4, send RequestVote [lost]                   term 1 -> 4, send RequestVote [none arrives]
//! ```
//!
//! Such a timer is *unheard*. A *stretch* is a sequence of rows that are all unheard timers, of one node or of several. Within a
//! stretch, the timers that repeat are folded. A timer that fires only once keeps its row, and divides the folds around it.

use super::event::{Event, Input};
use super::rounds::Round;
use super::wording::Writer;

/// Fewer rows are no harder to read than their summary.
const MIN_FOLDED_ROWS: usize = 3;

/// The `rounds`, with one round in place of each sequence of unheard timers that repeat.
pub(super) fn fold<'a>(writer: &Writer<'_>, rounds: &[Round<'a>]) -> Vec<Round<'a>> {
    let mut folded = vec![];
    for stretch in rounds.chunk_by(|one, next| are_in_one_stretch(writer, one, next)) {
        let can_share_row = |one: &Round<'_>, next: &Round<'_>| {
            repeats_in(stretch, one.first())
                && repeats_in(stretch, next.first())
                && !follows_hidden_change(writer, next.first())
        };
        for timers in stretch.chunk_by(can_share_row) {
            if timers.len() >= MIN_FOLDED_ROWS {
                folded.push(merged(timers));
            } else {
                folded.extend_from_slice(timers);
            }
        }
    }
    folded
}

/// Whether two neighbouring rows are both unheard timers. A stretch ends at the sentence "Then only events like these happen".
fn are_in_one_stretch(writer: &Writer<'_>, one: &Round<'_>, next: &Round<'_>) -> bool {
    let selection = writer.selection;
    is_unheard_timer(writer, one)
        && is_unheard_timer(writer, next)
        && selection.is_after_stuck(one.first()) == selection.is_after_stuck(next.first())
}

/// Whether the round is a timer, perhaps with its sync, of which no other node, no client and no fact learns.
fn is_unheard_timer(writer: &Writer<'_>, round: &Round<'_>) -> bool {
    // A timer of a program only wakes a thread, and a reader needs the calls that the thread then makes.
    if writer.kind.has_kernel || round.first().input != Input::Timer {
        return false;
    }
    round.events().all(|event| !reaches_somebody(event) && !needs_own_row(writer, event))
}

/// Whether one of the event's messages arrives, or the event answers a client.
fn reaches_somebody(event: &Event) -> bool {
    event.arrivals().next().is_some() || !event.answers.is_empty()
}

/// Whether the event has done something that a folded row does not show. That row has only the changed state and the lost messages.
fn needs_own_row(writer: &Writer<'_>, event: &Event) -> bool {
    let has_text = event.has_notes || event.has_printed;
    let is_narrated = writer.kind.is_narrated && event.is_narrated;
    let is_turning_point = event.has_new_role || event.is_fault() || event.has_checkpoint();
    has_text
        || is_narrated
        || writer.selection.is_lapsed_timer(event)
        || is_turning_point
        || writer.is_cited(event)
}

/// Whether the stretch has another timer with the same [shape](super::event::Shape) as `timer`.
///
/// If n1, n2 and n3 each send one heartbeat in vain, these repeat each other. But if a lease ends once at each of them, and nothing is
/// sent, then these are three facts. So a timer that sends nothing must repeat at its own node.
fn repeats_in(stretch: &[Round<'_>], timer: &Event) -> bool {
    let sends_messages = !timer.sent.is_empty();
    stretch.iter().map(Round::first).any(|other| {
        let is_alike = other.number != timer.number && other.shape == timer.shape;
        is_alike && (sends_messages || other.node == timer.node)
    })
}

/// Whether another input has changed the timer's node since that node's last row, in an event that the trace leaves out.
///
/// A folded row compares the state before its first timer with the state after its last. If n1 ticks in #5 and #9, and a message
/// without a row raises its term in #7, then one row for both ticks would say that they raised the term.
fn follows_hidden_change(writer: &Writer<'_>, timer: &Event) -> bool {
    for earlier in writer.trace.earlier_at_node(timer) {
        if writer.selection.shown.contains(&earlier.number) {
            return false;
        }
        if earlier.input != Input::Timer && !earlier.is_routine() {
            return true;
        }
    }
    false
}

/// One round with the events of all `rounds`.
fn merged<'a>(rounds: &[Round<'a>]) -> Round<'a> {
    let mut merged = Round { turns: vec![], request: None };
    for round in rounds {
        for scene in round.turns.iter().flatten() {
            merged.add(scene);
        }
    }
    merged
}
