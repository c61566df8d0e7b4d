//! Transactions in plain text, as the tools for weak isolation write them: AWDIT here, and
//! [Plume](super::plume) in its own module.
//!
//! AWDIT has `w KEY VALUE` and `r KEY VALUE`, one per line. `-----` ends a transaction, and `=====` ends a session.
//!
//! Neither format has invocations or times. So each transaction is one record, an *ok* without an
//! *invoke*, and nothing is known about the order between sessions.

use super::source::Source;
use crate::history::Clock;
use crate::record::{Place, ReadError, Record, RecordKind, Value};

/// The largest number of reads and writes in a transaction.
const MAX_STEPS: usize = 1_000_000;

/// Returns an error if a transaction with this number of steps has reached the limit.
pub(super) fn too_many(steps: usize, place: Place) -> Result<(), ReadError> {
    if steps < MAX_STEPS {
        return Ok(());
    }
    let message = format!("this transaction has more than {MAX_STEPS} reads and writes");
    Err(ReadError::new(place, message))
}

/// Returns the record of a committed transaction.
pub(super) fn ended(place: Place, process: u64, steps: Vec<Value>, time: u64) -> Record {
    Record {
        place,
        process,
        kind: RecordKind::Ok,
        function: "txn".to_owned(),
        key: None,
        value: Value::List(steps),
        time,
        clock: Clock::Entries,
        node: None,
        event: None,
        commit: None,
        error: None,
    }
}

pub(super) fn step(is_write: bool, key: Value, value: Value) -> Value {
    let function = Value::Keyword(if is_write { "w" } else { "r" }.to_owned());
    Value::List(vec![function, key, value])
}

/// Parses a whole number, `nil` or `null`.
pub(super) fn whole_or_nil(text: &str) -> Option<Value> {
    match text {
        "nil" | "null" => Some(Value::Nil),
        _ => text.parse().ok().map(Value::Int),
    }
}

/// A reader of AWDIT's text.
#[derive(Default)]
pub(super) struct Awdit {
    session: u64,
    read: u64,
    /// The place and the steps of the transaction that is being read.
    open: Option<(Place, Vec<Value>)>,
}

/// A line of AWDIT's text.
enum Line {
    Blank,
    Step(Value),
    EndOfTransaction,
    EndOfSession,
}

impl Awdit {
    /// Returns the next transaction, or `None` at the end of the file.
    pub(super) fn next(&mut self, source: &mut Source<'_>) -> Result<Option<Record>, ReadError> {
        while let Some((line, place)) = source.line(parse)? {
            let session = self.session;
            match line {
                Line::Blank => continue,
                Line::Step(step) => {
                    let (place, steps) = self.open.get_or_insert_with(|| (place, Vec::new()));
                    too_many(steps.len(), *place)?;
                    steps.push(step);
                    continue;
                }
                Line::EndOfTransaction => {}
                Line::EndOfSession => self.session += 1,
            }
            if let Some(record) = self.close(session) {
                return Ok(Some(record));
            }
        }
        Ok(self.close(self.session))
    }

    fn close(&mut self, session: u64) -> Option<Record> {
        let (place, steps) = self.open.take()?;
        self.read += 1;
        Some(ended(place, session, steps, self.read - 1))
    }
}

/// Whether a line is a read or a write in AWDIT's format.
pub(super) fn is_step(line: &str) -> bool {
    matches!(parse(line), Ok(Line::Step(_)))
}

fn parse(line: &str) -> Result<Line, (usize, String)> {
    let text = line.trim();
    if text.is_empty() {
        return Ok(Line::Blank);
    }
    if text.bytes().all(|byte| byte == b'-') {
        return Ok(Line::EndOfTransaction);
    }
    if text.bytes().all(|byte| byte == b'=') {
        return Ok(Line::EndOfSession);
    }
    let words: Vec<&str> = text.split_whitespace().collect();
    if let ["r" | "w", key, written] = *words
        && let Some(written) = whole_or_nil(written)
    {
        // AWDIT numbers its keys. Histories written by hand have names instead.
        let key = key.parse().map_or_else(|_| Value::Text(key.to_owned()), Value::Int);
        return Ok(Line::Step(step(words[0] == "w", key, written)));
    }
    let at = line.len() - line.trim_start().len();
    Err((at, "`w KEY VALUE`, `r KEY VALUE`, `-----` or `=====` is expected here".to_owned()))
}
