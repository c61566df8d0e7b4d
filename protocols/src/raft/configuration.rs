//! Configurations: the voters and the learners (dissertation, chapter 4).

use std::collections::BTreeMap;
use std::fmt;

use serde::Deserialize;

use orrery_sim::{ClientId, NodeId, OperationId};

use crate::shared::quorum::{majority, reached_by};

use super::servers::Servers;

/// A set of servers that takes part. An entry of the log like any other, but a server uses the latest one in its log as
/// soon as it is there, committed or not (§6; dissertation, §4.1).
#[derive(Clone, Default, PartialEq, Eq, Deserialize)]
pub struct Configuration {
    /// The servers that vote, can be elected and count towards commitment.
    voters: Servers,
    /// In a joint configuration, the voters of the old one: a decision needs a majority of them too (§6; dissertation,
    /// §4.3).
    pub(crate) old_voters: Option<Servers>,
    /// The servers that get the log but do not vote (dissertation, §4.2.1).
    learners: Servers,
    /// For each administrator, the number of its last change that led here.
    #[serde(default)]
    pub(crate) sessions: BTreeMap<ClientId, u64>,
}

impl Configuration {
    /// These voters alone.
    pub fn of(voters: impl IntoIterator<Item = NodeId>) -> Self {
        Self { voters: voters.into_iter().collect(), ..Self::default() }
    }

    /// The first `count` servers as voters.
    pub(super) fn of_first(count: u32) -> Self {
        Self { voters: Servers::up_to(count), ..Self::default() }
    }

    /// Whether both have the same voters and learners, whichever changes led to them.
    pub(crate) fn has_same_servers(&self, other: &Self) -> bool {
        (&self.voters, &self.old_voters, &self.learners)
            == (&other.voters, &other.old_voters, &other.learners)
    }

    /// Whether it has no voters. This is the configuration of a server that has not received one.
    pub fn is_empty(&self) -> bool {
        self.voters.is_empty()
    }

    /// Whether it is the joint configuration of a change in progress.
    pub(crate) const fn is_joint(&self) -> bool {
        self.old_voters.is_some()
    }

    /// The servers that vote, can be elected and count towards commitment; in a joint configuration, the new ones.
    pub(crate) const fn voters(&self) -> &Servers {
        &self.voters
    }

    /// Those who only listen.
    pub(crate) const fn learners(&self) -> &Servers {
        &self.learners
    }

    /// Whether `id` has a say.
    pub(crate) fn is_voter(&self, id: NodeId) -> bool {
        self.majorities().any(|voters| voters.has(id))
    }

    /// Everybody who gets the log.
    pub(crate) fn members(&self) -> Servers {
        self.everybody().collect()
    }

    /// The same, some of them twice, without a set: leaders ask for every round of messages.
    pub(crate) fn everybody(&self) -> impl Iterator<Item = NodeId> {
        self.voting().chain(self.learners.iter().copied())
    }

    /// The sets of which a decision needs a majority each.
    fn majorities(&self) -> impl Iterator<Item = &Servers> {
        [&self.voters].into_iter().chain(&self.old_voters)
    }

    /// Whether the servers for which `has` is true are a quorum: a majority of the voters, and in a joint configuration
    /// also of the old ones.
    pub(crate) fn is_quorum(&self, has: impl Fn(NodeId) -> bool) -> bool {
        self.majorities().all(|voters| {
            let count = voters.iter().filter(|id| has(**id)).count();
            majority(voters.len() as u32) as usize <= count
        })
    }

    /// The highest value that a quorum has reached. `value` returns that of each server.
    pub(crate) fn reached_by<T: Ord + Copy>(
        &self,
        value: impl Fn(NodeId) -> Option<T>,
    ) -> Option<T> {
        let reached = |voters: &Servers| {
            reached_by(majority(voters.len() as u32), voters.iter().filter_map(|id| value(*id)))
        };
        let of_voters = reached(&self.voters);
        // `None` is below any value: a part without a majority holds all up.
        self.old_voters.as_ref().map_or(of_voters, |old| of_voters.min(reached(old)))
    }

    /// Adds a voter, which is then no longer a learner.
    #[must_use]
    pub(crate) fn with_voter(mut self, server: NodeId) -> Self {
        self.learners.remove(server);
        self.voters.insert(server);
        self
    }

    /// With one learner more.
    #[must_use]
    pub(crate) fn with_learner(mut self, server: NodeId) -> Self {
        self.learners.insert(server);
        self
    }

    /// Without `server`.
    #[must_use]
    pub(crate) fn without(mut self, server: NodeId) -> Self {
        self.voters.remove(server);
        self.learners.remove(server);
        self
    }

