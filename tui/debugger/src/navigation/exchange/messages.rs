//! Follows the messages of an exchange forward from its origins, and finds what became of each.
//!
//! A message is shown if it lies on a chain of [`Causes`], or if it is near one. The *depth* of an event is the number of messages
//! between a chain and that event. For example, the timeout of a candidate is on a chain, so its requests leave at depth 0. A voter
//! whose vote comes too late is on no chain, so its vote leaves at depth 1.

use std::collections::BTreeSet;

use orrery_explain::events::fault::FaultKind;
use orrery_explain::events::{Fate, MarkKind, Message as LoggedMessage, MessageLog, Row, RowKind};
use orrery_sim::plan::{ActionKind, MessageAddress};
use orrery_sim::units::{Purpose, Topic};

use super::causes::Causes;
use super::{MAX_MESSAGES, Message, Scope};
use crate::state::model::Model;

/// The depth of a reply to a request that has left a chain.
const REPLY_DEPTH: usize = 1;
/// The most events that free play looks back for messages in flight. The picture only counts older ones.
const MAX_EVENTS_IN_FLIGHT: usize = 64;

/// The messages of the exchange, in the order in which they were sent.
pub(super) fn follow(scope: Scope<'_>, causes: &Causes) -> Vec<Message> {
    let mut search = Search { scope, causes, messages: vec![] };
    for origin in &causes.origins {
        search.visit(*origin, 0);
    }
    if scope.model.is_free_play() {
        search.add_all_in_flight();
    }
    let mut messages = search.messages;
    let order = |logged: &LoggedMessage| (logged.sent, logged.address.to, logged.ended);
    messages.sort_by_key(|message| order(&message.logged));
    // One origin can be a cause of another. The messages of the later one are then found twice.
    messages.dedup_by_key(|message| (order(&message.logged), message.logged.kind));
    messages
}

struct Search<'a> {
    scope: Scope<'a>,
    causes: &'a Causes,
    /// The messages that were found so far.
    messages: Vec<Message>,
}

impl Search<'_> {
    /// Adds the messages that leave in `event`, and then visits their arrivals and the syncs that the event has requested.
    fn visit(&mut self, event: u64, depth: usize) {
        let model = self.scope.model;
        let Some(row) = model.row(event) else { return };
        let depth = if self.causes.events.contains(&event) { 0 } else { depth };
        let log = log_of(self.scope, &row);
        let mut arrivals = vec![];
        for logged in log.all().iter().filter(|message| message.sent == event) {
            let is_changed =
                self.scope.changed.is_some_and(|changed| changed.address == logged.address);
            if !is_changed && !self.is_near_chain(logged, depth) && !self.is_on_chain(logged) {
                continue;
            }
            if logged.fate == Fate::Handled {
                arrivals.push(logged.ended);
            }
            self.messages.push(labelled(model, logged));
        }
        for arrival in arrivals {
            self.visit(arrival, depth + 1);
        }
        for sync in self.scope.effects(event, |kind| kind == MarkKind::Synced) {
            self.visit(sync, depth);
        }
    }

    /// Adds the messages in flight that no origin leads to. In free play the user chooses among them, so a rival's request matters.
    fn add_all_in_flight(&mut self) {
        let Scope { model, last_event, .. } = self.scope;
        for event in (1..=last_event).rev().take(MAX_EVENTS_IN_FLIGHT) {
            let Some(row) = model.row(event) else { return };
            if row.sent.is_empty() {
                continue;
            }
            for logged in log_of(self.scope, &row).all() {
                let is_known =
                    self.messages.iter().any(|known| known.logged.address == logged.address);
                let is_in_flight = logged.sent == event && logged.fate == Fate::InFlight;
                if is_in_flight && !is_known && self.messages.len() < MAX_MESSAGES {
                    self.messages.push(labelled(model, logged));
                }
            }
        }
    }

    /// Whether the event that has sent the message has caused an event of a chain at the message's receiver.
    fn is_on_chain(&self, message: &LoggedMessage) -> bool {
        let mut marks = self.causes.events.iter().filter_map(|event| self.scope.model.mark(*event));
        marks
            .any(|mark| mark.cause() == Some(message.sent) && mark.node == Some(message.address.to))
    }

    /// Whether a message that leaves at this depth is worth its line, also if it is on no chain.
    fn is_near_chain(&self, message: &LoggedMessage, depth: usize) -> bool {
        if self.messages.len() >= MAX_MESSAGES {
            return false;
        }
        let topic = topic_of(self.scope.model, message);
        // One sync of n2 can release its replies to both n1 and n3. Only the reply to a request in the picture belongs there.
        let is_answer = topic.is_some_and(|topic| topic.is_answer);
        if is_answer && depth > 0 && !self.has_request_for(message.address) {
            return false;
        }
        match (self.scope.unit, topic) {
            // No topic has the key of a client's request, so only the depth can decide for such a unit.
            (Some(unit), Some(topic)) if unit.purpose != Purpose::Request => {
                topic.concerns(unit.key) || (is_answer && depth == REPLY_DEPTH)
            }
            _ => depth <= REPLY_DEPTH,
        }
    }

    /// Whether a message in the direction opposite to `reply` was found.
    fn has_request_for(&self, reply: MessageAddress) -> bool {
        let mut addresses = self.messages.iter().map(|message| message.logged.address);
        addresses.any(|request| request.from == reply.to && request.to == reply.from)
    }
}

