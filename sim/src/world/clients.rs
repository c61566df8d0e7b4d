//! Clients: they invoke operations, retry them at other nodes, give up, and record all that in the history.
//!
//! A client acts only on a response or a wake-up. Wake-ups are never cancelled. Each carries the numbers of its operation and
//! its attempt, and is ignored if the client has moved on.

use crate::nodes::call::Call;
use crate::nodes::client::{Completion, HistoryEntry, HistoryKind, OpenOperation, Request};
use crate::nodes::context::Ending;
use crate::nodes::node::{Node, Protocol};
use crate::randomness::law::Law;
use crate::randomness::random::{Domain, StreamId};
use crate::support::id::{ClientId, NodeId, OperationId};
use crate::time::SimTime;
use crate::time::queue::QueueError;
use crate::world::step::{Arrival, Event, Outcome, Reception};

use super::{QueuedEvent, World, tag};

/// The second half of the address of a workload stream: what is drawn.
pub(super) const OPERATIONS: u32 = 0;
const PAUSES: u32 = 1;

/// One schedule for the generated operations of all clients.
#[derive(Clone, Debug)]
pub(super) struct Stagger {
    gap: Law,
    /// The number of operations that were scheduled.
    count: u64,
    /// The time of the last one.
    at: SimTime,
    /// The index of its client, and how many operations that client had invoked before.
    chosen: Option<(usize, u64)>,
}

impl<N: Node> World<N> {
    /// Lets clients generate operations only from `start` on. They leave out those that the plan has requested earlier, so
    /// unique values stay unique.
    #[doc(hidden)]
    pub const fn start_workload_at(&mut self, start: SimTime) {
        self.workload_start = start;
    }

    /// Replaces the clients' own pauses by one schedule: operations begin a `gap` apart, and idle clients take turns. So
    /// slow replies lower the rate only when all clients wait.
    ///
    /// # Errors
    /// If the queue overflows.
    pub fn stagger_clients(&mut self, gap: Law) -> Result<(), QueueError> {
        let stagger =
            Stagger { gap, count: 0, at: self.now.max(self.workload_start), chosen: None };
        self.stagger = self.client_setup.generator.is_some().then_some(stagger);
        self.choose_client()
    }

    /// Schedules the next operation of staggered clients, unless one is scheduled or no client is idle.
    fn choose_client(&mut self) -> Result<(), QueueError> {
        let clients = &self.clients;
        let Some(stagger) = &mut self.stagger else { return Ok(()) };
        if stagger
            .chosen
            .is_some_and(|(index, invocations)| clients[index].invocations == invocations)
        {
            return Ok(());
        }

        // The search begins one client further each time, so that all of them get operations.
        let first = stagger.count as usize;
        let mut turn = (first..first + clients.len()).map(|index| index % clients.len());
        let Some(index) = turn.find(|index| clients[*index].open.is_none()) else { return Ok(()) };
        let client = clients[index].id;
        let invocations = clients[index].invocations;
        let stream = StreamId::new(Domain::Workload, 0, PAUSES);
        let gap = stagger.gap.sample(self.randomness.bits_at(stream, stagger.count));

        // If all clients were busy, the schedule continues from now and does not catch up in a burst.
        let at = stagger.at.saturating_add(gap).max(self.now);
        if self.client_setup.until <= at {
            return Ok(());
        }
        stagger.count += 1;
        stagger.at = at;
        stagger.chosen = Some((index, invocations));
        self.schedule(at, QueuedEvent::WakeClient { client, invocations, attempt: 0 })
    }

    /// Whether a wake-up ends a pause that a shared schedule has replaced.
    fn is_off_schedule(&self, id: ClientId, invocations: u64) -> bool {
        let now = (self.now, Some((id.index(), invocations)));
        self.stagger.as_ref().is_some_and(|stagger| (stagger.at, stagger.chosen) != now)
    }

