//! What the workload and the store need from Chord and Kademlia.

use serde::Serialize;

use orrery_sim::NodeId;

use super::Ctx;
use super::directory::Contact;
use super::peer::Message;

/// Why a node looks up a key.
#[derive(Clone, Copy, PartialEq, Eq, Serialize)]
pub(super) enum Aim {
    /// It joins, or repairs its tables.
    Tables,
    /// It is one of the measured `lookups`.
    Find,
    Put,
    /// The get with this number.
    Get(u32),
    Republish,
}

impl Aim {
    /// Its word in the figure, which leaves out the look-ups in the background.
    pub(super) const fn word(self) -> Option<&'static str> {
        match self {
            Self::Find => Some("find"),
            Self::Put => Some("put"),
            Self::Get(_) => Some("get"),
            Self::Tables | Self::Republish => None,
        }
    }
}

/// Look-ups that have ended, each with its key and the owners, the closest first.
pub(super) type Results = Vec<(Aim, u64, Vec<Contact>)>;

/// The rules of an algorithm at one node.
pub(super) trait Rules {
    fn id(&self) -> u64;
    fn look_up(&mut self, key: u64, aim: Aim, ctx: &mut Ctx<'_>);
    /// Takes the results that the store waits for.
    fn results(&mut self) -> Results;
    /// Makes a round of repairs, or tries to join. `entry` is another node, which may be down.
    fn maintain(&mut self, entry: NodeId, ctx: &mut Ctx<'_>);
    fn receive(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>);
    /// Handles an attempt of a call that timed out.
    fn expired(&mut self, call: u64, ctx: &mut Ctx<'_>);
    /// The nodes with the smallest distances own a key.
    fn distance(&self, key: u64, id: u64) -> u64;
    /// The nodes that may have its values when it joins.
    fn neighbours(&self) -> Vec<NodeId>;
    /// Whether a neighbour that has joined owns a key of this node, as far as this node knows.
    fn is_due(&self, key: u64, newcomer: Contact) -> bool;
}
