//! A sharded database modelled on Spanner. Each shard belongs to a consensus group. Transactions use two-phase commit
//! between groups, and wait out the uncertainty of their clocks. Their histories are strictly serializable.
//!
//! **Source:** J. Corbett et al., *Spanner: Google's Globally-Distributed Database*, OSDI 2012, cited as §4.1.
//!
//! **System model:** crash-recovery with a durable journal, asynchronous, fair-loss links. Every wall clock stays within
//! the bound that its node assumes.
//!
//! **Differences from the paper:** groups use the pulled log of the replica set in place of Paxos, and have no leases. A
//! snapshot read therefore costs an entry of the log. A transaction is sent as a whole. A conflict aborts it, in place of
//! wound-wait. Transactions within one group use two-phase commit too. Old versions are kept.

mod coordinator;
mod figure;
mod mover;
mod server;
mod tablet;
mod wire;

use std::sync::Arc;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use orrery_protocols::shared::kit::{Facts, Invariant, count, time};
use orrery_sim::client::Generator;
use orrery_sim::internal::{Results, of_count};
use orrery_sim::ledger::Family;
use orrery_sim::random::Draw;
use orrery_sim::registration::{FaultModel, Measurements, NoteEntry, Statistic, Workload};
use orrery_sim::{
    Bug, Context, Duration, Monitor, NodeId, Registration, Sequence, Topology, Vocabulary,
    WorldRef, protocol,
};

use super::oplog::{self, Host, invariants};
use super::{bugs, check_periods, crash_recovery, kinds};
use crate::numbers::check_range;
use server::Server;
use wire::{Append, Command, Message, Note, Operation, Output, Read, Step, Timer, Version};

type Ctx<'a> = Context<'a, Shards>;

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shards;

/// The parameters that a scenario may set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// The servers of each group. The first `replicas` nodes are group 1, the next are group 2, and so on.
    replicas: u32,
    /// The number of shards. The groups own them in turn at the start.
    shards: u32,
    /// How many writes of a moving shard travel in one message.
    batch: u32,
    /// The time between two heartbeats of a leader. Timeouts are three to six times as long.
    heartbeat: Duration,
    /// Follows from the number of nodes.
    #[serde(skip)]
    groups: u32,
}

impl Default for Parameters {
    fn default() -> Self {
        Self { replicas: 3, shards: 6, batch: 4, heartbeat: Duration::from_millis(50), groups: 1 }
    }
}

impl Parameters {
    /// How long a leader waits for another group before it tries again.
    fn timeout(&self) -> Duration {
        self.heartbeat * 3
    }

    const fn group_of(&self, server: NodeId) -> usize {
        server.index() / self.replicas as usize + 1
    }

    fn members(&self, group: usize) -> impl Iterator<Item = NodeId> + use<> {
        let size = self.replicas as usize;
        ((group - 1) * size..group * size).map(NodeId::from_index)
    }

    /// The initial owner of a shard.
    const fn home(&self, shard: usize) -> usize {
        (shard - 1) % self.groups as usize + 1
    }
}

protocol!(Shards {
    Config = Parameters,
    Message = Message,
    Timer = Timer,
    Record = oplog::Record<Command>,
    Note = Note,
    Operation = Operation,
    Output = Output,
});

impl Host for Shards {
    type Command = Command;
    const NO_OP: Command = Command::NoOp;
    const ROLES: &'static [&'static str; 3] = &["leader", "candidate", "follower"];

    fn message(message: oplog::Message<Command>) -> Message {
        Message::Group(message)
    }

    fn timer(timer: oplog::Timer) -> Timer {
        Timer::Group(timer)
    }

    fn note(note: oplog::Note) -> Note {
        Note::Group(note)
    }
}

#[rustfmt::skip]
const VOCABULARY: Vocabulary = Vocabulary {
    roles: Shards::ROLES,
    messages: &[
        "Prepare", "Prepared", "Refused", "Commit", "Abort", "Inquire", "Read", "Values", "Copy", "Copied",
        "RequestVote", "Vote", "Heartbeat", "Pull", "Entries", "Diverged", "Position",
    ],
    timers: &["Retry", "CommitWait", "Resend", "Election", "Heartbeat"],
    notes: &[
        "Decided", "Committed", "Aborted", "Snapshot", "Moving", "Frozen", "Installed",
        "Elected", "SteppedDown", "RolledBack",
    ],
    operations: &["Txn"],
    ..Vocabulary::EMPTY
};

impl Registration for Shards {
    type Node = Server;
    type Parameters = Parameters;

