//! What became of each message of a run. The report, the trace, the terminal and the browser all read it here.
//!
//! A log is filled either from the steps of a run, or from the rows of a session, which may be a recording. For example:
//!
//! | event | what happens | fate of the vote afterwards |
//! |---|---|---|
//! | 7 | n2 grants a vote, which waits for the disk | it is not in the log yet |
//! | 9 | the disk of n2 answers, and the vote leaves | `InFlight`, made in event 7 and sent in event 9 |
//! | 12 | the vote reaches n1, which is paused | `InInbox` |
//! | 30 | n1 resumes and handles the vote | `Handled`, and it was delayed in event 12 |

use std::collections::{BTreeMap, VecDeque};

use orrery_run::support::constant;
use orrery_sim::erased::{AnyNode, AnyProtocol};
use orrery_sim::plan::{ActionKind, MessageAddress};
use orrery_sim::step::{Arrival, Event, LinkSet, Outcome, Passage};
use orrery_sim::units::Topic;
use orrery_sim::{Effect, NodeId, Protocol, SimTime, World};

use super::row::{Row, RowKind};

/// The content of a message, without its type.
pub(crate) type Payload = <AnyProtocol as Protocol>::Message;

/// How far a message has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fate {
    /// Its receiver has handled it.
    Handled,
    /// It is on its link.
    InFlight,
    /// A hold or a clog keeps it in the network.
    Held,
    /// It waits in the inbox of a paused or slow node.
    InInbox,
    /// The link has lost or damaged it, its connection has broken, or a fault has dropped it.
    Lost,
    /// The topology has no link from its sender to its receiver.
    NoLink,
    /// A partition has cut its link.
    CutOff,
    /// Its receiver was down when it arrived.
    ReceiverDown,
}

impl Fate {
    /// The fate of a message that has reached the end of its link in this way.
    pub const fn of_arrival(arrival: Arrival) -> Self {
        match arrival {
            Arrival::Handled => Self::Handled,
            Arrival::Waits => Self::InInbox,
            Arrival::Clogged => Self::Held,
            Arrival::Down => Self::ReceiverDown,
            Arrival::CutOff => Self::CutOff,
            Arrival::Damaged => Self::Lost,
        }
    }

    /// Whether the message will never be handled, unless the network has duplicated it.
    pub const fn is_loss(self) -> bool {
        matches!(self, Self::Lost | Self::NoLink | Self::CutOff | Self::ReceiverDown)
    }

    /// Whether the message waits for the end of a fault.
    pub const fn is_waiting(self) -> bool {
        matches!(self, Self::Held | Self::InInbox)
    }
}

/// The first time that a message had to wait.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Delay {
    /// Either `Held` or `InInbox`.
    pub fate: Fate,
    pub event: u64,
}

/// One message, and what became of it.
#[derive(Clone, Debug)]
pub struct Message {
    /// Its sender, its receiver, and its number on their link.
    pub address: MessageAddress,
    /// Its kind, such as `RequestVote`.
    pub kind: &'static str,
    /// What it is about. Rows do not say that.
    pub(crate) topic: Option<Topic>,
    /// The event whose handler has made it. That is before `sent` if the message waited for a sync. Rows do not show such a wait.
    pub(crate) made: u64,
    /// The event in which it left its sender.
    pub sent: u64,
    /// The time of that event.
    pub sent_at: SimTime,
    /// When it has reached its receiver, or will reach it. `None` if it has stopped on the way.
    pub arrives: Option<SimTime>,
    /// Its fate after the last event of the log.
    pub fate: Fate,
    /// The event that has decided its fate.
    pub ended: u64,
    /// Whether the plan or the user has dropped this very message.
    pub(crate) is_dropped: bool,
    pub(crate) delay: Option<Delay>,
    /// The events in which its receiver has handled duplicates of it.
    duplicates: Vec<u64>,
}

impl Message {
    /// A message that leaves its sender in `event`.
    fn new(address: MessageAddress, kind: &'static str, event: u64, time: SimTime) -> Self {
        Self {
            address,
            kind,
            topic: None,
            made: event,
            sent: event,
            sent_at: time,
            arrives: None,
            fate: Fate::InFlight,
            ended: event,
            is_dropped: false,
            delay: None,
            duplicates: vec![],
        }
    }

    /// Its fate after `event`, as a picture shows it: it is in flight until its fate is decided. `None` if it is sent later.
    pub const fn fate_at(&self, event: u64) -> Option<Fate> {
        if event < self.sent {
            None
        } else if event < self.ended {
            Some(Fate::InFlight)
        } else {
            Some(self.fate)
        }
    }

