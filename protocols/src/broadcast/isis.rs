//! Total order by agreed priorities, as in ISIS (Birman and Joseph 1987). The ids of broadcasts break ties.

use std::collections::BTreeMap;

use serde::Serialize;

use orrery_sim::{NodeId, bug};

use super::Ctx;
use super::bugs::OVERTAKES_OPEN_PRIORITY;
use super::messages::{Id, Message};
use super::process::Outbox;

#[derive(Clone, Debug, Serialize)]
struct Entry {
    priority: u64,
    is_agreed: bool,
    /// Only the sender collects them.
    proposals: BTreeMap<NodeId, u64>,
}

#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Isis {
    /// The highest priority that this process has proposed or seen agreed.
    highest: u64,
    queue: BTreeMap<Id, Entry>,
}

impl Isis {
    pub(super) fn receive(
        &mut self,
        from: NodeId,
        message: &Message,
        outbox: &mut Outbox,
        ctx: &mut Ctx<'_>,
    ) {
        match *message {
            Message::Data { id, .. } => {
                self.highest += 1;
                let priority = self.highest;
                self.queue
                    .insert(id, Entry { priority, is_agreed: false, proposals: BTreeMap::new() });
                outbox.send(id.sender, Message::Propose { id, priority }, ctx);
            }
            Message::Propose { id, priority } => {
                let Some(Entry { proposals, .. }) = self.queue.get_mut(&id) else { return };
                let is_new = proposals.insert(from, priority).is_none();
                if is_new && proposals.len() == ctx.node_count() as usize {
                    let priority = proposals.values().copied().fold(0, u64::max);
                    outbox.broadcast(&Message::Agreed { id, priority }, ctx);
                }
            }
            Message::Agreed { id, priority } => {
                self.highest = self.highest.max(priority);
                if let Some(entry) = self.queue.get_mut(&id) {
                    (entry.priority, entry.is_agreed) = (priority, true);
                }
            }
            _ => {}
        }
    }

    /// Priorities only rise, so nothing can overtake an agreed broadcast at the head of the queue.
    pub(super) fn deliver(&mut self, ctx: &Ctx<'_>) -> Option<Id> {
        let mut head = self.queue.iter().min_by_key(|(id, entry)| (entry.priority, **id));
        bug!(ctx, OVERTAKES_OPEN_PRIORITY, {
            let agreed = self.queue.iter().filter(|(_, entry)| entry.is_agreed);
            head = agreed.min_by_key(|(id, entry)| (entry.priority, **id));
        });
        let (&id, _) = head.filter(|(_, entry)| entry.is_agreed)?;
        self.queue.remove(&id);
        Some(id)
    }
}
