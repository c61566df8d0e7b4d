//! The built-in scenarios, and those that users have written.

use std::borrow::Cow;
use std::path::Path;

use crate::error::{Problem, ScenarioErrors};
use crate::lesson::Lesson;
use crate::scenario::Scenario;
use crate::text::read_text;
use crate::topics::{Entry, Index, Suggestion};
use orrery_sim::suggest::closest;

/// The names and texts of the scenarios in a folder.
macro_rules! compiled_in {
    ($folder:literal: $($name:literal,)*) => {
        &[$(($name, include_str!(concat!("../", $folder, "/", $name, ".toml"))),)*]
    };
}

/// The built-in scenarios, in the recommended reading order.
const COMPILED_IN: &[(&str, &str)] = compiled_in!["catalogue":
    "ping/hello",
    "ping/lossy",
    "raft/election",
    "raft/leader-crash",
    "raft/play",
    "raft/partition-heal",
    "raft/minority-partition",
    "raft/split-brain",
    "raft/log-repair",
    "raft/who-can-win",
    "raft/small",
    "raft/split-vote",
    "raft/election-time",
    "raft/commit-latency",
    "raft/cluster",
    "raft/forgetful-voter",
    "raft/half-a-vote",
    "raft/stale-read",
    "raft/refused-round",
    "raft/old-round",
    "raft/early-read-index",
    "raft/figure-8",
    "raft/figure-8-e",
    "raft/connections",
    "raft/deaf-leader",
    "raft/exactly-once",
    "raft/compaction",
    "raft/snapshot-conflict",
    "raft/unsynced-leader",
    "raft/sessions",
    "raft/membership",
    "raft/learner",
    "raft/membership-race",
    "raft/joint-change",
    "raft/inherited-configuration",
    "raft/late-configuration",
    "raft/snapshot-configuration",
    "raft/equal-timeouts",
    "raft/rejoin",
    "raft/pre-vote-deadlock",
    "raft/disruptive-server",
    "raft/partial-partition",
    "raft/follower-read",
    "raft/transfer",
    "raft/lease-rival",
    "raft/lease-drift",
    "raft/late-acks",
    "raft/lease-transfer",
    "raft/buggify",
    "raft/bursty-links",
    "raft/narrow-wire",
    "raft/late-orders",
    "raft/three-continents",
    "raft/bridge",
    "raft/flapping",
    "raft/slow-leader",
    "raft/unequal-clocks",
    "raft/torn-record",
    "raft/rotten-record",
    "raft/lying-disk",
    "raft/amnesia",
    "raft/liar",
    "raft/membership-chaos",
    "raft/chaos",
    "raft/lease-chaos",
    "raft/harsh-chaos",
    "raft/snapshot-chaos",
    "raft/election-chaos",
    "raft/replication-chaos",
    "raft/contention-chaos",
    "raft/options-chaos",
    "raft/handover-chaos",
    "raft/refused-requests",
    "raft/slow-newcomer",
    "raft/leftovers",
    "raft/exact-limits",
    "raft/swing-voter",
    "raft/slow-disks",
    "raft/late-leader",
    "paxos/first-decree",
    "paxos/play",
    "paxos/chosen-but-unknown",
    "paxos/minority-value",
    "paxos/two-reports",
    "paxos/forgotten-promise",
    "paxos/late-accept",
    "paxos/lost-disk",
    "paxos/duelling-proposers",
    "paxos/livelock",
    "paxos/flp",
    "paxos/flp-detector",
    "paxos/lost-disks",
    "paxos/synod-chaos",
    "paxos/ballot-chaos",
    "paxos/roles-chaos",
    "paxos/leader-crash",
    "paxos/hole",
    "paxos/chosen-behind-a-gap",
    "paxos/flexible",
    "paxos/disjoint-quorums",
    "paxos/reconfiguration",
    "paxos/alpha-window",
    "paxos/lagging-learner",
    "paxos/merely-accepted",
    "paxos/amnesia",
    "paxos/lease-step",
    "paxos/flexible-chaos",
    "paxos/compaction-chaos",
    "paxos/lease-chaos",
    "paxos/chaos",
    "paxos/takeover-chaos",
    "paxos/options-chaos",
    "paxos/straggler-chaos",
    "paxos/replaced-disk",
    "paxos/exact-limits",
    "paxos/reconfiguration-chaos",
    "paxos/fast-decree",
    "paxos/fast-collision",
    "paxos/fast-recovery",
    "paxos/fast-quorum",
    "paxos/fast-chaos",
    "replication/abd",
    "replication/read-inversion",
    "replication/concurrent-writers",
    "replication/blind-write",
    "replication/abd-chaos",
    "replication/primary-backup",
    "replication/primary-crash",
    "replication/fencing",
    "replication/high-watermark",
    "replication/primary-backup-chaos",
    "replication/compare",
    "replication/chain",
    "replication/chain-tail-crash",
    "replication/chain-middle-crash",
    "replication/chain-extension",
    "replication/chain-chaos",
    "replication/chain-repair-chaos",
    "replication/craq-dirty-read",
    "replication/craq-chaos",
    "replication/view-change",
    "replication/vr-recovery",
    "replication/vr-old-promises",
    "replication/vr-chaos",
    "gossip/simple",
    "gossip/rumor",
    "gossip/rumor-chaos",
    "gossip/database",
    "gossip/play",
    "gossip/residue",
    "gossip/remailing",
    "gossip/small",
    "gossip/deletion",
    "gossip/zombie",
    "gossip/spatial",
    "gossip/database-chaos",
    "gossip/merkle-chaos",
    "gossip/average",
    "gossip/average-chaos",
    "crdt/add-wins",
    "crdt/lost-write",
    "crdt/text",
    "crdt/chaos",
    "crdt/counter-chaos",
    "crdt/register-chaos",
    "crdt/ops-chaos",
    "crdt/delta-chaos",
    "crdt/text-chaos",
    "two-phase-commit/commit",
    "two-phase-commit/no-vote",
    "two-phase-commit/blocking",
    "two-phase-commit/recovery",
    "two-phase-commit/chaos",
    "commit/transfer",
    "commit/play",
    "commit/cost",
    "commit/blocking",
    "commit/cooperative",
    "commit/heuristic",
    "commit/amnesia",
    "commit/three-phase-split",
    "commit/cascade",
    "commit/paxos-split",
    "commit/chaos",
    "commit/decision-chaos",
    "commit/variants-chaos",
    "commit/ballot-chaos",
    "commit/no-timeouts",
    "commit/without-coordinator",
    "commit/termination-chaos",
    "commit/straggler-chaos",
    "commit/presumed-commit-chaos",
    "commit/three-phase-chaos",
    "commit/paxos-chaos",
    "commit/saga",
    "commit/saga-refused",
    "commit/saga-chaos",
    "detector/crash",
    "detector/weather",
    "detector/late-heartbeat",
    "detector/outage",
    "detector/standstill",
    "detector/mistakes",
    "detector/chaos",
    "detector/heartbeat-chaos",
    "swim/crash",
    "swim/indirect",
    "swim/denial",
    "swim/restart",
    "swim/late-word",
    "swim/partition",
    "swim/slow-observer",
    "swim/detection",
    "swim/scale",
    "swim/chaos",
    "swim/suspicion-chaos",
    "swim/options-chaos",
    "swim/accusers-chaos",
    "swim/overlay",
    "swim/tree-repair",
    "swim/link-cut",
    "swim/forgotten-peer",
    "swim/overlay-scale",
    "swim/overlay-chaos",
    "mutex/central",
    "mutex/lamport",
    "mutex/ricart-agrawala",
    "mutex/maekawa",
    "mutex/suzuki-kasami",
    "mutex/lost-token",
    "mutex/raymond",
    "mutex/cost",
    "mutex/chaos",
    "election/ring",
    "election/hirschberg-sinclair",
    "election/chaos",
    "election/bully",
    "election/bully-crash",
    "election/bully-partition",
    "election/bully-chaos",
    "snapshot/bank",
    "snapshot/overtaking",
    "snapshot/lai-yang",
    "snapshot/chaos",
    "termination/dijkstra-scholten",
    "termination/safra",
    "termination/chaos",
    "deadlock/cycle",
    "deadlock/phantom",
    "deadlock/chaos",
    "dynamo/siblings",
    "dynamo/sloppy-quorum",
    "dynamo/strict-quorum",
    "dynamo/zombie",
    "dynamo/chaos",
    "service/client-server",
    "service/balance",
    "service/capacity",
    "service/autoscale",
    "service/layers",
    "service/breaker",
    "service/resend",
    "service/retry-layers",
    "service/retry-storm",
    "service/hedge",
    "service/fan-out",
    "service/quorum",
    "service/cold-start",
    "service/cache",
    "service/cdn",
    "service/edge",
    "service/edge-chaos",
    "service/data-cost",
    "service/reconnect",
    "service/rollout",
    "service/fleet-chaos",
    "service/payment",
    "service/flash-sale",
    "service/broker",
    "service/flood",
    "service/backlog",
    "service/bucket",
    "service/tokens",
    "service/chaos",
    "engine/queue",
    "engine/at-least-once",
    "engine/retry-limit",
    "engine/retry-layers",
    "engine/quorum-wait",
    "engine/commit-wait",
    "engine/clock-step",
    "clocks/session",
    "clocks/skew",
    "clocks/chaos",
    "clocks/sync",
    "clocks/ntp",
    "clocks/berkeley",
    "clocks/lundelius-lynch",
    "clocks/sync-chaos",
    "broadcast/best-effort",
    "broadcast/reliable",
    "broadcast/uniform",
    "broadcast/causal",
    "broadcast/fifo",
    "broadcast/sequencer",
    "broadcast/lamport",
    "broadcast/isis",
    "broadcast/compare",
    "broadcast/chaos",
    "byzantine/generals",
    "byzantine/three-generals",
    "byzantine/signed",
    "byzantine/dolev-strong",
    "byzantine/generals-chaos",
    "byzantine/ben-or",
    "byzantine/ben-or-chaos",
    "byzantine/pbft",
    "byzantine/pbft-view-change",
    "byzantine/hotstuff",
    "byzantine/cost",
    "byzantine/pbft-chaos",
    "byzantine/hotstuff-chaos",
    "compute/queue",
    "compute/fencing",
    "compute/queue-chaos",
    "compute/mapreduce",
    "compute/lost-worker",
    "compute/mapreduce-chaos",
    "compute/vote",
    "compute/vote-chaos",
    "learning/average",
    "learning/phones",
    "learning/average-chaos",
    "learning/all-reduce",
    "learning/all-reduce-chaos",
    "ledger/reorganisation",
    "ledger/forks",
    "ledger/race",
    "ledger/selfish",
    "ledger/chaos",
    "peers/chord",
    "peers/chord-join",
    "peers/chord-keys",
    "peers/chord-chaos",
    "peers/kademlia",
    "peers/kademlia-chaos",
    "peers/churn",
    "peers/swarm",
    "peers/swarm-chaos",
    "placement/ring",
    "placement/chaos",
    "store/replica-set",
    "store/rollback",
    "store/replica-set-chaos",
    "store/ring",
    "store/last-write",
    "store/staleness",
    "store/quorum-age",
    "store/partition",
    "store/ring-chaos",
    "store/commit-wait",
    "store/shards",
    "store/move-shard",
    "store/shards-chaos",
    "store/self-healing",
    "store/durability",
    "store/hospital",
    "store/region-outage",
    "store/hospital-chaos",
];

