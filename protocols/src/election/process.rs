//! The state and the messages of a process, and the announcement of the leader on a ring.

use serde::Serialize;

use orrery_sim::figure::{Cell, Combine, Tone};
use orrery_sim::{Labelled, Node, NodeId, Sketch, Start};

use super::hirschberg_sinclair::Direction;
use super::{
    Algorithm, Ctx, Election, Order, Parameters, bully, chang_roberts, hirschberg_sinclair,
};
use crate::shared::kit::{label, successor};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, strum::Display)]
pub enum Message {
    /// Chang-Roberts and bully: `id` is a candidate.
    #[strum(to_string = "Election {id}")]
    Election { id: u64 },
    /// Hirschberg-Sinclair: `id` is a candidate. `hops` includes the current one.
    #[strum(to_string = "Probe {id}, {hops} to go")]
    Probe { id: u64, hops: u64, direction: Direction },
    /// Hirschberg-Sinclair: the probe of `id` met no higher id.
    #[strum(to_string = "Reply to {id}")]
    Reply { id: u64, direction: Direction },
    /// Bully: a higher process is alive and takes over.
    Answer,
    /// `id` has won.
    #[strum(to_string = "Coordinator {id}")]
    Coordinator { id: u64 },
    /// Bully: the leader is alive.
    Heartbeat,
}

/// The timers of the bully algorithm.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, strum::VariantNames)]
pub enum Timer {
    /// The response, announcement or heartbeat that the process waits for is overdue.
    Timeout,
    Heartbeat,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, strum::Display)]
pub enum Note {
    #[strum(to_string = "Started with id {id}")]
    Started { id: u64 },
    #[strum(to_string = "Discarded {id}, below {own}")]
    Discarded { id: u64, own: u64 },
    #[strum(to_string = "Advanced to phase {phase}")]
    Advanced { id: u64, phase: u32 },
    #[strum(to_string = "Elected with id {id}")]
    Elected { id: u64 },
    #[strum(to_string = "Follows {id}")]
    Follows { id: u64 },
}

#[derive(
    Clone, Copy, Debug, PartialEq, Eq, Serialize, strum::VariantNames, strum::IntoStaticStr,
)]
#[strum(serialize_all = "lowercase")]
pub(super) enum Role {
    /// It has not taken part yet.
    Asleep,
    Candidate,
    /// It knows of a higher id, but not of a leader.
    Defeated,
    Follower,
    Leader,
}

#[derive(Clone, Debug, Serialize)]
pub struct Process {
    #[serde(skip)]
    pub(super) parameters: Parameters,
    /// Its position on the ring and the size of the ring, for the figure.
    #[serde(skip)]
    place: (u64, u64),
    pub(super) uid: u64,
    pub(super) status: Role,
    /// The id of its leader.
    pub(super) elected: Option<u64>,
    /// Hirschberg-Sinclair: its probes travel 2^phase hops.
    pub(super) phase: u32,
    /// Hirschberg-Sinclair: the direction of the first reply in this phase.
    pub(super) first_reply: Option<Direction>,
}

impl Node for Process {
    type Protocol = Election;

    fn on_start(start: Start<'_, Election>, ctx: &mut Ctx<'_>) -> Self {
        let Parameters { algorithm, order, ids, initiators, .. } = start.config;
        let (number, nodes) = (u64::from(start.id.0), u64::from(ctx.node_count()));
        let uid = ids.get(start.id.index()).copied().unwrap_or_else(|| match (algorithm, order) {
            (Algorithm::Bully, _) | (_, Order::Ascending) => number,
            (_, Order::Descending) => nodes + 1 - number,
            // The node's number makes the id unique. It decides only between equal draws, which are rare.
            (_, Order::Random) => ctx.below(1_000 * nodes) * nodes + number,
        });
        let mut process = Self {
            parameters: start.config.clone(),
            place: (number - 1, nodes),
            uid,
            status: Role::Asleep,
            elected: None,
            phase: 0,
            first_reply: None,
        };
        if initiators.is_empty() || initiators.contains(&start.id) || 0 < start.incarnation {
            process.start_election(ctx);
        } else if *algorithm == Algorithm::Bully {
            bully::await_heartbeat(&process, ctx);
        }
        process
    }

    fn on_message(&mut self, from: NodeId, message: Message, ctx: &mut Ctx<'_>) {
        match message {
            _ if self.parameters.algorithm == Algorithm::Bully => {
                bully::on_message(self, from, message, ctx);
            }
            Message::Election { id } => chang_roberts::on_election(self, id, ctx),
            Message::Probe { id, hops, direction } => {
                hirschberg_sinclair::on_probe(self, id, hops, direction, ctx);
            }
            Message::Reply { id, direction } => {
                hirschberg_sinclair::on_reply(self, id, direction, ctx);
            }
            Message::Coordinator { id } => self.announce_on_ring(id, ctx),
            Message::Answer | Message::Heartbeat => {}
        }
    }

    fn on_timer(&mut self, timer: Timer, ctx: &mut Ctx<'_>) {
        bully::on_timer(self, timer, ctx);
    }

    fn role(&self) -> &'static str {
        self.status.into()
    }

    fn sketch(&self) -> Option<Sketch> {
        let elected = Cell::or_dash(self.elected.map(|id| Tone::Series(id).on(id)));
        let sketch = Sketch::new().column("id", self.uid);
        let sketch = sketch.curve("candidates", Combine::Sum, self.status == Role::Candidate);
        let ring = |sketch: Sketch| {
            sketch.column("elected", elected).on_ring(self.place.0, self.place.1.into())
        };
        Some(match self.parameters.algorithm {
            Algorithm::ChangRoberts => ring(sketch),
            Algorithm::HirschbergSinclair => ring(sketch.column("phase", self.phase)),
            Algorithm::Bully => sketch.edges("elected", self.elected.map(|id| NodeId(id as u32))),
        })
    }

    fn label(data: Labelled<'_, Election>) -> Option<String> {
        label(data)
    }
}

impl Process {
    pub(super) fn start_election(&mut self, ctx: &mut Ctx<'_>) {
        (self.status, self.elected) = (Role::Candidate, None);
        ctx.note(Note::Started { id: self.uid });
        match self.parameters.algorithm {
            Algorithm::ChangRoberts => chang_roberts::send(self.uid, ctx),
            Algorithm::HirschbergSinclair => hirschberg_sinclair::send_probes(self, ctx),
            Algorithm::Bully => bully::challenge(self, ctx),
        }
    }

    /// The process has learned of a higher id.
    pub(super) fn concede(&mut self) {
        if self.elected.is_none() {
            self.status = Role::Defeated;
        }
    }

    /// Accepts `id` as the leader, and returns whether that is new.
    pub(super) fn accept(&mut self, id: u64, ctx: &mut Ctx<'_>) -> bool {
        let is_new = self.elected.replace(id) != Some(id);
        self.status = if id == self.uid { Role::Leader } else { Role::Follower };
        if is_new {
            ctx.note(if id == self.uid { Note::Elected { id } } else { Note::Follows { id } });
        }
        is_new
    }

    /// The announcement travels once around the ring.
    pub(super) fn announce_on_ring(&mut self, id: u64, ctx: &mut Ctx<'_>) {
        if self.accept(id, ctx) {
            ctx.send(successor(ctx.id(), ctx.node_count()), Message::Coordinator { id });
        }
    }
}
