//! Copies a node without `Clone`, by replaying the calls of its handlers on a new node.
//!
//! A handler depends only on the node's state, its input, and the answers of its context. So each
//! call is recorded with these answers, and with its effects:
//!
//! ```text
//! call               answers            effects
//! on_start           a draw of 170 ms   set the timer
//! on_message(Ping)   none               send Pong
//! ```
//!
//! A clone at this point shares the two records, and has no node. The original keeps its node, and
//! goes on. When the clone is first used, it makes both calls again. The draw gives 170 ms from the
//! record, and the effects are only compared, so no second `Pong` is sent. A node that draws from
//! a generator of the operating system sets another timer, and is reported as not deterministic.
//!
//! Production libraries cannot be cloned, and the debugger must still step back in their runs. Only such a step costs time, in
//! proportion to the length of the run.

use std::fmt;
use std::ops::Deref;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use serde::{Serialize, Serializer};

use crate::faults::bug::Bugs;
use crate::faults::groups::Groups;
use crate::network::Topology;
use crate::nodes::borrowed::JournalCopy;
use crate::nodes::call::Call;
use crate::nodes::context::{Context, Effect, Effects, FaultFlags, SharedState};
use crate::nodes::figure::{Labelled, Sketch};
use crate::nodes::node::{Node, Protocol, Start};
use crate::nodes::roles::ReportedRoles;
use crate::nodes::tape::Tape;
use crate::randomness::random::{Domain, Draw, Randomness, Stream, StreamId};
use crate::storage::{Damaged, DiskError, Position};
use crate::support::id::{NodeId, OperationId};
use crate::time::{LocalTime, SimTime};

/// A node that can be copied although `N` cannot: it records the calls of its handlers since it started, and a copy
/// replays them when it is first used. So production libraries without `Clone` can be stepped back, explored and
/// shrunk.
///
/// A replay must have the same effects as the original calls. If it does not, `N` is not deterministic, and the next
/// call of the copy panics with the first handler that differs.
///
/// It dereferences to `N`.
pub struct Replayed<N: Node> {
    /// Empty in a copy that nobody has used yet.
    node: OnceLock<Played<N>>,
    start: Arc<Started<N::Protocol>>,
    /// The last call. Copies share the calls that they have in common.
    last: Option<Arc<Called<N::Protocol>>>,
}

struct Played<N> {
    node: N,
    /// The first call in which the replay differed from the original, counted from `on_start` as 0, and how.
    difference: Option<(usize, String)>,
}

/// How the node started.
struct Started<P: Protocol> {
    id: NodeId,
    config: P::Config,
    incarnation: u32,
    journal: JournalCopy<P::Record>,
    node_count: u32,
    topology: Topology,
    bugs: Bugs,
    groups: Groups,
    run: Handled<P>,
}

/// A call of a handler.
struct Called<P: Protocol> {
    before: Option<Arc<Self>>,
    call: Call<P>,
    run: Handled<P>,
}

/// One run of a handler.
struct Handled<P: Protocol> {
    now: LocalTime,
    /// The last position of the journal before the run.
    written: Position,
    answers: Vec<u64>,
    effects: Vec<Effect<P>>,
    /// Whether a replay had the same effects. Comparing them takes as long as the replay itself, so it is done once.
    is_verified: AtomicBool,
}

/// What a context needs and a replay does not use, because the tape answers.
struct Unused {
    stream: Stream,
    randomness: Randomness,
    shared: SharedState,
}

impl<P: Protocol> Drop for Called<P> {
    /// Drops a long list of calls without recursion.
    fn drop(&mut self) {
        let mut before = self.before.take();
        while let Some(mut call) = before.and_then(Arc::into_inner) {
            before = call.before.take();
        }
    }
}

