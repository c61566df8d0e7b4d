//! Moves the cursor for the page's controls.

use orrery_debugger::Place;
use orrery_debugger::model::Model;
use orrery_explain::events::MarkKind;
use orrery_sim::SimTime;

use crate::traffic::rows;

/// The number of events to make at a time before a place is reached.
const BIT: u64 = 4_096;
/// The most events that are searched for the end of a silence.
const SILENCE: u64 = 256;

/// Makes events while `is_wanted`, but none more if the future is hidden.
fn make_while(model: &mut Model, mut is_wanted: impl FnMut(&Model) -> bool) {
    // A lesson's run counts as complete at a question.
    while !model.session().is_complete() && is_wanted(model) {
        model.make(if model.is_hiding() || model.is_free_play() { 1 } else { BIT });
    }
}

pub(crate) fn go_to(model: &mut Model, place: Place) -> Result<(), String> {
    make_while(model, |model| !model.has_made(place));
    let event = model.resolve(place)?;
    (model.play.is_on, model.status) = (false, None);
    model.go(event);
    Ok(())
}

pub(crate) fn step(model: &mut Model, is_forward: bool) {
    let event = if is_forward { model.cursor() + 1 } else { model.cursor().saturating_sub(1) };
    make_while(model, |model| model.last() < event);
    model.go(event);
}

/// Goes where Enter goes in the debugger, or one such step back. Without a next headline, free play goes on to the next message.
pub(crate) fn leap(model: &mut Model, is_forward: bool) {
    halt(model);
    if !is_forward {
        return model.previous_sentence();
    }
    if !model.next_sentence() {
        let next = if model.is_free_play() { wake(model) } else { None };
        model.go(next.unwrap_or(model.last()));
    }
}

/// Stops the debugger if it plays. Going to the cursor ends the flight of its messages.
pub(crate) fn halt(model: &mut Model) {
    model.play.is_on = false;
    model.go(model.cursor());
}

/// Lets the run go on beyond its end.
pub(crate) fn run_on(model: &mut Model) -> Result<(), String> {
    let before = model.branches.here().id();
    model.run_past_end();
    if model.branches.here().id() == before {
        return Err("Nothing more happens by itself. Click a node to change the run.".into());
    }
    Ok(())
}

/// The next event that changes the picture.
pub(crate) fn wake(model: &Model) -> Option<u64> {
    let (here, last) = (model.cursor(), model.last().min(model.cursor() + SILENCE));
    let shows = |event| {
        model
            .mark(event)
            .is_some_and(|mark| mark.is_landmark() || matches!(mark.kind, MarkKind::Arrive(_)))
    };
    let found = rows(model, here, last).find(|row| !row.sent.is_empty() || shows(row.number));
    (here < last).then(|| found.map_or(last, |row| row.number))
}

/// Goes forward by one event at least, and not past one with a sentence. Returns whether it has stopped at a violation or a
/// breakpoint.
pub(crate) fn play_to(model: &mut Model, time: SimTime) -> bool {
    let here = model.cursor();
    make_while(model, |model| model.end() <= time && model.last() < here + SILENCE);
    let target = model.session().last_by(time).max(here + 1);
    let target = target.min(model.watches.known_to().max(here));
    let target = (here + 1..target).find(|event| model.is_told(*event)).unwrap_or(target);
    let broken = model.index().violation().filter(|event| (here + 1..=target).contains(event));
    let breakpoint = model.watches.stop_within(here, broken.unwrap_or(target));
    let stop = breakpoint.map(|(event, _)| event).or(broken);
    model.play.is_on = false;
    model.go(stop.unwrap_or(target));
    stop.is_some()
}
