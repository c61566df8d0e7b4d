//! Swarm configurations (Groce et al. 2012, "Swarm testing"): faults drawn from the seed before the run, as data.
//!
//! Each fault type is off in half of the runs. By leaving out features in this way, that paper found 42 % more distinct
//! compiler crashes.

pub(crate) mod administration;
mod aims;
mod core;
mod end;
mod few_runs;
mod kernel;
mod links;
mod moments;
mod outages;
mod requests;
mod responses;
mod upgrades;

use orrery_sim::buggify::SiteChoice;
use orrery_sim::groups::{Groups, NodeGroup};
use orrery_sim::ledger::{Family, Group};
use orrery_sim::plan::{Action, CrashLimit, Target, Trigger};
use orrery_sim::predicate::LEADER;
use orrery_sim::random::{Domain, Draw, Randomness, StreamId};
use orrery_sim::registration::FaultModel;
use orrery_sim::{Clock, Duration, DurationRange, NodeId, Probability, SimTime};

use crate::protocol::kernel::POWER_FAILURE;
use crate::protocol::node_kind::FewRuns;
use crate::spec::case::{Case, CaseError, Swarm};
use crate::spec::plan::PlanItem;

#[doc(inline)]
use moments::Moments;
pub(crate) use moments::Names;
use requests::Mix;
pub(crate) use requests::Traffic;

pub use administration::with_other_nodes;
pub use core::{outside, shut_out_by};
pub use moments::moment;

/// The purposes of random streams that belong to no single family. The numbers are part of the addresses of draws.
pub(crate) mod purpose {
    pub(super) const SWITCHES: u32 = 1;
    pub(super) const CORE: u32 = 2;
    pub(super) const WORKLOAD: u32 = 3;
    pub(super) const NODES: u32 = 4;
    pub(super) const SWIZZLES: u32 = 5;
    pub(super) const UPGRADES: u32 = 6;
    pub(super) const DISK_CALLS: u32 = 7;
    pub(super) const PREEMPTIONS: u32 = 8;
    pub(super) const REQUIRED: u32 = 9;
    pub(super) const POWER_FAILURE: u32 = 10;
    pub(crate) const SCALE: u32 = 11;
    pub(super) const MIX: u32 = 12;
    pub(super) const REQUESTS: u32 = 13;
    pub(super) const ADMINISTRATION: u32 = 14;
    pub(super) const LAST_OUTAGE: u32 = 15;
    /// The stream of a family has this number plus the family's own, so switching off one family changes no other.
    pub(super) const FAMILIES: u32 = 16;
}

/// What a swarm must know about the protocol.
pub struct Limits<'a> {
    /// The faults that it tolerates. Other families stay off.
    pub model: FaultModel,
    /// Whether a set of nodes can make progress.
    pub is_core: &'a dyn Fn(&[NodeId]) -> bool,
}

impl Case {
    /// Whether its swarm has drawn a power failure of all machines.
    pub fn has_power_failure(&self) -> bool {
        let mut names = self.plan.items.iter().filter_map(|item| item.name.as_ref());
        self.swarm.is_some() && names.any(|name| name.starts_with(POWER_FAILURE))
    }

    /// The number of nodes under its seed.
    pub fn drawn_nodes(&self) -> u32 {
        let least = self.swarm.as_ref().and_then(|it| it.nodes_at_least).unwrap_or(self.nodes);
        let span = self.nodes.saturating_sub(least);
        let draw = stream(&Randomness::new(self.seed), purpose::NODES).below(u64::from(span) + 1);
        self.nodes - draw as u32
    }
}

/// Draws the swarm of a case: plan items, clocks, crash outcomes, workload, and the end of the faults. `case` must have
/// [its drawn number](Case::drawn_nodes) of nodes.
///
/// # Errors
/// If the case demands more than the protocol claims to tolerate.
pub fn draw(case: &Case, limits: &Limits<'_>) -> Result<Case, CaseError> {
    draw_with(case, limits, &Names::default(), &Groups::NONE, true, None)
}

