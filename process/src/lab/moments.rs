//! Repeats a run, and collects what a story can tell of each event.

use std::collections::BTreeMap;

use orrery_harness::Subject;
use orrery_run::spec::{Case, CaseError};
use orrery_run::text::one_line;
use orrery_run::text::traceback::reason_of_go;
use orrery_sim::step::{Arrival, Event};
use orrery_sim::{Duration, NodeId, SimTime, WorldRef};
use serde_json::Value as Json;

use super::server::{self, Note, Server};
use crate::breach::shortened;
use crate::member::Member;
use crate::node::ProcessNode;

/// The most entries, and printed lines, that are shown of one event.
const ENTRIES: usize = 5;
const PRINTED: usize = 3;
/// A message that took longer is late.
const LATE: Duration = Duration::from_millis(50);

pub(super) type Moments = BTreeMap<u64, Moment>;

/// What is known of an event.
#[derive(Default)]
pub(super) struct Moment {
    pub event: u64,
    pub time: SimTime,
    pub node: Option<NodeId>,
    pub restarts: u32,
    /// The sender and the body, if a message was handled.
    pub from: Option<NodeId>,
    pub message: Json,
    /// When that message was sent, if it is late.
    pub late_since: Option<SimTime>,
    pub cause: Option<u64>,
    /// Whether it is a fault or an election.
    pub is_milestone: bool,
    pub is_blocked: bool,
    pub is_sync: bool,
    pub role: &'static str,
    /// The change of role or term, in words.
    pub new_role: Option<String>,
    pub notes: Vec<Note>,
    /// All changes, in words.
    pub changes: Vec<String>,
    pub printed: Vec<String>,
}

pub(super) fn of(subject: &Subject, case: &Case) -> Result<Moments, CaseError> {
    let mut runner = super::runner(subject, case)?;
    let mut moments = Moments::new();
    let mut before: BTreeMap<NodeId, ProcessNode> = BTreeMap::new();
    while runner.step() {
        let step = runner.world().last();
        let world = WorldRef::from(runner.world()).known::<Member>();
        let mut moment = Moment {
            event: step.number,
            time: step.time,
            node: step.handled_by,
            cause: step.cause,
            notes: server::notes_of(step),
            ..Moment::default()
        };
        match &step.event {
            Event::Action(it) => {
                moment.is_milestone = it.client.is_none() && it.word != "moment" && it.changed;
            }
            // A keep-alive belongs to the network, not to the solution.
            Event::Arrive { message, kind, arrival: Arrival::Handled, .. }
                if kind.name != "KeepAlive" =>
            {
                let sent = step.cause.and_then(|event| moments.get(&event)).map(|it| it.time);
                moment.from = Some(message.from);
                moment.late_since = sent.filter(|sent| step.time.since(*sent) > LATE);
            }
            Event::Synced { .. } => moment.is_sync = true,
            _ => {}
        }
        if let Some(node) = step.handled_by.and_then(|id| world.node(id)?.process()) {
            moment.restarts = world.incarnation(node.id);
            let old = before.insert(node.id, node.clone());
            moment.describe(old.as_ref().unwrap_or(node), node);
        }
        moments.insert(step.number, moment);
    }
    Ok(moments)
}

impl Moment {
    fn describe(&mut self, old: &ProcessNode, node: &ProcessNode) {
        self.role = node.role;
        if self.from.is_some() {
            self.message =
                serde_json::from_str::<Json>(&node.input).unwrap_or_default()["body"].take();
        }
        if (old.role, old.epoch) != (node.role, node.epoch) && node.breach.is_none() {
            self.new_role = Some(format!("is {} in term {}", node.role, node.epoch));
            self.changes.extend(self.new_role.clone());
            self.is_milestone |= node.role == "leader";
        }
        let (overdue, notes): (Vec<_>, Vec<_>) =
            self.notes.iter().cloned().partition(|it| matches!(it, Note::Overdue));
        self.changes.extend(told(&notes));
        if let Some((old, new)) = old.server.as_ref().zip(node.server.as_ref()) {
            self.changes.extend((old.log != new.log).then(|| log(new)));
            self.is_blocked = old.blocked > 0;
            if self.is_blocked && new.blocked > 0 && self.from.is_some() {
                self.changes.push(String::from("the server is blocked when this arrives"));
            }
        }
        if !self.changes.is_empty() {
            self.changes.splice(..0, told(&overdue));
        }
        let is_own = |line: &&str| reason_of_go(line).is_none();
        let own = node.printed.lines().take_while(is_own).filter(|line| !line.is_empty());
        self.printed = own.map(|line| one_line(&shortened(line))).collect();
        self.printed.drain(..self.printed.len().saturating_sub(PRINTED));
    }
}

/// The notes in words, with consecutive commands as one.
fn told(notes: &[Note]) -> Vec<String> {
    let runs = notes.chunk_by(|a, b| {
        matches!((a, b), (Note::Applied { index: a, .. }, Note::Applied { index: b, .. }) if a.checked_add(1) == Some(*b))
    });
    let words = |run: &[Note]| match run {
        [Note::Applied { index: first, .. }, .., Note::Applied { index: last, .. }] => {
            format!("applies indexes {first} to {last}")
        }
        _ => one_line(&run[0].to_string()),
    };
    runs.map(words).collect()
}

fn log(server: &Server) -> String {
    let (first, entries) = server.entries();
    let hidden = entries.len().saturating_sub(ENTRIES);
    let shown = entries.iter().zip(first..).skip(hidden).map(|(entry, index)| match entry {
        (term, 0) => format!("{index}:-/{term}"),
        (term, command) => format!("{index}:{command}/{term}"),
    });
    let dots = (hidden > 0).then(|| String::from(".."));
    format!("log [{}]", dots.into_iter().chain(shown).collect::<Vec<_>>().join(" "))
}