    /// The joint configuration on the way to one with these voters.
    #[must_use]
    pub(crate) fn towards(self, voters: Servers) -> Self {
        let learners = self.learners.without(&voters).collect();
        Self { voters, old_voters: Some(self.voters), learners, sessions: self.sessions }
    }

    /// The configuration that follows a joint one.
    #[must_use]
    pub fn left(self) -> Self {
        Self { old_voters: None, ..self }
    }

    /// The same, as the result of the administrator's operation `id`.
    pub(super) fn made_by(mut self, id: OperationId) -> Self {
        self.sessions.insert(id.client, id.number);
        self
    }

    /// Whether `id`, or a later operation of its administrator, is among the changes that led here.
    pub(super) fn includes(&self, id: OperationId) -> bool {
        self.sessions.get(&id.client).is_some_and(|last| id.number <= *last)
    }

    /// Whether every quorum of this configuration shares a server with every quorum of `other`: only then can the two
    /// be in use at the same time without two leaders, or two commitments, that know nothing of each other.
    pub(crate) fn meets(&self, other: &Self) -> bool {
        let servers: Servers = self.voting().chain(other.voting()).collect();
        // The servers of one quorum, and all others: is there a quorum among them?
        let mut sides = (0..1_u64 << servers.len().min(Self::MANY)).map(|side| {
            move |id: NodeId, servers: &[NodeId]| {
                let place = servers.iter().position(|server| *server == id);
                place.is_some_and(|place| side >> place & 1 == 1)
            }
        });
        sides.all(|is_in| {
            !self.is_quorum(|id| is_in(id, &servers)) || !other.is_quorum(|id| !is_in(id, &servers))
        })
    }

    /// More servers than these are not looked at one by one.
    const MANY: usize = 12;

    fn voting(&self) -> impl Iterator<Item = NodeId> {
        self.majorities().flatten().copied()
    }
}

impl fmt::Debug for Configuration {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(old) = &self.old_voters {
            write!(f, "{old:?} and ")?;
        }
        write!(f, "{:?}", self.voters)?;
        if !self.learners.is_empty() {
            write!(f, " with learners {:?}", self.learners)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(ids: &[u32]) -> Configuration {
        Configuration::of(ids.iter().map(|id| NodeId(*id)))
    }

    fn joint(old: &[u32], new: &[u32]) -> Configuration {
        of(old).towards(new.iter().map(|id| NodeId(*id)).collect())
    }

    #[test]
    fn configurations_that_differ_by_one_server_meet_and_those_that_differ_by_two_may_not() {
        assert!(of(&[1, 2, 3, 4]).meets(&of(&[1, 2, 3, 4, 5])));
        assert!(of(&[1, 2, 3, 4]).meets(&of(&[1, 2, 3])));
        assert!(!of(&[1, 2, 3, 4, 5]).meets(&of(&[2, 3, 4])));
        assert!(!of(&[1, 2, 3]).meets(&of(&[1, 4, 5])));
    }

    #[test]
    fn a_joint_configuration_meets_both_ends() {
        let (old, new) = (of(&[1, 2, 3]), of(&[3, 4, 5]));
        let between = joint(&[1, 2, 3], &[3, 4, 5]);
        assert!(between.meets(&old) && between.meets(&new) && between.meets(&between));
        assert!(!old.meets(&new));
        assert_eq!(between.left(), new);
    }

    #[test]
    fn a_joint_decision_needs_both_majorities() {
        let between = joint(&[1, 2, 3], &[3, 4, 5]);
        let has = |ids: &'static [u32]| move |id: NodeId| ids.contains(&id.0);
        assert!(between.is_quorum(has(&[1, 3, 4])));
        assert!(!between.is_quorum(has(&[3, 4, 5])));
        assert!(!between.is_quorum(has(&[1, 2, 3])));
        let value = |id: NodeId| Some(if id.0 <= 3 { 7 } else { 4 });
        assert_eq!(between.reached_by(value), Some(4));
        assert_eq!(between.reached_by(|id| (id.0 <= 3).then_some(7)), None);
    }

    #[test]
    fn learners_have_no_say() {
        let with_learner = of(&[1, 2, 3]).with_learner(NodeId(4));
        assert!(!with_learner.is_quorum(|id| id.0 == 1 || id.0 == 4));
        assert!(with_learner.members().contains(&NodeId(4)) && !with_learner.is_voter(NodeId(4)));
        let grown = with_learner.with_voter(NodeId(4));
        assert!(grown.is_voter(NodeId(4)) && grown.learners().is_empty());
        assert_eq!(grown.without(NodeId(4)), of(&[1, 2, 3]));
    }
}
