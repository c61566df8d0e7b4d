//! Actions on links: partitions, clogs and disturbances.

use std::collections::BTreeSet;

use crate::faults::plan::{
    Cut, Disturbance, LinkFault, MessageAddress, MessageFilter, Target, Trigger,
};
use crate::network::LinkSet;
use crate::nodes::node::Node;
use crate::randomness::random::{Domain, Draw, StreamId};
use crate::support::id::NodeId;
use crate::support::measure::Kind;
use crate::time::tie::TiePolicy;
use crate::world::links::{Barrier, ExtraFaults};
use crate::world::step::ActionOutcome;

use crate::world::World;
use crate::world::actions::outcome;

/// A message filter whose targets are resolved.
#[derive(Clone, Debug)]
pub(in crate::world) struct Filter {
    pub from: Option<NodeId>,
    pub to: Option<NodeId>,
    kind: Option<String>,
    from_role: Option<String>,
    to_role: Option<String>,
}

impl Filter {
    /// Whether a message matches. `role` returns the current role of a node.
    pub(in crate::world) fn matches<'a>(
        &self,
        from: NodeId,
        to: NodeId,
        kind: Kind,
        role: impl Fn(NodeId) -> &'a str,
    ) -> bool {
        let has =
            |wanted: &Option<String>, id| wanted.as_deref().is_none_or(|wanted| wanted == role(id));
        self.from.is_none_or(|wanted| wanted == from)
            && self.to.is_none_or(|wanted| wanted == to)
            && self.kind.as_deref().is_none_or(|wanted| wanted == kind.name)
            && has(&self.from_role, from)
            && has(&self.to_role, to)
    }

    /// Whether a client's request to a node with this role matches.
    pub(in crate::world) fn matches_request(&self, to: NodeId, role: &str, kind: Kind) -> bool {
        self.from_role.as_deref() == Some(MessageFilter::CLIENTS)
            && self.from.is_none()
            && self.to.is_none_or(|wanted| wanted == to)
            && self.kind.as_deref().is_none_or(|wanted| wanted == kind.name)
            && self.to_role.as_deref().is_none_or(|wanted| wanted == role)
    }

    /// The link that it names, if it names both ends.
    pub(in crate::world) fn pairs(&self) -> LinkSet {
        self.from.into_iter().filter_map(|from| self.to.map(|to| (from, to))).collect()
    }
}

/// An active disturbance.
#[derive(Clone, Debug)]
pub(in crate::world) struct ActiveDisturbance {
    pub item: Option<usize>,
    /// The address of its random draws.
    address: u32,
    filter: Filter,
    fault: LinkFault,
    /// The links that are currently in a burst of losses.
    bad: BTreeSet<(NodeId, NodeId)>,
}

/// This bit separates the addresses of interventions from those of plan items.
const INTERVENTION: u32 = 1 << 27;
/// How many bits of a message's number are part of the position of a draw.
const NUMBER_BITS: u32 = 34;

impl<N: Node> World<N> {
    /// The address for the random draws of an item: its index in the plan. An intervention uses its event number
    /// instead. It therefore draws the same values when it is repeated as an item after the previous event.
    pub(in crate::world) fn fault_address(&self, item: Option<usize>) -> u32 {
        let items = self.plan.items();
        match item {
            Some(index) if !matches!(items[index].trigger, Trigger::Behind(_)) => {
                self.plan.address(index) & (INTERVENTION - 1)
            }
            Some(_) | None => INTERVENTION | (self.step.number as u32 & (INTERVENTION - 1)),
        }
    }

