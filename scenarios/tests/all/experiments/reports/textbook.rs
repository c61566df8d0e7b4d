//! The phrases that the results of the textbooks' algorithms must contain, computed from the raw events.

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::Value;

use super::events::{Fact, Fate, Message, Run, int, text};
use super::results::{counted, mean, notes, sent, time};

fn has_restart(run: &Run) -> bool {
    run.faults.iter().any(|fault| fault.what == "restart")
}

/// Whether a restart, or a second crash, has erased what a node had counted. A cost then covers less than the run, or is withheld.
fn has_lost_counts(run: &Run) -> bool {
    let crashes = run.faults.iter().filter(|fault| ["crash", "wipe"].contains(&fault.what));
    has_restart(run) || crashes.count() > 1
}

/// The sentence on entries, with the mean of `messages` among the requests that have left the critical section.
fn entries_with(run: &Run, messages: usize) -> Vec<String> {
    let mut phrases = match notes(run, "Entered").len() {
        0 => vec!["no process enters".into()],
        entries => vec![format!("has {entries} entr")],
    };
    let exits = notes(run, "Exited").len();
    if exits > 0 && !has_lost_counts(run) {
        phrases.push(format!("with {} message", mean(messages, exits)));
    }
    phrases
}

/// A message counts unless its requester has sent or got it during a request that it never finishes.
pub(super) fn entries(run: &Run) -> Vec<String> {
    let last = |kind, node| notes(run, kind).iter().rfind(|it| it.node == node).map(|it| it.event);
    let open_since: BTreeMap<u32, usize> = (1..=run.nodes)
        .filter(|node| last("Requested", *node) > last("Exited", *node))
        .filter_map(|node| Some((node, last("Requested", node)?)))
        .collect();
    let is_finished = |node, event| open_since.get(&node).is_none_or(|since| event < *since);
    let counts = |message: &&Message| {
        if ["Request", "Release", "Relinquish"].contains(&message.kind) {
            is_finished(message.from, message.sent)
        } else {
            message.fate == Fate::Handled && is_finished(message.to, message.ended)
        }
    };
    entries_with(run, run.messages.iter().filter(counts).count())
}

/// Each hop of the token up to the last exit answers one request.
pub(super) fn entries_on_tree(run: &Run) -> Vec<String> {
    let last_exit = notes(run, "Exited").last().map_or(0, |note| note.event);
    let hops = run.messages.iter().filter(|it| it.kind == "Privilege" && it.sent < last_exit);
    entries_with(run, 2 * hops.count())
}

pub(super) fn election(run: &Run) -> Vec<String> {
    let messages = sent(run, "Election") + sent(run, "Probe") + sent(run, "Reply");
    let mut phrases = vec![
        format!("send {messages} election message"),
        counted(sent(run, "Coordinator"), "announcement"),
    ];
    let victories = notes(run, "Elected");
    for process in run.finals.values() {
        let Some(Value::Int(id)) = process.field("elected") else {
            phrases.push("no leader".into());
            continue;
        };
        let victory = victories.iter().rfind(|note| text(&note.value, "id") == id.to_string());
        phrases.extend(victory.map(|note| format!("elected n{}", note.node)));
    }
    phrases
}

/// A broadcast is finished if all running processes have delivered it, and no outbox has a message about it.
pub(super) fn broadcasts(run: &Run) -> Vec<String> {
    let begun = notes(run, "Broadcast");
    if begun.is_empty() {
        return vec!["nothing is broadcast".into()];
    }
    let mut receivers: BTreeMap<String, BTreeSet<u32>> = BTreeMap::new();
    for note in notes(run, "Delivered") {
        receivers.entry(text(&note.value, "id")).or_default().insert(note.node);
    }
    let mut queued = BTreeSet::new();
    for process in run.finals.values() {
        let queue = process.field("outbox").and_then(|outbox| outbox.field("queue"));
        let Some(Value::List(queue)) = queue else { panic!("no queue in {process}") };
        for entry in queue {
            let Value::List(pair) = entry else { panic!("no pair: {entry}") };
            queued.insert(text(&pair[1], "id"));
        }
    }
    receivers.retain(|id, nodes| {
        !queued.contains(id) && run.finals.keys().all(|node| nodes.contains(node))
    });
    let messages = run.messages.iter().filter(|it| receivers.contains_key(&text(&it.value, "id")));
    let mut phrases = vec![format!("of {}", counted(begun.len(), "broadcast"))];
    if receivers.is_empty() {
        phrases.push("none is finished".into());
    } else if !has_lost_counts(run) {
        phrases.push(format!("costs {} message", mean(messages.count(), receivers.len())));
    }
    phrases
}

pub(super) fn held_back(run: &Run) -> Vec<String> {
    let mut phrases = broadcasts(run);
    if !notes(run, "Broadcast").is_empty() {
        phrases.push(match notes(run, "HeldBack").len() {
            0 => "no message is held back".into(),
            count => format!(". {count} deliver"),
        });
    }
    phrases
}