    /// Completes each operation before a client invokes it, whether it was generated or requested.
    pub fn complete_operations(&mut self, completion: Completion<N::Protocol>) {
        self.completion = Some(completion);
    }

    /// Schedules the next operation of the client at `index` after a pause, if the clients have a generator.
    pub(super) fn schedule_next_operation(&mut self, index: usize) -> Result<(), QueueError> {
        if self.client_setup.generator.is_none() {
            return Ok(());
        }
        if self.stagger.is_some() {
            return self.choose_client();
        }
        let client = &self.clients[index];
        let id = client.id;
        let invocations = client.invocations;

        // The pause is drawn by the operation's number, so retries and other clients do not change it.
        let stream = StreamId::new(Domain::Workload, id.0, PAUSES);
        let pause = self.client_setup.think.sample(self.randomness.bits_at(stream, invocations));
        let at = self.after(pause).max(self.workload_start.saturating_add(pause));
        if self.client_setup.until <= at {
            return Ok(());
        }
        self.schedule(at, QueuedEvent::WakeClient { client: id, invocations, attempt: 0 })
    }

    /// Handles a client's wake-up. Returns whether it was still valid.
    pub(super) fn wake_client(
        &mut self,
        id: ClientId,
        invocations: u64,
        attempt: u32,
        cause: u64,
    ) -> Result<bool, QueueError> {
        let client = &mut self.clients[id.index()];
        if client.invocations != invocations {
            return Ok(false);
        }
        match &client.open {
            // The attempt has timed out, or the pause before a retry is over.
            Some(open) if open.attempt == attempt => {
                let is_over = self.client_setup.patience <= self.now.since(open.patient_since);
                self.begin_event(Some(cause));
                if is_over {
                    self.give_up(id)?;
                } else {
                    self.retry_request(id)?;
                }
                Ok(true)
            }
            // A later attempt has its own wake-up.
            Some(_) => Ok(false),
            // The timeout belongs to an operation that was answered in time.
            None if attempt != 0 => Ok(false),
            None => {
                // The client is idle. Operations from the plan go before generated ones.
                let (operation, to, cause) = match client.requests.pop_front() {
                    Some(request) => (request.operation, request.to, request.cause),
                    None if self.is_off_schedule(id, invocations) => return Ok(false),
                    None if self.now < self.workload_start => {
                        self.schedule_next_operation(id.index())?;
                        return Ok(false);
                    }
                    None => {
                        let Some(operation) = self.generate(id) else { return Ok(false) };
                        (operation, None, cause)
                    }
                };
                self.begin_event(Some(cause));
                self.invoke(id, operation, to)?;
                self.choose_client()?;
                Ok(true)
            }
        }
    }

    /// The next operation of a client's workload, if it has one.
    fn generate(&mut self, id: ClientId) -> Option<<N::Protocol as Protocol>::Operation> {
        let generator = self.client_setup.generator.as_ref()?;
        let stream = StreamId::new(Domain::Workload, id.0, OPERATIONS);
        loop {
            let drawn = self.clients[id.index()].drawn + 1;
            let operation = generator(id, drawn, &mut self.randomness.at(stream, drawn))?;
            self.clients[id.index()].drawn = drawn;
            let mut early = self.early_requests.iter();
            let repeated = early.position(|(client, other)| *client == id && *other == operation);
            let Some(place) = repeated else { return Some(operation) };
            self.early_requests.remove(place);
        }
    }

    /// Adds an operation from the plan. The client invokes it as soon as it has no other operation open.
    pub(super) fn request(
        &mut self,
        item: Option<usize>,
        id: ClientId,
        operation: <N::Protocol as Protocol>::Operation,
        to: Option<NodeId>,
    ) -> Result<(), QueueError> {
        if self.now < self.workload_start {
            self.early_requests.push((id, operation.clone()));
        }
        let cause = self.step.number;
        let client = &mut self.clients[id.index()];
        client.requests.push_back(Request { operation, to, cause });

        // A busy client finds the request when its operation ends.
        if client.open.is_some() {
            return Ok(());
        }
        let invocations = client.invocations;
        self.schedule_forced(item, QueuedEvent::WakeClient { client: id, invocations, attempt: 0 })
    }

