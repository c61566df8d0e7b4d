//! The phases of a Maelstrom test as an ordinary plan: faults while clients work, then final reads.

use std::collections::BTreeMap;
use std::str::FromStr;

use orrery_maelstrom::Test;
use orrery_run::spec::Case;
use orrery_sim::groups::Groups;
use orrery_sim::ledger::Family;
use orrery_sim::plan::{Action, Cut, Item, Target, Trigger};
use orrery_sim::random::{Domain, Draw, Randomness, StreamId};
use orrery_sim::{ClientId, Duration, DurationRange, Law, NodeId, SimTime};
use serde_json::Value as Json;

use crate::judges::Judges;
use crate::parameters::Parameters;

/// The address of a nemesis's draws among those of generated plans. Swarms use the numbers from 1.
const STREAM: u32 = 0;
/// The most faults of one nemesis.
const FAULTS: u32 = 10_000;
/// All rounds of a workload's final reads fit into this time.
const READING_TIME: Duration = Duration::from_secs(4);

/// Writes into `case` what the parameters stand for, and removes that from them.
pub(crate) fn write_into(
    case: &mut Case,
    parameters: &mut Parameters,
    judges: &Judges,
) -> Result<(), String> {
    stop_clients_before_end(case, time_for_final_reads(judges.test.as_ref()));
    for nemesis in parameters.nemeses()? {
        let victims = nemesis.victims(case.nodes, &parameters.node_groups())?;
        nemesis.plan(case, &victims, parameters.interval());
    }
    if let Some(distribution) = parameters.distribution()? {
        distribution.apply(&mut case.links.default.latency);
    }
    if let Some(test) = &judges.test {
        plan_final_reads(case, test, judges.entries.as_deref());
    }
    if let Some((event, node)) = parameters.crash_event.take().zip(parameters.crash_node.take()) {
        plan_crash(case, event, node);
    }
    // The case now says these itself, so that shrinking can change them.
    parameters.nemesis = None;
    parameters.nemesis_interval = None;
    parameters.latency_dist = None;
    // A scenario that is written from the case finds its programs, whichever folder it is in.
    parameters.folder.get_or_insert_with(|| String::from("."));
    if parameters.checker.is_some() {
        parameters.checker_folder.get_or_insert_with(|| String::from("."));
    }
    Ok(())
}

/// A kind of fault that comes and goes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Nemesis {
    Partition,
    Kill,
    Pause,
}

impl FromStr for Nemesis {
    type Err = String;

    fn from_str(name: &str) -> Result<Self, String> {
        match name {
            "partition" => Ok(Self::Partition),
            "kill" => Ok(Self::Kill),
            "pause" => Ok(Self::Pause),
            _ => Err(format!("there is no nemesis `{name}`: write partition, kill or pause")),
        }
    }
}

impl Nemesis {
    /// The nodes that it may strike.
    fn victims(self, nodes: u32, groups: &Groups) -> Result<Vec<NodeId>, String> {
        let family = match self {
            Self::Partition => Family::Partition,
            Self::Kill => Family::Crash,
            Self::Pause => Family::Pause,
        };
        let victims: Vec<_> =
            NodeId::all(nodes).filter(|id| groups.tolerates(*id, family)).collect();
        if victims.is_empty() {
            let word = family.name();
            return Err(format!(
                "the nemesis can strike no node: add `{word}` to the `faults` of a group"
            ));
        }
        Ok(victims)
    }

