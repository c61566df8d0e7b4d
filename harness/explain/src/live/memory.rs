//! Keeps steps back fast in a run whose nodes are copied by replay.
//!
//! A checkpoint of such a run saves little time, because its nodes must repeat all their calls. So
//! the events near the cursor are remembered as scenes and rows. While the cursor steps back
//! through them, a second run starts from the beginning and remembers the events before.
//!
//! A jump back to event 10,000 remembers the events from 9,744 on. Then each step back does a share
//! of the work:
//!
//! ```text
//! cursor           the second run
//! 9,999 to 9,873   goes from the start to event 9,488, about 75 events for each step
//! 9,872 to 9,809   goes on to event 9,744, and remembers 4 events for each step
//! 9,808            is done; the next one starts, for the 256 events before 9,488
//! ```
//!
//! Without it, the step back from event 9,744 would replay the whole run at once.

use std::collections::BTreeMap;
use std::rc::Rc;

use crate::events::row::Row;

use super::checkpoints::Moment;
use super::scene::Scene;
use super::trail::Trail;
use super::traveller::Traveller;

/// The number of events that one replay remembers.
pub(super) const SPAN: u64 = 256;
/// The second run is done when the cursor is this near to the oldest remembered event. A screen shows rows before the
/// cursor, so they are needed early.
const MARGIN: u64 = 64;
/// A step back frees the calls of so many events of a second run that is done.
const PIECE: u64 = 4_096;

/// The events near the cursor.
#[derive(Default)]
pub(super) struct Memory {
    scenes: BTreeMap<u64, Scene>,
    rows: BTreeMap<u64, Rc<Row>>,
    /// The second run, and the last event that it will remember.
    rear: Option<(Traveller, u64)>,
    /// Copies along the second run. They share its calls, so that dropping it does not free them all in one step.
    trail: Vec<Traveller>,
    /// The trails of earlier runs. Each step back drops the last copy.
    spent: Vec<Traveller>,
}

/// What describes the events of a session.
#[derive(Clone, Copy)]
pub(super) struct Description<'a> {
    pub(super) trail: &'a Trail,
    pub(super) has_labels: bool,
}

impl Memory {
    pub(super) fn scene(&self, event: u64) -> Option<&Scene> {
        self.scenes.get(&event)
    }

    pub(super) fn row(&self, event: u64) -> Option<Rc<Row>> {
        self.rows.get(&event).cloned()
    }

    /// Forgets the events that are far from `cursor`.
    pub(super) fn keep_near(&mut self, cursor: u64) {
        let near = cursor.saturating_sub(3 * SPAN)..=cursor + SPAN;
        self.scenes.retain(|event, _| near.contains(event));
        self.rows.retain(|event, _| near.contains(event));
    }

    /// Continues `run` up to the event `last`, and remembers where it is and all that it passes.
    pub(super) fn record(&mut self, run: &mut Traveller, last: u64, how: Description<'_>) {
        let known = self.scenes.get(&run.event()).cloned();
        let mut scene = known.unwrap_or_else(|| Scene::of(run, how.has_labels));
        scene.figure(run);
        self.scenes.insert(run.event(), scene.clone());
        while run.event() < last
            && let Some(told) = run.step()
        {
            self.rows.insert(run.event(), Rc::new(run.row(told, how.has_labels)));
            scene.follow(run, how.trail, how.has_labels);
            scene.figure(run);
            self.scenes.insert(run.event(), scene.clone());
        }
    }

    /// Does the share of the second run's work that is due after a step back to `cursor`. `begin` gives the run before
    /// its first event.
    pub(super) fn prepare(
        &mut self,
        cursor: u64,
        begin: impl FnOnce() -> Option<Traveller>,
        how: Description<'_>,
    ) {
        self.spent.pop();
        let known = (0..cursor).rev().take_while(|event| self.scenes.contains_key(event));
        let steps_left = known.count() as u64;
        let oldest = cursor - steps_left;
        if oldest == 0 || 2 * SPAN < steps_left {
            return;
        }
        let rear = self.rear.take().filter(|(_, last)| *last == oldest);
        if rear.is_none() {
            self.spent.append(&mut self.trail);
        }
        let Some(mut rear) = rear.map(|(rear, _)| rear).or_else(begin) else { return };
        let (at, first) = (rear.event(), oldest.saturating_sub(SPAN));
        assert!(at < oldest, "the second run is before the remembered events");
        let share =
            |goal: u64, spare| at + (goal - at).div_ceil(steps_left.saturating_sub(spare).max(1));
        if at < first {
            let goal = share(first, 2 * MARGIN);
            while rear.event() < goal && rear.step().is_some() {
                if rear.event().is_multiple_of(PIECE) {
                    self.trail.push(rear.clone());
                }
            }
        } else {
            self.record(&mut rear, share(oldest, MARGIN), how);
        }
        self.rear = (rear.event() < oldest).then_some((rear, oldest));
    }
}
