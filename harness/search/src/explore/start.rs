//! Makes the model of a case: its nodes at the event where the exploration starts, its operations and its checks.

use orrery_explore::Order;
use orrery_run::checks::linearizability;
use orrery_run::histories::{Judgement, judge_consistency};
use orrery_run::protocol::Definition;
use orrery_run::protocol::host::Host;
use orrery_run::runner::Runner;
use orrery_run::spec::{Case, CaseError, PlanItem, RunOptions};
use orrery_run::verdict::LINEARIZABILITY;
use orrery_sim::erased::AnyNode;
use orrery_sim::ledger::Family;
use orrery_sim::plan::{Action as Intervention, Target, Trigger};
use orrery_sim::{NodeId, Sequence};

use super::draws::Draws;
use super::judge::Judge;
use super::operations::{self, Operations};
use super::retrace::act;
use super::{ExploreOptions, Faults, Nodes, Possible, election, goals};

/// What a search varies beside its options.
#[derive(Clone, Copy, Default)]
pub(super) struct Variation {
    /// Whether it starts after one order of an election, if the nodes hold one.
    pub skips_election: bool,
    /// Whether the operations come in the opposite order.
    pub is_reversed: bool,
}

/// Where an exploration starts.
pub(super) struct Start {
    /// The run with its faults ended.
    pub calm: Runner,
    /// The run as it is planned.
    pub planned: Runner,
    pub operations: Operations,
    /// The leader whose election was skipped.
    pub elected: Option<NodeId>,
    /// A node that has drawn a random value at its first start, which comes before the search.
    pub first_to_draw: Option<NodeId>,
}

impl Start {
    pub(super) fn new(
        definition: &dyn Definition,
        case: &Case,
        options: &ExploreOptions<'_>,
        variation: Variation,
    ) -> Result<Self, CaseError> {
        let (mut calm, planned) = begin(definition, case, options.from)?;
        // With `from`, the user has chosen all that came before.
        let first_to_draw =
            if options.from.is_none() { calm.world().first_to_draw() } else { None };
        let mut elected = None;
        if variation.skips_election
            && let Some(later) = election::after_election(&calm)
        {
            elected = election::leader(&later);
            calm = later;
        }
        let items = &planned.case().plan.items;
        let requests = match options.from {
            None => items[..items.len() - case.interventions.len()].iter().collect(),
            Some(_) => {
                planned.world().undone_items().into_iter().map(|index| &items[index]).collect()
            }
        };
        let mut operations = operations::choose(case, &calm, requests, options.operations)?;
        if variation.is_reversed {
            operations.list.reverse();
        }
        Ok(Self { calm, planned, operations, elected, first_to_draw })
    }
}

/// Makes the run up to the event at which the exploration starts: with its faults ended, and as it is planned.
fn begin(
    definition: &dyn Definition,
    case: &Case,
    from: Option<u64>,
) -> Result<(Runner, Runner), CaseError> {
    orrery_run::protocol::kernel::refuse_traced(definition, "an exploration")?;
    let Some(event) = from else {
        let mut planned = Runner::new(definition, case, &RunOptions::default())?;
        let calm = PlanItem::new(Trigger::Behind(0), Intervention::Calm);
        let case = Case { only_interventions: true, interventions: vec![calm], ..case.clone() };
        let mut runner = Runner::new(definition, &case, &RunOptions::default())?;
        let starts = u64::from(runner.world().node_count());
        while runner.world().events() <= starts && runner.step() {}
        if let Some(failure) = runner.failure() {
            let facts = failure.facts.join("\n  ");
            return Err(CaseError(format!("the run fails while its nodes start:\n  {facts}")));
        }
        while planned.world().events() < starts && planned.step() {}
        return Ok((runner, planned));
    };
    let mut case = case.clone();
    case.interventions.retain(|item| item.behind().is_none_or(|behind| behind < event));
    let mut runner = Runner::new(definition, &case, &RunOptions::default())?;
    while runner.world().events() < event && runner.step() {}
    let last = runner.world().events();
    if runner.has_ended() || last < event {
        return Err(CaseError(format!(
            "the run ends with event {last}: nothing follows there; begin at an earlier one"
        )));
    }
    let planned = runner.clone();
    act(&mut runner, Intervention::Calm)?;
    for id in NodeId::all(runner.world().node_count()) {
        if runner.world().is_paused(id) {
            act(&mut runner, Intervention::Resume(Target::Node(id)))?;
        }
    }
    Ok((runner, planned))
}

