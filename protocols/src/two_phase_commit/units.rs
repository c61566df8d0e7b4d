//! The unit in which a run of plain two-phase commit is told: its one transaction.

use orrery_sim::erased::AnyNode;
use orrery_sim::units::{
    Fact, FactKind, Key, Moment, Purpose, TakenStep, Topic, UnitKind, UnitStep,
};

use super::rules::{COORDINATOR, Decision, Message, Record, Site, State, Vote};

pub(super) const UNITS: &[UnitKind] =
    &[UnitKind::new("transaction", "the transaction", Purpose::Transaction, transaction)
        .with_held(held)
        .or_else("is not decided")
        .with_moments(MOMENTS)];

#[rustfmt::skip]
const MOMENTS: &[Moment] = &[
    Moment::new("prepare", "the coordinator has asked for the votes", "send VoteReq"),
    Moment::new("voted", "all running participants have voted", concat!(
        "send Vote where all(id = n1 or unsynced = null",
        r#" and (state = "Uncertain" or own_vote = "No" and state != "Initial"))"#,
    )),
    Moment::new("logged", "the coordinator has written its decision to its log, and has not sent it", r#"write append on n1 where payload = "Decided""#).keeping_write(),
    Moment::new("committed", "only the coordinator has committed", "become committed"),
    Moment::new("aborted", "one site has aborted", "become aborted"),
    Moment::new("blocked", "an uncertain participant has asked for the decision", "send DecisionReq"),
];

const ONLY: Key = Key::group(0);

static READY: UnitStep = UnitStep::new("ready").opens().waits_for("the request to vote");
static PREPARE: UnitStep =
    UnitStep::new("prepare").says("{who} asks for votes").opens().waits_for("the votes");
static VOTED: UnitStep = UnitStep::new("voted")
    .says("{who} [votes|vote] yes, and may no longer decide alone")
    .waits_for("the decision")
    .explains("[was|were] uncertain too");
static REFUSED: UnitStep =
    UnitStep::new("refused").says("{who} [votes|vote] no").refuses("voted no");
static BLOCKED: UnitStep = UnitStep::new("blocked")
    .says("{who} [asks|ask] the others for the decision")
    .waits_for("the decision");
static IN_DOUBT: UnitStep = UnitStep::new("in doubt")
    .says("{who} [is|are] in doubt: [its log has|their logs have] a yes, but no decision");
static ABORTED: UnitStep =
    UnitStep::new("aborted").says("{who} [aborts|abort]").fails("is aborted");
static COMMITTED: UnitStep =
    UnitStep::new("committed").says("{who} [commits|commit]").succeeds("is committed");
/// The site writes the decision to its log. It commits or aborts only once that is on disk.
static LOGGED: UnitStep = UnitStep::new(UnitStep::LEARNED);
/// The same step of the coordinator, which makes the decision.
static DECIDED: UnitStep = UnitStep::new(UnitStep::LEARNED)
    .says_in_detail("{who} decides to commit, and writes that to its log");

fn transaction(fact: &Fact<'_>) -> Option<TakenStep> {
    if let Some(Record::Decided(decision)) = fact.appended() {
        let makes_commit = fact.node == COORDINATOR && *decision == Decision::Commit;
        return Some(if makes_commit { &DECIDED } else { &LOGGED }.of(ONLY));
    }
    let step = match (fact.kind, fact.sent()) {
        (FactKind::Became("initial"), _) => &READY,
        (FactKind::Restarted, _) if fact.state::<Site>()?.state == State::Uncertain => &IN_DOUBT,
        (FactKind::Became("aborted"), _) => &ABORTED,
        (FactKind::Became("committed"), _) => &COMMITTED,
        (_, Some(Message::VoteReq)) => &PREPARE,
        (_, Some(Message::Vote { vote: Vote::Yes })) => &VOTED,
        (_, Some(Message::Vote { vote: Vote::No })) => &REFUSED,
        (_, Some(Message::DecisionReq)) => &BLOCKED,
        _ => return None,
    };
    Some(step.of(ONLY))
}

fn held(node: &AnyNode) -> Vec<TakenStep> {
    let step = node.try_get::<Site>().map(|site| match site.state {
        State::Initial => &READY,
        State::Collecting => &PREPARE,
        State::Uncertain => &VOTED,
        State::Decided(Decision::Abort) => &ABORTED,
        State::Decided(Decision::Commit) => &COMMITTED,
    });
    step.map(|step| step.of(ONLY)).into_iter().collect()
}

pub(super) fn topic(fact: &Fact<'_>) -> Option<Topic> {
    Some(match fact.sent()? {
        Message::Vote { vote: Vote::Yes } => Topic::of(ONLY).answered(),
        Message::Vote { vote: Vote::No } => Topic::of(ONLY).refused("voted no"),
        Message::VoteReq | Message::Decision { .. } | Message::DecisionReq => Topic::of(ONLY),
    })
}
