//! Whether the clients were served. It reads only their history.

use orrery_sim::client::HistoryKind;
use orrery_sim::{ClientId, Duration, OperationId, SimTime};

use super::Ending;
use crate::run::runner::Runner;
use crate::view::report::progress::Answer;

/// The shortest time without service that is a gap. Before the first success it is twice as long, because the nodes are starting.
const SHORTEST_GAP: Duration = Duration::from_millis(250);

/// What the history says about the service.
#[derive(Default)]
pub(crate) struct Availability {
    pub served: u64,
    pub refused: u64,
    /// The requests whose node has said that it does not know their outcome.
    pub unknown: u64,
    pub given_up: u64,
    /// The median time of a served request.
    pub typical: Option<Duration>,
    /// The long times in which a client wanted service and none was served. The one that lasts to the end is not among them.
    pub gaps: Vec<[SimTime; 2]>,
    first_success: Option<SimTime>,
    pub last_success: Option<SimTime>,
    /// Whether clients have wanted service for long since then.
    pub has_stopped: bool,
    /// Whether at least half of the requests up to the last success were served.
    has_worked: bool,
    /// Whether requests have failed for long, and none has ever succeeded.
    pub is_always_refused: bool,
    /// The open requests that are old at the end, each with its beginning.
    pub waiting: Vec<(OperationId, SimTime)>,
    pub silence: Silence,
    clients: Vec<Client>,
}

/// The times without any response, not even a refusal. The released `progress` reports them.
#[derive(Default)]
pub(crate) struct Silence {
    pub longest: [SimTime; 2],
    /// Since when some client has waited, and none has had a response.
    pub since: Option<SimTime>,
    /// The number of clients that have asked since their last response.
    unanswered: usize,
    /// The clients that have given up, and have not asked again.
    gone: Vec<ClientId>,
}

#[derive(Clone, Copy, Default)]
struct Client {
    open: Option<(OperationId, SimTime)>,
    /// Its first request since its last response.
    unanswered: Option<SimTime>,
    /// Its first request since its last success.
    unsuccessful: Option<SimTime>,
}

/// A time in which a client wanted service and none was served.
#[derive(Clone, Copy)]
struct Wanting {
    from: SimTime,
    to: SimTime,
    has_refusal: bool,
}

impl Availability {
    pub(crate) fn of(runner: &Runner, ending: Ending) -> Self {
        let mut service = Self::default();
        let mut times = vec![];
        let mut ended: Vec<Wanting> = vec![];
        let mut current: Option<Wanting> = None;
        let mut open = 0_usize;
        for entry in runner.world().history() {
            let client = entry.operation.client;
            let time = entry.time;
            let fresh = Wanting { from: time, to: time, has_refusal: false };
            if let HistoryKind::Invoke(_) = entry.what {
                open += 1;
                current.get_or_insert(fresh);
                service.invoke(entry.operation, time);
                continue;
            }
            open -= 1;
            let invoked = service.clients[client.index()].open.take().map_or(time, |(_, at)| at);
            let wanting = current.get_or_insert(fresh);
            wanting.to = time;
            match entry.what {
                HistoryKind::Ok(_) => {
                    times.push(time.since(invoked));
                    if time.since(wanting.from) >= SHORTEST_GAP {
                        ended.push(*wanting);
                    }
                    current = (open > 0).then_some(fresh);
                    service.succeed(client, time);
                }
                HistoryKind::Fail => {
                    wanting.has_refusal = true;
                    service.refused += 1;
                    service.respond(client, time);
                }
                HistoryKind::Info | HistoryKind::Invoke(_) => {
                    service.unknown += u64::from(entry.node.is_some());
                    service.given_up += u64::from(entry.node.is_none());
                    service.silence.gone.push(client);
                }
            }
        }
        if !times.is_empty() {
            let middle = times.len() / 2;
            service.typical = Some(*times.select_nth_unstable(middle).1);
        }
        let last =
            current.map(|it| Wanting { to: if open > 0 { ending.time } else { it.to }, ..it });
        service.judge(&ended, last, ending);
        service
    }

    fn invoke(&mut self, operation: OperationId, time: SimTime) {
        let index = operation.client.index();
        if self.clients.len() <= index {
            self.clients.resize(index + 1, Client::default());
        }
        let client = &mut self.clients[index];
        client.open = Some((operation, time));
        client.unsuccessful.get_or_insert(time);
        self.silence.unanswered += usize::from(client.unanswered.is_none());
        client.unanswered.get_or_insert(time);
        self.silence.gone.retain(|other| *other != operation.client);
        self.silence.since.get_or_insert(time);
    }

