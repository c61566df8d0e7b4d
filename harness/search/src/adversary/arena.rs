//! The world of a campaign, and what the adversary may do in it.

use std::sync::Arc;

use orrery_run::checks::Oracle;
use orrery_run::faults::adaptive;
use orrery_run::protocol::{Definition, NodeKind, upgrade};
use orrery_run::runner::adaptation;
use orrery_run::spec::{Case, CaseError, Goal, Swarm};
use orrery_sim::internal::sort_by_key;
use orrery_sim::ledger::Family;
use orrery_sim::plan::{Action, Version};
use orrery_sim::registration::FaultModel;
use orrery_sim::{Duration, NodeId, Order, Probability, SimTime};

use super::dice::Dice;
use super::final_state::{self, is_final};
use super::majorities::Majorities;
use super::operations::Operations;
use super::{SLACK, odds};
use orrery_sim::plan::Plan;

/// With more nodes, a few moves change too little.
const MAX_NODES: u32 = 16;
/// An episode with more events has a node that runs away.
const MAX_EVENTS: u64 = 200_000;

/// A world without faults of its own, and the rules of its episodes.
#[derive(Clone)]
#[expect(clippy::struct_excessive_bools, reason = "each is a fact of its own")]
pub(crate) struct Arena {
    pub definition: Arc<dyn Definition>,
    /// The case without plan, swarm and workload.
    pub case: Case,
    /// The faults that both the protocol and the scenario allow.
    families: Vec<Family>,
    /// The most nodes that the fault model allows to be down at once.
    pub down_at_most: usize,
    /// The most disks that an episode loses.
    pub wipes: u32,
    /// Whether a node may crash between two effects of one event.
    pub crashes_inside: bool,
    /// The versions that upgrades and rollbacks may install.
    pub installable: &'static [Version],
    /// Whether the messages of a link arrive in order.
    pub is_fifo: bool,
    /// Whether links are connections, which lose messages only when they break.
    pub has_connections: bool,
    pub kind: NodeKind,
    /// The longest that a message may be on its way.
    pub lifetime: Option<Duration>,
    /// Whether the scenario demands progress of a core alone.
    pub heals_core: bool,
    /// Whether the goals ask for nothing of a certain node, so that they can be reached while some are down.
    pub has_general_goals: bool,
    pub has_lasting_goal: bool,
    /// Fair ends get one in so many events. There are none if clients know only one node.
    pub end_share: Option<u64>,
    /// The time at which the moves end at the latest.
    pub horizon: SimTime,
    /// How long the goals may take after the moves.
    pub goal_time: Duration,
    /// How long the scenario runs after its faults and operations.
    pub rest: Duration,
    pub(super) operations: Operations,
    pub(super) majorities: Majorities,
    /// The nodes that clients send requests to.
    pub entries: Vec<NodeId>,
    /// Whether the verdict of an oracle fails an episode. Otherwise it is a suspect.
    pub has_strict_oracles: bool,
    /// The oracle that judges every step while a script is shrunk.
    pub oracle: Option<Oracle>,
    /// The kind of suspect at which an episode ends, because an example of it is sought.
    pub suspect: Option<String>,
    /// What is added to the limits of the goals, if their user has stated them. Other limits are multiplied by [`SLACK`].
    pub added_to_limits: Option<Duration>,
    /// Whether a wrong history gets an explanation. It gets none while a failure is shrunk.
    pub explains: bool,
}

