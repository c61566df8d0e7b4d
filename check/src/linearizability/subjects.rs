//! The checkers for recorded histories of single operations.

use std::collections::BTreeMap;

use crate::aggregates::bounds;
use crate::checker::{Checker, Options};
use crate::finding::{Budget, Report};
use crate::history::History;
use crate::keys;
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
use super::erased::{Erased, Operation, Typed, numbered};
use super::live::live;
use super::words::{self, FailedCas, KeyedWords};
use super::{Detail, Examined, examine_erased, sequential};

const CONSISTENCIES: &[&str] = &["linearizable", "sequential"];

/// An additional consistency for counters: see [`bounds`].
const BOUNDS: &str = "bounds";

const FAILED_CAS: &str = "failed-cas";

/// All checkers whose histories consist of single operations.
#[cfg(not(test))]
pub static SUBJECTS: [Checker; 11] = CHECKERS;

/// A constant is compiled only where it is used. A static would slow the unit tests' build.
#[cfg(test)]
pub const SUBJECTS: [Checker; 11] = CHECKERS;

const CHECKERS: [Checker; 11] = [
    Checker {
        name: "register",
        summary: "One register, with `read` and `write`. `--init` gives its first value.",
        consistencies: CONSISTENCIES,
        judge: |records, options| report("register", records, options),
        live: Some(|options| Ok(follow(register(options, false)?))),
    },
    Checker {
        name: "cas-register",
        summary: "One register, with `read`, `write` and `cas [expected new]`. `--init` gives its first value. The setting \
                  `failed-cas` says whether a failed `cas` found another value (`differed`) or `did-not-happen`, which is \
                  the default.",
        consistencies: CONSISTENCIES,
        judge: |records, options| report("cas-register", records, options),
        live: Some(|options| Ok(follow(register(options, true)?))),
    },
    Checker {
        name: "kv",
        summary: "A key-value store, with `get`, `put`, `append`, `cas` and `delete`. `--init` gives each key's first \
                  value, and the setting `failed-cas` is as for `cas-register`.",
        consistencies: CONSISTENCIES,
        judge: |records, options| report("kv", records, options),
        live: Some(|options| kv(options).map(|(words, model)| live(words, model))),
    },
    Checker {
        name: "multi-register",
        summary: "Several registers, with transactions such as `txn [[read x nil] [write y 2]]`. `--init` gives one first \
                  value for all, or a map such as `{x 0, y 0}`.",
        consistencies: CONSISTENCIES,
        judge: |records, options| report("multi-register", records, options),
        live: Some(|options| multi_register(options).map(|(words, model)| live(words, model))),
    },
    Checker {
        name: "set",
        summary: "A set, with `add`, `remove`, `contains`, and a `read` that returns all elements.",
        consistencies: CONSISTENCIES,
        judge: |records, options| report("set", records, options),
        live: Some(|options| Ok(follow(set(options)?))),
    },
    Checker {
        name: "counter",
        summary: "A counter, with `add N`, `inc`, `dec` and `read`. `--init` gives its first value.",
        consistencies: &["linearizable", "sequential", BOUNDS],
        judge: |records, options| report("counter", records, options),
        live: Some(|options| Ok(follow(counter(options)?))),
    },
    Checker {
        name: "mutex",
        summary: "A lock, with `acquire` and `release`. If an `acquire` returns `{token N}`, these numbers must grow.",
        consistencies: CONSISTENCIES,
        judge: |records, options| report("mutex", records, options),
        live: Some(|options| Ok(follow(mutex(options)?))),
    },
    Checker {
        name: "semaphore",
        summary: "A semaphore, with `acquire N` and `release N`. `--init` gives the number of permits.",
        consistencies: CONSISTENCIES,
        judge: |records, options| report("semaphore", records, options),
        live: Some(|options| Ok(follow(semaphore(options)?))),
    },
    Checker {
        name: "queue",
        summary: "A FIFO queue, with `enqueue VALUE`, `dequeue` and `drain`.",
        consistencies: CONSISTENCIES,
        judge: |records, options| report("queue", records, options),
        live: Some(|options| Ok(follow(container(options, Order::Fifo)?))),
    },
    Checker {
        name: "bag",
        summary: "An unordered queue, with `put VALUE`, `take` and `drain`. `enqueue` and `dequeue` mean `put` and `take`.",
        consistencies: CONSISTENCIES,
        judge: |records, options| report("bag", records, options),
        live: Some(|options| Ok(follow(bag(options)?))),
    },
    Checker {
        name: "stack",
        summary: "A stack, with `push VALUE`, `pop` and `drain`.",
        consistencies: CONSISTENCIES,
        judge: |records, options| report("stack", records, options),
        live: Some(|options| Ok(follow(container(options, Order::Lifo)?))),
    },
];

