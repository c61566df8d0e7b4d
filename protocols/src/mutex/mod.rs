//! Distributed mutual exclusion: at most one process is in its critical section, and every request is granted.
//!
//! **Sources:** each algorithm has a file that names its paper. `process.rs` has the workload that they share.
//!
//! **System model:** asynchronous; no process crashes, and no message is lost or duplicated. Only Maekawa's algorithm
//! needs FIFO links.

mod central;
mod cost;
mod invariants;
mod lamport;
mod maekawa;
mod outcome;
mod process;
mod raymond;
mod ricart_agrawala;
mod suzuki_kasami;
mod units;

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantNames;

use orrery_sim::base::Base;
use orrery_sim::registration::{FaultModel, Measurements, NodeLimit, NoteEntry, Statistic};
use orrery_sim::{
    Bug, Duration, DurationRange, Monitor, NodeId, Registration, Topology, Vocabulary, WorldRef,
    protocol,
};

use crate::shared::kit::{check_durations, check_nodes, count, only_delays, time};
use cost::Ctx;
pub use maekawa::quorum;
use process::{Note, Phase, Process, Timer, Wire};

/// The central server, the root of Raymond's tree, and the first holder of a token.
const FIRST: NodeId = NodeId(1);

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mutex;

/// An algorithm for mutual exclusion.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Algorithm {
    /// `n1` grants the lock to the others.
    #[serde(alias = "central-server")]
    Central,
    /// Every process keeps a copy of the queue of requests.
    Lamport,
    /// A process needs a reply from all others.
    RicartAgrawala,
    /// A process locks a quorum.
    Maekawa,
    /// A process asks all others for the token.
    SuzukiKasami,
    /// Requests and the token travel along a tree.
    Raymond,
}

/// When processes request the critical section.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Contention {
    /// One after the other, `turn` apart.
    Low,
    /// First `stagger` apart, and then again as soon as they exit.
    High,
    /// After a pause that is drawn from `think`.
    Random,
}

/// The parameters that a scenario may set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct Parameters {
    /// The algorithm.
    pub algorithm: Algorithm,
    /// When processes request the critical section.
    pub contention: Contention,
    /// The processes that request it, in order. If empty, all do, from `n2` on and with `n1` last.
    pub requesters: Vec<NodeId>,
    /// How often each of them enters.
    pub entries: u32,
    /// How long a process stays in the critical section.
    pub hold: Duration,
    /// The time between two requests under low contention.
    pub turn: Duration,
    /// The time between the first requests under high contention.
    pub stagger: Duration,
    /// The pause before a request under random contention.
    pub think: DurationRange,
}

impl Default for Parameters {
    fn default() -> Self {
        Self {
            algorithm: Algorithm::RicartAgrawala,
            contention: Contention::High,
            requesters: vec![],
            entries: 1,
            hold: Duration::from_millis(10),
            turn: Duration::from_secs(1),
            stagger: Duration::from_millis(2),
            think: DurationRange::new(Duration::ZERO, Duration::from_millis(100)),
        }
    }
}

impl Parameters {
    /// The place of a process among the requesters; `None` if it makes no requests.
    fn place(&self, id: NodeId, nodes: u32) -> Option<u64> {
        if !self.requesters.is_empty() {
            self.requesters.iter().position(|requester| *requester == id).map(|place| place as u64)
        } else if id == FIRST {
            (self.algorithm != Algorithm::Central).then_some(u64::from(nodes - 1))
        } else {
            Some(u64::from(id.0 - 2))
        }
    }
}

protocol!(Mutex { Config = Parameters, Message = Wire, Timer = Timer, Note = Note });

impl Registration for Mutex {
    type Node = Process;
    type Parameters = Parameters;

