//! What both algorithms share: requests, the log, replies and the timer.

use std::collections::{BTreeMap, VecDeque};

use serde::Serialize;

use orrery_sim::{Context, NodeId, bug};

use super::cost::Attempt;
use super::messages::{ClientMessage, Command, Log, Message, Note, Timeout};
use super::{Bft, Config};
use crate::byzantine::bugs::BELIEVES_FIRST_REPLY;

/// The timeout doubles at most this often.
const MAX_DOUBLINGS: u32 = 10;

#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Service {
    /// The executed commands. Only the first occurrence of a request takes effect.
    pub log: Log,
    /// The sequence number of each command's first occurrence in the log.
    #[serde(skip)]
    sequences: BTreeMap<Command, usize>,
    /// The requests that wait for execution, oldest first, each with its client's node.
    pub pending: Vec<(Command, NodeId)>,
    /// The client's side: the replies to each open request.
    pub replies: BTreeMap<Command, BTreeMap<NodeId, usize>>,
    /// The view and the request for which the timer was set. Without a request, it waits for the view to begin.
    awaited: Option<(u64, Option<Command>)>,
    /// The number of timeouts since a request was last executed.
    pub timeouts: u32,
    /// How many messages the replica has sent in each attempt. Only the statistics read it.
    #[serde(skip)]
    pub sent: BTreeMap<Attempt, u64>,
}

/// What an algorithm uses while it handles one event.
pub(super) struct Turn<'a, 'c> {
    pub ctx: &'a mut Context<'c, Bft>,
    pub config: &'a Config,
    pub service: &'a mut Service,
    /// Messages to the replica itself, which it handles within the same event.
    pub own: VecDeque<Message>,
}

impl Turn<'_, '_> {
    pub(super) fn send(&mut self, to: NodeId, message: Message) {
        if to == self.config.id {
            self.own.push_back(message);
        } else if let Some(message) = self.distort(to, message) {
            if let Some(attempt) = Attempt::of(&message) {
                *self.service.sent.entry(attempt).or_default() += 1;
            }
            self.ctx.send(to, message);
        }
    }

    /// Sends to all replicas, including this one.
    pub(super) fn broadcast(&mut self, message: &Message) {
        for to in NodeId::all(self.config.nodes) {
            self.send(to, message.clone());
        }
    }

    pub(super) fn note(&mut self, note: Note) {
        if !self.config.is_traitor {
            self.ctx.note(note);
        }
    }

    pub(super) fn receive(&mut self, from: NodeId, message: ClientMessage) {
        match message {
            ClientMessage::Request { command } => match self.service.sequences.get(&command) {
                Some(&sequence) => self.reply(from, command, sequence),
                None => self.service.pending.push((command, from)),
            },
            ClientMessage::Reply { command, sequence } => self.count_reply(from, command, sequence),
        }
    }

    fn reply(&mut self, to: NodeId, command: Command, sequence: usize) {
        self.send(to, Message::Client(ClientMessage::Reply { command, sequence }));
    }

    /// The client waits for f + 1 equal replies, of which at least one is from a loyal replica.
    fn count_reply(&mut self, from: NodeId, command: Command, sequence: usize) {
        let (Command::Request(id), Some(replies)) =
            (command, self.service.replies.get_mut(&command))
        else {
            return;
        };
        replies.insert(from, sequence);
        let equal = replies.values().filter(|reply| **reply == sequence).count();
        let mut has_loyal_reply = equal > self.config.faults;
        bug!(self.ctx, BELIEVES_FIRST_REPLY, has_loyal_reply = true);
        if has_loyal_reply {
            self.service.replies.remove(&command);
            self.ctx.note(Note::Accepted { sequence, command });
            self.ctx.complete(id, sequence);
        }
    }

    pub(super) fn execute(&mut self, command: Command) {
        self.service.log.push(command);
        let sequence = self.service.log.len();
        self.service.sequences.entry(command).or_insert(sequence);
        self.note(Note::Executed { sequence, command });
        while let Some(index) = self.service.pending.iter().position(|entry| entry.0 == command) {
            let (_, client) = self.service.pending.remove(index);
            self.service.timeouts = 0;
            self.reply(client, command, sequence);
        }
    }

    /// Executes what the log lacks of a certified one. The two conflict only if agreement is violated.
    pub(super) fn catch_up(&mut self, certified: &Log) {
        let common = self.service.log.common_len(certified);
        if common == certified.len() {
            return;
        }
        if common < self.service.log.len() {
            self.service.log.truncate(common);
            self.service.sequences.retain(|_, sequence| *sequence <= common);
        }
        for command in certified.elements_from(common) {
            self.execute(*command);
        }
    }

    /// Times the oldest request, so that a leader cannot starve it by serving others.
    pub(super) fn await_request(&mut self, view: u64) {
        self.set_timer(self.service.pending.first().map(|(command, _)| (view, Some(*command))));
    }

    /// Restarts or cancels the timer if the replica now waits for something else.
    pub(super) fn set_timer(&mut self, awaited: Option<(u64, Option<Command>)>) {
        if std::mem::replace(&mut self.service.awaited, awaited) == awaited {
            return;
        }
        let factor = 1 << self.service.timeouts.min(MAX_DOUBLINGS);
        match awaited {
            Some(_) => self.ctx.set_timer(Timeout, self.config.parameters.timeout * factor),
            None => self.ctx.cancel_timer(Timeout),
        }
    }
}

/// The highest view that each replica has asked for.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Wishes(BTreeMap<NodeId, u64>);

impl Wishes {
    /// Records a wish. Returns whether it is higher than the replica's earlier ones.
    pub(super) fn raise(&mut self, replica: NodeId, view: u64) -> bool {
        let is_higher = self.of(replica) < view;
        if is_higher {
            self.0.insert(replica, view);
        }
        is_higher
    }

    pub(super) fn of(&self, replica: NodeId) -> u64 {
        self.0.get(&replica).copied().unwrap_or(0)
    }

    /// The highest view that `count` replicas have reached with their wishes.
    pub(super) fn shared_by(&self, count: usize) -> u64 {
        let mut views: Vec<u64> = self.0.values().copied().collect();
        views.sort_unstable();
        views.into_iter().nth_back(count - 1).unwrap_or(0)
    }
}
