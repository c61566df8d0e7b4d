//! Decides whether replicas that exchange updates converge to one state.
//!
//! A process is a replica. It makes updates with `add` or `update`. Reads show added elements as a list. Nothing
//! is known about an `update` except its name. A replica may record received updates with `deliver`, whose value
//! is the update. It shows its state with `read`, or with `final-read` after all updates have arrived. There are
//! three rules, each of which includes the one before:
//!
//! - **eventual**: all final reads are equal. Pattern: `diverged`.
//! - **strong-eventual**: in addition, replicas that have received the same updates are in the
//!   same state at every step. Pattern: `same-updates`.
//! - **convergence**: in addition, the final state has every acknowledged addition and nothing
//!   else. Patterns: `lost`, `unexpected`, `duplicated`.
//!
//! For a set, the report also counts the elements that are lost, stale and never read, as [`set_full`] does.
//!
//! **Source:** Shapiro, Preguica, Baquero & Zawirski, *Conflict-free Replicated Data Types* (2011), for
//! strong eventual consistency.
//!
//! ```
//! use orrery_check::convergence::{self, Input, Level};
//! use orrery_check::record::Value;
//! use orrery_check::{Finding, HistoryBuilder};
//!
//! // Two replicas receive the same two updates in different orders, and the last one wins.
//! let mut history = HistoryBuilder::new();
//! for (replica, input, state) in [
//!     (1, Input::Update("a".into()), None),
//!     (2, Input::Update("b".into()), None),
//!     (1, Input::Deliver("b".into()), None),
//!     (2, Input::Deliver("a".into()), None),
//!     (1, Input::Read, Some(Value::from("b"))),
//!     (2, Input::Read, Some(Value::from("a"))),
//! ] {
//!     let operation = history.invoke(replica, 0, input)?;
//!     history.ok(operation, 0, state)?;
//! }
//! let report = convergence::check(&history.finish(), Level::Convergence);
//! let Finding::Violated(explanation) = &report.finding else { panic!("{report}") };
//! assert_eq!(explanation.pattern, "same-updates");
//! # Ok::<(), orrery_check::HistoryError>(())
//! ```

mod laws;

use std::collections::{BTreeMap, BTreeSet};

use crate::aggregates::set_full;
use crate::checker::{Checker, Options};
use crate::finding::Report;
use crate::history::{Entry, EntryKind, History, Operation, ProcessId};
use crate::interval::shown;
use crate::record::{ReadError, Record, Records, Value};
use crate::shown::{Contradiction, judge_objects, report};
use crate::vocabulary::{Answer, Vocabulary};

pub use laws::{Broken, broken_law};

/// An operation of a replica.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Input {
    /// Adds this element.
    Add(Value),
    /// Makes this update. Only its name is known.
    Update(Value),
    /// Receives this update of another replica.
    Deliver(Value),
    /// Shows its state.
    Read,
    /// Shows its state after all updates have arrived.
    FinalRead,
}

/// The state that a read shows.
pub type Output = Option<Value>;

type Op = Operation<Input, Output>;
type Found<'a> = Contradiction<'a, Input, Output>;

/// A level of convergence.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Level {
    /// The final states are equal.
    Eventual,
    /// In addition, replicas with the same updates are always in the same state.
    StrongEventual,
    /// In addition, no added element is lost, and no element appears that nobody added.
    Convergence,
}

impl Level {
    /// All levels, from the weakest.
    pub const ALL: [Self; 3] = [Self::Eventual, Self::StrongEventual, Self::Convergence];

    /// Returns the name that options use.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Eventual => "eventual",
            Self::StrongEventual => "strong-eventual",
            Self::Convergence => "convergence",
        }
    }

    const fn patterns(self) -> &'static [&'static str] {
        match self {
            Self::Eventual => &["diverged"],
            Self::StrongEventual => &["diverged", "same-updates"],
            Self::Convergence => &["diverged", "same-updates", "lost", "unexpected", "duplicated"],
        }
    }
}

struct Words;

