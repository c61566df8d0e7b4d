//! The journal as a file.
//!
//! Each line has a checksum. One names the [`Owner`], and the others are [`Line`]s. A checkpoint begins a new file. A line
//! without changes is a mark, which follows each sync. So an unreadable line before a mark was durable, and is damage. An
//! unreadable line after the last mark may be the torn end of a write. The synced position, which is kept elsewhere, decides.

#![expect(clippy::disallowed_methods, reason = "a node's files have their own rules for crashes")]

use std::fs::File;
use std::io::{self, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};

use orrery_sim::NodeId;
use orrery_sim::journal::Change;
use serde_json::value::RawValue;

use crate::folder::{self, read_line, replace, sync_entry};
use crate::members::Id;

const FORMAT: u32 = 1;

/// A record in JSON.
pub(crate) type Record = Box<RawValue>;
/// The format, the position after the changes, and the changes of one sync.
type Line = (u32, u64, Vec<Change<Record>>);
type Owner = (NodeId, Id);

fn write_line(position: u64, changes: &[Change<Record>]) -> String {
    folder::write_line(&(FORMAT, position, changes))
}

/// What a file contains. The default stands for no file.
#[derive(Default)]
pub(crate) struct Content {
    pub records: Vec<Record>,
    pub position: u64,
    pub owner: Option<Owner>,
    /// The number of readable bytes.
    whole: usize,
    /// The number of bytes after them.
    pub torn: usize,
}

pub(crate) struct Journal {
    pub path: PathBuf,
    pub position: u64,
    owner: String,
    file: File,
}

impl Journal {
    /// Opens the file that has this content or makes it, and cuts off a torn end.
    pub(crate) fn open(path: &Path, owner: Owner, content: &Content) -> io::Result<Self> {
        let mut file = if content.whole == 0 {
            replace(path, write_line(0, &[]).as_bytes())?
        } else {
            let file = File::options().write(true).open(path)?;
            file.set_len(content.whole as u64)?;
            // The last process may have been killed right after it renamed a checkpoint.
            sync_entry(path)?;
            file
        };
        file.seek(SeekFrom::End(0))?;
        let owner = folder::write_line(&owner);
        if content.owner.is_none() {
            file.write_all(owner.as_bytes())?;
        }
        let mut journal = Self { path: path.into(), position: content.position, owner, file };
        // The node relies on all records from now on, also on those that no sync had covered.
        journal.sync()?;
        Ok(journal)
    }

    /// Makes changes durable.
    pub(crate) fn commit(&mut self, changes: &[Change<Record>]) -> io::Result<()> {
        self.position += changes.len() as u64;
        let line = write_line(self.position, changes);
        if has_checkpoint(changes) {
            self.file = replace(&self.path, (line + &self.owner).as_bytes())?;
        } else if !changes.is_empty() {
            self.file.write_all(line.as_bytes())?;
            self.sync()?;
        }
        Ok(())
    }

    fn sync(&mut self) -> io::Result<()> {
        self.file.sync_data()?;
        // After an empty line, a mark stays readable if the line break before it is damaged.
        self.file.write_all(format!("\n{}", write_line(self.position, &[])).as_bytes())
    }
}

fn has_checkpoint(changes: &[Change<Record>]) -> bool {
    changes.iter().any(|change| matches!(change, Change::Checkpoint(_)))
}

pub(crate) fn read(bytes: &[u8]) -> Result<Content, String> {
    let mut owner = None;
    let (mut records, mut position, mut whole, mut number) = (vec![], 0, 0, 1);
    let mut lines = bytes.split_inclusive(|byte| *byte == b'\n');
    for line in lines.by_ref() {
        let (after, changes) = match read_line::<Line>(line) {
            Some((FORMAT, after, changes)) => (after, changes),
            Some(_) => return Err(String::from("another version of Orrery has written it")),
            None if line == b"\n" && 0 < whole => (position, vec![]),
            None => {
                let Some(named) = read_line(line) else { break };
                owner = Some(named);
                (position, vec![])
            }
        };
        if after.checked_sub(changes.len() as u64) != Some(position) && !has_checkpoint(&changes) {
            return Err(format!("line {number} does not continue the lines before it"));
        }
        for change in changes {
            match change {
                Change::Append(record) => records.push(record),
                Change::Truncate(keep) => records.truncate(keep),
                Change::Checkpoint(all) => records = all,
            }
        }
        (position, whole, number) = (after, whole + line.len(), number + 1);
    }
    // The first line was durable before the file got its name.
    if whole == 0 || lines.filter_map(read_line::<Line>).any(|(_, _, changes)| changes.is_empty()) {
        return Err(format!("line {number} is damaged, and it was synced"));
    }
    Ok(Content { records, position, owner, whole, torn: bytes.len() - whole })
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn a_tear_or_damage_at_any_byte_is_reported_or_loses_nothing_that_was_synced() {
        let record = |digit: u8| serde_json::value::to_raw_value(&digit).unwrap();
        let append = |digit| Change::Append(record(digit));
        let digits = |records: Vec<Record>| records.iter().map(|one| one.get()).collect::<String>();
        let path = std::env::temp_dir().join(format!("orrery-journal-{}", std::process::id()));
        let open = |content| Journal::open(&path, (NodeId(1), 7), &content).unwrap();
        let mut journal = open(Content::default());
        journal.commit(&[append(9), Change::Checkpoint(vec![record(1)]), append(2)]).unwrap();
        let synced = fs::read(&path).unwrap().len();
        journal.commit(&[append(3), Change::Truncate(2), append(4)]).unwrap();
        let bytes = fs::read(&path).unwrap();
        for length in synced..=bytes.len() {
            fs::write(&path, &bytes[..length]).unwrap();
            open(read(&bytes[..length]).unwrap()).commit(&[append(5)]).unwrap();
            let Content { records, position, .. } = read(&fs::read(&path).unwrap()).unwrap();
            let is_torn = !bytes[synced..length].contains(&b'\n');
            assert_eq!(
                (&*digits(records), position),
                if is_torn { ("125", 4) } else { ("1245", 7) }
            );
        }
        fs::remove_file(path).unwrap();
        for (place, other) in (0..bytes.len()).flat_map(|place| [(place, b'\n'), (place, 0xff)]) {
            match read(&[&bytes[..place], &[other], &bytes[place + 1..]].concat()) {
                Ok(read) => assert_eq!((&*digits(read.records), read.position), ("124", 6)),
                Err(problem) => assert!(problem.contains("is damaged"), "{problem}"),
            }
        }
    }
}
