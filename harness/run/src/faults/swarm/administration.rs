//! The administrative requests that a test or scenario lists.

use orrery_sim::plan::{Action, Target, Trigger};
use orrery_sim::predicate::LEADER;
use orrery_sim::{ClientId, Duration, DurationRange, NodeId};
use serde_json::Value as Json;

use super::{Faults, purpose, stream};
use crate::spec::case::CaseError;
use orrery_sim::groups::Groups;
use orrery_sim::random::Draw;

/// The largest number of requests in a run.
const MAX_REQUESTS: u64 = 12;

impl Faults<'_> {
    /// A quarter of the runs has no requests. Half of the requests follow the one before closely, because many bugs need two
    /// changes that overlap. Half go to the leader, and the others to any of `entries`.
    pub(super) fn administer(&mut self, entries: &[NodeId]) -> Result<(), CaseError> {
        let requests = self.case.checks.administration.requests.clone();
        if requests.is_empty() {
            return Ok(());
        }
        let clients = self.case.clients.count;
        if clients == 0 || entries.is_empty() {
            return Err(CaseError(
                "administrative requests need a client, and a node that it asks".into(),
            ));
        }
        let draw = &mut stream(self.randomness, purpose::ADMINISTRATION);
        let count = if draw.below(4) == 0 { 0 } else { 1 + draw.below(MAX_REQUESTS) };
        let phase = self.swarm.until.since(self.swarm.from);
        let mut offset = Duration::ZERO;
        for number in 0..count {
            offset = if number > 0 && draw.below(2) == 0 {
                let most = Duration::from_nanos(phase.as_nanos() >> (4 + draw.below(8)));
                let pause = draw.between(DurationRange::new(Duration::ZERO, most));
                offset.saturating_add(pause).min(phase)
            } else {
                draw.between(DurationRange::new(Duration::ZERO, phase))
            };
            let request = &requests[draw.below(requests.len() as u64) as usize];
            let operation = with_other_nodes(request, self.case.nodes, self.groups, draw);
            let client = ClientId(1 + draw.below(clients.into()) as u32);
            let entry = Target::Node(entries[draw.below(entries.len() as u64) as usize]);
            // The leader of a design with groups may serve no clients.
            let is_for_leader = draw.below(2) == 0 && self.groups.is_empty();
            let to = Some(if is_for_leader { Target::Role(LEADER.into()) } else { entry });
            let time = self.swarm.from.saturating_add(offset);
            self.push(None, Trigger::At(time), Action::Request { client, operation, to });
        }
        Ok(())
    }
}

/// The request with drawn nodes in place of each node and each list of nodes. They are of the same group.
pub fn with_other_nodes(request: &Json, nodes: u32, groups: &Groups, draw: &mut Draw<'_>) -> Json {
    let node_of = |json: &Json| json.as_str()?.parse::<NodeId>().ok();
    let name = |id: NodeId| Json::String(id.to_string());
    let like = |id: NodeId| -> Vec<NodeId> {
        groups.of(id).map_or_else(|| NodeId::all(nodes).collect(), |group| group.nodes().collect())
    };
    let mut below = |bound: usize| draw.below(bound as u64) as usize;
    if let Some(node) = node_of(request) {
        let all = like(node);
        return name(all[below(all.len())]);
    }
    if let Some(node) = request.as_array().and_then(|list| list.iter().find_map(node_of)) {
        let mut some = like(node);
        for index in (1..some.len()).rev() {
            some.swap(index, below(index + 1));
        }
        some.truncate(1 + below(some.len()));
        some.sort_unstable();
        return some.into_iter().map(name).collect();
    }
    let Json::Object(table) = request else { return request.clone() };
    let field =
        |(key, value): (&String, _)| (key.clone(), with_other_nodes(value, nodes, groups, draw));
    Json::Object(table.iter().map(field).collect())
}
