//! Invariants about what must be durable before another node relies on it.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use orrery_sim::{EventTime, Monitor, NodeId, OperationId, Step, Violation, WorldRef};

use crate::commit::{Commit, Form, Note, Outcome, Record, Settings, Site, Vote};
use crate::shared::bank::TxId;

/// Log before Send (R\*, §2): a yes that a coordinator counts is durable at the participant, and a commit that a
/// participant carries out is durable at the coordinator.
#[derive(Clone, Debug, Serialize)]
pub(super) struct LogBeforeSend {
    form: Form,
    /// Whether a node has acted on a vote or a commit.
    #[serde(skip)]
    is_checked: bool,
}

impl LogBeforeSend {
    const NAME: &'static str = "Log before Send";

    /// The monitor.
    pub(super) const fn new(settings: &Settings) -> Self {
        Self { form: settings.protocol, is_checked: false }
    }

    fn violation(fact: String, lacks: String, nodes: Vec<NodeId>) -> Violation {
        let source = "R*, §2: records are forced before the messages that they stand for";
        Violation { rule: Self::NAME, source, facts: vec![lacks, fact], nodes }
    }
}

/// Whether a participant's disk contains its vote on a transaction. Here and below, the search starts at the end of the
/// journal, because the record is recent.
fn has_vote(world: WorldRef<'_, Site>, id: NodeId, tx: TxId) -> bool {
    world.journal(id).as_written().rev().any(|record| match record {
        Record::Prepared { branch, .. } => branch.tx == tx,
        Record::Checkpoint { finished, .. } => finished.contains_key(&tx),
        Record::Concluded { tx: other, .. } => *other == tx,
        Record::Collecting { .. }
        | Record::Decided { .. }
        | Record::End { .. }
        | Record::PreCommitted { .. }
        | Record::Accepted { .. } => false,
    })
}

/// Whether a coordinator's disk contains the commit of a transaction.
fn has_commit(world: WorldRef<'_, Site>, id: NodeId, wanted: TxId) -> bool {
    let mut records = world.journal(id).as_written().rev();
    records.any(|record| match record {
        Record::Decided { tx, outcome, .. } => *tx == wanted && *outcome == Outcome::Commit,
        Record::Collecting { .. }
        | Record::End { .. }
        | Record::Prepared { .. }
        | Record::PreCommitted { .. }
        | Record::Concluded { .. }
        | Record::Checkpoint { .. }
        | Record::Accepted { .. } => false,
    })
}

impl Monitor<Site> for LogBeforeSend {
    fn name(&self) -> &'static str {
        Self::NAME
    }

    fn inner_rules(&self) -> Vec<&'static str> {
        vec![self.name()]
    }

    fn after(&mut self, step: &Step<Commit>, world: WorldRef<'_, Site>) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        for note in &step.notes {
            match note {
                Note::Counted { tx, from, vote: Vote::Yes } => {
                    self.is_checked = true;
                    if has_vote(world, *from, *tx) {
                        continue;
                    }
                    let fact = format!("{id} counted {from}'s yes to {tx} at {}", step.when());
                    let lacks = format!("{from}'s disk does not have it");
                    return Err(Self::violation(fact, lacks, vec![*from, id]));
                }
                Note::Decided { tx, outcome: Outcome::Commit, .. }
                    if self.form.is_presuming() && id != tx.coordinator =>
                {
                    self.is_checked = true;
                    if has_commit(world, tx.coordinator, *tx) {
                        continue;
                    }
                    let fact = format!("{id} committed {tx} at {}", step.when());
                    let lacks = format!("{}'s disk does not have the decision", tx.coordinator);
                    return Err(Self::violation(fact, lacks, vec![tx.coordinator, id]));
                }
                Note::Waits { .. }
                | Note::Began { .. }
                | Note::Voted { .. }
                | Note::Prepared { .. }
                | Note::Counted { .. }
                | Note::Decided { .. }
                | Note::TookOver { .. }
                | Note::BallotBegan { .. }
                | Note::Heuristic { .. }
                | Note::HeuristicDamage { .. } => {}
            }
        }
        Ok(())
    }

    fn why_not_checked(&self, _world: WorldRef<'_, Site>) -> Option<String> {
        (!self.is_checked).then(|| "no single coordinator counted a vote for commit".into())
    }
}

/// Prepared Is Remembered (Gray 1978): a participant that voted yes remains in doubt until it knows the outcome, even
/// after a crash.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct PreparedRemembered {
    /// The transactions for which each participant voted yes.
    prepared: BTreeMap<NodeId, BTreeMap<TxId, Yes>>,
    /// For each participant, the restart count when it was last seen, and the transactions that it was in doubt about.
    /// Only a crash can bring a finished transaction back into doubt. There are many of them, so they are checked only
    /// after a crash.
    in_doubt: BTreeMap<NodeId, (u32, BTreeSet<TxId>)>,
}

/// A vote.
#[derive(Clone, Copy, Debug, Serialize)]
struct Yes {
    operation: OperationId,
    at: EventTime,
}

impl Monitor<Site> for PreparedRemembered {
    fn name(&self) -> &'static str {
        "Prepared Is Remembered"
    }

    fn inner_rules(&self) -> Vec<&'static str> {
        vec![self.name()]
    }

    fn after(&mut self, step: &Step<Commit>, world: WorldRef<'_, Site>) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        let (life, in_doubt) = self.in_doubt.entry(id).or_default();
        for note in &step.notes {
            if let Note::Prepared { tx, operation } = *note {
                let yes = Yes { operation, at: step.when() };
                self.prepared.entry(id).or_default().insert(tx, yes);
                in_doubt.insert(tx);
            }
        }
        let Some(participant) = world.node(id).and_then(|site| site.participant.as_ref()) else {
            return Ok(());
        };
        let Some(prepared) = self.prepared.get(&id) else { return Ok(()) };
        if *life != world.incarnation(id) {
            *life = world.incarnation(id);
            in_doubt.extend(prepared.keys());
        }
        if let Some(tx) = in_doubt.iter().find(|tx| !participant.remembers(**tx)) {
            let Yes { operation, at } = prepared[tx];
            return Err(Violation {
                rule: "Prepared Is Remembered",
                source: "Gray 1978: a prepared transaction is in doubt until its outcome is known",
                facts: vec![
                    format!("{id} was prepared for {operation} ({tx}) at {at}"),
                    format!("at {} it knows nothing of it", step.when()),
                ],
                nodes: vec![id],
            });
        }
        in_doubt.retain(|tx| participant.in_doubt().contains_key(tx));
        Ok(())
    }
}
