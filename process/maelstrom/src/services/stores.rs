//! Three key-value stores that differ in which value a request observes.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use serde::{Serialize, Serializer};

use crate::Json;

use super::Request;

/// How many states of `seq-kv` a request can observe, including the newest.
const STATES: usize = 32;

/// A stored value. It is serialized as text, since a node may store floats.
#[derive(Clone, Debug, PartialEq)]
struct Stored(Arc<Json>);

impl Stored {
    fn new(value: &Json) -> Self {
        Self(Arc::new(value.clone()))
    }

    fn json(&self) -> &Json {
        &self.0
    }
}

impl Serialize for Stored {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.0.to_string())
    }
}

/// A store in which every request observes the newest value.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub(super) struct Linearizable(Arc<BTreeMap<Arc<str>, Stored>>);

impl Linearizable {
    fn get(&self, key: &str) -> Option<&Json> {
        self.0.get(key).map(Stored::json)
    }

    /// Returns the value that is replaced.
    fn set(&mut self, key: &str, value: Stored) -> Option<Stored> {
        Arc::make_mut(&mut self.0).insert(key.into(), value)
    }

    pub(super) fn handle(&mut self, request: &Request<'_>) -> Json {
        let (reply, written) = request.apply(self.get(&request.key));
        if let Some(value) = written {
            self.set(&request.key, Stored::new(value));
        }
        reply
    }
}

/// A store in which a request that changes nothing may observe an old state.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub(super) struct Sequential {
    newest: Linearizable,
    /// The number of writes so far.
    version: u64,
    /// The last writes, oldest first, each with its key and the value that it replaced.
    undo: VecDeque<(Arc<str>, Option<Stored>)>,
    /// The version that each node has seen. A node never observes an older one.
    seen: BTreeMap<String, u64>,
}

impl Sequential {
    pub(super) fn handle(
        &mut self,
        node: u32,
        request: &Request<'_>,
        below: &mut dyn FnMut(u64) -> u64,
    ) -> Json {
        let key = request.key.as_str();
        let seen = self.seen.entry(format!("n{node}")).or_default();
        let lag = below((self.version - *seen).min(self.undo.len() as u64) + 1);
        let mut hidden = self.undo.range(self.undo.len() - lag as usize..);
        let found = match hidden.find(|(written, _)| **written == *key) {
            Some((_, replaced)) => replaced.as_ref().map(Stored::json),
            None => self.newest.get(key),
        };
        let (reply, written) = request.apply(found);
        if written.is_none() || written == found {
            *seen = self.version - lag;
            return reply;
        }
        let (reply, written) = request.apply(self.newest.get(key));
        if let Some(value) = written {
            self.undo.push_back((key.into(), self.newest.set(key, Stored::new(value))));
            if self.undo.len() == STATES {
                self.undo.pop_front();
            }
            self.version += 1;
        }
        *seen = self.version;
        reply
    }
}

/// A store with two replicas that merge at random. The higher Lamport timestamp wins.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub(super) struct LastWriteWins {
    /// The writes that both replicas have received.
    merged: Linearizable,
    replicas: [Replica; 2],
}

#[derive(Clone, Debug, Default, PartialEq, Serialize)]
struct Replica {
    clock: u64,
    /// The writes that only this replica has, with their timestamps. A merge visits only these.
    unmerged: BTreeMap<String, (u64, Stored)>,
}

impl LastWriteWins {
    pub(super) fn handle(
        &mut self,
        request: &Request<'_>,
        below: &mut dyn FnMut(u64) -> u64,
    ) -> Json {
        self.merge(below(2) as usize, below(2) as usize);
        let replica = &mut self.replicas[below(2) as usize];
        let unmerged = replica.unmerged.get(&request.key).map(|(_, value)| value.json());
        let (reply, written) = request.apply(unmerged.or_else(|| self.merged.get(&request.key)));
        if let Some(value) = written {
            replica.unmerged.insert(request.key.clone(), (replica.clock, Stored::new(value)));
            replica.clock += 1;
        }
        reply
    }

    fn merge(&mut self, source: usize, target: usize) {
        let Ok([source, target]) = self.replicas.get_disjoint_mut([source, target]) else { return };
        target.clock = target.clock.max(source.clock);
        for (key, (timestamp, value)) in std::mem::take(&mut source.unmerged) {
            if target.unmerged.get(&key).is_some_and(|(written_at, _)| *written_at <= timestamp) {
                target.unmerged.remove(&key);
            }
            self.merged.set(&key, value);
        }
    }
}
