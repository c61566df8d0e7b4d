//! The vocabularies of single operations: the functions and values of each model, as Jepsen and
//! similar tools write them.

use std::collections::BTreeMap;
use std::sync::{Mutex, OnceLock};

use crate::formats::literal;
use crate::keys::MIXED;
use crate::models::container::{Input as Contained, Output as Taken};
use crate::models::multi_register::Access;
use crate::models::token::Token;
use crate::models::{counter, keyed, kv, multi_register, register, semaphore, set};
use crate::record::{Record, Value};
use crate::vocabulary::{Answer, Vocabulary};

/// Returns the error for a function that the model does not have.
fn unknown(record: &Record, known: &str) -> String {
    format!("there is no function `{}` here: it is one of {known}", record.function)
}

/// Returns the value, unless it is `Nil`.
fn some(value: &Value) -> Option<Token> {
    (!value.is_nil()).then(|| value.into())
}

/// Returns the two elements of a value such as `[1 2]`.
fn pair(value: &Value, of: &str) -> Result<(Token, Token), String> {
    match value.list() {
        Some([first, second]) => Ok((first.into(), second.into())),
        _ => Err(format!("the value of `{of}` is a list of two, not `{value}`")),
    }
}

fn list<'a>(value: &'a Value, of: &str) -> Result<&'a [Value], String> {
    value.list().ok_or_else(|| format!("the response of `{of}` is a list, not `{value}`"))
}

fn argument(record: &Record) -> Result<Token, String> {
    some(&record.value).ok_or_else(|| format!("`{}` needs a value", record.function))
}

/// The vocabulary of a model, for records with keys.
pub(super) struct KeyedWords<V> {
    words: V,
    /// Whether the first record had a key.
    has_key: OnceLock<bool>,
}

impl<V> KeyedWords<V> {
    pub(super) fn new(words: V) -> Self {
        Self { words, has_key: OnceLock::new() }
    }
}

impl<V: Vocabulary> Vocabulary for KeyedWords<V> {
    type Input = keyed::Input<V::Input>;
    type Output = V::Output;

    fn input(&self, record: &Record) -> Result<Self::Input, String> {
        let has_key = record.key.is_some();
        if *self.has_key.get_or_init(|| has_key) != has_key {
            return Err(MIXED.to_owned());
        }
        let key = record.key.as_ref().map(ToString::to_string);
        Ok(keyed::Input { key, input: self.words.input(record)? })
    }

    fn output(&self, input: &Self::Input, record: &Record) -> Result<Answer<Self>, String> {
        self.words.output(&input.input, record).map(lift)
    }

    fn failure(&self, input: &Self::Input, record: &Record) -> Result<Answer<Self>, String> {
        self.words.failure(&input.input, record).map(lift)
    }
}

fn lift<V: Vocabulary>(answer: Answer<V>) -> Answer<KeyedWords<V>> {
    match answer {
        Answer::Is(output) => Answer::Is(output),
        Answer::Failed => Answer::Failed,
        Answer::Unknown => Answer::Unknown,
    }
}

/// The meaning of a compare-and-swap that is recorded as failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FailedCas {
    /// The value differed from the expected one. This is a response.
    Differed,
    /// The operation did not take effect, for whatever reason.
    DidNotHappen,
}

impl FailedCas {
    /// Returns whether the value differed. If the record states an error, something other than the
    /// comparison went wrong.
    fn differed(self, record: &Record) -> bool {
        self == Self::Differed && record.error.is_none()
    }
}

/// The vocabulary of a register with read, write and, if allowed, compare-and-swap. `Nil` is an
/// ordinary value here, so a comparison can expect it.
pub(super) struct Register {
    pub(super) has_cas: bool,
    pub(super) failed_cas: FailedCas,
}

impl Vocabulary for Register {
    type Input = register::Input<Token>;
    type Output = register::Output<Token>;

    fn input(&self, record: &Record) -> Result<Self::Input, String> {
        match record.function.as_str() {
            "read" | "r" | "get" => Ok(register::Input::Read),
            "write" | "w" | "put" | "set" => Ok(register::Input::Write(argument(record)?)),
            "cas" | "compare-and-set" | "compare-and-swap" if self.has_cas => {
                let (expected, new) = pair(&record.value, &record.function)?;
                Ok(register::Input::Cas { expected, new })
            }
            "cas" => Err("a register has no `cas`: use the model `cas-register`".to_owned()),
            _ if self.has_cas => Err(unknown(record, "read, write, cas")),
            _ => Err(unknown(record, "read, write")),
        }
    }

