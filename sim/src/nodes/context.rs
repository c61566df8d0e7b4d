//! What a node may know and do, and the effects of its handlers.

use std::cell::Cell;

use crate::faults::bug::{Bug, Bugs};
use crate::faults::buggify::{Site, Sites};
use crate::faults::groups::Groups;
use crate::faults::ledger::Probes;
use crate::network::Topology;
use crate::nodes::alone::Choices;
use crate::nodes::erased::{EnvelopePool, ErasedEffects};
use crate::nodes::machines::Machines;
use crate::nodes::node::Protocol;
use crate::nodes::tape::{Tape, answer};
use crate::nodes::wall_clock::WallClockState;
use crate::randomness::law::Law;
use crate::randomness::random::{Draw, Randomness, Stream};
use crate::storage::{Change, Journal, Position};
use crate::support::id::{NodeId, OperationId};
use crate::time::{Duration, DurationRange, Interval, LocalTime, SimTime, WallTime};

/// One thing that a handler did. The effects of a node happen in order: none overtakes an earlier one. A crash may fall
/// between two of them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect<P: Protocol> {
    /// Send a message.
    Send {
        /// The receiver.
        to: NodeId,
        /// The message.
        message: P::Message,
    },
    /// Set a timer, or move it if it is set.
    SetTimer {
        /// The timer.
        timer: P::Timer,
        /// The time, by the node's own clock, at which the timer is due.
        deadline: LocalTime,
    },
    /// Cancel a timer.
    CancelTimer {
        /// The timer.
        timer: P::Timer,
    },
    /// Write to the journal. The change is durable once it is synced.
    Write(Change<P::Record>),
    /// Force all earlier writes to disk.
    Sync {
        /// Whether later effects go on at once. Otherwise later sends, completions and writes wait until the disk
        /// answers.
        in_background: bool,
    },
    /// Report a note.
    Note(P::Note),
    /// Respond to a client.
    Complete {
        /// The operation.
        operation: OperationId,
        /// How it ended.
        ending: Ending<P::Output>,
    },
    /// Stop, as in a crash.
    Stop,
}

impl<P: Protocol> Effect<P> {
    /// Whether an open sync in the foreground holds this effect back. It holds what other nodes, clients and the disk
    /// can see. Timers, notes and stops happen at once.
    #[inline]
    pub(crate) const fn waits_for_sync(&self) -> bool {
        match self {
            Self::Send { .. } | Self::Complete { .. } | Self::Write(_) | Self::Sync { .. } => true,
            Self::SetTimer { .. } | Self::CancelTimer { .. } | Self::Note(_) | Self::Stop => false,
        }
    }
}

/// Whether a handler with these effects may leave its writes to a later sync: it tells nobody anything after the last one, or it
/// compacts a journal of several records. `issued` is the node's last write before the handler.
#[inline(never)]
pub(crate) fn may_defer_sync<P: Protocol>(
    effects: &[Effect<P>],
    journal: &Journal<P::Record>,
    issued: Position,
) -> bool {
    let mut records = journal.records().len() as u64 + issued.0.saturating_sub(journal.durable().0);
    let mut has_told = false;
    for effect in effects {
        match effect {
            Effect::Write(Change::Checkpoint(_)) if records > 1 => return true,
            Effect::Write(_) => {
                records += 1;
                has_told = false;
            }
            Effect::Send { .. } | Effect::Complete { ending: Ending::Ok(_), .. } => has_told = true,
            _ => {}
        }
    }
    !has_told
}

/// How a node responded to an operation.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub enum Ending<O> {
    /// It took effect, with this output.
    Ok(O),
    /// It did not take effect and never will.
    Fail,
    /// It may or may not have taken effect, now or later.
    Unknown,
    /// This node did nothing with the operation. The client tries the named node next, or the next one in its list.
    Elsewhere(Option<NodeId>),
    /// This node no longer handles the operation, but it may still take effect. The client tries the named node next, or
    /// the next one in its list.
    HandedOver(Option<NodeId>),
}

