//! The faults that a protocol claims to tolerate.

use orrery_run::spec::Swarm;
use orrery_sim::ledger::{Drawn, Family};
use orrery_sim::registration::FaultModel;
use orrery_sim::{Duration, Probability, SimTime};

pub use orrery_sim::ledger::Group;

/// The faults that strike links, and no single node.
const OF_NETWORK: [Group; 2] = [Group::Message, Group::Partition];

/// A fault model. By default, a minority of the nodes may be down at the same time, and at least one.
/// See [`down_at_most`](Self::down_at_most).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Faults {
    families: Vec<Family>,
    /// The groups that [`and`](Self::and) has added.
    named: Vec<Group>,
    down_at_most: Option<u32>,
    drift_ppb: u64,
}

/// All faults that a protocol in the crash-recovery model must tolerate, and lost responses to clients that retry. Clocks do not
/// drift.
pub fn all() -> Faults {
    Faults {
        families: Family::crash_recovery_with_retries(),
        named: vec![],
        down_at_most: None,
        drift_ppb: 0,
    }
}

/// No faults. Only the order of events is random.
pub const fn none() -> Faults {
    Faults { families: vec![], named: vec![], down_at_most: None, drift_ppb: 0 }
}

impl Faults {
    /// Removes a group of faults.
    #[must_use]
    pub fn except(mut self, group: Group) -> Self {
        self.families.retain(|family| family.traits().group != Some(group));
        self.named.retain(|named| *named != group);
        self
    }

    /// Adds a group of faults.
    #[must_use]
    pub fn and(self, group: Group) -> Self {
        let mut faults = self.except(group);
        let is_in = |family: &Family| family.traits().group == Some(group);
        faults.families.extend(Family::ALL.into_iter().filter(is_in));
        faults.named.push(group);
        faults
    }

    /// Sets how many nodes may be down, be paused or have a failing disk at the same time, all counted together. A node
    /// that has stopped after a failed sync, or that cannot start from a damaged disk, is down.
    #[must_use]
    pub const fn down_at_most(mut self, nodes: u32) -> Self {
        self.down_at_most = Some(nodes);
        self
    }

    /// Sets how much faster or slower than true time clocks may run, in parts per billion: `drift(ppm(200))`.
    #[must_use]
    pub const fn drift(mut self, ppb: u64) -> Self {
        self.drift_ppb = ppb;
        self
    }

    pub(super) const fn stated_limit(&self) -> Option<u32> {
        self.down_at_most
    }

    pub(super) fn named(&self) -> &[Group] {
        &self.named
    }

    /// How many nodes may stay down while the others must make progress.
    pub(super) fn down_for_good(&self, nodes: u32) -> u32 {
        self.down_at_most.unwrap_or_else(|| nodes.saturating_sub(1) / 2)
    }

    fn down_at_once(&self, nodes: u32) -> u32 {
        // A minority of one or two nodes is empty, and a test without any crash would not test recovery.
        self.down_at_most.unwrap_or_else(|| self.down_for_good(nodes).max(1))
    }

    /// Returns an error if the stated limit rules out a whole group that the test names.
    pub(super) fn check_limit(&self) -> Result<(), String> {
        let needs_node = |group: &&Group| matches!(group, Group::Crash | Group::Amnesia);
        match self.named.iter().find(needs_node) {
            Some(group) if self.down_at_most == Some(0) => Err(format!(
                "`.faults` names `{group:?}`, but `.down_at_most(0)` lets no node go down: raise the limit, or leave `{group:?}` out"
            )),
            _ => Ok(()),
        }
    }

