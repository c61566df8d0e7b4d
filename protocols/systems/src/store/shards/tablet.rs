//! The state machine that a group replicates: versions, locks, and the ownership of shards.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::Serialize;

use orrery_sim::{OperationId, Sequence, WallTime, bug};

use crate::store::bugs::{NO_READ_LOCKS, READ_IGNORES_PREPARED};

use super::wire::{Attempt, Batch, Decision, Read, Refusal, Step, Version};
use super::{Ctx, Parameters};

/// The phase of a shard in a group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(super) enum Phase {
    /// The last owner that this group knows is another one.
    Away { owner: usize },
    /// The owner.
    Serving,
    /// Still serving, while the first `bulk` versions are copied.
    Copying { to: usize, bulk: usize },
    /// Refusing new work, until the locks are gone and the rest is copied.
    Frozen { to: usize },
}

#[derive(Clone, Debug, Serialize)]
pub(super) struct Shard {
    pub(super) phase: Phase,
    /// The number of moves so far, as far as this group took part in them.
    pub(super) epoch: u64,
    /// All appends, in the order in which they were applied. Every copy is a prefix of the owner's.
    pub(super) versions: Sequence<Version>,
}

/// A transaction that holds locks on the keys of its steps.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Prepared {
    pub(super) attempt: Attempt,
    timestamp: WallTime,
    pub(super) steps: Vec<Step>,
}

#[derive(Clone, Debug, Serialize)]
pub(super) struct Tablet {
    pub(super) shards: Vec<Shard>,
    pub(super) prepared: Vec<Prepared>,
    /// Every transaction that prepares from now on gets a higher timestamp.
    pub(super) floor: WallTime,
    /// The transactions that have committed here. They are used to detect a late duplicate of a `Prepare`. The log
    /// shows them.
    #[serde(skip)]
    committed: BTreeSet<OperationId>,
    /// The commit records of the transactions that this group coordinated. The log shows them.
    #[serde(skip)]
    pub(super) decisions: BTreeMap<OperationId, Arc<Decision>>,
}

impl Tablet {
    pub(super) fn new(parameters: &Parameters, group: usize) -> Self {
        let shard = |shard| {
            let owner = parameters.home(shard);
            let phase = if owner == group { Phase::Serving } else { Phase::Away { owner } };
            Shard { phase, epoch: 0, versions: Sequence::new() }
        };
        Self {
            shards: (1..=parameters.shards as usize).map(shard).collect(),
            prepared: vec![],
            floor: WallTime::from_nanos(0),
            committed: BTreeSet::new(),
            decisions: BTreeMap::new(),
        }
    }

    /// The sum of the key's bytes, modulo the number of shards. So `k1`, `k2`, .. take the shards in turn.
    pub(super) fn shard_of(&self, key: &str) -> usize {
        key.bytes().map(usize::from).sum::<usize>() % self.shards.len() + 1
    }

    /// Takes the locks and chooses a prepare timestamp (§4.2.1). A transaction never waits for a lock, so there is no
    /// deadlock.
    pub(super) fn prepare(
        &mut self,
        attempt: Attempt,
        steps: &[Step],
        ctx: &Ctx<'_>,
    ) -> Result<WallTime, Refusal> {
        if let Some(known) = self.prepared.iter().find(|known| known.attempt == attempt) {
            return Ok(known.timestamp);
        }
        if self.committed.contains(&attempt.id) {
            return Err(Refusal::Late);
        }
        self.check_ownership(steps)?;
        let conflict = |held: &Step, wanted: &Step| {
            let mut is_exclusive = held.is_write() || wanted.is_write();
            bug!(ctx, NO_READ_LOCKS, is_exclusive = held.is_write() && wanted.is_write());
            held.key() == wanted.key() && is_exclusive
        };
        if self.locks().any(|held| steps.iter().any(|wanted| conflict(held, wanted))) {
            return Err(Refusal::Locked);
        }
        let timestamp = WallTime::from_nanos(self.floor.as_nanos().saturating_add(1));
        self.prepared.push(Prepared { attempt, timestamp, steps: steps.to_vec() });
        Ok(timestamp)
    }