    fn output(&self, input: &Self::Input, record: &Record) -> Result<Answer<Self>, String> {
        Ok(match input {
            register::Input::Read => {
                Answer::Is(register::Output::Value(Some((&record.value).into())))
            }
            register::Input::Write(_) => Answer::Is(register::Output::Written),
            register::Input::Cas { .. } => {
                let swapped = !matches!(record.value.outcome(), Value::Bool(false));
                Answer::Is(register::Output::Swapped(swapped))
            }
        })
    }

    fn failure(&self, input: &Self::Input, record: &Record) -> Result<Answer<Self>, String> {
        let is_cas = matches!(input, register::Input::Cas { .. });
        Ok(if is_cas && self.failed_cas.differed(record) {
            Answer::Is(register::Output::Swapped(false))
        } else {
            Answer::Failed
        })
    }
}

/// The vocabulary of a key-value store.
pub(super) struct Store {
    failed_cas: FailedCas,
    /// How each key has had its numbers so far.
    numerals: Mutex<BTreeMap<String, Numerals>>,
}

/// The form in which a key first had a value such as `1` or `"1"`.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Numerals {
    Numbers,
    Texts,
    /// An append makes one text of both: after `put 1` and `append 2`, the value is `"12"`.
    Appended,
}

impl Store {
    pub(super) fn new(failed_cas: FailedCas) -> Self {
        Self { failed_cas, numerals: Mutex::default() }
    }

    /// Returns a value of `key` as the model stores it, which is as text. If a key has both `1` and `"1"`, the form that
    /// comes second is marked, so that the two differ.
    fn stored(&self, key: &str, value: &Value) -> Option<String> {
        let form = match value {
            Value::Nil => return None,
            Value::Int(_) | Value::Number(_) => Numerals::Numbers,
            Value::Text(text) if is_numeral(text) => Numerals::Texts,
            _ => return Some(value.to_string()),
        };
        let mut numerals = self.numerals.lock().expect("no holder of the lock panics");
        let first = *numerals.entry(key.to_owned()).or_insert(form);
        Some(match (first, form) {
            (Numerals::Numbers, Numerals::Texts) => format!("the text \"{value}\""),
            (Numerals::Texts, Numerals::Numbers) => format!("the number {value}"),
            _ => value.to_string(),
        })
    }

    fn note_append(&self, key: &str) {
        let mut numerals = self.numerals.lock().expect("no holder of the lock panics");
        numerals.insert(key.to_owned(), Numerals::Appended);
    }
}

/// Whether a text would be a number without its quotes.
fn is_numeral(text: &str) -> bool {
    let may_be_one = text.starts_with(|first: char| first == '-' || first.is_ascii_digit());
    may_be_one && matches!(literal(text), Value::Int(_) | Value::Number(_))
}

impl Vocabulary for Store {
    type Input = kv::Input;
    type Output = kv::Output;

    fn input(&self, record: &Record) -> Result<kv::Input, String> {
        let Record { function, value, .. } = record;
        let Some(key) = record.key.as_ref().map(Value::to_string) else {
            return Err(format!(
                "an operation on a store has a key, or a value of key and value, not `{value}`"
            ));
        };
        let argument =
            || self.stored(&key, value).ok_or_else(|| format!("`{function}` needs a value"));
        match function.as_str() {
            "get" | "read" | "r" => Ok(kv::Input::Get { key }),
            "put" | "write" | "w" | "set" => Ok(kv::Input::put(&key, argument()?)),
            "append" => {
                self.note_append(&key);
                Ok(kv::Input::append(&key, argument()?))
            }
            "delete" | "del" | "remove" => Ok(kv::Input::Delete { key }),
            "cas" | "compare-and-set" | "compare-and-swap" => {
                let (Token(expected), Token(new)) = pair(value, function)?;
                let expected = self.stored(&key, &expected);
                let new = self
                    .stored(&key, &new)
                    .ok_or("`cas` needs a new value: `delete` makes a key absent")?;
                Ok(kv::Input::Cas { key, expected, new })
            }
            _ => Err(unknown(record, "get, put, append, cas, delete")),
        }
    }

