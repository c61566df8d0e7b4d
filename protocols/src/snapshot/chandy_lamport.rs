//! Chandy-Lamport: on a FIFO channel, a marker separates the messages before the sender's snapshot from those after it.
//!
//! **Source:** K. M. Chandy and L. Lamport, *Distributed Snapshots: Determining Global States of Distributed Systems*,
//! TOCS 1985.

use orrery_sim::{Duration, NodeId, bug, bugs};

use super::Ctx;
use super::bank::{Bank, Message, Timer};

/// The marker-sending rule: after recording, a process sends a marker on each channel before any other message.
pub(super) fn on_recorded(ctx: &mut Ctx<'_>) {
    bug!(ctx, LATE_MARKERS, return ctx.set_timer(Timer::Markers, Duration::from_millis(10)));
    send_markers(ctx);
}

pub(super) fn send_markers(ctx: &mut Ctx<'_>) {
    for neighbour in ctx.neighbours() {
        ctx.send(neighbour, Message::Marker);
    }
}

/// The marker-receiving rule: the first marker makes a process record, and each one completes the state of its channel.
pub(super) fn on_marker(bank: &mut Bank, from: NodeId, ctx: &mut Ctx<'_>) {
    bank.record(Some(from), ctx);
    bank.channel(from).is_closed = true;
}

/// Whether a transfer belongs to the state of its channel: it arrives after the recording and before the marker.
pub(super) fn on_transfer(bank: &mut Bank, from: NodeId, ctx: &Ctx<'_>) -> bool {
    let mut was_in_transit = bank.recorded.is_some() && !bank.channel(from).is_closed;
    bug!(ctx, NO_CHANNEL_STATE, was_in_transit = false);
    was_in_transit
}

use C6 as LATE_MARKERS;
use C7 as NO_CHANNEL_STATE;

bugs! {
    C6: Easy, "Chandy-Lamport sends its markers late, after transfers that follow the recording",
        breaks ["Conservation of Money", "Consistent Snapshot"] of "Chandy and Lamport 1985",
        found by ["snapshot/bank", "snapshot/chaos"];
    C7: Easy, "Chandy-Lamport does not record the state of channels",
        breaks ["Conservation of Money", "Consistent Snapshot"] of "Chandy and Lamport 1985",
        found by ["snapshot/bank", "snapshot/chaos"];
}
