//! A node: primary, follower or client, and which rule handles what.

use serde::Serialize;

use orrery_sim::{Context, Duration, Labelled, Law, Node, NodeId, Sketch, Start, protocol};

use crate::shared::clocks::Hybrid;

use super::client::Client;
use super::message::{Body, Message};
use super::stamps::{Event, Stamps};
use super::store::{Follower, Primary};

/// The store with its clocks, and its registration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sessions;

/// The configuration of a node. [`Parameters`](super::Parameters) explains the fields.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Settings {
    /// The number of followers, which come after n1.
    pub followers: u32,
    /// Pause of a client between two operations.
    pub think: Law,
    /// How often the primary sends entries.
    pub replicate: Duration,
    /// How long a client waits before it asks again.
    pub retry: Duration,
}

/// Timers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::VariantNames)]
pub enum Timer {
    /// Followers get what they lack.
    Replicate,
    /// The client's next operation begins.
    Next,
    /// The client's operation has not been answered.
    Retry,
}

/// The notes that nodes report.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::VariantNames)]
pub enum Note {
    /// Something happened at a process.
    Happened {
        /// The event that sent the message, if this is its arrival.
        cause: Option<Event>,
        /// The stamps that the clocks give it.
        stamps: Box<Stamps>,
        /// The reading of the wall clock, in nanoseconds.
        physical: i64,
    },
    /// A client knows that its write took effect.
    Wrote {
        /// The value.
        value: u64,
        /// Its time.
        token: Hybrid,
    },
    /// A client asks a follower.
    Asks {
        /// Number of the read.
        read: u64,
    },
    /// A client's read is answered.
    Read {
        /// Number of the read.
        read: u64,
        /// By whom.
        at: NodeId,
        /// What it found.
        value: u64,
    },
    /// A follower delays a read until it has reached the token.
    Waits {
        /// The reader.
        reader: NodeId,
        /// The token that it waits for.
        token: Hybrid,
    },
}

protocol!(Sessions { Config = Settings, Message = Message, Timer = Timer, Note = Note });

/// The role of a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) enum Role {
    /// Puts writes in order.
    Primary(Primary),
    /// Applies them later, and is read.
    Follower(Follower),
    /// Writes and reads.
    Client(Client),
}

/// One node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Process {
    pub(super) settings: Settings,
    /// The stamps of its last event.
    pub(super) stamps: Stamps,
    pub(super) role: Role,
}

/// The node that orders writes.
pub(super) const PRIMARY: NodeId = NodeId(1);

impl Node for Process {
    type Protocol = Sessions;

    fn on_start(start: Start<'_, Sessions>, ctx: &mut Context<'_, Sessions>) -> Self {
        let settings = start.config.clone();
        let role = if start.id == PRIMARY {
            ctx.set_timer(Timer::Replicate, settings.replicate);
            Role::Primary(Primary::new(settings.followers))
        } else if start.id.0 <= 1 + settings.followers {
            Role::Follower(Follower::default())
        } else {
            let pause = ctx.draw(&settings.think);
            ctx.set_timer(Timer::Next, pause);
            Role::Client(Client::default())
        };
        Self { settings, stamps: Stamps::new(start.id), role }
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Context<'_, Sessions>) {
        self.stamps.happen(Some(&message.stamps), ctx);
        match message.body {
            Body::Write { value } => self.on_write(from, value, ctx),
            Body::Written { value, token } => self.on_written(value, token, ctx),
            Body::Append { before, entries } => self.on_append(from, before, entries, ctx),
            Body::Applied { count } => self.on_applied(from, count),
            Body::Read { read, token } => self.on_read(from, read, token, ctx),
            Body::Found { read, value, token } => self.on_found(from, (read, value), token, ctx),
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Context<'_, Sessions>) {
        self.stamps.happen(None, ctx);
        match timer {
            Timer::Replicate => self.replicate(ctx),
            Timer::Next => self.begin(ctx),
            Timer::Retry => self.ask(ctx),
        }
    }

    fn role(&self) -> &'static str {
        match self.role {
            Role::Primary(_) => "primary",
            Role::Follower(_) => "follower",
            Role::Client(_) => "client",
        }
    }

    fn sketch(&self) -> Option<Sketch> {
        Some(super::figure::sketch(self))
    }

    fn label(data: Labelled<'_, Sessions>) -> Option<String> {
        crate::shared::figure::label(data)
    }
}

impl Process {
    /// Sends a message with the stamps of the current event.
    pub(super) fn say(&self, to: NodeId, body: Body, ctx: &mut Context<'_, Sessions>) {
        ctx.send(to, Message { stamps: self.stamps.clone(), body });
    }
}
