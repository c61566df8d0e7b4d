//! Liveness: what must happen within a bound once all faults have ended and all nodes are up.
//!
//! | monitor | property | where |
//! |---|---|---|
//! | [`NobodyStaysAlone`] | who has no peer finds one within `mutual_bound` | HyParView, §4.3 |
//! | [`OverlayMends`] | where views have room for all, nodes that know of each other are joined by active links within `repair_bound` | HyParView, §4.3 |
//! | [`BroadcastsReachAll`] | a broadcast is delivered at all nodes that active links join to its origin within `reach_bound` | Plumtree, §2, §3.4 |
//!
//! There is no guarantee that an overlay with smaller views stays connected. The papers measure how rarely it does not.

use std::collections::{BTreeSet, VecDeque};

use serde::Serialize;

use orrery_sim::{
    Duration, EventTime, Monitor, NodeId, OperationId, SimTime, Step, Violation, WorldRef,
};

use crate::shared::undisturbed::{Quiet, all_work, by_any_clock, require_elapsed};

use super::invariants::mutual_bound;
use super::peer::{Note, Overlay, Peer};
use super::registration::Parameters;

/// All liveness monitors that apply to these settings, for a run of `nodes` nodes.
pub(super) fn all(settings: &Parameters, nodes: u32) -> Vec<Box<dyn Monitor<Peer>>> {
    let mut monitors: Vec<Box<dyn Monitor<Peer>>> = vec![];
    if 1 < nodes {
        let bound = mutual_bound(settings);
        monitors.push(Box::new(NobodyStaysAlone::within(bound, settings.join, nodes)));
        monitors.push(Box::new(BroadcastsReachAll::within(reach_bound(settings, nodes))));
    }
    if nodes <= settings.active + 1 {
        monitors.push(Box::new(OverlayMends::within(repair_bound(settings, nodes))));
    }
    monitors
}

/// The time within which a node with enough room has made all known nodes its peers. In each period
/// it asks one node of its passive view, and in each `reconnect`-th period one lost peer. Before
/// that, an old request and a one-sided link may have to time out.
pub(crate) fn repair_bound(settings: &Parameters, nodes: u32) -> Duration {
    let names = u64::from(nodes.saturating_sub(1));
    let periods = settings.patience + 3 + names * (settings.reconnect + 1);
    by_any_clock(settings.period * periods)
}

/// The time within which a broadcast reaches all nodes. A step takes at most as long as requesting an announced
/// broadcast, for which a period is ample, and no path is longer than n − 1 steps.
pub(crate) fn reach_bound(settings: &Parameters, nodes: u32) -> Duration {
    by_any_clock(settings.graft_timeout + settings.period) * u64::from(nodes.saturating_sub(1))
}

/// The nodes connected to one by active links, including itself. Only mutual links count.
fn joined(origin: NodeId, world: WorldRef<'_, Peer>) -> BTreeSet<NodeId> {
    let (mut joined, mut open) = (BTreeSet::from([origin]), vec![origin]);
    while let Some(id) = open.pop() {
        let Some(peer) = world.node(id) else { continue };
        for other in peer.views().active.keys() {
            let is_mutual =
                world.node(*other).is_some_and(|it| it.views().active.contains_key(&id));
            if is_mutual && joined.insert(*other) {
                open.push(*other);
            }
        }
    }
    joined
}

/// A node that this one knows and that is outside of its part of the overlay.
fn stranger(id: NodeId, part: &BTreeSet<NodeId>, world: WorldRef<'_, Peer>) -> Option<NodeId> {
    let views = world.node(id)?.views();
    let mut names = views.active.keys().chain(&views.passive).chain(&views.lost);
    names.find(|name| !part.contains(name)).copied()
}

/// Nobody Stays Alone (HyParView, §4.3): a node without peers sends a request with high priority, which is not refused.
#[derive(Clone, Debug, Serialize)]
pub struct NobodyStaysAlone {
    bound: Duration,
    /// Before this time, nodes may not have joined yet.
    join: SimTime,
    quiet: Quiet,
    /// The time since which each node has had no peer.
    alone: Vec<Option<SimTime>>,
    /// The same, in the order of time.
    by_time: BTreeSet<(SimTime, NodeId)>,
}

