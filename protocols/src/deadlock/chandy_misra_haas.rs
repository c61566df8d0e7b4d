//! A process that waits for others, and the probes that follow its waits.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;

use orrery_sim::figure::{Cell, Combine};
use orrery_sim::{Context, Labelled, Node, NodeId, Sketch, Start, bug, bugs};

use super::{Deadlock, Parameters};
use crate::shared::kit::{label, successor};

type Ctx<'a> = Context<'a, Deadlock>;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, strum::Display)]
pub enum Message {
    Request,
    Reply,
    /// The paper's probe(i, j, k), where j and k are the ends of the link. `wait` numbers the waits of the initiator.
    #[strum(to_string = "Probe of {initiator}, wait {wait}")]
    Probe {
        initiator: NodeId,
        wait: u64,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::VariantNames)]
pub enum Timer {
    Request,
    Script(usize),
    Patience,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, strum::Display)]
pub enum Note {
    Blocked,
    Unblocked,
    /// A probe came along an edge that no longer exists.
    #[strum(to_string = "Discarded the probe of {initiator}")]
    Discarded {
        initiator: NodeId,
    },
    Deadlocked,
}

#[derive(Clone, Debug, Default, Serialize)]
pub struct Process {
    #[serde(skip)]
    parameters: Parameters,
    random_waits: u32,
    /// The number of its latest wait.
    wait: u64,
    /// Its outgoing edges. A reply may already be in flight.
    waits_for: BTreeSet<NodeId>,
    /// Its incoming edges: the processes whose requests it has not answered.
    pub(super) unanswered: BTreeSet<NodeId>,
    /// The initiators whose probes it has forwarded, each with the number of its wait.
    dependent: BTreeMap<NodeId, u64>,
    pub(super) is_deadlocked: bool,
}

impl Node for Process {
    type Protocol = Deadlock;

    fn on_start(start: Start<'_, Deadlock>, ctx: &mut Ctx<'_>) -> Self {
        let mut process = Self { parameters: start.config.clone(), ..Self::default() };
        for (place, wait) in start.config.script.iter().enumerate() {
            if wait.from == start.id {
                ctx.set_timer(Timer::Script(place), wait.at);
            }
        }
        if start.config.cycle {
            process.block(&[successor(start.id, ctx.node_count())], ctx);
        }
        process.plan_wait(ctx);
        process
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Request if self.is_blocked() => _ = self.unanswered.insert(from),
            Message::Request => ctx.send(from, Message::Reply),
            Message::Reply => self.on_reply(from, ctx),
            Message::Probe { initiator, wait } => self.on_probe(from, initiator, wait, ctx),
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        match timer {
            Timer::Patience => self.send_probes(ctx.id(), self.wait, ctx),
            _ if self.is_blocked() => {}
            Timer::Request => {
                self.random_waits += 1;
                let neighbours: Vec<NodeId> = ctx.neighbours().collect();
                let mut draw = || neighbours[ctx.below(neighbours.len() as u64) as usize];
                self.block(&[draw(), draw()], ctx);
            }
            Timer::Script(place) => self.block(&self.parameters.script[place].to.clone(), ctx),
        }
    }

    fn role(&self) -> &'static str {
        match (self.is_deadlocked, self.is_blocked()) {
            (true, _) => "deadlocked",
            (false, true) => "blocked",
            (false, false) => "running",
        }
    }

    fn sketch(&self) -> Option<Sketch> {
        let sketch = Sketch::new().column("probes of", Cell::list(self.dependent.keys()));
        let sketch = sketch.curve("blocked processes", Combine::Sum, self.is_blocked());
        Some(sketch.edges("waits for", self.waits_for.iter().copied()))
    }

    fn label(data: Labelled<'_, Deadlock>) -> Option<String> {
        match data {
            Labelled::Timer(Timer::Script(place)) => Some(format!("Script entry {}", place + 1)),
            _ => label(data),
        }
    }
}

impl Process {
    fn is_blocked(&self) -> bool {
        !self.waits_for.is_empty()
    }

    fn plan_wait(&self, ctx: &mut Ctx<'_>) {
        if self.random_waits < self.parameters.waits && 1 < ctx.node_count() {
            ctx.set_timer_between(Timer::Request, self.parameters.think);
        }
    }

    /// One round of probes for each wait is enough: the process that closes a cycle finds it.
    fn block(&mut self, others: &[NodeId], ctx: &mut Ctx<'_>) {
        self.wait += 1;
        self.waits_for.extend(others);
        ctx.note(Note::Blocked);
        for to in &self.waits_for {
            ctx.send(*to, Message::Request);
        }
        ctx.set_timer(Timer::Patience, self.parameters.patience);
    }

    fn on_reply(&mut self, from: NodeId, ctx: &mut Ctx<'_>) {
        if !self.waits_for.remove(&from) || self.is_blocked() {
            return;
        }
        self.dependent.clear();
        ctx.note(Note::Unblocked);
        ctx.cancel_timer(Timer::Patience);
        for to in std::mem::take(&mut self.unanswered) {
            ctx.send(to, Message::Reply);
        }
        self.plan_wait(ctx);
    }

    fn send_probes(&self, initiator: NodeId, wait: u64, ctx: &mut Ctx<'_>) {
        for to in &self.waits_for {
            ctx.send(*to, Message::Probe { initiator, wait });
            bug!(ctx, PROBES_ONE_EDGE, break);
        }
    }

    /// A blocked process accepts a probe if it has not answered the sender's request. It forwards each probe once.
    fn on_probe(&mut self, from: NodeId, initiator: NodeId, wait: u64, ctx: &mut Ctx<'_>) {
        let mut has_edge = self.unanswered.contains(&from);
        bug!(ctx, ACCEPTS_STALE_PROBE, has_edge = true);
        if !self.is_blocked() || !has_edge {
            ctx.note(Note::Discarded { initiator });
        } else if initiator == ctx.id() {
            if wait == self.wait && !self.is_deadlocked {
                self.is_deadlocked = true;
                ctx.note(Note::Deadlocked);
            }
        } else if self.dependent.get(&initiator).is_none_or(|seen| *seen < wait) {
            self.dependent.insert(initiator, wait);
            self.send_probes(initiator, wait, ctx);
        }
    }
}

use C28 as ACCEPTS_STALE_PROBE;
use C29 as PROBES_ONE_EDGE;

bugs! {
    C28: Easy, "Chandy-Misra-Haas accepts a probe from a process whose request it has answered",
        breaks ["No Phantom Deadlock"] of "Chandy, Misra and Haas 1983",
        found by ["deadlock/phantom", "deadlock/chaos"];
    C29: Easy, "Chandy-Misra-Haas sends a probe along only one of several outgoing edges",
        breaks ["Every Cycle Detected"] of "Chandy, Misra and Haas 1983",
        found by ["deadlock/chaos"];
}
