//! The administrative requests that a test or scenario lists.

use orrery_sim::plan::{Action, Target, Trigger};
use orrery_sim::predicate::LEADER;
use orrery_sim::{ClientId, Duration, DurationRange, NodeId};

use super::{Faults, purpose, stream};
use crate::run::checks::administration::with_other_nodes;
use crate::run::spec::case::CaseError;

/// The largest number of requests in a run.
const MOST: u64 = 12;

impl Faults<'_> {
    /// A quarter of the runs has no requests. Half of the requests follow the one before closely, because many bugs need two
    /// changes that overlap. Half go to the leader, and the others to any of `entries`.
    pub(super) fn administer(&mut self, entries: &[NodeId]) -> Result<(), CaseError> {
        let requests = self.spec.checks.administration.requests.clone();
        if requests.is_empty() {
            return Ok(());
        }
        let clients = self.spec.clients.count;
        if clients == 0 || entries.is_empty() {
            return Err(CaseError(
                "administrative requests need a client, and a node that it asks".into(),
            ));
        }
        let draw = &mut stream(self.randomness, purpose::ADMINISTRATION);
        let count = if draw.below(4) == 0 { 0 } else { 1 + draw.below(MOST) };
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
            let operation = with_other_nodes(request, self.spec.nodes, self.groups, draw);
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
