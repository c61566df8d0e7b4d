//! Faults that have a beginning and an end: of nodes, disks and links.

use serde_json::Value as Json;

use orrery_sim::ledger::Family;
use orrery_sim::plan::{
    Action, ActionKind, Behaviour, Cut, DiskFault, Flapping, PartMut, Target, Trigger,
};
use orrery_sim::random::Draw;
use orrery_sim::{Duration, DurationRange, Law, NodeId, SimTime};

use super::{Faults, purpose, stream};

/// How a fault ends.
pub(super) enum End {
    /// By this action on the affected node.
    On(fn(Target) -> Action<Json>),
    /// By healing the item that began it.
    Heal,
    /// It has no duration.
    AtOnce,
}

impl Faults<'_> {
    /// Draws the faults of a family that is limited by a count.
    pub(super) fn counted(&mut self, family: Family) {
        if let Some(rules) = self.few_runs {
            return self.counted_for_few_runs(family, rules);
        }
        let most = self.swarm.count(family);
        let draw = &mut self.stream(family);
        let count = draw.below(u64::from(most) + 1);
        for number in 1..=count {
            let (start, end) = self.interval(draw);
            let node = self.target(family, draw);
            let Some((begin, ending)) = self.fault(family, node, draw, end) else { continue };
            let end = if self.stays_down(family) { self.swarm.until } else { end };
            if family.traits().takes_node_away && !self.reserve(family, start, end) {
                continue;
            }
            self.push_fault(family, number, (start, end), begin, &ending);
        }
    }

    /// Whether a node that is down stays down until the faults end, because restarts are off.
    fn stays_down(&self, family: Family) -> bool {
        matches!(family, Family::Crash | Family::Amnesia) && !self.is_on(Family::Restart)
    }

    pub(super) fn push_fault(
        &mut self,
        family: Family,
        number: u64,
        (start, end): (SimTime, SimTime),
        begin: Action<Json>,
        ending: &End,
    ) {
        let name = format!("{}-{number}", family.name());
        self.push(Some(name.clone()), Trigger::At(start), begin);
        let end_action = match ending {
            End::On(action) => action(Target::Item(name.clone())),
            End::Heal => Action::Heal(Some(name.clone())),
            End::AtOnce => return,
        };
        self.push(None, Trigger::After { item: name, delay: end.since(start) }, end_action);
    }

    /// Draws a fault of `family` and its end. The number of draws is always the same.
    pub(super) fn fault(
        &self,
        family: Family,
        node: Target,
        draw: &mut Draw<'_>,
        end: SimTime,
    ) -> Option<(Action<Json>, End)> {
        let disk = |fault| (Action::Disk { node: node.clone(), fault }, End::On(mend));
        Some(match family {
            Family::Crash => {
                let may_restart = self.model.families.contains(&Family::Restart);
                let end = if may_restart { End::On(Action::Restart) } else { End::AtOnce };
                (Action::Crash { node, after_effects: None }, end)
            }
            Family::Amnesia => (Action::Wipe(node), End::On(Action::Restart)),
            Family::Pause => (Action::Pause(node), End::On(Action::Resume)),
            Family::Slow => {
                let mean =
                    draw.between(DurationRange::new(Duration::from_nanos(1), self.swarm.service));
                (Action::Slow { node, service: Law::Exponential(mean) }, End::On(as_fast_as_it_was))
            }
            Family::Byzantine => {
                let behaviours = [Behaviour::Equivocate, Behaviour::Withhold, Behaviour::Replay];
                let behaviour = behaviours[draw.below(3) as usize];
                (Action::Byzantine { node, behaviour }, End::On(honest))
            }
            Family::Partition => (self.partition(draw, node, end), End::Heal),
            Family::Clog => (Action::Clog(self.cut(draw, node)), End::Heal),
            Family::ClockJump => {
                let most = self.swarm.jump.as_nanos();
                let by = draw.below(2 * most + 1).cast_signed() - most.cast_signed();
                (Action::ClockJump { node, by }, End::AtOnce)
            }
            Family::LyingSync => disk(DiskFault::Lie),
            Family::DiskStall => disk(DiskFault::Stall),
            Family::DiskFull => disk(DiskFault::Full),
            Family::DiskError => disk(DiskFault::Error),
            Family::Rot => (disk(DiskFault::Corrupt(None)).0, End::AtOnce),
            Family::Misdirection => (disk(DiskFault::Misdirect(None)).0, End::AtOnce),
            other => return self.any(other, draw, &node),
        })
    }

    /// Draws a fault of any other family: the example of its kind, with another node and other links.
    fn any(
        &self,
        family: Family,
        draw: &mut Draw<'_>,
        node: &Target,
    ) -> Option<(Action<Json>, End)> {
        let kinds = ActionKind::ALL.iter().copied();
        let kind =
            kinds.into_iter().find(|kind| kind.example::<Json>().family() == Some(family))?;
        let mut action = kind.example();
        for part in action.parts_mut() {
            match part {
                PartMut::Node(target) => *target = node.clone(),
                PartMut::Cut(links) => *links = self.cut(draw, node.clone()),
                _ => {}
            }
        }
        let is_healed = kind.traits().ended_by == Some(ActionKind::Heal);
        Some((action, if is_healed { End::Heal } else { End::AtOnce }))
    }

    /// Clogs the links of some nodes one node after the other, and frees them in a different order ("swizzle-clogging",
    /// Zhou et al. 2021, section 4). The network thereby passes through many states that no single partition creates.
    pub(super) fn swizzles(&mut self) {
        let draw = &mut stream(self.randomness, purpose::SWIZZLES);
        let mut number = 0;
        let most = u64::from(self.swarm.swizzles);
        let least = most.min(self.few_runs.is_some().into());
        for _ in 0..draw.below(most + 1).max(least) {
            let (start, end) = self.interval(draw);
            let half = Duration::from_nanos(end.since(start).as_nanos() / 2 + 1);
            for node in NodeId::all(self.case.nodes) {
                let is_in = draw.below(2) == 0;
                let [after, before] =
                    [0; 2].map(|_| draw.between(DurationRange::new(Duration::ZERO, half)));
                if !is_in {
                    continue;
                }
                number += 1;
                let name = format!("swizzle-{number}");
                let from = start.saturating_add(after);
                let delay = end.since(from).saturating_sub(before);
                let clog = Action::Clog(Cut::Isolate(Target::Node(node)));
                self.push(Some(name.clone()), Trigger::At(from), clog);
                let heal = Action::Heal(Some(name.clone()));
                self.push(None, Trigger::After { item: name, delay }, heal);
            }
        }
    }

    /// Draws a partition. One in four is a flapping.
    fn partition(&self, draw: &mut Draw<'_>, node: Target, end: SimTime) -> Action<Json> {
        let cut = self.cut(draw, node);
        let is_flapping = draw.below(4) == 0;
        let [on, off] = [self.spell(draw), self.spell(draw)];
        if is_flapping {
            Action::Flap(Flapping { cut, on, off, until: end })
        } else {
            Action::Cut(cut)
        }
    }

    /// Between a tenth and a third of the longest outage. A shorter time would have no effect.
    fn spell(&self, draw: &mut Draw<'_>) -> DurationRange {
        let outage = self.swarm.outage.as_nanos();
        let (least, most) = (outage / 10 + 1, outage / 3 + 2);
        let start = draw
            .between(DurationRange::new(Duration::from_nanos(least), Duration::from_nanos(most)));
        DurationRange::new(start, Duration::from_nanos(2 * start.as_nanos()))
    }

    /// Draws a partition of a random shape.
    fn cut(&self, draw: &mut Draw<'_>, node: Target) -> Cut {
        let shape = draw.below(8);
        let sides: Vec<u64> = (0..self.case.nodes).map(|_| draw.below(3)).collect();
        let side = |wanted: fn(u64) -> bool| -> Vec<Target> {
            let nodes = NodeId::all(self.case.nodes).zip(&sides);
            nodes.filter(|(_, side)| wanted(**side)).map(|(node, _)| Target::Node(node)).collect()
        };
        match shape {
            0 => Cut::Isolate(node),
            1 => Cut::Halves,
            2 => Cut::Minority,
            3 => Cut::Bridge(node),
            4 => Cut::Ring,
            5 => Cut::OneWay(side(|side| side == 0), side(|side| side != 0)),
            // The remaining nodes still reach both sides.
            6 => Cut::Between(side(|side| side == 0), side(|side| side == 1)),
            _ => Cut::Groups(vec![side(|side| side == 0), side(|side| side != 0)]),
        }
    }
}

pub(super) const fn mend(node: Target) -> Action<Json> {
    Action::Disk { node, fault: DiskFault::Mend }
}

const fn as_fast_as_it_was(node: Target) -> Action<Json> {
    Action::Slow { node, service: Law::Constant(Duration::ZERO) }
}

const fn honest(node: Target) -> Action<Json> {
    Action::Byzantine { node, behaviour: Behaviour::Honest }
}
