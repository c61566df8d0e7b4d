//! The statistics of a run.

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::internal::{Results, counted, of_mean};
use orrery_sim::ledger::WriteCount;
use orrery_sim::registration::{Measurements, NoteEntry, Statistic};
use orrery_sim::{Duration, NodeId, OperationId, SimTime, WorldRef};

use crate::shared::kit::{count, time};

use super::message::WORK;
use super::{Commit, Note, Outcome, Record, Settings, Site};

pub(super) const STATISTICS: &[Statistic] = &[
    count("commits", "transactions that committed"),
    count("aborts", "transactions that aborted after votes were asked for"),
    count("messages", "messages of the commit, without those of the work before it"),
    count("forced", "forced writes of all nodes"),
    count("forced_coordinator", "forced writes of all coordinators together"),
    count("forced_participants", "forced writes of all participants together"),
    count("forced_acceptors", "Paxos Commit: forced writes of all acceptors together"),
    count("lazy_coordinator", "lazy writes of all coordinators together"),
    count("lazy_participants", "lazy writes of all participants together"),
    count("lazy_acceptors", "Paxos Commit: lazy writes of all acceptors together"),
    time(
        "delays_participants",
        "mean time from the start of a commit until all participants know the outcome: with 1 ms links, the number of message delays",
    ),
    time(
        "delays_coordinator",
        "mean time from the start of a commit until the coordinator knows the outcome: with 1 ms links, the number of message delays",
    ),
    time("in_doubt", "the longest time that a participant was uncertain"),
    count("blocked", "how often work had to wait for locks"),
    count("damage", "heuristic decisions that turned out wrong"),
];

/// One transaction.
#[derive(Default)]
struct Seen {
    began: Option<SimTime>,
    /// When each node decided first, and whether it is a participant.
    decided: BTreeMap<NodeId, (SimTime, bool)>,
    outcome: Option<Outcome>,
}

impl Seen {
    /// The time from the start to the last decision, either of the participants or of the other nodes.
    fn delay(&self, participants: bool) -> Option<u128> {
        let of_kind = self.decided.values().filter(|(_, is_one)| *is_one == participants);
        let last = of_kind.map(|(time, _)| *time).max()?;
        Some(u128::from(last.since(self.began?).as_nanos()))
    }
}

fn mean(values: impl Iterator<Item = u128>) -> Option<i64> {
    let (count, sum) = values.fold((0, 0), |(count, sum), value| (count + 1_u128, sum + value));
    i64::try_from(sum.checked_div(count)?).ok()
}

/// The journal writes of each role, whichever nodes it is on.
#[derive(Default)]
struct Writes {
    coordinators: WriteCount,
    participants: WriteCount,
    acceptors: WriteCount,
}

impl Writes {
    fn of_run(world: WorldRef<'_, Site>, settings: &Settings) -> Self {
        let mut writes = Self::default();
        for id in NodeId::all(world.node_count()) {
            let all = world.writes(id);
            let mut others = all;
            if settings.participants.contains(&id) {
                others = beside_participant(world, id, settings);
                writes.participants.forced += all.forced.saturating_sub(others.forced);
                writes.participants.lazy += all.lazy.saturating_sub(others.lazy);
            }
            let is_acceptor = settings.acceptors.contains(&id);
            let role = if is_acceptor { &mut writes.acceptors } else { &mut writes.coordinators };
            role.forced += others.forced;
            role.lazy += others.lazy;
        }
        writes
    }
}

/// The writes of a participant's node in its roles as coordinator and acceptor. Such a node never replaces its journal,
/// and each of these records is either forced on its own or not at all.
fn beside_participant(world: WorldRef<'_, Site>, id: NodeId, settings: &Settings) -> WriteCount {
    let mut writes = WriteCount::default();
    for record in world.journal(id).as_written() {
        let is_forced = match record {
            Record::Accepted { .. } | Record::Collecting { .. } => true,
            Record::Decided { outcome, .. } => settings.protocol.coordinator_forces(*outcome),
            Record::End { .. } => false,
            Record::Prepared { .. }
            | Record::PreCommitted { .. }
            | Record::Concluded { .. }
            | Record::Checkpoint { .. } => continue,
        };
        writes.forced += u64::from(is_forced);
        writes.lazy += u64::from(!is_forced);
    }
    writes
}

