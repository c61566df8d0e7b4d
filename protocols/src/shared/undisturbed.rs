//! What monitors of liveness share: since when there has been no fault, which nodes were not disturbed, and how much a
//! slow clock extends a bound.

use std::collections::BTreeSet;

use serde::Serialize;

use orrery_sim::ledger::MessageCount;
use orrery_sim::plan::ActionKind::{
    Calm, ClockRate, Heal, Moment, Release, Request, Restart, Resume,
};
use orrery_sim::step::Event;
use orrery_sim::{Duration, Node, NodeId, Protocol, SimTime, Step, Topology, WorldRef};

/// Extends a bound to allow for clocks that are up to a tenth slow, and for message delays.
pub(crate) fn by_any_clock(bound: Duration) -> Duration {
    bound + bound.checked_mul_ratio(1, 4).unwrap_or(bound)
}

/// The time limits of gossip assume that any two sites can talk. On a ring, an update needs n/2 steps instead of log n.
pub(crate) fn require_clique<N: Node>(world: WorldRef<'_, N>) -> Result<(), String> {
    require(world.topology() == Topology::Clique, "no time limit is known for this topology")
}

/// The first node that is not up and running, and its state.
fn impaired<N: Node>(world: WorldRef<'_, N>) -> Option<(NodeId, &'static str)> {
    NodeId::all(world.node_count()).find_map(|id| match world.node(id) {
        None => Some((id, "down")),
        Some(_) if world.is_paused(id) => Some((id, "paused")),
        Some(_) => world.is_slow(id).then_some((id, "slow")),
    })
}

/// Whether all nodes are up and running.
pub(crate) fn all_work<N: Node>(world: WorldRef<'_, N>) -> bool {
    impaired(world).is_none()
}

/// A precondition of a check.
///
/// # Errors
/// `otherwise`, if it is not met.
pub fn require(is_met: bool, otherwise: &str) -> Result<(), String> {
    if is_met { Ok(()) } else { Err(otherwise.into()) }
}

/// Requires that the run has gone on for `bound` after `what`, which happened at `since`.
///
/// # Errors
/// A sentence that says how long the run must go on.
pub fn require_elapsed(
    bound: Duration,
    (what, since): (&str, SimTime),
    now: SimTime,
) -> Result<(), String> {
    if since.saturating_add(bound) <= now {
        return Ok(());
    }
    Err(format!("it is due {bound} after {what}, and the run ends earlier"))
}

pub(crate) fn require_all_working<N: Node>(world: WorldRef<'_, N>) -> Result<(), String> {
    impaired(world).map_or(Ok(()), |(id, state)| Err(format!("{id} is {state} at the end")))
}

/// Requires that all nodes are running and reach each other.
pub(crate) fn require_repaired<N: Node>(world: WorldRef<'_, N>) -> Result<(), String> {
    require_all_working(world)?;
    require(world.closed_pairs().is_empty(), "a link is cut at the end")?;
    require(world.clogged_pairs().is_empty(), "a link is clogged at the end")
}

/// Whether periodic exchanges have taken place as a time limit for convergence assumes: they begin on time, and most of
/// their messages arrive soon. A stopped clock or a loss of 90 % keeps correct replicas apart for longer.
#[derive(Clone, Debug, Default)]
pub(crate) struct Timeliness {
    /// The counts of all messages at the last update or fault.
    messages_before: MessageCount,
    /// Whether the plan has changed the rate of a clock.
    has_odd_clocks: bool,
}

impl Timeliness {
    /// Sees an event. `disturbed` is the time of the last update or fault, which may be this event.
    pub(crate) fn after<N: Node>(
        &mut self,
        step: &Step<N::Protocol>,
        world: WorldRef<'_, N>,
        disturbed: SimTime,
    ) {
        if let Event::Action(outcome) = &step.event {
            self.has_odd_clocks |= outcome.kind() == Some(ClockRate);
        }
        if disturbed == step.time {
            self.messages_before = world.counters().total();
        }
    }

