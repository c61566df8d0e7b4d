//! A fault as a value. Views read it in place of the title of its row, and `words` has its sentence.
//!
//! So all views describe a fault alike, and none of them parses a sentence.

use std::collections::BTreeSet;

use orrery_run::runner::Runner;
use orrery_sim::buggify::SiteChoice;
use orrery_sim::plan::{
    Action, ActionKind, Behaviour, DiskFault, Item, LinkFault, MessageAddress, MessageFilter,
    Target, Version,
};
use orrery_sim::predicate::LEADER;
use orrery_sim::step::{ActionOutcome, Event, LinkSet};
use orrery_sim::{ClientId, Duration, Law, Node, NodeId, Probability, World};

use crate::events::marks::leads;
use crate::events::network::Cuts;

/// A fault, or the end of one, that has changed something.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fault {
    /// What happens.
    pub kind: FaultKind,
    /// The nodes that it hits. A fault of the network has its links in its kind.
    pub nodes: Vec<NodeId>,
    /// The nodes that had a leading role just before.
    pub(crate) chiefs: Vec<Chief>,
    /// Whether it is a cut or a repair that leaves all links as they were, because another cut covers its own.
    pub(crate) changes_no_link: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Chief {
    pub node: NodeId,
    pub role: &'static str,
}

/// What a fault does, and how much.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FaultKind {
    /// The node crashes.
    Crash,
    /// Its own code stops it.
    Stop,
    /// It stops, and loses its disk.
    Wipe,
    /// It restarts.
    Restart,
    /// It is paused.
    Pause,
    /// It resumes.
    Resume,
    /// It needs this time for each event.
    Slow(Law),
    /// It behaves so from now on.
    Byzantine(Behaviour),
    /// It gets this version.
    Install(Version),
    /// Its programs get `SIGTERM`.
    Terminate,
    /// Its clock runs too fast by so many parts per billion.
    ClockRate(i64),
    /// Its wall clock jumps by so many nanoseconds.
    ClockJump(i64),
    /// A fault of its disk begins or ends.
    Disk(DiskFault),
    /// Links are cut. These are all that are cut now.
    Cut(Links),
    /// Messages on these links wait.
    Clog(Links),
    /// The connections over these links break.
    Disconnect(Links),
    /// These messages are lost, damaged, duplicated or delayed.
    Disturb(Messages, LinkFault),
    /// These messages are held back.
    Hold(Messages),
    /// Held messages go on.
    Release,
    /// Faults of the network end.
    Heal {
        /// Their kinds.
        ended: Vec<Lasting>,
        /// The links that stay cut, if others were repaired.
        rest: Option<Links>,
    },
    /// All faults of links and disks end.
    Calm,
    /// One message is lost.
    Drop(MessageAddress),
    /// One message is duplicated.
    Duplicate(MessageAddress),
    /// One message arrives now.
    Deliver(MessageAddress),
    /// One message arrives so much later.
    Delay(MessageAddress, Duration),
    /// Nodes take the rare paths of these sites so often.
    Buggify(SiteChoice, Probability),
    /// A response of the node to this client is lost, and the client may be away for a time.
    LostResponse(ClientId, Option<Duration>),
}

/// A kind of fault that lasts until it is healed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Lasting {
    /// Cut links.
    Partition,
    /// Clogged links.
    Clog,
    /// A fault of some messages.
    Disturbance(LinkFault),
    /// A buggified site.
    RarePath,
}

/// The shape of a set of directed links.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Links {
    /// All links between the sides, and no others.
    Sides {
        /// The smallest comes first.
        sides: Vec<Vec<NodeId>>,
        /// The nodes on no side.
        bridges: Vec<NodeId>,
    },
    /// All links from some nodes to others.
    OneWay {
        /// The senders.
        from: Vec<NodeId>,
        /// The receivers.
        to: Vec<NodeId>,
    },
    /// Both directions of one link, while there are other nodes.
    Pair(NodeId, NodeId),
    /// All links but those between the neighbours in this ring of all nodes.
    Ring(Vec<NodeId>),
    /// Any other set.
    Scattered(LinkSet),
}

/// The messages that a fault selects. An absent part selects all.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Messages {
    /// Their kind.
    pub kind: Option<String>,
    /// The node or the role of their senders.
    pub from: Option<String>,
    /// The same of their receivers.
    pub to: Option<String>,
}

impl Fault {
    pub(crate) fn new(kind: FaultKind, node: Option<NodeId>) -> Self {
        Self { kind, nodes: node.into_iter().collect(), chiefs: vec![], changes_no_link: false }
    }

    /// The last event of a run, if that is a fault with an effect.
    pub(crate) fn of_run(runner: &Runner) -> Option<Self> {
        let Event::Action(_) = runner.world().last().event else { return None };
        Self::of_last(runner.world(), runner.definition().base().map_or(LEADER, |base| base.leader))
    }

