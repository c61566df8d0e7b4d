//! Explores the states of a case: everything that can follow its start, or one of its events.

use std::collections::VecDeque;

use serde::Serialize;
use serde_json::Value as Json;

use orrery_explore::{Bound, Demand, Explorer, Finding as Outcome, Order, Progress, ReportOf};
use orrery_sim::erased::{AnyData, AnyNode};
use orrery_sim::plan::{Action as Intervention, Item, Target, Trigger};
use orrery_sim::predicate::EventKind;
use orrery_sim::{ClientId, NodeId, Predicate, Sequence};

use super::judge::Judge;
use super::retrace::{act, retrace};
use super::{ExploreError, Faults, Nodes, Possible};
use crate::run::case::{Case, CaseError, Goal, RunOptions};
use crate::run::definition::Definition;
use crate::run::history::{self, Judgement};
use crate::run::host::Host;
use crate::run::report::{LINEARIZABILITY, Report, Verdict};
use crate::run::runner::Runner;

/// What to explore, and how.
#[derive(Clone, Copy)]
pub struct ExploreOptions<'a> {
    /// The event after which the exploration starts, with everything that is in progress then. If absent, it starts
    /// when all nodes have started, and the case's plan is ignored.
    pub from: Option<u64>,
    /// The largest number of steps on a path.
    pub depth: Option<u32>,
    /// The largest number of states.
    pub states: u32,
    /// The search order.
    pub order: Order,
    /// The faults that may occur.
    pub faults: Faults,
    /// How many timers may fire in total; any number if absent.
    pub timers: Option<u32>,
    /// How many operations clients invoke in total, in turn: first those that the case's plan requests, then those that
    /// they invoke on their own.
    pub operations: usize,
    /// Whether all clocks are stopped, which nodes that read a clock require.
    pub is_time_frozen: bool,
    /// Whether states count as equal if they differ only by a permutation of nodes that are alike.
    pub has_symmetry: bool,
    /// Called regularly with the progress.
    pub progress: &'a dyn Fn(Progress),
}

impl Default for ExploreOptions<'_> {
    fn default() -> Self {
        Self {
            from: None,
            depth: None,
            states: 1_000_000,
            order: Order::Breadth,
            faults: Faults::default(),
            timers: None,
            operations: 1,
            is_time_frozen: false,
            has_symmetry: false,
            progress: &|_| {},
        }
    }
}

/// The result for an invariant or a goal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Finding {
    /// The invariant holds in every state that was to be explored; the goal can be reached.
    Holds,
    /// The invariant is violated; the goal cannot be reached.
    Violated,
    /// Not all states were explored.
    Unknown,
    /// The goal refers to something that an exploration does not have: items of the plan, counts of events, or faults.
    NotAsked,
}

/// An invariant or a goal with its result.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Found {
    /// Its name.
    pub name: String,
    /// The result.
    pub finding: Finding,
}

/// The result of an exploration.
#[derive(Clone, Debug, Serialize)]
pub struct Exploration {
    /// Pass if no invariant is violated on any path within the limits, fail if one is, unknown if not all paths were
    /// followed.
    pub verdict: Verdict,
    /// The number of different states.
    pub states: u64,
    /// The number of steps taken.
    pub transitions: u64,
    /// The number of states in which nothing more can happen.
    pub terminal: u64,
    /// The length up to which all paths were followed; absent if unknown.
    pub depth: Option<u32>,
    /// The limit that ended the exploration; absent if everything was explored.
    pub bound: Option<String>,
    /// Any other reason why there is no verdict.
    pub doubt: Option<String>,
    /// The invariants, and the consistency of the clients' history.
    pub rules: Vec<Found>,
    /// The goals, and whether they can be reached.
    pub goals: Vec<Found>,
    /// An example of a violation.
    pub counterexample: Option<Counterexample>,
}

/// A path to a state in which an invariant is violated.
#[derive(Clone, Debug, Serialize)]
pub struct Counterexample {
    /// The invariant.
    pub rule: String,
    /// The facts that conflict.
    pub facts: Vec<String>,
    /// The steps of the path.
    pub steps: Vec<String>,
    /// The case that repeats the path as a run, with the report of that run.
    #[serde(skip)]
    pub run: Result<(Box<Case>, Box<Report>), CaseError>,
}

