//! The requests of a scripted run.

use std::ops::RangeInclusive;

use orrery_run::protocol::{OperationOf, Testable};
use orrery_sim::client::{HistoryEntry, HistoryKind};
use orrery_sim::erased::{AnyData, AnyNode, AnyProtocol};
use orrery_sim::plan::{Action, Target};
use orrery_sim::{ClientId, Duration, Node, NodeId, OperationId, Protocol, World};

use super::{NodeSelector, TestRun, or_panic};

/// The most operations that a test has open at once.
const CLIENTS: u32 = 32;

type OutputOf<N> = <<N as Node>::Protocol as Protocol>::Output;

/// Why a request has no output.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum NoOutput {
    /// A node has answered that the operation did not take effect, and never will.
    #[error("the operation has failed")]
    Failed,
    /// The client has given up, or a node does not know the outcome. The operation may have taken effect, or do so later.
    #[error("the outcome of the operation is unknown")]
    Unknown,
}

/// The clients that a handle uses. They follow those of the test's plan.
pub(super) struct Invocations {
    planned_clients: u32,
    /// For each client so far, how many operations it has invoked.
    counts: Vec<u64>,
}

impl Invocations {
    pub(super) const fn new(planned_clients: u32) -> Self {
        Self { planned_clients, counts: vec![] }
    }

    pub(super) const fn most_clients(&self) -> u32 {
        self.planned_clients + CLIENTS
    }

    pub(super) const fn clients(&self) -> u32 {
        self.planned_clients + self.counts.len() as u32
    }

    const fn own_clients(&self) -> RangeInclusive<u32> {
        self.planned_clients + 1..=self.most_clients()
    }

    const fn index(&self, client: ClientId) -> usize {
        client.index() - self.planned_clients as usize
    }

    fn last(&self, client: ClientId) -> Option<OperationId> {
        let number = *self.counts.get(self.index(client))?;
        (number > 0).then_some(OperationId { client, number })
    }

    /// Makes `client` a part of the run. The error says which clients the test can use.
    pub(super) fn include(&mut self, client: ClientId) -> Result<(), String> {
        let clients = self.own_clients();
        if !clients.contains(&client.0) {
            let (first, last) = clients.into_inner();
            return Err(format!(
                "the test can use the clients {first} to {last}, and not {}",
                client.0
            ));
        }
        self.counts.resize(self.counts.len().max(self.index(client) + 1), 0);
        Ok(())
    }

    fn next(&mut self, client: ClientId) -> OperationId {
        let index = self.index(client);
        self.counts[index] += 1;
        OperationId { client, number: self.counts[index] }
    }
}

impl<N: Testable> TestRun<N> {
    /// Sends an operation to a node, and lets time pass until it has ended.
    ///
    /// The client follows a redirect, and passes over a node that is down. It does not ask again after a silence: it gives up
    /// after two seconds, or the test's [`patience`](crate::property::PropertyTest::patience). No partition cuts a client off, but
    /// [`lose_response`](Self::lose_response) can.
    ///
    /// # Errors
    /// If the operation has failed, or its outcome is unknown.
    #[track_caller]
    pub fn request(
        &mut self,
        node: impl NodeSelector,
        operation: OperationOf<N>,
    ) -> Result<OutputOf<N>, NoOutput> {
        let id = self.invoke(node, operation);
        self.wait_for(id)
    }

    /// Like [`request`](Self::request), but returns as soon as the operation is sent. The first client without an open operation
    /// sends it. If all 32 have one, time passes until the first of them is free.
    #[track_caller]
    pub fn invoke(&mut self, node: impl NodeSelector, operation: OperationOf<N>) -> OperationId {
        self.invoke_as(self.idle_client().0, node, operation)
    }

    /// Like [`invoke`](Self::invoke), by the client with this number. Time passes until its previous operation has ended.
    /// Panics if the test's plan has that client.
    #[track_caller]
    pub fn invoke_as(
        &mut self,
        client: u32,
        node: impl NodeSelector,
        operation: OperationOf<N>,
    ) -> OperationId {
        let id = self.send(ClientId(client), self.id(node), operation);
        self.expect_no_failure();
        id
    }

    /// Lets time pass until an operation has ended.
    ///
    /// # Errors
    /// As for [`request`](Self::request).
    #[track_caller]
    pub fn wait_for(&mut self, operation: OperationId) -> Result<OutputOf<N>, NoOutput> {
        self.await_end(operation);
        self.expect_no_failure();
        self.outcome(operation).expect("the operation belongs to this run")
    }

    /// How an operation has ended; `None` while it is open.
    pub fn outcome(&self, operation: OperationId) -> Option<Result<OutputOf<N>, NoOutput>> {
        match &last_entry(self.driver.world(), operation)?.what {
            HistoryKind::Invoke(_) => None,
            HistoryKind::Ok(output) => Some(Ok(output.get::<OutputOf<N>>().clone())),
            HistoryKind::Fail => Some(Err(NoOutput::Failed)),
            HistoryKind::Info => Some(Err(NoOutput::Unknown)),
        }
    }

    pub(super) fn idle_client(&self) -> ClientId {
        let mut clients = self.invocations.own_clients().map(ClientId);
        let first = ClientId(*self.invocations.own_clients().start());
        let is_idle = |client: &ClientId| {
            self.invocations.last(*client).is_none_or(|last| !self.is_open(last))
        };
        clients.find(is_idle).unwrap_or(first)
    }

    /// Makes events until the client has sent the operation. A violation is left to the caller.
    #[track_caller]
    pub(super) fn send(
        &mut self,
        client: ClientId,
        node: NodeId,
        operation: OperationOf<N>,
    ) -> OperationId {
        or_panic(self.invocations.include(client));
        if let Some(last) = self.invocations.last(client) {
            self.await_end(last);
        }
        let id = self.invocations.next(client);
        let known = self.driver.world().history().len();
        let operation = AnyData::new(operation);
        self.act(Action::Request { client, operation, to: Some(Target::Node(node)) });
        self.driver.advance_until(Duration::ZERO, |world| {
            let history = world.history();
            history.range(known..history.len()).any(|entry| entry.operation == id)
        });
        id
    }

    pub(super) fn await_end(&mut self, operation: OperationId) {
        // A client that has lost a response is away first, and its patience then begins anew.
        while self.is_open(operation) && !self.driver.runner.has_ended_early() {
            let patience = self.case.clients.patience.max(Duration::from_secs(1));
            self.driver.advance_until(patience, |world| world.last().ended.contains(&operation));
        }
    }

    fn is_open(&self, operation: OperationId) -> bool {
        let entry = last_entry(self.driver.world(), operation);
        entry.is_some_and(|entry| matches!(entry.what, HistoryKind::Invoke(_)))
    }
}

fn last_entry(
    world: &World<AnyNode>,
    operation: OperationId,
) -> Option<&HistoryEntry<AnyProtocol>> {
    world.history().iter().rfind(|entry| entry.operation == operation)
}
