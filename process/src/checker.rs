//! A program that judges runs. It reads one line for each run, and answers with one.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use orrery_maelstrom::numbers;
use orrery_run::histories::Judgement;
use orrery_run::protocol::host::Observed;
use orrery_run::spec::Case;
use orrery_run::verdict::{Failure, FailureKind};
use orrery_sim::client::{HistoryEntry, HistoryKind};
use orrery_sim::erased::AnyNode;
use orrery_sim::step::{Arrival, Event};
use orrery_sim::{EventTime, Node, NodeId, SimTime, World, WorldRef};
use serde::Deserialize;
use serde_json::{Value as Json, json};

use crate::body::{Body, OfBodies, Raw};
use crate::breach::{Breach, shortened};
use crate::groups::ALL_GROUPS;
use crate::judges::ProgramNode;
use crate::member::Member;
use crate::parameters::Parameters;
use crate::program::{Command, Mode, Program};
use crate::{lock, traces};

/// A checker, set up for one run.
pub(crate) struct Checker {
    program: Arc<Program>,
    /// What is known about the run before it starts.
    scenario: Json,
    event_budget: u64,
    sees_messages: bool,
    sees_journals: bool,
    is_at_limit: AtomicBool,
    passed_rules: Mutex<Vec<String>>,
}

#[derive(Deserialize)]
#[serde(tag = "verdict", rename_all = "lowercase")]
enum Answer {
    Pass {
        #[serde(default)]
        rules: Vec<String>,
    },
    Unknown {
        reason: String,
    },
    Fail {
        rule: String,
        source: String,
        facts: Vec<String>,
        event: Option<u64>,
        time: Option<u64>,
    },
}

impl Checker {
    /// The program of a checker. Its processes serve all runs.
    pub(crate) fn program(command: Command) -> Arc<Program> {
        Arc::new(Program::new(command, Mode::Turns(vec![String::from("reuse")])))
    }

    pub(crate) fn new(program: &Arc<Program>, parameters: &Parameters, case: &Case) -> Self {
        let mut scenario = json!({
            "nodes": NodeId::all(case.nodes).map(|id| id.to_string()).collect::<Vec<_>>(),
            "end": case.stop_at.as_nanos(),
            "rules": parameters.rules,
            "config": parameters.checker_config.clone().unwrap_or_default(),
        });
        if !parameters.groups.is_empty() {
            scenario["config"][ALL_GROUPS] = json!(parameters.members(|id| id.to_string()));
        }
        let sees_messages = parameters.checker_sees_messages == Some(true);
        Self {
            program: Arc::clone(program),
            scenario,
            event_budget: case.event_budget,
            sees_messages,
            sees_journals: parameters.checker_sees_journals == Some(true),
            is_at_limit: false.into(),
            passed_rules: Mutex::default(),
        }
    }

    /// Whether it has used up its time or its memory on this run.
    pub(crate) fn is_at_limit(&self) -> bool {
        self.is_at_limit.load(Ordering::Relaxed)
    }

    /// The rules that its last pass has named.
    pub(crate) fn passed_rules(&self) -> Vec<String> {
        lock(&self.passed_rules).clone()
    }