    fn output(&self, input: &kv::Input, record: &Record) -> Result<Answer<Self>, String> {
        Ok(Answer::Is(match input {
            kv::Input::Get { key } => kv::Output::Value(self.stored(key, &record.value)),
            kv::Input::Put { .. } | kv::Input::Append { .. } => kv::Output::Written,
            kv::Input::Cas { .. } => {
                kv::Output::Swapped(!matches!(record.value.outcome(), Value::Bool(false)))
            }
            kv::Input::Delete { .. } => match *record.value.outcome() {
                Value::Bool(found) => kv::Output::Deleted(found),
                _ => kv::Output::Written,
            },
        }))
    }

    fn failure(&self, input: &kv::Input, record: &Record) -> Result<Answer<Self>, String> {
        let is_cas = matches!(input, kv::Input::Cas { .. });
        Ok(if is_cas && self.failed_cas.differed(record) {
            Answer::Is(kv::Output::Swapped(false))
        } else {
            Answer::Failed
        })
    }
}

/// The vocabulary of several registers: `txn` with a list such as `[[read x nil] [write y 2]]`.
pub(super) struct MultiRegister;

impl MultiRegister {
    fn accesses(value: &Value) -> Result<&[Value], String> {
        let is_good = |list: &&[Value]| {
            list.iter().all(|one| one.list().is_some_and(|one| matches!(one.len(), 2 | 3)))
        };
        value.list().filter(is_good).ok_or_else(|| {
            format!("the value is a list such as [[read x nil] [write y 2]], not `{value}`")
        })
    }
}

impl Vocabulary for MultiRegister {
    type Input = Vec<Access<Token>>;
    type Output = multi_register::Output<Token>;

    fn input(&self, record: &Record) -> Result<Self::Input, String> {
        let access = |one: &Value| match one.list() {
            Some([function, key, rest @ ..]) => match (function.name(), rest) {
                (Some("read" | "r"), _) => Ok(Access::Read(key.to_string())),
                (Some("write" | "w"), [value]) => Ok(Access::Write(key.to_string(), value.into())),
                _ => Err(format!("a part is [read key nil] or [write key value], not `{one}`")),
            },
            _ => Err(format!("a part is [read key nil] or [write key value], not `{one}`")),
        };
        Self::accesses(&record.value)?.iter().map(access).collect()
    }

    fn output(&self, input: &Self::Input, record: &Record) -> Result<Answer<Self>, String> {
        let answered = Self::accesses(&record.value)?;
        if answered.len() != input.len() {
            return Err(format!(
                "{} parts were asked and {} are answered",
                input.len(),
                answered.len()
            ));
        }
        let found = |(access, answer): (&Access<Token>, &Value)| match access {
            Access::Write(..) => None,
            Access::Read(_) => {
                let value = answer.list().and_then(|one| one.get(2)).cloned().unwrap_or_default();
                Some(Some(Some(Token(value))))
            }
        };
        let found = input.iter().zip(answered).filter_map(found).collect();
        Ok(Answer::Is(multi_register::Output(found)))
    }
}

/// The vocabulary of a set.
pub(super) struct Set;

impl Vocabulary for Set {
    type Input = set::Input<Token>;
    type Output = set::Output<Token>;

    fn input(&self, record: &Record) -> Result<Self::Input, String> {
        match record.function.as_str() {
            "add" | "insert" => Ok(set::Input::Add(argument(record)?)),
            "remove" | "delete" => Ok(set::Input::Remove(argument(record)?)),
            "contains" => Ok(set::Input::Contains(argument(record)?)),
            "read" | "r" => Ok(set::Input::Read),
            _ => Err(unknown(record, "add, remove, contains, read")),
        }
    }

    fn output(&self, input: &Self::Input, record: &Record) -> Result<Answer<Self>, String> {
        Ok(Answer::Is(match (input, &record.value) {
            (set::Input::Read, value) => {
                set::Output::All(list(value, "read")?.iter().map(Token::from).collect())
            }
            // An add that reports whether it changed the set found the element absent if it did.
            (set::Input::Add(_), Value::Bool(changed)) => set::Output::Found(!changed),
            (set::Input::Remove(_) | set::Input::Contains(_), Value::Bool(found)) => {
                set::Output::Found(*found)
            }
            (set::Input::Add(_) | set::Input::Remove(_), _) => set::Output::Done,
            (set::Input::Contains(_), other) => {
                return Err(format!("the response of `contains` is true or false, not `{other}`"));
            }
        }))
    }
}

