//! The small language of triggers, goals, notes, breakpoints, searches and filters.
//!
//! A predicate names an event, a state of the world, or an event that finds a certain state:
//!
//! ```text
//! note Elected #2
//! deliver AppendEntries to n3 where term = 2 and len(entries) > 0
//! crash leader
//! count(role = "leader") >= 2
//! n3.commit_index >= 4 and leader.term > 2 and time < 3s
//! ```
//!
//! # Grammar
//!
//! ```text
//! predicate  = ( event [ "where" condition ] | condition ) [ "#" K ]
//! event      = KIND [ NAME ] { ( "from" | "to" | "on" | "by" ) who }
//!              after crash, restart and their like the bare word is the node: `crash n1`
//! who        = n3 | c1 | leader | ROLE | ITEM.node
//! condition  = condition "or" condition | condition "and" condition | "not" condition
//!            | sum ( = == != < <= > >= ~ ) sum | sum "in" "[" literal, .. "]" | sum "in" path
//!            | sum
//! sum        = term { ( "+" | "-" ) term }
//! term       = literal | path | "(" condition ")"
//!            | len(path) | count(condition) | any(condition) | all(condition) | max(sum) | min(sum)
//!            | up(node) | role(node) | node(who)
//! path       = root { .FIELD | [literal] }
//! literal    = 3 | -3 | 2.5 | "text" | 'text' | true | false | null | - | n3 | t2 | 1.n3 | 150ms | 1.5s
//! ```
//!
//! `||`, `&&` and `!` are other spellings of `or`, `and` and `not`. `~` tests whether a text, or the printed form of a
//! tree, contains another text. `#K` selects the K-th match; for a condition without an event, the K-th time that it
//! becomes true.
//!
//! # Where a path starts
//!
//! - `n3.term`, `leader.term`, `node(ROLE).term` and `node(ITEM.node).term` read the state of that node. In a predicate
//!   without event, `ROLE.term` and `ITEM.node.term` work too, except inside `count` and similar functions.
//! - In the condition of an event, a bare word is a field of the payload. `from`, `to` and `node` are the nodes of the
//!   event, so `to.commit_index` is a field of the receiver's state. `client`, `name` and `payload` are the event's
//!   other parts.
//! - Inside `count`, `any`, `all`, `max` and `min`, a bare word is a field of each live node in turn, and `self` is
//!   that node.
//! - `time` is the time since the start of the run.
//!
//! For a crash, the node's role and state are those just before it.
//!
//! Every node has the fields `role`, `up` and `id`, whatever its state. They hide fields of the state with the same
//! names, except if another step follows: `role.Leader.next_index` is a field of the state. The name of a variant is a
//! step into it, if the value is that variant. `[3]` is a position in a list, `[-1]` the last one, and `[n3]` or
//! `["x"]` a key of a map.
//!
//! A name that a node's state lacks is a column of its [sketch](crate::Node::sketch), with `_` between the words. A cell
//! equals its text, and also the number, id or truth value that it shows; `-` is `null`. A collection or struct that is
//! compared with a text stands for the column of its name, if there is one. `1.n3` is a ballot: a round and a node.
//!
//! # Values
//!
//! Ids compare by their number, with ids and integers, whatever their letter. A text that spells a number, an id, a ballot or a
//! duration compares as one. A variant compares with a text by its name. Structs and lists of equal length have the order of their
//! first different parts. Maps, and paths that end in `.elementwise`, have the order of vector clocks.
//!
//! If a field does not exist, every comparison with it is false, even `!=`. A field that is `None` equals only `null`, and is
//! neither less nor greater than a value. Values of other different kinds are unequal, and their order is [`Undecided`]. An
//! undecided condition does not match, and neither does its `not`. [`Predicate::decide`] tells it from a false one.
//!
//! `all` needs at least one live node, so that a cluster without live nodes reaches no goal.
//!
//! The language is part of the engine because the engine evaluates triggers within a step: a crash may fall inside the event that
//! triggers it.

mod condition;
mod culprits;
mod datum;
mod decimal;
mod eval;
mod expr;
mod known;
mod lex;
mod narrow;
mod nearest;
mod operators;
mod order;
mod parse;
mod path;
mod pattern;
mod print;
mod shortcut;
mod shown;
mod undecided;

use std::fmt;
use std::ops::Range;
use std::str::FromStr;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

use crate::support::id::NodeId;

#[doc(hidden)]
pub use culprits::Culprit;
pub use eval::{EventFacts, Former, Occurrences, Scope};
pub use expr::{Comparison, Expr, Fold, Literal, Members, Path, Root, Sign, Step};
#[doc(hidden)]
pub use nearest::nearest_names;
#[doc(hidden)]
pub use order::{ELEMENTWISE, Relation, is_placeholder, is_quantity};
#[doc(hidden)]
pub use pattern::is_same_role;
pub use pattern::{EventKind, EventPattern, Who};
#[doc(hidden)]
pub use shown::{ballot_text, column_name, is_number};
pub use undecided::Undecided;

/// The role whose name selects one node: the live one with that role and the highest term.
pub const LEADER: &str = "leader";

/// A parsed predicate. Two predicates are equal if they mean the same, however they were written. `Display` writes a
/// text that parses to an equal predicate.
#[derive(Clone, Debug)]
pub struct Predicate {
    /// The event that it matches; `None` for a condition on the state of the world.
    pub event: Option<EventPattern>,
    /// The condition on the event or the world. A predicate without event always has one.
    pub condition: Option<Expr>,
    /// Which match counts, from 1.
    pub occurrence: u32,
    text: String,
    fields: Vec<FieldUse>,
    names: Vec<NameUse>,
    /// The byte range of the event's name in the text.
    event_name: Option<Range<usize>>,
    /// The texts that are compared with roles.
    roles: Vec<NameUse>,
}

