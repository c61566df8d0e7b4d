//! Writes a whole run as an episode, so that it shrinks further.
//!
//! A whole run draws the delay of each message by its number on its link. Removing one operation then changes all later
//! delays, and a failure that needs a rare order disappears. The decisions of an episode keep their meaning instead.

use std::collections::{BTreeMap, BTreeSet};

use orrery_run::protocol::Definition;
use orrery_run::runner::Runner;
use orrery_run::spec::{Case, CaseError, RunOptions};
use orrery_run::verdict::{Failure, Report};
use orrery_sim::erased::AnyProtocol;
use orrery_sim::plan::{Action, ActionKind, DiskFault, MessageAddress};
use orrery_sim::step::{Arrival, Event};
use orrery_sim::{Protocol, SimTime};
use serde_json::Value as Json;

use super::arena::Arena;
use super::decision::{Decision, Due};
use super::episode::Game;
use super::faults::Fault;
use super::script::Script;

/// Something that the adversary must decide to repeat an event.
enum Input {
    /// A message arrives. Its receiver may crash after so many effects.
    Arrival(MessageAddress, Option<u32>),
    Other(Decision),
}

/// A smaller run than that of `case` with the same `failure`, as an episode. `None` if the adversary cannot repeat the run,
/// for example because it has faults that no episode has.
pub(super) fn shrunk_in(
    arena: Arena,
    case: &Case,
    failure: &Failure,
    is_cancelled: &dyn Fn() -> bool,
) -> Result<Option<(Case, Report)>, CaseError> {
    if arena.kind.has_slow_events() || is_cancelled() {
        return Ok(None);
    }
    let Some(mut script) = transcribe(arena, case, failure)? else { return Ok(None) };
    script.shrink(is_cancelled)?;
    Ok(script.written().ok())
}

/// The run of `case` as decisions. `None` if they do not lead to its `failure`.
pub(crate) fn transcribe(
    arena: Arena,
    case: &Case,
    failure: &Failure,
) -> Result<Option<Script>, CaseError> {
    let mut script = Script::new(arena.repeating(case), vec![], failure.clone());
    let arena = &script.arena;
    let inputs = inputs(&*arena.definition, case)?;
    // A message that arrives several times must leave a copy at each arrival but its last.
    let last_arrivals: BTreeMap<MessageAddress, usize> = (inputs.iter().enumerate())
        .filter_map(|(index, (_, input))| match input {
            Input::Arrival(address, _) => Some((*address, index)),
            Input::Other(_) => None,
        })
        .collect();
    let mut times: Vec<Decision> = inputs.iter().map(|(time, _)| Decision::Until(*time)).collect();
    // A timer or a sync after the last input can be what fails.
    let failed = SimTime::from_nanos(failure.time_ns + 1);
    times.push(Decision::Until(failed));
    times.dedup();
    let mut game = Game::timed(arena, &times, false)?;
    let mut now = None;
    for (index, (time, input)) in inputs.into_iter().enumerate() {
        if now.replace(time) != Some(time) {
            game.play(Decision::Until(time));
        }
        match input {
            Input::Arrival(address, crash) => {
                let sent = game.episode.messages.iter().rposition(|sent| sent.address == address);
                let Some(sent) = sent else { continue };
                let mut decision = game.delivery(sent, index < last_arrivals[&address]);
                if let Some(effects) = crash {
                    decision = Decision::CrashInside(Box::new(decision), effects);
                }
                game.play(decision);
            }
            // The timer has fired already if it came before the moment.
            Input::Other(Decision::Await(Due::Timer(node, kind)))
                if !game.timers(node).any(|timer| timer == (time, kind)) => {}
            Input::Other(decision) => game.play(decision),
        }
    }
    game.play(Decision::Until(failed));
    let mut episode = game.episode;
    episode.runner.check_history();
    // The episode may lack something that the failure needs, such as a fault of a clock.
    if !episode.runner.failure().is_some_and(|other| script.is_same(other)) {
        return Ok(None);
    }
    script.decisions = episode.decisions.into_vec();
    Ok(Some(script))
}

/// What reached the nodes in the run of `case`, with its time. A timer is among it only if something else follows at once.
fn inputs(definition: &dyn Definition, case: &Case) -> Result<Vec<(SimTime, Input)>, CaseError> {
    let mut runner = Runner::new(definition, case, &RunOptions::default())?;
    runner.trace();
    runner.skip_explanation();
    let mut inputs: Vec<(SimTime, Input)> = vec![];
    let mut waiting = BTreeSet::new();
    let mut timers: Vec<(SimTime, Input)> = vec![];
    while runner.step() {
        let step = runner.world().last();
        let action = match &step.event {
            Event::Action(outcome) if outcome.changed => {
                outcome.item.map(|place| &runner.case().plan.items[place].action)
            }
            _ => None,
        };
        timers.retain(|(time, _)| *time == step.time);
        if let Event::Timer { node, timer, is_waiting: false } = &step.event {
            let due = Due::Timer(*node, AnyProtocol::kind(timer).name);
            timers.push((step.time, Input::Other(Decision::Await(due))));
        } else if runner.world().is_upgrading() && step.cause.is_some() {
            // The upgrade repeats its own crash.
        } else if let Some(Action::Crash { after_effects: Some(effects), .. }) = action
            && let Some((time, Input::Arrival(address, crash))) = inputs.last_mut()
            && *time == step.time
            && step.event.node() == Some(address.to)
        {
            *crash = Some(*effects);
        } else if let Some(input) = input(&step.event, action, &mut waiting) {
            inputs.append(&mut timers);
            inputs.push((step.time, input));
        }
    }
    Ok(inputs)
}

/// `waiting` has the messages in the inboxes of paused nodes, which need no second delivery.
fn input(
    event: &Event<AnyProtocol>,
    action: Option<&Action<Json>>,
    waiting: &mut BTreeSet<MessageAddress>,
) -> Option<Input> {
    let decision = match event {
        Event::Arrive { message, arrival: Arrival::Waits, .. } => {
            waiting.insert(*message);
            return Some(Input::Arrival(*message, None));
        }
        Event::Arrive { message, arrival: Arrival::Handled, .. } => {
            return (!waiting.remove(message)).then_some(Input::Arrival(*message, None));
        }
        Event::Ask { operation, node, attempt: 1, payload, .. } => Decision::Request {
            client: operation.client,
            operation: payload.clone()?,
            to: Some(*node),
        },
        Event::Action(outcome)
            if outcome.changed
                && let Some(version) = outcome.kind().and_then(ActionKind::version) =>
        {
            Decision::Fault(Fault::Install(version), outcome.node?)
        }
        Event::Action(outcome) if outcome.changed => {
            let fault = match outcome.kind()? {
                ActionKind::Crash => Fault::Crash,
                ActionKind::Wipe => Fault::Wipe,
                ActionKind::Restart => Fault::Restart,
                ActionKind::Pause => Fault::Pause,
                ActionKind::Resume => Fault::Resume,
                ActionKind::Disk => match action? {
                    Action::Disk { fault: DiskFault::Stall, .. } => Fault::Stall,
                    Action::Disk { fault: DiskFault::Mend, .. } => Fault::Mend,
                    _ => return None,
                },
                _ => return None,
            };
            Decision::Fault(fault, outcome.node?)
        }
        _ => return None,
    };
    Some(Input::Other(decision))
}