    /// Begins a new operation, and sends its first attempt.
    fn invoke(
        &mut self,
        id: ClientId,
        operation: <N::Protocol as Protocol>::Operation,
        to: Option<NodeId>,
    ) -> Result<(), QueueError> {
        let operation = match &self.completion {
            Some(completion) => completion.complete(id, operation, (&self.history).into()),
            None => operation,
        };
        let client = &mut self.clients[id.index()];
        client.invocations += 1;
        let entries = &self.client_setup.entries;
        let entry = if self.has_bound_clients { id.index() } else { client.entry };
        let node = to.unwrap_or_else(|| entries[entry % entries.len()]);
        let operation_id = OperationId { client: id, number: client.invocations };
        client.open = Some(OpenOperation {
            id: operation_id,
            operation: operation.clone(),
            patient_since: self.now,
            asked: self.now,
            is_pausing: false,
            is_away: false,
            attempt: 1,
            maybe_accepted: 0,
            hints: 0,
            node,
        });
        self.counters.invoked += 1;

        // Only the first attempt enters the history. To a checker, all retries are one operation.
        self.append_history(id, operation_id, Some(node), HistoryKind::Invoke(operation.clone()));
        self.send_request(operation_id, node, 1, operation)
    }

    fn retry_request(&mut self, id: ClientId) -> Result<(), QueueError> {
        let client = &mut self.clients[id.index()];
        let Some(open) = &mut client.open else { return Ok(()) };
        let entries = &self.client_setup.entries;
        let node = entries[client.entry % entries.len()];
        open.attempt += 1;
        open.node = node;
        open.asked = self.now;
        open.is_pausing = false;
        open.is_away = false;
        let operation = open.id;
        let attempt = open.attempt;
        let payload = open.operation.clone();
        self.send_request(operation, node, attempt, payload)
    }

    /// Sends an attempt of an operation to a node.
    pub(super) fn send_request(
        &mut self,
        operation: OperationId,
        node: NodeId,
        attempt: u32,
        payload: <N::Protocol as Protocol>::Operation,
    ) -> Result<(), QueueError> {
        // A request uses no link and takes no time, because latency would widen its interval in the history
        // and hide anomalies. Only a hold delays it.
        let is_held =
            !self.holds.is_empty() && self.hold_request(operation, node, attempt, &payload);
        let arrival = if is_held { Arrival::Clogged } else { self.arrival_at(node) };
        let recorded = self.records_outcomes.then(|| payload.clone());
        self.step.event = Event::Ask { operation, node, attempt, arrival, payload: recorded };
        self.digest_event(tag::ASK | (arrival as u64) << 4, node, &operation);
        self.digest_data(&payload);
        let client = operation.client;
        self.clients[client.index()].note_attempt(node, &self.client_setup.entries);

        // The timeout is scheduled before the handler runs, which may already end the operation.
        match arrival {
            // If the node is down, the client tries the next one soon.
            Arrival::Down => self.schedule_retry(client, None)?,
            Arrival::Handled
            | Arrival::Waits
            | Arrival::CutOff
            | Arrival::Clogged
            | Arrival::Damaged => {
                let at = self.after(self.client_setup.timeout);
                self.schedule_wakeup(client, at)?;
            }
        }
        let is_first = self.count_attempt(client, arrival);
        match arrival {
            Arrival::Handled => {
                self.check_crash_triggers();
                self.call(node, Call::Operation { id: operation, payload, is_first })
            }
            Arrival::Waits => {
                let operation = Box::new(operation);
                self.buffer(
                    node,
                    QueuedEvent::Request { operation, node, attempt, is_first, payload },
                )
            }
            Arrival::Down | Arrival::CutOff | Arrival::Clogged | Arrival::Damaged => Ok(()),
        }
    }