/// [`draw`], for a protocol that declares names from which the moments of aimed faults follow. Without `upgrades`, it
/// installs no new version. With `traffic`, some faults meet requests.
pub(crate) fn draw_with(
    case: &Case,
    limits: &Limits<'_>,
    names: &Names,
    groups: &Groups,
    upgrades: bool,
    traffic: Option<Traffic<'_>>,
) -> Result<Case, CaseError> {
    let mut drawn = case.clone();
    let randomness = Randomness::new(case.seed);
    let mut has_last_outage = false;
    if let Some(swarm) = &case.swarm {
        let chosen = drawn.take_moments();
        let model = &limits.model;
        let first = drawn.plan.items.len();
        let mut faults = Faults {
            swarm,
            case: &mut drawn,
            model,
            groups,
            randomness: &randomness,
            switches: stream(&randomness, purpose::SWITCHES).bits(),
            away: vec![],
            few_runs: names.few_runs,
            lacks_leader: names.has_leader == Some(false),
            power_failure: None,
        };
        // Neither hides a fault that meets a request, so the mix does not switch them off.
        let loses_responses = faults.is_on(Family::LostResponse);
        let takes_rare_paths = faults.is_on(Family::Buggify) && swarm.buggify;
        let mix = traffic.map_or(Mix::Random, |traffic| faults.draw_mix(traffic));
        if mix == Mix::OfRequests {
            faults.switches = 1 << Family::Restart as u32;
        } else if faults.few_runs.is_some() {
            faults.require_a_family();
        }
        faults.draw_all();
        if let Some(traffic) = traffic.filter(|_| mix != Mix::Random) {
            faults.meet_requests(traffic);
        }
        if takes_rare_paths && !names.has_kernel {
            faults.rare_paths();
        }
        if loses_responses {
            faults.lose_responses(traffic.is_some(), first);
        }
        has_last_outage = traffic.is_some_and(|traffic| faults.last_outage(traffic.stated));
        if case.aimed() > 0 {
            faults.aim(&Moments::new(chosen, names)?);
        }
        if upgrades {
            faults.upgrades();
        }
        let aims_at_kernel = names.aims_at_kernel && mix != Mix::OfRequests;
        if aims_at_kernel && names.keeps_to_swarm {
            faults.remaining_crashes_at_disk_calls(first);
        } else if aims_at_kernel {
            faults.crashes_at_disk_calls();
            faults.long_preemptions();
        }
        faults.administer(&names.entries)?;
        let items = first..faults.case.plan.items.len();
        // The crash limit does not apply to it.
        faults.push_power_failure();
        drawn.plan.crash_limit = Some(CrashLimit { items, nodes: model.down_at_most });
    }
    match (case.liveness, &case.swarm) {
        (Some(liveness), _) => core::heal(&mut drawn, liveness, limits, &randomness)?,
        (None, Some(swarm)) => {
            let may_end_early = !has_last_outage && !has_own_items(case);
            let quiet = match traffic.filter(|_| may_end_early) {
                Some(traffic) => end::skip_idle_time(&mut drawn, swarm.until, traffic.stated),
                None => swarm.until,
            };
            let restarts = limits.model.families.contains(&Family::Restart);
            end::quieten(&mut drawn.plan, quiet, case.nodes, restarts);
        }
        (None, None) => {}
    }
    Ok(drawn)
}

/// Whether the plan of a case that is not drawn yet has faults or requests. They may rely on the stated end of the faults.
fn has_own_items(case: &Case) -> bool {
    case.plan.items.iter().any(|item| item.action != Action::Moment)
}

fn stream(randomness: &Randomness, purpose: u32) -> Draw<'static> {
    randomness.at(StreamId::new(Domain::Config, purpose, 0), 0)
}

/// A random probability up to `most`.
fn share(draw: &mut Draw<'_>, most: Probability) -> Probability {
    Probability::from_ppb(draw.below(most.as_ppb() + 1))
}

