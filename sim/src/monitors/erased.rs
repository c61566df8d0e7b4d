//! Monitors of a protocol in a world of erased nodes.

use crate::monitors::monitor::{Caveat, Changes, NodeSummary, Panel, Summarize, Violation};
use crate::monitors::registration::NoteEntry;
use crate::monitors::world_ref::WorldRef;
use crate::nodes::erased::{AnyNode, AnyProtocol};
use crate::nodes::node::{Node, Protocol};
use crate::support::digest::Digest;
use crate::support::id::NodeId;
use crate::support::value::Value;
use crate::time::SimTime;
use crate::world::step::{Event, Step};

/// Makes the monitors of a protocol usable in a world of erased nodes. The types of a step are restored once for all of
/// them, and not at all if `summarize` shows that no monitor is concerned.
pub fn panel<N: Node>(
    monitors: Box<dyn Panel<N>>,
    summarize: Option<Summarize<N>>,
) -> Box<dyn Panel> {
    Box::new(TypedPanel { monitors, summarize, seen: Vec::new(), step: blank() })
}

struct TypedPanel<N: Node> {
    monitors: Box<dyn Panel<N>>,
    summarize: Option<Summarize<N>>,
    /// For each node, the restart count and the summary when the monitors last found no violation.
    seen: Vec<Option<(u32, NodeSummary)>>,
    /// The last step with the protocol's types. The buffer is reused.
    step: Step<N::Protocol>,
}

impl<N: Node> Panel for TypedPanel<N> {
    fn names(&self) -> Vec<&'static str> {
        self.monitors.names()
    }

    fn assertions(&self) -> Vec<&'static str> {
        self.monitors.assertions()
    }

    fn liveness_rules(&self) -> Vec<(usize, &'static str)> {
        self.monitors.liveness_rules()
    }

    fn inner_rules(&self) -> Vec<&'static str> {
        self.monitors.inner_rules()
    }

    fn checks_steps_only(&self) -> bool {
        self.monitors.checks_steps_only()
    }

    fn defer(&mut self) -> bool {
        self.monitors.defer()
    }

    fn catch_up(&mut self, world: WorldRef<'_, AnyNode>) -> bool {
        self.monitors.catch_up(world.known())
    }

    fn retain(&mut self, is_wanted: &dyn Fn(&str) -> bool) {
        self.monitors.retain(is_wanted);
    }

    fn after(
        &mut self,
        step: &Step<AnyProtocol>,
        world: WorldRef<'_, AnyNode>,
    ) -> Vec<(usize, Violation)> {
        let new = changes_in(step);
        let (Some(summarize), Some(id)) = (self.summarize, step.handled_by) else {
            if self.summarize.is_some() && new == Changes::NONE {
                return vec![];
            }
            return self.run_monitors(Changes::ALL, step, world.known().near(step.handled_by));
        };
        let now = world.node(id).and_then(|node| summarize(node.get(), world.journal(id).known()));
        let incarnation = world.incarnation(id);
        if self.seen.len() <= id.index() {
            self.seen.resize(world.node_count() as usize, None);
        }
        let new = match (&self.seen[id.index()], &now) {
            (Some((known_incarnation, seen)), Some(now)) => {
                let restarted = if *known_incarnation == incarnation {
                    Changes::NONE
                } else {
                    Changes::RESTARTS
                };
                new.and(restarted).and(Changes::between(seen, now))
            }
            (None, _) | (_, None) => Changes::ALL,
        };
        // True after most events.
        if new == Changes::NONE {
            return vec![];
        }
        let broken = self.run_monitors(new, step, world.known().near(step.handled_by));
        self.seen[id.index()] = now.filter(|_| broken.is_empty()).map(|now| (incarnation, now));
        broken
    }

    /// The caller decides which monitors are concerned. So the result does not depend on the summaries of earlier events.
    fn after_changes(
        &mut self,
        new: Changes,
        step: &Step<AnyProtocol>,
        world: WorldRef<'_, AnyNode>,
    ) -> Vec<(usize, Violation)> {
        self.seen.clear();
        self.run_monitors(new, step, world.known().near(step.handled_by))
    }

    fn finish(&mut self, world: WorldRef<'_, AnyNode>) -> Vec<(usize, Violation)> {
        self.monitors.finish(world.known())
    }

    fn remarks(&self) -> Vec<String> {
        self.monitors.remarks()
    }

    fn caveats(&self) -> Vec<(usize, Caveat)> {
        self.monitors.caveats()
    }

    fn not_checked(&self, world: WorldRef<'_, AnyNode>) -> Vec<(usize, String)> {
        self.monitors.not_checked(world.known())
    }

    fn memory(&self) -> Digest {
        self.monitors.memory()
    }

    fn memory_trees(&self) -> Vec<Value> {
        self.monitors.memory_trees()
    }

    fn copy(&self) -> Box<dyn Panel> {
        Box::new(Self {
            monitors: self.monitors.clone(),
            summarize: self.summarize,
            seen: self.seen.clone(),
            step: blank(),
        })
    }
}

