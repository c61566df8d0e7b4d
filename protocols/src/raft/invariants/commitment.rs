//! Leader Completeness and State Machine Safety.

use std::sync::Arc;

use serde::Serialize;

use orrery_sim::internal::listed;
use orrery_sim::{
    Changes, EventTime, Monitor, NodeId, OperationId, PerNode, Sequence, Step, Violation, WorldRef,
};

use crate::raft::configuration::Configuration;
use crate::raft::figure::members;
use crate::raft::numbers::{Index, Term};
use crate::raft::{Note, Raft, Record, Server};

use super::sign;

/// Leader Completeness (figure 3): if an entry is committed in a given term, it will be present in
/// the logs of the leaders for all higher-numbered terms.
///
/// An entry counts as committed from the moment when a leader commits it, for then clients are
/// answered. At that moment a majority must have it (§5.3).
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct LeaderCompleteness {
    /// The last committed entry. By Log Matching, a server that has it also has all earlier ones.
    committed: Option<Committed>,
}

/// A leader committed an entry.
#[derive(Clone, Debug, Serialize)]
struct Committed {
    index: Index,
    /// The term of the entry.
    term: Term,
    /// The term in which it was committed.
    in_term: Term,
    /// The configuration that its leader went by.
    configuration: Arc<Configuration>,
    by: NodeId,
    at: EventTime,
}

impl Committed {
    fn fact(&self) -> String {
        let Self { index, term, in_term, by, at, .. } = self;
        format!("{by} committed {index:#} of {term:#} as leader of {in_term:#} at {at}")
    }
}

impl LeaderCompleteness {
    const NAME: &'static str = "Leader Completeness";

    /// `id` leads: does it have what was committed before its term?
    fn leads(&self, id: NodeId, leader: &Server, now: EventTime) -> Result<(), Violation> {
        let Some(committed) = &self.committed else { return Ok(()) };
        let is_later = committed.in_term < leader.current_term();
        if !is_later || leader.log().covers(committed.index, committed.term) {
            return Ok(());
        }
        let index = committed.index;
        let there = match leader.log().term_at(index) {
            Some(other) => format!("has {index:#} of {other:#}"),
            None => format!("has a log up to {:#}", leader.log().last_index()),
        };
        Err(Violation {
            rule: Self::NAME,
            source: "Raft, figure 3 and §5.4.3",
            facts: vec![
                committed.fact(),
                format!("{id} leads {:#} and {there} at {now}", leader.current_term()),
            ],
            nodes: vec![committed.by, id],
        })
    }

    /// A leader committed an entry: a majority must have it, and so must leaders of later terms, if
    /// there are any already.
    fn commits(
        &mut self,
        committed: Committed,
        world: WorldRef<'_, Server>,
    ) -> Result<(), Violation> {
        let (index, term) = (committed.index, committed.term);
        let governing = &committed.configuration;
        // Those that are up are asked first: the disk of one that is down has to be read through.
        let is_up_with_it = |id| world.node(id).is_some_and(|node| node.log().covers(index, term));
        if !governing.is_quorum(is_up_with_it)
            && !governing.is_quorum(|id| has(world, id, index, term))
        {
            let holders = NodeId::all(world.node_count()).filter(|id| has(world, *id, index, term));
            let holders: Vec<NodeId> = holders.collect();
            return Err(Violation {
                rule: Self::NAME,
                source: "Raft, §5.3: committed once replicated on a majority of the servers",
                facts: vec![
                    committed.fact(),
                    format!(
                        "that entry was on {} alone, and the voters were {}",
                        listed(&holders),
                        members(governing)
                    ),
                ],
                nodes: vec![committed.by],
            });
        }
        if self.committed.as_ref().is_none_or(|furthest| furthest.index < index) {
            self.committed = Some(committed);
        }
        let leaders = world.up().filter(|(_, server)| server.is_leader());
        for (id, leader) in leaders {
            self.leads(id, leader, world.when())?;
        }
        Ok(())
    }
}

