//! The units in which a run of Multi-Paxos is told: elections and commands.

use orrery_sim::units::{Fact, Key, Moment, Purpose, TakenStep, Topic, UnitKind, UnitStep};

use super::message::Command;
use super::numbers::Slot;
use super::role::Role;
use super::server::{Record, Server};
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

static CANDIDATE: UnitStep = UnitStep::new("candidate")
    .says_in_detail("{who} asks for promises for {unit} (phase 1)")
    .opens()
    .waits_for("promises");
static PROMISED: UnitStep = UnitStep::new("promised")
    .says_in_detail("{who} [promises|promise] to accept nothing below {unit}");
static ELECTED: UnitStep = UnitStep::new("elected")
    .says("{who} leads {unit} with the promises of {nodes}")
    .succeeds("[is|are] won by {winners}");
static DEPOSED: UnitStep = UnitStep::new("deposed")
    .says("{who} steps down: {message} carries ballot {text}")
    .counted_as("deposed by a higher ballot");

fn election(fact: &Fact<'_>) -> Option<TakenStep> {
    if let Some(Record::Promised { ballot }) = fact.appended() {
        return (ballot.leader != fact.node).then(|| PROMISED.of(key(*ballot)));
    }
    match fact.note()? {
        Note::Scouting { ballot } => Some(CANDIDATE.of(key(*ballot))),
        Note::Adopted { ballot, promises } => Some(ELECTED.of(key(*ballot)).nodes(promises)),
        Note::Preempted { ballot, by } if fact.former_role == "leader" => {
            Some(DEPOSED.of(key(*ballot)).text(format!("{}.{}", by.round, by.leader)))
        }
        _ => None,
    }
}

static PROPOSED: UnitStep = UnitStep::new("proposed")
    .says_in_detail("{who} proposes {text} for slot {key} (phase 2)")
    .opens()
    .waits_for("a quorum");
static ACCEPTED: UnitStep =
    UnitStep::new("accepted").says_in_detail("{who} [accepts|accept] the command for slot {key}");
static CHOSEN: UnitStep = UnitStep::new("chosen")
    .says_in_detail("{who} counts a quorum of acceptances, so the command for slot {key} is chosen")
    .succeeds("[is|are] chosen");
/// A replica does not know the ballot of a decision, so this step belongs to no unit.
static PERFORMED: UnitStep = UnitStep::new(UnitStep::LEARNED);

fn command(fact: &Fact<'_>) -> Option<TakenStep> {
    if let Some(Record::Accepted { slot, ballot, .. }) = fact.appended() {
        return (ballot.leader != fact.node).then(|| ACCEPTED.of(key(*ballot).at(slot.0)));
    }
    match fact.note()? {
        Note::Proposed { slot, ballot, .. } => {
            let text = proposal(fact, *slot).unwrap_or_default();
            Some(PROPOSED.of(key(*ballot).at(slot.0)).text(text))
        }
        Note::Chosen { slot, ballot } => Some(CHOSEN.of(key(*ballot).at(slot.0))),
        Note::Performed { slot, .. } | Note::Installed { through: slot } => {
            Some(PERFORMED.of(Key::group(0).at(slot.0)))
        }
        _ => None,
    }
}

/// The command that the node of `fact` proposes for a slot, in words.
fn proposal(fact: &Fact<'_>, slot: Slot) -> Option<String> {
    let Role::Leader(leadership) = &fact.state::<Server>()?.role else { return None };
    Some(match &leadership.commanders.get(&slot)?.command {
        Command::Store(command) => command.phrase(),
        Command::Reconfigure { id, .. } => format!("the reconfiguration {id}"),
    })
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
