//! Promises are kept, whatever happens to the acceptor.

use serde::Serialize;

use orrery_sim::{EventTime, Monitor, NodeId, Step, Violation, WorldRef};

use crate::paxos::ballot::Ballot;
use crate::paxos::figure::{number, quoted};
use crate::paxos::process::{Note, Paxos, Process, Record};

use super::ghost::Disks;

/// Promises Kept: an acceptor never returns to a number lower than one that it has promised, not even after a crash
/// (§2.5), and accepts no proposal with a lower number (§2.2, P1a).
#[derive(Clone, Debug, Serialize)]
pub(super) struct PromisesKept {
    disks: Disks,
    /// The highest number that each process promised on request and may have sent, and since when.
    promised: Vec<Option<(Ballot, EventTime)>>,
    /// The same, with the numbers that it accepted: these promise too.
    bound: Vec<Option<(Ballot, EventTime)>>,
    /// The last known restart count of each process. Records that are read again after a restart are not new.
    lives: Vec<u32>,
}

impl PromisesKept {
    const NAME: &'static str = "Promises Kept";

    /// For a run of `nodes` processes.
    pub(super) fn new(nodes: u32) -> Self {
        let none = vec![None; nodes as usize];
        let lives = vec![0; nodes as usize];
        Self { disks: Disks::new(nodes), promised: none.clone(), bound: none, lives }
    }

    fn promises(&mut self, id: NodeId, ballot: Ballot, now: EventTime) {
        raise(&mut self.promised[id.index()], ballot, now);
        raise(&mut self.bound[id.index()], ballot, now);
    }

    fn violation((ballot, then): (Ballot, EventTime), what: String, id: NodeId) -> Violation {
        Violation {
            rule: Self::NAME,
            source: "Paxos Made Simple, §2.2, P1a, and §2.5",
            facts: vec![format!("{id} promised {} at {then}", number(ballot)), what],
            nodes: vec![id],
        }
    }

    /// Reads the records that reached the disk of `id`, in order.
    fn reads(&mut self, id: NodeId, records: Vec<Record>, now: EventTime) -> Result<(), Violation> {
        for record in records {
            match record {
                Record::Joined | Record::Tried { .. } => {}
                Record::Promised { ballot } => self.promises(id, ballot, now),
                Record::Accepted { proposal } => {
                    let bound = &mut self.bound[id.index()];
                    if let Some(known) = bound.filter(|(highest, _)| proposal.ballot < *highest) {
                        let what = format!("{id} accepted {} at {now}", quoted(&proposal));
                        return Err(Self::violation(known, what, id));
                    }
                    raise(bound, proposal.ballot, now);
                }
            }
        }
        Ok(())
    }
}

fn raise(known: &mut Option<(Ballot, EventTime)>, ballot: Ballot, now: EventTime) {
    if known.is_none_or(|(highest, _)| highest < ballot) {
        *known = Some((ballot, now));
    }
}

impl Monitor<Process> for PromisesKept {
    fn name(&self) -> &'static str {
        Self::NAME
    }

    fn inner_rules(&self) -> Vec<&'static str> {
        vec![self.name()]
    }

    fn after(&mut self, step: &Step<Paxos>, world: WorldRef<'_, Process>) -> Result<(), Violation> {
        let news = self.disks.news(step, world);
        if let Some((id, records)) = news {
            let is_new_life = self.lives[id.index()] != world.incarnation(id);
            self.lives[id.index()] = world.incarnation(id);
            if !is_new_life {
                self.reads(id, records, step.when())?;
            }
        }
        let Some(id) = step.handled_by else { return Ok(()) };
        for note in &step.notes {
            if let Note::Promised { ballot } = note {
                self.promises(id, *ballot, step.when());
            }
        }
        let acceptor = world.node(id).and_then(Process::acceptor);
        let Some((acceptor, known)) = acceptor.zip(self.promised[id.index()]) else {
            return Ok(());
        };
        if acceptor.promised < Some(known.0) {
            let now = acceptor.promised.map_or(String::from("nothing"), number);
            let what = format!("{id} has promised {now} at {}", step.when());
            return Err(Self::violation(known, what, id));
        }
        Ok(())
    }
}
