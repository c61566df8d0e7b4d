//! Helpers that several checkers use for their explanations and reports.

use crate::checker::Options;
use crate::finding::{Explanation, Finding, Report, Unknown, Witness};
use crate::history::{History, Operation};
use crate::interval::shown;
use crate::picture::Picture;
use crate::record::{ReadError, Records};
use crate::vocabulary::{Vocabulary, read_history};
use crate::{keys, sorting};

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
        sorting::sort_by_key(&mut self.window, |operation| operation.invoked.position);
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

/// Reads the history of each [independent key](keys), and judges it with `check`.
pub(crate) fn judge_objects<V: Vocabulary<Input: Clone>>(
    records: &mut Records<'_>,
    words: &V,
    options: &Options,
    describe: impl Fn(&V::Input, Option<&V::Output>) -> String,
    check: impl Fn(&History<V::Input, V::Output>) -> Report,
) -> Result<Report, ReadError> {
    keys::judge_each(records, &|record| words.input(record).is_ok(), &mut |records| {
        let history = read_history(records, words)?;
        Ok(drawn(check(&history), &history, options, &describe))
    })
}

/// Returns a report on a history for which only the first contradiction matters. `nothing_seen` is
/// the reason why the history proves nothing, if there is one.
pub(crate) fn report<I, O>(
    history: &History<I, O>,
    violation: Option<Box<Explanation>>,
    nothing_seen: Option<&str>,
    patterns: &[&'static str],
) -> Report {
    let finding = if history.is_empty() {
        Finding::Unknown(Unknown::NoOperations)
    } else if let Some(explanation) = violation {
        Finding::Violated(explanation)
    } else if let Some(why) = nothing_seen {
        Finding::Unknown(Unknown::Ambiguous(why.to_owned()))
    } else {
        Finding::Holds(Witness::NoPattern {
            patterns: patterns.to_vec(),
            completed: completed(history),
            counts: None,
        })
    };
    Report::new(finding, history.len(), 1, history.len() as u64)
        .requiring_evidence(history.operations(), |_, _| true)
}