/// Collects the effects of a handler, in order.
#[derive(Debug)]
pub(crate) enum Effects<'a, P: Protocol> {
    /// For a caller that knows the protocol's types.
    Known(&'a mut Vec<Effect<P>>),
    /// For a caller that does not: see [`erased`](crate::erased).
    Erased(ErasedEffects<'a>),
}

impl<P: Protocol> Effects<'_, P> {
    #[inline]
    fn send(&mut self, to: NodeId, message: P::Message, envelopes: &mut EnvelopePool) {
        match self {
            Self::Known(effects) => effects.push(Effect::Send { to, message }),
            Self::Erased(erased) => erased.reborrow().send(to, message, envelopes),
        }
    }

    #[inline]
    fn set_timer(&mut self, timer: P::Timer, deadline: LocalTime) {
        match self {
            Self::Known(effects) => effects.push(Effect::SetTimer { timer, deadline }),
            Self::Erased(erased) => erased.reborrow().set_timer(timer, deadline),
        }
    }

    #[inline]
    fn note(&mut self, note: P::Note) {
        match self {
            Self::Known(effects) => effects.push(Effect::Note(note)),
            Self::Erased(erased) => erased.reborrow().note(note),
        }
    }

    /// Adds any other effect.
    pub(crate) fn push(&mut self, effect: Effect<P>) {
        match self {
            Self::Known(effects) => effects.push(effect),
            Self::Erased(erased) => erased.reborrow().push(effect),
        }
    }
}

/// What a handler did that the ledger counts, one bit for each kind.
#[derive(Debug, Default)]
pub(crate) struct FaultFlags(Cell<u8>);

impl FaultFlags {
    /// The handler read the wall clock.
    pub(crate) const WALL_READ: u8 = 1;
    /// The handler took a rare path at a [`Site`].
    pub(crate) const BUGGIFIED: u8 = 2;

    pub(crate) fn set(&self, bits: u8) {
        self.0.set(self.0.get() | bits);
    }

    pub(crate) const fn bits(&self) -> u8 {
        self.0.get()
    }
}

/// What the handlers of a run share: the probes and sites that it has passed or switched on, and memory for messages.
#[derive(Debug, Default)]
pub(crate) struct SharedState {
    pub probes: Probes,
    pub sites: Sites,
    pub envelopes: EnvelopePool,
    pub groups: Groups,
    /// The different probes that were reached since the world last observed a handler; `None` if it never did.
    pub recent: Option<Vec<&'static str>>,
    pub machines: Machines,
    /// The first node that has used a random value other than a duration.
    pub first_to_draw: Option<NodeId>,
}

crate::support::reuse::clone_by_fields!(SharedState: probes sites envelopes groups recent machines first_to_draw);

