//! The messages that wait for their turn to be sent.

use std::collections::VecDeque;
use std::ops::Range;

use serde::ser::SerializeSeq;
use serde::{Serialize, Serializer};

use orrery_sim::NodeId;

use super::messages::{Id, Message};

/// It keeps a message once, with the numbers of its receivers. If 30,000 processes relayed a broadcast, a copy for each
/// receiver would take 50 GB. It is serialized as a list of single receivers, each with its message.
#[derive(Clone, Debug, Default)]
pub(super) struct SendQueue(VecDeque<(Range<u32>, Message)>);

impl SendQueue {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The broadcasts that its messages are about.
    pub(super) fn broadcasts(&self) -> impl Iterator<Item = Id> {
        self.0.iter().map(|(_, message)| message.id())
    }

    /// `receivers` must not be empty.
    pub(super) fn push(&mut self, receivers: Range<u32>, message: Message) {
        self.0.push_back((receivers, message));
    }

    /// Removes the next message to a single receiver.
    pub(super) fn pop_front(&mut self) -> Option<(NodeId, Message)> {
        let (receivers, message) = self.0.front_mut()?;
        let to = NodeId(receivers.next()?);
        let message =
            if receivers.start < receivers.end { message.clone() } else { self.0.pop_front()?.1 };
        Some((to, message))
    }
}

impl Serialize for SendQueue {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let length = self.0.iter().map(|(receivers, _)| receivers.len()).sum();
        let mut list = serializer.serialize_seq(Some(length))?;
        for (receivers, message) in &self.0 {
            for to in receivers.clone() {
                list.serialize_element(&(NodeId(to), message))?;
            }
        }
        list.end()
    }
}
