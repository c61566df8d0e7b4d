//! One entry of a recorded history, as it appears in its file. A model interprets it later.
//!
//! The reader of a format yields [`Record`]s one by one, so that a file of any size is read in bounded
//! memory. The [`Vocabulary`](crate::vocabulary::Vocabulary) of a model turns them into operations.

use std::fmt;

use thiserror::Error;

use crate::history::Clock;

/// A value in a file.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Value {
    /// `nil`, `null`, or no value at all.
    #[default]
    Nil,
    /// `true` or `false`.
    Bool(bool),
    /// A whole number that fits into 64 bits, also if it is written `3.0` or `3e2`.
    Int(i64),
    /// Any other number, in one spelling for each: `1.50`, `15e-1` and `3/2` are all `1.5`.
    Number(String),
    /// A string.
    Text(String),
    /// A keyword or a symbol: `:read` has the name `read`.
    Keyword(String),
    /// A list, a vector, or a set. The readers of files sort the elements of a set.
    List(Vec<Value>),
    /// A map. The readers of files sort its entries, so that their order makes no difference.
    Map(Vec<(Value, Value)>),
}

impl Value {
    /// Returns the name, if this is a keyword or a string.
    pub fn name(&self) -> Option<&str> {
        if let Self::Text(name) | Self::Keyword(name) = self { Some(name) } else { None }
    }

    /// Returns the number, if this is one.
    pub fn int(&self) -> Option<i64> {
        if let Self::Int(number) = self { Some(*number) } else { None }
    }

    /// Returns the elements, if this is a list.
    pub fn list(&self) -> Option<&[Value]> {
        if let Self::List(list) = self { Some(list) } else { None }
    }

    /// Returns the value that a map has under this name. Returns `None` if this is no map or has no such entry.
    pub fn field(&self, name: &str) -> Option<&Value> {
        let Self::Map(entries) = self else { return None };
        entries.iter().find(|(key, _)| key.name() == Some(name)).map(|(_, value)| value)
    }

    /// Returns the result of a compare-and-set or a delete. A program's reply has it in a field.
    pub(crate) fn outcome(&self) -> &Value {
        self.field("swapped").or(self.field("deleted")).unwrap_or(self)
    }

    /// Whether this is [`Nil`](Self::Nil).
    pub fn is_nil(&self) -> bool {
        *self == Self::Nil
    }
}

impl From<i64> for Value {
    fn from(number: i64) -> Self {
        Self::Int(number)
    }
}

impl From<&str> for Value {
    fn from(text: &str) -> Self {
        Self::Text(text.to_owned())
    }
}

impl fmt::Display for Value {
    /// Writes text without quotes, keywords without a colon, and `nil` for no value.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Nil => f.write_str("nil"),
            Self::Bool(value) => value.fmt(f),
            Self::Int(number) => number.fmt(f),
            Self::Number(text) | Self::Text(text) | Self::Keyword(text) => f.write_str(text),
            Self::List(list) => {
                f.write_str("[")?;
                for (index, element) in list.iter().enumerate() {
                    write!(f, "{}{element}", if index == 0 { "" } else { " " })?;
                }
                f.write_str("]")
            }
            Self::Map(entries) => {
                f.write_str("{")?;
                for (index, (key, value)) in entries.iter().enumerate() {
                    write!(f, "{}{key} {value}", if index == 0 { "" } else { ", " })?;
                }
                f.write_str("}")
            }
        }
    }
}

/// A place in a file. Both numbers start at 1, and columns count characters.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Place {
    /// The line.
    pub line: u32,
    /// The character in the line.
    pub column: u32,
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.line, self.column)
    }
}

/// The kind of a record. These are the four kinds of [`crate::history`], without arguments and results.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum RecordKind {
    /// The process invokes the operation.
    Invoke,
    /// The operation took effect.
    Ok,
    /// The operation certainly did not take effect.
    Fail,
    /// The outcome is unknown.
    Info,
}

impl RecordKind {
    /// Returns the name that files use.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Invoke => "invoke",
            Self::Ok => "ok",
            Self::Fail => "fail",
            Self::Info => "info",
        }
    }
}

/// One entry of a recorded history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Record {
    /// The place of the entry in its file.
    pub place: Place,
    /// The process that invokes the operation or receives its response.
    pub process: u64,
    /// The kind of the entry.
    pub kind: RecordKind,
    /// The name of the operation, such as `read` or `txn`. It is empty if the format has none.
    pub function: String,
    /// The key, if the format stores it separately from the value.
    pub key: Option<Value>,
    /// The argument or the result.
    pub value: Value,
    /// The time of the entry, in the unit of `clock`.
    pub time: u64,
    /// The unit of `time`. If a file has no times, its entries are counted.
    pub clock: Clock,
    /// The node that received the request or that answered, if known.
    pub node: Option<u32>,
    /// The number of the event in a recording, if there is one.
    pub event: Option<u64>,
    /// The operation's position in the commit order that the system reported, such as a revision or a log index.
    pub commit: Option<u64>,
    /// Why the operation failed or is unknown, if the file says so, such as `timed-out`.
    pub error: Option<String>,
}

/// An error that prevents checking a file, with its location.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error("{place}: {message}")]
pub struct ReadError {
    /// The place in the file.
    pub place: Place,
    /// A description of the error and of what was expected.
    pub message: String,
}

impl ReadError {
    /// Returns an error at `place`. The message may quote the file. Control characters in it are
    /// escaped, since they could control a terminal, and the middle of a long message is left out.
    pub fn new(place: Place, message: impl Into<String>) -> Self {
        Self { place, message: shown(message.into()) }
    }
}

/// How many characters of a long message are shown before and after the part that is left out.
const SHOWN: [usize; 2] = [300, 200];

fn shown(message: String) -> String {
    let [before, behind] = SHOWN;
    let is_long = message.chars().nth(before + behind).is_some();
    if !is_long && !message.contains(char::is_control) {
        return message;
    }
    let mut shown = String::new();
    let mut add = |part: &str| {
        for sign in part.chars() {
            if sign.is_control() { shown.extend(sign.escape_default()) } else { shown.push(sign) }
        }
    };
    if is_long {
        let place = |(at, _): (usize, char)| at;
        let start = message.char_indices().nth(before).map_or(0, place);
        let end = message.char_indices().nth_back(behind - 1).map_or(0, place);
        add(&message[..start]);
        add(" .. ");
        add(&message[end..]);
    } else {
        add(&message);
    }
    shown
}

/// An iterator over the records of a file. It ends after the first error.
pub type Records<'a> = dyn Iterator<Item = Result<Record, ReadError>> + 'a;
