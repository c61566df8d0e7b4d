//! Calling a node's handlers.

use std::sync::Arc;

use crate::faults::ledger::Family;
use crate::nodes::call::Call;
use crate::nodes::context::{Context, Effect, Effects, FaultFlags, may_defer_sync};
use crate::nodes::node::{Node, Start};
use crate::randomness::random::{Domain, Stream, StreamId};
use crate::support::id::NodeId;
use crate::time::queue::QueueError;
use crate::time::{LocalTime, SimTime};

use super::World;

/// A call of a handler.
#[doc(hidden)]
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Handling {
    pub node: NodeId,
    pub handler: &'static str,
    pub event: u64,
    pub time: SimTime,
}

/// Surrounds each call of a handler, so that another thread can name one that does not return.
#[doc(hidden)]
pub trait CallWatcher: std::fmt::Debug + Send + Sync {
    /// Must call `handler` once.
    fn watch(&self, handling: Handling, handler: &mut dyn FnMut());
}

impl<N: Node> World<N> {
    /// Makes all calls of handlers through `watcher`. The run stays the same.
    #[doc(hidden)]
    pub fn watch_calls(&mut self, watcher: Arc<dyn CallWatcher>) {
        self.watcher = Some(watcher);
        self.is_instrumented = true;
    }

    /// Runs `call`, which calls this handler, through the watcher if there is one.
    fn watched<T>(
        &mut self,
        node: NodeId,
        handler: &'static str,
        call: impl FnOnce(&mut Self) -> T,
    ) -> T {
        let Some(watcher) = self.watcher.take() else { return call(self) };
        let handling = Handling { node, handler, event: self.step.number, time: self.now };

        // The watcher takes an `FnMut` without a result, so the call and its result travel in options.
        let mut call = Some(call);
        let mut result = None;
        watcher.watch(handling, &mut || result = call.take().map(|call| call(self)));
        self.watcher = Some(watcher);
        result.expect("a watcher calls the handler once")
    }

    /// Calls a handler of a node that is up, and carries out its effects.
    pub(super) fn call(&mut self, id: NodeId, call: Call<N::Protocol>) -> Result<(), QueueError> {
        self.call_inline(id, call.is_first_attempt(), call, |call| call, N::on_call)
    }

