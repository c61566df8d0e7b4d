//! Finds out whether the nodes still serve requests. A history without the answer that was wrong is always consistent.
//!
//! A correct fix may refuse that request, or let it wait during the faults. So the requests are repeated after the faults.

use std::collections::BTreeSet;

use orrery_run::protocol::Definition;
use orrery_run::runner::Runner;
use orrery_run::spec::{Case, CaseError, Checks, PlanItem, RunOptions};
use orrery_run::verdict::FailureKind;
use orrery_sim::client::HistoryKind;
use orrery_sim::erased::{AnyData, AnyNode, AnyProtocol};
use orrery_sim::ledger::Family;
use orrery_sim::plan::{Action, Target, Trigger};
use orrery_sim::{ClientId, Duration, NodeId, Protocol, SimTime, World};

use super::record::SavedFailure;

/// So many requests are repeated for each node, within so many events in all.
const REQUESTS: usize = 12;
const EVENTS: u64 = 10_000;
/// The pause after a request that has not succeeded. The nodes may still be recovering.
const PAUSE: Duration = Duration::from_millis(200);
/// The time for which the nodes recover before reads are repeated, and the time that these then have.
const REST: Duration = Duration::from_secs(4);

/// An operation of a run.
pub(super) struct Request {
    pub client: ClientId,
    pub operation: AnyData,
    pub has_succeeded: bool,
}

impl Request {
    pub(super) fn kind(&self) -> &'static str {
        AnyProtocol::kind(&self.operation).name
    }
}

/// The operations of a run, in the order of their invocations.
pub(super) fn requests(world: &World<AnyNode>) -> Vec<Request> {
    let successes = world.history().iter().filter(|it| matches!(it.what, HistoryKind::Ok(_)));
    let successes: BTreeSet<_> = successes.map(|it| it.operation).collect();
    let mut requests = vec![];
    for entry in world.history() {
        if let HistoryKind::Invoke(operation) = &entry.what {
            requests.push(Request {
                client: entry.operation.client,
                operation: operation.clone(),
                has_succeeded: successes.contains(&entry.operation),
            });
        }
    }
    requests
}

/// The number of operations that have succeeded from `start` on.
pub(super) fn successes_since(world: &World<AnyNode>, start: SimTime) -> usize {
    let recent = world.history().iter().filter(|entry| entry.time >= start);
    recent.filter(|entry| matches!(entry.what, HistoryKind::Ok(_))).count()
}

/// The actions that end all faults.
pub(super) fn repairs<O>(runner: &Runner) -> Vec<Action<O>> {
    let nodes = runner.case().nodes;
    let may_restart = runner.definition().fault_model(nodes).families.contains(&Family::Restart);
    let mut actions = vec![Action::Calm];
    for node in NodeId::all(nodes) {
        if runner.world().is_paused(node) {
            actions.push(Action::Resume(Target::Node(node)));
        } else if may_restart && runner.world().node(node).is_none() {
            actions.push(Action::Restart(Target::Node(node)));
        }
    }
    actions
}

/// The case of the `fitted` run, followed by the end of all faults and by the reads that it has not served. `None` if there are
/// no such reads, or if the saved rule is not about the history. No write is repeated, because it would hide a lost one.
pub(super) fn with_repeated_reads(saved: &SavedFailure, fitted: &Runner) -> Option<Case> {
    if !matches!(saved.kind(), FailureKind::Linearizability | FailureKind::History) {
        return None;
    }
    let reads = fitted.definition().test_settings().reads;
    let mut unserved = requests(fitted.world());
    unserved.retain(|it| !it.has_succeeded && reads.contains::<AnyProtocol>(&it.operation));
    if unserved.is_empty() {
        return None;
    }
    let mut case = fitted.case().clone();
    let end = if case.stop_at == SimTime::MAX { fitted.world().now() } else { case.stop_at };
    let rested = end.saturating_add(REST);
    let item = |at, action: Action<_>| PlanItem::new(Trigger::At(at), action);
    case.plan.items.extend(repairs(fitted).into_iter().map(|action| item(end, action)));
    for Request { client, operation, .. } in unserved.into_iter().rev().take(REQUESTS) {
        let operation = serde_json::to_value(&operation).ok()?;
        case.plan.items.push(item(rested, Action::Request { client, operation, to: None }));
    }
    case.clients.until = case.clients.until.min(end);
    case.stop_at = rested.saturating_add(REST);
    Some(case)
}

