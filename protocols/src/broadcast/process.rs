//! A process passes each message through its two layers.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::ops::Range;

use serde::Serialize;

use orrery_sim::figure::{Cell, Combine, Slot, Stage, Tone};
use orrery_sim::{Duration, Labelled, Node, NodeId, OperationId, Sequence, Sketch, Start};

use super::causal::Causal;
use super::diffusion::Diffusion;
use super::fifo::Fifo;
use super::isis::Isis;
use super::lamport::Lamport;
use super::messages::{Id, Message, Note, Operation, Stamp, Transmit};
use super::queue::SendQueue;
use super::sequencer::{SEQUENCER, Sequencer};
use super::{Algorithm, Broadcast, Ctx};

/// Messages that have not left the process. A crash loses them.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Outbox {
    #[serde(skip)]
    send_time: Duration,
    /// Messages to the process itself, which it handles within the same event.
    #[serde(skip)]
    own: VecDeque<Message>,
    pub queue: SendQueue,
    /// How many messages about each broadcast have left. Only the statistics read it.
    #[serde(skip)]
    pub sent: BTreeMap<Id, u64>,
}

impl Outbox {
    pub(super) fn send(&mut self, to: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        if to == ctx.id() {
            self.own.push_back(message);
        } else if self.send_time == Duration::ZERO {
            self.transmit(to, message, ctx);
        } else {
            self.enqueue(to.0..to.0 + 1, message, ctx);
        }
    }

    fn transmit(&mut self, to: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        *self.sent.entry(message.id()).or_default() += 1;
        ctx.send(to, message);
    }

    fn enqueue(&mut self, receivers: Range<u32>, message: Message, ctx: &mut Ctx<'_>) {
        if receivers.is_empty() {
            return;
        }
        if self.queue.is_empty() {
            ctx.set_timer(Transmit, self.send_time);
        }
        self.queue.push(receivers, message);
    }

    /// Best-effort broadcast: one message to each process, including this one.
    pub(super) fn broadcast(&mut self, message: &Message, ctx: &mut Ctx<'_>) {
        if self.send_time == Duration::ZERO {
            for to in NodeId::all(ctx.node_count()) {
                self.send(to, message.clone(), ctx);
            }
        } else {
            let NodeId(own) = ctx.id();
            self.enqueue(1..own, message.clone(), ctx);
            self.own.push_back(message.clone());
            self.enqueue(own + 1..ctx.node_count() + 1, message.clone(), ctx);
        }
    }
}

/// The ordering layer.
#[derive(Clone, Debug, Serialize)]
pub(super) enum Order {
    Any(Option<Id>),
    Fifo(Fifo),
    Causal(Causal),
    Sequencer(Sequencer),
    Lamport(Lamport),
    Isis(Isis),
}

impl Order {
    fn receive(&mut self, from: NodeId, message: Message, outbox: &mut Outbox, ctx: &mut Ctx<'_>) {
        match (self, message) {
            (Self::Any(next), Message::Data { id, .. }) => *next = Some(id),
            (Self::Fifo(fifo), Message::Data { id, .. }) => {
                fifo.pending.insert(id);
            }
            (Self::Causal(causal), Message::Data { id, stamp: Stamp::Vector(vector) }) => {
                causal.pending.insert(id, vector);
            }
            (Self::Sequencer(sequencer), message) => sequencer.receive(&message, outbox, ctx),
            (Self::Lamport(lamport), message) => lamport.receive(from, &message, outbox, ctx),
            (Self::Isis(isis), message) => isis.receive(from, &message, outbox, ctx),
            _ => {}
        }
    }

    /// Removes the next broadcast that may be delivered.
    fn deliver(&mut self, ctx: &Ctx<'_>) -> Option<Id> {
        match self {
            Self::Any(next) => next.take(),
            Self::Fifo(fifo) => fifo.deliver(ctx),
            Self::Causal(causal) => causal.deliver(ctx),
            Self::Sequencer(sequencer) => sequencer.deliver(ctx),
            Self::Lamport(lamport) => lamport.deliver(ctx),
            Self::Isis(isis) => isis.deliver(ctx),
        }
    }
}

#[derive(Clone, Debug, Serialize)]
pub struct Process {
    #[serde(skip)]
    algorithm: Algorithm,
    /// The last broadcast of this process. Its number is 0 before the first.
    last: Id,
    delivered: Sequence<Id>,
    held_back: BTreeSet<Id>,
    pub(super) order: Order,
    pub(super) copies: Diffusion,
    pub(super) outbox: Outbox,
}

