//! Follows the messages of a wait to their fates.

use orrery_sim::step::Arrival;
use orrery_sim::units::Purpose;
use orrery_sim::{Duration, NodeId};

use super::Run;
use super::causality::Trigger;
use super::units::Unit;
use super::waits::Wait;
use crate::run::runner::lives::Condition;
use crate::view::events::messages::{Fate as Delivery, Message};

/// A request is followed through so many nodes if it spreads, and through `LONGEST_CHAIN` if each passes it to one other.
const DEEPEST_TREE: usize = 4;
const LONGEST_CHAIN: usize = 9;
/// The most messages of one handler that are followed.
const BRANCHES: usize = 8;

/// What became of a request. Of the ways that it has taken, the one that comes first here counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Fate {
    Answered,
    /// The peer said no, or did not answer, for this reason.
    Refused(&'static str),
    /// Nothing is known: a message is on its way, or the answer is about something else.
    Unknown,
    Late,
    Down,
    Paused,
    Held,
    Cut,
    Lost,
    NoLink,
    /// The peer handled it, and sent nothing back.
    Silent,
    /// The peer whose word was awaited sent nothing.
    Quiet,
    /// The waiting node crashed.
    Crashed,
    /// The waiting node gave way to another.
    Rival,
}

impl Fate {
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

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Direction {
    To,
    From,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Reply {
    pub fate: Fate,
    /// The node that the fate is about.
    pub peer: NodeId,
    /// The node that was asked. It is another one if that has passed the request on.
    pub asked: NodeId,
    /// The kind of a message that the network has stopped, and its direction as seen from the peer.
    pub message: Option<(&'static str, Direction)>,
    /// The round trip of a late answer, or the time without a word.
    pub time: Option<Duration>,
}

impl Reply {
    pub(super) const fn new(fate: Fate, peer: NodeId) -> Self {
        Self { fate, peer, asked: peer, message: None, time: None }
    }
}

/// The search for the replies of one wait.
struct Inquiry<'i> {
    run: &'i Run<'i>,
    unit: &'i Unit<'i>,
    wait: &'i Wait,
    /// The event whose handler began the wait.
    start: u64,
    /// The event that ended it.
    deadline: u64,
}

impl Run<'_> {
    /// What became of each request of a wait, and of the messages of the node whose word it awaited.
    pub(super) fn replies(&self, unit: &Unit<'_>, wait: &Wait) -> Vec<Reply> {
        let causality = &self.log.causality;
        let deadline = wait.end.map_or(u64::MAX, |(event, _)| causality.origin(event));
        if !causality.covers(deadline) {
            return vec![];
        }
        Inquiry { run: self, unit, wait, start: causality.origin(wait.start), deadline }.replies()
    }

    /// Why a message has not reached its receiver before `deadline`. `None` if it has.
    pub(super) fn stopped(
        &self,
        message: &Message,
        direction: Direction,
        deadline: u64,
    ) -> Option<Reply> {
        let receiver = message.address.to;
        let peer = if direction == Direction::To { receiver } else { message.address.from };
        let in_network =
            |fate| Reply { message: Some((message.kind, direction)), ..Reply::new(fate, peer) };
        if message.ended <= deadline {
            match message.fate {
                Delivery::Handled => return None,
                Delivery::Lost => return Some(in_network(Fate::Lost)),
                Delivery::NoLink => return Some(in_network(Fate::NoLink)),
                Delivery::CutOff => return Some(in_network(Fate::Cut)),
                Delivery::ReceiverDown => return Some(Reply::new(Fate::Down, receiver)),
                Delivery::InFlight | Delivery::Held | Delivery::InInbox => {}
            }
        }
        Some(match message.delay.filter(|delay| delay.event <= deadline) {
            Some(delay) if delay.fate == Delivery::Held => in_network(Fate::Held),
            Some(delay) if self.lives.condition(receiver, delay.event) == Condition::Paused => {
                Reply::new(Fate::Paused, receiver)
            }
            _ if deadline == u64::MAX => Reply::new(Fate::Unknown, peer),
            _ => Reply::new(Fate::Late, peer),
        })
    }
}

impl Inquiry<'_> {
    fn replies(&self) -> Vec<Reply> {
        let causality = &self.run.log.causality;
        let node = self.wait.node;
        match causality.trigger(self.start) {
            _ if !self.unit.is_for(Purpose::Request) => {}
            Trigger::Request(Arrival::Down) => return vec![Reply::new(Fate::Down, node)],
            Trigger::Request(Arrival::Waits)
                if self.condition(node, self.start) == Condition::Paused =>
            {
                return vec![Reply::new(Fate::Paused, node)];
            }
            Trigger::Redirected => {
                return vec![Reply::new(Fate::Refused("sent the client elsewhere"), node)];
            }
            _ => {}
        }
        let prompt = causality.received(self.start);
        let is_election = self.unit.needs_quorum() || (self.unit.is_joint() && prompt.is_none());
        let is_election_timeout = is_election && self.wait.awaited.is_none();
        if is_election_timeout && !prompt.is_some_and(|it| self.run.leads(it.address.from, it.sent))
        {
            return self.missed_from_leaders();
        }
        let mut requests = self.requests();
        if let Some(prompt) = prompt {
            let peer = prompt.address.from;
            // A member that has only passed a suspicion on owes no further word.
            let is_about_member =
                self.unit.is_for(Purpose::Suspicion) || self.unit.is_for(Purpose::Crash);
            if is_about_member && self.wait.awaited.is_none() && peer != self.unit.key().node {
                return vec![];
            }
            let only_answers =
                node != self.unit.first().node && requests.iter().all(|it| it.address.to == peer);
            if self.wait.awaited.is_none() || (only_answers && !self.unit.is_attempt()) {
                return self.word_of(prompt, &requests);
            }
        }
        requests.retain(|it| it.topic.as_ref().is_none_or(|topic| !topic.is_answer));
        let reply_to = |request: &Message| {
            let reply = self.follow(request, request, &mut vec![node]);
            Reply { asked: request.address.to, ..reply }
        };
        requests.into_iter().map(reply_to).collect()
    }

