//! The messages of a run with their fates, and the causal links between its events.

use std::collections::VecDeque;

use orrery_sim::erased::AnyProtocol;
use orrery_sim::plan::{ActionKind, MessageAddress};
use orrery_sim::step::{Arrival, Event, Passage, Step};
use orrery_sim::units::{Taken, Topic};
use orrery_sim::{NodeId, SimTime};

/// The most events that are kept. Units that come later are still counted, but get no causes.
const MOST_EVENTS: usize = 1_000_000;

/// What has started an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Trigger {
    /// The arrival of the message with this index.
    Message(u32),
    Timer,
    Sync,
    Request(Arrival),
    /// A request that its node has sent elsewhere.
    Redirected,
    Fault,
    Other,
}

struct Link {
    time: SimTime,
    /// The event that has sent its message, set its timer or requested its sync; 0 if none.
    cause: u32,
    trigger: Trigger,
    /// Whether it has only entered the inbox of a paused or slow node.
    is_buffered: bool,
    /// The last message that its handler has sent, at once or after a sync.
    last_sent: Option<u32>,
}

pub(crate) struct Message {
    pub address: MessageAddress,
    pub kind: &'static str,
    pub topic: Option<Topic>,
    /// The event in which it left its sender.
    pub sent: u64,
    /// The event whose handler has sent it. It is earlier if the message waited for a sync.
    pub origin: u64,
    pub delivery: Delivery,
    /// The event of its delivery or its loss.
    pub ended: u64,
    /// The event in which it first had to wait, at a closed link or in an inbox.
    pub delayed: Option<(Delivery, u64)>,
    /// The step that its receiver takes.
    carried: Option<Box<Taken>>,
    /// The message that the same handler has sent before it.
    sibling: Option<u32>,
}

/// How far a message has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Delivery {
    InFlight,
    Held,
    InInbox,
    Handled,
    Lost,
    /// The topology has no link from its sender to its receiver.
    NoLink,
    CutOff,
    ReceiverDown,
}

pub(crate) struct Traffic {
    events: Vec<Link>,
    messages: Vec<Message>,
    /// The messages of each node, in order.
    by_sender: Vec<Vec<u32>>,
    /// For each node, the origin and the topic of each message that waits for its disk.
    outboxes: Vec<VecDeque<(u64, Option<Topic>)>>,
    /// The directed links that are cut now, in order.
    pub cut: Vec<(NodeId, NodeId)>,
    is_complete: bool,
}

impl Traffic {
    pub(super) fn new(nodes: u32) -> Self {
        Self {
            events: vec![],
            messages: vec![],
            by_sender: vec![vec![]; nodes as usize],
            outboxes: vec![VecDeque::new(); nodes as usize],
            cut: vec![],
            is_complete: true,
        }
    }

    /// Whether it has all events so far.
    pub(super) const fn is_complete(&self) -> bool {
        self.is_complete
    }

    /// The last event that it has, with its time, unless that is the last one of the run.
    pub(super) fn limit(&self) -> Option<(u64, SimTime)> {
        if self.is_complete {
            return None;
        }
        let last = self.events.last()?;
        Some((self.events.len() as u64, last.time))
    }

    /// Whether it has all events up to this one.
    pub(crate) const fn covers(&self, event: u64) -> bool {
        self.is_complete || event <= self.events.len() as u64
    }

