//! Which scenarios and lessons belong to which topic, and what the field calls them.
//!
//! This is a table, because a new key in a scenario would change its tokens.

/// A topic, and the [patterns](super::is_among) of its entries' names.
pub(super) struct Row {
    pub title: &'static str,
    pub summary: &'static str,
    pub members: &'static str,
}

const fn row(title: &'static str, summary: &'static str, members: &'static str) -> Row {
    Row { title, summary, members }
}

#[rustfmt::skip]
pub(super) const TOPICS: &[Row] = &[
    row("Raft", "elections, logs, reads, membership", "raft/*"),
    row("Paxos", "one value, Multi-Paxos, Fast Paxos, FLP", "paxos/*"),
    row("Commit", "two-phase (2PC), three-phase, Paxos Commit, sagas", "two-phase-commit/* commit/*"),
    row("Gossip", "rumors, anti-entropy, averaging", "gossip/*"),
    row("Messages", "ping, retries, reliable and ordered broadcast", "ping/* broadcast/* engine/at-least-once engine/retry-limit"),
    row("Clocks", "logical clocks, NTP, TrueTime", "clocks/* engine/commit-wait engine/clock-step"),
    row("Coordination", "locks, leader election, snapshots, deadlock", "mutex/* election/* snapshot/* termination/* deadlock/*"),
    row("Membership", "failure detectors, SWIM, overlays", "detector/* swim/*"),
    row("Replication", "primary-backup, chain, ABD, VR, CRDTs", "replication/* crdt/*"),
    row("Databases", "Dynamo, Cassandra, MongoDB, Spanner, sharding", "dynamo/* store/* placement/*"),
    row("Byzantine", "generals, PBFT, HotStuff", "byzantine/*"),
    row("Services", "queues, retries, caches, cloud, edge, IoT, security", "service/* engine/*"),
    row("Computation", "MapReduce, work queues, machine learning", "compute/* learning/*"),
    row("Peer-to-peer", "Chord, Kademlia, BitTorrent", "peers/*"),
    row("Blockchains", "forks, double spending, selfish mining", "ledger/*"),
];

/// The topic of all other names.
pub(super) const OTHER: Row = row("Other", "your own files and programs", "*");

