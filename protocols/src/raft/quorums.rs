//! Who decides. While the servers stay the same, a quorum is a majority of all (§5.2, §5.3).

use smallvec::SmallVec;

use orrery_sim::{Context, NodeId, bug};

use super::bugs::{
    COUNTS_LEARNERS, HALF_IS_QUORUM, IGNORES_INHERITED_CONFIGURATION, IGNORES_OLD_VOTERS,
    USES_APPLIED_CONFIGURATION,
};
use super::{Configuration, Index, Raft, Role, Server, variants};

/// Other servers: in a cluster of a usual size they need no allocation.
pub(super) type Peers = SmallVec<[NodeId; 8]>;

impl Server {
    /// Whether the servers for which `has` is true are a quorum. Any two quorums share a server.
    pub(super) fn is_quorum(&self, has: impl Fn(NodeId) -> bool, ctx: &Context<'_, Raft>) -> bool {
        let configuration = self.active_configuration(ctx);
        let mut is_quorum = configuration.is_quorum(&has);
        bug!(ctx, HALF_IS_QUORUM, is_quorum |= variants::is_half(configuration, &has));
        is_quorum
    }

    /// The highest value that a quorum has reached. `value` returns that of each server.
    pub(super) fn reached_by_quorum<T: Ord + Copy>(
        &self,
        value: impl Fn(NodeId) -> Option<T>,
        ctx: &Context<'_, Raft>,
    ) -> Option<T> {
        let configuration = self.active_configuration(ctx);
        let mut reached = configuration.reached_by(&value);
        bug!(ctx, HALF_IS_QUORUM, reached = variants::reached_by_half(configuration, &value));
        reached
    }

    /// The last entry that a quorum has on disk, if it is not committed. A joint configuration
    /// needs a majority of the old voters and one of the new (§6).
    pub(super) fn matched_by_quorum(&self, ctx: &Context<'_, Raft>) -> Option<Index> {
        let Role::Leader(leadership) = &self.role else { return None };
        let matched = |id| leadership.match_index.get(id).copied();
        // Most responses commit nothing, and counting is cheaper than finding the index.
        let has_more = self.is_quorum(|id| Some(self.commit_index) < matched(id), ctx);
        let mut index = if has_more { self.reached_by_quorum(matched, ctx) } else { None };
        bug!(ctx, COUNTS_LEARNERS, {
            index = variants::reached_with_learners(self.active_configuration(ctx), matched);
        });
        bug!(ctx, IGNORES_OLD_VOTERS, {
            index = self.active_configuration(ctx).clone().left().reached_by(matched);
        });
        index
    }

    /// The configuration that it uses: the latest in its log, committed or not (§6).
    pub(super) fn active_configuration(&self, ctx: &Context<'_, Raft>) -> &Configuration {
        let mut active = self.configuration();
        bug!(ctx, IGNORES_INHERITED_CONFIGURATION, active = variants::latest_not_inherited(self));
        bug!(ctx, USES_APPLIED_CONFIGURATION, active = self.configuration_at(self.last_applied));
        active
    }

    /// Who is asked for votes.
    pub(super) fn other_voters(&self, ctx: &Context<'_, Raft>) -> Peers {
        let mut voters = self.peers(ctx);
        voters.retain(|id| self.active_configuration(ctx).is_voter(*id));
        voters
    }

    /// All other servers that get the log, in order.
    pub(super) fn peers(&self, ctx: &Context<'_, Raft>) -> Peers {
        let me = ctx.id();
        let mut peers: Peers =
            self.active_configuration(ctx).everybody().filter(|peer| *peer != me).collect();
        if let Role::Leader(leadership) = &self.role
            && let Some(catch_up) = &leadership.catch_up
        {
            peers.extend(catch_up.servers.iter().copied().filter(|peer| *peer != me));
        }
        // While the configuration changes, some are there twice.
        if !peers.is_sorted_by(|one, next| one < next) {
            peers.sort_unstable();
            peers.dedup();
        }
        peers
    }
}