    /// Adds the next event. Returns the step that its message carries, if the receiver handles it now.
    pub(super) fn begin(&mut self, step: &Step<AnyProtocol>) -> Option<Taken> {
        self.is_complete &= self.events.len() < MOST_EVENTS;
        if !self.is_complete {
            return None;
        }
        // An event that leaves an inbox has the cause of the event in which it entered.
        let direct = step.cause.unwrap_or(0);
        let cause =
            self.link(direct).filter(|it| it.is_buffered).map_or(direct as u32, |it| it.cause);
        let mut carried = None;
        let (trigger, is_buffered) = match &step.event {
            Event::Arrive { message, arrival, .. } => {
                let index = self.find(*message, u64::from(cause));
                carried = index.and_then(|index| self.arrive(index, *arrival, step.number));
                (index.map_or(Trigger::Other, Trigger::Message), *arrival == Arrival::Waits)
            }
            Event::Timer { is_waiting, .. } => (Trigger::Timer, *is_waiting),
            Event::Synced { is_waiting, .. } | Event::SyncFailed { is_waiting, .. } => {
                (Trigger::Sync, *is_waiting)
            }
            Event::Ask { arrival, .. } => (Trigger::Request(*arrival), false),
            Event::Deed(action) => {
                if action.changed
                    && action.kind() == Some(ActionKind::Drop)
                    && let Some(index) = action.message.and_then(|it| self.find(it, 0))
                {
                    self.arrive(index, Arrival::Damaged, step.number);
                }
                (Trigger::Fault, false)
            }
            Event::Start { .. } | Event::GiveUp { .. } => (Trigger::Other, false),
        };
        self.events.push(Link { time: step.time, cause, trigger, is_buffered, last_sent: None });
        carried
    }

    /// The index of a message. It is found fastest if `cause` has sent it.
    fn find(&self, address: MessageAddress, cause: u64) -> Option<u32> {
        let is_it = |index: &u32| self.messages[*index as usize].address == address;
        let own = self.by_sender.get(address.from.index())?;
        let mut likely = self.indexes_sent_by(self.origin(cause));
        likely.find(is_it).or_else(|| own.iter().rev().copied().find(is_it))
    }

    fn arrive(&mut self, index: u32, arrival: Arrival, event: u64) -> Option<Taken> {
        let message = &mut self.messages[index as usize];
        // The fate of a second copy changes nothing.
        if message.delivery == Delivery::Handled {
            return None;
        }
        let link = (message.address.from, message.address.to);
        message.ended = event;
        message.delivery = match arrival {
            Arrival::Handled => Delivery::Handled,
            Arrival::Waits => Delivery::InInbox,
            Arrival::Clogged => Delivery::Held,
            Arrival::Down => Delivery::ReceiverDown,
            Arrival::CutOff if self.cut.binary_search(&link).is_ok() => Delivery::CutOff,
            // A message also dies with its connection.
            Arrival::CutOff | Arrival::Damaged => Delivery::Lost,
        };
        if matches!(message.delivery, Delivery::InInbox | Delivery::Held) {
            message.delayed.get_or_insert((message.delivery, event));
        }
        if arrival == Arrival::Handled { message.carried.take().map(|taken| *taken) } else { None }
    }

    /// Notes that a message of the current event waits for the disk of `node`.
    pub(super) fn defer(&mut self, node: NodeId, topic: Option<Topic>) {
        let origin = self.origin(self.events.len() as u64);
        self.outboxes[node.index()].push_back((origin, topic));
    }

    /// Forgets the messages that waited for the disk of a node that has crashed.
    pub(super) fn crash(&mut self, node: NodeId) {
        self.outboxes[node.index()].clear();
    }

    /// The origin and the topic of the next message that leaves the outbox of `node`, if one waits there.
    pub(super) fn undefer(&mut self, node: NodeId) -> Option<(u64, Option<Topic>)> {
        self.outboxes[node.index()].pop_front()
    }

