//! Reads CSV files as platforms and spreadsheets save them.

use std::path::{Path, PathBuf};

use orrery_harness::check::encoding::text_of;

use crate::Error;
use crate::files::{self, MAX_BYTES};

/// The rows of a CSV file that are not empty.
#[derive(Clone, Debug, Default)]
pub(super) struct Sheet {
    pub path: PathBuf,
    /// The first row, if it names a known column.
    pub header: Vec<String>,
    pub rows: Vec<Row>,
    /// The header in lower case, with only letters and digits.
    keys: Vec<String>,
}

#[derive(Clone, Debug)]
pub(super) struct Row {
    pub line: u64,
    pub cells: Vec<String>,
}

impl Row {
    pub(super) fn cell(&self, column: usize) -> &str {
        self.cells.get(column).map_or("", String::as_str)
    }
}

impl Sheet {
    /// Reads the file. Its header has a cell that `is_known`. A title above it and Markdown's fences are dropped.
    pub(super) fn read(path: &Path, is_known: fn(&str) -> bool) -> Result<Self, Error> {
        let text = read_table(path)?.replace("\r\n", "\n").replace('\r', "\n");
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
            let rows = rows
                .filter(|row| !["```", "~~~"].iter().any(|fence| row.cell(0).starts_with(fence)));
            rows.filter(|row| row.cells.iter().any(|cell| !cell.is_empty())).collect::<Vec<_>>()
        };
        let known = |row: &Row| row.cells.iter().filter(|cell| is_known(&key(cell))).count();
        // Of equally good separators, the last is taken.
        let fit = |rows: &Vec<Row>| {
            let top = || rows.iter().take(5);
            (top().map(known).max(), top().all(|row| 1 < row.cells.len()))
        };
        let mut rows = b",;\t".map(rows_with).into_iter().max_by_key(fit).unwrap_or_default();
        let header = header_in(&rows, is_known).and_then(|at| rows.drain(..=at).next_back());
        let header = header.map(|row| row.cells).unwrap_or_default();
        rows.retain(|row| row.cells != header);
        let keys = header.iter().map(|cell| key(cell)).collect();
        Ok(Self { path: path.into(), header, rows, keys })
    }

    /// The first column with one of these keys.
    pub(super) fn column(&self, keys: &[&str]) -> Option<usize> {
        keys.iter().find_map(|key| self.keys.iter().position(|known| known == key))
    }

    /// The cell in the first column with one of these keys. It is empty if there is none.
    pub(super) fn cell<'r>(&self, row: &'r Row, keys: &[&str]) -> &'r str {
        self.column(keys).map_or("", |at| row.cell(at))
    }

    pub(super) fn is_named(&self, name: &str) -> bool {
        self.path.file_name().is_some_and(|own| own.eq_ignore_ascii_case(name))
    }

    pub(super) fn place(&self, row: &Row) -> String {
        format!("{}:{}", self.path.display(), row.line)
    }

    pub(super) fn invalid(&self, row: &Row, why: &str) -> Error {
        Error::Other(format!("{}: {why}", self.place(row)))
    }
}

/// The first row with a known cell, unless it is a title such as `Name,Distributed Systems` above a better header.
fn header_in(rows: &[Row], is_known: fn(&str) -> bool) -> Option<usize> {
    /// Headings that are also names or roles of people.
    const AMBIGUOUS: [&str; 4] = ["student", "sid", "first", "last"];
    let known = |at: usize| rows[at].cells.iter().map(|cell| key(cell)).filter(|key| is_known(key));
    let first = (0..rows.len().min(5)).find(|at| known(*at).next().is_some())?;
    let is_better = |at: &usize| {
        rows[*at].cells != rows[first].cells
            && known(first).count() <= known(*at).count()
            && known(*at).any(|key| !AMBIGUOUS.contains(&&*key))
    };
    let better = (first + 1..rows.len().min(5)).filter(is_better);
    Some(better.max_by_key(|at| known(*at).count()).unwrap_or(first))
}

/// The letters and digits of a text, in lower case.
pub(super) fn key(text: &str) -> String {
    text.chars().filter(|letter| letter.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

/// The text of a CSV file.
fn read_table(path: &Path) -> Result<String, Error> {
    let bytes =
        files::read_limited(path, MAX_BYTES).map_err(|error| Error::io("read", path, &error))?;
    if bytes.starts_with(b"PK\x03\x04") || bytes.starts_with(b"\xd0\xcf\x11\xe0") {
        return Err(Error::Other(format!("{} is a workbook: save it as CSV", path.display())));
    }
    text_of(&*bytes).map_err(|error| {
        Error::Other(format!("{}: {error}. In Excel, that is \"CSV UTF-8\"", path.display()))
    })
}
