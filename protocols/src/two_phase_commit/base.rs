//! The base of plain two-phase commit: its usual setting, and the sentences for stepping through a run.

use orrery_sim::base::Importance::{Always, Detail};
use orrery_sim::base::{Base, Sentence};

use super::units;

pub(super) const BASE: Base = {
    let mut base = Base::new(SCENARIO, SENTENCES);
    base.units = units::UNITS;
    base.topic = units::topic;
    base.needs = Some("An uncertain site must reach one that knows the decision");
    base.achieves = Some("every running site has decided");
    base.at_work = Some("deliver Vote");
    base.aliases = &[("coordinator", "n1"), ("leader", "n1"), ("participant", "n2")];
    base
};

const SCENARIO: &str = r#"
nodes = 3
stop_at = "10s"
link = { latency = { uniform = "8ms..14ms" } }
disk = { sync = "1ms" }
"#;

#[rustfmt::skip]
const SENTENCES: &[Sentence] = &[
    Always.at("crash n1", "The coordinator n1 crashes. Only its log survives"),
    Always.at("crash", "{node} crashes. Only its log survives"),
    Always.at("restart", "{node} restarts, and reads its log"),
    Detail.at("send VoteReq", "Phase 1: {from} asks for votes"),
    Detail.at(r#"send Vote where vote = "No""#, "{from} votes No, and aborts"),
    Detail.at("send Vote", "{from} votes Yes, and must wait for the decision")
        .unless(&["T21"]),
    Detail.at("send Vote", "{from} votes Yes"),
    Detail.at("deliver Vote", "{to} receives the vote of {from}: {vote}"),
    Always.at("become committed on n1", "Phase 2: the coordinator decides Commit"),
    Always.at("become aborted on n1", "Phase 2: the coordinator decides Abort"),
    Detail.at("become committed", "{node} commits"),
    Detail.at("become aborted", "{node} aborts"),
    Detail.at("send DecisionReq", "{from} is uncertain, and asks all other sites for the decision"),
];