/// The built-in scenarios that run only with a program of the user.
const FOR_PROGRAMS: &[(&str, &str)] = compiled_in!["programs":
    "maelstrom/echo",
    "maelstrom/unique-ids",
    "maelstrom/broadcast",
    "maelstrom/g-set",
    "maelstrom/g-counter",
    "maelstrom/pn-counter",
    "maelstrom/lin-kv",
    "maelstrom/kafka",
    "maelstrom/txn-list-append",
    "maelstrom/txn-rw-register",
    "process/election",
];

pub(crate) fn is_builtin(name: &str, text: &str) -> bool {
    COMPILED_IN.contains(&(name, text))
}

/// All scenarios that can be found by name.
#[derive(Clone, Debug)]
pub struct Catalogue {
    entries: Vec<(Cow<'static, str>, Cow<'static, str>)>,
    /// A user's protocols, which run by their names.
    protocols: Vec<&'static str>,
}

impl Default for Catalogue {
    fn default() -> Self {
        Self::builtin()
    }
}

impl Catalogue {
    /// The scenarios that come with Orrery.
    pub fn builtin() -> Self {
        let entries = COMPILED_IN.iter().map(|(name, text)| ((*name).into(), (*text).into()));
        Self { entries: entries.collect(), protocols: Vec::new() }
    }

