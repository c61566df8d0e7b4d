//! Invariants about chosen commands: Agreement, Validity, P2c and Integrity.

use serde::Serialize;

use orrery_sim::internal::listed;
use orrery_sim::step::Event;
use orrery_sim::{Changes, EventTime, Monitor, NodeId, OperationId, Step, Violation, WorldRef};

use crate::multi_paxos::configuration::Configurations;
use crate::multi_paxos::figure::{number, words};
use crate::multi_paxos::message::Command;
use crate::multi_paxos::numbers::{Ballot, Slot};
use crate::multi_paxos::quorums::Quorums;
use crate::multi_paxos::registration::Parameters;
use crate::multi_paxos::server::{MultiPaxos, Note, Record, Server};
use crate::multi_paxos::slots::Slots;

use super::disk::Reader;
use super::sign;
use super::validity::Asked;

/// Agreement: in each slot at most one command is chosen. *Chosen* is a fact about disks, whether or not a process
/// knows it: a quorum of phase 2, in the configuration that governs the slot, has accepted the command at the same
/// ballot (Paxos Made Simple, §2.1).
///
/// Three rules beside it, on which it rests and which rest on it:
///
/// - Validity: only commands that a client requested are chosen, except for commands without a client: no-ops and the
///   ends of sessions (§2.1).
/// - P2c: if a command was chosen, then every proposal at a higher ballot in that slot is the same command (§2.2).
/// - Integrity: a replica performs, and a leader takes for chosen, only what was chosen (§2.1, §2.3).
///
/// It also checks Exactly Once for changes of the configuration, which the store does not see.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Agreement {
    disks: Reader,
    quorums: Quorums,
    alpha: usize,
    /// The configurations that govern each slot, according to the rule and the chosen commands.
    configurations: Configurations,
    /// The slots that changed the configuration, each with the administrator's operation.
    changes: Vec<(Slot, OperationId)>,
    /// The first slot of which it is not known yet whether it changes the configuration.
    settled: Slot,
    slots: Slots<Ghost>,
    /// It has no memory, but an index into the clients' history.
    #[serde(skip)]
    asked: Asked,
}

/// What is known of one slot.
#[derive(Clone, Debug, Default, Serialize)]
struct Ghost {
    /// The accepted commands with their ballots, and the disks that contain them.
    accepted: Vec<Accepted>,
    chosen: Option<Chosen>,
}

impl Ghost {
    /// Records that `id` accepted this. Returns all acceptors that have, unless this was already known.
    fn accept(&mut self, id: NodeId, ballot: Ballot, command: &Command) -> Option<&Accepted> {
        let is_it = |known: &Accepted| known.ballot == ballot && known.command == *command;
        let place = self.accepted.iter().position(is_it).unwrap_or_else(|| {
            self.accepted.push(Accepted { ballot, command: command.clone(), by: vec![] });
            self.accepted.len() - 1
        });
        let accepted = &mut self.accepted[place];
        if accepted.by.contains(&id) {
            return None;
        }
        accepted.by.push(id);
        Some(accepted)
    }
}

#[derive(Clone, Debug, Serialize)]
struct Accepted {
    ballot: Ballot,
    command: Command,
    by: Vec<NodeId>,
}

/// A command was chosen.
#[derive(Clone, Debug, Serialize)]
struct Chosen {
    ballot: Ballot,
    command: Command,
    by: Vec<NodeId>,
    at: EventTime,
}

impl Chosen {
    fn fact(&self, slot: Slot) -> String {
        let Self { ballot, command, by, at } = self;
        format!(
            "{} was chosen in {slot:#} at {at}: accepted at {} by {}",
            words(command),
            number(*ballot),
            listed(by)
        )
    }
}

const PROPOSED: &str = "Paxos Made Simple, §2.1: only a value that has been proposed may be chosen";

fn violation(
    rule: &'static str,
    source: &'static str,
    facts: Vec<String>,
    nodes: Vec<NodeId>,
) -> Violation {
    Violation { rule, source, facts, nodes }
}

impl Agreement {
    const NAME: &'static str = "Agreement";

