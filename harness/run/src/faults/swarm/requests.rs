//! Faults that meet requests. A fault at a random time seldom falls between the effect of a request and its reply.
//!
//! | fault | what happens | a mistake that it shows |
//! |---|---|---|
//! | lost reply | the replies to a node are lost until it repeats its request | a retry without an idempotency key |
//! | pause | a node is paused for long, just before or just after it handles a reply | a lease that counts from its grant's arrival |
//! | held link | one direction of a link keeps its messages for long, often with the other links of one end | a write without a fencing token |
//!
//! The [pilot run](crate::runner::pilot) says which messages there are, and which of them are replies. Each kind is equally
//! likely, so heartbeats do not crowd out the others. Half of the runs of an adaptive swarm have these faults, or three quarters if a
//! sweep has few runs. A quarter has no others. After a pause or a held link, clients ask the receiver at once.

use std::collections::BTreeMap;

use serde_json::Value as Json;

use orrery_sim::ledger::Family;
use orrery_sim::plan::{Action, Cut, Disturbance, LinkFault, MessageFilter, Target, Trigger};
use orrery_sim::predicate::{EventKind, EventPattern, Who};
use orrery_sim::random::Draw;
use orrery_sim::{
    ClientId, Duration, DurationRange, NodeId, Order, Predicate, Probability, SimTime,
};

use super::aims::{INSTANT, Window, follows, parts};
use super::moments::any_of;
use super::{Faults, purpose, stream};
use crate::protocol::pilot::{Exchange, Flow, OPERATIONS, Pilot};
use crate::spec::settings::Stated;

/// The most clients that ask after a pause or the release of a link.
const ASKING: usize = 2;

/// The faults that a run has.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Mix {
    Random,
    Both,
    OfRequests,
}

/// What these faults must know about the nodes.
#[derive(Clone, Copy)]
pub(crate) struct Traffic<'a> {
    pub pilot: &'a Pilot,
    /// The times that the user has stated.
    pub stated: Stated,
    /// The nodes that clients ask.
    pub entries: &'a [NodeId],
    /// Whether a client may have to stay with one node, as those of programs can.
    pub binds_clients: bool,
    /// Whether the nodes tolerate messages of any age.
    pub bears_old_messages: bool,
}

/// One fault: it waits for a message in its window, and then lasts at most for its length.
struct Strike {
    number: u64,
    window: Window,
    length: Duration,
}

impl Strike {
    fn mark(&self) -> String {
        format!("message-{}", self.number)
    }

    fn latest_end(&self) -> SimTime {
        self.window.1.saturating_add(self.length + INSTANT * 2)
    }

    /// The same fault after `time`, with a shorter window, which leaves room for the next. Few pauses may overlap.
    fn following(&self, time: SimTime) -> Option<Self> {
        let start = self.window.0.max(time.saturating_add(INSTANT));
        let wait = Duration::from_nanos(self.length.as_nanos() / 2);
        let end = self.window.1.min(start.saturating_add(wait));
        (start < end).then_some(Self { window: (start, end), ..*self })
    }
}

fn message(kind: EventKind, name: Option<&str>, from: Option<Who>, to: Option<Who>) -> Predicate {
    Predicate::of_event(EventPattern { kind, name: name.map(String::from), from, to, on: None })
}