    fn condition(&self, node: NodeId, event: u64) -> Condition {
        self.run.lives.condition(node, event)
    }

    /// The messages that the waiting node has sent for its unit.
    fn requests(&self) -> Vec<&Message> {
        let causality = &self.run.log.causality;
        if self.unit.is_for(Purpose::Request) {
            return causality.sent_by(self.start).collect();
        }
        let is_request = |message: &&Message| {
            if self.wait.awaited.is_some() {
                causality.origin_of(message) >= self.start && self.concerns(message)
            } else {
                causality.origin_of(message) == self.start
                    || causality.trigger(causality.origin_of(message)) == Trigger::Timer
            }
        };
        causality
            .messages()
            .sent_between(self.wait.node, self.start, self.deadline)
            .filter(is_request)
            .collect()
    }

    fn concerns(&self, message: &Message) -> bool {
        message.topic.as_ref().is_some_and(|topic| topic.concerns(self.unit.key()))
    }

    /// Follows `request` through its receivers, from `message` on, until an answer is back. `path` has the nodes so far.
    fn follow(&self, request: &Message, message: &Message, path: &mut Vec<NodeId>) -> Reply {
        let causality = &self.run.log.causality;
        let receiver = message.address.to;
        let direction = if path.contains(&receiver) { Direction::From } else { Direction::To };
        let stopped = self.run.stopped(message, direction, self.deadline);
        // A message that is only late is followed further, for the time of its round trip.
        let is_late = stopped.is_some_and(|it| it.fate == Fate::Late);
        if let Some(reply) = stopped
            && !(is_late && message.fate == Delivery::Handled)
        {
            return reply;
        }
        if receiver == self.wait.node {
            return self.answer(request, message, is_late);
        }
        let mut next: Vec<&Message> = causality.sent_by(message.ended).collect();
        if next.iter().any(|it| it.address.to == self.wait.node) {
            next.retain(|it| it.address.to == self.wait.node);
        }
        if next.is_empty() {
            return if is_late {
                Reply::new(Fate::Late, receiver)
            } else {
                self.silence(receiver, message.ended)
            };
        }
        if path.len() >= if next.len() == 1 { LONGEST_CHAIN } else { DEEPEST_TREE }
            || next.len() > BRANCHES
        {
            return Reply::new(Fate::Unknown, receiver);
        }
        path.push(receiver);
        let best = next.into_iter().map(|it| self.follow(request, it, path)).min();
        path.pop();
        best.unwrap_or(Reply::new(Fate::Unknown, receiver))
    }

    fn answer(&self, request: &Message, answer: &Message, is_late: bool) -> Reply {
        let causality = &self.run.log.causality;
        let peer = answer.address.from;
        if is_late {
            let times = causality.time(answer.ended).zip(causality.time(request.sent));
            let time = times.map(|(answered, asked)| answered.since(asked));
            return Reply { time, ..Reply::new(Fate::Late, peer) };
        }
        let fate = match answer.topic.as_ref().map(|topic| topic.refusal) {
            Some(Some(reason)) if self.concerns(answer) => Fate::Refused(reason),
            // Its reason is about another term.
            Some(Some(_)) => Fate::Refused("refused"),
            Some(None) if self.wait.awaited.is_some() && !self.concerns(answer) => Fate::Unknown,
            _ => Fate::Answered,
        };
        Reply::new(fate, peer)
    }

