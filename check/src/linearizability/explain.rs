//! Turns a violated part of a history into an explanation.

use crate::fact::Fact;
use crate::finding::{Budget, Explanation, Stuck, WindowOperation};
use crate::model::Shortcut;
use crate::{interval, sorting};

use super::consistency::Consistency;
use super::erased::{Erased, Operation, State};
use super::impasse::{self, Impasse};
use super::inquiry::Inquiry;
use super::narrate::Narrator;
use super::parts::Part;
use super::shorten::{Earlier, SHORT, Short, shorten};
use super::shrink::{READABLE, Shrunk};
use super::sources::{Flaw, wrong_write};
use super::visibility::{self, Visibility};
use super::window::Window;
use super::{kinds, shrink, trim};

/// The kind of contradiction that a window shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Pattern {
    /// The response shows the effect of an operation that failed.
    DirtyRead,
    /// The response shows the effect of an operation that was invoked only after the response.
    FutureRead,
    /// No operation on this key can have led to the response.
    OutOfThinAir,
    /// The response shows the effect of one operation more than once.
    Doubled,
    /// The response was outdated by an operation that had returned before the invocation.
    Stale,
    /// The responses of two operations cannot both be right, in any order.
    Conflict,
}

impl Pattern {
    /// Returns the name that explanations use.
    const fn name(self) -> &'static str {
        match self {
            Self::DirtyRead => "dirty-read",
            Self::FutureRead => "future-read",
            Self::OutOfThinAir | Self::Doubled => "out-of-thin-air",
            Self::Stale => "stale",
            Self::Conflict => "conflict",
        }
    }
}

/// How many operations are examined to find one whose effect a response shows.
const SUSPECTS: usize = 100;

/// Explains why no order explains the responses of `part` up to that of `last`.
pub(super) fn explain(
    model: &dyn Erased,
    part: &Part<'_>,
    last: usize,
    consistency: Consistency,
    budget: Budget,
) -> (Explanation, Vec<Fact>) {
    let last = part.operations[last];
    let mut inquiry = Inquiry::new(model, last.id, consistency, budget);
    let end = last.completed().filter(|_| consistency == Consistency::Linearizable);
    let before = end.map(|end| Window::before(model, &part.operations, end));
    let order = before.as_ref().and_then(|before| inquiry.order(&before.operations()));
    // Without the model's promise, a removal can make the response wrong for another reason.
    if !visibility::is_promised(model, last) {
        inquiry.cause = order.as_ref().and_then(|order| inquiry.outdating(order, last));
    }
    let (shrunk, earlier) = inquiry.with_reserve(|| smallest(model, part, last, &inquiry));
    let explanation = tell(model, part, (&shrunk, &earlier), &inquiry);
    let Some(end) = end else { return (explanation, Vec::new()) };
    let narrator = Narrator {
        model,
        part,
        blamed: last,
        end,
        order: order.as_deref(),
        explanation: &explanation,
        inquiry: &inquiry,
    };
    let facts = narrator.facts();
    (explanation, facts)
}

/// Returns a small window that shows why the response of `last` is wrong.
fn smallest<'a>(
    model: &'a dyn Erased,
    part: &Part<'a>,
    last: &'a Operation,
    inquiry: &Inquiry<'_>,
) -> (Shrunk<'a>, Earlier<'a>) {
    let consistency = inquiry.consistency;
    let until = last.completed().filter(|_| consistency == Consistency::Linearizable);
    let early = until.map(|end| Window::until(model, &part.operations, end));
    let operations = match (&early, until) {
        (Some(early), Some(end)) => with_later_sources(model, part, &early.kept, end.time),
        _ => part.operations.clone(),
    };
    let known = || {
        early.and_then(|early| match model.shortcut(&early.operations())? {
            Shortcut::Contradiction(calls) => {
                shrink::shrink_known(model, &operations, &calls, last, inquiry)
            }
            Shortcut::Order(_) => None,
        })
    };
    let shrunk = inquiry.with_reserve(|| {
        known().unwrap_or_else(|| {
            let matter = inquiry.that_matter(&operations);
            let operations: Vec<_> = matter.into_iter().map(|index| operations[index]).collect();
            shrink::shrink(model, &operations, last, inquiry)
        })
    });
    shortest(model, &operations, shrunk, last, inquiry)
}