    /// Adds the facts of the last event: what reached the node, what it reported, and what it answered.
    pub(crate) fn observe<N: ProgramNode>(&self, world: &World<AnyNode>, observed: &mut Observed) {
        let (step, Observed { roles, entries, facts, .. }) = (world.last(), observed);
        let mut add = |kind: &str, node: Option<NodeId>, mut fact: Json| {
            (fact["event"], fact["time"]) = (step.number.into(), step.time.as_nanos().into());
            (fact["kind"], fact["node"]) = (kind.into(), node.map(|id| id.to_string()).into());
            facts.push(numbers::write(fact.to_string()).into());
        };
        match &step.event {
            // The hold is the fault, and a hunt delivers every message in this way.
            Event::Action(outcome)
                if ["deliver", "duplicate"].contains(&outcome.word)
                    && world.has_lasting_fault() => {}
            Event::Action(outcome) if outcome.changed && outcome.client.is_none() => {
                roles.retain(|id, _| world.node(*id).is_some());
                let links =
                    outcome.pairs.iter().map(|(from, to)| [from.to_string(), to.to_string()]);
                add(
                    "fault",
                    outcome.node,
                    json!({"body": {"type": outcome.word, "links": links.collect::<Vec<_>>()}}),
                );
            }
            Event::Arrive { message, kind, arrival: Arrival::Handled, .. }
                if self.sees_messages =>
            {
                add(
                    "message",
                    Some(message.to),
                    json!({"body": {"type": kind.name, "src": message.from.to_string()}}),
                );
            }
            _ => {}
        }
        if let Some(id) = disk_of(world).filter(|_| self.sees_journals) {
            add("journal", Some(id), of_journal(WorldRef::from(world).known(), id));
        }
        let history = WorldRef::from(world).known::<N>().history();
        let mut new = history
            .range(std::mem::replace(entries, history.len())..history.len())
            .map(of_client)
            .peekable();
        if let Some((kind, node, fact)) = new.next_if(|(kind, ..)| *kind == "invoke") {
            add(kind, node, fact);
        }
        if let Some((id, node)) = step.handled_by.and_then(|id| Some((id, world.node(id)?))) {
            let changes = match node.reported_roles() {
                // Checkers expect a number as the epoch.
                Some(all) => {
                    all.changes().iter().map(|it| (it.role, it.epoch.unwrap_or(0))).collect()
                }
                None => vec![(node.role(), node.epoch())],
            };
            for now in changes {
                if roles.insert(id, now).unwrap_or_default() != now {
                    add("role", Some(id), json!({"body": {"type": now.0, "epoch": now.1}}));
                }
            }
        }
        for note in &step.notes {
            add("note", step.handled_by, json!({"body": note.get::<Body>().json()}));
        }
        new.for_each(|(kind, node, fact)| add(kind, node, fact));
    }

    /// A checker that does not answer as it must leaves the verdict unknown.
    pub(crate) fn judge<N: ProgramNode>(
        &self,
        world: &World<AnyNode>,
        observed: &Observed,
    ) -> Judgement {
        match self.ask(&self.question::<N>(world, observed)) {
            Ok(Answer::Pass { rules }) => {
                *lock(&self.passed_rules) = rules.iter().map(|rule| shortened(rule)).collect();
                Judgement::Holds
            }
            Ok(Answer::Unknown { reason }) => Judgement::Unknown(reason),
            Ok(Answer::Fail { rule, source, facts, event, time }) => {
                let facts = facts.iter().map(|fact| shortened(fact)).collect();
                let mut failure =
                    Failure::new(FailureKind::History, &rule, &source).with_facts(facts);
                failure.event = event.unwrap_or(u64::MAX).min(world.events());
                failure.time_ns = time.unwrap_or(world.now().as_nanos());
                if event.is_some() {
                    follow_unanswered(&mut failure, world, observed);
                }
                Judgement::Violated(Box::new(failure))
            }
            Err(problem) => Judgement::Unknown(format!("the checker {problem}")),
        }
    }