    /// The events in which its receiver has handled it, or a duplicate of it.
    pub(crate) fn deliveries(&self) -> impl Iterator<Item = u64> {
        let first = if self.fate == Fate::Handled { Some(self.ended) } else { None };
        first.into_iter().chain(self.duplicates.iter().copied())
    }

    fn set_fate(&mut self, fate: Fate, event: u64) {
        self.fate = fate;
        self.ended = event;
        if fate.is_waiting() && self.delay.is_none() {
            self.delay = Some(Delay { fate, event });
        }
    }
}

/// A message that waits for the disk of its sender.
struct Unsent {
    made: u64,
    topic: Option<Topic>,
}

/// The messages of a run, or of some of its events. A message's index is its position in the order of sending.
#[derive(Default)]
pub struct MessageLog {
    messages: Vec<Message>,
    /// For each node, the indexes of its messages.
    by_sender: Vec<Vec<usize>>,
    /// The indexes of the messages that are in flight or waiting. Nearly every arrival is found here.
    under_way: BTreeMap<MessageAddress, usize>,
    /// For each node, the messages that wait for its disk. They leave in this order, and no new message passes them.
    outboxes: BTreeMap<NodeId, VecDeque<Unsent>>,
    /// The message that a Byzantine node has forged last. It has the topic of the lie, and not that of the truth.
    forged: Option<MessageAddress>,
    /// The directed links that are cut now.
    cut_links: LinkSet,
}

impl MessageLog {
    /// Adds the last event of `world`, which must trace its effects. `topic_of` says what a message of that event to a node is about.
    ///
    /// Returns the index of the message that has arrived in the event, if one has.
    pub(crate) fn add_step(
        &mut self,
        world: &World<AnyNode>,
        topic_of: &dyn Fn(&Payload, NodeId) -> Option<Topic>,
    ) -> Option<usize> {
        let step = world.last();
        let mut arrived = None;
        match &step.event {
            Event::Arrive { message, arrival, .. } => {
                let mut fate = Fate::of_arrival(*arrival);
                // The engine also says `CutOff` of a message that dies with its connection, on a link that is whole.
                let is_link_cut = || self.cut_links.contains((message.from, message.to));
                if fate == Fate::CutOff && !is_link_cut() {
                    fate = Fate::Lost;
                }
                arrived = self.add_arrival(*message, fate, step.number, step.time);
            }
            Event::Action(action) => {
                self.cut_links = world.closed_pairs();
                if action.changed
                    && action.kind() == Some(ActionKind::Drop)
                    && let Some(address) = action.message
                {
                    self.add_drop(address, step.number);
                }
            }
            _ => {}
        }
        if let Some(node) = step.event.node() {
            for outcome in &step.outcomes {
                self.add_outcome(world, node, outcome, topic_of);
            }
            // A crash loses the messages that waited for the disk.
            if world.node(node).is_none() {
                self.outboxes.remove(&node);
            }
        }
        arrived
    }

    fn add_outcome(
        &mut self,
        world: &World<AnyNode>,
        node: NodeId,
        outcome: &Outcome<AnyProtocol>,
        topic_of: &dyn Fn(&Payload, NodeId) -> Option<Topic>,
    ) {
        let event = world.events();
        match outcome {
            // The topic depends on the sender's state, so it is read now and not when the message leaves.
            Outcome::Waits(Effect::Send { to, message }) => {
                let unsent = Unsent { made: event, topic: topic_of(message, *to) };
                self.outboxes.entry(node).or_default().push_back(unsent);
            }
            Outcome::Withheld { .. } => drop(self.next_unsent(node)),
            Outcome::Forged { message: address, .. } => self.forged = Some(*address),
            Outcome::Sent { message: address, kind, payload, passage } => {
                let Unsent { made, topic } = match self.next_unsent(node) {
                    Some(truth) if self.forged == Some(*address) => {
                        Unsent { made: truth.made, topic: topic_of(payload, address.to) }
                    }
                    Some(unsent) => unsent,
                    None => Unsent { made: event, topic: topic_of(payload, address.to) },
                };
                let fate = match passage {
                    Passage::Arrives { .. } | Passage::Damaged { .. } => Fate::InFlight,
                    Passage::Held => Fate::Held,
                    Passage::NoLink => Fate::NoLink,
                    Passage::Lost | Passage::QueueFull => Fate::Lost,
                };
                let message = Message::new(*address, kind.name, event, world.now());
                self.push(Message { made, topic, arrives: passage.arrival(), ..message }, fate);
            }
            _ => {}
        }
    }

