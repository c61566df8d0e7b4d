//! Monitors that are made of functions.

use serde::Serialize;

use orrery_sim::{Monitor, Node, NodeId, Step, Violation, WorldRef};

/// The facts that violate an invariant, each with the node that it is about. Empty if the invariant holds.
pub type Facts = Vec<(NodeId, String)>;

type After<N, M> = fn(&mut M, &Step<<N as Node>::Protocol>, WorldRef<'_, N>) -> Facts;

/// An invariant, made of a check after each event, a check at the end, and their memory.
#[derive(Clone, Serialize)]
pub struct Invariant<N: Node, M> {
    name: &'static str,
    source: &'static str,
    memory: M,
    #[serde(skip)]
    after: After<N, M>,
    #[serde(skip)]
    finish: fn(&M, WorldRef<'_, N>) -> Facts,
}

impl<N: Node + Clone, M: Clone + Default + Serialize + Send + 'static> Invariant<N, M> {
    /// An invariant with both checks.
    pub fn with_end(
        name: &'static str,
        source: &'static str,
        after: After<N, M>,
        finish: fn(&M, WorldRef<'_, N>) -> Facts,
    ) -> Box<dyn Monitor<N>> {
        Box::new(Self { name, source, memory: M::default(), after, finish })
    }

    /// An invariant that is checked after each event.
    pub fn always(
        name: &'static str,
        source: &'static str,
        after: After<N, M>,
    ) -> Box<dyn Monitor<N>> {
        Self::with_end(name, source, after, |_, _| vec![])
    }
}

impl<N: Node + Clone, M: Clone + Serialize + Send + 'static> Monitor<N> for Invariant<N, M> {
    fn name(&self) -> &'static str {
        self.name
    }

    fn after(&mut self, step: &Step<N::Protocol>, world: WorldRef<'_, N>) -> Result<(), Violation> {
        judge(self.name, self.source, (self.after)(&mut self.memory, step, world))
    }

    fn finish(&mut self, world: WorldRef<'_, N>) -> Result<(), Violation> {
        judge(self.name, self.source, (self.finish)(&self.memory, world))
    }
}

/// A liveness property. It is judged only if no event is pending, because what is missing then will never happen.
#[derive(Clone, Serialize)]
pub struct Eventually<N: Node> {
    /// The name of the property.
    pub name: &'static str,
    /// The paper or book that states it.
    pub source: &'static str,
    /// What should have happened and has not.
    #[serde(skip)]
    pub missing: fn(WorldRef<'_, N>) -> Facts,
}

impl<N: Node + Clone> Monitor<N> for Eventually<N> {
    fn name(&self) -> &'static str {
        self.name
    }

    fn after(&mut self, _: &Step<N::Protocol>, _: WorldRef<'_, N>) -> Result<(), Violation> {
        Ok(())
    }

    fn finish(&mut self, world: WorldRef<'_, N>) -> Result<(), Violation> {
        if world.next_time().is_some() {
            return Ok(());
        }
        judge(self.name, self.source, (self.missing)(world))
    }
}

fn judge(rule: &'static str, source: &'static str, facts: Facts) -> Result<(), Violation> {
    const SHOWN: usize = 8;
    if facts.is_empty() {
        return Ok(());
    }
    let hidden = facts.len().saturating_sub(SHOWN);
    let shown = facts.into_iter().take(SHOWN).map(|(id, fact)| (id, format!("{id} {fact}")));
    let (mut nodes, mut facts): (Vec<_>, Vec<_>) = shown.unzip();
    facts.extend((0 < hidden).then(|| format!("and {hidden} more")));
    nodes.sort_unstable();
    nodes.dedup();
    Err(Violation { rule, source, facts, nodes })
}
