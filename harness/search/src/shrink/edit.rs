//! Creates smaller cases that can still be run.

use std::collections::{BTreeMap, BTreeSet};

use orrery_run::spec::{Case, PlanItem, start_of_episode, starts_workload};
use orrery_sim::ledger::Family;
use orrery_sim::plan::{
    Action, ActionKind, Cut, DiskFault, NodeChange, Part, PartMut, Target, Trigger,
};
use orrery_sim::{Duration, NodeId, SimTime};
use serde_json::Value as Json;

use super::explicit::{NANOSECOND, nodes_of, time_of};
use orrery_sim::plan::Plan;

/// Whether an item is an operation of a client.
pub(super) const fn is_operation(item: &PlanItem) -> bool {
    matches!(item.action, Action::Request { .. })
}

/// Whether an item of an episode only decides what happens next.
pub(super) fn only_steers(item: &PlanItem) -> bool {
    item.action == start_of_episode()
        || matches!(
            item.action,
            Action::Deliver(_)
                | Action::Drop(_)
                | Action::Calm
                | Action::Moment
                | Action::Reseed(_)
                | Action::Fire { .. }
                | Action::Disk { fault: DiskFault::Answer, .. }
        )
}

/// Whether an item begins a fault.
pub(super) fn is_fault(item: &PlanItem) -> bool {
    item.action.family().is_some_and(|family| family != Family::Restart) && !starts_workload(item)
}

/// Whether an item is a fault that the fault model allows on only some nodes at a time.
pub(super) fn takes_node_away(item: &PlanItem) -> bool {
    item.action.family().is_some_and(|family| family.traits().takes_node_away)
}

/// The case without the items for which `is_out` is true, and without those that depend on them.
pub(super) fn without(case: &Case, is_out: impl Fn(u32, &PlanItem) -> bool) -> Case {
    let mut smaller = case.clone();
    let plan = &case.plan;
    let mut kept: Vec<(u32, &PlanItem)> = Vec::new();
    for (place, item) in plan.items.iter().enumerate() {
        let address = plan.address(place);
        if !is_out(address, item) {
            kept.push((address, item));
        }
    }
    // Removing an item may leave others that refer to it.
    loop {
        let names: BTreeSet<&str> =
            kept.iter().filter_map(|(_, item)| item.name.as_deref()).collect();
        let before = kept.len();
        kept.retain(|(_, item)| mentioned(item).iter().all(|name| names.contains(name)));
        if kept.len() == before {
            break;
        }
    }
    let (places, items) = kept.into_iter().map(|(place, item)| (place, item.clone())).unzip();
    smaller.plan = Plan { items, places, crash_limit: None };
    forget_names(&mut smaller);
    smaller
}

/// The names of the items to which an item refers.
fn mentioned(item: &PlanItem) -> Vec<&str> {
    let mut names: Vec<&str> = item.action.ended_item().into_iter().collect();
    if let Trigger::After { item, .. } = &item.trigger {
        names.push(item);
    }
    for target in item.action.targets() {
        if let Target::Item(name) = target {
            names.push(name);
        }
    }
    names
}

/// Removes item names to which nothing refers any more.
fn forget_names(case: &mut Case) {
    let mut spoken: BTreeSet<String> = BTreeSet::new();
    for item in &case.plan.items {
        spoken.extend(mentioned(item).into_iter().map(String::from));
        if let Trigger::When(predicate) = &item.trigger {
            // A predicate may refer to the node of an item.
            spoken.extend(names_in(case, &predicate.to_string()));
        }
    }
    for goal in &case.checks.goals {
        spoken.extend(goal.after.clone());
        if let Some(when) = &goal.when {
            spoken.extend(names_in(case, &when.to_string()));
        }
    }
    for item in &mut case.plan.items {
        if item.name.as_ref().is_some_and(|name| !spoken.contains(name)) && !starts_workload(item) {
            item.name = None;
        }
    }
}

fn names_in(case: &Case, text: &str) -> Vec<String> {
    let names = case.plan.items.iter().filter_map(|item| item.name.clone());
    names.filter(|name| text.contains(&format!("{name}.node"))).collect()
}

