//! The fewest operations among which a search has those that a question names.

use std::collections::{BTreeMap, BTreeSet};

use orrery_run::checks::{expressions, paths, words_in};
use orrery_sim::client::HistoryKind;
use orrery_sim::erased::{AnyData, AnyProtocol};
use orrery_sim::predicate::{EventFacts, EventKind, EventPattern, Expr, Literal, Root, Who};
use orrery_sim::{ClientId, Predicate, Protocol, Value};

use super::{Exclusion, HUNT, Need};
use crate::explore::start::Start;

/// So many more operations are tried.
const MORE: usize = 16;

/// `start` is that of a search with `bound` operations. `start_with` makes that for another number.
pub(super) fn needed(
    steps: &[Predicate],
    start: &Start,
    bound: usize,
    start_with: &dyn Fn(usize) -> Option<Start>,
) -> Result<Need, Exclusion> {
    let first_with = |is_enough: &dyn Fn(&Start) -> bool| {
        let mut larger = bound + 1..=bound + MORE;
        larger.find(|count| start_with(*count).as_ref().is_some_and(is_enough)).map(|it| it as u32)
    };
    let mut least = 0;
    if let Some(step) = unrequested(steps, start) {
        if start.calm.case().clients.count == 0 {
            return Err(Exclusion::always("this scenario has no clients", "Add --clients 1."));
        }
        least = first_with(&|start| unrequested(steps, start).is_none()).ok_or_else(|| {
            let reason = format!("the clients do not request what `{step}` needs");
            let has_workload = start.calm.case().clients.workload.is_some();
            Exclusion::always(
                reason,
                if has_workload { HUNT } else { "Add a `request` to the plan." },
            )
        })?;
    }

    // A value such as `blue` may come only from a later operation.
    let mut missing = &named_words(steps) - &given_words(start);
    if !missing.is_empty()
        && let Some(largest) = start_with(bound + MORE)
    {
        missing = &missing & &given_words(&largest);
    }
    if missing.is_empty() {
        return Ok(Need { least, named: least });
    }
    let has_all = |start: &Start| {
        unrequested(steps, start).is_none() && missing.is_subset(&given_words(start))
    };
    Ok(Need { least, named: first_with(&has_all).unwrap_or(least) })
}

/// The first step for which the search has too few operations.
fn unrequested<'s>(steps: &'s [Predicate], start: &Start) -> Option<&'s Predicate> {
    let mut open = BTreeMap::new();
    for entry in start.calm.world().history() {
        if let HistoryKind::Invoke(operation) = &entry.what {
            open.insert(entry.operation, (entry.operation.client, operation.clone()));
        } else {
            open.remove(&entry.operation);
        }
    }
    steps.iter().find(|step| {
        let Some(event) = step.event.as_ref().filter(|it| it.kind.is_of_client()) else {
            return false;
        };
        let fitting = || {
            open.values().chain(&start.operations.list).filter(|(client, operation)| {
                covers(event, Some(AnyProtocol::kind(operation).name), Some(*client))
            })
        };
        let matching = fitting().filter(|(_, operation)| may_match(step, operation, start));
        fitting().count() < invocations(steps, event) || matching.count() < step.occurrence as usize
    })
}

fn client_of(event: &EventPattern) -> Option<ClientId> {
    if let Some(Who::Client(client)) = event.on { Some(client) } else { None }
}

/// Whether `event` is about each operation with this name and client.
fn covers(event: &EventPattern, name: Option<&str>, client: Option<ClientId>) -> bool {
    (event.name.is_none() || event.name.as_deref() == name)
        && (client_of(event).is_none() || client_of(event) == client)
}

/// How many operations that `pattern` covers the steps need. One operation can begin in a step and end in a later one.
fn invocations(steps: &[Predicate], pattern: &EventPattern) -> usize {
    let mut begun = 0_usize;
    let mut ended = 0_usize;
    for step in steps {
        if let Some(event) = &step.event
            && event.kind.is_of_client()
            && covers(pattern, event.name.as_deref(), client_of(event))
        {
            let count = if event.kind == EventKind::Invoke { &mut begun } else { &mut ended };
            *count = count.saturating_add(step.occurrence as usize);
            begun = begun.max(ended);
        }
    }
    begun
}

/// False if the step is an invocation whose condition reads only the operation, and this one does not meet it.
fn may_match(step: &Predicate, operation: &AnyData, start: &Start) -> bool {
    let mut step = step.clone();
    let reads_more = paths(&step).any(|path| path.root != Root::Payload);
    match &mut step.event {
        Some(event) if event.kind == EventKind::Invoke && !reads_more => event.on = None,
        _ => return true,
    }
    let payload = || Value::of(operation);
    let facts = EventFacts::new(EventKind::Invoke, AnyProtocol::kind(operation).name);
    step.matches_event(&EventFacts { payload: Some(&payload), ..facts }, start.calm.world())
}

fn named_words(steps: &[Predicate]) -> BTreeSet<String> {
    let words = steps.iter().flat_map(expressions).flat_map(|expr| match expr {
        Expr::Literal(Literal::Text(text)) => words_in(&Value::of(text)),
        _ => vec![],
    });
    words.collect()
}

/// The words that parameters and operations give to the nodes in this search.
fn given_words(start: &Start) -> BTreeSet<String> {
    let mut values = vec![Value::of(&start.calm.case().parameters)];
    values.extend(start.operations.list.iter().map(|(_, operation)| Value::of(operation)));
    for entry in start.calm.world().history() {
        if let HistoryKind::Invoke(operation) = &entry.what {
            values.push(Value::of(operation));
        }
    }
    values.iter().flat_map(words_in).collect()
}
