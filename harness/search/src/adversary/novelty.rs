//! Tells rare steps from common ones, by what is visible of any node: roles, epochs, and the kinds of inputs and effects.
//! After Gulcan et al., "Model-Guided Fuzzing of Distributed Systems", OOPSLA 2025.

use std::collections::BTreeSet;

use orrery_run::verdict::Report;
use orrery_sim::erased::AnyNode;
use orrery_sim::predicate::EventKind;
use orrery_sim::world::facts;
use orrery_sim::{Node, NodeId, World};

/// The number of counters. Features that share one look more common than they are.
const COUNTERS: usize = 1 << 16;

/// What a node showed after its last step.
#[derive(Clone, Copy, Default)]
struct NodeSummary {
    /// The number of that event.
    event: u64,
    role: u64,
    epoch: u64,
    /// The signature of its last step that had an effect.
    step: u64,
    /// The signature of its rarest step.
    rarest: u64,
}

/// What each node of one run showed after its last step.
#[derive(Clone)]
pub(crate) struct NodeSummaries(Vec<NodeSummary>);

impl NodeSummaries {
    pub(crate) fn new(nodes: u32) -> Self {
        Self(vec![NodeSummary::default(); nodes as usize])
    }

    /// The number of the last event that the node handled.
    pub(crate) fn event(&self, id: NodeId) -> u64 {
        self.0[id.index()].event
    }

    /// The hash of the role that the node had after it.
    pub(crate) fn role(&self, id: NodeId) -> u64 {
        self.0[id.index()].role
    }

    pub(crate) fn epoch(&self, id: NodeId) -> u64 {
        self.0[id.index()].epoch
    }

    /// The signatures of the node's last step that had an effect, and of its rarest one.
    pub(crate) fn steps(&self, id: NodeId) -> [u64; 2] {
        let NodeSummary { step, rarest, .. } = self.0[id.index()];
        [step, rarest]
    }
}

/// A step, alone or with the one before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Feature(u32);

/// Remembers the [`hash`] of names by their address and length. Roles and the names of a world's facts are constants, so an
/// address never has two texts.
struct HashCache([(usize, usize, u64); 256]);

impl HashCache {
    #[inline]
    fn of(&mut self, name: &str) -> u64 {
        let address = name.as_ptr().addr();
        let (known_address, known_length, known_hash) =
            &mut self.0[(mix(0, address as u64) >> 56) as usize];
        if *known_address != address || *known_length != name.len() {
            *known_address = address;
            *known_length = name.len();
            *known_hash = hash(name);
        }
        *known_hash
    }
}

/// How often the runs of one campaign have shown each feature.
pub(crate) struct Novelty {
    counts: Vec<u16>,
    hashes: HashCache,
    /// The signatures of all steps.
    pub steps: BTreeSet<u32>,
    /// The number of observed steps, with repetitions.
    pub observed: u64,
    /// Each signature, with the number of observed steps when it first appeared.
    pub first_seen: Vec<(u32, u64)>,
    /// The messages, roles and probes that were reached, as predicates name them: `send Ping`.
    pub reached: BTreeSet<String>,
}

impl Novelty {
    pub(crate) fn new() -> Self {
        Self {
            counts: vec![0; COUNTERS],
            hashes: HashCache([(0, 0, 0); 256]),
            steps: BTreeSet::new(),
            observed: 0,
            first_seen: vec![],
            reached: BTreeSet::new(),
        }
    }

    pub(crate) fn count(&self, feature: Feature) -> u16 {
        self.counts[feature.0 as usize % COUNTERS]
    }

    /// Counts the last step of a world that traces, and returns its rarest feature. `lateness` describes how old the
    /// step's message was.
    pub(crate) fn observe(
        &mut self,
        world: &World<AnyNode>,
        summaries: &mut NodeSummaries,
        lateness: u64,
    ) -> Option<Feature> {
        let id = world.last().handled_by?;
        let before = summaries.0[id.index()];
        let (role, epoch) =
            world.node(id).map_or((0, 0), |node| (self.hashes.of(node.role()), node.epoch()));
        // The same kind of fact counts once, so a message to two peers is like one to four. `kinds` is a Bloom filter.
        let mut kinds = [0_u64; 2];
        let mut fact_count = 0;
        facts(world, &mut |fact| {
            let kind = mix(self.hashes.of(fact.kind.word()), self.hashes.of(fact.name));
            kinds[0] |= 1 << (kind >> 58);
            kinds[1] |= 1 << (kind >> 52 & 63);
            fact_count += 1;
        });
        let waits = world.waiting_for_disk(id).next().is_some();
        let flags = u64::from(epoch != before.epoch) | u64::from(waits) << 1 | lateness << 2;
        let step = [role, kinds[0], kinds[1], flags].into_iter().fold(before.role, mix);

        // The input itself is one fact. A node that has ignored it keeps its previous step as context.
        let has_effect = fact_count > 1 || role != before.role;
        let alone = feature(step, 0);
        let features = [alone, feature(step, before.step)];
        let is_rarest = has_effect
            && (before.rarest == 0 || self.count(alone) <= self.count(feature(before.rarest, 0)));
        summaries.0[id.index()] = NodeSummary {
            event: world.events(),
            role,
            epoch,
            step: if has_effect { step } else { before.step },
            rarest: if is_rarest { step } else { before.rarest },
        };
        for feature in features {
            let count = &mut self.counts[feature.0 as usize % COUNTERS];
            *count = count.saturating_add(1);
        }
        self.observed += 1;
        // Names are strings, so they are collected only for a new step.
        if self.count(alone) <= 2 && self.steps.insert(alone.0) {
            self.first_seen.push((alone.0, self.observed));
            self.record_reached(world, id);
        }
        features.into_iter().min_by_key(|feature| self.count(*feature))
    }

    /// Adds the messages and probes of a run that was not observed.
    pub(crate) fn note_report(&mut self, report: &Report) {
        let probes = report.probes.iter().filter(|(_, count)| **count > 0);
        self.reached.extend(probes.map(|(name, _)| named(EventKind::Probe, name)));
        let sent = report.message_kinds.iter().filter(|(_, count)| count.sent > 0);
        self.reached.extend(sent.map(|(name, _)| named(EventKind::Send, name)));
    }

    /// Adds the messages, the probes and the role of the last step.
    fn record_reached(&mut self, world: &World<AnyNode>, id: NodeId) {
        let mut add = |kind: EventKind, name: &str| {
            self.reached.insert(named(kind, name));
        };
        facts(world, &mut |fact| {
            if matches!(fact.kind, EventKind::Send | EventKind::Probe) {
                add(fact.kind, fact.name);
            }
        });
        if let Some(node) = world.node(id) {
            add(EventKind::Become, node.role());
        }
    }
}

/// The name of a message, role or probe in [`Novelty::reached`].
pub(crate) fn named(kind: EventKind, name: &str) -> String {
    format!("{} {name}", kind.word())
}

fn feature(step: u64, context: u64) -> Feature {
    Feature((mix(step, context) >> 32) as u32)
}

/// Adds a word to a hash. The high bits of the result are mixed best.
pub(crate) fn mix(hash: u64, word: u64) -> u64 {
    (hash.rotate_left(23) ^ word).wrapping_add(1).wrapping_mul(0x9e37_79b9_7f4a_7c15)
}

pub(crate) fn hash(name: &str) -> u64 {
    name.bytes().map(u64::from).fold(0, mix)
}