impl Arena {
    /// `None` if the adversary cannot play in the world of `case`, because messages must arrive in time there.
    pub(crate) fn new(
        definition: &dyn Definition,
        case: &Case,
        dice: &mut Dice,
    ) -> Result<Option<Self>, CaseError> {
        let stated_goals = has_stated_limits(definition, case).then_some(&case.checks.goals[..]);
        let Some((definition, case)) = &prepared(definition, case)? else { return Ok(None) };
        let nodes = case.nodes;
        let kind = definition.node_kind();
        let model = upgrade::fault_model(&**definition, case);
        if !model.families.contains(&Family::Delay) || nodes > MAX_NODES {
            return Ok(None);
        }
        let orders = || case.links.all().map(|link| link.order);

        let mut families = allowed_families(&**definition, case, &model);
        let lifetime = definition.message_lifetime();
        if lifetime.is_some() {
            // These would keep messages too, and an old one must be lost.
            families.retain(|family| !matches!(family, Family::Pause | Family::DiskStall));
            if lifetime == Some(Duration::ZERO) || !allows_loss(&families) {
                return Ok(None);
            }
        }

        // The moves take the time that the scenario gives to its faults.
        let half = SimTime::from_nanos(case.stop_at.as_nanos() / 2);
        let horizon = case.swarm.as_ref().map_or(half, |swarm| swarm.until);
        let busy_until = Some(case.clients.until).filter(|until| *until < case.stop_at);
        let mut base = base_case(case);
        if !(families.contains(&Family::TornWrite) && dice.percent(odds::world::TORN_WRITES)) {
            base.disk.torn = case.disk.torn;
        }

        let operations = Operations::new(&**definition, case, nodes, dice)?;
        let entries = base.clients.entries.clone().unwrap_or_else(|| definition.entries(nodes));
        let keeps_clients = kind.is_external() && operations.is_scripted();
        let known = if kind.is_external() { &[] } else { &entries[..] };
        let has_one_entry = !keeps_clients && draw_clients(&**definition, &mut base, known, dice);
        let relaxed = relax_goals(&mut base, case.stop_at, horizon);
        let goal_time =
            stated_goals.and_then(|it| restore_limits(&mut base, it)).unwrap_or(relaxed);
        let has_lasting_goal =
            base.checks.goals.iter().any(|goal| case.checks.lasting(&goal.name).is_some());
        // The claims of a property test find the core in the plan of a swarm.
        let converges = |goal: &Goal| case.checks.converging(&goal.name).is_some();
        let heals_core = case.liveness.is_some()
            && base.checks.goals.iter().all(|goal| goal.when.is_some() || converges(goal));
        let end_share = if has_one_entry { None } else { Some(draw_end_share(&kind, dice)) };
        Ok(Some(Self {
            operations,
            has_general_goals: has_general_goals(&base),
            added_to_limits: stated_goals.map(|_| open_time(&base)),
            entries,
            majorities: Majorities::draw(nodes, kind.groups(), dice),
            end_share,
            definition: Arc::clone(definition),
            case: base,
            wipes: if families.contains(&Family::Amnesia) { wipes_of(case) } else { 0 },
            crashes_inside: families.contains(&Family::Crash) && has_crashes_inside(case),
            families,
            installable: if upgrade::may_draw(&**definition, &model) {
                case.installable()
            } else {
                &[]
            },
            has_strict_oracles: case.checks.has_oracles,
            oracle: None,
            suspect: None,
            explains: true,
            down_at_most: model.down_at_most as usize,
            // A reorder window allows the order of sending.
            is_fifo: orders().any(|order| order != Order::Free),
            has_connections: orders().any(|order| matches!(order, Order::Connection(_))),
            kind,
            lifetime,
            heals_core,
            has_lasting_goal,
            horizon: if case.is_episode() { extended_horizon(case.stop_at) } else { horizon },
            goal_time,
            rest: case.stop_at.since(busy_until.map_or(horizon, |until| until.max(horizon))),
        }))
    }

    /// The same rules, for episodes that repeat the run of `case`. They have no goals and no end.
    pub(super) fn repeating(mut self, case: &Case) -> Self {
        self.case.clients = case.clients.clone();
        // Each operation is a decision.
        self.case.clients.workload = None;
        self.case.disk = case.disk.clone();
        self.case.checks.goals.clear();
        Self { horizon: case.stop_at, end_share: None, ..self }
    }

    /// Whether the nodes may rely on the requests of the plan, with their order and their clients.
    const fn keeps_requests(&self) -> bool {
        self.kind.is_external() && self.operations.is_scripted()
    }

    /// Raises the number of clients, unless there are none, a test sets their number, or the plan of a program names them.
    pub(super) fn add_clients(&mut self, count: u32) {
        if self.definition.is_property_test() {
            return;
        }
        if self.case.clients.count > 0 && !self.keeps_requests() {
            self.case.clients.count = count;
        }
    }

    /// Lets clients wait so long that they hardly ever ask again. No goal can then be demanded.
    pub(super) fn make_clients_patient(&mut self) {
        if self.definition.test_settings().never_retries {
            return;
        }
        if self.case.clients.count == 0 || self.keeps_requests() {
            return;
        }
        let clients = &mut self.case.clients;
        for time in [&mut clients.timeout, &mut clients.patience, &mut clients.retry] {
            *time = Duration::from_nanos(time.as_nanos().saturating_mul(20));
        }
        self.case.checks.goals.clear();
        self.end_share = None;
    }

