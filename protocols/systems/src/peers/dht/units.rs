//! The units in which a run is told: the measured look-ups, and joins. Only Chord's look-ups are followed from their start.

use orrery_sim::LocalTime;
use orrery_sim::base::Base;
use orrery_sim::units::{Fact, Key, Moment, Purpose, TakenStep, UnitKind, UnitStep};

use super::peer::{Message, Note, Peer};
use super::{Algorithm, Dht};

pub(super) const BASE: Base = Base::of_units(UNITS);

const UNITS: &[UnitKind] = &[
    UnitKind::new("look-up", "{owner}'s look-up of {key}", Purpose::Request, chord_lookup)
        .with_key(|key| key.index.to_string())
        .or_else("[gets|get] no result")
        .with_moments(&[
            Moment::new("found", "a look-up has its result", "note Found"),
            Moment::new("suspected", "a node has given up asking another", "note Suspected"),
        ]),
    UnitKind::new("look-up", "a look-up of {owner}", Purpose::Preparation, kademlia_lookup),
    UnitKind::new("join", "a join", Purpose::Preparation, join).with_moments(&[Moment::new(
        "joined",
        "a node has joined",
        "note Joined",
    )]),
];

static ROUTED: UnitStep = UnitStep::new("routed").opens().waits_for("the next hop");
static REROUTED: UnitStep =
    UnitStep::new("rerouted").waits_for("the next hop").counted_as("rerouted around a silent node");
/// It opens a look-up that needs no message.
static FOUND: UnitStep = UnitStep::new("found").opens().succeeds("[gets|get] a result in {took}");

fn chord_lookup(fact: &Fact<'_>) -> Option<TakenStep> {
    let chord = fact.state::<Peer>()?.chord.as_ref()?;
    // A node can look for one key several times at once.
    let about = |step: &'static UnitStep, key: u64, start: LocalTime| {
        step.of(Key::group(start.as_nanos().cast_unsigned()).at(key).of(fact.node))
    };
    match (fact.sent(), fact.note()) {
        (Some(Message::Route { call, key, avoid }), _) => {
            let step = if avoid.is_empty() { &ROUTED } else { &REROUTED };
            Some(about(step, *key, chord.start_of_call(*call)?))
        }
        (_, Some(Note::Found { key, took, .. })) => {
            Some(about(&FOUND, *key, chord.start_of_result(*took)?))
        }
        _ => None,
    }
}

static ENDED: UnitStep = UnitStep::new("ended").opens().succeeds("[gets|get] a result");

fn kademlia_lookup(fact: &Fact<'_>) -> Option<TakenStep> {
    let Note::Found { key, .. } = fact.note()? else { return None };
    let is_kademlia = fact.config::<Dht>()?.algorithm == Algorithm::Kademlia;
    is_kademlia.then(|| ENDED.of(Key::group(*key).of(fact.node)))
}

static JOINED: UnitStep = UnitStep::new("joined").opens().succeeds("[is|are] completed by {owner}");

fn join(fact: &Fact<'_>) -> Option<TakenStep> {
    matches!(fact.note()?, Note::Joined).then(|| JOINED.of(Key::group(0).of(fact.node)))
}
