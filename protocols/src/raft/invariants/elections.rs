//! Election Safety and its requirements: terms never decrease, and a server votes once per term.

use serde::Serialize;

use orrery_sim::election::Winners;
use orrery_sim::step::Event;
use orrery_sim::{Changes, EventTime, Monitor, NodeId, PerNode, Step, Violation, WorldRef};

use crate::raft::numbers::Term;
use crate::raft::{Note, Raft, Server};

use super::sign;

/// Election Safety (figure 3): at most one leader can be elected in a given term.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct ElectionSafety {
    /// The leader of each term, and when it was elected.
    leaders: Winners<Term>,
}

impl ElectionSafety {
    const NAME: &'static str = "Election Safety";

    /// `leader` was elected in `term`.
    fn elected(&mut self, leader: NodeId, term: Term, now: EventTime) -> Result<(), Violation> {
        let Some((first, then)) = self.leaders.elect(term, leader, now) else { return Ok(()) };
        Err(Violation {
            rule: Self::NAME,
            source: "Raft, figure 3 and §5.2",
            facts: vec![
                format!("{first} was elected in {term:#} at {then}"),
                format!("{leader} was elected in {term:#} at {now}"),
            ],
            nodes: vec![first, leader],
        })
    }
}

impl Monitor<Server> for ElectionSafety {
    fn name(&self) -> &'static str {
        Self::NAME
    }

    fn inner_rules(&self) -> Vec<&'static str> {
        vec![self.name()]
    }

    fn depends_on(&self) -> Changes {
        Changes::MILESTONES
    }

    fn after(&mut self, step: &Step<Raft>, _world: WorldRef<'_, Server>) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        for note in &step.notes {
            if let Note::Elected { term, .. } = note {
                self.elected(id, *term, step.when())?;
            }
        }
        Ok(())
    }
}

/// A server's current term never decreases (§5.1), and it votes for one candidate per term (§5.2). This also applies
/// across crashes, to everything that other servers may have been told.
#[derive(Clone, Debug, Serialize)]
pub(super) struct TermsAndVotes {
    servers: PerNode<Pledges>,
}

/// The obligations of one server.
#[derive(Clone, Debug, Default, Serialize)]
struct Pledges {
    incarnation: u32,
    /// The term that it is in: in memory, and lost in a crash if it had not reached the disk.
    term: Term,
    /// The last term that was on its disk: it may have spoken of it.
    promised: Term,
    /// Its last durable vote: the candidate, and since when.
    vote: Option<(Term, NodeId, EventTime)>,
}

impl TermsAndVotes {
    const NAME: &'static str = "One Vote per Term";
    const TERMS_INCREASE: &'static str = "Terms Increase";

    /// For a run of `nodes` servers.
    pub(super) fn new(nodes: u32) -> Self {
        Self { servers: PerNode::new(nodes, Pledges::default()) }
    }
}

impl Pledges {
    fn voted(
        &mut self,
        voter: NodeId,
        (term, candidate): (Term, NodeId),
        now: EventTime,
    ) -> Result<(), Violation> {
        self.promised = self.promised.max(term);
        let Some((old_term, first, then)) = self.vote.replace((term, candidate, now)) else {
            return Ok(());
        };
        if old_term < term || (old_term == term && first == candidate) {
            return Ok(());
        }
        Err(Violation {
            rule: TermsAndVotes::NAME,
            source: "Raft, §5.2 and figure 2, persistent state",
            facts: vec![
                format!("{voter} voted for {first} in {old_term:#} at {then}"),
                format!("{voter} voted for {candidate} in {term:#} at {now}"),
            ],
            nodes: vec![voter, first, candidate],
        })
    }

    fn is_in(
        &mut self,
        id: NodeId,
        (term, incarnation): (Term, u32),
        now: EventTime,
    ) -> Result<(), Violation> {
        let has_crashed = self.incarnation != incarnation;
        let least = if has_crashed { self.promised } else { self.term };
        (self.term, self.incarnation) = (term, incarnation);
        if least <= term {
            return Ok(());
        }
        let where_from = if has_crashed { "on its disk" } else { "as its current term" };
        Err(Violation {
            rule: TermsAndVotes::TERMS_INCREASE,
            source: "Raft, §5.1 and figure 2, persistent state",
            facts: vec![
                format!("{id} had {least:#} {where_from}"),
                format!("{id} is in {term:#} at {now}"),
            ],
            nodes: vec![id],
        })
    }
}

impl Monitor<Server> for TermsAndVotes {
    fn name(&self) -> &'static str {
        Self::NAME
    }

    fn inner_rules(&self) -> Vec<&'static str> {
        vec![Self::NAME, Self::TERMS_INCREASE]
    }

    fn depends_on(&self) -> Changes {
        Changes::MILESTONES.and(Changes::RESTARTS).and(Changes::DISK).and(sign::TERM)
    }

    fn after(&mut self, step: &Step<Raft>, world: WorldRef<'_, Server>) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        let pledges = &mut self.servers[id];
        for note in &step.notes {
            if let Note::Voted { term, candidate } = note {
                pledges.voted(id, (*term, *candidate), step.when())?;
            }
        }
        let Some(server) = world.node(id) else { return Ok(()) };
        pledges.is_in(id, (server.current_term(), world.incarnation(id)), step.when())?;
        if matches!(step.event, Event::Synced { .. }) {
            let journal = world.journal(id);
            let is_all_there = journal.synced() == journal.written();
            if is_all_there && !world.waits_for_disk(id) {
                pledges.promised = pledges.term;
            }
        }
        Ok(())
    }
}
