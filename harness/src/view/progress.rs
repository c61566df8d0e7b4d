//! Whether a run has made progress, and if not, who waits for what. This is no part of the verdict: a correct protocol blocks too.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use orrery_sim::client::HistoryKind;
use orrery_sim::{ClientId, Duration, NodeId, SimTime};

use crate::run::runner::Runner;
use crate::view::live;
use crate::view::standing::{Obstacle, has_core, lasting_faults, listed, listed_as};

/// The progress of a run in one word.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum Status {
    /// Nobody has waited long.
    Steady,
    /// No client had a response for a long time, and then the service resumed.
    Resumed,
    /// Somebody has waited long when the run ends.
    Blocked,
}

/// The progress of a whole run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Progress {
    /// The answer in one word.
    pub status: Status,
    /// The number of operations that have taken effect.
    pub completed: u64,
    /// The number of those that were refused or aborted.
    pub refused: u64,
    /// What the nodes have achieved, in the words of the protocol's base.
    pub achieved: Option<&'static str>,
    /// The longest time without a response that has ended, if it was long.
    pub longest_gap: Option<[SimTime; 2]>,
    /// Who has waited long at the end.
    pub waiting: Vec<Waiting>,
    /// Sentences on what is in their way.
    pub obstacles: Vec<String>,
}

/// The nodes or the clients that wait for the same thing.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Waiting {
    /// The nodes.
    pub nodes: Vec<NodeId>,
    /// The clients.
    pub clients: Vec<ClientId>,
    /// What they wait for.
    pub what: String,
    /// Since when all of them wait.
    pub since: SimTime,
}

impl Progress {
    /// The progress of a run that has ended. `None` if it has ended early, or if nothing shows its progress.
    pub(crate) fn of(runner: &Runner) -> Option<Self> {
        if runner.failure().is_some() || runner.is_cut_short() {
            return None;
        }
        let base = runner.definition().base();
        let end = runner.case().stop_at;
        let is_long = |from: SimTime, to: SimTime| to.since(from.min(to)) >= long_time(end);
        let mut waits = runner.waits();
        let is_done = waits.is_empty() && runner.world().up().next().is_some();
        let achieved = if is_done { base.and_then(|base| base.achieves) } else { None };
        waits.retain(|wait| is_long(wait.since, end));
        let mut waiting = Waiting::of_nodes(waits);

        let responses = Responses::of(runner);
        if responses.silent_since.is_some_and(|since| is_long(since, end)) {
            waiting.extend(Waiting::of_clients(&responses.unanswered, "a response"));
        } else if responses.unsuccessful.values().any(|since| is_long(*since, end))
            && is_long(responses.last_success, end)
            && lacks_quorum(runner)
        {
            waiting.extend(Waiting::of_clients(&responses.unsuccessful, "a request to succeed"));
        }
        let longest_gap = Some(responses.longest_gap).filter(|[from, to]| is_long(*from, *to));
        let status = match longest_gap {
            _ if !waiting.is_empty() => Status::Blocked,
            Some(_) => Status::Resumed,
            None if responses.completed + responses.refused > 0 => Status::Steady,
            None if achieved.is_some() => Status::Steady,
            None => return None,
        };
        let obstacles = if status == Status::Blocked { obstacles(runner) } else { vec![] };
        let obstacles = obstacles.iter().map(Obstacle::to_string).collect();
        let Responses { completed, refused, .. } = responses;
        Some(Self { status, completed, refused, achieved, longest_gap, waiting, obstacles })
    }

    /// What a report says about it.
    pub fn sentences(&self) -> Vec<String> {
        if self.status == Status::Blocked {
            let waiting = self.waiting.iter().map(Waiting::sentence);
            return waiting.chain(self.obstacles.iter().cloned()).collect();
        }
        let mut parts = vec![];
        if self.completed + self.refused > 0 {
            let plural = if self.completed == 1 { "" } else { "s" };
            parts.push(format!("{} operation{plural} completed", self.completed));
        }
        if self.refused > 0 {
            parts.push(format!("{} refused", self.refused));
        }
        if let Some([from, to]) = self.longest_gap {
            parts.push(format!("none from {} to {}", seconds(from), seconds(to)));
        }
        parts.extend(self.achieved.map(String::from));
        vec![parts.join(", ")]
    }
}

