//! A run in a test.

use std::collections::BTreeMap;
use std::ops::Range;

use crate::faults::bug::Bug;
use crate::monitors::monitor::{Monitor, Violation};
use crate::monitors::registration::{NoteEntry, ProtocolOf, Registration};
use crate::nodes::client::HistoryKind;
use crate::nodes::node::Protocol;
use crate::support::id::{ClientId, NodeId};
use crate::time::SimTime;
use crate::world::{Setup, World};

use super::at;

type NoteOf<R> = <ProtocolOf<R> as Protocol>::Note;
type OutputOf<R> = <ProtocolOf<R> as Protocol>::Output;

const BOUNDED: &str = "no node sends without bound";

/// A run under monitors, with its notes and the first violation.
pub struct Run<R: Registration> {
    /// The world.
    pub world: World<R::Node>,
    /// The notes that nodes reported, in order.
    pub notes: Vec<NoteEntry<ProtocolOf<R>>>,
    /// The first violation. The run stops there.
    pub violation: Option<Violation>,
    monitors: Vec<Box<dyn Monitor<R::Node>>>,
}

impl<R: Registration> Run<R> {
    /// A run checked by all monitors of the protocol.
    pub fn new(setup: Setup<ProtocolOf<R>>, parameters: &R::Parameters) -> Self {
        let monitors = R::monitors(parameters, setup.configs.len() as u32);
        Self::judged_by(setup, monitors)
    }

    /// A run checked by these monitors.
    pub fn judged_by(
        setup: Setup<ProtocolOf<R>>,
        monitors: Vec<Box<dyn Monitor<R::Node>>>,
    ) -> Self {
        let world = World::new(setup).expect("the setup of a test is complete");
        Self { world, notes: vec![], violation: None, monitors }
    }

    /// Continues until `millis`, or until the first violation.
    pub fn until(&mut self, millis: u64) -> &mut Self {
        while self.violation.is_none() && self.step(at(millis)) {
            let step = self.world.last();
            if let Some(node) = step.handled_by {
                let (time, event) = (step.time, step.number);
                let entry = |note: &NoteOf<R>| NoteEntry { time, event, node, note: note.clone() };
                self.notes.extend(step.notes.iter().map(entry));
            }
            for monitor in &mut self.monitors {
                if let Err(violation) = monitor.after(step, (&self.world).into()) {
                    self.violation.get_or_insert(violation);
                }
            }
        }
        self
    }

    fn step(&mut self, until: SimTime) -> bool {
        self.world.step(until).expect(BOUNDED).is_some()
    }

    /// Like [`Run::until`], and then ends the run, so that monitors also check its final state.
    pub fn finish(&mut self, millis: u64) -> &mut Self {
        self.until(millis);
        for monitor in &mut self.monitors {
            if let Err(violation) = monitor.finish((&self.world).into()) {
                self.violation.get_or_insert(violation);
            }
        }
        self
    }

    /// The name of the violated rule.
    pub fn broken(&self) -> Option<&'static str> {
        self.violation.as_ref().map(|violation| violation.rule)
    }

    /// The state of a node, which must be up.
    pub fn node(&self, id: u32) -> &R::Node {
        self.world.node(NodeId(id)).expect("the node is up")
    }

    /// The time of the first note that matches, in milliseconds.
    pub fn noted(&self, is_it: impl Fn(NodeId, &NoteOf<R>) -> bool) -> Option<u64> {
        let found = self.notes.iter().find(|entry| is_it(entry.node, &entry.note))?;
        Some(millis(found.time))
    }

    /// The number of notes that match.
    pub fn times(&self, is_it: impl Fn(NodeId, &NoteOf<R>) -> bool) -> usize {
        self.notes.iter().filter(|entry| is_it(entry.node, &entry.note)).count()
    }

    /// The responses that clients received, in order: the time in milliseconds, the client and the output.
    pub fn answered(&self) -> impl Iterator<Item = (u64, ClientId, &OutputOf<R>)> {
        self.world.history().iter().filter_map(|entry| match &entry.what {
            HistoryKind::Ok(output) => Some((millis(entry.time), entry.operation.client, output)),
            HistoryKind::Invoke(_) | HistoryKind::Fail | HistoryKind::Info => None,
        })
    }

    /// How many messages of these kinds were sent.
    pub fn sent(&self, kinds: &[&str]) -> u64 {
        let counts = self.world.counters().messages();
        counts.filter(|(kind, _)| kinds.contains(kind)).map(|(_, count)| count.sent).sum()
    }

    /// A statistic that the protocol defines; `None` if it does not apply to this run.
    pub fn statistic(&self, name: &str) -> Option<i64> {
        let place = R::STATISTICS.iter().position(|statistic| statistic.name == name);
        R::statistics((&self.world).into(), &self.notes)[place.expect("a statistic of that name")]
    }
}

const fn millis(time: SimTime) -> u64 {
    time.as_nanos() / 1_000_000
}

/// Counts how often `bug` violates each rule first, over these seeds. Panics if the bug violates a rule that it does not
/// list, or if a run without the bug breaks one.
pub fn caught<R: Registration>(
    seeds: Range<u64>,
    bug: Bug,
    parameters: &R::Parameters,
    until: u64,
    make: impl Fn(u64, &[Bug]) -> Setup<ProtocolOf<R>>,
) -> BTreeMap<&'static str, u32> {
    let mut rules = BTreeMap::new();
    for seed in seeds {
        let mut correct = Run::<R>::new(make(seed, &[]), parameters);
        correct.finish(until);
        assert_eq!(correct.violation, None, "seed {seed} without {}", bug.id);
        let mut run = Run::<R>::new(make(seed, &[bug]), parameters);
        if let Some(rule) = run.finish(until).broken() {
            assert!(bug.breaks.contains(&rule), "{} breaks {rule}, which it does not list", bug.id);
            *rules.entry(rule).or_default() += 1;
        }
    }
    rules
}
