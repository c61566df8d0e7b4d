//! The registration of Raft.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantNames;

use orrery_sim::base::Base;
use orrery_sim::buggify::Site;
use orrery_sim::client::Generator;
use orrery_sim::ledger::Family;
use orrery_sim::registration::{
    FaultModel, Measurements, Membership, NodeLimit, NoteEntry, Statistic, Workload,
};
use orrery_sim::{
    Bug, Conformance, Duration, DurationRange, Monitor, NodeId, Registration, Summarize, Topology,
    Vocabulary, WorldRef,
};

use crate::shared::kit::text_of_each;
use crate::shared::kv::{self, Administration};
use crate::shared::quorum::majority;

use super::administration::{self};
use super::{
    Config, Configuration, DriftBound, Message, Note, Operation, Raft, Reads, Record, Server,
    Settings, Term, Timer, bugs, given, invariants, sites, statistics,
};

/// Situations that a sweep should reach if its faults make them possible.
const PROBES: &[&str] = &[
    // A server that was to be added did not catch up.
    "change-abandoned",
    // A client asked again for a write that had taken effect.
    "answer-from-session",
    // A follower answered a read itself.
    "follower-read",
    // A leader answered a read without a message.
    "lease-read",
    // A follower had entries that conflict with its leader's.
    "log-conflict",
    // A leader saw an entry of an earlier term on a quorum, and had to leave it uncommitted (figure
    // 8).
    "old-entry-on-quorum",
    // A server refused a pre-vote.
    "pre-vote-refused",
    // The network delivered a vote twice.
    "second-vote",
    // A leader proposed the end of a client's session.
    "session-expired",
    // A snapshot took the place of entries that conflict with it.
    "snapshot-over-conflict",
    // A server gave up entries for a snapshot.
    "snapshot-taken",
    // A voter refused a candidate whose log was less up to date.
    "vote-refused-for-log",
    // A voter ignored a request for a vote, because it had just heard from its leader.
    "vote-withheld",
];

/// The parameters that a scenario may set.
#[expect(
    clippy::struct_excessive_bools,
    reason = "each is a rule of its own that is kept or left out"
)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// How long a server waits for a leader before it starts an election. The paper recommends 150 to
    /// 300 ms (§9.3). Any value is safe, but no leader is elected unless it is well above the latency.
    pub election_timeout: DurationRange,
    /// The heartbeat interval. It should be well below the election timeout, or leaders are deposed
    /// needlessly.
    pub heartbeat: Duration,
    /// How many entries one AppendEntries carries at most.
    pub max_entries: u32,
    /// Whether a new leader begins with a no-op entry (§8). Without it, reads wait for the first
    /// write of its term.
    pub no_op: bool,
    /// The servers of the first configuration; all if absent. The others wait until they are added.
    pub voters: Option<Vec<NodeId>>,
    /// A server takes a snapshot and discards the applied entries after this many; never if absent.
    pub snapshot_after: Option<u32>,
    /// The maximum number of snapshot items (values and sessions) in one `InstallSnapshot`.
    pub snapshot_chunk: u32,
    /// A leader ends a client's session after this long without an operation; never if absent. It should be
    /// much longer than clients wait for a response, or their retries fail because the session has expired.
    pub session_timeout: Option<Duration>,
    /// Whether a server asks whether it would win before it stands for election (dissertation, §9.6).
    pub pre_vote: bool,
    /// Whether a leader steps down if no quorum answers within the longest election timeout
    /// (dissertation, §6.2).
    pub check_quorum: bool,
    /// Whether a server ignores vote requests and their terms for the shortest election timeout
    /// after it hears from a leader (dissertation, §4.2.3) or restarts.
    pub sticky: bool,
    /// How stale reads are prevented. `read-index` asks a majority. `lease` relies on recent
    /// answers from a majority and needs `sticky`. `log` treats a read as a write.
    pub reads: Reads,
    /// The largest ratio of the fastest clock's rate to the slowest's, at least 1. A lease lasts
    /// the shortest election timeout divided by it (dissertation, §6.4.1).
    pub drift_bound: DriftBound,
    /// Whether followers answer reads after getting a read index from the leader (dissertation,
    /// §6.4).
    pub follower_reads: bool,
    /// The number of servers that take part, from `n1` on; all if absent. The others act as if
    /// crashed.
    pub live: Option<u32>,
    /// The terms of the entries in each server's initial log, `n1` first. Servers that are not
    /// listed start with an empty log.
    pub logs: Option<Vec<Vec<u64>>>,
    /// The initial term of each server. Servers that are not listed start in the term of their last
    /// entry.
    pub terms: Option<Vec<u64>>,
    /// The first election timeout of each server. Servers that are not listed draw theirs.
    pub first_timeouts: Option<Vec<Duration>>,
    /// Whom each server has voted for in its initial term, such as `n2`, or `-` for nobody.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub votes: Option<Vec<String>>,
}

