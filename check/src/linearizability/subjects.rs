//! The checkers for recorded histories of single operations.

use std::collections::BTreeMap;

use crate::aggregates::bounds;
use crate::checker::{Checker, Options};
use crate::finding::{Budget, Finding, Report};
use crate::history::History;
use crate::model::Model;
use crate::models::container::{self, Order};
use crate::models::keyed::Keyed;
use crate::models::token::Token;
use crate::models::{bag, counter, kv, multi_register, register, semaphore, set};
use crate::online::Live;
use crate::picture::Picture;
use crate::record::{Place, ReadError, Records, Value};
use crate::vocabulary::{Vocabulary, read_history};

use super::consistency::Consistency;
use super::live::live;
use super::words::{self, FailedCas, KeyedWords};
use super::{check, sequential};

const CONSISTENCIES: &[&str] = &["linearizable", "sequential"];

/// An additional consistency for counters: see [`bounds`].
const BOUNDS: &str = "bounds";

const FAILED_CAS: &str = "failed-cas";

/// All checkers whose histories consist of single operations.
#[cfg(not(test))]
pub static SUBJECTS: [Checker; 11] = CHECKERS;

/// A constant is compiled only where it is used. A static would add a minute to the build of the unit tests.
#[cfg(test)]
pub const SUBJECTS: [Checker; 11] = CHECKERS;

const CHECKERS: [Checker; 11] = [
    Checker {
        name: "register",
        summary: "one register: read, write; --init V is its initial value",
        consistencies: CONSISTENCIES,
        judge: |records, options| keyed(records, options, register(options, false)?),
        live: Some(|options| Ok(follow(register(options, false)?))),
    },
    Checker {
        name: "cas-register",
        summary: "one register: read, write, cas [expected new]; --init V; the setting failed-cas says \
                  whether a cas that failed `differed` or `did-not-happen` (the default)",
        consistencies: CONSISTENCIES,
        judge: |records, options| keyed(records, options, register(options, true)?),
        live: Some(|options| Ok(follow(register(options, true)?))),
    },
    Checker {
        name: "kv",
        summary: "a key-value store: get, put, append, cas, delete; --init V is each key's initial \
                  value; failed-cas as for cas-register",
        consistencies: CONSISTENCIES,
        judge: judge_kv,
        live: Some(|options| kv(options).map(|(words, model)| live(words, model))),
    },
    Checker {
        name: "multi-register",
        summary: "several registers: txn [[read x nil] [write y 2]]; --init V for all or {x 0, y 0}",
        consistencies: CONSISTENCIES,
        judge: |records, options| judge(records, options, multi_register(options)?),
        live: Some(|options| multi_register(options).map(|(words, model)| live(words, model))),
    },
    Checker {
        name: "set",
        summary: "a set: add, remove, contains, read [elements]",
        consistencies: CONSISTENCIES,
        judge: |records, options| keyed(records, options, set(options)?),
        live: Some(|options| Ok(follow(set(options)?))),
    },
    Checker {
        name: "counter",
        summary: "a counter: add n, inc, dec, read; --init N",
        consistencies: &["linearizable", "sequential", BOUNDS],
        judge: judge_counter,
        live: Some(|options| Ok(follow(counter(options)?))),
    },
    Checker {
        name: "mutex",
        summary: "a lock: acquire, release; an acquire may return {token N}, which must grow",
        consistencies: CONSISTENCIES,
        judge: |records, options| keyed(records, options, mutex(options)?),
        live: Some(|options| Ok(follow(mutex(options)?))),
    },
    Checker {
        name: "semaphore",
        summary: "permits: acquire n, release n; --init N is how many there are",
        consistencies: CONSISTENCIES,
        judge: |records, options| keyed(records, options, semaphore(options)?),
        live: Some(|options| Ok(follow(semaphore(options)?))),
    },
    Checker {
        name: "queue",
        summary: "a FIFO queue: enqueue v, dequeue, drain",
        consistencies: CONSISTENCIES,
        judge: |records, options| keyed(records, options, container(options, Order::Fifo)?),
        live: Some(|options| Ok(follow(container(options, Order::Fifo)?))),
    },
    Checker {
        name: "bag",
        summary: "an unordered queue: put v, take, drain (or enqueue, dequeue)",
        consistencies: CONSISTENCIES,
        judge: |records, options| keyed(records, options, bag(options)?),
        live: Some(|options| Ok(follow(bag(options)?))),
    },
    Checker {
        name: "stack",
        summary: "a stack: push v, pop, drain",
        consistencies: CONSISTENCIES,
        judge: |records, options| keyed(records, options, container(options, Order::Lifo)?),
        live: Some(|options| Ok(follow(container(options, Order::Lifo)?))),
    },
];