    /// A sentence about a named fault that cannot happen to so few nodes.
    pub(super) fn warning(&self, nodes: u32) -> Option<&'static str> {
        let is_impossible = nodes == 1 && self.named.contains(&Group::Partition);
        is_impossible.then_some("`.faults` names `Partition`, but one node cannot be partitioned")
    }

    pub(super) fn model(&self, nodes: u32) -> FaultModel {
        // A rare path is correct behaviour, so every design must bear it, whatever its faults.
        let mut families = self.families.clone();
        if !families.contains(&Family::Buggify) {
            families.push(Family::Buggify);
        }
        FaultModel {
            families,
            down_at_most: self.down_at_once(nodes),
            drift_ppb: self.drift_ppb,
            bears_harsh: false,
        }
    }

    /// The model of one group. A minority of it may be down, and at least one node.
    pub(super) fn model_of_group(&self, nodes: u32) -> FaultModel {
        FaultModel { down_at_most: self.down_at_once(nodes).min(nodes), ..self.model(nodes) }
    }

    /// How many nodes of a group may stay down while the others must make progress. One must remain.
    pub(super) fn lost_by_group(&self, nodes: u32) -> u32 {
        if self.has(Group::Crash) { self.down_for_good(nodes).min(nodes - 1) } else { 0 }
    }

    fn has(&self, group: Group) -> bool {
        self.families.iter().any(|family| family.traits().group == Some(group))
    }

    /// These faults of the network, with the faults of nodes that any of `others` has.
    pub(super) fn with_nodes_of(&self, others: &[&Self]) -> Self {
        let is_included = |family: &Family| match family.traits().group {
            Some(group) if !OF_NETWORK.contains(&group) => others.iter().any(|it| it.has(group)),
            _ => self.families.contains(family),
        };
        let mut named = self.named.clone();
        for group in others.iter().flat_map(|other| &other.named) {
            if !named.contains(group) {
                named.push(*group);
            }
        }
        Self {
            families: Family::ALL.into_iter().filter(is_included).collect(),
            named,
            down_at_most: self.down_at_most,
            drift_ppb: others.iter().map(|other| other.drift_ppb).max().unwrap_or(0),
        }
    }

    /// Returns an error if these faults of a group say something that only the `common` faults of its test can decide.
    pub(super) fn check_within(&self, common: &Self) -> Result<(), String> {
        // Only `all` has families of no group.
        let began_with_all = self.families.iter().any(|family| family.traits().group.is_none());
        for group in OF_NETWORK {
            let is_stated = self.named.contains(&group) || (began_with_all && !self.has(group));
            if is_stated && self.has(group) != common.has(group) {
                return Err(format!(
                    "`{group:?}` is a fault of the network, which all groups share: set it with `.faults`"
                ));
            }
        }
        if let Some(own) = self.down_at_most
            && let Some(total) = common.down_at_most
            && own > total
        {
            return Err(format!(
                "{own} nodes may be down, but `.faults` allows only {total} of all groups together: raise that limit"
            ));
        }
        self.check_limit()
    }

    /// The random faults between two times. Families that this model does not have are switched off.
    pub(super) fn swarm(&self, from: SimTime, until: SimTime) -> Swarm {
        let mut swarm = Swarm::new(from, until);
        for family in &self.families {
            match family.traits().drawn {
                Drawn::Count { usual, .. } => drop(swarm.counts.insert(*family, usual)),
                Drawn::Share { usual, .. } => {
                    let share = Probability::ratio(usual, 100);
                    swarm.shares.insert(*family, share);
                }
                Drawn::Otherwise => {}
            }
        }
        Swarm {
            outage: Duration::from_millis(500),
            delay: Duration::from_millis(20),
            drift_ppb: self.drift_ppb,
            workload: true,
            buggify: true,
            ..swarm
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_claim_has_what_it_says_and_nothing_else() {
        let claim = all().except(Group::Disk).and(Group::Amnesia).down_at_most(1).drift(200_000);
        let model = claim.model(5);
        assert_eq!((model.down_at_most, model.drift_ppb), (1, 200_000));
        assert!(model.families.contains(&Family::Amnesia));
        assert!(model.families.iter().all(|family| family.traits().group != Some(Group::Disk)));
        let swarm = claim.swarm(SimTime::ZERO, SimTime::from_nanos(1));
        assert!(swarm.counts.contains_key(&Family::Crash));
        assert!(!swarm.counts.contains_key(&Family::DiskFull));
        assert_eq!(all().model(5).down_at_most, 2);
        assert_eq!([1, 2].map(|nodes| all().model(nodes).down_at_most), [1, 1]);
        assert_eq!(none().model(3).families, [Family::Buggify]);
    }
}
