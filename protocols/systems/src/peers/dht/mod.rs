//! Distributed hash tables: nodes and keys have identifiers, and a look-up finds the nodes that store a key's value.
//! A node that crashes or leaves loses its tables and values, and joins again with the same identifier.
//!
#![doc = include_str!("details.md")]

mod calls;
mod chord;
mod directory;
mod invariants;
mod kademlia;
mod lookup;
mod peer;
mod statistics;
mod store;
mod units;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use orrery_protocols::shared::kit::{check_durations, only_delays};
use orrery_sim::base::Base;
use orrery_sim::ledger::Family;
use orrery_sim::registration::{FaultModel, Measurements, NoteEntry, Statistic};
use orrery_sim::{
    Bug, Context, Duration, Monitor, Registration, Topology, Vocabulary, WorldRef, protocol,
};

use crate::numbers::check_range;
use crate::prelude::TIMER;
use peer::{Message, Note, Peer, Timer};

type Ctx<'a> = Context<'a, Dht>;

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Dht;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
enum Algorithm {
    Chord,
    Kademlia,
}

/// The parameters that a scenario may set.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// The routing algorithm: `chord` or `kademlia`.
    algorithm: Algorithm,
    /// The length of identifiers. If absent, it follows from the number of nodes.
    bits: Option<u32>,
    /// Whether every identifier has a node.
    full: bool,
    /// The number of look-ups. The nodes make them in turns.
    lookups: u32,
    /// The time over which the look-ups are spread.
    span: Duration,
    /// The number of nodes that join later, one per `period`. They are the last nodes. The others start with complete tables.
    joiners: u32,
    /// The time between two rounds in which a node repairs its tables.
    period: Duration,
    /// How long a node waits for a response.
    timeout: Duration,
    /// Whether Chord's nodes have finger tables. Otherwise a look-up walks from successor to successor.
    fingers: bool,
    /// The size of Kademlia's buckets, k.
    bucket: u32,
    /// The number of nodes that a Kademlia look-up asks at a time, among the k closest.
    alpha: u32,
    /// The number of values that the nodes put at the start. There is at most one for each identifier.
    values: u32,
    /// The number of gets of random values. They are spread over `span`, from the first second on.
    gets: u32,
    /// The number of nodes that store a value. If absent, it is 3 for Chord and `bucket` for Kademlia.
    replicas: Option<u32>,
    /// Whether values move to nodes that join, and are copied again in each period.
    repair: bool,
    /// The mean of the exponential time for which a node stays, from the first second on. If absent, no node leaves.
    session: Option<Duration>,
    /// How long a node that has left stays away.
    downtime: Duration,
}

impl Default for Parameters {
    fn default() -> Self {
        let [span, period, timeout] = [3_000, 500, 50].map(Duration::from_millis);
        let (algorithm, lookups, bucket) = (Algorithm::Chord, 100, 2);
        Self {
            algorithm,
            bits: None,
            full: false,
            lookups,
            span,
            joiners: 0,
            period,
            timeout,
            fingers: true,
            bucket,
            alpha: 1,
            values: 0,
            gets: 0,
            replicas: None,
            repair: true,
            session: None,
            downtime: Duration::from_secs(1),
        }
    }
}

impl Parameters {
    /// The length of identifiers. Chord's are short by default, so that people can follow a look-up.
    fn bits(&self, nodes: u32) -> u32 {
        let least = nodes.next_power_of_two().ilog2().max(1);
        let usual = if self.algorithm == Algorithm::Chord { (2 * least).max(8) } else { 32 };
        self.bits.unwrap_or(if self.full { least } else { usual })
    }

    fn replicas(&self) -> usize {
        let usual = if self.algorithm == Algorithm::Chord { 3 } else { self.bucket };
        self.replicas.unwrap_or(usual) as usize
    }

    fn values(&self, nodes: u32) -> u32 {
        self.values.min(1 << self.bits(nodes).min(31))
    }

    /// The key of a value, by Fibonacci hashing. The factor is odd, so different values have different keys.
    fn key(&self, value: u32, nodes: u32) -> u64 {
        let factor = 0x9E37_79B9_7F4A_7C15_u64 >> (64 - self.bits(nodes)) | 1;
        factor.wrapping_mul(u64::from(value) + 1) & self.mask(nodes)
    }

    /// The highest identifier.
    fn mask(&self, nodes: u32) -> u64 {
        u64::MAX >> (64 - self.bits(nodes))
    }
}