impl Monitor<Server> for LeaderCompleteness {
    fn name(&self) -> &'static str {
        Self::NAME
    }

    fn inner_rules(&self) -> Vec<&'static str> {
        vec![self.name()]
    }

    fn depends_on(&self) -> Changes {
        Changes::MILESTONES
    }

    fn after(&mut self, step: &Step<Raft>, world: WorldRef<'_, Server>) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        // A leader that is no voter steps down in the event of its last commitment.
        let has_led = |server: &&Server| {
            server.is_leader()
                || step.notes.contains(&Note::SteppedDown { term: server.current_term() })
        };
        let Some(leader) = world.node(id).filter(has_led) else { return Ok(()) };
        for note in &step.notes {
            match note {
                Note::Elected { .. } => self.leads(id, leader, step.when())?,
                Note::Committed { index, term } => {
                    let (index, term, in_term) = (*index, *term, leader.current_term());
                    let configuration = governing(leader, step);
                    let (by, at) = (id, step.when());
                    let committed = Committed { index, term, in_term, configuration, by, at };
                    self.commits(committed, world)?;
                }
                Note::BecameCandidate { .. }
                | Note::Voted { .. }
                | Note::SteppedDown { .. }
                | Note::Truncated { .. }
                | Note::Applied { .. }
                | Note::Reconfiguring { .. }
                | Note::Reconfigured { .. }
                | Note::Installed { .. }
                | Note::BecamePreCandidate { .. }
                | Note::LostQuorum { .. }
                | Note::TransferBegun { .. }
                | Note::TransferAbandoned { .. } => {}
            }
        }
        Ok(())
    }
}

/// The latest configuration in the log of `leader` before the event: what it appended in it came after what it
/// committed.
fn governing(leader: &Server, step: &Step<Raft>) -> Arc<Configuration> {
    let appended = step.notes.iter().filter_map(|note| match note {
        Note::Reconfiguring { index, .. } => Some(*index),
        Note::BecameCandidate { .. }
        | Note::Voted { .. }
        | Note::Elected { .. }
        | Note::SteppedDown { .. }
        | Note::Truncated { .. }
        | Note::Committed { .. }
        | Note::Applied { .. }
        | Note::Reconfigured { .. }
        | Note::Installed { .. }
        | Note::BecamePreCandidate { .. }
        | Note::LostQuorum { .. }
        | Note::TransferBegun { .. }
        | Note::TransferAbandoned { .. } => None,
    });
    let before = appended.min().map_or(leader.log().last_index(), Index::previous);
    Arc::clone(leader.configuration_at(before))
}

/// Whether a server has that entry: in its log, or on its disk while it is down. A damaged record does not hide the
/// later ones, because the server stays down until the disk is mended.
fn has(world: WorldRef<'_, Server>, id: NodeId, index: Index, term: Term) -> bool {
    if let Some(server) = world.node(id) {
        return server.log().covers(index, term);
    }
    let mut there = None;
    for record in world.journal(id).as_written() {
        match record {
            Record::Append { index: place, entry } if *place == index => there = Some(entry.term),
            Record::TruncateFrom { index: from } if *from <= index => there = None,
            // It stands for committed entries: of those there is one per index.
            Record::Snapshot(snapshot) if index <= snapshot.last_included_index => {
                there = Some(term);
            }
            Record::Snapshot(_)
            | Record::Append { .. }
            | Record::TruncateFrom { .. }
            | Record::Vote { .. } => {}
        }
    }
    there == Some(term)
}

/// State Machine Safety (figure 3): if a server has applied an entry at a given index, no other
/// server will ever apply a different one for the same index. Servers apply in the order of the log
/// and never beyond what they know to be committed, and what is committed stays.
#[derive(Clone, Debug, Serialize)]
pub(super) struct StateMachineSafety {
    /// The entry applied at each index, and the first server that applied it.
    applied: Sequence<Applied>,
    servers: PerNode<Progress>,
}

