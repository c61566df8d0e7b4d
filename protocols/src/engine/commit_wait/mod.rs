//! Commit wait: transactions get timestamps from inexact wall clocks. Still, a transaction that begins after another
//! one has committed always gets a later timestamp.
//!
//! **Source:** Corbett et al., *Spanner: Google's Globally-Distributed Database*, OSDI 2012, sections 3 (`TT.now`,
//! `TT.after`) and 4.1.2 (*Start* and *Commit Wait*). A transaction's timestamp is the latest possible current time,
//! and the transaction commits only when that time has definitely passed. The wait is about twice the uncertainty of
//! the clock.
//!
//! **Kept:** both rules and external consistency. **Ours:** transactions run one after the other, each on the next
//! server, which starts it when a message says that the previous one has committed. **Left out:** data, locks, Paxos,
//! and waiting in parallel with communication.
//!
//! **System model:** clocks stay within the bounds that their nodes assume; messages may be duplicated, delayed and
//! overtaken; servers may be paused. A crash or a lost message may stop the chain forever.

mod figure;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantNames;

use orrery_sim::internal::{Results, of_count};
use orrery_sim::ledger::Family;
use orrery_sim::registration::{FaultModel, Measurements, NoteEntry, Statistic};
use orrery_sim::{
    Bug, Context, Duration, EventTime, Labelled, Monitor, Node, NodeId, Registration, Sketch,
    Start, Step, Topology, Violation, Vocabulary, WallTime, WorldRef, bug, bugs, protocol,
};

use crate::shared::kit::decimal_in;

use super::mean;

/// The server that begins the first transaction.
const FIRST: NodeId = NodeId(1);
/// The smallest step of a clock. `TT.after` requires a time that is strictly in the past.
const TICK: Duration = Duration::from_nanos(1);
/// The drift bound for real machines, in parts per billion (section 3 of the paper).
const DRIFT_PPB: u64 = 200_000;

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CommitWait;

/// The parameters that a scenario may set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// How many transactions there are, one after the other.
    pub transactions: u64,
}

impl Default for Parameters {
    fn default() -> Self {
        Self { transactions: 100 }
    }
}

/// The messages between servers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Message {
    /// To the next server: the previous transaction has committed, so this one can begin.
    Begin {
        /// Its number, from 1.
        transaction: u64,
    },
}

/// The notes that nodes report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Note {
    /// A transaction has its timestamp.
    Began {
        /// The transaction.
        transaction: u64,
        /// Its timestamp.
        timestamp: WallTime,
    },
    /// A transaction has committed and is visible to all.
    Committed {
        /// The transaction.
        transaction: u64,
        /// Its timestamp.
        timestamp: WallTime,
    },
}

protocol!(CommitWait { Config = Parameters, Message = Message, Note = Note });

/// A transaction that waits until it may commit.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct Waiting {
    transaction: u64,
    timestamp: WallTime,
}

/// One server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Server {
    transactions: u64,
    /// The last transaction that began here, so that duplicated messages are ignored.
    last: u64,
    waiting: Option<Waiting>,
}

impl Node for Server {
    type Protocol = CommitWait;

    fn on_start(start: Start<'_, CommitWait>, ctx: &mut Context<'_, CommitWait>) -> Self {
        let mut server = Self { transactions: start.config.transactions, last: 0, waiting: None };
        if start.id == FIRST && start.incarnation == 0 {
            server.begin(1, ctx);
        }
        server
    }

    fn on_message(&mut self, _from: NodeId, message: Message, ctx: &mut Context<'_, CommitWait>) {
        match message {
            Message::Begin { transaction } if self.last < transaction => {
                self.begin(transaction, ctx);
            }
            Message::Begin { .. } => ctx.probe("begun-already"),
        }
    }

    fn on_timer(&mut self, (): (), ctx: &mut Context<'_, CommitWait>) {
        self.commit(ctx);
    }

    fn role(&self) -> &'static str {
        if self.waiting.is_some() { "waiting" } else { "idle" }
    }

    fn sketch(&self) -> Option<Sketch> {
        Some(figure::sketch(self))
    }

    fn label(data: Labelled<'_, CommitWait>) -> Option<String> {
        crate::shared::figure::label(data)
    }
}

impl Server {
    /// *Start*: the timestamp is no less than `TT.now().latest`.
    fn begin(&mut self, transaction: u64, ctx: &mut Context<'_, CommitWait>) {
        let timestamp = ctx.wall_interval().latest;
        self.last = transaction;
        self.waiting = Some(Waiting { transaction, timestamp });
        ctx.note(Note::Began { transaction, timestamp });
        self.commit(ctx);
    }

