//! Makes the sentences of the narration.

use orrery_run::notation::words::Words;
use orrery_sim::predicate::EventFacts;
use orrery_sim::step::{Arrival, Event, Outcome};
use orrery_sim::text::{joined, separated};
use orrery_sim::{Labelled, Node, NodeId, Value, World};

use crate::events::network::Cuts;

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

/// A value as a sentence has it: `3` for the term `t3`, and for the output `Value(3)`; `x and y` for `Elements([x, y])`.
pub(super) fn plain(value: &Value) -> String {
    match value {
        Value::Id(kind, number) if !["NodeId", "ClientId"].contains(kind) => number.to_string(),
        Value::Variant("Value", inner) => plain(inner),
        Value::Variant(_, inner)
            if matches!(**inner, Value::Text(_) | Value::Int(_) | Value::List(_)) =>
        {
            plain(inner)
        }
        _ => spoken(value),
    }
}

/// A value after the words `before`. A number loses its prefix if they name its kind: `term 3`, not `term t3`.
pub(super) fn in_context(value: &Value, before: &str) -> String {
    let noun = before.split_whitespace().next_back().unwrap_or_default();
    match value {
        Value::Id(kind, _) if kind.eq_ignore_ascii_case(noun) => plain(value),
        Value::Variant(name, inner) if *name == "Value" || matches!(**inner, Value::List(_)) => {
            plain(value)
        }
        _ => spoken(value),
    }
}

/// Any value in words that can be read aloud: `n1, n2 and n5` for a list, `3 for n1 and 4 for n2` for a map, and
/// `(round 2, proposer n1)` for a struct.
fn spoken(value: &Value) -> String {
    let enumerated = |items: Vec<String>| {
        if items.is_empty() { "none".into() } else { joined(&items, "and") }
    };
    match value {
        Value::Null => "none".into(),
        Value::Bool(_) | Value::Int(_) | Value::Text(_) | Value::Id(..) => value.to_string(),
        Value::List(items) => enumerated(items.iter().map(spoken).collect()),
        Value::Map(pairs) => enumerated(
            pairs
                .iter()
                .map(|(key, value)| format!("{} for {}", spoken(value), spoken(key)))
                .collect(),
        ),
        Value::Struct(name, fields) if fields.is_empty() => (*name).into(),
        Value::Struct(_, fields) => {
            let fields = fields.iter().map(|(name, value)| {
                format!("{} {}", name.replace('_', " "), in_context(value, name))
            });
            format!("({})", separated(fields, ", "))
        }
        Value::Variant(name, inner) => match &**inner {
            Value::Null => (*name).into(),
            Value::Struct(_, fields) if fields.is_empty() => (*name).into(),
            inner => format!("{name} {}", spoken(inner)),
        },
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

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use serde::Serialize;

    use super::*;

    #[derive(Serialize)]
    enum Command {
        Stop,
        Move { by_nodes: Vec<NodeId>, limit: Option<u8> },
    }

    #[test]
    fn collections_and_structs_are_told_in_words() {
        let nodes = [NodeId(5), NodeId(4), NodeId(1)];
        assert_eq!(plain(&Value::of(&nodes)), "n5, n4 and n1");
        assert_eq!(plain(&Value::of(&nodes[..1])), "n5");
        assert_eq!(plain(&Value::of(&nodes[..0])), "none");
        let elements = Value::Variant("Elements", Box::new(Value::of(&["x", "y"])));
        assert_eq!(in_context(&Value::Variant("Value", Box::new(elements)), "reads"), "x and y");
        let counts = BTreeMap::from([(NodeId(1), 3), (NodeId(2), 4)]);
        assert_eq!(plain(&Value::of(&counts)), "3 for n1 and 4 for n2");
        let commands =
            [Command::Stop, Command::Move { by_nodes: nodes[..2].to_vec(), limit: None }];
        assert_eq!(plain(&Value::of(&commands)), "Stop and Move (by nodes n5 and n4, limit none)");
    }
}
