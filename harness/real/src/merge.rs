//! Joins the logs of all nodes into one run.
//!
//! A message is sent before it arrives. Where that does not decide the order, the wall clocks do. The simulator then makes
//! the same calls again, which gives the states, the verdict and the recording.

use std::collections::{BTreeMap, VecDeque};
use std::path::Path;
use std::sync::Arc;

use orrery_harness::recording::{self, Recorder, Source};
use orrery_harness::{Case, Definition, Report, RunOptions, Runner, Verdict};
use orrery_sim::erased::AnyProtocol;
use orrery_sim::real::{Input, Life, Readings, Turn};
use orrery_sim::{Duration, LocalTime, NodeId, Position, SimTime, WallTime};

use crate::Error;
use crate::calls::{self, Entry, Logged};
use crate::folder::{CLIENTS, Folder};
use crate::service::{prepared, without_faults};

/// A real run, judged.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Merged {
    /// The verdict and the statistics.
    pub report: Report,
    /// The time from the handler that sent a message to the handler that received it; `None` without messages.
    pub latency: Option<Delays>,
    /// The time from a sync to its answer; `None` without syncs.
    pub sync: Option<Delays>,
}

/// A summary of measured times.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Delays {
    /// The median.
    pub median: Duration,
    /// The mean.
    pub mean: Duration,
    /// The 99th percentile.
    pub p99: Duration,
}

impl Delays {
    fn of(mut nanos: Vec<u64>) -> Option<Self> {
        nanos.sort_unstable();
        let sum = nanos.iter().copied().fold(0, u64::saturating_add);
        let mean = Duration::from_nanos(sum.checked_div(nanos.len() as u64)?);
        let percentile = |share| Duration::from_nanos(nanos[nanos.len() * share / 100]);
        Some(Self { median: percentile(50), mean, p99: percentile(99) })
    }
}

/// Joins the logs below `folder` into the recording `out`, and judges the run by the invariants and the history check of `case`.
/// The nodes must have stopped, and `definition` and `case` must describe them.
///
/// # Errors
/// If a node still runs, a log is missing or damaged, or the recording cannot be written.
pub fn merge(
    definition: &dyn Definition,
    case: &Case,
    folder: &Path,
    out: &Path,
) -> Result<Merged, Error> {
    let mut case = without_faults(case, CLIENTS);
    let served = prepared(definition, &mut case.clone())?;
    let nodes = served.set_up(case.nodes).map_err(Error)?.len() as u32;
    let logs = NodeId::all(nodes).map(|node| read(folder, node));
    let run = RealRun::of(logs.collect::<Result<_, _>>()?)?;
    let clients = run.calls.iter().filter_map(|call| match call.entry.call {
        Logged::Operation { id, .. } => Some(id.client.0),
        _ => None,
    });
    case.clients.count = clients.max().unwrap_or(0);
    (case.seed, case.expect, case.token) = (run.seed, Verdict::Pass, String::new());
    let mut runner = Runner::new(definition, &case, &RunOptions::default())
        .map_err(|error| Error(error.to_string()))?;
    runner.dictate(run.turns(&*served)?);
    let report = recording::write(out, Recorder::of(runner, &Source::default()))
        .map_err(|error| Error(error.to_string()))?;
    let syncs = run.calls.iter().filter_map(|call| match call.entry.call {
        Logged::Synced { took_ns } => Some(took_ns),
        _ => None,
    });
    Ok(Merged { report, sync: Delays::of(syncs.collect()), latency: Delays::of(run.latencies) })
}

/// A line of a log, with its place.
struct Call {
    node: NodeId,
    life: usize,
    entry: Entry,
    /// Whether the process crashed after it.
    is_fatal: bool,
    at: SimTime,
}

/// The calls of a node, in order.
fn read(cluster: &Path, node: NodeId) -> Result<VecDeque<Call>, Error> {
    if !cluster.join(node.to_string()).is_dir() {
        let cluster = cluster.display();
        return Err(Error(format!(
            "{cluster} has no folder {node}: copy it from the machine that ran {node}"
        )));
    }
    let folder = Folder::lock(cluster, node)?;
    let lives = calls::read(&folder.path)?;
    let (mut calls, count) = (VecDeque::new(), lives.len());
    for (life, mut entries) in lives.into_iter().enumerate() {
        let is_valid = |entry: &Entry| match entry.call {
            Logged::Start { .. } => false,
            Logged::Operation { id, .. } => (1..=CLIENTS).contains(&id.client.0),
            _ => true,
        };
        match entries.split_first().map(|(first, rest)| (&first.call, rest)) {
            Some((Logged::Start { has_calls: false, .. }, _)) => {
                return Err(Error(format!("{node} ran with `--no-log`, so its calls are unknown")));
            }
            Some((Logged::Start { format: calls::FORMAT, .. }, rest))
                if rest.iter().all(is_valid) => {}
            _ => {
                let path = folder.path.display();
                return Err(Error(format!(
                    "log {life} in {path} is damaged, or of another version of Orrery"
                )));
            }
        }
        let has_ended = entries.pop_if(|entry| matches!(entry.call, Logged::End)).is_some();
        let call = |entry| Call { node, life, entry, is_fatal: false, at: SimTime::ZERO };
        calls.extend(entries.into_iter().map(call));
        if let Some(last) = calls.back_mut() {
            // To the node, an end and a later start are a crash and a restart.
            last.is_fatal = !has_ended || life + 1 < count;
        }
    }
    Ok(calls)
}