    /// [`World::call`], inlined for the most frequent calls. `handle` gets the input without a [`Call`] around it, which would
    /// not fit into registers.
    #[inline(always)]
    pub(super) fn call_inline<I>(
        &mut self,
        id: NodeId,
        is_first_attempt: bool,
        input: I,
        as_call: impl FnOnce(I) -> Call<N::Protocol>,
        handle: impl FnOnce(&mut N, I, &mut Context<'_, N::Protocol>),
    ) -> Result<(), QueueError> {
        // Predicates can ask for a change of role, so they need the role from before the call.
        if self.records_outcomes {
            self.snapshot_before_handler(id);
        }
        if self.is_instrumented {
            self.call_instrumented(id, as_call(input));
        } else {
            self.run_handler(id, is_first_attempt, input, handle);
        }

        // So far the handler has changed only its node. Its sends, timers and writes happen now.
        self.apply_effects_inline(id)
    }

    /// Calls a handler under the watcher or the purity check.
    #[cold]
    fn call_instrumented(&mut self, id: NodeId, call: Call<N::Protocol>) {
        self.watched(id, call.handler(), |world| match world.clone_for_purity_check {
            Some(clone_node) => world.call_twice(id, call, clone_node),
            None => world.call_once(id, call),
        });
    }

    pub(super) fn call_once(&mut self, id: NodeId, call: Call<N::Protocol>) {
        self.run_handler(id, call.is_first_attempt(), call, N::on_call);
    }

    /// Runs a handler, which leaves its effects in `self.effects`.
    #[inline(always)]
    fn run_handler<I>(
        &mut self,
        id: NodeId,
        is_first_attempt: bool,
        input: I,
        handle: impl FnOnce(&mut N, I, &mut Context<'_, N::Protocol>),
    ) {
        let node_count = self.nodes.len() as u32;
        let slot = &mut self.nodes[id.index()];
        let Some(node) = slot.node.as_mut() else { return };

        // The context is all that a handler can reach. It offers the node's own clock and random stream, and
        // nothing of other nodes.
        let mut ctx = Context {
            id,
            node_count,
            topology: self.network.topology(),
            now: slot.clock.read(self.now),
            true_now: self.now,
            wall_clocks: &self.wall_clocks,
            fault_flags: FaultFlags::default(),
            written: slot.issued,
            is_first_attempt,
            bugs: &self.bugs,
            stream: &mut slot.stream,
            randomness: &mut self.randomness,
            shared: &mut self.shared,
            effects: Effects::Known(&mut self.effects),
            choices: None,
            tape: None,
        };
        handle(node, input, &mut ctx);
        let fault_flags = ctx.fault_flags.bits();

        // The handler was told the positions of its writes. The next handler continues from there, even if
        // these writes still wait in the outbox.
        if slot.issued != ctx.written {
            let before = std::mem::replace(&mut slot.issued, ctx.written);
            if may_defer_sync(&self.effects, &slot.journal, before) {
                slot.disk.deferrable = slot.issued;
            }
        }
        self.step.handled_by = Some(id);
        if fault_flags != 0 {
            self.count_handler_faults(id, fault_flags);
        }
    }

    /// Starts a node from its journal, and carries out the effects.
    pub(super) fn start(&mut self, id: NodeId) -> Result<(), QueueError> {
        if self.records_outcomes {
            self.snapshot_before_handler(id);
        }
        let slot = &mut self.nodes[id.index()];

        // Each incarnation has its own stream, so its draws do not depend on how many the last one made.
        slot.stream = Stream::new(StreamId::new(Domain::Node, id.0, slot.incarnation));
        let now = slot.clock.read(self.now);
        let before = self.clone_for_purity_check.is_some().then(|| self.shared.clone());
        let construct = |world: &mut Self| world.construct(id, now);
        let node = self.watched(id, "on_start", construct);

        // The purity check starts the node again with the same draws, compares the two, and keeps the first.
        if let Some(before) = before {
            let first = std::mem::take(&mut self.effects);
            let shared = std::mem::replace(&mut self.shared, before);
            let slot = &mut self.nodes[id.index()];
            slot.stream = Stream::new(StreamId::new(Domain::Node, id.0, slot.incarnation));
            // The faults that affect the start count only once.
            let ledger = self.ledger.clone();
            let second = self.watched(id, "on_start", construct);
            self.ledger = ledger;
            let again = std::mem::replace(&mut self.effects, first);
            self.shared = shared;
            self.report_difference(id, || "on_start".into(), &second, &again, &node);
        }
        let slot = &mut self.nodes[id.index()];

        // `construct` may have run twice, so the positions of its writes are counted only here.
        let writes = self.effects.iter().filter(|effect| matches!(effect, Effect::Write(_)));
        slot.issued.0 += writes.count() as u64;
        slot.disk.deferrable = slot.issued;
        slot.node = Some(node);
        self.step.handled_by = Some(id);
        self.schedule_connection_review_of(id);
        self.apply_effects(id)
    }

    /// Calls `on_start`, which builds the node from its configuration and its journal.
    fn construct(&mut self, id: NodeId, now: LocalTime) -> N {
        let node_count = self.nodes.len() as u32;
        let slot = &mut self.nodes[id.index()];
        let mut ctx = Context {
            id,
            node_count,
            topology: self.network.topology(),
            now,
            true_now: self.now,
            wall_clocks: &self.wall_clocks,
            fault_flags: FaultFlags::default(),
            written: slot.issued,
            is_first_attempt: false,
            bugs: &self.bugs,
            stream: &mut slot.stream,
            randomness: &mut self.randomness,
            shared: &mut self.shared,
            effects: Effects::Known(&mut self.effects),
            choices: None,
            tape: None,
        };
        let start = Start {
            id,
            config: &slot.config,
            incarnation: slot.incarnation,
            journal: (&slot.journal).into(),
        };
        let node = N::on_start(start, &mut ctx);
        if ctx.fault_flags.bits() != 0 {
            let fault_flags = ctx.fault_flags.bits();
            self.count_handler_faults(id, fault_flags);
        }
        node
    }

    /// Counts the faults that affected a handler.
    #[cold]
    fn count_handler_faults(&mut self, id: NodeId, fault_flags: u8) {
        if fault_flags & FaultFlags::BUGGIFIED != 0 {
            let tally = self.ledger.tally_mut(Family::Buggify);
            tally.applied += 1;
            tally.effective += 1;
            self.shared.sites.end_handler(self.step.number);
        }
        if fault_flags & FaultFlags::WALL_READ != 0 {
            self.count_wall_read(id);
        }
    }

    /// Counts clock faults as effective if they show in a wall clock that a node has just read.
    fn count_wall_read(&mut self, id: NodeId) {
        let has_jumped = self.wall_clocks[id.index()].count_jump(self.now, &self.randomness);
        self.ledger.tally_mut(Family::ClockJump).effective += u64::from(has_jumped);
        let slot = &mut self.nodes[id.index()];
        if slot.clock.ppb() != 0 && !slot.drift_was_effective {
            slot.drift_was_effective = true;
            self.ledger.tally_mut(Family::Clock).effective += 1;
        }
    }
}
