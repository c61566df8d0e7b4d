//! Invariants that concern a node and its peers. Those that concern all nodes are in [`super::liveness`].
//!
//! | monitor | property | where |
//! |---|---|---|
//! | [`DeliveredOnce`] | nothing is delivered that was not broadcast, and nothing twice in a node's life | Plumtree, §2 |
//! | Views in Shape | views keep their sizes, nobody is in two of them, and Plumtree's peers are the active view | HyParView, §4.1; Plumtree, §3.2 |
//! | [`PeersDeliver`] | once the network is calm, what is delivered at a node is delivered at its peers within [`delivery_bound`] | Plumtree, §3.4 |
//! | [`ActiveLinksAreMutual`] | a link that only one side knows of is gone within [`mutual_bound`] | HyParView, §4.1 |

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use orrery_sim::plan::ActionKind;
use orrery_sim::step::Event;
use orrery_sim::{
    Duration, EventTime, Monitor, NodeId, OperationId, SimTime, Step, Violation, WorldRef,
};

use crate::shared::kit::{Facts, Invariant};
use crate::shared::undisturbed::{Undisturbed, by_any_clock, require_elapsed};

use super::liveness;
use super::peer::{Note, Overlay, Peer};
use super::registration::Parameters;

/// All monitors, for a run of `nodes` nodes.
pub(super) fn all(settings: &Parameters, nodes: u32) -> Vec<Box<dyn Monitor<Peer>>> {
    let mut monitors: Vec<Box<dyn Monitor<Peer>>> = vec![
        Box::new(DeliveredOnce::default()),
        Invariant::always(
            "Views in Shape",
            "HyParView, §4.1; Plumtree, §3.2",
            |(), step, world| views_in_shape(step, world),
        ),
        Box::new(ActiveLinksAreMutual::new(settings, nodes)),
        Box::new(PeersDeliver::new(settings, nodes)),
    ];
    monitors.extend(liveness::all(settings, nodes));
    monitors
}

/// The time within which a broadcast that a node has delivered is also delivered at its peers, if no message is lost.
/// Either the broadcast arrives itself, or its announcement does. In that case the peer requests it after
/// `graft_timeout` from each node that announced it, in turn. These are at most twice as many as `active`, because some
/// may no longer be peers. A period is added for the latency of messages, and a quarter for clock drift.
pub(crate) fn delivery_bound(settings: &Parameters) -> Duration {
    let grafts = settings.graft_again * u64::from(settings.active) * 2;
    by_any_clock(settings.graft_timeout + grafts + settings.period)
}

/// The time within which a one-sided link disappears. The other node no longer answers questions, and after `patience`
/// unanswered questions the link is dropped. One period is added for the next question, one for a question already in
/// transit, and a quarter for clock drift.
pub(crate) fn mutual_bound(settings: &Parameters) -> Duration {
    by_any_clock(settings.period * (settings.patience + 3))
}

/// No creation, no duplication (Plumtree, §2).
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct DeliveredOnce {
    broadcast: BTreeSet<OperationId>,
    /// The text of each broadcast at its first delivery, which is at its origin.
    texts: BTreeMap<OperationId, String>,
    /// For each node, its restart count and the broadcasts that it has delivered since that restart.
    delivered: BTreeMap<NodeId, (u32, BTreeSet<OperationId>)>,
}

impl Monitor<Peer> for DeliveredOnce {
    fn name(&self) -> &'static str {
        "Delivered Once"
    }

    fn after(&mut self, step: &Step<Overlay>, world: WorldRef<'_, Peer>) -> Result<(), Violation> {
        let Some(node) = step.handled_by else { return Ok(()) };
        for note in &step.notes {
            if let Note::Broadcasts { id } = note {
                self.broadcast.insert(*id);
            }
            let Note::Delivered { id, text, .. } = note else { continue };
            let life = world.incarnation(node);
            let delivered = self.delivered.entry(node).or_default();
            if delivered.0 != life {
                *delivered = (life, BTreeSet::new());
            }
            let why = if !delivered.1.insert(*id) {
                "it had been before"
            } else if !self.broadcast.contains(id) {
                "nobody had broadcast it"
            } else if self.texts.entry(*id).or_insert_with(|| text.clone()) != text {
                "it was broadcast with another text"
            } else {
                continue;
            };
            return Err(Violation {
                rule: "Delivered Once",
                source: "Plumtree, §2",
                facts: vec![format!("{id} is delivered at {node} at {}", step.when()), why.into()],
                nodes: vec![node],
            });
        }
        Ok(())
    }
}

/// Views in Shape (HyParView, §4.1; Plumtree, §3.2).
fn views_in_shape(step: &Step<Overlay>, world: WorldRef<'_, Peer>) -> Facts {
    let Some(id) = step.handled_by else { return vec![] };
    let Some(peer) = world.node(id) else { return vec![] };
    match misshapen(id, peer, world.config(id)) {
        Some(fault) => vec![(id, format!("at {}: {fault}", step.when()))],
        None => vec![],
    }
}