protocol!(Dht {
    Config = Parameters,
    Message = Message,
    Timer = Timer,
    // The number from which `n1` derives all identifiers.
    Record = u64,
    Note = Note,
});

impl Registration for Dht {
    type Node = Peer;
    type Parameters = Parameters;

    const NAME: &'static str = "dht";
    const SUMMARY: &'static str = "the distributed hash tables Chord and Kademlia";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["outside", "joining", "member"],
        messages: <Message as strum::VariantNames>::VARIANTS,
        timers: &["Hello", "Lookup", "Maintain", "Call", "Put", "Get", "Leave"],
        notes: <Note as strum::VariantNames>::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] =
        &[chord::C10, kademlia::C11, chord::Y80, chord::Y81, kademlia::Y82, store::Y87];
    const PROBES: &'static [&'static str] = &[];
    const BASE: Option<&'static Base> = Some(&units::BASE);
    const STATISTICS: &'static [Statistic] = statistics::ALL;
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("One Ordered Ring", "In Chord, every member has a running successor, and these successors form one cycle that goes around the ring once."),
        ("Ideal Ring", "Once Chord has settled, every node knows its true successor and predecessor."),
        ("Correct Owner", "Once Chord has settled, a look-up finds the true owner of its key."),
        ("Closest Nodes", "Once Kademlia has settled, a look-up finds the `bucket` nodes that are closest to its key."),
        ("Live Contacts Stay", "Kademlia evicts a contact only after that contact has failed to answer."),
        ("Copied Before Deleted", "A node deletes a value only when `replicas` other nodes have stored it."),
        ("Values At Their Owners", "Once the network has settled, a get finds each value that has survived. In the end, exactly the owners of a value \
            have it."),
        ("Journal Assertions", "A restart would restore what a node has in memory."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Parameters>, String> {
        let Parameters { span, period, timeout, full, .. } = *parameters;
        check_range("nodes", nodes, 1..=1 << 17)?;
        let bits = parameters.bits(nodes);
        check_range("bits", bits, nodes.next_power_of_two().ilog2().max(1)..=64)?;
        check_range("lookups", parameters.lookups, 1..=1_000_000)?;
        check_range("joiners", parameters.joiners, 0..=nodes - 1)?;
        check_range("bucket", parameters.bucket, 1..=((1 << 21) / nodes).min(256))?;
        check_range("alpha", parameters.alpha, 1..=256)?;
        check_range("values", parameters.values, 0..=100_000)?;
        check_range("gets", parameters.gets, 0..=1_000_000)?;
        let (most, limit) = match parameters.algorithm {
            Algorithm::Chord => (chord::SUCCESSORS, "the length of a successor list"),
            Algorithm::Kademlia => (parameters.bucket as usize, "which is `bucket`"),
        };
        check_range("replicas", parameters.replicas(), 1..=most)
            .map_err(|why| format!("{why}, {limit}"))?;
        parameters.session.map_or(Ok(()), |session| check_range("session", session, TIMER))?;
        check_range("downtime", parameters.downtime, TIMER)?;
        check_durations(&[("span", span), ("period", period), ("timeout", timeout)])?;
        if period.min(timeout) < Duration::from_millis(1) {
            return Err("`period` or `timeout` is too short: write at least `1ms`".into());
        }
        let size = 1_u128 << bits;
        if full && size != nodes.into() {
            return Err(format!(
                "`full` needs 2^bits nodes: with {bits} bits, write `nodes={size}`"
            ));
        }
        Ok(vec![*parameters; nodes as usize])
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Clique)
    }

    fn monitors(parameters: &Parameters, _nodes: u32) -> Vec<Box<dyn Monitor<Peer>>> {
        invariants::of(parameters)
    }

    fn measure(world: WorldRef<'_, Peer>, notes: &[NoteEntry<Self>]) -> Measurements {
        statistics::measure(world, notes)
    }

    fn describe_outcome(world: WorldRef<'_, Peer>, notes: &[NoteEntry<Self>]) -> Vec<String> {
        statistics::describe_outcome(world, notes)
    }

    /// Chord needs a live node in every successor list, so few nodes may be down at a time.
    fn fault_model(_: &Parameters, nodes: u32) -> FaultModel {
        let families = Family::CRASH_RECOVERY.to_vec();
        FaultModel { families, ..only_delays((nodes / 4).min(2)) }
    }
}
