//! Runs the searches of one explanation, and charges them to its budget.

use std::cell::Cell;

use crate::finding::Budget;
use crate::history::OperationId;
use crate::model::Shortcut;

use super::consistency::Consistency;
use super::erased::{Erased, Operation, State};
use super::search::{Answer, Search, WORDS_A_STEP};
use super::settle::{Found, settle};
use super::shortcut::explains;
use super::visibility;
use super::window::Window;

/// The steps of an explanation: a fixed number, some for each operation, and some for each step of
/// the verdict.
const STEPS: u64 = 300_000;
const STEPS_PER_OPERATION: u64 = 400;
const STEPS_PER_STEP: u64 = 8;

/// The divisor of the budget for one search, so that a hard one leaves steps for the others.
const SHARE: u64 = 8;

/// Building a search takes about as long as this many steps for each operation.
const SETUP: u64 = 2;

/// The response that is to be explained, and the steps that are left for that.
pub(super) struct Inquiry<'m> {
    model: &'m dyn Erased,
    pub(super) consistency: Consistency,
    blamed: OperationId,
    /// The operation that outdated the response, if every window must show how it did.
    pub(super) cause: Option<OperationId>,
    one_search: Budget,
    steps: Cell<u64>,
    undecided: Cell<u64>,
}

/// Returns the budget for explaining a verdict on this many operations that took this many steps.
pub(super) fn budget(limit: Budget, operations: usize, steps: u64) -> Budget {
    let steps = STEPS + STEPS_PER_OPERATION * operations as u64 + STEPS_PER_STEP * steps;
    Budget { steps: steps.min(limit.steps), ..limit }
}

impl<'m> Inquiry<'m> {
    pub(super) fn new(
        model: &'m dyn Erased,
        blamed: OperationId,
        consistency: Consistency,
        budget: Budget,
    ) -> Self {
        Self {
            model,
            consistency,
            blamed,
            cause: None,
            one_search: Budget { steps: budget.steps / SHARE, ..budget },
            steps: Cell::new(budget.steps),
            undecided: Cell::new(0),
        }
    }

    /// Runs `work` with at most two thirds of the steps that are left.
    pub(super) fn with_reserve<T>(&self, work: impl FnOnce() -> T) -> T {
        let reserve = self.steps.get() / 3;
        self.charge(reserve);
        let result = work();
        self.steps.set(self.steps.get() + reserve);
        result
    }

    pub(super) fn charge(&self, steps: u64) {
        self.steps.set(self.steps.get().saturating_sub(steps));
    }

    pub(super) fn is_spent(&self) -> bool {
        self.steps.get() == 0
    }

    /// Returns how many questions about a window got no answer so far.
    pub(super) fn undecided(&self) -> u64 {
        self.undecided.get()
    }

    /// Returns the budget of the next search.
    pub(super) fn allowance(&self) -> Budget {
        Budget { steps: self.one_search.steps.min(self.steps.get()), ..self.one_search }
    }

    /// Runs a new search for at most this many steps.
    pub(super) fn run(&self, search: &mut Search<'_, '_>, most: u64) -> Answer {
        let budget = self.allowance();
        let answer = search.run(Budget { steps: budget.steps.min(most), ..budget });
        self.charge(search.work() + SETUP * search.size() as u64);
        answer
    }

    fn settle(&self, operations: &[&Operation]) -> Found {
        let budget = self.allowance();
        let (found, mut steps) = if self.is_spent() {
            (Found::Spent, 0)
        } else {
            settle(self.model, operations, self.consistency, budget)
        };
        if matches!(found, Found::Spent) {
            // Large states exhaust a budget in few steps.
            steps = steps.max(budget.steps);
            self.undecided.set(self.undecided.get() + 1);
        }
        self.charge(steps + SETUP * operations.len() as u64);
        found
    }

    /// Returns whether these operations certainly have no valid order.
    pub(super) fn is_violated(&self, operations: &[&Operation]) -> bool {
        matches!(self.settle(operations), Found::None(..))
    }

    /// Returns a linearization of these operations, if one is found.
    pub(super) fn order<'a>(&self, operations: &[&'a Operation]) -> Option<Vec<&'a Operation>> {
        self.charge(operations.len() as u64);
        if let Some(Shortcut::Order(order)) = self.model.shortcut(operations)
            && explains(self.model, operations, &order)
        {
            return Some(pick(operations, &order));
        }
        let operations = self.observable(operations);
        let Found::Order(order) = self.settle(&operations) else { return None };
        Some(pick(&operations, &order))
    }

    /// Returns the operations without those of unknown outcome that none can have observed.
    pub(super) fn observable<'a>(&self, operations: &[&'a Operation]) -> Vec<&'a Operation> {
        pick(operations, &visibility::that_matter(self.model, operations, self.consistency))
    }

    /// Like [`visibility::that_matter`], but also keeps what mattered before the blamed response.
    pub(super) fn that_matter(&self, operations: &[&Operation]) -> Vec<usize> {
        let mut matter = visibility::that_matter(self.model, operations, self.consistency);
        if matter.len() < operations.len()
            && self.consistency == Consistency::Linearizable
            && let Some(end) = self.blamed_in(operations).and_then(Operation::completed)
        {
            let before = Window::before(self.model, operations, end);
            let places =
                visibility::that_matter(self.model, &before.operations(), self.consistency);
            matter.extend(pick(&before.kept, &places));
            matter.sort_unstable();
            matter.dedup();
        }
        matter
    }

    pub(super) fn blamed_in<'a>(&self, operations: &[&'a Operation]) -> Option<&'a Operation> {
        operations.iter().copied().find(|operation| operation.id == self.blamed)
    }

    /// Returns whether these operations show the violation: they hold before the blamed response,
    /// and not with it. Sequential consistency has no such response, so any violation counts there.
    pub(super) fn is_shown_by(&self, operations: &[&Operation]) -> bool {
        if self.consistency == Consistency::Sequential {
            return self.is_violated(operations);
        }
        let Some(blamed) = self.blamed_in(operations) else { return false };
        let Some(end) = blamed.completed() else { return false };
        if self.cause.is_some_and(|cause| operations.iter().all(|other| other.id != cause)) {
            return false;
        }
        let until = Window::until(self.model, operations, end);
        if !self.is_violated(&self.observable(&until.operations())) {
            return false;
        }
        let before = Window::before(self.model, operations, end);
        let Some(order) = self.order(&before.operations()) else { return false };
        self.cause.is_none() || self.outdating(&order, blamed).is_some()
    }

    /// Returns the last operation of this order that makes the response of `blamed` wrong.
    pub(super) fn outdating(
        &self,
        order: &[&Operation],
        blamed: &Operation,
    ) -> Option<OperationId> {
        let is_right = |state: &State<'_>| self.model.answers(state, blamed.input, blamed.output());
        let mut state = self.model.initial();
        let mut cause = None;
        for operation in order.iter().take_while(|operation| operation.id != blamed.id) {
            let after = self.step(&state, operation)?;
            if is_right(&state) && !is_right(&after) {
                cause = Some(operation.id);
            }
            state = after;
        }
        cause
    }

    /// Returns the state after the operation; `None` if it is impossible, or if no step is left.
    pub(super) fn step(&self, state: &State<'_>, operation: &Operation) -> Option<State<'m>> {
        if self.is_spent() {
            return None;
        }
        self.charge(1 + self.model.weight(state) as u64 / WORDS_A_STEP);
        self.model.step(state, operation.input, operation.output())
    }
}

fn pick<T: Copy>(all: &[T], places: &[usize]) -> Vec<T> {
    places.iter().map(|&place| all[place]).collect()
}