    /// Releases the locks of a transaction. With a timestamp, its appends take effect.
    pub(super) fn resolve(&mut self, attempt: Attempt, timestamp: Option<WallTime>) {
        let Some(place) = self.prepared.iter().position(|it| it.attempt == attempt) else { return };
        let steps = self.prepared.remove(place).steps;
        let Some(timestamp) = timestamp else { return };
        self.floor = self.floor.max(timestamp);
        self.committed.insert(attempt.id);
        for step in steps {
            if let Step::Append(_, key, value) = step {
                let shard = self.shard_of(&key);
                self.shards[shard - 1].versions.push(Version { key, value, timestamp });
            }
        }
    }

    /// Reads at a timestamp; `None` as long as a write at or below it can still appear (§4.1.3).
    pub(super) fn read_at(
        &self,
        timestamp: WallTime,
        steps: &[Step],
        ctx: &Ctx<'_>,
    ) -> Result<Option<Vec<Step>>, Refusal> {
        self.check_ownership(steps)?;
        let is_in_doubt = (self.prepared.iter())
            .filter(|prepared| prepared.timestamp <= timestamp)
            .flat_map(|prepared| &prepared.steps)
            .any(|held| held.is_write() && steps.iter().any(|step| step.key() == held.key()));
        let mut is_safe = timestamp <= self.floor && !is_in_doubt;
        bug!(ctx, READ_IGNORES_PREPARED, is_safe = timestamp <= self.floor);
        Ok(is_safe.then(|| self.evaluate(steps, Some(timestamp))))
    }

    /// Stores a batch of a shard that is moving here. The last batch makes this group the owner. Returns whether it did.
    pub(super) fn receive(&mut self, batch: &Batch) -> bool {
        let shard = &mut self.shards[batch.shard - 1];
        let is_expected = matches!(shard.phase, Phase::Away { .. }) && shard.epoch < batch.epoch;
        let known = shard.versions.len().checked_sub(batch.offset);
        let Some(known) = known.filter(|_| is_expected) else { return false };
        shard.versions.extend(batch.versions.iter().skip(known).cloned());
        if let Some(floor) = batch.floor {
            // Reads at the old group relied on its floor.
            self.floor = self.floor.max(floor);
            (shard.phase, shard.epoch) = (Phase::Serving, batch.epoch);
        }
        batch.floor.is_some()
    }

    pub(super) fn locks(&self) -> impl Iterator<Item = &Step> {
        self.prepared.iter().flat_map(|prepared| &prepared.steps)
    }

    fn check_ownership(&self, steps: &[Step]) -> Result<(), Refusal> {
        steps.iter().map(|step| self.shard_of(step.key())).try_for_each(|shard| {
            match self.shards[shard - 1].phase {
                Phase::Serving | Phase::Copying { .. } => Ok(()),
                Phase::Frozen { .. } => Err(Refusal::Frozen),
                Phase::Away { owner } => Err(Refusal::Moved { shard, to: owner }),
            }
        })
    }

    /// The steps with the results of their reads, up to a timestamp if one is given. A read sees earlier steps.
    pub(super) fn evaluate(&self, steps: &[Step], up_to: Option<WallTime>) -> Vec<Step> {
        let result = |(place, step): (usize, &Step)| {
            let Step::Read(_, key, _) = step else { return step.clone() };
            let stored = (self.shards[self.shard_of(key) - 1].versions.iter())
                .filter(|it| it.key == *key && up_to.is_none_or(|limit| it.timestamp <= limit))
                .map(|version| version.value);
            let written = steps[..place].iter().filter_map(|earlier| match earlier {
                Step::Append(_, written, value) if written == key => Some(*value),
                _ => None,
            });
            Step::Read(Read::Word, key.clone(), Some(stored.chain(written).collect()))
        };
        steps.iter().enumerate().map(result).collect()
    }
}
