//! Lets a report tell a run as requests for the critical section. `commit/units.rs` explains units, steps and their sentences.
//!
//! A process has one request at a time, so the process is the key of its latest request. Each algorithm has its own sentences.

use orrery_sim::NodeId;
use orrery_sim::base::Base;
use orrery_sim::units::{
    Fact, FactKind, Key, Moment, Purpose, Scope, TakenStep, Topic, UnitKind, UnitStep,
};

use super::process::{Note, Phase, Process, State, Wire};
use super::{Algorithm, Mutex, central, lamport, maekawa, quorum, raymond, ricart_agrawala};

pub(super) const BASE: Base = {
    let mut base = Base::of_units(UNITS);
    base.topic = topic;
    base
};

const UNITS: &[UnitKind] =
    &[UnitKind::new("request", "the request of {subject}", Purpose::Round, request)
        .told_in_full()
        .or_else("[is|are] never granted")
        .with_moments(&[
            Moment::new("requested", "a process has asked to enter", "note Requested"),
            Moment::new("entered", "a process is in the critical section", "note Entered"),
        ])];

const fn key(requester: NodeId) -> Key {
    Key::group(0).of(requester)
}

const fn requests(sentence: &'static str) -> UnitStep {
    UnitStep::new("requested").says(sentence).opens().waits_for("permission")
}

const fn defers(sentence: &'static str) -> UnitStep {
    UnitStep::new("deferred").says(sentence).counted_as("contended")
}

const fn enters(sentence: &'static str) -> UnitStep {
    UnitStep::new("entered").says(sentence).succeeds("[is|are] granted after {took}")
}

const fn leaves(sentence: &'static str) -> UnitStep {
    UnitStep::new("left").says(sentence)
}

static LEAVES: UnitStep = leaves("{who} leaves the critical section");
static CRASHES_INSIDE: UnitStep =
    UnitStep::new("crashed").says("{who} was in the critical section, and never releases it");

/// The step that a node takes by this message, note or crash, if any.
fn request(fact: &Fact<'_>) -> Option<TakenStep> {
    // A node that is down has no role.
    if matches!(fact.kind, FactKind::Became("")) && fact.former_role == "critical" {
        return Some(CRASHES_INSIDE.of(key(fact.node)));
    }
    let process = fact.state::<Process>()?;
    match fact.config::<Mutex>()?.algorithm {
        Algorithm::Central => by_server(fact, process),
        Algorithm::Lamport => by_queues(fact, process),
        Algorithm::RicartAgrawala => by_replies(fact, process),
        Algorithm::Maekawa => by_quorums(fact, process),
        Algorithm::SuzukiKasami => by_token(fact, process),
        Algorithm::Raymond => by_tree(fact, process),
    }
}

static ASKS_SERVER: UnitStep = requests("{who} asks the server n1 for the lock");
static SERVER_QUEUES: UnitStep =
    defers("{who} queues the request of {subject}, because {nodes} holds the lock")
        .explains("had queued it behind the holder");
static SERVER_GRANTS: UnitStep =
    UnitStep::new("granted").says("{who} grants the lock to {subject}");
static HAS_GRANT: UnitStep = enters("{who} gets the Grant, and enters the critical section");
static RELEASES_LOCK: UnitStep = leaves("{who} leaves, and sends Release to the server");

fn by_server(fact: &Fact<'_>, process: &Process) -> Option<TakenStep> {
    let State::Central(server) = &process.state else { return None };
    if let Some(Wire::Central(central::Message::Grant)) = fact.sent() {
        return Some(SERVER_GRANTS.of(key(fact.receiver?)));
    }
    let own = key(fact.node);
    Some(match fact.note()? {
        Note::Requested => ASKS_SERVER.of(own),
        Note::Deferred { requester } => {
            SERVER_QUEUES.of(key(*requester)).nodes(server.holder.as_slice())
        }
        Note::Entered => HAS_GRANT.of(own),
        Note::Exited => RELEASES_LOCK.of(own),
    })
}

static ASKS_ALL: UnitStep =
    requests("{who} wants to enter, and sends Request with timestamp {text} to all");
static ACKNOWLEDGES: UnitStep = UnitStep::new("acknowledged")
    .says("{who} [queues|queue] the request of {subject}, and [sends|send] Ack");
