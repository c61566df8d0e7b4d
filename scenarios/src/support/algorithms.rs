//! Which of a protocol's names belong to which of its algorithms.
//!
//! One registered protocol can run several algorithms, and declares the messages, roles, moments, bugs and parameters of all of them.
//! A person who runs `2pc` must not be offered the moment `precommit` of three-phase commit. So errors and completions list only the
//! names that [`Algorithm::has`]. The other names are still accepted, because a file can compare several algorithms.

use orrery_harness::Subject;
use orrery_sim::text::quoted_list;
use serde_json::Value as Json;

/// The parameters that choose the algorithm of a protocol in [`OWN_NAMES`].
const KEYS: [&str; 3] = ["algorithm", "variant", "method"];

/// Each row has a protocol, some of its algorithms, and names that these have. A name without a row belongs to all algorithms.
#[rustfmt::skip]
const OWN_NAMES: &[(&str, &[&str], &[&str])] = &[
    ("commit", &["three-phase"], &["PreCommit", "PreCommitAck", "StateRequest", "StateReport", "precommit", "precommitted", "takeover", "T13", "T14", "termination", "round"]),
    ("commit", &["paxos-commit", "faster-paxos-commit"], &["Phase1a", "Phase1b", "Phase2a", "Phase2b", "Nack", "acceptor", "T15", "T16", "faults"]),
    ("commit", &["paxos-commit", "faster-paxos-commit", "initiated-two-phase"], &["Initiate", "co_located"]),
    ("commit", &["faster-paxos-commit"], &["Finished"]),
    ("commit", &["presumed-commit"], &["T7"]),
    ("mutex", &["central"], &["Grant", "Release", "C20"]),
    ("mutex", &["lamport"], &["Ack", "Release", "C3"]),
    ("mutex", &["ricart-agrawala"], &["Reply", "C1", "C2"]),
    ("mutex", &["maekawa"], &["Locked", "Failed", "Inquire", "Relinquish", "Release", "C5"]),
    ("mutex", &["suzuki-kasami"], &["Privilege", "C4", "C22"]),
    ("mutex", &["raymond"], &["Privilege", "C21"]),
    ("election", &["chang-roberts"], &["Election", "C8", "order", "ids"]),
    ("election", &["hirschberg-sinclair"], &["Probe", "Reply", "C23", "order", "ids"]),
    ("election", &["bully"], &["Election", "Answer", "Heartbeat", "C9", "timeout", "heartbeat"]),
    ("snapshot", &["chandy-lamport"], &["Marker", "C6", "C7"]),
    ("snapshot", &["lai-yang"], &["Control", "C24", "C25"]),
    ("termination", &["dijkstra-scholten"], &["Signal", "C27"]),
    ("termination", &["safra"], &["Token", "C18", "C26"]),
    ("broadcast", &["reliable", "uniform", "fifo", "causal"], &["C36"]),
    ("broadcast", &["uniform"], &["C37"]),
    ("broadcast", &["fifo"], &["C38"]),
    ("broadcast", &["causal"], &["C19"]),
    ("broadcast", &["sequencer"], &["Order", "sequencer", "C39"]),
    ("broadcast", &["lamport"], &["Ack", "C40"]),
    ("broadcast", &["isis"], &["Propose", "Agreed", "C41"]),
    ("clock-sync", &["cristian"], &["Request", "Reply", "server", "client", "C42"]),
    ("clock-sync", &["ntp"], &["Request", "Reply", "server", "client", "C43"]),
    ("clock-sync", &["berkeley"], &["Request", "Reply", "Adjust", "master", "client", "C42", "C44", "tolerance"]),
    ("clock-sync", &["lundelius-lynch"], &["Reading", "peer", "C45", "max_delay"]),
    ("generals", &["oral"], &["Oral", "C47", "rule", "deadlines"]),
    ("generals", &["signed", "dolev-strong"], &["Signed", "C48", "C49"]),
    ("bft", &["pbft"], &["PrePrepare", "Checkpoint", "ViewChange", "primary", "backup", "changing", "view-change", "C12", "C13", "C14", "C52", "C53", "checkpoint_interval"]),
    ("bft", &["hotstuff"], &["Vote", "PreCommit", "Decide", "Wish", "leader", "replica", "C15", "C54"]),
    ("dht", &["chord"], &["Route", "Hop", "Stabilise", "Links", "Notify", "C10", "Y80", "Y81", "fingers"]),
    ("dht", &["kademlia"], &["FindNode", "Nodes", "C11", "Y82", "bucket", "alpha"]),
    ("averaging", &["pairwise"], &["Request", "Answer", "Busy", "G19", "order"]),
    ("averaging", &["push-sum"], &["Share"]),
    // The chain shares its messages with CRAQ.
    ("chain", &[], &["VersionQuery", "VersionReply"]),
];

/// The algorithm that a protocol runs with some parameters.
#[derive(Clone, Debug)]
pub struct Algorithm {
    protocol: &'static str,
    /// `None` if the protocol has only one, or if its parameters are wrong.
    name: Option<String>,
}

impl Algorithm {
    /// It has every name.
    pub(crate) const ANY: &'static Self = &Self { protocol: "", name: None };

    /// The algorithm of `subject` with these parameters, which include the defaults.
    pub fn of(subject: Option<&Subject>, parameters: &Json) -> Self {
        let name = KEYS.iter().find_map(|key| parameters[key].as_str());
        Self {
            protocol: subject.map_or("", |subject| subject.name()),
            name: name.map(String::from),
        }
    }

    /// Like [`of`](Self::of), for the parameters that a file states.
    pub(crate) fn of_stated(subject: Option<&Subject>, stated: Option<&Json>) -> Self {
        let choices = KEYS.iter().filter_map(|key| Some((*key, stated?.get(key)?.clone())));
        let choices: Json = choices.collect();
        let complete =
            subject.and_then(|it| it.definition().with(&choices).ok()?.parameters().ok());
        Self::of(subject, &complete.unwrap_or_default())
    }

    /// Whether a message, role, moment, bug or parameter of the protocol is one of this algorithm.
    pub fn has(&self, name: &str) -> bool {
        let mut rows = OWN_NAMES
            .iter()
            .filter(|(protocol, _, names)| *protocol == self.protocol && names.contains(&name))
            .peekable();
        rows.peek().is_none()
            || rows.any(|(_, algorithms, _)| match &self.name {
                Some(own) => algorithms.contains(&own.as_str()),
                None => !algorithms.is_empty(),
            })
    }

    /// Those of the protocol's `names` that this algorithm has.
    pub fn own<'n>(&self, names: impl IntoIterator<Item = &'n str>) -> Vec<&'n str> {
        names.into_iter().filter(|name| self.has(name)).collect()
    }
}

/// A help that lists all `names`, such as ``the roles are `head`, `tail` ``. Nothing else shows them to a person at a terminal.
pub(crate) fn all_names(what: &str, names: &[&str]) -> String {
    if names.is_empty() {
        return format!("there are no {what}");
    }
    format!("the {what} are {}", quoted_list(names))
}