/// Why the history of the `fitted` run says nothing about the saved rule. `None` if it does, or if the rule is not about it.
pub(super) fn why_unserved(
    definition: &dyn Definition,
    saved: &SavedFailure,
    fitted: &Runner,
) -> Result<Option<String>, CaseError> {
    let is_of_history = match saved.kind() {
        FailureKind::Linearizability | FailureKind::History => true,
        FailureKind::Panic => fitted.case().checks.judged().next().is_some(),
        _ => false,
    };
    let has_no_service = saved.succeeded.as_ref().is_some_and(Vec::is_empty);
    if !is_of_history || has_no_service || fitted.world().history().is_empty() {
        return Ok(None);
    }
    let mut runner = after_faults(definition, fitted)?;
    let last_event = runner.world().events() + EVENTS;
    wait_for_clients(&mut runner, last_event);
    // Some requests may have waited behind an open one until now.
    let requests = requests(runner.world());
    let mut missing: BTreeSet<&str> = requests.iter().map(Request::kind).collect();
    let served = requests.iter().filter(|request| request.has_succeeded).count();
    // An operation such as `acquire` rightly succeeds only once, unless another kind of operation undoes it.
    let may_refuse = served == requests.len() || served > 0 && missing.len() == 1;
    if may_refuse {
        missing.clear();
    } else if let Some(succeeded) = &saved.succeeded {
        missing.retain(|kind| succeeded.iter().any(|it| it == kind));
    }
    // With more answers than nodes, some node has answered twice.
    let nodes = fitted.case().nodes as usize;
    let mut answers = 0;
    for request in repetitions(&requests).take(REQUESTS * nodes + 2 * requests.len()) {
        match repeat(&mut runner, request, last_event) {
            Some(HistoryKind::Ok(_)) => {
                answers += 1;
                missing.remove(request.kind());
            }
            Some(HistoryKind::Fail) if may_refuse => answers += 1,
            _ => pause(&mut runner, last_event),
        }
        if missing.is_empty() && answers > nodes {
            return Ok(None);
        }
    }
    Ok(Some(match missing.first() {
        Some(kind) => format!("no `{kind}` succeeds, even when it is repeated after the faults"),
        None => "the nodes stop serving requests, even after the faults".into(),
    }))
}

/// The fitted run once more, followed by the end of all faults. Nothing checks it, because a check may expect unique values.
fn after_faults(definition: &dyn Definition, fitted: &Runner) -> Result<Runner, CaseError> {
    let mut case =
        Case { stop_at: SimTime::MAX, checks: Checks::default(), ..fitted.case().clone() };
    case.checks.invariants = Some(vec![]);
    case.clients.until = case.clients.until.min(fitted.case().stop_at);
    let mut runner = Runner::new(definition, &case, &RunOptions::default())?;
    while runner.world().events() < fitted.world().events() && runner.step() {}
    for action in repairs(&runner) {
        runner.act(action);
    }
    Ok(runner)
}

/// The requests again and again. One that has not succeeded follows each of them, because it may need a certain state.
fn repetitions(requests: &[Request]) -> impl Iterator<Item = &Request> {
    let mut unserved = requests.iter().filter(|it| !it.has_succeeded).cycle();
    requests.iter().cycle().flat_map(move |request| [Some(request), unserved.next()]).flatten()
}

/// Invokes the operation of `request` again. Returns how it has ended.
fn repeat(
    runner: &mut Runner,
    request: &Request,
    last_event: u64,
) -> Option<HistoryKind<AnyProtocol>> {
    let before = runner.world().history().len();
    let operation = request.operation.clone();
    runner.act(Action::Request { client: request.client, operation, to: None });
    wait_for_clients(runner, last_event);
    let history = runner.world().history();
    history.range(before..history.len()).next_back().map(|entry| entry.what.clone())
}

fn pause(runner: &mut Runner, last_event: u64) {
    let end = runner.world().now().saturating_add(PAUSE);
    let is_due = |world: &World<AnyNode>| world.next_time().is_some_and(|next| next <= end);
    while runner.world().events() < last_event && is_due(runner.world()) && runner.step() {}
}

fn wait_for_clients(runner: &mut Runner, last_event: u64) {
    while runner.world().events() < last_event
        && !runner.world().are_clients_idle()
        && runner.step()
    {}
}
