//! What a crash leaves of writes, on a disk that writes whole sectors in any order.
//!
//! The page cache writes a sector as it is at that moment. So a sector that has one write also has all earlier ones.

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::journal::Damage;

use crate::wire::{Bytes, Record};

/// The bytes that a disk writes atomically, and the unit of direct I/O.
pub(crate) const SECTOR: u64 = 512;
/// The unit of the page cache, and of the space on the disk.
pub(crate) const PAGE: u64 = 4096;

/// For the place of each write that is damaged or `unsynced`, and not `lost`, the parts of it that are on the disk.
pub(crate) fn remains(
    records: &[(&Record, Option<Damage>)],
    unsynced: &BTreeSet<usize>,
    lost: &BTreeSet<usize>,
    below: &mut dyn FnMut(u64) -> u64,
) -> BTreeMap<usize, Vec<Record>> {
    let mut remains = BTreeMap::new();
    // The sectors that have reached the disk with a later write.
    let mut written = BTreeSet::new();
    for (place, (record, damage)) in records.iter().enumerate().rev() {
        let Record::Write { file, offset, bytes } = record else { continue };
        if lost.contains(&place) {
            continue;
        }
        let end = offset + bytes.0.len() as u64;
        let sectors = offset / SECTOR..end.div_ceil(SECTOR);
        if damage.is_none() && !unsynced.contains(&place) {
            written.extend(sectors.map(|sector| (file.number, sector)));
            continue;
        }
        let mut parts = vec![];
        for sector in sectors {
            if *damage != Some(Damage::Missing) && below(2) == 0 {
                written.insert((file.number, sector));
            }
            if written.contains(&(file.number, sector)) {
                let from = (sector * SECTOR).max(*offset);
                let to = ((sector + 1) * SECTOR).min(end);
                let part = bytes.0[(from - offset) as usize..(to - offset) as usize].to_vec();
                parts.push(Record::Write {
                    file: file.clone(),
                    offset: from,
                    bytes: Bytes(part).into(),
                });
            }
        }
        remains.insert(place, parts);
    }
    remains
}
