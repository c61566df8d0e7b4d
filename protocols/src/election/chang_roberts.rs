//! Chang-Roberts: ids travel clockwise, and a higher id discards a lower one. Only the highest returns to its owner.
//!
//! **Source:** E. Chang and R. Roberts, *An Improved Algorithm for Decentralized Extrema-Finding in Circular
//! Configurations of Processes*, CACM 1979.

use orrery_sim::{bug, bugs};

use super::Ctx;
use super::process::{Message, Note, Process, Role};
use crate::shared::kit::successor;

pub(super) fn send(id: u64, ctx: &mut Ctx<'_>) {
    ctx.send(successor(ctx.id(), ctx.node_count()), Message::Election { id });
}

pub(super) fn on_election(process: &mut Process, id: u64, ctx: &mut Ctx<'_>) {
    if id == process.uid {
        return process.announce_on_ring(id, ctx);
    }
    let mut forwards = id > process.uid;
    bug!(ctx, FORWARDS_LOWER_IDS, forwards = true);
    if forwards {
        process.concede();
        send(id, ctx);
    } else {
        ctx.note(Note::Discarded { id, own: process.uid });
        if process.status == Role::Asleep {
            process.start_election(ctx);
        }
    }
}

use C8 as FORWARDS_LOWER_IDS;

bugs! {
    C8: Easy, "Chang-Roberts also forwards ids that are lower than the process's own",
        breaks ["Highest Id Wins"] of "Chang and Roberts 1979",
        found by ["election/ring", "election/chaos"];
}
