//! What the events before the cursor say about messages, links and clients.
//!
//! A kind of message counts as a response if its first one answered a request, so protocols declare nothing for that.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use orrery_debugger::index::Lane;
use orrery_debugger::model::Model;
use orrery_explain::events::fault::FaultKind;
use orrery_explain::events::{Fate, FlightView, MarkKind, MessageLog, Row, RowKind};
use orrery_sim::plan::MessageAddress;
use orrery_sim::{ClientId, NodeId, SimTime};
use serde_json::{Value as Json, json};

use crate::tones;

/// The most messages and clients that a picture shows.
const MESSAGES: usize = 200;
const CLIENTS: u32 = 6;
/// The number of events that are read before the cursor, and at the start of the run.
const LOOK_BACK: u64 = 1_000;
/// The most events of a diagram.
const DIAGRAM: u64 = 80;
/// The most letters of an answer such as `yes`.
const ANSWER: usize = 4;

#[derive(Default)]
pub(crate) struct Traffic {
    /// The run and the event up to which it has been read.
    read: (u32, u64),
    log: MessageLog,
    asked: BTreeMap<ClientId, Option<NodeId>>,
    /// For each kind of message, whether its first one answered a request.
    responses: BTreeMap<String, bool>,
}

impl Traffic {
    /// Reads the events up to the cursor.
    pub(crate) fn follow(&mut self, model: &Model) {
        let (branch, here) = (model.branches.here().id(), model.cursor());
        let first = here.saturating_sub(LOOK_BACK);
        if self.responses.is_empty() {
            rows(model, 0, first.min(LOOK_BACK)).for_each(|row| self.classify(model, &row));
        }
        // After a long jump, the log would miss the arrivals of the messages that it has.
        if self.read.0 != branch || !(first..=here).contains(&self.read.1) {
            self.log = MessageLog::default();
        }
        if self.read.0 != branch || here < self.read.1 {
            *self = Self { responses: std::mem::take(&mut self.responses), ..Self::default() };
        }
        for row in rows(model, first.max(self.read.1), here) {
            self.classify(model, &row);
            self.log.add_row(&row);
            if let RowKind::Fault { .. } = row.kind
                && let Some(fault) = model.session().fault(row.number)
                && let FaultKind::Drop(address) = fault.kind
            {
                self.log.add_drop(address, row.number);
            }
            if let RowKind::Ask { client, .. } = row.kind {
                self.asked.insert(client, row.node);
            }
        }
        self.log.forget_ended_by(first);
        self.read = (branch, here);
    }

    fn classify(&mut self, model: &Model, row: &Rc<Row>) {
        for sent in &row.sent {
            if self.responses.contains_key(&sent.kind) {
                continue;
            }
            // A response may have waited for the disk or for a timer.
            let has_waited = matches!(row.kind, RowKind::Synced | RowKind::Timer);
            let cause = row.cause.filter(|_| has_waited).and_then(|cause| model.row(cause));
            let cause = cause.as_ref().unwrap_or(row);
            let is_asked = matches!(cause.kind, RowKind::Arrive { message, .. } if row.sent.iter().any(|other| other.kind == sent.kind && other.message.to == message.from));
            let is_own_idea = row.kind == RowKind::Timer && 1 < row.sent.len();
            let answers =
                is_asked && !is_own_idea && self.responses.get(&cause.title) == Some(&false);
            self.responses.insert(sent.kind.clone(), answers);
        }
    }

    fn is_response(&self, kind: &str) -> bool {
        self.responses.get(kind) == Some(&true)
    }

    /// The links that have carried a message lately, each with its lower node first.
    pub(crate) fn links(&self) -> Vec<(u32, u32)> {
        let first = self.read.1.saturating_sub(LOOK_BACK);
        let mut links = BTreeSet::new();
        for message in self.log.all() {
            let MessageAddress { from, to, .. } = message.address;
            if message.sent > first && from != to {
                links.insert((from.min(to).0, from.max(to).0));
            }
        }
        links.into_iter().take(MESSAGES).collect()
    }

