//! The journal as a file.
//!
//! Each line is a CRC-32 in hexadecimal, a space, and a [`Line`] in JSON. The first line has the records of the last
//! checkpoint. A mark follows each sync, before the node learns of that sync. So an unreadable line before a mark was
//! durable, and is damage. An unreadable line after the last mark is the torn end of a write, and is cut off.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use orrery_sim::Position;
use orrery_sim::journal::Change;
use orrery_sim::real::Recovered;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use crate::Error;
use crate::folder::replace;

const FORMAT: u32 = 1;

/// A record in JSON.
pub(crate) type Record = Box<RawValue>;

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Line {
    Checkpoint { format: u32, position: u64, records: Vec<Record> },
    Append(Record),
    Truncate(usize),
    Synced,
}

impl Line {
    fn write(&self, bytes: &mut Vec<u8>) {
        if matches!(self, Self::Synced) {
            // A mark stays readable if the line break before it is damaged.
            bytes.push(b'\n');
        }
        let json = serde_json::to_string(self).expect("its records are JSON");
        bytes.extend(format!("{:08x} {json}\n", crc32fast::hash(json.as_bytes())).as_bytes());
    }

    fn read(bytes: &[u8]) -> Option<Self> {
        let (sum, json) = str::from_utf8(bytes).ok()?.strip_suffix('\n')?.split_once(' ')?;
        let is_whole = sum == format!("{:08x}", crc32fast::hash(json.as_bytes()));
        serde_json::from_str(json).ok().filter(|_| is_whole)
    }
}

pub(crate) struct Journal {
    path: PathBuf,
    file: File,
    position: u64,
}

/// What a file contains.
struct Content {
    records: Vec<Record>,
    position: u64,
    /// The number of bytes before the torn end.
    whole: usize,
}

impl Journal {
    /// Opens the file or makes it, and cuts off a torn end. Also returns the records, and the number of bytes that were cut off.
    pub(crate) fn open(path: &Path) -> Result<(Self, Recovered<Record>, usize), Error> {
        let failed = Error::of_file(path);
        if !path.try_exists().map_err(&failed)? {
            checkpoint(path, 0, vec![]).map_err(&failed)?;
        }
        let bytes = fs::read(path).map_err(&failed)?;
        let Content { records, position, whole } =
            read(&bytes).map_err(|problem| Error(format!("{}:{problem}", path.display())))?;
        if whole < bytes.len() {
            let file = OpenOptions::new().write(true).open(path).map_err(&failed)?;
            file.set_len(whole as u64).map_err(&failed)?;
        }
        let file = OpenOptions::new().append(true).open(path).map_err(&failed)?;
        let mut journal = Self { path: path.into(), file, position };
        // The node relies on all records from now on, also on those that no sync had covered.
        journal.sync(&[]).map_err(&failed)?;
        Ok((journal, Recovered { records, position: Position(position) }, bytes.len() - whole))
    }

    /// Makes changes durable.
    pub(crate) fn commit(&mut self, changes: Vec<Change<Record>>) -> Result<(), Error> {
        let mut bytes = vec![];
        for change in changes {
            self.position += 1;
            match change {
                Change::Append(record) => Line::Append(record).write(&mut bytes),
                Change::Truncate(keep) => Line::Truncate(keep).write(&mut bytes),
                Change::Checkpoint(records) => {
                    bytes.clear();
                    self.file = checkpoint(&self.path, self.position, records)
                        .map_err(Error::of_file(&self.path))?;
                }
            }
        }
        if bytes.is_empty() {
            return Ok(());
        }
        self.sync(&bytes).map_err(Error::of_file(&self.path))
    }

    fn sync(&mut self, lines: &[u8]) -> io::Result<()> {
        self.file.write_all(lines)?;
        self.file.sync_data()?;
        let mut mark = vec![];
        Line::Synced.write(&mut mark);
        self.file.write_all(&mark)
    }
}

