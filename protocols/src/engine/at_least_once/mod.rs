//! At-least-once delivery: a sender repeats each message until it is acknowledged, so that the receiver gets
//! it once or more.
//!
//! **Sources:** Bartlett, Scantlebury and Wilkinson, *A note on reliable full-duplex transmission over
//! half-duplex links*, CACM 12(5), 1969 (stop and wait); Saltzer, Reed and Clark, *End-to-end arguments in
//! system design*, 1984. The means are those of geometric distributions: with a loss of *p* each way, an attempt
//! succeeds with probability *s* = (1 − *p*)², so that a message is sent 1 / *s* times and delivered 1 / (1 −
//! *p*) times. With *r* retries at most and *f* = 1 − *s*, it is sent (1 − *f*^(*r*+1)) / (1 − *f*) times.
//!
//! **Kept:** one message at a time, numbered; a retry when a timer is due. **Ours:** a limit on retries, and backoff once the
//! receiver seems to be down. **Left out:** windows, removing duplicates at the receiver.
//!
//! **System model:** messages may be lost, duplicated, delayed and overtaken; nodes do not crash. The means assume that
//! links do not duplicate messages and that `resend` is longer than a round trip.

mod figure;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use strum::VariantNames;

use orrery_sim::internal::{counted, of_count};
use orrery_sim::ledger::Family;
use orrery_sim::registration::{FaultModel, Measurements, NoteEntry, Statistic};
use orrery_sim::{
    Bug, Context, Duration, Labelled, Monitor, Node, NodeId, Registration, Sketch, Start, Step,
    Topology, Violation, Vocabulary, WorldRef, bug, bugs, protocol,
};

use crate::shared::kit::{BILLION, decimal};

use super::mean;

/// Who sends.
const SENDER: NodeId = NodeId(1);
/// Who receives.
const RECEIVER: NodeId = NodeId(2);

/// The sender backs off once a message has needed this many times the mean number of attempts.
const PATIENCE: u64 = 40;
/// The mean that it assumes for its first message: that of a loss of 94 %.
const FIRST_MEAN: u64 = 300;
/// Its wait then doubles after this many attempts.
const DOUBLING: u64 = 64;

/// The faults that it tolerates.
const FAMILIES: [Family; 14] = [
    Family::Pause,
    Family::Partition,
    Family::Hold,
    Family::Intervention,
    Family::Loss,
    Family::Duplication,
    Family::Clock,
    Family::Slow,
    Family::Clog,
    Family::Burst,
    Family::Corruption,
    Family::Delay,
    Family::Bandwidth,
    Family::ClockJump,
];

/// The protocol and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AtLeastOnce;

/// The parameters that a scenario may set.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct Parameters {
    /// How many messages are sent, one after the other.
    pub messages: u64,
    /// The maximum number of retries of a message; unlimited if absent.
    pub retries: Option<u32>,
    /// How long the sender waits for an acknowledgement. It should exceed a round trip, or messages
    /// are resent needlessly.
    pub resend: Duration,
}

impl Default for Parameters {
    fn default() -> Self {
        Self { messages: 100, retries: None, resend: Duration::from_millis(100) }
    }
}

/// The messages, in the order of a run without faults.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Message {
    /// From the sender.
    Data {
        /// Which message, from 1.
        number: u64,
    },
    /// To the sender: the message has arrived.
    Ack {
        /// The number.
        number: u64,
    },
}

/// No acknowledgement has come for a while.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Resend;

/// The notes that nodes report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Note {
    /// The sender gave up on a message after its last retry.
    GaveUp {
        /// The number.
        number: u64,
    },
    /// Every message was acknowledged or given up.
    Finished {
        /// How many were acknowledged.
        acknowledged: u64,
    },
}

protocol!(AtLeastOnce { Config = Parameters, Message = Message, Timer = Resend, Note = Note });

/// Repeats each message until it is acknowledged.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Sender {
    config: Parameters,
    /// The current message, from 1.
    current: u64,
    /// How often it was sent.
    attempts: u32,
    /// How often all messages were sent.
    sends: u64,
    /// How many messages were acknowledged, and the last of them.
    acknowledged: u64,
    last_acknowledged: u64,
}

/// Acknowledges every message.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Receiver {
    /// The number of deliveries, including duplicates.
    deliveries: u64,
    /// The highest number received.
    last: u64,
}

