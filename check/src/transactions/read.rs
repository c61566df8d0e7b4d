//! Reads a history of transactions from the records of a file.

use std::collections::{BTreeMap, BTreeSet};

use crate::history::{Moment, OperationId};
use crate::record::{Place, ReadError, Record, RecordKind, Records, Value};

use super::history::{
    Action, Atom, Family, Key, Micro, Names, Status, Transaction, Transactions, Txn,
};

/// Reads a history of transactions over `family`.
///
/// # Errors
/// Returns an error for the first record that cannot be read or that cannot follow those before
/// it. A value that is written twice to one key and a file without transactions are errors too.
pub(crate) fn read(
    records: &mut Records<'_>,
    family: Family,
    names: Names,
) -> Result<Transactions, ReadError> {
    let mut reader = Reader::new(family, names);
    for record in records {
        reader.push(&record?)?;
    }
    reader.finish()
}

/// The functions of a single read or write, which is a transaction of one step.
const SINGLE: [&str; 7] = ["r", "read", "get", "w", "write", "put", "append"];

/// Whether an invocation has the form of a transaction: a list of steps, or a single read or write with a key.
pub(super) fn is_transaction(record: &Record) -> bool {
    has_steps(record) || (record.key.is_some() && SINGLE.contains(&record.function.as_str()))
}

/// Whether the value of a record is a list of steps such as `[r x nil]`.
pub(super) fn has_steps(record: &Record) -> bool {
    let is_step = |step: &Value| match step.list() {
        Some([function, _key, ..]) => function.name().is_some_and(|name| SINGLE.contains(&name)),
        _ => false,
    };
    record.value.list().is_some_and(|steps| !steps.is_empty() && steps.iter().all(is_step))
}

struct Reader {
    history: Transactions,
    /// By process: its open transaction, with the steps that it asked for.
    open: BTreeMap<u64, (Txn, Vec<Micro>)>,
    /// Processes that ended in *info*.
    closed: BTreeSet<u64>,
    time: u64,
    position: usize,
    place: Place,
    /// A buffer for one list.
    list: Vec<Atom>,
}

impl Reader {
    fn new(family: Family, names: Names) -> Self {
        Self {
            history: Transactions::new(family, names),
            open: BTreeMap::new(),
            closed: BTreeSet::new(),
            time: 0,
            position: 0,
            place: Place { line: 1, column: 1 },
            list: Vec::new(),
        }
    }

    fn push(&mut self, record: &Record) -> Result<(), ReadError> {
        self.place = record.place;
        self.step(record).map_err(|message| ReadError::new(record.place, message))?;
        self.position += 1;
        Ok(())
    }

    fn step(&mut self, record: &Record) -> Result<(), String> {
        let Record { process, time, .. } = *record;
        if time < self.time {
            return Err(format!(
                "time goes backwards, from {} to {time}: entries must be in order",
                self.time
            ));
        }
        self.time = time;
        if record.kind == RecordKind::Invoke {
            return self.invoke(record);
        }
        let (txn, asked) = match self.open.remove(&process) {
            Some(open) => open,
            None if self.history.has_invocations => {
                return Err(format!(
                    "`{}` of process {process} has no invocation: an `invoke` of that process must come first",
                    record.kind.name(),
                ));
            }
            None => (self.begin(record, None), self.steps(record)?),
        };
        let micros = if record.kind == RecordKind::Ok {
            let answered = self.answered(record, &asked)?;
            self.compare(&asked, &answered)?;
            answered
        } else {
            asked
        };
        let returned = Some(self.moment(record));
        let transaction = &mut self.history.txns[txn as usize];
        transaction.status = match record.kind {
            RecordKind::Ok => Status::Ok,
            RecordKind::Fail => Status::Failed,
            RecordKind::Info | RecordKind::Invoke => Status::Maybe,
        };
        transaction.returned = returned;
        transaction.commit = record.commit.or(transaction.commit);
        if record.kind == RecordKind::Info {
            self.closed.insert(process);
        }
        self.keep(txn, &micros);
        Ok(())
    }

    fn invoke(&mut self, record: &Record) -> Result<(), String> {
        let process = record.process;
        if !self.history.has_invocations && !self.history.txns.is_empty() {
            return Err(
                "an `invoke`, though those before it have none: either all have one or none"
                    .to_owned(),
            );
        }
        if self.open.contains_key(&process) {
            return Err(format!(
                "process {process} is still busy: it may have only one open transaction"
            ));
        }
        if self.closed.contains(&process) {
            return Err(format!(
                "process {process} ended in `info`: its client must continue as a new process"
            ));
        }
        self.history.has_invocations = true;
        let asked = self.steps(record)?;
        let invoked = self.moment(record);
        let txn = self.begin(record, Some(invoked));
        self.open.insert(process, (txn, asked));
        Ok(())
    }

    fn begin(&mut self, record: &Record, invoked: Option<Moment>) -> Txn {
        let txn = self.history.txns.len();
        self.history.txns.push(Transaction {
            id: OperationId(txn as u64),
            process: record.process,
            status: Status::Maybe,
            first: 0,
            count: 0,
            invoked,
            returned: None,
            commit: record.commit,
            place: record.place,
        });
        txn as Txn
    }

    fn moment(&self, record: &Record) -> Moment {
        Moment {
            time: record.time,
            clock: record.clock,
            position: self.position,
            node: record.node,
            event: record.event,
        }
    }