impl Predicate {
    /// The text that it was parsed from. The spans of [`FieldUse`] and [`NameUse`] refer to it.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// The fields that it reads, in the order of the text, so that a caller can warn about those that do not exist.
    /// `role`, `up`, `id` and the words for parts of an event are not included.
    pub fn fields(&self) -> &[FieldUse] {
        &self.fields
    }

    /// The nodes, clients, roles and plan items that it mentions, in the order of the text, so that a scenario with
    /// five nodes can refuse `n9`.
    pub fn names(&self) -> &[NameUse] {
        &self.names
    }

    /// The roles by which it selects nodes, and the texts that it compares with roles.
    #[doc(hidden)]
    pub fn roles(&self) -> impl Iterator<Item = &str> {
        self.names.iter().chain(&self.roles).filter_map(|name| match &name.who {
            Who::Role(role) => Some(role.as_str()),
            _ => None,
        })
    }

    /// The nodes that it mentions by id.
    pub fn nodes(&self) -> impl Iterator<Item = (NodeId, Range<usize>)> + '_ {
        self.names.iter().filter_map(|name| match name.who {
            Who::Node(node) => Some((node, name.span.clone())),
            Who::Client(_) | Who::Role(_) | Who::ItemNode(_) => None,
        })
    }
}

impl PartialEq for Predicate {
    fn eq(&self, other: &Self) -> bool {
        self.event == other.event
            && self.condition == other.condition
            && self.occurrence == other.occurrence
    }
}

impl Eq for Predicate {}

impl FromStr for Predicate {
    type Err = PredicateError;

    fn from_str(text: &str) -> Result<Self, PredicateError> {
        Self::parse(text)
    }
}

impl Serialize for Predicate {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Predicate {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        Self::parse(&text).map_err(|error| {
            let help = error.help.map(|help| format!("; {help}")).unwrap_or_default();
            de::Error::custom(format_args!("{}{help}", error.message))
        })
    }
}

impl JsonSchema for Predicate {
    fn schema_name() -> std::borrow::Cow<'static, str> {
        "Predicate".into()
    }
    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "type": "string",
            "description": "An event, a condition on the world, or both.",
            "examples": [
                "note Elected #2",
                "deliver AppendEntries to n3 where term = 2 and len(entries) > 0",
                "count(role = \"leader\") >= 2",
            ],
        })
    }
}

/// A field that a predicate reads.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FieldUse {
    /// What the field belongs to.
    pub place: Place,
    /// The first step of the path, which a caller can look up: `entries` in `entries[0].term`.
    pub name: String,
    /// The byte range of the whole path in the text.
    pub span: Range<usize>,
}

/// What a field that a predicate reads belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Place {
    /// The payload of the event.
    Payload,
    /// The state of a node.
    State,
}

/// A node, client, role or plan item that a predicate mentions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NameUse {
    /// The node, client, role or plan item.
    pub who: Who,
    /// The byte range of the mention in the text.
    pub span: Range<usize>,
}

/// Why a text is not a valid predicate.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct PredicateError {
    /// What is wrong.
    pub message: String,
    /// How to correct it.
    pub help: Option<Help>,
    /// The byte range of the mistake in the text; empty if it is at the end.
    pub span: Range<usize>,
}

impl PredicateError {
    fn new(message: impl Into<String>, span: Range<usize>) -> Self {
        Self { message: message.into(), help: None, span }
    }

    fn help(self, help: impl Into<String>) -> Self {
        Self { help: Some(Help::Advice(help.into())), ..self }
    }

    fn suggest(self, meant: &str) -> Self {
        Self { help: Some(Help::Meant(meant.into())), ..self }
    }

    fn suggest_quotes(self, word: Option<&str>) -> Self {
        Self { help: Some(Help::Quotes(word.map(String::from))), ..self }
    }

    /// The name that the mistyped word is close to, if there is one.
    pub fn meant(&self) -> Option<&str> {
        if let Some(Help::Meant(name)) = &self.help { Some(name) } else { None }
    }

    /// Whether the word may be a text without its quotes.
    pub const fn needs_quotes(&self) -> bool {
        matches!(self.help, Some(Help::Quotes(_) | Help::NodeOrQuotes(_)))
    }
}

/// How to correct a predicate. It prints as a sentence for the user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Help {
    /// The word is close to this known name.
    Meant(String),
    /// A text lacks its quotes. This is the text, if the parser knows where it ends.
    Quotes(Option<String>),
    /// This word is either a field that lacks its node, or a text that lacks its quotes.
    NodeOrQuotes(String),
    /// Any other correction, as a sentence.
    Advice(String),
}

impl fmt::Display for Help {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Meant(name) => write!(f, "did you mean `{name}`?"),
            Self::Quotes(Some(text)) => write!(f, "a text needs quotes: {}", lex::Quoted(text)),
            Self::Quotes(None) => f.write_str("a text needs quotes"),
            Self::NodeOrQuotes(word) => write!(
                f,
                "write `n1.{word}`, `leader.{word}` or `any({word} ..)`; a text needs quotes: {}",
                lex::Quoted(word)
            ),
            Self::Advice(sentence) => f.write_str(sentence),
        }
    }
}
