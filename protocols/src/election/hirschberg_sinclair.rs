//! Hirschberg-Sinclair: in phase k a candidate probes 2^k hops in both directions. It advances if both probes return.
//!
//! **Source:** D. Hirschberg and J. Sinclair, *Decentralized Extrema-Finding in Circular Configurations of Processors*,
//! CACM 1980. As in N. Lynch, *Distributed Algorithms*, section 3.4, a probe that meets a higher id gets no reply.

use serde::Serialize;

use orrery_sim::{bug, bugs};

use super::Ctx;
use super::process::{Message, Note, Process, Role};
use crate::shared::kit::{predecessor, successor};

/// Messages carry their direction, because both neighbours are the same process on a ring of two.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum Direction {
    Clockwise,
    Anticlockwise,
}

impl Direction {
    const fn reversed(self) -> Self {
        match self {
            Self::Clockwise => Self::Anticlockwise,
            Self::Anticlockwise => Self::Clockwise,
        }
    }

    fn send(self, message: Message, ctx: &mut Ctx<'_>) {
        let neighbour = if self == Self::Clockwise { successor } else { predecessor };
        ctx.send(neighbour(ctx.id(), ctx.node_count()), message);
    }
}

pub(super) fn send_probes(process: &Process, ctx: &mut Ctx<'_>) {
    let (id, hops) = (process.uid, 2_u64.saturating_pow(process.phase));
    for direction in [Direction::Clockwise, Direction::Anticlockwise] {
        direction.send(Message::Probe { id, hops, direction }, ctx);
    }
}

pub(super) fn on_probe(
    process: &mut Process,
    id: u64,
    hops: u64,
    direction: Direction,
    ctx: &mut Ctx<'_>,
) {
    if process.status == Role::Asleep {
        process.start_election(ctx);
    }
    if id == process.uid {
        return process.announce_on_ring(id, ctx);
    }
    let mut discards = id < process.uid;
    bug!(ctx, COMPARES_AT_LAST_HOP, discards &= hops <= 1);
    if discards {
        return ctx.note(Note::Discarded { id, own: process.uid });
    }
    process.concede();
    if hops > 1 {
        direction.send(Message::Probe { id, hops: hops - 1, direction }, ctx);
    } else {
        let direction = direction.reversed();
        direction.send(Message::Reply { id, direction }, ctx);
    }
}

pub(super) fn on_reply(process: &mut Process, id: u64, direction: Direction, ctx: &mut Ctx<'_>) {
    if id != process.uid {
        direction.send(Message::Reply { id, direction }, ctx);
    } else if process.first_reply.replace(direction) == Some(direction.reversed()) {
        process.first_reply = None;
        process.phase += 1;
        ctx.note(Note::Advanced { id, phase: process.phase });
        send_probes(process, ctx);
    }
}

use C23 as COMPARES_AT_LAST_HOP;

bugs! {
    C23: Easy, "Hirschberg-Sinclair compares ids only at the last hop of a probe",
        breaks ["Highest Id Wins"] of "Hirschberg and Sinclair 1980",
        found by ["election/hirschberg-sinclair"];
}