    const NAME: &'static str = "mutex";
    const SUMMARY: &'static str = "mutual exclusion by a server, timestamps, quorums or a token";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: Phase::VARIANTS,
        messages: &[
            "Request",
            "Grant",
            "Ack",
            "Reply",
            "Locked",
            "Failed",
            "Inquire",
            "Relinquish",
            "Privilege",
            "Release",
        ],
        timers: Timer::VARIANTS,
        notes: &["Requested", "Deferred", "Entered", "Exited"],
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = &[
        ricart_agrawala::C1,
        ricart_agrawala::C2,
        lamport::C3,
        suzuki_kasami::C4,
        maekawa::C5,
        central::C20,
        raymond::C21,
        suzuki_kasami::C22,
    ];
    const PROBES: &'static [&'static str] = &[];
    const BASE: Option<&'static Base> = Some(&units::BASE);
    const STATISTICS: &'static [Statistic] = &[
        count("entries", "entries into the critical section"),
        Statistic {
            scale: 1_000_000,
            ..count("messages_per_entry", "the mean number of messages of a finished request")
        },
        time("synchronisation_delay", "mean time from an exit to the entry of a waiting process"),
        time("waiting_time", "mean time from a request to its entry"),
    ];
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("Mutual Exclusion", "At most one process is in the critical section."),
        ("Every Request Granted", "No process still waits when no event is pending."),
        ("Timestamp Order", "With `lamport` and `ricart-agrawala`, processes enter in the order of their timestamps."),
        ("One Token", "With `suzuki-kasami` and `raymond`, at most one process has the token."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Parameters>, String> {
        let Parameters { algorithm, ref requesters, hold, turn, stagger, think, .. } = *parameters;
        check_nodes("requesters", requesters, nodes)?;
        check_durations(&[
            ("hold", hold),
            ("turn", turn),
            ("stagger", stagger),
            ("think", think.max),
        ])?;
        if parameters.entries == 0 {
            return Err("`entries` is 0: write at least 1".into());
        }
        if algorithm == Algorithm::Central && (nodes < 2 || requesters.contains(&FIRST)) {
            return Err("n1 is the central server and makes no requests: use at least 2 nodes, and `requesters` from n2 on".into());
        }
        Ok(vec![parameters.clone(); nodes as usize])
    }

    /// With Suzuki and Kasami's algorithm, a pair of nodes takes 8 bytes.
    fn node_limit(parameters: &Parameters) -> NodeLimit {
        if parameters.algorithm == Algorithm::SuzukiKasami {
            return NodeLimit::Always(50_000);
        }
        NodeLimit::None
    }

    fn needed_topology(parameters: &Parameters) -> Option<Topology> {
        Some(match parameters.algorithm {
            Algorithm::Central => Topology::Star,
            Algorithm::Raymond => Topology::Tree { arity: 2 },
            Algorithm::Lamport
            | Algorithm::RicartAgrawala
            | Algorithm::Maekawa
            | Algorithm::SuzukiKasami => Topology::Clique,
        })
    }

    fn monitors(parameters: &Parameters, _nodes: u32) -> Vec<Box<dyn Monitor<Process>>> {
        invariants::of(parameters.algorithm)
    }

    fn is_measured(note: &Note) -> bool {
        !matches!(note, Note::Deferred { .. })
    }

    fn measure(world: WorldRef<'_, Process>, notes: &[NoteEntry<Self>]) -> Measurements {
        let (mut requested, mut last_exit) = (BTreeMap::new(), None);
        let (mut waits, mut delays) = (vec![], vec![]);
        for entry in notes {
            let since = |time| u128::from(entry.time.since(time).as_nanos());
            match entry.note {
                Note::Requested => _ = requested.insert(entry.node, entry.time),
                Note::Exited => last_exit = Some(entry.time),
                Note::Entered => {
                    let Some(request) = requested.remove(&entry.node) else { continue };
                    waits.push(since(request));
                    delays.extend(last_exit.filter(|exit| request < *exit).map(since));
                }
                Note::Deferred { .. } => {}
            }
        }
        let ratio = |sum: u128, count: usize| i64::try_from(sum.checked_div(count as u128)?).ok();
        let (messages, finished) = cost::of_finished(world, notes);
        vec![
            ("entries", waits.len().try_into().ok()),
            ("messages_per_entry", ratio(u128::from(messages) * 1_000_000, finished as usize)),
            ("synchronisation_delay", ratio(delays.iter().sum(), delays.len())),
            ("waiting_time", ratio(waits.iter().sum(), waits.len())),
        ]
    }

    fn describe_outcome(world: WorldRef<'_, Process>, notes: &[NoteEntry<Self>]) -> Vec<String> {
        outcome::describe(world, notes)
    }

    fn fault_model(_parameters: &Parameters, nodes: u32) -> FaultModel {
        only_delays(nodes)
    }

    fn is_core(_parameters: &Parameters, nodes: u32, set: &[NodeId]) -> bool {
        set.len() == nodes as usize
    }
}
