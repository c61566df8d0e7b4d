//! Monitors check a run while it executes.
//!
//! To save time, a monitor runs only after an event that [changed](Changes) what it depends on.

use std::fmt;

use serde::Serialize;

use crate::monitors::world_ref::WorldRef;
use crate::nodes::borrowed::JournalRef;
use crate::nodes::erased::AnyNode;
use crate::nodes::node::{Node, Protocol};
use crate::support::digest::Digest;
use crate::support::id::NodeId;
use crate::support::value::Value;
use crate::world::World;
use crate::world::step::Step;

/// A violated invariant: the rule, its source, the conflicting facts and the nodes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Violation {
    /// The rule's name, such as `Election Safety`.
    pub rule: &'static str,
    /// The source of the rule, such as `Raft, figure 3`.
    pub source: &'static str,
    /// The two facts that conflict, each with node, term and index. One about an event cites it: `at {}` with [`Step::when`].
    pub facts: Vec<String>,
    /// The nodes involved.
    pub nodes: Vec<NodeId>,
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({}): {}", self.rule, self.source, self.facts.join("; "))
    }
}

/// What limits the result of an invariant that was not violated.
#[doc(hidden)]
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Caveat {
    /// A state could not be judged, and may violate it. No other run makes up for that.
    Undecided(String),
    /// It has held, but something that it names never occurred.
    Vacuous(String),
    /// As `Vacuous`, and so a field that it names was never seen. Another run may show that the field is misspelled.
    FieldUnseen(String),
}

/// Checks an invariant after every event.
pub trait Monitor<N: Node>: MonitorState<N> + Send {
    /// The name of the invariant that it checks, or of the group of invariants.
    fn name(&self) -> &'static str;

    /// The changes that this monitor depends on. If the protocol provides a [`Summarize`], the monitor is called only
    /// after events that caused one of them.
    fn depends_on(&self) -> Changes {
        Changes::ALL
    }

    /// Checks the world after `step`. If a node has crashed inside that event, `world` still has the state in which its handler left
    /// it. A violation then counts only if the monitor also finds one with that node down.
    ///
    /// # Errors
    /// If an invariant is violated.
    fn after(&mut self, step: &Step<N::Protocol>, world: WorldRef<'_, N>) -> Result<(), Violation>;

    /// Checks the world at the end of the run.
    ///
    /// # Errors
    /// If an invariant is violated.
    fn finish(&mut self, _world: WorldRef<'_, N>) -> Result<(), Violation> {
        Ok(())
    }

    /// Why the run that ends in `world` says nothing about the invariant, such as "n2 is down at the end"; `None` if the
    /// invariant was evaluated. A monitor that skips its check under some condition must say so here, or reports list the
    /// invariant as held. It is asked after [`finish`](Self::finish).
    fn why_not_checked(&self, _world: WorldRef<'_, N>) -> Option<String> {
        None
    }

    /// What a report must say about the invariant if it is not violated.
    #[doc(hidden)]
    fn caveat(&self) -> Option<Caveat> {
        None
    }

    /// A sentence for the figure about what no single node knows, such as `red is chosen`.
    fn remark(&self) -> Option<String> {
        None
    }

    /// Whether it checks nothing at the end of a run, and [`why_not_checked`](Self::why_not_checked) may be asked after any step.
    /// An exploration then needs no run to learn whether it had something to check.
    #[doc(hidden)]
    fn checks_steps_only(&self) -> bool {
        false
    }

    /// Lets it put off checks of long data until [`catch_up`](Self::catch_up). Returns whether it will. Its violations are then
    /// only suspicions, and the caller must repeat the events with all checks.
    #[doc(hidden)]
    fn defer(&mut self) -> bool {
        false
    }

    /// Makes the checks that it has put off, and puts off no more. Returns whether they have held.
    #[doc(hidden)]
    fn catch_up(&mut self, _world: WorldRef<'_, N>) -> bool {
        true
    }

    /// Whether it fails at a bug's first wrong step, before any harm. A run that is meant to show harm, by a planted bug or by a
    /// fault outside the fault model, checks such an invariant only if its scenario names it.
    fn is_assertion(&self) -> bool {
        false
    }

    /// The [rules](Violation::rule) of this monitor that demand that something happens in the end, such as `Every Request
    /// Granted`. A run that violates one fails, but reports do not call it unsafe. All other rules are rules of safety.
    fn liveness_rules(&self) -> Vec<&'static str> {
        vec![]
    }

