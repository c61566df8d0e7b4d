//! Online linearizability checking: finds the entry at which a growing history ceases to be
//! linearizable.
//!
//! Between entries, the checker has an order that explains every response so far. A new response
//! usually fits into this order or after it. Otherwise the search for an order continues from
//! there, as if the history had ended, and does not repeat what failed. If nothing is left to try,
//! the history ceased to be linearizable at this entry.
//!
//! The response of an operation is unknown until the operation returns. So a pending operation
//! takes effect only if a known response may show its effect. It is then assumed to have the
//! response that the object gives there. If it returns another response, the search continues from
//! before it.
//!
//! Each key is checked alone until an operation without a key arrives. From then on, all operations
//! are checked on one object, as if they had been on it from the beginning.
//!
//! Entries are ordered by arrival, even at equal times. The model must be deterministic. If the
//! next state depends on the response, as with fencing tokens or a [power set](crate::power_set),
//! the stream may have to give up.

mod judge;
mod object;

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::mem;

use crate::history::{Entry, EntryKind, HistoryError, OperationId, ProcessId};
use crate::model::Model;
use crate::online::Refusal;
use crate::pool::PooledMap;

use judge::Judge;
use object::Failure;

/// Checks a history entry by entry.
///
/// ```
/// use orrery_check::kv::{Input, Model, Output};
/// use orrery_check::linearizability::{Refusal, Stream};
/// use orrery_check::{Entry, EntryKind, OperationId};
///
/// let mut stream = Stream::new(Model);
/// let (put, get) = (OperationId(0), OperationId(1));
/// stream.push(Entry::new(1, put, 10, EntryKind::Invoke(Input::put("x", "1"))))?;
/// stream.push(Entry::new(1, put, 20, EntryKind::Ok(Output::Written)))?;
/// stream.push(Entry::new(2, get, 30, EntryKind::Invoke(Input::get("x"))))?;
/// let refused = stream.push(Entry::new(2, get, 40, EntryKind::Ok(Output::absent())));
/// let Err(Refusal::Violated { position, states, .. }) = refused else { panic!() };
/// assert_eq!((position, states), (3, vec!["1".to_owned()]));
/// # Ok::<(), Refusal>(())
/// ```
pub struct Stream<M: Model> {
    model: M,
    objects: PooledMap<Option<String>, Judge<M>>,
    /// Whether some operation had no key. All operations are then on one object.
    is_joined: bool,
    /// The entries of all objects in their order, recorded until `is_joined` is true.
    marks: Vec<(OperationId, Mark)>,
    /// The pending operation of each process, and the key of its object.
    open: BTreeMap<ProcessId, (OperationId, Option<String>)>,
    ended: BTreeMap<ProcessId, OperationId>,
    position: usize,
    time: u64,
}

/// The kind of an entry, without its input or output.
#[derive(Clone, Copy)]
enum Mark {
    Invoke,
    Ok,
    Fail,
    Info,
}

/// An operation with its input, and its response if there is one.
type CallOf<M> = (OperationId, <M as Model>::Input, Option<<M as Model>::Output>);

impl Mark {
    const fn of<I, O>(kind: &EntryKind<I, O>) -> Self {
        match kind {
            EntryKind::Invoke(_) => Self::Invoke,
            EntryKind::Ok(_) => Self::Ok,
            EntryKind::Fail => Self::Fail,
            EntryKind::Info => Self::Info,
        }
    }
}

impl<M: Model> Stream<M> {
    /// Creates a stream without entries.
    pub fn new(model: M) -> Self {
        Self {
            model,
            objects: PooledMap::new(),
            is_joined: false,
            marks: Vec::new(),
            open: BTreeMap::new(),
            ended: BTreeMap::new(),
            position: 0,
            time: 0,
        }
    }

