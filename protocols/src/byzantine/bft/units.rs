//! The units in which a run is told: the entries of both algorithms, and the view changes of PBFT.
//!
//! The only steps of a traitor are its proposals and its false votes in PBFT. `HotStuff` has another view for each entry, so its views are not told.

use orrery_sim::base::Base;
use orrery_sim::internal::counted;
use orrery_sim::units::{Fact, Key, Moment, Need, Purpose, TakenStep, Topic, UnitKind, UnitStep};

use super::messages::{Command, HotStuffMessage, Message, Note, PbftMessage, Phase};
use super::{Algorithm, Bft, Config};

pub(super) const BASE: Base = {
    let mut base = Base::of_units(UNITS);
    base.topic = topic;
    base
};

const UNITS: &[UnitKind] = &[
    VIEW_CHANGE,
    UnitKind::new("[entry|entries]", "entry {key}", Purpose::Log, entry)
        .told_in_full()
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

static ASKED: UnitStep = UnitStep::new("asked")
    .says("{who} [sends|send] ViewChange for view {key}")
    .opens()
    .waits_for("the new view");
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

const fn proposes(sentence: &'static str) -> UnitStep {
    UnitStep::new("proposed").says(sentence).opens().waits_for("a quorum")
}

/// It opens the entries that fill a gap, and those of a traitor in `HotStuff`.
static EXECUTED: UnitStep = UnitStep::new("executed")
    .says("{who} [executes|execute] {text} as {unit}")
    .opens()
    .succeeds("[is|are] executed");
static ACCEPTED: UnitStep = UnitStep::new("accepted").says("The client at {who} accepts {text}");

/// The step that a replica takes by this message or note, if any.
fn entry(fact: &Fact<'_>) -> Option<TakenStep> {
    let config = fact.config::<Bft>()?;
    let taken = match (fact.note(), config.parameters.algorithm) {
        (Some(Note::Executed { sequence, command }), _) => {
            return Some(EXECUTED.of(place(*sequence)).text(command.to_string()));
        }
        (Some(Note::Accepted { sequence, command }), _) => {
            let replies = counted(config.faults as u64 + 1, "[reply|equal replies]");
            let text = format!("the result of {command}, which takes {replies}");
            ACCEPTED.of(place(*sequence)).text(text)
        }
        (_, Algorithm::Pbft) if config.is_traitor => of_traitor(fact)?,
        (_, Algorithm::Pbft) => in_three_phases(fact, config)?,
        (_, Algorithm::Hotstuff) => through_leader(fact, config)?,
    };
    Some(with_quorum(taken, config))
}

// The sentences say what a step takes, and not what the replica has got, so that they stay true with a planted bug.
static PRE_PREPARES: UnitStep =
    proposes("Pre-prepare: the primary {who} proposes {text} as {unit} to all");
static PREPARES: UnitStep = UnitStep::new("prepare")
    .says("Prepare: {who} [accepts|accept] {text}, and [sends|send] Prepare to all");
static PREPARED: UnitStep = UnitStep::new("prepared")
    .says("Commit: {who} [is|are] prepared, which takes {text}, and [sends|send] Commit to all");
static COMMITTED: UnitStep = UnitStep::new("committed").says("{who} [commits|commit] {text}");

fn in_three_phases(fact: &Fact<'_>, config: &Config) -> Option<TakenStep> {
    if let Some(Message::Pbft(PbftMessage::Prepare { sequence, command, .. })) = fact.sent() {
        return Some(PREPARES.of(place(*sequence)).text(command.to_string()));
    }
    let quorum = config.quorum() as u64;
    match fact.note()? {
        Note::Proposed { sequence, command, .. } => {
            Some(PRE_PREPARES.of(place(*sequence)).text(command.to_string()))
        }
        Note::Prepared { sequence, .. } => {
            Some(PREPARED.of(place(*sequence)).text(counted(quorum - 1, "matching Prepare")))
        }
        Note::Committed { sequence, command, .. } => {
            let text = format!("{command}, which takes {}", counted(quorum, "matching Commit"));
            Some(COMMITTED.of(place(*sequence)).text(text))
        }
        _ => None,
    }
}

static TRAITOR_PROPOSES: UnitStep = UnitStep::new("proposed")
    .says("Pre-prepare: the primary {who}, a traitor, proposes {text} as {unit} to {nodes}")
    .opens();
static TRAITOR_LIES: UnitStep = UnitStep::new("lied")
    .says("The [traitor|traitors] {who} [sends|send] Prepare for {text} to {nodes}");

fn of_traitor(fact: &Fact<'_>) -> Option<TakenStep> {
    let (step, sequence, command) = match fact.sent()? {
        Message::Pbft(PbftMessage::PrePrepare { sequence, command, .. }) => {
            (&TRAITOR_PROPOSES, sequence, command)
        }
        Message::Pbft(PbftMessage::Prepare {
            sequence,
            command: command @ Command::Decoy(_),
            ..
        }) => (&TRAITOR_LIES, sequence, command),
        _ => return None,
    };
    Some(step.of(place(*sequence)).text(command.to_string()).nodes(fact.receiver.as_slice()))
}

static LEADER_PROPOSES: UnitStep =
    proposes("Prepare: the leader {who} proposes {text} as {unit} to all");
static VOTES: UnitStep =
    UnitStep::new("voted").says("{who} [sends its vote|send their votes] to the leader alone");
static STORES_CERTIFICATE: UnitStep = UnitStep::new("prepared")
    .says("Pre-commit: {who} [stores|store] the certificate of {text}, and [votes|vote] again");
static LOCKS: UnitStep = UnitStep::new("locked")
    .says("Commit: {who} [locks|lock] on the second certificate, and [votes|vote] a third time");

fn through_leader(fact: &Fact<'_>, config: &Config) -> Option<TakenStep> {
    if let Some(Message::HotStuff(HotStuffMessage::Vote { phase, branch, .. })) = fact.sent() {
        return (*phase == Phase::Prepare).then(|| VOTES.of(place(branch.len())));
    }
    match fact.note()? {
        Note::Proposed { sequence, command, .. } => {
            Some(LEADER_PROPOSES.of(place(*sequence)).text(command.to_string()))
        }
        Note::Prepared { sequence, .. } => {
            let votes = counted(config.quorum() as u64, "vote");
            Some(STORES_CERTIFICATE.of(place(*sequence)).text(votes))
        }
        Note::Locked { sequence, .. } => Some(LOCKS.of(place(*sequence))),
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
