//! Templates: requests that depend on the operations before them.
//!
//! A template is a valid request with one more key, `fill`. So a template that is never completed
//! means the same to the node and to the checker.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde_json::json;

use crate::json::{Atom, entries, int, kind, list, steps, text};
use crate::{Json, Test};

pub(crate) const FILL: &str = "fill";
/// How many operations are searched for the current keys.
const RECENT: usize = 8;
/// How many operations per client are searched for a client's last poll.
const MEMORY: usize = 32;

/// An operation that has ended: its client, its request, and its reply if the outcome is ok.
pub type Ended = (u32, Arc<Json>, Option<Arc<Json>>);

/// The data that a template takes from earlier operations.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fill {
    /// The generation of keys that other clients have reached.
    Current,
    /// That generation, and the offsets of the client's last poll.
    Resume,
    /// Every key with an acknowledged write.
    All,
    /// Those keys, each with its highest acknowledged offset.
    Last,
}

impl Fill {
    pub(crate) const ALL: [Self; 4] = [Self::Current, Self::Resume, Self::All, Self::Last];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Current => "current",
            Self::Resume => "resume",
            Self::All => "all",
            Self::Last => "last",
        }
    }

    pub(crate) fn of(request: &Json) -> Option<Self> {
        let name = request.get(FILL)?;
        Self::ALL.into_iter().find(|fill| name == fill.name())
    }

    pub(crate) fn mark(self, mut request: Json) -> Json {
        request[FILL] = self.name().into();
        request
    }
}

impl Test {
    /// Fills in a template just before its invocation. Returns `None` for any other request.
    ///
    /// `earlier` yields the ended operations, newest first. Only a final request reads all of them.
    pub fn complete(
        &self,
        client: u32,
        request: &Json,
        earlier: &mut dyn Iterator<Item = Ended>,
    ) -> Option<Json> {
        let fill = Fill::of(request)?;
        let mut filled = request.clone();
        filled.as_object_mut()?.shift_remove(FILL);
        match (fill, kind(request)) {
            (Fill::All | Fill::Last, "poll") => poll_all(&mut filled, fill, earlier),
            (Fill::All, "txn") => read_all(&mut filled, earlier),
            (Fill::Resume, "commit_offsets") => {
                let mut polled = self.polls(client, earlier).map(|(_, reply)| last_offsets(&reply));
                if let Some(offsets) = polled.find(|offsets| !offsets.is_empty()) {
                    filled["offsets"] = offsets.into_iter().collect();
                }
            }
            (_, operation) => {
                let recent: Vec<_> = earlier.take(RECENT).collect();
                self.catch_up(&mut filled, &recent);
                if (fill, operation) == (Fill::Resume, "poll")
                    && let Some((poll, reply)) =
                        self.polls(client, recent.into_iter().chain(earlier)).next()
                {
                    filled["offsets"] = resumed(&filled, &poll, &reply);
                }
            }
        }
        Some(filled)
    }

    /// Returns the request as the node gets it, or `None` if that is the same. A template loses
    /// its `fill`. The step `["r", key]` gains the null that TOML cannot store.
    pub fn on_the_wire(&self, request: &Json) -> Option<Json> {
        let is_short = |step: &Json| list(step).len() == 2;
        if request.get(FILL).is_none() && !list(&request["txn"]).iter().any(is_short) {
            return None;
        }
        let mut sent = request.clone();
        sent.as_object_mut()?.shift_remove(FILL);
        for step in items(&mut sent, "txn").filter(|step| is_short(step)) {
            step.as_array_mut()?.push(Json::Null);
        }
        Some(sent)
    }

    /// Returns the client's recent polls with their replies, newest first.
    fn polls(
        &self,
        client: u32,
        earlier: impl Iterator<Item = Ended>,
    ) -> impl Iterator<Item = (Arc<Json>, Arc<Json>)> {
        earlier
            .take(MEMORY.saturating_mul(self.clients.max(1) as usize))
            .filter(move |(other, request, _)| *other == client && kind(request) == "poll")
            .filter_map(|(_, request, reply)| Some((request, reply?)))
    }