    /// Records how the open operation of a client arrived at a node. Returns whether no earlier attempt was taken up.
    fn count_attempt(&mut self, id: ClientId, arrival: Arrival) -> bool {
        let Some(open) = &mut self.clients[id.index()].open else { return false };
        let is_first = open.maybe_accepted == 0;
        open.maybe_accepted += u32::from(arrival != Arrival::Down);
        is_first
    }

    /// Delivers an operation that waited for its node. The client may have moved on to another node since.
    pub(super) fn deliver_request(
        &mut self,
        operation: OperationId,
        node: NodeId,
        attempt: u32,
        is_first: bool,
        payload: <N::Protocol as Protocol>::Operation,
    ) -> Result<(), QueueError> {
        let arrival = Arrival::Handled;
        let recorded = self.records_outcomes.then(|| payload.clone());
        self.step.event = Event::Ask { operation, node, attempt, arrival, payload: recorded };
        self.digest_event(tag::ASK, node, &operation);
        self.digest_data(&payload);
        self.check_crash_triggers();
        self.call(node, Call::Operation { id: operation, payload, is_first })
    }

    /// Schedules the next attempt soon: at the hinted node, or at the next node of the client's own choice.
    fn schedule_retry(&mut self, id: ClientId, hint: Option<NodeId>) -> Result<(), QueueError> {
        let Some(open) = &mut self.clients[id.index()].open else { return Ok(()) };
        // The new number makes the pending wake-up of the previous attempt stale.
        open.attempt += 1;
        open.is_pausing = true;
        let hinted =
            hint.and_then(|hint| self.client_setup.entries.iter().position(|e| *e == hint));

        // A client follows only so many redirects in a row, so that nodes which name each other cannot trap it.
        if let Some(position) = hinted
            && open.hints < self.client_setup.entries.len()
        {
            open.hints += 1;
            self.clients[id.index()].entry = position;
        } else {
            open.hints = 0;
        }
        let at = self.after(self.client_setup.retry);
        self.schedule_wakeup(id, at)
    }

    /// Wakes the client at `at`, or at the end of its patience if that is earlier.
    fn schedule_wakeup(&mut self, id: ClientId, at: SimTime) -> Result<(), QueueError> {
        let client = &self.clients[id.index()];
        let Some(open) = &client.open else { return Ok(()) };
        let end = open.patient_since.saturating_add(self.client_setup.patience);
        let event = QueuedEvent::WakeClient {
            client: id,
            invocations: client.invocations,
            attempt: open.attempt,
        };
        self.schedule(at.min(end), event)
    }

    /// Handles a node's response to an operation.
    pub(super) fn handle_response(
        &mut self,
        node: NodeId,
        operation: OperationId,
        ending: Ending<<N::Protocol as Protocol>::Output>,
    ) -> Result<(), QueueError> {
        let id = operation.client;
        let reception = self.receive(node, operation, &ending)?;
        if self.records_outcomes {
            let ending = ending.clone();
            self.step.outcomes.push(Outcome::Completed { operation, ending, reception });
        }
        if reception != Reception::Received {
            return Ok(());
        }
        match ending {
            Ending::Elsewhere(hint) | Ending::HandedOver(hint) => {
                // Only the node that was asked last redirects the client. A hint from an earlier one is outdated.
                let open = self.clients[id.index()].open.as_ref();
                let is_last = open.is_some_and(|open| open.node == node);
                let did_nothing = matches!(ending, Ending::Elsewhere(_));
                if did_nothing && let Some(open) = &mut self.clients[id.index()].open {
                    open.maybe_accepted = open.maybe_accepted.saturating_sub(1);
                }
                if is_last { self.schedule_retry(id, hint) } else { Ok(()) }
            }
            Ending::Ok(output) => {
                self.counters.completed += 1;
                // The client asks the node that answered first next time.
                let position = self.client_setup.entries.iter().position(|entry| *entry == node);
                if let Some(position) = position {
                    self.clients[id.index()].choose(position);
                }
                self.end_operation(id, Some(node), HistoryKind::Ok(output))
            }
            Ending::Fail => self.end_operation(id, Some(node), HistoryKind::Fail),
            Ending::Unknown => self.end_operation(id, Some(node), HistoryKind::Info),
        }
    }