    /// Adds its faults to the plan. They end when the clients stop. Even a short run has one.
    pub(crate) fn plan(self, case: &mut Case, victims: &[NodeId], interval: Duration) {
        let stream = StreamId::new(Domain::Config, STREAM, self as u32);
        let draw = &mut Randomness::new(case.seed).at(stream, 0);
        let end = case.clients.until.min(case.stop_at).as_nanos();
        let around =
            |mean: u64, draw: &mut Draw<'_>| (mean / 2).saturating_add(draw.below(mean.max(1)));
        let mut time = around(interval.as_nanos().min(end) / 2, draw);
        for _ in 0..FAULTS {
            if end <= time {
                break;
            }
            let name = format!("nemesis-{}", case.plan.items.len() + 1);
            let (fault, repair) = self.fault(victims, &name, draw);
            for (name, action) in [(Some(name), fault), (None, repair)] {
                case.plan.items.push(item(name, SimTime::from_nanos(time.min(end)), action));
                time = time.saturating_add(around(interval.as_nanos(), draw));
            }
        }
    }

    /// A fault, and the action that ends it.
    fn fault(
        self,
        victims: &[NodeId],
        name: &str,
        draw: &mut Draw<'_>,
    ) -> (Action<Json>, Action<Json>) {
        let nodes = victims.len() as u64;
        let node = Target::Node(victims[draw.below(nodes) as usize]);
        match self {
            Self::Kill => {
                (Action::Crash { node: node.clone(), after_effects: None }, Action::Restart(node))
            }
            Self::Pause => (Action::Pause(node.clone()), Action::Resume(node)),
            Self::Partition => {
                // A minority needs three nodes, and a ring cuts nothing among fewer than four.
                let cut = match draw.below(nodes.min(4)) {
                    0 => Cut::Isolate(node),
                    1 => Cut::Halves,
                    2 => Cut::Minority,
                    _ => Cut::Ring,
                };
                (Action::Cut(cut), Action::Heal(Some(name.to_string())))
            }
        }
    }
}

/// The distribution of latencies around their mean.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Distribution {
    Constant,
    Uniform,
    Exponential,
}

impl FromStr for Distribution {
    type Err = String;

    fn from_str(name: &str) -> Result<Self, String> {
        match name {
            "constant" => Ok(Self::Constant),
            "uniform" => Ok(Self::Uniform),
            "exponential" => Ok(Self::Exponential),
            _ => Err(format!(
                "there is no distribution `{name}`: write constant, uniform or exponential"
            )),
        }
    }
}

impl Distribution {
    /// Gives `latency` this shape, and keeps its mean.
    pub(crate) fn apply(self, latency: &mut Law) {
        let Some(mean) = latency.mean().filter(|mean| *mean != Duration::ZERO) else { return };
        *latency = match self {
            Self::Constant => Law::Constant(mean),
            Self::Uniform => {
                Law::Uniform(DurationRange::new(Duration::ZERO, mean.saturating_add(mean)))
            }
            Self::Exponential => Law::Exponential(mean),
        };
    }
}

/// The numbers of the nodes that clients ask, in order and once each. `None` stands for all nodes.
pub(crate) fn entries_of(case: &Case) -> Option<Vec<u32>> {
    let mut numbers: Vec<u32> = case.clients.entries.as_ref()?.iter().map(|node| node.0).collect();
    numbers.sort_unstable();
    numbers.dedup();
    if numbers.is_empty() { None } else { Some(numbers) }
}

/// The time from the last request to the end of the final reads. It is zero for a workload that has none.
pub(crate) fn time_for_final_reads(test: Option<&Test>) -> Duration {
    match test {
        Some(test) if !test.final_requests().is_empty() => {
            Duration::from_nanos(test.settle).saturating_add(READING_TIME)
        }
        _ => Duration::ZERO,
    }
}

/// Gives clients without an `until` one that leaves the time `ending` for the final reads. A read is final only `settle` after the last update,
/// so clients that never stop would allow none.
///
/// In a run of 32 s with a `settle` of 10 s, they stop at 18 s. If faults occur after that, the run is too short and they go on.
fn stop_clients_before_end(case: &mut Case, ending: Duration) {
    let has_endless_clients = case.clients.workload.is_some() && case.clients.until == SimTime::MAX;
    if !has_endless_clients || ending == Duration::ZERO {
        return;
    }
    let until = SimTime::from_nanos(case.stop_at.as_nanos().saturating_sub(ending.as_nanos()));
    if SimTime::ZERO < until && last_time(&case.plan.items) <= until {
        case.clients.until = until;
    }
}

