//! The purpose of atomic commit: no money is lost or created, and no transaction sees half a transfer.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use orrery_sim::client::HistoryKind;
use orrery_sim::{Monitor, NodeId, OperationId, Step, Violation, WorldRef};

use crate::commit::{Commit, Note, Outcome, Participant, Site};
use crate::shared::bank::{Operation, Output, Posting};

/// The last known state of a participant. For a node that is down, it is the state before the crash.
#[derive(Clone, Debug, Default, Serialize)]
struct Seen {
    total: i64,
    /// For each transaction in doubt, the change of its balances if the transaction commits.
    in_doubt: BTreeMap<OperationId, i64>,
}

impl Seen {
    fn of(participant: &Participant) -> Self {
        Self { total: participant.bank.total(), in_doubt: in_doubt(participant).collect() }
    }

    fn is_current(&self, participant: &Participant) -> bool {
        self.total == participant.bank.total()
            && self.in_doubt.len() == participant.in_doubt().len()
            && self
                .in_doubt
                .iter()
                .all(|(id, sum)| in_doubt(participant).any(|it| it == (*id, *sum)))
    }
}

fn in_doubt(participant: &Participant) -> impl Iterator<Item = (OperationId, i64)> {
    let amount = |postings: &[Posting]| postings.iter().map(|posting| posting.amount).sum();
    participant
        .in_doubt()
        .values()
        .map(move |it| (it.branch.operation, amount(&it.branch.postings)))
}

/// Money Conserved: the sum of all accounts is constant. It includes the changes of transactions that have committed at
/// some node and are still in doubt at others.
#[derive(Clone, Debug, Serialize)]
pub(super) struct MoneyConserved {
    participants: Vec<NodeId>,
    money: i64,
    seen: BTreeMap<NodeId, Seen>,
    committed: BTreeSet<OperationId>,
    /// Whether `seen` and `committed` are known to give the right sum.
    #[serde(skip)]
    is_balanced: bool,
}

impl MoneyConserved {
    /// The monitor for this initial sum.
    pub(super) const fn new(participants: Vec<NodeId>, money: i64) -> Self {
        Self {
            participants,
            money,
            seen: BTreeMap::new(),
            committed: BTreeSet::new(),
            is_balanced: false,
        }
    }

    fn has_seen_all(&self) -> bool {
        self.participants.len() <= self.seen.len()
    }
}

impl Monitor<Site> for MoneyConserved {
    fn name(&self) -> &'static str {
        "Money Conserved"
    }

    fn after(&mut self, step: &Step<Commit>, world: WorldRef<'_, Site>) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        for note in &step.notes {
            if let Note::Decided { operation, outcome: Outcome::Commit, .. } = note {
                self.is_balanced &= !self.committed.insert(*operation);
            }
        }
        let Some(participant) = world.node(id).and_then(|site| site.participant.as_ref()) else {
            return Ok(());
        };
        if self.is_balanced && self.seen.get(&id).is_some_and(|it| it.is_current(participant)) {
            return Ok(());
        }
        let now = Seen::of(participant);
        // A crash between the commit record and its note hides the note. The participant still recovers the outcome.
        let is_noted = step.notes.iter().any(|note| matches!(note, Note::Decided { .. }));
        if !is_noted && self.seen.get(&id).is_some_and(|before| before.total != now.total) {
            let finished = participant.finished.values();
            let committed = finished.filter(|it| it.outcome == Outcome::Commit);
            self.committed.extend(committed.filter_map(|it| it.operation));
        }
        self.seen.insert(id, now);
        if !self.has_seen_all() {
            return Ok(());
        }
        let accounts: i64 = self.seen.values().map(|seen| seen.total).sum();
        let in_doubt = self.seen.values().flat_map(|seen| &seen.in_doubt);
        let in_flight = in_doubt.filter(|(operation, _)| self.committed.contains(operation));
        let in_flight: i64 = in_flight.map(|(_, amount)| amount).sum();
        self.is_balanced = accounts + in_flight == self.money;
        if self.is_balanced {
            return Ok(());
        }
        Err(Violation {
            rule: "Money Conserved",
            source: "what a transfer takes from one account it puts on another",
            facts: vec![
                format!("there was {} at the start", self.money),
                format!(
                    "at {} there is {accounts} on the accounts and {in_flight} in flight",
                    step.when()
                ),
            ],
            nodes: vec![id],
        })
    }

    fn why_not_checked(&self, _world: WorldRef<'_, Site>) -> Option<String> {
        (!self.has_seen_all()).then(|| "a participant has never started".into())
    }
}

/// Isolation (BHG, §3): an audit that commits has read the whole sum, and no account is overdrawn.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Isolation {
    money: i64,
    audits: BTreeSet<OperationId>,
    /// The number of entries of the clients' history already read.
    read: usize,
}

impl Isolation {
    const NAME: &'static str = "Isolation";

    /// The monitor for this initial sum.
    pub(super) const fn new(money: i64) -> Self {
        Self { money, audits: BTreeSet::new(), read: 0 }
    }

    fn violation(facts: Vec<String>, nodes: Vec<NodeId>) -> Violation {
        let source = "BHG, §3: strict two-phase locking makes histories serializable";
        Violation { rule: Self::NAME, source, facts, nodes }
    }
}

impl Monitor<Site> for Isolation {
    fn name(&self) -> &'static str {
        Self::NAME
    }

    fn after(&mut self, step: &Step<Commit>, world: WorldRef<'_, Site>) -> Result<(), Violation> {
        let history = world.history();
        for entry in history.range(self.read..history.len()) {
            match &entry.what {
                HistoryKind::Invoke(Operation::Audit {}) => {
                    self.audits.insert(entry.operation);
                }
                HistoryKind::Ok(Output::Committed { read })
                    if self.audits.remove(&entry.operation) =>
                {
                    let sum: i64 = read.iter().map(|posting| posting.amount).sum();
                    if sum != self.money {
                        let facts = vec![
                            format!("there was {} at the start", self.money),
                            format!("{} read {sum} at {}", entry.operation, step.when()),
                        ];
                        return Err(Self::violation(facts, entry.node.into_iter().collect()));
                    }
                }
                HistoryKind::Invoke(Operation::Transfer { .. } | Operation::Exchange { .. })
                | HistoryKind::Ok(_)
                | HistoryKind::Fail
                | HistoryKind::Info => {}
            }
        }
        self.read = history.len();
        let Some(id) = step.handled_by else { return Ok(()) };
        let Some(participant) = world.node(id).and_then(|site| site.participant.as_ref()) else {
            return Ok(());
        };
        let mut balances = participant.bank.balances().iter();
        let Some((account, balance)) = balances.find(|(_, balance)| **balance < 0) else {
            return Ok(());
        };
        let fact = format!("{id} has {balance} on account {account} at {}", step.when());
        let rule = String::from("who takes money looks whether it is there, and locks it");
        Err(Self::violation(vec![rule, fact], vec![id]))
    }
}
