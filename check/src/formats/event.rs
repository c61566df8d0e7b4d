//! Turns a map in JSON or EDN into a record, by the fields that histories have.

use super::faults::Faults;
use super::jepsen::ANSWER;
use super::notation::Notation;
use super::source::{Stop, wrong};
use crate::history::Clock;
use crate::record::{Place, Record, RecordKind, Value};

/// The origin of a file, which determines what may be missing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Dialect {
    /// Orrery itself: every entry has a process, and time never goes back.
    Own,
    /// Jepsen and related tools. The process may be missing, or it may be one that injects faults. Workers read
    /// their clocks before their entries are listed, so the order in the file takes precedence over the times.
    Jepsen,
}

/// The process of an entry, as the file names it.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Actor {
    /// The entry names no process.
    Unnamed,
    /// A client.
    Client(u64),
    /// A process that injects faults. Every name that is not a whole number stands for one.
    Nemesis(String),
}

/// The time of an entry, as the file gives it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum EntryTime {
    /// The entry has no such field.
    Nothing,
    /// The time is -1. In jepsen.history this means that no clock was read.
    NoTime,
    /// The time in nanoseconds.
    At(u64),
}

/// The fields of one entry.
pub(super) struct Event {
    actor: Actor,
    kind: RecordKind,
    function: String,
    key: Option<Value>,
    value: Value,
    time: EntryTime,
    node: Option<u32>,
    recorded: Option<u64>,
    commit: Option<u64>,
    error: Option<String>,
    /// The names of the other fields that are `true`.
    flags: Vec<String>,
}

impl Event {
    /// An entry before any field is read.
    const NOTHING: Self = Self {
        actor: Actor::Unnamed,
        kind: RecordKind::Invoke,
        function: String::new(),
        key: None,
        value: Value::Nil,
        time: EntryTime::Nothing,
        node: None,
        recorded: None,
        commit: None,
        error: None,
        flags: Vec::new(),
    };

    /// Returns the entry with a result that the file gives in a separate field.
    fn answered(mut self, answer: Value) -> Self {
        self.value = answer;
        if self.kind == RecordKind::Fail {
            self.kind = RecordKind::Ok;
        }
        self
    }
}

/// The message about a client whose process has a name.
pub(super) const MISNAMED: &str = "the process of a client is a whole number: only a nemesis has a name, and all its entries are `info`";

/// Whether an entry of this kind must be one of a client, although its process has this name.
pub(super) fn is_misnamed(process: &str, kind: RecordKind) -> bool {
    kind != RecordKind::Info && !process.contains("nemesis")
}

/// The names of the fields.
const FIELDS: [&str; 11] =
    ["type", "process", "f", "value", "key", "time", "node", "event", "commit", "error", ANSWER];

/// Parses one entry. Fields with other names are skipped, unless they are flags.
pub(super) fn event<'a, N: Notation<'a>>(source: &mut N) -> Result<Event, Stop> {
    let start = source.at();
    source.open_map()?;
    let mut seen = [false; FIELDS.len()];
    let (mut kind, mut answer, mut named_at) = (None, None, start);
    let mut event = Event::NOTHING;
    let mut is_first = true;
    while let Some(key) = source.next_key(is_first)? {
        is_first = false;
        let at = source.at();
        let Some(field) = FIELDS.iter().position(|&name| name == key) else {
            if source.value()? == Value::Bool(true) {
                event.flags.push(key.to_owned());
            }
            continue;
        };
        if std::mem::replace(&mut seen[field], true) {
            return Err(wrong(at, format!("this entry has a second `{key}`")));
        }
        match key {
            "type" => kind = Some(kind_of(source, at)?),
            "process" => {
                named_at = at;
                event.actor = actor(&source.value()?).map_err(|text| wrong(at, text))?;
            }
            "f" => event.function = function(source, at)?,
            "value" => event.value = source.value()?,
            "key" => event.key = some(source.value()?),
            "time" => event.time = time(&source.value()?, at)?,
            "node" => event.node = node(&source.value()?),
            "event" => event.recorded = natural("event", "its number", &source.value()?, at)?,
            "commit" => event.commit = natural("commit", "a position", &source.value()?, at)?,
            ANSWER => answer = Some(source.value()?),
            _ => event.error = some(source.value()?).map(|error| error.to_string()),
        }
    }
    event.kind = kind.ok_or_else(|| {
        wrong(start, "this entry has no `type`: it is one of invoke, ok, fail, info")
    })?;
    if matches!(&event.actor, Actor::Nemesis(name) if is_misnamed(name, event.kind)) {
        return Err(wrong(named_at, MISNAMED));
    }
    Ok(match answer {
        Some(answer) => event.answered(answer),
        None => event,
    })
}

