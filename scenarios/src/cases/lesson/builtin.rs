//! The lessons that come with Orrery.

/// The lessons on one subject.
#[derive(Clone, Copy, Debug)]
pub struct Family {
    /// The subject of the lessons.
    pub title: &'static str,
    /// The names and texts, in the recommended order.
    pub(super) lessons: &'static [(&'static str, &'static str)],
}

impl Family {
    /// The names of its lessons, in the recommended order.
    pub fn names(&self) -> impl Iterator<Item = &'static str> {
        self.lessons.iter().map(|(name, _)| *name)
    }
}

/// The names and texts of the lessons below `lessons/`.
macro_rules! compiled_in {
    ($($name:literal,)*) => {
        &[$(($name, include_str!(concat!("../../../lessons/", $name, ".toml"))),)*]
    };
}

/// All families, in the order of a course.
pub const FAMILIES: &[Family] = &[
    Family {
        title: "Raft",
        lessons: compiled_in![
            "raft/first-election",
            "raft/vote-on-disk",
            "raft/minority-leader",
            "raft/figure-8",
            "raft/stale-read",
        ],
    },
    Family {
        title: "Paxos",
        lessons: compiled_in![
            "paxos/chosen",
            "paxos/not-your-wish",
            "paxos/minority-value",
            "paxos/duel",
        ],
    },
    Family {
        title: "Atomic commit",
        lessons: compiled_in![
            "commit/who-decides",
            "commit/blocking",
            "commit/three-phases",
            "commit/by-consensus",
        ],
    },
    Family {
        title: "Gossip and membership",
        lessons: compiled_in![
            "gossip/how-fast",
            "gossip/last-ones",
            "gossip/undead",
            "gossip/silent-or-dead",
        ],
    },
    Family {
        title: "Locks, elections and snapshots",
        lessons: compiled_in![
            "mutex/who-goes-first",
            "election/silence",
            "snapshot/money-in-transit",
        ],
    },
    Family {
        title: "Broadcast, clocks and traitors",
        lessons: compiled_in!["broadcast/hold-back", "clocks/round-trip", "byzantine/who-lies",],
    },
    Family {
        title: "Services under load",
        lessons: compiled_in!["service/lost-reply", "service/fail-fast", "service/metastable",],
    },
];