impl Process {
    fn receive(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        if let Message::Data { id, stamp } = &message
            && !self.copies.receive(self.algorithm, from, (*id, stamp), &mut self.outbox, ctx)
        {
            return;
        }
        self.order.receive(from, message, &mut self.outbox, ctx);
        while let Some(id) = self.order.deliver(ctx) {
            self.held_back.remove(&id);
            self.delivered.push(id);
            ctx.note(Note::Delivered { id });
        }
    }
}

impl Node for Process {
    type Protocol = Broadcast;

    fn on_start(start: Start<'_, Broadcast>, ctx: &mut Ctx<'_>) -> Self {
        if 0 < start.incarnation {
            ctx.stop();
        }
        let algorithm = start.config.algorithm;
        let order = match algorithm {
            Algorithm::BestEffort | Algorithm::Reliable | Algorithm::Uniform => Order::Any(None),
            Algorithm::Fifo => Order::Fifo(Fifo::default()),
            Algorithm::Causal => Order::Causal(Causal::default()),
            Algorithm::Sequencer => Order::Sequencer(Sequencer::default()),
            Algorithm::Lamport => Order::Lamport(Lamport::default()),
            Algorithm::Isis => Order::Isis(Isis::default()),
        };
        Self {
            algorithm,
            last: Id { sender: start.id, number: 0 },
            delivered: Sequence::default(),
            held_back: BTreeSet::new(),
            order,
            copies: Diffusion::default(),
            outbox: Outbox { send_time: start.config.send_time, ..Outbox::default() },
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        let new = match message {
            Message::Data { id, .. } if !self.copies.knows(id) => Some(id),
            _ => None,
        };
        self.held_back.extend(new);
        self.receive(from, message, ctx);
        while let Some(message) = self.outbox.own.pop_front() {
            self.receive(ctx.id(), message, ctx);
        }
        if let Some(id) = new.filter(|id| self.held_back.contains(id)) {
            ctx.note(Note::HeldBack { id });
        }
    }

    fn on_timer(&mut self, Transmit: Transmit, ctx: &mut Ctx<'_>) {
        if let Some((to, message)) = self.outbox.queue.pop_front() {
            self.outbox.transmit(to, message, ctx);
        }
        if !self.outbox.queue.is_empty() {
            ctx.set_timer(Transmit, self.outbox.send_time);
        }
    }

    fn on_operation(&mut self, operation: OperationId, _: Operation, ctx: &mut Ctx<'_>) {
        self.last.number += 1;
        let id = self.last;
        let stamp = match &mut self.order {
            Order::Causal(causal) => causal.stamp(id),
            Order::Lamport(lamport) => lamport.stamp(),
            _ => Stamp::None,
        };
        ctx.note(Note::Broadcast { id });
        let message = Message::Data { id, stamp };
        for to in ctx.others() {
            self.outbox.send(to, message.clone(), ctx);
        }
        self.on_message(id.sender, message, ctx);
        ctx.complete(operation, id);
    }

    fn role(&self) -> &'static str {
        match (self.algorithm, self.last.sender) {
            (Algorithm::Sequencer, SEQUENCER) => "sequencer",
            _ => "member",
        }
    }

    fn sketch(&self) -> Option<Sketch> {
        let more = (3 < self.held_back.len()).then(|| format!("+{}", self.held_back.len() - 3));
        let held_back = self.held_back.iter().take(3).map(Id::to_string).chain(more);
        let sketch = Sketch::new()
            .column("held back", Cell::list(held_back))
            .strip("delivered", 1..self.delivered.len() as u64 + 1, |position| {
                let id = self.delivered.get(position as usize - 1)?;
                Some(Slot::new(id, Tone::Series(id.sender.0.into()), Stage::Accepted))
            })
            .curve("held back", Combine::Sum, self.held_back.len());
        Some(sketch)
    }

    fn label(data: Labelled<'_, Broadcast>) -> Option<String> {
        Some(match data {
            Labelled::Message(message) => message.to_string(),
            Labelled::Note(Note::Broadcast { id }) => format!("Broadcast {id}"),
            Labelled::Note(Note::HeldBack { id }) => format!("HeldBack {id}"),
            Labelled::Note(Note::Delivered { id }) => format!("Delivered {id}"),
            Labelled::Operation(_) => "Broadcast".into(),
            _ => return None,
        })
    }
}