/// The values of [`STATISTICS`].
pub(super) fn of_run(world: WorldRef<'_, Site>, notes: &[NoteEntry<Commit>]) -> Measurements {
    let settings = world.config(NodeId(1));
    let is_participant = |id: NodeId| settings.participants.contains(&id);
    // The decision of a node with both roles counts as that of the coordinator.
    let decides = |id: NodeId| settings.coordinators.contains(&id);
    let mut transactions: BTreeMap<OperationId, Seen> = BTreeMap::new();
    let mut doubts: BTreeMap<(NodeId, OperationId), SimTime> = BTreeMap::new();
    let (mut in_doubt, mut blocked, mut damage) = (None, 0, 0);
    for NoteEntry { time, node, note, .. } in notes {
        match note {
            Note::Began { operation, .. } if !settings.protocol.begins_at_participant() => {
                transactions.entry(*operation).or_default().began.get_or_insert(*time);
            }
            Note::Voted { operation, .. } => {
                transactions.entry(*operation).or_default().began.get_or_insert(*time);
            }
            Note::Prepared { operation, .. } => {
                doubts.insert((*node, *operation), *time);
            }
            Note::Decided { operation, outcome, .. } => {
                let seen = transactions.entry(*operation).or_default();
                seen.outcome.get_or_insert(*outcome);
                let kind = is_participant(*node) && !(decides(*node) && seen.decided.is_empty());
                seen.decided.entry(*node).or_insert((*time, kind));
                let since = doubts.remove(&(*node, *operation));
                in_doubt = in_doubt.max(since.map(|since| time.since(since).as_nanos()));
            }
            Note::Waits { .. } => blocked += 1,
            Note::HeuristicDamage { .. } => damage += 1,
            Note::Began { .. }
            | Note::Counted { .. }
            | Note::TookOver { .. }
            | Note::BallotBegan { .. }
            | Note::Heuristic { .. } => {}
        }
    }
    // A doubt that never ends lasts to the end of the run.
    for ((node, operation), since) in doubts {
        let bank = world.node(node).and_then(|site| site.participant.as_ref());
        if bank
            .is_some_and(|bank| bank.prepared.values().any(|it| it.branch.operation == operation))
        {
            in_doubt = in_doubt.max(Some(world.now().since(since).as_nanos()));
        }
    }
    let outcomes = |wanted| transactions.values().filter(move |seen| seen.outcome == Some(wanted));
    let kinds = world.counters().messages().filter(|(kind, _)| !WORK.contains(kind));
    let sent = kinds.map(|(_, count)| count.sent).sum();
    let Writes { coordinators, participants, acceptors } = Writes::of_run(world, settings);
    let number = |value: u64| i64::try_from(value).ok();
    vec![
        ("commits", number(outcomes(Outcome::Commit).count() as u64)),
        ("aborts", number(outcomes(Outcome::Abort).count() as u64)),
        ("messages", number(sent)),
        ("forced", number(coordinators.forced + participants.forced + acceptors.forced)),
        ("forced_coordinator", number(coordinators.forced)),
        ("forced_participants", number(participants.forced)),
        ("forced_acceptors", number(acceptors.forced)),
        ("lazy_coordinator", number(coordinators.lazy)),
        ("lazy_participants", number(participants.lazy)),
        ("lazy_acceptors", number(acceptors.lazy)),
        ("delays_participants", mean(transactions.values().filter_map(|seen| seen.delay(true)))),
        ("delays_coordinator", mean(transactions.values().filter_map(|seen| seen.delay(false)))),
        ("in_doubt", in_doubt.and_then(number)),
        ("blocked", Some(blocked)),
        ("damage", Some(damage)),
    ]
}

/// A transaction that is unfinished for longer is stuck, and its nodes repeat their messages.
const STUCK_AFTER: Duration = Duration::from_secs(1);
/// With so many decisions for each transaction that is under way at the end, the mean cost of a decision is off by at most 5%.
const DECISIONS_PER_UNFINISHED: u64 = 20;

/// What the decisions of a run that has ended at `end` have cost.
///
/// Messages are counted by kind, and not by transaction. A blocked participant asks for as long as the run lasts, so a mean would grow
/// with that length. Such a run states its totals instead.
pub(super) fn describe_cost(
    results: &Results,
    end: SimTime,
    notes: &[NoteEntry<Commit>],
) -> String {
    let count = |name| results.value(name).map_or(0, i64::unsigned_abs);
    let decided = count("commits") + count("aborts");
    if decided == 0 {
        return "no transaction is decided".into();
    }
    let beginnings = beginnings_of_unfinished(notes);
    let unfinished = beginnings.len() as u64;
    let is_any_stuck = beginnings.iter().any(|began| end.since(*began) > STUCK_AFTER);
    if is_any_stuck || decided < unfinished * DECISIONS_PER_UNFINISHED {
        let messages = counted(count("messages"), "message");
        let writes = counted(count("forced"), "forced write");
        let unfinished = counted(unfinished, "unfinished transaction");
        return format!(
            "committing costs {messages} and {writes} in all, with those of {unfinished}"
        );
    }
    let messages = of_mean(count("messages"), decided, "[message|messages]");
    let writes = of_mean(count("forced"), decided, "forced [write|writes]");
    let about = if unfinished > 0 { "about " } else { "" };
    let average = if decided > 1 { " on average" } else { "" };
    format!("a decision costs {about}{messages} and {writes}{average}")
}

/// When the commit began of each transaction that nobody has decided, or about which a participant is still uncertain.
fn beginnings_of_unfinished(notes: &[NoteEntry<Commit>]) -> Vec<SimTime> {
    let mut beginnings = BTreeMap::new();
    let mut decided = BTreeSet::new();
    let mut uncertain = BTreeSet::new();
    for entry in notes {
        match entry.note {
            Note::Began { operation, .. } => _ = beginnings.entry(operation).or_insert(entry.time),
            Note::Prepared { operation, .. } => _ = uncertain.insert((operation, entry.node)),
            Note::Decided { operation, .. } => {
                decided.insert(operation);
                uncertain.remove(&(operation, entry.node));
            }
            _ => {}
        }
    }
    for (operation, _) in uncertain {
        decided.remove(&operation);
    }
    beginnings.retain(|operation, _| !decided.contains(operation));
    beginnings.into_values().collect()
}