/// The nodes in the run's current state, with everything that may happen to them, and the monitors.
pub(super) fn nodes(
    case: &Case,
    start: &Start,
    options: &ExploreOptions<'_>,
    follows_goals: bool,
) -> Result<Nodes<AnyNode>, CaseError> {
    let runner = &start.calm;
    let world = runner.world();
    let nodes = Nodes::from_world(world, runner.monitors()).map_err(|reason| {
        CaseError(format!(
            "{reason}: its states cannot be explored from here; begin at another event"
        ))
    })?;
    let mut nodes = nodes.faults(options.faults);
    nodes.timers = options.timers;
    let definition = runner.shared_definition();
    let families = definition.fault_model(world.node_count()).families;
    nodes.restarts = families.contains(&Family::Restart) || !families.contains(&Family::Crash);
    // A program is told the time in every turn, whether it uses it or not.
    nodes.is_time_frozen = options.is_time_frozen || definition.node_kind().is_external();
    for (client, operation) in &start.operations.list {
        nodes = nodes.asks(*client, operation.clone(), world.entries());
    }
    nodes.completion = definition.completion();
    let settings = definition.test_settings();
    nodes.down_at_most = settings.down_at_most.unwrap_or(u32::MAX);
    nodes.groups = definition.groups();
    nodes.watch_call = settings.watch_call;
    nodes.draws = Draws::for_each_state(options.states);
    nodes.own_faults = Faults::of_scenario(case);
    nodes.seeks_cycles =
        !options.has_symmetry && (options.order == Order::Breadth || options.depth.is_none());
    if let Some(judge) = &mut nodes.judge {
        judge.reads = settings.reads;
        let goals = case.checks.goals.iter().zip(runner.goal_reports());
        let open = goals.filter(|(_, report)| follows_goals && report.reached_at_event.is_none());
        let followed = open.filter_map(|(goal, _)| {
            Some(Possible { name: goal.name.clone(), when: goals::predicate(goal).ok()?.clone() })
        });
        judge.goals = followed.take(goals::MAX_GOALS).collect();
        check_histories(judge, case, runner);
        if !judge.models.is_empty() {
            judge.needed = start.operations.needed;
        }
    }
    if options.has_symmetry {
        nodes = nodes.alike().map_err(|reason| CaseError(reason.to_string()))?;
    }
    Ok(nodes)
}

/// Lets `judge` check the clients' history as a run of `case` does.
pub(super) fn check_histories(judge: &mut Judge<AnyNode>, case: &Case, runner: &Runner) {
    let definition = runner.shared_definition();
    if let Some(model) = case.checks.linearizable.clone() {
        let definition = runner.shared_definition();
        let kinds = runner.administrative().clone();
        let check = move |history: &_| {
            linearizability::check_linearizable(&*definition, &model, &kinds.for_checkers(history))
        };
        judge.models.push((LINEARIZABILITY.into(), Box::new(check)));
    }
    if let Some(kept) = case.checks.history.clone() {
        let name = kept.asked().into();
        let kinds = runner.administrative().clone();
        let check = move |history: &_| judge_consistency(&kept, history, kinds.all());
        judge.models.push((name, Box::new(check)));
    }
    if let Some(workload) = definition.host().and_then(Host::workload) {
        let check = move |history: &Sequence<_>| {
            Ok(definition.host().map_or(Judgement::Holds, |host| host.judge_prefix(history.into())))
        };
        judge.models.push((workload.into(), Box::new(check)));
    }
}
