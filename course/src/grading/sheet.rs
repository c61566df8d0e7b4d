//! Reads CSV files as platforms and spreadsheets save them.

use std::path::{Path, PathBuf};

use orrery_scenarios::read_text;

use crate::Error;
use crate::files::{self, MOST_BYTES};

/// The characters that Windows-1252 has from 0x80 on, where Latin-1 has none.
const WINDOWS: &str = "€?‚ƒ„…†‡ˆ‰Š‹Œ?Ž??‘’“”•–—˜™š›œ?žŸ";

/// The rows of a CSV file that are not empty.
#[derive(Debug, Default)]
pub(super) struct Sheet {
    pub path: PathBuf,
    /// The first row, if it names a known column.
    pub header: Vec<String>,
    pub rows: Vec<Row>,
    /// The header in lower case, with only letters and digits.
    keys: Vec<String>,
}

#[derive(Debug)]
pub(super) struct Row {
    pub line: u64,
    pub cells: Vec<String>,
}

impl Sheet {
    /// Reads the file. Its header is the first row with a cell that `is_known`; a title above it is dropped.
    pub(super) fn read(path: &Path, is_known: fn(&str) -> bool) -> Result<Self, Error> {
        let text = decode(path)?.replace("\r\n", "\n").replace('\r', "\n");
        let rows_with = |separator| {
            let mut reader = csv::ReaderBuilder::new();
            reader.has_headers(false).flexible(true).delimiter(separator);
            let records = reader.from_reader(text.as_bytes()).into_records().flatten();
            let rows = records.map(|record| {
                // The position is that of the empty lines before the record.
                let (line, byte) =
                    record.position().map_or((1, 0), |position| (position.line(), position.byte()));
                let empty =
                    text.as_bytes()[byte as usize..].iter().take_while(|byte| **byte == b'\n');
                let cells = record.iter().map(|cell| cell.trim().into()).collect();
                Row { line: line + empty.count() as u64, cells }
            });
            rows.filter(|row| row.cells.iter().any(|cell| !cell.is_empty())).collect::<Vec<_>>()
        };
        let known = |row: &Row| row.cells.iter().filter(|cell| is_known(&key(cell))).count();
        // Of equally good separators, the last is taken.
        let fit = |rows: &Vec<Row>| {
            let top = || rows.iter().take(5);
            (top().map(known).max(), top().all(|row| 1 < row.cells.len()))
        };
        let mut rows = b",;\t".map(rows_with).into_iter().max_by_key(fit).unwrap_or_default();
        let header = rows.iter().take(5).position(|row| 0 < known(row));
        let header = header.and_then(|at| rows.drain(..=at).next_back());
        let header = header.map(|row| row.cells).unwrap_or_default();
        let keys = header.iter().map(|cell| key(cell)).collect();
        Ok(Self { path: path.into(), header, rows, keys })
    }

    /// The first column with one of these keys.
    pub(super) fn column(&self, keys: &[&str]) -> Option<usize> {
        keys.iter().find_map(|key| self.keys.iter().position(|known| known == key))
    }

    /// The cell in the first column with one of these keys. It is empty if there is none.
    pub(super) fn cell<'r>(&self, row: &'r Row, keys: &[&str]) -> &'r str {
        self.column(keys).and_then(|at| row.cells.get(at)).map_or("", String::as_str)
    }

    pub(super) fn invalid(&self, row: &Row, why: &str) -> Error {
        Error::Other(format!("{}:{}: {why}", self.path.display(), row.line))
    }
}

/// The letters and digits of a text, in lower case.
pub(super) fn key(text: &str) -> String {
    text.chars().filter(|letter| letter.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

/// The text of a file in UTF-8, UTF-16, or else Windows-1252, which Excel writes in western languages.
fn decode(path: &Path) -> Result<String, Error> {
    let bytes =
        files::read_limited(path, MOST_BYTES).map_err(|error| Error::io("read", path, &error))?;
    if bytes.starts_with(b"PK\x03\x04") || bytes.starts_with(b"\xd0\xcf\x11\xe0") {
        return Err(Error::Other(format!("{} is a workbook: save it as CSV", path.display())));
    }
    let letter = |byte: &u8| {
        let special = byte.checked_sub(0x80).and_then(|at| WINDOWS.chars().nth(at.into()));
        special.unwrap_or(char::from(*byte))
    };
    let text = read_text(path).unwrap_or_else(|_| bytes.iter().map(letter).collect());
    Ok(text.trim_start_matches('\u{feff}').into())
}
