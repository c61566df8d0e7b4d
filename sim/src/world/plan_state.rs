//! The progress of the plan.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

use crate::faults::plan::{Action, CrashLimit, Item, Part, Target, Trigger};
use crate::faults::predicate::Occurrences;
use crate::storage::DiskError;
use crate::support::id::NodeId;
use crate::support::sorting::sort_by_key;
use crate::time::SimTime;

use super::actions::connections::ConnectionNotice;
use super::actions::overlaps::OpenFault;
use super::actions::responses::LostResponse;
use super::actions::upgrades::Upgrading;

/// The progress of the plan.
#[derive(Clone, Debug)]
pub(super) struct PlanState<O> {
    items: Arc<Vec<Item<O>>>,
    index: Arc<ItemIndex>,
    pub crash_limit: Option<CrashLimit>,
    /// Whether the crash limit also holds for pauses and stalled disks.
    pub limits_pauses: bool,
    /// Whether an item crashes a node inside an event. Only its trigger is evaluated before a handler.
    pub has_crashes_inside: bool,
    /// The index that each item uses as the address of its random draws, if it is not its own: see `Plan::places`.
    addresses: Vec<u32>,
    /// For each item, whether it was carried out.
    done: Vec<Option<Done>>,
    /// Items whose trigger has not fired, in the order of the plan.
    watching: Vec<Watch>,
    /// Items whose trigger cannot fire before a time, the latest first. They cost nothing until then.
    sleeping: Vec<(SimTime, Watch)>,
    /// Moments whose trigger has just fired, and the node at which it matched.
    pub matched: Vec<(usize, Option<NodeId>)>,
    /// The future event after which an item happens, and the index of that item, in order.
    after_event: BTreeSet<(u64, usize)>,
    /// Items that have triggered but find no node to act on, and until when they wait.
    pub waiting: Vec<(usize, SimTime)>,
    /// The faults of single nodes that have begun and not ended, the latest last.
    pub open_faults: Vec<OpenFault>,
}

/// Finds items by a name or a time. A scan of the plan for each of its items would take quadratic time.
#[derive(Clone, Debug, Default)]
struct ItemIndex {
    /// The indices of the items that have a name, in the order of that name and then of the plan.
    named: Vec<usize>,
    /// The indices of the items that follow another one, in the order of its name and then of the plan.
    followers: Vec<usize>,
    /// The time and the index of each item that happens at a fixed time, in order.
    timed: Vec<(SimTime, usize)>,
}

/// The name by which a list of indices is sorted.
type NameOf<O> = fn(&Item<O>) -> Option<&str>;

fn own_name<O>(item: &Item<O>) -> Option<&str> {
    item.name.as_deref()
}

fn followed_name<O>(item: &Item<O>) -> Option<&str> {
    if let Trigger::After { item, .. } = &item.trigger { Some(item) } else { None }
}

const fn fixed_time<O>(item: &Item<O>) -> Option<SimTime> {
    if let Trigger::At(time) = item.trigger { Some(time) } else { None }
}

impl ItemIndex {
    fn of<O>(items: &[Item<O>]) -> Self {
        let sorted_by = |name_of: NameOf<O>| {
            let mut indices: Vec<usize> =
                (0..items.len()).filter(|index| name_of(&items[*index]).is_some()).collect();
            sort_by_key(&mut indices, |index| name_of(&items[*index]));
            indices
        };
        let times = items.iter().enumerate();
        let mut timed: Vec<_> =
            times.filter_map(|(index, item)| Some((fixed_time(item)?, index))).collect();
        timed.sort_unstable();
        Self { named: sorted_by(own_name), followers: sorted_by(followed_name), timed }
    }
}

/// A trigger that has not fired.
#[derive(Clone, Copy, Debug)]
pub(super) struct Watch {
    pub item: usize,
    /// How often its predicate has matched.
    pub occurrences: Occurrences,
    /// After this time it is dropped.
    pub until: SimTime,
    /// The node at which it matched.
    pub node: Option<NodeId>,
}

/// The record that an item was carried out.
#[derive(Clone, Copy, Debug)]
struct Done {
    /// The node that it acted on.
    node: Option<NodeId>,
}