    fn succeed(&mut self, client: ClientId, time: SimTime) {
        self.served += 1;
        self.has_worked = self.served >= self.unserved();
        self.first_success.get_or_insert(time);
        self.last_success = Some(time);
        self.clients[client.index()].unsuccessful = None;
        self.respond(client, time);
    }

    fn respond(&mut self, client: ClientId, time: SimTime) {
        let silence = &mut self.silence;
        let [from, to] = silence.longest;
        if let Some(since) = silence.since
            && time.since(since) > to.since(from)
        {
            silence.longest = [since, time];
        }
        // The service works again, so those that have given up are not blocked.
        for client in silence.gone.drain(..).chain([client]) {
            let was_unanswered = self.clients[client.index()].unanswered.take().is_some();
            silence.unanswered -= usize::from(was_unanswered);
        }
        silence.since = (silence.unanswered > 0).then_some(time);
    }

    /// Decides which times without service are long for this run. `last` is the one after the last success.
    fn judge(&mut self, ended: &[Wanting], last: Option<Wanting>, ending: Ending) {
        let times = |duration: Duration, factor: u64| {
            Duration::from_nanos(duration.as_nanos().saturating_mul(factor))
        };
        let unusual = times(self.typical.unwrap_or_default(), 3);
        let is_gap = |wanting: &Wanting, is_first: bool| {
            let least = match (wanting.has_refusal, is_first) {
                (true, _) => ending.long,
                (false, true) => times(SHORTEST_GAP, 2),
                (false, false) => SHORTEST_GAP,
            };
            wanting.to.since(wanting.from) >= least.max(unusual.min(times(ending.long, 2)))
        };
        let mut longest = Duration::ZERO;
        for wanting in ended {
            let is_first = Some(wanting.to) == self.first_success;
            if is_gap(wanting, is_first) {
                self.gaps.push([wanting.from, wanting.to]);
                if !is_first {
                    longest = longest.max(wanting.to.since(wanting.from));
                }
            }
        }
        if self.served > 0
            && let Some(last) = last
        {
            // After gaps of a similar length, the service may well come back.
            self.has_stopped = last.to.since(last.from)
                >= ending.long.max(times(longest, 2)).max(unusual.min(times(ending.long, 2)));
            if !self.has_broken_down() && is_gap(&last, false) {
                self.gaps.push([last.from, last.to]);
            }
        }
        self.is_always_refused =
            self.served == 0 && last.is_some_and(|it| it.to.since(it.from) >= ending.long);
        let is_old = |(_, since): &(OperationId, SimTime)| {
            ending.is_long_after(*since) && ending.time.since(*since) >= unusual
        };
        self.waiting =
            self.clients.iter().filter_map(|client| client.open).filter(is_old).collect();
    }

    /// Whether it has worked, and then stopped. Rare successes among failures are no such thing.
    const fn has_broken_down(&self) -> bool {
        self.has_worked && self.has_stopped
    }

    /// The requests that have ended without being served.
    pub(crate) const fn unserved(&self) -> u64 {
        self.refused + self.unknown + self.given_up
    }

    /// `None` if no client has made a request.
    pub(crate) fn answer(&self) -> Option<Answer> {
        let has_failures = self.unserved() > 0 || !self.waiting.is_empty();
        Some(match self.served {
            _ if self.clients.is_empty() => return None,
            0 if has_failures => Answer::No,
            0 => Answer::NotYet,
            _ if self.has_broken_down() => Answer::NotToTheEnd,
            _ if has_failures => Answer::NotAll,
            _ if !self.gaps.is_empty() => Answer::WithGaps,
            _ => Answer::Yes,
        })
    }

    /// Each client that has asked since its last response, with the time of its first such request.
    pub(crate) fn unanswered(&self) -> Vec<(ClientId, SimTime)> {
        self.each(|client| client.unanswered)
    }

    /// The same since its last success.
    pub(crate) fn unsuccessful(&self) -> Vec<(ClientId, SimTime)> {
        self.each(|client| client.unsuccessful)
    }

    fn each(&self, time: impl Fn(&Client) -> Option<SimTime>) -> Vec<(ClientId, SimTime)> {
        let clients = (1..).map(ClientId).zip(&self.clients);
        clients.filter_map(|(id, client)| Some((id, time(client)?))).collect()
    }
}