    /// The [rules](Violation::rule) of this monitor whose violation clients cannot see, such as `Unique Ballots`. They are steps of
    /// the protocol's proof. A report that ends at such an *inner invariant* also says what happens if the run goes on.
    fn inner_rules(&self) -> Vec<&'static str> {
        vec![]
    }
}

/// What every monitor needs besides its check: it is copied with the world, and its memory is part of the explorer's
/// state. Implemented for every monitor that is `Clone + Serialize`.
pub trait MonitorState<N: Node> {
    /// A copy that continues independently.
    fn copy(&self) -> Box<dyn Monitor<N>>;
    /// The digest of its memory.
    fn memory(&self) -> Digest;
    /// Its memory as a tree, so that the explorer can [rename nodes](Value::feed_renamed) in it.
    fn memory_tree(&self) -> Value;
}

impl<N: Node, M: Monitor<N> + Clone + Serialize + 'static> MonitorState<N> for M {
    fn copy(&self) -> Box<dyn Monitor<N>> {
        Box::new(self.clone())
    }

    fn memory(&self) -> Digest {
        Digest::of(self).unwrap_or_default()
    }

    fn memory_tree(&self) -> Value {
        Value::of(self)
    }
}

impl<N: Node> Clone for Box<dyn Monitor<N>> {
    fn clone(&self) -> Self {
        (**self).copy()
    }
}

/// Checks each call of a handler against the rules of its protocol. Unlike a [`Monitor`], it reads the payloads and
/// outcomes of a step, so the world must [trace](World::set_tracing) from its first event on.
pub trait Conformance: Send {
    /// Checks the last event of `world`.
    ///
    /// # Errors
    /// If the node that handled the event broke a rule.
    fn after(&mut self, world: &World<AnyNode>) -> Result<(), Violation>;
    /// A copy that continues independently.
    fn copy(&self) -> Box<dyn Conformance>;
}

impl Clone for Box<dyn Conformance> {
    fn clone(&self) -> Self {
        (**self).copy()
    }
}

/// A summary of one node: up to five numbers that together cover all that the monitors of a protocol depend on.
pub type NodeSummary = [u64; 5];

