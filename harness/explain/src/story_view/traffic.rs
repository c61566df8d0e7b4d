//! Counts the messages of a stretch of a run, so that a picture can say how many it leaves out and how many were lost.

use std::ops::RangeInclusive;

use super::Walkthrough;

/// The messages that were sent in some events.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Traffic {
    /// How many were sent.
    pub sent: usize,
    /// How many of these were lost by the last of the events.
    pub lost: usize,
}

impl Traffic {
    /// Counts the messages that have left their senders in `events`.
    pub fn during(walkthrough: &Walkthrough, events: RangeInclusive<u64>) -> Self {
        let messages = walkthrough.narrative.log.causality.messages().all();
        let first = messages.partition_point(|message| message.sent < *events.start());
        let mut traffic = Self::default();
        for message in messages[first..].iter().take_while(|message| message.sent <= *events.end())
        {
            traffic.sent += 1;
            if message.fate.is_loss() && message.ended <= *events.end() {
                traffic.lost += 1;
            }
        }
        traffic
    }
}
