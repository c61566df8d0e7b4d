//! The units in which a run of Multi-Paxos is told: elections and commands.

use orrery_sim::units::{Fact, Key, Moment, Purpose, TakenStep, Topic, UnitKind, UnitStep};

use super::{Ballot, Message, Note};

pub(super) const UNITS: &[UnitKind] = &[
    UnitKind::new("election", "ballot {key}", Purpose::Leader, election)
        .with_key(|key| format!("{}.{}", key.group, key.node))
        .or_else("[ends|end] without a winner")
        .needs_quorum("promises", &["follower", "learner"])
        .with_moments(ELECTION_MOMENTS),
    UnitKind::new("command", "{owner}'s command for slot {key}", Purpose::Log, command)
        .with_key(|key| key.index.to_string())
        .decided_as("chosen")
        .or_else("[is|are] not confirmed in [its|their] ballot")
        .needs_quorum("acceptances", &["follower", "learner"])
        .with_moments(COMMAND_MOMENTS),
    UnitKind::new("lost disk", "", Purpose::Notice, lost_disk),
];

#[rustfmt::skip]
const ELECTION_MOMENTS: &[Moment] = &[
    Moment::new("candidate", "a server has begun phase 1", "note Scouting"),
    Moment::new("elected", "a candidate has the promises of a quorum", "note Adopted"),
    Moment::new("deposed", "a leader has stepped down", r#"become follower where payload = "leader""#),
];

#[rustfmt::skip]
const COMMAND_MOMENTS: &[Moment] = &[
    Moment::new("proposed", "a leader has proposed a command", "note Proposed"),
    Moment::new("chosen", "a quorum has accepted a command, and only the leader knows it", "note Chosen"),
];

const fn key(ballot: Ballot) -> Key {
    Key::group(ballot.round).of(ballot.leader)
}

static CANDIDATE: UnitStep = UnitStep::new("candidate").opens().waits_for("promises");
static ELECTED: UnitStep = UnitStep::new("elected")
    .says("{who} leads {unit} with the promises of {nodes}")
    .succeeds("[is|are] won by {winners}");
static DEPOSED: UnitStep = UnitStep::new("deposed")
    .says("{who} steps down: {message} carries ballot {text}")
    .counted_as("deposed by a higher ballot");

fn election(fact: &Fact<'_>) -> Option<TakenStep> {
    match fact.note()? {
        Note::Scouting { ballot } => Some(CANDIDATE.of(key(*ballot))),
        Note::Adopted { ballot, promises } => Some(ELECTED.of(key(*ballot)).nodes(promises)),
        Note::Preempted { ballot, by } if fact.former_role == "leader" => {
            Some(DEPOSED.of(key(*ballot)).text(format!("{}.{}", by.round, by.leader)))
        }
        _ => None,
    }
}

static PROPOSED: UnitStep = UnitStep::new("proposed").opens().waits_for("a quorum");
static CHOSEN: UnitStep = UnitStep::new("chosen").succeeds("[is|are] chosen");

fn command(fact: &Fact<'_>) -> Option<TakenStep> {
    match fact.note()? {
        Note::Proposed { slot, ballot, .. } => Some(PROPOSED.of(key(*ballot).at(slot.0))),
        Note::Chosen { slot, ballot } => Some(CHOSEN.of(key(*ballot).at(slot.0))),
        _ => None,
    }
}

static DISK_LOST: UnitStep = UnitStep::new("disk lost")
    .says("{who} [has lost its|have lost their] promises, and may only learn from now on")
    .opens();

fn lost_disk(fact: &Fact<'_>) -> Option<TakenStep> {
    matches!(fact.note()?, Note::DiskLost).then(|| DISK_LOST.of(Key::group(0)))
}

pub(super) fn topic(fact: &Fact<'_>) -> Option<Topic> {
    let slots = |first: u64, count: u64| first..=(first + count).saturating_sub(1);
    Some(match fact.sent()? {
        Message::P1b { ballot, promised, .. } | Message::P2b { ballot, promised, .. }
            if promised > ballot =>
        {
            Topic::of(key(*ballot)).refused("had promised a higher ballot")
        }
        Message::P1b { ballot, promised, .. } | Message::P2b { ballot, promised, .. }
            if promised != ballot =>
        {
            Topic::of(key(*ballot)).refused("refused")
        }
        // An election has the index 0, and the first slot is 1.
        Message::P1a { ballot, .. } => Topic::of(key(*ballot)).at(0..=0),
        Message::P1b { ballot, .. } => Topic::of(key(*ballot)).at(0..=0).answered(),
        Message::P2a { ballot, first, commands, .. } => {
            Topic::of(key(*ballot)).at(slots(first.0, commands.len() as u64))
        }
        Message::P2b { ballot, first, count, .. } => {
            Topic::of(key(*ballot)).at(slots(first.0, u64::from(*count))).answered()
        }
        _ => return None,
    })
}