/// One node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Party {
    /// `n1`.
    Sender(Sender),
    /// `n2`.
    Receiver(Receiver),
}

impl Node for Party {
    type Protocol = AtLeastOnce;

    fn on_start(start: Start<'_, AtLeastOnce>, ctx: &mut Context<'_, AtLeastOnce>) -> Self {
        if start.id == SENDER {
            Self::Sender(Sender::begin(start.config.clone(), ctx))
        } else {
            Self::Receiver(Receiver::default())
        }
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, AtLeastOnce>) {
        match (self, message) {
            (Self::Receiver(receiver), Message::Data { number }) => {
                receiver.acknowledge(from, number, ctx);
            }
            (Self::Sender(sender), Message::Ack { number }) => sender.acknowledged(number, ctx),
            (Self::Receiver(_), Message::Ack { .. }) | (Self::Sender(_), Message::Data { .. }) => {}
        }
    }

    fn on_timer(&mut self, Resend: Resend, ctx: &mut Context<'_, AtLeastOnce>) {
        match self {
            Self::Sender(sender) => sender.retry(ctx),
            Self::Receiver(_) => {}
        }
    }

    fn role(&self) -> &'static str {
        match self {
            Self::Sender(_) => "sender",
            Self::Receiver(_) => "receiver",
        }
    }

    fn sketch(&self) -> Option<Sketch> {
        Some(figure::sketch(self))
    }

    fn label(data: Labelled<'_, AtLeastOnce>) -> Option<String> {
        crate::shared::figure::label(data)
    }
}

impl Receiver {
    /// Acknowledges a message, even a duplicate, because the first acknowledgement may have been lost.
    fn acknowledge(&mut self, from: NodeId, number: u64, ctx: &mut Context<'_, AtLeastOnce>) {
        if number <= self.last {
            ctx.probe("delivered-again");
        }
        self.deliveries += 1;
        self.last = self.last.max(number);
        ctx.send(from, Message::Ack { number });
    }
}

impl Sender {
    fn begin(config: Parameters, ctx: &mut Context<'_, AtLeastOnce>) -> Self {
        let mut sender = Self {
            config,
            current: 0,
            attempts: 0,
            sends: 0,
            acknowledged: 0,
            last_acknowledged: 0,
        };
        sender.next(ctx);
        sender
    }

    /// Goes on to the next message, if there is one.
    fn next(&mut self, ctx: &mut Context<'_, AtLeastOnce>) {
        ctx.cancel_timer(Resend);
        self.current += 1;
        self.attempts = 0;
        if self.is_finished() {
            return ctx.note(Note::Finished { acknowledged: self.acknowledged });
        }
        self.attempt(ctx);
    }

    fn attempt(&mut self, ctx: &mut Context<'_, AtLeastOnce>) {
        self.attempts += 1;
        self.sends += 1;
        ctx.send(RECEIVER, Message::Data { number: self.current });
        ctx.set_timer(Resend, self.wait());
    }

    /// Without a limit on retries, a constant wait would fill the run if the receiver is down for good.
    fn wait(&self) -> Duration {
        if self.config.retries.is_some() {
            return self.config.resend;
        }
        let attempts = u64::from(self.attempts);
        let mean = (FIRST_MEAN + self.sends - attempts).div_ceil(self.current);
        let doublings = (attempts.saturating_sub(PATIENCE * mean) / DOUBLING).min(20);
        Duration::from_nanos(self.config.resend.as_nanos().saturating_mul(1 << doublings))
    }

    fn is_finished(&self) -> bool {
        self.config.messages < self.current
    }

    /// An acknowledgement arrived. If it belongs to an earlier message, it is ignored.
    fn acknowledged(&mut self, number: u64, ctx: &mut Context<'_, AtLeastOnce>) {
        if number != self.current {
            return ctx.probe("late-ack");
        }
        self.count_acknowledged(ctx);
    }

    fn count_acknowledged(&mut self, ctx: &mut Context<'_, AtLeastOnce>) {
        self.acknowledged += 1;
        self.last_acknowledged = self.current;
        self.next(ctx);
    }