/// The scenarios with random faults, and the special cases.
pub(super) const MORE: &str = "*chaos */exact-limits */small
    raft/half-a-vote raft/refused-* raft/old-round raft/early-read-index raft/connections raft/deaf-leader raft/snapshot-*
    raft/unsynced-leader raft/sessions raft/membership-race raft/*-configuration raft/equal-timeouts raft/pre-vote-deadlock
    raft/lease-rival raft/lease-transfer raft/late-* raft/buggify raft/bursty-links raft/narrow-wire raft/bridge raft/flapping
    raft/slow-* raft/*-record raft/leftovers raft/swing-voter raft/cluster raft/second-vote raft/stale-vote raft/outgrown-majority
    paxos/late-accept paxos/lost-disks paxos/chosen-behind-a-gap paxos/alpha-window paxos/merely-accepted paxos/amnesia
    paxos/lease-step paxos/replaced-disk paxos/fast-recovery paxos/fast-quorum paxos/scattered-majority paxos/unasked-acceptors
    commit/no-timeouts commit/without-coordinator replication/blind-write replication/high-watermark replication/vr-old-promises
    detector/late-heartbeat detector/standstill swim/late-word swim/link-cut swim/forgotten-peer
    engine/queue engine/retry-layers engine/quorum-wait";

/// Names that textbooks and practitioners use, and the entries that they mean.
#[rustfmt::skip]
pub(super) const USUAL_NAMES: &[(&str, &str)] = &[
    ("consensus", "raft/* paxos/* replication/v* byzantine/pbft* byzantine/hotstuff* byzantine/ben-or*"),
    ("state machine replication, replicated state machine, SMR, log replication, replicated log",
        "raft/leader-crash raft/log-repair paxos/leader-crash replication/view-change replication/compare"),
    ("leader election", "election/* raft/first-election raft/election* raft/split-vote raft/who-can-win"),
    ("joint consensus, membership change, reconfiguration", "raft/membership* raft/joint-change paxos/reconfiguration*"),
    ("log compaction", "raft/compaction paxos/lagging-learner"),
    ("pre-vote, prevote", "raft/rejoin raft/pre-vote-deadlock"),
    ("network partition, netsplit, split brain", "*partition raft/partition-heal raft/split-brain"),
    ("linearizability, linearizable, strong consistency", "raft/stale-read replication/abd replication/read-inversion"),
    ("synod, single-decree, basic Paxos", "paxos/first-decree paxos/chosen paxos/chosen-but-unknown paxos/two-reports"),
    ("FLP impossibility, Fischer Lynch Paterson", "paxos/flp*"),
    ("2PC, two-phase commit, 2-phase commit",
        "two-phase-commit/* commit/who-decides commit/transfer commit/cost commit/blocking commit/cooperative commit/heuristic
        commit/play commit/amnesia commit/chaos commit/decision-chaos"),
    ("3PC, three-phase commit, 3-phase commit", "commit/three-phase* commit/cascade"),
    ("Paxos Commit", "commit/paxos-* commit/by-consensus"),
    ("atomic commitment, distributed transaction", "two-phase-commit/* commit/* store/shards"),
    ("2PL, two-phase locking, serializability, concurrency control, ACID", "commit/transfer store/shards"),
    ("compensation, compensating transaction", "commit/saga*"),
    ("epidemic", "gossip/*"),
    ("anti-entropy", "gossip/database gossip/residue gossip/spatial"),
    ("Merkle tree", "gossip/zombie gossip/database gossip/merkle-chaos"),
    ("tombstone, death certificate", "gossip/undead gossip/deletion */zombie"),
    ("multicast, group communication", "broadcast/*"),
    ("atomic broadcast, total order, totally ordered", "broadcast/sequencer broadcast/lamport broadcast/isis"),
    ("RPC, remote procedure call", "service/client-server service/resend service/payment service/lost-reply"),
    ("idempotence, idempotent, idempotency, exactly once", "service/payment service/lost-reply service/broker raft/exactly-once"),
    ("vector clock, vector timestamp, version vector, causality, causal order",
        "clocks/skew broadcast/causal broadcast/hold-back dynamo/siblings"),
    ("Lamport clock, Lamport timestamp, logical clock, logical time, happens before, happened before", "clocks/skew */lamport"),
    ("HLC, hybrid logical clock", "clocks/skew clocks/session"),
    ("clock synchronization, physical clock", "clocks/round-trip clocks/sync* clocks/ntp clocks/berkeley clocks/lundelius-lynch"),
    ("Cristian", "clocks/round-trip clocks/sync"),
    ("TrueTime, external consistency", "*/commit-wait engine/clock-step"),
    ("session guarantee, read your writes, monotonic reads, client-centric consistency", "clocks/session"),
    ("mutual exclusion, distributed lock, critical section", "mutex/*"),
    ("Chang-Roberts, LCR", "election/ring"),
    ("Chandy-Lamport, global state, consistent cut, distributed snapshot, global snapshot", "snapshot/*"),
    ("deadlock detection, Chandy-Misra-Haas, edge chasing, wait-for graph", "deadlock/*"),
    ("termination detection", "termination/*"),
    ("failure detector, failure detection", "detector/* swim/crash swim/detection gossip/silent-or-dead"),
    ("phi accrual", "detector/crash detector/weather detector/mistakes"),
    ("SWIM", "gossip/silent-or-dead"),
    ("HyParView, Plumtree", "swim/overlay* swim/tree-repair swim/link-cut swim/forgotten-peer"),
    ("viewstamped replication, VR, VSR", "replication/v*"),
    ("atomic register, Attiya Bar-Noy Dolev", "replication/abd* replication/read-inversion replication/concurrent-writers"),
    ("passive replication, leader-follower, failover", "replication/primary-* store/replica-set"),
    ("conflict-free replicated data type", "crdt/*"),
    ("collaborative editing", "crdt/text"),
    ("LWW, last write wins, last writer wins", "crdt/lost-write store/last-write"),
    ("eventual consistency", "store/staleness store/ring dynamo/siblings gossip/database crdt/add-wins"),
    ("hinted handoff, read repair, leaderless replication", "store/ring dynamo/*-quorum"),
    ("CAP", "store/partition"),
    ("NoSQL, key-value store", "dynamo/siblings store/ring store/replica-set"),
    ("sharding, partitioning", "placement/ring store/shards store/move-shard"),
    ("BFT, Byzantine fault tolerance, Byzantine agreement", "byzantine/*"),
    ("queueing theory, queuing theory, Little's law", "service/client-server engine/queue"),
    ("load balancer", "service/balance service/capacity"),
    ("caching", "service/cache service/cdn"),
    ("rate limiting, rate limiter, throttling", "service/bucket service/flood"),
    ("metastable failure, overload", "service/metastable service/retry-storm"),
    ("FaaS", "service/cold-start"),
    ("IoT, Internet of Things", "service/reconnect service/rollout service/fleet-chaos"),
    ("security", "service/tokens service/flood service/backlog"),
    ("map reduce, Hadoop", "compute/mapreduce* compute/lost-worker"),
    ("machine learning, ML", "learning/*"),
    ("P2P", "peers/*"),
    ("DHT, distributed hash table", "peers/chord* peers/kademlia* peers/churn"),
    ("BitTorrent, torrent, tit for tat", "peers/swarm*"),
    ("Bitcoin, Nakamoto consensus, proof of work, cryptocurrency", "ledger/*"),
];
