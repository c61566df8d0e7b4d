//! The world of a campaign, and what the adversary may do in it.

use std::sync::Arc;

use orrery_sim::ledger::Family;
use orrery_sim::plan::Plan;
use orrery_sim::{Duration, NodeId, Order, Probability, SimTime};

use super::operations::Operations;
use crate::case::{Case, Goal, Swarm};
use crate::definition::Definition;
use crate::hunt::SLACK;
use crate::hunt::dice::Dice;
use crate::subject::CaseError;

/// With more nodes, a few moves change too little.
const NODES_AT_MOST: u32 = 16;
/// An episode with more events has a node that runs away.
const EVENTS_AT_MOST: u64 = 200_000;

/// A world without faults of its own, and the rules of its episodes.
pub(in crate::hunt) struct Arena {
    pub definition: Arc<dyn Definition>,
    /// The case without plan, swarm and workload.
    pub case: Case,
    /// The faults that both the protocol and the scenario allow.
    families: Vec<Family>,
    pub down_at_most: usize,
    pub is_fifo: bool,
    /// The longest that a message may be on its way.
    pub lifetime: Option<Duration>,
    /// Whether the scenario demands progress of a core alone.
    pub heals_core: bool,
    pub has_lasting_goal: bool,
    /// The time at which the moves end at the latest.
    pub horizon: SimTime,
    /// How long the goals may take after the moves.
    pub goal_time: Duration,
    /// How long the scenario runs after its faults and operations.
    pub rest: Duration,
    pub(super) operations: Operations,
    pub entries: Vec<NodeId>,
}

impl Arena {
    /// `None` if the adversary cannot play in the world of `case`, because messages must arrive in time there.
    pub(in crate::hunt) fn new(
        definition: &dyn Definition,
        case: &Case,
        dice: &mut Dice,
    ) -> Result<Option<Self>, CaseError> {
        let definition = definition.with(&case.parameters).map_err(CaseError)?;
        let nodes = crate::swarm::node_count(case);
        let mut drawn = Case { nodes, ..case.clone() };
        if case.swarm.is_some() {
            definition.draw(&mut drawn);
        }
        let case = &drawn;
        let model = definition.fault_model(nodes);
        let order = case.links.default.order;
        let can_play = model.families.contains(&Family::Delay)
            && nodes <= NODES_AT_MOST
            && definition.host().is_none()
            && matches!(order, Order::Free | Order::Fifo)
            && case.links.all().all(|link| link.order == order);
        if !can_play {
            return Ok(None);
        }
        let mut families = families_of(case);
        families.retain(|family| model.families.contains(family));
        let lifetime = definition.message_lifetime();
        if lifetime.is_some() {
            // These would keep messages too, and an old one must be lost.
            families.retain(|family| !matches!(family, Family::Pause | Family::DiskStall));
            if lifetime == Some(Duration::ZERO) || !allows_loss(&families) {
                return Ok(None);
            }
        }
        let half = SimTime::from_nanos(case.stop_at.as_nanos() / 2);
        let horizon = case.swarm.as_ref().map_or(half, |swarm| swarm.until);
        let busy_until = Some(case.clients.until).filter(|until| *until < case.stop_at);
        let mut base = bare(case);
        if !(families.contains(&Family::TornWrite) && dice.percent(50)) {
            base.disk.torn = case.disk.torn;
        }
        base.clients.count = if case.clients.count == 0 { 0 } else { dice.pick(&[1, 2, 3, 3, 4]) };
        let goal_time = goal_time(&base, case.stop_at, horizon);
        let lasts = |goal: &Goal| case.checks.lasting(&goal.name).is_some();
        for goal in base.checks.goals.iter_mut().filter(|goal| goal.after.is_some() && !lasts(goal))
        {
            goal.within = Some(goal_time);
        }
        let has_lasting_goal = base.checks.goals.iter().any(lasts);
        // The claims of a property test find the core in the plan of a swarm.
        let heals_core =
            case.liveness.is_some() && base.checks.goals.iter().all(|goal| goal.when.is_some());
        Ok(Some(Self {
            operations: Operations::new(&*definition, case, nodes, dice)?,
            entries: base.clients.entries.clone().unwrap_or_else(|| definition.entries(nodes)),
            definition,
            case: base,
            families,
            down_at_most: model.down_at_most as usize,
            is_fifo: order == Order::Fifo,
            lifetime,
            heals_core,
            has_lasting_goal,
            horizon,
            goal_time,
            rest: case.stop_at.since(busy_until.map_or(horizon, |until| until.max(horizon))),
        }))
    }

