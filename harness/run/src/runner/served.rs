//! Says whether the nodes have served the clients. A store that answers nothing passes every check of consistency, so a sweep also
//! requires each of these in at least one run:
//!
//! | result | the mistake that it catches |
//! |---|---|
//! | each kind of operation completes | `get` is never answered |
//! | an operation completes after the faults, and so does a read | a restarted node never serves again |
//! | each kind still completes in the last quarter of the run | the store stops after a hundred writes |
//!
//! A run that does not show one of them has the result "not checked". That is no failure, because faults can prevent service in one run.

use std::collections::BTreeMap;

use orrery_sim::client::HistoryKind;
use orrery_sim::erased::AnyProtocol;
use orrery_sim::ledger::Family;
use orrery_sim::{Duration, EventTime, NodeId, Protocol, SimTime};

use super::Runner;
use crate::verdict::properties::{PropertyKind, PropertyResult};

/// The writes that no state of a store forbids.
const UNCONDITIONAL_WRITES: [&str; 2] = ["put", "write"];
/// While other operations complete, a kind counts as no longer served only after so many of its requests have failed in a row.
const MIN_FAILURES_IN_A_ROW: usize = 3;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Outcome {
    Completed,
    Refused,
    /// The client has given up, or the node does not know the outcome.
    Unknown,
    Open,
}

/// An operation of the history.
struct Request {
    kind: &'static str,
    is_read: bool,
    /// The event and the time of its invocation.
    event: u64,
    time: SimTime,
    outcome: Outcome,
    /// The event of its outcome.
    end: Option<EventTime>,
}

impl Request {
    const fn is_answered(&self) -> bool {
        matches!(self.outcome, Outcome::Completed | Outcome::Refused)
    }

    /// Whether correct nodes may refuse it for ever, like a booking once all seats are sold.
    fn may_be_refused(&self) -> bool {
        let is_kind = |name: &&str| name.eq_ignore_ascii_case(self.kind);
        !self.is_read && !UNCONDITIONAL_WRITES.iter().any(is_kind)
    }
}

/// The last beginning or end of a fault.
#[derive(Clone, Copy)]
pub(super) struct LastFault {
    pub event: u64,
    /// When a client first sent a request after it. A retry counts, which the history does not show.
    pub next_request: Option<SimTime>,
}

impl Runner {
    /// The results that say what was served. If a history is checked, one run may lack them, but not a whole sweep.
    pub(super) fn service_results(&self) -> Vec<PropertyResult> {
        let check = self.history_names().next();
        // Nothing is required without a workload. The requests then come from a plan, which may ask for an operation to see it refused.
        let has_workload = self.case.clients.workload.is_some();
        if check.is_none() && !has_workload {
            return vec![];
        }
        let requests = self.requests();
        let of_kinds = results_of_kinds(&requests, |reason, kind| self.with_error(reason, kind));
        let mut results = vec![];
        let mut late = vec![];
        if let Some(check) = check
            && has_workload
            && self.has_healed()
        {
            results = self.results_after_faults(&check, &requests, of_kinds.len());
            late = self.late_results(&requests, of_kinds.len());
        }
        // `judged` has only Orrery's own checks. A workload of Maelstrom has another checker, which knows what may always fail.
        let is_required = has_workload && self.case.checks.judged().next().is_some();
        results.extend(of_kinds.into_iter().map(|result| PropertyResult { is_required, ..result }));
        results.extend(late);
        results
    }

    /// The operations of the run, without the administrative ones, which checkers ignore.
    fn requests(&self) -> Vec<Request> {
        let administrative = self.administrative.all();
        let reads = self.definition.test_settings().reads;
        let mut requests: Vec<Request> = vec![];
        let mut open = BTreeMap::new();
        for entry in self.world.history() {
            let outcome = match &entry.what {
                HistoryKind::Invoke(operation) => {
                    let kind = AnyProtocol::kind(operation).name;
                    if !administrative.contains(&kind) {
                        open.insert(entry.operation, requests.len());
                        let outcome = Outcome::Open;
                        requests.push(Request {
                            kind,
                            is_read: reads.contains::<AnyProtocol>(operation),
                            event: entry.event,
                            time: entry.time,
                            end: None,
                            outcome,
                        });
                    }
                    continue;
                }
                HistoryKind::Ok(_) => Outcome::Completed,
                HistoryKind::Fail => Outcome::Refused,
                HistoryKind::Info => Outcome::Unknown,
            };
            if let Some(index) = open.remove(&entry.operation) {
                requests[index].outcome = outcome;
                requests[index].end = Some(EventTime::new(entry.event, entry.time));
            }
        }
        requests
    }

