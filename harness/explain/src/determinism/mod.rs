//! Checks that a run is a function of its case: runs it twice, calls handlers twice and compares digests. If the runs
//! differ, it finds the first event that does.

mod digests;

use std::ops::Range;

use orrery_run::Runnable;
use orrery_run::spec::{Case, CaseError, RunOptions};
use orrery_run::verdict::{FailureKind, Report};

pub use digests::{Shown, Trace};

/// The options of a run that copies a node before each call of a handler.
const WITH_COPIES: RunOptions = RunOptions::PURITY;

/// The result of comparing two runs of the same case.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Determinism {
    /// All events are equal.
    Same(Box<Report>),
    /// They differ.
    Differs(Difference),
}

/// Where two runs of the same case differ.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Difference {
    /// The first event that differs; 0 if only the final states do.
    pub event: u64,
    /// What is known about it: the handler, and the event in both runs.
    pub facts: Vec<String>,
}

/// Runs `case` twice in this process, the first time with every handler called twice on copies. If only the copies
/// differ from their originals, the last fact of the difference says so.
///
/// # Errors
/// If the case cannot be run.
pub fn verify(subject: &Runnable, case: &Case) -> Result<Determinism, CaseError> {
    Ok(match examine(subject, case)? {
        Examination::Same(report) => Determinism::Same(report),
        Examination::RunsDiffer(difference) => Determinism::Differs(difference),
        Examination::CopyDiffers(mut difference) => {
            difference.facts.push(String::from(
                "runs without copies are equal, so `Clone` of the node is the cause: correct it, or use `Replayed`",
            ));
            Determinism::Differs(difference)
        }
    })
}

/// [`Determinism`], with the cause of a difference.
pub enum Examination {
    /// All events are equal.
    Same(Box<Report>),
    /// The code depends on something besides its inputs.
    RunsDiffer(Difference),
    /// Runs repeat, but a copy of a node differs from its original.
    CopyDiffers(Difference),
}

/// [`verify`], which also tells the cause of a difference.
///
/// # Errors
/// If the case cannot be run.
pub fn examine(subject: &Runnable, case: &Case) -> Result<Examination, CaseError> {
    let first = subject.run(case, &WITH_COPIES)?;
    if let Some(failure) = first.violation.as_ref().filter(|it| it.kind == FailureKind::Purity) {
        let difference = Difference { event: failure.event, facts: failure.facts.clone() };
        // Programs are not copied at all.
        let is_of_copy = failure.is_of_copy() && subject.node_kind(case).is_cloned();
        return Ok(if is_of_copy && repeats(subject, case, failure.event)? {
            Examination::CopyDiffers(difference)
        } else {
            Examination::RunsDiffer(difference)
        });
    }
    let second = subject.run(case, &RunOptions::default())?;
    if first == second {
        return Ok(Examination::Same(Box::new(first)));
    }
    let make = |events: Range<u64>| Trace::of(subject, case, events);
    if let Some(difference) = first_difference(make, make)? {
        return Ok(Examination::RunsDiffer(difference));
    }
    let is_repeated = subject.node_kind(case).is_cloned()
        && first == subject.run(case, &WITH_COPIES)?
        && second == subject.run(case, &RunOptions::default())?;
    if is_repeated {
        let difference = with_and_without_copies(subject, case, &first)?;
        if repeats(subject, case, difference.event)? {
            return Ok(Examination::CopyDiffers(difference));
        }
    }
    // Runs that never repeat may agree by chance when they are made again, but the digests have already differed.
    let facts = vec![format!("one digest is {}, the other {}", first.digest, second.digest)];
    Ok(Examination::RunsDiffer(Difference { event: 0, facts }))
}

/// Whether runs without copies are equal: as a whole, and in the states of their nodes after `event`.
fn repeats(subject: &Runnable, case: &Case, event: u64) -> Result<bool, CaseError> {
    // Two runs may agree by chance, as the orders of two small hash maps do.
    const TRIES: usize = 16;
    for (event_budget, tries) in [(event, TRIES), (case.event_budget, 2)] {
        let case = Case { event_budget, ..case.clone() };
        let first = Trace::of(subject, &case, 0..0)?;
        for _ in 1..tries {
            if first != Trace::of(subject, &case, 0..0)? {
                return Ok(false);
            }
        }
    }
    Ok(true)
}

/// Finds by bisection the first event in which the run with copies, whose report is `copied`, differs from one without.
fn with_and_without_copies(
    subject: &Runnable,
    case: &Case,
    copied: &Report,
) -> Result<Difference, CaseError> {
    let (mut same, mut event) = (0, copied.events);
    while same + 1 < event {
        let middle = same.midpoint(event);
        let part = Case { event_budget: middle, ..case.clone() };
        let digest = |options: &RunOptions| subject.run(&part, options).map(|report| report.digest);
        let is_same = digest(&WITH_COPIES)? == digest(&RunOptions::default())?;
        if is_same { same = middle } else { event = middle }
    }
    // Not every event of a connection counts against the budget.
    let event = subject.run(&Case { event_budget: event, ..case.clone() }, &WITH_COPIES)?.events;
    let shown = Trace::of(subject, case, event..event + 1)?.shown;
    let mut facts: Vec<String> =
        shown.iter().map(|shown| format!("a copy does not do this: {shown}")).collect();
    let failure = copied.violation.as_ref().filter(|failure| failure.event == event);
    facts.extend(failure.and_then(|failure| failure.facts.first().cloned()));
    Ok(Difference { event, facts })
}

