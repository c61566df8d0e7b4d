//! AC1 to AC4: invariants about decisions.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::Serialize;

use orrery_sim::ledger::Family;
use orrery_sim::step::Event;
use orrery_sim::{EventTime, Monitor, NodeId, OperationId, Step, Violation, WorldRef};

use crate::commit::{Commit, Note, Outcome, Site, Vote};
use crate::shared::bank::TxId;

use super::deadlines::Deadlines;

/// The rule that a monitor checks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(super) enum Rule {
    /// AC1.
    Agreement,
    /// AC2.
    Irrevocable,
    /// AC3.
    Unanimity,
    /// AC4.
    NonTriviality,
}

impl Rule {
    const fn name(self) -> &'static str {
        match self {
            Self::Agreement => "AC1 Agreement",
            Self::Irrevocable => "AC2 Irrevocable",
            Self::Unanimity => "AC3 Unanimity",
            Self::NonTriviality => "AC4 Non-Triviality",
        }
    }

    const fn source(self) -> &'static str {
        match self {
            Self::Agreement => "BHG, §7.3: AC1, all processes that decide decide the same",
            Self::Irrevocable => "BHG, §7.3: AC2, a process cannot reverse its decision",
            Self::Unanimity => "BHG, §7.3: AC3, commit only if all processes voted yes",
            Self::NonTriviality => "BHG, §7.3: AC4, commit if all voted yes and nothing failed",
        }
    }
}

/// A decision.
#[derive(Clone, Copy, Debug, Serialize)]
struct Decision {
    outcome: Outcome,
    by: NodeId,
    at: EventTime,
    /// The operation determines it, so it tells no states apart.
    #[serde(skip)]
    tx: TxId,
}

impl Decision {
    fn fact(self, operation: OperationId) -> String {
        let Self { outcome, by, at, tx } = self;
        let word = match outcome {
            Outcome::Commit => "committed",
            Outcome::Abort => "aborted",
        };
        format!("{by} {word} {tx} ({operation}) at {at}")
    }
}

/// The history of one transaction. A monitor records only what its rule reads.
#[derive(Clone, Debug, Default, Serialize)]
struct Ghost {
    participants: Vec<NodeId>,
    consents: BTreeSet<NodeId>,
    /// The participants that voted read-only.
    readers: BTreeSet<NodeId>,
    /// The first decision of each kind.
    decisions: Vec<Decision>,
    /// What each node decided first.
    by_node: BTreeMap<NodeId, Decision>,
}

/// AC1 to AC4 of BHG, §7.3, one per monitor.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Decisions {
    rule: Rule,
    /// Copies of a run share the transactions that have ended.
    transactions: BTreeMap<OperationId, Arc<Ghost>>,
    /// Only AC4 has them, and only until the first fault.
    #[serde(skip_serializing_if = "Option::is_none")]
    deadlines: Option<Deadlines>,
    /// Whether AC4 has seen a decision before the first fault.
    #[serde(skip)]
    is_checked: bool,
}

impl Decisions {
    /// The monitor of one rule.
    pub(super) const fn new(rule: Rule) -> Self {
        Self { rule, transactions: BTreeMap::new(), deadlines: None, is_checked: false }
    }

    fn ghost(&mut self, operation: OperationId) -> &mut Ghost {
        Arc::make_mut(self.transactions.entry(operation).or_default())
    }

    fn violation(&self, facts: Vec<String>, nodes: Vec<NodeId>) -> Violation {
        Violation { rule: self.rule.name(), source: self.rule.source(), facts, nodes }
    }

    /// Counts the votes that a node has recovered. A crash between a prepare record and its note hides the note.
    fn restarts(&mut self, id: NodeId, world: WorldRef<'_, Site>) {
        let Some(participant) = world.node(id).and_then(|site| site.participant.as_ref()) else {
            return;
        };
        for prepared in participant.in_doubt().values() {
            self.ghost(prepared.branch.operation).consents.insert(id);
        }
    }

