//! Finds out why a waiting node did or did not get what it waited for.
//!
//! A [`Reply`] says how one peer has served one [`Wait`]. There are three kinds of waits:
//!
//! - The node has sent *requests*, and waits for answers. `round_trips` follows each request.
//! - The node waits for the next message of the peer whose message began the wait. That message is the *prompt*.
//! - The node waits for a message of any leader. `silences` examines these last two kinds.
//!
//! The *deadline* is the event that ends the wait. A wait is *declared* if the protocol's step says what the node awaits. An
//! undeclared wait is only a timer that has fired, such as an election timeout.

use orrery_run::runner::Condition;
use orrery_sim::step::Arrival;
use orrery_sim::units::Purpose;
use orrery_sim::{Duration, NodeId};

use super::causality::{Causality, Trigger};
use super::units::Unit;
use super::waits::Wait;
use super::{END_OF_RUN, Run};
use crate::events::messages::{Fate, Message};

/// How a peer has served a wait. If a request has taken several routes, the status that comes first in this list counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ReplyStatus {
    Answered,
    /// The peer said no, or did not answer, for this reason.
    Refused(&'static str),
    /// Nothing is known: a message is on its way, or the answer is about another unit.
    Unknown,
    /// The request or its answer arrived after the deadline, although no fault was in the way.
    Late,
    /// The peer was down.
    Down,
    /// The peer was paused.
    Paused,
    /// The network held a message back.
    Held,
    /// A partition dropped a message.
    Cut,
    /// The network lost a message.
    Lost,
    /// The topology has no link for a message.
    NoLink,
    /// The peer handled the request, and sent nothing back.
    Silent,
    /// The peer whose next message was awaited sent nothing.
    Quiet,
    /// The waiting node crashed.
    Crashed,
    /// The waiting node gave way to another.
    Rival,
}

impl ReplyStatus {
    pub(super) const fn is_fault(self) -> bool {
        matches!(
            self,
            Self::Down | Self::Paused | Self::Held | Self::Cut | Self::Lost | Self::NoLink
        )
    }

    /// Whether a longer wait would not have helped, because a fault or a refusal was in the way.
    pub(super) const fn is_final(self) -> bool {
        self.is_fault() || matches!(self, Self::Refused(_))
    }
}

/// The direction of a message: to the peer, or from the peer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Direction {
    To,
    From,
}

/// A message that the network has stopped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct StoppedMessage {
    /// The kind of the message. It is `None` if any message would have served.
    pub kind: Option<&'static str>,
    pub direction: Direction,
}

/// How one peer has served one wait.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Reply {
    pub status: ReplyStatus,
    /// The node that the status is about.
    pub peer: NodeId,
    /// The node that was asked. It differs from `peer` if it has passed the request on.
    pub asked: NodeId,
    pub stopped: Option<StoppedMessage>,
    /// The round trip of a late answer, or the time for which a peer was quiet.
    pub time: Option<Duration>,
}

impl Reply {
    pub(super) const fn new(status: ReplyStatus, peer: NodeId) -> Self {
        Self { status, peer, asked: peer, stopped: None, time: None }
    }
}

/// The search for the replies of one wait.
pub(super) struct Inquiry<'i> {
    pub run: &'i Run<'i>,
    pub causality: &'i Causality,
    pub unit: &'i Unit<'i>,
    pub wait: &'i Wait,
    /// The event whose handler began the wait.
    pub start: u64,
    /// The event whose handler ended the wait, or [`END_OF_RUN`].
    pub deadline: u64,
}

impl Run<'_> {
    /// The replies of a wait. There are none if the run is too long to have kept its messages.
    pub(super) fn replies(&self, unit: &Unit<'_>, wait: &Wait) -> Vec<Reply> {
        let causality = &self.log.causality;
        let deadline = wait.end.map_or(END_OF_RUN, |end| causality.origin(end.event));
        if !causality.covers(deadline) {
            return vec![];
        }
        let start = causality.origin(wait.start);
        Inquiry { run: self, causality, unit, wait, start, deadline }.replies()
    }

    /// What has kept a message from being handled by `deadline`. `None` if its receiver has handled it in time.
    ///
    /// Only what happened by the deadline counts. If n1 times out at 1.2s, and a partition drops its slow request at 1.3s, then the
    /// request was late, and the partition is not to blame.
    pub(super) fn obstacle(
        &self,
        message: &Message,
        direction: Direction,
        deadline: u64,
    ) -> Option<Reply> {
        let receiver = message.address.to;
        let peer = match direction {
            Direction::To => receiver,
            Direction::From => message.address.from,
        };
        let stopped = Some(StoppedMessage { kind: Some(message.kind), direction });
        let in_network = |status| Reply { stopped, ..Reply::new(status, peer) };
        if message.ended <= deadline {
            match message.fate {
                Fate::Handled => return None,
                Fate::Lost => return Some(in_network(ReplyStatus::Lost)),
                Fate::NoLink => return Some(in_network(ReplyStatus::NoLink)),
                Fate::CutOff => return Some(in_network(ReplyStatus::Cut)),
                Fate::ReceiverDown => return Some(Reply::new(ReplyStatus::Down, receiver)),
                Fate::InFlight | Fate::Held | Fate::InInbox => {}
            }
        }
        if let Some(delay) = message.delay
            && delay.event <= deadline
        {
            if delay.fate == Fate::Held {
                return Some(in_network(ReplyStatus::Held));
            }
            if self.lives.condition(receiver, delay.event) == Condition::Paused {
                return Some(Reply::new(ReplyStatus::Paused, receiver));
            }
        }
        let status = if deadline == END_OF_RUN { ReplyStatus::Unknown } else { ReplyStatus::Late };
        Some(Reply::new(status, peer))
    }
}

