//! The registration of atomic commit.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantNames;

use orrery_sim::base::Base;
use orrery_sim::buggify;
use orrery_sim::client::Generator;
use orrery_sim::internal::Results;
use orrery_sim::ledger::Family;
use orrery_sim::registration::{FaultModel, Measurements, NoteEntry, Statistic, Workload};
use orrery_sim::{
    Bug, Conformance, Duration, Monitor, NodeId, Registration, Topology, Vocabulary, WorldRef,
};

use crate::shared::bank::{self, Operation};
use crate::shared::kit::check_nodes;

use super::message::Message;
use super::{
    Commit, Form, Heuristic, Note, Settings, Site, TerminationRule, Timer, bugs, invariants,
    statistics,
};

/// Situations that a sweep should reach if its faults make them possible.
const PROBES: &[&str] = &[
    // A client retried an operation that its coordinator may have executed before a crash.
    "asked-again",
    // Work waited too long for locks or messages.
    "work-timeout",
    // A request for work came twice.
    "work-twice",
    // A coordinator did not get all votes in time.
    "vote-missing",
    // A participant that had not voted aborted because another one asked it.
    "aborted-for-another",
    // Two participants that asked each other were both uncertain.
    "both-uncertain",
    // A participant's journal was replaced by a checkpoint.
    "checkpoint",
    // Three-phase commit: all participants had crashed.
    "total-failure",
    // Paxos Commit: an acceptor had promised a higher ballot.
    "ballot-refused",
];

/// The parameters that a scenario may set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// The commit protocol. `basic` is another name for `two-phase`.
    pub variant: Form,
    /// The number of coordinators. Each handles its own clients' requests. In Paxos Commit all acceptors coordinate.
    pub coordinators: u32,
    /// The number of participants; if absent, as many as the nodes allow.
    pub participants: Option<u32>,
    /// Paxos Commit: the number F of acceptors that may fail, out of 2F + 1.
    pub faults: u32,
    /// Paxos Commit and `initiated-two-phase`: whether acceptors, leaders and coordinators are on the nodes of participants.
    pub co_located: bool,
    /// The number of accounts, assigned round-robin; two per participant if absent.
    pub accounts: Option<u32>,
    /// The initial balance of each account.
    pub balance: i64,
    /// Whether read-only participants leave the protocol when they vote.
    pub read_only: bool,
    /// Whether uncertain participants ask each other.
    pub cooperative: bool,
    /// What the participants of three-phase commit do when the coordinator is silent.
    pub termination: TerminationRule,
    /// An uncertain participant's unilateral decision, like `{ after = "5s", outcome = "abort" }`. It breaks atomicity.
    pub heuristic: Option<Heuristic>,
    /// A participant replaces its journal by a checkpoint after this many records; never if 0.
    pub checkpoint: u32,
    /// How long a coordinator waits for the work to finish. This ends deadlocks. Any value is safe.
    pub work_timeout: Duration,
    /// How long a coordinator waits for votes. Any value is safe.
    pub vote_timeout: Duration,
    /// How long a participant keeps work without a request to vote. Any value is safe.
    pub idle: Duration,
    /// How long an uncertain participant waits before it asks. Any value is safe, except in three-phase
    /// commit: there the coordinator must have been silent for longer than it waits for votes.
    pub inquiry: Duration,
    /// How long a coordinator waits for acknowledgements. Any value is safe.
    pub resend: Duration,
    /// The time within which three-phase commit expects every running node to answer. It must cover two message delays and
    /// a forced write. `inquiry` must exceed twice this time, or a successor of the coordinator never decides.
    pub round: Duration,
    /// The participants that vote no on every transaction.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub votes_no: Option<Vec<NodeId>>,
}

impl Default for Parameters {
    fn default() -> Self {
        Self {
            variant: Form::TwoPhase,
            coordinators: 1,
            participants: None,
            faults: 1,
            co_located: false,
            accounts: None,
            balance: 100,
            read_only: true,
            cooperative: false,
            termination: TerminationRule::Elected,
            heuristic: None,
            checkpoint: 32,
            work_timeout: Duration::from_millis(400),
            vote_timeout: Duration::from_millis(200),
            idle: Duration::from_millis(1_000),
            inquiry: Duration::from_millis(500),
            resend: Duration::from_millis(200),
            round: Duration::from_millis(100),
            votes_no: None,
        }
    }
}

impl Parameters {
    /// How many acceptors there are.
    const fn acceptors(&self) -> u32 {
        if self.variant.is_paxos() { 2 * self.faults + 1 } else { 0 }
    }

    /// How many nodes coordinate.
    const fn coordinating(&self) -> u32 {
        if self.variant.is_paxos() { self.acceptors() } else { self.coordinators }
    }