impl<N: Node> TypedPanel<N> {
    /// Calls the monitors that depend on a change in `new`.
    #[inline(never)]
    fn run_monitors(
        &mut self,
        new: Changes,
        step: &Step<AnyProtocol>,
        world: WorldRef<'_, N>,
    ) -> Vec<(usize, Violation)> {
        know(step, &mut self.step);
        self.monitors.after_changes(new, &self.step, world)
    }
}

/// The changes that an event causes regardless of a node's state.
fn changes_in(step: &Step<AnyProtocol>) -> Changes {
    let disk = match step.event {
        Event::Synced { .. } => Changes::DISK,
        _ => Changes::NONE,
    };
    if step.notes.is_empty() { disk } else { disk.and(Changes::MILESTONES) }
}

const fn blank<P: Protocol>() -> Step<P> {
    Step {
        number: 0,
        time: SimTime::ZERO,
        cause: None,
        event: Event::Start { node: NodeId(1) },
        handled_by: None,
        outcomes: Vec::new(),
        notes: Vec::new(),
        ended: Vec::new(),
    }
}

/// Makes `known` equal to `step`, with the protocol's types. Monitors do not get what a world records only while
/// tracing.
fn know<P: Protocol>(step: &Step<AnyProtocol>, known: &mut Step<P>) {
    (known.number, known.time, known.cause) = (step.number, step.time, step.cause);
    known.event = event(&step.event);
    known.handled_by = step.handled_by;
    // Most events have neither, and then both lists are empty already.
    if !known.notes.is_empty() || !step.notes.is_empty() {
        known.notes.clear();
        known.notes.extend(step.notes.iter().map(|note| note.get::<P::Note>().clone()));
    }
    if !known.ended.is_empty() || !step.ended.is_empty() {
        known.ended.clone_from(&step.ended);
    }
}

fn event<P: Protocol>(event: &Event<AnyProtocol>) -> Event<P> {
    match event {
        Event::Start { node } => Event::Start { node: *node },
        Event::Arrive { message, kind, is_copy, arrival, payload: _ } => Event::Arrive {
            message: *message,
            kind: *kind,
            is_copy: *is_copy,
            arrival: *arrival,
            payload: None,
        },
        Event::Timer { node, timer, is_waiting } => Event::Timer {
            node: *node,
            timer: timer.get::<P::Timer>().clone(),
            is_waiting: *is_waiting,
        },
        Event::Synced { node, through, is_waiting } => {
            Event::Synced { node: *node, through: *through, is_waiting: *is_waiting }
        }
        Event::SyncFailed { node, through, error, is_waiting } => Event::SyncFailed {
            node: *node,
            through: *through,
            error: *error,
            is_waiting: *is_waiting,
        },
        Event::Ask { operation, node, attempt, arrival, payload: _ } => Event::Ask {
            operation: *operation,
            node: *node,
            attempt: *attempt,
            arrival: *arrival,
            payload: None,
        },
        Event::GiveUp { operation } => Event::GiveUp { operation: *operation },
        Event::Action(performed) => Event::Action(performed.clone()),
    }
}

/// A note with the protocol's types.
pub fn note<P: Protocol>(entry: &NoteEntry<AnyProtocol>) -> NoteEntry<P> {
    let NoteEntry { time, event, node, note } = entry;
    let note = note.get::<P::Note>().clone();
    NoteEntry { time: *time, event: *event, node: *node, note }
}