impl Inquiry<'_> {
    /// Decides which of the three kinds the wait is, and examines it.
    fn replies(&self) -> Vec<Reply> {
        if let Some(reply) = self.client_turned_away() {
            return vec![reply];
        }
        let prompt = self.causality.received(self.start);
        if self.waits_for_any_leader(prompt) {
            return self.missed_from_leaders();
        }
        let sent = self.sent_for_unit();
        if let Some(prompt) = prompt {
            if self.is_hearsay(prompt) {
                return vec![];
            }
            if self.waits_for_sender_of(prompt, &sent) {
                return self.missed_from_sender_of(prompt, &sent);
            }
        }
        let is_answer =
            |message: &Message| message.topic.as_ref().is_some_and(|topic| topic.is_answer);
        let requests = sent.into_iter().filter(|message| !is_answer(message));
        requests.map(|request| self.round_trip(request)).collect()
    }

    /// The reply to a client whose request no node has worked on: c1 asks n2, which is down, is paused, or names n3 as the leader.
    fn client_turned_away(&self) -> Option<Reply> {
        if !self.unit.is_for(Purpose::Request) {
            return None;
        }
        let node = self.wait.node;
        let is_paused = self.run.lives.condition(node, self.start) == Condition::Paused;
        let status = match self.causality.trigger(self.start) {
            Trigger::Request(Arrival::Down) => ReplyStatus::Down,
            Trigger::Request(Arrival::Waits) if is_paused => ReplyStatus::Paused,
            Trigger::Redirected => ReplyStatus::Refused("sent the client elsewhere"),
            _ => return None,
        };
        Some(Reply::new(status, node))
    }

    /// Whether the wait is an election timeout that no leader's message has set.
    ///
    /// n3 sets its timer when it restarts, or when it grants a vote. A heartbeat of any leader would have reset that timer.
    fn waits_for_any_leader(&self, prompt: Option<&Message>) -> bool {
        let is_election = self.unit.needs_quorum() || (self.unit.is_joint() && prompt.is_none());
        let is_prompted_by_leader =
            prompt.is_some_and(|prompt| self.run.leads(prompt.address.from, prompt.sent));
        is_election && !self.wait.is_declared() && !is_prompted_by_leader
    }

    /// Whether the sender of `prompt` has only passed on news of another member.
    ///
    /// n2 tells n1 that n5 is suspected, and n1 sets a timer. n2 owes no further message, so its silence explains nothing.
    fn is_hearsay(&self, prompt: &Message) -> bool {
        let is_about_member =
            self.unit.is_for(Purpose::Suspicion) || self.unit.is_for(Purpose::Crash);
        is_about_member && !self.wait.is_declared() && prompt.address.from != self.unit.key().node
    }

    /// Whether the node waits for the next message of the sender of `prompt`, and has no request of its own under way.
    ///
    /// A follower that resets its timer on a heartbeat waits for the next heartbeat. A participant that gets `VoteReq`, and sends
    /// nothing but its vote, waits for the coordinator's decision.
    fn waits_for_sender_of(&self, prompt: &Message, sent: &[&Message]) -> bool {
        if !self.wait.is_declared() {
            return true;
        }
        let has_opened_unit = self.wait.node == self.unit.first().node;
        let has_only_answered =
            sent.iter().all(|message| message.address.to == prompt.address.from);
        has_only_answered && !has_opened_unit && !self.unit.is_attempt()
    }

    /// The messages that the waiting node has sent for its unit during the wait.
    fn sent_for_unit(&self) -> Vec<&Message> {
        let causality = self.causality;
        if self.unit.is_for(Purpose::Request) {
            return causality.sent_by(self.start).collect();
        }
        let is_for_unit = |message: &&Message| {
            let origin = causality.origin_of(message);
            if self.wait.is_declared() {
                origin >= self.start && self.is_about_unit(message)
            } else {
                // The messages name no unit, so those that began the wait count, and those that a timer has repeated.
                origin == self.start || causality.trigger(origin) == Trigger::Timer
            }
        };
        let sent = causality.messages().sent_between(self.wait.node, self.start, self.deadline);
        sent.filter(is_for_unit).collect()
    }

    pub(super) fn is_about_unit(&self, message: &Message) -> bool {
        message.topic.as_ref().is_some_and(|topic| topic.concerns(self.unit.key()))
    }

    /// What `peer` has sent to the waiting node from the event `since` to the deadline.
    pub(super) fn sent_to_waiter(
        &self,
        peer: NodeId,
        since: u64,
    ) -> impl Iterator<Item = &Message> {
        let sent = self.causality.messages().sent_between(peer, since, self.deadline);
        sent.filter(|message| message.address.to == self.wait.node)
    }

    /// Why `peer` could not answer by the deadline: it was down or paused, or a step of it gives a reason, such as a lock.
    pub(super) fn excuse(&self, peer: NodeId) -> Option<Reply> {
        let status = match self.run.lives.condition(peer, self.deadline) {
            Condition::Down => ReplyStatus::Down,
            Condition::Paused => ReplyStatus::Paused,
            Condition::Up => {
                let marks = self.unit.marks.iter();
                let mut own = marks.filter(|mark| mark.node == peer && mark.event < self.deadline);
                ReplyStatus::Refused(own.find_map(|mark| mark.taken.step.reason)?)
            }
        };
        Some(Reply::new(status, peer))
    }
}