/// Computes the summary of a live node from its state and its journal; `None` if the monitors must look at the node
/// itself.
///
/// A protocol that provides this function makes two promises about each of its monitors. After an event, the monitor
///
/// - looks only at the node that handled the event, if there is one, and
/// - would find no violation and learn nothing new if none of the changes that it [depends on](Monitor::depends_on)
///   occurred since all monitors last found no violation.
///
/// So the monitor can be skipped in that case, which is true of most monitors after most events.
pub type Summarize<N> =
    fn(&N, JournalRef<'_, <<N as Node>::Protocol as Protocol>::Record>) -> Option<NodeSummary>;

/// A set of changes: those that a monitor depends on, or those that an event caused.
///
/// ```
/// # use orrery_sim::Changes;
/// let (term, log) = (Changes::number(0), Changes::number(1));
/// assert!(term.and(Changes::DISK).meets(Changes::DISK));
/// assert!(!term.and(Changes::DISK).meets(log));
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Changes(u8);

impl Changes {
    /// No change.
    pub const NONE: Self = Self(0);
    /// Every event.
    pub const ALL: Self = Self(u8::MAX);
    /// A node reported notes.
    pub const MILESTONES: Self = Self(1 << 5);
    /// A disk answered a sync.
    pub const DISK: Self = Self(1 << 6);
    /// The node's restart count changed.
    pub const RESTARTS: Self = Self(1 << 7);

    /// The number at `place` of the summary changed. Panics if `place` is not below 5.
    pub const fn number(place: usize) -> Self {
        assert!(place < 5, "a summary has five numbers");
        Self(1 << place)
    }

    /// The union of both sets.
    #[must_use]
    pub const fn and(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }

    /// Whether the sets have a change in common.
    pub const fn meets(self, other: Self) -> bool {
        self.0 & other.0 != 0
    }

    /// The changes between two summaries.
    #[inline]
    pub(crate) fn between(one: &NodeSummary, other: &NodeSummary) -> Self {
        let differ = |(place, (one, other)): (usize, (&u64, &u64))| u8::from(one != other) << place;
        Self(one.iter().zip(other).enumerate().map(differ).fold(0, |all, sign| all | sign))
    }
}

/// A group of monitors that check the same run.
pub trait Panel<N: Node = AnyNode>: Send {
    /// Their names, in order.
    fn names(&self) -> Vec<&'static str>;
    /// The names of those that are [assertions](Monitor::is_assertion).
    fn assertions(&self) -> Vec<&'static str> {
        vec![]
    }
    /// The [rules of liveness](Monitor::liveness_rules), each with the index of its monitor, in order.
    fn liveness_rules(&self) -> Vec<(usize, &'static str)> {
        vec![]
    }
    /// The [inner invariants](Monitor::inner_rules) of all monitors, in order.
    fn inner_rules(&self) -> Vec<&'static str> {
        vec![]
    }
    /// Whether all monitors [check steps only](Monitor::checks_steps_only).
    #[doc(hidden)]
    fn checks_steps_only(&self) -> bool {
        false
    }
    /// Calls [`Monitor::defer`] of each monitor. Returns whether any puts off checks.
    #[doc(hidden)]
    fn defer(&mut self) -> bool {
        false
    }
    /// Calls [`Monitor::catch_up`] of each monitor. Returns whether all checks have held.
    #[doc(hidden)]
    fn catch_up(&mut self, _world: WorldRef<'_, N>) -> bool {
        true
    }
    /// Keeps only the monitors whose names are wanted.
    fn retain(&mut self, is_wanted: &dyn Fn(&str) -> bool);
    /// The violations that the monitors find after `step`, each with the index of its monitor, in order.
    fn after(
        &mut self,
        step: &Step<N::Protocol>,
        world: WorldRef<'_, N>,
    ) -> Vec<(usize, Violation)>;
    /// Like [`Panel::after`], but may skip the monitors that depend on none of the changes in `new`.
    fn after_changes(
        &mut self,
        _new: Changes,
        step: &Step<N::Protocol>,
        world: WorldRef<'_, N>,
    ) -> Vec<(usize, Violation)> {
        self.after(step, world)
    }
    /// The violations that the monitors find at the end of the run, each with the index of its monitor, in order.
    fn finish(&mut self, world: WorldRef<'_, N>) -> Vec<(usize, Violation)>;
    /// The index of each monitor that [has not checked](Monitor::why_not_checked) its invariant, with the reason, in order.
    fn not_checked(&self, _world: WorldRef<'_, N>) -> Vec<(usize, String)> {
        vec![]
    }
    /// The index of each monitor that has a [`Caveat`], with it, in order.
    #[doc(hidden)]
    fn caveats(&self) -> Vec<(usize, Caveat)> {
        vec![]
    }
    /// The [remarks](Monitor::remark) of the monitors, in order.
    fn remarks(&self) -> Vec<String> {
        vec![]
    }
    /// The digest of the memory of all monitors.
    fn memory(&self) -> Digest;
    /// The memory of each monitor as a tree.
    fn memory_trees(&self) -> Vec<Value>;
    /// A copy that continues independently.
    fn copy(&self) -> Box<dyn Panel<N>>;
}

/// The monitors of one protocol.
pub struct Monitors<N: Node>(Vec<Watcher<N>>);

/// A monitor and the changes that it [depends on](Monitor::depends_on).
struct Watcher<N: Node> {
    depends_on: Changes,
    monitor: Box<dyn Monitor<N>>,
}

impl<N: Node> FromIterator<Box<dyn Monitor<N>>> for Monitors<N> {
    fn from_iter<I: IntoIterator<Item = Box<dyn Monitor<N>>>>(monitors: I) -> Self {
        let watcher =
            |monitor: Box<dyn Monitor<N>>| Watcher { depends_on: monitor.depends_on(), monitor };
        Self(monitors.into_iter().map(watcher).collect())
    }
}

impl<N: Node> Monitors<N> {
    /// Calls the monitors that depend on a change in `new`, and returns the violations.
    fn broken(
        &mut self,
        new: Changes,
        mut ask: impl FnMut(&mut dyn Monitor<N>) -> Result<(), Violation>,
    ) -> Vec<(usize, Violation)> {
        // Usually there are no violations. A loop then costs a tenth of an iterator that collects.
        let mut broken = Vec::new();
        for (place, watcher) in self.0.iter_mut().enumerate() {
            if watcher.depends_on.meets(new)
                && let Err(violation) = ask(&mut *watcher.monitor)
            {
                broken.push((place, violation));
            }
        }
        broken
    }

