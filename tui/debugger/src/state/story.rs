//! How a run opens, and how the cursor moves from one sentence to the next.

use orrery_explain::figure::Figure;

use super::model::Model;
use crate::navigation::landmarks::Landmarks;
use crate::navigation::place::Place;

/// The events that one press makes in search of the next sentence, at a time and at most.
const BIT: u64 = 256;
const SEARCH: u64 = 20_000;
/// The events that one press makes for the walkthrough. Until that is complete, the protocol's general sentences tell a longer run.
const WALKTHROUGH: u64 = 200_000;

impl Model {
    /// Hides the details, unless `start` is some event or time. That is something to debug.
    pub fn choose_first_view(&mut self, start: Option<Place>) {
        if matches!(start, None | Some(Place::Start | Place::Violation)) {
            self.hide_details();
        }
    }

    /// Makes the run up to its next sentence, if the user is faster than the work between keys.
    pub(super) fn make_next_sentence(&mut self) {
        self.make_walkthrough(WALKTHROUGH);
        let limit = self.last() + SEARCH;
        // A hidden run is made no further than the cursor goes.
        let is_hidden = |model: &Self| model.is_predicting() && !model.is_free_play();
        while (self.is_making() || is_hidden(self))
            && self.last() < limit
            && self.landmark(true).is_none()
        {
            self.make(if is_hidden(self) { 1 } else { BIT });
        }
    }

    /// Makes what the view needs at once, if no ticks come in which that could be done.
    pub(super) fn catch_up(&mut self) {
        if !self.animation.is_enabled {
            self.make_walkthrough(WALKTHROUGH);
        }
    }

    /// Tells the next sentence. Returns whether there is one.
    pub fn next_sentence(&mut self) -> bool {
        if self.landmarks == Landmarks::Narrated {
            self.make_next_sentence();
        }
        // The report knows its next line before the run is made that far.
        if self.follows_report()
            && let Some(next) = self.report_stops().iter().find(|stop| **stop > self.cursor())
        {
            self.make(next.saturating_sub(self.last()));
        }
        let Some(target) = self.landmark(true) else { return false };
        self.play.is_on = false;
        self.stay();
        self.tell(target);
        true
    }

    /// The cursor and its figure, for [`Self::mark_since`].
    pub(super) fn moment(&self) -> (u64, Figure) {
        (self.cursor(), self.session().figure())
    }

    /// Lets the table mark all that has happened since an earlier moment, and not only the last event.
    pub(super) fn mark_since(&mut self, (event, figure): (u64, Figure)) {
        if event < self.cursor() {
            self.drawing.since = event;
            self.drawing.before = Some(figure);
        }
    }

    /// Goes to an event by a single step, after which the diagram has all events around it.
    pub(crate) fn step_to(&mut self, event: u64) {
        self.jump_to(event);
        self.drawing.is_stepping = true;
    }

    /// Goes back by one sentence, with the marks that it had on the way forward.
    pub fn previous_sentence(&mut self) {
        self.play.is_on = false;
        self.stay();
        if let Some(told) = self.landmark(false)
            && self.after_sync(told) == self.cursor()
        {
            self.go(told);
        }
        let target = self.landmark(false);
        if target.is_none() && self.cursor() <= self.drawing.start {
            return self.say("this is the start of the run");
        }
        if let Some(event) = target {
            self.go(event);
        }
        let here = self.cursor();
        match self.landmark(false) {
            Some(earlier) => self.go(earlier),
            None => self.go_to_started(),
        }
        if target.is_some() || self.cursor() > here {
            let moment = self.moment();
            self.go(self.after_sync(here));
            self.mark_since(moment);
        }
    }
}