impl Default for Parameters {
    fn default() -> Self {
        Self {
            election_timeout: DurationRange::new(
                Duration::from_millis(150),
                Duration::from_millis(300),
            ),
            heartbeat: Duration::from_millis(50),
            max_entries: 64,
            no_op: true,
            voters: None,
            snapshot_after: None,
            snapshot_chunk: 64,
            session_timeout: None,
            pre_vote: false,
            check_quorum: false,
            sticky: false,
            reads: Reads::ReadIndex,
            drift_bound: DriftBound::DEFAULT,
            follower_reads: false,
            live: None,
            logs: None,
            terms: None,
            first_timeouts: None,
            votes: None,
        }
    }
}

impl Parameters {
    fn check(&self, nodes: u32) -> Result<(), String> {
        let lists = [
            ("logs", self.logs.as_ref().map(Vec::len)),
            ("terms", self.terms.as_ref().map(Vec::len)),
            ("first_timeouts", self.first_timeouts.as_ref().map(Vec::len)),
        ];
        for (name, length) in lists {
            if let Some(length) = length.filter(|length| (nodes as usize) < *length) {
                return Err(format!(
                    "`{name}` lists {length} servers, and there are {nodes}: raise `nodes` or shorten the list"
                ));
            }
        }
        let problem = if self.election_timeout.min == Duration::ZERO {
            "`election_timeout` begins at 0s: it needs a positive time, as in `150ms..300ms`"
        } else if self.heartbeat == Duration::ZERO {
            "`heartbeat` is 0s: it needs a positive time, such as `50ms`"
        } else if self.max_entries == 0 {
            "`max_entries` is 0: a message needs room for at least 1"
        } else if self.snapshot_after == Some(0) || self.snapshot_chunk == 0 {
            "`snapshot_after` and `snapshot_chunk` need at least 1"
        } else if self.voters.as_ref().is_some_and(Vec::is_empty) {
            "`voters` is empty: name at least one server"
        } else if let Some(id) =
            self.voters.iter().flatten().find(|id| !(1..=nodes).contains(&id.0))
        {
            return Err(format!("`voters` names {id}, and there are n1 to n{nodes}"));
        } else if self.reads == Reads::Lease && !self.sticky {
            "`reads = \"lease\"` needs `sticky = true`: a lease is safe only if servers ignore vote requests after hearing from a leader"
        } else if self.reads == Reads::Log && self.follower_reads {
            "`follower_reads` ask the leader for a read index: with them, `reads` is `read-index` or `lease`, not `log`"
        } else if self.live.is_some_and(|live| live == 0 || nodes < live) {
            return Err(format!(
                "`live` is out of range: with {nodes} servers it must be from 1 to {nodes}"
            ));
        } else {
            return Ok(());
        };
        Err(problem.to_owned())
    }

    /// The configuration that `id` begins with: one that waits to be added knows of none.
    fn first_configuration(&self, id: NodeId, nodes: u32) -> Configuration {
        match &self.voters {
            None if id.index() < nodes as usize => Configuration::of_first(nodes),
            Some(voters) if voters.contains(&id) => Configuration::of(voters.iter().copied()),
            _ => Configuration::default(),
        }
    }

    fn first_voters(&self, nodes: u32) -> Vec<NodeId> {
        self.voters.clone().unwrap_or_else(|| NodeId::all(nodes).collect())
    }