/// The only way for a node to interact with the world.
///
/// | to | call |
/// |---|---|
/// | know the nodes | [`id`](Self::id), [`node_count`](Self::node_count), [`others`](Self::others), [`neighbours`](Self::neighbours) |
/// | find a group | [`group`](Self::group), [`node`](Self::node) |
/// | send, also to this node itself | [`send`](Self::send) |
/// | send to all other nodes | [`broadcast`](Self::broadcast) |
/// | set a timer, which a restart clears | [`set_timer`](Self::set_timer), [`cancel_timer`](Self::cancel_timer) |
/// | set a random timeout, of which an exploration need not try each duration | [`set_timer_between`](Self::set_timer_between) |
/// | draw a number, of which an exploration tries each value | [`below`](Self::below) |
/// | draw a duration | [`draw`](Self::draw) |
/// | read the node's own clocks | [`now`](Self::now), [`wall_clock`](Self::wall_clock), [`wall_interval`](Self::wall_interval) |
/// | write to the journal | [`append`](Self::append), [`truncate`](Self::truncate), [`checkpoint`](Self::checkpoint) |
/// | make writes durable | [`sync`](Self::sync), [`sync_in_background`](Self::sync_in_background) |
/// | respond that an operation took effect | [`complete`](Self::complete) |
/// | respond that it never will, which is wrong if an earlier attempt still can | [`fail`](Self::fail) |
/// | respond that its outcome is unknown, which is always correct | [`give_up`](Self::give_up) |
/// | send the client to another node | [`redirect`](Self::redirect), [`hand_over`](Self::hand_over) |
/// | recognize a retry | [`is_first_attempt`](Self::is_first_attempt) |
/// | report a milestone | [`note`](Self::note), [`probe`](Self::probe) |
/// | stop as in a crash | [`stop`](Self::stop) |
/// | take a wrong or a rare path on request | [`bug`](Self::bug), [`buggify`](Self::buggify) |
#[derive(Debug)]
pub struct Context<'a, P: Protocol> {
    pub(crate) id: NodeId,
    pub(crate) node_count: u32,
    pub(crate) topology: Topology,
    pub(crate) now: LocalTime,
    pub(crate) true_now: SimTime,
    pub(crate) wall_clocks: &'a [WallClockState],
    pub(crate) fault_flags: FaultFlags,
    pub(crate) written: Position,
    pub(crate) is_first_attempt: bool,
    pub(crate) bugs: &'a Bugs,
    pub(crate) stream: &'a mut Stream,
    pub(crate) randomness: &'a mut Randomness,
    pub(crate) shared: &'a mut SharedState,
    pub(crate) effects: Effects<'a, P>,
    /// Predetermined draws, used by exhaustive exploration; `None` in a [`World`](crate::World), which draws at random.
    pub(crate) choices: Option<&'a Choices>,
    /// Records or repeats the answers, for a [`Replayed`](crate::Replayed) node.
    pub(crate) tape: Option<&'a Tape>,
}

impl<'a, P: Protocol> Context<'a, P> {
    /// The same context for other effects. Afterwards, [`take_results`](Self::take_results) gets what it changed.
    #[inline(always)]
    pub(crate) fn with_effects<'b, Q: Protocol>(
        &'b mut self,
        tape: Option<&'b Tape>,
        effects: impl FnOnce(&'b mut Effects<'a, P>) -> Effects<'b, Q>,
    ) -> Context<'b, Q> {
        Context {
            id: self.id,
            node_count: self.node_count,
            topology: self.topology,
            now: self.now,
            true_now: self.true_now,
            wall_clocks: self.wall_clocks,
            fault_flags: FaultFlags::default(),
            written: self.written,
            is_first_attempt: self.is_first_attempt,
            bugs: self.bugs,
            stream: &mut *self.stream,
            randomness: &mut *self.randomness,
            shared: &mut *self.shared,
            effects: effects(&mut self.effects),
            choices: self.choices,
            tape,
        }
    }

    /// What a handler changed besides its effects.
    #[inline(always)]
    pub(crate) const fn results(&self) -> (Position, u8) {
        (self.written, self.fault_flags.bits())
    }

    /// Takes over the [`results`](Self::results) of a rewired context.
    #[inline(always)]
    pub(crate) fn take_results(&mut self, written: Position, fault_flags: u8) {
        self.written = written;
        if fault_flags != 0 {
            self.fault_flags.set(fault_flags);
        }
    }
}