/// A vocabulary, and the model for its operations.
type Understood<V, M> = Result<(V, M), ReadError>;

/// Checks a history in this vocabulary as one object, or as one object for each key.
fn keyed<V, M>(
    records: &mut Records<'_>,
    options: &Options,
    (words, model): (V, M),
) -> Result<Report, ReadError>
where
    V: Vocabulary<Input = M::Input, Output = M::Output>,
    M: Model,
{
    let (first, is_paired) = words::paired(records, &words);
    let mut records = first.into_iter().chain(records);
    judge(&mut records, options, (KeyedWords::new(words, is_paired), Keyed(model)))
}

/// Like [`keyed`], but checks the history online.
fn follow<V, M>((words, model): (V, M)) -> Box<dyn Live>
where
    V: Vocabulary<Input = M::Input, Output = M::Output> + Send + Sync + 'static,
    M: Model<State: Send + Sync, Input: Send + Sync, Output: Send + Sync> + Send + Sync + 'static,
{
    live(KeyedWords::new(words, false), Keyed(model))
}

fn judge<V, M>(
    records: &mut Records<'_>,
    options: &Options,
    (words, model): (V, M),
) -> Result<Report, ReadError>
where
    V: Vocabulary<Input = M::Input, Output = M::Output>,
    M: Model,
{
    let check = check_as(options)?;
    let history = read_history(records, &words)?;
    Ok(reported(check, &history, &model, options))
}

/// The divisor of the budget for deciding whether a history that is not linearizable is
/// sequentially consistent.
const SHARE: u64 = 16;

/// How many configurations that check may store: a fixed number, and more for each operation. So a
/// violated history takes little more memory than one that holds.
const CONFIGURATIONS: u64 = 100_000;
const CONFIGURATIONS_EACH: u64 = 10;

/// Runs the check. If the history is not linearizable, also decides whether it is sequentially
/// consistent.
fn reported<M: Model>(
    check: Check<M>,
    history: &History<M::Input, M::Output>,
    model: &M,
    options: &Options,
) -> Report {
    let mut report = check(history, model, options.budget);
    if let Finding::Violated(explanation) = &report.finding
        && explanation.rule == Consistency::Linearizable.rule()
    {
        let Budget { steps, configurations } = options.budget;
        let most = CONFIGURATIONS + CONFIGURATIONS_EACH * history.len() as u64;
        let budget = Budget { steps: steps / SHARE, configurations: configurations.min(most) };
        let is_sequential = sequential::decide_by_search(history, model, budget);
        let [linearizable, sequential] = [CONSISTENCIES[0], CONSISTENCIES[1]];
        report.strongest_kept =
            is_sequential.filter(|kept| *kept).map(|_| sequential).into_iter().collect();
        report.weakest_violated =
            vec![if is_sequential == Some(false) { sequential } else { linearizable }];
    }
    drawn(report, history, model, options)
}

/// Adds a picture of the history with the states of the model, if the options ask for one.
fn drawn<M: Model>(
    mut report: Report,
    history: &History<M::Input, M::Output>,
    model: &M,
    options: &Options,
) -> Report {
    if options.picture {
        report.picture = Some(Box::new(Picture::replayed(&report.finding, history, model)));
    }
    report
}

/// Returns the check for the consistency that the options ask for.
fn check_as<M: Model>(options: &Options) -> Result<Check<M>, ReadError> {
    Ok(match options.consistency_among(CONSISTENCIES)? {
        "sequential" => sequential::check,
        _ => check,
    })
}

type Check<M> = fn(&History<<M as Model>::Input, <M as Model>::Output>, &M, Budget) -> Report;

fn register(
    options: &Options,
    has_cas: bool,
) -> Understood<words::Register, register::Model<Token>> {
    let failed_cas = failed_cas(options, if has_cas { &[FAILED_CAS] } else { &[] })?;
    let initial = Token(options.initial.clone().unwrap_or_default());
    let words = words::Register { begins_with_value: !initial.0.is_nil(), has_cas, failed_cas };
    Ok((words, register::Model { initial: Some(initial) }))
}

fn kv(options: &Options) -> Understood<words::Store, kv::From> {
    let words = words::Store { failed_cas: failed_cas(options, &[FAILED_CAS])? };
    let initial = options.initial.as_ref().filter(|value| !value.is_nil()).map(Value::to_string);
    Ok((words, kv::From { initial }))
}

