//! Chooses the states in which a map is compared, if a comparison of each would cost far more than the run.
//!
//! A mistake lies on some path through a handler. So events are classified by their input and their writes, and the first ones
//! of each class are compared, and later ones at doubling intervals. Each event also pays a part of a further comparison.

use std::collections::BTreeMap;

use orrery_sim::erased::{AnyNode, AnyProtocol};
use orrery_sim::journal::Change;
use orrery_sim::step::Event;
use orrery_sim::{NodeId, Protocol, Step, WorldRef};

use super::acknowledgements::request;
use super::pending_writes;

/// So many events of each class are compared before the intervals begin.
const FIRST: u64 = 4;
/// The records and values that each event pays for.
const CREDIT: usize = 16;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Class {
    input: &'static str,
    /// None, one or more.
    writes: u64,
    /// The kind of the last record that it wrote.
    record: Option<&'static str>,
    responds: bool,
}

#[derive(Clone, Default)]
struct Account {
    /// The number of the node's writes.
    issued: u64,
    credit: usize,
    /// Whether an event was chosen. Its state may have to wait for a sync.
    is_due: bool,
}

#[derive(Clone, Default)]
pub(super) struct Samples {
    counts: BTreeMap<Class, u64>,
    accounts: BTreeMap<NodeId, Account>,
}

impl Samples {
    /// Counts an event that the node `id` has handled.
    pub(super) fn observe(
        &mut self,
        id: NodeId,
        step: &Step<AnyProtocol>,
        world: WorldRef<'_, AnyNode>,
    ) {
        let journal = world.whole().journal(id);
        let account = self.accounts.entry(id).or_default();
        let issued = journal.durable().0 + pending_writes(id, world).count() as u64;
        let writes = issued.saturating_sub(account.issued);
        account.issued = issued;
        account.credit += CREDIT;

        let input = match &step.event {
            Event::Arrive { kind, .. } => kind.name,
            Event::Timer { timer, .. } => AnyProtocol::kind(timer).name,
            Event::Ask { operation, .. } => {
                request(*operation, world).map_or("", |it| AnyProtocol::kind(it).name)
            }
            _ => "",
        };
        let record = match pending_writes(id, world).last() {
            _ if writes == 0 => None,
            Some(Change::Append(record)) => Some(record),
            _ => journal.as_written().last(),
        };
        let class = Class {
            input,
            writes: writes.min(2),
            record: record.map(|it| AnyProtocol::kind(it).name),
            responds: !step.ended.is_empty(),
        };
        let count = self.counts.entry(class).or_default();
        *count += 1;
        account.is_due |= *count <= FIRST || count.is_power_of_two();
    }

    /// Whether the present state of a node is compared, at this `cost` in records and values.
    pub(super) fn take(&mut self, id: NodeId, cost: usize) -> bool {
        let account = self.accounts.entry(id).or_default();
        if std::mem::take(&mut account.is_due) {
            return true;
        }
        let Some(left) = account.credit.checked_sub(cost) else { return false };
        account.credit = left;
        true
    }
}