    fn decides(
        &mut self,
        (tx, operation): (TxId, OperationId),
        new: Decision,
    ) -> Result<(), Violation> {
        let rule = self.rule;
        let ghost = self.ghost(operation);
        // A reader leaves with its vote, and the outcome does not concern it (Mohan, Lindsay & Obermarck 1986, §3). It
        // is told to abort if the coordinator loses the end record of a transaction without writers (§4).
        let has_left = ghost.readers.contains(&new.by) && !ghost.decisions.is_empty();
        if has_left && new.outcome == Outcome::Abort {
            return Ok(());
        }
        let other = ghost.decisions.iter().find(|old| old.outcome != new.outcome).copied();
        let earlier = ghost.by_node.get(&new.by).filter(|old| old.outcome != new.outcome).copied();
        if ghost.decisions.iter().all(|old| old.outcome != new.outcome) {
            ghost.decisions.push(new);
        }
        if rule == Rule::Irrevocable {
            ghost.by_node.entry(new.by).or_insert(new);
        }
        let missing = ghost.participants.iter().find(|id| !ghost.consents.contains(id)).copied();
        let is_known = !ghost.participants.is_empty();
        let conflict = match rule {
            Rule::Agreement => other.filter(|old| old.by != new.by),
            Rule::Irrevocable => earlier,
            Rule::Unanimity => {
                let Some(missing) = missing.filter(|_| new.outcome == Outcome::Commit) else {
                    return Ok(());
                };
                let fact = format!("{missing} has not voted yes");
                return Err(self.violation(vec![fact, new.fact(operation)], vec![missing, new.by]));
            }
            Rule::NonTriviality => {
                self.is_checked = true;
                let is_late = self.deadlines.as_ref().is_some_and(|it| it.is_missed(tx));
                let is_ground = missing.is_some() || !is_known || is_late;
                if is_ground || new.outcome == Outcome::Commit {
                    return Ok(());
                }
                let fact = String::from("all participants voted yes, and nothing had failed");
                return Err(self.violation(vec![fact, new.fact(operation)], vec![new.by]));
            }
        };
        let Some(old) = conflict else { return Ok(()) };
        let facts = vec![old.fact(operation), new.fact(operation)];
        Err(self.violation(facts, vec![old.by, new.by]))
    }
}

/// Whether any fault has had an effect so far, according to the ledger.
pub(super) fn has_failed(world: WorldRef<'_, Site>) -> bool {
    let ledger = world.ledger();
    Family::ALL.iter().any(|family| ledger.tally(*family).applied != 0)
}

impl Monitor<Site> for Decisions {
    fn name(&self) -> &'static str {
        self.rule.name()
    }

    fn after(&mut self, step: &Step<Commit>, world: WorldRef<'_, Site>) -> Result<(), Violation> {
        let Some(by) = step.handled_by else { return Ok(()) };
        if self.rule == Rule::NonTriviality {
            if has_failed(world) {
                return Ok(());
            }
            self.deadlines.get_or_insert_default().watch(by, step, world);
        }
        let needs_votes = matches!(self.rule, Rule::Unanimity | Rule::NonTriviality);
        if needs_votes && matches!(step.event, Event::Action(_)) {
            self.restarts(by, world);
        }
        for note in &step.notes {
            match note {
                Note::Began { operation, participants, .. } if needs_votes => {
                    let ghost = self.ghost(*operation);
                    ghost.participants.clone_from(participants);
                }
                Note::Voted { operation, vote, .. } => {
                    if needs_votes && *vote != Vote::No {
                        self.ghost(*operation).consents.insert(by);
                    }
                    if matches!(vote, Vote::ReadOnly { .. }) {
                        self.ghost(*operation).readers.insert(by);
                    }
                }
                Note::Decided { tx, operation, outcome } => {
                    let decision = Decision { outcome: *outcome, by, at: step.when(), tx: *tx };
                    self.decides((*tx, *operation), decision)?;
                }
                Note::Began { .. }
                | Note::Waits { .. }
                | Note::Prepared { .. }
                | Note::Counted { .. }
                | Note::TookOver { .. }
                | Note::BallotBegan { .. }
                | Note::Heuristic { .. }
                | Note::HeuristicDamage { .. } => {}
            }
        }
        Ok(())
    }

    fn why_not_checked(&self, _world: WorldRef<'_, Site>) -> Option<String> {
        (self.rule == Rule::NonTriviality && !self.is_checked).then(|| {
            "it applies only before the first fault, and no node decided in that time".into()
        })
    }
}