    /// For a run of `nodes` processes.
    pub(super) fn new(parameters: &Parameters, nodes: u32) -> Self {
        Self {
            disks: Reader::new(nodes),
            quorums: parameters.quorums.clone(),
            alpha: parameters.alpha as usize,
            configurations: Configurations::new(parameters.initial_members(nodes)),
            changes: vec![],
            settled: Slot::FIRST,
            slots: Slots::new(Slot::FIRST),
            asked: Asked::default(),
        }
    }

    /// An acceptance is on the disk of `id`.
    fn accepted(
        &mut self,
        id: NodeId,
        (slot, ballot, command): (Slot, Ballot, &Command),
        world: WorldRef<'_, Server>,
    ) -> Result<(), Violation> {
        let now = world.when();
        let Some(ghost) = self.slots.entry(slot, Ghost::default) else { return Ok(()) };
        if let Some(chosen) = &ghost.chosen {
            if chosen.command == *command {
                return Ok(()); // Nothing new can come of it.
            }
            if chosen.ballot < ballot {
                return Err(p2c(slot, chosen, (ballot, command), id, now));
            }
        }
        let Some(accepted) = ghost.accept(id, ballot, command) else { return Ok(()) };
        if !self.quorums.is_phase_2(self.configurations.governing(slot), &accepted.by) {
            return Ok(());
        }
        let (command, by) = (accepted.command.clone(), accepted.by.clone());
        let chosen = Chosen { ballot, command, by, at: now };
        if let Some(first) = &ghost.chosen {
            let facts = vec![first.fact(slot), chosen.fact(slot)];
            let nodes = [first.by.as_slice(), &chosen.by].concat();
            return Err(violation(Self::NAME, "Paxos Made Simple, §2.1", facts, nodes));
        }
        if let Some(objection) = self.asked.objection(&chosen.command, world.history()) {
            let facts = vec![chosen.fact(slot), objection];
            return Err(violation("Validity", PROPOSED, facts, chosen.by));
        }
        ghost.chosen = Some(chosen);
        self.settle();
        Ok(())
    }

    /// A leader's own acceptance counts when its sync ends. The leader may write a snapshot in the same event, and a crash
    /// there can make the snapshot durable. The record is then gone before it was read, so the notes stand for it.
    fn accepted_below_snapshot(
        &mut self,
        id: NodeId,
        step: &Step<MultiPaxos>,
        world: WorldRef<'_, Server>,
    ) -> Result<(), Violation> {
        if world.node(id).is_some() || !matches!(step.event, Event::Synced { .. }) {
            return Ok(());
        }
        let Some(Record::Snapshot(snapshot)) = world.journal(id).records().next() else {
            return Ok(());
        };
        for note in &step.notes {
            let Note::Performed { slot, command, .. } = note else { continue };
            let ballot = step.notes.iter().find_map(|note| {
                let Note::Chosen { slot: chosen, ballot } = note else { return None };
                (chosen == slot).then_some(*ballot)
            });
            if let Some(ballot) = ballot.filter(|_| *slot < snapshot.slot_out) {
                self.accepted(id, (*slot, ballot, command), world)?;
            }
        }
        Ok(())
    }

    /// Takes up the configurations that were chosen, as far as all slots before are chosen. A retry changes nothing.
    fn settle(&mut self) {
        while let Some(Ghost { chosen: Some(chosen), .. }) = self.slots.get(self.settled) {
            if let Command::Reconfigure { id, members } = &chosen.command
                && self
                    .changes
                    .iter()
                    .all(|(_, it)| it.client != id.client || it.number < id.number)
            {
                self.changes.push((self.settled, *id));
                let from = self.settled.plus(self.alpha);
                self.configurations.add(from, members.clone());
            }
            self.settled = self.settled.next();
        }
    }

    fn chosen(&self, slot: Slot) -> Option<&Chosen> {
        self.slots.get(slot)?.chosen.as_ref()
    }

