//! Reads. A server merges what the owners, their stand-ins and all other known holders have of a record.

use orrery_sim::OperationId;

use super::server::SUSPECT;
use super::wire::{Entries, Message, Note};
use super::{Ctx, Server};
use crate::prelude::*;
use crate::store::bugs::MIXES_UP_READS;

#[derive(Clone, Debug, Serialize)]
pub(super) struct Read {
    id: OperationId,
    key: String,
    answers: BTreeMap<NodeId, Entries>,
    since: u64,
}

impl Server {
    pub(super) fn read(&mut self, id: OperationId, key: String, ctx: &mut Ctx<'_>) {
        self.advance(Read { id, key, answers: BTreeMap::new(), since: self.beats }, true, ctx);
    }

    pub(crate) fn on_fetched(
        &mut self,
        from: NodeId,
        id: OperationId,
        found: &Entries,
        ctx: &mut Ctx<'_>,
    ) {
        let mut index = self.reads.iter().position(|read| read.id == id);
        bug!(ctx, MIXES_UP_READS, {
            if !self.reads.is_empty() {
                index = Some(0);
            }
        });
        let Some(index) = index else { return };
        let mut read = self.reads.remove(index);
        read.answers.entry(from).or_default().merge(found);
        self.advance(read, false, ctx);
    }

    pub(super) fn retry_reads(&mut self, ctx: &mut Ctx<'_>) {
        for read in std::mem::take(&mut self.reads) {
            match self.beats - read.since {
                age if 2 * SUSPECT < age => ctx.fail(read.id),
                age => self.advance(read, 1 < age, ctx),
            }
        }
    }

    /// The live nodes to which a write would go, and those that are known to have the record.
    fn sources(&self, key: &str) -> Vec<NodeId> {
        let live = self.parameters.preference(key).into_iter().filter(|it| self.is_up(*it));
        let targets: Vec<_> = live.take(self.parameters.copies as usize).collect();
        let holds = |node: NodeId| match &self.peers[node.index()].keys {
            Some(keys) => self.is_up(node) && keys.contains_key(key),
            None => node == self.id && self.data.contains_key(key),
        };
        NodeId::all(self.parameters.nodes).filter(|it| targets.contains(it) || holds(*it)).collect()
    }

    /// A read ends when all sources have answered. Only one of its first owners can say that a record does not exist.
    fn advance(&mut self, read: Read, asks: bool, ctx: &mut Ctx<'_>) {
        let mut awaited = self.sources(&read.key);
        awaited.retain(|node| !read.answers.contains_key(node));
        if !awaited.is_empty() {
            for node in awaited.into_iter().filter(|_| asks) {
                ctx.send(node, Message::Fetch { id: read.id, key: read.key.clone() });
            }
            return self.reads.push(read);
        }
        let Read { id, key, answers, .. } = read;
        let mut entries = Entries::default();
        for answer in answers.values() {
            entries.merge(answer);
        }
        let first = &self.parameters.preference(&key)[..self.parameters.copies as usize];
        if entries.is_empty() && !first.iter().any(|owner| answers.contains_key(owner)) {
            return ctx.fail(id);
        }
        ctx.note(Note::Read { key, entries });
        ctx.complete(id, ());
    }
}
