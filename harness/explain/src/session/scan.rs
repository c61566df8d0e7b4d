//! A second pass through a run that is being viewed. It finds the places where a motif is complete, or collects the
//! names that occur in the run.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value as Json;

use orrery_run::runner::Runner;
use orrery_run::spec::motif::{Motif, Progress};
use orrery_sim::predicate::{EventFacts, EventKind};
use orrery_sim::step::Event;
use orrery_sim::world::facts;
use orrery_sim::{Node, Value};

/// The largest number of different operations to keep.
const OPERATIONS: usize = 64;

/// Walks through a run from its first event, step by step.
pub trait Scanner {
    /// Examines up to `events` more events, but none after `last`, and adds to `found` the numbers of those at which
    /// the motif is complete. Returns whether there are more events before `last`.
    fn look(&mut self, last: u64, events: u64, found: &mut Vec<u64>) -> bool;

    /// The last event that was examined.
    fn passed(&self) -> u64;

    /// The names that occur in the events so far. They are not collected during a search for a motif.
    fn words(&self) -> &Words;
}

/// The names that occur in a run, as suggestions for predicates and operations.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Words {
    /// Messages, timers, notes and operations, by the kind of event and their names, each with the field names of its
    /// first occurrence.
    pub events: BTreeMap<(EventKind, String), Vec<&'static str>>,
    /// The roles that nodes had.
    pub roles: BTreeSet<&'static str>,
    /// The operations of clients, as scenarios write them. Only the first different ones are kept.
    pub operations: Vec<Json>,
}

/// The [`Scanner`] of a registered protocol.
pub(crate) struct Walker {
    runner: Runner,
    motif: Option<Motif>,
    progress: Progress,
    words: Words,
}

impl Walker {
    /// Continues from `runner`, which must be tracing. Without a motif it collects names.
    pub(crate) fn new(runner: Runner, motif: Option<Motif>) -> Self {
        Self { runner, motif, progress: Progress::default(), words: Words::default() }
    }

    fn collect(&mut self) {
        let world = self.runner.world();
        let events = &mut self.words.events;
        facts(world, &mut |fact: &EventFacts<'_>| {
            if fact.name.is_empty() || events.contains_key(&(fact.kind, fact.name.to_owned())) {
                return;
            }
            let payload = fact.payload.map(|payload| payload());
            let names = payload.as_ref().map(fields).unwrap_or_default();
            events.insert((fact.kind, fact.name.to_owned()), names);
        });
        let step = world.last();
        let role = step.handled_by.and_then(|node| world.node(node)).map_or("", |node| node.role());
        if !role.is_empty() {
            self.words.roles.insert(role);
        }
        if let Event::Ask { payload: Some(operation), attempt: 1, .. } = &step.event
            && self.words.operations.len() < OPERATIONS
            && let Ok(operation) = serde_json::to_value(operation)
            && !self.words.operations.contains(&operation)
        {
            self.words.operations.push(operation);
        }
    }
}

/// The names of the fields of a value.
pub fn fields(value: &Value) -> Vec<&'static str> {
    match value {
        Value::Struct(_, fields) => fields.iter().map(|(name, _)| *name).collect(),
        Value::Variant(_, inner) => fields(inner),
        Value::Null
        | Value::Bool(_)
        | Value::Int(_)
        | Value::Text(_)
        | Value::Id(..)
        | Value::List(_)
        | Value::Map(_) => vec![],
    }
}

impl Scanner for Walker {
    fn look(&mut self, last: u64, events: u64, found: &mut Vec<u64>) -> bool {
        for _ in 0..events {
            if last <= self.passed() || !self.runner.step() {
                return false;
            }
            match &self.motif {
                Some(motif) => {
                    if self.progress.after(motif, self.runner.world()) {
                        found.push(self.passed());
                    }
                }
                None => self.collect(),
            }
        }
        self.passed() < last
    }

    fn passed(&self) -> u64 {
        self.runner.world().events()
    }

    fn words(&self) -> &Words {
        &self.words
    }
}
