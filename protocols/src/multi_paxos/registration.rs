//! The registration of Multi-Paxos.

use std::sync::Arc;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantNames;

use orrery_sim::base::Base;
use orrery_sim::buggify::Site;
use orrery_sim::client::Generator;
use orrery_sim::ledger::Family;
use orrery_sim::registration::{
    FaultModel, Measurements, Membership, NoteEntry, Statistic, Workload,
};
use orrery_sim::{
    Bug, Conformance, Duration, DurationRange, Monitor, NodeId, Registration, Summarize, Topology,
    Vocabulary, WorldRef,
};

use crate::shared::kv::{self, Administered, Administration as _};

use super::message::{Administration, Message};
use super::quorums::Quorums;
use super::server::{LeaseTerms, MultiPaxos, Note, Reads, Server, Settings, Timer};
use super::{bugs, invariants, sites, statistics};

/// Situations that a sweep should reach if its faults make them possible.
const PROBES: &[&str] = &[
    // A client asked again for a write that had taken effect.
    "answer-from-session",
    // A lagging replica received chosen commands.
    "caught-up",
    // A new leader filled a slot with a no-op, because a later one may have been decided.
    "gap-filled",
    // An acceptor refused a scout for the sake of a lease.
    "lease-refuses-scout",
    // A leader answered a read without a message to others.
    "read-by-lease",
    // A leader had a command and no slot for it.
    "window-full",
];

/// How reads are served.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ReadBy {
    /// Each read is a command with its own slot.
    Log,
    /// The leader serves a read after a phase 2 quorum has answered a round of heartbeats.
    #[default]
    Quorum,
    /// The leader serves reads locally while it has a lease, and after a round of heartbeats otherwise. Needs `lease`.
    Lease,
}

/// The parameters that a scenario may set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// How long a process waits for a leader before it sends a scout, drawn each time. Any value is
    /// safe, but processes preempt each other unless it is well above the latency.
    pub election_timeout: DurationRange,
    /// The interval of a leader's heartbeats and retries. It should be well below the election timeout.
    pub heartbeat: Duration,
    /// How many commands one message carries at most.
    pub max_commands: u32,
    /// How many slots a leader may be ahead of what it has performed. The papers call it α or WINDOW. A new
    /// configuration takes effect this many slots after the one in which it was chosen.
    pub alpha: u32,
    /// Which sets of acceptors are quorums: `"majority"`, `{ sizes = { phase_1 = 5, phase_2 = 2 } }`,
    /// `{ grid = { rows = 2, columns = 3 } }`, `{ weights = { weights = [2, 1, 1], phase_1 = 3, phase_2 = 2 } }`, or any sets that meet:
    /// `{ sets = { phase_1 = [["n1", "n2"], ["n2", "n3"]], phase_2 = [["n2"], ["n1", "n3"]] } }`.
    pub quorums: Quorums,
    /// The initial number of acceptors, from `n1` on; all processes if absent. The others are learners.
    pub acceptors: Option<u32>,
    /// How reads are served.
    pub reads: ReadBy,
    /// How long an acceptor makes no promise to others after it hears from a leader. No leases if absent.
    pub lease: Option<Duration>,
    /// The largest clock drift under which leases are safe, in parts per million.
    pub drift_bound_ppm: u32,
    /// A process writes a snapshot and discards its slots after this many slots; never if absent.
    pub snapshot_every: Option<u32>,
    /// A leader proposes to end a client's session after this long without a new operation; never if absent.
    pub session_timeout: Option<Duration>,
}

impl Default for Parameters {
    fn default() -> Self {
        Self {
            election_timeout: DurationRange::new(
                Duration::from_millis(150),
                Duration::from_millis(300),
            ),
            heartbeat: Duration::from_millis(50),
            max_commands: 64,
            alpha: 64,
            quorums: Quorums::Majority,
            acceptors: None,
            reads: ReadBy::Quorum,
            lease: None,
            drift_bound_ppm: 100_000,
            snapshot_every: None,
            session_timeout: None,
        }
    }
}

