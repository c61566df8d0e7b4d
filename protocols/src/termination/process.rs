//! A process of a diffusing computation. Only an active process sends work, and only work makes a process active.

use serde::Serialize;

use orrery_sim::figure::Combine;
use orrery_sim::{DurationRange, Labelled, Node, NodeId, Sketch, Start};

use super::dijkstra_scholten::DijkstraScholten;
use super::safra::{Colour, Safra};
use super::{Algorithm, Ctx, INITIATOR, Termination};
use crate::shared::kit::label;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, strum::Display)]
pub enum Message {
    /// A basic message, which causes `budget` further ones. The detectors do not read that number.
    Work { budget: u64 },
    /// Dijkstra-Scholten: acknowledges one basic message.
    Signal,
    /// Safra: the sum of the counters so far, and whether it can be trusted.
    #[strum(to_string = "Token {colour}, count {sum}")]
    Token { sum: i64, colour: Colour },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Compute;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, strum::Display)]
pub enum Note {
    Passive,
    #[strum(to_string = "Engaged by {parent}")]
    Engaged {
        parent: NodeId,
    },
    #[strum(to_string = "Disengaged from {parent}")]
    Disengaged {
        parent: NodeId,
    },
    #[strum(to_string = "Inconclusive round: {colour}, count {sum}")]
    Inconclusive {
        sum: i64,
        colour: Colour,
    },
    Terminated,
}

#[derive(Clone, Debug, Serialize)]
#[serde(untagged)]
enum Detector {
    Tree(DijkstraScholten),
    Ring(Safra),
}

#[derive(Clone, Debug, Serialize)]
pub struct Process {
    #[serde(skip)]
    think: DurationRange,
    pub(super) is_active: bool,
    /// How many basic messages it will still cause.
    budget: u64,
    pub(super) sent: i64,
    pub(super) received: i64,
    pub(super) has_announced: bool,
    detector: Detector,
}

impl Node for Process {
    type Protocol = Termination;

    fn on_start(start: Start<'_, Termination>, ctx: &mut Ctx<'_>) -> Self {
        let detector = match start.config.algorithm {
            Algorithm::DijkstraScholten => Detector::Tree(DijkstraScholten::default()),
            Algorithm::Safra => Detector::Ring(Safra::default()),
        };
        let mut process = Self {
            think: start.config.think,
            is_active: false,
            budget: 0,
            sent: 0,
            received: 0,
            has_announced: false,
            detector,
        };
        if start.id == INITIATOR {
            process.activate(start.config.work.into(), ctx);
        }
        process
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        if let Message::Work { budget } = message {
            self.received += 1;
            self.activate(budget, ctx);
        }
        match &mut self.detector {
            Detector::Tree(tree) => tree.on_message(from, message, ctx),
            Detector::Ring(ring) => ring.on_message(message, ctx),
        }
        self.detect(ctx);
    }

    fn on_timer(&mut self, Compute: Compute, ctx: &mut Ctx<'_>) {
        if 0 < self.budget {
            let place = ctx.below(ctx.neighbours().count().max(1) as u64) as usize;
            let budget = ctx.below(self.budget);
            self.budget -= budget + 1;
            self.sent += 1;
            ctx.send(ctx.neighbours().nth(place).unwrap_or(ctx.id()), Message::Work { budget });
        }
        if 0 < self.budget {
            return ctx.set_timer_between(Compute, self.think);
        }
        self.is_active = false;
        ctx.note(Note::Passive);
        self.detect(ctx);
    }

    fn role(&self) -> &'static str {
        if self.is_active { "active" } else { "passive" }
    }

    fn sketch(&self) -> Option<Sketch> {
        let sketch = Sketch::new().column("sent", self.sent).column("received", self.received);
        let sketch = sketch.curve("active processes", Combine::Sum, self.is_active);
        Some(match &self.detector {
            Detector::Tree(tree) => tree.sketch(sketch, self.sent),
            Detector::Ring(ring) => ring.sketch(sketch),
        })
    }

    fn label(data: Labelled<'_, Termination>) -> Option<String> {
        label(data)
    }
}

impl Process {
    fn activate(&mut self, budget: u64, ctx: &mut Ctx<'_>) {
        self.budget += budget;
        if !self.is_active {
            self.is_active = true;
            ctx.set_timer_between(Compute, self.think);
        }
    }

    fn detect(&mut self, ctx: &mut Ctx<'_>) {
        if self.is_active || self.has_announced {
            return;
        }
        self.has_announced = match &mut self.detector {
            Detector::Tree(tree) => tree.while_passive(self.sent, ctx),
            Detector::Ring(ring) => ring.while_passive(self.sent - self.received, ctx),
        };
        if self.has_announced {
            ctx.note(Note::Terminated);
        }
    }
}
