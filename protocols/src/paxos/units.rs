//! The units in which a run of Paxos is told: ballots.

use orrery_sim::Node;
use orrery_sim::units::{Fact, Key, Moment, Need, Purpose, TakenStep, Topic, UnitKind, UnitStep};

use super::{Ballot, Message, Note, Paxos, Process, Proposal};

pub(super) const UNITS: &[UnitKind] = &[
    UnitKind::new("ballot", "ballot {key}", Purpose::Value, ballot)
        .with_key(|key| format!("{}.{}", key.group, key.node))
        .or_else("[chooses|choose] nothing")
        .needs_quorum("answers", &["acceptor", "proposer"])
        .with_moments(MOMENTS),
    UnitKind::new("lost disk", "", Purpose::Notice, lost_disk),
];

#[rustfmt::skip]
const MOMENTS: &[Moment] = &[
    Moment::new("prepare", "a proposer has asked for promises", "note Began"),
    Moment::new("promised", "a proposer has the promises of a quorum, and has sent its proposal", "note Proposed"),
    // An acceptance counts once it is on disk. Without the parameter `quorum`, a process has no such field.
    Moment::new("chosen", "a quorum has accepted a proposal, and the last answer is under way", concat!(
        r#"note Accepted where count(acceptor.accepted = payload.proposal and not waiting ~ "Accepted") >= node.quorum"#,
        r#" or not node.quorum > 0 and count(acceptor.accepted = payload.proposal and not waiting ~ "Accepted")"#,
        r#" > len(node.settings.acceptors) - count(acceptor.accepted = payload.proposal and not waiting ~ "Accepted")"#,
    )),
    Moment::new("learned", "one learner knows the chosen value", "note Learned"),
];

const fn key(ballot: Ballot) -> Key {
    Key::group(ballot.round).of(ballot.proposer)
}

static PREPARE: UnitStep = UnitStep::new("prepare")
    .says("Phase 1: {who} [asks|ask] for promises for {unit}")
    .opens()
    .waits_for("promises");
/// A promise tells the proposer of a value that was accepted earlier (Paxos Made Simple, §2.2, P2c).
static REPORTED: UnitStep = UnitStep::new("reported").on_delivery();
static PROMISE: UnitStep = UnitStep::new("promise")
    .says_in_detail("{who} [promises|promise] to accept nothing below {unit}");
static PROMISED: UnitStep = UnitStep::new("promised")
    .says("Phase 2: {who} proposes {text} in {unit}, although a promise reported another value")
    .depends_on(
        &REPORTED,
        "Phase 2: {who} must propose {text} in {unit}: a promise reported it",
        "Phase 2: {who} is free to propose its own value, {text}, in {unit}",
    )
    .waits_for("acceptances")
    .counted_as("reached phase 2");
static OVERTAKEN: UnitStep = UnitStep::new("overtaken")
    .says("{who} gives up {unit} for the higher ballot {text}")
    .stops_waiting();
static CHOSEN: UnitStep = UnitStep::new("chosen")
    .says("The value {text} is chosen: {who} [has|have] accepted {unit}")
    .needs(Need::Quorum)
    .succeeds("[chooses|choose] {text}");
static LEARNED: UnitStep =
    UnitStep::new(UnitStep::LEARNED).says("{who} [learns|learn] that {text} is chosen");

fn ballot(fact: &Fact<'_>) -> Option<TakenStep> {
    let about = |step: &'static UnitStep, ballot: Ballot, proposal: &Proposal| {
        step.of(key(ballot)).text(proposal.value.clone())
    };
    if let Some(Message::Promise { ballot, accepted }) = fact.sent() {
        return Some(about(&REPORTED, *ballot, accepted.as_ref()?));
    }
    Some(match fact.note()? {
        Note::Began { ballot } => PREPARE.of(key(*ballot)),
        // The proposer's own acceptor promises without a message.
        Note::Promised { ballot } if ballot.proposer == fact.node => {
            let acceptor = fact.state::<Process>()?.acceptor.as_ref()?;
            let earlier = acceptor.accepted.as_ref().filter(|it| it.ballot < *ballot)?;
            about(&REPORTED, *ballot, earlier)
        }
        Note::Proposed { proposal } => about(&PROMISED, proposal.ballot, proposal),
        Note::GaveWay { ballot, to } => {
            OVERTAKEN.of(key(*ballot)).text(format!("{}.{}", to.round, to.proposer))
        }
        Note::Accepted { proposal } => {
            let settings = fact.config::<Paxos>()?;
            let mut taken =
                about(&CHOSEN, proposal.ballot, proposal).among(settings.acceptors.len());
            if let Some(size) = settings.quorum {
                taken.quorum = size;
            }
            taken
        }
        Note::Learned { proposal } => about(&LEARNED, proposal.ballot, proposal),
        Note::Promised { ballot } => PROMISE.of(key(*ballot)),
        Note::LostDisk => return None,
    })
}

static DISK_LOST: UnitStep = UnitStep::new("disk lost")
    .says("{who} [has lost its|have lost their] promises, and may only learn from now on")
    .opens();

fn lost_disk(fact: &Fact<'_>) -> Option<TakenStep> {
    let is_lost = matches!(fact.note()?, Note::LostDisk);
    (is_lost && fact.state::<Process>()?.role() == "learner").then(|| DISK_LOST.of(Key::group(0)))
}

pub(super) fn topic(fact: &Fact<'_>) -> Option<Topic> {
    Some(match fact.sent()? {
        Message::Prepare { ballot } => Topic::of(key(*ballot)),
        Message::Promise { ballot, .. } => Topic::of(key(*ballot)).answered(),
        Message::Accept { proposal } => Topic::of(key(proposal.ballot)),
        Message::Accepted { proposal } => Topic::of(key(proposal.ballot)).answered(),
        Message::Nack { ballot, .. } => {
            Topic::of(key(*ballot)).refused("had promised a higher ballot")
        }
        Message::Learn { .. } => return None,
    })
}
