//! The journal as a file.
//!
//! Each line is a CRC-32 in hexadecimal, a space, and a [`Line`] in JSON. A checkpoint begins a new file. A line without
//! changes is a mark, which follows each sync before the node learns of that sync. So an unreadable line before a mark was
//! durable, and is damage. An unreadable line after the last mark is the torn end of a write, and is cut off.

use std::fs::{self, File};
use std::io::{self, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};

use orrery_sim::journal::Change;
use serde_json::value::RawValue;

use crate::folder::replace;

const FORMAT: u32 = 1;

/// A record in JSON.
pub(crate) type Record = Box<RawValue>;
/// The format, the position after the changes, and the changes of one sync.
type Line = (u32, u64, Vec<Change<Record>>);

fn write_line(position: u64, changes: &[Change<Record>]) -> String {
    let json = serde_json::to_string(&(FORMAT, position, changes)).expect("its records are JSON");
    format!("{:08x} {json}\n", crc32fast::hash(json.as_bytes()))
}

fn read_line(bytes: &[u8]) -> Option<Line> {
    let (sum, json) = str::from_utf8(bytes).ok()?.strip_suffix('\n')?.split_once(' ')?;
    let is_whole = sum == format!("{:08x}", crc32fast::hash(json.as_bytes()));
    serde_json::from_str(json).ok().filter(|_| is_whole)
}

pub(crate) struct Journal {
    pub path: PathBuf,
    pub position: u64,
    file: File,
}

impl Journal {
    /// Opens the file or makes it, and cuts off a torn end. Also returns the records, and the number of bytes that were cut off.
    pub(crate) fn open(path: &Path) -> io::Result<(Self, Vec<Record>, usize)> {
        if !path.try_exists()? {
            replace(path, write_line(0, &[]).as_bytes())?;
        }
        let bytes = fs::read(path)?;
        let (records, position, whole) = read(&bytes).map_err(io::Error::other)?;
        let mut file = File::options().write(true).open(path)?;
        file.set_len(whole as u64)?;
        file.seek(SeekFrom::End(0))?;
        let mut journal = Self { path: path.into(), position, file };
        // The node relies on all records from now on, also on those that no sync had covered.
        journal.sync()?;
        Ok((journal, records, bytes.len() - whole))
    }

    /// Makes changes durable.
    pub(crate) fn commit(&mut self, changes: &[Change<Record>]) -> io::Result<()> {
        self.position += changes.len() as u64;
        let line = write_line(self.position, changes);
        if changes.iter().any(|change| matches!(change, Change::Checkpoint(_))) {
            self.file = replace(&self.path, line.as_bytes())?;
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

/// The records, their position, and the number of bytes before the torn end.
fn read(bytes: &[u8]) -> Result<(Vec<Record>, u64, usize), String> {
    let (mut records, mut position, mut whole, mut number) = (vec![], 0, 0, 1);
    let mut lines = bytes.split_inclusive(|byte| *byte == b'\n');
    for line in lines.by_ref() {
        let (after, changes) = match read_line(line) {
            Some((FORMAT, after, changes)) => (after, changes),
            Some(_) => return Err(String::from("another version of Orrery has written it")),
            None if line == b"\n" && 0 < whole => (position, vec![]),
            None => break,
        };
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
    if whole == 0 || lines.filter_map(read_line).any(|(_, _, changes)| changes.is_empty()) {
        return Err(format!(
            "line {number} is damaged, and it was synced. The node stays down, because the line may contain a promise. \
             The file is unchanged: restore it from a copy, or replace the node by a new one"
        ));
    }
    Ok((records, position, whole))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tear_or_damage_at_any_byte_is_reported_or_loses_nothing_that_was_synced() {
        let record = |digit: u8| serde_json::value::to_raw_value(&digit).unwrap();
        let append = |digit| Change::Append(record(digit));
        let digits = |records: Vec<Record>| records.iter().map(|one| one.get()).collect::<String>();
        let path = std::env::temp_dir().join(format!("orrery-journal-{}", std::process::id()));
        let (mut journal, ..) = Journal::open(&path).unwrap();
        journal.commit(&[append(9), Change::Checkpoint(vec![record(1)]), append(2)]).unwrap();
        let synced = fs::read(&path).unwrap().len();
        journal.commit(&[append(3), Change::Truncate(2), append(4)]).unwrap();
        let bytes = fs::read(&path).unwrap();
        for length in synced..=bytes.len() {
            fs::write(&path, &bytes[..length]).unwrap();
            Journal::open(&path).unwrap().0.commit(&[append(5)]).unwrap();
            let (records, position, _) = read(&fs::read(&path).unwrap()).unwrap();
            let is_torn = !bytes[synced..length].contains(&b'\n');
            assert_eq!(
                (&*digits(records), position),
                if is_torn { ("125", 4) } else { ("1245", 7) }
            );
        }
        fs::remove_file(path).unwrap();
        for (place, other) in (0..bytes.len()).flat_map(|place| [(place, b'\n'), (place, 0xff)]) {
            match read(&[&bytes[..place], &[other], &bytes[place + 1..]].concat()) {
                Ok((records, position, _)) => assert_eq!((&*digits(records), position), ("124", 6)),
                Err(problem) => assert!(problem.contains("is damaged"), "{problem}"),
            }
        }
    }
}