    /// Whether a wrong response to a read fails a run. The workload of a program has its own checker.
    pub(crate) const fn checks_history(&self) -> bool {
        let checks = &self.case.checks;
        checks.linearizable.is_some() || checks.history.is_some() || self.kind.is_external()
    }

    pub(crate) fn allows(&self, family: Family) -> bool {
        self.families.contains(&family)
    }

    /// Whether a message may never arrive.
    pub(crate) fn allows_loss(&self) -> bool {
        !self.has_connections && allows_loss(&self.families)
    }

    /// Whether a node that is paused, or whose disk stalls, counts for [`down_at_most`](Self::down_at_most).
    pub(crate) fn limits_pauses(&self) -> bool {
        self.definition.is_property_test()
    }

    pub(super) fn allows_restarts(&self) -> bool {
        self.allows(Family::Crash) && self.allows(Family::Restart)
    }

    /// A paused node handles requests late too. A program gets those of a plan in their order.
    pub(super) fn allows_late_requests(&self) -> bool {
        self.allows(Family::Pause) && !self.keeps_requests()
    }

    pub(super) fn allows_disconnects(&self) -> bool {
        self.has_connections && (self.allows(Family::Disconnect) || self.allows(Family::Partition))
    }
}

/// The horizon in the file of an episode. Its run stops at its failure, which other episodes may need longer to reach.
fn extended_horizon(stop_at: SimTime) -> SimTime {
    SimTime::from_nanos(stop_at.as_nanos().saturating_mul(SLACK))
        .saturating_add(Duration::from_secs(1))
}

fn draw_end_share(kind: &NodeKind, dice: &mut Dice) -> u64 {
    if kind.has_slow_events() {
        dice.pick(odds::world::END_SHARES_OF_PROGRAMS)
    } else {
        dice.pick(odds::world::END_SHARES)
    }
}

/// The definition and the case of one run.
type Prepared = (Arc<dyn Definition>, Case);

/// `None` for nodes that cannot be copied, and for programs that run in real time.
fn prepared(definition: &dyn Definition, case: &Case) -> Result<Option<Prepared>, CaseError> {
    let definition = definition.with(&case.parameters).map_err(CaseError)?;
    if !definition.node_kind().can_be_copied() {
        return Ok(None);
    }
    let (mut case, _) = adaptation::adapted(&*definition, case, adaptive::Limits::Grown);
    case.nodes = case.drawn_nodes();
    if case.swarm.is_some() {
        definition.draw(&mut case);
    }
    let Some(host) = definition.host() else { return Ok(Some((definition, case))) };
    if host.hosting(&case).map_err(CaseError)?.is_real_time {
        return Ok(None);
    }
    Ok(Some((host.prepare(&mut case).map_err(CaseError)?, case)))
}

/// Draws the number of clients and their timeouts, unless a test sets them. Returns whether they know only one of `entries`.
fn draw_clients(
    definition: &dyn Definition,
    case: &mut Case,
    entries: &[NodeId],
    dice: &mut Dice,
) -> bool {
    let clients = &mut case.clients;
    if clients.count == 0 {
        return false;
    }
    let count = dice.pick(odds::world::CLIENTS);
    if !definition.is_property_test() {
        clients.count = count;
    }
    let retries = !definition.test_settings().never_retries;
    if dice.percent(odds::world::LONG_TIMEOUTS)
        && retries
        && clients.timeout < Duration::from_secs(1)
    {
        let longer = |time: Duration| Duration::from_nanos(time.as_nanos().saturating_mul(6));
        clients.timeout = longer(clients.timeout);
        clients.patience = longer(clients.patience);
    }
    // A client that knows only one node repeats an operation there. It need not make progress.
    let has_one_entry =
        clients.entries.is_none() && entries.len() > 1 && dice.percent(odds::world::ONE_ENTRY);
    if has_one_entry {
        clients.entries = Some(vec![dice.pick(entries)]);
        case.checks.goals.clear();
    }
    has_one_entry
}

