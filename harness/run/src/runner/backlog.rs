//! Ends a large run whose nodes all send to each other, before its messages fill the memory.
//!
//! The budget of events counts a message when it arrives, which is too late. Among 100,000 replicas of PBFT, each event sends 99,999
//! messages, so a thousand events would take 40 GB. Only counts decide here, so a run ends at the same event on every machine.

use orrery_sim::erased::AnyNode;
use orrery_sim::{NodeId, PerNode, World};

/// So many messages may always be under way. With their links they take about 1 GB.
const ALWAYS_ALLOWED: u64 = 2_000_000;

/// Counts the messages that are under way in a large run.
#[derive(Clone, Debug)]
pub(super) struct Backlog {
    nodes: u64,
    /// The messages that were sent and not lost, as of the last event.
    sent: u64,
    /// At least so many messages are under way, since an event delivers at most one.
    under_way: u64,
    /// The effects of each node that wait for its disk. A candidate of Raft keeps all its requests there, until its vote is durable.
    waiting_at: PerNode<u64>,
    /// Their sum.
    waiting: u64,
}

impl Backlog {
    /// `None` if a message between each two nodes is always allowed, as it is for up to 1,414 nodes.
    pub(super) fn of(nodes: u32) -> Option<Self> {
        (pairs(nodes.into()) > ALWAYS_ALLOWED).then(|| Self {
            nodes: nodes.into(),
            sent: 0,
            under_way: 0,
            waiting_at: PerNode::new(nodes, 0),
            waiting: 0,
        })
    }

    /// Counts the messages of the last event. Returns why the run cannot go on, if it cannot.
    #[cold]
    pub(super) fn after_event(&mut self, world: &World<AnyNode>, budget: u64) -> Option<String> {
        let counters = world.counters();
        let sent = counters.total().sent.saturating_sub(counters.lost + counters.unlinked);
        // The event can also be that of a client, which has no disk.
        let node = world.last().event.node().filter(|id| id.index() < world.node_count() as usize);
        let held =
            node.map_or(0, |id| self.count_waiting(id, world.waiting_for_disk(id).size_hint().0));
        let new = self.count_sent(sent) + held;
        self.overflows_with(new, budget).then(|| {
            format!(
                "more than {} messages are under way at {}, and one between each two of the {} nodes would take {} events: \
                 use fewer nodes, or raise `event_budget` if there is memory for it",
                limit(budget),
                world.now(),
                self.nodes,
                pairs(self.nodes),
            )
        })
    }

    /// Takes the count of all messages after an event. Returns how many the event has sent.
    const fn count_sent(&mut self, sent: u64) -> u64 {
        let new = sent.saturating_sub(self.sent);
        self.sent = sent;
        self.under_way = self.under_way.saturating_sub(1) + new;
        new
    }

    /// Takes the count of the effects that wait at a node. Returns by how many it has grown.
    fn count_waiting(&mut self, node: NodeId, count: usize) -> u64 {
        let count = count as u64;
        let before = std::mem::replace(&mut self.waiting_at[node], count);
        self.waiting = self.waiting - before + count;
        count.saturating_sub(before)
    }

    /// Whether an event with so many `new` messages was a broadcast beyond the limit.
    ///
    /// Other events never end a run, because their cost grows only with the nodes: 100,000 nodes may gossip to 30 peers each.
    fn overflows_with(&self, new: u64, budget: u64) -> bool {
        // Losses can take a part of a broadcast.
        let is_broadcast = new > self.nodes / 4;
        // If the budget has room for a message between each two nodes, the run may still reach its end.
        is_broadcast && self.under_way + self.waiting > limit(budget) && pairs(self.nodes) > budget
    }
}

/// The most messages that may be under way after a broadcast. A request and its response take two events, so more of them
/// leave hardly any of the budget for the rest of the run.
fn limit(budget: u64) -> u64 {
    (budget / 5 * 2).max(ALWAYS_ALLOWED)
}

/// The number of directed links among these nodes.
const fn pairs(nodes: u64) -> u64 {
    nodes * nodes.saturating_sub(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    const BUDGET: u64 = 5_000_000;

    /// The event that ends a run in which each node sends so many messages at its start.
    fn last_event(nodes: u32, budget: u64, messages: u64) -> Option<u64> {
        let mut backlog = Backlog::of(nodes)?;
        (1..=u64::from(nodes)).find(|event| {
            let new = backlog.count_sent(event * messages);
            backlog.overflows_with(new, budget)
        })
    }

    #[test]
    fn broadcasts_end_a_large_run_and_gossip_does_not() {
        assert_eq!(last_event(100_000, BUDGET, 99_999), Some(21));
        assert_eq!(last_event(100_000, 10 * BUDGET, 99_999), Some(201));
        assert_eq!(last_event(100_000, BUDGET, 30), None);
    }

    #[test]
    fn a_run_goes_on_if_its_budget_covers_all_pairs() {
        assert_eq!(last_event(2_236, BUDGET, 2_235), None);
        assert!(last_event(2_237, BUDGET, 2_236).is_some());
    }

    #[test]
    fn messages_that_have_arrived_do_not_count() {
        let mut backlog = Backlog::of(100_000).unwrap();
        for broadcasts in 1..=30 {
            for _ in 0..100_000 {
                let new = backlog.count_sent(broadcasts * 99_999);
                assert!(!backlog.overflows_with(new, BUDGET));
            }
        }
    }

    #[test]
    fn messages_count_while_they_wait_for_a_disk() {
        let mut backlog = Backlog::of(100_000).unwrap();
        let last = NodeId::all(100).find(|node| {
            let new = backlog.count_waiting(*node, 99_999);
            backlog.overflows_with(new, BUDGET)
        });
        assert_eq!(last, Some(NodeId(21)));
        backlog.count_waiting(NodeId(1), 0);
        assert!(!backlog.overflows_with(99_999, BUDGET));
    }
}
