//! Selects the messages that the story view shows at an event: those of the current unit, or else those that have led to the event.

use std::collections::BTreeSet;
use std::rc::Rc;

use orrery_harness::fault::FaultKind;
use orrery_harness::internal::{Fate, Message as LoggedMessage, MessageLog};
use orrery_harness::session::{Row, RowKind};
use orrery_harness::tell::UnitView;
use orrery_harness::{Mark, MarkKind, why};
use orrery_sim::plan::{ActionKind, MessageAddress};
use orrery_sim::units::Purpose;

use crate::ui::state::model::Model;

/// The most timeouts and requests whose messages are shown together.
const ORIGINS: usize = 5;
/// The most events that are followed back from one step.
const CAUSES: usize = 24;
/// Without a unit, only the last few messages count as causes.
const NEAR_CAUSES: usize = 6;
/// A message without a topic is shown if it is a request of one of the causes, or the reply to that.
const DEPTH: usize = 2;
const MOST_MESSAGES: usize = 40;

/// Messages that belong together.
#[derive(Debug, Default)]
pub(in crate::ui) struct Exchange {
    /// The place of their unit in the walkthrough.
    pub unit: Option<usize>,
    /// In the order in which they were sent.
    pub messages: Vec<Message>,
    /// The events with which they began, in order.
    pub origins: Vec<u64>,
}

/// One message on its way.
#[derive(Debug)]
pub(in crate::ui) struct Message {
    /// What became of it, up to the event of the exchange.
    pub logged: LoggedMessage,
    /// The protocol's label if it has arrived, and otherwise its kind.
    pub label: String,
    pub is_answer: bool,
    /// Why its sender says no, if it does.
    pub refusal: Option<&'static str>,
}

impl Exchange {
    /// The events at which something is drawn, in order.
    pub(in crate::ui) fn events(&self) -> BTreeSet<u64> {
        let ends = self.messages.iter().map(|message| message.logged.ended);
        ends.chain(self.origins.iter().copied()).collect()
    }
}

impl Model {
    /// The messages on the screen. During an animation, they are those of its end.
    pub(in crate::ui) fn shown_exchange(&self) -> Rc<Exchange> {
        self.exchange(self.animation.target().unwrap_or(self.cursor()))
    }

    /// The messages to show after `event`, with their fates up to there.
    pub(in crate::ui) fn exchange(&self, event: u64) -> Rc<Exchange> {
        let unit = self.unit_at(event);
        let key = (event, unit, self.branches.has_labels(), self.index().violation());
        if let Some((known, exchange)) = &*self.drawing.exchange.borrow()
            && *known == key
        {
            return Rc::clone(exchange);
        }
        let view = unit.and_then(|place| self.walkthrough()?.units().get(place));
        let search = Search {
            model: self,
            last: event,
            unit: view,
            causes: BTreeSet::new(),
            messages: vec![],
        };
        let exchange = Rc::new(Exchange { unit, ..search.exchange() });
        self.drawing.exchange.replace(Some((key, Rc::clone(&exchange))));
        exchange
    }

    /// The place of the unit that matters at `event`.
    fn unit_at(&self, event: u64) -> Option<usize> {
        let walkthrough = self.walkthrough()?;
        if self.violation_event() == Some(event) && walkthrough.violated().is_some() {
            return walkthrough.violated();
        }
        let told = self.headlines_at(event).filter_map(|headline| headline.unit).last();
        let (step, last) = walkthrough.last_step(event)?;
        let place = told.unwrap_or(last);
        let unit = &walkthrough.units()[place];
        let outcome = unit.outcomes.first().map_or(u64::MAX, |outcome| outcome.event);
        let is_routine = matches!(unit.purpose, Purpose::Log | Purpose::Request);
        let is_meant = match self.mark(event)?.kind {
            // A leader steps down long after its election.
            _ if unit.purpose == Purpose::Leader && outcome < event => false,
            _ if told.is_some() || unit.spread.is_some() => true,
            _ if self.story_end() == Some(event) => !is_routine || outcome > event,
            MarkKind::Fault(_) => outcome > event || unit.purpose == Purpose::Transaction,
            _ => self.causes(step, 0, CAUSES).last() == self.causes(event, 0, CAUSES).last(),
        };
        is_meant.then_some(place)
    }

