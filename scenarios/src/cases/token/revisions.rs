//! The revisions of the protocols' behaviour. A token names the revision that made it.
//!
//! The table is in this crate, because a token is made and resolved without a registry.

use crate::compare;
use crate::experiment::{corrected, has_random_three_phase, protocol_named, starts_from_base};
use crate::tree::{Tree, Value};

/// A change after which a seed can give another run.
#[derive(Clone, Copy)]
pub(super) struct Change {
    pub scope: Scope,
    /// What happens since the change. People with an older token read it.
    pub what: &'static str,
}

/// The runs that a change can affect.
#[derive(Clone, Copy)]
pub(super) enum Scope {
    /// Those of these protocols.
    Protocols(&'static [&'static str]),
    /// Those of any protocol whose scenario is of some kind. Most of them stay the same.
    Scenarios(fn(&Tree) -> bool),
}

const fn of(protocols: &'static [&'static str], what: &'static str) -> Change {
    Change { scope: Scope::Protocols(protocols), what }
}

/// The changes in the order in which they were made. The revision of a run is the number of those that can affect it. So
/// add new ones at the end, and never alter the scope of one that was released.
const REVISIONS: &[Change] = &[
    of(
        &["chain", "craq"],
        "a server ignores earlier configurations after a restart, and repeats lost acknowledgements sooner",
    ),
    of(
        &["raft"],
        "a learner that blocks an election starts one, and a retried change of membership takes effect once",
    ),
    of(
        &["multi-paxos"],
        "a process votes after a crash before its first sync, and a retried reconfiguration takes effect once",
    ),
    of(
        &["commit"],
        "work from before a restart is refused, and a heuristic decision waits for the true outcome",
    ),
    of(&["paxos"], "a process votes after a crash before its first sync"),
    of(&["records"], "a server drops a spare copy only on reports that are younger than that copy"),
    of(&["dht"], "a Chord node remembers silent successors and asks them again"),
    of(
        &["service"],
        "a warm cache starts with the copies that expiry, writes and its share of the keys would have left",
    ),
    Change {
        scope: Scope::Scenarios(has_swarm_and_other_outages),
        what: "random faults count a node as down whatever took it down, such as a full or failing disk",
    },
    of(
        &["multi-paxos"],
        "a leader that learns of decisions from another process goes on proposing",
    ),
    Change {
        scope: Scope::Scenarios(has_workload_of_maelstrom),
        what: "with `--as-maelstrom`, clients share one schedule, and the run ends with their last operation",
    },
    of(&["records"], "copies carry the entries of a record, and clients read them"),
    of(&["federated-averaging"], "an update carries a vector and its number of examples"),
    of(&["dht"], "nodes store values, and do not repeat their look-ups after a late restart"),
    Change {
        scope: Scope::Scenarios(|document| compare::protocol_of(document).0 == Some("service")),
        what: "`sends` and `receives` fill the bandwidth of a link, and built-in scenarios group large fleets and retry less often in a long outage",
    },
    Change {
        scope: Scope::Scenarios(can_wait_without_end),
        what: "a node that has had no answer for long asks less often, and miners give up an attack that does not end",
    },
    Change {
        scope: Scope::Scenarios(has_heuristic_and_cooperation),
        what: "a participant whose heuristic decision was wrong tells its peers the true outcome",
    },
    Change {
        scope: Scope::Scenarios(has_gained_final_read),
        what: "`raft/figure-8` and `raft/unsynced-leader` end with a read by one more client",
    },
    of(
        &["linux"],
        "the seed draws more of each machine and other faults; `--set kernel_revision=2` gives the earlier run",
    ),
    of(
        &["linux"],
        "TCP retransmits, disks write back, and random faults follow the programs' timeouts; `--set kernel_revision=3` gives the earlier run",
    ),
    Change {
        scope: Scope::Scenarios(has_random_three_phase),
        what: "three-phase commit takes its random faults from `commit/three-phase-chaos`, which keeps to its assumptions",
    },
    // Release 0.1.7 made these six corrections without a revision. So its tokens get the note too, although they keep their runs.
    Change {
        scope: Scope::Scenarios(corrected::has_overlapping_faults),
        what: "a fault of a node no longer ends another one that it overlaps (since 0.1.7)",
    },
    Change {
        scope: Scope::Scenarios(corrected::has_restarts_out_of_order),
        what: "restarts take their crashes in the order of time, also those of the scenario's plan (since 0.1.7)",
    },
    Change {
        scope: Scope::Scenarios(corrected::has_repeated_role),
        what: "each role in a list selects a further node (since 0.1.7)",
    },
    Change {
        scope: Scope::Scenarios(corrected::has_setting_among_faults),
        what: "a loss or a latency without a time holds for the whole run, also in a list (since 0.1.7)",
    },
    Change {
        scope: Scope::Scenarios(corrected::sets_value_within_base),
        what: "`--set` of one value within a table of the base keeps the other values (since 0.1.7)",
    },
    Change {
        scope: Scope::Scenarios(corrected::has_group_named_like_shape),
        what: "a partition named `ring` or `bridge` cuts off the group of that name (since 0.1.7)",
    },
    Change {
        scope: Scope::Scenarios(has_limit_under_adaptive_swarm),
        what: "the time limit of a goal holds as stated, also after long outages; only a run that exceeds it changes",
    },
    Change {
        scope: Scope::Scenarios(has_goal_and_drawn_mix),
        what: "a run that misses a goal is repeated with the stated mix, if its drawn mix lacks an operation; other runs stay",
    },
    Change {
        scope: Scope::Scenarios(has_random_faults_of_durability),
        what: "`durability` gets no random faults, because it tolerates none",
    },
    of(
        &["linux"],
        "a rewritten file is written at `close`, and keepalive, `terminate` and final reads are corrected; `--set kernel_revision=4` gives the earlier run",
    ),
    Change {
        scope: Scope::Scenarios(corrected::has_empty_fault),
        what: "an empty fault has no effect, and no longer hits the usual victim",
    },
];