    /// Moves the keys of a request to the newest generation that is in use.
    fn catch_up(&self, request: &mut Json, recent: &[Ended]) {
        let keys = recent.iter().filter_map(|(_, request, _)| highest_key(request));
        let Some(newest) = keys.max() else { return };
        let count = self.active_keys();
        let advance = |key: &mut Json| {
            if let Some(old) = key_number(key) {
                let new = old.max((newest - newest % count).saturating_add(old % count));
                *key = if key.is_string() { new.to_string().into() } else { new.into() };
            }
        };
        request.get_mut("key").into_iter().for_each(advance);
        items(request, "keys").for_each(advance);
        items(request, "txn").filter_map(|step| step.get_mut(1)).for_each(advance);
        if let Some(offsets) = request.get_mut("offsets") {
            let moved = entries(offsets).map(|(key, offset)| {
                let mut key = key.into();
                advance(&mut key);
                (text(&key).to_owned(), offset.clone())
            });
            *offsets = moved.collect();
        }
    }
}

fn items<'a>(body: &'a mut Json, field: &str) -> impl Iterator<Item = &'a mut Json> {
    body.get_mut(field).and_then(Json::as_array_mut).into_iter().flatten()
}

fn key_number(key: &Json) -> Option<u64> {
    key.as_u64().or_else(|| text(key).parse().ok())
}

fn highest_key(request: &Json) -> Option<u64> {
    entries(request).find_map(|(field, value)| match field {
        "key" => key_number(value),
        "keys" => list(value).iter().filter_map(key_number).max(),
        "txn" => list(value).iter().filter_map(|step| key_number(&step[1])).max(),
        "offsets" => entries(value).filter_map(|(key, _)| key.parse().ok()).max(),
        _ => None,
    })
}

/// Returns the last offset of each key for which a poll returned messages.
fn last_offsets(reply: &Json) -> BTreeMap<String, i64> {
    let logs = entries(&reply["msgs"]);
    logs.filter_map(|(key, log)| Some((key.to_owned(), int(&list(log).last()?[0])))).collect()
}

/// Returns the offsets of `request`, advanced to where an earlier poll ended.
fn resumed(request: &Json, poll: &Json, reply: &Json) -> Json {
    let returned = last_offsets(reply);
    let offsets = entries(&request["offsets"]).map(|(key, offset)| match returned.get(key) {
        Some(last) => (key, last.saturating_add(1)),
        None => (key, int(poll["offsets"].get(key).unwrap_or(offset))),
    });
    offsets.collect()
}

fn poll_all(poll: &mut Json, fill: Fill, earlier: &mut dyn Iterator<Item = Ended>) {
    let mut offsets = BTreeMap::new();
    for (_, request, reply) in earlier {
        if let ("send", Some(reply)) = (kind(&request), reply) {
            let offset = if fill == Fill::Last { int(&reply["offset"]) } else { 0 };
            let highest = offsets.entry(text(&request["key"]).to_owned()).or_insert(offset);
            *highest = offset.max(*highest);
        }
    }
    if !offsets.is_empty() {
        poll["offsets"] = offsets.into_iter().collect();
    }
}

fn read_all(transaction: &mut Json, earlier: &mut dyn Iterator<Item = Ended>) {
    let mut reads = BTreeMap::new();
    for (_, request, _) in earlier.filter(|(_, _, reply)| reply.is_some()) {
        for step in steps(&request).filter(|step| !step.is_read) {
            reads.entry(Atom::of(step.key)).or_insert_with(|| json!(["r", step.key]));
        }
    }
    if !reads.is_empty() {
        transaction["txn"] = reads.into_values().collect();
    }
}
