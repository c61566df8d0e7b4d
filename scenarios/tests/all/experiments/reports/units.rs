//! Finds the elections, entries, ballots, transactions and requests in the events.

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::Value;

use super::english::Nodes;
use super::events::{Fact, Run, int, nodes, text};
use super::spreading;

#[derive(Default)]
pub(super) struct Unit {
    pub noun: &'static str,
    pub name: String,
    /// What its messages are about: a term, ballot, transaction, request, key or member.
    pub topic: String,
    /// Its place in a log, or among the units of its topic.
    pub index: i128,
    pub steps: Vec<Step>,
    /// `open`, or the name of the step that has ended it.
    pub outcome: &'static str,
    /// The event of its outcome.
    pub end: Option<usize>,
    /// The times in which a node tried to get a quorum for it.
    pub waits: Vec<Wait>,
}

#[derive(Clone, Default)]
pub(super) struct Step {
    pub name: &'static str,
    pub event: usize,
    pub node: u32,
    pub text: String,
    pub nodes: Nodes,
}

#[derive(Clone, Copy)]
pub(super) struct Wait {
    pub node: u32,
    pub from: usize,
    /// `None` if it lasts to the end.
    pub to: Option<usize>,
}

impl Step {
    pub(super) fn new(name: &'static str, event: usize, node: u32) -> Self {
        Self { name, event, node, ..Self::default() }
    }

    pub(super) fn of(name: &'static str, fact: &Fact) -> Self {
        Self::new(name, fact.event, fact.node)
    }

    pub(super) fn with(self, text: String) -> Self {
        Self { text, ..self }
    }
}

impl Unit {
    pub(super) fn new(noun: &'static str, name: String, topic: String, first: Step) -> Self {
        Self { noun, name, topic, steps: vec![first], outcome: "open", ..Self::default() }
    }

    pub(super) fn begin(&self) -> usize {
        self.steps[0].event
    }

    pub(super) fn all(&self, name: &str) -> impl Iterator<Item = &Step> {
        self.steps.iter().filter(move |step| step.name == name)
    }

    pub(super) fn first(&self, name: &str) -> Option<&Step> {
        self.all(name).next()
    }

    pub(super) fn who(&self, name: &str) -> Nodes {
        self.all(name).map(|step| step.node).collect()
    }

