//! What the library claims, as property tests.

use std::collections::BTreeSet;

use orrery_harness::property::prelude::*;
use orrery_sim::{Node as _, NodeId, Replayed};

use crate::protocol::{Feature, Operation, Output, Precaution, Settings};
use crate::server::Server;

pub type Test = PropertyTest<Replayed<Server>>;
type World<'a> = Seen<'a, Replayed<Server>>;

const NODES: u32 = 4;
/// The most entries by which a member may lag behind a busy leader.
const LAG: u64 = 10;

/// Each run draws some of these. `BatchAppend` is left out because of a bug.
const FEATURES: [Feature; 6] = [
    Feature::PreVote,
    Feature::CheckQuorum,
    Feature::AsyncReady,
    Feature::LargeMessages,
    Feature::DelayedReady,
    Feature::SkipBcastCommit,
];

/// A check fails unless each of these happens in some run.
const MILESTONES: [&str; 9] = [
    "a learner is promoted",
    "a joint configuration is left automatically",
    "a joint configuration is left explicitly",
    "a leader loses its vote",
    "a transfer begins an election",
    "a snapshot is installed",
    "a snapshot fails",
    "a node restarts from a snapshot",
    "a follower serves a read",
];

/// How a test differs from the usual one.
#[derive(Clone, Default)]
pub struct Variant {
    omitted: BTreeSet<Precaution>,
    /// Features that every run has.
    features: BTreeSet<Feature>,
    /// The administrative requests, in place of the usual ones.
    requests: Option<Vec<Operation>>,
}

impl Variant {
    pub fn without(precaution: Precaution) -> Self {
        Self { omitted: [precaution].into(), ..Self::default() }
    }

    pub fn with(feature: Feature) -> Self {
        Self { features: [feature].into(), ..Self::default() }
    }

    pub fn requests(self, requests: impl Into<Vec<Operation>>) -> Self {
        Self { requests: Some(requests.into()), ..self }
    }

    fn settings(self) -> impl Strategy<Value = Settings> {
        let log_limits = prop_oneof![Just(1), Just(5), Just(100)];
        let choices = any::<[bool; FEATURES.len()]>();
        (1..=u64::from(NODES), log_limits, choices).prop_map(move |(voters, log_limit, choices)| {
            let drawn = FEATURES.into_iter().zip(choices).filter(|(_, is_on)| *is_on);
            let mut features = self.features.clone();
            features.extend(drawn.map(|(feature, _)| feature));
            Settings { voters, log_limit, features, omitted: self.omitted.clone() }
        })
    }
}

/// Unlike `.workload`, this leaves no run without writes, in which the goals could not be reached.
fn operations() -> impl Strategy<Value = Operation> {
    let key = || prop_oneof![Just("a"), Just("b")].prop_map(String::from);
    prop_oneof![
        (key(), 0..1_000_u64).prop_map(|(key, value)| Operation::Put { key, value }),
        key().prop_map(|key| Operation::Get { key }),
    ]
}

/// `RequestSnapshot` is left out because of a bug that blocks the cluster.
fn usual_requests() -> [Operation; 8] {
    let node = NodeId(1);
    [
        Operation::AddVoter(node),
        Operation::AddLearner(node),
        Operation::Remove(node),
        Operation::Replace { voters: vec![node], learners: vec![node] },
        Operation::EnterJoint { voters: vec![node], learners: vec![node] },
        Operation::LeaveJoint,
        Operation::Transfer(node),
        Operation::Compact,
    ]
}

/// Nothing wrong happens under all faults of the crash-recovery model, while the members change.
#[track_caller]
pub fn safety(variant: Variant) -> Test {
    let usual = Settings { voters: 3, log_limit: 100, ..Settings::default() };
    let requests = variant.requests.clone().unwrap_or_else(|| usual_requests().into());
    let test = orrery_harness::sweep::<Replayed<Server>>(usual)
        .configs(variant.settings())
        .nodes(NODES)
        .clients(4, operations())
        .administration(requests)
        .members(["members.voters", "members.outgoing"])
        .faults(faults::all())
        .faults_for(secs(3))
        .linearizable(model::kv())
        .one_per_epoch("leader")
        .agrees_on_state("store", "applied")
        .agrees_on_state("members", "applied")
        .never_decreases(["term", "commit"]);
    MILESTONES.into_iter().fold(test, |test, milestone| {
        test.sometimes(milestone, move |w| w.up().any(|node| node.reached.contains(milestone)))
    })
}

/// The cluster is safe, and works again after the faults.
#[track_caller]
pub fn liveness(variant: Variant) -> Test {
    // Ten times the longest election timeout, because several elections in a row can fail.
    let limit = secs(5);
    let settings = variant.clone().settings().prop_map(|mut settings| {
        // Without one of these two, a removed node may depose every leader.
        if !settings.has(Feature::PreVote) {
            settings.features.insert(Feature::CheckQuorum);
        }
        settings
    });
    safety(variant)
        .configs(settings)
        .converges(["members"], limit)
        .recurs_after_heal("clients are served", limit, |w| {
            w.history().answered_since_heal().any(|answer| answer.output == Output::Written)
        })
        .recurs_after_heal_with_reason("the members keep up", limit, keep_up)
}

/// Unlike `.converges`, this also sees the learners.
fn keep_up(w: &World<'_>) -> Result<(), String> {
    let leaders = w.up().filter(|node| node.role() == "leader");
    let leader = leaders.max_by_key(|node| node.epoch()).ok_or("there is no leader")?;
    if leader.members.auto_leave {
        return Err("the leader has not left its joint configuration".into());
    }
    for id in leader.members.all() {
        if let Some(member) = w.node(id as u32)
            && member.applied + LAG < leader.applied
        {
            return Err(format!("n{id} has applied {} of {}", member.applied, leader.applied));
        }
    }
    Ok(())
}
