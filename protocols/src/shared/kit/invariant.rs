//! Monitors that are made of functions.

use serde::Serialize;

use orrery_sim::{Monitor, Node, NodeId, Protocol, Step, Violation, WorldRef};

use super::require;

/// The facts that violate an invariant, each with the node that it is about. Empty if the invariant holds.
pub type Facts = Vec<(NodeId, String)>;

type After<N, M> = fn(&mut M, &Step<<N as Node>::Protocol>, WorldRef<'_, N>) -> Facts;
type AfterSome<N, M> = fn(&mut M, &Step<<N as Node>::Protocol>, WorldRef<'_, N>) -> Option<Facts>;
type NoteOf<N> = <<N as Node>::Protocol as Protocol>::Note;
type OnNote<N, M> = fn(&mut M, NodeId, &NoteOf<N>, WorldRef<'_, N>) -> Facts;
type Precondition<N, M> = fn(&M, WorldRef<'_, N>) -> Result<(), String>;

/// An invariant, made of a check after each event or note, a check at the end, and their memory.
#[derive(Clone, Serialize)]
pub struct Invariant<N: Node, M> {
    name: &'static str,
    source: &'static str,
    memory: M,
    #[serde(skip)]
    check: Check<N, M>,
    #[serde(skip)]
    finish: fn(&M, WorldRef<'_, N>) -> Facts,
    #[serde(skip)]
    precondition: Precondition<N, M>,
    #[serde(skip)]
    is_liveness: bool,
}

/// What an invariant checks during a run.
#[derive(Clone)]
enum Check<N: Node, M> {
    Event(After<N, M>),
    Note(OnNote<N, M>),
}

impl<N: Node + Clone, M: Clone + Default + Serialize + Send + 'static> Invariant<N, M> {
    /// An invariant with both checks.
    pub(crate) fn with_end(
        name: &'static str,
        source: &'static str,
        after: After<N, M>,
        finish: fn(&M, WorldRef<'_, N>) -> Facts,
    ) -> Box<dyn Monitor<N>> {
        Self::with_precondition(name, source, after, finish, |_, _| Ok(()))
    }

    /// Like `with_end`, but `finish` is called only if the run meets `precondition`. Otherwise the
    /// invariant is reported as not checked, with the error as the reason.
    pub fn with_precondition(
        name: &'static str,
        source: &'static str,
        after: After<N, M>,
        finish: fn(&M, WorldRef<'_, N>) -> Facts,
        precondition: Precondition<N, M>,
    ) -> Box<dyn Monitor<N>> {
        Box::new(Self::on_events(name, source, after).at_end(finish).provided(precondition))
    }

    /// An invariant that can be checked only after some events; `after` returns `None` for the others. If a run has only
    /// those, the invariant is reported as not checked, with `otherwise` as the reason.
    pub fn when_applicable(
        name: &'static str,
        source: &'static str,
        after: AfterSome<N, M>,
        otherwise: &'static str,
    ) -> Box<dyn Monitor<N>> {
        Box::new(Occasional { name, source, memory: M::default(), after, reason: Some(otherwise) })
    }

    /// An invariant that is checked after each event.
    pub fn always(
        name: &'static str,
        source: &'static str,
        after: After<N, M>,
    ) -> Box<dyn Monitor<N>> {
        Self::with_end(name, source, after, |_, _| vec![])
    }

    /// An invariant that checks each note, with the node that made it.
    pub(crate) fn on_notes(
        name: &'static str,
        source: &'static str,
        on_note: OnNote<N, M>,
    ) -> Self {
        Self::new(name, source, Check::Note(on_note))
    }

    fn on_events(name: &'static str, source: &'static str, after: After<N, M>) -> Self {
        Self::new(name, source, Check::Event(after))
    }

    fn new(name: &'static str, source: &'static str, check: Check<N, M>) -> Self {
        Self {
            name,
            source,
            memory: M::default(),
            check,
            finish: |_, _| vec![],
            precondition: |_, _| Ok(()),
            is_liveness: false,
        }
    }

    /// Declares it a [rule of liveness](Monitor::liveness_rules).
    pub(crate) fn of_liveness(self) -> Self {
        Self { is_liveness: true, ..self }
    }

    /// Adds a check at the end of the run.
    pub(crate) fn at_end(self, finish: fn(&M, WorldRef<'_, N>) -> Facts) -> Self {
        Self { finish, ..self }
    }

    /// Adds what a run must meet for the check at its end, and for the invariant to count as checked.
    pub(crate) fn provided(self, precondition: Precondition<N, M>) -> Self {
        Self { precondition, ..self }
    }
}

/// Like [`Invariant::with_precondition`], for a [rule of liveness](Monitor::liveness_rules).
pub fn liveness_rule<N: Node + Clone, M: Clone + Default + Serialize + Send + 'static>(
    name: &'static str,
    source: &'static str,
    after: After<N, M>,
    finish: fn(&M, WorldRef<'_, N>) -> Facts,
    precondition: Precondition<N, M>,
) -> Box<dyn Monitor<N>> {
    let invariant = Invariant::on_events(name, source, after).at_end(finish).provided(precondition);
    Box::new(invariant.of_liveness())
}

impl<N: Node + Clone, M: Clone + Serialize + Send + 'static> Monitor<N> for Invariant<N, M> {
    fn name(&self) -> &'static str {
        self.name
    }

    fn liveness_rules(&self) -> Vec<&'static str> {
        if self.is_liveness { vec![self.name] } else { vec![] }
    }

    fn after(&mut self, step: &Step<N::Protocol>, world: WorldRef<'_, N>) -> Result<(), Violation> {
        match self.check {
            Check::Event(after) => {
                judge(self.name, self.source, after(&mut self.memory, step, world))
            }
            Check::Note(on_note) => {
                let Some(node) = step.handled_by else { return Ok(()) };
                for note in &step.notes {
                    judge(self.name, self.source, on_note(&mut self.memory, node, note, world))?;
                }
                Ok(())
            }
        }
    }

    fn finish(&mut self, world: WorldRef<'_, N>) -> Result<(), Violation> {
        if self.why_not_checked(world).is_some() {
            return Ok(());
        }
        judge(self.name, self.source, (self.finish)(&self.memory, world))
    }

    fn why_not_checked(&self, world: WorldRef<'_, N>) -> Option<String> {
        (self.precondition)(&self.memory, world).err()
    }
}

/// The monitor of [`Invariant::when_applicable`].
#[derive(Clone, Serialize)]
struct Occasional<N: Node, M> {
    name: &'static str,
    source: &'static str,
    memory: M,
    #[serde(skip)]
    after: AfterSome<N, M>,
    /// Why it is not checked; `None` from the first check on.
    #[serde(skip)]
    reason: Option<&'static str>,
}

impl<N: Node + Clone, M: Clone + Serialize + Send + 'static> Monitor<N> for Occasional<N, M> {
    fn name(&self) -> &'static str {
        self.name
    }

    fn after(&mut self, step: &Step<N::Protocol>, world: WorldRef<'_, N>) -> Result<(), Violation> {
        let Some(facts) = (self.after)(&mut self.memory, step, world) else { return Ok(()) };
        self.reason = None;
        judge(self.name, self.source, facts)
    }

    fn why_not_checked(&self, _: WorldRef<'_, N>) -> Option<String> {
        self.reason.map(String::from)
    }
}

/// A liveness property. It is judged only if no event is pending, because what is missing then will never happen.
#[derive(Clone, Serialize)]
pub(crate) struct Eventually<N: Node> {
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

    fn liveness_rules(&self) -> Vec<&'static str> {
        vec![self.name()]
    }

    fn after(&mut self, _: &Step<N::Protocol>, _: WorldRef<'_, N>) -> Result<(), Violation> {
        Ok(())
    }

    fn finish(&mut self, world: WorldRef<'_, N>) -> Result<(), Violation> {
        if require_idle(world).is_err() {
            return Ok(());
        }
        judge(self.name, self.source, (self.missing)(world))
    }

    fn why_not_checked(&self, world: WorldRef<'_, N>) -> Option<String> {
        require_idle(world).err()
    }
}

/// Requires that no event is pending, also at a paused node.
///
/// # Errors
/// A sentence that says that the run has ended too early.
pub fn require_idle<N: Node>(world: WorldRef<'_, N>) -> Result<(), String> {
    require(world.next_time().is_none(), "the run ends while events are still pending")?;
    // Its messages and timers wait in its inbox, and not in the queue of events.
    let is_one_paused = NodeId::all(world.node_count()).any(|id| world.is_paused(id));
    require(!is_one_paused, "a node is paused at the end")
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