fn kind_of<'a, N: Notation<'a>>(source: &mut N, at: usize) -> Result<RecordKind, Stop> {
    match source.name()? {
        Some("invoke") => Ok(RecordKind::Invoke),
        Some("ok") => Ok(RecordKind::Ok),
        Some("fail") => Ok(RecordKind::Fail),
        Some("info") => Ok(RecordKind::Info),
        Some(other) => {
            let message =
                format!("`{other}` is not an entry type: it is one of invoke, ok, fail, info");
            Err(wrong(at, message))
        }
        None => Err(wrong(at, "the type of an entry is one of invoke, ok, fail, info")),
    }
}

fn function<'a, N: Notation<'a>>(source: &mut N, at: usize) -> Result<String, Stop> {
    if let Some(name) = source.name()? {
        return Ok(name.to_owned());
    }
    match source.value()? {
        Value::Text(name) | Value::Keyword(name) => Ok(name),
        Value::Nil => Ok(String::new()),
        // Some nemeses have functions with such names.
        other @ (Value::List(_) | Value::Map(_)) => Ok(other.to_string()),
        Value::Bool(_) | Value::Int(_) | Value::Number(_) => {
            Err(wrong(at, "`f` names the operation, such as `read`"))
        }
    }
}

fn some(value: Value) -> Option<Value> {
    if value.is_nil() { None } else { Some(value) }
}

fn actor(value: &Value) -> Result<Actor, String> {
    let number = value.int().or_else(|| value.name()?.parse().ok());
    match number {
        _ if value.is_nil() => Ok(Actor::Unnamed),
        Some(number) => u64::try_from(number)
            .map(Actor::Client)
            .map_err(|_| "processes are numbered from 0".to_owned()),
        None => Ok(Actor::Nemesis(value.to_string())),
    }
}

fn time(value: &Value, at: usize) -> Result<EntryTime, Stop> {
    if value.int() == Some(-1) {
        return Ok(EntryTime::NoTime);
    }
    let time = natural("time", "nanoseconds", value, at)?;
    Ok(time.map_or(EntryTime::Nothing, EntryTime::At))
}

fn natural(field: &str, unit: &str, value: &Value, at: usize) -> Result<Option<u64>, Stop> {
    if value.is_nil() {
        return Ok(None);
    }
    if let Some(number) = value.int().and_then(|number| u64::try_from(number).ok()) {
        return Ok(Some(number));
    }
    let is_quoted = value.name().is_some_and(|text| text.parse::<u64>().is_ok());
    let how = if is_quoted { " in quotes" } else { "" };
    Err(wrong(at, format!("`{field}` is {unit}, a whole number from 0, not `{value}`{how}")))
}

/// Returns the number of a node, which is written `3` or `n3`. Other node names are ignored.
fn node(value: &Value) -> Option<u32> {
    match value {
        Value::Int(number) => u32::try_from(*number).ok(),
        Value::Text(name) | Value::Keyword(name) => name.strip_prefix('n')?.parse().ok(),
        Value::Nil | Value::Bool(_) | Value::Number(_) | Value::List(_) | Value::Map(_) => None,
    }
}

/// Turns entries into records. It determines the process and the time of each.
pub(super) struct Joiner {
    dialect: Dialect,
    /// The time that the first entry of a client gives.
    first: Option<EntryTime>,
    /// Whether the order in the file takes precedence over the times.
    is_in_order: bool,
    /// The time of the previous entry. If entries are counted, this is its number.
    last: Option<u64>,
    /// Whether an operation returned at that time.
    has_returned: bool,
    /// Whether an operation without a process is open.
    unnamed_open: bool,
    /// The number of synthetic processes that have ended.
    made_up: u64,
    /// The number of responses that had neither an invocation nor a process.
    lone: u64,
    /// The faults that the nemeses injected.
    pub(super) faults: Faults,
    /// The flags of the last record.
    pub(super) flags: Vec<String>,
}

