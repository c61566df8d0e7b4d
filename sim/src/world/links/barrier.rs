//! The partitions and clogs in force, and the messages that were lost with their connection.

use std::collections::BTreeMap;

use crate::faults::plan::MessageAddress;
use crate::network::LinkSet;
use crate::support::id::NodeId;

/// What happens to a message that arrives at the end of a closed link.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Barrier {
    /// It is lost.
    Cut,
    /// It waits until the link is open.
    Clog,
}

/// The directed pairs that one fault closed.
#[derive(Clone, Debug)]
struct Active {
    number: u64,
    item: Option<usize>,
    barrier: Barrier,
    pairs: LinkSet,
    /// Whether it has ever stopped a message.
    was_effective: bool,
}

/// All partitions and clogs in force.
#[derive(Clone, Debug, Default)]
pub(crate) struct Barriers {
    active: Vec<Active>,
    made: u64,
    /// For each link whose connection broke, the number of the last message that was lost with it.
    severed: BTreeMap<(NodeId, NodeId), u64>,
    /// The links of all partitions, and those of all clogs.
    cut: LinkSet,
    clogged: LinkSet,
}

impl Barriers {
    /// Whether every message from `from` can reach `to` now.
    #[inline]
    pub(crate) fn is_open(&self, from: NodeId, to: NodeId) -> bool {
        let are_all_open = self.active.is_empty() && self.severed.is_empty();
        are_all_open || !self.can_stop(from, to)
    }

    #[inline(never)]
    fn can_stop(&self, from: NodeId, to: NodeId) -> bool {
        self.between(from, to).is_some() || self.severed.contains_key(&(from, to))
    }

    /// What stops a message from `from` to `to` now. If there are both a clog and a partition, the message waits at the clog
    /// first.
    pub(crate) fn between(&self, from: NodeId, to: NodeId) -> Option<Barrier> {
        [Barrier::Clog, Barrier::Cut]
            .into_iter()
            .find(|barrier| self.pairs(*barrier).contains((from, to)))
    }

    /// Closes `pairs` for `item`. Returns the number with which they can be [opened](Self::open).
    pub(crate) fn close(&mut self, item: Option<usize>, barrier: Barrier, pairs: LinkSet) -> u64 {
        self.made += 1;
        let number = self.made;
        match barrier {
            Barrier::Cut => self.cut = self.cut.union(&pairs),
            Barrier::Clog => self.clogged = self.clogged.union(&pairs),
        }
        self.active.push(Active { number, item, barrier, pairs, was_effective: false });
        number
    }

    /// Opens the pairs that were closed under `number`. Does nothing if they are already open.
    pub(crate) fn open(&mut self, number: u64) {
        self.active.retain(|active| active.number != number);
        self.refresh();
    }

    /// Ends the partitions and clogs of `item`, or all of them if it is `None`. Returns whether there were any.
    pub(crate) fn heal(&mut self, item: Option<usize>) -> bool {
        let before = self.active.len();
        self.active.retain(|active| item.is_some() && active.item != item);
        self.refresh();
        self.active.len() < before
    }

    /// Records that a message from `from` to `to` was stopped. Returns how many partitions or clogs became effective by this.
    pub(crate) fn note_stopped(&mut self, barrier: Barrier, from: NodeId, to: NodeId) -> u64 {
        let mut newly = 0;
        for active in self.active.iter_mut().filter(|active| active.barrier == barrier) {
            if !active.was_effective && active.pairs.contains((from, to)) {
                active.was_effective = true;
                newly += 1;
            }
        }
        newly
    }

    /// Whether the two nodes reach each other, both ways.
    pub(crate) fn are_joined(&self, [one, other]: [NodeId; 2]) -> bool {
        self.between(one, other).is_none() && self.between(other, one).is_none()
    }

    /// The messages from `from` to `to` up to this number do not arrive any more.
    pub(crate) fn sever(&mut self, from: NodeId, to: NodeId, through: u64) {
        self.severed.insert((from, to), through);
    }

    /// Whether a message was lost with its connection.
    pub(crate) fn is_severed(&self, message: MessageAddress) -> bool {
        let last = self.severed.get(&(message.from, message.to));
        last.is_some_and(|last| message.number <= *last)
    }

    /// All directed pairs that are closed in this way now.
    pub(crate) const fn pairs(&self, barrier: Barrier) -> &LinkSet {
        match barrier {
            Barrier::Cut => &self.cut,
            Barrier::Clog => &self.clogged,
        }
    }

    fn refresh(&mut self) {
        self.cut = union(&self.active, Barrier::Cut);
        self.clogged = union(&self.active, Barrier::Clog);
    }
}

/// The links that these faults close in this way. It halves the list, so that no link is copied once for each fault.
fn union(faults: &[Active], barrier: Barrier) -> LinkSet {
    match faults {
        [only] if only.barrier == barrier => only.pairs.clone(),
        [] | [_] => LinkSet::new(),
        _ => {
            let (first, second) = faults.split_at(faults.len() / 2);
            union(first, barrier).union(&union(second, barrier))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const A: NodeId = NodeId(1);
    const B: NodeId = NodeId(2);
    const C: NodeId = NodeId(3);

    #[test]
    fn overlapping_cuts_heal_one_by_one() {
        let mut barriers = Barriers::default();
        barriers.close(Some(0), Barrier::Cut, LinkSet::from_iter([(B, A), (A, B)]));
        let second = barriers.close(Some(1), Barrier::Cut, LinkSet::from_iter([(A, B), (A, C)]));
        assert!(!barriers.is_open(A, B) && !barriers.is_open(B, A) && barriers.is_open(C, A));
        assert!(barriers.heal(Some(0)));
        assert!(!barriers.is_open(A, B) && barriers.is_open(B, A) && !barriers.is_open(A, C));
        assert_eq!(barriers.note_stopped(Barrier::Cut, A, C), 1);
        assert_eq!(barriers.note_stopped(Barrier::Cut, A, B), 0);
        assert!(!barriers.heal(Some(0)));
        barriers.open(second);
        assert!(!barriers.heal(None) && barriers.is_open(A, B));
    }

    #[test]
    fn a_message_comes_to_the_clog_before_it_comes_to_the_cut() {
        let mut barriers = Barriers::default();
        let clog = barriers.close(None, Barrier::Clog, LinkSet::from_iter([(A, B), (A, C)]));
        barriers.close(Some(3), Barrier::Cut, LinkSet::from_iter([(A, B)]));
        assert_eq!(barriers.between(A, B), Some(Barrier::Clog));
        assert_eq!(barriers.note_stopped(Barrier::Clog, A, B), 1);
        barriers.open(clog);
        assert_eq!(barriers.between(A, B), Some(Barrier::Cut));
        assert_eq!(barriers.between(A, C), None);
        assert_eq!(barriers.pairs(Barrier::Cut).to_vec(), [(A, B)]);
        assert!(barriers.pairs(Barrier::Clog).is_empty());
    }
}
