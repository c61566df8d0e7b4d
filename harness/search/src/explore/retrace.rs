//! Converts a path of the explorer to a run: the same case with interventions that make the steps of the path happen
//! one directly after the other, before anything else can.

use serde_json::Value as Json;

use orrery_explore::Path;
use orrery_run::runner::Runner;
use orrery_run::spec::{CaseError, PlanItem};
use orrery_sim::erased::{AnyMessage, AnyNode, AnyProtocol};
use orrery_sim::plan::{Action as Intervention, DiskFault, MessageAddress, Target, Trigger};
use orrery_sim::step::Event as Happened;
use orrery_sim::{Kind, NodeId};

use super::action::{Action, Event};
use super::judge::PANIC;
use super::{Nodes, NodesState};

/// The number of seeds to try if a step of the path depends on a random draw.
const SEEDS: u64 = 1_000;
/// The same for a turn of a program, whose draws the explorer does not see, and for a run that has left the path.
const FEW_SEEDS: u64 = 20;

pub(super) type PathOf = Path<NodesState<AnyNode>, Action<AnyProtocol>>;

/// Applies an intervention directly after the last event of a run, and lets its immediate consequences happen.
pub(super) fn act(runner: &mut Runner, action: Intervention<Json>) -> Result<(), CaseError> {
    let trigger = Trigger::Behind(runner.world().events());
    runner.add_item(PlanItem::new(trigger, action))?;
    while runner.step() && runner.world().is_interrupted() {}
    Ok(())
}

/// When the timers and the requests of a path happen in a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Pace {
    /// At once, like all other steps.
    Forced,
    /// At their own times. The run leaves the path if something else comes first.
    Timed,
}

/// A run that has followed a path as far as it could.
pub(super) struct Retraced {
    pub runner: Runner,
    /// The number of steps that it has taken.
    pub steps: usize,
    /// The same, with those that were taken back.
    pub tries: u64,
    /// Where it first differs from the path, if it does.
    pub deviation: Option<String>,
}

/// Repeats the steps of `path` in the run. The path must begin at the run's current state. Where no seed gives the draws of a
/// step, `attempt` selects others.
pub(super) fn retrace(
    runner: Runner,
    nodes: &Nodes<AnyNode>,
    path: &PathOf,
    pace: Pace,
    attempt: u64,
) -> Retraced {
    let mut run = Retraced { runner, steps: 0, tries: 0, deviation: None };
    while let Some((action, _)) = path.steps.get(run.steps).filter(|_| !run.runner.has_ended()) {
        let is_same =
            if pace == Pace::Timed && matches!(action.event, Event::Timer(_) | Event::Ask(_)) {
                wait_for(&mut run.runner, nodes, action).then_some(true)
            } else {
                run.force(nodes, path, attempt)
            };
        if is_same != Some(true) {
            let step = run.steps + 1;
            run.deviation.get_or_insert_with(|| {
                format!("in a run, step {step}, {action:?}, has a different result")
            });
        }
        if is_same.is_none() {
            break;
        }
        run.steps += 1;
    }
    run
}

impl Retraced {
    /// Takes the next step. Returns whether its result is that of the path; `None` if it is impossible.
    fn force(&mut self, nodes: &Nodes<AnyNode>, path: &PathOf, attempt: u64) -> Option<bool> {
        let ((action, state), survivors) = (&path.steps[self.steps], survivors(path, self.steps));
        let has_sent = |runner: &Runner| {
            let mut sent = state.wire.iter().filter(|letter| letter.from == action.node);
            action.drawn.is_empty()
                || sent.all(|it| address(runner, (it.from, it.to), &it.message).is_ok())
        };
        let has_panicked = state.broken().is_some_and(|broken| broken.rule == PANIC);
        let goes = |runner: &Runner| {
            runner.has_ended()
                || (!has_panicked
                    && is_as_in(runner, action.node, state, survivors)
                    && has_sent(runner))
        };
        let intervention = intervention_for(&self.runner, nodes, action).ok()?;
        let mut take = |seed: Option<u64>| {
            self.tries += 1;
            let mut next = self.runner.clone();
            seed.map_or(Ok(()), |seed| act(&mut next, Intervention::Reseed(seed))).ok()?;
            act(&mut next, intervention.clone()).ok()?;
            follow(&mut next, &action.event);
            Some(next)
        };
        // Another seed may give the draws that the path needs.
        let seeds = if !action.drawn.is_empty() || matches!(action.event, Event::Crash) {
            if self.deviation.is_none() { SEEDS } else { FEW_SEEDS }
        } else if self.deviation.is_none() && self.runner.definition().node_kind().is_external() {
            FEW_SEEDS
        } else {
            0
        };
        let same =
            std::iter::once(None).chain((0..seeds).map(Some)).filter_map(&mut take).find(goes);
        let is_same = same.is_some();
        // A node may keep a time or a random number in its state, which no run repeats. The later steps and the verdict then
        // show whether the run still follows the path.
        self.runner = same.or_else(|| take((0 < attempt && 0 < seeds).then_some(attempt)))?;
        Some(is_same)
    }
}