/// Groups the items that belong together: a fault and its end. Each operation is a group of its own.
pub(super) fn groups(plan: &Plan<Json>) -> Vec<Vec<u32>> {
    let index = Index::of(plan);
    let mut groups = Vec::new();
    let mut is_taken = vec![false; plan.items.len()];
    for (first, begin) in plan.items.iter().enumerate() {
        if is_taken[first] {
            continue;
        }
        let ends = index.ends_in_group(plan, first, begin, &is_taken);
        let mut group = vec![plan.address(first)];
        for end in ends {
            is_taken[end] = true;
            group.push(plan.address(end));
        }
        groups.push(group);
    }
    groups
}

/// The places of a plan's items, in order. A plan can have thousands, so a fault cannot search all of them for its end.
#[derive(Default)]
struct Index<'a> {
    by_ended_name: BTreeMap<&'a str, Vec<usize>>,
    /// The items that end no named one, without the operations.
    by_kind_and_nodes: BTreeMap<(ActionKind, Vec<NodeId>), Vec<usize>>,
}

impl<'a> Index<'a> {
    fn of(plan: &'a Plan<Json>) -> Self {
        let mut index = Self::default();
        for (place, item) in plan.items.iter().enumerate() {
            if let Some(name) = item.action.ended_item() {
                index.by_ended_name.entry(name).or_default().push(place);
            } else if !is_operation(item) {
                let key = (item.action.kind(), nodes_of(&item.action));
                index.by_kind_and_nodes.entry(key).or_default().push(place);
            }
        }
        index
    }

    /// The places of the items that end `begin` and are in no group yet. `begin` is at `first`.
    fn ends_in_group(
        &self,
        plan: &Plan<Json>,
        first: usize,
        begin: &PlanItem,
        is_taken: &[bool],
    ) -> BTreeSet<usize> {
        let of_kind = |kind| self.by_kind_and_nodes.get(&(kind, nodes_of(&begin.action)));
        let mut limit = plan.items.len();
        let mut named_ends = None;
        if let Some(name) = &begin.name {
            named_ends = self.by_ended_name.get(name.as_str());
        } else if begin.action.traits().ended_by.is_some() {
            let mut alike = after(first, of_kind(begin.action.kind()));
            let again =
                alike.find(|later| !is_taken[*later] && begins_again(begin, &plan.items[*later]));
            limit = again.unwrap_or(limit);
        }
        let other_ends = after(first, begin.action.traits().ended_by.and_then(of_kind));
        after(first, named_ends)
            .chain(other_ends.take_while(|later| *later < limit))
            .filter(|later| !is_taken[*later] && ends(begin, &plan.items[*later]))
            .collect()
    }
}

/// Those of the sorted `places` that come after `first`.
fn after(first: usize, places: Option<&Vec<usize>>) -> impl Iterator<Item = usize> {
    let places = places.map_or(&[][..], Vec::as_slice);
    places[places.partition_point(|place| *place <= first)..].iter().copied()
}

/// Whether `later` is another fault of the same kind on the same node. Ends after it belong to that fault.
fn begins_again(begin: &PlanItem, later: &PlanItem) -> bool {
    begin.name.is_none()
        && !is_operation(begin)
        && begin.action.family().is_some()
        && begin.action.word() == later.action.word()
        && later.action.family().is_some()
        && nodes_of(&begin.action) == nodes_of(&later.action)
}

fn ends(begin: &PlanItem, later: &PlanItem) -> bool {
    if let (Some(name), Some(ended)) = (&begin.name, later.action.ended_item()) {
        return name == ended;
    }
    let kind = later.action.kind();
    if begin.action.traits().ended_by != Some(kind) {
        return false;
    }
    let is_end = kind != begin.action.kind() || later.action.parts().into_iter().any(Part::is_end);
    // A `heal` or `release` without a name ends everything, so it belongs to no single fault.
    let is_of_one = !later.action.parts().into_iter().any(|part| matches!(part, Part::Ended(_)));
    is_end && is_of_one && nodes_of(&begin.action) == nodes_of(&later.action)
}

