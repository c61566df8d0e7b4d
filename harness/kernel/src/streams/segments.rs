//! Where long messages split. A packet for each segment would cost too many events, so the seed chooses among their borders.

use crate::wire::{Bytes, Packet};
use crate::{Effect, Kernel, one_in, random};

/// The bytes in a segment of TCP with timestamps, on Ethernet and on the loopback interface.
const SEGMENT: usize = 1448;
pub(super) const LOOPBACK_SEGMENT: usize = 65_483;

/// Draws how many of so many bytes come first: all half of the time, and else a number of whole segments.
pub(super) fn draw_first_part(count: usize, segment: usize) -> usize {
    let borders = count.saturating_sub(1) / segment;
    if borders == 0 || one_in(2) { count } else { (1 + random() as usize % borders) * segment }
}

impl Kernel {
    /// Empties the outbox at the end of an event, adds the receipts, and splits some of the long packets.
    pub fn take_effects(&mut self) -> Vec<Effect> {
        let mut effects = self.streams.take_receipts();
        for mut effect in std::mem::take(&mut self.outbox) {
            while let Some(rest) = split(&mut effect) {
                effects.push(std::mem::replace(&mut effect, rest));
            }
            effects.push(effect);
        }
        effects
    }
}

/// May shorten a packet of data, and then returns its rest.
fn split(effect: &mut Effect) -> Option<Effect> {
    let Effect::Send(to, Packet::Data { flow, offset, bytes }) = effect else { return None };
    let first = draw_first_part(bytes.0.len(), SEGMENT);
    if first == bytes.0.len() {
        return None;
    }
    let bytes = Bytes(bytes.0.split_off(first));
    Some(Effect::Send(*to, Packet::Data { flow: *flow, offset: *offset + first as u64, bytes }))
}