    /// The number of nodes with lower ids than the participants.
    const fn before(&self) -> u32 {
        let is_shared = self.co_located && self.variant.begins_at_participant();
        if is_shared { 0 } else { self.coordinating() }
    }

    fn settings(&self, nodes: u32) -> Result<Settings, String> {
        if self.variant.is_paxos() && self.faults > nodes {
            let acceptors = 2 * u64::from(self.faults) + 1;
            return Err(format!(
                "`faults` is {}: that needs {acceptors} acceptors, and `nodes` is {nodes}",
                self.faults
            ));
        }
        let before = self.before();
        let participants = self.participants.unwrap_or_else(|| nodes.saturating_sub(before));
        let needed = before.saturating_add(participants).max(self.coordinating());
        if nodes == 1 && participants == 0 {
            let least = before + 1;
            return Err(format!("`nodes` is 1, which leaves no participant: use {least} or more"));
        }
        if participants == 0 || nodes < needed {
            return Err(format!(
                "{nodes} nodes are too few for {participants} participants: use {} or more",
                needed.max(before + 1)
            ));
        }
        if self.coordinators == 0 {
            return Err(String::from("`coordinators` is 0: write at least 1"));
        }
        if self.balance < 0 {
            return Err(format!("`balance` is {}: accounts are never overdrawn", self.balance));
        }
        if self.variant == Form::ThreePhase && self.inquiry <= self.vote_timeout {
            return Err(format!(
                "`inquiry` is {} and `vote_timeout` is {}: participants must wait longer than a coordinator that is up",
                self.inquiry, self.vote_timeout
            ));
        }
        self.check_times()?;
        let range = |count: u32, first: u32| (first..first + count).map(NodeId).collect();
        Ok(Settings {
            protocol: self.variant,
            coordinators: range(self.coordinating(), 1),
            participants: range(participants, before + 1),
            acceptors: range(self.acceptors(), 1),
            accounts: bank::account_count(self.accounts, participants)?,
            balance: self.balance,
            read_only: self.read_only && self.variant.has_read_only_votes(),
            cooperative: self.cooperative,
            termination: self.termination,
            heuristic: self.heuristic,
            checkpoint: self.checkpoint,
            work_timeout: self.work_timeout,
            vote_timeout: self.vote_timeout,
            idle: self.idle,
            inquiry: self.inquiry,
            resend: self.resend,
            round: self.round,
            votes_no: self.votes_no.clone().unwrap_or_default(),
        })
    }

    fn check_times(&self) -> Result<(), String> {
        let times = [
            ("work_timeout", self.work_timeout),
            ("vote_timeout", self.vote_timeout),
            ("idle", self.idle),
            ("inquiry", self.inquiry),
            ("resend", self.resend),
            ("round", self.round),
        ];
        match times.iter().find(|(_, time)| *time == Duration::ZERO) {
            Some((name, _)) => {
                Err(format!("`{name}` is 0s: it needs a positive time, such as `200ms`"))
            }
            None => Ok(()),
        }
    }
}

impl Registration for Commit {
    type Node = Site;
    type Parameters = Parameters;

