//! The units in which a run is told: the entries of both algorithms, and the view changes of PBFT.
//!
//! Only loyal replicas take steps. `HotStuff` has another view for each entry, so its views are not told.

use orrery_sim::base::Base;
use orrery_sim::units::{Fact, Key, Moment, Need, Purpose, TakenStep, Topic, UnitKind, UnitStep};

use super::messages::{HotStuffMessage, Message, Note, PbftMessage, Phase};
use super::{Algorithm, Bft, Config};

pub(super) const BASE: Base = {
    let mut base = Base::of_units(UNITS);
    base.topic = topic;
    base
};

const UNITS: &[UnitKind] = &[
    VIEW_CHANGE,
    UnitKind::new("[entry|entries]", "entry {key}", Purpose::Log, entry)
        .with_key(|key| key.index.to_string())
        .decided_as("executed by a loyal replica")
        .or_else("[is|are] proposed by {owner}, but executed by no loyal replica")
        .with_moments(&[
            Moment::new("proposed", "a loyal replica has proposed an entry", "note Proposed"),
            Moment::new("prepared", "a loyal replica has prepared an entry", "note Prepared"),
            Moment::new("executed", "a loyal replica has executed an entry", "note Executed"),
        ]),
];

const VIEW_CHANGE: UnitKind = {
    let mut kind =
        UnitKind::new("view change", "the change to view {key}", Purpose::Leader, view_change)
            .or_else("[is|are] begun by {owner}, and never completed")
            .with_moments(&[Moment::new(
                "view-change",
                "a replica of PBFT has asked for another view",
                "send ViewChange",
            )]);
    kind.idle_roles = &["primary", "backup"];
    kind
};

fn change_to(view: u64, config: &Config) -> Key {
    Key::group(view).of(config.leader(view))
}

/// The step, with the n − f replicas that a quorum has.
fn with_quorum(mut taken: TakenStep, config: &Config) -> TakenStep {
    taken.quorum = config.quorum() as u32;
    taken
}

static ASKED: UnitStep = UnitStep::new("asked").opens().waits_for("the new view");
static BEGUN: UnitStep = UnitStep::new("begun")
    .says("View {key} begins with {subject} as its primary")
    .needs(Need::First)
    .succeeds("[is|are] completed");

fn view_change(fact: &Fact<'_>) -> Option<TakenStep> {
    let config = fact.config::<Bft>()?;
    if config.is_traitor || config.parameters.algorithm != Algorithm::Pbft {
        return None;
    }
    match (fact.sent(), fact.note()) {
        (Some(Message::Pbft(PbftMessage::ViewChange { view, .. })), _) => {
            Some(with_quorum(ASKED.of(change_to(*view, config)), config))
        }
        (_, Some(Note::Entered { view })) => Some(BEGUN.of(change_to(*view, config))),
        _ => None,
    }
}

/// An entry is a sequence number, whichever commands are proposed for it.
const fn place(sequence: usize) -> Key {
    Key::group(0).at(sequence as u64)
}

static PROPOSED: UnitStep = UnitStep::new("proposed").opens().waits_for("a quorum");
/// It opens the entries that a traitor has proposed, and those that fill a gap.
static EXECUTED: UnitStep = UnitStep::new("executed").opens().succeeds("[is|are] executed");

fn entry(fact: &Fact<'_>) -> Option<TakenStep> {
    match fact.note()? {
        Note::Proposed { sequence, .. } => {
            Some(with_quorum(PROPOSED.of(place(*sequence)), fact.config::<Bft>()?))
        }
        Note::Executed { sequence, .. } => Some(EXECUTED.of(place(*sequence))),
        _ => None,
    }
}

/// Only the first phase of an entry is followed, because the later ones answer no request of its proposer.
fn topic(fact: &Fact<'_>) -> Option<Topic> {
    let about = |sequence: usize| Topic::of(place(sequence)).at(sequence as u64..=sequence as u64);
    Some(match fact.sent()? {
        Message::Pbft(PbftMessage::PrePrepare { sequence, .. }) => about(*sequence),
        Message::Pbft(PbftMessage::Prepare { sequence, .. }) => about(*sequence).answered(),
        Message::Pbft(PbftMessage::ViewChange { view, .. }) => {
            Topic::of(change_to(*view, fact.config::<Bft>()?))
        }
        Message::HotStuff(HotStuffMessage::Prepare { justify, .. }) => {
            about(justify.branch.len() + 1)
        }
        Message::HotStuff(HotStuffMessage::Vote { phase: Phase::Prepare, branch, .. }) => {
            about(branch.len()).answered()
        }
        _ => return None,
    })
}
