//! Joins the logs of all nodes into one run.
//!
//! A message is sent before it arrives. Where that does not decide the order, the wall clocks do. The simulator then makes
//! the same calls again, which gives the states, the verdict and the recording.

use std::collections::{BTreeMap, VecDeque};
use std::path::Path;

use orrery_harness::{Case, Definition, RunOptions, Runner, Verdict};
use orrery_sim::erased::AnyProtocol;
use orrery_sim::real::{Input, Origin};
use orrery_sim::{Duration, NodeId, SimTime};

use crate::Error;
use crate::folder::{CLIENTS, Entry, Folder};
use crate::service::{prepared, without_faults};

type Turn = orrery_sim::real::Turn<AnyProtocol>;

/// A real run.
#[non_exhaustive]
pub struct Merged {
    /// The run before its first event. [`Runner::finish`] judges it.
    pub runner: Runner,
    /// For each message, the time from the handler that sent it to the handler that received it.
    pub latencies: Vec<Duration>,
    /// For each sync, the time to its answer.
    pub syncs: Vec<Duration>,
}

/// Joins the logs below `folder` into a run with the invariants and the history check of `case`. The nodes must have
/// stopped, and `definition` and `case` must describe them.
///
/// # Errors
/// If a node still runs, or a log is missing or damaged.
pub fn merge(definition: &dyn Definition, case: &Case, folder: &Path) -> Result<Merged, Error> {
    let served = prepared(definition, case)?;
    let nodes = served.set_up(case.nodes).map_err(Error)?.len() as u32;
    let logs = NodeId::all(nodes).map(|node| read(&*served, folder, node));
    let (turns, latencies) = order(logs.collect::<Result<_, _>>()?)?;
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
    runner.dictate(turns);
    Ok(Merged { runner, latencies, syncs })
}

/// The turns of a node, each with its restart count. They have no times yet.
type Log = VecDeque<(u32, Turn)>;

fn read(definition: &dyn Definition, cluster: &Path, node: NodeId) -> Result<Log, Error> {
    if !cluster.join(node.to_string()).is_dir() {
        return Err(Error(format!("the folder of {node} is missing: copy it from its machine")));
    }
    let turn = |line: &[u8]| {
        let (readings, input, payload): Entry = serde_json::from_slice(line).ok()?;
        let operation = match input {
            Input::Operation { id, .. } if !(1..=CLIENTS).contains(&id.client.0) => return None,
            Input::Operation { .. } => Some(definition.operation(&payload).ok()?),
            _ => None,
        };
        Some(Turn { at: SimTime::ZERO, node, readings, input, operation })
    };
    let folder = Folder::lock(cluster, node)?;
    let (mut log, lives) = (Log::new(), folder.lives()?);
    for life in 0..lives {
        let path = folder.log(life);
        let damaged = |line: usize| {
            Error(format!("{}:{line} is damaged, or of another version of Orrery", path.display()))
        };
        let bytes = std::fs::read(&path).map_err(Error::of_file(&path))?;
        let mut lines = bytes.split(|byte| *byte == b'\n');
        // The handler of an unfinished last line never ran.
        lines.next_back();
        for (line, number) in lines.zip(1..) {
            log.push_back((life, turn(line).ok_or_else(|| damaged(number))?));
        }
        let (_, last) = log.back().filter(|last| last.0 == life).ok_or_else(|| damaged(1))?;
        // To the node, an end and a later start are a crash and a restart.
        if !matches!(last.input, Input::End) || life + 1 < lives {
            log.push_back((life, Turn { input: Input::Crash, ..last.clone() }));
        }
    }
    Ok(log)
}

/// The turns of all nodes in one order, and the latencies of their messages.
fn order(mut logs: Vec<Log>) -> Result<(Vec<Turn>, Vec<Duration>), Error> {
    let (mut turns, mut latencies) = (Vec::<Turn>::new(), vec![]);
    // The time of each line, by node and restart count.
    let mut times = BTreeMap::<(NodeId, u32), Vec<SimTime>>::new();
    while let Some(&(_, Turn { node, .. })) = logs.iter().find_map(Log::front) {
        let sent_at = |from: Origin| times.get(&(from.node, from.life))?.get(from.line).copied();
        let can_happen = |(_, turn): &(u32, Turn)| match turn.input {
            Input::Message(from, _) => sent_at(from).is_some(),
            _ => true,
        };
        let ready = logs.iter_mut().filter(|log| log.front().is_some_and(can_happen));
        let earliest = ready.min_by_key(|log| log[0].1.readings.wall);
        let Some((life, mut turn)) = earliest.and_then(Log::pop_front) else {
            return Err(Error(format!(
                "{node} received a message that no log has sent: the logs are of different runs, or a power failure cut one short"
            )));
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
    }
    Ok((turns, latencies))
}