/// The later items that end the fault at `place`.
fn ends_of(plan: &Plan<Json>, place: usize) -> impl Iterator<Item = &PlanItem> {
    let begin = &plan.items[place];
    let end = begin.action.traits().ended_by;
    let ends_all = move |later: &PlanItem| match later.action {
        Action::Heal(None) | Action::Release(None) => Some(later.action.kind()) == end,
        Action::Calm => !matches!(end, Some(ActionKind::Restart | ActionKind::Resume)),
        _ => false,
    };
    // Rounding moves items, so the order of the plan is not that of their times.
    let is_later = move |other: usize, later: &PlanItem| match (time_of(begin), time_of(later)) {
        (Some(first), Some(second)) => (first, place) < (second, other),
        _ => place < other,
    };
    let later = plan.items.iter().enumerate().filter(move |(other, item)| is_later(*other, item));
    later.map(|(_, item)| item).filter(move |item| ends(begin, item) || ends_all(item))
}

/// The addresses of the faults that are not over at `time`.
pub(super) fn lasting(plan: &Plan<Json>, time: SimTime) -> BTreeSet<u32> {
    let is_over = |place: usize, begin: &PlanItem| {
        if begin.action.traits().ended_by.is_none() {
            return time_of(begin).is_none_or(|begun| begun < time);
        }
        ends_of(plan, place).any(|end| time_of(end).is_none_or(|ended| ended <= time))
    };
    let faults = plan.items.iter().enumerate().filter(|(_, item)| is_fault(item));
    faults
        .filter(|(place, item)| !is_over(*place, item))
        .map(|(place, _)| plan.address(place))
        .collect()
}

/// The addresses of the faults that surely have no end. An item that refers to a fault may end it, whatever its target.
pub(super) fn endless(plan: &Plan<Json>) -> BTreeSet<u32> {
    let names: BTreeSet<&str> = plan.items.iter().flat_map(mentioned).collect();
    let mut endless = lasting(plan, SimTime::MAX);
    for (place, item) in plan.items.iter().enumerate() {
        if item.name.as_deref().is_some_and(|name| names.contains(name)) {
            endless.remove(&plan.address(place));
        }
    }
    endless
}

/// How long the faults last in a run that stops at `end`, by their addresses. Only those count that have a time and can end.
pub(super) fn lengths(plan: &Plan<Json>, end: SimTime) -> BTreeMap<u32, Duration> {
    let mut lengths = BTreeMap::new();
    for (place, item) in plan.items.iter().enumerate() {
        if let Some(begin) = time_of(item)
            && begin <= end
            && is_fault(item)
            && item.action.traits().ended_by.is_some()
        {
            let ended = ends_of(plan, place).filter_map(time_of).fold(end, SimTime::min);
            lengths.insert(plan.address(place), ended.since(begin));
        }
    }
    lengths
}

/// The case without so much time after `start`. All that comes later keeps its distances.
pub(super) fn without_time(case: &Case, start: SimTime, removed: Duration) -> Case {
    let advance = |time: &mut SimTime| {
        if *time > start && *time != SimTime::MAX {
            *time = start.saturating_add(time.since(start).saturating_sub(removed));
        }
    };
    let mut shorter = case.clone();
    for item in &mut shorter.plan.items {
        if let Trigger::At(time) = &mut item.trigger {
            advance(time);
        }
        if let Action::Flap(flapping) = &mut item.action {
            advance(&mut flapping.until);
        }
    }
    advance(&mut shorter.stop_at);
    advance(&mut shorter.clients.until);
    shorter
}

/// The case with its end at `stop_at`, without later items.
pub(super) fn until(case: &Case, stop_at: SimTime) -> Case {
    let is_late = |_: u32, item: &PlanItem| time_of(item).is_some_and(|time| stop_at < time);
    let mut shorter = without(case, is_late);
    shorter.stop_at = stop_at;
    shorter.runs_until = None;
    for item in &mut shorter.plan.items {
        for part in item.action.parts_mut() {
            if let PartMut::Flapping(flapping) = part {
                flapping.until = flapping.until.min(stop_at.saturating_add(NANOSECOND));
            }
        }
    }
    shorter
}

