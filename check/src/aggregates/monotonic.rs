//! A number that only grows. An operation that starts after a value has been observed must not return a smaller one.
//!
//! ```
//! use orrery_check::aggregates::monotonic::{self, Input, Order};
//! use orrery_check::{Finding, HistoryBuilder};
//!
//! let mut history = HistoryBuilder::new();
//! for (process, time, seen) in [(1, 10, 7), (2, 30, 6)] {
//!     let operation = history.invoke(process, time, Input::ask("x"))?;
//!     history.ok(operation, time + 10, Some(seen))?;
//! }
//! let history = history.finish();
//! assert!(monotonic::check(&history, Order::RealTime).is_violated());
//! assert!(monotonic::check(&history, Order::Session).holds());
//! # Ok::<(), orrery_check::HistoryError>(())
//! ```

use std::collections::BTreeMap;

use crate::checker::{Checker, Options};
use crate::finding::Report;
use crate::history::{History, Operation, ProcessId};
use crate::interval::shown;
use crate::keys::read_keyed;
use crate::record::{ReadError, Record, Records, Value};
use crate::shown::{Contradiction, drawn, report};
use crate::sorting;
use crate::vocabulary::{Answer, Vocabulary};

/// An operation on a number.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Input {
    /// The key of the number.
    pub key: String,
    /// The value to write. `None` for a read or an increment.
    pub write: Option<i64>,
}

impl Input {
    /// Returns a read, or an increment that returns the new value.
    pub fn ask(key: &str) -> Self {
        Self { key: key.to_owned(), write: None }
    }
}

/// The value that was returned. `None` if there was no value yet, and for a write.
pub type Output = Option<i64>;

/// Which operations must not return a smaller value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Order {
    /// All operations that start later.
    RealTime,
    /// Later operations of the same process.
    Session,
}

type Op = Operation<Input, Output>;

struct Words;

impl Vocabulary for Words {
    type Input = Input;
    type Output = Output;

    fn input(&self, record: &Record) -> Result<Input, String> {
        let key = record.key.as_ref().map_or_else(|| "x".to_owned(), ToString::to_string);
        let write = match &*record.function {
            "read" | "inc" => None,
            "write" | "add" => {
                Some(record.value.int().ok_or("the value of a write must be a whole number")?)
            }
            other => return Err(format!("`{other}` is not one of `read`, `inc`, `write`, `add`")),
        };
        Ok(Input { key, write })
    }

    fn output(&self, input: &Input, record: &Record) -> Result<Answer<Self>, String> {
        match (&record.value, input.write) {
            (_, Some(_)) | (Value::Nil, None) => Ok(Answer::Is(None)),
            (value, None) => match value.int() {
                Some(number) => Ok(Answer::Is(Some(number))),
                None => Err(format!("a whole number is expected, not `{value}`")),
            },
        }
    }
}

fn describe(input: &Input, output: Option<&Output>) -> String {
    let Input { key, write } = input;
    match (write, output) {
        (Some(value), _) => format!("write({key}, {value})"),
        (None, Some(Some(seen))) => format!("read({key}) -> {seen}"),
        (None, Some(None)) => format!("read({key}) -> nil"),
        (None, None) => format!("read({key}) -> ?"),
    }
}

/// Returns the value that the operation wrote or returned.
fn value(operation: &Op) -> Option<i64> {
    let output = operation.output()?;
    operation.input.write.or(*output)
}

/// Decides whether no operation returns a smaller value than one that was known before it started.
pub fn check(history: &History<Input, Output>, order: Order) -> Report {
    let asked = |o: &&Op| o.input.write.is_none() && o.output().is_some();
    let answered = history.operations().iter().filter(asked).count();
    let nothing =
        (answered == 0).then_some("no operation returned a value, so nothing was checked");
    let violation = match order {
        Order::RealTime => after_return(history),
        Order::Session => in_sessions(history),
    };
    let violation = violation.map(|found| found.explain(history.len(), describe));
    report(history, violation, nothing, &["went-back"])
}

/// The largest value of each key so far, with the operation that wrote or returned it.
type Highest<'a, K> = BTreeMap<K, (i64, &'a Op)>;

fn raise<'a, K: Ord>(highest: &mut Highest<'a, K>, key: K, operation: &'a Op) {
    let Some(value) = value(operation) else { return };
    let best = highest.entry(key).or_insert((value, operation));
    if value > best.0 {
        *best = (value, operation);
    }
}

fn judged<'a>(
    operation: &'a Op,
    before: Option<&(i64, &'a Op)>,
) -> Option<Contradiction<'a, Input, Output>> {
    let &(floor, known) = before?;
    let is_back = operation.input.write.is_none()
        && operation.output().is_some_and(|seen| seen.is_none_or(|seen| seen < floor));
    is_back.then(|| went_back(operation, known))
}

fn after_return(history: &History<Input, Output>) -> Option<Contradiction<'_, Input, Output>> {
    let mut returned: Vec<&Op> =
        history.operations().iter().filter(|o| o.completed().is_some()).collect();
    sorting::sort_by_key(&mut returned, |o| {
        o.completed().map(|moment| (moment.time, moment.position))
    });
    let mut returned = returned.into_iter().peekable();
    let (mut highest, mut by_session) = (Highest::new(), Highest::new());
    for operation in history.operations() {
        let is_before = |o: &&Op| o.completed().is_some_and(|at| at.time < operation.invoked.time);
        while let Some(earlier) = returned.next_if(is_before) {
            raise(&mut highest, &*earlier.input.key, earlier);
        }
        let key = &*operation.input.key;
        let found = judged(operation, highest.get(key))
            .or_else(|| judged(operation, by_session.get(&(operation.process, key))));
        if found.is_some() {
            return found;
        }
        raise(&mut by_session, (operation.process, key), operation);
    }
    None
}

fn in_sessions(history: &History<Input, Output>) -> Option<Contradiction<'_, Input, Output>> {
    let mut by_session: Highest<'_, (ProcessId, &str)> = Highest::new();
    history.operations().iter().find_map(|operation| {
        let session = (operation.process, &*operation.input.key);
        let found = judged(operation, by_session.get(&session));
        raise(&mut by_session, session, operation);
        found
    })
}

fn went_back<'a>(read: &'a Op, known: &'a Op) -> Contradiction<'a, Input, Output> {
    let show = |o: &Op| shown(o, describe(&o.input, o.output()));
    Contradiction {
        rule: "a value that only grows",
        pattern: "went-back",
        sentence: format!(
            "The history has a value that decreased: {} came after {}.",
            show(read),
            show(known)
        ),
        window: vec![known, read],
        conflict: Some((read, known)),
        is_minimal: true,
    }
}

/// The checker of this workload.
pub const SUBJECT: Checker = Checker {
    name: "monotonic",
    summary: "A number that only grows, with `write N`, and with `read` and `inc`, which return it. Operations may \
              have a `key`.",
    consistencies: &["real-time", "session"],
    judge,
    live: None,
};

fn judge(records: &mut Records<'_>, options: &Options) -> Result<Report, ReadError> {
    let order = match options.consistency_among(SUBJECT.consistencies)? {
        "session" => Order::Session,
        _ => Order::RealTime,
    };
    options.without_initial("the first value may be any number")?;
    options.only_settings(&[])?;
    let history = read_keyed(records, &Words)?;
    Ok(drawn(check(&history, order), &history, options, describe))
}
