//! The units in which a run of a chain is told, beside the clients' requests: reconfigurations, and the way of an update.

use orrery_sim::NodeId;
use orrery_sim::base::Base;
use orrery_sim::units::{Fact, Key, Moment, Need, Purpose, TakenStep, UnitKind, UnitStep};

use super::{MASTER, Note, Record};

pub(super) const BASE: Base = Base::of_units(UNITS);

/// A reconfiguration is to a chain what an election is to a log.
const UNITS: &[UnitKind] = &[
    UnitKind::new("update", "update {key}", Purpose::Preparation, update),
    UnitKind::new("reconfiguration", "the {key} of {subject}", Purpose::Leader, reconfiguration)
        .with_key(|key| String::from(if key.group == REMOVAL { "removal" } else { "addition" }))
        .or_else("[is|are] never completed")
        .with_moments(&[
            Moment::new("forwarded", "the head's successor has got an update", "deliver Forward"),
            Moment::new("replied", "the tail has answered an update", "note Replied"),
            Moment::new("removed", "the master has taken a server out of the chain", "note Failed"),
            Moment::new("transferred", "a server that joins has got the state", "note Transferred"),
        ]),
];

static BEGUN: UnitStep = UnitStep::new("begun")
    .says_in_detail("The head {who} stores the request {text} as {unit}, and passes it on")
    .opens();
static STORED: UnitStep =
    UnitStep::new("stored").says_in_detail("{who} [stores|store] {unit}, and [passes|pass] it on");
static REPLIED: UnitStep = UnitStep::new("replied")
    .says_in_detail("The tail {who} has {unit}, so all servers have it, and it answers the client")
    .succeeds("");

fn update(fact: &Fact<'_>) -> Option<TakenStep> {
    match (fact.note()?, fact.former_role) {
        (Note::Processed { place, operation }, "head") => {
            Some(BEGUN.of(Key::group(place.0)).text(operation.to_string()))
        }
        (Note::Processed { place, .. }, "middle") => Some(STORED.of(Key::group(place.0))),
        (Note::Replied { place, .. }, _) => Some(REPLIED.of(Key::group(place.0))),
        _ => None,
    }
}

const REMOVAL: u64 = 0;
const ADDITION: u64 = 1;

static REMOVED: UnitStep = UnitStep::new("removed")
    .says("{who} takes {subject}, the {text}, out of the chain")
    .opens()
    .succeeds("[shortens|shorten] the chain");
static JOINING: UnitStep = UnitStep::new("joining").opens();
static JOINED: UnitStep = UnitStep::new("joined")
    .says("{subject} joins the chain as its tail")
    .needs(Need::First)
    .succeeds("[lengthens|lengthen] the chain");

fn reconfiguration(fact: &Fact<'_>) -> Option<TakenStep> {
    if fact.node != MASTER {
        return None;
    }
    let addition = |server: NodeId| Key::group(ADDITION).of(server);
    if let Some(Record::Configured(configuration)) = fact.appended() {
        // A server that is still joining keeps the link of an earlier configuration.
        let joining = configuration.joining.filter(|it| it.link == configuration.number)?;
        return Some(JOINING.of(addition(joining.server)));
    }
    match fact.note()? {
        Note::Failed { server, role } => {
            Some(REMOVED.of(Key::group(REMOVAL).of(*server)).text(*role))
        }
        Note::Configured { chain, .. } => Some(JOINED.of(addition(*chain.last()?))),
        _ => None,
    }
}