/// Draws faults into a case.
struct Faults<'a> {
    swarm: &'a Swarm,
    case: &'a mut Case,
    model: &'a FaultModel,
    groups: &'a Groups,
    randomness: &'a Randomness,
    /// One bit for each family: whether it is on.
    switches: u64,
    /// The periods in which a fault may take a node away.
    away: Vec<(Family, SimTime, SimTime)>,
    few_runs: Option<FewRuns>,
    lacks_leader: bool,
    /// When all machines are down.
    power_failure: Option<aims::Window>,
}

impl Faults<'_> {
    fn draw_all(&mut self) {
        for family in Swarm::COUNTED {
            if self.is_on(family) {
                self.counted(family);
            }
        }
        for family in Swarm::SHARED {
            if self.is_on(family) {
                self.shared(family);
            }
        }
        if self.is_on(Family::Delay) && self.swarm.delay != Duration::ZERO {
            self.delays();
        }
        if self.is_on(Family::Bandwidth) {
            self.bandwidths();
        }
        if self.is_on(Family::Clog) {
            self.swizzles();
        }
        if self.is_on(Family::Clock) {
            self.clocks();
        }
        if self.swarm.workload {
            self.workload();
        }
        for family in Family::ALL.into_iter().filter(|family| !Swarm::COUNTED.contains(family)) {
            if self.is_on(family) && family != Family::LostResponse {
                self.counted(family);
            }
        }
    }

    /// Reserves a period in which a fault of `family` takes a node away. Returns false if the fault model allows no
    /// more such faults at that time. The engine limits all families together during the run ([`CrashLimit`]), because
    /// only the run shows which node a fault hits, and for how long.
    fn reserve(&mut self, family: Family, start: SimTime, end: SimTime) -> bool {
        let overlaps = |(other, from, to): &&(Family, SimTime, SimTime)| {
            *other == family && *from <= end && start <= *to
        };
        let is_free = self.away.iter().filter(overlaps).count() < self.limit(family) as usize;
        if is_free {
            self.away.push((family, start, end));
        }
        is_free
    }

    /// How many faults of a family may overlap.
    fn limit(&self, family: Family) -> u32 {
        // The engine does not count these faults, and all of them may strike one group.
        if matches!(family.traits().group, Some(Group::Byzantine | Group::Rot)) {
            let groups = self.groups.all().iter().filter(|group| group.tolerates(family));
            return groups.map(|group| group.down_at_most).fold(self.model.down_at_most, u32::min);
        }
        self.model.down_at_most
    }

    /// Whether a family is on. Each is off in half of the runs. Its switch is drawn even if the protocol does not
    /// tolerate the family.
    fn is_on(&self, family: Family) -> bool {
        self.switches >> (family as u32) & 1 == 1 && self.model.families.contains(&family)
    }

    fn stream(&self, family: Family) -> Draw<'static> {
        stream(self.randomness, purpose::FAMILIES + family as u32)
    }

    /// Two moments in the phase with faults, the earlier one first.
    fn interval(&self, draw: &mut Draw<'_>) -> (SimTime, SimTime) {
        let phase = self.swarm.until.since(self.swarm.from);
        let least = self.swarm.outage_at_least;
        let start = draw.between(DurationRange::new(Duration::ZERO, phase));
        // The part beyond the minimum is drawn in two steps, so that short outages are as likely as long ones.
        let most = self.swarm.outage.saturating_sub(least);
        let longest = draw.between(DurationRange::new(Duration::from_nanos(1), most));
        let length =
            least.saturating_add(draw.between(DurationRange::new(Duration::ZERO, longest)));
        let start = self.swarm.from.saturating_add(start.min(phase.saturating_sub(least)));
        (start, start.saturating_add(length).min(self.swarm.until))
    }

    /// Lets nodes take rare paths in a quarter of the cases. Half of these runs switch on only some sites, because many active
    /// sites hide each other's effects, as faults do. The others switch on all, or a design with one site would seldom try it.
    fn rare_paths(&mut self) {
        let has_all = self.stream(Family::Buggify).below(2) == 0;
        let site = if has_all { SiteChoice::All } else { SiteChoice::Some };
        let action = Action::Buggify { site, share: Probability::ratio(1, 4) };
        self.push(Some(Family::Buggify.name().into()), Trigger::At(self.swarm.from), action);
    }

    fn node(&self, draw: &mut Draw<'_>) -> NodeId {
        NodeId::from_index(draw.below(u64::from(self.case.nodes)) as usize)
    }

    /// A node whose group tolerates this family.
    fn victim(&self, family: Family, draw: &mut Draw<'_>) -> NodeId {
        let groups = self.groups.all().iter().filter(|group| group.tolerates(family));
        let nodes: Vec<NodeId> = groups.flat_map(NodeGroup::nodes).collect();
        if nodes.is_empty() {
            self.node(draw)
        } else {
            nodes[draw.below(nodes.len() as u64) as usize]
        }
    }

    /// Half of the targets are the current leader, because random faults rarely hit it.
    fn target(&self, family: Family, draw: &mut Draw<'_>) -> Target {
        // Few designs with groups have a leader, and a fault that finds none is skipped.
        let is_leader = draw.below(if self.groups.is_empty() { 2 } else { 8 }) == 0;
        let node = self.victim(family, draw);
        if is_leader { self.leader_or(node) } else { Target::Node(node) }
    }

    /// The leader. In a protocol without that role, a fault that waited for it would be lost, so it hits `node`.
    fn leader_or(&self, node: NodeId) -> Target {
        if self.lacks_leader { Target::Node(node) } else { Target::Role(LEADER.into()) }
    }

    fn clocks(&mut self) {
        let draw = &mut self.stream(Family::Clock);
        let most = self.swarm.drift_ppb.min(self.model.drift_ppb);
        // The drawn drift and offset are added to the scenario's own.
        let clocks = &mut self.case.clocks;
        clocks.resize_with(self.case.nodes as usize, Clock::default);
        for (id, clock) in NodeId::all(self.case.nodes).zip(clocks) {
            if !self.groups.tolerates(id, Family::Clock) {
                continue;
            }
            let most = self.groups.of(id).map_or(most, |group| group.drift_ppb.min(most));
            let drift = draw.below(2 * most + 1).cast_signed() - most.cast_signed();
            let offset = draw.below(1_000_000_000).cast_signed();
            let shown = clock.read(SimTime::ZERO).as_nanos();
            let drift = clock.ppb().saturating_add(drift).max(-1_000_000_000);
            *clock = Clock::new(shown.saturating_add(offset), drift);
        }
    }

    /// Draws the clients' workload. Some kinds of operations become frequent, others never occur. Timeouts are
    /// multiplied by 0.5 to 2.
    fn workload(&mut self) {
        let draw = &mut stream(self.randomness, purpose::WORKLOAD);
        let clients = &mut self.case.clients;
        let halves = 1 + draw.below(4);
        clients.timeout = Duration::from_nanos(clients.timeout.as_nanos() / 2 * halves);
        let Some(workload) = &mut clients.workload else { return };
        let weights: Vec<u32> =
            workload.mix.values().map(|most| draw.below(2 * u64::from(*most) + 1) as u32).collect();
        let is_any = weights.iter().any(|weight| 0 < *weight);
        // If no kind of operation is left, the scenario's own mix is used.
        for (weight, drawn) in workload.mix.values_mut().zip(weights).filter(|_| is_any) {
            *weight = drawn;
        }
    }

    /// Adds an item to the plan. If no node has the role at that time, the fault is skipped rather than delayed.
    fn push(&mut self, name: Option<String>, trigger: Trigger, action: Action<serde_json::Value>) {
        let mut item = PlanItem::new(trigger, action);
        item.name = name;
        item.within = Some(Duration::ZERO);
        self.case.plan.items.push(item);
    }
}
