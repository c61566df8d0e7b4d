//! Reads the decisions of a node from the fields that a scenario names.

use std::collections::BTreeMap;

use orrery_sim::erased::AnyNode;
use orrery_sim::field::Query;
use orrery_sim::{Value, Violation};

use super::agreement::{Decisions, Known, Scope};
use super::fields::{self, Shown, quoted, sorted};
use super::hashes::Prefix;
use crate::run::spec::state_check::{LogFields, StateCheck};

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
type Fields<'a> = &'a dyn Fn(&str) -> Result<Value, String>;

type Entries = Vec<(Slot, Value)>;

/// A check of agreement, and what the start of the run has shown about it.
pub(super) struct Decided {
    pub check: StateCheck,
    pub shows_json: bool,
    pub origin: Origin,
}

/// How a list begins.
#[derive(Clone, Copy, Default)]
pub(super) struct Origin {
    /// Whether its first position is 0, unless the scenario states another.
    counts_from_zero: bool,
    /// Whether its first element is no entry. After a compaction, that element stands for the snapshot.
    has_dummy: bool,
}

impl Origin {
    /// By the state of a node that has just started.
    pub(super) fn of(log: &LogFields, node: &AnyNode) -> Option<Self> {
        let Ok(Value::List(items)) = fields::value(node, &log.entries) else { return None };
        let committed =
            log.committed.as_ref().and_then(|it| fields::value(node, it).ok()?.as_int());
        let has_dummy = matches!(&items[..], [only] if log.first_index == Some(0) || (committed == Some(0) && is_dummy(only)));
        Some(Self { counts_from_zero: has_dummy || committed == Some(-1), has_dummy })
    }
}

/// Whether an entry has no content, or a term in which no node leads.
pub(crate) fn is_dummy(entry: &Value) -> bool {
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
    /// That of the first element, if the log is a list.
    first: i128,
    /// The last committed one. `None` if all are.
    last: Option<i128>,
    has_snapshot: bool,
    begins_with_snapshot: bool,
}

impl Span {
    pub(super) fn of(log: &LogFields, origin: Origin, field: Fields<'_>) -> Result<Self, String> {
        let number = |path: &str, if_null| {
            fields::number(path, &field(path)?).map(|it| it.unwrap_or(if_null))
        };
        let compacted = log.compacted.as_deref().map_or(Ok(0), |path| number(path, 0))?;
        let first_index = log.first_index.unwrap_or(u64::from(!origin.counts_from_zero));
        Ok(Self {
            first: compacted.saturating_add(first_index.into()),
            last: log.committed.as_deref().map(|path| number(path, i128::MIN)).transpose()?,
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
        let (entries, _) = match shown.elements(path, skipped..self.committed()) {
            Some(elements) => self.entries(path, elements, skipped)?,
            None => self.entries(path, shown.value(path)?, 0)?,
        };
        for (slot, entry) in entries {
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
    fn committed(self) -> usize {
        let Some(last) = self.last else { return usize::MAX };
        last.saturating_sub(self.first).saturating_add(1).max(0).try_into().unwrap_or(usize::MAX)
    }

    /// The committed entries of `log`, which lacks its first `skipped` elements. Also counts those before the first uncommitted one.
    fn entries(self, path: &str, log: Value, skipped: usize) -> Result<(Entries, usize), String> {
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
        let leading = entries.iter().take_while(|entry| is_committed(entry)).count();
        entries.retain(is_committed);
        entries.sort_by(|one, other| one.0.cmp(&other.0));
        Ok((entries, leading))
    }
}

impl Decided {
    /// Compares the decisions of `node` with the earlier ones.
    pub(super) fn compare(
        &self,
        node: &AnyNode,
        decisions: &mut Decisions<Slot, Value>,
    ) -> Result<(), Violation> {
        let scope = decisions.scope;
        let entries = if self.shows_json {
            let state = fields::state(node, &self.check.paths());
            if fields::is_unshown(&state) {
                decisions.await_start();
                return Ok(());
            }
            self.all(&|path| fields::value_in(&state, path), scope)
        } else {
            self.changed(node, scope, decisions.known())
                .map_or_else(|| self.all(&|path| fields::value(node, path), scope), Ok)
        };
        let entries = entries.unwrap_or_else(|problem| {
            decisions.unreadable = Some(problem);
            vec![]
        });
        for (slot, entry) in entries.into_iter().filter(|(_, entry)| *entry != Value::Null) {
            let entry = sorted(entry);
            if self.shows_json && decisions.opaque.is_none() && decisions.is_evidence(&slot, &entry)
            {
                decisions.opaque = fields::why_opaque(self.check.paths()[0], &entry);
            }
            decisions.compare(slot, &entry)?;
        }
        Ok(())
    }

    /// Refuses fields that do not fit a node which has just started.
    pub(super) fn validate(&self, node: &AnyNode) -> Result<(), String> {
        let field = &|path: &str| fields::value(node, path);
        self.all(field, Scope::All)?;
        let StateCheck::AgreedLog(log @ LogFields { entries, first_index: Some(first), .. }) =
            &self.check
        else {
            return Ok(());
        };
        let span = Span::of(log, self.origin, field)?;
        match (field(entries)?, span.last) {
            (Value::Map(_), _) => {
                Err(format!("the keys of `{entries}` are its positions: leave `first_index` out"))
            }
            (Value::List(items), Some(last)) if span.committed() > items.len() => Err(format!(
                "with `first_index = {first}`, position {last} is committed at the start, but `{entries}` has no entry there. If `committed` is a number of entries, write `first_index = 1`"
            )),
            _ => Ok(()),
        }
    }

    fn all(&self, field: Fields<'_>, scope: Scope) -> Result<Entries, String> {
        let StateCheck::AgreedLog(log) = &self.check else {
            return Ok(vec![(Slot::Single, field(self.check.paths()[0])?)]);
        };
        let mut span = Span::of(log, self.origin, field)?;
        if scope == Scope::Initial {
            span.last = None;
        }
        Ok(span.entries(&log.entries, field(&log.entries)?, 0)?.0)
    }

    /// The committed entries after those that are `known`, which then include them. `None` if hashes cannot tell.
    fn changed(&self, node: &AnyNode, scope: Scope, known: &mut Known) -> Option<Entries> {
        let StateCheck::AgreedLog(log) = &self.check else { return None };
        if scope == Scope::Initial {
            return None;
        }
        let span = Span::of(log, self.origin, &|path| fields::value(node, path)).ok()?;
        if std::mem::replace(&mut known.first, span.first) != span.first {
            known.prefix = Prefix::default();
        }
        let mut window = 0..usize::MAX;
        if known.is_list {
            window.start = if scope == Scope::End { known.prefix.resume_at() } else { 0 };
            window.end = span.committed();
        }
        let reading =
            node.read(Query::hashes(&log.entries).within(std::slice::from_ref(&window)))?;
        let [collection] = &reading.collections[..] else { return None };
        known.is_list = collection.is_list;
        let Some(new) = known.prefix.rest_of(collection) else {
            known.prefix = Prefix::default();
            return self.changed(node, scope, known);
        };
        if new.is_empty() {
            return Some(vec![]);
        }

        window.start = known.prefix.len;
        let tree = node.read(Query::tree(&log.entries).within(std::slice::from_ref(&window)))?.tree;
        // The positions of a set are known only when all of it is sorted.
        if !collection.is_list && !matches!(tree, Value::Map(_)) {
            return None;
        }
        let (entries, leading) = span.entries(&log.entries, tree, window.start).ok()?;
        known.prefix = known.prefix.extended(new.get(..leading)?);
        Some(entries)
    }
}