/// An entry was applied.
#[derive(Clone, Debug, Serialize)]
struct Applied {
    term: Term,
    operation: Option<OperationId>,
    by: NodeId,
    at: EventTime,
}

impl Applied {
    fn fact(&self, index: Index) -> String {
        let Self { term, operation, by, at } = self;
        let what = operation.map(|id| format!(": {id}")).unwrap_or_default();
        format!("{by} applied {index:#} of {term:#} at {at}{what}")
    }
}

/// The progress of one server since its last restart.
#[derive(Clone, Debug, Default, Serialize)]
struct Progress {
    incarnation: u32,
    commit_index: Index,
    last_applied: Index,
}

impl StateMachineSafety {
    const NAME: &'static str = "State Machine Safety";

    /// For a run of `nodes` servers.
    pub(super) fn new(nodes: u32) -> Self {
        Self { applied: Sequence::new(), servers: PerNode::new(nodes, Progress::default()) }
    }

    fn applies(&mut self, index: Index, applied: Applied) -> Result<(), Violation> {
        let id = applied.by;
        let progress = &mut self.servers[id];
        let due = progress.last_applied.next();
        progress.last_applied = index;
        if index != due {
            let facts = vec![format!("{id} was to apply {due:#} next"), applied.fact(index)];
            return Err(violation(facts, vec![id]));
        }
        let Some(first) = self.applied.get(index.previous().0 as usize) else {
            self.applied.push(applied);
            return Ok(());
        };
        if (first.term, first.operation) == (applied.term, applied.operation) {
            return Ok(());
        }
        Err(violation(vec![first.fact(index), applied.fact(index)], vec![first.by, id]))
    }

    /// Commit index and log of `id` stand to each other as they should.
    fn stands(&mut self, id: NodeId, server: &Server, now: EventTime) -> Result<(), Violation> {
        let progress = &mut self.servers[id];
        let (commit, last) = (server.commit_index(), server.log().last_index());
        let before = std::mem::replace(&mut progress.commit_index, commit);
        let (fact, conflict) = if commit < before {
            (format!("{id} knew {before:#} to be committed"), format!("knows only {commit:#}"))
        } else if commit < server.last_applied() {
            let applied = server.last_applied();
            (format!("{id} applied {applied:#}"), format!("knows only {commit:#} to be committed"))
        } else if last < commit {
            (
                format!("{id} knows {commit:#} to be committed"),
                format!("has a log up to {last:#} alone"),
            )
        } else {
            return Ok(());
        };
        let term = server.current_term();
        Err(violation(vec![fact, format!("{id} {conflict} in {term:#} at {now}")], vec![id]))
    }
}

fn violation(facts: Vec<String>, nodes: Vec<NodeId>) -> Violation {
    let source = "Raft, figure 3 and §5.4.3";
    Violation { rule: StateMachineSafety::NAME, source, facts, nodes }
}

impl Monitor<Server> for StateMachineSafety {
    fn name(&self) -> &'static str {
        Self::NAME
    }

    fn depends_on(&self) -> Changes {
        Changes::MILESTONES
            .and(Changes::RESTARTS)
            .and(sign::LAST_INDEX)
            .and(sign::COMMIT_INDEX)
            .and(sign::LAST_APPLIED)
    }

    fn after(&mut self, step: &Step<Raft>, world: WorldRef<'_, Server>) -> Result<(), Violation> {
        let Some(id) = step.handled_by else { return Ok(()) };
        let incarnation = world.incarnation(id);
        if self.servers[id].incarnation != incarnation {
            self.servers[id] = Progress { incarnation, ..Progress::default() };
        }
        for note in &step.notes {
            if let Note::Installed { index } = note {
                self.servers[id].last_applied = *index;
            }
            if let Note::Applied { index, term, command, .. } = note {
                let (term, operation) = (*term, command.operation());
                self.applies(*index, Applied { term, operation, by: id, at: step.when() })?;
            }
        }
        world.node(id).map_or(Ok(()), |server| self.stands(id, server, step.when()))
    }
}