const MILLION: u64 = 1_000_000;

impl Parameters {
    fn check(&self, nodes: u32) -> Result<(), String> {
        let acceptors = self.acceptors.unwrap_or(nodes);
        let problem = if self.election_timeout.min == Duration::ZERO {
            "`election_timeout` begins at 0s: it needs a positive time, as in `150ms..300ms`"
        } else if self.heartbeat == Duration::ZERO {
            "`heartbeat` is 0s: it needs a positive time, such as `50ms`"
        } else if self.max_commands == 0 {
            "`max_commands` is 0: a message needs room for at least 1"
        } else if self.alpha == 0 {
            "`alpha` is 0: with a window of 1, one slot is decided after the other; with 0, none is"
        } else if acceptors == 0 || nodes < acceptors {
            return Err(format!(
                "`acceptors` is out of range: with {nodes} nodes it must be from 1 to {nodes}"
            ));
        } else if self.reads == ReadBy::Lease && self.lease.is_none() {
            "`reads = \"lease\"` needs a `lease`, such as `100ms`, below the election timeout"
        } else if MILLION <= u64::from(self.drift_bound_ppm) {
            "`drift_bound_ppm` is a million or more: no lease is safe with clocks that may stop"
        } else if self.snapshot_every == Some(0) {
            "`snapshot_every` is 0: a snapshot covers at least 1 slot"
        } else {
            let checked = self.quorums.check(&self.initial_members(nodes));
            return checked.map_err(|error| format!("`quorums`: {error}"));
        };
        Err(problem.to_owned())
    }

    /// The acceptors of the first configuration.
    pub(crate) fn initial_members(&self, nodes: u32) -> Vec<NodeId> {
        NodeId::all(self.acceptors.unwrap_or(nodes)).collect()
    }

    /// A lease, and how much of it a leader may rely on: if its clock is too slow by the bound and the acceptor's too
    /// fast, what is left of it.
    fn lease_terms(&self) -> Option<LeaseTerms> {
        let granted = self.lease?;
        let bound = u64::from(self.drift_bound_ppm);
        let relied_on = granted.checked_mul_ratio(MILLION - bound, MILLION + bound)?;
        Some(LeaseTerms { granted, relied_on })
    }

    fn settings(&self, nodes: u32) -> Settings {
        Settings {
            members: self.initial_members(nodes).into(),
            quorums: self.quorums.clone(),
            election_timeout: self.election_timeout,
            heartbeat: self.heartbeat,
            max_commands: self.max_commands,
            alpha: self.alpha,
            reads: match self.reads {
                ReadBy::Log => Reads::Log,
                ReadBy::Quorum => Reads::Quorum,
                ReadBy::Lease => Reads::Lease,
            },
            lease: self.lease_terms(),
            snapshot_every: self.snapshot_every,
            session_timeout: self.session_timeout,
        }
    }
}

impl Registration for MultiPaxos {
    type Node = Server;
    type Parameters = Parameters;

