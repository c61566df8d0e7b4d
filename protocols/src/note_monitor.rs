//! A monitor that is made of a memory and a function that checks each note.

use serde::{Serialize, Serializer};

use orrery_sim::{Monitor, Node, NodeId, Protocol, Step, Violation, WorldRef};

/// The result of a check. An error has two conflicting facts, each a node and the rest of a sentence about it.
pub(crate) type Finding = Result<(), [(NodeId, String); 2]>;

type NoteOf<N> = <<N as Node>::Protocol as Protocol>::Note;
type OnNote<N, M> = fn(&mut M, NodeId, &NoteOf<N>, WorldRef<'_, N>) -> Finding;
type AtEnd<N, M> = fn(&M, WorldRef<'_, N>) -> Finding;
type Precondition<N, M> = fn(&M, WorldRef<'_, N>) -> Result<(), String>;

/// Checks one invariant.
#[derive(Clone)]
pub(crate) struct NoteMonitor<N: Node, M> {
    name: &'static str,
    source: &'static str,
    memory: M,
    on_note: OnNote<N, M>,
    at_end: AtEnd<N, M>,
    precondition: Precondition<N, M>,
}

impl<N: Node, M: Default> NoteMonitor<N, M> {
    pub(crate) fn new(name: &'static str, source: &'static str, on_note: OnNote<N, M>) -> Self {
        Self {
            name,
            source,
            memory: M::default(),
            on_note,
            at_end: |_, _| Ok(()),
            precondition: |_, _| Ok(()),
        }
    }

    /// Adds a check at the end of the run.
    pub(crate) fn at_end(self, at_end: AtEnd<N, M>) -> Self {
        Self { at_end, ..self }
    }

    /// Adds what a run must meet for the check at its end, and for the invariant to count as checked.
    pub(crate) fn provided(self, precondition: Precondition<N, M>) -> Self {
        Self { precondition, ..self }
    }
}

impl<N: Node, M: Serialize> Serialize for NoteMonitor<N, M> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.memory.serialize(serializer)
    }
}

impl<N: Node + Clone, M: Clone + Serialize + Send + 'static> Monitor<N> for NoteMonitor<N, M> {
    fn name(&self) -> &'static str {
        self.name
    }

    fn after(&mut self, step: &Step<N::Protocol>, world: WorldRef<'_, N>) -> Result<(), Violation> {
        let Some(node) = step.handled_by else { return Ok(()) };
        for note in &step.notes {
            judge(self.name, self.source, (self.on_note)(&mut self.memory, node, note, world))?;
        }
        Ok(())
    }

    fn finish(&mut self, world: WorldRef<'_, N>) -> Result<(), Violation> {
        if self.why_not_checked(world).is_some() {
            return Ok(());
        }
        judge(self.name, self.source, (self.at_end)(&self.memory, world))
    }

    fn why_not_checked(&self, world: WorldRef<'_, N>) -> Option<String> {
        (self.precondition)(&self.memory, world).err()
    }
}

fn judge(rule: &'static str, source: &'static str, finding: Finding) -> Result<(), Violation> {
    finding.map_err(|facts| {
        let mut nodes = vec![facts[0].0, facts[1].0];
        nodes.dedup();
        let facts = facts.iter().map(|(node, fact)| format!("{node} {fact}")).collect();
        Violation { rule, source, facts, nodes }
    })
}
