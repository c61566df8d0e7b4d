//! Makes a case explicit: every item of its plan has a time and a node, and every operation of its clients is a
//! request.

use std::collections::BTreeSet;

use orrery_run::spec::{Case, Clients, PlanItem, starts_workload};
use orrery_sim::internal::sort_by_key;
use orrery_sim::plan::{
    Action, Cut, DiskFault, LinkFault, MessageFilter, Part, PartMut, Target, Trigger,
};
use orrery_sim::{Duration, Law, NodeId};
use serde_json::Value as Json;

use super::Witness;
use super::edit::{is_empty, takes_node_away, without};
use super::heal::Heal;
use orrery_sim::plan::Plan;

/// Which parts of a run are made explicit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Extent {
    /// Whether operations that clients generated become requests.
    pub operations: bool,
    /// Whether items get the time and node at which they happened. Otherwise they keep their triggers and targets.
    pub moments: bool,
    /// Whether items that changed nothing are left out.
    pub effective: bool,
}

/// The explicit case of a run. It has all items of `heal`.
pub(super) fn explicit(witness: &Witness, extent: Extent, heal: Option<&Heal>) -> Case {
    let mut case = witness.case.clone().with_plan_only();
    case.liveness = None;
    case.token = String::new();
    let drawn = std::mem::take(&mut case.plan);
    let mut items = Vec::new();
    let mut followers = BTreeSet::new();
    for (place, item) in drawn.items.iter().enumerate() {
        let written = if extent.moments {
            let stays = heal.is_some_and(|heal| heal.has(drawn.address(place)));
            timed(witness, &drawn, place, extent.effective, stays)
        } else if extent.effective && is_spared(witness, place, item) {
            // A file cannot express the crash limit. Other items may count their time from this one.
            let mut moment = item.clone();
            moment.action = Action::Moment;
            Some(moment)
        } else {
            Some(item.clone())
        };
        if matches!(item.trigger, Trigger::After { .. }) {
            followers.insert(drawn.address(place));
        }
        items.extend(written.map(|item| (drawn.address(place), item)));
    }
    if extent.operations {
        let first = drawn.items.len() as u32;
        items.extend((first..).zip(requests(witness)));
        case.clients = Clients { workload: None, think: Clients::default().think, ..case.clients };
    }
    if extent.moments {
        // Items without a time wait from the start, so they come first. An item that followed another one was queued during the
        // run, so it came after those that had its time from the start.
        sort_by_key(&mut items, |(address, item)| (time_of(item), followers.contains(address)));
    } else if !extent.effective {
        case.plan.crash_limit.clone_from(&drawn.crash_limit);
    }
    let (places, items) = items.into_iter().unzip();
    case.plan = Plan { items, places, ..case.plan };
    // A cut between the node of an item and only that same node has lost a side.
    let is_emptied = |address: u32, item: &PlanItem| {
        let place = || (0..drawn.items.len()).find(|place| drawn.address(*place) == address);
        is_empty(&item.action) && place().is_some_and(|place| !is_empty(&drawn.items[place].action))
    };
    let mut items = case.plan.items.iter().zip(&case.plan.places);
    if items.any(|(item, address)| is_emptied(*address, item)) {
        return without(&case, is_emptied);
    }
    case
}

/// Whether the item at `place` was to take a node away, and has not.
fn is_spared(witness: &Witness, place: usize, item: &PlanItem) -> bool {
    takes_node_away(item) && witness.happened.get(&place).is_some_and(|happened| !happened.changed)
}

pub(super) const NANOSECOND: Duration = Duration::from_nanos(1);

/// The time of an item; `None` if its trigger is not a time.
pub(super) const fn time_of(item: &PlanItem) -> Option<orrery_sim::SimTime> {
    match item.trigger {
        Trigger::At(time) => Some(time),
        Trigger::After { .. } | Trigger::When(_) | Trigger::Behind(_) => None,
    }
}

/// The operations that clients generated, as requests to the node that was asked first.
pub(super) fn requests(witness: &Witness) -> impl Iterator<Item = PlanItem> + '_ {
    witness.asked.iter().map(|asked| {
        let request = Action::Request {
            client: asked.client,
            operation: asked.operation.clone(),
            to: asked.node.map(Target::Node),
        };
        PlanItem::new(Trigger::At(asked.time), request)
    })
}

/// The item at `place`, at the time at which it happened. Returns `None` if it never happened, or if `effective` is set
/// and it changed nothing, unless it `stays`.
fn timed(
    witness: &Witness,
    plan: &Plan<Json>,
    place: usize,
    effective: bool,
    stays: bool,
) -> Option<PlanItem> {
    let item = &plan.items[place];
    let happened = witness.happened.get(&place)?;
    if starts_workload(item) {
        return Some(item.clone());
    }
    let is_awaited = |name: &String| {
        witness.case.checks.goals.iter().any(|goal| goal.after.as_ref() == Some(name))
    };
    // A release ends its hold even if that has kept nothing back.
    let changes_later =
        item.action.traits().acts_later || matches!(item.action, Action::Release(Some(_)));
    let is_effective =
        stays || happened.changed || changes_later || item.name.as_ref().is_some_and(is_awaited);
    // The explicit plan has no crash limit, so a fault that the limit prevented would happen in it.
    if !is_effective && (effective || takes_node_away(item)) {
        return None;
    }
    // The items that followed a moment get its time and its node.
    if matches!(item.action, Action::Moment) && !item.name.as_ref().is_some_and(is_awaited) {
        return None;
    }
    // A crash inside an event needs its triggering event.
    if item.action.crashes_after().is_some() {
        return Some(item.clone());
    }
    // An item that happens after an event uses the event's number for its random draws.
    if matches!(item.trigger, Trigger::Behind(_)) && draws(&item.action) {
        return Some(item.clone());
    }
    let known = |name: &String| {
        let place = plan.items.iter().position(|item| item.name.as_ref() == Some(name))?;
        witness.happened.get(&place)?.node
    };
    let resolve = |target: &Target| match target {
        Target::Node(id) => Target::Node(*id),
        Target::Role(_) => happened.node.map_or_else(|| target.clone(), Target::Node),
        Target::Item(name) => known(name).map_or_else(|| target.clone(), Target::Node),
    };
    let action = with_targets(item.action.clone(), &resolve);
    // An item triggered by an event must come after that event. At the same time, it would come before it.
    let time = match item.trigger {
        Trigger::When(_) | Trigger::Behind(1..) => happened.time.saturating_add(NANOSECOND),
        Trigger::At(_) | Trigger::After { .. } | Trigger::Behind(0) => happened.time,
    };
    let within = item.within.filter(|_| !named_outright(action.targets()));
    let mut explicit = PlanItem::new(Trigger::At(time), action);
    explicit.name.clone_from(&item.name);
    explicit.within = within;
    Some(explicit)
}

