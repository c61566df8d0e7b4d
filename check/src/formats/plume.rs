//! Plume's text format: `w(KEY,VALUE,SESSION,TRANSACTION)` and `r(...)`, one per line. All fields are whole numbers.
//!
//! Every key is 0 at first. The number -1 stands for no transaction: such writes were aborted, and such reads carry
//! no information. Other numbers are names, in any order, and the lines of a transaction may be far apart. So the
//! whole file is read before the first transaction is returned. The transactions of a session are in the order of
//! their first lines.

use std::collections::{BTreeMap, BTreeSet};
use std::vec;

use super::source::Source;
use super::transactions::{ended, step, too_many, whole_or_nil};
use crate::record::{Place, ReadError, Record, RecordKind, Value};

/// A reader of such a file.
#[derive(Default)]
pub(super) struct Plume {
    /// The transactions that have not been returned yet. `None` until the file is read.
    left: Option<vec::IntoIter<Transaction>>,
    told: u64,
    /// The keys to which a transaction wrote 0. A read of 0 from such a key need not have seen the initial value.
    zeroed: BTreeSet<i64>,
}

struct Transaction {
    place: Place,
    session: u64,
    kind: RecordKind,
    accesses: Vec<Access>,
}

struct Access {
    is_write: bool,
    key: i64,
    value: Option<i64>,
}

/// A line of the file.
struct Line {
    access: Access,
    session: u64,
    transaction: i64,
}

/// The number that stands for no transaction.
const ABORTED: i64 = -1;

impl Plume {
    /// Returns the next transaction, or `None` at the end of the file.
    pub(super) fn next(&mut self, source: &mut Source<'_>) -> Result<Option<Record>, ReadError> {
        if self.left.is_none() {
            self.left = Some(self.transactions(source)?.into_iter());
        }
        let Some(transaction) = self.left.as_mut().and_then(Iterator::next) else {
            return Ok(None);
        };
        let Transaction { place, session, kind, accesses } = transaction;
        let steps = accesses.iter().map(|access| self.step(access)).collect();
        self.told += 1;
        Ok(Some(Record { kind, ..ended(place, session, steps, self.told - 1) }))
    }

    fn transactions(&mut self, source: &mut Source<'_>) -> Result<Vec<Transaction>, ReadError> {
        let mut all: Vec<Transaction> = Vec::new();
        let mut named = BTreeMap::new();
        while let Some((line, place)) = source.line(parse)? {
            let Some(Line { access, session, transaction }) = line else { continue };
            if transaction == ABORTED {
                if access.is_write {
                    let (kind, accesses) = (RecordKind::Fail, vec![access]);
                    all.push(Transaction { place, session, kind, accesses });
                }
                continue;
            }
            if access.is_write && access.value == Some(0) {
                self.zeroed.insert(access.key);
            }
            let index = *named.entry((session, transaction)).or_insert_with(|| {
                let (kind, accesses) = (RecordKind::Ok, Vec::new());
                all.push(Transaction { place, session, kind, accesses });
                all.len() - 1
            });
            let transaction = &mut all[index];
            too_many(transaction.accesses.len(), transaction.place)?;
            transaction.accesses.push(access);
        }
        Ok(all)
    }

    /// Returns the access as a step of a transaction. A read of the initial value returns nil.
    fn step(&self, &Access { is_write, key, value }: &Access) -> Value {
        let is_initial = !is_write && value == Some(0) && !self.zeroed.contains(&key);
        let value = value.filter(|_| !is_initial).map_or(Value::Nil, Value::Int);
        step(is_write, Value::Int(key), value)
    }
}

fn parse(line: &str) -> Result<Option<Line>, (usize, String)> {
    let text = line.trim();
    if text.is_empty() {
        return Ok(None);
    }
    let at = |part: &str| part.as_ptr() as usize - line.as_ptr() as usize;
    let expected = || {
        let form = "`w(KEY,VALUE,SESSION,TRANSACTION)` or `r(...)` is expected here";
        (at(text), form.to_owned())
    };
    let (is_write, rest) = match text.split_once('(') {
        Some(("w", rest)) => (true, rest),
        Some(("r", rest)) => (false, rest),
        Some(_) | None => return Err(expected()),
    };
    let parts: Vec<&str> =
        rest.strip_suffix(')').ok_or_else(expected)?.split(',').map(str::trim).collect();
    let [key, value, session, transaction] = *parts else { return Err(expected()) };
    let no_number =
        |part: &str| (at(part), format!("`{part}` is not a whole number, which Plume requires"));
    let value = whole_or_nil(value).ok_or_else(|| no_number(value))?;
    let access =
        Access { is_write, key: key.parse().map_err(|_| no_number(key))?, value: value.int() };
    Ok(Some(Line {
        access,
        session: session.parse().map_err(|_| no_number(session))?,
        transaction: transaction.parse().map_err(|_| no_number(transaction))?,
    }))
}