    /// An event and at most `most` of its direct causes, back to a timeout, a request, or the event `first`.
    fn causes(&self, event: u64, first: u64, most: usize) -> impl Iterator<Item = u64> {
        let cause = move |event: &u64| {
            let mark = self.mark(*event)?;
            let goes_on = mark.kind == MarkKind::Synced || (is_reaction(mark) && *event > first);
            if goes_on { mark.cause().filter(|cause| cause < event) } else { None }
        };
        std::iter::successors(Some(event), cause).take(most + 1)
    }
}

struct Search<'a> {
    model: &'a Model,
    /// No later event is looked at.
    last: u64,
    unit: Option<&'a UnitView>,
    /// The events that have led to the steps.
    causes: BTreeSet<u64>,
    messages: Vec<Message>,
}

impl Search<'_> {
    fn exchange(mut self) -> Exchange {
        let model = self.model;
        let first = self.unit.and_then(|unit| unit.steps.first().copied());
        let mut origins: Vec<u64> = vec![];
        for step in self.steps() {
            let causes: Vec<u64> = match first {
                Some(first) if step >= first => model.causes(step, first, CAUSES).collect(),
                _ => model.causes(step, 0, NEAR_CAUSES).collect(),
            };
            let origin = causes[causes.len() - 1];
            if !origins.contains(&origin) {
                if origins.len() == ORIGINS {
                    continue;
                }
                origins.push(origin);
            }
            self.causes.extend(causes);
        }
        for origin in &origins {
            self.visit(*origin, 0);
        }
        origins.sort_unstable();
        self.messages.sort_by_key(|message| {
            (message.logged.sent, message.logged.address.to, message.logged.ended)
        });
        // One origin can be a cause of another.
        self.messages.dedup_by_key(|message| {
            (
                message.logged.sent,
                message.logged.address.to,
                message.logged.ended,
                message.logged.kind,
            )
        });
        Exchange { unit: None, messages: self.messages, origins }
    }

    /// The events that the messages should explain, the most important first.
    fn steps(&self) -> Vec<u64> {
        let model = self.model;
        let mut steps = vec![];
        let is_violation = model.violation_event() == Some(self.last);
        // The last event of a run is any heartbeat.
        if is_violation || model.story_end() != Some(self.last) {
            steps.push(self.last);
        }
        if is_violation {
            steps.extend(why::facts(model.session()).into_iter().filter_map(|(_, event)| event));
        }
        if let Some(unit) = self.unit {
            let taken = &unit.steps[..unit.steps.partition_point(|step| *step <= self.last)];
            let winner = unit.outcomes.iter().find(|it| it.is_success && it.event <= self.last);
            // Once an election is won, the messages of other candidates only hide how.
            let is_shown = |step: &&u64| match winner {
                Some(winner) if unit.purpose == Purpose::Leader => {
                    model.mark(**step).is_some_and(|mark| mark.node == Some(winner.node))
                }
                _ => true,
            };
            steps.extend(taken.iter().rev().filter(is_shown).take(MOST_MESSAGES));
            if matches!(unit.purpose, Purpose::Crash | Purpose::Suspicion) {
                steps.splice(..0, self.before_timeout(self.last));
            }
        }
        let is_of_node = |mark: &Mark| !matches!(mark.kind, MarkKind::Fault(_));
        if model.is_free_play() {
            // The user's fault meets the messages that were on the screen.
            let mut earlier = (1..=self.last).rev().take(CAUSES);
            steps.extend(earlier.find(|event| model.mark(*event).is_some_and(is_of_node)));
        }
        steps.retain(|step| *step <= self.last && model.mark(*step).is_some_and(is_of_node));
        steps
    }

    /// The event that has set the timer of `timeout`, and its other timers since. Their messages have got no answer.
    fn before_timeout(&self, timeout: u64) -> Vec<u64> {
        let is_timer = |mark: &Mark| mark.kind == MarkKind::Timer;
        let set = self.model.mark(timeout).filter(|mark| is_timer(mark)).and_then(Mark::cause);
        set.into_iter().flat_map(|set| [vec![set], self.effects(set, is_timer)].concat()).collect()
    }

    /// Adds the messages of an event, which is `depth` messages away from the causes.
    fn visit(&mut self, event: u64, depth: usize) {
        let model = self.model;
        let Some(row) = model.row(event) else { return };
        let depth = if self.causes.contains(&event) { 0 } else { depth };
        let mut handled = vec![];
        let log = self.log_of(&row);
        for logged in log.all().iter().filter(|message| message.sent == event) {
            let is_cause = |cause: &u64| {
                model.mark(*cause).is_some_and(|it| {
                    it.cause() == Some(event) && it.node == Some(logged.address.to)
                })
            };
            if !self.is_wanted(logged.address, event, depth) && !self.causes.iter().any(is_cause) {
                continue;
            }
            if logged.fate == Fate::Handled {
                handled.push(logged.ended);
            }
            self.messages.push(self.labelled(logged));
        }
        for arrival in handled {
            self.visit(arrival, depth + 1);
        }
        for sync in self.effects(event, |mark| mark.kind == MarkKind::Synced) {
            self.visit(sync, depth);
        }
    }

    fn is_wanted(&self, address: MessageAddress, sent: u64, depth: usize) -> bool {
        let topic = self.model.walkthrough().and_then(|it| it.topic(address, sent));
        // One sync can also release the replies to other requests.
        let is_request = |it: &Message| {
            (it.logged.address.from, it.logged.address.to) == (address.to, address.from)
        };
        if topic.is_some_and(|it| it.is_answer)
            && depth > 0
            && !self.messages.iter().any(is_request)
        {
            return false;
        }
        let is_near = match (self.unit, topic) {
            // The key of a request is in no topic.
            (Some(unit), Some(topic)) if unit.purpose != Purpose::Request => {
                topic.concerns(unit.key) || (topic.is_answer && depth == 1)
            }
            _ => depth < DEPTH,
        };
        is_near && self.messages.len() < MOST_MESSAGES
    }

    fn effects(&self, event: u64, is_meant: impl Fn(&Mark) -> bool) -> Vec<u64> {
        let effects = self.model.index().effects_of(event).take_while(|it| *it <= self.last);
        effects.filter(|effect| self.model.mark(*effect).is_some_and(&is_meant)).collect()
    }

    /// A log with the messages of `row`, and with all events that decide their fates: their arrivals, and the drops by faults.
    fn log_of(&self, row: &Row) -> MessageLog {
        let model = self.model;
        let mut log = MessageLog::default();
        log.add_row(row);

        let is_arrival = |mark: &Mark| matches!(mark.kind, MarkKind::Arrive(_));
        let mut arrivals = BTreeSet::from_iter(self.effects(row.number, is_arrival));
        while let Some(arrival) = arrivals.pop_first() {
            let Some(arrival_row) = model.row(arrival) else { continue };
            log.add_row(&arrival_row);
            // A message that has to wait arrives once more when its wait is over.
            if matches!(arrival_row.kind, RowKind::Arrive { fate, .. } if Fate::of_arrival(fate).is_waiting())
            {
                arrivals.extend(self.effects(arrival, is_arrival));
            }
        }

        let is_undecided = |message: &LoggedMessage| {
            message.sent == row.number && message.fate != Fate::Handled && !message.fate.is_loss()
        };
        if log.all().iter().any(is_undecided) {
            self.add_drops(&mut log, row.number);
        }
        log
    }

    /// Adds the messages that the plan or the user has dropped after the event `sent`.
    fn add_drops(&self, log: &mut MessageLog, sent: u64) {
        let model = self.model;
        let is_drop = |mark: &Mark| matches!(mark.kind, MarkKind::Fault(word) if word.kind() == Some(ActionKind::Drop));
        let landmarks = model.index().landmarks();
        let later = &landmarks[landmarks.partition_point(|event| *event <= sent)..];
        for event in later.iter().copied().take_while(|event| *event <= self.last) {
            if model.mark(event).is_some_and(is_drop)
                && let Some(fault) = model.session().fault(event)
                && let FaultKind::Drop(address) = fault.kind
            {
                log.add_drop(address, event);
            }
        }
    }

    /// Adds what the protocol says about a message: its label, and whether it is an answer or a refusal.
    fn labelled(&self, logged: &LoggedMessage) -> Message {
        let model = self.model;
        let topic = model
            .walkthrough()
            .and_then(|walkthrough| walkthrough.topic(logged.address, logged.sent));
        let mut label = String::from(logged.kind);
        if logged.ended > logged.sent
            && let Some(arrival) = model.row(logged.ended)
            && let Some(payload) = &arrival.payload
            // A whole value, such as `Vote { term: 3 }`, is too long for a label.
            && !payload.ends_with(['}', ')'])
        {
            label.clone_from(payload);
        }
        Message {
            logged: logged.clone(),
            label,
            is_answer: topic.is_some_and(|topic| topic.is_answer),
            refusal: topic.and_then(|topic| topic.refusal),
        }
    }
}

const fn is_reaction(mark: &Mark) -> bool {
    matches!(mark.kind, MarkKind::Arrive(_) | MarkKind::Synced | MarkKind::Panic)
}