    const NAME: &'static str = "shards";
    const SUMMARY: &'static str = "two-phase commit and commit wait across shards, after Spanner";
    const VOCABULARY: Option<Vocabulary> = Some(VOCABULARY);
    const BUGS: &'static [Bug] = &[bugs::Y43, bugs::Y44, bugs::Y45, bugs::Y46];
    const PROBES: &'static [&'static str] = &["commit-recovered", "abort-presumed"];
    const ADMINISTRATIVE: &'static [&'static str] = &["Move"];
    const STATISTICS: &'static [Statistic] = &[
        count("commits", "read-write transactions that committed"),
        count("aborts", "attempts of read-write transactions that were aborted"),
        time("commit_wait", "mean time from the choice of a commit timestamp to the answer"),
        count("moves", "shards that another group installed"),
        time("frozen", "mean time for which a moving shard had no serving group"),
    ];
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("Committed Entries Survive", "The members of a group agree on the committed entries, and every later leader has them."),
        ("One History per Shard", "Every copy of a shard is a prefix of one sequence of writes. So a move neither loses nor repeats a write."),
        ("Journal Assertions", "A restart would restore what a node has in memory."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Parameters>, String> {
        let Parameters { replicas, shards, batch, heartbeat, .. } = *parameters;
        check_range("replicas", replicas, 2..=9)?;
        check_range("shards", shards, 1..=256)?;
        check_range("batch", batch, 1..=10_000)?;
        check_periods(&[("heartbeat", heartbeat)])?;
        check_range("nodes", nodes, replicas..=300)?;
        if !nodes.is_multiple_of(replicas) {
            return Err(format!("`nodes` is {nodes}: write a multiple of `replicas`, {replicas}"));
        }
        Ok(vec![Parameters { groups: nodes / replicas, ..parameters.clone() }; nodes as usize])
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Clique)
    }

    fn monitors(_: &Parameters, _: u32) -> Vec<Box<dyn Monitor<Server>>> {
        let shards =
            Invariant::always("One History per Shard", "Spanner, section 2.2", one_history);
        vec![invariants::committed_entries_survive(), shards, invariants::journal()]
    }

    fn measure(_: WorldRef<'_, Server>, notes: &[NoteEntry<Self>]) -> Measurements {
        let (mut waits, mut pauses, mut aborts, mut moves) = (vec![], vec![], 0, 0);
        let mut frozen = vec![];
        for entry in notes {
            match entry.note {
                Note::Committed { waited, .. } => waits.push(waited),
                Note::Aborted { .. } => aborts += 1,
                Note::Frozen { shard } => frozen.push((shard, entry.time)),
                Note::Installed { shard, .. } => {
                    moves += 1;
                    let last = frozen.extract_if(.., |(other, _)| *other == shard).last();
                    pauses.extend(last.map(|(_, since)| entry.time.since(since)));
                }
                _ => {}
            }
        }
        let mean = |all: &[Duration]| {
            let sum: u128 = all.iter().map(|time| u128::from(time.as_nanos())).sum();
            sum.checked_div(all.len() as u128)?.try_into().ok()
        };
        vec![
            ("commits", waits.len().try_into().ok()),
            ("aborts", Some(aborts)),
            ("commit_wait", mean(&waits)),
            ("moves", Some(moves)),
            ("frozen", mean(&pauses)),
        ]
    }

    fn describe_outcome(world: WorldRef<'_, Server>, notes: &[NoteEntry<Self>]) -> Vec<String> {
        let mut results = Results::of::<Self>(world, notes);
        results.fill("<commits> read-write [transaction commits|transactions commit], and <aborts> [attempt is|attempts are] aborted");
        let across_groups = notes
            .iter()
            .filter(|entry| matches!(entry.note, Note::Decided { groups, .. } if groups > 1))
            .count();
        results.add(of_count(
            across_groups,
            "[decision needs|decisions need] two-phase commit between groups",
        ));
        results.fill("from the choice of a timestamp to the answer, replication and the commit wait take <commit_wait> on average");
        results.fill_if_any("moves", "<moves> [time|times], a shard moves to another group");
        results.fill("a moving shard is frozen for <frozen> on average");
        results.finish()
    }

    /// A `write` appends to one key, and reads or appends to two more. A `read` reads three keys.
    fn generator(workload: &Workload) -> Result<Generator<Operation>, String> {
        let (kinds, keys) = (kinds(workload, &["write", "read", "move"])?, workload.keys.into());
        let key = move |draw: &mut Draw<'_>| format!("k{}", draw.below(keys) + 1);
        Ok(Arc::new(move |client, number, draw| {
            let kind = kinds(draw);
            if kind == "move" {
                return Some(Operation::Move { key: key(draw), to: None });
            }
            let writing = draw.below(3);
            let step = |place| {
                // No two appends of a run have the same value, as the checker requires.
                let value = (number * 3 + place) * 100_000 + u64::from(client.0);
                if kind == "write" && (place == writing || draw.below(3) == 0) {
                    Step::Append(Append::Word, key(draw), value)
                } else {
                    Step::Read(Read::Word, key(draw), None)
                }
            };
            Some(Operation::Txn((0..3).map(step).collect()))
        }))
    }

    fn fault_model(_: &Parameters, nodes: u32) -> FaultModel {
        // The scenario's `drift_bound` must cover this drift. It is the one that the paper assumes (§3).
        let mut model = FaultModel { drift_ppb: 200_000, ..crash_recovery(nodes) };
        model.families.retain(|family| *family != Family::ClockJump);
        model
    }

    /// A majority of every group.
    fn is_core(parameters: &Parameters, nodes: u32, set: &[NodeId]) -> bool {
        (1..=(nodes / parameters.replicas) as usize).all(|group| {
            let up = parameters.members(group).filter(|member| set.contains(member)).count();
            (parameters.replicas as usize) < 2 * up
        })
    }
}

/// Every copy of a shard, in any group, is a prefix of one sequence of writes. So a move loses and repeats no write.
fn one_history(
    histories: &mut Vec<Sequence<Version>>,
    step: &orrery_sim::Step<Shards>,
    world: WorldRef<'_, Server>,
) -> Facts {
    let Some(id) = step.handled_by else { return vec![] };
    let Some(server) = world.node(id) else { return vec![] };
    histories.resize_with(server.tablet.shards.len(), Sequence::new);
    for (number, (shard, history)) in (1..).zip(server.tablet.shards.iter().zip(histories)) {
        let (versions, common) = (&shard.versions, shard.versions.len().min(history.len()));
        if 0 < common && versions[common - 1] != history[common - 1] {
            let fact = format!(
                "differs from another server in write {common} of shard {number}, at {}",
                step.when()
            );
            return vec![(id, fact)];
        }
        history.extend(versions.range(common..versions.len()).cloned());
    }
    vec![]
}