    fn config(&self, id: NodeId, nodes: u32) -> Result<Config, String> {
        let terms = self.logs.as_ref().and_then(|logs| logs.get(id.index()));
        let initial_log: Vec<Term> = terms.into_iter().flatten().map(|term| Term(*term)).collect();
        if !initial_log.is_sorted() || initial_log.first() == Some(&Term(0)) {
            return Err(format!(
                "the log of {id} is invalid: its terms must be at least 1 and never decrease"
            ));
        }
        let last = initial_log.last().copied().unwrap_or_default();
        let listed = self.terms.as_ref().and_then(|terms| terms.get(id.index()));
        let initial_term = listed.map_or(last, |term| Term(*term));
        if initial_term < last {
            return Err(format!(
                "{id} is in {initial_term} and has an entry of {last}: raise its term"
            ));
        }
        let first_timeouts = self.first_timeouts.as_ref();
        Ok(Config {
            settings: Settings {
                election_timeout: self.election_timeout,
                heartbeat: self.heartbeat,
                max_entries: self.max_entries,
                no_op: self.no_op,
                snapshot_after: self.snapshot_after,
                snapshot_chunk: self.snapshot_chunk,
                session_timeout: self.session_timeout,
                pre_vote: self.pre_vote,
                check_quorum: self.check_quorum,
                sticky: self.sticky,
                reads: self.reads,
                drift_bound: self.drift_bound,
                follower_reads: self.follower_reads,
                is_live: self.live.is_none_or(|live| id.0 <= live),
            },
            initial_term,
            initial_log,
            initial_configuration: self.first_configuration(id, nodes),
            first_timeout: first_timeouts.and_then(|timeouts| timeouts.get(id.index()).copied()),
        })
    }
}

impl Registration for Raft {
    type Node = Server;
    type Parameters = Parameters;

