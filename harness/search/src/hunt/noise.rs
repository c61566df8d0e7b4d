//! Faults for the whole time of the faults. A swarm has them only now and then, so they seldom
//! coincide with the moment at which they matter.

use serde_json::Value as Json;

use orrery_run::spec::{Case, PlanItem};
use orrery_sim::ledger::Family;
use orrery_sim::plan::{
    Action, Cut, Disturbance, Flapping, LinkFault, MessageFilter, Target, Trigger,
};
use orrery_sim::registration::FaultModel;
use orrery_sim::{Duration, DurationRange, Law, NodeId, Probability, SimTime};

use crate::adversary::Arena;
use crate::adversary::dice::Dice;

/// The share of the messages that noise affects.
const SHARE: Probability = Probability::ratio(1, 4);
/// The same in a harsh run, which has several kinds of noise together.
const HARSH_SHARE: Probability = Probability::ratio(1, 10);
const MAX_PAUSES: usize = 200;

/// Adds the noise of the run with this number: none, duplicates and losses in turn. It adds none that the swarm of
/// `case` never draws.
pub(super) fn add(case: &mut Case, run: u64, model: &FaultModel) {
    let (family, fault) = match run % 3 {
        0 => return,
        1 => (Family::Duplication, LinkFault::Duplication(SHARE)),
        _ => (Family::Loss, LinkFault::Loss(SHARE)),
    };
    let Some(swarm) = &case.swarm else { return };
    let is_drawn = swarm.shares.get(&family).is_some_and(|most| 0 < most.as_ppb());
    if !is_drawn || !model.families.contains(&family) {
        return;
    }
    let period = (swarm.from, Some(swarm.until));
    disturb(case, Disturbance { filter: MessageFilter::default(), fault }, period);
}

/// In every second run, delays all messages to one node, if the protocol tolerates that.
pub(super) fn delay(case: &mut Case, run: u64, model: &FaultModel) {
    if run.is_multiple_of(2) || !model.families.contains(&Family::Delay) {
        return;
    }
    let mut dice = Dice::new(run, 0);
    let node = NodeId::from_index(dice.below(case.drawn_nodes() as usize));
    let filter = MessageFilter { to: Some(Target::Node(node)), ..MessageFilter::default() };
    // Delays matter only in relation to timeouts, which differ by protocol.
    let mean = Duration::from_millis(dice.scaled(1, 6) as u64);
    let period =
        case.swarm.as_ref().map_or((SimTime::ZERO, None), |swarm| (swarm.from, Some(swarm.until)));
    disturb(case, Disturbance { filter, fault: LinkFault::Delay(Law::Exponential(mean)) }, period);
}

/// Adds most of these, as far as `arena` allows: delays with a long tail, losses, duplicates, and either partitions or pauses
/// that follow each other.
pub(super) fn harsh(case: &mut Case, arena: &Arena) {
    let mut dice = Dice::new(case.seed, 0);
    let from = case.swarm.as_ref().map_or(SimTime::ZERO, |swarm| swarm.from);
    let (until, phase) = (arena.horizon, arena.horizon.since(from).as_nanos());
    // A scenario chooses its outages to outlast the protocol's timeouts.
    let outage = case.swarm.as_ref().map_or(phase, |swarm| swarm.outage.as_nanos()).min(phase / 3);
    if outage == 0 {
        return;
    }
    let of_all = |fault| Disturbance { filter: MessageFilter::default(), fault };
    // Other faults add to the age of a message.
    let lifetime = arena.lifetime.map_or(u64::MAX, |lifetime| lifetime.as_nanos() / 4);
    let longest = (2 * outage).min(phase / 3).min(lifetime) >> dice.below(3);
    let punctual = std::iter::repeat_n(0, dice.pick(&[3, 3, 12, 40]));
    let quantiles = punctual.chain([8, 6, 4, 2, 0].map(|halvings| longest >> halvings));
    let tail = Law::Empirical(quantiles.map(Duration::from_nanos).collect());
    // The last late message arrives before the faults end.
    let last = SimTime::from_nanos(until.as_nanos() - longest);
    if dice.percent(70) {
        disturb(case, of_all(LinkFault::Delay(tail)), (from, Some(last)));
    }
    for fault in [LinkFault::Loss(HARSH_SHARE), LinkFault::Duplication(HARSH_SHARE)] {
        if fault.family().is_some_and(|family| arena.allows(family)) && dice.percent(70) {
            disturb(case, of_all(fault), (from, Some(until)));
        }
    }
    let may_cut = arena.allows(Family::Partition) || arena.allows_loss();
    // The limit on nodes that are down spares them only the faults of the swarm.
    if arena.allows(Family::Pause) && !arena.limits_pauses() && dice.percent(50) {
        pause_in_turn(case, (from, until), outage, may_cut, &mut dice);
    } else if may_cut && dice.percent(80) {
        let up_to = |most: u64| {
            DurationRange::new(Duration::from_nanos(most / 4 + 1), Duration::from_nanos(most + 2))
        };
        let (on, off) = (up_to(outage), up_to(outage / 2));
        let action = Action::Flap(Flapping { cut: Cut::Minority, on, off, until });
        case.interventions.push(at(from.saturating_add(dice.0.between(on)), action));
    }
}

/// Pauses one node after the other, for up to `outage` nanoseconds. A node then finds several timers and messages due at once.
/// Every second one is cut off before, so that the pause interrupts its reaction to that.
fn pause_in_turn(
    case: &mut Case,
    (mut now, until): (SimTime, SimTime),
    outage: u64,
    may_cut: bool,
    dice: &mut Dice,
) {
    let nodes = case.drawn_nodes() as usize;
    let longest = Duration::from_nanos((outage >> dice.below(3)) + 2);
    let lengths = DurationRange::new(Duration::from_nanos(1), longest);
    for turn in 0..MAX_PAUSES {
        let before = now.saturating_add(dice.0.between(lengths));
        let start = before.saturating_add(dice.0.between(lengths));
        now = start.saturating_add(dice.0.between(lengths));
        if until <= now {
            return;
        }
        let node = Target::Node(NodeId::from_index(dice.below(nodes)));
        if may_cut && turn % 2 == 0 {
            add_for(case, Action::Cut(Cut::Isolate(node.clone())), (before, Some(start)));
        }
        case.interventions
            .extend([at(start, Action::Pause(node.clone())), at(now, Action::Resume(node))]);
    }
}

fn at(time: SimTime, action: Action<Json>) -> PlanItem {
    PlanItem::new(Trigger::At(time), action)
}

fn disturb(case: &mut Case, disturbance: Disturbance, period: (SimTime, Option<SimTime>)) {
    add_for(case, Action::Disturb(disturbance), period);
}

/// Adds a fault that is healed at the end of a period.
fn add_for(case: &mut Case, fault: Action<Json>, (from, until): (SimTime, Option<SimTime>)) {
    // A plan file may have such an item already.
    let name = format!("noise-{}", case.interventions.len() + 1);
    let mut begin = at(from, fault);
    begin.name = Some(name.clone());
    case.interventions.push(begin);
    case.interventions.extend(until.map(|until| at(until, Action::Heal(Some(name)))));
}