    const NAME: &'static str = "multi-paxos";
    const SUMMARY: &'static str = "Multi-Paxos: a command for each slot, under a leader (Lamport 1998, van Renesse & Altinbuken 2015)";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["learner", "follower", "candidate", "leader"],
        messages: Message::VARIANTS,
        timers: Timer::VARIANTS,
        notes: Note::VARIANTS,
        operations: kv::Operation::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BASE: Option<&'static Base> = Some(&super::base::BASE);
    const BUGS: &'static [Bug] = bugs::BUGS;
    const MOMENTS: &'static [&'static str] = &[
        "become candidate",
        "become leader",
        "note Chosen",
        "write checkpoint",
        "send P1a",
        "send P1b",
        "send P2b",
        "deliver P2a",
        "restart",
    ];
    const PROBES: &'static [&'static str] = PROBES;
    const SITES: &'static [Site] = sites::SITES;
    const ADMINISTRATIVE: &'static [&'static str] = Administration::NAMES;
    const SUMMARIZE: Option<Summarize<Server>> = Some(invariants::summarize);
    const STATISTICS: &'static [Statistic] = statistics::STATISTICS;
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("Agreement", "At most one command is chosen in each slot. This includes the rules Validity, Integrity and P2c of Paxos, for each slot."),
        ("Promises Increase", "The ballot of an acceptor never falls, even after a crash, and the acceptor accepts nothing below that ballot."),
        ("Unique Ballots", "A ballot is adopted at most once, and only by the leader that owns it."),
        ("State Machine Safety", "No two servers execute different commands at one position of the log, and each executes its commands in order."),
        ("Exactly Once", "An operation takes effect once, even if its client retries it or the network duplicates it."),
        ("State Equals Replay", "The state of a server equals the result of executing its log, also after it has restored a snapshot."),
        ("State Assertions", "The fields of a server's state agree with each other, and a leader stays within its window of `alpha` slots."),
        ("Journal Assertions", "A restart would restore what a node has in memory."),
        ("Peer Assertions", "The promises and leases that a leader counts were really given."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Settings>, String> {
        parameters.check(nodes)?;
        let settings = parameters.settings(nodes);
        Ok(NodeId::all(nodes).map(|_| settings.clone()).collect())
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Clique)
    }

    fn monitors(parameters: &Parameters, nodes: u32) -> Vec<Box<dyn Monitor<Server>>> {
        invariants::all(parameters, nodes)
    }

    fn conformance() -> Option<Box<dyn Conformance>> {
        Some(crate::shared::conformance::checker::<Server>())
    }

    fn is_measured(note: &Note) -> bool {
        !matches!(note, Note::Performed { .. })
    }

    fn measure(_world: WorldRef<'_, Server>, notes: &[NoteEntry<Self>]) -> Measurements {
        statistics::of_run(notes)
    }

    fn generator(workload: &Workload) -> Result<Generator<Administered<Administration>>, String> {
        let store = kv::generator(workload)?;
        Ok(Arc::new(move |client, number, draw| {
            store(client, number, draw).map(Administered::Store)
        }))
    }

    /// All faults except Byzantine nodes and disks that lose data which they reported as durable. With leases, clocks
    /// must stay within their bound. Otherwise their rates only affect progress.
    fn fault_model(parameters: &Parameters, nodes: u32) -> FaultModel {
        let acceptors = parameters.acceptors.unwrap_or(nodes);
        let bound = u64::from(parameters.drift_bound_ppm) * 1_000;
        FaultModel {
            families: Family::crash_recovery_with_retries(),
            down_at_most: parameters.quorums.tolerates(acceptors),
            drift_ppb: if parameters.lease.is_some() { bound } else { 100_000_000 },
            bears_harsh: false,
        }
    }

    fn is_core(parameters: &Parameters, nodes: u32, set: &[NodeId]) -> bool {
        let (quorums, members) = (&parameters.quorums, parameters.initial_members(nodes));
        quorums.is_phase_1(&members, set) && quorums.is_phase_2(&members, set)
    }

    /// Goes by the nodes' own memory, for callers that have only a world. Checks use [`Self::membership`].
    fn has_core(world: WorldRef<'_, Server>) -> Option<bool> {
        let up: Vec<NodeId> = world.up().map(|(id, _)| id).collect();
        Some(
            !up.is_empty()
                && world.up().all(|(_, Server { replica, settings, .. })| {
                    replica.configurations.governing_from(replica.slot_out).all(|known| {
                        let (quorums, members) = (&settings.quorums, &known.members);
                        quorums.is_phase_1(members, &up) && quorums.is_phase_2(members, &up)
                    })
                }),
        )
    }

    fn membership(parameters: &Parameters, nodes: u32) -> Option<Box<dyn Membership<Server>>> {
        Some(Box::new(invariants::Members::new(parameters, nodes)))
    }
}