/// Reads and judges records as [`Checker::judge`] does. `detail` applies only to linearizability.
///
/// # Errors
/// Returns an error for the first record that cannot be read, or for an option that the model does not know.
pub fn examine_records(
    checker: &Checker,
    records: &mut Records<'_>,
    options: &Options,
    detail: Detail,
) -> Result<Examined, ReadError> {
    if SUBJECTS.iter().any(|subject| subject.name == checker.name) {
        examine_as(checker.name, records, options, detail)
    } else {
        (checker.judge)(records, options).map(Examined::from)
    }
}

fn report(model: &str, records: &mut Records<'_>, options: &Options) -> Result<Report, ReadError> {
    Ok(examine_as(model, records, options, Detail::Explanation)?.report)
}

fn examine_as(
    model: &str,
    records: &mut Records<'_>,
    options: &Options,
    detail: Detail,
) -> Result<Examined, ReadError> {
    match model {
        "register" => keyed(records, options, detail, register(options, false)?),
        "cas-register" => keyed(records, options, detail, register(options, true)?),
        "kv" => judge_kv(records, options, detail),
        "multi-register" => judge_multi_register(records, options, detail),
        "set" => keyed(records, options, detail, set(options)?),
        "counter" => judge_counter(records, options, detail),
        "mutex" => keyed(records, options, detail, mutex(options)?),
        "semaphore" => keyed(records, options, detail, semaphore(options)?),
        "queue" => keyed(records, options, detail, container(options, Order::Fifo)?),
        "bag" => keyed(records, options, detail, bag(options)?),
        "stack" => keyed(records, options, detail, container(options, Order::Lifo)?),
        _ => unreachable!("`{model}` is not one of SUBJECTS"),
    }
}

/// A vocabulary, and the model for its operations.
type Understood<V, M> = Result<(V, M), ReadError>;

/// Checks a history in this vocabulary as one object, or as one object for each key.
fn keyed<V, M>(
    records: &mut Records<'_>,
    options: &Options,
    detail: Detail,
    (words, model): (V, M),
) -> Result<Examined, ReadError>
where
    V: Vocabulary<Input = M::Input, Output = M::Output>,
    M: Model,
{
    let mut records = keys::with_keys(records, &|record| words.input(record).is_ok());
    judge(&mut *records, options, detail, &KeyedWords::new(words), &Keyed(model))
}

/// Like [`keyed`], but checks the history online.
fn follow<V, M>((words, model): (V, M)) -> Box<dyn Live>
where
    V: Vocabulary<Input = M::Input, Output = M::Output> + Send + Sync + 'static,
    M: Model<State: Send + Sync, Input: Send + Sync, Output: Send + Sync> + Send + Sync + 'static,
{
    live(KeyedWords::new(words), Keyed(model))
}

fn judge<V, M>(
    records: &mut Records<'_>,
    options: &Options,
    detail: Detail,
    words: &V,
    model: &M,
) -> Result<Examined, ReadError>
where
    V: Vocabulary<Input = M::Input, Output = M::Output>,
    M: Model,
{
    let consistency = consistency(options)?;
    let history = read_history(records, words)?;
    Ok(reported(consistency, &history, model, options, detail))
}

/// The divisor of the budget for deciding whether a history that is not linearizable is
/// sequentially consistent.
const SHARE: u64 = 16;

/// How many configurations that check may store: a fixed number, and more for each operation. So a
/// violated history takes little more memory than one that holds.
const CONFIGURATIONS: u64 = 100_000;
const CONFIGURATIONS_EACH: u64 = 10;

