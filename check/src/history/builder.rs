//! Builds histories and refuses entries that cannot be part of one.

use std::collections::{BTreeMap, btree_map};

use super::{
    Entry, EntryKind, History, HistoryError, Moment, Operation, OperationId, Outcome, ProcessId,
};

/// Builds a history from single entries. It refuses an entry that cannot follow those before it.
#[derive(Clone, Debug)]
pub struct HistoryBuilder<I, O> {
    history: History<I, O>,
    /// By process: its open operation, and the index of this operation in the history.
    open: BTreeMap<ProcessId, (OperationId, usize)>,
    ended: BTreeMap<ProcessId, OperationId>,
    position: usize,
    time: u64,
    next_id: u64,
}

impl<I, O> Default for HistoryBuilder<I, O> {
    fn default() -> Self {
        Self {
            history: History { operations: Vec::new(), index: BTreeMap::new() },
            open: BTreeMap::new(),
            ended: BTreeMap::new(),
            position: 0,
            time: 0,
            next_id: 0,
        }
    }
}

impl<I, O> HistoryBuilder<I, O> {
    /// Returns a builder of an empty history.
    pub fn new() -> Self {
        Self::default()
    }

    /// Returns a builder with room for this number of operations.
    pub(super) fn with_room(operations: usize) -> Self {
        let history =
            History { operations: Vec::with_capacity(operations), index: BTreeMap::new() };
        Self { history, ..Self::default() }
    }

    /// Appends an entry.
    ///
    /// # Errors
    /// Returns an error if the entry cannot follow those before it. The builder is then unchanged.
    pub fn push(&mut self, entry: Entry<I, O>) -> Result<(), HistoryError> {
        let position = self.position;
        if entry.time < self.time {
            let (time, previous) = (entry.time, self.time);
            return Err(HistoryError::TimeGoesBack { position, time, previous });
        }
        if let Some(&ended) = self.ended.get(&entry.process) {
            let process = entry.process;
            return Err(HistoryError::ProcessAfterInfo { position, process, ended });
        }
        let time = entry.time;
        let Entry { process, operation, clock, kind, node, event, commit, .. } = entry;
        let moment = Moment { time, clock, position, node, event };
        match kind {
            EntryKind::Invoke(input) => self.invoked(process, operation, moment, input)?,
            EntryKind::Ok(output) => {
                self.close(process, operation, moment, Outcome::Ok(output))?;
            }
            EntryKind::Fail => self.close(process, operation, moment, Outcome::Fail)?,
            EntryKind::Info => {
                self.close(process, operation, moment, Outcome::Info)?;
                self.ended.insert(process, operation);
            }
        }
        if commit.is_some()
            && let Some(&index) = self.history.index.get(&operation)
        {
            self.history.operations[index].commit = commit;
        }
        self.time = time;
        self.position += 1;
        Ok(())
    }

    /// Appends an invocation by `process` at `time` nanoseconds, with a new operation id.
    ///
    /// # Errors
    /// Returns an error if the process has an open operation or has ended, or if time goes back.
    pub fn invoke(
        &mut self,
        process: impl Into<ProcessId>,
        time: u64,
        input: I,
    ) -> Result<OperationId, HistoryError> {
        let id = OperationId(self.next_id);
        self.push(Entry::new(process, id, time, EntryKind::Invoke(input)))?;
        Ok(id)
    }

    /// Appends the result of an open operation at `time` nanoseconds.
    ///
    /// # Errors
    /// Returns an error if the operation is not open, or if time goes back.
    pub fn ok(&mut self, id: OperationId, time: u64, output: O) -> Result<(), HistoryError> {
        self.push(Entry::new(self.process_of(id), id, time, EntryKind::Ok(output)))
    }

    /// Appends, at `time` nanoseconds, that an open operation certainly did not take effect.
    ///
    /// # Errors
    /// Returns an error if the operation is not open, or if time goes back.
    pub fn fail(&mut self, id: OperationId, time: u64) -> Result<(), HistoryError> {
        self.push(Entry::new(self.process_of(id), id, time, EntryKind::Fail))
    }

    /// Appends, at `time` nanoseconds, that the outcome of an open operation is unknown. Its process ends.
    ///
    /// # Errors
    /// Returns an error if the operation is not open, or if time goes back.
    pub fn info(&mut self, id: OperationId, time: u64) -> Result<(), HistoryError> {
        self.push(Entry::new(self.process_of(id), id, time, EntryKind::Info))
    }

    /// Returns the history so far. Operations that are open now stay open.
    ///
    /// The history may be [empty](History::is_empty), since clients need not invoke anything in a
    /// run. Checkers return *unknown* for it, so it never counts as a history that holds.
    pub fn finish(self) -> History<I, O> {
        self.history
    }

    fn invoked(
        &mut self,
        process: ProcessId,
        id: OperationId,
        invoked: Moment,
        input: I,
    ) -> Result<(), HistoryError> {
        let position = self.position;
        let open = match self.open.entry(process) {
            btree_map::Entry::Vacant(open) => open,
            btree_map::Entry::Occupied(open) => {
                let (open, _) = *open.get();
                return Err(HistoryError::InvokeWhileOpen {
                    position,
                    process,
                    operation: id,
                    open,
                });
            }
        };
        let btree_map::Entry::Vacant(index) = self.history.index.entry(id) else {
            return Err(HistoryError::OperationReused { position, operation: id });
        };
        let place = self.history.operations.len();
        open.insert((id, place));
        index.insert(place);
        self.next_id = self.next_id.max(id.0.saturating_add(1));
        let outcome = Outcome::Open;
        let (returned, commit) = (None, None);
        let operation = Operation { id, process, input, outcome, invoked, returned, commit };
        self.history.operations.push(operation);
        Ok(())
    }

    fn close(
        &mut self,
        process: ProcessId,
        operation: OperationId,
        at: Moment,
        outcome: Outcome<O>,
    ) -> Result<(), HistoryError> {
        let position = self.position;
        let open = match self.open.entry(process) {
            btree_map::Entry::Occupied(open) if open.get().0 == operation => Some(open.remove()),
            btree_map::Entry::Occupied(_) | btree_map::Entry::Vacant(_) => None,
        };
        let Some((_, index)) = open else {
            let invoked =
                self.history.operation(operation).filter(|invoked| invoked.process == process);
            return Err(if invoked.is_some_and(|invoked| invoked.returned.is_some()) {
                HistoryError::ReturnTwice { position, process, operation }
            } else {
                HistoryError::ReturnWithoutInvoke { position, process, operation }
            });
        };
        self.history.operations[index].outcome = outcome;
        self.history.operations[index].returned = Some(at);
        Ok(())
    }

    /// Returns the process of an operation. For an id that was never invoked, it returns a
    /// process that cannot have invoked it, so that `push` refuses the entry.
    fn process_of(&self, id: OperationId) -> ProcessId {
        self.history.operation(id).map_or(ProcessId(u64::MAX), |operation| operation.process)
    }
}
