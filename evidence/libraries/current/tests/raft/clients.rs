//! The reads and writes for which clients wait at one node.

use std::collections::BTreeMap;

use orrery_sim::{ClientId, Context, OperationId};
use raft::ReadState;

use crate::protocol::{Output, Tikv};
use crate::store::Store;

struct Read {
    id: OperationId,
    key: String,
    context: Vec<u8>,
    index: Option<u64>,
}

#[derive(Default)]
pub struct Clients {
    writes: BTreeMap<ClientId, OperationId>,
    reads: BTreeMap<ClientId, Read>,
    incarnation: u32,
    read_count: u32,
}

impl Clients {
    pub fn new(incarnation: u32) -> Self {
        Self { incarnation, ..Self::default() }
    }

    pub fn add_write(&mut self, id: OperationId) {
        self.writes.insert(id.client, id);
    }

    /// Returns the context for `read_index`. It is unique in the cluster, and greater than this node's earlier ones.
    pub fn add_read(&mut self, id: OperationId, key: String, ctx: &Context<'_, Tikv>) -> Vec<u8> {
        self.read_count += 1;
        let context =
            [ctx.id().0, self.incarnation, self.read_count].map(u32::to_be_bytes).concat();
        self.reads.insert(id.client, Read { id, key, context: context.clone(), index: None });
        context
    }

    pub fn set_read_index(&mut self, state: &ReadState) {
        if let Some(read) = self.reads.values_mut().find(|it| it.context == state.request_ctx) {
            read.index = Some(state.index);
        }
    }

    /// Responds to the writes that `store` has.
    pub fn answer_writes(&mut self, store: &Store, ctx: &mut Context<'_, Tikv>) {
        for (_, id) in self.writes.extract_if(.., |_, id| store.has_written(*id)) {
            ctx.complete(id, Output::Written);
        }
    }

    /// Responds to the reads whose index is at most `applied`. Returns whether there were any.
    pub fn answer_reads(
        &mut self,
        store: &Store,
        applied: u64,
        ctx: &mut Context<'_, Tikv>,
    ) -> bool {
        let before = self.reads.len();
        let is_due = |read: &Read| read.index.is_some_and(|index| index <= applied);
        for (_, read) in self.reads.extract_if(.., |_, read| is_due(read)) {
            ctx.complete(read.id, Output::Value(store.get(&read.key)));
        }
        self.reads.len() < before
    }
}