/// Explores the states of `case`.
///
/// # Errors
/// If the case cannot be run, or its nodes cannot be explored: a message that says what is wrong and how to correct it.
pub fn explore(
    definition: &dyn Definition,
    case: &Case,
    options: &ExploreOptions<'_>,
) -> Result<Exploration, CaseError> {
    if case.checks.has_conformance() {
        return Err(CaseError(String::from(
            "an exploration cannot check conformance rules: add `--set check.conformance=false`, or use a sweep",
        )));
    }
    let runner = begin(definition, case, options.from)?;
    let nodes = nodes(case, &runner, options)?;
    let mut explorer = Explorer::new(&nodes).order(options.order).max_states(options.states);
    explorer = explorer.progress(options.progress).symmetry(options.has_symmetry);
    if let Some(depth) = options.depth {
        explorer = explorer.max_depth(depth);
    }
    let report = nodes.search(&explorer);
    let report = report.map_err(|error| match error {
        ExploreError::ReadsClock { node, action } => CaseError(format!(
            "{node} asks for the time, or draws a duration, in `{action}`: there is no time when every order is explored. \
             With `--freeze-time`, every clock is frozen"
        )),
        error @ (ExploreError::Panicked { .. } | ExploreError::Refused(_)) => {
            CaseError(error.to_string())
        }
    })?;
    let case = Case {
        only_interventions: case.only_interventions || options.from.is_none(),
        ..case.clone()
    };
    let counterexample = counterexample(&case, runner, &nodes, &report);
    Ok(exploration(&case, &nodes, &report, counterexample, options))
}

