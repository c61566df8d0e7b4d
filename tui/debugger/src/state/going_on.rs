//! Lets a run go on: after a change by hand, so that its consequences can be seen, and at its end, if the user asks for more.

use orrery_explain::session::Session;
use orrery_run::spec::Case;
use orrery_sim::{Duration, SimTime};

use super::model::Model;

/// The time that a run of a few seconds needs after a fault.
const RECOVERY: Duration = Duration::from_secs(3);
/// A later end is a multiple of this, so that the timeline ends at a round time.
const ROUND: Duration = Duration::from_millis(10);

/// The end that leaves time for the consequences of a change at `now`.
///
/// The length of a scenario says how slow its protocol is. An experiment of 10 s gets 4 s, as it does for a late fault on the
/// command line, and one of a minute gets 24 s. A script of 600 ms gets those 600 ms once more.
fn end_after(now: SimTime, case: &Case) -> SimTime {
    let length = case.stop_at.as_nanos();
    let time = length.min(RECOVERY.as_nanos()).max(length / 5 * 2);
    let end = now.as_nanos().saturating_add(time);
    SimTime::from_nanos(end.checked_next_multiple_of(ROUND.as_nanos()).unwrap_or(end))
}

impl Model {
    /// A run that has just been changed at its cursor, with a later end if it needs one.
    pub(super) fn with_time_for_consequences(&self, fork: Box<dyn Session>) -> Box<dyn Session> {
        if !self.has_movable_end() {
            return fork;
        }
        let longer = fork.case().and_then(|case| fork.continued(end_after(fork.view().time, case)));
        longer.unwrap_or(fork)
    }

    /// Free play has no end, a recording cannot be changed, and the task of a lesson is judged at the end of its scenario.
    fn has_movable_end(&self) -> bool {
        let has_end = self.session().case().is_some_and(|case| case.stop_at < SimTime::MAX);
        has_end && !self.is_free_play() && !self.drawing.is_lesson
    }

    /// Whether the run could go on beyond its end. A violation ends it for good.
    pub fn can_run_on(&self) -> bool {
        self.has_movable_end() && self.violation_event().is_none()
    }

    /// Switches to a longer run, and goes to its first headline after the former end.
    pub fn run_past_end(&mut self) {
        if !self.can_run_on() {
            return self.say("this run cannot be made longer");
        }
        if self.story_end() != Some(self.cursor()) {
            return self.say("+ lets a run go on from its end: G goes there");
        }
        let Some(case) = self.session().case() else { return };
        let end = end_after(case.end().max(self.end()), case);
        let mut longer = self.session().continued(end);
        if let Some(session) = &mut longer {
            session.advance(1);
        }
        match longer.filter(|session| session.events() > self.last()) {
            Some(session) => {
                self.open_fork(format!("run on until {}", end.since(SimTime::ZERO)), session);
                self.next_sentence();
            }
            None => self.say("nothing more happens by itself: i adds a request or a fault"),
        }
    }
}