    pub(crate) fn require<N: Node>(&self, world: WorldRef<'_, N>) -> Result<(), String> {
        require(!self.has_odd_clocks, "the plan changes the rate of a clock")?;
        let total = world.counters().total();
        let sent = total.sent - self.messages_before.sent;
        let delivered = total.delivered - self.messages_before.delivered;
        require(delivered * 3 >= sent * 2, "over a third of the messages do not arrive")?;
        // By Little's law, a message then travels for over a twentieth of the limit.
        require(world.in_flight() as u64 * 20 <= sent, "messages take longer than a cycle")
    }
}

/// The time since which there has been no fault. The network is calm, and the rest of the plan has
/// only repairs and requests.
#[derive(Clone, Copy, Debug, Serialize)]
pub(crate) struct Quiet {
    since: Option<SimTime>,
    /// Whether a clock was changed, which no repair undoes.
    has_odd_clocks: bool,
}

impl Quiet {
    /// Nothing is known to be calm at first.
    pub(crate) const fn new() -> Self {
        Self { since: None, has_odd_clocks: false }
    }

    /// Records a step.
    pub(crate) fn remember<P: Protocol>(&mut self, step: &Step<P>) {
        let Event::Action(outcome) = &step.event else { return };
        self.has_odd_clocks |= outcome.kind() == Some(ClockRate);
        match outcome.kind() {
            Some(Calm) if !self.has_odd_clocks => self.since = Some(step.time),
            Some(Resume | Restart | Heal | Release) => self.put_off(step.time),
            Some(Request | Moment) => {}
            _ => self.since = None,
        }
    }

    /// Postpones the start of the quiet period to that time.
    pub(crate) fn put_off(&mut self, time: SimTime) {
        self.since = self.since.map(|_| time);
    }

    /// The start of the quiet period; `None` while faults are possible.
    pub(crate) const fn since(self) -> Option<SimTime> {
        self.since
    }

    /// The start of the quiet period, or why there is none.
    pub(crate) fn require_begun(self) -> Result<SimTime, String> {
        let reason = if self.has_odd_clocks {
            "the plan changes the rate of a clock, so no time limit applies"
        } else {
            "it is due only after the plan has ended all faults with `calm`"
        };
        self.since.ok_or_else(|| reason.into())
    }

    /// The start of the quiet period, if it has lasted for `bound` and all nodes are running.
    pub(crate) fn require_settled<N: Node>(
        self,
        bound: Duration,
        world: WorldRef<'_, N>,
    ) -> Result<SimTime, String> {
        require_all_working(world)?;
        let since = self.require_begun()?;
        require_elapsed(bound, ("the end of the faults", since), world.now())?;
        Ok(since)
    }
}

/// What the plan did to nodes.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Undisturbed {
    /// When each was last crashed, restarted, paused, slowed, or anything else.
    last: Vec<SimTime>,
    /// The nodes whose clocks were changed and are not reliable.
    odd_clocks: BTreeSet<NodeId>,
}

impl Undisturbed {
    pub(crate) fn new(nodes: u32) -> Self {
        Self { last: vec![SimTime::ZERO; nodes as usize], odd_clocks: BTreeSet::new() }
    }

    /// Records a step.
    pub(crate) fn remember<N: Node>(&mut self, step: &Step<N::Protocol>) {
        let Event::Action(outcome) = &step.event else { return };
        let Some(id) = outcome.node else { return };
        self.last[id.index()] = step.time;
        if outcome.kind() == Some(ClockRate) {
            self.odd_clocks.insert(id);
        }
    }

    /// Whether a node is up, its clock is unchanged, and it was last disturbed before `time`.
    pub(crate) fn is_so_since<N: Node>(
        &self,
        id: NodeId,
        time: SimTime,
        world: WorldRef<'_, N>,
    ) -> bool {
        world.node(id).is_some()
            && self.last[id.index()] < time
            && !self.odd_clocks.contains(&id)
            && !world.is_paused(id)
            && !world.is_slow(id)
    }
}