impl<P: Protocol> Handled<P> {
    /// Runs a handler, and records it.
    fn record<T>(
        ctx: &mut Context<'_, P>,
        run: impl FnOnce(&mut Context<'_, P>) -> T,
    ) -> (T, Self) {
        let (now, written, tape, mut effects) = (ctx.now, ctx.written, Tape::default(), vec![]);
        let mut taped = ctx.with_effects(Some(&tape), |_| Effects::Known(&mut effects));
        let result = run(&mut taped);
        let (through, fault_flags) = taped.results();
        ctx.take_results(through, fault_flags);
        for effect in &effects {
            ctx.effects.push(effect.clone());
        }
        let (answers, is_verified) = (tape.into_answers(), AtomicBool::new(false));
        (result, Self { now, written, answers, effects, is_verified })
    }

    /// Runs the same handler again. Also returns what it did differently.
    fn replay<T>(
        &self,
        (start, unused): (&Started<P>, &mut Unused),
        is_first_attempt: bool,
        run: impl FnOnce(&mut Context<'_, P>) -> T,
    ) -> (T, Option<String>) {
        let (tape, mut effects) = (Tape::replay(self.answers.clone()), vec![]);
        let mut ctx = Context {
            id: start.id,
            node_count: start.node_count,
            topology: start.topology,
            now: self.now,
            true_now: SimTime::ZERO,
            wall_clocks: &[],
            fault_flags: FaultFlags::default(),
            written: self.written,
            is_first_attempt,
            bugs: &start.bugs,
            stream: &mut unused.stream,
            randomness: &mut unused.randomness,
            shared: &mut unused.shared,
            effects: Effects::Known(&mut effects),
            choices: None,
            tape: Some(&tape),
        };
        let result = run(&mut ctx);
        if self.is_verified.load(Ordering::Relaxed) {
            return (result, None);
        }
        let place = self.effects.iter().zip(&effects).position(|(first, again)| first != again);
        let shorter = self.effects.len().min(effects.len());
        let differs = place.or((self.effects.len() != effects.len()).then_some(shorter));
        let shown = |effects: &[Effect<P>], at: usize| match effects.get(at) {
            Some(effect) => format!("{effect:?}"),
            None => String::from("nothing"),
        };
        let difference = differs.map(|at| {
            format!("first {}, when replayed {}", shown(&self.effects, at), shown(&effects, at))
        });
        self.is_verified.store(difference.is_none(), Ordering::Relaxed);
        (result, difference)
    }
}

impl<N: Node> Replayed<N> {
    fn played(&self) -> &Played<N> {
        self.node.get_or_init(|| self.replay())
    }

    /// Replays all calls on a new node.
    fn replay(&self) -> Played<N> {
        let mut calls: Vec<&Called<N::Protocol>> = vec![];
        let mut last = self.last.as_deref();
        while let Some(call) = last {
            calls.push(call);
            last = call.before.as_deref();
        }
        let start = &*self.start;
        let mut unused = Unused {
            stream: Stream::new(StreamId::new(Domain::Node, start.id.0, 0)),
            randomness: Randomness::new(0),
            shared: SharedState { groups: start.groups.clone(), ..SharedState::default() },
        };
        let (mut node, difference) = start.run.replay((start, &mut unused), false, |ctx| {
            let Started { id, config, incarnation, journal, .. } = start;
            let (id, incarnation, journal) = (*id, *incarnation, journal.borrowed());
            N::on_start(Start { id, config, incarnation, journal }, ctx)
        });
        if let Some(difference) = difference {
            let difference = describe(start.id, "on_start", &difference);
            return Played { node, difference: Some((0, difference)) };
        }
        for (place, Called { call, run, .. }) in (1..).zip(calls.into_iter().rev()) {
            let handler = || format!("{}({call:?})", call.handler());
            let call_node = |ctx: &mut Context<'_, N::Protocol>| node.on_call(call.clone(), ctx);
            let arguments = (start, &mut unused);
            let replay = || run.replay(arguments, call.is_first_attempt(), call_node);
            let difference = match catch_unwind(AssertUnwindSafe(replay)) {
                Ok(((), None)) => continue,
                Ok(((), Some(difference))) => difference,
                Err(_) => String::from("when replayed it panicked"),
            };
            let difference = describe(start.id, &handler(), &difference);
            return Played { node, difference: Some((place, difference)) };
        }
        Played { node, difference: None }
    }

    fn handle(&mut self, call: Call<N::Protocol>, ctx: &mut Context<'_, N::Protocol>) {
        let mut played = self.node.take().unwrap_or_else(|| self.replay());
        if let Some((_, difference)) = &played.difference {
            panic!("{difference}");
        }
        // If the handler panics, the node is lost, and a replay shows the state before the call.
        let ((), run) = Handled::record(ctx, |ctx| played.node.on_call(call.clone(), ctx));
        self.node = OnceLock::from(played);
        self.last = Some(Arc::new(Called { before: self.last.take(), call, run }));
    }
}

fn describe(node: NodeId, handler: &str, difference: &str) -> String {
    format!("{handler} of {node} is not deterministic: {difference}")
}

impl<N: Node> Clone for Replayed<N> {
    fn clone(&self) -> Self {
        let (start, last) = (Arc::clone(&self.start), self.last.clone());
        Self { node: OnceLock::new(), start, last }
    }
}

impl<N: Node> Deref for Replayed<N> {
    type Target = N;

    fn deref(&self) -> &N {
        &self.played().node
    }
}

impl<N: Node> Serialize for Replayed<N> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        N::serialize(self, serializer)
    }
}

impl<N: Node + fmt::Debug> fmt::Debug for Replayed<N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        N::fmt(self, f)
    }
}

