//! A node with its disk and timers outside of a world, for callers that take every choice in place of the engine.
//!
//! Handlers are called as in a [`World`](crate::World), and effects wait for syncs as they do there. Only time is
//! missing. A timer is either armed or not, a message is sent, and the caller decides when something happens.

mod choices;
pub(crate) mod driver;
mod identity;

use std::cell::RefCell;
use std::collections::VecDeque;

use crate::faults::bug::Bugs;
use crate::network::Topology;
use crate::nodes::call::Call;
use crate::nodes::context::{
    Context, Effect, Effects, Ending, FaultFlags, SharedState, may_defer_sync,
};
use crate::nodes::node::{Node, Protocol, Start};
use crate::nodes::wall_clock::WallClockState;
use crate::randomness::random::{Domain, Randomness, Stream, StreamId};
use crate::storage::{Draws, Journal, Position};
use crate::support::id::{NodeId, OperationId};
use crate::time::SimTime;

pub use choices::Choices;
pub(crate) use choices::StoppedClock;

/// What all nodes of a run share.
#[derive(Clone, Debug)]
pub struct Environment {
    node_count: u32,
    topology: Topology,
    bugs: Bugs,
    randomness: RefCell<Randomness>,
}

impl Environment {
    /// The surroundings of a run with `node_count` nodes.
    pub fn new(node_count: u32, topology: Topology, bugs: Bugs) -> Self {
        // Nothing is drawn from this source.
        Self { node_count, topology, bugs, randomness: RefCell::new(Randomness::new(0)) }
    }

    /// Whether there is a link from `from` to `to`. Messages without a link are lost.
    pub fn has_link(&self, from: NodeId, to: NodeId) -> bool {
        self.topology.links(from, to, self.node_count)
    }
}

/// The externally visible effects of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outside<P: Protocol> {
    /// The messages, in order, each with its receiver.
    pub sent: Vec<(NodeId, P::Message)>,
    /// The notes, in order.
    pub notes: Vec<P::Note>,
    /// The responses to clients, in order.
    pub answers: Vec<(OperationId, Ending<P::Output>)>,
}

impl<P: Protocol> Default for Outside<P> {
    fn default() -> Self {
        Self { sent: Vec::new(), notes: Vec::new(), answers: Vec::new() }
    }
}

/// An input to a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input<P: Protocol> {
    /// A message arrives.
    Message(NodeId, P::Message),
    /// A timer fires. It must be armed.
    Timer(P::Timer),
    /// A client invokes an operation for the first time.
    Operation(OperationId, P::Operation),
    /// The disk answers the oldest open sync. There must be one.
    Synced,
    /// The node crashes. The restart decides which of the unsynced changes survive.
    Crash,
    /// The node starts, for the first time or again.
    Start {
        /// How many of the unsynced changes survived, from the first on. At most as many as are pending.
        survivors: usize,
    },
}

/// A sync that the disk has not answered yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Asked {
    pub through: Position,
    pub is_barrier: bool,
}

/// A node with its disk and its timers. Two sites have equal digests only if nothing that their future depends on
/// differs.
#[derive(Clone, Debug)]
pub struct LoneNode<N: Node> {
    pub(crate) id: NodeId,
    pub(crate) config: <N::Protocol as Protocol>::Config,
    pub(crate) node: Option<N>,
    pub(crate) incarnation: u32,
    pub(crate) journal: Journal<<N::Protocol as Protocol>::Record>,
    /// The number of changes issued, including those that wait.
    pub(crate) issued: Position,
    /// The last write that [may wait](may_defer_sync) for a later sync.
    pub(crate) deferrable: Position,
    /// The armed timers, in order.
    pub(crate) timers: Vec<<N::Protocol as Protocol>::Timer>,
    /// The effects that wait for a sync.
    pub(crate) outbox: VecDeque<Effect<N::Protocol>>,
    pub(crate) has_barrier: bool,
    pub(crate) asked: VecDeque<Asked>,
    pub(crate) clock: StoppedClock,
}

impl<N: Node> LoneNode<N> {
    /// A node that has never started.
    pub fn new(id: NodeId, config: <N::Protocol as Protocol>::Config) -> Self {
        Self {
            id,
            config,
            node: None,
            incarnation: 0,
            journal: Journal::default(),
            issued: Position::default(),
            deferrable: Position::default(),
            timers: Vec::new(),
            outbox: VecDeque::new(),
            has_barrier: false,
            asked: VecDeque::new(),
            clock: StoppedClock::default(),
        }
    }

    /// Which node it is.
    pub const fn id(&self) -> NodeId {
        self.id
    }

    /// The node's state; `None` while it is down.
    pub const fn node(&self) -> Option<&N> {
        self.node.as_ref()
    }

    /// The records on its disk, and the changes that have not reached the disk.
    pub const fn journal(&self) -> &Journal<<N::Protocol as Protocol>::Record> {
        &self.journal
    }

    /// Its armed timers, in order.
    pub fn timers(&self) -> &[<N::Protocol as Protocol>::Timer] {
        &self.timers
    }

    /// The position that becomes durable when the disk answers the oldest open sync; `None` if no sync is open.
    pub fn next_synced(&self) -> Option<Position> {
        self.asked.front().map(|asked| asked.through)
    }

    /// The journal after a crash in which the first `survivors` unsynced changes survive.
    pub fn left_by_crash(&self, survivors: usize) -> Journal<<N::Protocol as Protocol>::Record> {
        let mut journal = self.journal.clone();
        crash(&mut journal, survivors);
        journal
    }