/// What is wrong with a node's views.
fn misshapen(id: NodeId, peer: &Peer, settings: &Parameters) -> Option<String> {
    let views = peer.views();
    let sizes = [
        ("active", views.active.len(), settings.active),
        ("passive", views.passive.len(), settings.passive),
        ("lost", views.lost.len(), settings.passive),
    ];
    if let Some((name, size, limit)) =
        sizes.into_iter().find(|(_, size, limit)| (*limit as usize) < *size)
    {
        return Some(format!("{size} are in the {name} view, where {limit} may be"));
    }
    let names = views.active.keys().chain(&views.passive).chain(&views.lost);
    let mut seen = BTreeSet::from([id]);
    for name in names {
        if !seen.insert(*name) {
            return Some(format!("{name} is there twice, or itself"));
        }
    }
    let (eager, lazy) = (peer.eager(), peer.lazy());
    let is_split =
        eager.len() + lazy.len() == views.active.len() && eager.union(lazy).eq(views.active.keys());
    (!is_split).then(|| {
        let active = views.active.keys();
        format!("{active:?} are active, {eager:?} eager, {lazy:?} lazy")
    })
}

/// Active Links Are Mutual (HyParView, §4.1).
#[derive(Clone, Debug, Serialize)]
pub(super) struct ActiveLinksAreMutual {
    bound: Duration,
    /// Before this time, nodes may not have joined yet.
    join: Duration,
    /// The peers of each node after its last event.
    peers: Vec<BTreeSet<NodeId>>,
    /// Links that only the first node knows of, and since when.
    one_sided: BTreeMap<(NodeId, NodeId), SimTime>,
    /// The same, in the order of time.
    by_time: BTreeSet<(SimTime, NodeId, NodeId)>,
    undisturbed: Undisturbed,
}

impl ActiveLinksAreMutual {
    fn new(settings: &Parameters, nodes: u32) -> Self {
        Self {
            bound: mutual_bound(settings),
            join: settings.join,
            peers: vec![BTreeSet::new(); nodes as usize],
            one_sided: BTreeMap::new(),
            by_time: BTreeSet::new(),
            undisturbed: Undisturbed::new(nodes),
        }
    }

    /// Checks both directions of a link.
    fn look_at(&mut self, (one, other): (NodeId, NodeId), now: SimTime) {
        for (from, to) in [(one, other), (other, one)] {
            let is_one_sided =
                self.peers[from.index()].contains(&to) && !self.peers[to.index()].contains(&from);
            if !is_one_sided {
                if let Some(since) = self.one_sided.remove(&(from, to)) {
                    self.by_time.remove(&(since, from, to));
                }
            } else if let Entry::Vacant(place) = self.one_sided.entry((from, to)) {
                place.insert(now);
                self.by_time.insert((now, from, to));
            }
        }
    }

    /// Records a node's peers.
    fn update(&mut self, id: NodeId, world: WorldRef<'_, Peer>, now: SimTime) {
        let peers: BTreeSet<NodeId> = world
            .node(id)
            .map(|peer| peer.views().active.keys().copied().collect())
            .unwrap_or_default();
        if peers == self.peers[id.index()] {
            return;
        }
        let before = std::mem::replace(&mut self.peers[id.index()], peers.clone());
        for other in before.symmetric_difference(&peers) {
            self.look_at((id, *other), now);
        }
    }
}

impl Monitor<Peer> for ActiveLinksAreMutual {
    fn name(&self) -> &'static str {
        "Active Links Are Mutual"
    }

    fn liveness_rules(&self) -> Vec<&'static str> {
        vec![self.name()]
    }

    fn after(&mut self, step: &Step<Overlay>, world: WorldRef<'_, Peer>) -> Result<(), Violation> {
        self.undisturbed.remember::<Peer>(step);
        if let Some(id) = step.event.node() {
            self.update(id, world, step.time);
        }
        while let Some(&(since, one, other)) = self.by_time.first() {
            if step.time < since.saturating_add(self.bound) {
                return Ok(());
            }
            self.by_time.remove(&(since, one, other));
            let has_joined = SimTime::ZERO.saturating_add(self.join) < since;
            if !has_joined || !self.undisturbed.is_so_since(one, since, world) {
                // The time limit starts again.
                self.one_sided.insert((one, other), step.time);
                self.by_time.insert((step.time, one, other));
                continue;
            }
            return Err(Violation {
                rule: "Active Links Are Mutual",
                source: "HyParView, §4.1",
                facts: vec![
                    format!("{one} has had {other} in its active view since {since} at the latest"),
                    format!("{other} has not had {one}, up to {}", step.time),
                ],
                nodes: vec![one, other],
            });
        }
        Ok(())
    }

    fn why_not_checked(&self, world: WorldRef<'_, Peer>) -> Option<String> {
        let joined = SimTime::ZERO.saturating_add(self.join);
        require_elapsed(self.bound, ("the time for joining", joined), world.now()).err()
    }
}

