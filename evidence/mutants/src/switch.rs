//! The switches that the rewritten protocols read. A thread has at most one mutant switched on.

use std::cell::{Cell, RefCell};
use std::panic::{AssertUnwindSafe, catch_unwind, set_hook, take_hook};

use crate::MUTANTS;

/// A run that passes more switches is in an endless loop.
const MAX_STEPS: u32 = 10_000_000;
/// A run whose stack grows by more bytes is in an endless recursion.
const MAX_STACK: usize = 1 << 20;

// A run has one thread, and `with` resets all of this before each run.
std::thread_local! {
    static ACTIVE: Cell<Option<usize>> = const { Cell::new(None) };
    static STEPS: Cell<u32> = const { Cell::new(0) };
    static STACK: Cell<usize> = const { Cell::new(0) };
    static MATTERED: RefCell<Vec<bool>> = RefCell::new(vec![false; MUTANTS.len()]);
}

/// Calls `run` with one mutant, or with none. Returns `None` after a panic that the harness has not caught.
pub(crate) fn with<T>(mutant: Option<usize>, run: impl FnOnce() -> T) -> Option<T> {
    ACTIVE.set(mutant);
    STEPS.set(0);
    STACK.set(stack_address());
    MATTERED.set(vec![false; MUTANTS.len()]);
    let result = catch_unwind(AssertUnwindSafe(run)).ok();
    ACTIVE.set(None);
    result
}

/// Prints no panics of mutants. The results report them.
pub(crate) fn silence_panics() {
    let print = take_hook();
    set_hook(Box::new(move |panic| {
        if ACTIVE.get().is_none() {
            print(panic);
        }
    }));
}

/// For each mutant, whether it would have changed a value or skipped a statement in the last run without a mutant. The
/// others need not be tried on that run.
pub(crate) fn mattered() -> Vec<bool> {
    MATTERED.with_borrow(Vec::clone)
}

/// Whether the mutant is switched on. It is called only where the mutant makes a difference.
#[inline(never)]
pub(crate) fn is_on(id: usize) -> bool {
    let Some(active) = ACTIVE.get() else {
        MATTERED.with_borrow_mut(|mattered| mattered[id] = true);
        return false;
    };
    step();
    active == id
}

/// Ends a run that is in an endless loop or recursion.
pub(crate) fn step() {
    if ACTIVE.get().is_none() {
        return;
    }
    let steps = STEPS.replace(STEPS.get() + 1);
    assert!(steps < MAX_STEPS && STACK.get().abs_diff(stack_address()) < MAX_STACK, "endless");
}

/// A statement that the mutant leaves out.
pub(crate) fn unless(id: usize, statement: impl FnOnce()) {
    if !is_on(id) {
        statement();
    }
}

/// A condition that the mutant fixes at `value`.
pub(crate) fn instead(id: usize, value: bool, condition: bool) -> bool {
    condition ^ (condition != value && is_on(id))
}

/// A comparison. The mutant reverses its result for equal values.
pub(crate) fn bound<T: PartialOrd>(id: usize, compare: fn(&T, &T) -> bool, a: &T, b: &T) -> bool {
    compare(a, b) ^ (a == b && is_on(id))
}

pub(crate) fn min<T: Ord>(id: usize, a: T, b: T) -> T {
    if a != b && is_on(id) { a.max(b) } else { a.min(b) }
}

pub(crate) fn max<T: Ord>(id: usize, a: T, b: T) -> T {
    if a != b && is_on(id) { a.min(b) } else { a.max(b) }
}

fn stack_address() -> usize {
    let local = 0_u8;
    std::ptr::from_ref(std::hint::black_box(&local)).addr()
}