    const NAME: &'static str = "raft";
    const SUMMARY: &'static str =
        "Raft: consensus by a leader and a replicated log (Ongaro & Ousterhout 2014)";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["follower", "pre-candidate", "candidate", "leader", "absent"],
        messages: Message::VARIANTS,
        timers: Timer::VARIANTS,
        notes: Note::VARIANTS,
        operations: kv::Operation::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BASE: Option<&'static Base> = Some(&super::base::BASE);
    const BUGS: &'static [Bug] = bugs::BUGS;
    const ADMINISTRATIVE: &'static [&'static str] = administration::Request::NAMES;
    const MOMENTS: &'static [&'static str] = &[
        "become candidate",
        "become leader",
        "note Voted",
        "note Committed on leader",
        "write checkpoint",
        "send RequestVote",
        "send RequestVoteResponse",
        "send AppendEntriesResponse",
        "deliver AppendEntries",
        "restart",
    ];
    const PROBES: &'static [&'static str] = PROBES;
    const SITES: &'static [Site] = sites::SITES;
    const SUMMARIZE: Option<Summarize<Server>> = Some(invariants::summarize);
    const STATISTICS: &'static [Statistic] = statistics::STATISTICS;
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("Election Safety", "A term has at most one leader."),
        ("One Vote per Term", "A server votes once in a term, and its term never falls, even after a crash."),
        ("Leader Append-Only", "A leader never overwrites or deletes the entries of its own log."),
        ("Log Matching", "If two logs have an entry with the same index and term, they are equal up to that entry."),
        ("Leader Completeness", "A committed entry is in the log of every later leader."),
        ("State Machine Safety", "No two servers apply different entries at one index."),
        ("Configuration Safety", "Any two quorums of the configurations in use share a server, and only one change is under way at a time."),
        ("Exactly Once", "An operation takes effect once, even if its client retries it or the network duplicates it."),
        ("State Equals Replay", "The state of a server equals the result of executing its log, also after it has restored a snapshot."),
        ("State Assertions", "The fields of a server's state agree with each other."),
        ("Journal Assertions", "A restart would restore what a node has in memory."),
        ("Peer Assertions", "What a server believes about the logs of other servers is true."),
    ];

    fn given_parameter(parameters: &Parameters) -> Option<&'static str> {
        parameters.votes.is_some().then_some("votes")
    }

    fn given_records(parameters: &Parameters, nodes: u32) -> Result<Vec<Vec<Record>>, String> {
        let votes = text_of_each("votes", parameters.votes.as_deref(), nodes)?;
        let configs = Self::set_up(parameters, nodes)?;
        NodeId::all(nodes).map(|id| given::records(id, votes[id.index()], &configs)).collect()
    }

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Config>, String> {
        parameters.check(nodes)?;
        NodeId::all(nodes).map(|id| parameters.config(id, nodes)).collect()
    }

    /// The servers share a list of so many ids.
    fn node_limit(_parameters: &Parameters) -> NodeLimit {
        NodeLimit::Always(30_000)
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Clique)
    }

    fn monitors(_parameters: &Parameters, nodes: u32) -> Vec<Box<dyn Monitor<Server>>> {
        invariants::all(nodes)
    }

    fn conformance() -> Option<Box<dyn Conformance>> {
        Some(crate::shared::conformance::checker::<Server>())
    }

    fn is_measured(note: &Note) -> bool {
        !matches!(note, Note::Applied { .. })
    }

    fn measure(world: WorldRef<'_, Server>, notes: &[NoteEntry<Self>]) -> Measurements {
        statistics::of_run(world, notes)
    }

    fn generator(workload: &Workload) -> Result<Generator<Operation>, String> {
        kv::generator(workload).map(kv::of_the_store)
    }

    /// Those that take part.
    fn entries(parameters: &Parameters, nodes: u32) -> Vec<NodeId> {
        NodeId::all(parameters.live.unwrap_or(nodes)).collect()
    }

    /// All faults except Byzantine nodes and disks that lose data which they reported as durable. Only leases require
    /// that clocks stay within their bound. Otherwise the rates of clocks only affect progress. A server that can send
    /// but not receive, or that reaches only some others, deposes one leader after the other unless all three rules
    /// against this are used.
    fn fault_model(parameters: &Parameters, nodes: u32) -> FaultModel {
        let voters = parameters.first_voters(nodes).len() as u32;
        FaultModel {
            families: Family::crash_recovery_with_retries(),
            down_at_most: (able(parameters, nodes).count() as u32).saturating_sub(majority(voters)),
            drift_ppb: match parameters.reads {
                Reads::Lease => parameters.drift_bound.drift_ppb(),
                Reads::ReadIndex | Reads::Log => 100_000_000,
            },
            bears_harsh: parameters.pre_vote && parameters.check_quorum && parameters.sticky,
        }
    }

    fn is_core(parameters: &Parameters, nodes: u32, set: &[NodeId]) -> bool {
        let voters = parameters.first_voters(nodes).len() as u32;
        let able = able(parameters, nodes).filter(|id| set.contains(id));
        majority(voters) as usize <= able.count()
    }

    /// Goes by the nodes' own memory, for callers that have only a world. Checks use [`Self::membership`].
    fn has_core(world: WorldRef<'_, Server>) -> Option<bool> {
        let is_able = |id| world.node(id).is_some_and(|server| server.settings.is_live);
        let servers = world.up().map(|(_, server)| server);
        let best = servers.max_by_key(|server| (server.log.last_term(), server.log.last_index()));
        let configuration = best.map(Server::configuration);
        Some(configuration.is_some_and(|configuration| {
            // A removed server that does not know it deposes every leader, unless a rule stops it (dissertation, §4.2.3).
            let disrupts = |(id, server): (NodeId, &Server)| {
                let is_stopped = server.settings.pre_vote || server.settings.sticky;
                !configuration.is_voter(id) && server.configuration().is_voter(id) && !is_stopped
            };
            !configuration.is_empty()
                && configuration.is_quorum(is_able)
                && !world.up().any(disrupts)
        }))
    }

    fn membership(_parameters: &Parameters, _nodes: u32) -> Option<Box<dyn Membership<Server>>> {
        Some(Box::new(invariants::Members::default()))
    }
}

/// The voters of the first configuration that take part.
fn able(parameters: &Parameters, nodes: u32) -> impl Iterator<Item = NodeId> + use<> {
    let live = parameters.live.unwrap_or(nodes);
    parameters.first_voters(nodes).into_iter().filter(move |id| id.0 <= live)
}
