//! The names of the workloads and of their operations.

use std::str::FromStr;

/// A workload: the requests of the clients, and the rules that the replies must satisfy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Workload {
    /// A node returns what it is sent.
    Echo,
    /// Nodes generate distinct ids.
    UniqueIds,
    /// Every message reaches every node.
    Broadcast,
    /// An eventually consistent set that only grows.
    GSet,
    /// An eventually consistent counter that only grows.
    GCounter,
    /// An eventually consistent counter that grows and shrinks.
    PnCounter,
    /// A linearizable key-value store.
    LinKv,
    /// Append-only logs with offsets.
    Kafka,
    /// Transactions over lists.
    TxnListAppend,
    /// Transactions over registers.
    TxnRwRegister,
}

impl Workload {
    /// Every workload.
    pub const ALL: [Self; 10] = [
        Self::Echo,
        Self::UniqueIds,
        Self::Broadcast,
        Self::GSet,
        Self::GCounter,
        Self::PnCounter,
        Self::LinKv,
        Self::Kafka,
        Self::TxnListAppend,
        Self::TxnRwRegister,
    ];

    /// Returns Maelstrom's name for the workload.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Echo => "echo",
            Self::UniqueIds => "unique-ids",
            Self::Broadcast => "broadcast",
            Self::GSet => "g-set",
            Self::GCounter => "g-counter",
            Self::PnCounter => "pn-counter",
            Self::LinKv => "lin-kv",
            Self::Kafka => "kafka",
            Self::TxnListAppend => "txn-list-append",
            Self::TxnRwRegister => "txn-rw-register",
        }
    }

    /// Returns the types of the requests that clients generate.
    pub const fn operations(self) -> &'static [&'static str] {
        match self {
            Self::Echo => &["echo"],
            Self::UniqueIds => &["generate"],
            Self::Broadcast => &["broadcast", "read"],
            Self::GSet | Self::GCounter | Self::PnCounter => &["add", "read"],
            Self::LinKv => &["read", "write", "cas"],
            Self::Kafka => &["send", "poll", "commit_offsets", "list_committed_offsets"],
            Self::TxnListAppend | Self::TxnRwRegister => &["txn"],
        }
    }

    /// Returns the name of the step that writes, if the workload has transactions.
    pub(crate) const fn write_step(self) -> Option<&'static str> {
        match self {
            Self::TxnListAppend => Some("append"),
            Self::TxnRwRegister => Some("w"),
            _ => None,
        }
    }
}

impl FromStr for Workload {
    type Err = String;

    fn from_str(name: &str) -> Result<Self, String> {
        named("workload", name, &Self::ALL.map(|workload| (workload.name(), workload)))
    }
}

/// Looks a name up in any letter case. The error lists the names.
pub(crate) fn named<T: Copy>(what: &str, name: &str, known: &[(&str, T)]) -> Result<T, String> {
    let found = known.iter().find(|(known, _)| known.eq_ignore_ascii_case(name));
    found.map(|(_, value)| *value).ok_or_else(|| {
        let names: Vec<_> = known.iter().map(|(name, _)| *name).collect();
        format!("there is no {what} `{name}`: use one of {}", names.join(", "))
    })
}
