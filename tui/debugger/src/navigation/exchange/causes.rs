//! Finds the events that an exchange should explain, and follows each of them back to its origin.
//!
//! The *chain* of an event is that event, its cause, the cause of that, and so on. The chain ends at its *origin*, which is usually a
//! timeout or a client's request. For example, the chain of "n3 is elected" is the arrival of n1's vote, the sync of that vote on n1's
//! disk, the arrival of n3's request at n1, and the timeout of n3.

use std::collections::BTreeSet;

use orrery_explain::events::MarkKind;
use orrery_explain::session::why;
use orrery_explain::story_view::UnitView;
use orrery_sim::units::Purpose;

use super::{MAX_MESSAGES, Scope};
use crate::state::model::Model;

/// The most origins whose messages are shown together. Five candidates can stand in one election.
const MAX_ORIGINS: usize = 5;
/// The most causes in a chain. A token that circles a ring has a chain as long as the run.
const MAX_CAUSES: usize = 24;
/// The most causes in the chain of an event outside the unit. Only the last few messages explain such an event.
const MAX_NEAR_CAUSES: usize = 6;
/// The most events in a row that free play skips because they are faults.
const MAX_SKIPPED_FAULTS: usize = 24;

/// The chains of the events that an exchange explains.
#[derive(Default)]
pub(super) struct Causes {
    /// The origins of the chains, the most important first.
    pub origins: Vec<u64>,
    /// All events of the chains.
    pub events: BTreeSet<u64>,
}

/// Follows each event that needs explaining back to its origin. A chain with one origin too many is left out.
pub(super) fn find(scope: Scope<'_>) -> Causes {
    let first_step = scope.unit.and_then(|unit| unit.steps.first().copied());
    let mut causes = Causes::default();
    for event in events_to_explain(scope) {
        let chain = match first_step {
            Some(first) if event >= first => chain(scope.model, event, first, MAX_CAUSES),
            _ => chain(scope.model, event, 0, MAX_NEAR_CAUSES),
        };
        let origin = chain[chain.len() - 1];
        if !causes.origins.contains(&origin) {
            if causes.origins.len() == MAX_ORIGINS {
                continue;
            }
            causes.origins.push(origin);
        }
        causes.events.extend(chain);
    }
    causes
}

/// The origin of `event`, whatever unit it belongs to.
pub(super) fn origin(model: &Model, event: u64) -> u64 {
    let chain = chain(model, event, 0, MAX_CAUSES);
    chain[chain.len() - 1]
}

/// `event` and at most `max_causes` of its causes, the latest first. No message that has arrived by `first_step` is followed back.
fn chain(model: &Model, event: u64, first_step: u64, max_causes: usize) -> Vec<u64> {
    let mut chain = vec![event];
    let mut current = event;
    while chain.len() <= max_causes
        && let Some(mark) = model.mark(current)
    {
        let is_reaction = match mark.kind {
            // A sync only completes what an earlier handler has begun, also if the sync is the first step of the unit.
            MarkKind::Synced => true,
            MarkKind::Arrive(_) | MarkKind::Panic => current > first_step,
            _ => false,
        };
        match mark.cause() {
            Some(cause) if is_reaction && cause < current => current = cause,
            _ => break,
        }
        chain.push(current);
    }
    chain
}

/// The events that the messages should explain, the most important first.
fn events_to_explain(scope: Scope<'_>) -> Vec<u64> {
    let Scope { model, last_event, unit, changed } = scope;
    let mut events = vec![];
    events.extend(changed.map(|message| message.sent));
    if unit.is_some_and(|unit| matches!(unit.purpose, Purpose::Crash | Purpose::Suspicion)) {
        events.extend(unanswered_before_timeout(scope));
    }
    let is_violation = model.violation_event() == Some(last_event);
    // The last event of a run is some heartbeat, which needs no explanation.
    if is_violation || model.story_end() != Some(last_event) {
        events.push(last_event);
    }
    if is_violation {
        events.extend(why::facts(model.session()).into_iter().filter_map(|(_, event)| event));
    }
    if let Some(unit) = unit {
        events.extend(latest_steps(scope, unit));
    }
    if model.is_free_play() {
        // The user's fault meets the messages that were on the screen, so those of the event before the fault stay.
        let mut latest_first = (1..=last_event).rev().take(MAX_SKIPPED_FAULTS);
        events.extend(latest_first.find(|event| is_of_node(model, *event)));
    }
    events.retain(|event| *event <= last_event && is_of_node(model, *event));
    events
}

/// Whether a node takes part in the event. A fault comes from outside, and no message explains it.
fn is_of_node(model: &Model, event: u64) -> bool {
    model.mark(event).is_some_and(|mark| !matches!(mark.kind, MarkKind::Fault(_)))
}

/// The steps of the unit so far, the latest first.
///
/// Of an election that is won, only the winner's steps count. If n2 and n3 both stand and n3 wins, the requests of n2 only hide how.
/// A view change has no rivals: it belongs to its new primary, and the steps of the others are its quorum.
fn latest_steps(scope: Scope<'_>, unit: &UnitView) -> Vec<u64> {
    let Scope { model, last_event, .. } = scope;
    let taken = &unit.steps[..unit.steps.partition_point(|step| *step <= last_event)];
    let mut outcomes = unit.outcomes.iter();
    let success = outcomes.find(|outcome| outcome.is_success && outcome.event <= last_event);
    let is_shown = |step: &u64| match success {
        Some(winner) if unit.purpose == Purpose::Leader && unit.key.node != winner.node => {
            model.mark(*step).is_some_and(|mark| mark.node == Some(winner.node))
        }
        _ => true,
    };
    taken.iter().rev().copied().filter(is_shown).take(MAX_MESSAGES).collect()
}

/// If the last event is a timeout: the event that has set its timer, and the timeouts of that event's timers so far.
///
/// For example, n1 pings n2 and sets two timers. At the first it asks others to ping n2, and at the second it suspects n2. The
/// suspicion is explained by the pings of both earlier events, which have got no answer.
fn unanswered_before_timeout(scope: Scope<'_>) -> Vec<u64> {
    let Some(mark) = scope.model.mark(scope.last_event) else { return vec![] };
    match mark.cause() {
        Some(setter) if mark.kind == MarkKind::Timer => {
            let mut events = vec![setter];
            events.extend(scope.effects(setter, |kind| kind == MarkKind::Timer));
            events
        }
        _ => vec![],
    }
}