impl NobodyStaysAlone {
    /// The monitor with a bound other than `mutual_bound`.
    pub fn within(bound: Duration, join: Duration, nodes: u32) -> Self {
        Self {
            bound,
            join: SimTime::ZERO.saturating_add(join),
            quiet: Quiet::new(),
            alone: vec![None; nodes as usize],
            by_time: BTreeSet::new(),
        }
    }

    /// Checks the node that handled the event.
    fn look_at(&mut self, id: NodeId, world: WorldRef<'_, Peer>, now: SimTime) {
        let is_alone = world.node(id).is_some_and(|peer| peer.views().active.is_empty());
        let alone = &mut self.alone[id.index()];
        match (*alone, is_alone) {
            (None, true) => {
                *alone = Some(now);
                self.by_time.insert((now, id));
            }
            (Some(since), false) => {
                *alone = None;
                self.by_time.remove(&(since, id));
            }
            (None, false) | (Some(_), true) => {}
        }
    }
}

impl Monitor<Peer> for NobodyStaysAlone {
    fn name(&self) -> &'static str {
        "Nobody Stays Alone"
    }

    fn liveness_rules(&self) -> Vec<&'static str> {
        vec![self.name()]
    }

    fn after(&mut self, step: &Step<Overlay>, world: WorldRef<'_, Peer>) -> Result<(), Violation> {
        self.quiet.remember(step);
        if let Some(id) = step.event.node() {
            self.look_at(id, world, step.time);
        }
        let Some(&(since, id)) = self.by_time.first() else { return Ok(()) };
        let Some(quiet) = self.quiet.since() else { return Ok(()) };
        let able = since.max(quiet).max(self.join);
        if step.time <= able.saturating_add(self.bound) {
            return Ok(());
        }
        if !all_work(world) {
            // It may be asking a node that is down.
            self.quiet.put_off(step.time);
            return Ok(());
        }
        Err(Violation {
            rule: "Nobody Stays Alone",
            source: "HyParView, §4.3",
            facts: vec![
                format!("{id} has had no peer since {since}"),
                format!(
                    "all are up and reach each other since {quiet}, and it has none at {}",
                    step.time
                ),
            ],
            nodes: vec![id],
        })
    }

    fn why_not_checked(&self, world: WorldRef<'_, Peer>) -> Option<String> {
        let joined = require_elapsed(self.bound, ("the time for joining", self.join), world.now());
        self.quiet.require_settled(self.bound, world).and(joined).err()
    }
}

/// Overlay Mends (HyParView, §4.3): if views have room for all nodes, active links come to join all
/// nodes that know of each other. Parts that know nothing of each other cannot reconnect.
#[derive(Clone, Debug, Serialize)]
pub struct OverlayMends {
    bound: Duration,
    quiet: Quiet,
}

impl OverlayMends {
    /// The monitor with a bound other than `repair_bound`.
    pub const fn within(bound: Duration) -> Self {
        Self { bound, quiet: Quiet::new() }
    }
}

impl Monitor<Peer> for OverlayMends {
    fn name(&self) -> &'static str {
        "Overlay Mends"
    }

    fn liveness_rules(&self) -> Vec<&'static str> {
        vec![self.name()]
    }

    fn after(&mut self, step: &Step<Overlay>, _world: WorldRef<'_, Peer>) -> Result<(), Violation> {
        self.quiet.remember(step);
        Ok(())
    }

    fn finish(&mut self, world: WorldRef<'_, Peer>) -> Result<(), Violation> {
        let Ok(quiet) = self.quiet.require_settled(self.bound, world) else { return Ok(()) };
        let mut seen = BTreeSet::new();
        for (id, _) in world.up() {
            if seen.contains(&id) {
                continue;
            }
            let part = joined(id, world);
            let strangers = part.iter().find_map(|id| Some((*id, stranger(*id, &part, world)?)));
            if let Some((one, other)) = strangers {
                return Err(Violation {
                    rule: "Overlay Mends",
                    source: "HyParView, §4.3",
                    facts: vec![
                        format!(
                            "{one} knows of {other}, and no active links join them at {}",
                            world.now()
                        ),
                        format!("all are up and reach each other since {quiet}"),
                    ],
                    nodes: vec![one, other],
                });
            }
            seen.extend(part);
        }
        Ok(())
    }

    fn why_not_checked(&self, world: WorldRef<'_, Peer>) -> Option<String> {
        self.quiet.require_settled(self.bound, world).err()
    }
}

