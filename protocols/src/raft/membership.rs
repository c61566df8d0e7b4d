//! Membership changes (§6; dissertation, chapter 4): one server at a time, or any set of servers with a joint
//! configuration.

use std::sync::Arc;

use serde::Serialize;

use orrery_sim::{Context, LocalTime, NodeId, OperationId, bug};

use crate::shared::kv::Output;

use super::administration::Request;
use super::bugs::{EARLY_CHANGE, SKIPS_JOINT};
use super::servers::Servers;
use super::{Configuration, Index, Note, Payload, Raft, Role, Server, Term};

/// Rounds of replication to a new server until its leader gives up (dissertation, §4.2.1, suggests so many).
pub(super) const ROUNDS: u32 = 10;

/// New servers that receive the log before they join (dissertation, §4.2.1). A configuration with a server that has an
/// empty log might be unable to commit anything for a long time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct CatchUp {
    /// Who they are.
    pub servers: Servers,
    /// The round, from 1.
    pub round: u32,
    /// The round is complete when they have the log up to here, which was its end when the round began.
    pub(super) until: Index,
    /// When the round began, by the leader's clock.
    pub(super) since: LocalTime,
}

/// Who may be a candidate.
impl Server {
    /// Whether it may start an election. A server outside of any configuration waits until it receives one. A removed
    /// server may start elections until its removal is committed, because it may still be needed (dissertation,
    /// §4.2.2). So may a learner that [is needed](Self::refuse_for_log).
    pub(super) fn may_start_election(&self, ctx: &Context<'_, Raft>) -> bool {
        self.active_configuration(ctx).is_voter(ctx.id())
            || self.commit_index < self.configuration_index()
            || self.is_needed
    }

    /// The server refuses a candidate whose log is less up to date. A candidate asks a learner only if its own log
    /// makes the learner a voter, so it may be unable to win without that vote. Its log may also keep all other voters
    /// from winning. The learner then starts an election itself, unless it hears from a leader first.
    pub(super) fn refuse_for_log(&mut self, ctx: &Context<'_, Raft>) {
        self.is_needed |=
            !self.is_leader() && self.active_configuration(ctx).learners().contains(&ctx.id());
    }
}

/// As a leader.
impl Server {
    /// Takes a request on: changes are made one after the other.
    pub(super) fn change_membership(
        &mut self,
        id: OperationId,
        request: &Request,
        ctx: &mut Context<'_, Raft>,
    ) {
        let Role::Leader(leadership) = &mut self.role else { return };
        if leadership.changes.iter().any(|(known, _)| *known == id) {
            return; // The administrator has asked again.
        }
        leadership.changes.push_back((id, request.clone()));
        self.begin_change(ctx);
    }

    /// Begins the next change, if the one before is committed, and an entry of this term is: a leader whose
    /// predecessor's change is neither committed nor gone might otherwise make another from the same configuration, and
    /// the two results need share no server (Ongaro, "bug in single-server membership changes", raft-dev, 2015).
    pub(super) fn begin_change(&mut self, ctx: &mut Context<'_, Raft>) {
        let Role::Leader(leadership) = &self.role else { return };
        let is_joint = self.configuration().is_joint();
        if leadership.changes.is_empty() && !is_joint {
            return;
        }
        let is_settled = self.configuration_index() <= self.commit_index;
        let mut knows_commits = self.log.holds(self.commit_index, self.current_term);
        bug!(ctx, EARLY_CHANGE, knows_commits = true);
        if !is_settled || !knows_commits || leadership.catch_up.is_some() {
            return;
        }
        if is_joint {
            // It was committed before this server led. The predecessor's change is completed first (§6).
            return self.leave_joint(ctx);
        }
        let Some((id, request)) = leadership.changes.front().cloned() else { return };
        let current = self.active_configuration(ctx);
        // A retry must not undo the changes that have followed its first attempt.
        let wanted = if current.includes(id) { current.clone() } else { wanted(&request, current) };
        if wanted.is_empty() {
            // The changes before it in the queue have removed all other voters.
            return self.abandon_change(ctx);
        }
        if wanted == *current {
            self.end_change(id, ctx);
            return self.begin_change(ctx);
        }
        let members = current.members();
        let newcomers: Servers = wanted.voters().without(&members).collect();
        if newcomers.is_empty() {
            return self.append_configuration(id, wanted, ctx);
        }
        let Role::Leader(leadership) = &mut self.role else { return };
        let (until, since) = (self.log.last_index(), ctx.now());
        leadership.catch_up = Some(CatchUp { servers: newcomers.clone(), round: 1, until, since });
        for server in &newcomers {
            self.append_entries(*server, ctx);
        }
    }