impl Vocabulary for Words {
    type Input = Input;
    type Output = Output;

    fn input(&self, record: &Record) -> Result<Input, String> {
        match &*record.function {
            "add" => Ok(Input::Add(record.value.clone())),
            "update" => Ok(Input::Update(record.value.clone())),
            "deliver" => Ok(Input::Deliver(record.value.clone())),
            "read" => Ok(Input::Read),
            "final-read" => Ok(Input::FinalRead),
            other => Err(format!(
                "`{other}` is not one of `add`, `update`, `deliver`, `read`, `final-read`"
            )),
        }
    }

    fn output(&self, input: &Input, record: &Record) -> Result<Answer<Self>, String> {
        Ok(Answer::Is(match input {
            Input::Read | Input::FinalRead => Some(record.value.clone()),
            Input::Add(_) | Input::Update(_) | Input::Deliver(_) => None,
        }))
    }
}

fn describe(input: &Input, output: Option<&Output>) -> String {
    let state = match output {
        Some(Some(state)) => state.to_string(),
        Some(None) | None => "?".to_owned(),
    };
    match input {
        Input::Add(element) => format!("add({element})"),
        Input::Update(update) => format!("update({update})"),
        Input::Deliver(update) => format!("deliver({update})"),
        Input::Read => format!("read -> {state}"),
        Input::FinalRead => format!("final-read -> {state}"),
    }
}

fn show(operation: &Op) -> String {
    shown(operation, describe(&operation.input, operation.output())).to_string()
}

/// Returns a state in a form that can be compared. The order of added elements has no meaning, so
/// a list of them is sorted.
fn state(operation: &Op, is_set: bool) -> Option<Value> {
    let state = operation.output()?.clone()?;
    match state {
        Value::List(mut elements) if is_set => {
            elements.sort();
            elements.dedup();
            Some(Value::List(elements))
        }
        other => Some(other),
    }
}

/// Decides whether the replicas converge as `level` requires, and which levels they satisfy.
///
/// The finding is *unknown* if nothing can be compared: there are no two final reads, and no two reads
/// of replicas that have the same updates. It is also *unknown* if an update is made after a final read.
pub fn check(history: &History<Input, Output>, level: Level) -> Report {
    let operations = history.operations();
    let is_set = operations.iter().any(|o| matches!(o.input, Input::Add(_)));
    let finals: Vec<&Op> =
        operations.iter().filter(|o| o.input == Input::FinalRead && o.output().is_some()).collect();
    let is_update = |o: &&Op| matches!(o.input, Input::Add(_) | Input::Update(_));
    let last_update = operations.iter().rfind(is_update).map(|o| o.invoked.position);
    let is_early = finals.first().is_some_and(|read| Some(read.invoked.position) < last_update);
    let (same, compared) = same_updates(history, is_set);
    let nothing = if is_early {
        Some("an update follows a final read, so that read was not final")
    } else if finals.len() < 2 && compared == 0 {
        Some("there are no two `final-read`s, and no two reads of replicas with the same updates")
    } else {
        None
    };
    let mut found = [
        diverged(&finals, is_set),
        same,
        (if is_set { wrong_elements(history, &finals) } else { None }),
    ];
    if is_early {
        found = [None, None, None];
    }
    let asked = Level::ALL.iter().position(|&other| other == level).expect("all are there");
    let first = found.iter().position(Option::is_some);
    let violation = found.into_iter().take(asked + 1).flatten().next();
    let violation = violation.map(|found| found.explain(history.len(), describe));
    let mut report = report(history, violation, nothing, level.patterns());
    if nothing.is_none() && !history.is_empty() {
        let kept =
            first.map_or(Some(Level::Convergence), |first| Level::ALL[..first].last().copied());
        report.strongest_kept = kept.into_iter().map(Level::name).collect();
        report.weakest_violated = first.into_iter().map(|first| Level::ALL[first].name()).collect();
    }
    if is_set { set_full::survey(&as_set(history)).counted(report) } else { report }
}