    /// The last event of `world`, if that is a fault with an effect. `leader` is the protocol's word for that role.
    pub(crate) fn of_last<N: Node>(world: &World<N>, leader: &'static str) -> Option<Self> {
        let Event::Action(outcome) = &world.last().event else { return None };
        let mut fault = Self::new(FaultKind::of(outcome, world)?, outcome.node);
        fault.changes_no_link =
            outcome.kind() == Some(ActionKind::Heal) && outcome.pairs.is_empty();
        let has_stopped = matches!(fault.kind, FaultKind::Crash | FaultKind::Stop);
        for node in NodeId::all(world.node_count()) {
            let state = match fault.kind {
                // A node that comes back has its role only afterwards.
                FaultKind::Restart | FaultKind::Resume => None,
                _ if has_stopped && outcome.node == Some(node) => world.last_state(node),
                _ => world.node(node),
            };
            if let Some(role) = state.map(Node::role).filter(|role| leads(role)) {
                fault.chiefs.push(Chief { node, role: if role == LEADER { leader } else { role } });
            }
        }
        Some(fault)
    }

    /// Takes in the same fault of another node. Returns whether it is one.
    pub(crate) fn absorb(&mut self, other: &Self) -> bool {
        let is_alike = self.kind == other.kind
            && self.kind.is_of_node()
            && other.nodes.iter().all(|node| !self.nodes.contains(node));
        if is_alike {
            self.nodes.extend(&other.nodes);
        }
        is_alike
    }
}

impl FaultKind {
    fn of<N: Node>(outcome: &ActionOutcome, world: &World<N>) -> Option<Self> {
        // A service is no bridge, although both sides reach it.
        let nodes = world.divided_nodes();
        let kind = outcome.kind()?;
        // A new rate also counts if it has moved no timer.
        if let (ActionKind::ClockRate, Some(node)) = (kind, outcome.node) {
            return Some(Self::ClockRate(world.clock_state(node).ppb()));
        }
        if !outcome.changed {
            return None;
        }
        let action =
            outcome.item.and_then(|place| world.items().get(place)).map(|item| &item.action);
        Some(match (kind, action) {
            (ActionKind::Crash, _) if world.has_stopped_itself() => Self::Stop,
            (ActionKind::Crash, _) => Self::Crash,
            (ActionKind::Wipe, _) => Self::Wipe,
            (ActionKind::Restart, _) => Self::Restart,
            (ActionKind::Upgrade | ActionKind::Rollback, _) => Self::Install(kind.version()?),
            (ActionKind::Terminate, _) => Self::Terminate,
            (ActionKind::Pause, _) => Self::Pause,
            (ActionKind::Resume, _) => Self::Resume,
            (ActionKind::Cut | ActionKind::Flap, _) => {
                Self::Cut(Links::of(&world.closed_pairs(), nodes)?)
            }
            (ActionKind::Clog, _) => Self::Clog(Links::of(&outcome.pairs, nodes)?),
            (ActionKind::Disconnect, _) => Self::Disconnect(Links::of(&outcome.pairs, nodes)?),
            (ActionKind::Heal, _) => Self::heal(outcome, action, world),
            (ActionKind::Release, _) => Self::Release,
            (ActionKind::Calm, _) => Self::Calm,
            (ActionKind::Drop, _) => Self::Drop(outcome.message?),
            (ActionKind::Duplicate, _) => Self::Duplicate(outcome.message?),
            (ActionKind::Deliver, _) => Self::Deliver(outcome.message?),
            (_, Some(Action::Delay { message, by })) => Self::Delay(*message, *by),
            (_, Some(Action::Slow { service, .. })) => Self::Slow(service.clone()),
            (_, Some(Action::Byzantine { behaviour, .. })) => Self::Byzantine(*behaviour),
            (_, Some(Action::ClockJump { by, .. })) => Self::ClockJump(*by),
            (_, Some(Action::Disk { fault, .. })) => Self::Disk(*fault),
            (_, Some(Action::Hold(filter))) => Self::Hold(Messages::of(filter, outcome)),
            (_, Some(Action::Disturb(it))) => {
                Self::Disturb(Messages::of(&it.filter, outcome), it.fault.clone())
            }
            (_, Some(Action::Buggify { site, share })) => Self::Buggify(site.clone(), *share),
            (_, Some(Action::LoseResponse { client, away })) => Self::LostResponse(*client, *away),
            // Requests, moments, forced timers and new seeds are no faults.
            _ => return None,
        })
    }