/// Changes that were made before tokens had revisions. A token of revision 0 may be older or younger than they are.
const UNCOUNTED: &[Change] = &[
    of(
        &["raft"],
        "a refusal of an old request confirms no read, and changes of membership stall less",
    ),
    of(
        &["multi-paxos"],
        "agreement, leases and elections hold under late messages and reconfigurations",
    ),
    of(
        &["raft", "multi-paxos", "vr", "chain", "craq", "primary-backup"],
        "the store remembers the last operation of an expired session",
    ),
    of(
        &["commit"],
        "votes and aborts count only when they are durable, and dropped work stays dropped",
    ),
    of(
        &["chain", "craq"],
        "a former tail ignores late configurations, and lost acknowledgements are repeated",
    ),
    of(&["primary-backup"], "a primary serves only once its epoch is durable"),
    of(
        &["dynamo"],
        "`grace` counts from the last confirmation of a tombstone, and an operation makes one version",
    ),
    of(&["crdt"], "late acknowledgements of a crashed replica are ignored"),
    of(&["hyparview"], "two nodes with the same phase stay connected"),
];

/// Whether a swarm meets nodes that are down for another reason than its own crashes.
fn has_swarm_and_other_outages(document: &Tree) -> bool {
    let get = |tree: &'_ Tree, key| tree.as_table().and_then(|table| table.get(key)).is_some();
    let Some(top) = document.as_table() else { return false };
    let Some(swarm) = top.get("swarm") else { return false };
    let items = match top.get("plan").map(|plan| &plan.value.value) {
        Some(Value::List(items)) => &items[..],
        _ => &[],
    };
    ["errors", "full", "wipes", "corrupt", "misdirect", "lies"]
        .into_iter()
        .any(|key| get(&swarm.value, key))
        || items.iter().any(|item| ["crash", "wipe", "disk"].into_iter().any(|key| get(item, key)))
}