static ACKNOWLEDGES_AS_RIVAL: UnitStep =
    defers("{who} sends Ack to {subject}, but its own request goes first: {text}");
static HEADS_QUEUE: UnitStep =
    enters("{who} enters: it heads its queue, and has a later message from all");
static RELEASES_ALL: UnitStep = leaves("{who} leaves, and sends Release to all");

fn by_queues(fact: &Fact<'_>, process: &Process) -> Option<TakenStep> {
    let State::Lamport(state) = &process.state else { return None };
    let own_stamp = process.rules().stamp();
    if let Some(Wire::Lamport(lamport::Message::Ack { .. })) = fact.sent() {
        let requester = fact.receiver?;
        let other_stamp = state.queue.iter().rfind(|stamp| stamp.process == requester);
        return Some(match own_stamp.zip(other_stamp) {
            Some((own, other)) if own < *other => {
                ACKNOWLEDGES_AS_RIVAL.of(key(requester)).text(format!("{own} before {other}"))
            }
            _ => ACKNOWLEDGES.of(key(requester)),
        });
    }
    let own = key(fact.node);
    match fact.note()? {
        Note::Requested => Some(ASKS_ALL.of(own).text(own_stamp?.timestamp.to_string())),
        Note::Deferred { .. } => None,
        Note::Entered => Some(HEADS_QUEUE.of(own)),
        Note::Exited => Some(RELEASES_ALL.of(own)),
    }
}

static REPLIES: UnitStep =
    UnitStep::new("replied").says("{who} [replies|reply] to {subject} at once");
static DEFERS_INSIDE: UnitStep =
    defers("{who} defers its reply to {subject}: it is in the critical section")
        .explains("deferred the reply");
static DEFERS_AS_EARLIER: UnitStep =
    defers("{who} defers its reply to {subject}: its own request {text} goes first")
        .explains("deferred the reply");
static REPLIES_AT_EXIT: UnitStep = UnitStep::new("replied late")
    .says("{who} [has|have] left, and [sends|send] the deferred Reply to {subject}");
static HAS_REPLIES: UnitStep = enters("{who} has all replies, and enters the critical section");

fn by_replies(fact: &Fact<'_>, process: &Process) -> Option<TakenStep> {
    if let Some(Wire::RicartAgrawala(ricart_agrawala::Message::Reply)) = fact.sent() {
        let has_left = fact.former_role == "critical" && process.phase == Phase::Idle;
        let step = if has_left { &REPLIES_AT_EXIT } else { &REPLIES };
        return Some(step.of(key(fact.receiver?)));
    }
    let own = key(fact.node);
    let stamp = process.rules().stamp();
    Some(match fact.note()? {
        Note::Requested => ASKS_ALL.of(own).text(stamp?.timestamp.to_string()),
        Note::Deferred { requester } if process.phase == Phase::Critical => {
            DEFERS_INSIDE.of(key(*requester))
        }
        Note::Deferred { requester } => {
            DEFERS_AS_EARLIER.of(key(*requester)).text(stamp?.to_string())
        }
        Note::Entered => HAS_REPLIES.of(own),
        Note::Exited => LEAVES.of(own),
    })
}

static ASKS_QUORUM: UnitStep = requests("{who} wants to enter, and asks its quorum: {nodes}");
static LOCKS: UnitStep = UnitStep::new("locked")
    .says("{who} [locks itself|lock themselves] for {subject}, and [sends|send] Locked");
static IS_LOCKED: UnitStep =
    defers("{who} [is|are] locked for {text}, and [queues|queue] the request of {subject}")
        .explains("[was|were] locked for a rival");
static IS_LOCKED_FOR_ITSELF: UnitStep =
    defers("{who} [holds its own lock, and queues|hold their own locks, and queue] the request of {subject}")
        .explains("[was|were] locked for a rival");
static INQUIRES: UnitStep = UnitStep::new("inquired")
    .says("{who} [sends|send] Inquire to {subject}, because an earlier request has arrived");
static RELINQUISHES: UnitStep = UnitStep::new("relinquished")
    .says("{who} cannot get all locks, and gives back the lock of {nodes} by Relinquish");
static HAS_LOCKS: UnitStep = enters("{who} has the locks of its whole quorum, and enters");
static RELEASES_QUORUM: UnitStep = leaves("{who} leaves, and sends Release to its quorum");

