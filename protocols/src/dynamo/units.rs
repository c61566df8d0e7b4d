//! The units in which a run of the store is told, beside the clients' requests: hints, handoffs, and reads that meet other versions.
//!
//! Each unit is one step.

use orrery_sim::base::Base;
use orrery_sim::units::{Fact, Key, Moment, Purpose, TakenStep, UnitKind, UnitStep};
use orrery_sim::{Digest, NodeId};

use super::{Message, Note, Record, Siblings};

pub(super) const BASE: Base = Base::of_units(UNITS);

const UNITS: &[UnitKind] = &[
    UnitKind::new("hint", "a hint for {subject}", Purpose::Preparation, hint).with_moments(&[
        Moment::new("written", "a coordinator has made a version", "note Wrote"),
        Moment::new("acknowledged", "a write has its quorum", "note Acknowledged"),
        Moment::new("hinted", "a stand-in has got a write", "deliver Write where owner != to.id"),
    ]),
    UnitKind::new("handoff", "a handoff", Purpose::Preparation, handoff).with_moments(&[
        Moment::new("handoff", "an owner has got what a stand-in kept for it", "deliver Handoff"),
    ]),
    UnitKind::new("read", "a read at {owner}", Purpose::Preparation, read),
];

/// A sync can release several records and messages in one event, so their versions tell them apart.
fn key(fact: &Fact<'_>, siblings: &Siblings, subject: NodeId) -> Key {
    let group = Digest::of(siblings).map_or(0, |digest| digest.bits() as u64);
    Key::group(group).at(u64::from(fact.node.0)).of(subject)
}

static HINTED: UnitStep = UnitStep::new("hinted").opens().succeeds("[is|are] stored at {owner}");

fn hint(fact: &Fact<'_>) -> Option<TakenStep> {
    let Record::Hinted { owner, siblings, .. } = fact.appended()? else { return None };
    // A record without versions drops the hint.
    (siblings.versions().len() > 0).then(|| HINTED.of(key(fact, siblings, *owner)))
}

static HANDED_OVER: UnitStep =
    UnitStep::new("handed over").opens().succeeds("[reaches|reach] {owner}");

fn handoff(fact: &Fact<'_>) -> Option<TakenStep> {
    let Message::HandoffReply { siblings, .. } = fact.sent()? else { return None };
    Some(HANDED_OVER.of(key(fact, siblings, fact.node)))
}

static SIBLINGS: UnitStep = UnitStep::new("siblings").opens().succeeds("[finds|find] siblings");
static REPAIRED: UnitStep =
    UnitStep::new("repaired").opens().succeeds("[sends|send] a repair to another owner");

fn read(fact: &Fact<'_>) -> Option<TakenStep> {
    match (fact.sent(), fact.note()) {
        (Some(Message::Repair { siblings, .. }), _) => {
            Some(REPAIRED.of(key(fact, siblings, fact.node)))
        }
        (_, Some(Note::Read { id, found, .. })) if found.len() > 1 => {
            Some(SIBLINGS.of(Key::group(u64::from(id.client.0)).at(id.number).of(fact.node)))
        }
        _ => None,
    }
}