/// Names the response of `last` as the wrong one, without any search.
pub(super) fn unexplained(
    model: &dyn Erased,
    part: &Part<'_>,
    last: usize,
    consistency: Consistency,
) -> Explanation {
    let last = part.operations[last];
    let shown = interval::shown(last, model.describe(last.input, last.output()));
    Explanation {
        rule: consistency.rule(),
        key: part.key.as_deref().map(str::to_owned),
        operations: part.operations.len() + part.failed.len(),
        pattern: "unexplained",
        sentence: format!("The history is not {}.", consistency.adjective()),
        window: vec![shown],
        is_minimal: false,
        edges: Vec::new(),
        stuck: Some(Stuck {
            operation: last.id,
            prefix: Vec::new(),
            states: Vec::new(),
            around: Vec::new(),
        }),
        conflict: None,
    }
}

/// Trims the window, or replaces it by a shorter one that leaves out how a state came about.
fn shortest<'a>(
    model: &'a dyn Erased,
    operations: &[&'a Operation],
    mut shrunk: Shrunk<'a>,
    last: &'a Operation,
    inquiry: &Inquiry<'_>,
) -> (Shrunk<'a>, Earlier<'a>) {
    let window = shrunk.window.operations();
    let is_whole = window.iter().all(|operation| shrunk.window.words(operation).is_none());
    let places: Vec<_> = window.iter().map(|operation| operation.invoked.position).collect();
    let short = || {
        if inquiry.consistency != Consistency::Linearizable || operations.len() <= SHORT + 1 {
            return None;
        }
        let matter = inquiry.that_matter(operations);
        let all: Vec<_> = matter.into_iter().map(|index| operations[index]).collect();
        let is_shown =
            |one: &&Operation| is_whole && places.binary_search(&one.invoked.position).is_ok();
        let minimal: Vec<_> = operations.iter().copied().filter(is_shown).collect();
        shorten(model, (&all, &minimal), last, inquiry)
    };
    // Trimming a long window takes long, and it cannot improve on a few operations with their cause.
    let early = (places.len() > READABLE).then(short);
    if !early.iter().flatten().any(Short::is_good) {
        inquiry.with_reserve(|| trim::trim(model, &mut shrunk, inquiry));
    }
    let len = shrunk.window.kept.len();
    let is_better = |short: &Short<'a>| match len {
        // A response alone would be told as one that nothing can have led to.
        1 => short.is_stale && short.operations.len() <= SHORT,
        _ => short.operations.len() < len && (short.shows_cause || len > READABLE),
    };
    let is_wanted = len == 1 || len > SHORT;
    match is_wanted.then(|| early.unwrap_or_else(short)).flatten().filter(is_better) {
        Some(Short { operations, earlier, .. }) => {
            let window = Window::whole(&operations, (0..operations.len()).collect());
            (Shrunk { window, is_minimal: true }, earlier)
        }
        None => (shrunk, Earlier::Nothing),
    }
}

/// Returns these operations, and those invoked after `end` whose effect some of them may have
/// observed. An operation that was pending at `end` is shown with its response, which must be
/// explained too.
fn with_later_sources<'a>(
    model: &dyn Erased,
    part: &Part<'a>,
    kept: &[usize],
    end: u64,
) -> Vec<&'a Operation> {
    let all = &part.operations;
    let visibility = Visibility::new(model, all);
    let later = all.partition_point(|operation| operation.invoked.time <= end);
    let mut is_kept = vec![false; all.len()];
    for &index in kept {
        is_kept[index] = true;
    }
    let mut readers = kept.to_vec();
    while let Some(reader) = readers.pop() {
        let returned = all[reader].completed().map_or(0, |at| at.time);
        let is_before = |writer: &usize| all[*writer].invoked.time <= returned;
        for writer in (later..all.len()).take_while(is_before) {
            if !is_kept[writer] && visibility.guessed(all[reader], all[writer]) {
                is_kept[writer] = true;
                readers.push(writer);
            }
        }
    }
    all.iter().zip(is_kept).filter(|(_, is_kept)| *is_kept).map(|(kept, _)| *kept).collect()
}

