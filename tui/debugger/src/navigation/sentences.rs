//! The sentences at which a run stops: the lines of its report, or its narration with sentences for what the scenario could not foresee.

use std::ops::Range;

use orrery_explain::events::words::{self, from_until};
use orrery_explain::events::{Mark, MarkKind, Row, RowKind};
use orrery_explain::report::{Standing, Tone};
use orrery_explain::story_view::Headline;
use orrery_run::verdict::{Failure, FailureKind};
use orrery_sim::SimTime;
use orrery_sim::internal::seconds;
use orrery_sim::plan::{Action as Intervention, ActionKind};

use super::place::Place;
use crate::panes::story::labels;
use crate::state::model::Model;

/// What the terminal and the web page say at one of their stops.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Sentence {
    /// The time that it is about.
    pub when: String,
    /// What has happened.
    pub text: String,
    /// Why. Empty if the run shows no reason.
    pub cause: String,
    /// Whether it is about a fault.
    pub is_fault: bool,
    /// Whether it only says what the next step skips.
    pub announces_jump: bool,
}

/// So many stops in a row may have no sentence.
const SILENT_STOPS: usize = 3;

impl Model {
    /// Whether the scenario has notes.
    pub(crate) fn is_narrated(&self) -> bool {
        let is_recorded = self.session().recorded().is_some();
        self.session().has_sentences()
            || is_recorded && self.index().narrated_by(u64::MAX).is_some()
    }

    /// Whether the story stops at the events of the counterexample, because no script tells this failure.
    pub(crate) fn follows_counterexample(&self) -> bool {
        (self.was_found() || !self.is_narrated())
            && !self.follows_report()
            && !self.session().counterexample().is_empty()
    }

    /// Whether a search has found this run, so that its few events were selected.
    pub(crate) fn was_found(&self) -> bool {
        self.session().case().is_some_and(|case| case.only_interventions)
            || self.source().is_some_and(|source| source.scenario.saved_failure().is_some())
    }

    /// The events at which the story stops, if the scenario's notes do not decide that.
    pub(super) fn unscripted_stops(&self) -> Option<&[u64]> {
        if self.follows_report() {
            return Some(self.report_stops());
        }
        if self.follows_counterexample() {
            return Some(self.session().counterexample());
        }
        (!self.is_narrated()).then(|| self.index().stops())
    }

    /// Whether the story stops at an event.
    pub fn is_told(&self, event: u64) -> bool {
        self.told_within(event..event + 1).next().is_some()
    }

    /// Those of these events at which the story stops, in order.
    pub(crate) fn told_within(&self, events: Range<u64>) -> impl DoubleEndedIterator<Item = u64> {
        let stops = self.unscripted_stops();
        let candidates = stops.unwrap_or(self.index().landmarks());
        let place = |event: u64| candidates.partition_point(|candidate| *candidate < event);
        let end = self.story_end().filter(|end| *end > 0 && events.contains(end));
        let range = events.start..end.unwrap_or(events.end);
        // The stop for a delivery by hand is one event after its candidate.
        let candidates = &candidates[place(range.start.saturating_sub(1))..place(range.end)];
        let has_sentence = move |event: u64| {
            let Some(mark) = self.mark(event) else { return false };
            match stops {
                Some(stops) => stops.binary_search(&event).is_ok(),
                None => {
                    mark.is_narrated()
                        || self.index().violation() == Some(event)
                        || self.is_unforeseen(event, mark)
                }
            }
        };
        let is_report = self.follows_report();
        let stop_of = move |event: u64| {
            if is_report || self.forced_by(event).is_none() {
                return Some(event);
            }
            // The user's "deliver" is one event, and the arrival is the next. Only then has n2
            // received the message, so the story stops there, and only once.
            if has_sentence(event + 1) { None } else { Some(event + 1) }
        };
        let told = candidates.iter().copied().filter(move |event| has_sentence(*event));
        told.filter_map(stop_of).filter(move |event| range.contains(event)).chain(end)
    }

    /// The event of a violation of a rule, if the cursor has reached it.
    pub(crate) fn reached_violation(&self) -> Option<u64> {
        self.violation_event().filter(|event| *event <= self.cursor())
    }

    /// The same wherever the cursor is.
    pub(crate) fn violation_event(&self) -> Option<u64> {
        let failure = self.session().report().violation.as_ref()?;
        if failure.is_goal() || failure.kind == FailureKind::Undecided {
            return None;
        }
        self.resolve(Place::Violation).ok()
    }

    /// The last event, if the run is known to end there.
    pub(crate) fn story_end(&self) -> Option<u64> {
        let has_end = self.session().is_complete() && !self.is_free_play() && !self.is_hiding();
        has_end.then(|| self.last())
    }

    /// Most notes of a scenario fall silent after an intervention. Faults and new leaders then carry the story.
    fn is_unforeseen(&self, event: u64, mark: &Mark) -> bool {
        let is_changed = || {
            let first = self.session().case().and_then(|case| case.interventions.first());
            first.is_some_and(|item| item.behind() < Some(event))
        };
        match mark.kind {
            MarkKind::Fault(word) => match word.kind() {
                Some(ActionKind::Fire) => self.is_by_hand(event),
                // These keep other messages waiting while the user delivers one.
                Some(ActionKind::Delay) if self.is_free_play() => false,
                _ => word.traits().is_told && is_changed(),
            },
            _ => mark.has_begun_to_lead() && !self.is_free_play() && is_changed(),
        }
    }