/// Gives the goals of `base` that follow the faults the [time of the goals](goal_time), and returns it.
fn relax_goals(base: &mut Case, end: SimTime, quiet: SimTime) -> Duration {
    let time = goal_time(base, end, quiet);
    let checks = base.checks.clone();
    for goal in base.checks.goals.iter_mut().filter(|goal| goal.after.is_some()) {
        if is_final(goal) {
            let of_scenario = end.since(quiet).as_nanos();
            goal.within = Some(time.max(Duration::from_nanos(of_scenario.saturating_mul(SLACK))));
        } else if checks.lasting(&goal.name).is_none() {
            goal.within = Some(time);
        }
    }
    time
}

/// Whether the user has stated the limits of the goals for any faults. Those of a built-in scenario or an assignment fit only its own.
fn has_stated_limits(definition: &dyn Definition, case: &Case) -> bool {
    case.adaptation().map_or(definition.is_property_test(), |stated| !stated.leaves_limits)
}

/// Gives the goals of `base` the limits that they have in `stated`, plus the time of an [open operation](open_time). Returns
/// the longest limit.
fn restore_limits(base: &mut Case, stated: &[Goal]) -> Option<Duration> {
    let open = open_time(base);
    let goals = base.checks.goals.iter_mut().filter(|goal| goal.after.is_some() && !is_final(goal));
    let mut longest = None;
    for goal in goals {
        let own = stated.iter().find(|own| own.name == goal.name);
        if let Some(limit) = own.and_then(|own| own.within) {
            goal.within = Some(limit.saturating_add(open));
        }
        longest = longest.max(goal.within);
    }
    // A goal without `after` and without a limit has the whole time.
    let has_open_end = base.checks.goals.iter().any(|goal| goal.within.is_none());
    if has_open_end { None } else { longest }
}

/// How long an operation that the adversary has interrupted may keep its client. It may have to try every node first.
fn open_time(base: &Case) -> Duration {
    let nodes = if base.clients.count == 0 { 0 } else { base.nodes };
    Duration::from_nanos(base.clients.timeout.as_nanos().saturating_mul(nodes.into()))
}

fn has_general_goals(case: &Case) -> bool {
    let converges = |goal: &Goal| case.checks.converging(&goal.name).is_some();
    // Links between single nodes can make some of them too slow for a core.
    case.links.overrides.is_empty()
        && case
            .checks
            .goals
            .iter()
            .all(|goal| is_general(goal) || is_final(goal) || converges(goal))
}

fn is_general(goal: &Goal) -> bool {
    let when = goal.when.as_ref().filter(|when| when.condition.is_none());
    let event = when.and_then(|when| when.event.as_ref());
    event.is_some_and(|event| [&event.from, &event.to, &event.on].iter().all(|who| who.is_none()))
}

fn allows_loss(families: &[Family]) -> bool {
    families.contains(&Family::Loss) || families.contains(&Family::Partition)
}

fn actions(case: &Case) -> impl Iterator<Item = &Action<serde_json::Value>> {
    case.plan.items.iter().chain(&case.interventions).map(|item| &item.action)
}

fn wipes_of(case: &Case) -> u32 {
    let planned = actions(case).filter(|action| matches!(action, Action::Wipe(_))).count();
    planned as u32 + case.swarm.as_ref().map_or(0, |swarm| swarm.count(Family::Amnesia))
}

/// A swarm can aim its crashes into events.
fn has_crashes_inside(case: &Case) -> bool {
    case.swarm.is_some() || actions(case).any(|action| action.crashes_after().is_some())
}

/// The families of `case` that episodes may use. Any other fault would blame a correct protocol.
fn allowed_families(definition: &dyn Definition, case: &Case, model: &FaultModel) -> Vec<Family> {
    let mut families = families_of(case);
    families.retain(|family| model.families.contains(family));
    // An outage of an episode has any length, so only whole runs keep a stated range. A crash can outlast it there too.
    let settings = definition.test_settings();
    if settings.outages.is_some() {
        families.retain(|family| !matches!(family, Family::Pause | Family::DiskStall));
    }
    if settings.has_shortest_outage() {
        families.retain(|family| !matches!(family, Family::Crash | Family::Amnesia));
    }
    families
}

