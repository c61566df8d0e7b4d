//! Moves the cursor for the page's controls.

use orrery::internal::harness::MarkKind;
use orrery::internal::sim::SimTime;
use orrery::internal::ui::Place;
use orrery::internal::ui::model::Model;

use crate::traffic::rows;

/// The number of events to make at a time before a place is reached.
const BIT: u64 = 4_096;
/// The most events that are searched for the end of a silence, and for the next landmark.
const SILENCE: u64 = 256;
const SEARCH: u64 = 20_000;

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

/// Goes to the next or previous landmark. Without a next one, free play goes on to the next message.
pub(crate) fn leap(model: &mut Model, is_forward: bool) {
    let limit = model.cursor() + if model.is_free_play() { SILENCE } else { SEARCH };
    make_while(model, |model| is_forward && model.landmark(true).is_none() && model.last() < limit);
    match model.landmark(is_forward) {
        Some(event) => model.go(event),
        None if is_forward => {
            let next = wake(model).filter(|_| model.is_free_play());
            model.go(next.unwrap_or(model.last()));
        }
        None => {
            let here = model.cursor();
            model.go_to_started();
            model.go(model.cursor().min(here));
        }
    }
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
    let follows_report = model.follows_report();
    let is_told = |event: &u64| {
        if follows_report {
            model.is_told(*event)
        } else {
            model.index().narrated_by(*event) == Some(*event)
        }
    };
    let target = (here + 1..target).find(is_told).unwrap_or(target);
    let broken = model.index().violation().filter(|event| (here + 1..=target).contains(event));
    let breakpoint = model.watches.stop_within(here, broken.unwrap_or(target));
    let stop = breakpoint.map(|(event, _)| event).or(broken);
    model.play.is_on = false;
    model.go(stop.unwrap_or(target));
    stop.is_some()
}
