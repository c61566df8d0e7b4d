//! Describes the world at the cursor for the page's picture: nodes, timers, messages and cuts.

use std::collections::{BTreeMap, BTreeSet};

use orrery::harness::marks::leads;
use orrery::harness::session::{FlightView, NodeView};
use orrery::sim::SimTime;
use orrery::sim::plan::MessageAddress;
use orrery::ui::model::Model;
use serde_json::{Value as Json, json};

/// The most nodes and messages that a picture shows.
const NODES: usize = 48;
const MESSAGES: usize = 200;
/// The most events that are searched for the sending of a message.
const LOOK_BACK: u64 = 2_000;
/// The most operations that are offered as requests.
const OPERATIONS: usize = 20;

#[derive(Default)]
pub(crate) struct Picture {
    /// The run of the last picture.
    branch: u32,
    /// When its messages were sent.
    sent: BTreeMap<MessageAddress, SimTime>,
}

impl Picture {
    /// `None` if there are too many nodes.
    pub(crate) fn describe(&mut self, model: &mut Model) -> Option<Json> {
        let has_clients = 0 < model.session().header().clients;
        if NODES < model.session().view().nodes.len() {
            return None;
        }
        if has_clients && model.watches.words().operations.is_empty() && 0 < model.last() {
            model.survey();
            model.look_on(LOOK_BACK);
        }
        let view = model.session().view();
        let flights: Vec<_> = view.in_flight.iter().chain(&view.kept_back).take(MESSAGES).collect();
        self.find_sendings(model, &flights);
        let message = |flight: &&FlightView| {
            json!({
                "address": flight.message.to_string(),
                "from": flight.message.from.0,
                "to": flight.message.to.0,
                "kind": flight.kind,
                "payload": flight.payload,
                "sent": self.sent[&flight.message].as_nanos(),
                "arrives": flight.arrives.map(SimTime::as_nanos),
            })
        };
        let cuts = view.closed.iter().chain(&view.clogged).map(|(from, to)| [from.0, to.0]);
        let operations = model.watches.words().operations.iter().take(OPERATIONS);
        Some(json!({
            "nodes": view.nodes.iter().map(node).collect::<Vec<_>>(),
            "messages": flights.iter().map(message).collect::<Vec<_>>(),
            "cuts": cuts.collect::<Vec<_>>(),
            "operations": has_clients.then(|| operations.map(Json::to_string).collect::<Vec<_>>()),
        }))
    }

    /// A message that is older than the search counts as sent where the search ends.
    fn find_sendings(&mut self, model: &Model, flights: &[&FlightView]) {
        let mut wanted: BTreeSet<_> = flights.iter().map(|flight| flight.message).collect();
        let branch = model.branches.here().id();
        self.sent.retain(|address, _| self.branch == branch && wanted.remove(address));
        self.branch = branch;
        let mut oldest = SimTime::ZERO;
        for event in (model.cursor().saturating_sub(LOOK_BACK) + 1..=model.cursor()).rev() {
            if wanted.is_empty() {
                return;
            }
            let Some(row) = model.row(event) else { break };
            let found = row.sent.iter().filter(|sent| wanted.remove(&sent.message));
            self.sent.extend(found.map(|sent| (sent.message, row.time)));
            oldest = row.time;
        }
        self.sent.extend(wanted.into_iter().map(|address| (address, oldest)));
    }
}

fn node(node: &NodeView) -> Json {
    let timers = node.timers.iter().filter_map(|(name, due)| Some((name, (*due)?.as_nanos())));
    json!({
        "id": node.id.0,
        "isUp": node.is_up,
        "isPaused": node.is_paused,
        "leads": leads(&node.role),
        "role": node.role,
        "epoch": node.epoch.to_string(),
        "timers": timers.collect::<Vec<_>>(),
    })
}