impl Faults<'_> {
    pub(super) fn draw_mix(&self, traffic: Traffic<'_>) -> Mix {
        let has_fault = self.loses_messages()
            || self.allows(Family::Partition)
            || self.allows(Family::Pause)
            || self.holds_links(traffic);
        if !has_fault || traffic.pilot.flows.is_empty() {
            return Mix::Random;
        }
        let second = if self.few_runs.is_some() { Mix::Both } else { Mix::Random };
        let mixes = [Mix::Random, second, Mix::Both, Mix::OfRequests];
        mixes[stream(self.randomness, purpose::MIX).below(4) as usize]
    }

    /// Whether both the swarm and the fault model have this family.
    pub(super) fn allows(&self, family: Family) -> bool {
        let share = self.swarm.shares.get(&family);
        self.bears(family)
            && (self.swarm.count(family) > 0 || share.is_some_and(|it| !it.is_never()))
    }

    /// A connection would send a lost message again.
    fn loses_messages(&self) -> bool {
        let is_connection = |order| matches!(order, Order::Connection(_));
        self.allows(Family::Loss) && !self.case.links.all().any(|link| is_connection(link.order))
    }

    fn holds_links(&self, traffic: Traffic<'_>) -> bool {
        let has_partitions = self.allows(Family::Clog) || self.allows(Family::Partition);
        traffic.bears_old_messages && has_partitions && self.bears(Family::Clog)
    }

    /// One of `all`. Each kind of message between two groups is equally likely.
    fn any_flow<T: Copy>(&self, all: &[T], flow: fn(T) -> Flow, draw: &mut Draw<'_>) -> Option<T> {
        let group = |id| self.groups.of(id).map(|group| &group.name);
        let mut classes: BTreeMap<_, Vec<T>> = BTreeMap::new();
        for item in all {
            let Flow { kind, from, to } = flow(*item);
            classes.entry((kind, group(from), group(to))).or_default().push(*item);
        }
        let classes: Vec<_> = classes.into_values().collect();
        any_of(any_of(&classes, draw)?, draw).copied()
    }

    /// The node of the pilot, or any node. Nodes that are alike can have other roles in this run.
    fn this_or_any(&self, id: NodeId, draw: &mut Draw<'_>) -> Option<Who> {
        let is_kept = match self.groups.of(id) {
            Some(group) => group.count == 1,
            None => draw.below(2) == 0,
        };
        is_kept.then_some(Who::Node(id))
    }

    /// The sending of a message like those of `flow`.
    fn sending(&self, flow: Flow, draw: &mut Draw<'_>) -> Predicate {
        let from = self.this_or_any(flow.from, draw);
        message(EventKind::Send, Some(flow.kind), from, Some(Who::Node(flow.to)))
    }

    /// Divides the time of the faults into parts of about one outage. Each gets a pause or a held link. In half of the runs it also
    /// gets a lost reply; not in all, because that may be the reply which the other fault is to delay.
    pub(super) fn meet_requests(&mut self, traffic: Traffic<'_>) {
        let draw = &mut stream(self.randomness, purpose::REQUESTS);
        let flows: Vec<_> = traffic.pilot.flows.iter().copied().collect();
        let exchanges: Vec<_> = traffic.pilot.exchanges.iter().copied().collect();
        let has_others = self.allows(Family::Pause) || self.holds_links(traffic);
        let loses_replies = draw.below(2) == 0 || !has_others;
        let time = self.swarm.until.since(self.swarm.from).as_nanos();
        let count = (time / self.swarm.outage.as_nanos().max(1)).clamp(1, OPERATIONS);
        let mut end_of_pause = SimTime::ZERO;
        for (place, part) in (0..).zip(parts((self.swarm.from, self.swarm.until), count)) {
            if loses_replies
                && let Some(exchange) = self.any_flow(&exchanges, |it| it.reply, draw)
                && let Some(strike) = self.strike_in(part, 2 * place + 1, draw)
            {
                self.lose_reply(&strike, exchange, draw);
            }

            let Some(strike) = self.strike_in(part, 2 * place + 2, draw) else { continue };
            let prefers_pause = draw.below(2) == 0 || !self.holds_links(traffic);
            if prefers_pause
                && let Some(exchange) = self.any_flow(&exchanges, |it| it.reply, draw)
                && let Some(pause) = strike.following(end_of_pause)
                && self.pause(&pause, exchange.reply, traffic, draw)
            {
                end_of_pause = pause.latest_end();
            } else if self.holds_links(traffic)
                && let Some(flow) = self.any_flow(&flows, |it| it, draw)
            {
                self.hold_link(&strike, flow, traffic, draw);
            }
        }
    }

    /// A long fault that begins to wait in `part`. `None` if it would outlast the time of the faults.
    fn strike_in(&self, (from, until): Window, number: u64, draw: &mut Draw<'_>) -> Option<Strike> {
        let half = |time: Duration| Duration::from_nanos(time.as_nanos() / 2);
        let longest = self.swarm.outage.min(half(self.swarm.until.since(self.swarm.from)));
        let least = half(longest).max(self.swarm.outage_at_least);
        let length = draw.between(DurationRange::new(least, longest.max(least))).max(INSTANT);
        let delay = draw.between(DurationRange::new(Duration::ZERO, half(until.since(from))));
        let start = from.saturating_add(delay);
        let latest = self.swarm.until.as_nanos().saturating_sub((length + INSTANT * 4).as_nanos());
        let end = until.min(SimTime::from_nanos(latest));
        (start < end).then_some(Strike { number, window: (start, end), length })
    }

    /// Adds a fault that follows the strike's message, and its end after the strike's length.
    fn add(
        &mut self,
        strike: &Strike,
        name: &str,
        moment: Predicate,
        [fault, end]: [Action<Json>; 2],
    ) {
        self.wait(strike.mark(), moment.clone(), strike.window, Action::Moment);
        // Only a trigger of its own comes before the arrival on a link without latency.
        self.wait(name.into(), moment, strike.window, fault);
        self.push(None, Trigger::After { item: name.into(), delay: strike.length }, end);
    }

    fn lose_reply(&mut self, strike: &Strike, exchange: Exchange, draw: &mut Draw<'_>) {
        let Exchange { reply, request } = exchange;
        let name = format!("lost-reply-{}", strike.number);
        let heal = Action::Heal(Some(name.clone()));
        let marked = Who::ItemNode(strike.mark());
        let mut repeated = if self.loses_messages() {
            // The request marks its sender.
            let flow = Flow { kind: request, from: reply.to, to: reply.from };
            let filter = MessageFilter {
                to: Some(Target::Item(strike.mark())),
                kind: Some(reply.kind.into()),
                ..MessageFilter::default()
            };
            let fault = LinkFault::Loss(Probability::ratio(1, 1));
            let loss = Action::Disturb(Disturbance { filter, fault });
            self.add(strike, &name, self.sending(flow, draw), [loss, heal.clone()]);
            message(EventKind::Send, Some(request), Some(marked), Some(Who::Node(reply.from)))
        } else if self.allows(Family::Partition) {
            // The reply marks its sender, and is cut off on its way. Over TCP, the retry begins with another packet.
            let cut = Cut::OneWay(vec![Target::Item(strike.mark())], vec![Target::Node(reply.to)]);
            let moment = self.sending(reply, draw);
            self.add(strike, &name, moment, [Action::Cut(cut), heal.clone()]);
            message(EventKind::Send, None, Some(Who::Node(reply.to)), Some(marked))
        } else {
            return;
        };
        // The next request need not be a retry, so some losses outlast several, or all.
        let count = [1, 1, 3, 0][draw.below(4) as usize];
        if count == 0 || self.swarm.outage_at_least > Duration::ZERO {
            return;
        }
        repeated = repeated.and(follows(strike.mark(), false));
        repeated.occurrence = count;
        let retry = format!("retry-{}", strike.number);
        let window = (strike.window.0, strike.window.1.saturating_add(strike.length));
        self.wait(retry.clone(), repeated, window, Action::Moment);
        self.push(None, Trigger::After { item: retry, delay: INSTANT * 2 }, heal);
    }

    /// Pauses the receiver of a reply. Returns false if the fault model does not allow that.
    fn pause(
        &mut self,
        strike: &Strike,
        reply: Flow,
        traffic: Traffic<'_>,
        draw: &mut Draw<'_>,
    ) -> bool {
        if !self.allows(Family::Pause)
            || !self.groups.tolerates(reply.to, Family::Pause)
            || !self.reserve(Family::Pause, strike.window.0, strike.latest_end())
        {
            return false;
        }
        // A random pause often falls after a reply, and seldom just before it.
        let (moment, node) = if draw.below(3) > 0 {
            (self.sending(reply, draw), Target::Node(reply.to))
        } else {
            let to = self.this_or_any(reply.to, draw);
            let from = self.this_or_any(reply.from, draw);
            (message(EventKind::Deliver, Some(reply.kind), from, to), Target::Item(strike.mark()))
        };
        let name = format!("pause-at-reply-{}", strike.number);
        let resume = Action::Resume(Target::Item(name.clone()));
        self.add(strike, &name, moment, [Action::Pause(node), resume]);
        self.ask_after(strike, &name, reply.to, traffic);
        true
    }

    fn hold_link(
        &mut self,
        strike: &Strike,
        flow: Flow,
        traffic: Traffic<'_>,
        draw: &mut Draw<'_>,
    ) {
        let name = format!("held-link-{}", strike.number);
        let sender = Target::Item(strike.mark());
        let receiver = Target::Node(flow.to);
        // A late message often does harm only if one of its ends has also lost a lease or a role.
        let links = match draw.below(3) {
            0 => {
                Cut::OneWay(vec![sender], NodeId::all(self.case.nodes).map(Target::Node).collect())
            }
            1 => Cut::Isolate(receiver),
            _ => Cut::OneWay(vec![sender], vec![receiver]),
        };
        let actions = [Action::Clog(links), Action::Heal(Some(name.clone()))];
        self.add(strike, &name, self.sending(flow, draw), actions);
        self.ask_after(strike, &name, flow.to, traffic);
    }

    /// Lets clients ask `node` when the fault `name` has ended. What a late message breaks, the next one often mends.
    fn ask_after(&mut self, strike: &Strike, name: &str, node: NodeId, traffic: Traffic<'_>) {
        if self.case.clients.until < self.swarm.until {
            return;
        }
        let entry = traffic.entries.iter().position(|entry| *entry == node);
        let clients = traffic.pilot.operations.iter().enumerate();
        let may_ask = |index: usize| {
            !traffic.binds_clients
                || entry.is_none_or(|entry| index % traffic.entries.len() == entry)
        };
        for (index, operations) in clients.filter(|(index, _)| may_ask(*index)).take(ASKING) {
            // No operation is used twice in a run.
            let place = (self.case.seed % OPERATIONS + strike.number / 2) % OPERATIONS;
            let Some(operation) = operations.get(place as usize).cloned() else { continue };
            let client = ClientId(index as u32 + 1);
            let to = entry.map(|_| Target::Node(node));
            let release = Trigger::After { item: name.into(), delay: strike.length + INSTANT };
            self.push(None, release, Action::Request { client, operation, to });
        }
    }
}
