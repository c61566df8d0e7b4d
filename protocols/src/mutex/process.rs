//! A process that requests the critical section, stays in it for a while, and exits.

use std::fmt;

use serde::Serialize;

use orrery_sim::figure::Combine;
use orrery_sim::{Context, Duration, Labelled, LocalTime, Node, NodeId, Sketch, Start};

use super::cost::Cost;
use super::{Algorithm, Contention, Ctx, Mutex, Parameters};
use super::{central, lamport, maekawa, raymond, ricart_agrawala, suzuki_kasami};
use crate::shared::kit::label;

/// The rules of an algorithm at one process.
pub(super) trait Rules {
    /// The process wants to enter.
    fn request(&mut self, ctx: &mut Ctx<'_, '_>);
    /// A message arrives while the process is in `phase`.
    fn receive(&mut self, from: NodeId, message: Wire, phase: Phase, ctx: &mut Ctx<'_, '_>);
    /// Whether the waiting process may enter.
    fn may_enter(&self) -> bool;
    /// The process leaves the critical section.
    fn exit(&mut self, ctx: &mut Ctx<'_, '_>);
    /// Its part of the figure.
    fn sketch(&self) -> Sketch;
    /// Its open request, if the algorithm grants requests in the order of their timestamps.
    fn stamp(&self) -> Option<Stamp> {
        None
    }
    /// Whether it has the token.
    fn has_token(&self) -> bool {
        false
    }
}

/// The priority of a request: the lower timestamp goes first, and the lower id breaks ties. Prints as `3.n2`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub(super) struct Stamp {
    pub(super) timestamp: u64,
    pub(super) process: NodeId,
}

impl fmt::Display for Stamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.timestamp, self.process)
    }
}

/// Joins the messages and the states of the algorithms. Both are untagged, because a run has only one algorithm.
macro_rules! algorithms {
    ($($name:ident in $file:ident),*) => {
        #[derive(Clone, Debug, PartialEq, Eq, Serialize)]
        #[serde(untagged)]
        pub enum Wire { $($name($file::Message)),* }

        impl fmt::Display for Wire {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                match self { $(Self::$name(message) => message.fmt(f)),* }
            }
        }

        #[derive(Clone, Debug, Serialize)]
        #[serde(untagged)]
        pub(super) enum State { $($name($file::$name)),* }

        impl Process {
            fn initial_state(start: &Start<'_, Mutex>, ctx: &Ctx<'_, '_>) -> State {
                match start.config.algorithm {
                    $(Algorithm::$name => State::$name($file::$name::new(start, ctx))),*
                }
            }

            pub(super) fn rules(&self) -> &dyn Rules {
                match &self.state { $(State::$name(state) => state),* }
            }

            fn rules_mut(&mut self) -> &mut dyn Rules {
                match &mut self.state { $(State::$name(state) => state),* }
            }
        }
    };
}

algorithms! {
    Central in central, Lamport in lamport, RicartAgrawala in ricart_agrawala,
    Maekawa in maekawa, SuzukiKasami in suzuki_kasami, Raymond in raymond
}

impl Wire {
    /// Whether it concerns the request of its receiver. Any other message is about the request of its sender.
    pub(super) const fn is_answer(&self) -> bool {
        use maekawa::Message::{Failed, Inquire, Locked};
        matches!(
            self,
            Self::Central(central::Message::Grant)
                | Self::Lamport(lamport::Message::Ack { .. })
                | Self::RicartAgrawala(ricart_agrawala::Message::Reply)
                | Self::Maekawa(Locked | Failed | Inquire)
                | Self::SuzukiKasami(suzuki_kasami::Message::Privilege { .. })
                | Self::Raymond(raymond::Message::Privilege)
        )
    }
}

#[derive(
    Clone, Copy, Debug, PartialEq, Eq, Serialize, strum::VariantNames, strum::IntoStaticStr,
)]
#[strum(serialize_all = "lowercase")]
pub(super) enum Phase {
    Idle,
    Waiting,
    Critical,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::VariantNames)]