    /// A peer has more of the log: perhaps a round of catching up is over. New servers are let in after one that took
    /// less than an election timeout: what they still lack then will not hold up commitment for longer (dissertation,
    /// §4.2.1).
    pub(super) fn caught_up(&mut self, peer: NodeId, ctx: &mut Context<'_, Raft>) {
        let Role::Leader(leadership) = &mut self.role else { return };
        let Some(catch_up) = &mut leadership.catch_up else { return };
        let has = |id: &NodeId| leadership.match_index.get(*id).copied().unwrap_or_default();
        let is_over = catch_up.servers.iter().all(|id| catch_up.until <= has(id));
        if !catch_up.servers.contains(&peer) || !is_over {
            return;
        }
        let took = ctx.now().since(catch_up.since);
        if took < self.settings.election_timeout.min {
            return self.admit_new_servers(ctx);
        }
        if catch_up.round == ROUNDS {
            return self.abandon_change(ctx);
        }
        catch_up.round += 1;
        catch_up.until = self.log.last_index();
        catch_up.since = ctx.now();
    }

    /// A new server that does not answer is not waited for forever (dissertation, §4.2.1).
    pub(super) fn watch_catch_up(&mut self, ctx: &mut Context<'_, Raft>) {
        let Role::Leader(leadership) = &self.role else { return };
        let Some(catch_up) = &leadership.catch_up else { return };
        let limit = self.settings.election_timeout.max.checked_mul_ratio(u64::from(ROUNDS), 1);
        if limit.is_some_and(|limit| limit < ctx.now().since(catch_up.since)) {
            self.abandon_change(ctx);
        }
    }

    fn admit_new_servers(&mut self, ctx: &mut Context<'_, Raft>) {
        let Role::Leader(leadership) = &mut self.role else { return };
        leadership.catch_up = None;
        let Some((id, request)) = leadership.changes.front().cloned() else { return };
        let wanted = wanted(&request, self.active_configuration(ctx));
        self.append_configuration(id, wanted, ctx);
    }

    /// The new servers are too slow or do not answer, or no voter would remain: the change did not happen and will not.
    fn abandon_change(&mut self, ctx: &mut Context<'_, Raft>) {
        let Role::Leader(leadership) = &mut self.role else { return };
        leadership.catch_up = None;
        if let Some((id, _)) = leadership.changes.pop_front() {
            ctx.probe("change-abandoned");
            ctx.fail(id);
        }
        self.begin_change(ctx);
    }

    /// Appends the next configuration on the way to `wanted`. This is `wanted` itself if only one voter changes, and
    /// otherwise the joint configuration (§6).
    fn append_configuration(
        &mut self,
        id: OperationId,
        wanted: Configuration,
        ctx: &mut Context<'_, Raft>,
    ) {
        let current = self.active_configuration(ctx).clone();
        let (old, new) = (current.voters(), wanted.voters());
        let difference = old.without(new).count() + new.without(old).count();
        let mut is_direct = difference <= 1;
        bug!(ctx, SKIPS_JOINT, is_direct = true);
        let next = if is_direct { wanted } else { current.towards(wanted.voters().clone()) };
        self.append_own(Payload::Configuration(Arc::new(next.made_by(id))), ctx);
        self.append_entries_to_all(ctx);
    }

    /// The commit index has grown. `is_settled` says whether it has just reached the configuration
    /// in use.
    pub(super) fn review_configuration(&mut self, is_settled: bool, ctx: &mut Context<'_, Raft>) {
        if is_settled {
            self.configuration_is_committed(ctx);
        } else if self.is_leader()
            && self.configuration_index() <= self.commit_index
            && self.configuration().learners().contains(&ctx.id())
        {
            // A learner has led, and a majority of the voters has its log now. One of them can win.
            self.step_down(ctx);
        }
    }