/// The action with `resolve` applied to its targets.
pub(super) fn with_targets(
    mut action: Action<Json>,
    resolve: &impl Fn(&Target) -> Target,
) -> Action<Json> {
    for part in action.parts_mut() {
        match part {
            PartMut::Node(node) | PartMut::DownNode(node) => *node = resolve(node),
            PartMut::Entry(node) => *node = node.as_ref().map(resolve),
            PartMut::Cut(cut) => *cut = cut_with(cut.clone(), resolve),
            PartMut::Filter(filter) => filter_with(filter, resolve),
            PartMut::Disturbance(disturbance) => filter_with(&mut disturbance.filter, resolve),
            // A flapping resolves its role again for each cut.
            _ => {}
        }
    }
    action
}

/// Resolves the nodes of other items. Roles stay, because the run records only one node of a filter.
fn filter_with(filter: &mut MessageFilter, resolve: &impl Fn(&Target) -> Target) {
    for target in filter.from.iter_mut().chain(&mut filter.to) {
        if matches!(target, Target::Item(_)) {
            *target = resolve(target);
        }
    }
}

fn cut_with(cut: Cut, resolve: &impl Fn(&Target) -> Target) -> Cut {
    let all = |targets: Vec<Target>| targets.iter().map(resolve).collect::<Vec<_>>();
    // The node of another item may turn out to be on both sides. It stays on the side that names the item.
    let sides = |one: Vec<Target>, other: Vec<Target>| {
        let apart = |side: &[Target], opposite: &[Target]| {
            let items = opposite.iter().filter(|target| matches!(target, Target::Item(_)));
            let taken: Vec<Target> = items.map(resolve).collect();
            side.iter().filter(|target| !taken.contains(target)).map(resolve).collect()
        };
        (apart(&one, &other), apart(&other, &one))
    };
    match cut {
        Cut::Isolate(node) => Cut::Isolate(resolve(&node)),
        Cut::Bridge(node) => Cut::Bridge(resolve(&node)),
        // The run records one node for each item, which is not enough for several roles. So a cut with roles stays.
        Cut::Groups(groups) if named_outright(&groups.concat()) => {
            Cut::Groups(groups.into_iter().map(all).collect())
        }
        Cut::OneWay(from, to) if named_outright(&from) && named_outright(&to) => {
            let (from, to) = sides(from, to);
            Cut::OneWay(from, to)
        }
        Cut::Between(one, other) if named_outright(&one) && named_outright(&other) => {
            let (one, other) = sides(one, other);
            Cut::Between(one, other)
        }
        Cut::Groups(_)
        | Cut::OneWay(..)
        | Cut::Between(..)
        | Cut::Halves
        | Cut::Minority
        | Cut::Ring => cut,
    }
}

fn named_outright<'a>(targets: impl IntoIterator<Item = &'a Target>) -> bool {
    targets.into_iter().all(|target| !matches!(target, Target::Role(_)))
}

/// Whether an action makes random draws when it happens or while it lasts. Its place then matters, because it is the
/// address of the draws.
pub fn draws(action: &Action<Json>) -> bool {
    let is_drawn = |cut: &Cut| match cut {
        Cut::Halves | Cut::Minority | Cut::Bridge(_) | Cut::Ring => true,
        Cut::Groups(_) | Cut::OneWay(..) | Cut::Isolate(_) | Cut::Between(..) => false,
    };
    action.parts().into_iter().any(|part| match part {
        Part::Flapping(_) => true,
        // The other faults use the random words of the message.
        Part::Disturbance(disturbance) => matches!(disturbance.fault, LinkFault::Delay(_)),
        Part::Cut(cut) => is_drawn(cut),
        Part::DiskFault(fault) => {
            matches!(fault, DiskFault::Corrupt(None) | DiskFault::Misdirect(None))
        }
        _ => false,
    })
}

/// The nodes that an action names.
pub(super) fn nodes_of(action: &Action<Json>) -> Vec<NodeId> {
    let ends = action.message().into_iter().flat_map(|message| [message.from, message.to]);
    let targets = action.targets().filter_map(|target| match target {
        Target::Node(id) => Some(*id),
        Target::Role(_) | Target::Item(_) => None,
    });
    ends.chain(targets).collect()
}

/// A distribution that always gives the mean of `law`; `None` if `law` is constant already.
pub(super) fn constant(law: &Law) -> Option<Law> {
    let mean = law.mean()?;
    (!matches!(law, Law::Constant(_))).then_some(Law::Constant(mean))
}
