//! Gives each entry of a node's log its position, and says which entries are committed.
//!
//! A scenario names the field that holds the log. It may also name the fields `committed` (the last committed position) and `compacted`
//! (the number of entries that a snapshot has replaced). The keys of a map are its positions. A list has one of three conventions, and the
//! state of a new node shows which:
//!
//! | a new node has | convention | the element `log[0]` has position |
//! |---|---|---|
//! | `log = []`, `committed = 0` | positions count from 1, as in Raft's paper | 1 |
//! | `log = []`, `committed = -1` | positions are the indexes of the list | 0 |
//! | `log = [{term: 0}]`, `committed = 0` | a *dummy* element fills index 0, so that real entries count from 1 | 0 |
//!
//! A stated `first_index` takes precedence. After a compaction, all positions move by `compacted`.

use std::collections::BTreeMap;

use orrery_sim::Value;
use orrery_sim::erased::AnyNode;

use super::fields::{self, Shown, quoted, sorted};
use crate::spec::state_check::LogFields;

/// What a decision is about.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Slot {
    /// The only value.
    Single,
    Position(i128),
    /// A key that is an integer in a newtype.
    Id(&'static str, i128),
    /// Any other key of a map.
    Key(String),
}

impl Slot {
    fn of_key(key: &Value) -> Self {
        match key {
            Value::Int(position) => Self::Position(*position),
            Value::Id(name, number) => Self::Id(name, *number),
            // Programs show JSON, whose keys are texts.
            Value::Text(text) if let Ok(position) = text.parse() => Self::Position(position),
            _ => Self::Key(key.to_string()),
        }
    }

    pub(super) fn tree(&self) -> Value {
        match self {
            Self::Single => Value::Null,
            Self::Position(position) => Value::Int(*position),
            Self::Id(name, number) => Value::Id(name, *number),
            Self::Key(key) => Value::Text(key.clone()),
        }
    }
}

/// Gives the field at a path.
pub(super) type Fields<'a> = &'a dyn Fn(&str) -> Result<Value, String>;

pub(super) type Entries = Vec<(Slot, Value)>;

/// The committed entries of a log, or of its last part.
pub(super) struct Committed {
    /// The entries in the order of their slots.
    pub entries: Entries,
    /// How many elements are committed in a row, from the first one on and in the order in which the node stores them.
    pub in_a_row: usize,
}

/// The last committed position while the field `committed` is null, as an `Option` is before the first commit.
const NOTHING_COMMITTED: i128 = i128::MIN;

/// The convention by which a list begins.
#[derive(Clone, Copy, Default)]
pub(super) struct Origin {
    /// Whether its first position is 0, unless the scenario states another.
    counts_from_zero: bool,
    /// Whether its first element is no entry. After a compaction, that element stands for the snapshot.
    has_dummy: bool,
}

impl Origin {
    /// Reads the convention from a node that has just started. `None` if its log is no list.
    pub(super) fn of(log: &LogFields, node: &AnyNode) -> Option<Self> {
        let Ok(Value::List(items)) = fields::value(node, &log.entries) else { return None };
        let committed =
            log.committed.as_ref().and_then(|path| fields::value(node, path).ok()?.as_int());
        // A new node can also have one real entry, such as its first configuration. So the element must look like a dummy, unless the
        // scenario says that it has position 0.
        let has_dummy = match &items[..] {
            [only] => log.first_index == Some(0) || (committed == Some(0) && is_dummy(only)),
            _ => false,
        };
        Some(Self { counts_from_zero: has_dummy || committed == Some(-1), has_dummy })
    }
}

/// Whether an entry looks like a dummy. If it has a term, that term is 0 or less, since leaders begin with term 1. Otherwise all its parts
/// are empty, null, false or at most 0.
pub fn is_dummy(entry: &Value) -> bool {
    if let Some(term) = entry.field("term").or_else(|| entry.field("Term")) {
        return is_dummy(term);
    }
    match entry {
        Value::Null | Value::Bool(false) => true,
        Value::Int(number) | Value::Id(_, number) => *number <= 0,
        Value::Text(text) => text.is_empty(),
        Value::List(items) => items.iter().all(is_dummy),
        Value::Map(pairs) => pairs.iter().all(|(_, part)| is_dummy(part)),
        Value::Struct(_, fields) => fields.iter().all(|(_, part)| is_dummy(part)),
        Value::Bool(true) | Value::Variant(..) => false,
    }
}