fn checkpoint(path: &Path, position: u64, records: Vec<Record>) -> io::Result<File> {
    let mut bytes = vec![];
    Line::Checkpoint { format: FORMAT, position, records }.write(&mut bytes);
    replace(path, &bytes)
}

/// The error begins with the number of its line.
fn read(bytes: &[u8]) -> Result<Content, String> {
    let damaged = |line: usize| {
        format!(
            "{line}: this line of the journal is damaged, and it was synced. The node stays down, because the line may contain a \
             promise. The file is unchanged: restore it from a copy, or replace the node by a new one"
        )
    };
    let mut lines = bytes.split_inclusive(|byte| *byte == b'\n').zip(1..);
    let first = lines.next().map_or(&[][..], |(line, _)| line);
    let mut content = match Line::read(first) {
        Some(Line::Checkpoint { format: FORMAT, position, records }) => {
            Content { records, position, whole: first.len() }
        }
        Some(Line::Checkpoint { format, .. }) => {
            return Err(format!(
                "1: the journal has format {format}, and this version of Orrery reads format {FORMAT}"
            ));
        }
        _ => return Err(damaged(1)),
    };
    while let Some((line, number)) = lines.next() {
        match Line::read(line) {
            Some(Line::Append(record)) => {
                content.records.push(record);
                content.position += 1;
            }
            Some(Line::Truncate(keep)) => {
                content.records.truncate(keep);
                content.position += 1;
            }
            Some(Line::Synced) => {}
            None if line == b"\n" => {}
            _ if lines.any(|(later, _)| matches!(Line::read(later), Some(Line::Synced))) => {
                return Err(damaged(number));
            }
            _ => break,
        }
        content.whole += line.len();
    }
    Ok(content)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn record(text: &str) -> Record {
        serde_json::value::to_raw_value(text).unwrap()
    }

    fn texts(records: &[Record]) -> String {
        records.iter().map(|record| record.get().trim_matches('"')).collect()
    }

    /// A journal with the records a, b and d, and the file's length before the last sync.
    fn written(name: &str) -> (PathBuf, usize) {
        let path = std::env::temp_dir().join(format!("orrery-{name}-{}", std::process::id()));
        let (mut journal, ..) = Journal::open(&path).unwrap();
        let append = |text| Change::Append(record(text));
        journal
            .commit(vec![append("x"), Change::Checkpoint(vec![record("a")]), append("b")])
            .unwrap();
        let before = fs::read(&path).unwrap().len();
        journal.commit(vec![append("c"), Change::Truncate(2), append("d")]).unwrap();
        (path, before)
    }

    #[test]
    fn a_write_that_is_torn_at_any_byte_leaves_a_prefix_of_its_changes() {
        let (path, before) = written("torn");
        let bytes = fs::read(&path).unwrap();
        for length in before..=bytes.len() {
            fs::write(&path, &bytes[..length]).unwrap();
            let (mut journal, found, _) = Journal::open(&path).unwrap();
            let expected = ["ab", "abc", "ab", "abd"][found.position.0 as usize - 3];
            assert_eq!(texts(&found.records), expected);
            journal.commit(vec![Change::Append(record("e"))]).unwrap();
            let again = read(&fs::read(&path).unwrap()).unwrap();
            assert_eq!(texts(&again.records), format!("{expected}e"));
        }
        fs::remove_file(path).unwrap();
    }

    #[test]
    fn damage_to_any_byte_is_reported_or_loses_nothing() {
        let (path, _) = written("damaged");
        let bytes = fs::read(&path).unwrap();
        fs::remove_file(path).unwrap();
        let mut reported = 0;
        for (place, other) in (0..bytes.len()).flat_map(|place| [(place, b'\n'), (place, 0xff)]) {
            let mut damaged = bytes.clone();
            damaged[place] = other;
            match read(&damaged) {
                Ok(content) => {
                    assert_eq!((&*texts(&content.records), content.position), ("abd", 6));
                }
                Err(problem) => reported += usize::from(problem.contains("is damaged")),
            }
        }
        assert!(bytes.len() < reported);
    }
}
