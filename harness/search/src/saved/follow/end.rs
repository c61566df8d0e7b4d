//! The rest of a run after the saved events, and its result.

use std::collections::BTreeSet;

use orrery_run::protocol::Definition;
use orrery_run::spec::{Case, CaseError, PlanItem, Swarm};
use orrery_run::verdict::{Failure, FailureKind};
use orrery_sim::ledger::Family;
use orrery_sim::plan::{Action, Target, Trigger};
use orrery_sim::{ClientId, Duration, Node, NodeId, SimTime};

use super::{Exposure, Follower, sequel};
use crate::adversary::RESTED;
use crate::saved::guide::LEADER;
use crate::saved::record::Name;
use crate::saved::service;

/// An end without faults has at most so many events for each of its seconds.
const EVENTS_PER_SECOND: u64 = 1_000;
/// The time that final reads have for their answers.
const FINAL_READS: Duration = Duration::from_secs(1);

/// The result of following the saved events in one way.
#[expect(clippy::struct_excessive_bools, reason = "they are independent")]
pub(in crate::saved) struct Attempt {
    pub case: Case,
    pub events: u64,
    /// A failure that correct code would not have in this run.
    pub failure: Option<Failure>,
    /// The number of saved events before the first that differs.
    pub fitting: usize,
    /// The number of saved events that differ.
    pub differences: usize,
    /// The number of saved messages that were not sent.
    pub unsent: usize,
    /// The kinds of the messages that were sent.
    pub kinds: BTreeSet<&'static str>,
    /// The saved time and the present time of the first timer for which they differ.
    pub moved_timer: Option<(Duration, Duration)>,
    /// Whether all requests have succeeded.
    pub serves_all: bool,
    /// Whether a node leads at the end.
    pub has_leader: bool,
    /// Why an item of the saved plan could not be added.
    pub refusal: Option<String>,
    /// The places in the plan of `case` of the items that have a trigger of their own, and happened in the saved run.
    pub expected_items: BTreeSet<usize>,
    /// Whether the faults and requests are the saved ones, at their times. All checks of the end then count.
    pub has_same_end: bool,
    /// False if a difference may have taken the run out of the protocol's fault model.
    pub is_legal: bool,
    pub exposures: Vec<Exposure>,
}

/// Adds the reads with which a workload ends. Its check needs them from several nodes, and shrinking has left only one.
pub(super) fn plan_final_reads(
    definition: &dyn Definition,
    case: &mut Case,
    ending: Duration,
) -> Result<(), CaseError> {
    if case.clients.count == 0 {
        return Ok(());
    }
    let definition = definition.with(&case.parameters).map_err(CaseError)?;
    let at = case.stop_at.saturating_add(ending.saturating_sub(FINAL_READS));
    let Some(host) = definition.host() else { return Ok(()) };
    let stated = case.clone();
    let is_asked = |node: &NodeId| match &stated.clients.entries {
        Some(entries) if !entries.is_empty() => entries.contains(node),
        _ => true,
    };
    for operation in host.final_requests(&stated) {
        for node in NodeId::all(stated.nodes).filter(is_asked) {
            let action = Action::Request {
                client: ClientId((node.0 - 1) % case.clients.count + 1),
                operation: operation.clone(),
                to: Some(Target::Node(node)),
            };
            case.plan.items.push(PlanItem::new(Trigger::At(at), action));
        }
    }
    Ok(())
}

