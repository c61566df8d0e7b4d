//! Connects the engine's clients with workloads: what they ask, and how their history is checked.

use std::collections::BTreeMap;
use std::sync::Arc;

use orrery_maelstrom::{Extent, Finding, Moment, Operation, Outcome, Test, numbers};
use orrery_run::histories::Judgement;
use orrery_run::verdict::{Failure, FailureKind};
use orrery_sim::borrowed::HistoryRef;
use orrery_sim::client::{Completion, Generator, HistoryKind};
use orrery_sim::random::Draw;
use orrery_sim::registration::Workload;
use orrery_sim::{ClientId, OperationId};
use serde_json::{Value as Json, json};

use crate::body::{Body, OfBodies, Reply};
use crate::from_replies::{self, FromReplies};
use crate::parameters::Parameters;

/// The values that a request may have, by its type and their key.
pub(crate) type RequestValues = BTreeMap<String, BTreeMap<String, Vec<Json>>>;

/// Generates requests of the types in the mix: those of `test` or of `request_values`, or else requests with a key and a value.
pub(crate) fn generator(
    test: Option<Test>,
    parameters: &Parameters,
    workload: &Workload,
) -> Result<Generator<Body>, String> {
    let values = parameters.request_values.clone().unwrap_or_default();
    let has_equal_values = parameters.equal_values == Some(true);
    let Workload { keys, mix } = workload.clone();
    if let Some(workload) = test.as_ref().map(|test| test.workload)
        && let Some(kind) = mix.keys().find(|kind| !workload.operations().contains(&kind.as_str()))
    {
        let (name, known) = (workload.name(), workload.operations().join(", "));
        return Err(format!("the workload {name} has no operation `{kind}`: it has {known}"));
    }
    if test.is_some() && !values.is_empty() {
        return Err(String::from("a workload makes its own requests: leave `request_values` out"));
    }
    if let Some((key, _)) = values.values().flatten().find(|(_, list)| list.is_empty()) {
        return Err(format!("`{key}` in `request_values` is empty: write at least one value"));
    }
    Ok(Arc::new(move |client, number, draw| {
        let kind = choose(&mix, draw)?;
        Some(Body::of(match &test {
            Some(test) => test.generate(kind, client.0, number, &mut |bound| draw.below(bound)),
            None if values.contains_key(kind) => drawn(kind, &values[kind], draw),
            None if has_equal_values => {
                keyed(kind, draw.below(keys.into()), ClientId(0), number / 2)
            }
            None => keyed(kind, draw.below(keys.into()), client, number),
        }))
    }))
}

fn choose<'m>(mix: &'m BTreeMap<String, u32>, draw: &mut Draw<'_>) -> Option<&'m str> {
    let total: u64 = mix.values().copied().map(u64::from).sum();
    let mut left = draw.below(total.max(1));
    for (kind, share) in mix {
        match left.checked_sub(u64::from(*share)) {
            Some(rest) => left = rest,
            None => return Some(kind),
        }
    }
    None
}

fn drawn(kind: &str, values: &BTreeMap<String, Vec<Json>>, draw: &mut Draw<'_>) -> Json {
    let mut pick = |list: &[Json]| list[draw.below(list.len() as u64) as usize].clone();
    let fields = values.iter().map(|(key, list)| (key.as_str(), pick(list)));
    fields.chain([("type", kind.into())]).collect()
}

/// A request without a workload. Its value is made of the client and the number.
fn keyed(kind: &str, key: u64, client: ClientId, number: u64) -> Json {
    let key = format!("k{key}");
    let value = |number: u64| u64::from(client.0) * 1_000_000 + number;
    match kind {
        "get" | "read" | "delete" | "dequeue" | "pop" => json!({"type": kind, "key": key}),
        "put" | "append" => {
            json!({"type": kind, "key": key, "value": format!("{client}.{number}")})
        }
        "cas" => {
            let [expected, new] =
                [number.saturating_sub(1), number].map(|number| format!("{client}.{number}"));
            json!({"type": kind, "key": key, "expected": expected, "new": new})
        }
        _ => json!({"type": kind, "key": key, "value": value(number)}),
    }
}

/// Reads a request as scenarios write it.
pub(crate) fn request(test: Option<&Test>, written: &Json) -> Result<Body, String> {
    let request = Body::of_operation(written)?;
    test.map_or(Ok(()), |test| test.check_request(request.json()))?;
    Ok(request)
}

