//! Compares the nodes by their own fields. For two nodes, a number is less, equal or greater, and a list is a prefix, equal, an
//! extension or in conflict. "A later epoch but a shorter log" thus becomes a rare state, without any assertion.

use std::cmp::Ordering;
use std::collections::BTreeMap;

use serde::Serialize;

use orrery_run::support::panics;
use orrery_sim::erased::AnyProtocol;
use orrery_sim::{Node, NodeId, Protocol, Value};

use crate::adversary::episode::Game;
use crate::adversary::novelty::{hash, mix};

/// The most fields of a node that are compared.
const MAX_FIELDS: usize = 48;

enum Field {
    Number(i128),
    /// The hashes of its elements.
    List(Vec<u64>),
}

impl Field {
    /// `None` if the fields are in conflict.
    fn compare(&self, other: &Self) -> Option<Ordering> {
        match (self, other) {
            (Self::Number(one), Self::Number(other)) => Some(one.cmp(other)),
            (Self::List(one), Self::List(other))
                if one.starts_with(other) || other.starts_with(one) =>
            {
                Some(one.len().cmp(&other.len()))
            }
            _ => None,
        }
    }
}

/// The fields of a node by the hashes of their paths.
#[derive(Default)]
struct NodeFields {
    /// The event after which they were read.
    event: Option<u64>,
    fields: Vec<(u64, Field)>,
}

/// The fields of all nodes in a walk. Those of a node are read again only after it has made a step.
#[derive(Default)]
pub(super) struct Fields {
    nodes: Vec<NodeFields>,
    /// The number of fields that were read.
    pub read: u64,
}

impl Fields {
    /// Forgets what was read after this event, because the run has returned to it.
    pub(super) fn forget_after(&mut self, event: u64) {
        for node in &mut self.nodes {
            node.event.take_if(|read| *read > event);
        }
    }

    /// How `id` and each other node stand to each other.
    pub(super) fn relations(&mut self, game: &Game<'_>, id: NodeId) -> Vec<Relation> {
        self.update(game);
        // A node that is behind means more once it can have missed an acknowledged operation.
        let has_success = u64::from(game.successes_since(0) > 0);
        let relation = |one: NodeId, other: NodeId| {
            let mut relation =
                Relation::of(&self.nodes[one.index()], &self.nodes[other.index()], has_success);
            // A crash leaves something else after each of several syncs.
            let unsynced = game.world().journal(one).unsynced().len().min(3);
            relation.key = mix(relation.key, unsynced as u64);
            relation
        };
        let others = game.nodes().filter(|other| *other != id);
        others.flat_map(|other| [relation(id, other), relation(other, id)]).collect()
    }

    fn update(&mut self, game: &Game<'_>) {
        self.nodes.resize_with(game.arena.case.nodes as usize, NodeFields::default);
        for (id, known) in game.nodes().zip(&mut self.nodes) {
            let event = Some(game.episode.summaries.event(id));
            if known.event != event {
                *known = NodeFields { event, fields: fields_of(game, id) };
                self.read += known.fields.len() as u64;
            }
        }
    }
}

/// How one node stands to another. Its keys depend neither on the nodes' ids nor on the size of any number.
pub(super) struct Relation {
    pub key: u64,
    /// For each field that both have, a hash of its path and its order, and that order.
    orders: Vec<(u64, Option<Ordering>)>,
}

impl Relation {
    fn of(one: &NodeFields, other: &NodeFields, context: u64) -> Self {
        let mut orders = Vec::with_capacity(one.fields.len());
        for (path, field) in &one.fields {
            if let Ok(index) = other.fields.binary_search_by_key(path, |(path, _)| *path) {
                let order = field.compare(&other.fields[index].1);
                let code = order.map_or(2, |order| order as i64).cast_unsigned();
                orders.push((mix(mix(*path, code), context), order));
            }
        }
        Self { key: orders.iter().map(|(key, _)| *key).fold(0, mix), orders }
    }

    /// A key for each field that is ahead or in conflict, together with each that is not ahead.
    pub(super) fn keys_of_two_fields(&self) -> impl Iterator<Item = u64> {
        let ahead = self.orders.iter().filter(|(_, order)| order.is_none_or(Ordering::is_gt));
        ahead.flat_map(|(one, _)| {
            let others = self.orders.iter().filter(|(_, order)| order.is_none_or(Ordering::is_le));
            others.map(|(other, _)| mix(*one, *other))
        })
    }
}

/// The fields that a node shows, or else its journal.
fn fields_of(game: &Game<'_>, id: NodeId) -> Vec<(u64, Field)> {
    let Some(node) = game.world().node(id) else { return vec![] };
    let mut fields = vec![];
    collect(&panics::catch(|| Value::of(node)).unwrap_or(Value::Null), 1, &mut fields);
    if fields.is_empty() {
        let records = game.world().journal(id).as_written().iter();
        fields = fields_of_journal(records.map(|record| (AnyProtocol::kind(record).name, record)));
    }
    fields.push((0, Field::Number(node.epoch().into())));
    fields.sort_by_key(|(path, _)| *path);
    fields
}