fn topic_of<'a>(model: &'a Model, message: &LoggedMessage) -> Option<&'a Topic> {
    model.walkthrough()?.topic(message.address, message.sent)
}

/// A log with the messages of `row`, and with all events that decide their fates: their arrivals, and the drops by faults.
fn log_of(scope: Scope<'_>, row: &Row) -> MessageLog {
    let mut log = MessageLog::default();
    log.add_row(row);

    let is_arrival = |kind| matches!(kind, MarkKind::Arrive(_));
    let mut arrivals = BTreeSet::from_iter(scope.effects(row.number, is_arrival));
    while let Some(arrival) = arrivals.pop_first() {
        let Some(arrival_row) = scope.model.row(arrival) else { continue };
        log.add_row(&arrival_row);
        // A message that has to wait arrives once more when its wait is over.
        if let RowKind::Arrive { fate, .. } = arrival_row.kind
            && Fate::of_arrival(fate).is_waiting()
        {
            arrivals.extend(scope.effects(arrival, is_arrival));
        }
    }

    let is_undecided = |message: &LoggedMessage| {
        message.sent == row.number && message.fate != Fate::Handled && !message.fate.is_loss()
    };
    if log.all().iter().any(is_undecided) {
        add_drops(scope, &mut log, row.number);
    }
    log
}

/// Adds the messages that the plan or the user has dropped after the event `sent`.
fn add_drops(scope: Scope<'_>, log: &mut MessageLog, sent: u64) {
    let model = scope.model;
    // Each fault is a landmark, so the other events need no look.
    let landmarks = model.index().landmarks();
    let later = &landmarks[landmarks.partition_point(|event| *event <= sent)..];
    for event in later.iter().copied().take_while(|event| *event <= scope.last_event) {
        if let Some(mark) = model.mark(event)
            && let MarkKind::Fault(word) = mark.kind
            && word.kind() == Some(ActionKind::Drop)
            && let Some(fault) = model.session().fault(event)
            && let FaultKind::Drop(address) = fault.kind
        {
            log.add_drop(address, event);
        }
    }
}

/// Adds what the protocol says about a message: its label, and whether it is an answer or a refusal.
pub(crate) fn labelled(model: &Model, logged: &LoggedMessage) -> Message {
    let topic = topic_of(model, logged);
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
