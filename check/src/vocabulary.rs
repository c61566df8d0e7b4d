//! Turns the entries of a file into operations of a model.

use crate::history::{Entry, EntryKind, History, HistoryBuilder, OperationId, ProcessId};
use crate::pool::PooledMap;
use crate::record::{ReadError, Record, RecordKind, Records};

/// Translates the records of a file into the operations of a model.
pub trait Vocabulary {
    /// The type of an invocation.
    type Input;
    /// The type of a result.
    type Output;

    /// Returns the invocation that this *invoke* stands for.
    ///
    /// # Errors
    /// Returns a message that describes the invalid record and what was expected.
    fn input(&self, record: &Record) -> Result<Self::Input, String>;

    /// Returns the response to `input` that this *ok* stands for.
    ///
    /// # Errors
    /// Returns a message that describes the invalid record and what was expected.
    fn output(&self, input: &Self::Input, record: &Record) -> Result<Answer<Self>, String>;

    /// Returns the outcome of `input` that this *fail* stands for. Usually the operation did not
    /// take effect. A comparison that failed is a result, however.
    ///
    /// # Errors
    /// Returns a message that describes the invalid record and what was expected.
    fn failure(&self, _input: &Self::Input, _record: &Record) -> Result<Answer<Self>, String> {
        Ok(Answer::Failed)
    }
}

/// The outcome that a response reports.
pub enum Answer<V: Vocabulary + ?Sized> {
    /// The operation took effect, with this result.
    Is(V::Output),
    /// The operation certainly did not take effect. This also covers an operation without effect
    /// whose result is unknown, such as a read that timed out: it can be ignored.
    Failed,
    /// It is unknown whether the operation took effect.
    Unknown,
}

/// Reads a history whose records `vocabulary` understands.
///
/// # Errors
/// Returns an error for the first record that cannot be read or that cannot follow those before
/// it. A file without operations is an error too, since it proves nothing.
pub fn read_history<V: Vocabulary>(
    records: &mut Records<'_>,
    vocabulary: &V,
) -> Result<History<V::Input, V::Output>, ReadError>
where
    V::Input: Clone,
{
    let mut builder = HistoryBuilder::new();
    let mut translator = Translator::new();
    let mut place = crate::record::Place { line: 1, column: 1 };
    for record in records {
        let record = record?;
        place = record.place;
        let entry = translator.entry(&record, vocabulary)?;
        builder.push(entry).map_err(|error| ReadError::new(place, error.to_string()))?;
    }
    let history = builder.finish();
    if history.is_empty() {
        let message = "there is no operation here, so there is nothing to judge: is it the right file and format?";
        return Err(ReadError::new(place, message));
    }
    Ok(history)
}

/// The message about an operation that needs a name and has none.
const NO_FUNCTION: &str = "this entry has no `f`, the name of the operation, such as `read`";

/// Turns records into entries, one by one. It stores the open invocation of each process.
pub(crate) struct Translator<I> {
    open: PooledMap<u64, (OperationId, I)>,
    next: u64,
}

impl<I: Clone> Translator<I> {
    pub(crate) fn new() -> Self {
        Self { open: PooledMap::new(), next: 0 }
    }

    /// Returns the entry that a record stands for.
    pub(crate) fn entry<V: Vocabulary<Input = I>>(
        &mut self,
        record: &Record,
        vocabulary: &V,
    ) -> Result<Entry<I, V::Output>, ReadError> {
        let at = |message: String| ReadError::new(record.place, message);
        let (operation, kind) = if record.kind == RecordKind::Invoke {
            let input = vocabulary.input(record).map_err(|message| {
                // Some models need no operation name. Their error is the same with one.
                let named = Record { function: "?".into(), ..record.clone() };
                let is_unnamed = record.function.is_empty()
                    && vocabulary.input(&named).err().as_ref() != Some(&message);
                at(if is_unnamed { NO_FUNCTION.to_owned() } else { message })
            })?;
            let operation = OperationId(self.next);
            self.next += 1;
            // A second invocation of a process is not refused here but by the history.
            self.open.get_or_insert_with(record.process, || (operation, input.clone()));
            (operation, EntryKind::Invoke(input))
        } else {
            let Some((operation, input)) = self.open.remove(&record.process) else {
                return Err(at(format!(
                    "`{}` of process {} has no invocation: an `invoke` of that process must come first",
                    record.kind.name(),
                    record.process,
                )));
            };
            let answer = match record.kind {
                RecordKind::Ok => vocabulary.output(&input, record).map_err(at)?,
                RecordKind::Fail => vocabulary.failure(&input, record).map_err(at)?,
                RecordKind::Info | RecordKind::Invoke => Answer::Unknown,
            };
            match answer {
                Answer::Is(output) => (operation, EntryKind::Ok(output)),
                Answer::Failed => (operation, EntryKind::Fail),
                Answer::Unknown => (operation, EntryKind::Info),
            }
        };
        Ok(Entry {
            process: ProcessId(record.process),
            operation,
            time: record.time,
            clock: record.clock,
            kind,
            node: record.node,
            event: record.event,
            commit: record.commit,
        })
    }
}