    /// Adds a message of the current event. `topic` is called unless the message has waited for a sync.
    pub(super) fn send(
        &mut self,
        (address, kind, passage): (MessageAddress, &'static str, Passage),
        topic: impl FnOnce() -> Option<Topic>,
    ) {
        let sent = self.events.len() as u64;
        let deferred =
            if self.trigger(sent) == Trigger::Sync { self.undefer(address.from) } else { None };
        let (origin, topic) = deferred.unwrap_or_else(|| (self.origin(sent), topic()));
        let index = self.messages.len() as u32;
        let delivery = match passage {
            Passage::Held => Delivery::Held,
            Passage::NoLink => Delivery::NoLink,
            _ if passage.is_lost() => Delivery::Lost,
            _ => Delivery::InFlight,
        };
        self.by_sender[address.from.index()].push(index);
        self.messages.push(Message {
            address,
            kind,
            topic,
            sent,
            origin,
            delivery,
            ended: sent,
            delayed: (delivery == Delivery::Held).then_some((delivery, sent)),
            carried: None,
            sibling: self.events[origin as usize - 1].last_sent.replace(index),
        });
    }

    /// The receiver of the last message will take this step.
    pub(super) fn attach(&mut self, taken: Taken) {
        if self.is_complete
            && let Some(last) = self.messages.last_mut()
        {
            last.carried = Some(Box::new(taken));
        }
    }

    /// Notes that the node of the current event has sent its client elsewhere.
    pub(super) fn redirect(&mut self) {
        let origin = self.origin(self.events.len() as u64);
        if let Trigger::Request(_) = self.trigger(origin) {
            self.events[origin as usize - 1].trigger = Trigger::Redirected;
        }
    }

    fn link(&self, event: u64) -> Option<&Link> {
        self.events.get((event as usize).checked_sub(1)?)
    }

    pub(super) fn trigger(&self, event: u64) -> Trigger {
        self.link(event).map_or(Trigger::Other, |link| link.trigger)
    }

    pub(crate) fn time(&self, event: u64) -> Option<SimTime> {
        self.link(event).map(|link| link.time)
    }

    /// The last event that is not later than `time`.
    pub(crate) fn last_by(&self, time: SimTime) -> u64 {
        self.events.partition_point(|link| link.time <= time) as u64
    }

    /// The event that has set the timer, or sent the message, of `event`.
    pub(super) fn cause(&self, event: u64) -> Option<u64> {
        self.link(event).map(|link| u64::from(link.cause)).filter(|cause| *cause > 0)
    }

    /// `event`, or the event whose sync it completes.
    pub(crate) fn origin(&self, mut event: u64) -> u64 {
        while self.trigger(event) == Trigger::Sync
            && let Some(cause) = self.cause(event)
        {
            event = cause;
        }
        event
    }

    /// The message that has led to `event`.
    pub(crate) fn received(&self, event: u64) -> Option<&Message> {
        let Trigger::Message(index) = self.trigger(self.origin(event)) else { return None };
        self.messages.get(index as usize)
    }

    fn indexes_sent_by(&self, event: u64) -> impl Iterator<Item = u32> {
        let last = self.link(event).and_then(|link| link.last_sent);
        std::iter::successors(last, |index| self.messages[*index as usize].sibling)
    }

    /// The messages that the handler of `event` has sent, the last one first.
    pub(crate) fn sent_by(&self, event: u64) -> impl Iterator<Item = &Message> {
        self.indexes_sent_by(event).map(|index| &self.messages[index as usize])
    }

    /// The messages that have left `node` from the event `first` on, and before `end`.
    pub(crate) fn sent_between(
        &self,
        node: NodeId,
        first: u64,
        end: u64,
    ) -> impl Iterator<Item = &Message> {
        let own = &self.by_sender[node.index()];
        let message = |index: &u32| &self.messages[*index as usize];
        let start = own.partition_point(|index| message(index).sent < first);
        own[start..].iter().map(message).take_while(move |message| message.sent < end)
    }

    /// The number of messages that are lost for good, if all are known.
    pub(super) fn lost(&self) -> Option<u64> {
        use Delivery::{CutOff, Lost, NoLink, ReceiverDown};
        let is_lost = |it: &&Message| matches!(it.delivery, Lost | NoLink | CutOff | ReceiverDown);
        self.is_complete.then(|| self.messages.iter().filter(is_lost).count() as u64)
    }

    /// The number of known messages that were sent to a node without a link to their sender.
    pub(super) fn unlinked(&self) -> u64 {
        self.messages.iter().filter(|it| it.delivery == Delivery::NoLink).count() as u64
    }
}
