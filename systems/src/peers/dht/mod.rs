//! Distributed hash tables: nodes and keys have identifiers, and a look-up finds the node that owns a key. Values are left
//! out. A node that crashes loses its tables, and joins again with the same identifier.

mod calls;
mod chord;
mod directory;
mod invariants;
mod kademlia;
mod peer;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use orrery_protocols::kit::{check_durations, only_delays};
use orrery_sim::ledger::Family;
use orrery_sim::registration::{FaultModel, NoteEntry, Statistic};
use orrery_sim::{Bug, Context, Duration, Monitor, Protocol, Registration, Vocabulary, WorldRef};

use crate::numbers::{check_range, decimal, ratio};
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
    /// The routing algorithm.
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
    /// How long a node waits for an answer.
    timeout: Duration,
    /// The size of Kademlia's buckets, k.
    bucket: u32,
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
            bucket,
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

    /// The highest identifier.
    fn mask(&self, nodes: u32) -> u64 {
        u64::MAX >> (64 - self.bits(nodes))
    }
}

impl Protocol for Dht {
    type Config = Parameters;
    type Message = Message;
    type Timer = Timer;
    /// The number from which `n1` derives all identifiers.
    type Record = u64;
    type Note = Note;
    type Operation = ();
    type Output = ();
}

impl Registration for Dht {
    type Node = Peer;
    type Parameters = Parameters;

    const NAME: &'static str = "dht";
    const SUMMARY: &'static str = "the distributed hash tables Chord and Kademlia";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["outside", "joining", "member"],
        messages: <Message as strum::VariantNames>::VARIANTS,
        timers: &["Hello", "Lookup", "Maintain", "Call"],
        notes: &["Found", "Joined", "Suspected", "Successor", "Evicted"],
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] =
        &[chord::C10, kademlia::C11, chord::Y80, chord::Y81, kademlia::Y82];
    const PROBES: &'static [&'static str] = &[];
    const STATISTICS: &'static [Statistic] = &[decimal("hops", "mean path length of a look-up")];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Parameters>, String> {
        let Parameters { span, period, timeout, full, .. } = *parameters;
        check_range("nodes", nodes, 1..=1 << 17)?;
        let bits = parameters.bits(nodes);
        check_range("bits", bits, nodes.next_power_of_two().ilog2().max(1)..=64)?;
        check_range("lookups", parameters.lookups, 1..=1_000_000)?;
        check_range("joiners", parameters.joiners, 0..=nodes - 1)?;
        check_range("bucket", parameters.bucket, 1..=((1 << 21) / nodes).min(256))?;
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

    fn monitors(parameters: &Parameters, _nodes: u32) -> Vec<Box<dyn Monitor<Peer>>> {
        invariants::of(parameters.algorithm)
    }

    fn statistics(_: WorldRef<'_, Peer>, notes: &[NoteEntry<Self>]) -> Vec<Option<i64>> {
        let add = |(sum, count), entry: &NoteEntry<Self>| match entry.note {
            Note::Found { hops, .. } => (sum + u64::from(hops), count + 1),
            _ => (sum, count),
        };
        let (hops, lookups) = notes.iter().fold((0, 0), add);
        vec![ratio(hops, lookups)]
    }

    /// Chord needs a live node in every successor list, so few nodes may be down at a time.
    fn fault_model(_: &Parameters, nodes: u32) -> FaultModel {
        let families = Family::CRASH_RECOVERY.to_vec();
        FaultModel { families, ..only_delays((nodes / 4).min(2)) }
    }
}
