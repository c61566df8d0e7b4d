//! The dissemination of news (§4.1). News is piggybacked on pings and acks. Each piece is sent a bounded number of
//! times, and the least sent ones come first.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use orrery_sim::NodeId;

use super::message::Update;

/// The news that is still to be sent. There is at most one piece for each member, because a later one replaces it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(super) struct News {
    /// For each piece, how often it was sent and its member. The least sent ones come first (§4.1).
    pub(super) order: BTreeSet<(u32, NodeId)>,
    /// Each piece, and how often it was sent.
    pub(super) pieces: BTreeMap<NodeId, (Update, u32)>,
}

impl News {
    /// Adds a piece of news, which replaces an older one about the same member.
    pub(super) fn put(&mut self, update: Update) {
        if let Some((_, sent)) = self.pieces.insert(update.member, (update, 0)) {
            self.order.remove(&(sent, update.member));
        }
        self.order.insert((0, update.member));
    }

    /// The news for one message, at most `room` pieces. Pieces that have been sent `limit` times are dropped.
    pub(super) fn take(&mut self, room: u32, limit: u32) -> Vec<Update> {
        let chosen: Vec<(u32, NodeId)> = self.order.iter().take(room as usize).copied().collect();
        let mut updates = Vec::with_capacity(chosen.len());
        for (sent, member) in chosen {
            self.order.remove(&(sent, member));
            let Some((update, count)) = self.pieces.get_mut(&member) else { continue };
            updates.push(*update);
            *count += 1;
            if limit <= *count {
                self.pieces.remove(&member);
            } else {
                self.order.insert((*count, member));
            }
        }
        updates
    }
}

#[cfg(test)]
mod tests {
    use super::super::message::Opinion;
    use super::*;

    fn update(member: u32) -> Update {
        Update { member: NodeId(member), opinion: Opinion::default(), by: NodeId(member) }
    }

    fn members(updates: &[Update]) -> Vec<u32> {
        updates.iter().map(|update| update.member.0).collect()
    }

    #[test]
    fn the_least_sent_goes_first_and_nothing_goes_for_ever() {
        let mut news = News::default();
        news.put(update(1));
        news.put(update(2));
        assert_eq!(members(&news.take(1, 2)), [1]);
        news.put(update(3));
        assert_eq!(members(&news.take(2, 2)), [2, 3], "1 was sent once");
        assert_eq!(members(&news.take(9, 2)), [1, 2, 3], "the second and last time");
        assert_eq!(members(&news.take(9, 2)), [0; 0]);
        assert_eq!(news, News::default());
    }

    #[test]
    fn later_news_takes_the_place_of_earlier_news() {
        let mut news = News::default();
        news.put(update(1));
        assert_eq!(members(&news.take(1, 2)), [1]);
        news.put(update(1));
        assert_eq!(members(&news.take(1, 2)), [1]);
        assert_eq!(members(&news.take(1, 2)), [1], "counted from anew");
        assert_eq!(members(&news.take(1, 2)), [0; 0]);
    }
}