    /// No scenarios, for a program without the built-in protocols.
    pub const fn empty() -> Self {
        Self { entries: Vec::new(), protocols: Vec::new() }
    }

    /// Adds a scenario. It replaces an earlier one with the same name.
    #[must_use]
    pub fn with(
        mut self,
        name: impl Into<Cow<'static, str>>,
        text: impl Into<Cow<'static, str>>,
    ) -> Self {
        let (name, text) = (name.into(), text.into());
        match self.entries.iter_mut().find(|(known, _)| *known == name) {
            Some(entry) => entry.1 = text,
            None => self.entries.push((name, text)),
        }
        self
    }

    /// Lets the name of a user's protocol stand for a plain run of it.
    #[doc(hidden)]
    #[must_use]
    pub fn with_protocol(mut self, name: &'static str) -> Self {
        self.protocols.push(name);
        self
    }

    pub(crate) fn protocols(&self) -> impl Iterator<Item = &'static str> {
        self.protocols.iter().copied()
    }

    /// All scenarios in the recommended reading order, except those that cannot be parsed. For these,
    /// [`Catalogue::load`] returns the errors.
    pub fn list(&self) -> impl Iterator<Item = Scenario> + '_ {
        self.entries.iter().filter_map(|(name, text)| Scenario::from_text(name, text).ok())
    }

    /// The names of the scenarios that need a `command`. They are found by name, but are not among [`Self::names`].
    pub fn for_programs() -> impl Iterator<Item = &'static str> {
        FOR_PROGRAMS.iter().map(|(name, _)| *name)
    }

    /// The names and texts of all scenarios.
    fn texts(&self) -> impl Iterator<Item = (&str, &str)> {
        self.listed().chain(FOR_PROGRAMS.iter().copied())
    }

    /// The names and texts of the scenarios that run as they are.
    pub(crate) fn listed(&self) -> impl Iterator<Item = (&str, &str)> {
        self.entries.iter().map(|(name, text)| (name.as_ref(), text.as_ref()))
    }

    /// The names of all scenarios that run as they are.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.entries.iter().map(|(name, _)| name.as_ref())
    }

    /// The scenario of that name.
    pub fn get(&self, name: &str) -> Option<Scenario> {
        let (name, text) = self.texts().find(|(known, _)| *known == name)?;
        Scenario::from_text(name, text).ok()
    }

    /// The scenario of that name, the one in the file at that path, or the base of a protocol such as `raft`.
    ///
    /// # Errors
    /// Returns an error if there is no such scenario or file, or if the file cannot be read or is invalid.
    pub fn load(&self, name_or_path: &str) -> Result<Scenario, ScenarioErrors> {
        if let Some((name, text)) = self.texts().find(|(known, _)| *known == name_or_path) {
            return Scenario::from_text(name, text);
        }
        let path = Path::new(name_or_path);
        let has_extension =
            path.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("toml"));
        if !has_extension && !path.is_file() {
            let unknown = || ScenarioErrors::nowhere(name_or_path, self.unknown(name_or_path));
            return self.base(name_or_path).ok_or_else(unknown);
        }
        match read_text(path) {
            Ok(text) => Scenario::from_text(name_or_path, &text),
            Err(error) => {
                let message = format!("the file `{name_or_path}` cannot be read: {error}");
                let problem = Problem::nowhere(message);
                Err(ScenarioErrors::nowhere(name_or_path, problem))
            }
        }
    }

    /// Suggests what the search finds for `name`, or for the family of which it is a misspelling.
    fn search_suggestion(&self, name: &str) -> Option<Suggestion> {
        let entry =
            |it: Scenario| Entry::scenario(it.name(), it.title(), it.about(), it.protocol());
        let index: Index = self.list().map(entry).collect();
        index.suggestion(name).or_else(|| {
            let near = closest(name, self.texts().flat_map(|(known, _)| known.split('/')))?;
            let is_family = self.names().any(|known| known.split('/').next() == Some(near));
            let best = self.introduction(near).filter(|_| is_family)?;
            let help = format!("did you mean `{best}`?\n`orrery list {near}` shows all");
            Some(Suggestion { help, best: best.into() })
        })
    }

    fn unknown(&self, name: &str) -> Problem {
        let problem = Problem::nowhere(format!("there is no scenario `{name}`"));
        if let Some(Ok(lesson)) = Lesson::names().find(|known| *known == name).map(Lesson::load) {
            let scenario = lesson.scenario_name();
            return problem.help(format!(
                "it is a lesson: `orrery lesson {name}`\nits scenario is `{scenario}`"
            ));
        }
        // The first letter tells a slip from another short name, such as `pbft`.
        let bases = self.base_names();
        if closest(name, &bases).is_some_and(|near| near.get(..1) == name.get(..1)) {
            return problem.suggest(name, &bases, "protocols");
        }
        if !name.contains('/')
            && let Some(Suggestion { help, best }) = self.search_suggestion(name)
        {
            return problem.help(help).fix(name, &best);
        }
        let names: Vec<&str> = self.texts().map(|(name, _)| name).collect();
        // The family is often left out or wrong: compare the last part too.
        let last = |name: &str| name.rsplit('/').next().unwrap_or_default().to_string();
        let lasts: Vec<String> = names.iter().map(|name| last(name)).collect();
        let near = closest(name, &names).map(String::from).or_else(|| {
            let near = closest(&last(name), &lasts)?.to_string();
            let place = lasts.iter().position(|last| *last == near)?;
            Some(names[place].to_string())
        });
        match near {
            Some(near) => problem.help(format!("did you mean `{near}`?")).fix(name, &near),
            None => problem.help("`orrery list` shows all; a file of your own ends in `.toml`"),
        }
    }
}