/// The positions of a node's log.
#[derive(Clone, Copy)]
pub(super) struct Span {
    /// The position of the first element, if the log is a list.
    pub first: i128,
    /// The last committed position. `None` if the scenario names no such field, so that all entries count as committed.
    pub last: Option<i128>,
    /// Whether a snapshot has replaced any entries.
    has_snapshot: bool,
    /// Whether the first element is a dummy that stands for the snapshot. It often has the snapshot's term, but it is no entry.
    begins_with_snapshot: bool,
}

impl Span {
    pub(super) fn of(log: &LogFields, origin: Origin, field: Fields<'_>) -> Result<Self, String> {
        let number = |path: &str, if_null| {
            fields::number(path, &field(path)?).map(|number| number.unwrap_or(if_null))
        };
        let compacted = log.compacted.as_deref().map_or(Ok(0), |path| number(path, 0))?;
        let first_index = log.first_index.unwrap_or(u64::from(!origin.counts_from_zero));
        Ok(Self {
            first: compacted.saturating_add(first_index.into()),
            last: log
                .committed
                .as_deref()
                .map(|path| number(path, NOTHING_COMMITTED))
                .transpose()?,
            has_snapshot: compacted > 0,
            begins_with_snapshot: origin.has_dummy && first_index == 0 && compacted > 0,
        })
    }

    pub(super) const fn with_uncommitted(self) -> Self {
        Self { last: None, ..self }
    }

    /// Whether a snapshot has replaced the entry at `position`.
    pub(super) const fn is_compacted(self, position: i128) -> bool {
        (self.has_snapshot && position < self.first)
            || (self.begins_with_snapshot && position == self.first)
    }

    /// The committed entries of the log at `path`, from the position `start` on.
    pub(super) fn entries_from(
        self,
        start: i128,
        path: &str,
        shown: &Shown<'_>,
    ) -> Result<BTreeMap<i128, Value>, String> {
        let mut found = BTreeMap::new();
        if self.last.is_some_and(|last| last < start) {
            return Ok(found);
        }
        let skipped = usize::try_from(start.saturating_sub(self.first)).unwrap_or(0);
        let committed = match shown.elements(path, skipped..self.committed_count()) {
            Some(elements) => self.entries(path, elements, skipped)?,
            None => self.entries(path, shown.value(path)?, 0)?,
        };
        for (slot, entry) in committed.entries {
            if let Slot::Position(position) | Slot::Id(_, position) = slot
                && position >= start
                && entry != Value::Null
            {
                found.insert(position, sorted(entry));
            }
        }
        Ok(found)
    }

    /// The number of committed elements of a list.
    pub(super) fn committed_count(self) -> usize {
        let Some(last) = self.last else { return usize::MAX };
        last.saturating_sub(self.first).saturating_add(1).max(0).try_into().unwrap_or(usize::MAX)
    }

    /// The committed entries of `log`, which lacks its first `skipped` elements.
    pub(super) fn entries(
        self,
        path: &str,
        log: Value,
        skipped: usize,
    ) -> Result<Committed, String> {
        let mut entries: Entries = match log {
            Value::Null => vec![],
            Value::List(mut items) => {
                if self.begins_with_snapshot && skipped == 0 && !items.is_empty() {
                    items[0] = Value::Null;
                }
                let position = |index| Slot::Position(self.first.saturating_add(index as i128));
                (skipped..).map(position).zip(items).collect()
            }
            Value::Map(pairs) => {
                pairs.into_iter().map(|(key, entry)| (Slot::of_key(&key), entry)).collect()
            }
            other => {
                return Err(format!(
                    "a log is a list or a map, but `{path}` is {}",
                    quoted(&other)
                ));
            }
        };
        if self.last.is_some() && entries.iter().any(|(slot, _)| matches!(slot, Slot::Key(_))) {
            return Err(format!("the keys of `{path}` are not numbers: leave `committed` out"));
        }
        let is_committed = |(slot, _): &(Slot, Value)| match (slot, self.last) {
            (Slot::Position(position) | Slot::Id(_, position), Some(last)) => *position <= last,
            _ => true,
        };
        let in_a_row = entries.iter().take_while(|entry| is_committed(entry)).count();
        entries.retain(is_committed);
        entries.sort_by(|one, other| one.0.cmp(&other.0));
        Ok(Committed { entries, in_a_row })
    }
}
