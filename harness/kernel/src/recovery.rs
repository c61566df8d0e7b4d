//! What a starting node finds on a disk that is simpler than [that of Linux](crate::crash): a torn write keeps a prefix of its bytes.
//!
//! The engine has decided which unsynced records survive the crash, and which are torn or missing. But its sync covers all
//! records, and that of a file covers only this file. So more of a file's unsynced changes may be lost here. So may
//! changes of names whose folder was not synced. After the death of only the process, all of them are still in the page cache.

use std::collections::{BTreeMap, BTreeSet};

use orrery_sim::JournalRef;
use orrery_sim::journal::Damage;

use crate::label;
use crate::tree::{Move, Tree};
use crate::wire::{Bytes, Item, Record};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Recovered {
    /// The records of the program's journal.
    pub entries: Vec<Vec<u8>>,
    pub tree: Tree,
    /// The records that must replace those on the disk before the program starts, so that the next start finds the same.
    /// `None` if nothing was left to chance.
    pub image: Option<Vec<Record>>,
    /// A line for the log about each loss that is decided here. The event of the crash shows only those of the engine.
    pub losses: String,
    /// Whether the page cache has outlived the last start.
    pub has_cache: bool,
}

/// `below` draws a random number below its argument.
pub(crate) fn recover(
    journal: JournalRef<'_, Record>,
    below: &mut dyn FnMut(u64) -> u64,
) -> Recovered {
    let damage = journal.entries().map(Result::err);
    // Only the data of files can have holes. Everything else ends before its first damaged record.
    let records: Vec<(&Record, Option<Damage>)> = (journal.as_written().zip(damage))
        .take_while(|(record, damage)| damage.is_none() || matches!(record, Record::Write { .. }))
        .collect();
    let is_cached = journal.kept_unsynced_writes() && !journal.is_damaged();
    let unsynced = unsynced(records.iter().map(|(record, _)| *record).filter(|_| !is_cached));
    let lost: BTreeSet<usize> =
        unsynced.values().flat_map(|places| lost_end(places, below)).copied().collect();
    let mut losses = String::new();
    for places in unsynced.values() {
        let dropped = places.iter().filter(|place| lost.contains(place));
        losses += &loss(dropped.map(|place| records[*place].0), "file");
    }
    let mut entries = vec![];
    let mut tree = Tree::default();
    // All changes of names, and the places of those among them that no sync has covered.
    let mut moves: Vec<(Move, &Record)> = vec![];
    let mut loose: Vec<usize> = vec![];
    for (_, record) in records.into_iter().enumerate().filter(|(place, _)| !lost.contains(place)) {
        match record {
            (Record::Entry(bytes), _) => entries.push(bytes.0.clone()),
            (Record::Flush { file }, _) if file.number.is_none() => {
                let folder = tree.entry(&file.path);
                loose.retain(|place| !folder.is_some_and(|folder| moves[*place].0.is_in(folder)));
            }
            (record @ Record::Create { file: Item::RealFolder { .. } }, None) => {
                moves.extend(tree.apply(record).map(|change| (change, record)));
            }
            (record, None) => {
                if let Some(change) = tree.apply(record) {
                    loose.push(moves.len());
                    moves.push((change, record));
                }
            }
            (Record::Write { file, offset, bytes }, Some(Damage::Torn)) => {
                let part = bytes.0[..below(bytes.0.len().max(1) as u64) as usize].to_vec();
                tree.apply(&Record::Write {
                    file: file.clone(),
                    offset: *offset,
                    bytes: Bytes(part).into(),
                });
            }
            (_, Some(_)) => {}
        }
    }
    if is_cached || !journal.is_damaged() && unsynced.is_empty() && loose.is_empty() {
        return Recovered { entries, tree, image: None, losses, has_cache: is_cached };
    }
    let lost = lost_end(&loose, below);
    losses += &loss(lost.iter().map(|place| moves[*place].1), "folder");
    let kept =
        moves.into_iter().enumerate().filter(|(place, _)| lost.binary_search(place).is_err());
    let mut image = std::mem::take(&mut tree).image(kept.map(|(_, (change, _))| change));
    for record in &image {
        tree.apply(record);
    }
    image.extend(entries.iter().map(|entry| Record::Entry(Bytes(entry.clone()))));
    Recovered { entries, tree, image: Some(image), losses, has_cache: false }
}

/// A line that names the lost records, or nothing if there are none. `unsynced` is "file" or "folder".
fn loss<'a>(records: impl Iterator<Item = &'a Record>, unsynced: &str) -> String {
    let Some(changes) = label::changes(records) else { return String::new() };
    format!("orrery: lost in the crash, because the {unsynced} was not synced: {changes}\n")
}

/// Half of the time none of these places, and else those from a random one on.
fn lost_end<'a>(places: &'a [usize], below: &mut dyn FnMut(u64) -> u64) -> &'a [usize] {
    if places.is_empty() || below(2) != 0 {
        &[]
    } else {
        &places[below(places.len() as u64) as usize..]
    }
}

/// For each file that has any, the places of the changes after its last sync.
fn unsynced<'a>(records: impl Iterator<Item = &'a Record>) -> BTreeMap<Option<u64>, Vec<usize>> {
    let mut unsynced = BTreeMap::<_, Vec<usize>>::new();
    for (place, record) in records.enumerate() {
        match record {
            Record::Write { file, .. } | Record::Resize { file, .. } => {
                unsynced.entry(file.number).or_default().push(place);
            }
            Record::Flush { file } => drop(unsynced.remove(&file.number)),
            _ => {}
        }
    }
    unsynced
}