    pub(super) fn allows(&self, family: Family) -> bool {
        self.families.contains(&family)
    }

    /// Whether a message may never arrive.
    pub(super) fn allows_loss(&self) -> bool {
        allows_loss(&self.families)
    }
}

fn allows_loss(families: &[Family]) -> bool {
    families.contains(&Family::Loss) || families.contains(&Family::Partition)
}

/// The families of faults that the swarm, the plan or the links of `case` have.
fn families_of(case: &Case) -> Vec<Family> {
    let items = case.plan.items.iter().chain(&case.interventions);
    let mut families: Vec<Family> = items.filter_map(|item| item.action.family()).collect();
    let link = &case.links.default;
    let of_link = [(Family::Loss, link.loss), (Family::Duplication, link.duplicate)];
    let shares = case.swarm.iter().flat_map(|swarm| swarm.shares.clone()).chain(of_link);
    families.extend(shares.filter(|(_, share)| !share.is_never()).map(|(family, _)| family));
    let counts = case.swarm.iter().flat_map(|swarm| &swarm.counts);
    for (family, _) in counts.filter(|(_, count)| 0 < **count) {
        match family {
            Family::Crash => families.extend([Family::Crash, Family::Restart]),
            // The families of aimed faults.
            Family::Moment => families.extend([
                Family::Crash,
                Family::Restart,
                Family::Pause,
                Family::Partition,
                Family::Duplication,
            ]),
            _ => families.push(*family),
        }
    }
    families
}

/// The case in which nothing happens unless the adversary decides it.
fn bare(case: &Case) -> Case {
    let mut bare = Case {
        plan: Plan::default(),
        swarm: None,
        interventions: vec![],
        only_interventions: false,
        liveness: None,
        stop_at: SimTime::MAX,
        event_budget: EVENTS_AT_MOST,
        narration: vec![],
        token: String::new(),
        ..case.clone()
    };
    let torn = case.swarm.as_ref().and_then(|swarm| swarm.shares.get(&Family::TornWrite));
    bare.disk.torn = torn.copied().unwrap_or(Probability::NEVER);
    bare.clients.workload = None;
    bare.clients.until = SimTime::MAX;
    // A client that is sent from node to node would spend most events of an episode.
    let quarter = Duration::from_nanos(case.clients.timeout.as_nanos() / 4);
    bare.clients.retry = case.clients.retry.max(quarter);
    if let Some(entries) = &mut bare.clients.entries {
        entries.retain(|entry| entry.0 <= case.nodes);
    }
    bare.checks.sometimes.clear();
    bare.checks.goals.retain(|goal| is_fair(goal, case));
    bare
}

/// Whether a goal must be reached after any faults. Others depend on the scenario's plan or on its clients.
fn is_fair(goal: &Goal, case: &Case) -> bool {
    if let Some(item) = &goal.after {
        return item == Swarm::QUIET;
    }
    let runs_alone = case.clients.count == 0 && case.plan.items.is_empty();
    case.swarm.is_some() && runs_alone && goal.within.is_none()
}

/// How long the goals of `bare` may take after the moves. The scenario's faults end at `quiet`, and its run at `end`.
fn goal_time(bare: &Case, end: SimTime, quiet: SimTime) -> Duration {
    let of_goal = |goal: &Goal| match goal.after {
        Some(_) => goal.within.unwrap_or(end.since(quiet)),
        None => end.since(SimTime::ZERO),
    };
    let longest = bare.checks.goals.iter().map(of_goal).max().unwrap_or(end.since(quiet));
    // An open operation may have to try every node first.
    let round = bare.clients.timeout.as_nanos().saturating_mul(bare.nodes.into());
    let open = if bare.clients.count == 0 { 0 } else { round };
    Duration::from_nanos(longest.as_nanos().saturating_add(open).saturating_mul(SLACK))
}
