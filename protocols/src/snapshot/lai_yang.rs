//! Lai-Yang: messages are white before the sender's snapshot and red after it, so channels may reorder them.
//!
//! **Source:** T. Lai and T. Yang, *On Distributed Snapshots*, Information Processing Letters 1987. The paper computes the
//! state of a channel from the histories of both ends. Here a control message announces the number of white messages
//! instead. It also makes a bank record if no red transfer reaches it.

use orrery_sim::{NodeId, bug, bugs};

use super::Ctx;
use super::bank::{Bank, Message};

pub(super) fn on_recorded(bank: &Bank, ctx: &mut Ctx<'_>) {
    for (neighbour, channel) in &bank.channels {
        ctx.send(*neighbour, Message::Control { white: channel.sent });
    }
}

/// The state of a channel is complete when all its white messages have arrived.
pub(super) fn on_control(bank: &mut Bank, from: NodeId, white: u64, ctx: &mut Ctx<'_>) {
    bank.record(Some(from), ctx);
    let channel = bank.channel(from);
    channel.white_expected = Some(white);
    channel.is_closed = channel.white_received == white;
    bug!(ctx, CLOSES_CHANNEL_EARLY, channel.is_closed = true);
}

/// A bank records before it accepts a red transfer. Returns whether the transfer belongs to the state of its channel:
/// it is white, and the receiver has recorded.
pub(super) fn on_transfer(bank: &mut Bank, from: NodeId, is_red: bool, ctx: &mut Ctx<'_>) -> bool {
    let mut must_record = is_red;
    bug!(ctx, RED_BEFORE_RECORDING, must_record = false);
    if must_record {
        bank.record(Some(from), ctx);
    }
    let channel = bank.channel(from);
    if is_red || channel.is_closed {
        return false;
    }
    channel.white_received += 1;
    channel.is_closed = channel.white_expected == Some(channel.white_received);
    bank.recorded.is_some()
}

use C24 as RED_BEFORE_RECORDING;
use C25 as CLOSES_CHANNEL_EARLY;

bugs! {
    C24: Easy, "Lai-Yang accepts a red transfer without recording first",
        breaks ["Conservation of Money", "Consistent Snapshot"] of "Lai and Yang 1987",
        found by ["snapshot/lai-yang"];
    C25: Easy, "Lai-Yang does not wait for white transfers that were overtaken",
        breaks ["Conservation of Money", "Consistent Snapshot"] of "Lai and Yang 1987",
        found by ["snapshot/lai-yang"];
}
