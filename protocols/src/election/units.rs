//! The units in which an election is told: candidacies. No algorithm numbers its elections, so a process's id is the key.

use orrery_sim::NodeId;
use orrery_sim::base::Base;
use orrery_sim::units::{
    Fact, FactKind, Key, Moment, Purpose, TakenStep, Topic, UnitKind, UnitStep,
};

use super::Algorithm;
use super::process::{Message, Note, Process};
use crate::shared::kit::successor;

pub(super) const BASE: Base = {
    let mut base = Base::of_units(UNITS);
    base.topic = topic;
    base
};

const UNITS: &[UnitKind] =
    &[UnitKind::new("[candidacy|candidacies]", "{owner}'s candidacy", Purpose::Leader, candidacy)
        .told_in_full()
        .or_else("[is|are] neither won nor given up")
        .with_moments(&[
            Moment::new("defeated", "a process has heard of a higher id", "become defeated"),
            Moment::new("elected", "a process has won, and only it knows", "note Elected"),
            Moment::new("announced", "another process has learned who has won", "note Follows"),
        ])];

const fn starts(sentence: &'static str) -> UnitStep {
    UnitStep::new("started").says(sentence).opens().waits_for("the result")
}

const fn wins(sentence: &'static str) -> UnitStep {
    UnitStep::new("elected").says(sentence).succeeds("[ends|end] in the election of {winners}")
}

static CONCEDED: UnitStep = UnitStep::new("conceded").fails("[is|are] given up for another one");
static DISCARDED: UnitStep = UnitStep::new("discarded")
    .says("{who} [discards|discard] the id {key}, because [its own id, {texts}, is|their own ids, {texts}, are] higher");
static FOLLOWS: UnitStep = UnitStep::new("follows")
    .says("{who} [gets|get] the announcement, and [follows|follow] {owner}");
static DEPOSED: UnitStep =
    UnitStep::new("deposed").says("{who} steps down, on {message}").counted_as("deposed later");

/// The step that a process takes by this message, note or new role, if any.
fn candidacy(fact: &Fact<'_>) -> Option<TakenStep> {
    let process = fact.state::<Process>()?;
    let own = Key::group(process.uid);
    match (fact.kind, fact.note()) {
        (_, Some(Note::Discarded { id, own })) => {
            Some(DISCARDED.of(Key::group(*id)).text(own.to_string()))
        }
        (_, Some(Note::Follows { id })) => Some(FOLLOWS.of(Key::group(*id))),
        (FactKind::Became("follower"), _) if fact.former_role == "leader" => Some(DEPOSED.of(own)),
        (FactKind::Became("defeated" | "follower"), _) => Some(CONCEDED.of(own)),
        _ => match process.parameters.algorithm {
            Algorithm::ChangRoberts => around_ring(fact, process.uid),
            Algorithm::HirschbergSinclair => in_phases(fact, own),
            Algorithm::Bully => by_bullying(fact, own),
        },
    }
}

static SENDS_ID: UnitStep = starts("{who} stands with the id {key}, and sends it to {nodes}");
static FORWARDS: UnitStep = UnitStep::new("forwarded")
    .says("{who} [passes|pass] the id {key} on, because [its own id is|their own ids are] lower");
static FORWARDS_LOWER: UnitStep = UnitStep::new("forwarded")
    .says("{who} [passes|pass] the id {key} on, although [its own id is|their own ids are] higher");
static HAS_ID_BACK: UnitStep =
    wins("{who} gets its own id back, and wins the election with id {key}");

fn around_ring(fact: &Fact<'_>, uid: u64) -> Option<TakenStep> {
    match (fact.sent(), fact.note()) {
        (Some(Message::Election { id }), _) if *id > uid => Some(FORWARDS.of(Key::group(*id))),
        (Some(Message::Election { id }), _) if *id < uid => {
            Some(FORWARDS_LOWER.of(Key::group(*id)))
        }
        (_, Some(Note::Started { .. })) => {
            Some(SENDS_ID.of(Key::group(uid)).nodes(&[successor(fact.node, fact.nodes)]))
        }
        (_, Some(Note::Elected { .. })) => Some(HAS_ID_BACK.of(Key::group(uid))),
        _ => None,
    }
}

static PROBES: UnitStep =
    starts("{who} stands with the id {key}, and probes 1 hop both ways in phase 0");
static ADVANCES: UnitStep =
    UnitStep::new("advanced").says("{who} has both replies, and probes {text}");
static HAS_PROBE_BACK: UnitStep =
    wins("{who} gets its own probe back around the ring, and wins the election with id {key}");

fn in_phases(fact: &Fact<'_>, own: Key) -> Option<TakenStep> {
    match fact.note()? {
        Note::Started { .. } => Some(PROBES.of(own)),
        Note::Advanced { phase, .. } => {
            let hops = 2_u64.saturating_pow(*phase);
            Some(ADVANCES.of(own).text(format!("{hops} hops both ways in phase {phase}")))
        }
        Note::Elected { .. } => Some(HAS_PROBE_BACK.of(own)),
        _ => None,
    }
}

static CHALLENGES: UnitStep = starts("{who} sends Election upwards, to {nodes}");
static STANDS_AS_HIGHEST: UnitStep =
    starts("{who} stands with the highest id, so it has nobody to ask");
static ANSWERS: UnitStep =
    UnitStep::new("answered").says("{who} [is|are] alive, and [answers|answer] {owner}");
static IS_UNANSWERED: UnitStep = wins("{who} wins the election with id {key}");

fn by_bullying(fact: &Fact<'_>, own: Key) -> Option<TakenStep> {
    if let Some(Message::Answer) = fact.sent() {
        return Some(ANSWERS.of(bully_key(fact.receiver?)));
    }
    match fact.note()? {
        Note::Started { .. } if fact.node.0 == fact.nodes => Some(STANDS_AS_HIGHEST.of(own)),
        Note::Started { .. } => {
            let higher: Vec<NodeId> = (fact.node.0 + 1..=fact.nodes).map(NodeId).collect();
            Some(CHALLENGES.of(own).nodes(&higher))
        }
        Note::Elected { .. } => Some(IS_UNANSWERED.of(own)),
        _ => None,
    }
}

/// The bully algorithm has the number of a node as its id.
fn bully_key(node: NodeId) -> Key {
    Key::group(node.0.into())
}

fn topic(fact: &Fact<'_>) -> Option<Topic> {
    match fact.sent()? {
        Message::Election { id } | Message::Probe { id, .. } => Some(Topic::of(Key::group(*id))),
        Message::Reply { id, .. } => Some(Topic::of(Key::group(*id)).answered()),
        Message::Answer => Some(Topic::of(bully_key(fact.receiver?)).answered()),
        Message::Coordinator { .. } | Message::Heartbeat => None,
    }
}