/// Makes both runs, finds the range in which they start to differ by bisecting their chains of digests, and then the
/// first event in it that differs. `None` if the runs are equal.
///
/// # Errors
/// The errors of `one` and `other`. Each makes a run and returns the events in a range.
pub fn first_difference<E>(
    one: impl Fn(Range<u64>) -> Result<Trace, E>,
    other: impl Fn(Range<u64>) -> Result<Trace, E>,
) -> Result<Option<Difference>, E> {
    let (a, b) = (one(0..0)?, other(0..0)?);
    if a == b {
        return Ok(None);
    }
    if (&a.digest, a.events) == (&b.digest, b.events) {
        return Ok(Some(silent(&a, &b)));
    }
    let stretch = stretch(&a, &b);
    let (a, b) = (one(stretch.clone())?, other(stretch.clone())?);
    let longest = a.shown.len().max(b.shown.len());
    let differs = (0..longest).find(|place| a.shown.get(*place) != b.shown.get(*place));
    Ok(Some(match differs {
        Some(place) => side_by_side(a.shown.get(place), b.shown.get(place)),
        None => Difference {
            event: 0,
            facts: vec![format!(
                "the digests diverge between events {} and {}, but the events show no difference",
                stretch.start, stretch.end
            )],
        },
    }))
}

/// The difference between two runs whose events are equal.
fn silent(a: &Trace, b: &Trace) -> Difference {
    let differs = a.states.iter().zip(&b.states).position(|(one, other)| one != other);
    let node = differs.map_or_else(|| String::from("a node"), |place| format!("n{}", place + 1));
    let fact = format!("{node} ends in a different state, although no event shows a difference");
    Difference { event: a.events, facts: vec![fact] }
}

/// The range of events in which two runs start to differ: after the last equal digests of their chains, found by
/// bisection.
fn stretch(a: &Trace, b: &Trace) -> Range<u64> {
    // The chain of a longer run may be thinned out. Only digests that both chains have are compared.
    let spacing = a.spacing.max(b.spacing);
    let link = |trace: &Trace, number: u64| {
        let place = number.checked_mul(spacing)?.checked_div(trace.spacing)?.checked_sub(1)?;
        trace.chain.get(usize::try_from(place).ok()?).cloned()
    };
    let count = |trace: &Trace| trace.chain.len() as u64 * trace.spacing / spacing;
    let (mut same, mut differs) = (0, count(a).min(count(b)) + 1);
    while same + 1 < differs {
        let middle = same.midpoint(differs);
        if link(a, middle) == link(b, middle) { same = middle } else { differs = middle }
    }
    let end = if differs <= count(a).min(count(b)) { differs * spacing } else { u64::MAX };
    same * spacing + 1..end.saturating_add(1)
}

fn side_by_side(a: Option<&Shown>, b: Option<&Shown>) -> Difference {
    let told = |side: Option<&Shown>| {
        side.map_or_else(|| String::from("(the run has ended)"), ToString::to_string)
    };
    let some = a.or(b);
    Difference {
        event: some.map_or(0, |shown| shown.event),
        facts: vec![
            some.map_or_else(String::new, |shown| format!("in {}", shown.handler)),
            format!("once:  {}", told(a)),
            format!("again: {}", told(b)),
        ],
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A trace of `events` events that differs from a correct one from event `bad` on.
    fn trace(events: u64, spacing: u64, bad: u64, asked: Range<u64>) -> Trace {
        let word = |event: u64| if bad <= event { "bad" } else { "good" };
        let shown = |event: u64| Shown {
            event,
            time_ns: event,
            handler: String::from("n1 on_timer"),
            title: word(event).into(),
            payload: None,
            effects: vec![],
            notes: vec![],
        };
        Trace {
            digest: word(events).into(),
            events,
            spacing,
            chain: (1..=events / spacing).map(|link| word(link * spacing).into()).collect(),
            states: vec![],
            shown: (1..=events).filter(|event| asked.contains(event)).map(shown).collect(),
        }
    }

    #[test]
    fn bisection_finds_the_first_event_wherever_it_is() {
        for (events, bad) in [(10, 10), (100, 1), (100, 40), (100, 41), (100, 97), (100, 100)] {
            let found = first_difference(
                |asked| Ok::<_, ()>(trace(events, 10, u64::MAX, asked)),
                |asked| Ok(trace(events, 10, bad, asked)),
            );
            assert_eq!(found.unwrap().unwrap().event, bad);
        }
    }

    #[test]
    fn a_stretch_is_no_longer_than_the_chain_is_wide() {
        let (good, bad) = (trace(100, 10, u64::MAX, 0..0), trace(100, 10, 47, 0..0));
        assert_eq!(stretch(&good, &bad), 41..51);
        // One of the runs was longer, so its chain was thinned out.
        let longer = trace(1_000, 20, 47, 0..0);
        assert_eq!(stretch(&good, &longer), 41..61);
    }

    #[test]
    fn what_a_node_only_knows_is_a_difference_too() {
        let make = |state: &'static str| {
            move |asked| {
                let states = vec![None, Some(String::from(state))];
                Ok::<_, ()>(Trace { states, ..trace(35, 10, u64::MAX, asked) })
            }
        };
        let found = first_difference(make("one"), make("other")).unwrap().unwrap();
        assert!(found.facts[0].starts_with("n2 ends in a different state"), "{:?}", found.facts);
    }

    #[test]
    fn runs_that_are_the_same_have_no_difference_and_one_that_ends_early_has() {
        let make = |events| move |asked| Ok::<_, ()>(trace(events, 10, u64::MAX, asked));
        assert_eq!(first_difference(make(35), make(35)).unwrap(), None);
        let found = first_difference(make(35), make(33)).unwrap().unwrap();
        assert_eq!(found.event, 34);
        assert!(found.facts[2].contains("the run has ended"), "{:?}", found.facts);
    }
}