    /// The sentences that are shown at an event.
    pub fn sentences_at(&self, event: u64) -> Vec<Sentence> {
        let Some(mark) = self.mark(event) else { return vec![] };
        if self.follows_report() {
            return self.headlines_at(event).map(|it| self.of_report(it, mark.time)).collect();
        }
        let sentence = |text| Sentence {
            when: labels::time(mark.time),
            text,
            cause: String::new(),
            is_fault: matches!(mark.kind, MarkKind::Fault(_)),
            announces_jump: false,
        };
        self.own_sentence(event, mark).map(sentence).into_iter().collect()
    }

    /// The last sentence up to the cursor, with its event.
    pub fn last_sentence(&self) -> Option<(u64, Sentence)> {
        let mut stops = self.told_within(0..self.cursor() + 1).rev().take(SILENT_STOPS);
        stops.find_map(|event| {
            Some((event, self.sentences_at(event).into_iter().rfind(|it| !it.announces_jump)?))
        })
    }

    fn of_report(&self, headline: &Headline, now: SimTime) -> Sentence {
        let [from, until] = headline.times;
        let until = if self.hides_future() && until > now { from } else { until };
        let when = from_until([from, until].map(seconds));
        Sentence {
            when: if headline.announces_jump { String::new() } else { when },
            text: headline.text.clone(),
            cause: headline.cause.clone(),
            is_fault: headline.tone == Tone::Fault,
            announces_jump: headline.announces_jump,
        }
    }

    /// The sentence for an event of a run that does not follow its report.
    fn own_sentence(&self, event: u64, mark: &Mark) -> Option<String> {
        if mark.is_narrated() {
            self.sentence(event)
        } else if self.forced_by(event).is_some() {
            // Nothing has arrived yet.
            None
        } else if let Some(forced) = self.forced_by(event - 1) {
            Some(forced)
        } else if self.is_unforeseen(event, mark) {
            Some(self.unforeseen(&*self.row(event)?))
        } else if self.unscripted_stops().is_some() && self.is_told(event) {
            labels::sentence(self, &*self.row(event)?)
        } else {
            None
        }
    }

    /// The sentences for an event as one text. That of the last event also says how the run ends.
    pub fn told(&self, event: u64) -> Option<String> {
        self.mark(event)?;
        let mut parts: Vec<String> =
            self.sentences_at(event).into_iter().map(|it| it.text).collect();
        let report = self.session().report();
        if let Some(failure) = &report.violation
            && self.index().violation() == Some(event)
        {
            parts.push(format!("{}. Press ! to see why", self.failure_words(failure)));
        } else if self.story_end() == Some(event) {
            parts.push(format!("The run ends. Its verdict is {}", report.verdict.word()));
        }
        parts.into_iter().reduce(|first, second| {
            let stop = if first.ends_with(['.', '?', '!']) { "" } else { "." };
            format!("{first}{stop} {second}")
        })
    }

    fn failure_words(&self, failure: &Failure) -> String {
        if failure.is_goal() {
            return String::from("The run ends without reaching a goal");
        }
        match Standing::of(self.session()) {
            Standing::Stalled(stall) => {
                format!("{}: {} is violated", stall.headline(), failure.rule)
            }
            standing => standing.headline(),
        }
    }

    fn unforeseen(&self, row: &Row) -> String {
        let done = self.session().case().map_or(&[][..], |case| &case.interventions);
        let action = done.iter().find(|item| item.behind() == Some(row.number - 1));
        let sentence = match action.map(|item| &item.action) {
            Some(Intervention::Drop(message)) => {
                Some(format!("The network loses a message from {} to {}", message.from, message.to))
            }
            Some(Intervention::Reseed(seed)) => {
                Some(format!("The rest of the run is drawn from seed {seed}"))
            }
            _ => match self.session().fault(row.number) {
                Some(fault) => Some(fault.sentence()),
                None => labels::sentence(self, row),
            },
        };
        let source = if action.is_some() { "Your change" } else { "The scenario's plan" };
        sentence.unwrap_or_else(|| format!("{source}: {}", row.title))
    }

    /// The sentence for the arrival or the timeout that follows `event`, if that is the user's "deliver" or "fire".
    fn forced_by(&self, event: u64) -> Option<String> {
        let mark = self.mark(event)?;
        let MarkKind::Fault(word) = mark.kind else { return None };
        let is_forcing = matches!(word.kind(), Some(ActionKind::Deliver | ActionKind::Fire));
        if !is_forcing || mark.is_narrated() || !self.is_by_hand(event) {
            return None;
        }
        let intervention = self.row(event)?;
        let row = self.row(intervention.number + 1).filter(|row| row.time == intervention.time)?;
        let node = row.node.filter(|node| Some(*node) == intervention.node)?;
        let RowKind::Arrive { message, fate, .. } = &row.kind else {
            return (row.kind == RowKind::Timer).then(|| format!("{node}'s {} fires", row.title));
        };
        Some(words::arrival(*message, row.payload.as_ref().unwrap_or(&row.title), *fate))
    }
}