fn judge_kv(records: &mut Records<'_>, options: &Options) -> Result<Report, ReadError> {
    let (words, kv::From { initial }) = kv(options)?;
    let check = check_as(options)?;
    let history = read_history(records, &words)?;
    let initial = initial.or_else(|| kv::empty_at_first(&history));
    Ok(reported(check, &history, &kv::From { initial }, options))
}

fn multi_register(
    options: &Options,
) -> Understood<words::MultiRegister, multi_register::Model<Token>> {
    options.only_settings(&[])?;
    let (initial, rest) = match &options.initial {
        Some(Value::Map(values)) => {
            let one = |(key, value): &(Value, Value)| (key.to_string(), Token::from(value));
            (values.iter().map(one).collect(), None)
        }
        None | Some(Value::Nil) => (BTreeMap::new(), None),
        Some(value) => (BTreeMap::new(), Some(value.into())),
    };
    let begins_with_values = rest.is_some() || !initial.is_empty();
    let words = words::MultiRegister { begins_with_values };
    // `Nil` is an ordinary value: a write may write it too.
    let rest = rest.or(Some(Token(Value::Nil)));
    Ok((words, multi_register::Model { initial, rest }))
}

fn set(options: &Options) -> Understood<words::Set, set::Model<Token>> {
    options.without_initial("a set starts empty")?;
    options.only_settings(&[])?;
    Ok((words::Set, set::Model::new()))
}

fn counter(options: &Options) -> Understood<words::Counter, counter::Model> {
    options.only_settings(&[])?;
    Ok((words::Counter, counter::Model { initial: number(options, "counter")?.unwrap_or(0) }))
}

fn judge_counter(records: &mut Records<'_>, options: &Options) -> Result<Report, ReadError> {
    let (words, model) = counter(options)?;
    if options.consistency.as_deref().is_some_and(|asked| asked.eq_ignore_ascii_case(BOUNDS)) {
        return bounds::judge(records, options, model.initial);
    }
    keyed(records, options, (words, model))
}

fn mutex(options: &Options) -> Understood<words::Semaphore, semaphore::Model> {
    options.without_initial("a mutex starts unlocked")?;
    options.only_settings(&[])?;
    Ok((words::Semaphore, semaphore::Model::mutex()))
}

fn semaphore(options: &Options) -> Understood<words::Semaphore, semaphore::Model> {
    options.only_settings(&[])?;
    let permits = number(options, "semaphore")?
        .and_then(|permits| u64::try_from(permits).ok())
        .ok_or_else(|| refuse("set the number of permits with --init".to_owned()))?;
    Ok((words::Semaphore, semaphore::Model { permits }))
}

fn container(
    options: &Options,
    order: Order,
) -> Understood<words::Container, container::Model<Token>> {
    let empty = match order {
        Order::Fifo => "a queue starts empty",
        Order::Lifo => "a stack starts empty",
    };
    options.without_initial(empty)?;
    options.only_settings(&[])?;
    Ok((words::Container, container::Model::new(order)))
}

fn bag(options: &Options) -> Understood<words::Container, bag::Model<Token>> {
    options.without_initial("a bag starts empty")?;
    options.only_settings(&[])?;
    Ok((words::Container, bag::model()))
}

/// Returns the initial state of a model whose state is a number.
fn number(options: &Options, of: &str) -> Result<Option<i64>, ReadError> {
    let read = |value: &Value| value.int().or_else(|| value.name()?.parse().ok());
    let good = |value: &Value| {
        read(value)
            .ok_or_else(|| refuse(format!("a {of} begins with a whole number, not with `{value}`")))
    };
    options.initial.as_ref().filter(|value| !value.is_nil()).map(good).transpose()
}

fn failed_cas(options: &Options, known: &[&str]) -> Result<FailedCas, ReadError> {
    options.only_settings(known)?;
    match options.setting(FAILED_CAS).map(ToString::to_string).as_deref() {
        None | Some("did-not-happen") => Ok(FailedCas::DidNotHappen),
        Some("differed") => Ok(FailedCas::Differed),
        Some(other) => {
            Err(refuse(format!("`{FAILED_CAS}` is `differed` or `did-not-happen`, not `{other}`")))
        }
    }
}

/// Creates an error about an option, not about a place in the file.
fn refuse(message: String) -> ReadError {
    ReadError::new(Place { line: 1, column: 1 }, message)
}
