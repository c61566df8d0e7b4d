//! Some operations of a history, perhaps with responses that lack the effects of the others.

use crate::history::{Moment, Outcome};
use crate::model::Rest;

use super::erased::{Erased, Operation, Output, Remainder};

/// An operation of a window.
enum Shown<'a> {
    Whole(&'a Operation),
    /// An operation with another outcome than in the history, and its description.
    Part(Box<Operation>, String),
}

impl Shown<'_> {
    fn operation(&self) -> &Operation {
        match self {
            Self::Whole(operation) => operation,
            Self::Part(operation, _) => operation,
        }
    }
}

/// The operations that are kept, out of those of a history.
pub(super) struct Window<'a> {
    /// The indexes of the kept operations, ascending.
    pub(super) kept: Vec<usize>,
    shown: Vec<Shown<'a>>,
}

impl<'a> Window<'a> {
    /// Creates a window with the original responses.
    pub(super) fn whole(operations: &[&'a Operation], kept: Vec<usize>) -> Self {
        let shown = kept.iter().map(|&index| Shown::Whole(operations[index])).collect();
        Self { kept, shown }
    }

    /// Creates a window with the responses that the operations would have without the others.
    /// Operations for which this is unknown are removed too.
    pub(super) fn part(
        operations: &[&'a Operation],
        mut kept: Vec<usize>,
        remainder: &Remainder<'_>,
    ) -> Self {
        let mut is_kept = vec![false; operations.len()];
        for &index in &kept {
            is_kept[index] = true;
        }
        loop {
            let mut lost = Vec::new();
            let mut shown = Vec::with_capacity(kept.len());
            for &index in &kept {
                let operation = operations[index];
                shown.push(match remainder(index, &|other| !is_kept[other]) {
                    Rest::Whole => Shown::Whole(operation),
                    Rest::Part(output, words) => {
                        let outcome = Outcome::Ok(output);
                        let part = ending(operation, outcome, operation.returned);
                        Shown::Part(Box::new(part), words)
                    }
                    Rest::Nothing => {
                        lost.push(index);
                        Shown::Whole(operation)
                    }
                });
            }
            if lost.is_empty() {
                return Self { kept, shown };
            }
            for index in lost {
                is_kept[index] = false;
            }
            kept.retain(|&index| is_kept[index]);
        }
    }

    /// Creates a window of what was known when the response at `end` came. An operation that had
    /// not returned may take effect or not.
    pub(super) fn until(model: &dyn Erased, operations: &[&'a Operation], end: Moment) -> Self {
        let (mut kept, mut shown) = (Vec::new(), Vec::new());
        for (index, &operation) in operations.iter().enumerate() {
            let returned = operation.completed().map(|at| (at.time, at.position));
            if operation.invoked.time > end.time {
                continue;
            }
            if returned.is_none_or(|returned| returned <= (end.time, end.position)) {
                kept.push(index);
                shown.push(Shown::Whole(operation));
            } else if !model.is_pure(operation.input, None) {
                let open = ending(operation, Outcome::Open, None);
                kept.push(index);
                shown.push(Shown::Part(Box::new(open), String::new()));
            }
        }
        Self { kept, shown }
    }

    /// Like [`until`](Self::until), but without the response at `end`.
    pub(super) fn before(model: &dyn Erased, operations: &[&'a Operation], end: Moment) -> Self {
        Self::until(model, operations, Moment { position: end.position - 1, ..end })
    }

    /// Keeps only the operations at these places in the window. The places are ascending.
    pub(super) fn retain(&mut self, places: &[usize]) {
        let mut place = 0..;
        self.kept.retain(|_| places.binary_search(&place.next().unwrap_or(0)).is_ok());
        let mut place = 0..;
        self.shown.retain(|_| places.binary_search(&place.next().unwrap_or(0)).is_ok());
    }

    pub(super) fn operations(&self) -> Vec<&Operation> {
        self.shown.iter().map(Shown::operation).collect()
    }

    /// Returns the description of an operation whose outcome differs from that in the history.
    pub(super) fn words(&self, operation: &Operation) -> Option<&str> {
        let place = |shown: &Shown<'_>| shown.operation().invoked.position;
        let at = self.shown.binary_search_by_key(&operation.invoked.position, place).ok()?;
        match &self.shown[at] {
            Shown::Part(_, words) => Some(words),
            Shown::Whole(_) => None,
        }
    }
}

/// Returns the same operation with another outcome.
pub(super) fn ending(
    operation: &Operation,
    outcome: Outcome<Output>,
    returned: Option<Moment>,
) -> Operation {
    let &Operation { id, process, input, invoked, commit, .. } = operation;
    Operation { id, process, input, outcome, invoked, returned, commit }
}
