//! Linearizability: every operation appears to take effect at one instant between its invocation
//! and its response (Herlihy & Wing, *Linearizability: A Correctness Condition for Concurrent
//! Objects*, 1990).
//!
//! The property is local. So the history is partitioned by key, and each key is checked
//! independently, in ascending order of the number of operations. A violation is reported at the
//! earliest response up to which no order explains all responses.

mod candidate;
mod consistency;
mod earliest;
mod erased;
mod explain;
mod impasse;
mod inquiry;
mod kinds;
mod live;
mod narrate;
mod near;
mod parts;
mod reduced;
mod search;
pub mod sequential;
mod settle;
mod shortcut;
mod shorten;
mod shrink;
mod sources;
mod stream;
mod subjects;
mod trim;
mod visibility;
mod window;
mod words;

use std::num::NonZeroUsize;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, PoisonError};

use crate::fact::Fact;
use crate::finding::{Budget, Finding, KeyOrder, Orders, Report, Unknown, Witness};
use crate::history::{History, OperationId};
use crate::model::{Model, Shortcut};

pub use crate::online::{Live, Refusal, Stop};
pub use stream::Stream;
pub use subjects::{SUBJECTS, examine_records};

use consistency::Consistency;
use erased::{Erased, Operation, Typed, numbered};
use parts::Part;
use settle::{Found, Since, search, settle};
use shortcut::shortcut;

/// How much a check finds out about a violation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Detail {
    /// Only the response that ends the shortest violated prefix. The explanation has the pattern
    /// `unexplained`, and its window has only that operation.
    Blame,
    /// That response, and why it is wrong.
    Explanation,
}

/// The result of [`examine`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Examined {
    /// The finding, and what the check counted.
    pub report: Report,
    /// A violation in plain words, in the order of time. Empty for other rules than linearizability,
    /// and for [`Detail::Blame`].
    pub facts: Vec<Fact>,
}

impl From<Report> for Examined {
    fn from(report: Report) -> Self {
        Self { report, facts: Vec::new() }
    }
}

/// Decides whether the history is linearizable with respect to the model.
///
/// Failed operations never took effect and are ignored. Operations of unknown outcome, and those
/// still pending at the end, may have taken effect at any time after their invocation, or never.
///
/// The finding is *unknown* if the history has no operations, or if the budget was exhausted on a
/// key while no other key is violated.
pub fn check<M: Model>(
    history: &History<M::Input, M::Output>,
    model: &M,
    budget: Budget,
) -> Report {
    examine(history, model, budget, Detail::Explanation).report
}

/// Like [`check`], in this detail. The verdict and the blamed response do not depend on the detail.
pub fn examine<M: Model>(
    history: &History<M::Input, M::Output>,
    model: &M,
    budget: Budget,
    detail: Detail,
) -> Examined {
    let model = Typed::new(model, history.operations());
    let operations = numbered(history.operations());
    examine_erased(&operations, &model, budget, detail)
}

fn examine_erased(
    operations: &[Operation],
    model: &dyn Erased,
    budget: Budget,
    detail: Detail,
) -> Examined {
    let parts = parts::by_key(operations, model);
    check_parts(operations, model, &parts, (Consistency::Linearizable, budget), detail)
}

/// Returns whether the history is linearizable, without a witness or an explanation. Returns `None`
/// if the budget was exhausted or if there are no operations.
pub fn decide<M: Model>(
    history: &History<M::Input, M::Output>,
    model: &M,
    budget: Budget,
) -> Option<bool> {
    let model = Typed::new(model, history.operations());
    let operations = numbered(history.operations());
    decide_parts(&model, &parts::by_key(&operations, &model), Consistency::Linearizable, budget)
}