/// Makes the run up to the event at which the exploration starts.
fn begin(definition: &dyn Definition, case: &Case, from: Option<u64>) -> Result<Runner, CaseError> {
    let Some(event) = from else {
        let calm = Item {
            name: None,
            trigger: Trigger::Behind(0),
            within: None,
            action: Intervention::Calm,
        };
        let case = Case { only_interventions: true, interventions: vec![calm], ..case.clone() };
        let mut runner = Runner::new(definition, &case, &RunOptions::default())?;
        let starts = u64::from(runner.world().node_count());
        while runner.world().events() <= starts && runner.step() {}
        if let Some(failure) = runner.failure() {
            let facts = failure.facts.join("\n  ");
            return Err(CaseError(format!("the run fails while its nodes start:\n  {facts}")));
        }
        return Ok(runner);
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
    act(&mut runner, Intervention::Calm)?;
    for id in NodeId::all(runner.world().node_count()) {
        if runner.world().is_paused(id) {
            act(&mut runner, Intervention::Resume(Target::Node(id)))?;
        }
    }
    Ok(runner)
}

/// The nodes in the run's current state, with everything that may happen to them, and the monitors.
fn nodes(
    case: &Case,
    runner: &Runner,
    options: &ExploreOptions<'_>,
) -> Result<Nodes<AnyNode>, CaseError> {
    let world = runner.world();
    let nodes = Nodes::from_world(world, runner.monitors()).map_err(|reason| {
        CaseError(format!(
            "{reason}: its states cannot be explored from here; begin at another event"
        ))
    })?;
    let mut nodes = nodes.faults(options.faults);
    nodes.timers = options.timers;
    let definition = runner.shared_definition();
    // A program is told the time in every turn, whether it uses it or not.
    nodes.is_time_frozen = options.is_time_frozen || definition.host().is_some();
    for (client, operation) in operations(case, runner, options)? {
        nodes = nodes.asks(client, operation, world.entries());
    }
    let goals =
        case.checks.goals.iter().filter_map(|goal| {
            Some(Possible { name: goal.name.clone(), when: asked(goal)?.clone() })
        });
    let (events, conditions) = goals.partition(|goal| goal.when.event.is_some());
    nodes.conditions = conditions;
    if let Some(judge) = &mut nodes.judge {
        if let Some(model) = case.checks.linearizable.clone() {
            let check = move |history: &_| history::of_run(&*definition, &model, history);
            judge.model = Some((LINEARIZABILITY, Box::new(check)));
        } else if let Some(workload) = definition.host().and_then(Host::workload) {
            let check = move |history: &Sequence<_>| {
                Ok(definition
                    .host()
                    .map_or(Judgement::Holds, |host| host.judge_prefix(history.into())))
            };
            judge.model = Some((workload, Box::new(check)));
        }
        judge.expect(events);
    }
    if options.has_symmetry {
        nodes = nodes.alike().map_err(|reason| CaseError(reason.to_string()))?;
    }
    Ok(nodes)
}

/// The operations that clients invoke from here on, in turn.
fn operations(
    case: &Case,
    runner: &Runner,
    options: &ExploreOptions<'_>,
) -> Result<Vec<(ClientId, AnyData)>, CaseError> {
    let world = runner.world();
    let planned: Vec<&Item<Json>> = if options.from.is_none() {
        case.plan.items.iter().collect()
    } else {
        let items = &runner.case().plan.items;
        world.undone_items().into_iter().map(|place| &items[place]).collect()
    };
    let mut waiting = Vec::new();
    for client in (1..=runner.case().clients.count).map(ClientId) {
        let mut queue = VecDeque::new();
        for item in &planned {
            match &item.action {
                Intervention::Request { client: whose, operation, .. } if *whose == client => {
                    queue.push_back(runner.definition().operation(operation).map_err(|error| {
                        CaseError(format!("an operation of `{}`: {error}", case.protocol))
                    })?);
                }
                _ => {}
            }
        }
        queue.extend(world.next_operations(client, options.operations));
        waiting.push((client, queue));
    }
    let mut asked = Vec::new();
    while asked.len() < options.operations && waiting.iter().any(|(_, queue)| !queue.is_empty()) {
        let next =
            waiting.iter_mut().filter_map(|(client, queue)| Some((*client, queue.pop_front()?)));
        asked.extend(next);
    }
    asked.truncate(options.operations);
    Ok(asked)
}

/// The predicate of a goal, if it can be evaluated on states of the explorer.
fn asked(goal: &Goal) -> Option<&Predicate> {
    let happens = |kind: EventKind| {
        matches!(
            kind,
            EventKind::Deliver
                | EventKind::Timer
                | EventKind::Note
                | EventKind::Restart
                | EventKind::Sync
                | EventKind::Invoke
                | EventKind::Complete
                | EventKind::Fail
                | EventKind::Unknown
        )
    };
    goal.when.as_ref().filter(|when| {
        goal.after.is_none()
            && when.occurrence == 1
            && when.event.as_ref().is_none_or(|event| happens(event.kind))
    })
}

fn counterexample(
    case: &Case,
    runner: Runner,
    nodes: &Nodes<AnyNode>,
    report: &ReportOf<Nodes<AnyNode>>,
) -> Option<Counterexample> {
    let violated = report.judged.iter().filter(|judged| judged.demand == Demand::Always);
    let path = violated.filter(|judged| judged.finding.is_violated());
    let path = path.into_iter().find_map(|judged| judged.finding.path())?;
    let broken = path.last().broken()?.clone();
    let run = retrace(runner, nodes, path).and_then(|runner| {
        let interventions = runner.interventions().to_vec();
        let report = runner.finish();
        if report.verdict != Verdict::Fail {
            let reason = "a run in which all of that happens does not fail: please report this";
            return Err(CaseError(String::from(reason)));
        }
        Ok((interventions, report))
    });
    let run = run.map(|(interventions, report)| {
        let case = Case { interventions, ..case.clone() };
        (Box::new(case), Box::new(report))
    });
    let steps = path.actions().map(|action| nodes.describe(action)).collect();
    Some(Counterexample { rule: broken.rule, facts: broken.facts, steps, run })
}

/// The summary of an exploration.
fn exploration(
    case: &Case,
    nodes: &Nodes<AnyNode>,
    report: &ReportOf<Nodes<AnyNode>>,
    counterexample: Option<Counterexample>,
    options: &ExploreOptions<'_>,
) -> Exploration {
    let doubt = nodes.judge.as_ref().and_then(Judge::doubt);
    // Everything within the limits was explored, unless there were too many states.
    let is_asked = |bound: Option<Bound>| matches!(bound, None | Some(Bound::Depth(_)));
    let rules = report.judged.iter().filter(|judged| judged.demand == Demand::Always);
    let rules = rules.map(|judged| Found {
        name: judged.property.clone(),
        finding: match &judged.finding {
            Outcome::Holds(_) => Finding::Holds,
            Outcome::Violated(_) => Finding::Violated,
            Outcome::Unknown(bound) if is_asked(Some(*bound)) => Finding::Holds,
            Outcome::Unknown(_) => Finding::Unknown,
        },
    });
    let rules: Vec<Found> = rules.collect();
    let is_broken = rules.iter().any(|rule| rule.finding == Finding::Violated);
    let verdict = match (is_broken, is_asked(report.bound) && doubt.is_none()) {
        (true, _) => Verdict::Fail,
        (false, true) => Verdict::Pass,
        (false, false) => Verdict::Unknown,
    };
    let depth = match report.bound {
        None => Some(report.depth),
        Some(Bound::Depth(depth)) => Some(depth),
        // Not all states at the largest depth were found.
        Some(Bound::States(_)) if options.order == Order::Breadth => {
            Some(report.depth.saturating_sub(1))
        }
        Some(Bound::States(_) | Bound::Boundary | Bound::Violation | Bound::Decided) => None,
    };
    Exploration {
        verdict,
        states: report.states,
        transitions: report.transitions,
        terminal: report.terminal,
        depth,
        bound: report.bound.map(|bound| bound.to_string()),
        doubt,
        rules,
        goals: case.checks.goals.iter().map(|goal| found(goal, nodes, report)).collect(),
        counterexample,
    }
}

/// Whether a goal can be reached.
fn found(goal: &Goal, nodes: &Nodes<AnyNode>, report: &ReportOf<Nodes<AnyNode>>) -> Found {
    let name = goal.name.clone();
    let Some(when) = asked(goal) else { return Found { name, finding: Finding::NotAsked } };
    let is_reached = match (&when.event, &nodes.judge) {
        (Some(_), Some(judge)) => judge.has_seen(&goal.name),
        _ => report.finding(&goal.name).is_some_and(Outcome::is_holding),
    };
    let finding = match (is_reached, report.bound) {
        (true, _) => Finding::Holds,
        (false, None) => Finding::Violated,
        (false, Some(_)) => Finding::Unknown,
    };
    Found { name, finding }
}