pub enum Timer {
    Request,
    Exit,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::Display)]
pub enum Note {
    Requested,
    /// The request of another process has to wait here.
    #[strum(to_string = "Deferred {requester}")]
    Deferred {
        requester: NodeId,
    },
    Entered,
    Exited,
}

#[derive(Clone, Debug, Serialize)]
pub struct Process {
    #[serde(skip)]
    parameters: Parameters,
    pub(super) phase: Phase,
    entries_left: u32,
    /// The time of its next request under low contention.
    next_turn: Option<LocalTime>,
    pub(super) state: State,
    /// Only the statistics read it.
    #[serde(skip)]
    pub(super) cost: Cost,
}

impl Node for Process {
    type Protocol = Mutex;

    fn on_start(start: Start<'_, Mutex>, ctx: &mut Context<'_, Mutex>) -> Self {
        let parameters = start.config.clone();
        let place = parameters.place(start.id, ctx.node_count());
        if let Some(place) = place {
            match parameters.contention {
                Contention::Low => ctx.set_timer(Timer::Request, parameters.turn * place),
                Contention::High => ctx.set_timer(Timer::Request, parameters.stagger * place),
                Contention::Random => ctx.set_timer_between(Timer::Request, parameters.think),
            }
        }
        let entries_left = place.map_or(0, |_| parameters.entries);
        let state = Self::initial_state(&start, &Ctx::new(ctx));
        Self {
            parameters,
            phase: Phase::Idle,
            entries_left,
            next_turn: None,
            state,
            cost: Cost::default(),
        }
    }

    fn on_message(&mut self, from: NodeId, message: Wire, ctx: &mut Context<'_, Mutex>) {
        let ctx = &mut Ctx::new(ctx);
        let phase = self.phase;
        let answers = u64::from(message.is_answer());
        self.rules_mut().receive(from, message, phase, ctx);
        self.try_to_enter(ctx);
        self.cost.add(answers + ctx.own_messages(), phase);
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_, Mutex>) {
        let ctx = &mut Ctx::new(ctx);
        match timer {
            Timer::Request => self.request(ctx),
            Timer::Exit => self.exit(ctx),
        }
    }

    fn role(&self) -> &'static str {
        self.phase.into()
    }

    fn sketch(&self) -> Option<Sketch> {
        let is_waiting = self.phase == Phase::Waiting;
        Some(self.rules().sketch().curve("waiting processes", Combine::Sum, is_waiting))
    }

    fn label(data: Labelled<'_, Mutex>) -> Option<String> {
        label(data)
    }
}

impl Process {
    fn request(&mut self, ctx: &mut Ctx<'_, '_>) {
        if self.parameters.contention == Contention::Low {
            self.next_turn = Some(ctx.now() + self.parameters.turn * u64::from(ctx.node_count()));
        }
        self.phase = Phase::Waiting;
        ctx.note(Note::Requested);
        self.rules_mut().request(ctx);
        self.cost.add(ctx.own_messages(), self.phase);
        self.try_to_enter(ctx);
    }

    fn try_to_enter(&mut self, ctx: &mut Ctx<'_, '_>) {
        if self.phase == Phase::Waiting && self.rules().may_enter() {
            self.phase = Phase::Critical;
            ctx.note(Note::Entered);
            ctx.set_timer(Timer::Exit, self.parameters.hold);
        }
    }

    fn exit(&mut self, ctx: &mut Ctx<'_, '_>) {
        self.phase = Phase::Idle;
        self.entries_left -= 1;
        ctx.note(Note::Exited);
        self.rules_mut().exit(ctx);
        self.cost.finish(ctx.own_messages());
        if self.entries_left == 0 {
            return;
        }
        if self.parameters.contention == Contention::Random {
            ctx.set_timer_between(Timer::Request, self.parameters.think);
        } else {
            let pause = self.next_turn.map_or(Duration::ZERO, |turn| turn.since(ctx.now()));
            ctx.set_timer(Timer::Request, pause);
        }
    }
}
