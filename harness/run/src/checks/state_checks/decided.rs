//! Reads the decisions of a node from the fields that a scenario names, and compares them with all earlier decisions.
//!
//! A node decides a single value, or the committed entries of a log. Null means that nothing is decided yet. The check reads a node
//! after each of its events, and the [`Scope`] says how much: all entries at its start, and later all committed ones or only the log's end.
//!
//! A program shows its state as JSON, which is read whole. A Rust node can give hashes of its entries, which are much cheaper than the
//! entries themselves. So if n1 has had 100 committed entries and now has 102, and the hashes of the first 100 are unchanged, then only
//! the last two are read and compared.

use orrery_sim::erased::AnyNode;
use orrery_sim::field::Query;
use orrery_sim::{Value, Violation};

use super::agreement::{Decisions, Known, Scope};
use super::fields::{self, sorted};
use super::hashes::Prefix;
use super::log_positions::{Entries, Fields, Origin, Slot, Span};
use crate::spec::state_check::{LogFields, StateCheck};

/// A check of agreement, and what the start of the run has shown about it.
pub(super) struct Decided {
    pub check: StateCheck,
    /// Whether the nodes are programs, which show their state as JSON.
    pub shows_json: bool,
    pub origin: Origin,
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
            self.all_entries(&|path| fields::value_in(&state, path), scope)
        } else if let Some(entries) = self.new_entries(node, scope, decisions.known()) {
            Ok(entries)
        } else {
            self.all_entries(&|path| fields::value(node, path), scope)
        };
        // A field that cannot be read is no violation. The check then counts as not made, and gives this reason.
        let entries = entries.unwrap_or_else(|problem| {
            decisions.unreadable = Some(problem);
            vec![]
        });
        for (slot, entry) in entries.into_iter().filter(|(_, entry)| *entry != Value::Null) {
            let entry = sorted(entry);
            // A program may show an object only by its type's name. Two such entries look equal, although they may differ, so the check
            // must not pass. That does not matter for an entry with which the node has started, since no protocol has decided it.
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
        self.all_entries(field, Scope::All)?;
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
            (Value::List(items), Some(last)) if span.committed_count() > items.len() => {
                Err(format!(
                    "with `first_index = {first}`, position {last} is committed at the start, but `{entries}` has no entry there. If `committed` is a number of entries, write `first_index = 1`"
                ))
            }
            _ => Ok(()),
        }
    }

    /// Reads the single value, or all committed entries of the log.
    fn all_entries(&self, field: Fields<'_>, scope: Scope) -> Result<Entries, String> {
        let StateCheck::AgreedLog(log) = &self.check else {
            return Ok(vec![(Slot::Single, field(self.check.paths()[0])?)]);
        };
        let mut span = Span::of(log, self.origin, field)?;
        // The entries with which all nodes start agree without any protocol, even if they are committed only later. They are noted, so
        // that a run which decides nothing else does not count as a check of agreement.
        if scope == Scope::Initial {
            span = span.with_uncommitted();
        }
        Ok(span.entries(&log.entries, field(&log.entries)?, 0)?.entries)
    }

    /// Reads only the committed entries that follow the `known` prefix of the log, and adds them to that prefix.
    ///
    /// `None` if hashes cannot tell which entries are new. The caller then reads all entries.
    fn new_entries(&self, node: &AnyNode, scope: Scope, known: &mut Known) -> Option<Entries> {
        let StateCheck::AgreedLog(log) = &self.check else { return None };
        if scope == Scope::Initial {
            return None;
        }
        let span = Span::of(log, self.origin, &|path| fields::value(node, path)).ok()?;
        // A compaction moves the elements, so the prefix no longer describes them.
        if known.first != span.first {
            known.first = span.first;
            known.prefix = Prefix::default();
        }

        // A map is hashed whole. A list is hashed up to its last committed element. For `Scope::End`, a long list is hashed only from its
        // last known element on.
        let mut hashed = 0..usize::MAX;
        if known.is_list {
            hashed.start = if scope == Scope::End { known.prefix.resume_at() } else { 0 };
            hashed.end = span.committed_count();
        }
        let reading =
            node.read(Query::hashes(&log.entries).within(std::slice::from_ref(&hashed)))?;
        let [collection] = &reading.collections[..] else { return None };
        known.is_list = collection.is_list;
        let Some(new_hashes) = known.prefix.rest_of(collection) else {
            // The node has changed or lost a known entry. Every log begins with the empty prefix, so the second call does not get here.
            known.prefix = Prefix::default();
            return self.new_entries(node, scope, known);
        };
        if new_hashes.is_empty() {
            return Some(vec![]);
        }

        let unread = known.prefix.len..hashed.end;
        let tree = node.read(Query::tree(&log.entries).within(std::slice::from_ref(&unread)))?.tree;
        // A Rust set is shown as a list, but its elements have their positions only when all of it is sorted.
        let is_set = !collection.is_list && !matches!(tree, Value::Map(_));
        if is_set {
            return None;
        }
        let committed = span.entries(&log.entries, tree, unread.start).ok()?;
        known.prefix = known.prefix.extended(new_hashes.get(..committed.in_a_row)?);
        Some(committed.entries)
    }
}