    fn question<N: ProgramNode>(&self, world: &World<AnyNode>, observed: &Observed) -> String {
        let (counters, mut run) = (world.counters(), self.scenario.clone());
        if self.event_budget <= world.budgeted_events() || run["end"] == SimTime::MAX.as_nanos() {
            // The run was cut short, or it is an episode of a hunt, so the nodes did not have the rest of the time.
            run["end"] = world.now().as_nanos().into();
        }
        let down = NodeId::all(world.node_count()).filter(|id| world.node(*id).is_none());
        run["down"] = down.map(|id| id.to_string()).collect();
        run["calm_since"] =
            (!world.has_lasting_fault()).then(|| observed.last_fault.as_nanos()).into();
        (run["messages"], run["bytes"]) =
            (counters.total().sent.into(), counters.total().bytes.into());
        run["forced_writes"] = counters.forced_writes.into();
        let world = WorldRef::from(world).known::<N>();
        let size = |id| world.journal(id).as_written().map(N::record_bytes).sum::<usize>();
        run["journal_bytes"] =
            NodeId::all(world.node_count()).map(|id| (id.to_string(), size(id))).collect();
        let facts: Vec<&str> = observed.facts.iter().map(|fact| &**fact).collect();
        format!(r#"{{"run":{run},"facts":[{}]}}"#, facts.join(","))
    }

    fn ask(&self, question: &str) -> Result<Answer, String> {
        let mut process = self
            .program
            .process(0)
            .map_err(|error| format!("{} ({})", error.what, error.facts[0]))?;
        let limit = self.program.command.start_limit();
        process.send(question);
        let answer = self.program.command.allowance(limit).receive(&mut process);
        let printed = process.take_stderr();
        let line = answer.map_err(|silence| {
            let breach =
                Breach::of_silence(&self.program.command, &process, silence, "a verdict", limit);
            self.is_at_limit.store(breach.is_at_limit, Ordering::Relaxed);
            traces::excerpt(&printed).fold(breach.what, |text, line| text + "\n" + &line)
        })?;
        let answer = serde_json::from_str(&line).map_err(|error| {
            format!("wrote `{}`, which is not a verdict: {error}", shortened(&line))
        })?;
        self.program.release(process, 0);
        Ok(answer)
    }
}

/// Moves a failure to the end of the run if it is dated at a request that never succeeded, because the cause comes after the request.
/// It stays if it may be about something else: its facts cite another event, or the checker saw more than the request in this one.
fn follow_unanswered(failure: &mut Failure, world: &World<AnyNode>, observed: &Observed) {
    let history = || world.history().iter();
    let request = history()
        .find(|entry| entry.event == failure.event && matches!(entry.what, HistoryKind::Invoke(_)));
    let Some(request) = request else { return };
    if history().any(|entry| {
        entry.operation == request.operation && matches!(entry.what, HistoryKind::Ok(_))
    }) {
        return;
    }
    if failure.cited_events().any(|event| event != request.event) {
        return;
    }
    let seen = observed
        .facts
        .iter()
        .filter_map(|fact| serde_json::from_str::<Json>(fact).ok()?["event"].as_u64());
    let until_request = seen.take_while(|event| *event <= request.event);
    if until_request.filter(|event| *event == request.event).count() > 1 {
        return;
    }
    if failure.cited_events().next().is_none() {
        let when = EventTime::new(request.event, request.time);
        failure
            .facts
            .push(format!("{} was requested at {when} and never succeeded", request.operation));
    }
    failure.event = world.events();
    failure.time_ns = world.now().as_nanos();
}

/// The node whose durable records the last event may have changed. A crash can keep records that were not synced.
fn disk_of(world: &World<AnyNode>) -> Option<NodeId> {
    match &world.last().event {
        Event::Synced { node, .. } => Some(*node),
        Event::Action(outcome) if outcome.changed => {
            outcome.node.filter(|id| world.node(*id).is_none())
        }
        _ => None,
    }
}

/// The durable records of a node as a fact: how many of the earlier ones remain, and those that follow.
fn of_journal(world: WorldRef<'_, Member>, id: NodeId) -> Json {
    let journal = world.journal(id);
    let marks = world.node(id).and_then(Member::process).map(|node| node.marks);
    let appended =
        marks.filter(|marks| marks.checkpoint <= marks.previous_sync).map_or(usize::MAX, |marks| {
            journal.durable().0.saturating_sub(marks.previous_sync.0) as usize
        });
    let kept = journal.as_written().count().saturating_sub(appended);
    let records: Vec<Json> = journal.as_written().skip(kept).map(Raw::parse).collect();
    json!({"body": {"type": "durable", "kept": kept, "records": records}})
}

/// An entry of the history as a fact: its kind, its node and the rest.
fn of_client<P: OfBodies>(entry: HistoryEntry<P>) -> (&'static str, Option<NodeId>, Json) {
    let (kind, body) = match entry.what {
        HistoryKind::Invoke(request) => ("invoke", json!(request.json())),
        HistoryKind::Ok(reply) => ("ok", json!(reply.0.json())),
        HistoryKind::Fail => ("fail", json!({"type": "error"})),
        HistoryKind::Info => ("unknown", json!({"type": "error"})),
    };
    (kind, entry.node, json!({"operation": entry.operation.to_string(), "body": body}))
}
