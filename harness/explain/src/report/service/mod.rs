//! Decides whether the clients were served. It reads only their history, so a sweep gives the same answer as a report.
//!
//! A *wait* is a time in which some client wants service and no request succeeds. Most waits are as short as one request. A *gap* is
//! a wait that is long for its run. If the last wait is much longer than the gaps before it, the service has *stopped*.
//!
//! For example, requests take 11 ms, and the leader crashes at 2.00s. If the next success is at 2.39s, that wait is a gap. If there is
//! none until the run ends at 10s, the service has stopped.

mod silence;

use orrery_run::runner::Runner;
use orrery_run::verdict::Answer;
use orrery_sim::client::HistoryKind;
use orrery_sim::{ClientId, Duration, SimTime};

use super::Ending;
use silence::Silence;

/// A shorter wait is never a gap.
const MIN_GAP: Duration = Duration::from_millis(250);
/// The same for the wait for the first success, during which the nodes start and elect a leader.
const MIN_FIRST_GAP: Duration = Duration::from_millis(500);
/// A wait is unusual if it takes so many times as long as a typical request. Where requests take 400 ms, a wait of 500 ms is no gap.
const UNUSUAL_FACTOR: u64 = 3;

/// What the history says about the service.
#[derive(Default)]
pub(crate) struct Availability {
    pub served: u64,
    pub refused: u64,
    /// The number of requests whose node has said that it does not know their outcome.
    pub unknown: u64,
    pub given_up: u64,
    /// The median time of a served request.
    pub typical: Option<Duration>,
    /// The beginning and the end of each gap. The wait after a breakdown is not among them.
    pub gaps: Vec<[SimTime; 2]>,
    first_success: Option<SimTime>,
    pub last_success: Option<SimTime>,
    /// Whether the service has stopped after its last success.
    pub has_stopped: bool,
    /// Whether at least half of the requests up to the last success were served.
    has_worked: bool,
    /// Whether requests have failed for long, and none has ever succeeded.
    pub is_always_refused: bool,
    /// The open requests that are old at the end of the run.
    pub waiting: Vec<OpenRequest>,
    pub silence: Silence,
    /// What is known about each client, by its index.
    clients: Vec<Client>,
}

/// A request that has not ended.
#[derive(Clone, Copy)]
pub(crate) struct OpenRequest {
    pub client: ClientId,
    pub since: SimTime,
}

#[derive(Clone, Copy, Default)]
struct Client {
    open: Option<OpenRequest>,
    /// The time of the client's first request after its last success.
    unsuccessful_since: Option<SimTime>,
}

/// A time in which some client wants service and no request succeeds.
#[derive(Clone, Copy)]
struct Wait {
    from: SimTime,
    to: SimTime,
    has_refusal: bool,
}

impl Wait {
    const fn beginning_at(time: SimTime) -> Self {
        Self { from: time, to: time, has_refusal: false }
    }

    fn length(self) -> Duration {
        self.to.since(self.from)
    }
}

impl Availability {
    pub(crate) fn of(runner: &Runner, ending: Ending) -> Self {
        let mut service = Self::default();
        let mut latencies = vec![];
        // The waits that a success has ended, if they may be gaps.
        let mut ended_waits: Vec<Wait> = vec![];
        let mut current_wait: Option<Wait> = None;
        let mut open_requests = 0_usize;
        for entry in runner.world().history() {
            let client = entry.operation.client;
            let time = entry.time;
            let wait = current_wait.get_or_insert(Wait::beginning_at(time));
            if let HistoryKind::Invoke(_) = entry.what {
                open_requests += 1;
                service.add_request(client, time);
                continue;
            }
            open_requests -= 1;
            wait.to = time;
            let request = service.clients[client.index()].open.take();
            match entry.what {
                HistoryKind::Ok(_) => {
                    latencies.push(time.since(request.map_or(time, |request| request.since)));
                    if wait.length() >= MIN_GAP {
                        ended_waits.push(*wait);
                    }
                    current_wait = (open_requests > 0).then_some(Wait::beginning_at(time));
                    service.add_success(client, time);
                }
                HistoryKind::Fail => {
                    wait.has_refusal = true;
                    service.refused += 1;
                    service.silence.add_response(client, time);
                }
                HistoryKind::Info | HistoryKind::Invoke(_) => {
                    // Without a node, it was the client that lost its patience.
                    if entry.node.is_some() {
                        service.unknown += 1;
                    } else {
                        service.given_up += 1;
                    }
                    service.silence.add_departure(client);
                }
            }
        }
        if open_requests > 0
            && let Some(wait) = &mut current_wait
        {
            wait.to = ending.time;
        }
        service.typical = median(latencies);
        service.judge_waits(&ended_waits, current_wait, ending);
        service.waiting = service.old_requests(ending);
        service
    }