    /// Applies an input to the node. A node that is down ignores everything but a start.
    pub fn take(
        &mut self,
        input: Input<N::Protocol>,
        environment: &Environment,
        choices: &Choices,
    ) -> Outside<N::Protocol> {
        let mut outside = Outside::default();
        let call = match input {
            Input::Message(from, message) => Call::Message(from, message),
            Input::Timer(timer) => {
                self.timers.retain(|armed| *armed != timer);
                Call::Timer(timer)
            }
            Input::Operation(id, payload) => Call::Operation { id, payload, is_first: true },
            Input::Synced => {
                let Some(through) = self.answer_sync(&mut outside) else { return outside };
                Call::Synced(through)
            }
            Input::Crash => {
                self.crash();
                return outside;
            }
            Input::Start { survivors } => {
                self.start(survivors, environment, choices, &mut outside);
                return outside;
            }
        };
        let Some(mut node) = self.node.take() else { return outside };
        let is_first = call.is_first_attempt();
        let effects = self.with_context(environment, choices, None, is_first, |_, ctx| {
            node.on_call(call, ctx);
        });
        self.node = Some(node);
        self.settle(effects.1, &mut outside);
        outside
    }

    /// Ends the oldest open sync, and returns the position that is durable now.
    fn answer_sync(&mut self, outside: &mut Outside<N::Protocol>) -> Option<Position> {
        let asked = self.asked.pop_front()?;
        self.journal.sync(asked.through);
        if asked.is_barrier {
            self.release(outside);
        }
        Some(asked.through)
    }

    /// Runs a handler, and returns its result and its effects. A `real` stream and wall clocks replace the choices.
    fn with_context<T>(
        &mut self,
        environment: &Environment,
        choices: &Choices,
        real: Option<(&mut Stream, &[WallClockState])>,
        is_first_attempt: bool,
        run: impl FnOnce(Start<'_, N::Protocol>, &mut Context<'_, N::Protocol>) -> T,
    ) -> (T, Vec<Effect<N::Protocol>>) {
        let mut effects = Vec::new();
        choices.clock.set(self.clock);
        let choices = real.is_none().then_some(choices);
        let unused = &mut Stream::new(StreamId::new(Domain::Node, self.id.0, 0));
        let (stream, wall_clocks) = real.unwrap_or((unused, &[]));
        let mut ctx = Context {
            id: self.id,
            node_count: environment.node_count,
            topology: environment.topology,
            now: self.clock.local,
            true_now: SimTime::ZERO,
            wall_clocks,
            fault_flags: FaultFlags::default(),
            written: self.issued,
            is_first_attempt,
            bugs: &environment.bugs,
            stream,
            randomness: &mut environment.randomness.borrow_mut(),
            shared: &mut SharedState::default(),
            effects: Effects::Known(&mut effects),
            choices,
            tape: None,
        };
        let start = Start {
            id: self.id,
            config: &self.config,
            incarnation: self.incarnation,
            journal: (&self.journal).into(),
        };
        let result = run(start, &mut ctx);
        if self.issued != ctx.written {
            let before = std::mem::replace(&mut self.issued, ctx.written);
            if may_defer_sync(&effects, &self.journal, before) {
                self.deferrable = self.issued;
            }
        }
        (result, effects)
    }

    fn start(
        &mut self,
        survivors: usize,
        environment: &Environment,
        choices: &Choices,
        outside: &mut Outside<N::Protocol>,
    ) {
        crash(&mut self.journal, survivors);
        self.journal.rely();
        // Positions continue from the surviving changes, as if the lost ones had never been written.
        self.issued = self.journal.written();
        let (node, effects) = self.with_context(environment, choices, None, false, N::on_start);
        self.deferrable = self.issued;
        self.node = Some(node);
        self.settle(effects, outside);
    }

    fn crash(&mut self) {
        self.node = None;
        self.incarnation += 1;
        self.timers.clear();
        self.outbox.clear();
        self.has_barrier = false;
        self.asked.clear();
    }

    /// Carries out effects in order, or queues those that must wait for a sync.
    fn settle(&mut self, effects: Vec<Effect<N::Protocol>>, outside: &mut Outside<N::Protocol>) {
        for effect in effects {
            if matches!(effect, Effect::Stop) {
                return self.crash();
            }
            if self.has_barrier && effect.waits_for_sync() {
                self.outbox.push_back(effect);
            } else {
                self.act(effect, outside);
            }
        }
    }

    fn act(&mut self, effect: Effect<N::Protocol>, outside: &mut Outside<N::Protocol>) {
        match effect {
            Effect::Send { to, message } => outside.sent.push((to, message)),
            Effect::SetTimer { timer, deadline: _ } => {
                if let Err(place) = self.timers.binary_search(&timer) {
                    self.timers.insert(place, timer);
                }
            }
            Effect::CancelTimer { timer } => self.timers.retain(|armed| *armed != timer),
            Effect::Write(change) => self.journal.write(change),
            Effect::Sync { in_background } => {
                self.has_barrier = !in_background;
                let through = self.journal.written();
                self.asked.push_back(Asked { through, is_barrier: !in_background });
            }
            Effect::Note(note) => outside.notes.push(note),
            Effect::Complete { operation, ending } => outside.answers.push((operation, ending)),
            Effect::Stop => self.crash(),
        }
    }

    /// Continues with the effects that waited for a sync, up to the next one that must wait.
    fn release(&mut self, outside: &mut Outside<N::Protocol>) {
        self.has_barrier = false;
        while !self.has_barrier {
            let Some(effect) = self.outbox.pop_front() else { break };
            self.act(effect, outside);
        }
    }
}

/// Moves the first `survivors` unsynced changes to the disk and drops the others.
fn crash<R: crate::support::data::Data>(journal: &mut Journal<R>, survivors: usize) {
    let survivors = survivors as u64;
    journal.crash(Draws { survivors, is_torn: false, survives: None, event: 0 });
}