    /// The acknowledgement is overdue. Either the message or the acknowledgement was lost, and the sender cannot know
    /// which.
    fn retry(&mut self, ctx: &mut Context<'_, AtLeastOnce>) {
        if self.is_finished() {
            return;
        }
        bug!(ctx, SILENCE_IS_ACK, return self.count_acknowledged(ctx));
        let retries = self.attempts - 1;
        let mut is_spent = self.config.retries.is_some_and(|limit| retries >= limit);
        bug!(ctx, ONE_RETRY_TOO_MANY, is_spent &= self.config.retries != Some(retries));
        if is_spent {
            ctx.note(Note::GaveUp { number: self.current });
            return self.next(ctx);
        }
        self.attempt(ctx);
    }
}

use A1 as SILENCE_IS_ACK;
use A2 as ONE_RETRY_TOO_MANY;

bugs! {
    A1: Easy, "the sender treats silence as an acknowledgement and continues",
        breaks ["At Least Once"]
        of "Saltzer, Reed and Clark 1984: only the other end can say that a message arrived",
        found by ["engine/at-least-once"];
    A2: Easy, "the sender counts its first retry as the first attempt, and retries once too often",
        breaks ["Retry Limit"] of "at-least-once delivery, module documentation",
        found by ["engine/retry-limit"];
}

/// The sender, if it is up.
fn sender(world: WorldRef<'_, Party>) -> Option<&Sender> {
    match world.node(SENDER)? {
        Party::Sender(sender) => Some(sender),
        Party::Receiver(_) => None,
    }
}

/// The receiver, if it is up.
fn receiver(world: WorldRef<'_, Party>) -> Option<&Receiver> {
    match world.node(RECEIVER)? {
        Party::Receiver(receiver) => Some(receiver),
        Party::Sender(_) => None,
    }
}

/// At Least Once: every message that the sender considers acknowledged was delivered.
#[derive(Clone, Debug, Default, Serialize)]
pub struct AtLeastOnceRule;

impl Monitor<Party> for AtLeastOnceRule {
    fn name(&self) -> &'static str {
        "At Least Once"
    }

    fn after(
        &mut self,
        step: &Step<AtLeastOnce>,
        world: WorldRef<'_, Party>,
    ) -> Result<(), Violation> {
        let (Some(sender), Some(receiver)) = (sender(world), receiver(world)) else {
            return Ok(());
        };
        // Messages are sent in order, so the highest delivered number covers all acknowledged ones.
        if sender.last_acknowledged <= receiver.last {
            return Ok(());
        }
        Err(Violation {
            rule: "At Least Once",
            source: "At-least-once delivery, module documentation",
            facts: vec![
                format!(
                    "{SENDER} held message {} for acknowledged at {}",
                    sender.last_acknowledged,
                    step.when()
                ),
                format!("the last that {RECEIVER} got was message {}", receiver.last),
            ],
            nodes: vec![SENDER, RECEIVER],
        })
    }
}

/// Retry Limit: no message is sent more often than the first attempt and the allowed retries.
#[derive(Clone, Debug, Serialize)]
pub struct RetryLimit {
    limit: Option<u32>,
}

impl Monitor<Party> for RetryLimit {
    fn name(&self) -> &'static str {
        "Retry Limit"
    }

    fn after(
        &mut self,
        step: &Step<AtLeastOnce>,
        world: WorldRef<'_, Party>,
    ) -> Result<(), Violation> {
        let (Some(limit), Some(sender)) = (self.limit, sender(world)) else { return Ok(()) };
        if u64::from(sender.attempts) <= u64::from(limit) + 1 {
            return Ok(());
        }
        Err(Violation {
            rule: "Retry Limit",
            source: "At-least-once delivery, module documentation",
            facts: vec![
                format!("a message may be sent again {limit} times"),
                format!(
                    "{SENDER} sent message {} for the {}th time at {}",
                    sender.current,
                    sender.attempts,
                    step.when()
                ),
            ],
            nodes: vec![SENDER],
        })
    }

    fn why_not_checked(&self, _world: WorldRef<'_, Party>) -> Option<String> {
        self.limit.is_none().then(|| "`retries` is not set, so there is no limit".into())
    }
}

const STATISTICS: &[Statistic] = &[
    decimal("sends", "how often a message was sent, on average"),
    decimal("deliveries", "how often a message was delivered, on average"),
    decimal(
        "acknowledged",
        "share of the messages that were acknowledged before their retries were spent",
    ),
];