/// A broadcast that one node has delivered and its peer must deliver too.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
struct Due {
    by: SimTime,
    since: SimTime,
    id: OperationId,
    from: NodeId,
    to: NodeId,
    /// The event of the delivery. It comes last, so that it does not affect the order.
    #[serde(skip)]
    event: EventTime,
}

/// Peers Deliver (Plumtree, §3.4): reliability on each link. If a node has delivered a broadcast, every node that
/// remains its peer delivers it too.
#[derive(Clone, Debug, Serialize)]
pub(super) struct PeersDeliver {
    bound: Duration,
    /// When the faults ended. Earlier messages may have been lost.
    calm: Option<SimTime>,
    due: BTreeSet<Due>,
    /// The broadcasts that each node has delivered, also before a restart: nobody returns a late broadcast to its sender.
    delivered: BTreeMap<NodeId, BTreeSet<OperationId>>,
    /// When each link was last established.
    linked: BTreeMap<(NodeId, NodeId), SimTime>,
    undisturbed: Undisturbed,
    /// Whether a delivery has become due.
    #[serde(skip)]
    is_checked: bool,
}

impl PeersDeliver {
    fn new(settings: &Parameters, nodes: u32) -> Self {
        Self {
            bound: delivery_bound(settings),
            calm: None,
            is_checked: false,
            due: BTreeSet::new(),
            delivered: BTreeMap::new(),
            linked: BTreeMap::new(),
            undisturbed: Undisturbed::new(nodes),
        }
    }

    fn remember(&mut self, step: &Step<Overlay>, world: WorldRef<'_, Peer>) {
        self.undisturbed.remember::<Peer>(step);
        if let Event::Action(outcome) = &step.event {
            use ActionKind::{Calm, Clog, Cut, Disturb, Drop, Flap, Hold};
            match outcome.kind() {
                Some(Calm) => self.calm = Some(step.time),
                // A new fault has begun.
                Some(Cut | Flap | Clog | Disturb | Hold | Drop) => self.calm = None,
                _ => {}
            }
        }
        let Some(from) = step.handled_by else { return };
        for note in &step.notes {
            match note {
                Note::NeighborUp { peer } => {
                    self.linked.insert((from, *peer), step.time);
                }
                Note::Delivered { id, .. } => self.deliver(from, *id, step.when(), world),
                Note::Broadcasts { .. } | Note::NeighborDown { .. } => {}
            }
        }
    }

    fn deliver(
        &mut self,
        from: NodeId,
        id: OperationId,
        event: EventTime,
        world: WorldRef<'_, Peer>,
    ) {
        let now = event.time();
        self.delivered.entry(from).or_default().insert(id);
        // Messages sent shortly before the faults ended may have been lost.
        let Some(peer) = world.node(from).filter(|_| self.calm.is_some_and(|calm| calm < now))
        else {
            return;
        };
        let by = now.saturating_add(self.bound);
        let peers = peer.views().active.keys();
        self.due.extend(peers.map(|to| Due { by, since: now, id, from, to: *to, event }));
    }

    /// Whether a peer had to deliver a broadcast.
    fn is_owed(&self, due: &Due, world: WorldRef<'_, Peer>) -> bool {
        let is_linked = |one: NodeId, other: NodeId| {
            let is_old = self.linked.get(&(one, other)).is_some_and(|time| *time < due.since);
            let has = world.node(one).is_some_and(|it| it.views().active.contains_key(&other));
            is_old && has && self.undisturbed.is_so_since(one, due.since, world)
        };
        is_linked(due.from, due.to)
            && is_linked(due.to, due.from)
            && self.calm.is_some_and(|calm| calm < due.since)
    }
}

impl Monitor<Peer> for PeersDeliver {
    fn name(&self) -> &'static str {
        "Peers Deliver"
    }

    fn liveness_rules(&self) -> Vec<&'static str> {
        vec![self.name()]
    }

    fn after(&mut self, step: &Step<Overlay>, world: WorldRef<'_, Peer>) -> Result<(), Violation> {
        self.remember(step, world);
        while let Some(due) = self.due.first().copied().filter(|due| due.by < step.time) {
            self.due.remove(&due);
            if !self.is_owed(&due, world) {
                continue;
            }
            self.is_checked = true;
            if !self.delivered.get(&due.to).is_some_and(|ids| ids.contains(&due.id)) {
                return Err(Violation {
                    rule: "Peers Deliver",
                    source: "Plumtree, §3.4",
                    facts: vec![
                        format!("{} delivered {} at {}", due.from, due.id, due.event),
                        format!("{}, its peer, has not by {}", due.to, due.by),
                    ],
                    nodes: vec![due.from, due.to],
                });
            }
        }
        Ok(())
    }

    fn why_not_checked(&self, _world: WorldRef<'_, Peer>) -> Option<String> {
        (!self.is_checked).then(|| {
            format!("no broadcast came after `calm`, over a link that then lasted {}", self.bound)
        })
    }
}