    /// Decides whether the client gets a response.
    fn receive(
        &mut self,
        node: NodeId,
        operation: OperationId,
        ending: &Ending<<N::Protocol as Protocol>::Output>,
    ) -> Result<Reception, QueueError> {
        let client = self.clients.get(operation.client.index());
        let open = client.and_then(|client| client.open.as_ref());
        let Some(open) = open.filter(|open| open.id == operation) else {
            return Ok(Reception::Unawaited);
        };
        if open.is_away {
            return Ok(Reception::Lost);
        }
        // A lost redirect would only delay the client.
        let is_redirect = matches!(ending, Ending::Elsewhere(_) | Ending::HandedOver(_));
        let may_be_lost = !is_redirect && !self.awaited_responses.is_empty();
        if may_be_lost && self.lose_response(node, operation)? {
            return Ok(Reception::Lost);
        }
        Ok(Reception::Received)
    }

    /// Whether a client waits for a node to answer an attempt that was sent at `since` or later.
    #[doc(hidden)]
    pub fn has_unanswered_attempt(&self, since: SimTime) -> bool {
        let mut open = self.clients.iter().filter_map(|client| client.open.as_ref());
        open.any(|open| !open.is_pausing && since <= open.asked)
    }

    /// Lets the clients generate operations for ever, also if they have stopped.
    ///
    /// # Errors
    /// If the queue overflows.
    #[doc(hidden)]
    pub fn prolong_workload(&mut self) -> Result<(), QueueError> {
        self.client_setup.until = SimTime::MAX;
        // If a client has a wake-up already, the earlier one makes the other stale.
        for index in 0..self.clients.len() {
            if self.clients[index].open.is_none() {
                self.schedule_next_operation(index)?;
            }
        }
        Ok(())
    }

    fn give_up(&mut self, id: ClientId) -> Result<(), QueueError> {
        if let Some(open) = &self.clients[id.index()].open {
            let operation = open.id;
            self.step.event = Event::GiveUp { operation };
            self.digest_event(tag::GIVE_UP, NodeId(0), &operation);
        }
        self.end_operation(id, None, HistoryKind::Info)
    }

    /// Ends the open operation of a client and schedules its next one.
    pub(super) fn end_operation(
        &mut self,
        id: ClientId,
        node: Option<NodeId>,
        how: HistoryKind<N::Protocol>,
    ) -> Result<(), QueueError> {
        let Some(open) = self.clients[id.index()].open.take() else { return Ok(()) };
        let is_unknown = how == HistoryKind::Info;
        self.append_history(id, open.id, node, how);
        self.step.ended.push(open.id);
        let client = &mut self.clients[id.index()];

        // An operation with an unknown outcome may still take effect. A process has only one open operation,
        // so the client continues as a new one.
        client.given_up += u32::from(is_unknown);
        if client.requests.is_empty() {
            return self.schedule_next_operation(id.index());
        }
        let invocations = client.invocations;
        self.schedule(self.now, QueuedEvent::WakeClient { client: id, invocations, attempt: 0 })
    }

    pub(super) fn append_history(
        &mut self,
        id: ClientId,
        operation: OperationId,
        node: Option<NodeId>,
        what: HistoryKind<N::Protocol>,
    ) {
        let process = self.clients[id.index()].process(self.client_setup.count);
        let time = self.now;
        let event = self.step.number;
        self.history.push(HistoryEntry { process, operation, time, event, node, what });
    }
}
