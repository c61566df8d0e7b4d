//! Configuration Safety.

use std::sync::Arc;

use serde::Serialize;

use orrery_sim::{Changes, EventTime, Monitor, NodeId, Step, Violation, WorldRef};

use crate::raft::configuration::Configuration;
use crate::raft::figure::members;
use crate::raft::numbers::{Index, Term};
use crate::raft::{Note, Raft, Server};

/// Configuration Safety (§6; dissertation, §4.1 and §4.3): any two quorums of configurations that can be in use at the
/// same time share a server, and there is only one change at a time.
///
/// A leader uses the latest configuration in its log. Its quorums must intersect those of the last committed
/// configuration, which other servers may still use. There must be at most one uncommitted configuration after that.
/// A leader of an earlier term than that commitment has been deposed, and is exempt: it can commit nothing new.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct ConfigurationSafety {
    /// The committed configuration that is furthest in the log.
    committed: Option<Known>,
    /// The highest term in which a leader was elected. Nothing was committed in a later one.
    elected: Term,
}

/// A configuration that a server knew to be committed.
#[derive(Clone, Debug, Serialize)]
struct Known {
    index: Index,
    configuration: Arc<Configuration>,
    by: NodeId,
    /// The current term of that server, or the highest term with a leader if the server crashed in that event.
    term: Term,
    at: EventTime,
}

impl Known {
    fn fact(&self) -> String {
        let Self { index, configuration, by, at, .. } = self;
        let voters = members(configuration);
        format!("{by} knew the voters {voters} at {index:#} to be committed at {at}")
    }
}

impl ConfigurationSafety {
    const NAME: &'static str = "Configuration Safety";

    fn violation(facts: Vec<String>, nodes: Vec<NodeId>) -> Violation {
        Violation { rule: Self::NAME, source: "Raft, §6; dissertation, §4.1", facts, nodes }
    }

    /// A configuration is committed.
    fn commits(&mut self, known: Known) {
        if self.committed.as_ref().is_none_or(|furthest| furthest.index < known.index) {
            self.committed = Some(known);
        }
    }

    /// `server` continues from its snapshot. A crash may have hidden the note that its configuration is committed.
    fn installs(&mut self, id: NodeId, server: &Server, now: EventTime) {
        let (Some(committed), Some(snapshot)) = (&self.committed, &server.snapshot) else { return };
        let configuration = Arc::clone(&snapshot.configuration);
        if !configuration.is_empty() && !configuration.has_same_servers(&committed.configuration) {
            let (index, term) = (snapshot.last_included_index, server.current_term());
            self.commits(Known { index, configuration, by: id, term, at: now });
        }
    }

    /// `leader` leads by the latest configuration in its log.
    fn leads(&self, id: NodeId, leader: &Server, now: EventTime) -> Result<(), Violation> {
        let Some(committed) = &self.committed else { return Ok(()) };
        let used = leader.configuration();
        if leader.current_term() < committed.term || used.meets(&committed.configuration) {
            return Ok(());
        }
        let (term, index) = (leader.current_term(), leader.configuration_index());
        let voters = members(used);
        let leads = format!(
            "{id} led {term:#} with the voters {voters} at {index:#} at {now}: a majority of each need share no server"
        );
        Err(Self::violation(vec![committed.fact(), leads], vec![committed.by, id]))
    }

    /// `leader` appended a configuration of its own.
    fn changes(id: NodeId, leader: &Server, now: EventTime) -> Result<(), Violation> {
        let commit_index = leader.commit_index();
        let pending: Vec<(Index, Term)> = leader.pending_configurations().collect();
        let [.., (first, _), (second, term)] = pending[..] else { return Ok(()) };
        if term != leader.current_term() {
            return Ok(()); // Inherited: each was alone in its own leader's log.
        }
        let facts = vec![
            format!(
                "{id} had a configuration at {first:#}, and knew only {commit_index:#} to be committed"
            ),
            format!("{id} appended another at {second:#} at {now}"),
        ];
        Err(Self::violation(facts, vec![id]))
    }
}

impl Monitor<Server> for ConfigurationSafety {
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
        for note in &step.notes {
            let leader = world.node(id).filter(|server| server.is_leader());
            match note {
                Note::Reconfigured { index, configuration } => {
                    let configuration = Arc::clone(configuration);
                    // A server that has crashed in this event has no term, and may be the only one that reports this.
                    let term = world.node(id).map_or(self.elected, Server::current_term);
                    self.commits(Known {
                        index: *index,
                        configuration,
                        by: id,
                        term,
                        at: step.when(),
                    });
                    let leaders = world.up().filter(|(_, server)| server.is_leader());
                    for (leader, server) in leaders.filter(|(other, _)| *other == id) {
                        self.leads(leader, server, step.when())?;
                    }
                }
                Note::Reconfiguring { .. } => {
                    if let Some(leader) = leader {
                        Self::changes(id, leader, step.when())?;
                        self.leads(id, leader, step.when())?;
                    }
                }
                Note::Elected { term, .. } => {
                    self.elected = self.elected.max(*term);
                    if let Some(leader) = leader {
                        self.leads(id, leader, step.when())?;
                    }
                }
                Note::Installed { .. } => {
                    if let Some(server) = world.node(id) {
                        self.installs(id, server, step.when());
                    }
                }
                Note::BecameCandidate { .. }
                | Note::BecamePreCandidate { .. }
                | Note::LostQuorum { .. }
                | Note::TransferBegun { .. }
                | Note::TransferAbandoned { .. }
                | Note::Voted { .. }
                | Note::SteppedDown { .. }
                | Note::Truncated { .. }
                | Note::Committed { .. }
                | Note::Applied { .. } => {}
            }
        }
        Ok(())
    }
}
