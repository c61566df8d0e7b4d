//! Reads the history formats of Orrery and of other tools.
//!
//! [`read`] yields [`Record`]s one by one. Every error has a line and a column. Memory is bounded
//! by the longest operation, except for `plume`, where the lines of a transaction may be far
//! apart. If no format is given, it is [guessed](guess) from the content.
//!
//! | format | content |
//! |---|---|
//! | `jsonl` | one JSON object per line: `{"time": 1000, "type": "invoke", "process": 0, "f": "write", "value": 1}`; optional: `key`, `node`, `event`, `commit`, `error`; without `time`, entries are counted |
//! | `edn` | Jepsen's `history.edn`: one map per line, or a single vector or list of maps; with comments and tags; entries of nemeses are [faults](Reader::faults) |
//! | `etcd-log` | Jepsen's `history.txt`: `2  :invoke  :cas  [3 0]`; also logs in which this follows `INFO  jepsen.util - ` |
//! | `kv-log` | EDN maps with a `:key`, as in Porcupine's logs |
//! | `elle-json` | the content of `edn` as JSON: an array of objects, or one object per line |
//! | `awdit` | `r KEY VALUE`, `w KEY VALUE`; `-----` ends a transaction, `=====` a session |
//! | `plume` | `r(key,value,session,transaction)`, one per line |
//!
//! ```
//! use orrery_check::formats::{self, Format};
//!
//! let file = r#"{:process 0, :type :invoke, :f :write, :value 1}
//! {:process 0, :type :ok, :f :write, :value 1}
//! {:process :nemesis, :type :info, :f :start}
//! "#;
//! let records = formats::read(file.as_bytes(), None)?;
//! assert_eq!(records.format(), Format::Edn);
//! let records: Result<Vec<_>, _> = records.collect();
//! assert_eq!(records?.len(), 2, "the nemesis is no client");
//!
//! let cut = formats::read("{\"type\": \"invoke\",\n \"process\": x}".as_bytes(), None)?;
//! let error = cut.last().unwrap().unwrap_err();
//! assert_eq!(error.to_string(), "2:13: a value is expected here");
//! # Ok::<(), orrery_check::record::ReadError>(())
//! ```

mod edn;
mod etcd_log;
mod event;
mod events;
mod export;
mod faults;
mod jepsen;
mod json;
mod line_ends;
mod literal;
mod notation;
mod number;
mod plume;
mod source;
mod transactions;

use std::fmt;
use std::io::Read;

use crate::interval::Band;
use crate::record::{Place, ReadError, Record};
use etcd_log::EtcdLog;
use event::Dialect;
use events::Events;
pub use export::{write_edn, write_jsonl};
pub use literal::{literal, typed};
use plume::Plume;
use source::Source;
pub use source::{MAX_FILE_BYTES, MAX_FORM_BYTES};
use transactions::Awdit;

/// The format of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Format {
    /// Orrery's JSON lines.
    Jsonl,
    /// Jepsen's EDN.
    Edn,
    /// A log of Jepsen.
    EtcdLog,
    /// Porcupine's key-value logs.
    KvLog,
    /// Elle's JSON.
    ElleJson,
    /// AWDIT's text.
    Awdit,
    /// Plume's text.
    Plume,
}

impl Format {
    /// Every format.
    pub const ALL: [Self; 7] = [
        Self::Jsonl,
        Self::Edn,
        Self::EtcdLog,
        Self::KvLog,
        Self::ElleJson,
        Self::Awdit,
        Self::Plume,
    ];

    /// Returns the name on the command line.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Jsonl => "jsonl",
            Self::Edn => "edn",
            Self::EtcdLog => "etcd-log",
            Self::KvLog => "kv-log",
            Self::ElleJson => "elle-json",
            Self::Awdit => "awdit",
            Self::Plume => "plume",
        }
    }

    /// Returns the format of this name.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|format| format.name() == name)
    }
}

impl fmt::Display for Format {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.name())
    }
}

/// Returns the format of a file that starts like this. A few lines are enough. Returns `None` if no format matches.
pub fn guess(start: &[u8]) -> Option<Format> {
    let text = String::from_utf8_lossy(&start[..start.len().min(1 << 16)]);
    let mut lines = text.lines().map(str::trim).filter(|line| !line.is_empty());
    let first = lines.next()?;
    let signs: Vec<char> = text.chars().filter(|sign| !sign.is_whitespace()).take(2).collect();
    match *signs {
        ['{', '"'] => Some(Format::Jsonl),
        ['[', '{'] if first_inside(&text) == Some('"') => Some(Format::ElleJson),
        ['{', ':'] if is_kv(first) => Some(Format::KvLog),
        ['{' | '[' | '(' | ';' | '#', ..] => Some(Format::Edn),
        ['r' | 'w', '('] => Some(Format::Plume),
        ['-', '-'] | ['=', '='] => Some(Format::Awdit),
        _ if transactions::is_step(first) => Some(Format::Awdit),
        _ => std::iter::once(first).chain(lines).any(etcd_log::is_entry).then_some(Format::EtcdLog),
    }
}