    /// The fate of a request that `peer` has handled in `event`, without sending anything.
    fn silence(&self, peer: NodeId, event: u64) -> Reply {
        let later = self.run.log.causality.messages().sent_between(peer, event, self.deadline);
        let mut to_us = later.filter(|it| it.address.to == self.wait.node);
        let has_topics = self.wait.awaited.is_some() && !self.unit.is_for(Purpose::Request);
        if let Some(answer) = to_us.find(|it| !has_topics || self.concerns(it)) {
            if !has_topics {
                return Reply::new(Fate::Unknown, peer);
            }
            // It has answered later, such as after it got a lock.
            let stopped = self.run.stopped(answer, Direction::From, self.deadline);
            return match (stopped, self.excuse(peer)) {
                (Some(Reply { fate: Fate::Late, .. }), Some(excuse)) => excuse,
                (stopped, _) => stopped.unwrap_or(Reply::new(Fate::Unknown, peer)),
            };
        }
        self.excuse(peer).unwrap_or(Reply::new(Fate::Silent, peer))
    }

    /// Why `peer` could not answer by the deadline.
    fn excuse(&self, peer: NodeId) -> Option<Reply> {
        let fate = match self.condition(peer, self.deadline) {
            Condition::Down => Fate::Down,
            Condition::Paused => Fate::Paused,
            Condition::Up => {
                let mut own =
                    self.unit.marks.iter().filter(|it| it.node == peer && it.event < self.deadline);
                Fate::Refused(own.find_map(|mark| mark.taken.step.reason)?)
            }
        };
        Some(Reply::new(fate, peer))
    }

    /// What leaders have sent to the waiting node, if faults have stopped all of it.
    fn missed_from_leaders(&self) -> Vec<Reply> {
        let run = self.run;
        let mut missed = vec![];
        for peer in NodeId::all(run.lives.nodes()) {
            for message in
                run.log.causality.messages().sent_between(peer, self.start, self.deadline)
            {
                if message.address.to != self.wait.node || !run.leads(peer, message.sent) {
                    continue;
                }
                let Some(reply) = run.stopped(message, Direction::From, self.deadline) else {
                    return vec![];
                };
                missed.push(reply);
            }
        }
        missed.retain(|reply| reply.fate.is_fault());
        missed
    }

    /// Whether `peer` has been down or paused for most of the wait.
    fn was_mostly_out(&self, peer: NodeId) -> bool {
        let last = self.run.lives.of(peer).iter().rfind(|it| it.event <= self.deadline);
        match (last, self.run.log.causality.time(self.start), self.wait.end) {
            (Some(last), Some(start), Some((_, end))) => {
                let out = last.time.max(start);
                last.condition() != Condition::Up && end.since(out) >= out.since(start)
            }
            _ => false,
        }
    }

    /// Why no further word has come from the sender of `prompt`. `answers` are what the waiting node has sent to it.
    fn word_of(&self, prompt: &Message, answers: &[&Message]) -> Vec<Reply> {
        let run = self.run;
        let peer = prompt.address.from;
        let is_declared = self.wait.awaited.is_some();
        let later = run.log.causality.messages().sent_between(peer, prompt.sent + 1, self.deadline);
        let awaited: Vec<&Message> = later
            .filter(|it| it.address.to == self.wait.node && (!is_declared || self.concerns(it)))
            .collect();
        let stopped = |messages: &[&Message], direction| -> Vec<Reply> {
            messages.iter().filter_map(|it| run.stopped(it, direction, self.deadline)).collect()
        };
        let (missed, late): (Vec<Reply>, Vec<Reply>) =
            stopped(&awaited, Direction::From).into_iter().partition(|it| it.fate.is_fault());
        // A heartbeat that was lost just before its sender stopped explains no timeout.
        if !missed.is_empty() && (is_declared || !self.was_mostly_out(peer)) {
            return missed;
        }
        if let Some(excuse) = self.excuse(peer).filter(|it| it.fate.is_fault()) {
            return vec![excuse];
        }
        let own = stopped(answers, Direction::To).into_iter().find(|it| it.fate.is_fault());
        if is_declared && let Some(own) = own {
            return vec![own];
        }
        let has_arrived = late.len() < awaited.len();
        if has_arrived || !(is_declared || run.leads(peer, self.deadline)) {
            return vec![];
        }
        let ends = self.wait.end.zip(run.log.causality.time(self.start));
        let time = ends.map(|((_, end), start)| end.since(start));
        vec![Reply { time, ..Reply::new(Fate::Quiet, peer) }]
    }
}