    /// The configuration in use is committed: a joint one gives way to the new one, a leader that is no voter of it
    /// steps down (dissertation, §4.2.2, §4.3), and the administrator is answered.
    fn configuration_is_committed(&mut self, ctx: &mut Context<'_, Raft>) {
        let index = self.configuration_index();
        ctx.note(Note::Reconfigured { index, configuration: Arc::clone(self.configuration_arc()) });
        if !self.is_leader() {
            return;
        }
        if self.configuration().is_joint() {
            return self.leave_joint(ctx);
        }
        let Role::Leader(leadership) = &self.role else { return };
        let change = leadership.changes.front().cloned();
        if let Some((id, request)) = change
            && wanted(&request, self.configuration()) == *self.configuration()
        {
            self.end_change(id, ctx);
        }
        if self.configuration().is_quorum(|id| id == ctx.id()) {
            // The reads may wait for a removed server, and no other response will arrive.
            self.serve_reads(ctx);
        }
        if self.configuration().is_voter(ctx.id()) {
            self.begin_change(ctx);
        } else {
            self.step_down(ctx);
        }
    }

    /// A leader becomes a follower in its own term. The changes that wait are for the next leader to
    /// begin: it might admit a removed leader again.
    pub(super) fn step_down(&mut self, ctx: &mut Context<'_, Raft>) {
        ctx.note(Note::SteppedDown { term: self.current_term });
        self.return_to_follower(None, ctx);
    }

    /// From the joint configuration to the new one alone.
    fn leave_joint(&mut self, ctx: &mut Context<'_, Raft>) {
        let left = self.configuration().clone().left();
        self.append_own(Payload::Configuration(Arc::new(left)), ctx);
        self.append_entries_to_all(ctx);
    }

    fn end_change(&mut self, id: OperationId, ctx: &mut Context<'_, Raft>) {
        ctx.complete(id, Output::Done);
        if let Role::Leader(leadership) = &mut self.role {
            leadership.changes.pop_front();
        }
    }
}

/// The configuration that `request` asks for, from `current`.
fn wanted(request: &Request, current: &Configuration) -> Configuration {
    let current = current.clone();
    match request {
        Request::AddServer { server } if current.is_voter(*server) => current,
        Request::AddServer { server } => current.with_voter(*server),
        Request::AddLearner { server } if current.members().contains(server) => current,
        Request::AddLearner { server } => current.with_learner(*server),
        Request::RemoveServer { server } => current.without(*server),
        Request::ChangeServers { servers } => {
            current.towards(servers.iter().copied().collect()).left()
        }
        Request::TransferLeadership { .. } => current,
    }
}

/// The configurations in the log.
impl Server {
    /// The latest in its log.
    pub fn configuration(&self) -> &Configuration {
        self.configuration_arc()
    }

    pub(super) fn configuration_arc(&self) -> &Arc<Configuration> {
        let Some((_, latest)) = self.configurations.last() else {
            unreachable!("the first configuration, or a snapshot's, is always there")
        };
        latest
    }

    /// The index of that configuration; `i0` for the initial one.
    pub(crate) fn configuration_index(&self) -> Index {
        self.configurations.last().map_or(Index(0), |(index, _)| *index)
    }

    /// Those that it does not know to be committed: their places, and the terms of their entries.
    pub(crate) fn pending_configurations(&self) -> impl Iterator<Item = (Index, Term)> + '_ {
        let pending = self.configurations.iter().filter(|(index, _)| self.commit_index < *index);
        pending.filter_map(|(index, _)| Some((*index, self.log.term_at(*index)?)))
    }

    /// The latest configuration up to `index`, as far as it is known after a snapshot.
    pub(crate) fn configuration_at(&self, index: Index) -> &Arc<Configuration> {
        let known = self.configurations.iter().rev().find(|(place, _)| *place <= index);
        known.or(self.configurations.first()).map_or(self.configuration_arc(), |(_, it)| it)
    }

    /// An entry came to `index` of the log.
    pub(super) fn learn_configuration(&mut self, index: Index, payload: &Payload) {
        if let Payload::Configuration(configuration) = payload {
            self.configurations.push((index, Arc::clone(configuration)));
        }
    }

    /// The entries from `index` on are gone, and what they said of the servers with them: the one before holds again
    /// (§6).
    pub(super) fn forget_configurations_from(&mut self, index: Index) {
        self.configurations.retain(|(place, _)| *place < index);
    }
}
