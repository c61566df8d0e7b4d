//! Searches along the whole run, step by step: for breakpoints, and for a place that the user wants to reach.

use orrery_explain::session::scan::{Scanner, Words};
use orrery_explain::session::{Session, SessionError};
use orrery_run::spec::motif::Motif;

use crate::input::phrase::Phrase;
use crate::state::model::Model;

/// The number of events from which names are collected before a prompt shows suggestions.
const FIRST_WORDS: u64 = 2_000;

/// A search through the run, and its progress.
struct Walk {
    scanner: Box<dyn Scanner>,
    passed: u64,
}

impl Walk {
    fn new(session: &dyn Session, motif: Option<Motif>) -> Result<Self, SessionError> {
        Ok(Self { scanner: session.lookout(motif)?, passed: 0 })
    }

    /// Examines up to `events` more events, but none after `last`.
    fn go(&mut self, last: u64, events: u64, hits: &mut Vec<u64>) {
        let has_more = self.scanner.look(last, events, hits);
        self.passed = if has_more { self.scanner.passed() } else { last };
    }
}

/// What a search looks for, and its progress.
enum Wanted {
    Motif(Motif, Walk),
    /// With the last event that was examined.
    Phrase(Phrase, u64),
}

/// A search.
pub struct Watch {
    wanted: Wanted,
    /// Whether the run stops there.
    pub is_on: bool,
    hits: Vec<u64>,
}

impl Watch {
    /// Prepares a search for `motif` in the run of `session`.
    ///
    /// # Errors
    /// If predicates cannot read the events of this run.
    pub fn new(session: &dyn Session, motif: Motif) -> Result<Self, SessionError> {
        let walk = Walk::new(session, Some(motif.clone()))?;
        Ok(Self { wanted: Wanted::Motif(motif, walk), is_on: true, hits: vec![] })
    }

    /// Prepares a search for words of the screen.
    pub(crate) const fn of_phrase(phrase: Phrase) -> Self {
        Self { wanted: Wanted::Phrase(phrase, 0), is_on: true, hits: vec![] }
    }

    /// The text of what it looks for.
    pub fn text(&self) -> &str {
        match &self.wanted {
            Wanted::Motif(motif, _) => motif.text(),
            Wanted::Phrase(phrase, _) => &phrase.text,
        }
    }

    /// Examines up to `events` more events of `session`.
    fn go(&mut self, session: &dyn Session, events: u64) {
        match &mut self.wanted {
            Wanted::Motif(_, walk) => walk.go(session.events(), events, &mut self.hits),
            Wanted::Phrase(phrase, passed) => {
                let last = passed.saturating_add(events).min(session.events());
                self.hits
                    .extend((*passed + 1..=last).filter(|event| phrase.is_at(session, *event)));
                *passed = last;
            }
        }
    }

    /// The events found so far, in order.
    pub fn hits(&self) -> &[u64] {
        &self.hits
    }

    /// Whether it was found at `event`.
    pub fn is_at(&self, event: u64) -> bool {
        self.hits.binary_search(&event).is_ok()
    }

    /// The last event that was examined.
    pub const fn passed(&self) -> u64 {
        match &self.wanted {
            Wanted::Motif(_, walk) => walk.passed,
            Wanted::Phrase(_, passed) => *passed,
        }
    }

    fn after(&self, event: u64) -> Option<u64> {
        self.hits.get(self.hits.partition_point(|hit| *hit <= event)).copied()
    }

    fn before(&self, event: u64) -> Option<u64> {
        let passed = self.hits.partition_point(|hit| *hit < event);
        passed.checked_sub(1).and_then(|last| self.hits.get(last)).copied()
    }
}

/// The destination of the cursor, as soon as it is found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Heading {
    /// The event from which to search.
    pub from: u64,
    /// Whether towards the end of the run.
    pub is_forward: bool,
    /// Whether the destination is the requested place rather than a breakpoint.
    pub is_asked: bool,
}

/// All searches.
#[derive(Default)]
pub struct Watches {
    /// The breakpoints, in the order in which they were made.
    pub stops: Vec<Watch>,
    /// The last requested place.
    pub asked: Option<Watch>,
    /// The motif that is being typed, to show how often it matches.
    pub typed: Option<Watch>,
    heading: Option<Heading>,
    /// Collects the names that occur in the run.
    survey: Option<Walk>,
    no_words: Words,
}

impl Watches {
    fn all_mut(&mut self) -> impl Iterator<Item = &mut Watch> {
        self.stops.iter_mut().chain(&mut self.asked).chain(&mut self.typed)
    }

    /// The breakpoints at which the run stops.
    fn active(&self) -> impl Iterator<Item = &Watch> {
        self.stops.iter().filter(|stop| stop.is_on)
    }

    /// The words of the run, as far as they are collected.
    pub fn words(&self) -> &Words {
        self.survey.as_ref().map_or(&self.no_words, |survey| survey.scanner.words())
    }

    /// The first breakpoint after `after` and not after `until`.
    pub fn stop_within(&self, after: u64, until: u64) -> Option<(u64, &Watch)> {
        let next = self.active().filter_map(|stop| Some((stop.after(after)?, stop)));
        next.filter(|(event, _)| *event <= until).min_by_key(|(event, _)| *event)
    }

    /// The event up to which all breakpoints are known.
    pub fn known_to(&self) -> u64 {
        self.active().map(Watch::passed).min().unwrap_or(u64::MAX)
    }