/// The family of faults that episodes may use because the plan of `case` has this action.
fn allowed_by(action: &Action<serde_json::Value>, case: &Case) -> Option<Family> {
    match action {
        Action::Hold(filter) if filter.selects_requests() => Some(Family::Pause),
        Action::Duplicate(_) if case.is_episode() => Some(Family::Duplication),
        // It counts as a crash, but a node that bears it need not bear one at any moment.
        _ if action.kind().is_planned_restart() => None,
        _ => action.family(),
    }
}

/// The families of faults that the swarm, the plan or the links of `case` have.
fn families_of(case: &Case) -> Vec<Family> {
    let family = |action| allowed_by(action, case);
    let mut families: Vec<Family> = actions(case).filter_map(family).collect();
    let link = &case.links.default;
    let of_link = [(Family::Loss, link.loss), (Family::Duplication, link.duplicate)];
    let shares = case.swarm.iter().flat_map(|swarm| swarm.shares.clone()).chain(of_link);
    families.extend(shares.filter(|(_, share)| !share.is_never()).map(|(family, _)| family));
    if let Some(swarm) = &case.swarm {
        use Family::{Crash, Duplication, Partition, Pause, Restart};
        families.extend(Family::ALL.into_iter().filter(|family| swarm.count(*family) > 0));
        if swarm.count(Crash) > 0 {
            families.push(Restart);
        }
        if case.aimed() > 0 {
            families.extend([Crash, Restart, Pause, Partition, Duplication]);
        }
    }
    families
}

/// The case in which nothing happens unless the adversary decides it.
fn base_case(case: &Case) -> Case {
    let mut base = Case {
        plan: Plan::default(),
        liveness: None,
        stop_at: SimTime::MAX,
        event_budget: MAX_EVENTS,
        narration: vec![],
        token: String::new(),
        ..case.clone().with_plan_only()
    };
    let torn = case.swarm.as_ref().and_then(|swarm| swarm.shares.get(&Family::TornWrite));
    base.disk.torn = torn.copied().unwrap_or(Probability::NEVER);
    base.clients.workload = None;
    base.clients.until = SimTime::MAX;
    // A client that is sent from node to node would spend most events of an episode.
    let quarter = Duration::from_nanos(case.clients.timeout.as_nanos() / 4);
    base.clients.retry = case.clients.retry.max(quarter);
    if let Some(entries) = &mut base.clients.entries {
        entries.retain(|entry| entry.0 <= case.nodes);
    }
    base.checks.sometimes.clear();
    base.checks.goals.retain(|goal| why_goal_is_unfair(goal, case).is_none());
    for goal in &mut base.checks.goals {
        if let Some(of_episodes) = final_state::for_episodes(goal, case) {
            *goal = of_episodes;
        }
    }
    // A run reports the first goal that it has missed, and these start only when the others are reached.
    sort_by_key(&mut base.checks.goals, is_final);
    base
}

/// Episodes check only the goals that must be reached after any faults. For another goal, this says how to make it such a one.
pub(crate) fn why_goal_is_unfair(goal: &Goal, case: &Case) -> Option<&'static str> {
    if goal.after.as_deref() == Some(Swarm::QUIET) || (case.is_episode() && is_final(goal)) {
        return None;
    }
    // Episodes replace the plan and the clients' operations, and keep messages back for any time.
    let depends_on_scenario =
        goal.after.is_some() || goal.within.is_some() || case.clients.count > 0 || case.has_plan();
    match (case.swarm.is_some(), depends_on_scenario) {
        (true, false) => None,
        (true, true) => Some("give it `after = \"quiet\"` if it must hold after any faults"),
        (false, false) => Some("add a `swarm` if it must hold under any delays"),
        (false, true) => {
            Some("add a `swarm`, and give it `after = \"quiet\"`, if it must hold after any faults")
        }
    }
}

/// How long the goals of `base` may take after the moves. The scenario's faults end at `quiet`, and its run at `end`.
fn goal_time(base: &Case, end: SimTime, quiet: SimTime) -> Duration {
    let of_goal = |goal: &Goal| match goal.after {
        Some(_) => goal.within.unwrap_or(end.since(quiet)),
        None => end.since(SimTime::ZERO),
    };
    let goals = base.checks.goals.iter().filter(|goal| !is_final(goal));
    let longest = goals.map(of_goal).max().unwrap_or(end.since(quiet));
    Duration::from_nanos(longest.saturating_add(open_time(base)).as_nanos().saturating_mul(SLACK))
}
