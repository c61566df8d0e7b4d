//! A restart restores a field, except while writes of its node wait for a sync. A handler may leave the sync to a later one, as Raft
//! does when it steps down. It may not if it sends a message or completes an operation after the write. Messages may overtake
//! the sync, as those of a leader do. The response that acknowledges the change may not.

mod acknowledgements;
mod copies;
mod prints;
mod restarts;
mod samples;

use orrery_sim::context::Effect;
use orrery_sim::erased::{AnyData, AnyNode};
use orrery_sim::journal::Change;
use orrery_sim::{NodeId, OperationId, Violation, WorldRef};

pub(super) use copies::Copies;
pub(super) use prints::Prints;
pub(super) use restarts::Restarts;

/// Why a value must survive a crash.
#[derive(Clone, Copy, PartialEq, Eq, serde::Serialize)]
enum Promise {
    Synced,
    ToldWithoutSync,
    Acknowledged(OperationId),
}

impl Promise {
    /// For the state of a node whose last event has `acknowledged` an unsynced change, or not. `None` if a crash may lose it.
    fn of(
        id: NodeId,
        acknowledged: Option<OperationId>,
        world: WorldRef<'_, AnyNode>,
    ) -> Option<Self> {
        let journal = world.journal(id);
        if world.node(id).is_none() || world.may_lose_writes(id) {
            acknowledged.map(Self::Acknowledged)
        } else if journal.written() > journal.durable() {
            Some(Self::ToldWithoutSync)
        } else {
            Some(Self::Synced)
        }
    }

    fn broken(self, rule: &'static str, id: NodeId, fact: String) -> Violation {
        let mut facts = vec![fact];
        match self {
            Self::Synced => {}
            Self::ToldWithoutSync => facts.push(format!(
                "{id} wrote to its journal, and then sent a message or a response without a sync"
            )),
            Self::Acknowledged(operation) => facts.push(format!(
                "{id} acknowledged {operation} in the event of this change, and did not wait for a sync"
            )),
        }
        Violation { rule, source: "a restart restores the field", facts, nodes: vec![id] }
    }
}

/// A node is not to blame for a disk that rots or lies.
fn has_faulty_disk(id: NodeId, world: WorldRef<'_, AnyNode>) -> bool {
    let journal = world.journal(id);
    journal.is_damaged() || journal.synced() > journal.durable()
}

/// The writes of a node that are not durable yet, including those that wait behind an earlier sync.
fn pending_writes(
    id: NodeId,
    world: WorldRef<'_, AnyNode>,
) -> impl Iterator<Item = &Change<AnyData>> {
    let waiting = world.whole().waiting_for_disk(id).filter_map(|effect| match effect {
        Effect::Write(change) => Some(change),
        _ => None,
    });
    world.whole().journal(id).unsynced().chain(waiting)
}