fn by_quorums(fact: &Fact<'_>, process: &Process) -> Option<TakenStep> {
    let State::Maekawa(member) = &process.state else { return None };
    let own = key(fact.node);
    if let Some(Wire::Maekawa(message)) = fact.sent() {
        let receiver = fact.receiver?;
        return match message {
            maekawa::Message::Locked => Some(LOCKS.of(key(receiver))),
            maekawa::Message::Inquire => Some(INQUIRES.of(key(receiver))),
            maekawa::Message::Relinquish => Some(RELINQUISHES.of(own).nodes(&[receiver])),
            _ => None,
        };
    }
    Some(match fact.note()? {
        Note::Requested => {
            ASKS_QUORUM.of(own).nodes(&Vec::from_iter(quorum(fact.node, fact.nodes)))
        }
        Note::Deferred { requester } => {
            // A member that holds its own lock can give it up within the same event.
            let holder = member.locked_for.filter(|holder| holder.process != *requester)?;
            if holder.process == fact.node {
                IS_LOCKED_FOR_ITSELF.of(key(*requester))
            } else {
                IS_LOCKED.of(key(*requester)).text(holder.process.to_string())
            }
        }
        Note::Entered => HAS_LOCKS.of(own),
        Note::Exited => RELEASES_QUORUM.of(own),
    })
}

static HOLDS_TOKEN: UnitStep = requests("{who} wants to enter, and holds the token already");
static ASKS_FOR_TOKEN: UnitStep = requests("{who} lacks the token, and sends Request to all");
static KEEPS_TOKEN: UnitStep =
    defers("{who} is using the token, and only notes the request of {subject}")
        .explains("[was|were] using the token");
static SENDS_TOKEN: UnitStep = UnitStep::new("token").says("{who} sends the token to {subject}");
static HAS_TOKEN: UnitStep = enters("{who} enters the critical section with the token");
static LEAVES_WITH_TOKEN: UnitStep =
    leaves("{who} leaves, and keeps the token, because it knows of no other request");
static LEAVES_AND_PASSES: UnitStep = leaves("{who} leaves, and passes the token on");

fn by_token(fact: &Fact<'_>, process: &Process) -> Option<TakenStep> {
    if fact.sent().is_some_and(Wire::is_answer) {
        return Some(SENDS_TOKEN.of(key(fact.receiver?)));
    }
    let own = key(fact.node);
    let has_token = process.rules().has_token();
    Some(match fact.note()? {
        Note::Requested if has_token => HOLDS_TOKEN.of(own),
        Note::Requested => ASKS_FOR_TOKEN.of(own),
        Note::Deferred { requester } => KEEPS_TOKEN.of(key(*requester)),
        Note::Entered => HAS_TOKEN.of(own),
        Note::Exited if has_token => LEAVES_WITH_TOKEN.of(own),
        Note::Exited => LEAVES_AND_PASSES.of(own),
    })
}

static ASKS_NEIGHBOUR: UnitStep =
    requests("{who} wants to enter, and waits for {nodes}, its way to the token");
static FORWARDS: UnitStep = UnitStep::new("forwarded")
    .says("{who} queues the request, and passes it on to {text}")
    .applies_to(Scope::Prompt);
static PASSES_TOKEN: UnitStep = UnitStep::new("token")
    .says("{who} sends the token to {text}, and now points to it")
    .applies_to(Scope::NextSuccess);

fn by_tree(fact: &Fact<'_>, process: &Process) -> Option<TakenStep> {
    let State::Raymond(state) = &process.state else { return None };
    let own = key(fact.node);
    if let Some(Wire::Raymond(message)) = fact.sent() {
        let step = match message {
            raymond::Message::Request => &FORWARDS,
            raymond::Message::Privilege => &PASSES_TOKEN,
        };
        return Some(step.of(own).text(fact.receiver?.to_string()));
    }
    match (fact.note()?, state.holder) {
        (Note::Requested, Some(neighbour)) => Some(ASKS_NEIGHBOUR.of(own).nodes(&[neighbour])),
        _ => by_token(fact, process),
    }
}

/// The request that a sent message is about. On Raymond's tree that is only known for one hop.
fn topic(fact: &Fact<'_>) -> Option<Topic> {
    if fact.sent::<Wire>()?.is_answer() {
        Some(Topic::of(key(fact.receiver?)).answered())
    } else {
        Some(Topic::of(key(fact.node)))
    }
}