/// Requests the final reads of every node that clients ask, once the nodes have had time to converge. A scenario whose clients
/// generate nothing, or whose plan has requests after they stop, has its own.
fn plan_final_reads(case: &mut Case, test: &Test, entries: Option<&[u32]>) {
    let (count, until) = (case.clients.count, case.clients.until);
    let is_final = |item: &Item<Json>| matches!((&item.trigger, &item.action), (Trigger::At(time), Action::Request { .. }) if until < *time);
    if case.clients.workload.is_none() || count == 0 || case.plan.items.iter().any(is_final) {
        return;
    }
    let at =
        last_time(&case.plan.items).max(until).saturating_add(Duration::from_nanos(test.settle));
    if case.stop_at < at {
        return;
    }
    let nodes = entries.map_or_else(|| (1..=case.nodes).collect(), <[u32]>::to_vec);
    // In Maelstrom, each client reads its own node.
    let reads = if test.as_maelstrom { count as usize } else { nodes.len() };
    for (client, &node) in (1..=count).cycle().zip(nodes.iter().cycle()).take(reads) {
        let client = ClientId(client);
        let node = NodeId(node);
        for operation in test.final_requests() {
            let request = Action::Request { client, operation, to: Some(Target::Node(node)) };
            case.plan.items.push(item(None, at, request));
        }
    }
}

/// Repeats the final reads, which are among the items from `first` on, until the run ends. A server may still be recovering from its
/// faults, and a plan cannot wait for that.
#[cfg(all(feature = "linux", not(target_family = "wasm")))]
pub(crate) fn repeat_final_reads(case: &mut Case, first: usize) {
    const MAX_ROUNDS: u64 = 8;
    const SHORTEST_GAP: Duration = Duration::from_millis(500);

    let mut reads = case.plan.items[first..].to_vec();
    reads.retain(|item| matches!(item.action, Action::Request { .. }));
    let Some(&Item { trigger: Trigger::At(start), .. }) = reads.first() else { return };
    let rest = case.stop_at.since(start).as_nanos();
    let rounds = (rest / SHORTEST_GAP.as_nanos()).min(MAX_ROUNDS);
    for round in 1..rounds {
        let at = start.saturating_add(Duration::from_nanos(rest / rounds * round));
        case.plan.items.extend(reads.iter().map(|read| item(None, at, read.action.clone())));
    }
}

/// Crashes `node` right after `event`, and restarts it a second later.
pub(crate) fn plan_crash(case: &mut Case, event: u64, node: NodeId) {
    let (name, node) = (String::from("crash-point"), Target::Node(node));
    let later = Trigger::After { item: name.clone(), delay: Duration::from_secs(1) };
    let crash = Action::Crash { node: node.clone(), after_effects: None };
    case.plan.items.extend([
        Item { name: Some(name), trigger: Trigger::Behind(event), within: None, action: crash },
        Item { name: None, trigger: later, within: None, action: Action::Restart(node) },
    ]);
}

/// The time of the last item, as far as it is known before the run.
fn last_time(items: &[Item<Json>]) -> SimTime {
    let (mut named, mut last) = (BTreeMap::<&String, SimTime>::new(), SimTime::ZERO);
    for item in items {
        let time = match &item.trigger {
            Trigger::At(time) => Some(*time),
            Trigger::After { item, delay } => {
                named.get(item).map(|time| time.saturating_add(*delay))
            }
            Trigger::When(_) | Trigger::Behind(_) => None,
        };
        named.extend(item.name.as_ref().zip(time));
        last = last.max(time.unwrap_or(SimTime::ZERO));
    }
    last
}

const fn item(name: Option<String>, at: SimTime, action: Action<Json>) -> Item<Json> {
    Item { name, trigger: Trigger::At(at), within: None, action }
}