impl Registration for AtLeastOnce {
    type Node = Party;
    type Parameters = Parameters;

    const NAME: &'static str = "at-least-once";
    const SUMMARY: &'static str =
        "a sender repeats each message until it is acknowledged (stop and wait)";
    const VOCABULARY: Option<Vocabulary> = Some(Vocabulary {
        roles: &["sender", "receiver"],
        messages: Message::VARIANTS,
        timers: &["Resend"],
        notes: Note::VARIANTS,
        ..Vocabulary::EMPTY
    });
    const BUGS: &'static [Bug] = &[A1, A2];
    const PROBES: &'static [&'static str] = &["delivered-again", "late-ack"];
    const STATISTICS: &'static [Statistic] = STATISTICS;
    #[rustfmt::skip]
    const INVARIANTS: &'static [(&'static str, &'static str)] = &[
        ("At Least Once", "Every message that the sender considers acknowledged was delivered."),
        ("Retry Limit", "No message is sent more than 1 + `retries` times."),
    ];

    fn set_up(parameters: &Parameters, nodes: u32) -> Result<Vec<Parameters>, String> {
        if nodes != 2 {
            return Err(format!(
                "there are {nodes} nodes: `n1` sends to `n2`, so `nodes` must be 2"
            ));
        }
        if parameters.messages == 0 {
            return Err(String::from("`messages` is 0: send at least 1 message"));
        }
        if parameters.resend == Duration::ZERO {
            return Err(String::from("`resend` is 0s: it needs a positive time, such as `100ms`"));
        }
        Ok(vec![parameters.clone(); nodes as usize])
    }

    fn needed_topology(_parameters: &Parameters) -> Option<Topology> {
        Some(Topology::Clique)
    }

    fn monitors(parameters: &Parameters, _nodes: u32) -> Vec<Box<dyn Monitor<Party>>> {
        vec![Box::new(AtLeastOnceRule), Box::new(RetryLimit { limit: parameters.retries })]
    }

    /// No values for a run that ended before its last message, which would be counted incompletely.
    fn measure(world: WorldRef<'_, Party>, _notes: &[NoteEntry<AtLeastOnce>]) -> Measurements {
        let (Some(sender), Some(receiver)) = (sender(world), receiver(world)) else {
            return vec![];
        };
        if !sender.is_finished() {
            return vec![];
        }
        let per_message = |sum: u64| mean(u128::from(sum), sender.config.messages, BILLION);
        vec![
            ("sends", per_message(sender.sends)),
            ("deliveries", per_message(receiver.deliveries)),
            ("acknowledged", per_message(sender.acknowledged)),
        ]
    }

    fn describe_outcome(
        world: WorldRef<'_, Party>,
        notes: &[NoteEntry<AtLeastOnce>],
    ) -> Vec<String> {
        let mut sentences = vec![];
        match sender(world) {
            Some(sender) => sentences.push(format!(
                "the sender transmits {}, and {}",
                counted(sender.sends, "[copy|copies]"),
                of_count(sender.acknowledged as usize, "[message is|messages are] acknowledged")
            )),
            None => sentences.push("the sender is down".into()),
        }
        let given_up =
            notes.iter().filter(|entry| matches!(entry.note, Note::GaveUp { .. })).count();
        if given_up > 0 {
            sentences.push(of_count(given_up, "[message is|messages are] given up"));
        }
        match receiver(world) {
            Some(receiver) => {
                sentences.push(format!(
                    "the receiver delivers {}",
                    counted(receiver.deliveries, "[copy|copies]")
                ));
                // Messages are numbered from 1, so at most `last` of the deliveries differ.
                let duplicates = receiver.deliveries.saturating_sub(receiver.last);
                if duplicates > 0 {
                    let duplicates =
                        of_count(duplicates as usize, "of them [is a duplicate|are duplicates]");
                    sentences.push(format!("at least {duplicates}"));
                }
            }
            None => sentences.push("the receiver is down".into()),
        }
        sentences
    }

    /// All faults of messages and clocks, and slow or paused nodes. There is no journal, so a crash would lose
    /// everything.
    fn fault_model(_parameters: &Parameters, _nodes: u32) -> FaultModel {
        FaultModel {
            families: FAMILIES.to_vec(),
            down_at_most: 0,
            drift_ppb: 1_000_000_000,
            bears_harsh: false,
        }
    }
}
