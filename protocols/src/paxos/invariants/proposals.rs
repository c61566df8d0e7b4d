//! Requirements on proposals that ensure that no two values are chosen (§2.2): P2b, P2c, from which it follows, and
//! that no two proposals have the same number.

use std::collections::BTreeMap;

use serde::Serialize;

use orrery_sim::{EventTime, Monitor, NodeId, Step, Violation, WorldRef};

use crate::paxos::ballot::{Ballot, Proposal};
use crate::paxos::figure::{number, quoted};
use crate::paxos::process::{Note, Paxos, Process};

use super::ghost::{Chosen, Ghost};

/// P2b: if a proposal with value *v* is chosen, then every higher-numbered proposal that any proposer
/// issues has value *v*.
#[derive(Clone, Debug, Serialize)]
pub(super) struct P2b {
    ghost: Ghost,
    /// Every issued proposal, with its proposer and time.
    issued: BTreeMap<Proposal, (NodeId, EventTime)>,
    /// The chosen proposal with the lowest number, which says most. It need not be the first that was chosen.
    #[serde(skip)]
    lowest: Option<Chosen>,
}

impl P2b {
    /// For a run of `nodes` processes of which so many are acceptors.
    pub(super) fn new(nodes: u32, acceptors: usize) -> Self {
        Self { ghost: Ghost::new(nodes, acceptors), issued: BTreeMap::new(), lowest: None }
    }
}

impl Monitor<Process> for P2b {
    fn name(&self) -> &'static str {
        "P2b"
    }

    fn inner_rules(&self) -> Vec<&'static str> {
        vec![self.name()]
    }

    fn after(&mut self, step: &Step<Paxos>, world: WorldRef<'_, Process>) -> Result<(), Violation> {
        let mut is_new_lowest = false;
        for chosen in self.ghost.after(step, world) {
            if self.lowest.as_ref().is_none_or(|lowest| chosen.proposal < lowest.proposal) {
                self.lowest = Some(chosen.clone());
                is_new_lowest = true;
            }
        }
        for (id, proposal) in issued(step) {
            self.issued.insert(proposal.clone(), (id, step.when()));
        }
        // Without this lemma, a run with small quorums goes on until it shows their harm.
        if !self.ghost.are_quorums_majorities() {
            return Ok(());
        }
        let Some(chosen) = &self.lowest else { return Ok(()) };
        let is_odd = |proposal: &Proposal| {
            proposal.ballot > chosen.proposal.ballot && proposal.value != chosen.proposal.value
        };
        // Earlier proposals were already compared with this one.
        if !is_new_lowest && !issued(step).any(|(_, proposal)| is_odd(proposal)) {
            return Ok(());
        }
        let odd = self.issued.iter().find(|(proposal, _)| is_odd(proposal));
        let Some((proposal, (id, at))) = odd else { return Ok(()) };
        Err(Violation {
            rule: "P2b",
            source: "Paxos Made Simple, §2.2, P2b",
            facts: vec![chosen.fact(), format!("{id} proposed {} at {at}", quoted(proposal))],
            nodes: vec![*id],
        })
    }

    fn why_not_checked(&self, _world: WorldRef<'_, Process>) -> Option<String> {
        (!self.ghost.are_quorums_majorities())
            .then(|| "it assumes that any two quorums share an acceptor".into())
    }
}

/// P2c: if a proposal with value *v* and number *n* is issued, then there is a majority of acceptors of
/// which none has accepted any proposal numbered less than *n*, or *v* is the value of the
/// highest-numbered of those that they have accepted.
#[derive(Clone, Debug, Serialize)]
pub(super) struct P2c {
    ghost: Ghost,
    acceptors: usize,
}

impl P2c {
    /// For a run of `nodes` processes of which so many are acceptors.
    pub(super) fn new(nodes: u32, acceptors: usize) -> Self {
        Self { ghost: Ghost::new(nodes, acceptors), acceptors }
    }

    /// Whether some majority allows the proposal.
    fn allows(&self, proposal: &Proposal) -> bool {
        let highest = self.ghost.highest_below(proposal);
        let untouched = self.acceptors - highest.len();
        if self.ghost.quorum() <= untouched {
            return true;
        }
        // A majority whose highest is a given one: those that have none higher, and it among them.
        highest.values().filter(|top| top.value == proposal.value).any(|top| {
            let up_to = highest.values().filter(|other| other.ballot <= top.ballot).count();
            self.ghost.quorum() <= untouched + up_to
        })
    }
}

impl Monitor<Process> for P2c {
    fn name(&self) -> &'static str {
        "P2c"
    }

    fn inner_rules(&self) -> Vec<&'static str> {
        vec![self.name()]
    }

    fn after(&mut self, step: &Step<Paxos>, world: WorldRef<'_, Process>) -> Result<(), Violation> {
        self.ghost.after(step, world);
        let Some((id, proposal)) = issued(step).find(|(_, proposal)| !self.allows(proposal)) else {
            return Ok(());
        };
        let highest = self.ghost.highest_below(proposal);
        let facts = highest.iter().map(|(id, accepted)| self.ghost.acceptance(*id, accepted));
        let fact = format!("{id} proposed {} at {}", quoted(proposal), step.when());
        Err(Violation {
            rule: "P2c",
            source: "Paxos Made Simple, §2.2, P2c",
            facts: [fact].into_iter().chain(facts).collect(),
            nodes: vec![id],
        })
    }
}

/// The proposals that the last event issued.
fn issued(step: &Step<Paxos>) -> impl Iterator<Item = (NodeId, &Proposal)> {
    let id = step.handled_by;
    step.notes.iter().filter_map(move |note| match note {
        Note::Proposed { proposal } => Some((id?, proposal)),
        Note::Began { .. }
        | Note::Promised { .. }
        | Note::Accepted { .. }
        | Note::GaveWay { .. }
        | Note::Learned { .. }
        | Note::LostDisk => None,
    })
}

/// Unique Ballots: different proposals have different numbers, so no number is begun twice.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct UniqueBallots {
    begun: BTreeMap<Ballot, (NodeId, EventTime)>,
}

impl Monitor<Process> for UniqueBallots {
    fn name(&self) -> &'static str {
        "Unique Ballots"
    }

    fn inner_rules(&self) -> Vec<&'static str> {
        vec![self.name()]
    }

    fn after(
        &mut self,
        step: &Step<Paxos>,
        _world: WorldRef<'_, Process>,
    ) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        for note in &step.notes {
            let Note::Began { ballot } = note else { continue };
            let Some((first, then)) = self.begun.insert(*ballot, (id, step.when())) else {
                continue;
            };
            return Err(Violation {
                rule: "Unique Ballots",
                source: "Paxos Made Simple, §2.2 and §2.5",
                facts: vec![
                    format!("{first} began {} at {then}", number(*ballot)),
                    format!("{id} began {} at {}", number(*ballot), step.when()),
                ],
                nodes: vec![first, id],
            });
        }
        Ok(())
    }
}
