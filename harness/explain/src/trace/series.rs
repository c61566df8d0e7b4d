//! Sorts events into *series*: those with the same [shape](super::event::Shape) at the same node, and from the same sender.
//!
//! All heartbeats that n2 gets from n1 are one series. A row's `[28 more like it]` counts the events of its series that have no row.

use std::collections::BTreeMap;

use orrery_sim::NodeId;

use super::event::Event;

/// What the events of one series have in common.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Series {
    shape: usize,
    node: Option<NodeId>,
    sender: Option<NodeId>,
}

impl Series {
    pub(super) const fn of(event: &Event) -> Self {
        Self { shape: event.shape, node: event.node, sender: event.peer() }
    }
}

/// The numbers of the events of each series, the earliest first.
pub(super) struct AllSeries(BTreeMap<Series, Vec<u64>>);

impl AllSeries {
    pub(super) fn new<'a>(events: impl IntoIterator<Item = &'a Event>) -> Self {
        let mut all: BTreeMap<Series, Vec<u64>> = BTreeMap::new();
        for event in events {
            all.entry(Series::of(event)).or_default().push(event.number);
        }
        Self(all)
    }

    /// The series of `event`, which is one of the sorted events.
    pub(super) fn of(&self, event: &Event) -> &[u64] {
        &self.0[&Series::of(event)]
    }

    pub(super) fn is_first(&self, event: &Event) -> bool {
        self.of(event).first() == Some(&event.number)
    }

    pub(super) fn is_last(&self, event: &Event) -> bool {
        self.of(event).last() == Some(&event.number)
    }
}