/// The case with the nodes up to `n{count}` only, without actions on the others.
pub(super) fn with_nodes(case: &Case, count: u32) -> Case {
    let is_there = |id: &NodeId| id.0 <= count;
    let mut smaller = case.clone();
    for item in &mut smaller.plan.items {
        for part in item.action.parts_mut() {
            match part {
                PartMut::Cut(cut) => keep_nodes(cut, count),
                PartMut::Flapping(flapping) => keep_nodes(&mut flapping.cut, count),
                PartMut::Entry(to) => {
                    if matches!(to, Some(Target::Node(id)) if !is_there(id)) {
                        *to = None;
                    }
                }
                _ => {}
            }
        }
    }
    let mut smaller = without(&smaller, |_, item| {
        nodes_of(&item.action).iter().any(|id| !is_there(id)) || is_empty(&item.action)
    });
    smaller.nodes = count;
    smaller.clocks.truncate(count as usize);
    smaller.wall_clocks.truncate(count as usize);
    if let Some(entries) = &mut smaller.clients.entries {
        entries.retain(is_there);
    }
    smaller.links.overrides.retain(|(from, to), _| is_there(from) && is_there(to));
    if let Some(geography) = &mut smaller.links.geography {
        let mut smaller = geography.as_ref().clone();
        smaller.of_node.truncate(count as usize);
        *geography = smaller.into();
    }
    smaller
}

fn keep_nodes(cut: &mut Cut, count: u32) {
    let is_there = |target: &Target| !matches!(target, Target::Node(id) if count < id.0);
    match cut {
        Cut::Groups(groups) => {
            for group in groups.iter_mut() {
                group.retain(is_there);
            }
            groups.retain(|group| !group.is_empty());
        }
        Cut::OneWay(one, other) | Cut::Between(one, other) => {
            one.retain(is_there);
            other.retain(is_there);
        }
        Cut::Isolate(_) | Cut::Halves | Cut::Minority | Cut::Bridge(_) | Cut::Ring => {}
    }
}

/// Whether an action is a cut that closes no links any more.
pub(super) fn is_empty(action: &Action<Json>) -> bool {
    action.parts().into_iter().any(|part| match part {
        Part::Cut(Cut::Groups(groups)) => groups.is_empty(),
        Part::Cut(Cut::OneWay(one, other) | Cut::Between(one, other)) => {
            one.is_empty() || other.is_empty()
        }
        _ => false,
    })
}

/// Whether items end or use only what began before them.
pub(super) fn is_in_order(plan: &Plan<Json>) -> bool {
    let mut begins = BTreeMap::new();
    for (place, item) in plan.items.iter().enumerate() {
        if let Some(name) = &item.name {
            begins.entry(name.as_str()).or_insert((time_of(item), place));
        }
    }
    let mut items = plan.items.iter().enumerate();
    items.all(|(place, item)| {
        let is_after = |name: &str| match (begins.get(name).copied(), time_of(item)) {
            (Some((Some(begin), first)), Some(time)) => (begin, first) < (time, place),
            _ => true,
        };
        let is_flapping = item.action.parts().into_iter().all(|part| match (part, time_of(item)) {
            (Part::Flapping(flapping), Some(time)) => time < flapping.until,
            _ => true,
        });
        is_flapping && mentioned(item).into_iter().all(is_after)
    })
}

/// The largest number of nodes that the plan keeps down at one time.
pub(super) fn down_at_once(case: &Case) -> usize {
    let mut timed: Vec<(SimTime, usize)> = case
        .plan
        .items
        .iter()
        .enumerate()
        .filter_map(|(place, item)| Some((time_of(item)?, place)))
        .collect();
    timed.sort_unstable();
    let mut down: BTreeSet<NodeId> = BTreeSet::new();
    let mut most = 0;
    for (_, place) in timed {
        let action = &case.plan.items[place].action;
        let nodes = nodes_of(action);
        if action.traits().node == NodeChange::Down {
            down.extend(nodes);
        } else if action.kind() == ActionKind::Restart {
            down.retain(|id| !nodes.contains(id));
        }
        most = most.max(down.len());
    }
    most
}