/// Fills in the requests that depend on earlier replies.
pub(crate) fn completion<P: OfBodies>(
    test: Option<&Test>,
    sources: Option<&FromReplies>,
) -> Option<Completion<P>> {
    match test {
        Some(test) => Some(completion_of_workload(test.clone())),
        None => sources.cloned().map(from_replies::completion),
    }
}

fn completion_of_workload<P: OfBodies>(test: Test) -> Completion<P> {
    Completion::new(move |client, request: Body, history: HistoryRef<'_, P>| {
        let mut earlier = history.iter().enumerate().rev().filter_map(|(place, entry)| {
            let reply = match entry.what {
                HistoryKind::Invoke(_) => return None,
                HistoryKind::Ok(Reply(reply)) => Some(Arc::clone(reply.json())),
                HistoryKind::Fail | HistoryKind::Info => None,
            };
            let request = request_before(history, place, entry.operation)?;
            Some((entry.operation.client.0, Arc::clone(request.json()), reply))
        });
        test.complete(client.0, request.json(), &mut earlier).map_or(request, Body::of)
    })
}

/// The request of the operation that ends at `place`.
pub(crate) fn request_before<P: OfBodies>(
    history: HistoryRef<'_, P>,
    place: usize,
    id: OperationId,
) -> Option<&Body> {
    let mut asked = (0..place).rev().filter_map(|place| history.asked(place));
    asked.find(|(asked_id, _)| *asked_id == id).map(|(_, request)| request)
}

/// The history with each request beside its outcome.
pub(crate) fn operations<P: OfBodies>(history: HistoryRef<'_, P>) -> Vec<Operation> {
    let (mut operations, mut open) = (Vec::<Operation>::new(), BTreeMap::new());
    for (position, entry) in history.iter().enumerate() {
        let moment = Moment { time: entry.time.as_nanos(), event: entry.event, position };
        let outcome = match entry.what {
            HistoryKind::Invoke(request) => {
                open.insert(entry.operation, operations.len());
                operations.push(Operation {
                    client: entry.operation.client.0,
                    node: entry.node.map(|node| node.0),
                    request: Arc::clone(request.json()),
                    invoked: moment,
                    ended: None,
                    outcome: Outcome::Unknown,
                });
                continue;
            }
            HistoryKind::Ok(Reply(reply)) => Outcome::Ok(Arc::clone(reply.json())),
            HistoryKind::Fail => Outcome::Fail,
            HistoryKind::Info => Outcome::Unknown,
        };
        if let Some(place) = open.remove(&entry.operation) {
            (operations[place].ended, operations[place].outcome) = (Some(moment), outcome);
        }
    }
    operations
}

/// Checks the history by the rules of the workload.
pub(crate) fn judge(
    test: &Test,
    operations: &[Operation],
    extent: Extent,
    entries: Option<&[u32]>,
) -> Judgement {
    let source = || format!("workload {}", test.workload.name());
    match orrery_maelstrom::internal::judge_with_entries(test, operations, extent, entries) {
        Finding::Holds => Judgement::Holds,
        Finding::Unknown(reason) => Judgement::Unknown(reason),
        Finding::Violated(violation) => {
            let mut failure = Failure::new(FailureKind::History, &violation.rule, &source())
                .with_facts(violation.facts)
                .at(violation.at.event, violation.at.time);
            failure.picture = violation.picture;
            Judgement::Violated(Box::new(failure))
        }
    }
}

/// The error for the first reply that does not answer its request to a key-value store. Files may omit what it lacks, so the
/// model would accept it.
pub(crate) fn unfit_reply<P: OfBodies>(model: &str, history: HistoryRef<'_, P>) -> Option<String> {
    if model != "kv" {
        return None;
    }
    for Operation { request, outcome, .. } in operations(history) {
        let Outcome::Ok(reply) = outcome else { continue };
        let kind = |body: &Json| body["type"].as_str().unwrap_or_default().to_lowercase();
        let fits = match (kind(&request).as_str(), kind(&reply).as_str()) {
            ("get", "get_ok") | ("put" | "append", "put_ok" | "append_ok") => true,
            ("cas", "cas_ok") => reply["swapped"].is_boolean(),
            ("delete", "delete_ok") => reply["deleted"].is_boolean(),
            _ => false,
        };
        if !fits {
            return Some(format!(
                "the model `kv` does not know {} as a reply to `{}`: it has get_ok with `value`, put_ok, append_ok, \
                 cas_ok with `swapped` and delete_ok with `deleted`",
                numbers::write(reply.to_string()),
                kind(&request)
            ));
        }
    }
    None
}
