//! Joins the logs of all nodes into one run.
//!
//! A message is sent before it arrives. Where that does not decide the order, the wall clocks do. The simulator then makes
//! the same calls again, which gives the states, the verdict and the recording. The run ends at the first gap in a log,
//! and then cannot pass.

use std::collections::{BTreeMap, VecDeque};
use std::path::Path;

use orrery_run::protocol::Definition;
use orrery_run::runner::Runner;
use orrery_run::spec::{Case, RunOptions};
use orrery_run::verdict::Verdict;
use orrery_sim::erased::AnyProtocol;
use orrery_sim::real::{Input, Origin};
use orrery_sim::{Duration, NodeId, SimTime};

use crate::Error;
use crate::calls::{self, Entry};
use crate::folder::{CLIENTS, Folder};
use crate::identity::{self, Identity};
use crate::members::Life;
use crate::service::{Service, prepared, without_faults};

type Turn = orrery_sim::real::Turn<AnyProtocol>;

/// What the owner of a lost disk must know.
const LOST: &str = "If the node's disk was lost, this run cannot be checked, because that needs the call logs of all nodes. \
                    The data of the other nodes is not affected";

/// A real run.
#[non_exhaustive]
pub struct Merged {
    /// The run before its first event. [`Runner::finish`] judges it.
    pub runner: Runner,
    /// For each message, the time from the handler that sent it to the handler that received it.
    pub latencies: Vec<Duration>,
    /// For each sync, the time to its response.
    pub syncs: Vec<Duration>,
}

/// Joins the logs below `folder` into a run with the invariants and the history check of `case`. The nodes must have
/// stopped, and `definition` and `case` must describe them. If a log is full, missing or damaged, the run ends there, and
/// its verdict is fail or unknown.
///
/// # Errors
/// If a node still runs, or its folder is missing or of another cluster.
pub fn merge(definition: &dyn Definition, case: &Case, folder: &Path) -> Result<Merged, Error> {
    let served = prepared(definition, case)?;
    let nodes = served.set_up(case.nodes).map_err(Error)?.len() as u32;
    let lock = |node: NodeId| {
        if !folder.join(node.to_string()).is_dir() {
            return Err(Error(format!(
                "the folder of {node} is missing: copy it from its machine. {LOST}"
            )));
        }
        Folder::lock(folder, node)
    };
    let _locks = NodeId::all(nodes).map(lock).collect::<Result<Vec<_>, _>>()?;
    join(definition, case, read_all(&*served, folder, nodes)?)
}

/// A position that the journal of a node has synced, found by repeating the run. A folder without an identity has no other
/// record of it. `None` if the logs are too long or do not repeat, and for a program, which may have changed since.
pub(crate) fn synced(service: &Service, folder: &Folder) -> Option<u64> {
    let (definition, case) = service.definition.as_deref().zip(service.case.as_ref())?;
    let bytes = |node: NodeId| calls::bytes(&folder.cluster.join(node.to_string()));
    if definition.host().is_some() || calls::LIMIT < NodeId::all(service.nodes()).map(bytes).sum() {
        return None;
    }
    let logs = read_all(definition, &folder.cluster, service.nodes()).ok()?;
    let mut runner = join(definition, case, logs).ok()?.runner;
    while runner.step() {}
    let world = runner.world();
    world.divergence().is_none().then(|| world.journal(folder.node).durable().0)
}

fn join(definition: &dyn Definition, case: &Case, logs: Vec<Log>) -> Result<Merged, Error> {
    let (turns, latencies, gap) = order(logs);
    let mut case = Case { expect: Verdict::Pass, token: String::new(), ..without_faults(case, 0) };
    let mut syncs = vec![];
    for turn in &turns {
        match turn.input {
            Input::Start { seed, .. } => case.seed = seed,
            Input::Operation { id, .. } => case.clients.count = case.clients.count.max(id.client.0),
            Input::Synced { took_ns } => syncs.push(Duration::from_nanos(took_ns)),
            _ => {}
        }
    }
    let mut runner = Runner::new(definition, &case, &RunOptions::default())
        .map_err(|error| Error(error.to_string()))?;
    if let Some(gap) = gap {
        runner.doubt(match turns.last() {
            Some(last) => format!("nothing after {} was checked: {gap}", last.at),
            None => format!("nothing was checked: {gap}"),
        });
    }
    runner.dictate(turns);
    Ok(Merged { runner, latencies, syncs })
}

/// The logged calls of a node.
struct Log {
    /// Each has its restart count, and no time yet.
    turns: VecDeque<(u32, Turn)>,
    /// Why the node's further calls are unknown.
    gap: Option<String>,
}

