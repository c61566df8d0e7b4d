//! The scheduler. It holds the message buffer, and decides which process takes the next step and what it receives.

use std::collections::VecDeque;

use serde::Serialize;

use orrery_sim::{Context, NodeId};

use super::configuration::{Configuration, Envelope, Event};
use super::consensus::PROCESSES;
use super::node::{Flp, Message, Note};

/// The largest number of configurations to search for one that stays bivalent. Six were always enough.
const MAX_CONFIGURATIONS: usize = 4000;

/// The leader that the failure detectors name when they are reliable.
pub(crate) const LEADER: NodeId = NodeId(1);

/// The scheduler of all steps.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Scheduler {
    /// The states of the processes, as the scheduler knows them, and the messages that it holds.
    pub configuration: Configuration,
    /// Whether it still works against a decision.
    pub is_adversary: bool,
    /// The number of steps so far.
    pub steps: u64,
    /// The number of steps for which it prevents a decision.
    until: u64,
    /// The process whose turn it is. Each process in turn receives its oldest waiting message.
    turn: usize,
    /// The steps until that turn is over.
    schedule: VecDeque<Event>,
    /// The step that is being taken.
    current: Option<Event>,
    /// How long the message that waited longest had to wait, in steps.
    pub longest_wait: u64,
    /// How often a turn had to wait for another step.
    pub postponed: u64,
}

impl Scheduler {
    /// A scheduler that prevents a decision for this many steps.
    pub fn new(configuration: Configuration, until: u64) -> Self {
        Self {
            configuration,
            is_adversary: true,
            steps: 0,
            until,
            turn: 0,
            schedule: VecDeque::new(),
            current: None,
            longest_wait: 0,
            postponed: 0,
        }
    }

    /// The process has taken its step and sent this.
    pub(super) fn stepped(
        &mut self,
        sends: Vec<(NodeId, super::Content)>,
        ctx: &mut Context<'_, Flp>,
    ) {
        let Some(event) = self.current.take() else { return };
        let mut process = self.configuration.processes[event.process.index()].clone();
        if process.take_step(event.from, event.content) != sends {
            // A restart or a duplicate has made the scheduler's copy of the processes wrong, so it can plan no further step.
            self.is_adversary = false;
            return ctx.note(Note::Halted { steps: self.steps });
        }
        self.steps += 1;
        let configuration = &mut self.configuration;
        let received = configuration.buffer.iter().find(|it| Event::receipt(it) == event);
        let waited = received.map_or(0, |envelope| self.steps - envelope.since);
        self.longest_wait = self.longest_wait.max(waited);
        configuration.remove(&event);
        configuration.processes[event.process.index()] = process;
        let since = self.steps;
        let envelope = |(to, content)| Envelope { to, from: event.process, content, since };
        configuration.buffer.extend(sends.into_iter().map(envelope));
        self.go_on(ctx);
    }

    /// Starts the next step, until all have decided.
    pub(super) fn go_on(&mut self, ctx: &mut Context<'_, Flp>) {
        if self.is_adversary && self.steps == self.until {
            self.give_up(Note::Released { steps: self.steps }, ctx);
        }
        if self.configuration.processes.iter().all(|process| process.decided.is_some()) {
            return;
        }
        let event = match self.schedule.pop_front() {
            Some(event) => event,
            None => self.next_turn(ctx),
        };
        self.current = Some(event);
        ctx.send(event.process, Message::Step { from: event.from, content: event.content });
    }

    /// The next process receives what it is due: immediately, or, while the scheduler is an adversary, after steps of
    /// others that keep both values possible.
    fn next_turn(&mut self, ctx: &mut Context<'_, Flp>) -> Event {
        let due = self.configuration.due(NodeId::from_index(self.turn));
        self.turn = (self.turn + 1) % PROCESSES;
        if !self.is_adversary {
            return due;
        }
        let Some(schedule) = self.configuration.postpone(&due, MAX_CONFIGURATIONS) else {
            self.give_up(Note::Lost { steps: self.steps }, ctx);
            return self.configuration.due(due.process);
        };
        if 1 < schedule.len() {
            self.postponed += 1;
            ctx.note(Note::Postponed { process: due.process, by: schedule.len() as u64 - 1 });
        }
        self.schedule = schedule.into();
        self.schedule.pop_front().unwrap_or(due)
    }

    /// From now on, the scheduler is fair and the failure detectors are reliable.
    fn give_up(&mut self, note: Note, ctx: &mut Context<'_, Flp>) {
        self.is_adversary = false;
        self.schedule.clear();
        self.configuration.leader = Some(LEADER);
        ctx.note(note);
    }
}
