//! What the nodes have served. A history is consistent in all that they did not answer, so a sweep needs each kind of
//! operation completed in some run, and some answer after the faults.

use std::collections::BTreeMap;

use orrery_sim::client::HistoryKind;
use orrery_sim::erased::AnyProtocol;
use orrery_sim::ledger::Family;
use orrery_sim::{Duration, NodeId, Protocol, SimTime};

use super::Runner;
use crate::run::properties::{PropertyKind, PropertyResult};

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
    end: Option<u64>,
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
        // A plan can ask for an operation in order to see it refused.
        let has_workload = self.case.clients.workload.is_some();
        if check.is_none() && !has_workload {
            return vec![];
        }
        let requests = self.requests();
        let of_kinds = results_of_kinds(&requests);
        let mut results = vec![];
        if let Some(check) = check
            && has_workload
        {
            results = self.results_after_faults(&check, &requests, of_kinds.len());
        }
        // The checker of a host's workload knows which of its operations may always fail.
        let is_required = has_workload && self.case.checks.judged().next().is_some();
        results.extend(of_kinds.into_iter().map(|result| PropertyResult { is_required, ..result }));
        results
    }

    /// The operations of the run, without the administrative ones, which checkers ignore.
    fn requests(&self) -> Vec<Request> {
        let administrative = self.definition.administrative();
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
                requests[index].end = Some(entry.event);
            }
        }
        requests
    }

    /// Whether the nodes have answered what clients asked after the last fault had healed. Empty if they asked nothing then.
    fn results_after_faults(
        &self,
        check: &str,
        requests: &[Request],
        kinds: usize,
    ) -> Vec<PropertyResult> {
        let world = &self.world;
        let nodes = || NodeId::all(world.node_count());
        let has_healed = !world.has_lasting_fault() && nodes().all(|id| world.node(id).is_some());
        if !has_healed {
            return vec![];
        }
        let Some(healed) = self.last_fault else { return vec![] };
        let Some(asked) = healed.next_request else { return vec![] };
        // The end of the run cuts off the last requests.
        let end = if self.is_cut_short() { world.now() } else { self.case.stop_at };
        let enough = self.case.clients.timeout.min(Duration::from_nanos(end.as_nanos() / 4));
        let had_time = |it: &Request| end.since(it.time.max(asked)) >= enough;
        let is_answered =
            |it: &Request| matches!(it.outcome, Outcome::Completed | Outcome::Refused);
        let later = || {
            let ending_later =
                requests.iter().filter(|it| it.end.is_none_or(|event| event > healed.event));
            ending_later.filter(|it| is_answered(it) || had_time(it))
        };
        // An operation such as `take` is rightly refused at last, unless another kind of operation undoes it.
        let is_served = |it: &Request| {
            it.outcome == Outcome::Completed || (it.outcome == Outcome::Refused && kinds == 1)
        };
        // Each of these is a property of its own, so that a run which has only lost messages does not speak for a restart.
        let when = if nodes().any(|id| world.incarnation(id) > 0) {
            "after a restart"
        } else if world.ledger().tally(Family::Partition).effective > 0 {
            "after a partition"
        } else {
            "after the faults"
        };
        let any_served = later().map(is_served).max();
        let read_served =
            later().filter(|it| it.is_read && it.event > healed.event).map(is_served).max();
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

/// A result for each kind of operation, with the counts of its outcomes.
fn results_of_kinds(requests: &[Request]) -> Vec<PropertyResult> {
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
        // An operation that is a plain number or text has no kind.
        let name = if kind.is_empty() { "operation" } else { kind };
        let mut result = if completed > 0 {
            PropertyKind::Operation.held(name)
        } else {
            PropertyKind::Operation
                .not_checked(name, "clients asked for it, and it never completed")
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