/// The first number of the synthetic processes. No file has processes with such large numbers.
const MADE_UP: u64 = 1 << 40;
/// The first number of the synthetic processes for responses without an invocation.
const LONE: u64 = 1 << 41;

impl Joiner {
    pub(super) fn new(dialect: Dialect) -> Self {
        Self {
            dialect,
            first: None,
            is_in_order: dialect == Dialect::Jepsen,
            last: None,
            has_returned: false,
            unnamed_open: false,
            made_up: 0,
            lone: 0,
            faults: Faults::default(),
            flags: Vec::new(),
        }
    }

    /// Returns the record of an entry, or `None` if the entry is not one of a client.
    pub(super) fn record(&mut self, event: Event, place: Place) -> Result<Option<Record>, String> {
        let process = match event.actor {
            Actor::Nemesis(name) => {
                let time = match event.time {
                    EntryTime::At(time) if self.is_timed() => time,
                    // The fault happened between the previous entry and the next one.
                    EntryTime::At(_) | EntryTime::NoTime | EntryTime::Nothing => self.next(),
                };
                self.faults.add(&name, &event.function, &event.value, time);
                return Ok(None);
            }
            Actor::Client(process) => process,
            Actor::Unnamed if self.dialect == Dialect::Own => {
                return Err("this entry has no `process`, the number of a client (which `elle-json` files may leave out)".to_owned());
            }
            Actor::Unnamed => self.unnamed(event.kind)?,
        };
        let time = self.time(event.time, event.kind)?;
        let clock = if self.is_timed() { Clock::Nanoseconds } else { Clock::Entries };
        let Event { kind, function, key, value, node, recorded, commit, error, flags, .. } = event;
        self.flags = flags;
        Ok(Some(Record {
            place,
            process,
            kind,
            function,
            key,
            value,
            time,
            clock,
            node,
            event: recorded,
            commit,
            error,
        }))
    }

    /// Returns the process of an entry that names none. Such operations follow each other as those of one process.
    /// A response without an invocation gets a process of its own, since its order relative to others is unknown.
    fn unnamed(&mut self, kind: RecordKind) -> Result<u64, String> {
        if kind != RecordKind::Invoke && !self.unnamed_open {
            self.lone += 1;
            return Ok(LONE + self.lone);
        }
        let process = MADE_UP + self.made_up;
        if kind == RecordKind::Invoke && self.unnamed_open {
            let message = "a second operation is open and neither names its process: each entry needs a `process`";
            return Err(message.to_owned());
        }
        self.unnamed_open = kind == RecordKind::Invoke;
        // A process ends after an unknown outcome.
        self.made_up += u64::from(kind == RecordKind::Info);
        Ok(process)
    }

    /// Whether times are nanoseconds. Otherwise entries are counted.
    fn is_timed(&self) -> bool {
        matches!(self.first, None | Some(EntryTime::At(_)))
    }

    /// Returns the time right after the previous entry.
    fn next(&self) -> u64 {
        self.last.map_or(0, |last| last + 1)
    }

    fn time(&mut self, told: EntryTime, kind: RecordKind) -> Result<u64, String> {
        let is_return = kind != RecordKind::Invoke;
        let first = *self.first.get_or_insert(told);
        self.is_in_order |= told == EntryTime::NoTime;
        let time = match (first, told) {
            (EntryTime::Nothing, EntryTime::At(_)) => {
                return Err(
                    "the entries before this one have no `time`: give every entry a `time`, or none"
                        .to_owned(),
                );
            }
            (EntryTime::At(_), EntryTime::Nothing) => {
                return Err(
                    "this entry has no `time`: give every entry a `time`, or none".to_owned()
                );
            }
            (EntryTime::At(_), EntryTime::At(time))
                if !self.is_in_order || self.last < Some(time) =>
            {
                time
            }
            // A response at the time of the previous entry may have been concurrent with it.
            (EntryTime::At(_), EntryTime::At(time))
                if self.last == Some(time) && (is_return || !self.has_returned) =>
            {
                time
            }
            _ => self.next(),
        };
        self.has_returned = is_return || (self.has_returned && self.last == Some(time));
        self.last = Some(time);
        Ok(time)
    }
}
