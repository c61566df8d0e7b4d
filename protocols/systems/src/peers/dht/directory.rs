//! The identifiers of all nodes, and the tables with which the first nodes start.
//! Thousands of joins would take many rounds, so `n1` tells each node its place. Look-ups and repairs never use the directory.

use std::collections::BTreeSet;

use serde::Serialize;

use orrery_sim::NodeId;

use super::chord::SUCCESSORS;
use super::{Ctx, Parameters};
use crate::peers::sample;
use crate::placement::hash;

/// The node that keeps the directory.
pub(super) const KEEPER: NodeId = NodeId(1);

/// The identifier and the address of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Contact {
    pub(super) id: u64,
    pub(super) node: NodeId,
}

pub(super) struct Directory {
    /// The identifier of each node.
    pub(super) ids: Vec<u64>,
    /// All nodes, by identifier.
    pub(super) all: Vec<Contact>,
    /// The nodes that start with complete tables, by identifier.
    founders: Vec<Contact>,
    pub(super) bits: u32,
}

impl Directory {
    pub(super) fn new(parameters: &Parameters, nodes: u32, salt: u64) -> Self {
        let (mask, mut taken) = (parameters.mask(nodes), BTreeSet::new());
        let draw = |turn| if parameters.full { turn } else { hash(salt, turn) & mask };
        let different = (0..u64::MAX).map(draw).filter(|id| taken.insert(*id));
        let ids: Vec<u64> = different.take(nodes as usize).collect();
        let contacts = ids.iter().zip(NodeId::all(nodes)).map(|(&id, node)| Contact { id, node });
        let mut all: Vec<Contact> = contacts.collect();
        all.sort_unstable();
        let is_founder = |contact: &Contact| contact.node.0 <= nodes - parameters.joiners;
        let founders = all.iter().copied().filter(is_founder).collect();
        Self { ids, all, founders, bits: parameters.bits(nodes) }
    }

    /// The predecessor, the successors and the fingers of `id`.
    pub(super) fn ring_contacts(&self, id: u64) -> Vec<Contact> {
        let place = |key| self.founders.partition_point(|contact| contact.id < key);
        let (index, count, mask) = (place(id), self.founders.len(), u64::MAX >> (64 - self.bits));
        let fingers = (0..self.bits).map(|bit| place(id.wrapping_add(1 << bit) & mask));
        let places = (index + 1..=index + SUCCESSORS).chain(fingers).chain([index + count - 1]);
        let places: BTreeSet<u64> = places.map(|place| (place % count) as u64).collect();
        places.into_iter().map(|place| self.founders[place as usize]).collect()
    }

    /// For each bucket of `id`, a uniform sample of `size` nodes from the range that the bucket covers.
    pub(super) fn bucket_contacts(&self, id: u64, size: u32, ctx: &mut Ctx<'_>) -> Vec<Contact> {
        let (mut contacts, mut near) = (vec![], self.founders.as_slice());
        for bit in (0..self.bits).rev() {
            let far;
            (near, far) = halves(near, id, bit);
            contacts.extend(sample(far.len(), size, ctx).into_iter().map(|place| far[place]));
        }
        contacts
    }
}

/// Splits sorted contacts that agree above `bit`: first those that agree with `key` at `bit`, then the others.
pub(super) fn halves(contacts: &[Contact], key: u64, bit: u32) -> (&[Contact], &[Contact]) {
    let (zeros, ones) =
        contacts.split_at(contacts.partition_point(|contact| contact.id >> bit & 1 == 0));
    if key >> bit & 1 == 0 { (zeros, ones) } else { (ones, zeros) }
}
