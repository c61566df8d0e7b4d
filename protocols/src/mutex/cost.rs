//! What a finished request costs in messages. A request is *finished* when its process has left the critical section.
//!
//! A run ends in the middle of some requests, and a crash can leave others waiting for ever. Their messages belong to no entry, so
//! each process counts the messages of its own requests: those that it sends, and the answers that it gets.

use std::ops::{Deref, DerefMut};

use orrery_sim::registration::NoteEntry;
use orrery_sim::{Context, NodeId, WorldRef};

use super::process::{Note, Phase, Process, State, Wire};
use super::{Algorithm, FIRST, Mutex};
use crate::shared::kit::{kept_states, sent};

/// The context of a handler. It counts the messages that the process sends for its own request.
pub(super) struct Ctx<'a, 'c> {
    context: &'a mut Context<'c, Mutex>,
    own_messages: u64,
}

impl<'a, 'c> Ctx<'a, 'c> {
    pub(super) const fn new(context: &'a mut Context<'c, Mutex>) -> Self {
        Self { context, own_messages: 0 }
    }

    pub(super) const fn own_messages(&self) -> u64 {
        self.own_messages
    }

    pub(super) fn send(&mut self, to: NodeId, message: Wire) {
        self.own_messages += u64::from(!message.is_answer());
        self.context.send(to, message);
    }

    pub(super) fn broadcast(&mut self, message: &Wire) {
        for to in self.context.others() {
            self.send(to, message.clone());
        }
    }
}

impl<'c> Deref for Ctx<'_, 'c> {
    type Target = Context<'c, Mutex>;

    fn deref(&self) -> &Self::Target {
        self.context
    }
}

impl DerefMut for Ctx<'_, '_> {
    fn deref_mut(&mut self) -> &mut Self::Target {
        self.context
    }
}

/// The messages of one process's requests, since its last start.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Cost {
    of_open_request: u64,
    of_finished_requests: u64,
    finished_requests: u64,
}

impl Cost {
    /// Adds messages that the process has sent or got in `phase`. An answer can arrive after the exit, as a late `Ack` does.
    pub(super) fn add(&mut self, messages: u64, phase: Phase) {
        if phase == Phase::Idle {
            self.of_finished_requests += messages;
        } else {
            self.of_open_request += messages;
        }
    }

    /// The process has left the critical section, with so many further messages.
    pub(super) const fn finish(&mut self, messages: u64) {
        self.of_finished_requests += self.of_open_request + messages;
        self.of_open_request = 0;
        self.finished_requests += 1;
    }
}

/// The messages of the finished requests, and the number of these requests. Both leave out the requests of a process whose
/// counts a crash has erased.
pub(super) fn of_finished(world: WorldRef<'_, Process>, notes: &[NoteEntry<Mutex>]) -> (u64, u64) {
    if world.config(FIRST).algorithm == Algorithm::Raymond {
        return on_tree(world, notes);
    }
    let mut messages = 0;
    let mut requests = 0;
    for process in kept_states(world).values() {
        messages += process.cost.of_finished_requests;
        requests += process.cost.finished_requests;
    }
    (messages, requests)
}

/// In Raymond's tree, a process also asks for others. Each hop of the token answers one request, and so stands for two messages.
/// The hops since the last exit are for a request that is not finished.
fn on_tree(world: WorldRef<'_, Process>, notes: &[NoteEntry<Mutex>]) -> (u64, u64) {
    let exits = || notes.iter().filter(|entry| entry.note == Note::Exited);
    let Some(last_exit) = exits().next_back() else { return (0, 0) };
    let hops = sent(world, &["Privilege"]).map_or(0, i64::cast_unsigned);
    let finished_hops = hops.saturating_sub(hops_to_token(world, last_exit.node));
    (2 * finished_hops, exits().count() as u64)
}

/// How far the token has moved from `start`. Two neighbours point to each other while it is on its way between them.
fn hops_to_token(world: WorldRef<'_, Process>, start: NodeId) -> u64 {
    let processes = kept_states(world);
    let holder = |id| match &processes.get(&id)?.state {
        State::Raymond(raymond) => raymond.holder,
        _ => None,
    };
    let mut at = start;
    let mut hops = 0;
    while let Some(next) = holder(at) {
        hops += 1;
        if holder(next) == Some(at) {
            break;
        }
        at = next;
    }
    hops
}
