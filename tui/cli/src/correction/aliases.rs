//! The words that people use for commands and options. A word is listed only if it can mean nothing else.

/// Each row has some words, and what belongs to them.
type Table = &'static [(&'static str, &'static str)];

pub(super) const COMMANDS: Table = &[
    ("simulate sim start exec execute demo try", "run"),
    ("debug debugger step watch view show visualize visualise play ui gui open interactive", "tui"),
    ("fuzz stress chaos batch", "sweep"),
    ("model-check modelcheck mc verify prove", "explore"),
    ("minimize minimise reduce", "shrink"),
    ("ls scenarios protocols examples topics search describe info", "list"),
    ("init create generate", "new"),
    ("reproduce rerun", "replay"),
];

/// The first option that the command has counts. A typed value follows that of the row as its time, or after its `=`.
pub(super) const OPTIONS: Table = &[
    ("n processes size cluster-size num-nodes node-count", "--nodes"),
    ("users num-clients", "--clients"),
    ("time length run-for runtime max-time time-limit stop-at", "--duration"),
    ("delay lag", "--latency"),
    ("drop", "--drops"),
    ("drop drop-rate loss-rate packet-loss message-loss", "--loss"),
    ("split netsplit isolate disconnect", "--partition"),
    ("isolate-leader partition-leader", "--partition leader"),
    ("kill fail down crash-node kill-node", "--crash"),
    ("crash-leader kill-leader", "--crash leader"),
    ("crash-coordinator kill-coordinator", "--crash coordinator"),
    ("recover reboot revive restart-at", "--restart"),
    ("freeze suspend hang stall gc-pause", "--pause"),
    ("wipe-disk amnesia lose-disk disk-loss", "--wipe"),
    ("random chaos fuzz", "--random-faults"),
    ("majority quorum-size", "--quorum"),
    ("read-quorum", "--set r="),
    ("write-quorum", "--set w="),
    ("no-backoff", "--set backoff=0s..0s"),
    ("seeds runs trials", "--seeds"),
    ("language lang", "--in"),
    ("trace log debug", "--verbose"),
    ("output save o", "--out"),
    ("save", "--record"),
];

/// Options that no command stands for.
pub(super) const ADVICE: Table = &[
    ("at crash-at partition-at heal until for", "a fault has its times, as in `n1@2s..5s`"),
    ("crashes restarts partitions", "a fault names its nodes, as in `--crash n1,n2`"),
    ("skew drift clock-skew clock-drift", "`--clock` changes one node, as in `n2:+200ms@0s`"),
    ("jitter rtt", "`--latency` takes the time of one way, or a range such as 10ms..50ms"),
    ("check checks invariants", "the name of a protocol switches on all its checks"),
    ("no-fsync no-sync no-persist", "`--bug fsync` lists the planted bugs that skip a sync"),
    ("shrink", "the command `shrink` takes the token of a failed run"),
    ("speed step interactive", "the command `tui` shows a run step by step"),
];

pub(super) const ADDING: &str = "A course lists its assignments in course.toml. To add one, append:
  [[assignments]]
  name = \"../FOLDER\"
The name is a built-in one, or the path from that file.";

/// Words that count the nodes with one task, the protocols that have them, and the number of other nodes there.
pub(super) const COUNTS: &[(&str, &str, u64)] = &[
    ("servers replicas acceptors sites peers members", "raft paxos multi-paxos gossip swim vr", 0),
    ("participants cohorts banks", "2pc 3pc two-phase-commit", 1),
];

pub(super) fn lists(words: &str, word: &str) -> bool {
    words.split(' ').any(|it| it == word)
}

pub(super) fn look_up(table: Table, word: &str) -> impl Iterator<Item = &'static str> {
    table.iter().filter(move |row| lists(row.0, word)).map(|row| row.1)
}