/// Runs the check, and draws the picture if the options ask for one.
fn reported<M: Model>(
    consistency: Consistency,
    history: &History<M::Input, M::Output>,
    model: &M,
    options: &Options,
    detail: Detail,
) -> Examined {
    let erased = Typed::new(model, history.operations());
    let operations = numbered(history.operations());
    let mut examined = match consistency {
        Consistency::Linearizable => classified(&operations, &erased, options.budget, detail),
        Consistency::Sequential => {
            sequential::check_erased(&operations, &erased, options.budget).into()
        }
    };
    if options.picture {
        let picture = Picture::replayed(&examined.report.finding, history, model);
        examined.report.picture = Some(Box::new(picture));
    }
    examined
}

/// Checks linearizability. If the history is not linearizable, also decides whether it is
/// sequentially consistent.
fn classified(
    operations: &[Operation],
    model: &dyn Erased,
    budget: Budget,
    detail: Detail,
) -> Examined {
    let mut examined = examine_erased(operations, model, budget, detail);
    let report = &mut examined.report;
    if report.is_violated() && detail == Detail::Explanation {
        let Budget { steps, configurations } = budget;
        let most = CONFIGURATIONS + CONFIGURATIONS_EACH * operations.len() as u64;
        let budget = Budget { steps: steps / SHARE, configurations: configurations.min(most) };
        let is_sequential = sequential::decide_by_search(operations, model, budget);
        let [linearizable, sequential] = [CONSISTENCIES[0], CONSISTENCIES[1]];
        report.strongest_kept =
            is_sequential.filter(|kept| *kept).map(|_| sequential).into_iter().collect();
        report.weakest_violated =
            vec![if is_sequential == Some(false) { sequential } else { linearizable }];
    }
    examined
}

/// Returns the consistency that the options ask for.
fn consistency(options: &Options) -> Result<Consistency, ReadError> {
    Ok(match options.consistency_among(CONSISTENCIES)? {
        "sequential" => Consistency::Sequential,
        _ => Consistency::Linearizable,
    })
}

fn register(
    options: &Options,
    has_cas: bool,
) -> Understood<words::Register, register::Model<Token>> {
    let failed_cas = failed_cas(options, if has_cas { &[FAILED_CAS] } else { &[] })?;
    let initial = Token(options.initial.clone().unwrap_or_default());
    let words = words::Register { has_cas, failed_cas };
    Ok((words, register::Model { initial: Some(initial) }))
}

fn kv(options: &Options) -> Understood<words::Store, kv::From> {
    let words = words::Store::new(failed_cas(options, &[FAILED_CAS])?);
    let initial = options.initial.as_ref().filter(|value| !value.is_nil()).map(Value::to_string);
    Ok((words, kv::From { initial }))
}

fn judge_kv(
    records: &mut Records<'_>,
    options: &Options,
    detail: Detail,
) -> Result<Examined, ReadError> {
    let (words, kv::From { initial }) = kv(options)?;
    let consistency = consistency(options)?;
    // Every operation on a store has a key.
    let mut records = keys::with_keys(records, &|record| record.key.is_some());
    let history = read_history(&mut *records, &words)?;
    let initial = initial.or_else(|| kv::empty_at_first(&history));
    Ok(reported(consistency, &history, &kv::From { initial }, options, detail))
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
    // `Nil` is an ordinary value: a write may write it too.
    let rest = rest.or(Some(Token(Value::Nil)));
    Ok((words::MultiRegister, multi_register::Model { initial, rest }))
}

fn judge_multi_register(
    records: &mut Records<'_>,
    options: &Options,
    detail: Detail,
) -> Result<Examined, ReadError> {
    let (words, model) = multi_register(options)?;
    let mut facts_of_parts = Vec::new();
    let report = keys::judge_each(records, &|record| words.input(record).is_ok(), &mut |part| {
        let examined = judge(part, options, detail, &words, &model)?;
        facts_of_parts.push(examined.facts);
        Ok(examined.report)
    })?;
    let mut examined = Examined::from(report);
    // The facts do not name an independent key, but the report's sentence does.
    if facts_of_parts.len() == 1 {
        examined.facts = facts_of_parts.remove(0);
    }
    Ok(examined)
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

fn judge_counter(
    records: &mut Records<'_>,
    options: &Options,
    detail: Detail,
) -> Result<Examined, ReadError> {
    let (words, model) = counter(options)?;
    if options.consistency.as_deref().is_some_and(|asked| asked.eq_ignore_ascii_case(BOUNDS)) {
        return bounds::judge(records, options, model.initial).map(Examined::from);
    }
    keyed(records, options, detail, (words, model))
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