    fn heal<N: Node, O>(
        outcome: &ActionOutcome,
        action: Option<&Action<O>>,
        world: &World<N>,
    ) -> Self {
        let mut ended = vec![];
        match action {
            Some(Action::Heal(name)) => {
                let named = world.items().iter().filter(|it| name.is_none() || it.name == *name);
                for kind in named.filter_map(Lasting::of) {
                    if !ended.contains(&kind) {
                        ended.push(kind);
                    }
                }
            }
            // A flapping partition heals by itself.
            _ => ended.push(Lasting::Partition),
        }
        let has_repaired = !outcome.pairs.is_empty() || ended == [Lasting::Partition];
        let rest = if has_repaired { world.closed_pairs() } else { LinkSet::new() };
        Self::Heal { ended, rest: Links::of(&rest, world.divided_nodes()) }
    }

    /// Whether it changes nodes or links, and not just one message.
    pub const fn is_lasting(&self) -> bool {
        !matches!(
            self,
            Self::Drop(_)
                | Self::Duplicate(_)
                | Self::Deliver(_)
                | Self::Delay(..)
                | Self::LostResponse(..)
        )
    }

    /// Whether its sentence is about its nodes.
    pub(crate) const fn is_of_node(&self) -> bool {
        matches!(
            self,
            Self::Crash
                | Self::Stop
                | Self::Wipe
                | Self::Restart
                | Self::Pause
                | Self::Resume
                | Self::Slow(_)
                | Self::Byzantine(_)
                | Self::Install(_)
                | Self::Terminate
                | Self::ClockRate(_)
                | Self::ClockJump(_)
                | Self::Disk(_)
        )
    }
}

impl Lasting {
    fn of<O>(item: &Item<O>) -> Option<Self> {
        match &item.action {
            Action::Cut(_) | Action::Flap(_) => Some(Self::Partition),
            Action::Clog(_) => Some(Self::Clog),
            Action::Disturb(it) => Some(Self::Disturbance(it.fault.clone())),
            Action::Buggify { .. } => Some(Self::RarePath),
            _ => None,
        }
    }
}

impl Links {
    /// The shape of these links among so many nodes. `None` if there are no links.
    pub(crate) fn of(links: &LinkSet, nodes: u32) -> Option<Self> {
        let (first_from, first_to) = links.iter().next()?;
        let from = links.senders();
        let to = links.reversed().senders();
        if links.len() == from.len() as u64 * to.len() as u64 {
            return Some(Self::OneWay { from, to });
        }
        if nodes > 2 && links.len() == 2 && links.contains((first_to, first_from)) {
            return Some(Self::Pair(first_from, first_to));
        }
        // A plan can also cut the links of a service.
        let nodes = from.iter().chain(&to).map(|id| id.0).fold(nodes, u32::max);
        let is_touched =
            |node: &NodeId| from.binary_search(node).is_ok() || to.binary_search(node).is_ok();
        let (touched, bridges): (Vec<NodeId>, Vec<NodeId>) =
            NodeId::all(nodes).partition(is_touched);
        let mut sides = Cuts::of_links(links).groups(touched.into_iter());
        sides.sort_by_key(Vec::len);
        if *links == LinkSet::between_groups(&sides) {
            Some(Self::Sides { sides, bridges })
        } else {
            Some(ring(links, nodes).map_or_else(|| Self::Scattered(links.clone()), Self::Ring))
        }
    }
}

/// The order of the nodes, if the `cut` links leave one ring.
fn ring(cut: &LinkSet, nodes: u32) -> Option<Vec<NodeId>> {
    let count = u64::from(nodes);
    if count < 4 || cut.len() != count * (count - 3) {
        return None;
    }
    let open = LinkSet::all(nodes).without(&cut.union(&cut.reversed()));
    let mut rest: BTreeSet<NodeId> = NodeId::all(nodes).collect();
    let first = rest.pop_first()?;
    let mut order = vec![first];
    let mut last = first;
    while !rest.is_empty() {
        last = open.receivers(last).into_iter().find(|node| rest.remove(node))?;
        order.push(last);
    }
    open.contains((last, first)).then_some(order)
}

impl Messages {
    fn of(filter: &MessageFilter, outcome: &ActionOutcome) -> Self {
        // The outcome has the nodes that the roles of the filter have selected.
        let (from, to) = match (outcome.pairs.iter().next(), &filter.from) {
            (Some((from, to)), _) => (Some(from), Some(to)),
            (None, Some(_)) => (outcome.node, None),
            (None, None) => (None, outcome.node),
        };
        let end = |target: &Option<Target>, node: Option<NodeId>, role: &Option<String>| {
            let node = target.as_ref().and(node).map(|node| node.to_string());
            match (node, role) {
                (Some(node), Some(role)) => Some(format!("{node} as {role}")),
                (None, Some(role)) if role == MessageFilter::CLIENTS => Some(role.clone()),
                (None, Some(role)) => Some(format!("any {role}")),
                (node, None) => node,
            }
        };
        Self {
            kind: filter.kind.clone(),
            from: end(&filter.from, from, &filter.from_role),
            to: end(&filter.to, to, &filter.to_role),
        }
    }
}
