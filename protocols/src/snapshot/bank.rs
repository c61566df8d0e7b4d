//! A bank: its transfers, its part of the snapshot, and the collection of all parts.

use std::collections::BTreeMap;

use serde::Serialize;

use orrery_sim::figure::{Cell, Combine, Tone};
use orrery_sim::{Labelled, Node, NodeId, Sketch, Start};

use super::{Algorithm, Ctx, INITIATOR, Parameters, Snapshot, chandy_lamport, lai_yang};
use crate::shared::kit::label;

/// The largest amount of a random transfer.
const LARGEST: u64 = 20;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, strum::Display)]
pub enum Message {
    /// Only Lai-Yang has red transfers. Only the invariants use `number`, which counts the transfers of a channel.
    #[strum(to_string = "Transfer {amount}")]
    Transfer { amount: u64, number: u64, is_red: bool },
    /// Chandy-Lamport: the sender has recorded its state.
    Marker,
    /// Lai-Yang: the sender has recorded its state, after this many transfers on this channel.
    #[strum(to_string = "Control {white} white")]
    Control { white: u64 },
    /// One bank's part of the snapshot, on its way to the initiator.
    #[strum(to_string = "Report {balance} + {in_transit} in transit")]
    Report { balance: u64, in_transit: u64 },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::VariantNames)]
pub enum Timer {
    Transfer,
    Script(usize),
    Snapshot,
    /// Only with bug C6.
    Markers,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, strum::Display)]
pub enum Note {
    #[strum(to_string = "Debited {amount} for {receiver}")]
    Debited { receiver: NodeId, number: u64, amount: u64 },
    #[strum(to_string = "Credited {amount} from {sender}")]
    Credited { sender: NodeId, number: u64, amount: u64 },
    #[strum(to_string = "Recorded balance {balance}")]
    Recorded { balance: u64 },
    #[strum(to_string = "InTransit {amount} from {sender}")]
    InTransit { sender: NodeId, number: u64, amount: u64 },
    #[strum(to_string = "Collected {balances} + {in_transit} in transit = {total}")]
    Collected { balances: u64, in_transit: u64, total: u64 },
}

/// The channels to and from one neighbour.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Channel {
    /// The number of transfers to the neighbour.
    pub(super) sent: u64,
    /// Lai-Yang: how many white transfers have arrived.
    pub(super) white_received: u64,
    /// Lai-Yang: how many the neighbour has announced.
    pub(super) white_expected: Option<u64>,
    /// The recorded state of the incoming channel.
    in_transit: u64,
    /// Whether that state is complete.
    pub(super) is_closed: bool,
}

/// The reports that have reached the initiator.
#[derive(Clone, Copy, Debug, Default, Serialize)]
pub(super) struct Sum {
    pub(super) banks: u32,
    pub(super) balances: u64,
    pub(super) in_transit: u64,
}

#[derive(Clone, Debug, Default, Serialize)]
pub struct Bank {
    #[serde(skip)]
    parameters: Parameters,
    balance: u64,
    transfers_left: u32,
    /// Its balance in the snapshot.
    pub(super) recorded: Option<u64>,
    pub(super) channels: BTreeMap<NodeId, Channel>,
    /// The neighbour that made it record. Reports follow these links to the initiator.
    pub(super) parent: Option<NodeId>,
    has_reported: bool,
    pub(super) sum: Sum,
}

impl Node for Bank {
    type Protocol = Snapshot;

