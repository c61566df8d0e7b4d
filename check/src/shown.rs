//! Helpers for all kinds of explanations. They format operations and minimize sets of them.

use crate::finding::{Explanation, Report, WindowOperation};
use crate::history::{History, Operation, Outcome};
use crate::picture::Picture;
use crate::subject::Options;

/// Returns the operation as an explanation shows it.
pub(crate) fn shown<I, O>(operation: &Operation<I, O>, description: String) -> WindowOperation {
    WindowOperation {
        id: operation.id,
        process: operation.process,
        description,
        outcome: match &operation.outcome {
            Outcome::Ok(_) => Outcome::Ok(()),
            Outcome::Fail => Outcome::Fail,
            Outcome::Info => Outcome::Info,
            Outcome::Open => Outcome::Open,
        },
        invoked: operation.invoked,
        returned: operation.returned,
    }
}

/// Removes operations one by one, from the last, as long as the rest `breaks` the rule in the
/// same way. `depends(a, b)` says that without `b`, `a` would violate the rule in a different
/// way. So `a` is removed together with `b`.
///
/// The result is 1-minimal: no single operation can be removed together with those that depend on it.
pub(crate) fn minimal<T: Copy + PartialEq>(
    mut kept: Vec<T>,
    depends: impl Fn(T, T) -> bool,
    mut breaks: impl FnMut(&[T]) -> bool,
) -> Vec<T> {
    loop {
        let before = kept.len();
        for index in (0..before).rev() {
            let Some(&gone) = kept.get(index) else { continue };
            let rest: Vec<T> =
                kept.iter().copied().filter(|&one| one != gone && !depends(one, gone)).collect();
            if !rest.is_empty() && breaks(&rest) {
                kept = rest;
            }
        }
        if kept.len() == before {
            return kept;
        }
    }
}

/// Two operations.
type Pair<'a, I, O> = (&'a Operation<I, O>, &'a Operation<I, O>);

/// A contradiction between operations, before it becomes an explanation.
pub(crate) struct Contradiction<'a, I, O> {
    pub(crate) rule: &'static str,
    pub(crate) pattern: &'static str,
    pub(crate) sentence: String,
    /// The operations that show it, in any order. Duplicates are allowed.
    pub(crate) window: Vec<&'a Operation<I, O>>,
    /// The operation whose result is impossible, and the one that it contradicts.
    pub(crate) conflict: Option<Pair<'a, I, O>>,
    pub(crate) is_minimal: bool,
}

impl<I, O> Contradiction<'_, I, O> {
    /// Turns it into an explanation, for a history with this number of operations.
    pub(crate) fn explain(
        mut self,
        operations: usize,
        describe: impl Fn(&I, Option<&O>) -> String,
    ) -> Box<Explanation> {
        self.window.sort_by_key(|operation| operation.invoked.position);
        self.window.dedup_by_key(|operation| operation.id);
        let show = |o: &Operation<I, O>| shown(o, describe(&o.input, o.output()));
        Box::new(Explanation {
            rule: self.rule,
            key: None,
            operations,
            pattern: self.pattern,
            sentence: self.sentence,
            window: self.window.into_iter().map(show).collect(),
            is_minimal: self.is_minimal,
            stuck: None,
            edges: Vec::new(),
            conflict: self.conflict.map(|(a, b)| (show(a), show(b))),
        })
    }
}

/// Whether `first` had returned when `second` was invoked, by time or by the order of their process.
pub(crate) fn precedes<I, O>(first: &Operation<I, O>, second: &Operation<I, O>) -> bool {
    let is_own = first.process == second.process;
    first.completed().is_some_and(|returned| {
        returned.time < second.invoked.time
            || (is_own && returned.position < second.invoked.position)
    })
}

/// Returns the number of completed operations.
pub(crate) fn completed<I, O>(history: &History<I, O>) -> usize {
    history.operations().iter().filter(|operation| operation.output().is_some()).count()
}

/// Returns the report, with a picture of the history if the options request one.
pub(crate) fn drawn<I, O>(
    mut report: Report,
    history: &History<I, O>,
    options: &Options,
    describe: impl Fn(&I, Option<&O>) -> String,
) -> Report {
    if options.picture {
        let show = |o: &Operation<I, O>| shown(o, describe(&o.input, o.output()));
        let picture = Picture::of_finding(&report.finding, history.operations().iter().map(show));
        report.picture = Some(Box::new(picture));
    }
    report
}
