//! Converts a path of the explorer to a run: the same case with interventions that make the steps of the path happen
//! one directly after the other, before anything else can.

use serde_json::Value as Json;

use orrery_explore::Path;
use orrery_sim::erased::{AnyMessage, AnyNode, AnyProtocol};
use orrery_sim::plan::{Action as Intervention, DiskFault, Item, MessageAddress, Target, Trigger};
use orrery_sim::{Kind, NodeId};

use super::action::{Action, Event};
use super::{Nodes, NodesState};
use crate::run::case::CaseError;
use crate::run::runner::Runner;

/// The number of seeds to try if a step of the path depends on a random draw.
const SEEDS: u64 = 1_000;
/// The same for a turn of a program, whose draws the explorer does not see.
const SEEDS_OF_PROGRAMS: u64 = 20;

type PathOf = Path<NodesState<AnyNode>, Action<AnyProtocol>>;

/// Applies an intervention directly after the last event of a run, and lets its immediate consequences happen.
pub(super) fn act(runner: &mut Runner, action: Intervention<Json>) -> Result<(), CaseError> {
    let trigger = Trigger::Behind(runner.world().events());
    let mut interventions = runner.interventions().to_vec();
    interventions.push(Item { name: None, trigger, within: None, action });
    runner.intervene(&interventions)?;
    while runner.step() && runner.world().is_interrupted() {}
    Ok(())
}

/// Repeats the steps of `path` in the run. The path must begin at the run's current state.
pub(super) fn retrace(
    mut runner: Runner,
    nodes: &Nodes<AnyNode>,
    path: &PathOf,
) -> Result<Runner, CaseError> {
    for (place, (action, state)) in path.steps.iter().enumerate() {
        let survivors = survivors(path, place);
        let goes =
            |runner: &Runner| runner.has_ended() || is_as_in(runner, action.node, state, survivors);
        let deed = deed(&runner, nodes, action)?;
        let attempt = |seed: Option<u64>| {
            let mut next = runner.clone();
            seed.map_or(Ok(()), |seed| act(&mut next, Intervention::Reseed(seed))).ok()?;
            act(&mut next, deed.clone()).ok()?;
            follow(&mut next, &action.deed);
            Some(next)
        };
        let is_turn = runner.definition().host().is_some()
            && action.drawn.is_empty()
            && state.site(action.node).node().is_some();
        // Another seed may give the draws that the path needs.
        let seeds = 0..if is_turn { SEEDS_OF_PROGRAMS } else { SEEDS };
        let same = std::iter::once(None).chain(seeds.map(Some)).filter_map(attempt).find(goes);
        // A program may keep a time or a random number in its state, which no run repeats. The later steps and the
        // verdict then show whether the run still follows the path.
        let found = same.or_else(|| is_turn.then(|| attempt(None))?);
        runner = found.ok_or_else(|| {
            let step = place + 1;
            CaseError(format!("in a run, step {step}, {action:?}, has a different result"))
        })?;
        if runner.has_ended() {
            break;
        }
    }
    Ok(runner)
}

/// Lets the forced action happen. It is the next event.
fn follow(runner: &mut Runner, deed: &Event<AnyProtocol>) {
    let is_forced = match deed {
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
fn deed(
    runner: &Runner,
    nodes: &Nodes<AnyNode>,
    action: &Action<AnyProtocol>,
) -> Result<Intervention<Json>, CaseError> {
    let node = Target::Node(action.node);
    let find = |from: &NodeId, message: &AnyMessage| address(runner, (*from, action.node), message);
    Ok(match &action.deed {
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
    let mut starts = later.filter_map(|(action, _)| match action.deed {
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