    /// Adds to `reason` what a client program has last said about an operation of this kind.
    fn with_error(&self, reason: &str, kind: &str) -> String {
        match self.definition.host().and_then(|host| host.last_error(&self.world, kind)) {
            Some(error) => format!("{reason}; {error}"),
            None => reason.into(),
        }
    }

    fn has_healed(&self) -> bool {
        let world = &self.world;
        !world.has_lasting_fault()
            && NodeId::all(world.node_count()).all(|id| world.node(id).is_some())
    }

    fn end_of_run(&self) -> SimTime {
        if self.is_cut_short() { self.world.now() } else { self.case.stop_at }
    }

    /// The requests that the nodes could have served after the last fault. One that began earlier counts too, since its client retries.
    fn due<'a>(&self, requests: &'a [Request]) -> Vec<&'a Request> {
        let start = LastFault { event: 0, next_request: Some(SimTime::ZERO) };
        let healed = self.last_fault.unwrap_or(start);
        let Some(asked) = healed.next_request else { return vec![] };
        // The end of the run cuts off the last requests, so an unanswered one counts only if the nodes have had enough time for it.
        let end = self.end_of_run();
        let enough = self.case.clients.timeout.min(Duration::from_nanos(end.as_nanos() / 4));
        let had_time = |request: &Request| end.since(request.time.max(asked)) >= enough;
        let ending_later = requests
            .iter()
            .filter(|request| request.end.is_none_or(|end| end.number() > healed.event));
        ending_later.filter(|request| request.is_answered() || had_time(request)).collect()
    }

    /// The end of a property's name. The names differ, so that service after lost messages does not count as service after a restart.
    fn after_worst_fault(&self) -> &'static str {
        if self.has_restarted() {
            "after a restart"
        } else if self.world.ledger().tally(Family::Partition).effective > 0 {
            "after a partition"
        } else {
            "after the faults"
        }
    }

    fn has_restarted(&self) -> bool {
        NodeId::all(self.world.node_count()).any(|id| self.world.incarnation(id) > 0)
    }

    /// When the last quarter of the time begins in which clients have asked or waited. A run that was cut short has none.
    fn last_quarter(&self, requests: &[Request]) -> Option<SimTime> {
        if self.is_cut_short() {
            return None;
        }
        let first = requests.first()?.time;
        let ends =
            requests.iter().map(|request| request.end.map_or(self.end_of_run(), EventTime::time));
        let last = ends.max()?.min(self.case.clients.until).max(first);
        Some(first.saturating_add(Duration::from_nanos(last.since(first).as_nanos() / 4 * 3)))
    }

    /// Whether each kind of operation is still served in the last quarter. A kind has no result if the run does not show that.
    fn late_results(&self, requests: &[Request], kinds: usize) -> Vec<PropertyResult> {
        let Some(quarter) = self.last_quarter(requests) else { return vec![] };
        let is_late = |request: &Request| request.end.is_none_or(|end| end.time() >= quarter);
        let is_completed = |request: &Request| request.outcome == Outcome::Completed;
        let due = self.due(requests);
        let is_alive = due.iter().any(|request| is_late(request) && is_completed(request));
        // A refusal can be a right answer, as when all seats are sold. But the client of a dead server reports refusals too. So they count
        // as service if something else completes late, or if there is no other kind that could. Maelstrom's workloads never run out of
        // anything, so the second reason does not hold for them.
        let is_maelstrom = self.definition.host().is_some_and(|host| host.workload().is_some());
        let trusts_refusals = is_alive || (kinds == 1 && !is_maelstrom);
        let is_served = |request: &Request| {
            is_completed(request)
                || (request.is_answered() && trusts_refusals && request.may_be_refused())
        };
        let mut by_kind: BTreeMap<&str, Vec<&Request>> = BTreeMap::new();
        for request in due {
            by_kind.entry(request.kind).or_default().push(request);
        }
        let when =
            if self.has_restarted() { "late in a run with a restart" } else { "late in a run" };
        let mut results = vec![];
        for (kind, asked) in by_kind {
            let name = format!("{} {when}", name_of(kind));
            let failed = asked.iter().rev().take_while(|request| !is_served(request)).count();
            let result = match any_of(
                asked.iter().filter(|request| is_late(request)).map(|request| is_served(request)),
            ) {
                Some(true) => PropertyKind::Sometimes.held(&name),
                Some(false) if !is_alive || failed >= MIN_FAILURES_IN_A_ROW => {
                    let reason = "clients still asked for it in the last quarter, and it did not complete any more";
                    PropertyKind::Sometimes.not_checked(&name, &self.with_error(reason, kind))
                }
                _ => continue,
            };
            results.push(PropertyResult { is_required: true, ..result });
        }
        results
    }

    /// Whether the nodes have served any due request after the last fault, and any read that began then. Empty if clients asked nothing.
    fn results_after_faults(
        &self,
        check: &str,
        requests: &[Request],
        kinds: usize,
    ) -> Vec<PropertyResult> {
        let Some(healed) = self.last_fault else { return vec![] };
        let due = self.due(requests);
        let later = || due.iter().copied();
        // If `take` is the only kind, it is rightly refused once all is taken. With a second kind such as `give`, one of them must complete.
        let is_served = |request: &Request| {
            request.outcome == Outcome::Completed
                || (request.outcome == Outcome::Refused && kinds == 1)
        };
        let when = self.after_worst_fault();
        let any_served = any_of(later().map(is_served));
        let later_reads = later().filter(|request| request.is_read && request.event > healed.event);
        let read_served = any_of(later_reads.map(is_served));
        let mut results = vec![];
        for (name, what, served) in [
            (format!("{check} {when}"), "operation", any_served),
            (format!("{check} with reads {when}"), "read", read_served),
        ] {
            let result = match served {
                None => continue,
                Some(true) => PropertyKind::Sometimes.held(&name),
                Some(false) => {
                    let reason = format!(
                        "clients asked after the faults had healed, and no {what} completed"
                    );
                    PropertyKind::Sometimes.not_checked(&name, &reason)
                }
            };
            results.push(PropertyResult { is_required: true, ..result });
        }
        results
    }
}

