//! Lost responses. A node has executed an operation, and its client does not learn that.
//!
//! ```text
//! 1.0 s   the item `lose_response = { client = "c1", away = "30s" }` is due, and waits
//! 1.2 s   n2 answers c1.7; the response is lost, and the item has now happened at n2
//! 31.2 s  c1 sends c1.7 again
//! ```
//!
//! The operation stays open meanwhile, so the history remains sound. Other items can follow the loss, as a crash of n2 does.

use crate::faults::ledger::Family;
use crate::faults::plan::ActionKind;
use crate::nodes::client::Client;
use crate::nodes::node::Node;
use crate::support::id::{ClientId, NodeId, OperationId};
use crate::time::queue::QueueError;
use crate::time::{Duration, SimTime};
use crate::world::actions::outcome;
use crate::world::plan_state::Urgent;
use crate::world::step::ActionOutcome;
use crate::world::{QueuedEvent, World};

/// An action that waits for the next response to a client.
#[derive(Clone, Copy, Debug)]
pub(in crate::world) struct AwaitedResponse {
    item: Option<usize>,
    client: ClientId,
    away: Option<Duration>,
    /// A later response arrives as usual.
    until: SimTime,
}

/// A response that the last event has lost. The next event reports that.
#[derive(Clone, Copy, Debug)]
pub(in crate::world) struct LostResponse {
    action: AwaitedResponse,
    operation: OperationId,
    node: NodeId,
    event: u64,
}

impl<N: Node> World<N> {
    /// Begins to wait for the response. An item is not finished before that is lost.
    pub(super) fn await_response(
        &mut self,
        item: Option<usize>,
        client: ClientId,
        away: Option<Duration>,
    ) {
        let within = item.and_then(|index| self.plan.borrowed_items()[index].within);
        let until = within.map_or(SimTime::MAX, |within| self.after(within));
        self.awaited_responses.push(AwaitedResponse { item, client, away, until });
        self.record_action(ActionOutcome {
            item,
            detail: format!("waits for a response to {client}"),
            changed: false,
            ..outcome(ActionKind::LoseResponse.word(), None)
        });
    }

    /// Loses the response of `node` that would end `operation`, if an action waits for it. Returns whether one does.
    #[cold]
    pub(in crate::world) fn lose_response(
        &mut self,
        node: NodeId,
        operation: OperationId,
    ) -> Result<bool, QueueError> {
        let now = self.now;
        self.awaited_responses.retain(|action| now <= action.until);
        let is_for_client = |action: &AwaitedResponse| action.client == operation.client;
        let Some(index) = self.awaited_responses.iter().position(is_for_client) else {
            return Ok(false);
        };
        let action = self.awaited_responses.remove(index);
        if let Some(away) = action.away {
            self.keep_away_until(operation.client, self.after(away))?;
        }
        let event = self.step.number;
        self.urgent.push_back(Urgent::LostResponse(LostResponse {
            action,
            operation,
            node,
            event,
        }));
        Ok(true)
    }

    /// Lets a client hear nothing until `end`, and then retry its open operation.
    fn keep_away_until(&mut self, id: ClientId, end: SimTime) -> Result<(), QueueError> {
        let client = &mut self.clients[id.index()];
        let Some(open) = &mut client.open else { return Ok(()) };
        open.is_away = true;
        open.is_pausing = true;
        // Most absences outlast the patience, and a client that has given up could not retry late.
        open.patient_since = end;
        // The new number makes the pending wake-up stale.
        open.attempt += 1;
        let (invocations, attempt) = (client.invocations, open.attempt);
        self.schedule(end, QueuedEvent::WakeClient { client: id, invocations, attempt })
    }

    /// Makes the loss the current event, and schedules the items that follow it.
    pub(super) fn report_lost_response(&mut self, lost: LostResponse) -> Result<(), QueueError> {
        let LostResponse { action, operation, node, event } = lost;
        self.step.cause = Some(event);
        let detail = match action.away {
            Some(away) => format!("to {operation}; {} is away for {away}", action.client),
            None => format!("to {operation}"),
        };
        let word = ActionKind::LoseResponse.word();
        let outcome = ActionOutcome { item: action.item, detail, ..outcome(word, Some(node)) };
        self.count_fault(Some(Family::LostResponse), &outcome);
        self.finish_action(action.item, outcome)
    }

    /// Whether a response is still to be lost, or a client is away.
    pub(in crate::world) fn loses_responses(&self) -> bool {
        self.awaited_responses.iter().any(|action| self.now <= action.until)
            || self.clients.iter().any(Client::is_away)
    }

    /// Loses no further response, and lets the clients that are away retry now. Returns whether that has changed anything.
    pub(super) fn calm_clients(&mut self) -> Result<bool, QueueError> {
        let changed = self.loses_responses();
        self.awaited_responses.clear();
        let away = self.clients.iter().filter(|client| client.is_away());
        for id in away.map(|client| client.id).collect::<Vec<_>>() {
            self.keep_away_until(id, self.now)?;
        }
        Ok(changed)
    }
}
