//! The units in which a run of SWIM is told: crashes, indirect probes and false suspicions.

use orrery_sim::NodeId;
use orrery_sim::erased::AnyNode;
use orrery_sim::units::{
    Fact, FactKind, Key, Moment, Need, Purpose, Scope, TakenStep, UnitKind, UnitStep,
};

use super::{Member, Message, Note};

pub(super) const UNITS: &[UnitKind] = &[
    UnitKind::new("[crash|crashes]", "the crash of {subject}", Purpose::Crash, crash)
        .or_else("[is|are] known to {reach}"),
    UnitKind::new(
        "indirect probe",
        "{owner}'s indirect probe of {subject}",
        Purpose::Preparation,
        probe,
    )
    .or_else("[ends|end] without a suspicion"),
    UnitKind::new("false suspicion", "the suspicion of {subject}", Purpose::Suspicion, suspicion)
        .with_held(declared)
        .or_else("[is|are] not refuted")
        .with_moments(MOMENTS),
];

/// These also come if the suspect has crashed, except for the last.
#[rustfmt::skip]
const MOMENTS: &[Moment] = &[
    Moment::new("suspected", "one member suspects another", "note Suspects"),
    Moment::new("declared", "one member has declared another failed", "note Confirms"),
    Moment::new("refuted", "a suspect has denied that it has failed", "probe denial"),
];

fn about(member: NodeId) -> Key {
    Key::group(u64::from(member.0)).of(member)
}

static CRASHED: UnitStep = UnitStep::new("crashed").opens();
static NOTICED: UnitStep =
    UnitStep::new("noticed").says("{who} suspects {subject}").needs(Need::First);
static REPAIRED: UnitStep =
    UnitStep::new("repaired").fails("[ends|end] in a restart before all have noticed");
static KNOWN: UnitStep = UnitStep::new("known")
    .says("{subject} is declared failed by {all}, {took} after its crash")
    .needs(Need::All)
    .succeeds("[is|are] known to {all} after {took}");
/// News that the member is alive can arrive after its crash.
static TRUSTED: UnitStep = UnitStep::new("trusted").stops_waiting();

fn crash(fact: &Fact<'_>) -> Option<TakenStep> {
    match (fact.kind, fact.note()) {
        (FactKind::Crashed, _) => Some(CRASHED.of(about(fact.node))),
        (FactKind::Restarted, _) => Some(REPAIRED.of(about(fact.node))),
        (_, Some(Note::Suspects { member, by, .. })) if *by == fact.node => {
            Some(NOTICED.of(about(*member)))
        }
        (_, Some(Note::Confirms { member, .. })) => Some(KNOWN.of(about(*member))),
        (_, Some(Note::Trusts { member, .. })) => Some(TRUSTED.of(about(*member))),
        _ => None,
    }
}

static PROBING: UnitStep = UnitStep::new("probing").opens();
/// The suspicion that follows has its own line.
static UNANSWERED: UnitStep = UnitStep::new("unanswered").fails("");

fn probe(fact: &Fact<'_>) -> Option<TakenStep> {
    let key = |target: NodeId| Key::group(u64::from(fact.node.0)).of(target);
    match (fact.sent(), fact.note()) {
        (Some(Message::PingReq { target, .. }), _) => Some(PROBING.of(key(*target))),
        (_, Some(Note::ProbeFailed { member })) => Some(UNANSWERED.of(key(*member))),
        _ => None,
    }
}

static SUSPECTED: UnitStep = UnitStep::new("suspected")
    .says("{who} suspects {subject}, which has not crashed")
    .opens()
    .needs(Need::First);
static REFUTED: UnitStep = UnitStep::new("refuted")
    .says("{who} announces that it is alive")
    .needs(Need::First)
    .applies_to(Scope::Lower)
    .succeeds("[is|are] refuted in time");
static DECLARED: UnitStep = UnitStep::new("declared")
    .says("{who} [declares|declare] {subject} failed, although it is up")
    .opens()
    .waits_for("a sign of life")
    .fails("[ends|end] with a live member declared failed");
static READMITTED: UnitStep = UnitStep::new("readmitted")
    .says("{who} [takes|take] {subject} back")
    .applies_to(Scope::Lower)
    .stops_waiting();

fn suspicion(fact: &Fact<'_>) -> Option<TakenStep> {
    let (step, member, incarnation) = match fact.note()? {
        Note::Suspects { member, incarnation, by } if *by == fact.node => {
            (&SUSPECTED, *member, incarnation)
        }
        Note::Incarnates { incarnation } => (&REFUTED, fact.node, incarnation),
        Note::Confirms { member, incarnation, .. } => (&DECLARED, *member, incarnation),
        Note::Trusts { member, incarnation } => (&READMITTED, *member, incarnation),
        Note::Suspects { .. } | Note::ProbeFailed { .. } => return None,
    };
    Some(step.of(about(member).at(incarnation.0)))
}

fn declared(node: &AnyNode) -> Vec<TakenStep> {
    let faulty = node.try_get::<Member>().into_iter().flat_map(|member| &member.faulty);
    faulty.map(|member| DECLARED.of(about(*member))).collect()
}