impl<N: Node> Node for Replayed<N> {
    type Protocol = N::Protocol;

    fn on_start(start: Start<'_, N::Protocol>, ctx: &mut Context<'_, N::Protocol>) -> Self {
        let Start { id, config, incarnation, journal } = start;
        let (kept_config, copied) = (config.clone(), journal.copied());
        let (node, run) = Handled::record(ctx, |ctx| {
            N::on_start(Start { id, config, incarnation, journal }, ctx)
        });
        let start = Started {
            id,
            config: kept_config,
            incarnation,
            journal: copied,
            node_count: ctx.node_count,
            topology: ctx.topology,
            bugs: ctx.bugs.clone(),
            groups: ctx.shared.groups.clone(),
            run,
        };
        let node = OnceLock::from(Played { node, difference: None });
        Self { node, start: Arc::new(start), last: None }
    }

    fn on_message(
        &mut self,
        from: NodeId,
        message: <N::Protocol as Protocol>::Message,
        ctx: &mut Context<'_, N::Protocol>,
    ) {
        self.handle(Call::Message(from, message), ctx);
    }

    fn on_timer(
        &mut self,
        timer: <N::Protocol as Protocol>::Timer,
        ctx: &mut Context<'_, N::Protocol>,
    ) {
        self.handle(Call::Timer(timer), ctx);
    }

    fn on_operation(
        &mut self,
        id: OperationId,
        payload: <N::Protocol as Protocol>::Operation,
        ctx: &mut Context<'_, N::Protocol>,
    ) {
        let is_first = ctx.is_first_attempt();
        self.handle(Call::Operation { id, payload, is_first }, ctx);
    }

    fn on_synced(&mut self, through: Position, ctx: &mut Context<'_, N::Protocol>) {
        self.handle(Call::Synced(through), ctx);
    }

    fn on_sync_failed(
        &mut self,
        through: Position,
        error: DiskError,
        ctx: &mut Context<'_, N::Protocol>,
    ) {
        self.handle(Call::SyncFailed(through, error), ctx);
    }

    fn on_connected(&mut self, peer: NodeId, ctx: &mut Context<'_, N::Protocol>) {
        self.handle(Call::Connection { peer, is_up: true }, ctx);
    }

    fn on_disconnected(&mut self, peer: NodeId, ctx: &mut Context<'_, N::Protocol>) {
        self.handle(Call::Connection { peer, is_up: false }, ctx);
    }

    fn recovers_from(config: &<N::Protocol as Protocol>::Config, damage: &[Damaged]) -> bool {
        N::recovers_from(config, damage)
    }

    fn forge(
        &self,
        to: NodeId,
        message: &<N::Protocol as Protocol>::Message,
        draw: &mut Draw<'_>,
    ) -> Option<<N::Protocol as Protocol>::Message> {
        N::forge(self, to, message, draw)
    }

    fn corrupt(
        config: &<N::Protocol as Protocol>::Config,
        message: &<N::Protocol as Protocol>::Message,
        draw: &mut Draw<'_>,
    ) -> Option<<N::Protocol as Protocol>::Message> {
        N::corrupt(config, message, draw)
    }

    fn is_datagram(
        config: &<N::Protocol as Protocol>::Config,
        message: &<N::Protocol as Protocol>::Message,
    ) -> bool {
        N::is_datagram(config, message)
    }

    fn stream_of(
        config: &<N::Protocol as Protocol>::Config,
        message: &<N::Protocol as Protocol>::Message,
    ) -> Option<u64> {
        N::stream_of(config, message)
    }

    fn crash_message(&self) -> Option<<N::Protocol as Protocol>::Message> {
        N::crash_message(self)
    }

    fn keeps_unsynced_writes(&self) -> bool {
        N::keeps_unsynced_writes(self)
    }

    fn is_recovering(&self) -> bool {
        N::is_recovering(self)
    }

    fn role(&self) -> &'static str {
        N::role(self)
    }

    fn epoch(&self) -> u64 {
        N::epoch(self)
    }

    fn reported_roles(&self) -> Option<&ReportedRoles> {
        N::reported_roles(self)
    }

    fn sketch(&self) -> Option<Sketch> {
        N::sketch(self)
    }

    fn label(data: Labelled<'_, N::Protocol>) -> Option<String> {
        N::label(data)
    }

    fn printed(&self) -> &str {
        N::printed(self)
    }

    fn thread_waits(&self) -> Vec<String> {
        N::thread_waits(self)
    }

    fn crash_probe(&self) -> Option<&'static str> {
        N::crash_probe(self)
    }

    fn copies_by_replay(&self) -> bool {
        true
    }

    fn replay_alone(&self) -> Option<(usize, String)> {
        self.replay().difference
    }
}