impl<P: Protocol> Context<'_, P> {
    /// The id of this node.
    pub const fn id(&self) -> NodeId {
        self.id
    }

    /// How many nodes the run has, this one included.
    pub const fn node_count(&self) -> u32 {
        self.node_count
    }

    /// All nodes of the run but this one, in order.
    pub fn others(&self) -> impl Iterator<Item = NodeId> + use<P> {
        let me = self.id;
        NodeId::all(self.node_count).filter(move |id| *id != me)
    }

    /// The nodes of the group with this name, in order. Panics if the test has no such group.
    #[track_caller]
    pub fn group(&self, name: &str) -> Vec<NodeId> {
        match self.shared.groups.named(name) {
            Ok(group) => group.nodes().collect(),
            Err(problem) => panic!("{problem}"),
        }
    }

    /// The only node of the group with this name. Panics if the test has no such group, or if it has several nodes.
    #[track_caller]
    pub fn node(&self, name: &str) -> NodeId {
        let nodes = self.group(name);
        let count = nodes.len();
        assert!(count == 1, "`{name}` has {count} nodes: choose one from `ctx.group({name:?})`");
        nodes[0]
    }

    /// All groups of the run.
    #[doc(hidden)]
    pub const fn groups(&self) -> &Groups {
        &self.shared.groups
    }

    /// The nodes that this node has a link with, in order. In a clique these are all others.
    pub fn neighbours(&self) -> impl Iterator<Item = NodeId> + use<P> {
        self.topology.neighbours(self.id, self.node_count)
    }

    /// Which links the run has.
    #[doc(hidden)]
    pub const fn topology(&self) -> Topology {
        self.topology
    }

    /// The reading of this node's own clock. It is monotonic and has an offset and a rate of its own.
    pub fn now(&self) -> LocalTime {
        if let Some(choices) = self.choices {
            choices.read_clock();
        }
        self.now
    }

    /// The reading of this node's wall clock. It may jump, also backwards, and corrections may set it.
    pub fn wall_clock(&self) -> WallTime {
        let read = || {
            if let Some(choices) = self.choices {
                return choices.read_clock().wall;
            }
            self.fault_flags.set(FaultFlags::WALL_READ);
            self.wall_clocks[self.id.index()].read(self.true_now, self.randomness)
        };
        WallTime::from_nanos(answer(self.tape, || read().as_nanos().cast_unsigned()).cast_signed())
    }

    /// The interval that contains true time, by this node's wall clock. It is right as long as the clock's error after
    /// a correction and its drift stay within the [bounds that the node assumes](crate::WallClock). A jump or a faster
    /// drift breaks this, and the node cannot notice.
    pub fn wall_interval(&self) -> Interval {
        let read = || {
            if let Some(choices) = self.choices {
                return choices.read_clock().interval;
            }
            self.fault_flags.set(FaultFlags::WALL_READ);
            self.wall_clocks[self.id.index()].interval(self.true_now, self.randomness)
        };
        if self.tape.is_none() {
            return read();
        }
        let end = |of: fn(Interval) -> WallTime| {
            let nanos = answer(self.tape, || of(read()).as_nanos().cast_unsigned());
            WallTime::from_nanos(nanos.cast_signed())
        };
        Interval { earliest: end(|read| read.earliest), latest: end(|read| read.latest) }
    }

    /// Sends `message` to `to`. It may be lost, duplicated, delayed and overtaken.
    ///
    /// ```
    #[doc = include_str!("example.txt")]
    /// ctx.send(candidate, Message::Vote { term });
    /// # }
    /// ```
    pub fn send(&mut self, to: NodeId, message: P::Message) {
        // Nothing is sent yet. The world applies the effects when the handler has returned
        // (`world/effects.rs`).
        self.effects.send(to, message, &mut self.shared.envelopes);
    }

    /// Sends `message` to every other node, in the order of their ids.
    ///
    /// ```
    #[doc = include_str!("example.txt")]
    /// ctx.broadcast(&Message::Heartbeat { term });
    /// # }
    /// ```
    pub fn broadcast(&mut self, message: &P::Message) {
        for to in self.others() {
            self.send(to, message.clone());
        }
    }

    /// Sets `timer` to fire after the duration `after`, by this node's clock. Moves the timer if it is already set.
    ///
    /// ```
    #[doc = include_str!("example.txt")]
    /// // A follower does this at each heartbeat, so the timer fires only after a silence.
    /// ctx.set_timer(Timer::Election, Duration::from_millis(300));
    /// # }
    /// ```
    pub fn set_timer(&mut self, timer: P::Timer, after: Duration) {
        self.effects.set_timer(timer, self.now + after);
    }

    /// Sets `timer` to fire after a random duration from the half-open `range`.
    pub fn set_timer_between(&mut self, timer: P::Timer, range: DurationRange) {
        let after = answer(self.tape, || match self.choices {
            Some(_) => range.min.as_nanos(),
            None => self.words().between(range).as_nanos(),
        });
        self.set_timer(timer, Duration::from_nanos(after));
    }

    /// Cancels `timer`, if it is set.
    pub fn cancel_timer(&mut self, timer: P::Timer) {
        self.effects.push(Effect::CancelTimer { timer });
    }

    /// A uniformly distributed random number below `bound`. Panics if `bound` is 0.
    pub fn below(&mut self, bound: u64) -> u64 {
        answer(self.tape, || {
            if let Some(choices) = self.choices {
                return choices.below(bound);
            }
            if bound > 1 {
                self.record_unvaried_draw();
            }
            self.words().below(bound)
        })
    }

    /// Records that the handler depends on a random value of which an exploration does not try the others, as a program's are.
    #[doc(hidden)]
    pub fn record_unvaried_draw(&mut self) {
        match self.choices {
            Some(choices) => choices.has_unvaried_draw.set(true),
            None => {
                self.shared.first_to_draw.get_or_insert(self.id);
            }
        }
    }

    /// A random duration with the distribution `law`. It takes one draw of 64 bits from this node's stream, whatever
    /// the distribution.
    pub fn draw(&mut self, law: &Law) -> Duration {
        if let Some(choices) = self.choices {
            choices.read_clock();
            return Duration::ZERO;
        }
        let bits = answer(self.tape, || self.words().bits());
        law.sample(bits)
    }

    /// Appends `record` to the journal and returns its position. The record is durable once
    /// [`on_synced`](crate::Node::on_synced) reports that position or a later one.
    ///
    /// ```
    #[doc = include_str!("example.txt")]
    /// // After a restart, `on_start` finds the durable records in `start.journal`.
    /// ctx.append(Record::Value(value));
    /// ctx.sync();
    /// # }
    /// ```
    pub fn append(&mut self, record: P::Record) -> Position {
        self.write(Change::Append(record))
    }

    /// Truncates the journal to its first `keep` records.
    pub fn truncate(&mut self, keep: usize) -> Position {
        self.write(Change::Truncate(keep))
    }

    /// Replaces the whole journal by `records`, atomically.
    pub fn checkpoint(&mut self, records: Vec<P::Record>) -> Position {
        self.write(Change::Checkpoint(records))
    }

    /// Forces all earlier writes to disk. Later sends, completions and writes of this node wait until the disk answers.
    /// If the node crashes before that, they are lost.
    ///
    /// ```
    #[doc = include_str!("example.txt")]
    /// ctx.append(Record::Voted { term, candidate });
    /// ctx.sync();
    /// // The vote leaves only when its record is durable.
    /// ctx.send(candidate, Message::Vote { term });
    /// # }
    /// ```
    pub fn sync(&mut self) {
        self.effects.push(Effect::Sync { in_background: false });
    }

    /// Forces all earlier writes to disk, while later effects go on at once. [`on_synced`](crate::Node::on_synced)
    /// reports when the writes are durable.
    pub fn sync_in_background(&mut self) {
        self.effects.push(Effect::Sync { in_background: true });
    }

    /// Reports a note to monitors, goals and people.
    pub fn note(&mut self, note: P::Note) {
        self.effects.note(note);
    }

    /// Responds to an operation: it took effect, with this output.
    ///
    /// ```
    #[doc = include_str!("example.txt")]
    /// // `id` is from `on_operation`. A node may keep it, and respond in a later handler.
    /// ctx.complete(id, value);
    /// # }
    /// ```
    pub fn complete(&mut self, operation: OperationId, output: P::Output) {
        self.effects.push(Effect::Complete { operation, ending: Ending::Ok(output) });
    }

    /// Responds to an operation: it did not take effect and never will.
    pub fn fail(&mut self, operation: OperationId) {
        self.effects.push(Effect::Complete { operation, ending: Ending::Fail });
    }

    /// Responds to an operation: it may or may not take effect.
    pub fn give_up(&mut self, operation: OperationId) {
        self.effects.push(Effect::Complete { operation, ending: Ending::Unknown });
    }

    /// Whether no node can have accepted the operation that this handler was called with: either no node was asked
    /// before, or each one that was did nothing and [said so](Context::redirect). Otherwise this is a retry, and the
    /// operation may already have taken effect.
    pub const fn is_first_attempt(&self) -> bool {
        self.is_first_attempt
    }

    /// Sends the client with its operation to another node, or to the next one in its list. This node did nothing with
    /// the operation.
    pub fn redirect(&mut self, operation: OperationId, to: Option<NodeId>) {
        self.effects.push(Effect::Complete { operation, ending: Ending::Elsewhere(to) });
    }

    /// Sends the client with its operation to another node, or to the next one in its list, although this node had
    /// accepted the operation and it may still take effect. A deposed leader does this.
    pub fn hand_over(&mut self, operation: OperationId, to: Option<NodeId>) {
        self.effects.push(Effect::Complete { operation, ending: Ending::HandedOver(to) });
    }

    /// Stops this node as a crash at this point would: later effects of the handler and effects that wait for the disk
    /// are lost. The node stays down until it is restarted.
    pub fn stop(&mut self) {
        self.effects.push(Effect::Stop);
    }

    /// Whether this run has `bug` planted.
    #[inline]
    pub fn bug(&self, bug: &Bug) -> bool {
        self.bugs.has(bug)
    }

    /// Counts that the run reached this probe. A sweep reports the probes that no run reached.
    pub fn probe(&mut self, name: &'static str) {
        self.shared.probes.hit(name);
        if let Some(recent) = &mut self.shared.recent
            && !recent.contains(&name)
        {
            recent.push(name);
        }
    }

    /// Whether this node should now take the rare path that its protocol allows here. A property test tries every
    /// site. In a scenario, this is false unless the plan or the swarm switches `site` on.
    pub fn buggify(&mut self, site: Site) -> bool {
        // The explorer visits all orders of events, so it reaches rare states without this.
        let strikes = answer(self.tape, || {
            let is_drawn = self.choices.is_none();
            (is_drawn && self.shared.sites.strike(site, self.id, self.randomness)).into()
        });
        let strikes = strikes != 0;
        if strikes {
            self.fault_flags.set(FaultFlags::BUGGIFIED);
        }
        strikes
    }

    /// Runs a handler of a node that this one wraps, and takes over its effects.
    #[doc(hidden)]
    pub fn nested<Q: Protocol, T>(
        &mut self,
        handler: impl FnOnce(&mut Context<'_, Q>) -> T,
        wrap: impl Fn(Effect<Q>) -> Effect<P>,
    ) -> T {
        let mut effects = vec![];
        let mut inner = self.with_effects(self.tape, |_| Effects::Known(&mut effects));
        let result = handler(&mut inner);
        let (written, fault_flags) = inner.results();
        self.take_results(written, fault_flags);
        for effect in effects {
            self.effects.push(wrap(effect));
        }
        result
    }

    fn words(&mut self) -> Draw<'_> {
        Draw::new(self.stream, self.randomness)
    }

    fn write(&mut self, change: Change<P::Record>) -> Position {
        self.effects.push(Effect::Write(change));
        self.written.0 += 1;
        self.written
    }
}
