//! How an update spreads: who got it from whom, who passes it on, and its rounds.
//!
//! A *reception* is the moment at which a node gets the update. A node passes a fresh update on as a *rumor*, until it
//! loses interest. A *round* is the protocol's period of gossip, counted from the write.

use std::collections::BTreeMap;
use std::ops::Range;

use orrery_sim::erased::AnyNode;
use orrery_sim::plan::ActionKind;
use orrery_sim::units::{Key, Purpose, UnitKind};
use orrery_sim::{Duration, NodeId, SimTime};

use super::{Headline, UnitView};
use crate::events::words::{grouped, inflected};
use crate::report::units::{Outcome, Unit, distinct};
use crate::report::{Run, Tone};

/// The course of one update.
#[derive(Clone, Debug)]
pub struct Spread {
    /// The length of a round.
    pub round: Duration,
    /// The time of the write. Round 0 is that moment, and round 1 follows it.
    pub start: SimTime,
    /// Each time that a node got the update, in order.
    pub receptions: Vec<Reception>,
    /// The events after which each node passes the update on as a rumor.
    rumors: BTreeMap<NodeId, Vec<Range<u64>>>,
    /// The event at which a newer write has first replaced the update.
    replaced: Option<u64>,
}

/// A node gets an update.
#[derive(Clone, Debug)]
pub struct Reception {
    /// The node that gets the update.
    pub node: NodeId,
    /// The node that has told it. `None` if a client has written the update there.
    pub from: Option<NodeId>,
    /// The round in which it gets the update.
    pub round: u64,
    /// The events after which the node has the update. They end if its disk is wiped.
    pub events: Range<u64>,
}

impl Spread {
    /// The round in which `time` lies.
    pub fn round_at(&self, time: SimTime) -> u64 {
        time.since(self.start.min(time)).as_nanos().div_ceil(self.round.as_nanos().max(1))
    }

    /// The last moment of a round.
    pub const fn end_of(&self, round: u64) -> SimTime {
        let length = self.round.as_nanos().saturating_mul(round);
        SimTime::from_nanos(self.start.as_nanos().saturating_add(length))
    }

    /// The nodes that have the update after `event`, also if they are down.
    pub fn holders(&self, event: u64) -> BTreeMap<NodeId, &Reception> {
        let held = self.receptions.iter().filter(|reception| reception.events.contains(&event));
        // Of two receptions at one node, the map keeps the earlier one.
        held.rev().map(|reception| (reception.node, reception)).collect()
    }

    /// Whether `node` passes the update on as a rumor after `event`, unless it is down.
    pub fn is_spreading(&self, node: NodeId, event: u64) -> bool {
        let Some(periods) = self.rumors.get(&node) else { return false };
        periods.iter().any(|period| period.contains(&event))
    }
}

/// When each node spreads each update, as its state says.
#[derive(Default)]
pub(super) struct Rumors {
    /// The length of a round. `None` if the protocol has no rumors.
    round: Option<Duration>,
    /// The updates that each node spreads after its last event.
    current: BTreeMap<NodeId, Vec<Key>>,
    /// For each update and each node, the events after which the node spreads the update.
    periods: BTreeMap<Key, BTreeMap<NodeId, Vec<Range<u64>>>>,
}

impl Rumors {
    /// Notes which rumors a node has taken up or given up in `event`.
    pub(super) fn watch(&mut self, kinds: &[UnitKind], id: NodeId, node: &AnyNode, event: u64) {
        let Some(epidemic) = kinds.iter().find_map(|kind| kind.epidemic) else { return };
        let Some((round, keys)) = epidemic(node) else { return };
        self.round = Some(round);
        let before = self.current.insert(id, keys.clone()).unwrap_or_default();
        for key in keys.iter().filter(|key| !before.contains(key)) {
            self.periods.entry(*key).or_default().entry(id).or_default().push(event..u64::MAX);
        }
        for key in before.iter().filter(|key| !keys.contains(key)) {
            if let Some(by_node) = self.periods.get_mut(key)
                && let Some(periods) = by_node.get_mut(&id)
                && let Some(last) = periods.last_mut()
            {
                last.end = event;
            }
        }
    }
}

impl Run<'_> {
    /// How the update of `unit` has spread. `None` if the unit is no update.
    pub(super) fn spread(&self, unit: &Unit<'_>, rumors: &Rumors) -> Option<Spread> {
        if !unit.is_for(Purpose::Update) {
            return None;
        }
        let is_replaced = unit.outcome == Outcome::Replaced;
        let mut spread = Spread {
            round: rumors.round?,
            start: unit.first().time,
            receptions: vec![],
            rumors: rumors.periods.get(&unit.key()).cloned().unwrap_or_default(),
            replaced: if is_replaced { unit.end.map(|end| end.event) } else { None },
        };
        for mark in unit.marks.iter().filter(|mark| unit.spreads(mark)) {
            let mut faults = self.lives.of(mark.node).iter();
            let next_wipe =
                faults.find(|fault| fault.event > mark.event && fault.kind == ActionKind::Wipe);
            spread.receptions.push(Reception {
                node: mark.node,
                from: self.log.causality.received(mark.event).map(|message| message.address.from),
                round: spread.round_at(mark.time),
                events: mark.event..next_wipe.map_or(u64::MAX, |wipe| wipe.event),
            });
        }
        Some(spread)
    }

    /// A headline for each round in which an update reaches more nodes, such as `Round 3: 4 of 16 nodes have update 1`.
    ///
    /// The write has its own headline, and so has the round in which the update reaches the last node or is replaced.
    pub(super) fn rounds(&self, unit: &UnitView, unit_index: usize) -> Vec<Headline> {
        let Some(spread) = &unit.spread else { return vec![] };
        let causality = &self.log.causality;
        let reached_all = unit.outcomes.first().map(|outcome| outcome.event);
        let end = reached_all.or(spread.replaced).unwrap_or(u64::MAX);
        let mut headlines = vec![];
        for round in distinct(spread.receptions.iter().map(|reception| reception.round)) {
            let time = spread.end_of(round).min(self.runner.world().now());
            let event = causality.last_by(time);
            let is_end_of_run = !causality.covers(event + 1);
            if round == 0 || event >= end || is_end_of_run {
                continue;
            }
            let holders = spread.holders(event).len();
            let new = spread.receptions.iter().filter(|reception| reception.round == round).count();
            let text = format!(
                "Round {round}: {} of {} nodes {} {} ({} new)",
                grouped(holders as u64),
                grouped(self.lives.nodes().into()),
                inflected("[has|have]", holders),
                unit.name,
                grouped(new as u64),
            );
            headlines.push(Headline {
                event,
                known_from: event,
                times: [causality.time(event).unwrap_or(time); 2],
                text,
                cause: String::new(),
                tone: Tone::Plain,
                unit: Some(unit_index),
                fold: None,
                is_unfolded: false,
                announces_jump: false,
            });
        }
        headlines
    }
}