/// Returns the first character inside `[{`.
fn first_inside(text: &str) -> Option<char> {
    text.chars().filter(|sign| !sign.is_whitespace()).nth(2)
}

/// Whether a line is an entry of a key-value log.
fn is_kv(line: &str) -> bool {
    line.contains(":key ") && [":f :get", ":f :put", ":f :append"].iter().any(|f| line.contains(f))
}

/// Reads a history. If `format` is `None`, it is guessed from the start of the file.
///
/// # Errors
/// Returns an error if the file cannot be read, or if no format matches.
pub fn read<'a>(input: impl Read + 'a, format: Option<Format>) -> Result<Reader<'a>, ReadError> {
    let source = Source::new(Box::new(input))?;
    let Some(format) = format.or_else(|| guess(source.window())) else {
        return Err(ReadError::new(source.place(), unlike(source.window())));
    };
    let is_logged = format == Format::EtcdLog && etcd_log::is_logged(source.window());
    let entries = match format {
        Format::Jsonl => Entries::Events(Events::json(Dialect::Own)),
        Format::ElleJson => Entries::Events(Events::json(Dialect::Jepsen)),
        Format::Edn | Format::KvLog => Entries::Events(Events::edn()),
        Format::EtcdLog => Entries::EtcdLog(EtcdLog::default()),
        Format::Awdit => Entries::Awdit(Awdit::default()),
        Format::Plume => Entries::Plume(Plume::default()),
    };
    Ok(Reader { source, format, entries, is_logged, has_read: false, has_ended: false })
}

/// Returns the message about a file of unknown format.
fn unlike(start: &[u8]) -> String {
    if start.trim_ascii().is_empty() {
        return NOTHING.to_owned();
    }
    let names: Vec<&str> = Format::ALL.iter().map(|format| format.name()).collect();
    format!("the format is not recognised; the known formats are {}", names.join(", "))
}

/// The start of a file.
const START: Place = Place { line: 1, column: 1 };
/// The message about a file without an operation.
pub(crate) const NOTHING: &str =
    "there is no operation here, so there is nothing to judge: is it the right file and format?";

/// An iterator over the records of a file. It ends after the first error. A file without a record ends in an error,
/// because an empty history proves nothing.
pub struct Reader<'a> {
    source: Source<'a>,
    format: Format,
    entries: Entries,
    is_logged: bool,
    has_read: bool,
    has_ended: bool,
}

enum Entries {
    Events(Events),
    EtcdLog(EtcdLog),
    Awdit(Awdit),
    Plume(Plume),
}

impl Reader<'_> {
    /// Returns the format of the file.
    pub fn format(&self) -> Format {
        self.format
    }

    /// Whether the file is a log as Porcupine ships them. There, a failed comparison means that
    /// it found another value.
    pub(crate) fn is_logged(&self) -> bool {
        self.is_logged
    }

    /// Returns the faults that Jepsen's nemeses injected, as far as the file was read.
    pub fn faults(&self) -> &[Band] {
        match &self.entries {
            Entries::Events(events) => events.faults(),
            Entries::EtcdLog(log) => log.faults(),
            Entries::Awdit(_) | Entries::Plume(_) => &[],
        }
    }

    /// Whether the entry of the last record has a further field of this name that is `true`, such as `final?`.
    pub fn has_flag(&self, name: &str) -> bool {
        matches!(&self.entries, Entries::Events(events) if events.has_flag(name))
    }

    fn entry(&mut self) -> Result<Option<Record>, ReadError> {
        match &mut self.entries {
            Entries::Events(events) => events.next(&mut self.source),
            Entries::EtcdLog(log) => log.next(&mut self.source),
            Entries::Awdit(awdit) => awdit.next(&mut self.source),
            Entries::Plume(plume) => plume.next(&mut self.source),
        }
    }
}

impl Iterator for Reader<'_> {
    type Item = Result<Record, ReadError>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.has_ended {
            return None;
        }
        match self.entry() {
            Ok(Some(record)) => {
                self.has_read = true;
                Some(Ok(record))
            }
            Ok(None) => {
                self.has_ended = true;
                (!self.has_read).then(|| Err(ReadError::new(START, NOTHING)))
            }
            Err(error) => {
                self.has_ended = true;
                Some(Err(error))
            }
        }
    }
}
