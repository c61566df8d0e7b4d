//! The units in which a run of a commit protocol is told: transactions.

use orrery_sim::erased::AnyNode;
use orrery_sim::units::{Fact, Key, Moment, Purpose, Taken, Topic, UnitKind, UnitStep};

use crate::shared::bank::TxId;

use super::coordinator::Phase;
use super::work::{Work, Worked};
use super::{Ballot, Message, Note, Outcome, Record, Site, State, Vote};

pub(super) const UNITS: &[UnitKind] =
    &[UnitKind::new("transaction", "{key}", Purpose::Transaction, transaction)
        .with_key(name)
        .with_held(waits)
        .or_else("[is|are] not decided")
        .with_moments(MOMENTS)];

#[rustfmt::skip]
const MOMENTS: &[Moment] = &[
    Moment::new("prepare", "the coordinator has asked for the votes", "note Began"),
    // A yes counts once it is on disk.
    Moment::new("voted", "all running participants of a transaction have voted", concat!(
        r#"note where (name = "Prepared" or name = "Voted" and vote != "Yes") and not any(payload.tx in participant.active"#,
        r#" or payload.tx in participant.prepared and desk.waiting ~ "Prepared")"#,
    )),
    Moment::new("precommit", "three-phase commit has sent PreCommit", "send PreCommit"),
    Moment::new("precommitted", "one participant of three-phase commit is pre-committed", "send PreCommitAck"),
    Moment::new("committed", "one node has decided to commit", r#"note Decided where outcome = "commit""#),
    Moment::new("aborted", "one node has decided to abort", r#"note Decided where outcome = "abort""#),
    Moment::new("blocked", "an uncertain participant has asked for the decision", r#"send where name in ["Inquiry", "DecisionRequest"] and from.role = "uncertain""#),
    Moment::new("takeover", "a participant of three-phase commit has taken over", "note TookOver"),
];

fn key(tx: TxId) -> Key {
    Key::group(u64::from(tx.incarnation) << 40 | tx.number).of(tx.coordinator)
}

fn name(key: Key) -> String {
    let incarnation = (key.group >> 40) as u32;
    TxId { coordinator: key.node, incarnation, number: key.group % (1 << 40) }.to_string()
}

static BEGUN: UnitStep = UnitStep::new("begun").opens().waits_for("the banks' work");
static LOCKED: UnitStep = UnitStep::new("locked").explains("waited for a lock");
static PREPARE: UnitStep = UnitStep::new("prepare")
    .says("{who} asks {nodes} to vote on {unit}")
    .opens()
    .waits_for("the votes");
static VOTED: UnitStep = UnitStep::new("voted")
    .says("{who} [votes|vote] yes on {unit}, and may no longer decide alone")
    .waits_for("the decision");
static REFUSED: UnitStep =
    UnitStep::new("refused").says("{who} [votes|vote] no on {unit}").refuses("voted no");
static PRECOMMIT: UnitStep = UnitStep::new("precommit")
    .says("{who} [sends|send] PreCommit for {unit}")
    .waits_for("acknowledgements");
static PRECOMMITTED: UnitStep = UnitStep::new("precommitted")
    .says("{who} [is|are] pre-committed in {unit}")
    .waits_for("the decision");
static BLOCKED: UnitStep = UnitStep::new("blocked")
    .says("{who} [asks|ask] for the decision on {unit}")
    .waits_for("the decision")
    .counted_as("kept a participant asking");
static TAKEOVER: UnitStep = UnitStep::new("takeover")
    .says("{who} [takes|take] over {unit}")
    .waits_for("the states of the others")
    .counted_as("taken over by a participant");
static GUESSED: UnitStep = UnitStep::new("guessed")
    .says("{who} [decides|decide] alone to {text} {unit}")
    .counted_as("decided by a guess");
static CANCELLED: UnitStep = UnitStep::new("cancelled")
    .says("{who} cancels {unit} before the vote")
    .fails("[is|are] cancelled before the vote");
static ABORTED: UnitStep =
    UnitStep::new("aborted").says("{who} [aborts|abort] {unit}").fails("[is|are] aborted");
static COMMITTED: UnitStep =
    UnitStep::new("committed").says("{who} [commits|commit] {unit}").succeeds("[is|are] committed");

fn transaction(fact: &Fact<'_>) -> Option<Taken> {
    if let Some(Record::PreCommitted { tx }) = fact.appended() {
        return Some(PRECOMMITTED.of(key(*tx)));
    }
    if let Some(message) = fact.sent() {
        return match message {
            Message::Work(Work { tx, .. }) => Some(BEGUN.of(key(*tx))),
            Message::Cancel { tx } => Some(CANCELLED.of(key(*tx))),
            Message::PreCommit { tx } => Some(PRECOMMIT.of(key(*tx))),
            Message::Inquiry { tx, .. } | Message::DecisionRequest { tx, .. } => {
                Some(BLOCKED.of(key(*tx)))
            }
            _ => None,
        };
    }
    Some(match fact.note()? {
        Note::Waits { tx } => LOCKED.of(key(*tx)),
        Note::Began { tx, participants, .. } => PREPARE.of(key(*tx)).nodes(participants),
        // An abort can arrive before the vote is on disk.
        Note::Prepared { tx, .. } if fact.state().is_none_or(|site| is_prepared(site, *tx)) => {
            VOTED.of(key(*tx))
        }
        Note::Voted { tx, vote: Vote::No, .. } => REFUSED.of(key(*tx)),
        Note::TookOver { tx, .. } => TAKEOVER.of(key(*tx)),
        Note::Heuristic { tx, outcome: Outcome::Commit, .. } => GUESSED.of(key(*tx)).text("commit"),
        Note::Heuristic { tx, outcome: Outcome::Abort, .. } => GUESSED.of(key(*tx)).text("abort"),
        Note::Decided { tx, outcome: Outcome::Commit, .. } => COMMITTED.of(key(*tx)),
        Note::Decided { tx, outcome: Outcome::Abort, .. } => ABORTED.of(key(*tx)),
        _ => return None,
    })
}

fn is_prepared(site: &Site, tx: TxId) -> bool {
    site.participant.as_ref().is_some_and(|bank| bank.prepared.contains_key(&tx))
}

/// The transactions whose outcome a site does not know yet.
fn waits(node: &AnyNode) -> Vec<Taken> {
    let Some(site) = node.try_get::<Site>() else { return vec![] };
    let mut waits = vec![];
    // A bank that has voted yes waits for the decision (Bernstein, Hadzilacos and Goodman, §7.4).
    for tx in site.participant.iter().flat_map(|bank| bank.prepared.keys()) {
        waits.push(VOTED.of(key(*tx)));
    }
    for (tx, open) in site.coordinator.iter().flat_map(|coordinator| &coordinator.open) {
        let step = match open.phase {
            Phase::Voting { .. } => &PREPARE,
            Phase::PreCommitting { .. } => &PRECOMMIT,
            Phase::Waiting => &BLOCKED,
            // The commit protocol has not begun, or has its outcome.
            Phase::Working { .. } | Phase::Telling { .. } => continue,
        };
        waits.push(step.of(key(*tx)));
    }
    waits
}

pub(super) fn topic(fact: &Fact<'_>) -> Option<Topic> {
    let message: &Message = fact.sent()?;
    let (Message::Work(Work { tx, .. })
    | Message::Worked(Worked { tx, .. })
    | Message::Cancel { tx }
    | Message::Initiate { tx, .. }
    | Message::Finished { tx, .. }
    | Message::Prepare { tx, .. }
    | Message::Vote { tx, .. }
    | Message::PreCommit { tx }
    | Message::PreCommitAck { tx }
    | Message::Commit { tx }
    | Message::Abort { tx }
    | Message::Ack { tx }
    | Message::Inquiry { tx, .. }
    | Message::DecisionRequest { tx, .. }
    | Message::DecisionReply { tx, .. }
    | Message::StateRequest { tx, .. }
    | Message::StateReport { tx, .. }
    | Message::Phase1a { tx, .. }
    | Message::Phase1b { tx, .. }
    | Message::Nack { tx, .. }
    | Message::Phase2a { tx, .. }
    | Message::Phase2b { tx, .. }) = message;
    let topic = Topic::of(key(*tx));
    Some(match message {
        Message::DecisionReply { state: State::Uncertain, .. }
        | Message::StateReport { state: State::Uncertain, .. } => {
            topic.refused("[was|were] uncertain too")
        }
        Message::Vote { vote: Vote::No, .. } => topic.refused("voted no"),
        // In Paxos Commit, a participant votes by proposing its own value in ballot 0.
        Message::Phase2a { ballot: Ballot::ZERO, values, .. }
            if values.values().any(|is_yes| !is_yes) =>
        {
            topic.refused("voted no")
        }
        Message::Worked(Worked { is_refused: true, .. }) => topic.refused("had restarted"),
        Message::Worked(_)
        | Message::Vote { .. }
        | Message::PreCommitAck { .. }
        | Message::Ack { .. }
        | Message::DecisionReply { .. }
        | Message::StateReport { .. }
        | Message::Phase1b { .. }
        | Message::Phase2b { .. } => topic.answered(),
        Message::Nack { .. } => topic.refused("had promised a higher ballot"),
        _ => topic,
    })
}
