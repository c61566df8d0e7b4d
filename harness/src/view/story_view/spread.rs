//! How an update spreads: who got it from whom, who passes it on, and its rounds.

use std::collections::BTreeMap;
use std::ops::Range;

use orrery_sim::erased::AnyNode;
use orrery_sim::plan::ActionKind;
use orrery_sim::units::{Key, Purpose, UnitKind};
use orrery_sim::{Duration, NodeId, SimTime};

use super::{Headline, UnitView};
use crate::view::events::words::{grouped, inflected};
use crate::view::report::units::{Outcome, Unit, distinct};
use crate::view::report::{Run, Tone};

/// The course of one update.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Spread {
    /// The length of a round.
    pub round: Duration,
    /// The time of the write. Round 0 is that moment, and round 1 follows it.
    pub start: SimTime,
    /// Each time that a node got it, in order.
    pub receptions: Vec<Reception>,
    /// The events after which each node passes it on as a rumor.
    rumors: BTreeMap<NodeId, Vec<Range<u64>>>,
    /// The event at which a newer write has first replaced it.
    replaced: Option<u64>,
}

/// A node gets an update.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Reception {
    /// The node.
    pub node: NodeId,
    /// Who told it; `None` if a client did.
    pub from: Option<NodeId>,
    /// The round.
    pub round: u64,
    /// The events after which the node has it. They end if its disk is wiped.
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

    /// The nodes that have it after `event`, also if they are down.
    pub fn holders(&self, event: u64) -> BTreeMap<NodeId, &Reception> {
        let held = self.receptions.iter().filter(|it| it.events.contains(&event));
        held.rev().map(|it| (it.node, it)).collect()
    }

    /// Whether `node` passes it on as a rumor after `event`, unless it is down.
    pub fn is_spreading(&self, node: NodeId, event: u64) -> bool {
        self.rumors.get(&node).is_some_and(|all| all.iter().any(|it| it.contains(&event)))
    }
}

/// When each node spreads each update, as its state says.
#[derive(Default)]
pub(super) struct Rumors {
    round: Option<Duration>,
    /// What each node spreads now.
    current: BTreeMap<NodeId, Vec<Key>>,
    all: BTreeMap<Key, BTreeMap<NodeId, Vec<Range<u64>>>>,
}

impl Rumors {
    /// Looks at a node after its `event`.
    pub(super) fn watch(&mut self, kinds: &[UnitKind], id: NodeId, node: &AnyNode, event: u64) {
        let Some(epidemic) = kinds.iter().find_map(|kind| kind.epidemic) else { return };
        let Some((round, keys)) = epidemic(node) else { return };
        self.round = Some(round);
        let before = self.current.insert(id, keys.clone()).unwrap_or_default();
        for key in keys.iter().filter(|key| !before.contains(key)) {
            self.all.entry(*key).or_default().entry(id).or_default().push(event..u64::MAX);
        }
        for key in before.iter().filter(|key| !keys.contains(key)) {
            if let Some(last) = self.all.get_mut(key).and_then(|it| it.get_mut(&id)?.last_mut()) {
                last.end = event;
            }
        }
    }
}

impl Run<'_> {
    /// `None` if the unit is no update.
    pub(super) fn spread(&self, unit: &Unit<'_>, rumors: &Rumors) -> Option<Spread> {
        if !unit.is_for(Purpose::Update) {
            return None;
        }
        let is_replaced = unit.outcome == Outcome::Replaced;
        let mut spread = Spread {
            round: rumors.round?,
            start: unit.first().time,
            receptions: vec![],
            rumors: rumors.all.get(&unit.key()).cloned().unwrap_or_default(),
            replaced: if is_replaced { unit.end.map(|end| end.event) } else { None },
        };
        for mark in unit.marks.iter().filter(|mark| unit.spreads(mark)) {
            let mut later = self.lives.of(mark.node).iter().filter(|it| it.event > mark.event);
            let wipe = later.find(|it| it.kind == ActionKind::Wipe);
            spread.receptions.push(Reception {
                node: mark.node,
                from: self.log.causality.received(mark.event).map(|it| it.address.from),
                round: spread.round_at(mark.time),
                events: mark.event..wipe.map_or(u64::MAX, |it| it.event),
            });
        }
        Some(spread)
    }

    /// A headline for each round in which an update reaches more nodes, but not the last ones.
    pub(super) fn rounds(&self, unit: &UnitView, place: usize) -> Vec<Headline> {
        let Some(spread) = &unit.spread else { return vec![] };
        let causality = &self.log.causality;
        let end = unit.outcomes.first().map(|it| it.event).or(spread.replaced).unwrap_or(u64::MAX);
        let mut headlines = vec![];
        for round in distinct(spread.receptions.iter().map(|it| it.round)) {
            let time = spread.end_of(round).min(self.runner.world().now());
            let event = causality.last_by(time);
            if round == 0 || event >= end || !causality.covers(event + 1) {
                continue;
            }
            let holders = spread.holders(event).len();
            let new = spread.receptions.iter().filter(|it| it.round == round).count();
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
                unit: Some(place),
                fold: None,
                is_unfolded: false,
            });
        }
        headlines
    }
}
