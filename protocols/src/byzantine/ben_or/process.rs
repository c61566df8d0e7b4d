//! The two phases of a round.

use std::collections::BTreeMap;

use serde::Serialize;
use strum::VariantNames;

use orrery_sim::figure::{Cell, Combine, Slot, Stage, Tone};
use orrery_sim::{Context, Labelled, Node, NodeId, Sketch, Start, bug};

use super::{BenOr, Config};
use crate::byzantine::bugs::{DECIDES_TOO_EARLY, NEVER_ADOPTS};

type Ctx<'a> = Context<'a, BenOr>;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, VariantNames)]
pub enum Message {
    /// The paper's (1, r, v).
    Report { round: usize, value: u8 },
    /// The paper's (2, r, v, D), or (2, r, ?) without a value.
    Proposal { round: usize, value: Option<u8> },
}

/// Only loyal processes report notes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, VariantNames)]
pub enum Note {
    Flipped { round: usize, value: u8 },
    Decided { round: usize, value: u8 },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
enum Phase {
    Report,
    Proposal,
}

#[derive(Clone, Debug, Serialize)]
pub struct Process {
    #[serde(skip)]
    config: Config,
    /// The value with which it began each round.
    values: Vec<u8>,
    phase: Phase,
    /// The messages of the current phase and of later ones.
    received: BTreeMap<(usize, Phase), BTreeMap<NodeId, Option<u8>>>,
    has_decided: bool,
}

impl Process {
    /// Enters a phase and sends its message to all. A traitor draws a value for each receiver, or sends nothing.
    fn enter(&mut self, phase: Phase, value: Option<u8>, ctx: &mut Ctx<'_>) {
        if phase == Phase::Report {
            self.values.extend(value);
        }
        let round = self.values.len();
        self.phase = phase;
        self.received.entry((round, phase)).or_default().insert(ctx.id(), value);
        for to in ctx.others() {
            let value = match self.config.is_traitor.then(|| ctx.below(5)) {
                None => value,
                Some(4) => continue,
                Some(draw) => Some(draw as u8 % 2),
            };
            match (phase, value) {
                (Phase::Report, Some(value)) => ctx.send(to, Message::Report { round, value }),
                _ => ctx.send(to, Message::Proposal { round, value }),
            }
        }
    }

    /// Ends each phase for which n − t messages have arrived.
    fn advance(&mut self, ctx: &mut Ctx<'_>) {
        while !self.has_decided {
            let key = (self.values.len(), self.phase);
            let votes = &self.received[&key];
            if votes.len() < self.config.awaited {
                return;
            }
            let tally =
                |value| (votes.values().filter(|vote| **vote == Some(value)).count(), value);
            let (count, value) = tally(0_u8).max(tally(1));
            self.received.remove(&key);
            match self.phase {
                Phase::Report => self.enter(
                    Phase::Proposal,
                    (self.config.to_propose <= count).then_some(value),
                    ctx,
                ),
                Phase::Proposal => self.end_round(count, value, ctx),
            }
        }
    }

    /// Decides, adopts or flips a coin, depending on how many processes proposed `value`.
    fn end_round(&mut self, count: usize, mut value: u8, ctx: &mut Ctx<'_>) {
        let round = self.values.len();
        let mut adopts = count >= self.config.to_adopt;
        let mut decides = count >= self.config.to_decide;
        bug!(ctx, DECIDES_TOO_EARLY, decides |= adopts);
        bug!(ctx, NEVER_ADOPTS, adopts = false);
        let mut note = None;
        if decides {
            self.has_decided = true;
            note = Some(Note::Decided { round, value });
        } else if !adopts {
            value = ctx.below(2) as u8;
            note = Some(Note::Flipped { round, value });
        }
        if let Some(note) = note
            && !self.config.is_traitor
        {
            ctx.note(note);
        }
        self.enter(Phase::Report, Some(value), ctx);
        if self.has_decided {
            // All loyal processes will propose and decide this value in the next round, so this one need not wait.
            self.enter(Phase::Proposal, Some(value), ctx);
        }
    }
}

impl Node for Process {
    type Protocol = BenOr;

    fn on_start(start: Start<'_, BenOr>, ctx: &mut Ctx<'_>) -> Self {
        if 0 < start.incarnation {
            ctx.stop();
        }
        let mut process = Self {
            config: start.config.clone(),
            values: vec![],
            phase: Phase::Report,
            received: BTreeMap::new(),
            has_decided: false,
        };
        process.enter(Phase::Report, Some(start.config.input), ctx);
        process.advance(ctx);
        process
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        let (key, value) = match message {
            Message::Report { round, value } => ((round, Phase::Report), Some(value)),
            Message::Proposal { round, value } => ((round, Phase::Proposal), value),
        };
        if !self.has_decided && (self.values.len(), self.phase) <= key {
            self.received.entry(key).or_default().entry(from).or_insert(value);
            self.advance(ctx);
        }
    }

    fn on_timer(&mut self, (): (), _ctx: &mut Ctx<'_>) {}

    fn role(&self) -> &'static str {
        match (self.config.is_traitor, self.has_decided) {
            (true, _) => "traitor",
            (_, true) => "decided",
            _ => "undecided",
        }
    }

    fn sketch(&self) -> Option<Sketch> {
        let decision = self.values.last().filter(|_| self.role() == "decided");
        let sketch = Sketch::new().curve("decided", Combine::Sum, decision.is_some());
        let sketch = sketch.column("decision", Cell::or_dash(decision));
        Some(sketch.strip("value by round", 1..self.values.len() as u64 + 1, |round| {
            let value = self.values[round as usize - 1];
            Some(Slot::new(value, Tone::Series(value.into()), Stage::Accepted))
        }))
    }

    fn label(data: Labelled<'_, BenOr>) -> Option<String> {
        let (kind, round, value) = match data {
            Labelled::Message(&Message::Report { round, value }) => ("Report", round, Some(value)),
            Labelled::Message(&Message::Proposal { round, value }) => ("Proposal", round, value),
            Labelled::Note(&Note::Flipped { round, value }) => ("Flipped", round, Some(value)),
            Labelled::Note(&Note::Decided { round, value }) => ("Decided", round, Some(value)),
            _ => return None,
        };
        Some(format!("{kind} {} in r{round}", value.map_or('?', |value| char::from(b'0' + value))))
    }
}