pub(super) fn snapshot(run: &Run, marker: &str, noun: &str) -> Vec<String> {
    let outcome = match notes(run, "Collected").first() {
        Some(note) => format!(
            "complete at {}, with a total of {}: {} in the banks and {} in transit",
            time(run, note),
            int(&note.value, "total"),
            int(&note.value, "balances"),
            int(&note.value, "in_transit"),
        ),
        None => "no snapshot is completed".into(),
    };
    vec![outcome, counted(sent(run, marker), noun)]
}

/// An event of the logical clocks, with the stamps that its causes give it. The run's own stamps are not read.
struct Stamped {
    node: usize,
    lamport: usize,
    vector: Vec<usize>,
}

fn stamped_events(run: &Run) -> Vec<Stamped> {
    let mut events: Vec<Stamped> = vec![];
    let mut indices: BTreeMap<usize, usize> = BTreeMap::new();
    for note in notes(run, "Happened") {
        let node = note.node as usize - 1;
        let previous = events.iter().rfind(|event| event.node == node);
        let sender = run.received(note.event).map(|message| &events[indices[&message.made]]);
        let causes = || previous.into_iter().chain(sender);
        let lamport = causes().map(|cause| cause.lamport).max().unwrap_or(0) + 1;
        let highest = |place: usize| causes().map(|cause| cause.vector[place]).max().unwrap_or(0);
        let mut vector: Vec<usize> = (0..run.nodes as usize).map(highest).collect();
        vector[node] += 1;
        indices.insert(note.event, events.len());
        events.push(Stamped { node, lamport, vector });
    }
    events
}

/// The share of concurrent pairs, and the first such pair whose events have both heard of others and differ in Lamport time.
pub(super) fn concurrency(run: &Run) -> Vec<String> {
    let events = stamped_events(run);
    if events.len() < 2 || has_restart(run) {
        return vec![];
    }
    let are_concurrent = |earlier: &Stamped, later: &Stamped| {
        later.vector[earlier.node] < earlier.vector[earlier.node]
    };
    let has_heard = |event: &Stamped| event.vector.iter().filter(|count| **count > 0).count() > 1;
    let mut concurrent = 0;
    let mut example = None;
    for (place, later) in events.iter().enumerate() {
        let before = &events[..place];
        concurrent += before.iter().filter(|earlier| are_concurrent(earlier, later)).count();
        if example.is_none() && has_heard(later) {
            let latest = |node| before.iter().rfind(|event| event.node == node);
            let rival = (0..run.nodes as usize).filter_map(latest).find(|earlier| {
                are_concurrent(earlier, later)
                    && has_heard(earlier)
                    && earlier.lamport != later.lamport
            });
            example = rival.map(|earlier| [earlier, later]);
        }
    }
    let pairs = events.len() * (events.len() - 1) / 2;
    let share = mean(concurrent * 100, pairs);
    let mut phrases = vec![format!("among {} events, vector clocks find {share}%", events.len())];
    for event in example.into_iter().flatten() {
        phrases.push(format!("event {} of n{} at", event.vector[event.node], event.node + 1));
        if run.nodes <= 8 {
            let entries: Vec<String> = event.vector.iter().map(usize::to_string).collect();
            phrases.push(format!("({})", entries.join(",")));
        }
    }
    if let Some([one, other]) = example.map(|pair| pair.map(|event| event.lamport)) {
        phrases.push(format!("Lamport times are {} and {}", one.min(other), one.max(other)));
    }
    phrases
}

/// A request costs the messages of the view, and in PBFT of the sequence number, in which it was prepared before its client accepted.
pub(super) fn ordered_requests(run: &Run) -> Vec<String> {
    let is_pbft = sent(run, "PrePrepare") > 0;
    let attempt = |value: &Value| {
        let view = value.field("view").or_else(|| value.field("justify")?.field("view"));
        let sequence = if is_pbft { text(value, "sequence") } else { String::new() };
        (view.map(Value::to_string), sequence)
    };
    let prepared = notes(run, "Prepared");
    let attempt_of = |accepted: &&Fact| {
        let command = text(&accepted.value, "command");
        let is_own =
            |it: &&&Fact| it.event <= accepted.event && text(&it.value, "command") == command;
        prepared.iter().rfind(is_own).map(|note| attempt(&note.value))
    };
    let finished: BTreeSet<_> = notes(run, "Accepted").iter().filter_map(attempt_of).collect();
    if finished.is_empty() || has_lost_counts(run) {
        return vec![];
    }
    let orders =
        |message: &&Message| message.kind != "Wish" && finished.contains(&attempt(&message.value));
    let messages = run.messages.iter().filter(orders).count();
    vec![format!("a request costs {} message", mean(messages, finished.len()))]
}
