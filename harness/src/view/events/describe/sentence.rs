//! Makes the sentences of the narration.

use orrery_sim::predicate::EventFacts;
use orrery_sim::step::{Arrival, Event, Outcome};
use orrery_sim::{Labelled, Node, NodeId, Value, World};

use crate::run::notation::words::Words;
use crate::view::events::network::Cuts;

/// Adds to the `note` of the last event what no predicate can see: that a request is a retry, or that its node does not run.
pub(super) fn with_request<N: Node>(world: &World<N>, note: Option<String>) -> Option<String> {
    let step = world.last();
    let Event::Ask { operation, node, attempt, arrival, payload: Some(payload), .. } = &step.event
    else {
        return note;
    };
    let client = operation.client;
    if *attempt == 1 {
        return match arrival {
            Arrival::Down => Some(format!("{client} asks {node}, which is down")),
            Arrival::Waits => Some(format!("{client} asks {node}. The request waits in its inbox")),
            _ => note,
        };
    }
    let request = Words::new(world, true).of(Labelled::Operation(payload));
    let retry = format!("{client} retries {request} at {node}");
    match note {
        Some(note) => Some(format!("{retry}. {note}")),
        None if step.outcomes.iter().any(|outcome| matches!(outcome, Outcome::Sent { .. })) => {
            Some(retry)
        }
        // Without a leader, a client is turned away many times in a second.
        None => None,
    }
}

/// A value as a sentence has it: `3` for the term `t3`, and for the output `Value(3)`.
pub(super) fn plain(value: &Value) -> String {
    match value {
        Value::Id(kind, number) if !["NodeId", "ClientId"].contains(kind) => number.to_string(),
        Value::Variant(_, inner) if matches!(**inner, Value::Text(_) | Value::Int(_)) => {
            plain(inner)
        }
        _ => value.to_string(),
    }
}

/// A value after the words `before`. A number loses its prefix if they name its kind: `term 3`, not `term t3`.
pub(super) fn in_context(value: &Value, before: &str) -> String {
    let noun = before.split_whitespace().next_back().unwrap_or_default();
    match value {
        Value::Id(kind, _) if kind.eq_ignore_ascii_case(noun) => plain(value),
        Value::Variant(name, _) if *name == "Value" => plain(value),
        Value::List(items) if matches!(items[..], [Value::Id("NodeId", _)]) => plain(&items[0]),
        _ => value.to_string(),
    }
}

/// Replaces the names in the braces of a sentence by fields of the event, and `{network}` by the condition of the network.
pub(super) fn fill<N: Node>(
    sentence: &str,
    fact: Option<&EventFacts<'_>>,
    world: &World<N>,
    show: fn(&Value, &str) -> String,
) -> String {
    let mut filled = String::new();
    let mut rest = sentence;
    while let Some((before, after)) = rest.split_once('{') {
        filled.push_str(before);
        let Some((name, tail)) = after.split_once('}') else {
            filled.push('{');
            rest = after;
            continue;
        };
        match fact.and_then(|fact| field(fact, name, &|value| show(value, before))) {
            Some(value) => filled.push_str(&value),
            None if name == "network" => {
                filled.push_str(Cuts::of_world(world).condition(world.node_count()));
            }
            None => filled.extend(["{", name, "}"]),
        }
        rest = tail;
    }
    filled.push_str(rest);
    filled
}

fn field(fact: &EventFacts<'_>, name: &str, show: &dyn Fn(&Value) -> String) -> Option<String> {
    let node = |id: Option<NodeId>| id.map(|id| id.to_string());
    match name {
        "node" if fact.node.is_some() => node(fact.node),
        "from" if fact.from.is_some() => node(fact.from),
        "to" if fact.to.is_some() => node(fact.to),
        "client" if fact.client.is_some() => fact.client.map(|client| client.to_string()),
        "name" => Some(fact.name.to_string()),
        _ => {
            let payload = fact.payload.map(|payload| payload())?;
            if name == "payload" {
                return Some(show(&payload));
            }
            let mut value = &payload;
            for step in name.split('.') {
                value = value.field(step)?;
            }
            Some(show(value))
        }
    }
}