    /// The places that were asked for, for the diagram.
    pub(crate) fn is_asked_for(&self, event: u64) -> bool {
        self.asked.as_ref().is_some_and(|asked| asked.is_at(event))
    }

    /// Whether the run stops at `event`.
    pub(crate) fn is_stop(&self, event: u64) -> bool {
        self.active().any(|stop| stop.is_at(event))
    }

    /// The target of the cursor.
    pub const fn heading(&self) -> Option<Heading> {
        self.heading
    }

    /// Starts the same searches in another run, from its beginning.
    pub(crate) fn begin_anew(&mut self, session: &dyn Session) {
        let again = |watch: Watch| {
            let new = match watch.wanted {
                Wanted::Motif(motif, _) => Watch::new(session, motif).ok()?,
                Wanted::Phrase(phrase, _) => Watch::of_phrase(phrase),
            };
            Some(Watch { is_on: watch.is_on, ..new })
        };
        let stops = std::mem::take(&mut self.stops);
        *self = Self { stops: stops.into_iter().filter_map(again).collect(), ..Self::default() };
    }
}

impl Model {
    /// Starts to collect the names that occur in the run, and collects the first ones immediately.
    pub fn survey(&mut self) {
        if self.watches.survey.is_some() {
            return;
        }
        self.watches.survey = Walk::new(self.session(), None).ok();
        let last = self.last();
        if let Some(survey) = &mut self.watches.survey {
            survey.go(last, FIRST_WORDS, &mut vec![]);
        }
    }

    /// Whether there is something to search in the events made so far.
    pub(crate) fn is_looking(&self) -> bool {
        let last = self.last();
        let watches = &self.watches;
        let mut all = watches.stops.iter().chain(&watches.asked).chain(&watches.typed);
        // Names are only needed while the user types.
        let survey = watches.survey.as_ref().filter(|_| self.prompt.is_some());
        all.any(|watch| watch.passed() < last) || survey.is_some_and(|survey| survey.passed < last)
    }

    /// Examines up to `events` more events in all searches. Returns whether there are more.
    pub fn look_on(&mut self, events: u64) -> bool {
        let last = self.last();
        for watch in self.watches.all_mut().filter(|watch| watch.passed() < last) {
            watch.go(&*self.branches.here().session, events);
        }
        if let Some(survey) = &mut self.watches.survey {
            survey.go(last, events, &mut vec![]);
        }
        self.is_looking()
    }

    /// Stops at `motif` from now on.
    ///
    /// # Errors
    /// If predicates cannot read the events of this run.
    pub fn stop_at(&mut self, motif: Motif) -> Result<(), SessionError> {
        let watch = Watch::new(self.session(), motif)?;
        self.watches.stops.push(watch);
        Ok(())
    }

    /// Goes to the next match of `watch`, as soon as it is found.
    pub(crate) fn go_to_match(&mut self, watch: Watch) {
        self.search = None;
        self.watches.asked = Some(watch);
        self.head(true, true);
    }

    /// Starts to move to the next breakpoint, or to the next match of the requested motif.
    pub fn head(&mut self, is_forward: bool, is_asked: bool) {
        self.play.is_on = false;
        // The destination may be in a part of the run that has not been made yet.
        self.is_making |= is_forward;
        self.watches.heading = Some(Heading { from: self.cursor(), is_forward, is_asked });
        self.arrive();
    }

    /// Stops moving to a destination. Returns whether there was one.
    pub fn stay(&mut self) -> bool {
        let aim = self.prediction.aim.take();
        self.watches.heading.take().is_some() || aim.is_some()
    }

    /// Moves the cursor to its destination, if that has been found.
    pub fn arrive(&mut self) {
        let Some(heading) = self.watches.heading else { return };
        let (target, known, text) = self.destination(heading);
        let is_known = match target {
            Some(event) if heading.is_forward => event <= known,
            _ if heading.is_forward => self.session().is_complete() && self.last() <= known,
            _ => heading.from <= known.saturating_add(1),
        };
        if !is_known {
            return self.say(format!("searching: event {known}; Esc stops"));
        }
        self.watches.heading = None;
        if let Some(event) = target {
            self.go(event);
            self.say(text);
        } else {
            let way = if heading.is_forward { "after" } else { "before" };
            self.say(format!("{text}: nowhere {way} this event"));
        }
    }

    /// The destination as far as it is known, the event up to which everything is known, and a message.
    fn destination(&self, heading: Heading) -> (Option<u64>, u64, String) {
        let next = |watch: &Watch| {
            let from = heading.from;
            if heading.is_forward { watch.after(from) } else { watch.before(from) }
        };
        if heading.is_asked {
            let Some(asked) = &self.watches.asked else { return (None, u64::MAX, String::new()) };
            let target = next(asked);
            let text = match target {
                Some(event) => {
                    let number = asked.hits.partition_point(|hit| *hit <= event);
                    let more = if asked.passed() < self.last() { " or more" } else { "" };
                    let count = asked.hits.len();
                    format!("`{}`: {number} of {count}{more}; n next, N previous", asked.text())
                }
                None => format!("`{}`", asked.text()),
            };
            return (target, asked.passed(), text);
        }
        let all = self.watches.active().filter_map(|stop| Some((next(stop)?, stop)));
        let target = if heading.is_forward {
            all.min_by_key(|(event, _)| *event)
        } else {
            all.max_by_key(|(event, _)| *event)
        };
        let text = target.map_or_else(
            || String::from("no breakpoint"),
            |(_, stop)| format!("breakpoint: {}", stop.text()),
        );
        (target.map(|(event, _)| event), self.watches.known_to(), text)
    }
}