    fn on_start(start: Start<'_, Snapshot>, ctx: &mut Ctx<'_>) -> Self {
        let parameters = start.config.clone();
        if start.id == INITIATOR {
            ctx.set_timer(Timer::Snapshot, parameters.snapshot_at);
        }
        for (place, payment) in parameters.script.iter().enumerate() {
            if payment.from == start.id {
                ctx.set_timer(Timer::Script(place), payment.at);
            }
        }
        let channels = ctx.neighbours().map(|id| (id, Channel::default())).collect();
        let (balance, transfers_left) = (parameters.balance.into(), parameters.transfers);
        let bank = Self { parameters, balance, transfers_left, channels, ..Self::default() };
        bank.plan_transfer(ctx);
        bank
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            Message::Transfer { amount, number, is_red } => {
                let was_in_transit = match self.parameters.algorithm {
                    Algorithm::ChandyLamport => chandy_lamport::on_transfer(self, from, ctx),
                    Algorithm::LaiYang => lai_yang::on_transfer(self, from, is_red, ctx),
                };
                self.balance += amount;
                ctx.note(Note::Credited { sender: from, number, amount });
                if was_in_transit {
                    self.channel(from).in_transit += amount;
                    ctx.note(Note::InTransit { sender: from, number, amount });
                }
            }
            Message::Marker => chandy_lamport::on_marker(self, from, ctx),
            Message::Control { white } => lai_yang::on_control(self, from, white, ctx),
            Message::Report { balance, in_transit } => self.collect(balance, in_transit, ctx),
        }
        self.report_if_complete(ctx);
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        match timer {
            Timer::Transfer => {
                let place = ctx.below(self.channels.len() as u64) as usize;
                if let Some(to) = self.channels.keys().nth(place).copied() {
                    self.transfer(to, 1 + ctx.below(LARGEST), ctx);
                }
                self.transfers_left -= 1;
                self.plan_transfer(ctx);
            }
            Timer::Script(place) => {
                let payment = self.parameters.script[place];
                self.transfer(payment.to, payment.amount.into(), ctx);
            }
            Timer::Snapshot => {
                self.record(None, ctx);
                self.report_if_complete(ctx);
            }
            Timer::Markers => chandy_lamport::send_markers(ctx),
        }
    }

    fn role(&self) -> &'static str {
        match self.recorded {
            None => "unrecorded",
            Some(_) if self.has_reported => "recorded",
            Some(_) => "recording",
        }
    }

    fn sketch(&self) -> Option<Sketch> {
        let state = |channel: &Channel| match self.recorded {
            None => Tone::Faint.on('-'),
            Some(_) if channel.is_closed => Tone::Good.on(channel.in_transit),
            Some(_) => Tone::Warning.on(format!("{}..", channel.in_transit)),
        };
        let sketch = Sketch::new()
            .column("balance", self.balance)
            .column("recorded", Cell::or_dash(self.recorded))
            .beliefs(
                "in transit from",
                self.channels.iter().map(|(id, channel)| (*id, state(channel))),
            );
        Some(sketch.curve("money in banks", Combine::Sum, self.balance))
    }

    fn label(data: Labelled<'_, Snapshot>) -> Option<String> {
        match data {
            Labelled::Message(red @ Message::Transfer { is_red: true, .. }) => {
                Some(format!("{red}, red"))
            }
            Labelled::Timer(Timer::Script(place)) => Some(format!("Script entry {}", place + 1)),
            _ => label(data),
        }
    }
}

impl Bank {
    pub(super) fn channel(&mut self, neighbour: NodeId) -> &mut Channel {
        self.channels.entry(neighbour).or_default()
    }

    fn plan_transfer(&self, ctx: &mut Ctx<'_>) {
        if 0 < self.transfers_left && !self.channels.is_empty() {
            ctx.set_timer_between(Timer::Transfer, self.parameters.think);
        }
    }

    fn transfer(&mut self, receiver: NodeId, amount: u64, ctx: &mut Ctx<'_>) {
        let amount = amount.min(self.balance);
        if amount == 0 {
            return;
        }
        self.balance -= amount;
        self.channel(receiver).sent += 1;
        let number = self.channel(receiver).sent;
        let is_red = self.parameters.algorithm == Algorithm::LaiYang && self.recorded.is_some();
        ctx.note(Note::Debited { receiver, number, amount });
        ctx.send(receiver, Message::Transfer { amount, number, is_red });
    }

    /// Records the balance and tells the neighbours, unless it has done so before.
    pub(super) fn record(&mut self, parent: Option<NodeId>, ctx: &mut Ctx<'_>) {
        if self.recorded.is_some() {
            return;
        }
        (self.recorded, self.parent) = (Some(self.balance), parent);
        ctx.note(Note::Recorded { balance: self.balance });
        match self.parameters.algorithm {
            Algorithm::ChandyLamport => chandy_lamport::on_recorded(ctx),
            Algorithm::LaiYang => lai_yang::on_recorded(self, ctx),
        }
    }

    fn report_if_complete(&mut self, ctx: &mut Ctx<'_>) {
        let Some(balance) = self.recorded else { return };
        if !self.has_reported && self.channels.values().all(|channel| channel.is_closed) {
            self.has_reported = true;
            self.collect(
                balance,
                self.channels.values().map(|channel| channel.in_transit).sum(),
                ctx,
            );
        }
    }

    fn collect(&mut self, balance: u64, in_transit: u64, ctx: &mut Ctx<'_>) {
        if let Some(parent) = self.parent.filter(|_| ctx.id() != INITIATOR) {
            return ctx.send(parent, Message::Report { balance, in_transit });
        }
        let (balances, in_transit) =
            (self.sum.balances + balance, self.sum.in_transit + in_transit);
        self.sum = Sum { banks: self.sum.banks + 1, balances, in_transit };
        if self.sum.banks == ctx.node_count() {
            ctx.note(Note::Collected { balances, in_transit, total: balances + in_transit });
        }
    }
}