    fn add_request(&mut self, id: ClientId, time: SimTime) {
        if self.clients.len() <= id.index() {
            self.clients.resize(id.index() + 1, Client::default());
        }
        let client = &mut self.clients[id.index()];
        client.open = Some(OpenRequest { client: id, since: time });
        client.unsuccessful_since.get_or_insert(time);
        self.silence.add_request(id, time);
    }

    fn add_success(&mut self, client: ClientId, time: SimTime) {
        self.served += 1;
        self.has_worked = self.served >= self.unserved();
        self.first_success.get_or_insert(time);
        self.last_success = Some(time);
        self.clients[client.index()].unsuccessful_since = None;
        self.silence.add_response(client, time);
    }

    /// Finds the gaps, and whether the service has stopped. `last_wait` is the wait after the last success.
    fn judge_waits(&mut self, ended_waits: &[Wait], last_wait: Option<Wait>, ending: Ending) {
        // However slow the requests are, a wait that is twice as long as a long one is unusual.
        let unusual = self.unusual_wait().min(multiplied(ending.long, 2));
        let is_gap = |wait: Wait, min_length: Duration| {
            // A bank that refuses a few transfers in a row works, so refusals make a gap only if they go on for long.
            let min_length = if wait.has_refusal { ending.long } else { min_length };
            wait.length() >= min_length.max(unusual)
        };
        let mut longest_recovery = Duration::ZERO;
        for &wait in ended_waits {
            let is_first = Some(wait.to) == self.first_success;
            if is_gap(wait, if is_first { MIN_FIRST_GAP } else { MIN_GAP }) {
                self.gaps.push([wait.from, wait.to]);
                if !is_first {
                    longest_recovery = longest_recovery.max(wait.length());
                }
            }
        }

        let Some(last_wait) = last_wait else { return };
        if self.served == 0 {
            self.is_always_refused = last_wait.length() >= ending.long;
            return;
        }
        // A service that has come back after 2 s before may well come back from a last wait of 3 s.
        let patience = ending.long.max(multiplied(longest_recovery, 2)).max(unusual);
        self.has_stopped = last_wait.length() >= patience;
        if !self.has_broken_down() && is_gap(last_wait, MIN_GAP) {
            self.gaps.push([last_wait.from, last_wait.to]);
        }
    }

    fn unusual_wait(&self) -> Duration {
        multiplied(self.typical.unwrap_or_default(), UNUSUAL_FACTOR)
    }

    /// The requests that have been open for a time that is both long and unusual.
    fn old_requests(&self, ending: Ending) -> Vec<OpenRequest> {
        let is_old = |request: &OpenRequest| {
            ending.is_long_after(request.since)
                && ending.time.since(request.since) >= self.unusual_wait()
        };
        self.clients.iter().filter_map(|client| client.open).filter(is_old).collect()
    }

    /// Whether the service has worked, and then stopped. One success among 50 failures does not show that it has ever worked.
    const fn has_broken_down(&self) -> bool {
        self.has_worked && self.has_stopped
    }

    /// The number of requests that have ended without being served.
    const fn unserved(&self) -> u64 {
        self.refused + self.unknown + self.given_up
    }

    /// The answer to `Served?`, unless no client has made a request.
    pub(crate) fn answer(&self) -> Option<Answer> {
        if self.clients.is_empty() {
            return None;
        }
        let has_failures = self.unserved() > 0 || !self.waiting.is_empty();
        Some(if self.served == 0 {
            if has_failures { Answer::No } else { Answer::NotYet }
        } else if self.has_broken_down() {
            Answer::NotToTheEnd
        } else if has_failures {
            Answer::NotAll
        } else if self.gaps.is_empty() {
            Answer::Yes
        } else {
            Answer::WithGaps
        })
    }

    /// Each client that has asked since its last success, with the time of its first such request.
    pub(crate) fn unsuccessful(&self) -> Vec<(ClientId, SimTime)> {
        let clients = (1..).map(ClientId).zip(&self.clients);
        clients.filter_map(|(id, client)| Some((id, client.unsuccessful_since?))).collect()
    }
}

fn median(mut durations: Vec<Duration>) -> Option<Duration> {
    if durations.is_empty() {
        return None;
    }
    let middle = durations.len() / 2;
    let (_, median, _) = durations.select_nth_unstable(middle);
    Some(*median)
}

fn multiplied(duration: Duration, factor: u64) -> Duration {
    Duration::from_nanos(duration.as_nanos().saturating_mul(factor))
}
