//! The planted bugs of the databases.

use orrery_sim::bugs;

pub(super) use Y13 as HINT_LEAVES_REGION;
pub(super) use Y40 as VOTES_FOR_STALE_LOG;
pub(super) use Y41 as COMPARES_ONLY_LENGTHS;
pub(super) use Y42 as UNCONFIRMED_PRIMARY_READ;
pub(super) use Y43 as REVEALS_COMMIT_EARLY;
pub(super) use Y44 as READ_IGNORES_PREPARED;
pub(super) use Y45 as NO_READ_LOCKS;
pub(super) use Y46 as MOVES_LOCKED_SHARD;
pub(super) use Y47 as FIRST_ANSWER_WINS;
pub(super) use Y48 as COUNTS_UNFINISHED_COPY;
pub(super) use Y49 as BACKUP_LEAVES_REGION;
pub(super) use Y50 as DROPS_SPARE_WHEN_SENT;
pub(super) use Y51 as READS_ACROSS_REGIONS;
pub(super) use Y52 as MIXES_UP_READS;
pub(super) use Y53 as HINT_OVERWRITES;
pub(super) use Y54 as HINTS_COUNT_AT_ANY_LEVEL;

bugs! {
    Y40: Easy, "a member votes for a candidate whose log is behind its own",
        breaks ["Committed Entries Survive"] of "Zhou and Mu 2021: elections follow Raft",
        found by ["store/replica-set-chaos"];
    Y41: Easy, "a sync source compares only the lengths of logs, so that nobody rolls back",
        breaks ["Committed Entries Survive"] of "Zhou and Mu 2021: rollback",
        found by ["store/rollback", "store/replica-set-chaos"];
    Y42: Easy, "a primary answers a linearizable read without confirming that it is still primary",
        breaks ["linearizability"] of "Zhou and Mu 2021: linearizable reads",
        found by ["store/replica-set-chaos"];
    Y43: Easy, "a coordinator reveals a commit before its timestamp has certainly passed",
        breaks ["history"] of "Corbett et al. 2012, section 4.1.2: commit wait",
        found by ["store/commit-wait", "store/shards-chaos"];
    Y44: Easy, "a snapshot read does not wait for prepared transactions",
        breaks ["history"] of "Corbett et al. 2012, section 4.1.3: safe time",
        found by ["store/shards", "store/shards-chaos"];
    Y45: Easy, "a read-write transaction takes no locks for its reads",
        breaks ["history"] of "Corbett et al. 2012, section 4.2.1: two-phase locking",
        found by ["store/shards", "store/shards-chaos"];
    Y46: Easy, "a group hands a shard over while prepared transactions hold locks in it",
        breaks ["One History per Shard", "history"] of "Corbett et al. 2012, section 2.2: Movedir",
        found by ["store/move-shard", "store/shards-chaos"];
    Y47: Easy, "a read returns the first answer of its quorum, not the newest",
        breaks ["Reads Return the Newest Copy"] of "Bailis et al. 2012: partial quorums",
        found by ["store/quorum-age"];
    Y48: Easy, "the master counts a copy when its repair begins",
        breaks ["Counted Copies Exist"] of "Patterson et al. 1988: mean time to repair",
        found by ["store/durability"];
    Y13: Easy, "a hint goes to the next server of the ring, whatever its region",
        breaks ["Records Stay in Their Region"] of "data residency applies to every copy",
        found by ["store/hospital", "store/hospital-chaos"];
    Y49: Easy, "every backup goes to the archive of another region",
        breaks ["Records Stay in Their Region"] of "data residency applies to every copy",
        found by ["store/hospital", "store/hospital-chaos"];
    Y50: Easy, "a server drops a spare copy when it sends it, before the owners have reported it",
        breaks ["Enough Copies Remain"] of "DeCandia et al. 2007, section 4.6: hinted handoff",
        found by ["store/hospital-chaos"];
    Y51: Easy, "a server fetches a record from another region for its client",
        breaks ["Records Stay in Their Region"] of "data residency applies to reads too",
        found by ["store/hospital", "store/hospital-chaos"];
    Y52: Easy, "a server takes the answer to one read for that to another",
        breaks ["Reads Return What Was Written"] of "a reply belongs to one request",
        found by ["store/hospital-chaos"];
    Y53: Easy, "a replica applies a hint without comparing timestamps",
        breaks ["Last Write Wins"] of "a hint keeps the timestamp of its write",
        found by ["store/ring-chaos"];
    Y54: Easy, "a coordinator counts its hints towards every consistency level",
        breaks ["Strict Quorums Meet"] of "no read finds a hint",
        found by ["store/ring-chaos"];
}