/// Explains why there is no valid order of `part`, by means of these operations.
fn tell(
    model: &dyn Erased,
    part: &Part<'_>,
    (shrunk, earlier): (&Shrunk<'_>, &Earlier<'_>),
    inquiry: &Inquiry<'_>,
) -> Explanation {
    let window = shrunk.window.operations();
    let start = match earlier {
        Earlier::State(state) => state.clone(),
        Earlier::Nothing | Earlier::Detours => model.initial(),
    };
    let consistency = inquiry.consistency;
    let Impasse { stuck, prefix, states, around, witness } =
        impasse::find(model, &window, start, inquiry);

    let wrong = wrong_write(model, part, stuck, consistency);
    let (pattern, against) = match wrong {
        Some((Flaw::Failed, write)) => (Pattern::DirtyRead, Some(write)),
        Some((Flaw::Later, write)) => (Pattern::FutureRead, Some(write)),
        Some((Flaw::Doubled, write)) => (Pattern::Doubled, Some(write)),
        _ if witness.is_some() => (Pattern::Conflict, witness),
        Some((Flaw::Missing, _)) | None => classify(model, part, &prefix, stuck, consistency),
    };
    let show = |operation: &Operation| show(model, &shrunk.window, operation);
    let mut shown = window.clone();
    // An operation that failed or was invoked later is no part of the contradiction, but the
    // sentence mentions it.
    let is_missing = |other: &&Operation| window.iter().all(|shown| shown.id != other.id);
    shown.extend(against.filter(is_missing));
    sorting::sort_by_key(&mut shown, |operation| operation.invoked.position);
    let conflict = against.map(|other| (show(stuck), show(other)));
    let is_partial = window.iter().any(|operation| shrunk.window.words(operation).is_some());
    let mut sentence =
        sentence(part, (consistency, pattern), conflict.as_ref(), &show(stuck), &states);
    if pattern == Pattern::OutOfThinAir {
        sentence
            .extend(confused(model, part, stuck, &states).map(|confused| format!(" {confused}")));
    }
    if let Some((Flaw::Missing, write)) = wrong {
        sentence.extend([" (The value lacks ", &show(write).description, ".)"]);
    }
    if is_partial {
        sentence.push_str(" In responses, `..` stands for what operations not shown here wrote.");
    }
    sentence.extend(left_out(model, earlier));
    Explanation {
        rule: consistency.rule(),
        key: part.key.as_deref().map(str::to_owned),
        operations: part.operations.len() + part.failed.len(),
        pattern: pattern.name(),
        sentence,
        window: shown.into_iter().map(show).collect(),
        is_minimal: shrunk.is_minimal,
        edges: Vec::new(),
        stuck: Some(Stuck {
            operation: stuck.id,
            prefix: prefix.iter().map(|operation| operation.id).collect(),
            states,
            around,
        }),
        conflict,
    }
}

/// Returns the sentence that says what happened before the window.
fn left_out(model: &dyn Erased, earlier: &Earlier<'_>) -> Option<String> {
    match earlier {
        Earlier::Nothing => None,
        Earlier::Detours => Some(" The operations not shown lead to the same state.".to_owned()),
        Earlier::State(state) => Some(format!(
            " The operations before those shown left {}.",
            model.describe_state(state)
        )),
    }
}

/// Returns a hint if the response has text where other operations, or the states before it, have a
/// number, or the other way round.
fn confused(
    model: &dyn Erased,
    part: &Part<'_>,
    stuck: &Operation,
    states: &[String],
) -> Option<String> {
    let others = part.operations.iter().filter(|operation| operation.id != stuck.id);
    let others = others.map(|operation| model.describe(operation.input, None));
    let answer = model.describe(stuck.input, stuck.output());
    kinds::confused(&answer, states.iter().cloned().chain(others))
}

/// Returns the kind of contradiction at `stuck`, and the operation that contradicts it most
/// directly.
fn classify<'w, 'a: 'w>(
    model: &dyn Erased,
    part: &Part<'a>,
    prefix: &[&'w Operation],
    stuck: &Operation,
    consistency: Consistency,
) -> (Pattern, Option<&'w Operation>) {
    if model.step(&model.initial(), stuck.input, stuck.output()).is_none() {
        let end = match consistency {
            Consistency::Linearizable => stuck.completed().map_or(u64::MAX, |at| at.time),
            Consistency::Sequential => u64::MAX,
        };
        let (early, late): (Vec<_>, Vec<_>) =
            part.operations.iter().copied().partition(|o| o.invoked.time <= end);
        if seen_among(model, stuck, &early).next().is_none() {
            for (pattern, suspects) in
                [(Pattern::DirtyRead, &part.failed), (Pattern::FutureRead, &late)]
            {
                let mut suspects = seen_among(model, stuck, suspects).take(SUSPECTS);
                if let Some(seen) = suspects.find(|seen| leaves_something(model, part, seen)) {
                    return (pattern, Some(seen));
                }
            }
        }
    }
    match conflicting(model, prefix, stuck, consistency) {
        None => (Pattern::OutOfThinAir, None),
        Some(other) if precedes(other, stuck, consistency) => (Pattern::Stale, Some(other)),
        Some(other) => (Pattern::Conflict, Some(other)),
    }
}

