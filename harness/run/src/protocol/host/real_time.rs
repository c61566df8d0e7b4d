//! Runs in real time.
//!
//! The engine first runs at the pace of the wall clock, and each output of a program interrupts its node. These
//! interrupts are kept on a tape. With the tape the run is deterministic, so it is judged and recorded like any other.

use std::sync::Arc;

use orrery_sim::erased::{AnyNode, AnyTimer};
use orrery_sim::queue::QueueError;
use orrery_sim::{NodeId, SimTime, World};

use crate::spec::case::Case;

/// Programs that run in real time.
pub trait Outside {
    /// Waits until programs have written something, but not beyond the time `until`. Returns the time, and their output as
    /// timers for their nodes.
    fn wait(&mut self, until: SimTime) -> (SimTime, Vec<(NodeId, AnyTimer)>);

    /// Passes the last event on to the programs. Returns false if the run cannot continue.
    fn after_event(&mut self, world: &World<AnyNode>) -> bool;

    /// Whether the user has asked to end the run.
    fn is_cancelled(&self) -> bool;

    /// Why the run must end after the last event of `world`, without a verdict.
    fn obstacle(&self, _world: &World<AnyNode>) -> Option<String> {
        None
    }
}

/// What programs did in real time. It is empty for programs that take turns.
#[derive(Clone, Default)]
pub struct Tape {
    interrupts: Arc<[Interrupt]>,
    /// The number of events after which the run was cut short, and why.
    cut: Option<(u64, String)>,
}

struct Interrupt {
    /// The number of events before it was known.
    after: u64,
    /// The last event of its node.
    cause: u64,
    at: SimTime,
    node: NodeId,
    timer: AnyTimer,
}

impl Interrupt {
    fn queue(&self, world: &mut World<AnyNode>) -> Result<(), QueueError> {
        world.fire_at(self.node, self.timer.clone(), self.at, self.cause)
    }
}

impl Tape {
    /// Runs a copy of `world`, which is at the start of `case`, in real time.
    pub fn record(world: &World<AnyNode>, case: &Case, outside: &mut dyn Outside) -> Self {
        let mut interrupts = vec![];
        let world = &mut world.clone();
        // If the queue overflows, it does so again when the tape is played, and that run reports it.
        let _ = run(world, case, outside, &mut interrupts);
        let cut = why_cut(world, outside).map(|why| (world.events(), why));
        Self { interrupts: interrupts.into(), cut }
    }

    /// Queues the interrupts that became known after the last event of `world`. The error says why the run ends here
    /// without a verdict.
    pub(super) fn play(&self, world: &mut World<AnyNode>) -> Result<(), String> {
        let events = world.events();
        if let Some((_, why)) = self.cut.as_ref().filter(|(last, _)| *last <= events) {
            return Err(why.clone());
        }
        let later = &self.interrupts
            [self.interrupts.partition_point(|interrupt| interrupt.after < events)..];
        let mut due = later.iter().take_while(|interrupt| interrupt.after == events);
        due.try_for_each(|interrupt| interrupt.queue(world)).map_err(|error| error.to_string())
    }
}

fn why_cut(world: &World<AnyNode>, outside: &dyn Outside) -> Option<String> {
    let cancelled = || format!("the run was interrupted at {}", world.now());
    outside.is_cancelled().then(cancelled).or_else(|| outside.obstacle(world))
}

fn run(
    world: &mut World<AnyNode>,
    case: &Case,
    outside: &mut dyn Outside,
    interrupts: &mut Vec<Interrupt>,
) -> Result<(), QueueError> {
    let mut last_events = vec![0; world.node_count() as usize];
    while world.budgeted_events() < case.event_budget
        && !is_decided(world, case)
        && why_cut(world, outside).is_none()
    {
        let next = world.next_time().unwrap_or(SimTime::MAX).min(case.stop_at);
        let (now, outputs) = outside.wait(next);
        // Output gets its true time. With that of the next event, a busy run would stop the clock.
        let at = now.min(case.stop_at).max(world.now());
        for (node, timer) in outputs {
            let (after, cause) = (world.events(), last_events[node.index()]);
            let interrupt = Interrupt { after, cause, at, node, timer };
            let queued = interrupt.queue(world);
            interrupts.push(interrupt);
            queued?;
        }
        let Some(step) = world.step(at)? else {
            if at == case.stop_at {
                break;
            }
            continue;
        };
        if let Some(node) = step.handled_by {
            last_events[node.index()] = step.number;
        }
        if !outside.after_event(world) {
            break;
        }
    }
    Ok(())
}

/// Whether nothing that is judged can happen any more, so that nobody needs to wait for the end.
pub(super) fn is_decided(world: &World<AnyNode>, case: &Case) -> bool {
    case.clients.until <= world.now()
        && case.checks.goals.is_empty()
        && case.checks.never.is_empty()
        && world.are_clients_idle()
        && world.undone_items().is_empty()
}
