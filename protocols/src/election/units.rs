//! The units in which an election is told: candidacies. No algorithm numbers its elections, so a process's id is the key.

use orrery_sim::base::Base;
use orrery_sim::units::{
    Fact, FactKind, Key, Moment, Purpose, TakenStep, Topic, UnitKind, UnitStep,
};

use super::process::{Message, Note, Process};

pub(super) const BASE: Base = {
    let mut base = Base::of_units(UNITS);
    base.topic = topic;
    base
};

const UNITS: &[UnitKind] =
    &[UnitKind::new("[candidacy|candidacies]", "{owner}'s candidacy", Purpose::Leader, candidacy)
        .or_else("[is|are] neither won nor given up")
        .with_moments(&[
            Moment::new("defeated", "a process has heard of a higher id", "become defeated"),
            Moment::new("elected", "a process has won, and only it knows", "note Elected"),
            Moment::new("announced", "another process has learned who has won", "note Follows"),
        ])];

static STARTED: UnitStep = UnitStep::new("started").opens().waits_for("the result");
static CONCEDED: UnitStep = UnitStep::new("conceded").fails("[is|are] given up for another one");
static ELECTED: UnitStep = UnitStep::new("elected")
    .says("{who} wins the election with id {key}")
    .succeeds("[ends|end] in the election of {winners}");
static DEPOSED: UnitStep =
    UnitStep::new("deposed").says("{who} steps down, on {message}").counted_as("deposed later");

fn candidacy(fact: &Fact<'_>) -> Option<TakenStep> {
    let step = match (fact.kind, fact.note()) {
        (_, Some(Note::Started { .. })) => &STARTED,
        (_, Some(Note::Elected { .. })) => &ELECTED,
        (FactKind::Became("follower"), _) if fact.former_role == "leader" => &DEPOSED,
        (FactKind::Became("defeated" | "follower"), _) => &CONCEDED,
        _ => return None,
    };
    Some(step.of(Key::group(fact.state::<Process>()?.uid)))
}

fn topic(fact: &Fact<'_>) -> Option<Topic> {
    match fact.sent()? {
        Message::Election { id } | Message::Probe { id, .. } => Some(Topic::of(Key::group(*id))),
        Message::Reply { id, .. } => Some(Topic::of(Key::group(*id)).answered()),
        Message::Answer | Message::Coordinator { .. } | Message::Heartbeat => None,
    }
}
