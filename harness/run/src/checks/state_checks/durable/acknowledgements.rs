//! Finds the events that acknowledge their own change before it is synced.
//!
//! A correct node may answer one operation in the event in which it writes for another. So a response counts only if the node
//! had no unsynced write from before the request until this event. The operation's change cannot be an earlier one then.
//!
//! A `get` or `read` acknowledges nothing. After the event of its request, only an operation with a `value`, or with a name
//! such as `put` or `delete`, does.

use std::collections::BTreeSet;

use serde::Serialize;

use orrery_sim::client::HistoryKind;
use orrery_sim::erased::{AnyData, AnyNode, AnyProtocol};
use orrery_sim::journal::Change;
use orrery_sim::step::Event;
use orrery_sim::{NodeId, OperationId, Protocol, Step, Value, WorldRef};

const READS: [&str; 2] = ["get", "read"];
const WRITES: [&str; 8] = ["put", "write", "set", "append", "add", "cas", "delete", "increment"];

#[derive(Clone, Default, Serialize)]
pub(super) struct Acknowledgements {
    /// The nodes that have unsynced writes, or wait for a sync.
    unsynced: BTreeSet<NodeId>,
    /// The open writes of clients, each with a node that has written nothing since it got the request.
    waiting: BTreeSet<(NodeId, OperationId)>,
}

impl Acknowledgements {
    /// Must see each event of the node `id`. Returns the operation that this one has acknowledged early.
    pub(super) fn observe(
        &mut self,
        id: NodeId,
        step: &Step<AnyProtocol>,
        world: WorldRef<'_, AnyNode>,
    ) -> Option<OperationId> {
        let journal = world.journal(id);
        let is_up = world.node(id).is_some();
        if is_up && journal.written() == journal.durable() && !world.is_blocked_by_sync(id) {
            self.unsynced.remove(&id);
            if let Event::Ask { operation, attempt: 1, .. } = step.event
                && step.handled_by.is_some()
                && step.ended.is_empty()
                && request(operation, world).is_some_and(is_write)
            {
                self.waiting.retain(|(_, earlier)| earlier.client != operation.client);
                self.waiting.insert((id, operation));
            }
            for operation in &step.ended {
                self.waiting.retain(|(_, open)| open != operation);
            }
            return None;
        }
        let was_synced = if is_up { self.unsynced.insert(id) } else { !self.unsynced.remove(&id) };
        if !was_synced {
            return None;
        }
        let is_early = |operation: &OperationId| {
            (self.waiting.contains(&(id, *operation)) || causes_change(*operation, id, step, world))
                && has_succeeded(*operation, world)
        };
        let early = step.ended.iter().copied().find(is_early);
        self.waiting.retain(|(node, _)| *node != id);
        early
    }

    /// Its memory, in maps, whose order the explorer ignores when it renames nodes.
    pub(super) fn tree(&self) -> Value {
        let keys = self.unsynced.iter().map(Value::of).chain(self.waiting.iter().map(Value::of));
        Value::Map(keys.map(|key| (key, Value::Null)).collect())
    }
}

/// Whether `step` handles the request of this operation, and writes for it.
fn causes_change(
    operation: OperationId,
    id: NodeId,
    step: &Step<AnyProtocol>,
    world: WorldRef<'_, AnyNode>,
) -> bool {
    if !matches!(step.event, Event::Ask { operation: asked, .. } if asked == operation) {
        return false;
    }
    let journal = world.whole().journal(id);
    let may_be_compaction = journal.records().len() > 1
        && journal.unsynced().all(|change| matches!(change, Change::Checkpoint(_)));
    request(operation, world)
        .is_some_and(|it| !is_among(it, &READS) && (!may_be_compaction || is_write(it)))
}

pub(super) fn request(operation: OperationId, world: WorldRef<'_, AnyNode>) -> Option<&AnyData> {
    world.whole().history().iter().rev().find_map(|entry| match &entry.what {
        HistoryKind::Invoke(request) if entry.operation == operation => Some(request),
        _ => None,
    })
}

fn has_succeeded(operation: OperationId, world: WorldRef<'_, AnyNode>) -> bool {
    let last = world.whole().history().iter().rfind(|entry| entry.operation == operation);
    last.is_some_and(|entry| matches!(entry.what, HistoryKind::Ok(_)))
}

fn is_among(request: &AnyData, names: &[&str]) -> bool {
    let kind = AnyProtocol::kind(request);
    names.iter().any(|name| name.eq_ignore_ascii_case(kind.name))
}

fn is_write(request: &AnyData) -> bool {
    is_among(request, &WRITES)
        || (!is_among(request, &READS) && Value::of(request).field("value").is_some())
}