fn decide_parts(
    model: &dyn Erased,
    parts: &[Part<'_>],
    consistency: Consistency,
    budget: Budget,
) -> Option<bool> {
    let mut is_decided = !parts.is_empty();
    for part in parts {
        match decide_part(model, part, consistency, budget) {
            Some(true) => {}
            Some(false) => return Some(false),
            None => is_decided = false,
        }
    }
    is_decided.then_some(true)
}

fn decide_part(
    model: &dyn Erased,
    part: &Part<'_>,
    consistency: Consistency,
    budget: Budget,
) -> Option<bool> {
    let known = match consistency {
        Consistency::Linearizable => shortcut(model, &part.operations, budget),
        Consistency::Sequential => None,
    };
    match known {
        Some(Shortcut::Order(_)) => Some(true),
        Some(Shortcut::Contradiction(_)) => Some(false),
        None => {
            let matter = visibility::that_matter(model, &part.operations, consistency);
            let operations: Vec<_> =
                matter.into_iter().map(|index| part.operations[index]).collect();
            search(model, &operations, consistency, budget)
        }
    }
}

/// Like [`check`], but several threads check the keys. The report is the same, byte for byte, for
/// any number of threads.
pub fn check_on<M>(
    threads: NonZeroUsize,
    history: &History<M::Input, M::Output>,
    model: &M,
    budget: Budget,
) -> Report
where
    M: Model + Sync,
    M::Input: Sync,
    M::Output: Sync,
{
    let erase = || Box::new(Typed::new(model, history.operations())) as Box<dyn Erased>;
    check_erased_on(threads, &numbered(history.operations()), &erase, budget)
}

/// An erased model cannot be shared, so each thread calls `erase` for its own.
fn check_erased_on<'m>(
    threads: NonZeroUsize,
    operations: &[Operation],
    erase: &(dyn Fn() -> Box<dyn Erased + 'm> + Sync),
    budget: Budget,
) -> Report {
    let model = erase();
    let parts = parts::by_key(operations, &*model);
    let judged: Vec<Mutex<Option<Judged>>> = parts.iter().map(|_| Mutex::new(None)).collect();
    let next = AtomicUsize::new(0);
    let first_violated = AtomicUsize::new(usize::MAX);
    let work = |model: &dyn Erased| {
        loop {
            let index = next.fetch_add(1, Ordering::Relaxed);
            // Keys after a violated one are only checked later, up to the time of the violation.
            // All keys before it are checked here.
            if index >= parts.len() || index > first_violated.load(Ordering::Relaxed) {
                return;
            }
            let one = judge(model, &parts[index], Consistency::Linearizable, budget);
            if matches!(one.answer, PartAnswer::Violated(_)) {
                first_violated.fetch_min(index, Ordering::Relaxed);
            }
            *judged[index].lock().unwrap_or_else(PoisonError::into_inner) = Some(one);
        }
    };
    std::thread::scope(|scope| {
        for _ in 1..threads.get().min(parts.len().max(1)) {
            scope.spawn(|| work(&*erase()));
        }
        work(&*model);
    });
    let mut judged = judged.into_iter().map(|one| {
        let one = one.into_inner().unwrap_or_else(PoisonError::into_inner);
        one.expect("every key up to the first in violation was judged")
    });
    let rule = (Consistency::Linearizable, budget);
    report(operations, &*model, &parts, &mut judged, rule, Detail::Explanation).report
}

/// Checks the parts one by one, from the smallest, up to the first violated one.
fn check_parts(
    operations: &[Operation],
    model: &dyn Erased,
    parts: &[Part<'_>],
    (consistency, budget): (Consistency, Budget),
    detail: Detail,
) -> Examined {
    let mut judged = parts.iter().map(|part| judge(model, part, consistency, budget));
    report(operations, model, parts, &mut judged, (consistency, budget), detail)
}

/// Combines the verdicts into a report, in the order of the parts, up to the first violated one.
fn report(
    operations: &[Operation],
    model: &dyn Erased,
    parts: &[Part<'_>],
    judged: &mut dyn Iterator<Item = Judged>,
    (consistency, budget): (Consistency, Budget),
    detail: Detail,
) -> Examined {
    let mut steps = 0;
    let mut orders = Vec::new();
    let mut undecided = Vec::new();
    let report = |finding, steps| Report::new(finding, operations.len(), parts.len(), steps);
    let mut open: Vec<&Part<'_>> = Vec::new();
    for (index, (part, judged)) in parts.iter().zip(judged).enumerate() {
        let key = part.key.as_deref().map(str::to_owned);
        steps += judged.steps;
        match judged.answer {
            PartAnswer::Order(order) => orders.push(KeyOrder { key, order }),
            PartAnswer::Violated(last) => {
                open.extend(&parts[index + 1..]);
                let (part, last) = earliest::of_parts(model, (part, last), &open, budget);
                let (explanation, facts) = match detail {
                    Detail::Blame => {
                        (explain::unexplained(model, part, last, consistency), Vec::new())
                    }
                    Detail::Explanation => {
                        let budget = inquiry::budget(budget, part.operations.len(), judged.steps);
                        explain::explain(model, part, last, consistency, budget)
                    }
                };
                let report = report(Finding::Violated(Box::new(explanation)), steps);
                return Examined { report, facts };
            }
            PartAnswer::Spent => {
                open.push(part);
                undecided.push(key);
            }
        }
    }
    let finding = if operations.is_empty() {
        Finding::Unknown(Unknown::NoOperations)
    } else if undecided.is_empty() {
        let completed = operations.iter().filter(|o| o.output().is_some()).count();
        Finding::Holds(Witness::Orders(Orders { keys: orders, completed }))
    } else {
        Finding::Unknown(Unknown::BudgetSpent { budget, undecided, keys: parts.len(), steps })
    };
    report(finding, steps)
        .requiring_evidence(operations, |input, output| model.observes(*input, output))
        .into()
}

/// The verdict on one part, and how many operations were tried to reach it.
struct Judged {
    answer: PartAnswer,
    steps: u64,
}

enum PartAnswer {
    Order(Vec<OperationId>),
    /// The part is violated at the response of this operation: no order explains all responses up
    /// to there. For sequential consistency, no attempt could place this operation.
    Violated(usize),
    Spent,
}

fn judge(model: &dyn Erased, part: &Part<'_>, consistency: Consistency, budget: Budget) -> Judged {
    let all = &part.operations;
    if consistency == Consistency::Linearizable
        && let Some(known) = shortcut(model, all, budget)
    {
        let answer = match known {
            Shortcut::Order(order) => {
                PartAnswer::Order(order.into_iter().map(|index| all[index].id).collect())
            }
            Shortcut::Contradiction(calls) => {
                let until = earliest::last_of(part, &calls);
                PartAnswer::Violated(earliest::of_part(model, part, None, until, budget))
            }
        };
        // A shortcut costs what its verification costs: about one step for each operation.
        return Judged { answer, steps: all.len() as u64 };
    }
    let matter = visibility::that_matter(model, all, consistency);
    let operations: Vec<_> = matter.iter().map(|&index| all[index]).collect();
    let (found, steps) = settle(model, &operations, consistency, budget);
    let answer = match found {
        Found::Order(order) => {
            PartAnswer::Order(order.into_iter().map(|index| operations[index].id).collect())
        }
        Found::None(last, since) => {
            let last = matter[last];
            PartAnswer::Violated(match since {
                Since::Exactly => last,
                Since::NotBefore => earliest::of_part(model, part, Some(last), None, budget),
                Since::NotAfter => earliest::of_part(model, part, None, Some(last), budget),
            })
        }
        Found::Spent => PartAnswer::Spent,
    };
    Judged { answer, steps }
}