/// Whether any of the `answers` is true. `None` if there are none.
fn any_of(answers: impl Iterator<Item = bool>) -> Option<bool> {
    answers.max()
}

/// A result for each kind of operation, with the counts of its outcomes.
fn results_of_kinds(
    requests: &[Request],
    with_error: impl Fn(&str, &str) -> String,
) -> Vec<PropertyResult> {
    let mut kinds: BTreeMap<&str, [u64; 3]> = BTreeMap::new();
    for request in requests {
        let [completed, refused, unanswered] = kinds.entry(request.kind).or_default();
        match request.outcome {
            Outcome::Completed => *completed += 1,
            Outcome::Refused => *refused += 1,
            Outcome::Unknown | Outcome::Open => *unanswered += 1,
        }
    }
    let mut results = vec![];
    for (kind, [completed, refused, unanswered]) in kinds {
        let name = name_of(kind);
        let mut result = if completed > 0 {
            PropertyKind::Operation.held(name)
        } else {
            PropertyKind::Operation.not_checked(
                name,
                &with_error("clients asked for it, and it never completed", kind),
            )
        };
        for (outcome, count) in
            [("completed", completed), ("refused", refused), ("unanswered", unanswered)]
        {
            if count > 0 {
                result.counts.insert(outcome.into(), count);
            }
        }
        results.push(result);
    }
    results
}

/// An operation that is a plain number or text has no kind.
const fn name_of(kind: &str) -> &str {
    if kind.is_empty() { "operation" } else { kind }
}
