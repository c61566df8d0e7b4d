//! Schedules with priorities: Burckhardt et al., "A Randomized Scheduler with Probabilistic Guarantees of Finding
//! Bugs", ASPLOS 2010.
//!
//! In the paper, the thread with the highest priority runs. Priorities are random, and at a few random moments the
//! running thread drops to the lowest one. A bug that needs `d` orderings is found with a probability of at least 1 /
//! (n k^(d-1)) for n threads and k steps. Here nodes take the place of threads, and a lower priority means that
//! messages arrive later. Timers still fire on time, so the bound does not apply.

use serde_json::Value as Json;

use orrery_sim::plan::{Action, Disturbance, Item, LinkFault, MessageFilter, Target, Trigger};
use orrery_sim::random::Draw;
use orrery_sim::{Duration, Law, NodeId};

use crate::runner::Runner;
use crate::subject::CaseError;

/// The smallest delay for one rank of priority, in milliseconds. It is doubled a random number of times, because delays
/// only matter in relation to timeouts, which differ by protocol.
const LEAST: u64 = 1;
const DOUBLED: u64 = 7;

/// How much later each node receives messages, and when that changes.
pub(super) struct Priorities {
    /// The delay for one rank.
    spacing: Duration,
    /// The events whose node drops to the lowest priority, in order.
    changes: Vec<u64>,
    /// The rank of the last node.
    last: u64,
    interventions: Vec<Item<Json>>,
}

impl Priorities {
    /// Draws priorities for `nodes` nodes, and `depth` - 1 changes among the first `events` events.
    pub(super) fn draw(nodes: u32, depth: u32, events: u64, draw: &mut Draw<'_>) -> Self {
        let spacing = Duration::from_millis(LEAST << draw.below(DOUBLED));
        let mut order: Vec<NodeId> = NodeId::all(nodes).collect();
        for place in (1..order.len()).rev() {
            order.swap(place, draw.below(place as u64 + 1) as usize);
        }
        let changes = (1..depth).map(|_| 1 + draw.below(events.max(1)));
        let mut changes: Vec<u64> = changes.collect();
        changes.sort_unstable();
        let last = u64::from(nodes.saturating_sub(1));
        let mut priorities = Self { spacing, changes, last, interventions: vec![] };
        for (rank, node) in order.into_iter().enumerate().skip(1) {
            priorities.delay(0, node, rank as u64);
        }
        priorities
    }

    /// After `event`, messages to `node` are delayed by `ranks` more ranks.
    fn delay(&mut self, event: u64, node: NodeId, ranks: u64) {
        let filter = MessageFilter { to: Some(Target::Node(node)), ..MessageFilter::default() };
        let longer = Duration::from_nanos(self.spacing.as_nanos().saturating_mul(ranks));
        let fault = LinkFault::Delay(Law::Constant(longer));
        let (trigger, action) =
            (Trigger::Behind(event), Action::Disturb(Disturbance { filter, fault }));
        self.interventions.push(Item { name: None, trigger, within: None, action });
    }

    /// Runs up to the last change of priorities.
    pub(super) fn follow(mut self, runner: &mut Runner) -> Result<(), CaseError> {
        // Those of a plan file come first.
        self.interventions.splice(..0, runner.interventions().iter().cloned());
        runner.intervene(&self.interventions)?;
        for change in std::mem::take(&mut self.changes) {
            while runner.world().events() < change && runner.step() {}
            if runner.has_ended() {
                break;
            }
            if let Some(node) = runner.world().last().handled_by {
                self.last += 1;
                self.delay(runner.world().events(), node, self.last);
                runner.intervene(&self.interventions)?;
            }
        }
        Ok(())
    }
}
