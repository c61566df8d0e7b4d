//! The base of SWIM: its usual setting, its sentences, and what its nodes wait for.

use std::collections::BTreeMap;

use orrery_sim::base::Importance::{Always, Detail, Once};
use orrery_sim::base::{Base, Sentence, Wait};
use orrery_sim::registration::NoteEntry;
use orrery_sim::{NodeId, WorldRef};

use super::{Member, Note, Swim};

pub(super) const BASE: Base = {
    let mut base = Base::new(SCENARIO, SENTENCES);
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
    Once.at("note Confirms", "{node} declares {member} failed"),
    Once.at("note Suspects where by = node", "{node} gets no answer from {member}, and suspects it"),
    Detail.at("note Suspects", "{node} hears that {member} is suspected"),
    Always.at("restart", "{node} restarts"),
    Once.at("note Incarnates", "{node} announces that it is alive, in incarnation {incarnation}"),
    Once.at("note Trusts where all(len(faulty) = 0 and len(suspects) = 0)", "No member is suspected or declared failed any more"),
    Detail.at("note Trusts", "{node} learns that {member} is alive"),
    Once.at("send PingReq", "{from} gets no ack in time, and asks others to ping for it"),
    Always.at("crash where any(up)", "{node} crashes. Nobody is told"),
];

/// A member waits if it has not noticed a crash, or has declared a running member failed.
pub(super) fn waits(
    world: WorldRef<'_, Member>,
    notes: &mut dyn Iterator<Item = NoteEntry<Swim>>,
) -> Vec<Wait> {
    let mut declared = BTreeMap::new();
    for entry in notes {
        if let Note::Confirms { member, .. } = entry.note {
            declared.insert((entry.node, member), entry.time);
        }
    }
    let down: Vec<NodeId> =
        NodeId::all(world.node_count()).filter(|id| world.node(*id).is_none()).collect();
    let mut waits = vec![];
    for (id, member) in world.up() {
        let unnoticed = down.iter().filter(|other| !member.faulty.contains(other));
        if let Some(since) = unnoticed.filter_map(|other| world.last_crash(*other)).min() {
            waits.push(Wait::new(id, "the news of a crash", since));
        }
        let alive = member.faulty.iter().filter(|other| world.node(**other).is_some());
        if let Some(since) = alive.filter_map(|other| declared.get(&(id, *other))).min() {
            waits.push(Wait::new(id, "a sign of life from a member that is up", *since));
        }
    }
    waits
}
