//! Checks `txn-rw-register` as Maelstrom does: `elle.rw-register` of Elle 0.2.2, with the option `wfr-keys?`.
//!
//! Elle searches for no order of the writes. It knows only that null is a register's first value, and that a transaction
//! overwrites the value that it has read. A value that nobody wrote is no anomaly to it.

use std::collections::BTreeMap;

use orrery_check::record::RecordKind;

use crate::json::{Atom, steps};
use crate::{Extent, Finding, Json, Operation, Test};

use super::{Checked, bridge, cycle, txn, violated};

/// How many edges of a cycle a message lists.
const LISTED: usize = 6;

/// A key and one of its values.
type Version = (Atom, Atom);
/// The description of an anomaly, and the indexes of its transactions.
type Anomaly = (String, Vec<usize>);
/// The indexes of two transactions, and why the first precedes the second.
type Edge = (usize, usize, Order);

#[derive(Clone, Copy, PartialEq, Eq)]
enum Order {
    WriteWrite,
    WriteRead,
    ReadWrite,
    Session,
    RealTime,
}

impl Order {
    const fn words(self) -> &'static str {
        match self {
            Self::WriteWrite => "is overwritten by",
            Self::WriteRead => "is read by",
            Self::ReadWrite => "misses a write of",
            Self::Session => "comes, at its client, before",
            Self::RealTime => "ends before",
        }
    }
}

/// What Elle can tell apart. Each level also forbids the anomalies of those before it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Level {
    /// G0 and cyclic versions.
    Uncommitted,
    /// G1.
    Committed,
    /// Reads that contradict their own transaction.
    Atomic,
    /// Lost updates.
    Parallel,
    /// Cycles without two adjacent read-write edges.
    Snapshot,
    /// All cycles.
    Serial,
}

impl Level {
    fn of(model: &str) -> Self {
        match model {
            "read-uncommitted" => Self::Uncommitted,
            "read-committed" | "monotonic-atomic-view" => Self::Committed,
            "read-atomic" | "causal-cerone" | "prefix" => Self::Atomic,
            "parallel-snapshot-isolation" => Self::Parallel,
            _ if model.ends_with("snapshot-isolation") => Self::Snapshot,
            _ => Self::Serial,
        }
    }

    fn counts(self, order: Order) -> bool {
        self >= match order {
            Order::WriteWrite => Self::Uncommitted,
            Order::WriteRead => Self::Committed,
            Order::ReadWrite | Order::Session | Order::RealTime => Self::Snapshot,
        }
    }
}

/// What the transactions show of each version.
#[derive(Default)]
struct Versions {
    /// The acknowledged transaction that left it.
    writers: BTreeMap<Version, usize>,
    /// The transactions that found it.
    readers: BTreeMap<Version, Vec<usize>>,
    /// Those of them that wrote its key.
    updaters: BTreeMap<Version, Vec<usize>>,
    /// The transaction that wrote it, and then failed or overwrote it.
    dirty: BTreeMap<Version, usize>,
    /// The first read that contradicts an earlier step of its transaction.
    internal: Option<Anomaly>,
}

impl Versions {
    fn add(&mut self, index: usize, operation: &Operation) {
        let (mut found, mut left, mut known) = (Vec::new(), BTreeMap::new(), BTreeMap::new());
        for step in steps(if operation.is_ok() { operation.reply() } else { &operation.request }) {
            let (key, value) = (Atom::of(step.key), Atom::of(step.value));
            match known.insert(key.clone(), step.value) {
                _ if !step.is_read => {
                    self.dirty
                        .extend(left.insert(key.clone(), value).map(|old| ((key, old), index)));
                }
                None => found.push((key, value)),
                Some(old) if operation.is_ok() && !old.is_null() && old != step.value => {
                    let what = format!(
                        "key {key} changes from {} to {value} within a transaction",
                        Atom::of(old)
                    );
                    self.internal.get_or_insert((what, vec![index]));
                }
                Some(_) => {}
            }
        }
        if operation.is_failed() {
            self.dirty.extend(left.into_iter().map(|version| (version, index)));
        } else if operation.is_ok() {
            for version in found {
                if left.contains_key(&version.0) {
                    self.updaters.entry(version.clone()).or_default().push(index);
                }
                self.readers.entry(version).or_default().push(index);
            }
            self.writers.extend(left.into_iter().map(|version| (version, index)));
        }
    }

    fn edges(&self) -> Vec<Edge> {
        let readers = |version: &Version| self.readers.get(version).into_iter().flatten().copied();
        let mut edges = Vec::new();
        for (version, &writer) in &self.writers {
            let empty = (version.0.clone(), Atom::of(&Json::Null));
            edges.extend(readers(version).map(|reader| (writer, reader, Order::WriteRead)));
            edges.extend(readers(&empty).map(|reader| (reader, writer, Order::ReadWrite)));
        }
        for (version, updaters) in &self.updaters {
            for &updater in updaters {
                let writer = self.writers.get(version);
                edges.extend(writer.map(|&writer| (writer, updater, Order::WriteWrite)));
                edges.extend(readers(version).map(|reader| (reader, updater, Order::ReadWrite)));
            }
        }
        edges.retain(|(from, to, _)| from != to);
        edges
    }