impl Waiting {
    fn of_nodes(mut waits: Vec<orrery_sim::base::Wait>) -> Vec<Self> {
        waits.sort_by_key(|wait| (wait.node, wait.since));
        let mut all: Vec<Self> = vec![];
        for wait in waits {
            match all.iter_mut().find(|it| it.what == wait.what) {
                Some(same) if same.nodes.last() == Some(&wait.node) => {}
                Some(same) => {
                    same.nodes.push(wait.node);
                    same.since = same.since.max(wait.since);
                }
                None => all.push(Self {
                    nodes: vec![wait.node],
                    clients: vec![],
                    what: wait.what,
                    since: wait.since,
                }),
            }
        }
        all
    }

    fn of_clients(since: &BTreeMap<ClientId, SimTime>, what: &str) -> Option<Self> {
        let clients = since.keys().copied().collect();
        Some(Self { nodes: vec![], clients, what: what.into(), since: *since.values().max()? })
    }

    pub(super) fn sentence(&self) -> String {
        let who = listed(&self.nodes) + &listed_as(&self.clients, "clients");
        let have = if self.nodes.len() + self.clients.len() == 1 { "has" } else { "have" };
        format!("{who} {have} waited for {} since {}", self.what, seconds(self.since))
    }
}

/// A time as a report has it, such as `2.35s`.
pub fn seconds(time: SimTime) -> String {
    let hundredths = time.as_nanos() / 10_000_000;
    format!("{}.{:02}s", hundredths / 100, hundredths % 100)
}

/// From when on a wait is worth telling: a second, but between a twentieth and a half of the run.
fn long_time(end: SimTime) -> Duration {
    let run = end.as_nanos();
    Duration::from_nanos(Duration::from_secs(1).as_nanos().clamp(run / 20, run / 2).max(1))
}

/// Whether the protocol says which nodes it needs, and these cannot work together.
fn lacks_quorum(runner: &Runner) -> bool {
    runner.definition().base().is_some_and(|base| base.needs.is_some())
        && !has_core(runner, &live::view(runner.world()))
}

/// The faults that last, and the nodes that the protocol lacks.
pub(super) fn obstacles(runner: &Runner) -> Vec<Obstacle> {
    let mut obstacles = lasting_faults(&live::view(runner.world()));
    if lacks_quorum(runner) {
        let needs = runner.definition().base().and_then(|base| base.needs);
        obstacles.push(Obstacle::TooFew(needs.map(String::from)));
    }
    obstacles
}

/// What the clients' history says about progress.
#[derive(Default)]
struct Responses {
    completed: u64,
    refused: u64,
    last_success: SimTime,
    longest_gap: [SimTime; 2],
    /// Since when some client has waited, and none has had a response.
    silent_since: Option<SimTime>,
    /// Each client's first request since its last response.
    unanswered: BTreeMap<ClientId, SimTime>,
    /// Each client's first request since its last success.
    unsuccessful: BTreeMap<ClientId, SimTime>,
    /// The clients that have given up, and have not asked again.
    gone: Vec<ClientId>,
}

impl Responses {
    fn of(runner: &Runner) -> Self {
        let mut responses = Self::default();
        for entry in runner.world().history() {
            let client = entry.operation.client;
            match entry.what {
                HistoryKind::Invoke(_) => {
                    responses.gone.retain(|other| *other != client);
                    responses.silent_since.get_or_insert(entry.time);
                    responses.unanswered.entry(client).or_insert(entry.time);
                    responses.unsuccessful.entry(client).or_insert(entry.time);
                }
                HistoryKind::Ok(_) => {
                    responses.completed += 1;
                    responses.last_success = entry.time;
                    responses.unsuccessful.remove(&client);
                    responses.answer(client, entry.time);
                }
                HistoryKind::Fail => {
                    responses.refused += 1;
                    responses.answer(client, entry.time);
                }
                HistoryKind::Info => responses.gone.push(client),
            }
        }
        responses
    }

    fn answer(&mut self, client: ClientId, time: SimTime) {
        let [from, to] = self.longest_gap;
        if let Some(since) = self.silent_since
            && time.since(since) > to.since(from)
        {
            self.longest_gap = [since, time];
        }
        // The service works again, so those that have given up are not blocked.
        for client in self.gone.drain(..).chain([client]) {
            self.unanswered.remove(&client);
        }
        self.silent_since = (!self.unanswered.is_empty()).then_some(time);
    }
}
