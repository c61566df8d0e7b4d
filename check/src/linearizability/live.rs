//! Checks a history record by record, for any kind of object.

use thiserror::Error;

use crate::model::Model;
use crate::record::{ReadError, Record};
use crate::vocabulary::{Translator, Vocabulary};

use super::{Refusal, Stream};

/// Checks records as they are produced.
///
/// ```
/// use orrery_check::linearizability::Stop;
/// use orrery_check::formats;
/// use orrery_check::subject::{Options, subject};
///
/// let history = r#"
/// {:process 0, :type :invoke, :f :enqueue, :value 1}
/// {:process 0, :type :ok,     :f :enqueue, :value 1}
/// {:process 1, :type :invoke, :f :dequeue, :value nil}
/// {:process 1, :type :ok,     :f :dequeue, :value 2}
/// {:process 1, :type :invoke, :f :dequeue, :value nil}
/// "#;
/// let start = subject("queue").and_then(|subject| subject.live).expect("a queue can be followed");
/// let mut live = start(&Options::default())?;
/// let stopped = formats::read(history.as_bytes(), None)?
///     .map(|record| live.push(&record.unwrap()))
///     .position(|answer| matches!(answer, Err(Stop::Refused(_))));
/// assert_eq!(stopped, Some(3), "nobody put a 2 there");
/// # Ok::<(), orrery_check::record::ReadError>(())
/// ```
pub trait Live: Send + Sync {
    /// Processes the next record. Its key must be in `key`, not in the value. After an error, the
    /// results of further calls are meaningless.
    ///
    /// # Errors
    /// Returns an error if the record cannot be read, if it makes the history non-linearizable, or
    /// if the check is undecided.
    fn push(&mut self, record: &Record) -> Result<(), Stop>;
}

/// Why a record was refused.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum Stop {
    /// The record is not an operation of the model.
    #[error(transparent)]
    Unread(#[from] ReadError),
    /// The [`Stream`] refused the entry.
    #[error(transparent)]
    Refused(#[from] Refusal),
}

/// A stream, and the vocabulary that translates records into its entries.
struct Following<V: Vocabulary, M: Model> {
    words: V,
    translator: Translator<V::Input>,
    stream: Stream<M>,
}

/// Creates a checker for records in this vocabulary.
pub(super) fn live<V, M>(words: V, model: M) -> Box<dyn Live>
where
    V: Vocabulary<Input = M::Input, Output = M::Output> + Send + Sync + 'static,
    M: Model<State: Send + Sync, Input: Send + Sync, Output: Send + Sync> + Send + Sync + 'static,
{
    Box::new(Following { words, translator: Translator::new(), stream: Stream::new(model) })
}

impl<V, M> Live for Following<V, M>
where
    V: Vocabulary<Input = M::Input, Output = M::Output> + Send + Sync,
    M: Model<State: Send + Sync, Input: Send + Sync, Output: Send + Sync> + Send + Sync,
{
    fn push(&mut self, record: &Record) -> Result<(), Stop> {
        let entry = self.translator.entry(record, &self.words)?;
        Ok(self.stream.push(entry)?)
    }
}