    /// `id` takes something for chosen.
    fn learned(
        &self,
        id: NodeId,
        slot: Slot,
        command: &Command,
        now: EventTime,
    ) -> Result<(), Violation> {
        let fact = match self.chosen(slot) {
            Some(chosen) if chosen.command == *command => return Ok(()),
            Some(chosen) => chosen.fact(slot),
            None => match self.slots.get(slot).and_then(|ghost| ghost.accepted.first()) {
                Some(first) => format!(
                    "no quorum has a command for {slot:#} on disk ({} was accepted at {} by {})",
                    words(&first.command),
                    number(first.ballot),
                    listed(&first.by)
                ),
                None => format!("no acceptor has a command for {slot:#} on disk"),
            },
        };
        let learned = format!("{id} takes {} for chosen in {slot:#} at {now}", words(command));
        let source = "Paxos Made Simple, §2.1: a process never learns that a value has been chosen unless it actually has been";
        Err(violation("Integrity", source, vec![fact, learned], vec![id]))
    }

    /// `id` has changed its configuration by the command in `slot`.
    fn reconfigured(&self, id: NodeId, slot: Slot, now: EventTime) -> Result<(), Violation> {
        let is_repeated = slot < self.settled && self.changes.iter().all(|(at, _)| *at != slot);
        let Some(chosen) = self.chosen(slot).filter(|_| is_repeated) else { return Ok(()) };
        let facts = vec![
            chosen.fact(slot),
            String::from(
                "that operation, or a later one of its client, took effect in an earlier slot",
            ),
            format!("{id} changed the configuration again at {now}"),
        ];
        Err(violation("Exactly Once", "Raft dissertation, §6.3", facts, vec![id]))
    }
}

fn p2c(
    slot: Slot,
    chosen: &Chosen,
    (ballot, command): (Ballot, &Command),
    id: NodeId,
    now: EventTime,
) -> Violation {
    let proposed = format!(
        "{} was proposed there at {}, and {id} had it at {now}",
        words(command),
        number(ballot)
    );
    let nodes = [chosen.by.as_slice(), &[id]].concat();
    violation("P2c", "Paxos Made Simple, §2.2", vec![chosen.fact(slot), proposed], nodes)
}

impl Monitor<Server> for Agreement {
    fn name(&self) -> &'static str {
        Self::NAME
    }

    fn inner_rules(&self) -> Vec<&'static str> {
        vec!["P2c", "Integrity"]
    }

    fn depends_on(&self) -> Changes {
        Changes::MILESTONES.and(Changes::RESTARTS).and(sign::JOURNAL)
    }

    fn after(
        &mut self,
        step: &Step<MultiPaxos>,
        world: WorldRef<'_, Server>,
    ) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        for record in self.disks.news(id, world) {
            match record {
                Record::Accepted { slot, ballot, command } => {
                    self.accepted(id, (*slot, *ballot, command), world)?;
                }
                Record::InUse
                | Record::Snapshot(_)
                | Record::Promised { .. }
                | Record::Chosen { .. }
                | Record::Decided { .. } => {}
            }
        }
        self.accepted_below_snapshot(id, step, world)?;
        let mut has_reconfigured = false;
        for note in &step.notes {
            match note {
                Note::Reconfigured { .. } => has_reconfigured = true,
                Note::Performed { slot, command, .. } => {
                    self.learned(id, *slot, command, step.when())?;
                    if std::mem::take(&mut has_reconfigured) {
                        self.reconfigured(id, *slot, step.when())?;
                    }
                }
                Note::Proposed { slot, ballot, .. } => {
                    let server = world.node(id);
                    let pvalue = server.and_then(|server| server.acceptor().accepted.get(*slot));
                    let pvalue = pvalue.filter(|pvalue| pvalue.ballot == *ballot);
                    let chosen = self.chosen(*slot).filter(|chosen| chosen.ballot < *ballot);
                    if let (Some(pvalue), Some(chosen)) = (pvalue, chosen)
                        && pvalue.command != chosen.command
                    {
                        return Err(p2c(
                            *slot,
                            chosen,
                            (*ballot, &pvalue.command),
                            id,
                            step.when(),
                        ));
                    }
                }
                Note::Scouting { .. }
                | Note::Adopted { .. }
                | Note::Preempted { .. }
                | Note::Chosen { .. }
                | Note::Retired { .. }
                | Note::SnapshotTaken { .. }
                | Note::Installed { .. }
                | Note::DiskLost => {}
            }
        }
        Ok(())
    }
}
