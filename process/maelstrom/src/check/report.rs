//! Formats operations and violations as text.

use orrery_check::text::{event_time, quotient};

use crate::json::{brief, entries, kind};
use crate::template::FILL;
use crate::{Finding, Json, Operation, Outcome, Violation};

/// How many operations a violation names besides the wrong one.
const NAMED: usize = 5;

/// Returns a violation that says `what` is wrong with a reply, which contradicts the `others`.
pub(super) fn violated(
    rule: &str,
    what: String,
    wrong: &Operation,
    others: &[&Operation],
) -> Finding {
    let mut facts = vec![what, describe(wrong)];
    let others = others.iter().filter(|other| other.invoked != wrong.invoked);
    facts.extend(others.take(NAMED).map(|other| describe(other)));
    Finding::Violated(Violation { rule: rule.to_owned(), facts, at: wrong.end(), picture: None })
}

/// Returns a line such as `n2 answered c2's read with value=3 at 1.500000s (#17)`.
pub(crate) fn describe(operation: &Operation) -> String {
    let Operation { client, request, invoked, .. } = operation;
    // The reply to a transaction repeats its steps.
    let is_repeated = kind(operation.reply()) == "txn_ok";
    let asked = match fields(request) {
        fields if fields.is_empty() || is_repeated => format!("c{client}'s {}", kind(request)),
        fields => format!("c{client}'s {} {fields}", kind(request)),
    };
    let (what, at) = match &operation.outcome {
        Outcome::Ok(reply) if kind(reply) == "error" => {
            (format!("answered {asked} with error {}", brief(&reply["code"])), operation.end())
        }
        Outcome::Ok(reply) if fields(reply).is_empty() => {
            (format!("acknowledged {asked}"), operation.end())
        }
        Outcome::Ok(reply) => (format!("answered {asked} with {}", fields(reply)), operation.end()),
        Outcome::Fail => (format!("refused {asked}"), operation.end()),
        Outcome::Unknown => (format!("gave no definite answer after it got {asked}"), *invoked),
    };
    format!("{} {what} at {} (#{})", operation.server(), event_time(at.time), at.event)
}

/// Returns a request with its result, such as `send(key="a" msg=1) -> offset=0`.
pub(crate) fn call(operation: &Operation) -> String {
    let result = match fields(operation.reply()) {
        _ if !operation.is_ok() => String::from("?"),
        fields if fields.is_empty() => String::from("ok"),
        fields => fields,
    };
    format!("{}({}) -> {result}", kind(&operation.request), fields(&operation.request))
}

fn fields(body: &Json) -> String {
    let shown = entries(body).filter(|(key, _)| !matches!(*key, "type" | FILL));
    let fields = shown.map(|(key, value)| match key {
        "txn" | "echo" => value.to_string(),
        _ => format!("{}={value}", key.escape_debug()),
    });
    brief(&fields.collect::<Vec<_>>().join(" "))
}

pub(super) fn seconds(nanoseconds: u64) -> String {
    quotient(nanoseconds, 1_000_000_000) + "s"
}