    pub(crate) fn messages(&self, model: &Model) -> Vec<Json> {
        let (view, words) = (model.session().view(), model.session().vocabulary());
        // A message that is older than the events that were read counts as sent before the first of them.
        let oldest = model.mark(view.event.saturating_sub(LOOK_BACK)).map(|mark| mark.time);
        let message = |flight: &FlightView| {
            let FlightView { message, kind, payload, arrives } = flight;
            // A label begins with its kind and its deciding fact.
            let fact = payload.strip_prefix(kind).and_then(|facts| facts.trim().split(',').next());
            let answer = fact.filter(|fact| {
                (2..=ANSWER).contains(&fact.len()) && fact.chars().all(char::is_alphabetic)
            });
            let logged = self.log.get(*message);
            let sent = logged.map(|logged| logged.sent_at).or(oldest).unwrap_or_default();
            json!({
                "address": message.to_string(),
                "from": message.from.0,
                "to": message.to.0,
                "label": answer.filter(|_| self.is_response(kind)).unwrap_or(kind),
                "payload": payload,
                "tone": tones::of_message(kind, words.as_ref()),
                "isResponse": self.is_response(kind),
                "isRoutine": logged.is_some_and(|logged| sends_routine(model, logged.sent)),
                "sent": sent.as_nanos(),
                "arrives": arrives.map(SimTime::as_nanos),
            })
        };
        view.in_flight.iter().chain(&view.kept_back).take(MESSAGES).map(message).collect()
    }

    /// The first client, and the others once they have asked something.
    pub(crate) fn clients(&self, model: &Model) -> Vec<Json> {
        let client = |id: ClientId| {
            let last = model.session().view().operations.iter().rfind(|one| one.client == id);
            let open = last.filter(|last| last.ending.is_none());
            let client = json!({
                "name": id.to_string(),
                "request": last.map(|last| &last.asked),
                "response": last.map(|last| &last.ending),
                "node": open.and_then(|_| *self.asked.get(&id)?).map(|node| node.0),
            });
            (id.0 == 1 || last.is_some()).then_some(client)
        };
        (1..=model.session().header().clients.min(CLIENTS))
            .map(ClientId)
            .filter_map(client)
            .collect()
    }

    /// The last events, for a space-time diagram.
    pub(crate) fn diagram(&self, model: &Model) -> Vec<Json> {
        let words = model.session().vocabulary();
        let event = |row: Rc<Row>| {
            let mark = model.mark(row.number)?;
            let label = match &row.kind {
                RowKind::Fault { word, .. } => Some(*word),
                RowKind::Ask { .. } => row.payload.as_deref(),
                _ => row.new_role.as_deref().filter(|_| mark.kind != MarkKind::Start),
            };
            let arrow = match row.kind {
                RowKind::Arrive { message, sent_at, fate, .. } => json!({
                    "from": message.from.0,
                    "sentAt": sent_at,
                    "kind": row.title,
                    "tone": tones::of_message(&row.title, words.as_ref()),
                    "isResponse": self.is_response(&row.title),
                    "isLost": Fate::of_arrival(fate).is_loss(),
                }),
                _ => Json::Null,
            };
            let lost = row.sent.iter().filter(|sent| sent.is_lost).map(|sent| sent.message.to.0);
            let is_down = |id: &u32| model.index().lane(NodeId(*id), row.number) == Lane::Down;
            let text = match model.session().fault(row.number) {
                Some(fault) => fault.sentence(),
                None => row.payload.as_ref().unwrap_or(&row.title).clone(),
            };
            Some(json!({
                "number": row.number,
                "node": row.node.map(|node| node.0),
                "text": text,
                "label": label.map(|label| [label, tones::of_event(mark)]),
                "arrow": arrow,
                "lost": lost.collect::<Vec<_>>(),
                "down": (1..=model.session().header().nodes).filter(is_down).collect::<Vec<_>>(),
            }))
        };
        rows(model, model.cursor().saturating_sub(DIAGRAM), model.cursor())
            .filter_map(event)
            .collect()
    }
}

/// Whether the messages of `event` only repeat earlier ones, as heartbeats do. A sync or a retry is routine, but what it sends is not.
fn sends_routine(model: &Model, event: u64) -> bool {
    let kind = model.mark(event).map(|mark| mark.kind);
    matches!(kind, Some(MarkKind::Timer | MarkKind::Arrive(_))) && model.is_routine(event)
}

pub(crate) fn rows(model: &Model, after: u64, last: u64) -> impl Iterator<Item = Rc<Row>> {
    (after + 1..=last).filter_map(|event| model.row(event))
}