    const NAME: &'static str = "commit";
    const SUMMARY: &'static str = "atomic commit between banks: two-phase with its presumptions and topologies, three-phase, Paxos Commit";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["coordinator", "participant", "uncertain", "acceptor", "idle"],
        messages: Message::VARIANTS,
        timers: Timer::VARIANTS,
        notes: Note::VARIANTS,
        operations: Operation::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BASE: Option<&'static Base> = Some(&super::base::BASE);
    const BUGS: &'static [Bug] = bugs::BUGS;
    const MOMENTS: &'static [&'static str] = &[
        "note Voted",
        "note Prepared",
        "note Decided",
        "become uncertain",
        "write append",
        "restart",
    ];
    const PROBES: &'static [&'static str] = PROBES;
    const SITES: &'static [buggify::Site] = super::sites::SITES;
    const STATISTICS: &'static [Statistic] = statistics::STATISTICS;
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("AC1 Agreement", "All sites that decide reach the same decision."),
        ("AC2 Irrevocable", "No site reverses its decision."),
        ("AC3 Unanimity", "A transaction commits only if every participant has voted yes."),
        ("AC4 Non-Triviality", "If all participants vote yes and nothing fails, the transaction commits."),
        ("Log before Send", "A vote is on disk before the coordinator counts it, and a commit is on disk before a participant carries it out."),
        ("Prepared Is Remembered", "A participant that has voted yes stays uncertain until it learns the outcome, even after a crash."),
        ("Money Conserved", "The sum of all accounts stays the same."),
        ("Isolation", "An audit that commits has read the whole sum, and no account is overdrawn."),
        ("Decided without Faults", "Before the first fault, all nodes decide within a time that follows from the timeouts."),
        ("Decided after Repair", "Once all faults are repaired, all nodes decide within such a time."),
        ("Non-Blocking", "In three-phase commit and Paxos Commit, the running nodes decide without the nodes that are down, if enough of them \
            remain."),
        ("Locking Assertions", "The work of a transaction holds its locks, and takes no lock after it has released one."),
        ("Journal Assertions", "A restart would restore what a node has in memory."),
        ("Peer Assertions", "What a node has told other nodes is on its disk."),
        ("Heuristic Assertions", "With `heuristic`, each report of damage is true, and no report is missing once the outcome is acknowledged."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Settings>, String> {
        let settings = parameters.settings(nodes)?;
        check_nodes("votes_no", &settings.votes_no, nodes)?;
        if let Some(id) = settings.votes_no.iter().find(|id| !settings.participants.contains(id)) {
            return Err(format!(
                "`votes_no` names {id}, which has no vote: name a participant, such as {}",
                settings.participants[0]
            ));
        }
        Ok(vec![settings; nodes as usize])
    }

    /// In plain two-phase commit, participants talk only to their coordinator.
    fn needed_topology(parameters: &Parameters) -> Option<Topology> {
        let is_centralised = matches!(
            parameters.variant,
            Form::TwoPhase | Form::PresumedAbort | Form::PresumedCommit
        );
        if is_centralised && parameters.coordinators == 1 && !parameters.cooperative {
            return Some(Topology::Star);
        }
        Some(Topology::Clique)
    }

    fn monitors(parameters: &Parameters, nodes: u32) -> Vec<Box<dyn Monitor<Site>>> {
        // The monitors' names are requested before the number of nodes is known.
        let settings = parameters.settings(nodes).or_else(|_| Parameters::default().settings(2));
        settings.map_or_else(|_| vec![], |settings| invariants::all(&settings))
    }

    fn conformance() -> Option<Box<dyn Conformance>> {
        Some(crate::shared::conformance::checker::<Site>())
    }

    fn measure(world: WorldRef<'_, Site>, notes: &[NoteEntry<Self>]) -> Measurements {
        statistics::of_run(world, notes)
    }

    fn describe_outcome(world: WorldRef<'_, Site>, notes: &[NoteEntry<Self>]) -> Vec<String> {
        let mut results = Results::of::<Self>(world, notes);
        results.add(statistics::describe_cost(&results, world.now(), notes));
        results.fill("participants wait up to <in_doubt> for an outcome");
        results.finish()
    }

    fn generator(workload: &Workload) -> Result<Generator<Operation>, String> {
        bank::generator(workload)
    }

    fn entries(parameters: &Parameters, nodes: u32) -> Vec<NodeId> {
        parameters
            .settings(nodes)
            .map_or_else(|_| vec![], |settings| settings.coordinators.to_vec())
    }

    /// All faults except Byzantine nodes and disks that lose data which they reported as durable. Three-phase commit
    /// only tolerates crashes.
    fn fault_model(parameters: &Parameters, nodes: u32) -> FaultModel {
        let families = match parameters.variant {
            Form::ThreePhase => vec![Family::Crash, Family::Restart, Family::TornWrite],
            Form::TwoPhase
            | Form::PresumedAbort
            | Form::PresumedCommit
            | Form::InitiatedTwoPhase
            | Form::Linear
            | Form::Decentralised
            | Form::PaxosCommit
            | Form::FasterPaxosCommit => Family::CRASH_RECOVERY.to_vec(),
        };
        let is_paxos = parameters.variant.is_paxos();
        let down_at_most = if is_paxos { parameters.faults } else { nodes };
        FaultModel { families, down_at_most, drift_ppb: 100_000_000, bears_harsh: false }
    }

    /// All participants, because the accounts exist only there, and all coordinators, because only the coordinator of a
    /// transaction knows its outcome. Three-phase commit only needs one coordinator, as a contact for clients. Paxos
    /// Commit needs a majority of the acceptors.
    fn is_core(parameters: &Parameters, nodes: u32, set: &[NodeId]) -> bool {
        let Ok(settings) = parameters.settings(nodes) else { return false };
        let acceptors = settings.acceptors.iter().filter(|id| set.contains(id)).count();
        let mut coordinators = settings.coordinators.iter();
        let has_deciders = match parameters.variant {
            Form::PaxosCommit | Form::FasterPaxosCommit => settings.quorum() <= acceptors,
            Form::ThreePhase => coordinators.any(|id| set.contains(id)),
            Form::TwoPhase
            | Form::PresumedAbort
            | Form::PresumedCommit
            | Form::InitiatedTwoPhase
            | Form::Linear
            | Form::Decentralised => coordinators.all(|id| set.contains(id)),
        };
        has_deciders && settings.participants.iter().all(|id| set.contains(id))
    }
}
