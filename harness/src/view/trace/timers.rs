//! Folds timers that reach nobody, such as the heartbeats of a node that is cut off, into one row.

use super::event::{Event, Input};
use super::rounds::Round;
use super::wording::Writer;

/// Fewer rows are no harder to read than their summary.
const FEWEST: usize = 3;

/// The rounds, with one for each stretch of such timers.
pub(super) fn fold<'a>(writer: &Writer<'_>, rounds: &[Round<'a>]) -> Vec<Round<'a>> {
    let is_stuck = |round: &Round<'_>| {
        writer.selection.stuck_after().is_some_and(|last| round.first().number > last)
    };
    let stretches = rounds.chunk_by(|one, next| {
        is_unheard(writer, one) && is_unheard(writer, next) && is_stuck(one) == is_stuck(next)
    });
    let mut folded = vec![];
    for stretch in stretches {
        let joins = |round: &Round<'_>| repeats(stretch, round.first());
        let parts = stretch.chunk_by(|one, next| {
            joins(one) && joins(next) && !follows_hidden_change(writer, next.first())
        });
        for part in parts {
            if part.len() < FEWEST {
                folded.extend_from_slice(part);
            } else {
                folded.push(joined(part));
            }
        }
    }
    folded
}

/// Whether the round is a timer of which no other node, client or fact learns.
fn is_unheard(writer: &Writer<'_>, round: &Round<'_>) -> bool {
    let is_quiet = |event: &Event| {
        event.arrivals().next().is_none()
            && event.answers.is_empty()
            && !(event.has_new_role || event.has_notes || event.has_printed)
            && !(event.is_fault() || event.has_checkpoint() || writer.is_cited(event))
            && !writer
                .selection
                .stall
                .as_ref()
                .is_some_and(|it| it.lapsed_timers.contains(&event.number))
            && !(writer.kind.is_narrated && event.is_narrated)
    };
    // A timer of a program only wakes a thread, whose calls matter.
    round.first().input == Input::Timer && !writer.kind.has_kernel && round.events().all(is_quiet)
}

/// Whether the stretch has another timer like this one. One that sends nothing, such as the end of a lease, must repeat at its node.
fn repeats(stretch: &[Round<'_>], timer: &Event) -> bool {
    stretch.iter().map(Round::first).any(|other| {
        other.number != timer.number
            && other.shape == timer.shape
            && (other.node == timer.node || !timer.sent.is_empty())
    })
}

/// The row compares the first state with the last, so it would blame its timers for such a change.
fn follows_hidden_change(writer: &Writer<'_>, timer: &Event) -> bool {
    let earlier =
        timer.node.into_iter().flat_map(|id| writer.trace.handled_before(id, timer.number));
    let mut hidden = earlier.take_while(|event| !writer.selection.shown.contains(&event.number));
    hidden.any(|event| event.input != Input::Timer && !event.is_routine())
}

fn joined<'a>(rounds: &[Round<'a>]) -> Round<'a> {
    let mut whole = Round { turns: vec![], request: None };
    for scene in rounds.iter().flat_map(|round| round.turns.iter().flatten()) {
        whole.add(scene);
    }
    whole
}
