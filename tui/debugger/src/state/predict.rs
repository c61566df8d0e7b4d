//! Hides the future of a run from a class. Events are only made when the cursor goes there, so no pane can show a later
//! one.

use super::model::Model;
use super::update::LEAP;
use crate::input::action::Action;
use crate::navigation::place::Place;

/// The number of events to make at a time.
const BIT: u64 = 256;

/// Whether the future is hidden, and how far the run should advance.
#[derive(Default)]
pub(crate) struct Prediction {
    pub is_on: bool,
    pub aim: Option<Aim>,
}

/// Where the run stops again.
#[derive(Clone, Copy)]
pub(crate) enum Aim {
    /// At this place.
    Place(Place),
    /// At the next landmark.
    Landmark,
}

impl Model {
    /// Hides the events that have not been made yet, the goals and the verdict, until the cursor reaches them.
    pub const fn predict(&mut self) {
        self.prediction.is_on = true;
    }

    /// Whether [`Model::predict`] still hides something.
    pub(crate) fn is_predicting(&self) -> bool {
        self.prediction.is_on && !self.session().is_complete()
    }

    /// Whether a lesson or [`Model::predict`] hides the rest of the run.
    pub fn is_hiding(&self) -> bool {
        self.is_held || self.is_predicting()
    }

    /// Whether the rest of the run is made only when the cursor goes there.
    fn is_on_demand(&self) -> bool {
        (self.prediction.is_on || self.is_free_play()) && !self.session().is_complete()
    }

    /// Whether the run is on its way to an aim or a breakpoint.
    pub(crate) fn is_revealing(&self) -> bool {
        let is_heading = self.watches.heading().is_some_and(|heading| heading.is_forward);
        self.is_on_demand() && (is_heading || self.prediction.aim.is_some())
    }

    fn has_reached(&self, aim: Aim) -> bool {
        match aim {
            Aim::Place(place) => self.has_made(place),
            Aim::Landmark => {
                self.session().is_complete()
                    || self.cursor() < self.last() && self.is_one_of(self.landmarks, self.last())
            }
        }
    }

    /// Advances the run if `action` moves the cursor into its hidden part. Returns whether it does.
    pub(crate) fn travel_on(&mut self, action: &Action) -> bool {
        if !self.is_predicting() {
            return false;
        }
        let after = |events| Aim::Place(Place::Event(self.cursor() + events));
        let aim = match action {
            Action::Forward => after(LEAP),
            Action::End => Aim::Place(Place::End),
            Action::NextLandmark if self.landmark(true).is_none() => Aim::Landmark,
            _ => return false,
        };
        self.run_on(aim)
    }

    /// Advances the run to `aim` if that is hidden. Returns whether it is.
    pub(crate) fn run_on(&mut self, aim: Aim) -> bool {
        let is_hidden = self.is_on_demand() && !self.has_reached(aim);
        if is_hidden {
            self.stay();
            self.play.is_on = false;
            self.prediction.aim = Some(aim);
            self.reveal();
        }
        is_hidden
    }

    /// Makes some events on the way to the aim or the breakpoint, and none after it.
    pub(crate) fn reveal(&mut self) {
        for _ in 0..BIT {
            if let Some(aim) = self.prediction.aim {
                self.make(1);
                if self.has_reached(aim) {
                    (self.prediction.aim, self.status) = (None, None);
                    let is_asked = matches!(aim, Aim::Place(Place::Violation));
                    let violation = self.index().violation().filter(|_| is_asked);
                    return self.go(violation.unwrap_or(self.last()));
                }
            } else if self.look_on(BIT) {
                return;
            } else {
                self.arrive();
                if !self.is_revealing() {
                    return;
                }
                self.make(1);
            }
        }
        if self.is_free_play() && self.prediction.aim.is_some() {
            self.say(format!(
                "simulated up to {}; Esc stops",
                crate::panes::words::short_time(self.end())
            ));
        }
    }

    /// Makes the hidden events up to `event` for playing, but none after a breakpoint.
    pub(crate) fn reveal_to(&mut self, event: u64) {
        while self.is_predicting()
            && !self.look_on(BIT)
            && self.last() < event
            && self.watches.stop_within(self.cursor(), event).is_none()
        {
            self.make(1);
            if self.cursor() == self.last() {
                self.play.is_on = false;
                self.say("this is the end of the run");
            }
        }
    }
}
