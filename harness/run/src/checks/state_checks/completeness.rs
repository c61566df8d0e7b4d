//! A leader has every entry that was committed in an earlier epoch: Leader Completeness (Raft, figure 3).
//!
//! An entry is read when the first node commits it, and a whole log only at an election.

use std::collections::BTreeMap;
use std::sync::Arc;

use orrery_sim::erased::AnyNode;
use orrery_sim::predicate::LEADER;
use orrery_sim::{EventTime, Node, NodeId, Value, WorldRef};

use super::fields::{self, Shown, quoted};
use super::invariant::{Conflict, Invariant};
use super::log_positions::{Origin, Span};
use crate::protocol::roles::{PRIMARY, is_leading};
use crate::spec::state_check::LogFields;
use crate::support::log::Log;

fn is_leader(node: &AnyNode) -> bool {
    is_leading(node.role())
}

struct Commit {
    position: i128,
    entry: Value,
    /// The leaders of later epochs must have the entry.
    epoch: u64,
    node: NodeId,
    when: EventTime,
    /// An entry from before the first leader, such as a dummy, is no evidence.
    follows_election: bool,
}

#[derive(Clone)]
pub(super) struct Completeness {
    log: Arc<LogFields>,
    origin: Origin,
    shows_json: bool,
    /// In the order of their positions.
    commits: Log<Arc<Commit>>,
    /// The epoch of each leader whose log was compared.
    leaders: BTreeMap<NodeId, u64>,
    /// The highest epoch that has had a leader.
    latest_epoch: Option<u64>,
    has_evidence: bool,
    opaque: Option<String>,
    unreadable: Option<String>,
}

impl Completeness {
    pub(super) fn new(log: LogFields, origin: Origin, shows_json: bool) -> Self {
        Self {
            log: Arc::new(log),
            origin,
            shows_json,
            commits: Log::new(),
            leaders: BTreeMap::new(),
            latest_epoch: None,
            has_evidence: false,
            opaque: None,
            unreadable: None,
        }
    }

    /// Records the entries that `node` is the first to commit.
    fn record(&mut self, id: NodeId, node: &AnyNode, when: EventTime) -> Result<(), String> {
        let Some(shown) = Shown::of(node, self.shows_json) else { return Ok(()) };
        let span = Span::of(&self.log, self.origin, &|path| shown.value(path))?;
        let last = self.commits.iter().next_back();
        let next = last.map_or(0, |commit| commit.position.saturating_add(1));
        // Another node does not say which leader has committed the entry, so the latest one is assumed.
        let epoch = if is_leader(node) {
            node.epoch()
        } else {
            node.epoch().max(self.latest_epoch.unwrap_or(0))
        };
        for (position, entry) in span.entries_from(next, &self.log.entries, &shown)? {
            if self.shows_json && self.opaque.is_none() {
                self.opaque = fields::why_opaque(&self.log.entries, &entry);
            }
            let follows_election = self.latest_epoch.is_some() || is_leader(node);
            self.commits.push(Arc::new(Commit {
                position,
                entry,
                epoch,
                node: id,
                when,
                follows_election,
            }));
        }
        Ok(())
    }

    /// Compares the log of a leader with the commits after the first `skipped`.
    fn compare(
        &mut self,
        id: NodeId,
        leader: &AnyNode,
        skipped: usize,
        now: EventTime,
    ) -> Result<(), Conflict> {
        let epoch = leader.epoch();
        let commits = (skipped..self.commits.len()).map(|index| &self.commits[index]);
        let mut required = commits.filter(|commit| commit.epoch < epoch).peekable();
        let Some(first) = required.peek() else { return Ok(()) };
        let Some((span, entries)) = self.entries_from(first.position, leader) else {
            return Ok(());
        };
        for commit in required.filter(|commit| !span.is_compacted(commit.position)) {
            let Commit { position, node, when, .. } = **commit;
            let entry = entries.get(&position).unwrap_or(&Value::Null);
            if *entry != commit.entry {
                let facts = vec![
                    format!(
                        "{id} leads epoch {epoch} with {} at position {position}, at {now}",
                        quoted(entry)
                    ),
                    format!(
                        "{node} committed {} at position {position} in epoch {}, at {when}",
                        quoted(&commit.entry),
                        commit.epoch
                    ),
                ];
                return Err(Conflict { facts, nodes: vec![id, node] });
            }
            self.has_evidence |= commit.follows_election;
        }
        Ok(())
    }

    /// The entries of a node, committed or not. `None` if it has no such log.
    fn entries_from(
        &self,
        position: i128,
        node: &AnyNode,
    ) -> Option<(Span, BTreeMap<i128, Value>)> {
        let shown = Shown::of(node, self.shows_json)?;
        let span = Span::of(&self.log, self.origin, &|path| shown.value(path)).ok()?;
        let entries =
            span.with_uncommitted().entries_from(position, &self.log.entries, &shown).ok()?;
        Some((span, entries))
    }
}

impl Invariant for Completeness {
    const REQUIREMENT: &'static str = "a leader has all that earlier epochs committed";

    fn forget(&mut self, id: NodeId) {
        self.leaders.remove(&id);
    }

    fn check(
        &mut self,
        id: NodeId,
        node: &AnyNode,
        world: WorldRef<'_, AnyNode>,
    ) -> Result<(), Conflict> {
        let now = world.when();
        let known = self.commits.len();
        if let Err(problem) = self.record(id, node, now) {
            self.unreadable = Some(problem);
            return Ok(());
        }
        if !is_leader(node) {
            self.leaders.remove(&id);
        } else if self.leaders.insert(id, node.epoch()) != Some(node.epoch()) {
            self.latest_epoch = self.latest_epoch.max(Some(node.epoch()));
            self.compare(id, node, 0, now)?;
        }
        // A deposed leader can commit after the election of its successor.
        if self.commits.len() > known {
            for (other, leader) in world.up().filter(|(_, it)| is_leader(it)) {
                if !world.is_blocked_by_sync(other) {
                    self.compare(other, leader, known, now)?;
                }
            }
        }
        Ok(())
    }

    fn why_not_checked(&self) -> Option<String> {
        if self.has_evidence {
            return self.opaque.clone();
        }
        Some(match &self.unreadable {
            Some(problem) if self.commits.len() == 0 => problem.clone(),
            _ if self.latest_epoch.is_none() => {
                format!("no node's `role` was ever `{LEADER}` or `{PRIMARY}`")
            }
            _ => "no leader had to have an entry of an earlier `epoch` in its log".into(),
        })
    }

    fn memory(&self) -> Value {
        let commits = self.commits.iter().map(|commit| {
            let facts = vec![commit.entry.clone(), Value::of(&(commit.epoch, commit.node))];
            (Value::Int(commit.position), Value::List(facts))
        });
        Value::List(vec![
            Value::Map(commits.collect()),
            Value::of(&self.leaders),
            Value::of(&self.latest_epoch),
        ])
    }
}