/// Returns the history of additions and reads alone, of all replicas together.
fn as_set(history: &History<Input, Output>) -> History<set_full::Input, set_full::Output> {
    use set_full::Output::{Added, Elements};
    let entries = history.entries().into_iter().filter_map(|entry| {
        let asked = &history.operation(entry.operation)?.input;
        let input = match asked {
            Input::Add(element) => set_full::Input::Add(element.clone()),
            Input::Read | Input::FinalRead => set_full::Input::Read,
            Input::Update(_) | Input::Deliver(_) => return None,
        };
        let kind = match entry.kind {
            EntryKind::Invoke(_) => EntryKind::Invoke(input),
            EntryKind::Ok(Some(state)) => {
                EntryKind::Ok(Elements(state.list().unwrap_or_default().to_vec()))
            }
            EntryKind::Ok(None) => EntryKind::Ok(Added),
            EntryKind::Fail => EntryKind::Fail,
            EntryKind::Info => EntryKind::Info,
        };
        Some(Entry::new(entry.process, entry.operation, entry.time, kind))
    });
    History::from_entries(entries).expect("a part of a history is one")
}

fn diverged<'a>(finals: &[&'a Op], is_set: bool) -> Option<Found<'a>> {
    let first = finals.first()?;
    let other = finals.iter().find(|read| state(read, is_set) != state(first, is_set))?;
    let differs = match (state(first, is_set), state(other, is_set)) {
        (Some(Value::List(a)), Some(Value::List(b))) if is_set => {
            let only = |a: &[Value], b: &[Value]| a.iter().find(|e| !b.contains(e)).cloned();
            let missing = only(&a, &b).or_else(|| only(&b, &a));
            missing.map(|element| format!(": one has {element}, the other has not"))
        }
        _ => None,
    };
    Some(Contradiction {
        rule: "eventual convergence",
        pattern: "diverged",
        sentence: format!(
            "The replicas do not converge: {} and {} differ{}.",
            show(first),
            show(other),
            differs.unwrap_or_default()
        ),
        window: vec![first, other],
        conflict: Some((other, first)),
        is_minimal: true,
    })
}

/// Returns the first two reads that differ although their replicas have the same updates, and the
/// number of reads that could be compared.
fn same_updates(history: &History<Input, Output>, is_set: bool) -> (Option<Found<'_>>, usize) {
    let operations = history.operations();
    if !operations.iter().any(|o| matches!(o.input, Input::Deliver(_))) {
        return (None, 0);
    }
    let mut has: BTreeMap<ProcessId, Updates<'_>> = BTreeMap::new();
    // The first read with each set of updates, by its size and hash. Copies of the sets would take quadratic memory.
    let mut reads: BTreeMap<(usize, u64), Vec<&Op>> = BTreeMap::new();
    let mut compared = 0;
    for operation in operations.iter().filter(|o| o.output().is_some()) {
        let held = has.entry(operation.process).or_default();
        let count = held.places.len();
        match &operation.input {
            Input::Add(update) | Input::Update(update) | Input::Deliver(update) => {
                if *held.places.entry(update).or_insert(count) == count {
                    held.hash ^= crate::table::hash(update);
                }
            }
            Input::Read | Input::FinalRead => {
                let similar = reads.entry((count, held.hash)).or_default();
                let updates = |read: &Op| has[&read.process].first(count);
                let Some(&other) =
                    similar.iter().find(|other| updates(other).eq(updates(operation)))
                else {
                    similar.push(operation);
                    continue;
                };
                compared += 1;
                if state(other, is_set) != state(operation, is_set) {
                    let updates: Vec<&Value> = updates(operation).collect();
                    return (Some(different(history, other, operation, &updates)), compared);
                }
            }
        }
    }
    (None, compared)
}

/// The updates of a replica.
#[derive(Default)]
struct Updates<'a> {
    /// How many it had before each.
    places: BTreeMap<&'a Value, usize>,
    hash: u64,
}

impl Updates<'_> {
    /// Returns those that it got first, sorted.
    fn first(&self, count: usize) -> impl Iterator<Item = &Value> {
        self.places.iter().filter(move |(_, place)| **place < count).map(|(update, _)| *update)
    }
}

