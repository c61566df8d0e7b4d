//! The base of SWIM: its usual setting, and the sentences for stepping through a run.

use orrery_sim::base::Importance::{Always, Detail};
use orrery_sim::base::{Base, Sentence};

use super::units;

pub(super) const BASE: Base = {
    let mut base = Base::new(SCENARIO, SENTENCES);
    base.units = units::UNITS;
    base.achieves = Some("every running member knows who has failed");
    base
};

const SCENARIO: &str = r#"
nodes = 8
stop_at = "20s"
parameters = { period = "200ms", timeout = "40ms", suspicion = 2 }
link = { latency = { uniform = "1ms..5ms" } }
"#;

#[rustfmt::skip]
const SENTENCES: &[Sentence] = &[
    Always.at("note Confirms where all(payload.member in faulty)", "All running members have declared {member} failed"),
    Detail.at("note Confirms", "{node} declares {member} failed"),
    Detail.at("note Suspects where by = node", "{node} gets no answer from {member}, and suspects it"),
    Detail.at("note Suspects", "{node} hears that {member} is suspected"),
    Always.at("restart", "{node} restarts"),
    Detail.at("note Incarnates", "{node} announces that it is alive, in incarnation {incarnation}"),
    Detail.at("note Trusts where all(len(faulty) = 0 and len(suspects) = 0)", "No member is suspected or declared failed any more"),
    Detail.at("note Trusts", "{node} learns that {member} is alive"),
    Detail.at("send PingReq", "{from} gets no ack in time, and asks others to ping for it"),
    Always.at("crash where any(up)", "{node} crashes. Nobody is told"),
];