    /// The violations after an event inside which its node has crashed.
    ///
    /// The monitors must learn what the node did. For example, a replica that answers and then crashes has received its request. But
    /// the crash may have cut off effects that belong to the new state, such as the message with the money that a bank has just debited.
    /// So a monitor that objects to that state judges the event with the node down. Assertions compare a state with its effects, and
    /// always do so.
    #[cold]
    fn broken_in_crash(
        &mut self,
        new: Changes,
        step: &Step<N::Protocol>,
        before_crash: WorldRef<'_, N>,
        after_crash: WorldRef<'_, N>,
    ) -> Vec<(usize, Violation)> {
        let mut broken = Vec::new();
        for (place, Watcher { depends_on, monitor }) in self.0.iter_mut().enumerate() {
            if !depends_on.meets(new) {
                continue;
            }
            let mut informed = monitor.clone();
            if !monitor.is_assertion() && informed.after(step, before_crash).is_ok() {
                *monitor = informed;
            } else if let Err(violation) = monitor.after(step, after_crash) {
                broken.push((place, violation));
            }
        }
        broken
    }
}

impl<N: Node> Panel<N> for Monitors<N> {
    fn names(&self) -> Vec<&'static str> {
        self.0.iter().map(|watcher| watcher.monitor.name()).collect()
    }

    fn assertions(&self) -> Vec<&'static str> {
        let mut names = Vec::new();
        for Watcher { monitor, .. } in &self.0 {
            if monitor.is_assertion() {
                names.push(monitor.name());
            }
        }
        names
    }

    fn liveness_rules(&self) -> Vec<(usize, &'static str)> {
        let mut rules = Vec::new();
        for (index, watcher) in self.0.iter().enumerate() {
            for rule in watcher.monitor.liveness_rules() {
                rules.push((index, rule));
            }
        }
        rules
    }

    fn inner_rules(&self) -> Vec<&'static str> {
        self.0.iter().flat_map(|watcher| watcher.monitor.inner_rules()).collect()
    }

    fn checks_steps_only(&self) -> bool {
        self.0.iter().all(|watcher| watcher.monitor.checks_steps_only())
    }

    fn defer(&mut self) -> bool {
        let mut defers = false;
        for watcher in &mut self.0 {
            defers |= watcher.monitor.defer();
        }
        defers
    }

    fn catch_up(&mut self, world: WorldRef<'_, N>) -> bool {
        let mut have_held = true;
        for watcher in &mut self.0 {
            have_held &= watcher.monitor.catch_up(world);
        }
        have_held
    }

    fn retain(&mut self, is_wanted: &dyn Fn(&str) -> bool) {
        self.0.retain(|watcher| is_wanted(watcher.monitor.name()));
    }

    fn after(
        &mut self,
        step: &Step<N::Protocol>,
        world: WorldRef<'_, N>,
    ) -> Vec<(usize, Violation)> {
        self.after_changes(Changes::ALL, step, world)
    }

    fn after_changes(
        &mut self,
        new: Changes,
        step: &Step<N::Protocol>,
        world: WorldRef<'_, N>,
    ) -> Vec<(usize, Violation)> {
        if let Some(before_crash) = step.handled_by.and_then(|id| world.before_crash_of(id)) {
            return self.broken_in_crash(new, step, before_crash, world);
        }
        self.broken(new, |monitor| monitor.after(step, world))
    }

    fn finish(&mut self, world: WorldRef<'_, N>) -> Vec<(usize, Violation)> {
        self.broken(Changes::ALL, |monitor| monitor.finish(world))
    }

    fn remarks(&self) -> Vec<String> {
        self.0.iter().filter_map(|watcher| watcher.monitor.remark()).collect()
    }

    fn caveats(&self) -> Vec<(usize, Caveat)> {
        let watchers = self.0.iter().enumerate();
        watchers.filter_map(|(place, watcher)| Some((place, watcher.monitor.caveat()?))).collect()
    }

    fn not_checked(&self, world: WorldRef<'_, N>) -> Vec<(usize, String)> {
        let mut reasons = Vec::new();
        for (place, watcher) in self.0.iter().enumerate() {
            if let Some(reason) = watcher.monitor.why_not_checked(world) {
                reasons.push((place, reason));
            }
        }
        reasons
    }

    fn memory(&self) -> Digest {
        let mut all = Digest::default();
        for watcher in &self.0 {
            let memory = watcher.monitor.memory().bits();
            all.pair(memory as u64, (memory >> 64) as u64);
        }
        all
    }

    fn memory_trees(&self) -> Vec<Value> {
        self.0.iter().map(|watcher| watcher.monitor.memory_tree()).collect()
    }

    fn copy(&self) -> Box<dyn Panel<N>> {
        Box::new(self.0.iter().map(|watcher| watcher.monitor.copy()).collect::<Self>())
    }
}

impl<N: Node> Clone for Box<dyn Panel<N>> {
    fn clone(&self) -> Self {
        (**self).copy()
    }
}

impl<N: Node> fmt::Debug for Box<dyn Monitor<N>> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}
