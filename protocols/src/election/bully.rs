//! The bully algorithm: a candidate challenges all higher processes, and leads if none answers in time.
//!
//! **Source:** H. Garcia-Molina, *Elections in a Distributed Computing System*, IEEE Transactions on Computers 1982, in
//! the textbooks' form with three kinds of message. That form does not halt the lower processes first, so an old leader
//! stays in office until the new one's announcement reaches it. Heartbeats detect the crash of a leader.

use orrery_sim::{NodeId, bug, bugs};

use super::Ctx;
use super::process::{Message, Process, Role, Timer};

/// The highest process waits for the timeout too. An earlier announcement would cross the challenges of the others, and
/// each of those would start another election.
pub(super) fn challenge(process: &Process, ctx: &mut Ctx<'_>) {
    for higher in ctx.id().0 + 1..=ctx.node_count() {
        ctx.send(NodeId(higher), Message::Election { id: process.uid });
    }
    ctx.set_timer(Timer::Timeout, process.parameters.timeout);
}

pub(super) fn await_heartbeat(process: &Process, ctx: &mut Ctx<'_>) {
    ctx.set_timer(Timer::Timeout, process.parameters.heartbeat + process.parameters.timeout);
}

pub(super) fn on_message(process: &mut Process, from: NodeId, message: Message, ctx: &mut Ctx<'_>) {
    let sender = u64::from(from.0);
    match message {
        Message::Election { .. } => {
            ctx.send(from, Message::Answer);
            match process.status {
                Role::Leader => ctx.send(from, Message::Coordinator { id: process.uid }),
                Role::Asleep | Role::Follower => process.start_election(ctx),
                Role::Candidate | Role::Defeated => {}
            }
        }
        Message::Answer if process.status == Role::Candidate => {
            process.concede();
            // The winner needs one timeout for its own election, and less than another to announce it.
            ctx.set_timer(Timer::Timeout, process.parameters.timeout * 2);
        }
        // A heartbeat of a deposed leader can arrive after the announcement of its successor.
        Message::Heartbeat if Some(sender) < process.elected => {}
        Message::Coordinator { .. } | Message::Heartbeat => {
            if process.status == Role::Leader {
                bug!(ctx, LEADER_NEVER_YIELDS, return);
                ctx.cancel_timer(Timer::Heartbeat);
            }
            process.accept(sender, ctx);
            await_heartbeat(process, ctx);
        }
        Message::Answer | Message::Probe { .. } | Message::Reply { .. } => {}
    }
}

pub(super) fn on_timer(process: &mut Process, timer: Timer, ctx: &mut Ctx<'_>) {
    let message = match (timer, process.status) {
        (Timer::Timeout, Role::Candidate) => {
            process.accept(process.uid, ctx);
            Message::Coordinator { id: process.uid }
        }
        (Timer::Timeout, _) => return process.start_election(ctx),
        (Timer::Heartbeat, _) => Message::Heartbeat,
    };
    for lower in 1..ctx.id().0 {
        ctx.send(NodeId(lower), message);
    }
    ctx.set_timer(Timer::Heartbeat, process.parameters.heartbeat);
}

use C9 as LEADER_NEVER_YIELDS;

bugs! {
    C9: Easy, "a leader of the bully algorithm ignores the announcement of a higher process",
        breaks ["One Leader"] of "Garcia-Molina 1982",
        found by ["election/bully-crash", "election/bully-chaos"];
}
