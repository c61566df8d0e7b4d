//! Parts that many protocols share: invariants made of functions, statistics, and checks of parameters.

mod events;
mod invariant;

use std::collections::BTreeMap;
use std::fmt::Display;

use orrery_sim::ledger::Family;
use orrery_sim::registration::{FaultModel, Measurements, Statistic};
use orrery_sim::{Duration, Labelled, Node, NodeId, Protocol, SimTime, WorldRef};

pub use crate::shared::undisturbed::{require, require_elapsed};
pub use events::FirstEvents;
pub(crate) use invariant::Eventually;
pub use invariant::{Facts, Invariant, liveness_rule, require_idle};

/// The scale of a [`decimal`] statistic, and of parts per billion.
pub const BILLION: u64 = 1_000_000_000;

/// The asynchronous model without failures: everything may be late, and nothing is lost.
pub fn only_delays(nodes: u32) -> FaultModel {
    FaultModel {
        families: vec![Family::Pause, Family::Slow, Family::Clog, Family::Hold, Family::Delay],
        // A paused node counts as down.
        down_at_most: nodes,
        drift_ppb: 0,
        bears_harsh: false,
    }
}

/// The labels of a protocol whose messages and notes print as their labels.
pub fn label<P: Protocol<Message: Display, Note: Display>>(
    data: Labelled<'_, P>,
) -> Option<String> {
    match data {
        Labelled::Message(message) => Some(message.to_string()),
        Labelled::Note(note) => Some(note.to_string()),
        _ => None,
    }
}

/// A statistic that counts.
pub const fn count(name: &'static str, about: &'static str) -> Statistic {
    Statistic { name, scale: 1, unit: "", about }
}

/// A statistic that is measured in nanoseconds and shown in milliseconds.
pub const fn time(name: &'static str, about: &'static str) -> Statistic {
    Statistic { name, scale: 1_000_000, unit: "ms", about }
}

/// A statistic with nine decimal places and no unit.
pub const fn decimal(name: &'static str, about: &'static str) -> Statistic {
    decimal_in(name, "", about)
}

/// A statistic that is measured in billionths of `unit`.
pub const fn decimal_in(name: &'static str, unit: &'static str, about: &'static str) -> Statistic {
    Statistic { name, scale: BILLION, unit, about }
}

/// Measurements from values of another integer type. A value that does not fit does not apply.
pub fn measurements<T: TryInto<i64>>(
    values: impl IntoIterator<Item = (&'static str, Option<T>)>,
) -> Measurements {
    let signed = |value: Option<T>| value?.try_into().ok();
    values.into_iter().map(|(name, value)| (name, signed(value))).collect()
}

/// How many messages of these kinds were sent.
pub fn sent<N: Node>(world: WorldRef<'_, N>, kinds: &[&str]) -> Option<i64> {
    let counts = world.counters().messages().filter(|(kind, _)| kinds.contains(kind));
    counts.map(|(_, count)| count.sent).sum::<u64>().try_into().ok()
}

/// The node that has had the only crash of a run, if it is still down. A sweep keeps its last state, and that of no other crash.
fn only_victim<N: Node>(world: WorldRef<'_, N>) -> Option<NodeId> {
    let mut victims = NodeId::all(world.node_count()).filter(|id| world.incarnation(*id) > 0);
    let victim = victims.next()?;
    if victims.next().is_some() {
        return None;
    }
    (world.incarnation(victim) == 1 && world.node(victim).is_none()).then_some(victim)
}

/// The states from which a statistic may read counts, so that a report and a sweep agree: the running nodes, and the only victim.
pub(crate) fn kept_states<N: Node>(world: WorldRef<'_, N>) -> BTreeMap<NodeId, &N> {
    let victim = only_victim(world).and_then(|id| Some((id, world.last_state(id)?)));
    world.up().chain(victim).collect()
}

/// The time up to which [`kept_states`] may lack what some node had counted. `None` if nothing is lost.
pub(crate) fn counts_lost_until<N: Node>(world: WorldRef<'_, N>) -> Option<SimTime> {
    if only_victim(world).is_some() {
        return None;
    }
    NodeId::all(world.node_count()).filter_map(|id| world.last_crash(id)).max()
}

/// The next node on the ring `n1`, `n2`, .., `n1`.
pub const fn successor(id: NodeId, nodes: u32) -> NodeId {
    NodeId(id.0 % nodes + 1)
}

/// The previous node on that ring.
pub const fn predecessor(id: NodeId, nodes: u32) -> NodeId {
    NodeId(if id.0 == 1 { nodes } else { id.0 - 1 })
}

/// Refuses a parameter that names a node which does not exist, or a node twice.
///
/// # Errors
/// A message that names the parameter and the node.
pub(crate) fn check_nodes(key: &str, named: &[NodeId], nodes: u32) -> Result<(), String> {
    for (place, id) in named.iter().enumerate() {
        if !(1..=nodes).contains(&id.0) {
            return Err(format!(
                "`{key}` names {id}, which does not exist: the nodes are n1 to n{nodes}"
            ));
        }
        if named[..place].contains(id) {
            return Err(format!("`{key}` names {id} twice: name different nodes"));
        }
    }
    Ok(())
}

/// The text of each node in a parameter that lists one for each from `n1` on. It is `None` for `-`, and after the end of the list.
///
/// # Errors
/// If the list is longer than there are nodes.
pub(crate) fn text_of_each<'a>(
    key: &str,
    list: Option<&'a [String]>,
    nodes: u32,
) -> Result<Vec<Option<&'a str>>, String> {
    let list = list.unwrap_or_default();
    if list.len() > nodes as usize {
        return Err(format!(
            "`{key}` lists {} nodes, and there are {nodes}: raise `nodes` or shorten the list",
            list.len()
        ));
    }
    let text = |id: NodeId| list.get(id.index()).map(String::as_str).filter(|text| *text != "-");
    Ok(NodeId::all(nodes).map(text).collect())
}

/// Refuses durations whose multiples could overflow a clock.
///
/// # Errors
/// A message that names the first parameter above one hour.
pub fn check_durations(durations: &[(&str, Duration)]) -> Result<(), String> {
    match durations.iter().find(|(_, duration)| Duration::from_secs(3_600) < *duration) {
        Some((key, _)) => Err(format!("`{key}` is too long: write at most `1h`")),
        None => Ok(()),
    }
}

/// Refuses a duration of zero, and suggests `example`.
pub(crate) fn check_positive(times: &[(&str, Duration)], example: &str) -> Result<(), String> {
    match times.iter().find(|(_, time)| *time == Duration::ZERO) {
        Some((key, _)) => {
            Err(format!("`{key}` is 0s: it needs a positive time, such as `{example}`"))
        }
        None => Ok(()),
    }
}