/// The latest record of each kind stands for a field.
fn fields_of_journal<'a>(
    records: impl Iterator<Item = (&'a str, impl Serialize)>,
) -> Vec<(u64, Field)> {
    let mut latest = BTreeMap::new();
    latest.extend(records);
    let mut fields = vec![];
    for (kind, record) in latest {
        match Value::of(&record) {
            Value::Variant(_, content) => collect(&content, hash(kind), &mut fields),
            content => collect(&content, hash(kind), &mut fields),
        }
    }
    fields
}

/// Adds the numbers and lists in `value`. Variants are left out, because they hold the bookkeeping of one role.
fn collect(value: &Value, path: u64, fields: &mut Vec<(u64, Field)>) {
    if fields.len() >= MAX_FIELDS {
        return;
    }
    match value {
        Value::Id("NodeId" | "ClientId", _) => {}
        Value::Int(number) | Value::Id(_, number) => fields.push((path, Field::Number(*number))),
        Value::Struct(_, members) => {
            for (name, member) in members {
                collect(member, mix(path, hash(name)), fields);
            }
        }
        Value::Text(text) => fields.push((path, Field::List(vec![hash(text)]))),
        Value::List(items) => {
            fields.push((path, Field::List(items.iter().map(hash_of).collect())));
            // A ballot begins with its round, and the last entry of a log has an epoch.
            let telling = items.first().filter(|it| matches!(it, Value::Int(_))).or(items.last());
            fields
                .extend(telling.and_then(first_number).map(|it| (mix(path, 1), Field::Number(it))));
        }
        Value::Map(entries) if matches!(entries.first(), Some((Value::Text(_), _))) => {
            for (key, member) in entries {
                collect(member, mix(path, hash_of(key)), fields);
            }
        }
        Value::Map(entries) => {
            let hashes = entries.iter().map(|(key, value)| mix(hash_of(key), hash_of(value)));
            fields.push((path, Field::List(hashes.collect())));
            let last = entries.last().and_then(|(_, value)| first_number(value));
            fields.extend(last.map(|it| (mix(path, 1), Field::Number(it))));
        }
        _ => {}
    }
}

fn first_number(value: &Value) -> Option<i128> {
    match value {
        Value::Id("NodeId" | "ClientId", _) => None,
        Value::Int(number) | Value::Id(_, number) => Some(*number),
        Value::Struct(_, members) => members.iter().find_map(|(_, it)| first_number(it)),
        Value::Map(entries) => entries.iter().find_map(|(_, it)| first_number(it)),
        Value::List(items) => items.iter().find_map(first_number),
        _ => None,
    }
}

fn hash_of(value: &Value) -> u64 {
    match value {
        Value::Null => 0,
        Value::Bool(flag) => u64::from(*flag),
        Value::Int(number) | Value::Id(_, number) => number.cast_unsigned() as u64,
        Value::Text(text) => hash(text),
        Value::List(items) => items.iter().map(hash_of).fold(1, mix),
        Value::Map(entries) => {
            entries.iter().flat_map(|(key, value)| [key, value]).map(hash_of).fold(2, mix)
        }
        Value::Struct(_, members) => members.iter().map(|(_, it)| hash_of(it)).fold(3, mix),
        Value::Variant(name, content) => mix(hash(name), hash_of(content)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The key of the relation of two nodes with an epoch and a log.
    fn key(nodes: [(u64, &[&str]); 2]) -> u64 {
        let [one, other] = nodes.map(|(epoch, log)| {
            let fields = vec![("epoch", Value::of(&epoch)), ("log", Value::of(log))];
            let mut node = NodeFields::default();
            collect(&Value::Struct("Node", fields), 1, &mut node.fields);
            node.fields.sort_by_key(|(path, _)| *path);
            node
        });
        Relation::of(&one, &other, 0).key
    }

    #[test]
    fn journals_are_compared_by_their_latest_record_of_each_kind() {
        #[derive(Serialize)]
        enum Record {
            Voted { term: u64 },
        }
        let order = |journals: [&[u64]; 2]| {
            let [one, other] = journals.map(|terms| {
                fields_of_journal(terms.iter().map(|&term| ("Voted", Record::Voted { term })))
            });
            one[0].1.compare(&other[0].1)
        };
        assert_eq!(order([&[1, 3], &[2]]), Some(Ordering::Greater));
        assert_eq!(order([&[3, 1], &[2]]), Some(Ordering::Less));
    }

    #[test]
    fn only_the_order_of_fields_counts() {
        let later_but_shorter = key([(2, &["a"]), (1, &["a", "b"])]);
        assert_eq!(later_but_shorter, key([(9, &[]), (4, &["x"])]));
        assert_ne!(later_but_shorter, key([(1, &["a"]), (1, &["a", "b"])]));
        assert_ne!(later_but_shorter, key([(2, &["a", "b"]), (1, &["a"])]));
        assert_ne!(later_but_shorter, key([(2, &["c"]), (1, &["a", "b"])]));
    }
}
