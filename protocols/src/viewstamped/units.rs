//! The units in which a run of Viewstamped Replication is told: view changes, entries and recoveries.

use orrery_sim::base::Base;
use orrery_sim::units::{Fact, Key, Moment, Need, Purpose, TakenStep, Topic, UnitKind, UnitStep};

use crate::shared::kv::Command;

use super::numbers::OpNumber;
use super::{Message, Note, Replica, ViewNumber};

pub(super) const BASE: Base = {
    let mut base = Base::of_units(UNITS);
    base.topic = topic;
    base.leader = "primary";
    base
};

const UNITS: &[UnitKind] = &[
    VIEW_CHANGE,
    UnitKind::new("[entry|entries]", "{owner}'s entry {key}", Purpose::Log, entry)
        .with_key(|key| key.index.to_string())
        .decided_as("committed")
        .or_else("[is|are] not committed in [its|their] view")
        .needs_quorum("acknowledgements", &["backup", "view-change"])
        .with_moments(&[
            Moment::new("prepare", "a backup has got the first entry", "deliver Prepare"),
            Moment::new("committed", "the primary has committed an entry", "note Committed"),
        ]),
    UnitKind::new(
        "[recovery|recoveries]",
        "the recovery of {owner}",
        Purpose::Preparation,
        recovery,
    )
    .or_else("[is|are] not completed"),
];

const VIEW_CHANGE: UnitKind = {
    let mut kind =
        UnitKind::new("view change", "the change to view {key}", Purpose::Leader, view_change)
            .or_else("[is|are] begun by {owner}, and never completed")
            .with_moments(&[
                Moment::new(
                    "view-change",
                    "a replica has asked for another view",
                    "note ViewChange",
                ),
                Moment::new(
                    "elected",
                    "a new primary has begun its view",
                    "note Leads where view > 0",
                ),
            ]);
    kind.idle_roles = &["primary", "backup"];
    kind
};

/// The key of the change to `view`. Its node is the primary of that view, unless a sweep asks, which needs none.
fn change_to(view: ViewNumber, fact: &Fact<'_>) -> Key {
    let key = Key::group(view.0);
    fact.state::<Replica>().map_or(key, |replica| key.of(view.primary(replica.replicas)))
}

/// The step, with the size of a quorum.
fn among_replicas(taken: TakenStep, fact: &Fact<'_>) -> TakenStep {
    taken.among(fact.state::<Replica>().map_or(0, |replica| replica.replicas as usize))
}

static ASKED: UnitStep = UnitStep::new("asked")
    .says_in_detail("{who} [asks|ask] for view {key}")
    .opens()
    .waits_for("the new view");
static BEGUN: UnitStep = UnitStep::new("begun")
    .says("View {key} begins with {subject} as its primary")
    .needs(Need::First)
    .succeeds("[is|are] completed");

fn view_change(fact: &Fact<'_>) -> Option<TakenStep> {
    match fact.note()? {
        Note::ViewChange { view } => Some(among_replicas(ASKED.of(change_to(*view, fact)), fact)),
        Note::Leads { view, .. } => Some(BEGUN.of(change_to(*view, fact))),
        _ => None,
    }
}

static PREPARED: UnitStep = UnitStep::new("prepared")
    .says_in_detail("{who} sends {text} to the backups, as entry {key}")
    .opens()
    .waits_for("a quorum");
static COPIED: UnitStep = UnitStep::new("copied")
    .says_in_detail("{who} [appends|append] entry {key}, and [answers|answer] PrepareOk");
/// A primary also commits entries for which it has sent nothing: those of earlier views, or all if it is alone.
static COMMITTED: UnitStep = UnitStep::new("committed")
    .says_in_detail("{who} counts a quorum of copies, and commits entry {key}")
    .opens()
    .succeeds("[is|are] committed");
static EXECUTED: UnitStep = UnitStep::new(UnitStep::LEARNED)
    .says_in_detail("{who} [learns|learn] of the commit, and [executes|execute] entry {key}");

fn entry(fact: &Fact<'_>) -> Option<TakenStep> {
    let key = |view: ViewNumber, op: u64| Key::group(view.0).at(op);
    let with_command = |step: &'static UnitStep, view, op| {
        let command = fact.state().and_then(|replica: &Replica| replica.at(OpNumber(op)));
        step.of(key(view, op)).text(command.map(Command::phrase).unwrap_or_default())
    };
    let prepared = |view, op| Some(among_replicas(with_command(&PREPARED, view, op), fact));
    match (fact.sent(), fact.note()) {
        (Some(Message::Prepare(prepare)), _) => prepared(prepare.view_number, prepare.op_number.0),
        (Some(Message::StartView { view_number, log, commit_number }), _)
            if commit_number.0 < log.len() as u64 =>
        {
            prepared(*view_number, log.len() as u64)
        }
        (Some(Message::PrepareOk { view_number, op_number }), _) => {
            Some(COPIED.of(key(*view_number, op_number.0)))
        }
        (_, Some(Note::Committed { view, op })) => Some(with_command(&COMMITTED, *view, op.0)),
        // One commit can cover several entries. Each of them is executed at once.
        (_, Some(Note::Executed { op, .. })) => {
            let replica = fact.state::<Replica>()?;
            Some(if replica.is_primary() {
                with_command(&COMMITTED, replica.view_number, op.0)
            } else {
                EXECUTED.of(key(replica.view_number, op.0))
            })
        }
        _ => None,
    }
}

static RECOVERING: UnitStep = UnitStep::new("recovering").opens().waits_for("the state");
static RECOVERED: UnitStep = UnitStep::new("recovered").succeeds("[is|are] completed in {took}");

fn recovery(fact: &Fact<'_>) -> Option<TakenStep> {
    let key = Key::group(0).of(fact.node);
    match fact.note()? {
        Note::Recovers { .. } => Some(RECOVERING.of(key)),
        Note::Recovered { .. } => Some(RECOVERED.of(key)),
        _ => None,
    }
}

fn topic(fact: &Fact<'_>) -> Option<Topic> {
    let up_to = |view: ViewNumber, op: u64| Topic::of(Key::group(view.0)).at(1..=op);
    Some(match fact.sent()? {
        Message::Prepare(prepare) => up_to(prepare.view_number, prepare.op_number.0),
        Message::StartView { view_number, log, .. } => up_to(*view_number, log.len() as u64),
        Message::NewState(state) => {
            up_to(state.view_number, state.after.0 + state.log.len() as u64)
        }
        Message::PrepareOk { view_number, op_number } => {
            up_to(*view_number, op_number.0).answered()
        }
        Message::GetState { view_number, .. } => {
            Topic::of(Key::group(view_number.0)).refused("had fallen behind")
        }
        Message::StartViewChange { view_number, .. } => Topic::of(change_to(*view_number, fact)),
        Message::DoViewChange(change) => Topic::of(change_to(change.view_number, fact)),
        Message::Recovery { .. } => Topic::of(Key::group(0).of(fact.node)),
        Message::Commit { .. } | Message::RecoveryResponse(_) => return None,
    })
}
