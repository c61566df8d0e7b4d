//! Which changes of the disk are of a rare kind. Crashes are aimed at these, because their code is the least tested.

use std::collections::BTreeMap;

use crate::wire::{Item, Record};
use crate::{Entry, Tree};

/// A call, and the sort of its file.
type Kind = (&'static str, String);

#[derive(Default)]
pub struct Rarity {
    last: Kind,
    /// How often each kind has followed each other, since the node has started.
    counts: BTreeMap<[Kind; 2], u64>,
    /// How many changes were rare.
    pub rare_changes: u64,
}

impl Rarity {
    /// Counts a change that is about to be made. It is rare the first, second, fourth, eighth time and so on.
    pub(crate) fn count(&mut self, record: &Record, tree: &Tree) -> bool {
        let kind = kind(record, tree);
        let last = std::mem::replace(&mut self.last, kind.clone());
        let count = self.counts.entry([last, kind]).or_default();
        *count += 1;
        self.rare_changes += u64::from(count.is_power_of_two());
        count.is_power_of_two()
    }
}

fn kind(record: &Record, tree: &Tree) -> Kind {
    let (call, path): (_, &str) = match record {
        Record::Write { file, offset: 0, .. } => ("write the start", &file.path),
        Record::Write { file, offset, .. } => {
            let length = file.number.map_or(0, |number| tree.content(Entry::File(number)).len());
            (if *offset < length as u64 { "overwrite" } else { "append" }, &file.path)
        }
        Record::Resize { file, .. } => ("resize", &file.path),
        Record::Flush { file } | Record::FlushRange { file, .. } => ("sync", &file.path),
        Record::Rename { to, .. } => ("rename", to),
        Record::Remove { path } => ("remove", path),
        Record::Create { file: Item::File(file) } => ("create", &file.path),
        Record::Create { .. }
        | Record::CreateDir { .. }
        | Record::Entry(_)
        | Record::Close { .. }
        | Record::WriteBack { .. } => ("other", ""),
    };
    // Numbered files, such as the segments of a log, are of one sort.
    (call, path.replace(|letter: char| letter.is_ascii_digit(), ""))
}