/// Something that happens before the next entry of the queue.
#[derive(Clone, Copy, Debug)]
pub(super) enum Urgent {
    /// An item whose trigger fired.
    Item(usize),
    /// A crash inside this event.
    CrashedInside { item: Option<usize>, node: NodeId, after: u32, event: u64 },
    /// A node stopped itself inside this event. If the event was a failed sync, `error` is its error.
    Stopped { node: NodeId, event: u64, error: Option<DiskError> },
    /// An upgrade stops or starts its node.
    Upgrading(Upgrading),
    /// A response to a client was lost.
    LostResponse(LostResponse),
    /// A node is told about a connection.
    ConnectionNotice(ConnectionNotice),
    /// A resumed node handles the events that waited for it, one after the other.
    CatchUp(NodeId),
    /// The next turn of a real run.
    Replay,
}

impl<O> PlanState<O> {
    pub(super) fn new(
        items: Vec<Item<O>>,
        crash_limit: Option<CrashLimit>,
        addresses: Vec<u32>,
    ) -> Self {
        let items = Arc::new(items);
        let watched = items.iter().enumerate().filter_map(|(index, item)| {
            let Trigger::When(predicate) = &item.trigger else { return None };
            let end = |within| SimTime::ZERO.saturating_add(within);
            let until = item.within.map_or(SimTime::MAX, end);
            let watch =
                Watch { item: index, occurrences: Occurrences::default(), until, node: None };
            Some((predicate.earliest().min(until), watch))
        });
        let mut sleeping: Vec<_> = watched.collect();
        sort_by_key(&mut sleeping, |(time, _)| Reverse(*time));
        let after_event =
            items.iter().enumerate().filter_map(|(index, item)| Some((item.behind()?, index)));
        Self {
            has_crashes_inside: items.iter().any(|item| item.action.crashes_after().is_some()),
            watching: vec![],
            sleeping,
            matched: vec![],
            after_event: after_event.collect(),
            done: vec![None; items.len()],
            index: Arc::new(ItemIndex::of(&items)),
            items,
            crash_limit,
            limits_pauses: false,
            addresses,
            waiting: vec![],
            open_faults: vec![],
        }
    }

    /// Adds `item` at the end.
    pub(super) fn add(&mut self, item: Item<O>)
    where
        O: Clone,
    {
        let index = self.items.len();
        self.after_event.extend(item.behind().map(|event| (event, index)));
        if let Some(name) = own_name(&item) {
            let place = self.places(&self.index.named, own_name, name).end;
            Arc::make_mut(&mut self.index).named.insert(place, index);
        }
        if let Some(name) = followed_name(&item) {
            let place = self.places(&self.index.followers, followed_name, name).end;
            Arc::make_mut(&mut self.index).followers.insert(place, index);
        }
        if let Some(time) = fixed_time(&item) {
            let place = self.index.timed.partition_point(|(other, _)| *other <= time);
            Arc::make_mut(&mut self.index).timed.insert(place, (time, index));
        }
        Arc::make_mut(&mut self.items).push(item);
        self.done.push(None);
    }

    /// The next event after which an item happens.
    pub(super) fn next_trigger_event(&self) -> Option<u64> {
        self.after_event.first().map(|(event, _)| *event)
    }

    /// Removes and returns the first item that happens after `event`.
    pub(super) fn take_item_after(&mut self, event: u64) -> Option<usize> {
        if self.next_trigger_event()? == event {
            self.after_event.pop_first().map(|(_, index)| index)
        } else {
            None
        }
    }

    /// Whether the item at `index` happens after `event`.
    pub(super) fn follows_event(&self, index: usize, event: u64) -> bool {
        self.items[index].behind() == Some(event)
    }

    /// Whether any trigger is still watched.
    #[inline]
    pub(super) const fn is_watching(&self) -> bool {
        !self.watching.is_empty() || !self.sleeping.is_empty()
    }

    /// Whether any trigger can fire at `now`.
    #[inline]
    pub(super) fn can_trigger(&self, now: SimTime) -> bool {
        !self.watching.is_empty() || self.sleeping.last().is_some_and(|(time, _)| *time <= now)
    }

