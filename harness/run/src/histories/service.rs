//! Measures the service that clients got, from their history alone.

use std::collections::BTreeMap;

use orrery_sim::client::{HistoryEntry, HistoryKind};
use orrery_sim::{Duration, OperationId, Protocol, Sequence, SimTime};

/// The length of a window. A window counts as served unless it lies within an outage.
pub(crate) const WINDOW: Duration = Duration::from_millis(100);

/// The service that clients got in a run. All times are simulated, in nanoseconds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Service {
    /// The time from invocation to answer of each operation that took effect, sorted.
    latencies: Vec<u64>,
    /// The number of operations with an unknown outcome.
    pub given_up: u64,
    /// The longest [outage](Outages), from the first completion to the last moment at which clients invoke operations. If none
    /// completes, that time starts at the first invocation.
    pub longest_gap: u64,
    /// The number of complete [windows](WINDOW) in that time.
    pub windows: u64,
    /// The number of windows that lie within no outage.
    pub served: u64,
}

impl Service {
    /// The service in a run whose clients invoked operations until `until`; `None` if there were no operations.
    pub(crate) fn of<P: Protocol>(
        history: &Sequence<HistoryEntry<P>>,
        until: SimTime,
    ) -> Option<Self> {
        let mut open: BTreeMap<OperationId, SimTime> = BTreeMap::new();
        let mut latencies = Vec::new();
        let mut first_completion = None;
        let mut outages = Outages::default();
        let mut given_up = 0;
        let mut first = None;
        for entry in history {
            let now = entry.time.as_nanos();
            match &entry.what {
                HistoryKind::Invoke(_) => {
                    first.get_or_insert(entry.time);
                    open.insert(entry.operation, entry.time);
                    outages.waiting_since.get_or_insert(now);
                }
                HistoryKind::Ok(_) => {
                    if let Some(invoked) = open.remove(&entry.operation) {
                        latencies.push(now - invoked.as_nanos());
                        first_completion.get_or_insert(now);
                        outages.succeed(now);
                    }
                }
                HistoryKind::Fail | HistoryKind::Info => {
                    open.remove(&entry.operation);
                    given_up += u64::from(matches!(entry.what, HistoryKind::Info));
                    outages.fail(now);
                }
            }
            if open.is_empty() {
                outages.waiting_since = None;
            }
        }
        // The operations that are still open have waited until the end.
        outages.fail(until.as_nanos());
        latencies.sort_unstable();
        let start = first_completion.unwrap_or(first?.as_nanos());
        let (longest_gap, windows, served) = availability(&outages.spans, start, until.as_nanos());
        Some(Self { latencies, given_up, longest_gap, windows, served })
    }

    /// The latency that `percent` of the operations do not exceed; `None` if none took effect.
    pub(crate) fn latency(&self, percent: usize) -> Option<u64> {
        let place = (self.latencies.len() * percent).div_ceil(100).saturating_sub(1);
        self.latencies.get(place).copied()
    }
}

/// Finds the times in which clients wanted a response, and no operation completed.
///
/// A time in which nobody asks is no outage, unless operations fail before and after it. For example, a dead service that refuses each
/// request at once is down during the clients' pauses too.
#[derive(Default)]
struct Outages {
    /// The beginning and the end of each, in order.
    spans: Vec<(u64, u64)>,
    /// Since when some operation has been open, and none has completed.
    waiting_since: Option<u64>,
    /// Whether the last operation to end has not completed.
    is_failing: bool,
}

impl Outages {
    fn succeed(&mut self, now: u64) {
        let Some(since) = self.waiting_since.replace(now) else { return };
        match self.spans.last_mut() {
            Some((_, end)) if self.is_failing && since <= *end => *end = now,
            _ => self.spans.push((since, now)),
        }
        self.is_failing = false;
    }

    fn fail(&mut self, now: u64) {
        let Some(since) = self.waiting_since else { return };
        match self.spans.last_mut() {
            Some((_, end)) if self.is_failing => *end = now.max(*end),
            _ => self.spans.push((since, now)),
        }
        self.is_failing = true;
    }
}

/// The longest part of an outage between `start` and `end`; the number of complete windows from `start` on; and how many of them lie
/// within no outage.
fn availability(outages: &[(u64, u64)], start: u64, end: u64) -> (u64, u64, u64) {
    let window = WINDOW.as_nanos();
    let windows = end.saturating_sub(start) / window;
    let mut longest = 0;
    let mut unserved = 0;
    for (from, until) in outages {
        let from = from.saturating_sub(start);
        let until = end.min(*until).saturating_sub(start);
        longest = longest.max(until.saturating_sub(from));
        unserved += (until / window).saturating_sub(from.div_ceil(window));
    }
    (longest, windows, windows - unserved)
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: u64 = 1_000_000;

    #[test]
    fn gaps_count_from_the_first_completion_to_the_end() {
        let outages = [(20, 50), (55, 60), (160, 700)].map(|(from, until)| (from * MS, until * MS));
        // Windows begin at 50, 150, 250 .. 850 ms; the last complete one ends at 950 ms.
        assert_eq!(availability(&outages, 50 * MS, 960 * MS), (540 * MS, 9, 5));
        // Nothing after the end counts.
        assert_eq!(availability(&outages, 50 * MS, 400 * MS), (240 * MS, 3, 2));
        assert_eq!(availability(&[(20 * MS, 1_000 * MS)], 20 * MS, 1_000 * MS), (980 * MS, 9, 0));
        assert_eq!(availability(&outages, 50 * MS, 50 * MS), (0, 0, 0));
    }

    #[test]
    fn quantiles_are_latencies_that_occurred() {
        let service = Service {
            latencies: (1..=200).collect(),
            given_up: 0,
            longest_gap: 0,
            windows: 0,
            served: 0,
        };
        assert_eq!(
            [0, 50, 90, 99, 100].map(|p| service.latency(p)),
            [1, 100, 180, 198, 200].map(Some)
        );
        assert_eq!(Service { latencies: vec![], ..service }.latency(50), None);
    }
}