impl Follower<'_> {
    /// Runs to the end of the saved `case`, and further if the way says so. Returns the time of that end.
    pub(super) fn finish(&mut self, case: &Case) -> SimTime {
        let mut end = if self.is_timed {
            self.horizon
        } else {
            self.shifted(case.stop_at.since(SimTime::ZERO))
        };
        if self.saved.goal(case).is_some() {
            // More time or fewer faults would help the nodes to reach the goal.
            self.run_until(end, u64::MAX);
            return end;
        }
        end = end.max(case.stop_at);
        if self.way.has_sequel && !self.is_timed {
            end = end.saturating_add(sequel(case));
            if case.is_episode() {
                self.act(Action::Release(None));
            }
        }
        self.run_until(end, u64::MAX);
        let Some(ending) = self.way.ending else { return end };
        self.steers = false;
        for action in service::repairs(&self.runner) {
            self.act(action);
        }
        end = end.saturating_add(ending);
        let seconds = ending.as_nanos() / Duration::from_secs(1).as_nanos();
        self.run_until(end, self.world().events() + EVENTS_PER_SECOND * seconds);
        if self.is_due(end) { self.world().now() } else { end }
    }

    fn run_until(&mut self, end: SimTime, last_event: u64) {
        while self.is_due(end) && self.world().events() < last_event {
            self.step();
        }
    }

    pub(super) fn into_attempt(mut self, end: SimTime) -> Attempt {
        let failure = self.failure(end);
        let is_exact = !self.way.is_elastic && self.way.ending.is_none();
        let has_same_plan = self.has_all_events || self.is_timed && !self.way.steers;
        let has_happened = |place: &usize| {
            self.saved.events.iter().any(|entry| entry.name == Name::Item(self.places[*place]))
        };
        let has_leader = self.world().up().any(|(_, node)| node.role() == LEADER);
        let stop_at = end.max(self.world().now());
        Attempt {
            case: Case { interventions: vec![], stop_at, ..self.runner.case().clone() },
            events: self.world().events(),
            failure,
            serves_all: service::requests(self.world()).iter().all(|it| it.has_succeeded),
            fitting: self.fitting,
            differences: self.differences,
            unsent: self.saved.messages.len() - self.network.addresses.len(),
            kinds: self.world().counters().messages().map(|(kind, _)| kind).collect(),
            has_leader,
            moved_timer: self.moved_timer,
            expected_items: (0..self.places.len()).filter(has_happened).collect(),
            has_same_end: is_exact && has_same_plan,
            is_legal: !self.exceeds_model || is_exact && self.has_all_events,
            refusal: self.refusal,
            exposures: self.exposures,
        }
    }

    /// A violation of safety, or a failure of the saved rule at an end that is fair to correct code.
    fn failure(&mut self, end: SimTime) -> Option<Failure> {
        if let Some(failure) = self.runner.failure().filter(|failure| !failure.is_goal()) {
            return Some(failure.clone());
        }
        match self.saved.kind() {
            FailureKind::Linearizability | FailureKind::History => self.runner.check_history(),
            FailureKind::Goal if self.is_fair_to_goal(end) => self.runner.check_end(),
            FailureKind::Invariant if self.has_rested() => self.runner.check_end(),
            _ => return None,
        }
        self.runner.failure().filter(|failure| self.saved.has_rule_of(failure)).cloned()
    }

    fn is_healed(&self) -> bool {
        let world = self.world();
        !world.has_lasting_fault() && world.up().count() == world.node_count() as usize
    }

    /// Whether the run has ended without faults, and later than the saved one.
    fn has_rested(&self) -> bool {
        let is_longer = self.way.has_sequel || self.way.ending.is_some();
        is_longer && self.is_healed() && !self.runner.is_cut_short()
    }

    /// Whether correct code must reach the saved goal in this run too.
    fn is_fair_to_goal(&self, end: SimTime) -> bool {
        let case = self.runner.case();
        let Some(start) = self.goal_start else { return false };
        let is_fault =
            |item: &PlanItem| item.action.family().is_some_and(|it| it != Family::Intervention);
        let awaited = self.saved.awaited_item(case).map(|place| &case.plan.items[place]);
        // Any other goal tells a story, as of the crash of a leader, which may depend on the draws.
        let follows_all_faults = match awaited {
            Some(item) if matches!(item.name.as_deref(), Some(Swarm::QUIET | RESTED)) => true,
            _ if self.saved.successes_for_goal.is_none() => false,
            Some(item) => {
                matches!(item.action, Action::Heal(_) | Action::Calm | Action::Restart(_))
                    && self.is_healed()
            }
            None => !case.plan.items.iter().any(is_fault),
        };
        let within = self.saved.goal(case).and_then(|goal| goal.within).unwrap_or(Duration::ZERO);
        // Nodes that serve more than in the saved run may only have run out of requests.
        let successes = service::successes_since(self.world(), start);
        follows_all_faults
            && start.saturating_add(within) <= end
            && successes <= self.saved.successes_for_goal.unwrap_or(0)
            && !self.runner.is_cut_short()
    }
}