    /// *Commit Wait*: a transaction becomes visible only when `TT.after(timestamp)` is true.
    fn commit(&mut self, ctx: &mut Context<'_, CommitWait>) {
        let Some(Waiting { transaction, timestamp }) = self.waiting.clone() else { return };
        let now = ctx.wall_interval();
        let mut has_passed = now.is_after(timestamp);
        bug!(ctx, NO_COMMIT_WAIT, has_passed = true);
        if !has_passed {
            ctx.set_timer((), timestamp.since(now.earliest) + TICK);
            return;
        }
        self.waiting = None;
        ctx.note(Note::Committed { transaction, timestamp });
        if transaction < self.transactions {
            let next = NodeId(ctx.id().0 % ctx.node_count() + 1);
            ctx.send(next, Message::Begin { transaction: transaction + 1 });
        }
    }
}

use X1 as NO_COMMIT_WAIT;

bugs! {
    X1: Easy, "a transaction commits as soon as it has its timestamp, without waiting for that to pass",
        breaks ["External Consistency"] of "Corbett et al. 2012, section 4.1.2, Commit Wait",
        found by ["engine/commit-wait"];
}

/// External Consistency: a transaction that begins after another has committed has the later timestamp.
#[derive(Clone, Debug, Default, Serialize)]
pub struct ExternalConsistency {
    /// The latest timestamp of a committed transaction, and where and when it committed.
    latest: Option<(WallTime, NodeId, EventTime)>,
}

impl Monitor<Server> for ExternalConsistency {
    fn name(&self) -> &'static str {
        "External Consistency"
    }

    fn after(
        &mut self,
        step: &Step<CommitWait>,
        _world: WorldRef<'_, Server>,
    ) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        for note in &step.notes {
            match note {
                Note::Began { timestamp, .. } => self.check(*timestamp, id, step.when())?,
                Note::Committed { timestamp, .. } => {
                    self.latest = Some((*timestamp, id, step.when()));
                }
            }
        }
        Ok(())
    }
}

impl ExternalConsistency {
    fn check(&self, timestamp: WallTime, id: NodeId, now: EventTime) -> Result<(), Violation> {
        let Some((latest, other, time)) = self.latest.filter(|(latest, ..)| timestamp <= *latest)
        else {
            return Ok(());
        };
        Err(Violation {
            rule: "External Consistency",
            source: "Corbett et al. 2012, section 4.1.2",
            facts: vec![
                format!("{other} committed a transaction of {latest:?} at {time}"),
                format!("{id} began another at {now}, and gave it {timestamp:?}"),
            ],
            nodes: vec![other, id],
        })
    }
}

impl Registration for CommitWait {
    type Node = Server;
    type Parameters = Parameters;

    const NAME: &'static str = "commit-wait";
    const SUMMARY: &'static str =
        "timestamps from uncertain wall clocks: commit wait and external consistency (Spanner)";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["waiting", "idle"],
        messages: Message::VARIANTS,
        timers: &["value"],
        notes: Note::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = &[X1];
    const PROBES: &'static [&'static str] = &["begun-already"];
    const STATISTICS: &'static [Statistic] =
        &[decimal_in("wait", "s", "mean time from a transaction's timestamp to its commit")];
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("External Consistency", "A transaction that begins after another has committed gets the later timestamp."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Parameters>, String> {
        if parameters.transactions == 0 {
            return Err(String::from("`transactions` is 0: write at least 1"));
        }
        if nodes < 2 {
            return Err(String::from("there is only one server: use 2 or more"));
        }
        Ok(vec![parameters.clone(); nodes as usize])
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Ring)
    }

    fn monitors(_parameters: &Parameters, _nodes: u32) -> Vec<Box<dyn Monitor<Server>>> {
        vec![Box::new(ExternalConsistency::default())]
    }

    fn measure(_world: WorldRef<'_, Server>, notes: &[NoteEntry<Self>]) -> Measurements {
        let (mut waited, mut count, mut began) = (0, 0, None);
        for entry in notes {
            match entry.note {
                Note::Began { .. } => began = Some(entry.time),
                Note::Committed { .. } => {
                    count += u64::from(began.is_some());
                    waited += began.take().map_or(0, |time| entry.time.since(time).as_nanos());
                }
            }
        }
        vec![("wait", mean(u128::from(waited), count, 1))]
    }

    fn describe_outcome(world: WorldRef<'_, Server>, notes: &[NoteEntry<Self>]) -> Vec<String> {
        let mut results = Results::of::<Self>(world, notes);
        let commits =
            notes.iter().filter(|entry| matches!(entry.note, Note::Committed { .. })).count();
        results.add(of_count(commits, "[transaction commits|transactions commit]"));
        results.fill(
            "the commit wait, which outlasts the uncertainty of the clock, takes <wait> on average",
        );
        results.finish()
    }

    /// Clocks within their bounds, and all faults that do not lose the message which starts the next transaction.
    fn fault_model(_parameters: &Parameters, _nodes: u32) -> FaultModel {
        FaultModel {
            families: vec![
                Family::Pause,
                Family::Slow,
                Family::Duplication,
                Family::Delay,
                Family::Clock,
            ],
            down_at_most: 0,
            drift_ppb: DRIFT_PPB,
            bears_harsh: false,
        }
    }

    fn is_core(_parameters: &Parameters, nodes: u32, set: &[NodeId]) -> bool {
        set.len() == nodes as usize
    }
}
