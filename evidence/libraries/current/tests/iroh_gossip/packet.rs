//! Names for the library's messages and timers. Their parts are private, so the names come from their `Debug` text.

use std::fmt;

use iroh_gossip::proto::Message;
use orrery_sim::Kind;
use orrery_sim::foreign::Printed;

const KINDS: [&str; 15] = [
    "Join",
    "ForwardJoin",
    "Shuffle",
    "ShuffleReply",
    "Neighbor",
    "Disconnect",
    "Gossip",
    "Prune",
    "Graft",
    "IHave",
    "DoShuffle",
    "PendingNeighborRequest",
    "SendGraft",
    "DispatchLazyPush",
    "EvictCache",
];

#[derive(Clone)]
pub struct Packet {
    pub message: Message<u32>,
    text: String,
}

pub fn packet(message: Message<u32>) -> Printed<Packet> {
    let full = format!("{message:?}");
    let text = format!("{} in topic {}", content(&full), topic(&full).unwrap_or_default());
    Printed::new(kind(&full), Packet { message, text })
}

impl fmt::Debug for Packet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

/// The kind of the message or timer with this text.
pub fn kind(text: &str) -> Kind {
    let name = content(text).split('(').next();
    let index = KINDS.iter().position(|kind| Some(*kind) == name).expect("the kind is listed");
    Kind { index: index as u32, name: KINDS[index] }
}

/// The number of the first topic that a text names.
pub fn topic(text: &str) -> Option<u8> {
    let (_, id) = text.split_once("TopicId(")?;
    u8::from_str_radix(&id[..2], 16).ok()
}

/// A text such as `Message { topic: TopicId(..), message: Swarm(CONTENT) }` without its frame.
fn content(text: &str) -> &str {
    let content = text.splitn(3, '(').nth(2).and_then(|rest| rest.strip_suffix(") }"));
    content.expect("the text has this form")
}
