//! Lets a report tell a run of a commit protocol as transactions.
//!
//! A *unit* is one transaction, and a *step* is what one node does for it, such as voting. The function `transaction` finds
//! the step in a node's message, record or note. The report groups the steps by their `Key`, and prints their sentences.
//! In a sentence, `{who}` is the nodes that took the step, `{unit}` is the transaction, and `[votes|vote]` is the singular and
//! the plural.

use orrery_sim::erased::AnyNode;
use orrery_sim::units::{
    Fact, FactKind, Key, Moment, Purpose, TakenStep, Topic, UnitKind, UnitStep,
};

use crate::shared::bank::TxId;

use super::coordinator::Phase;
use super::work::{Work, Worked};
use super::{Ballot, Message, Note, Outcome, Record, Site, State, Vote};

pub(super) const UNITS: &[UnitKind] =
    &[UnitKind::new("transaction", "{key}", Purpose::Transaction, transaction)
        // How `{key}` is printed.
        .with_key(name)
        // What a node's state says that it still waits for.
        .with_held(waits)
        // The outcome of a transaction that no step has ended.
        .or_else("[is|are] not decided")
        .with_moments(MOMENTS)];

/// The moments at which a scenario can place a fault: the name, its meaning, and the predicate that finds it.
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
    Moment::new("logged", "the coordinator has written Commit to its log, and has not sent it", r#"write append where payload = "Decided" and outcome = "commit""#).keeping_write(),
    Moment::new("committed", "one node has decided to commit", r#"note Decided where outcome = "commit""#),
    Moment::new("aborted", "one node has decided to abort", r#"note Decided where outcome = "abort""#),
    Moment::new("blocked", "an uncertain participant has asked for the decision", r#"send where name in ["Inquiry", "DecisionRequest"] and from.role = "uncertain""#),
    Moment::new("takeover", "a participant of three-phase commit has taken over", "note TookOver"),
];

/// A transaction is named by its coordinator, that node's incarnation and a number. The key has a place for the node, and its
/// group holds the other two: the number in these low bits, and the incarnation above them. No run has 2^40 transactions.
const NUMBER_BITS: u32 = 40;

fn key(tx: TxId) -> Key {
    let group = u64::from(tx.incarnation) << NUMBER_BITS | tx.number;
    Key::group(group).of(tx.coordinator)
}

/// The name of the transaction with this key.
fn name(key: Key) -> String {
    let incarnation = (key.group >> NUMBER_BITS) as u32;
    let number = key.group % (1 << NUMBER_BITS);
    TxId { coordinator: key.node, incarnation, number }.to_string()
}

// The steps, with the outcomes last. Each method adds one thing that the report knows about a step:
//
// | method | meaning |
// |---|---|
// | `says` | its sentence; a step without one is not told |
// | `says_in_detail` | its sentence in the story view, if a report leaves the step out |
// | `opens` | a transaction can begin with it |
// | `waits_for` | what the node waits for from now on |
// | `explains` | why the node gives no answer from now on |
// | `refuses` | the node says no, which is then the reason why the transaction fails |
// | `counted_as` | the words after the number of transactions that took it, where many are summed up |
// | `succeeds`, `fails` | it ends the transaction, with this outcome |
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
static IN_DOUBT: UnitStep = UnitStep::new("in doubt").says(
    "{who} [is|are] in doubt about {unit}: [its log has|their logs have] a yes, but no decision",
);
static TAKEOVER: UnitStep = UnitStep::new("takeover")
    .says("{who} [takes|take] over {unit}")
    .waits_for("the states of the others")
    .counted_as("taken over by a participant");
static GUESSED: UnitStep = UnitStep::new("guessed")
    .says("{who} [decides|decide] alone to {text} {unit}")
    .counted_as("decided by a guess");
static LOGGED: UnitStep = UnitStep::new("logged")
    .says_in_detail("{who} decides to commit {unit}, and writes that to its log");
static CANCELLED: UnitStep = UnitStep::new("cancelled")
    .says("{who} cancels {unit} before the vote")
    .fails("[is|are] cancelled before the vote");
static ABORTED: UnitStep =
    UnitStep::new("aborted").says("{who} [aborts|abort] {unit}").fails("[is|are] aborted");
static COMMITTED: UnitStep =
    UnitStep::new("committed").says("{who} [commits|commit] {unit}").succeeds("[is|are] committed");

/// The step that a node takes by this record, message or note, if any.
fn transaction(fact: &Fact<'_>) -> Option<TakenStep> {
    match fact.appended() {
        Some(Record::PreCommitted { tx }) => return Some(PRECOMMITTED.of(key(*tx))),
        Some(Record::Decided { tx, outcome: Outcome::Commit, .. }) => {
            return Some(LOGGED.of(key(*tx)));
        }
        _ => {}
    }
    if matches!(fact.kind, FactKind::Restarted) {
        let bank = fact.state::<Site>()?.participant.as_ref()?;
        return Some(IN_DOUBT.of(key(*bank.prepared.keys().next()?)));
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
fn waits(node: &AnyNode) -> Vec<TakenStep> {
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

/// The transaction that a sent message is about, and whether the message answers a request or refuses it.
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