    fn keep(&mut self, txn: Txn, micros: &[Micro]) {
        let first = self.history.micros.len() as u32;
        self.history.micros.extend_from_slice(micros);
        let transaction = &mut self.history.txns[txn as usize];
        (transaction.first, transaction.count) = (first, micros.len() as u32);
    }

    /// Returns the steps that a record asks for. A read or write of a single key is a transaction of one step.
    fn steps(&mut self, record: &Record) -> Result<Vec<Micro>, String> {
        match &record.key {
            Some(key) => Ok(vec![self.single(record, key, false)?]),
            None => self.micros(&record.value, false),
        }
    }

    fn answered(&mut self, record: &Record, asked: &[Micro]) -> Result<Vec<Micro>, String> {
        match (&record.key, asked) {
            (None, _) => self.micros(&record.value, true),
            // The response to a single write may say only that the write is done.
            (Some(_), [Micro { action: Action::Write(_), .. }]) => Ok(asked.to_vec()),
            (Some(key), _) => Ok(vec![self.single(record, key, true)?]),
        }
    }

    fn single(&mut self, record: &Record, key: &Value, is_answer: bool) -> Result<Micro, String> {
        let function = match &*record.function {
            "get" => "read",
            "put" => "write",
            other => other,
        };
        let function = Value::Keyword(function.to_owned());
        let micro = Value::List(vec![function, key.clone(), record.value.clone()]);
        self.micro(&micro, is_answer, &[])
    }

    fn micros(&mut self, value: &Value, is_answer: bool) -> Result<Vec<Micro>, String> {
        let Some(list) = value.list() else {
            return Err(format!(
                "`{value}` is not a transaction: write a list of [function key value]"
            ));
        };
        let mut micros = Vec::with_capacity(list.len());
        for micro in list {
            let micro = self.micro(micro, is_answer, &micros)?;
            micros.push(micro);
        }
        Ok(micros)
    }

    fn micro(&mut self, micro: &Value, is_answer: bool, before: &[Micro]) -> Result<Micro, String> {
        let lists = self.history.family == Family::Lists;
        let wrong = || {
            let write = if lists { "append key value" } else { "w key value" };
            format!("`{micro}` is not a step of a transaction: write [r key nil] or [{write}]")
        };
        let [function, key, rest @ ..] = micro.list().ok_or_else(wrong)? else {
            return Err(wrong());
        };
        let value = match rest {
            [] => &Value::Nil,
            [value] => value,
            _ => return Err(wrong()),
        };
        let key = self.history.names().key(key);
        let action = match function.name().ok_or_else(wrong)? {
            "r" | "read" if !is_answer => Action::Asked,
            "r" | "read" if lists => self.list(key, value, before)?,
            "r" | "read" => Action::Read(self.history.names().atom(value)),
            "append" if lists => Action::Write(self.history.names().atom(value)),
            "w" | "write" if !lists => {
                let atom = self.history.names().atom(value);
                if self.history.family == Family::Registers(atom) {
                    return Err(format!(
                        "`{micro}` writes the initial value, so the writer of that value is ambiguous: \
                         choose another initial value"
                    ));
                }
                Action::Write(atom)
            }
            _ => return Err(wrong()),
        };
        Ok(Micro { key, action })
    }

    fn list(&mut self, key: Key, value: &Value, before: &[Micro]) -> Result<Action, String> {
        let elements: &[Value] = match value {
            Value::Nil => &[],
            Value::List(elements) => elements,
            other => return Err(format!("`{other}` was read from a list: expected `[..]` or nil")),
        };
        let mut list = std::mem::take(&mut self.list);
        list.clear();
        list.extend(elements.iter().map(|element| self.history.names().atom(element)));
        let read = self.history.add_read(key, &list, before);
        self.list = list;
        Ok(read)
    }

    /// Checks that the response has the same steps as the invocation.
    fn compare(&self, asked: &[Micro], answered: &[Micro]) -> Result<(), String> {
        let is_same = |(asked, answered): (&Micro, &Micro)| {
            asked.key == answered.key
                && match (asked.action, answered.action) {
                    (Action::Write(asked), Action::Write(answered)) => asked == answered,
                    (Action::Asked, Action::Read(_) | Action::ReadList(..)) => true,
                    _ => false,
                }
        };
        if asked.len() == answered.len() && asked.iter().zip(answered).all(is_same) {
            return Ok(());
        }
        Err(format!(
            "the response `{}` does not match the request `{}`: it must have the same steps",
            self.history.describe(answered),
            self.history.describe(asked)
        ))
    }

    fn finish(mut self) -> Result<Transactions, ReadError> {
        for (txn, asked) in std::mem::take(&mut self.open).into_values() {
            self.keep(txn, &asked);
        }
        if self.history.txns.is_empty() {
            let message = "there is no transaction here, so there is nothing to judge: is it the right file and format?";
            return Err(ReadError::new(self.place, message));
        }
        self.history.index_writes().map_err(|(txn, writer, key, atom)| {
            let history = &self.history;
            let message = format!(
                "{} writes {} to {}, which {} has written before (at {}): every write to a key needs a \
                 value of its own, or the writer of a value is ambiguous",
                history.id(txn),
                history.atom_name(atom),
                history.key_name(key),
                history.id(writer.txn),
                history.txn(writer.txn).place,
            );
            ReadError::new(history.txn(txn).place, message)
        })?;
        Ok(self.history)
    }
}