/// Returns whether the operation can have left a state that is neither the one before it nor the
/// initial one. A compare-and-swap that expects a value that never existed cannot. Neither can an
/// operation that only removes what another one put in.
fn leaves_something(model: &dyn Erased, part: &Part<'_>, operation: &Operation) -> bool {
    let initial = model.initial();
    let changes = |state: &State<'_>| {
        let after = model.step(state, operation.input, None);
        after.is_some_and(|after| after != *state && after != initial)
    };
    let left = part.operations.iter().filter_map(|other| model.step(&initial, other.input, None));
    changes(&initial) || left.into_iter().any(|state| changes(&state))
}

/// Returns those of `operations` whose effect the response of `reader` may show.
fn seen_among<'o, 'a: 'o>(
    model: &'o dyn Erased,
    reader: &'o Operation,
    operations: &'o [&'a Operation],
) -> impl Iterator<Item = &'a Operation> + 'o {
    let visibility = Visibility::new(model, operations);
    let is_seen = move |o: &&Operation| o.id != reader.id && visibility.guessed(reader, o);
    operations.iter().copied().filter(is_seen)
}

/// Returns the last operation placed before `stuck` that contradicts it: one that may have changed
/// the state, or that must precede `stuck`.
fn conflicting<'a>(
    model: &dyn Erased,
    prefix: &[&'a Operation],
    stuck: &Operation,
    consistency: Consistency,
) -> Option<&'a Operation> {
    let speaks_against = |operation: &&&Operation| {
        !model.is_pure(operation.input, operation.output())
            || precedes(operation, stuck, consistency)
    };
    prefix.iter().rev().find(speaks_against).copied()
}

fn precedes(first: &Operation, second: &Operation, consistency: Consistency) -> bool {
    let is_same_process = first.process == second.process;
    first.completed().is_some_and(|returned| {
        (consistency == Consistency::Linearizable && returned.time < second.invoked.time)
            || (is_same_process && returned.position < second.invoked.position)
    })
}

fn show(model: &dyn Erased, window: &Window<'_>, operation: &Operation) -> WindowOperation {
    let whole = || model.describe(operation.input, operation.output());
    interval::shown(operation, window.words(operation).map_or_else(whole, str::to_owned))
}

fn sentence(
    part: &Part<'_>,
    (consistency, pattern): (Consistency, Pattern),
    conflict: Option<&(WindowOperation, WindowOperation)>,
    stuck: &WindowOperation,
    states: &[String],
) -> String {
    let key = part.key.as_deref().map(|key| format!(" on key {key}")).unwrap_or_default();
    let other = conflict.map(|(_, other)| other.to_string()).unwrap_or_default();
    let left = match states {
        [state] => format!("the operations shown can only have left {state}"),
        states => format!("the operations shown can only have left one of {}", states.join(", ")),
    };
    let why = match pattern {
        Pattern::DirtyRead => {
            format!("shows the effect of {other}, which failed and so never took effect")
        }
        Pattern::FutureRead => format!("shows the effect of {other}, which was invoked later"),
        Pattern::Doubled => format!("shows the effect of {other} more than once"),
        Pattern::OutOfThinAir if states.is_empty() => {
            "has a response that no order explains".to_owned()
        }
        Pattern::Stale if states.is_empty() => format!("was invoked after {other} had returned"),
        Pattern::Conflict if states.is_empty() => format!("contradicts {other}"),
        Pattern::OutOfThinAir => {
            format!("has a response that no operation there can have led to; {left}")
        }
        Pattern::Stale => format!("was invoked after {other} had returned, when {left}"),
        Pattern::Conflict => {
            let order = match consistency {
                Consistency::Linearizable => "respects real time",
                Consistency::Sequential => "keeps the order of each process",
            };
            format!("contradicts {other}: in every order that {order}, {left} before it")
        }
    };
    format!("The history is not {}{key}: {stuck} {why}.", consistency.adjective())
}
