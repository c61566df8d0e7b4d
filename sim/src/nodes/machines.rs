//! What a node that simulates an operating system may know and do beyond its [`Context`].
//!
//! TCP acknowledges each segment. As messages, these acknowledgements would double the events of a run. So a kernel sends
//! *receipts*, which take no time and cause no event: the peer finds them in its next handler. They wait while their link is closed.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use crate::nodes::context::Context;
use crate::nodes::node::Protocol;
use crate::nodes::tape::answer;
use crate::support::id::NodeId;
use crate::time::Duration;

/// Only the kernels know what its words mean.
type Receipt = [u64; 4];

#[derive(Clone, Debug, Default)]
pub(crate) struct Machines {
    pub full_disks: Vec<NodeId>,
    pub notices_jumps: bool,
    /// See [`Context::use_receipts`].
    pub has_receipts: bool,
    /// The nodes that are down, while their machines still run.
    pub killed: BTreeSet<NodeId>,
    /// After how long the node that has just stopped itself starts again.
    pub restart_delay: Option<Duration>,
    /// The timer that a program has set in the latest turn of any machine. See [`Context::report_program_timer`].
    pub last_program_timer: Option<Duration>,
    /// `None` if the nodes have no kernel.
    pub longest_program_timer: Option<Duration>,
    closed_links: BTreeSet<(NodeId, NodeId)>,
    /// The receipts for each node, with their senders.
    arrived: BTreeMap<NodeId, VecDeque<(NodeId, Receipt)>>,
    /// The receipts at each closed link.
    waiting: BTreeMap<(NodeId, NodeId), Vec<Receipt>>,
}

impl Machines {
    pub(crate) fn set_link(&mut self, from: NodeId, to: NodeId, is_open: bool) {
        if !is_open {
            self.closed_links.insert((from, to));
            return;
        }
        self.closed_links.remove(&(from, to));
        for receipt in self.waiting.remove(&(from, to)).unwrap_or_default() {
            self.send(from, to, receipt);
        }
    }

    pub(crate) fn drop_waiting_receipts(&mut self, from: NodeId, to: NodeId) {
        self.waiting.remove(&(from, to));
    }

    fn send(&mut self, from: NodeId, to: NodeId, receipt: Receipt) {
        if self.closed_links.contains(&(from, to)) {
            self.waiting.entry((from, to)).or_default().push(receipt);
        } else {
            self.arrived.entry(to).or_default().push_back((from, receipt));
        }
    }

    fn are_joined(&self, one: NodeId, other: NodeId) -> bool {
        !self.closed_links.contains(&(one, other)) && !self.closed_links.contains(&(other, one))
    }
}

#[doc(hidden)]
impl<P: Protocol> Context<'_, P> {
    /// Whether this node's disk is full. A protocol learns this from a sync.
    pub fn is_disk_full(&self) -> bool {
        answer(self.tape, || self.shared.machines.full_disks.contains(&self.id).into()) != 0
    }

    /// Switches receipts on for the run. Connections then belong to machines, and outlive a crash with a
    /// [message](crate::Node::crash_message).
    pub const fn use_receipts(&mut self) {
        self.shared.machines.has_receipts = true;
    }

    pub fn send_receipt(&mut self, to: NodeId, receipt: Receipt) {
        // A handler that is replayed must not send it again.
        answer(self.tape, || {
            self.shared.machines.send(self.id, to, receipt);
            0
        });
    }

    /// The oldest receipt for this node, and its sender.
    pub fn take_receipt(&mut self) -> Option<(NodeId, Receipt)> {
        let mut receipt = Receipt::default();
        let from = answer(self.tape, || {
            let queue = self.shared.machines.arrived.get_mut(&self.id);
            let Some((from, words)) = queue.and_then(VecDeque::pop_front) else { return 0 };
            receipt = words;
            from.0.into()
        });
        if from == 0 {
            return None;
        }
        Some((NodeId(from as u32), receipt.map(|word| answer(self.tape, || word))))
    }

    /// Whether the processes of `peer` are gone, while its machine runs.
    pub fn is_killed(&self, peer: NodeId) -> bool {
        answer(self.tape, || self.shared.machines.killed.contains(&peer).into()) != 0
    }

    /// Whether the links to and from `peer` are open.
    pub fn reaches(&self, peer: NodeId) -> bool {
        answer(self.tape, || self.shared.machines.are_joined(self.id, peer).into()) != 0
    }

    /// Says which timer the program has set in this turn. The node's own timer also serves its kernel, so it does not show that.
    pub fn report_program_timer(&mut self, length: Option<Duration>) {
        let machines = &mut self.shared.machines;
        machines.last_program_timer = length;
        let longest = machines.longest_program_timer.max(length);
        machines.longest_program_timer = Some(longest.unwrap_or(Duration::ZERO));
    }

    /// Like [`stop`](Self::stop), but the node starts again after `delay`.
    pub fn stop_for(&mut self, delay: Duration) {
        self.shared.machines.restart_delay = Some(delay);
        self.stop();
    }
}