    /// The random draw for a fault at `address` in this round, counted from 0.
    pub(in crate::world) fn fault_draw(&self, address: u32, round: u64) -> Draw<'static> {
        self.randomness.at(StreamId::new(Domain::Fault, address, 0), round)
    }

    pub(in crate::world) fn do_cut(
        &mut self,
        item: Option<usize>,
        cut: &Cut,
    ) -> Option<ActionOutcome> {
        let mut draw = self.fault_draw(self.fault_address(item), 0);
        let pairs = self.cut_pairs(cut, &mut draw)?;
        self.network.barriers.close(item, Barrier::Cut, pairs.clone());
        self.schedule_connection_review();
        Some(ActionOutcome { pairs, ..outcome("cut", self.cut_node(cut)) })
    }

    pub(in crate::world) fn do_clog(
        &mut self,
        item: Option<usize>,
        cut: &Cut,
    ) -> Option<ActionOutcome> {
        let mut draw = self.fault_draw(self.fault_address(item), 0);
        let pairs = self.cut_pairs(cut, &mut draw)?;
        self.network.barriers.close(item, Barrier::Clog, pairs.clone());
        self.schedule_connection_review();
        Some(ActionOutcome { pairs, ..outcome("clog", self.cut_node(cut)) })
    }

    pub(in crate::world) fn do_disturb(
        &mut self,
        item: Option<usize>,
        disturbance: &Disturbance,
    ) -> Option<ActionOutcome> {
        let filter = self.filter(&disturbance.filter)?;
        let fault = disturbance.fault.clone();
        let address = self.fault_address(item);
        let node = filter.from.or(filter.to);
        let pairs = filter.pairs();
        let detail = fault.to_string();
        let bad = BTreeSet::new();
        self.disturbances.push(ActiveDisturbance { item, address, filter, fault, bad });
        self.update_send_path();
        Some(ActionOutcome { pairs, detail, ..outcome("disturb", node) })
    }

    /// Resolves the targets of a filter. Returns `None` if no node has one of the roles.
    pub(in crate::world) fn filter(&self, filter: &MessageFilter) -> Option<Filter> {
        let side = |target: &Option<Target>| match target {
            None => Some(None),
            Some(target) => self.resolve(target).map(Some),
        };
        let MessageFilter { from, to, kind, from_role, to_role } = filter;
        let from = side(from)?;
        let to = side(to)?;
        let kind = kind.clone();
        let from_role = from_role.clone();
        let to_role = to_role.clone();
        Some(Filter { from, to, kind, from_role, to_role })
    }

    pub(in crate::world) const fn update_send_path(&mut self) {
        self.needs_slow_send = !self.holds.is_empty()
            || !self.disturbances.is_empty()
            || matches!(self.tie, TiePolicy::Shuffled);
    }

    /// The combined effect of all disturbances on a message. `word` is its random word for bursts.
    pub(in crate::world) fn disturb(
        &mut self,
        message: MessageAddress,
        kind: Kind,
        word: u32,
    ) -> ExtraFaults {
        let mut extra = ExtraFaults::default();
        let from = message.from;
        let to = message.to;
        let role = |id: NodeId| self.nodes[id.index()].node.as_ref().map_or("", Node::role);
        for active in &mut self.disturbances {
            if !active.filter.matches(from, to, kind, role) {
                continue;
            }
            // One random word decides all faults of a kind, so the largest probability applies. Delays add
            // up.
            match &active.fault {
                LinkFault::Bandwidth(law) => {
                    extra.bandwidth = Some(law.tighter(extra.bandwidth));
                }
                LinkFault::Loss(loss) => extra.loss = extra.loss.max(*loss),
                LinkFault::Corruption(share) => extra.corruption = extra.corruption.max(*share),
                LinkFault::Duplication(share) => extra.duplicate = extra.duplicate.max(*share),
                LinkFault::Burst(burst) => {
                    if burst.is_bad_next(active.bad.contains(&(from, to)), word) {
                        active.bad.insert((from, to));
                        extra.burst = extra.burst.max(burst.loss);
                    } else {
                        active.bad.remove(&(from, to));
                    }
                }
                LinkFault::Delay(law) => {
                    // This draw has its own address: the item, the sender, the receiver and the message's number. If it
                    // used the message's words from its link, two distributions would share a word and be correlated.
                    let stream = StreamId::new(Domain::Fault, active.address, from.0);
                    let number = message.number & ((1 << NUMBER_BITS) - 1);
                    let position = u64::from(to.0) << NUMBER_BITS | number;
                    let bits = self.randomness.bits_at(stream, position);
                    extra.delay = extra.delay.saturating_add(law.sample(bits));
                }
            }
        }
        extra
    }
}