    fn next_unsent(&mut self, node: NodeId) -> Option<Unsent> {
        self.outboxes.get_mut(&node)?.pop_front()
    }

    /// Adds the arrival and the messages of a row. Rows must come in the order of their events, but any may be left out.
    pub fn add_row(&mut self, row: &Row) {
        if let RowKind::Arrive { message, fate, .. } = row.kind {
            self.add_arrival(message, Fate::of_arrival(fate), row.number, row.time);
        }
        for sent in &row.sent {
            let fate = if sent.is_lost {
                Fate::Lost
            } else if sent.arrives.is_some() {
                Fate::InFlight
            } else {
                Fate::Held
            };
            // Only a damaged recording has too many kinds.
            let kind = constant(&sent.kind).unwrap_or("message");
            let message = Message::new(sent.message, kind, row.number, row.time);
            self.push(Message { arrives: sent.arrives, ..message }, fate);
        }
    }

    /// Notes that the plan or the user has dropped a message in `event`. A row has this only as text, but its session has the fault.
    pub fn add_drop(&mut self, address: MessageAddress, event: u64) {
        let Some(index) = self.under_way.remove(&address) else { return };
        let message = &mut self.messages[index];
        message.set_fate(Fate::Lost, event);
        message.arrives = None;
        message.is_dropped = true;
    }

    fn add_arrival(
        &mut self,
        address: MessageAddress,
        fate: Fate,
        event: u64,
        time: SimTime,
    ) -> Option<usize> {
        let index = self.under_way.remove(&address).or_else(|| self.index_of(address))?;
        let message = &mut self.messages[index];
        if message.fate == Fate::Handled {
            // What becomes of a duplicate does not change the fate of a message that was handled.
            if fate == Fate::Handled {
                message.duplicates.push(event);
            }
            return Some(index);
        }
        message.set_fate(fate, event);
        message.arrives = Some(time);
        if fate.is_waiting() {
            self.under_way.insert(address, index);
        }
        Some(index)
    }

    fn push(&mut self, mut message: Message, fate: Fate) {
        message.set_fate(fate, message.sent);
        self.insert(message);
    }

    fn insert(&mut self, message: Message) {
        let index = self.messages.len();
        let sender = message.address.from.index();
        if self.by_sender.len() <= sender {
            self.by_sender.resize(sender + 1, vec![]);
        }
        self.by_sender[sender].push(index);
        if message.fate == Fate::InFlight || message.fate.is_waiting() {
            self.under_way.insert(message.address, index);
        }
        self.messages.push(message);
    }

    /// Forgets the messages whose fate was decided by `event`, so that the log of an endless run stays small. Indexes change.
    pub fn forget_ended_by(&mut self, event: u64) {
        let messages = std::mem::take(&mut self.messages);
        self.by_sender.clear();
        let under_way = std::mem::take(&mut self.under_way);
        for message in messages {
            if message.ended > event || under_way.contains_key(&message.address) {
                self.insert(message);
            }
        }
    }

    fn indexes_of_sender(&self, node: NodeId) -> &[usize] {
        self.by_sender.get(node.index()).map_or(&[], Vec::as_slice)
    }

    fn index_of(&self, address: MessageAddress) -> Option<usize> {
        let latest_first = self.indexes_of_sender(address.from).iter().rev();
        latest_first.copied().find(|index| self.messages[*index].address == address)
    }

    /// All messages, in the order in which they were sent.
    pub fn all(&self) -> &[Message] {
        &self.messages
    }

    /// The message with this address.
    pub fn get(&self, address: MessageAddress) -> Option<&Message> {
        let index = self.under_way.get(&address).copied().or_else(|| self.index_of(address))?;
        Some(&self.messages[index])
    }

    /// The messages that have left `node` from the event `first` on, and before the event `end`.
    pub(crate) fn sent_between(
        &self,
        node: NodeId,
        first: u64,
        end: u64,
    ) -> impl Iterator<Item = &Message> {
        let indexes = self.indexes_of_sender(node);
        let start = indexes.partition_point(|index| self.messages[*index].sent < first);
        let from_first = indexes[start..].iter().map(|index| &self.messages[*index]);
        from_first.take_while(move |message| message.sent < end)
    }
}
