//! The chosen values. Only an observer of all acceptors can know them at any time.
//!
//! A value is *chosen* once a quorum has accepted one proposal with that value (§2.2). An acceptance counts as soon as its acceptor may
//! announce it, and for ever. So a value stays chosen if an acceptor loses its disk, or has never written to it.

use std::collections::BTreeMap;

use serde::Serialize;

use orrery_sim::internal::listed;
use orrery_sim::{EventTime, NodeId, Step, WorldRef};

use crate::paxos::ballot::{Ballot, Proposal};
use crate::paxos::figure::quoted;
use crate::paxos::process::{Note, Paxos, Process, Record};
use crate::shared::kit::FirstEvents;
use crate::shared::quorum::majority;

/// Reads every record that becomes durable, once.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Disks {
    /// For each process, its restart count and how many records of its disk have been read since.
    read: Vec<(u32, usize)>,
}

impl Disks {
    pub(super) fn new(nodes: u32) -> Self {
        Self { read: vec![(0, 0); nodes as usize] }
    }

    /// The records that the last event made durable, and their process. After a restart, the disk is read from the
    /// beginning, because a crash may have preserved records that were not synced.
    pub(super) fn news(
        &mut self,
        step: &Step<Paxos>,
        world: WorldRef<'_, Process>,
    ) -> Option<(NodeId, Vec<Record>)> {
        let id = step.event.node()?;
        let (life, read) = &mut self.read[id.index()];
        let journal = world.journal(id);
        if *life != world.incarnation(id) || journal.as_written().len() < *read {
            (*life, *read) = (world.incarnation(id), 0);
        }
        // A torn record was never written completely.
        let records: Vec<Record> =
            journal.entries_from(*read).map_while(Result::ok).cloned().collect();
        if records.is_empty() {
            return None;
        }
        *read += records.len();
        Some((id, records))
    }
}

/// A proposal that a quorum has accepted.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Chosen {
    pub(super) proposal: Proposal,
    pub(super) by: Vec<NodeId>,
    pub(super) at: EventTime,
}

impl Chosen {
    pub(super) fn fact(&self) -> String {
        let Self { proposal, by, at } = self;
        format!("{} was chosen at {at}, accepted by {}", quoted(proposal), listed(by))
    }
}

/// Everything that acceptors have accepted, and the values chosen by that.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Ghost {
    disks: Disks,
    quorum: usize,
    #[serde(skip)]
    acceptors: usize,
    /// The acceptors of each proposal.
    accepted: BTreeMap<Proposal, Vec<NodeId>>,
    acceptances: FirstEvents<(NodeId, Ballot)>,
    chosen: Vec<Chosen>,
    /// The highest proposal that each acceptor has accepted.
    #[serde(skip)]
    highest: BTreeMap<NodeId, Proposal>,
}

impl Ghost {
    pub(super) fn new(nodes: u32, acceptors: usize) -> Self {
        let quorum = majority(acceptors as u32) as usize;
        Self {
            disks: Disks::new(nodes),
            quorum,
            acceptors,
            accepted: BTreeMap::new(),
            acceptances: FirstEvents::default(),
            chosen: vec![],
            highest: BTreeMap::new(),
        }
    }

    /// Takes note of the last event. Returns what was chosen by it.
    pub(super) fn after(&mut self, step: &Step<Paxos>, world: WorldRef<'_, Process>) -> &[Chosen] {
        let before = self.chosen.len();
        let Some(id) = step.event.node() else { return &[] };
        if let Some(size) = world.node(id).and_then(|process| process.quorum) {
            self.quorum = size as usize;
        }
        for proposal in self.new_acceptances(step, world) {
            let by = self.accepted.entry(proposal.clone()).or_default();
            if by.contains(&id) {
                continue;
            }
            by.push(id);
            self.acceptances.record((id, proposal.ballot), step.when());
            if self.highest.get(&id).is_none_or(|highest| *highest < proposal) {
                self.highest.insert(id, proposal.clone());
            }
            if by.len() == self.quorum {
                let by = by.clone();
                self.chosen.push(Chosen { proposal, by, at: step.when() });
            }
        }
        &self.chosen[before..]
    }

    /// What the process of the last event has accepted in it. A proposal may occur twice.
    ///
    /// The notes lack an acceptance whose sync a crash has interrupted, or that the disk had at the start. The disk lacks one that
    /// was announced without a write.
    fn new_acceptances(
        &mut self,
        step: &Step<Paxos>,
        world: WorldRef<'_, Process>,
    ) -> Vec<Proposal> {
        let mut proposals = vec![];
        if let Some((_, records)) = self.disks.news(step, world) {
            for record in records {
                if let Record::Accepted { proposal } = record {
                    proposals.push(proposal);
                }
            }
        }
        for note in &step.notes {
            if let Note::Accepted { proposal } = note {
                proposals.push(proposal.clone());
            }
        }
        proposals
    }

    /// Everything that was chosen, the earliest first.
    pub(super) fn chosen(&self) -> &[Chosen] {
        &self.chosen
    }

    /// The fact that an acceptor has accepted this proposal.
    pub(super) fn acceptance(&self, id: NodeId, proposal: &Proposal) -> String {
        self.acceptances
            .cite(&(id, proposal.ballot), format!("{id} had accepted {}", quoted(proposal)))
    }

    /// Whether any two quorums share an acceptor.
    pub(super) const fn are_quorums_majorities(&self) -> bool {
        self.quorum * 2 > self.acceptors
    }

    /// How many acceptors are a quorum.
    pub(super) const fn quorum(&self) -> usize {
        self.quorum
    }

    /// For each acceptor that has accepted any proposal numbered less than that of `below`: the highest
    /// of them.
    pub(super) fn highest_below(&self, below: &Proposal) -> BTreeMap<NodeId, &Proposal> {
        let bound = Proposal { ballot: below.ballot, value: String::new() };
        let mut found = BTreeMap::new();
        for (id, highest) in &self.highest {
            if *highest < bound {
                found.insert(*id, highest);
                continue;
            }
            let mut lower = self.accepted.range::<Proposal, _>(..&bound).rev();
            if let Some((proposal, _)) = lower.find(|(_, by)| by.contains(id)) {
                found.insert(*id, proposal);
            }
        }
        found
    }
}
