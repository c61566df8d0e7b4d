//! Invariants about ballots: promises only increase, and no two leaders use the same ballot.

use std::collections::BTreeMap;

use serde::Serialize;

use orrery_sim::{Changes, EventTime, Monitor, NodeId, Step, Violation, WorldRef};

use crate::multi_paxos::figure::number;
use crate::multi_paxos::numbers::Ballot;
use crate::multi_paxos::server::{MultiPaxos, Note, Record, Server};

use super::disk::Reader;
use super::sign;

/// An acceptor's ballot never decreases, and it accepts nothing below it. This also applies across crashes, to every
/// promise that may have been sent (PMMC, §2.2, invariants A1 and A2; Paxos Made Simple, P1a).
#[derive(Clone, Debug, Serialize)]
pub(super) struct PromisesIncrease {
    disks: Reader,
    acceptors: Vec<Promised>,
}

/// The obligations of one acceptor.
#[derive(Clone, Debug, Default, Serialize)]
struct Promised {
    incarnation: u32,
    /// Its ballot in memory: lost in a crash, if it had not reached the disk.
    now: Option<Ballot>,
    /// Its highest durable ballot, and since when. It may have sent it to others.
    on_disk: Option<(Ballot, EventTime)>,
}

impl PromisesIncrease {
    const NAME: &'static str = "Promises Increase";

    /// For a run of `nodes` processes.
    pub(super) fn new(nodes: u32) -> Self {
        Self { disks: Reader::new(nodes), acceptors: vec![Promised::default(); nodes as usize] }
    }
}

fn violation(id: NodeId, facts: Vec<String>) -> Violation {
    let source = "PMMC, §2.2, invariants A1 and A2";
    Violation { rule: PromisesIncrease::NAME, source, facts, nodes: vec![id] }
}

impl Promised {
    /// A promise, or an acceptance, came to be on the disk of `id`.
    fn wrote(
        &mut self,
        id: NodeId,
        ballot: Ballot,
        what: &str,
        now: EventTime,
    ) -> Result<(), Violation> {
        match self.on_disk {
            Some((highest, then)) if ballot < highest => Err(violation(
                id,
                vec![
                    format!("{id} had {} on its disk at {then}", number(highest)),
                    format!("{id} {what} {} at {now}", number(ballot)),
                ],
            )),
            Some((highest, _)) if highest == ballot => Ok(()),
            Some(_) | None => {
                self.on_disk = Some((ballot, now));
                Ok(())
            }
        }
    }

    /// The ballot of `id` is this now.
    fn is_at(
        &mut self,
        id: NodeId,
        (ballot, incarnation): (Option<Ballot>, u32),
        now: EventTime,
    ) -> Result<(), Violation> {
        let has_crashed = self.incarnation != incarnation;
        let least = if has_crashed { self.on_disk.map(|(ballot, _)| ballot) } else { self.now };
        (self.now, self.incarnation) = (ballot, incarnation);
        let (Some(least), true) = (least, ballot < least) else { return Ok(()) };
        let where_from = if has_crashed { "on its disk" } else { "promised" };
        let is_at = ballot.map_or(String::from("no ballot"), number);
        Err(violation(
            id,
            vec![
                format!("{id} had {} {where_from}", number(least)),
                format!("{id} is at {is_at} at {now}"),
            ],
        ))
    }
}

impl Monitor<Server> for PromisesIncrease {
    fn name(&self) -> &'static str {
        Self::NAME
    }

    fn inner_rules(&self) -> Vec<&'static str> {
        vec![self.name()]
    }

    fn depends_on(&self) -> Changes {
        Changes::RESTARTS.and(sign::ACCEPTOR).and(sign::JOURNAL)
    }

    fn after(
        &mut self,
        step: &Step<MultiPaxos>,
        world: WorldRef<'_, Server>,
    ) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        let promised = &mut self.acceptors[id.index()];
        let mut highest_of_slots = None;
        for record in self.disks.news(id, world) {
            match record {
                // After a checkpoint, acceptances follow that are older than the promise before them.
                Record::Snapshot(_) => highest_of_slots = promised.on_disk,
                Record::Promised { ballot } => {
                    promised.wrote(id, *ballot, "promised", step.when())?;
                }
                Record::Accepted { ballot, .. } if highest_of_slots.is_none() => {
                    promised.wrote(id, *ballot, "accepted at", step.when())?;
                }
                Record::Accepted { .. }
                | Record::InUse
                | Record::Chosen { .. }
                | Record::Decided { .. } => {}
            }
        }
        let Some(server) = world.node(id) else { return Ok(()) };
        // An acceptor that knows that its disk was lost makes no promises.
        let acceptor = server.acceptor();
        if !acceptor.can_vote {
            return Ok(());
        }
        promised.is_at(id, (acceptor.ballot_num, world.incarnation(id)), step.when())
    }
}

/// Each ballot is adopted once at most, by the leader whose name it bears (PMMC, §2.2): so that at one ballot there is
/// one command for each slot.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct UniqueBallots {
    adopted: BTreeMap<Ballot, (NodeId, EventTime)>,
}

impl UniqueBallots {
    const NAME: &'static str = "Unique Ballots";
}

impl Monitor<Server> for UniqueBallots {
    fn name(&self) -> &'static str {
        Self::NAME
    }

    fn inner_rules(&self) -> Vec<&'static str> {
        vec![self.name()]
    }

    fn depends_on(&self) -> Changes {
        Changes::MILESTONES
    }

    fn after(
        &mut self,
        step: &Step<MultiPaxos>,
        _world: WorldRef<'_, Server>,
    ) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        for note in &step.notes {
            let Note::Adopted { ballot, .. } = note else { continue };
            let before = self.adopted.insert(*ballot, (id, step.when()));
            let first = match before {
                Some((first, then)) => format!("{first} led {} at {then}", number(*ballot)),
                None if ballot.leader != id => {
                    format!("{} is of {}", number(*ballot), ballot.leader)
                }
                None => continue,
            };
            return Err(Violation {
                rule: Self::NAME,
                source: "PMMC, §2.2: ballot numbers are unique to leaders",
                facts: vec![first, format!("{id} led {} at {}", number(*ballot), step.when())],
                nodes: vec![before.map_or(ballot.leader, |(first, _)| first), id],
            });
        }
        Ok(())
    }
}
