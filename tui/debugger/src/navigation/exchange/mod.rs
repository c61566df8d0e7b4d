//! Selects the messages that the picture shows at an event.
//!
//! A run has far more messages than a picture can hold, so the picture shows one *exchange*: the messages that belong to the current
//! unit, or else those that have led to the event. A *unit* is what the protocol counts, such as one election or one transaction.
//!
//! For example, n3 wins an election in event 20. The selection has three parts:
//!
//! 1. This file finds the unit that matters at event 20, which is the election.
//! 2. `causes` follows the election's steps back to their *origins*, the timeouts and requests with which they began. Here the only
//!    origin is the timeout of n3.
//! 3. `messages` follows the messages forward from each origin: the vote requests of n3, and then the votes.

mod causes;
mod changed;
mod messages;

use std::collections::BTreeSet;
use std::rc::Rc;

use orrery_explain::events::{MarkKind, Message as LoggedMessage};
use orrery_explain::story_view::UnitView;
use orrery_sim::units::Purpose;

use crate::state::model::Model;
use changed::ChangedMessage;
pub(crate) use messages::labelled;

/// The most messages that an exchange takes because they concern its unit. More lines could not be told apart.
const MAX_MESSAGES: usize = 40;

/// Messages that belong together.
#[derive(Debug, Default)]
pub(crate) struct Exchange {
    /// The index of their unit in the walkthrough.
    pub unit: Option<usize>,
    /// In the order in which they were sent.
    pub messages: Vec<Message>,
    /// The origins of the messages, in order.
    pub origins: Vec<u64>,
}

/// One message on its way.
#[derive(Debug)]
pub(crate) struct Message {
    /// What became of it, up to the event of the exchange.
    pub logged: LoggedMessage,
    /// The protocol's label if it has arrived, and otherwise its kind.
    pub label: String,
    /// Whether the protocol says that it answers a request.
    pub is_answer: bool,
    /// Why its sender says no, if it does.
    pub refusal: Option<&'static str>,
}

impl Exchange {
    /// The events at which something is drawn, in order.
    pub(crate) fn events(&self) -> BTreeSet<u64> {
        let ends = self.messages.iter().map(|message| message.logged.ended);
        ends.chain(self.origins.iter().copied()).collect()
    }
}

impl Model {
    /// The messages on the screen. During an animation, they are those of its end.
    pub(crate) fn shown_exchange(&self) -> Rc<Exchange> {
        self.exchange(self.animation.target().unwrap_or(self.cursor()))
    }

    /// The messages to show after `event`, with their fates up to there. The last result is kept, because each frame asks again.
    pub(crate) fn exchange(&self, event: u64) -> Rc<Exchange> {
        let changed = ChangedMessage::at(self, event);
        let unit_index =
            changed.and_then(|message| message.unit(self)).or_else(|| self.unit_at(event));
        let key = (event, unit_index, self.branches.has_labels(), self.index().violation());
        if let Some((kept_key, kept)) = &*self.drawing.exchange.borrow()
            && *kept_key == key
        {
            return Rc::clone(kept);
        }
        let unit = unit_index.and_then(|index| self.walkthrough()?.units().get(index));
        let scope = Scope { model: self, last_event: event, unit, changed };
        let causes = causes::find(scope);
        let messages = messages::follow(scope, &causes);
        let mut origins = causes.origins;
        origins.sort_unstable();

        let exchange = Rc::new(Exchange { unit: unit_index, messages, origins });
        self.drawing.exchange.replace(Some((key, Rc::clone(&exchange))));
        exchange
    }

    /// The index of the unit that matters at `event`: the violated one, that of the headline, or the one with the latest step.
    fn unit_at(&self, event: u64) -> Option<usize> {
        let walkthrough = self.walkthrough()?;
        if self.violation_event() == Some(event) && walkthrough.violated().is_some() {
            return walkthrough.violated();
        }
        // One event can win an election and begin an entry. The votes explain more than the first messages of the entry.
        let is_decided_now = |index: &usize| outcome_event(&walkthrough.units()[*index]) == event;
        let of_headlines = self.headlines_at(event).filter_map(|headline| headline.unit);
        let of_headline = of_headlines.max_by_key(is_decided_now);
        let (latest_step, of_latest_step) = walkthrough.last_step(event)?;
        let decided = walkthrough.units_with_step(event).find(is_decided_now);
        let index = of_headline.or(decided).unwrap_or(of_latest_step);
        let unit = &walkthrough.units()[index];
        let event_kind = self.mark(event)?.kind;

        // A leader steps down long after its election. The votes of that election do not explain why.
        if unit.purpose == Purpose::Leader && outcome_event(unit) < event {
            return None;
        }
        let matters = of_headline.is_some()
            || unit.spread.is_some()
            || self.still_matters(unit, latest_step, event, event_kind);
        matters.then_some(index)
    }

    /// Whether a unit whose latest step was in the event `step` says something about `event`, which has no headline about it.
    fn still_matters(&self, unit: &UnitView, step: u64, event: u64, event_kind: MarkKind) -> bool {
        let is_open = outcome_event(unit) > event;
        if self.story_end() == Some(event) {
            // The last screen shows how a value was chosen, but not the last of fifty committed entries.
            let is_routine = matches!(unit.purpose, Purpose::Log | Purpose::Request);
            return is_open || !is_routine;
        }
        if matches!(event_kind, MarkKind::Fault(_)) {
            // A coordinator that crashes after its own decision still blocks the participants of that transaction.
            return is_open || unit.purpose == Purpose::Transaction;
        }
        // A late vote is no step of its election, but both go back to the same timeout.
        causes::origin(self, step) == causes::origin(self, event)
    }
}

/// The event of a unit's first outcome. A unit without an outcome stays open for ever.
fn outcome_event(unit: &UnitView) -> u64 {
    unit.outcomes.first().map_or(u64::MAX, |outcome| outcome.event)
}

/// What an exchange is about.
#[derive(Clone, Copy)]
struct Scope<'a> {
    model: &'a Model,
    /// The event at which the exchange is shown. No later event is looked at.
    last_event: u64,
    unit: Option<&'a UnitView>,
    /// The message that the last event has lost or delayed.
    changed: Option<ChangedMessage>,
}

impl Scope<'_> {
    /// The events up to the last one that `event` has caused directly, if `is_wanted` accepts their kind.
    fn effects(self, event: u64, is_wanted: impl Fn(MarkKind) -> bool) -> Vec<u64> {
        let mut effects = vec![];
        for effect in self.model.index().effects_of(event) {
            if effect > self.last_event {
                break;
            }
            if self.model.mark(effect).is_some_and(|mark| is_wanted(mark.kind)) {
                effects.push(effect);
            }
        }
        effects
    }
}