    /// Ends it with the first of these steps that it has.
    pub(super) fn conclude(&mut self, outcomes: &[&'static str]) {
        if let Some(name) = outcomes.iter().find(|name| self.first(name).is_some()) {
            self.outcome = name;
            self.end = self.first(name).map(|step| step.event);
        }
    }

    /// Whether the run may have ended before it had its chance.
    pub(super) fn is_under_way(&self, run: &Run) -> bool {
        let is_waiting = self.waits.is_empty() || self.waits.iter().any(|it| it.to.is_none());
        self.outcome == "open" && run.is_recent(self.begin()) && is_waiting
    }
}

pub(super) fn find(run: &Run) -> Vec<Unit> {
    let mut units = match run.protocol.as_str() {
        "raft" => raft(run),
        "paxos" => paxos(run),
        "multi-paxos" => multi_paxos(run),
        "commit" => transactions(run),
        "two-phase-commit" => only_transaction(run),
        "swim" => spreading::swim(run),
        "epidemic-database" => spreading::updates(run),
        _ => requests(run),
    };
    units.sort_by_key(Unit::begin);
    units
}

/// The ballot in a field, as `3.n1`.
fn ballot(value: &Value, field: &str) -> Option<String> {
    Some(match value.field(field)? {
        Value::Text(text) => text.trim_start_matches('b').into(),
        ballot => format!("{}.n{}", int(ballot, "round"), int(ballot, "proposer")),
    })
}

/// The name of a transaction.
pub(super) fn transaction(tx: &Value) -> String {
    let number = int(tx, "number");
    match (int(tx, "coordinator"), int(tx, "incarnation")) {
        (1, 0) => format!("tx{number}"),
        (node, 0) => format!("tx{number}@n{node}"),
        (node, life) => format!("tx{number}@n{node}.{life}"),
    }
}

/// The transaction, ballot or term that a note or a message names.
pub(super) fn topic(value: &Value) -> Option<String> {
    if let Some(tx) = value.field("tx") {
        return Some(transaction(tx));
    }
    let term = value.field("term").and_then(Value::as_int).map(|term| term.to_string());
    term.or_else(|| ballot(value.field("proposal").unwrap_or(value), "ballot"))
}

/// Adds a step to the last unit that `is_meant` accepts.
pub(super) fn add(units: &mut [Unit], step: Step, is_meant: impl Fn(&Unit) -> bool) {
    if let Some(unit) = units.iter_mut().rfind(|unit| is_meant(unit)) {
        unit.steps.push(step);
    }
}

/// A node tries until it has none of `roles`, gives way, or makes the note `again`.
fn find_waits(run: &Run, unit: &mut Unit, roles: &[&str], again: &str) {
    for step in unit.steps.iter().filter(|step| step.name == "opened") {
        let mut changes = run.changes(step.node).iter();
        let left = changes.find(|it| it.event > step.event && !roles.contains(&it.role));
        let later = &run.notes[run.notes.partition_point(|it| it.event <= step.event)..];
        let next = later.iter().find(|it| it.node == step.node && it.kind() == again);
        let ends = [
            left.map(|it| it.event),
            next.map(|it| it.event),
            unit.first("overtaken").map(|it| it.event),
        ];
        unit.waits.push(Wait {
            node: step.node,
            from: step.event,
            to: ends.into_iter().flatten().min(),
        });
    }
}

/// A leader steps down. The text is the term or ballot in the message that has made it do so.
fn deposed(run: &Run, note: &Fact) -> Step {
    let carried = run
        .received(note.event)
        .and_then(|message| ballot(&message.value, "promised").or_else(|| topic(&message.value)));
    Step::of("deposed", note).with(carried.unwrap_or_default())
}

fn raft(run: &Run) -> Vec<Unit> {
    let mut units: Vec<Unit> = vec![];
    for note in &run.notes {
        let term = topic(&note.value).unwrap_or_default();
        let step = match note.kind() {
            "BecameCandidate" => {
                let step = Step::of("opened", note);
                // Those who stand for one term within a second are rivals in one election.
                let joined = units.iter_mut().rfind(|it| it.topic == term).filter(|it| {
                    it.steps[0].node != note.node
                        && run.time(note.event) <= run.time(it.begin()) + 1_000_000_000
                });
                match joined {
                    Some(unit) => unit.steps.push(step),
                    None => units.push(Unit::new("election", format!("term {term}"), term, step)),
                }
                continue;
            }
            "Elected" => Step { nodes: nodes(&note.value, "votes"), ..Step::of("won", note) },
            "SteppedDown" => deposed(run, note),
            _ => continue,
        };
        add(&mut units, step, |it| it.topic == term && it.who("opened").contains(&note.node));
    }
    for unit in &mut units {
        unit.conclude(&["won"]);
        find_waits(run, unit, &["candidate", "leader"], "BecameCandidate");
    }
    units.extend(entries(run));
    units
}

fn entries(run: &Run) -> Vec<Unit> {
    let mut commits = BTreeMap::new();
    for note in run.notes.iter().filter(|it| ["Committed", "Applied"].contains(&it.kind())) {
        commits.entry((int(&note.value, "term"), int(&note.value, "index"))).or_insert(note);
    }
    let truncations: Vec<&Fact> = run.notes.iter().filter(|it| it.kind() == "Truncated").collect();
    let mut units = vec![];
    for record in run.records.iter().filter(|it| it.kind() == "Append") {
        if run.state(record.node, record.event).role != "leader" {
            continue;
        }
        let index = int(&record.value, "index");
        let term = int(record.value.field("entry").unwrap(), "term");
        let name = format!("n{}'s entry {index}", record.node);
        let mut unit = Unit::new("entry", name, term.to_string(), Step::of("opened", record));
        unit.index = index.into();
        unit.steps.extend(commits.get(&(term, index)).map(|note| Step::of("committed", note)));
        let deletion = truncations.iter().find(|it| {
            it.node == record.node && it.event > record.event && int(&it.value, "from") <= index
        });
        unit.steps.extend(deletion.map(|note| Step::of("deleted", note)));
        unit.conclude(&["committed", "deleted"]);
        if unit.outcome != "committed" {
            find_waits(run, &mut unit, &["leader"], "BecameCandidate");
        }
        units.push(unit);
    }
    without_repeated_slots(units, "committed")
}

/// A place in the log counts once, however often it is decided.
fn without_repeated_slots(mut units: Vec<Unit>, decided: &str) -> Vec<Unit> {
    let mut filled = BTreeSet::new();
    units.retain(|unit| unit.outcome != decided || filled.insert(unit.index));
    units
}

fn multi_paxos(run: &Run) -> Vec<Unit> {
    let mut units: Vec<Unit> = vec![];
    for note in &run.notes {
        let Some(ballot) = topic(&note.value) else { continue };
        let slot = note.value.field("slot").and_then(Value::as_int).unwrap_or(0);
        let opened = Step::of("opened", note);
        let step = match note.kind() {
            "Scouting" => {
                units.push(Unit::new("election", format!("ballot {ballot}"), ballot, opened));
                continue;
            }
            "Proposed" => {
                let name = format!("n{}'s command for slot {slot}", note.node);
                units.push(Unit { index: slot, ..Unit::new("command", name, ballot, opened) });
                continue;
            }
            "Adopted" => Step { nodes: nodes(&note.value, "promises"), ..Step::of("won", note) },
            "Preempted" if run.state(note.node, note.event - 1).role == "leader" => {
                deposed(run, note)
            }
            "Chosen" => Step::of("chosen", note),
            _ => continue,
        };
        add(&mut units, step, |it| it.index == slot && it.topic == ballot);
    }
    for unit in &mut units {
        unit.conclude(&["won", "chosen"]);
        if unit.outcome == "open" {
            find_waits(run, unit, &["candidate", "leader"], "Scouting");
        }
    }
    without_repeated_slots(units, "chosen")
}

fn paxos(run: &Run) -> Vec<Unit> {
    let mut units: Vec<Unit> = vec![];
    for note in &run.notes {
        let Some(topic) = topic(&note.value) else { continue };
        let value = note.value.field("proposal").map(|it| text(it, "value")).unwrap_or_default();
        let step = match note.kind() {
            "Began" => {
                let name = format!("ballot {topic}");
                units.push(Unit::new("ballot", name, topic, Step::of("opened", note)));
                continue;
            }
            "Proposed" => Step::of("proposed", note).with(value),
            "Accepted" => Step::of("accepted", note).with(value),
            "Learned" => Step::of("learned", note).with(value),
            "GaveWay" => Step::of("overtaken", note).with(ballot(&note.value, "to").unwrap()),
            _ => continue,
        };
        add(&mut units, step, |it| it.topic == topic);
    }
    for unit in &mut units {
        let mut acceptors = Nodes::new();
        let completes = |step: &&Step| {
            acceptors.insert(step.node);
            acceptors.len() * 2 > run.nodes as usize
        };
        let last = unit.all("accepted").find(completes).cloned();
        unit.steps.extend(last.map(|step| Step { name: "chosen", nodes: acceptors, ..step }));
        unit.conclude(&["chosen"]);
        find_waits(run, unit, &["preparing", "leader"], "Began");
    }
    units
}

fn transactions(run: &Run) -> Vec<Unit> {
    let mut steps: Vec<(String, Step)> = vec![];
    for message in &run.messages {
        let name = match message.kind {
            "Work" => "opened",
            "Cancel" => "cancelled",
            "PreCommit" => "precommit",
            "Inquiry" | "DecisionRequest" => "asked",
            _ => continue,
        };
        steps.push((topic(&message.value).unwrap(), Step::new(name, message.sent, message.from)));
    }
    for fact in run.notes.iter().chain(run.records.iter().filter(|it| it.kind() == "PreCommitted"))
    {
        let step = match fact.kind() {
            "Began" => {
                Step { nodes: nodes(&fact.value, "participants"), ..Step::of("prepare", fact) }
            }
            "Waits" => Step::of("locked", fact),
            "Prepared" => Step::of("yes", fact),
            "Voted" if text(&fact.value, "vote") == "No" => Step::of("no", fact),
            "PreCommitted" => Step::of("precommitted", fact),
            "TookOver" => Step::of("takeover", fact),
            "Decided" if text(&fact.value, "outcome") == "commit" => Step::of("committed", fact),
            "Decided" => Step::of("aborted", fact),
            _ => continue,
        };
        steps.push((topic(&fact.value).unwrap(), step));
    }
    group_transactions(steps)
}

fn only_transaction(run: &Run) -> Vec<Unit> {
    let mut steps = vec![Step::new("opened", 1, 1)];
    for message in &run.messages {
        let name = match message.kind {
            "VoteReq" => "prepare",
            "Vote" if text(&message.value, "vote") == "Yes" => "yes",
            "Vote" => "no",
            "DecisionReq" => "asked",
            _ => continue,
        };
        steps.push(Step::new(name, message.sent, message.from));
    }
    for node in 1..=run.nodes {
        // A node that reads its decision from its disk does not decide again.
        for outcome in ["committed", "aborted"] {
            let first = run.changes(node).iter().find(|state| state.role == outcome);
            steps.extend(first.map(|state| Step::new(outcome, state.event, node)));
        }
    }
    group_transactions(steps.into_iter().map(|step| ("the transaction".into(), step)).collect())
}

fn group_transactions(mut steps: Vec<(String, Step)>) -> Vec<Unit> {
    steps.sort_by_key(|(_, step)| step.event);
    let mut units: Vec<Unit> = vec![];
    for (name, step) in steps {
        match units.iter_mut().rfind(|unit| unit.name == name) {
            // A broadcast is one step.
            Some(unit) if unit.all(step.name).any(|it| it.event == step.event) => {}
            Some(unit) => unit.steps.push(step),
            None => units.push(Unit::new("transaction", name.clone(), name, step)),
        }
    }
    for unit in &mut units {
        let failure = unit.steps.iter().find(|it| ["cancelled", "aborted"].contains(&it.name));
        unit.conclude(&["committed", failure.map_or("", |step| step.name)]);
    }
    units
}

fn requests(run: &Run) -> Vec<Unit> {
    let mut units: Vec<Unit> = vec![];
    for entry in &run.history {
        let topic = entry.request.clone();
        if entry.what == "asked" {
            let own = run.attempts.iter().filter(|it| it.request == topic);
            let steps = own.map(|it| Step::new("opened", it.event, it.node)).collect();
            let name = format!("the request {topic}");
            units.push(Unit { steps, ..Unit::new("request", name, topic, Step::default()) });
        } else if let Some(unit) = units.iter_mut().rfind(|unit| unit.topic == topic) {
            unit.outcome = entry.what;
            unit.end = Some(entry.event);
        }
    }
    units
}