/// The calls of all nodes in one order.
#[derive(Default)]
struct RealRun {
    seed: u64,
    calls: Vec<Call>,
    /// By node and restart count.
    lives: BTreeMap<(NodeId, usize), Life>,
    /// The time of each line of each log.
    times: BTreeMap<(NodeId, usize), Vec<SimTime>>,
    latencies: Vec<u64>,
}

impl RealRun {
    fn of(mut logs: Vec<VecDeque<Call>>) -> Result<Self, Error> {
        let mut run = Self::default();
        let start = logs.iter().filter_map(|log| Some(log.front()?.entry.wall)).min().unwrap_or(0);
        let mut earliest = 0;
        while let Some(mut call) = run.take_next(&mut logs) {
            let at = call.entry.wall.saturating_sub(start).max(earliest);
            // A crash has the next nanosecond.
            earliest = at.saturating_add(2);
            call.at = SimTime::from_nanos(at.cast_unsigned());
            run.add(call);
        }
        match logs.iter().find_map(VecDeque::front) {
            Some(Call { node, .. }) => Err(Error(format!(
                "{node} received a message that no log has sent: the logs are of different runs, or a power failure cut one short"
            ))),
            None => Ok(run),
        }
    }

    /// The earliest call whose message, if it has one, is sent.
    fn take_next(&self, logs: &mut [VecDeque<Call>]) -> Option<Call> {
        let can_happen = |call: &Call| {
            !matches!(call.entry.call, Logged::Message { .. }) || self.sent_at(call).is_some()
        };
        let ready = logs.iter_mut().filter(|log| log.front().is_some_and(can_happen));
        ready.min_by_key(|log| log[0].entry.wall)?.pop_front()
    }

    fn sent_at(&self, call: &Call) -> Option<SimTime> {
        let Logged::Message { from, origin, .. } = call.entry.call else { return None };
        self.times.get(&(from, origin.life as usize))?.get(origin.line as usize).copied()
    }

    fn add(&mut self, call: Call) {
        let Call { node, life, at, .. } = call;
        self.latencies.extend(self.sent_at(&call).map(|sent| at.since(sent).as_nanos()));
        self.times.entry((node, life)).or_default().push(at);
        match call.entry.call {
            Logged::Start { seed, journal, .. } => {
                self.seed = seed;
                self.lives.entry((node, life)).or_default().found = Position(journal);
                if let Some(before) = life.checked_sub(1) {
                    self.lives.entry((node, before)).or_default().left = Some(Position(journal));
                }
            }
            Logged::Message { from, origin, .. } => {
                let sender = self.lives.entry((from, origin.life as usize)).or_default();
                sender.arrivals.insert((node, origin.number), at);
            }
            _ => {}
        }
        self.calls.push(call);
    }

    fn turns(&self, definition: &dyn Definition) -> Result<Vec<Turn<AnyProtocol>>, Error> {
        let mut turns = vec![];
        for &Call { node, life, ref entry, is_fatal, at } in &self.calls {
            let input = match &entry.call {
                Logged::Start { .. } => Input::Start(Arc::new(self.lives[&(node, life)].clone())),
                Logged::Message { fingerprint, .. } => Input::Message(*fingerprint),
                Logged::Timer(fingerprint) => Input::Timer(*fingerprint),
                Logged::Synced { .. } => Input::Synced,
                Logged::Operation { id, is_first, operation } => Input::Operation(
                    *id,
                    definition.operation(operation).map_err(Error)?,
                    *is_first,
                ),
                Logged::Connection { peer, is_up } => Input::Connection(*peer, *is_up),
                Logged::End => continue,
            };
            let (local, wall) =
                (LocalTime::from_nanos(entry.local), WallTime::from_nanos(entry.wall));
            let readings = Readings { local, wall };
            turns.push(Turn { at, node, readings, input });
            if is_fatal {
                let at = at.saturating_add(Duration::from_nanos(1));
                turns.push(Turn { at, node, readings, input: Input::Crash });
            }
        }
        Ok(turns)
    }
}