fn different<'a>(
    history: &'a History<Input, Output>,
    first: &'a Op,
    second: &'a Op,
    updates: &[&Value],
) -> Found<'a> {
    let had = |read: &Op| {
        let (process, position) = (read.process, read.invoked.position);
        let is_had = move |o: &&Op| {
            let is_update = !matches!(o.input, Input::Read | Input::FinalRead);
            is_update
                && o.process == process
                && o.invoked.position < position
                && o.output().is_some()
        };
        history.operations().iter().filter(is_had)
    };
    let names: Vec<String> = updates.iter().map(ToString::to_string).collect();
    let same = match &*names {
        [] => "no updates".to_owned(),
        names => format!("the same updates ({})", names.join(", ")),
    };
    Contradiction {
        rule: "strong eventual consistency",
        pattern: "same-updates",
        sentence: format!(
            "The replicas do not converge: {} and {} have {same} and differ.",
            show(first),
            show(second),
        ),
        window: had(first).chain(had(second)).chain([first, second]).collect(),
        conflict: Some((second, first)),
        is_minimal: true,
    }
}

/// Reports a final read that lacks an acknowledged addition, has an element that nobody added, or has one twice.
fn wrong_elements<'a>(history: &'a History<Input, Output>, finals: &[&'a Op]) -> Option<Found<'a>> {
    let mut adds: BTreeMap<&Value, &Op> = BTreeMap::new();
    for operation in history.operations() {
        if let Input::Add(element) = &operation.input {
            let known = adds.entry(element).or_insert(operation);
            // Of several additions of an element, an acknowledged one is the strongest evidence and a failed one
            // the weakest.
            let worth = |o: &Op| (o.output().is_some(), !o.is_failed());
            if worth(operation) > worth(known) {
                *known = operation;
            }
        }
    }
    finals.iter().find_map(|read| {
        let Some(Some(Value::List(shown))) = read.output() else { return None };
        let seen: BTreeSet<&Value> = shown.iter().collect();
        let lost =
            adds.iter().find(|(element, add)| add.output().is_some() && !seen.contains(*element));
        let is_added = |element: &Value| adds.get(element).is_some_and(|add| !add.is_failed());
        let unexpected = shown.iter().find(|element| !is_added(element));
        let (pattern, other, why) = if let Some((element, add)) = lost {
            ("lost", Some(*add), format!("lacks {element}, which {} had added", show(add)))
        } else if let Some(element) = unexpected {
            let add = adds.get(element).copied();
            let but = add.map_or_else(
                || "nobody added".to_owned(),
                |add| format!("only {} tried to add", show(add)),
            );
            ("unexpected", add, format!("has {element}, which {but}"))
        } else if seen.len() < shown.len() {
            ("duplicated", None, "has an element more than once".to_owned())
        } else {
            return None;
        };
        Some(Contradiction {
            rule: "convergence",
            pattern,
            sentence: format!(
                "The replicas do not converge to what was added: {} {why}.",
                show(read)
            ),
            window: other.into_iter().chain([*read]).collect(),
            conflict: other.map(|add| (*read, add)),
            is_minimal: true,
        })
    })
}

/// The checkers for replicas.
pub static SUBJECTS: [Checker; 1] = [Checker {
    name: "convergence",
    summary: "Each process is a replica that can `add VALUE` or `update NAME`. It reports what it receives with \
              `deliver`, and shows its state with `read` and `final-read`.",
    consistencies: &["convergence", "strong-eventual", "eventual"],
    judge,
    live: None,
}];

fn judge(records: &mut Records<'_>, options: &Options) -> Result<Report, ReadError> {
    let name = options.consistency_among(SUBJECTS[0].consistencies)?;
    options.without_initial("replicas start empty")?;
    options.only_settings(&[])?;
    let level = Level::ALL.into_iter().find(|level| level.name() == name).expect("all are listed");
    judge_objects(records, &Words, options, describe, |history| check(history, level))
}