    /// Processes the next entry. After an error, the results of further calls are meaningless.
    ///
    /// # Errors
    /// Returns an error if the entry cannot follow those before it, if it makes the history
    /// non-linearizable, or if the check is undecided.
    pub fn push(&mut self, entry: Entry<M::Input, M::Output>) -> Result<(), Refusal> {
        self.admit(&entry)?;
        let Entry { process, operation, kind, .. } = entry;
        if !self.is_joined {
            self.marks.push((operation, Mark::of(&kind)));
        }
        let (key, outcome) = match kind {
            EntryKind::Invoke(input) => {
                let mut key = self.model.key(&input).map(Cow::into_owned);
                let joined = if key.is_none() && !self.is_joined { self.join() } else { Ok(()) };
                if self.is_joined {
                    key = None;
                }
                self.open.insert(process, (operation, key.clone()));
                let model = &self.model;
                let object = self.objects.get_or_insert_with(key.clone(), || Judge::new(model));
                let invoked = object.invoke(model, operation, input);
                (key, joined.and(invoked))
            }
            EntryKind::Ok(output) => {
                self.returned(process, |object, model| object.ok(model, operation, output))
            }
            EntryKind::Fail => {
                self.returned(process, |object, model| object.fail(model, operation))
            }
            EntryKind::Info => {
                self.ended.insert(process, operation);
                self.returned(process, |object, model| object.info(model, operation))
            }
        };
        let position = self.position;
        outcome.map_err(|failure| match failure {
            Failure::Unknown(reason) => Refusal::Unknown { position, reason },
            Failure::Violated { description, states } => {
                Refusal::Violated { position, operation, key, description, states }
            }
        })?;
        self.position += 1;
        Ok(())
    }

    /// Moves all operations so far to one object, since an operation touches more than one key.
    fn join(&mut self) -> Result<(), Failure> {
        self.is_joined = true;
        let (mut inputs, mut outputs) = (PooledMap::new(), PooledMap::new());
        while let Some(object) = self.objects.pop_first() {
            for (operation, input, output) in object.into_calls() {
                inputs.insert(operation, input);
                if let Some(output) = output {
                    outputs.insert(operation, output);
                }
            }
        }
        for (_, key) in self.open.values_mut() {
            *key = None;
        }
        let model = &self.model;
        let joined = self.objects.get_or_insert_with(None, || Judge::new(model));
        for (operation, mark) in mem::take(&mut self.marks) {
            match mark {
                Mark::Invoke => {
                    // The operation that is being invoked now is on no object yet.
                    if let Some(input) = inputs.remove(&operation) {
                        joined.invoke(model, operation, input)?;
                    }
                }
                Mark::Ok => {
                    let output = outputs.remove(&operation).expect("what returned has an answer");
                    joined.ok(model, operation, output)?;
                }
                Mark::Fail => joined.fail(model, operation)?,
                Mark::Info => joined.info(model, operation)?,
            }
        }
        Ok(())
    }

    /// Ends the pending operation of this process.
    fn returned(
        &mut self,
        process: ProcessId,
        close: impl FnOnce(&mut Judge<M>, &M) -> Result<(), Failure>,
    ) -> (Option<String>, Result<(), Failure>) {
        let (_, key) = self.open.remove(&process).expect("an entry that was admitted");
        let object = self.objects.get_mut(&key).expect("it was invoked there");
        let outcome = close(object, &self.model);
        (key, outcome)
    }

    /// Returns how many entries were accepted.
    pub fn len(&self) -> usize {
        self.position
    }

    /// Returns whether no entry was accepted.
    pub fn is_empty(&self) -> bool {
        self.position == 0
    }

    /// Refuses an entry that cannot follow those before it in a history.
    fn admit(&mut self, entry: &Entry<M::Input, M::Output>) -> Result<(), HistoryError> {
        let (position, process, operation) = (self.position, entry.process, entry.operation);
        if entry.time < self.time {
            let (time, previous) = (entry.time, self.time);
            return Err(HistoryError::TimeGoesBack { position, time, previous });
        }
        if let Some(&ended) = self.ended.get(&process) {
            return Err(HistoryError::ProcessAfterInfo { position, process, ended });
        }
        let open = self.open.get(&process).map(|(open, _)| *open);
        match (&entry.kind, open) {
            (EntryKind::Invoke(_), Some(open)) => {
                return Err(HistoryError::InvokeWhileOpen { position, process, operation, open });
            }
            (EntryKind::Invoke(_), None) => {}
            (_, open) if open == Some(operation) => {}
            (EntryKind::Ok(_) | EntryKind::Fail | EntryKind::Info, _) => {
                return Err(HistoryError::ReturnWithoutInvoke { position, process, operation });
            }
        }
        self.time = entry.time;
        Ok(())
    }
}
