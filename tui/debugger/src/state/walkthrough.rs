//! The report and the timeline of each open run. Both are made between keys.

use std::cell::RefCell;
use std::rc::Rc;

use orrery_explain::story_view::{Headline, Timeline, TrackKind, Walkthrough, WalkthroughBuilder};
use orrery_sim::SimTime;

use super::model::Model;

/// A hidden run whose scenario would allow a longer time than so many times its own gets a shorter axis.
const LONGEST_AXIS: u64 = 4;

/// The number of events that a timeline was made of, and whether these were all.
type Extent = (u64, bool);

/// What is known about one run as a whole.
#[derive(Default)]
pub(crate) struct Overview {
    state: State,
    /// The events of the headlines, and the same if the future is hidden.
    stops: [Vec<u64>; 2],
    timeline: RefCell<Option<(Extent, Rc<Timeline>)>>,
}

#[derive(Default)]
enum State {
    #[default]
    NotBegun,
    Begun(Box<WalkthroughBuilder>),
    Made(Box<Walkthrough>),
    /// Recordings cannot be repeated, and free play has no end.
    Impossible,
}

impl Overview {
    fn find_stops(&mut self) {
        let State::Made(walkthrough) = &self.state else { return };
        self.stops = [false, true].map(|is_hiding| {
            let headlines = walkthrough.headlines().iter();
            let events = headlines.map(|headline| event_of(headline, is_hiding));
            let mut stops: Vec<u64> = events.chain(walkthrough.violation()).collect();
            stops.sort_unstable();
            stops.dedup();
            stops
        });
    }
}

const fn event_of(headline: &Headline, is_hiding: bool) -> u64 {
    if is_hiding { headline.known_from } else { headline.event }
}

impl Model {
    /// The walkthrough of the current run, once it is made.
    pub fn walkthrough(&self) -> Option<&Walkthrough> {
        match &self.branches.here().overview.state {
            State::Made(walkthrough) => Some(walkthrough),
            _ => None,
        }
    }

    pub(super) fn needs_walkthrough(&self) -> bool {
        let state = &self.branches.here().overview.state;
        matches!(state, State::NotBegun | State::Begun(_))
    }

    /// Makes so many more events for the walkthrough, if it is needed.
    pub(super) fn make_walkthrough(&mut self, events: u64) {
        if !self.needs_walkthrough() {
            return;
        }
        let is_free_play = self.is_free_play();
        let branch = self.branches.here_mut();
        let builder = match std::mem::take(&mut branch.overview.state) {
            State::Begun(builder) => Some(builder),
            _ if is_free_play => None,
            _ => branch.session.begin_walkthrough().map(Box::new),
        };
        let Some(mut builder) = builder else {
            branch.overview.state = State::Impossible;
            return;
        };
        if builder.advance(events) {
            branch.overview.state = State::Begun(builder);
        } else {
            branch.overview.state = State::Made(Box::new(builder.finish()));
            branch.overview.timeline.take();
            branch.overview.find_stops();
        }
    }

    /// Whether the headlines are the lines of the report. Otherwise a script, a counterexample or single events give them.
    pub fn follows_report(&self) -> bool {
        let tells_units = |walkthrough: &Walkthrough| {
            let mut headlines = walkthrough.headlines().iter();
            if walkthrough.has_own_units() {
                headlines.next().is_some()
            } else {
                headlines.any(|it| it.unit.is_some()) && walkthrough.violation().is_none()
            }
        };
        !self.was_found() && self.walkthrough().is_some_and(tells_units)
    }

    /// The events of the report's lines, in order.
    pub(crate) fn report_stops(&self) -> &[u64] {
        &self.branches.here().overview.stops[usize::from(self.hides_future())]
    }

    /// The lines of the report that are shown at `event`.
    pub(crate) fn headlines_at(&self, event: u64) -> impl Iterator<Item = &Headline> {
        let walkthrough = if self.follows_report() { self.walkthrough() } else { None };
        let is_hiding = self.hides_future();
        let all = walkthrough.into_iter().flat_map(Walkthrough::headlines);
        all.filter(move |headline| event_of(headline, is_hiding) == event)
    }

    /// Whether the views show nothing after the cursor.
    pub(crate) fn hides_future(&self) -> bool {
        self.is_hiding() || self.drawing.is_lesson
    }

    /// The headline at the cursor that is a fold, or has come out of one.
    pub(crate) fn fold_here(&self) -> Option<&Headline> {
        self.headlines_at(self.cursor()).find(|headline| headline.fold.is_some())
    }

    /// Opens the fold at the cursor and goes to its first line, or closes it. Returns whether there is one.
    pub(super) fn toggle_fold(&mut self) -> bool {
        let Some(fold) = self.fold_here().and_then(|headline| headline.fold) else { return false };
        let is_hiding = self.hides_future();
        let overview = &mut self.branches.here_mut().overview;
        let State::Made(walkthrough) = &mut overview.state else { return false };
        walkthrough.toggle(fold);
        let own = walkthrough.headlines().iter().filter(|headline| headline.fold == Some(fold));
        let first = own.map(|headline| event_of(headline, is_hiding)).min();
        overview.find_stops();
        if let Some(event) = first {
            self.make(event.saturating_sub(self.last()));
            self.go(event);
        }
        true
    }

    /// The timeline of the current run, without its future if that is hidden.
    pub fn timeline(&self) -> Rc<Timeline> {
        let session = self.session();
        let made = (self.last(), session.is_complete());
        let mut known = self.branches.here().overview.timeline.borrow_mut();
        known.take_if(|(events, _)| *events != made);
        let (_, whole) =
            known.get_or_insert_with(|| (made, Rc::new(Timeline::of(session, self.walkthrough()))));
        let end = self.walkthrough().map(Walkthrough::end);
        if self.hides_future() {
            // The true end would tell that a violation stops the run.
            let longest =
                end.map(|end| SimTime::from_nanos(end.as_nanos().saturating_mul(LONGEST_AXIS)));
            let planned = session.case().map(|case| case.stop_at);
            let end = planned.into_iter().chain(longest).min().unwrap_or(whole.end);
            return Rc::new(Timeline::clone(whole).up_to(self.shown_time(), end));
        }
        match (whole.horizon, end) {
            (Some(horizon), Some(end)) => Rc::new(Timeline::clone(whole).up_to(horizon, end)),
            _ => Rc::clone(whole),
        }
    }

    /// Goes to the next or the previous event at which a fault, a leader or a unit of the timeline begins or ends.
    pub(super) fn jump(&mut self, is_forward: bool) {
        let timeline = self.timeline();
        // The service changes a moment before or after each of the others.
        let tracks = timeline.tracks.iter().filter(|track| track.kind != TrackKind::Service);
        let bars = tracks.flat_map(|track| &track.bars);
        let times = bars.flat_map(|bar| [bar.from, bar.until]);
        let events = times.map(|time| self.session().last_by(time));
        let here = self.cursor();
        let target = if is_forward {
            events.filter(|event| *event > here).min()
        } else {
            events.filter(|event| *event < here).max()
        };
        match target {
            Some(event) => self.jump_to(event),
            None if is_forward && self.hides_future() => {
                self.say("the rest is hidden: Enter goes on");
            }
            None if is_forward && here < self.last() => self.jump_to(self.last()),
            None if !is_forward && here > self.drawing.start => self.go_to_started(),
            None => self.say("the timeline has no further bar there"),
        }
    }

    /// Goes to an event that the user has chosen on the timeline.
    pub(crate) fn jump_to(&mut self, event: u64) {
        self.play.is_on = false;
        self.stay();
        self.go(event);
    }
}
