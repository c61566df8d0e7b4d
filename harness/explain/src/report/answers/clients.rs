//! Writes the sentences that follow `Served?`: how the requests ended, when none was served, and who still waits.
//!
//! [`Availability`] has the numbers. A *gap* is a long time in which clients asked and none was served. An *attempt* is one copy of
//! a request that a client has sent to one node.

use orrery_run::verdict::Question;
use orrery_sim::step::Arrival;
use orrery_sim::{ClientId, NodeId, SimTime};

use super::{MAX_NAMED, explained};
use crate::events::words::{
    counted, grouped, inflected, joined, listed, listed_clients, seconds, span,
};
use crate::report::service::Availability;
use crate::report::units::distinct;
use crate::report::{END_OF_RUN, Explained, Run};

impl Run<'_> {
    /// The answer to `Served?`, unless no client has made a request. `is_cause_told` says that a line above or another answer already
    /// has the reason why a request waits.
    pub(in crate::report) fn explain_service(
        &self,
        service: &Availability,
        is_cause_told: bool,
    ) -> Option<Explained> {
        let answer = service.answer()?;
        let mut sentences = vec![];
        sentences.extend(describe_counts(service));
        sentences.extend(describe_gaps(&service.gaps));
        sentences.extend(self.describe_waiting_clients(service, is_cause_told));
        if sentences.is_empty() {
            sentences.push(String::from("The run ends before the first response"));
        }
        Some(explained(Question::Served, answer, service.last_success, &sentences))
    }

    /// `c1 has waited since 0.12s: it asks only n1, which is down`. The time is that from which all of the clients wait.
    fn describe_waiting_clients(
        &self,
        service: &Availability,
        is_cause_told: bool,
    ) -> Option<String> {
        let since = service.waiting.iter().map(|request| request.since).max()?;
        let clients: Vec<ClientId> = service.waiting.iter().map(|request| request.client).collect();
        let inflect = |text| inflected(text, clients.len());
        let have = inflect("[has|have]");
        let sentence =
            format!("{} {have} waited since {}", listed_clients(&clients), seconds(since));

        let attempts = clients.iter().flat_map(|client| &self.log.attempts[client.index()]);
        let asked = distinct(attempts.map(|attempt| attempt.node));
        if asked.iter().all(|node| self.lives.is_down(*node, END_OF_RUN)) {
            let ask = inflect("[it asks|they ask]");
            let are_down = inflected("which [is|are] down", asked.len());
            return Some(format!("{sentence}: {ask} only {}, {are_down}", listed(&asked)));
        }
        // Nodes are blamed only if the same ones have taken the request of each client.
        let takers = distinct(clients.iter().map(|client| self.nodes_with_request(*client)));
        match &takers[..] {
            [nodes] if !nodes.is_empty() && !is_cause_told => {
                let requests = inflect("[the request|the requests]");
                Some(format!("{sentence}: {} took {requests}, and never answered", listed(nodes)))
            }
            _ => Some(sentence),
        }
    }

    /// The nodes that have handled the client's last request, and have not sent the client elsewhere.
    fn nodes_with_request(&self, client: ClientId) -> Vec<NodeId> {
        let attempts = self.log.attempts[client.index()].iter();
        let taken = attempts
            .filter(|attempt| attempt.arrival == Arrival::Handled && !attempt.is_redirected);
        distinct(taken.map(|attempt| attempt.node))
    }
}

/// `217 requests served, typically in 11 ms; 3 refused`. Only the first count has the noun.
fn describe_counts(service: &Availability) -> Option<String> {
    let mut parts = vec![];
    if let Some(typical) = span(service.typical) {
        parts
            .push(format!("{} served, typically in {typical}", counted(service.served, "request")));
    }
    for (count, outcome) in [
        (service.refused, "refused"),
        (service.unknown, "with an unknown outcome"),
        (service.given_up, "given up"),
    ] {
        if count > 0 {
            let number = if parts.is_empty() { counted(count, "request") } else { grouped(count) };
            parts.push(format!("{number} {outcome}"));
        }
    }
    if parts.is_empty() { None } else { Some(parts.join("; ")) }
}

/// `None from 2.02s to 2.39s`. Many gaps are counted, with their lengths.
fn describe_gaps(gaps: &[[SimTime; 2]]) -> Option<String> {
    if gaps.is_empty() {
        return None;
    }
    if gaps.len() > MAX_NAMED {
        let lengths = span(gaps.iter().map(|[from, to]| to.since(*from))).unwrap_or_default();
        return Some(format!("None in {} of {lengths}", counted(gaps.len() as u64, "gap")));
    }
    let times: Vec<String> = gaps
        .iter()
        .map(|[from, to]| format!("from {} to {}", seconds(*from), seconds(*to)))
        .collect();
    Some(format!("None {}", joined(&times, "and")))
}
