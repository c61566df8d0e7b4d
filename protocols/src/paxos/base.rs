//! The base of Paxos: its usual setting, and the sentences for stepping through a run.

use orrery_sim::base::Importance::{Always, Detail};
use orrery_sim::base::{Base, Sentence};

use super::units;

pub(super) const BASE: Base = {
    let mut base = Base::new(SCENARIO, SENTENCES);
    base.units = units::UNITS;
    base.topic = units::topic;
    base.leader = "proposer";
    base.needs = Some("Paxos needs a quorum that can communicate");
    base.target = "leader";
    base.at_work = Some("note Accepted");
    base.aliases = &[("proposer", "leader"), ("follower", "acceptor")];
    base
};

const SCENARIO: &str = r#"
nodes = 3
stop_at = "10s"
parameters = { timeout = "200ms..400ms", remembers = false } # Each request gets a ballot, so later faults matter too.
link = { latency = { uniform = "8ms..14ms" } }
disk = { sync = "1ms" }
clients = { count = 2, think = { uniform = "500ms..520ms" }, timeout = "300ms", retry = "50ms", patience = "10s", mix = { colour = 1 } }
"#;

#[rustfmt::skip]
const SENTENCES: &[Sentence] = &[
    Detail.at("note Learned", "{node} learns that {proposal.value} is chosen"),
    Detail.at("complete", "{node} tells {client} that {value} is chosen"),
    Detail.at("note Proposed where proposal.value != node.proposer.wish", "Phase 2: {node} must propose {proposal.value}, because an acceptor has reported it"),
    Detail.at("note Proposed where node.quorum > 0", "Phase 2: {node} has the promises of a quorum, and proposes {proposal.value}")
        .unless(&["P9"]),
    Detail.at("note Proposed", "Phase 2: {node} has the promises of a majority, and proposes {proposal.value}")
        .unless(&["P9"]),
    Detail.at("note Proposed", "Phase 2: {node} proposes {proposal.value}"),
    Detail.at("note GaveWay", "{node} sees a higher ballot, and gives up {ballot.round}.{ballot.proposer}"),
    Detail.at("note Began", "Phase 1: {node} asks for promises for ballot {ballot.round}.{ballot.proposer}"),
    Detail.at("note Accepted", "{node} accepts {proposal.value} in ballot {proposal.ballot.round}.{proposal.ballot.proposer}"),
    Detail.at("note Promised", "{node} promises to accept nothing below {ballot.round}.{ballot.proposer}"),
    Detail.at("send Nack", "{from} refuses ballot {ballot.round}.{ballot.proposer}: it has promised a higher one"),
    Detail.at("invoke", "{client} asks {node} to propose {value}"),
    Detail.at("timer Retry", "{node} times out, and tries a higher ballot"),
    Always.at("note LostDisk", "{node} has lost its promises, so it may only learn from now on")
        .unless(&["P17"]),
    Always.at("crash", "{node} crashes. What it has promised and accepted stays on disk")
        .unless(&["P1", "P2"]),
];