fn has_limit_under_adaptive_swarm(document: &Tree) -> bool {
    let has_format_2 =
        document.at("format").is_some_and(|it| matches!(it.value, Value::Integer(2)));
    let is_adaptive = has_format_2 || compare::protocol_of(document).0 == Some("linux");
    let has_limit = document.items("check.goals").iter().any(|goal| goal.at("within").is_some());
    is_adaptive && has_limit && document.at("swarm").is_some()
}

fn has_goal_and_drawn_mix(document: &Tree) -> bool {
    let is_true = |key| document.at(key).is_some_and(|it| matches!(it.value, Value::Boolean(true)));
    let has_goal = document.at("check.goals").or(document.at("check.converge")).is_some();
    // With random faults, these protocols take such a swarm and its goals from their base.
    let protocol = compare::protocol_of(document).0.and_then(protocol_named).unwrap_or_default();
    let inherits_both = starts_from_base(document)
        && is_true("random_faults")
        && ["raft", "multi-paxos", "commit"].contains(&protocol);
    inherits_both || (is_true("swarm.workload") && has_goal)
}

fn has_random_faults_of_durability(document: &Tree) -> bool {
    compare::protocol_of(document).0 == Some("durability")
        && document.at("swarm").or(document.at("random_faults")).is_some()
}

fn has_workload_of_maelstrom(document: &Tree) -> bool {
    let parameters = document.as_table().and_then(|top| top.get("parameters")?.value.as_table());
    compare::protocol_of(document).0 == Some("process")
        && parameters.is_some_and(|parameters| parameters.get("workload").is_some())
}

fn can_wait_without_end(document: &Tree) -> bool {
    let protocols = ["all-reduce", "at-least-once", "federated-averaging", "ledger", "work-queue"];
    compare::protocol_of(document).0.is_some_and(|protocol| protocols.contains(&protocol))
}

fn has_heuristic_and_cooperation(document: &Tree) -> bool {
    let parameters = document.as_table().and_then(|top| top.get("parameters")?.value.as_table());
    parameters.is_some_and(|it| it.get("heuristic").is_some() && it.get("cooperative").is_some())
}

/// A document does not know its name, so the two scenarios are recognised by their titles.
fn has_gained_final_read(document: &Tree) -> bool {
    let titles = [
        "Figure 8: an entry on a majority of disks, and not committed",
        "A leader's disk is slower than its followers, and then it is too late",
    ];
    let title = document.as_table().and_then(|top| top.get("title")?.value.as_text());
    title.is_some_and(|title| titles.contains(&title))
}

fn affecting(changes: &[Change], document: &Tree) -> Vec<Change> {
    let protocol = compare::protocol_of(document).0.unwrap_or_default();
    // A released file can mean its user's own protocol by a name such as `gossip`.
    let usual = if starts_from_base(document) { protocol_named(protocol) } else { None };
    let protocol = usual.unwrap_or(protocol);
    let affects = |change: &&Change| match change.scope {
        Scope::Protocols(protocols) => protocols.contains(&protocol),
        Scope::Scenarios(is_of_kind) => is_of_kind(document),
    };
    changes.iter().filter(affects).copied().collect()
}

/// What each revision changed for the runs of a scenario's document, from revision 1 on.
pub(super) fn counted(document: &Tree) -> Vec<Change> {
    affecting(REVISIONS, document)
}

/// What changed within revision 0.
pub(super) fn uncounted(document: &Tree) -> Vec<Change> {
    affecting(UNCOUNTED, document)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn changes_name_protocols_that_exist() {
        let registry = crate::registry();
        for change in REVISIONS.iter().chain(UNCOUNTED) {
            if let Scope::Protocols(names) = change.scope {
                assert!(names.iter().all(|name| registry.get(name).is_some()), "{names:?}");
            }
        }
    }
}