/// A broadcast that must reach all nodes by a deadline.
#[derive(Clone, Copy, Debug, Serialize)]
struct Due {
    by: SimTime,
    since: EventTime,
    id: OperationId,
    origin: NodeId,
}

/// Broadcasts Reach All (Plumtree, §2): whatever tree the faults have left, announcements reach the
/// nodes that it misses.
#[derive(Clone, Debug, Serialize)]
pub struct BroadcastsReachAll {
    bound: Duration,
    quiet: Quiet,
    /// When a link was last established. Earlier broadcasts need not cross it.
    linked: SimTime,
    /// The broadcasts that have begun. A client's retry is not due, because it stops at the nodes that have the first
    /// attempt.
    begun: BTreeSet<OperationId>,
    /// The nodes that have delivered each broadcast before its deadline.
    delivered: BTreeSet<(OperationId, NodeId)>,
    /// In the order of time.
    due: VecDeque<Due>,
    /// Whether a broadcast has become due.
    #[serde(skip)]
    is_checked: bool,
}

impl BroadcastsReachAll {
    /// The monitor with a bound other than `reach_bound`.
    pub const fn within(bound: Duration) -> Self {
        Self {
            bound,
            quiet: Quiet::new(),
            linked: SimTime::ZERO,
            begun: BTreeSet::new(),
            delivered: BTreeSet::new(),
            due: VecDeque::new(),
            is_checked: false,
        }
    }

    fn remember(&mut self, step: &Step<Overlay>) {
        self.quiet.remember(step);
        let Some(node) = step.handled_by else { return };
        let since = step.time;
        for note in &step.notes {
            match note {
                Note::NeighborUp { .. } => self.linked = since,
                Note::Broadcasts { id } => {
                    let is_first = self.begun.insert(*id);
                    if is_first && self.quiet.since().is_some() {
                        let by = since.saturating_add(self.bound);
                        self.due.push_back(Due { by, since: step.when(), id: *id, origin: node });
                    }
                }
                Note::Delivered { id, .. } if self.due.iter().any(|due| due.id == *id) => {
                    self.delivered.insert((*id, node));
                }
                Note::Delivered { .. } | Note::NeighborDown { .. } => {}
            }
        }
    }

    /// A node that should have delivered a broadcast, and has not.
    fn missed(&mut self, due: &Due, world: WorldRef<'_, Peer>) -> Option<NodeId> {
        let is_quiet = self.quiet.since().is_some_and(|quiet| quiet < due.since.time());
        if !is_quiet || due.since.time() <= self.linked || !all_work(world) {
            return None;
        }
        self.is_checked = true;
        joined(due.origin, world).into_iter().find(|id| !self.delivered.contains(&(due.id, *id)))
    }
}

impl Monitor<Peer> for BroadcastsReachAll {
    fn name(&self) -> &'static str {
        "Broadcasts Reach All"
    }

    fn liveness_rules(&self) -> Vec<&'static str> {
        vec![self.name()]
    }

    fn after(&mut self, step: &Step<Overlay>, world: WorldRef<'_, Peer>) -> Result<(), Violation> {
        self.remember(step);
        while let Some(due) = self.due.pop_front_if(|due| due.by < step.time) {
            let Some(id) = self.missed(&due, world) else { continue };
            return Err(Violation {
                rule: "Broadcasts Reach All",
                source: "Plumtree, §2, §3.4",
                facts: vec![
                    format!("{} broadcast {} at {}", due.origin, due.id, due.since),
                    format!(
                        "{id}, which active links join to it, has not delivered it by {}",
                        due.by
                    ),
                ],
                nodes: vec![due.origin, id],
            });
        }
        Ok(())
    }

    fn why_not_checked(&self, _world: WorldRef<'_, Peer>) -> Option<String> {
        (!self.is_checked).then(|| {
            self.quiet.require_begun().err().unwrap_or_else(|| {
                format!("no broadcast was followed by {} without faults and new links", self.bound)
            })
        })
    }
}
