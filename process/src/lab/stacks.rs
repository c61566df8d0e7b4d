//! Shortens Go's stack traces to the calls in the solution.

use orrery_run::text::traceback::{Frame, reason_of_go};
use orrery_run::verdict::verbatim;

use crate::breach::{Breach, shortened};
use crate::node::ProcessNode;

/// The most goroutines, and the most calls of each, that are shown.
const GOROUTINES: usize = 12;
const CALLS: usize = 6;

/// Where the goroutines of a server wait.
pub(super) fn waiting(node: &ProcessNode) -> Vec<String> {
    let output = node.aside(r#"{"type":"goroutines"}"#);
    let stacks = output.lines.iter().find_map(|line| line.body.json()["stacks"].as_str());
    let lines = goroutines(stacks.unwrap_or_default());
    let heading = lines.first().map(|_| format!("the goroutines of {}:", node.id));
    heading.into_iter().chain(lines).collect()
}

/// Why a server has ended, and where.
pub(super) fn last_words(node: &ProcessNode, breach: &Breach) -> Vec<String> {
    let ProcessNode { id, printed, .. } = node;
    let Some(reason) = printed.lines().find_map(reason_of_go) else {
        let calls =
            breach.facts.iter().filter(|fact| Some(*fact) != breach.expectation.as_ref()).cloned();
        let last = printed.lines().next_back().map(|it| format!("it printed: {}", shortened(it)));
        return [format!("{id} {}", breach.what)].into_iter().chain(calls).chain(last).collect();
    };
    [vec![format!("{id} panics: {}", verbatim(&shortened(reason)))], goroutines(printed)].concat()
}

/// A line for each different stack.
fn goroutines(trace: &str) -> Vec<String> {
    let mut all: Vec<(String, usize)> = vec![];
    for stack in trace.split("\n\n").filter_map(goroutine) {
        match all.iter_mut().find(|(known, _)| *known == stack) {
            Some((_, count)) => *count += 1,
            None => all.push((stack, 1)),
        }
    }
    // The goroutine that holds a lock is among those that wait for none.
    all.sort_by_key(|(stack, _)| stack.contains("Mutex"));
    let line = |(stack, count)| match count {
        1 => format!("  {stack}"),
        _ => format!("  {stack} ({count} goroutines)"),
    };
    all.into_iter().take(GOROUTINES).map(line).collect()
}

fn goroutine(stack: &str) -> Option<String> {
    let lines: Vec<&str> = stack.strip_prefix("goroutine ")?.lines().collect();
    let state = lines.first()?.split(['[', ']', ',']).nth(1)?;
    let state =
        if stack.contains("(*ClientEnd).Call") && state != "running" { "Call" } else { state };
    let calls = lines.windows(2).filter_map(|call| {
        let Frame { function, place, .. } = Frame::of_go(call[0], call[1])?;
        let function = function.strip_prefix("lab/").filter(|it| !it.starts_with("labrpc."))?;
        let function = function.split_once('.')?.1;
        let place = place.split_whitespace().next()?.strip_prefix("lab/")?;
        // Several packages of a key/value lab have a `server.go`.
        let place = place.strip_prefix("raft/").or(place.strip_prefix("raft1/")).unwrap_or(place);
        let function = function.trim_start_matches("(*Raft).");
        (!function.starts_with("orrery")).then(|| format!("{function} at {place}"))
    });
    let calls: Vec<String> = calls.take(CALLS).collect();
    (!calls.is_empty()).then(|| format!("[{state}] {}", calls.join(", from ")))
}