/// The vocabulary of a counter.
pub(super) struct Counter;

impl Vocabulary for Counter {
    type Input = counter::Input;
    type Output = counter::Output;

    fn input(&self, record: &Record) -> Result<counter::Input, String> {
        let amount = || match &record.value {
            Value::Nil => Ok(1),
            value => value.int().ok_or_else(|| {
                format!("the value of `{}` is a whole number, not `{value}`", record.function)
            }),
        };
        let negated = |amount: i64| {
            amount.checked_neg().ok_or_else(|| format!("{amount} is too large to subtract"))
        };
        match record.function.as_str() {
            "add" | "inc" | "increment" => Ok(counter::Input::Add(amount()?)),
            "dec" | "decrement" | "subtract" => Ok(counter::Input::Add(negated(amount()?)?)),
            "read" | "r" | "get" => Ok(counter::Input::Read),
            _ => Err(unknown(record, "add, inc, dec, read")),
        }
    }

    fn output(&self, input: &counter::Input, record: &Record) -> Result<Answer<Self>, String> {
        Ok(match (input, &record.value) {
            (counter::Input::Add(_), _) => Answer::Is(counter::Output::Done),
            // A store has no value for a counter to which nothing was added.
            (counter::Input::Read, Value::Nil) => Answer::Is(counter::Output::Value(0)),
            (counter::Input::Read, value) => {
                let sum = value.int().ok_or_else(|| {
                    format!("the response of `read` is a whole number, not `{value}`")
                })?;
                Answer::Is(counter::Output::Value(sum))
            }
        })
    }
}

/// The vocabulary of a semaphore or mutex.
pub(super) struct Semaphore;

impl Vocabulary for Semaphore {
    type Input = semaphore::Input;
    type Output = semaphore::Output;

    fn input(&self, record: &Record) -> Result<semaphore::Input, String> {
        // Only a whole number states how many permits there are. Any other value, such as one with
        // a fencing token, means one permit.
        let permits = match &record.value {
            Value::Int(permits) => u64::try_from(*permits).map_err(|_| {
                format!("the number of permits must not be negative, but is {permits}")
            })?,
            _ => 1,
        };
        match record.function.as_str() {
            "acquire" | "lock" => Ok(semaphore::Input::Acquire(permits)),
            "release" | "unlock" => Ok(semaphore::Input::Release(permits)),
            _ => Err(unknown(record, "acquire, release")),
        }
    }

    fn output(&self, input: &semaphore::Input, record: &Record) -> Result<Answer<Self>, String> {
        let token = match (input, &record.value) {
            (semaphore::Input::Acquire(_), value) => value
                .field("token")
                .and_then(Value::int)
                .and_then(|token| u64::try_from(token).ok()),
            (semaphore::Input::Release(_), _) => None,
        };
        Ok(Answer::Is(token.map_or(semaphore::Output::Done, semaphore::Output::Token)))
    }
}

/// The vocabulary of a queue, bag or stack.
pub(super) struct Container;

impl Vocabulary for Container {
    type Input = Contained<Token>;
    type Output = Taken<Token>;

    fn input(&self, record: &Record) -> Result<Self::Input, String> {
        match record.function.as_str() {
            "enqueue" | "push" | "put" | "add" | "send" => Ok(Contained::Put(argument(record)?)),
            "dequeue" | "pop" | "take" | "poll" => Ok(Contained::Take),
            "drain" => Ok(Contained::Drain),
            _ => Err(unknown(record, "enqueue, dequeue, push, pop, put, take, drain")),
        }
    }

    fn output(&self, input: &Self::Input, record: &Record) -> Result<Answer<Self>, String> {
        Ok(Answer::Is(match input {
            Contained::Put(_) => Taken::Done,
            Contained::Take if record.value.name() == Some("empty") => Taken::Taken(None),
            Contained::Take => Taken::Taken(some(&record.value)),
            Contained::Drain => {
                Taken::Drained(list(&record.value, "drain")?.iter().map(Token::from).collect())
            }
        }))
    }
}