    /// A version that precedes itself. A longer cycle of versions is a cycle of writes.
    fn cyclic(&self) -> Option<Anomaly> {
        self.updaters.iter().find_map(|(version @ (key, value), updaters)| {
            let writer = self.writers.get(version).filter(|writer| updaters.contains(writer))?;
            Some((
                format!("a transaction read {value} in key {key} before it wrote that"),
                vec![*writer],
            ))
        })
    }

    fn dirty_read(&self, history: &[Operation]) -> Option<Anomaly> {
        history.iter().enumerate().find_map(|(reader, operation)| {
            steps(operation.reply()).filter(|step| step.is_read).find_map(|step| {
                let version @ (key, value) = &(Atom::of(step.key), Atom::of(step.value));
                let &writer = self.dirty.get(version).filter(|writer| **writer != reader)?;
                let how =
                    if history[writer].is_failed() { "failed (G1a)" } else { "overwrote it (G1b)" };
                Some((
                    format!("{value} was read in key {key}, although its writer {how}"),
                    vec![reader, writer],
                ))
            })
        })
    }

    fn lost_update(&self) -> Option<Anomaly> {
        let ((key, value), all) = self.updaters.iter().find(|(_, all)| 1 < all.len())?;
        Some((
            format!(
                "two transactions read {value} in key {key}, and both wrote that key (lost update)"
            ),
            all[..2].to_vec(),
        ))
    }
}

/// Orders the acknowledged transactions of each client, or all that do not overlap, if the model asks for that.
fn in_time(history: &[Operation], model: &str) -> Vec<Edge> {
    let order = match model {
        _ if model.starts_with("strong-session-") => Order::Session,
        _ if model.starts_with("strong-") || model.starts_with("strict-") => Order::RealTime,
        _ => return Vec::new(),
    };
    // The ended transactions that precede no other ended one. Edges from these imply the rest.
    let (mut edges, mut latest) = (Vec::new(), BTreeMap::<_, Vec<usize>>::new());
    for entry in bridge::entries(history).iter().filter(|entry| history[entry.index].is_ok()) {
        let latest = latest.entry((order == Order::Session).then_some(entry.process)).or_default();
        if entry.kind == RecordKind::Invoke {
            edges.extend(latest.iter().map(|&earlier| (earlier, entry.index, order)));
        } else {
            latest.retain(|&earlier| !history[earlier].precedes(&history[entry.index]));
            latest.push(entry.index);
        }
    }
    edges
}

fn forbidden_cycle(history: &[Operation], edges: &[Edge], level: Level) -> Option<Anomaly> {
    // A transaction has two vertices. Under snapshots, read-write edges lead to the odd one, and none leaves it.
    let mut doubled = Vec::new();
    for &(from, to, order) in edges.iter().filter(|edge| level.counts(edge.2)) {
        if level == Level::Snapshot && order == Order::ReadWrite {
            doubled.push((2 * from, 2 * to + 1, order));
        } else {
            doubled.extend([(2 * from, 2 * to, order), (2 * from + 1, 2 * to, order)]);
        }
    }
    let cycle = cycle::find(&doubled, |edge| (edge.0, edge.1));
    let event = |vertex: usize| history[vertex / 2].end().event;
    let first = event(cycle.first()?.0);
    let told = cycle
        .iter()
        .take(LISTED)
        .map(|(_, to, order)| format!("{} #{}", order.words(), event(*to)));
    let told = told.collect::<Vec<_>>().join(", which ");
    let more = if LISTED < cycle.len() { " .." } else { "" };
    let what = format!("{} transactions form a cycle: #{first} {told}{more}", cycle.len());
    Some((what, cycle.iter().map(|edge| edge.0 / 2).collect()))
}

pub(super) fn check(test: &Test, history: &[Operation], extent: Extent) -> Checked {
    txn::writes(history)?;
    let mut versions = Versions::default();
    for (index, operation) in history.iter().enumerate() {
        versions.add(index, operation);
    }
    let mut has_edges = false;
    for (model, _) in test.models() {
        let model = model.to_ascii_lowercase();
        let (level, edges) =
            (Level::of(&model), [in_time(history, &model), versions.edges()].concat());
        has_edges |= !edges.is_empty();
        let anomalies = [
            (Level::Uncommitted, versions.cyclic()),
            (Level::Committed, versions.dirty_read(history)),
            // Elle's repeatable read does not imply read atomic.
            (Level::Atomic, versions.internal.clone().filter(|_| model != "repeatable-read")),
            (Level::Parallel, versions.lost_update()),
            (level, forbidden_cycle(history, &edges, level)),
        ];
        let first = anomalies.into_iter().find_map(|(from, found)| found.filter(|_| from <= level));
        let Some((what, members)) = first else { continue };
        let members: Vec<_> = members.iter().map(|&index| &history[index]).collect();
        let last = members.iter().max_by_key(|member| member.end().position);
        return Err(violated(&model, what, last.expect("an anomaly has a transaction"), &members));
    }
    if has_edges || extent == Extent::Prefix {
        return Ok(());
    }
    Err(Finding::Unknown(
        "no transaction depends on another: look at what reads return, or run more operations"
            .to_owned(),
    ))
}