fn read_all(definition: &dyn Definition, cluster: &Path, nodes: u32) -> Result<Vec<Log>, Error> {
    identity::check_versions(cluster)?;
    let (mut known, mut identities) = (identity::known(cluster, None), vec![]);
    for node in NodeId::all(nodes) {
        let identity = Identity::read(&cluster.join(node.to_string()))?.unwrap_or_default();
        if known.conflict(&identity.members).is_some() {
            return Err(Error(format!(
                "the folder of {node} belongs to another cluster than the files beside it: merge the folders of one cluster. {LOST}"
            )));
        }
        known.join(&identity.members);
        identities.push((node, identity));
    }
    let log = |(node, mut identity): (NodeId, Identity)| {
        let mut turns = VecDeque::new();
        identity.lives.extend(known.lives.get(&node));
        let gap = read(definition, (cluster, node), &identity, &mut turns).err();
        Log { turns, gap }
    };
    Ok(identities.into_iter().map(log).collect())
}

/// Reads the logs of a node up to the first gap, which is the error.
fn read(
    definition: &dyn Definition,
    (cluster, node): (&Path, NodeId),
    identity: &Identity,
    log: &mut VecDeque<(u32, Turn)>,
) -> Result<(), String> {
    let folder = cluster.join(node.to_string());
    let turn = |line: &[u8]| {
        let (readings, input, payload): Entry = serde_json::from_slice(line).ok()?;
        let operation = match input {
            Input::Operation { id, .. } if !(1..=CLIENTS).contains(&id.client.0) => return None,
            Input::Operation { .. } => Some(definition.operation(&payload).ok()?),
            _ => None,
        };
        Some(Turn { at: SimTime::ZERO, node, readings, input, operation })
    };
    let last_log = calls::numbers(&folder).pop_last();
    let last = identity.lives.iter().map(|life| life.number).max().max(last_log);
    let has_run_unlogged = identity.earlier_lives.is_none() && folder.join("journal").exists();
    let lives = last.map_or(has_run_unlogged.into(), |last| last.saturating_add(1));
    for life in 0..lives {
        let path = calls::path(&folder, life);
        let damaged = |line: usize| {
            format!("{}:{line} is damaged, or of another version of Orrery", path.display())
        };
        let incomplete = |problem: &str| {
            if identity.is_log_full && last_log <= Some(life) {
                format!(
                    "the call logs of {node} are full. `serve --log-limit` gives a new cluster more room"
                )
            } else {
                format!("{} {problem}", path.display())
            }
        };
        let bytes = std::fs::read(&path)
            .map_err(|error| incomplete(&format!("cannot be read: {error}")))?;
        let before = log.len();
        let mut lines = bytes.split(|byte| *byte == b'\n');
        // The handler of an unfinished last line never ran.
        lines.next_back();
        for (line, number) in lines.zip(1..) {
            log.push_back((life, turn(line).ok_or_else(|| damaged(number))?));
        }
        let (_, last) = log.back().filter(|last| last.0 == life).ok_or_else(|| damaged(1))?;
        let is_longer = |known: &Life| known.number == life && log.len() - before < known.calls;
        if identity.lives.iter().any(is_longer) {
            return Err(incomplete(
                "lacks its end: it is an older copy, or a power failure cut it short",
            ));
        }
        // To the node, an end and a later start are a crash and a restart.
        if !matches!(last.input, Input::End) || life + 1 < lives {
            log.push_back((life, Turn { input: Input::Crash, ..last.clone() }));
        }
    }
    Ok(())
}

/// The turns of all nodes in one order, the latencies of their messages, and the gap at which they end.
fn order(mut logs: Vec<Log>) -> (Vec<Turn>, Vec<Duration>, Option<String>) {
    let (mut turns, mut latencies) = (Vec::<Turn>::new(), vec![]);
    // The time of each line, by node and restart count.
    let mut times = BTreeMap::<(NodeId, u32), Vec<SimTime>>::new();
    let gap = loop {
        if let Some(gap) =
            logs.iter().filter(|log| log.turns.is_empty()).find_map(|log| log.gap.clone())
        {
            break Some(gap);
        }
        let Some(&(_, Turn { node, .. })) = logs.iter().find_map(|log| log.turns.front()) else {
            break turns.is_empty().then(|| String::from("no node has logged a call"));
        };
        let sent_at = |from: Origin| times.get(&(from.node, from.life))?.get(from.line).copied();
        let can_happen = |(_, turn): &(u32, Turn)| match turn.input {
            Input::Message(from, _) => sent_at(from).is_some(),
            _ => true,
        };
        let ready = logs
            .iter_mut()
            .map(|log| &mut log.turns)
            .filter(|log| log.front().is_some_and(can_happen));
        let earliest = ready.min_by_key(|log| log[0].1.readings.wall);
        let Some((life, mut turn)) = earliest.and_then(VecDeque::pop_front) else {
            break Some(format!(
                "{node} received a message that no log has sent: the logs are of different runs, or a power failure cut one short"
            ));
        };
        if let Some((first, last)) = turns.first().zip(turns.last()) {
            let at = turn.readings.wall.as_nanos().saturating_sub(first.readings.wall.as_nanos());
            turn.at = SimTime::from_nanos(at.max(0).cast_unsigned().max(last.at.as_nanos() + 1));
        }
        if let Input::Message(from, _) = turn.input {
            latencies.extend(sent_at(from).map(|sent| turn.at.since(sent)));
        }
        times.entry((turn.node, life)).or_default().push(turn.at);
        turns.push(turn);
    };
    (turns, latencies, gap)
}