/// Lets the run reach the next event of a node. Returns whether that is `action`, a timer or a request.
pub(super) fn wait_for(
    runner: &mut Runner,
    nodes: &Nodes<AnyNode>,
    action: &Action<AnyProtocol>,
) -> bool {
    while runner.step() {
        let last = runner.world().last();
        let Some(node) = last.handled_by else { continue };
        return node == action.node
            && match (&last.event, &action.event) {
                (Happened::Timer { timer, .. }, Event::Timer(wanted)) => timer == wanted,
                (Happened::Ask { operation, .. }, Event::Ask(number)) => {
                    *operation == nodes.tasks[*number].id
                }
                _ => false,
            };
    }
    false
}

/// Lets the forced action happen. It is the next event.
fn follow(runner: &mut Runner, event: &Event<AnyProtocol>) {
    let is_forced = match event {
        Event::Deliver { .. }
        | Event::Duplicate { .. }
        | Event::Timer(_)
        | Event::Synced
        | Event::Ask(_) => true,
        Event::Drop { .. } | Event::Crash | Event::Start { .. } => false,
    };
    if is_forced {
        while runner.step() && runner.world().is_interrupted() {}
    }
}

/// The intervention that causes `action`.
fn intervention_for(
    runner: &Runner,
    nodes: &Nodes<AnyNode>,
    action: &Action<AnyProtocol>,
) -> Result<Intervention<Json>, CaseError> {
    let node = Target::Node(action.node);
    let find = |from: &NodeId, message: &AnyMessage| address(runner, (*from, action.node), message);
    Ok(match &action.event {
        Event::Deliver { from, message } => Intervention::Deliver(find(from, message)?),
        Event::Duplicate { from, message } => Intervention::Duplicate(find(from, message)?),
        Event::Drop { from, message } => Intervention::Drop(find(from, message)?),
        Event::Timer(timer) => {
            Intervention::Fire { node, timer: String::from(Kind::of(timer).name) }
        }
        Event::Synced => Intervention::Disk { node, fault: DiskFault::Answer },
        Event::Ask(number) => {
            let task = &nodes.tasks[*number];
            let operation = serde_json::to_value(&task.operation).map_err(|error| {
                CaseError(format!("an operation of `{}`: {error}", runner.case().protocol))
            })?;
            Intervention::Request { client: task.id.client, operation, to: Some(node) }
        }
        Event::Crash => Intervention::Crash { node, after_effects: None },
        Event::Start { .. } => Intervention::Restart(node),
    })
}

/// The address of the first message of a link with this content.
fn address(
    runner: &Runner,
    (from, to): (NodeId, NodeId),
    message: &AnyMessage,
) -> Result<MessageAddress, CaseError> {
    let flying = runner.world().in_flight();
    let same = flying
        .iter()
        .filter(|(_, address, said)| (address.from, address.to) == (from, to) && *said == message);
    same.map(|(_, address, _)| *address).min().ok_or_else(|| {
        CaseError(format!("in a run, no message from {from} to {to} says {message:?}"))
    })
}

/// How many of a node's unsynced changes survive the crash at `place`. Its restart on the path determines this; without
/// one, none survive.
fn survivors(path: &PathOf, place: usize) -> usize {
    let node = path.steps[place].0.node;
    let later = path.steps[place + 1..].iter().filter(|(action, _)| action.node == node);
    let mut starts = later.filter_map(|(action, _)| match action.event {
        Event::Start { survivors } => Some(survivors),
        _ => None,
    });
    starts.next().unwrap_or(0)
}

/// Whether a node of the run is in the same state as in `state`. For a node that is down, whether its disk is.
fn is_as_in(runner: &Runner, node: NodeId, state: &NodesState<AnyNode>, survivors: usize) -> bool {
    let wanted = &state.sites[node.index()];
    let world = runner.world();
    if wanted.site.node().is_none() {
        return world.node(node).is_none()
            && world.journal(node).damage().next().is_none()
            && *world.journal(node).as_written()
                == *wanted.site.left_by_crash(survivors).as_written();
    }
    world.split().is_ok_and(|parts| parts.sites[node.index()].digest().bits() == wanted.digest)
}
