//! Recognizes the saved messages in a new run, and gives them their saved delays, losses and copies.

use std::collections::{BTreeMap, BTreeSet};

use orrery_run::spec::Case;
use orrery_sim::erased::AnyMessage;
use orrery_sim::plan::{Action, LinkFault, MessageAddress};
use orrery_sim::{Duration, NodeId, Order, Probability, TiePolicy};
use serde_json::Value as Json;

use super::record::{Label, Message, Name, SavedFailure, content};

type Link = (NodeId, NodeId);

#[derive(Default)]
pub(super) struct Network<'a> {
    /// The kinds of the saved messages.
    kinds: BTreeSet<&'a str>,
    /// The saved messages that have not been sent yet.
    unsent: BTreeMap<Link, Vec<&'a Message>>,
    /// For each message that was recognized, its saved label and whether it has the saved content.
    pub labels: BTreeMap<MessageAddress, (Label, bool)>,
    pub addresses: BTreeMap<Label, MessageAddress>,
    /// The times at which faults began or ended in the saved run.
    changes: Vec<Duration>,
    /// The latest arrival on each link that keeps the order.
    last: BTreeMap<Link, Duration>,
}

impl<'a> Network<'a> {
    pub(super) fn new(saved: &'a SavedFailure, case: &Case) -> Self {
        let mut network = Self::default();
        for message in &saved.messages {
            let MessageAddress { from, to, .. } = message.label.0;
            network.unsent.entry((from, to)).or_default().push(message);
            network.kinds.insert(&message.kind);
        }
        for entry in &saved.events {
            if let Name::Item(place) = entry.name
                && case
                    .plan
                    .items
                    .get(place)
                    .is_some_and(|it| !matches!(it.action, Action::Request { .. }))
            {
                network.changes.push(entry.at);
            }
        }
        network
    }

    pub(super) fn is_new(&self, kind: &str) -> bool {
        !self.kinds.contains(kind)
    }

    /// The saved message with this link, kind and content that was sent closest to `time`. If `is_loose`, any content will do.
    pub(super) fn recognize(
        &mut self,
        (address, kind, payload): (MessageAddress, &str, &AnyMessage),
        time: Duration,
        is_loose: bool,
    ) -> Option<&'a Message> {
        let (unsent, content) =
            (self.unsent.get_mut(&(address.from, address.to))?, content(payload));
        let (place, _) = (unsent.iter().enumerate())
            .filter(|(_, saved)| saved.kind == kind && (is_loose || saved.content == content))
            .min_by_key(|(_, saved)| saved.sent.as_nanos().abs_diff(time.as_nanos()))?;
        let saved = unsent.remove(place);
        self.labels.insert(address, (saved.label, saved.content == content));
        self.addresses.insert(saved.label, address);
        Some(saved)
    }

    /// The actions that replace the `drawn` delays of a message that is sent `now`. They do only what its link could have done.
    pub(super) fn steer(
        &mut self,
        case: &Case,
        (message, saved): (MessageAddress, Option<&Message>),
        now: Duration,
        drawn: &[Duration],
    ) -> Vec<Action<Json>> {
        let (link, order) =
            ((message.from, message.to), case.links.law(message.from, message.to).order);
        if drawn.is_empty() || order != Order::Free && case.tie == TiePolicy::Shuffled {
            return vec![];
        }
        let phase = |time: Duration| self.changes.partition_point(|change| *change <= time);
        let saved =
            saved.filter(|saved| phase(saved.sent) == phase(now)).and_then(|it| it.delays.clone());
        let saved =
            saved.filter(|delays| !(delays.is_empty() && matches!(order, Order::Connection(_))));
        let mut delays = saved.clone().unwrap_or_else(|| drawn.to_vec());
        if matches!(order, Order::Fifo | Order::Connection(_)) {
            // A new message must not hold up the saved one behind it.
            let later = self
                .unsent
                .get(&link)
                .into_iter()
                .flatten()
                .filter(|next| saved.is_none() && now <= next.sent);
            let next = later
                .filter_map(|it| Some(it.sent.saturating_add(*it.delays.as_ref()?.first()?)))
                .min();
            let last = self.last.entry(link).or_insert(now);
            for delay in &mut delays {
                let due = now.saturating_add(*delay);
                *last = next.map_or(due, |next| next.min(due)).max(*last);
                *delay = last.saturating_sub(now);
            }
        }
        // `Deliver` and `Duplicate` make a copy due now, and `Delay` moves the earliest copy.
        let after = |first, by| vec![first, Action::Delay { message, by }];
        match delays[..] {
            _ if delays == drawn => vec![],
            [] => vec![Action::Drop(message)],
            [delay] => after(Action::Deliver(message), delay),
            [first, .., second] => {
                [after(Action::Deliver(message), second), after(Action::Duplicate(message), first)]
                    .concat()
            }
        }
    }
}

/// Makes links lose, damage and duplicate nothing by chance, because no action could undo that.
pub(super) fn make_reliable(case: &mut Case) {
    let never = Probability::NEVER;
    for link in case.links.overrides.values_mut().chain([&mut case.links.default]) {
        (link.loss, link.corruption, link.duplicate, link.burst) = (never, never, never, None);
    }
    for item in &mut case.plan.items {
        if let Action::Disturb(disturbance) = &mut item.action
            && !matches!(disturbance.fault, LinkFault::Delay(_) | LinkFault::Bandwidth(_))
        {
            disturbance.fault = LinkFault::Loss(never);
        }
    }
}