    /// Begins to watch the triggers that can fire from `now` on.
    pub(super) fn wake(&mut self, now: SimTime) {
        while let Some((_, watch)) = self.sleeping.pop_if(|(time, _)| *time <= now) {
            let index = self.watching.partition_point(|other| other.item < watch.item);
            self.watching.insert(index, watch);
        }
    }

    /// The node at which the trigger of the moment at `index` matched.
    pub(super) fn take_match(&mut self, index: usize) -> Option<NodeId> {
        let found = self.matched.iter().position(|(item, _)| *item == index)?;
        self.matched.swap_remove(found).1
    }

    /// Whether a trigger is watched, or an item waits for a node to act on.
    #[inline]
    pub(super) const fn has_open_triggers(&self) -> bool {
        self.is_watching() || !self.waiting.is_empty()
    }

    /// The index that the item at `index` uses as the address of its random draws.
    pub(super) fn address(&self, index: usize) -> u32 {
        self.addresses.get(index).copied().unwrap_or(index as u32)
    }

    pub(super) fn items(&self) -> Arc<Vec<Item<O>>> {
        Arc::clone(&self.items)
    }

    pub(super) fn borrowed_items(&self) -> &[Item<O>] {
        &self.items
    }

    pub(super) const fn watching_mut(&mut self) -> &mut Vec<Watch> {
        &mut self.watching
    }

    pub(super) fn undone(&self) -> impl Iterator<Item = usize> {
        (0..self.items.len()).filter(|index| self.done[*index].is_none())
    }

    /// The items that happen at a fixed time.
    pub(super) fn timed(&self) -> impl Iterator<Item = (usize, SimTime)> {
        self.items.iter().enumerate().filter_map(|(index, item)| match item.trigger {
            Trigger::At(time) => Some((index, time)),
            Trigger::After { .. } | Trigger::When(_) | Trigger::Behind(_) => None,
        })
    }

    /// The first item with this name.
    pub(super) fn index_of(&self, name: &str) -> Option<usize> {
        let named = &self.index.named;
        named[self.places(named, own_name, name)].first().copied()
    }

    /// The items that follow the one with this name, in the order of the plan.
    pub(super) fn followers_of(&self, name: &str) -> Vec<usize> {
        let followers = &self.index.followers;
        followers[self.places(followers, followed_name, name)].to_vec()
    }

    /// The items before the one at `index` that have the same trigger, in the order of the plan.
    pub(super) fn earlier_with_same_trigger(&self, index: usize) -> Vec<&Item<O>> {
        let item = &self.items[index];
        let Some(time) = fixed_time(item) else {
            let earlier = self.items[..index].iter();
            return earlier.filter(|other| other.trigger == item.trigger).collect();
        };
        let timed = &self.index.timed;
        let place_of = |index| timed.partition_point(|other| *other < (time, index));
        timed[place_of(0)..place_of(index)].iter().map(|(_, other)| &self.items[*other]).collect()
    }

    /// Where the items with `name` are in a list of [`ItemIndex`].
    fn places(&self, sorted: &[usize], name_of: NameOf<O>, name: &str) -> Range<usize> {
        let name_at = |index: &usize| name_of(&self.items[*index]);
        let start = sorted.partition_point(|index| name_at(index) < Some(name));
        let equal = sorted[start..].iter().take_while(|index| name_at(index) == Some(name));
        start..start + equal.count()
    }

    /// Records that the item at `index` was carried out, on `node`.
    pub(super) fn finish(&mut self, index: usize, node: Option<NodeId>) {
        self.done[index] = Some(Done { node });
    }

    /// The node that the named item acted on.
    pub(super) fn node_of(&self, name: &str) -> Option<NodeId> {
        self.done[self.index_of(name)?]?.node
    }
}

/// The nodes and the plan items that an action names explicitly.
pub(super) fn names<O>(action: &Action<O>) -> (Vec<NodeId>, Vec<&str>) {
    let mut nodes = Vec::new();
    let mut items = Vec::new();
    for part in action.parts() {
        match part {
            Part::Message(message) => nodes.extend([message.from, message.to]),
            Part::Ended(name) => items.extend(name.as_deref()),
            _ => {}
        }
        for target in part.targets() {
            match target {
                Target::Node(id) => nodes.push(*id),
                Target::Item(name) => items.push(name.as_str()),
                Target::Role(_) => {}
            }
        }
    }
    (nodes, items)
}
