//! Finds the causes of an event: the earlier events that can have led to it (Lamport 1978, *happened before*).

use std::collections::{BTreeMap, BTreeSet};

use orrery_run::causes::{Influence, happened_before};
use orrery_run::verdict::Failure;
use orrery_sim::plan::ActionKind;

use crate::events::marks::{Mark, MarkKind};
use crate::session::Session;

/// The causes of an event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cone {
    /// The chain of direct causes: each event was sent, armed or requested at the one before it. The event itself is
    /// last.
    pub chain: Vec<u64>,
    /// Every event that can have influenced it: all earlier events on its node, everything that happened before the
    /// sending of a message that its node had handled by then, and so on. In order, including the event itself.
    pub events: BTreeSet<u64>,
    /// Those of these events that are faults.
    pub faults: Vec<u64>,
}

/// The causes of `event`; empty if the run has no such event.
pub fn cone(session: &dyn Session, event: u64) -> Cone {
    let mark = |number: u64| session.mark_of(number);
    let mut chain = vec![];
    let mut next = mark(event).map(|_| event);
    while let Some(number) = next {
        chain.push(number);
        next = mark(number).and_then(Mark::cause).filter(|cause| *cause < number);
    }
    chain.reverse();

    let influence_of = |number| {
        let mark = mark(number)?;
        Some(Influence { cause: mark.cause(), node: mark.node.filter(|_| takes_part(mark.kind)) })
    };
    let events = happened_before(session.oldest() + 1..=event, &influence_of);
    let is_real_fault = |mark: &Mark| is_fault(mark) && !is_steering(mark);
    let faults =
        events.iter().copied().filter(|number| mark(*number).is_some_and(is_real_fault)).collect();
    Cone { chain, events, faults }
}

/// Whether an event is a fault or its repair. A client's request in the plan is neither.
pub fn is_fault(mark: &Mark) -> bool {
    matches!(mark.kind, MarkKind::Fault(word) if word.kind() != Some(ActionKind::Request))
}

/// The earlier events that the violation at `event` rests on, in order, each with the fact that names it. Empty if
/// there is no violation at `event`.
///
/// They need not be in the [`cone`]: a leader that lacks a committed entry has never heard of the commit. A fact cites
/// an event as [`EventTime`](orrery_sim::EventTime) prints it: `n1 committed i2 at 0.456000s (#87)`.
pub fn grounds(session: &dyn Session, event: u64) -> BTreeMap<u64, &str> {
    let mut grounds = BTreeMap::new();
    let Some(failure) = &session.report().violation else { return grounds };
    if failure.event != event || failure.is_goal() {
        return grounds;
    }
    for (fact, written) in failure.read_facts().iter().zip(failure.plain_facts()) {
        let earlier = fact.events.iter().filter(|number| (1..event).contains(*number));
        grounds.extend(earlier.map(|number| (*number, written.as_str())));
    }
    grounds
}

/// The facts of the run's failure without their citations, each with the last event that it cites.
#[doc(hidden)]
pub fn facts(session: &dyn Session) -> Vec<(String, Option<u64>)> {
    let facts = session.report().violation.iter().flat_map(Failure::read_facts);
    facts.map(|fact| (fact.text, fact.events.iter().max().copied())).collect()
}

/// Whether an action of the plan only brings about the next event.
fn is_steering(mark: &Mark) -> bool {
    use ActionKind::{Deliver, Fire, Request};
    matches!(mark.kind, MarkKind::Fault(word) if matches!(word.kind(), Some(Deliver | Fire | Request)))
}

/// Whether the node itself takes part in an event of this kind.
const fn takes_part(kind: MarkKind) -> bool {
    match kind {
        MarkKind::Arrive(fate) => matches!(fate, orrery_sim::step::Arrival::Handled),
        MarkKind::Start
        | MarkKind::Timer
        | MarkKind::Synced
        | MarkKind::Ask
        | MarkKind::GiveUp
        | MarkKind::Fault(_)
        | MarkKind::Panic => true,
    }
}
