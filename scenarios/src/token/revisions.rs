//! The revisions of the protocols' behaviour. A token names the revision that made it.

/// A change after which a seed can give another run.
pub(super) struct Change {
    /// The protocols whose runs can differ.
    protocols: &'static [&'static str],
    /// What the protocols do since the change. People with an older token read it.
    pub what: &'static str,
}

/// The changes in the order in which they were made. The revision of a protocol is the number of those that name it. So
/// add new ones at the end, and never remove one that was released.
const REVISIONS: &[Change] = &[];

/// Changes that were made before tokens had revisions. A token of revision 0 may be older or younger than they are.
const UNCOUNTED: &[Change] = &[
    Change {
        protocols: &["raft"],
        what: "a refusal of an old request confirms no read, and changes of membership stall less",
    },
    Change {
        protocols: &["multi-paxos"],
        what: "agreement, leases and elections hold under late messages and reconfigurations",
    },
    Change {
        protocols: &["raft", "multi-paxos", "vr", "chain", "craq", "primary-backup"],
        what: "the store remembers the last operation of an expired session",
    },
    Change {
        protocols: &["commit"],
        what: "votes and aborts count only when they are durable, and dropped work stays dropped",
    },
    Change {
        protocols: &["chain", "craq"],
        what: "a former tail ignores late configurations, and lost acknowledgements are repeated",
    },
    Change {
        protocols: &["primary-backup"],
        what: "a primary serves only once its epoch is durable",
    },
    Change {
        protocols: &["dynamo"],
        what: "`grace` counts from the last confirmation of a tombstone, and an operation makes one version",
    },
    Change { protocols: &["crdt"], what: "late acknowledgements of a crashed replica are ignored" },
    Change { protocols: &["hyparview"], what: "two nodes with the same phase stay connected" },
];

fn of(changes: &'static [Change], protocol: &str) -> Vec<&'static str> {
    let own = changes.iter().filter(|change| change.protocols.contains(&protocol));
    own.map(|change| change.what).collect()
}

/// What each revision of `protocol` changed, from revision 1 on.
pub(super) fn counted(protocol: &str) -> Vec<&'static str> {
    of(REVISIONS, protocol)
}

/// What changed within revision 0 of `protocol`.
pub(super) fn uncounted(protocol: &str) -> Vec<&'static str> {
    of(UNCOUNTED, protocol)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn changes_name_protocols_that_exist() {
        let registry = crate::registry();
        for name in REVISIONS.iter().chain(UNCOUNTED).flat_map(|change| change.protocols) {
            assert!(registry.get(name).is_some(), "{name}");
        }
    }
}
