//! Requests that carry a value from an earlier reply, such as the token of a lock.

use std::collections::BTreeMap;

use orrery_sim::ClientId;
use orrery_sim::borrowed::HistoryRef;
use orrery_sim::client::{Completion, HistoryKind};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use crate::body::{Body, OfBodies, Reply};
use crate::clients::request_before;

/// The sources of values, by the type of a request and their key in it.
pub(crate) type FromReplies = BTreeMap<String, BTreeMap<String, Source>>;

/// A value in the latest reply of some type that the same client has received.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, expecting = "a table such as `{ reply = \"acquire_ok\" }`")]
#[schemars(inline)]
pub(crate) struct Source {
    /// The type of the reply.
    reply: String,
    /// The key in the reply; that of the request if absent.
    #[serde(skip_serializing_if = "Option::is_none")]
    key: Option<String>,
    /// The keys in which the earlier request must equal the new one.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    same: Vec<String>,
    /// The value before the first such reply. Without it, the request lacks the key.
    #[serde(skip_serializing_if = "Option::is_none")]
    default: Option<Json>,
}

impl Source {
    fn value<P: OfBodies>(
        &self,
        key: &str,
        client: ClientId,
        request: &Json,
        history: HistoryRef<'_, P>,
    ) -> Option<Json> {
        let key = self.key.as_deref().unwrap_or(key);
        let latest = history.iter().enumerate().rev().find_map(|(place, entry)| {
            let HistoryKind::Ok(Reply(reply)) = entry.what else { return None };
            if entry.operation.client != client || reply.kind != self.reply {
                return None;
            }
            let earlier = request_before(history, place, entry.operation)?.json();
            if self.same.iter().any(|key| earlier[key] != request[key]) {
                return None;
            }
            reply.json().get(key).filter(|value| !value.is_null()).cloned()
        });
        latest.or_else(|| self.default.clone())
    }
}

/// Fills in the values. It replaces those that a request has, so a shrunk run never uses a value that no node has given.
pub(crate) fn completion<P: OfBodies>(sources: FromReplies) -> Completion<P> {
    Completion::new(move |client, request: Body, history: HistoryRef<'_, P>| {
        let Some(sources) = sources.get(request.kind) else { return request };
        let keys: Vec<&str> = sources.keys().map(String::as_str).collect();
        let mut fields = request.without(&keys);
        for (key, source) in sources {
            if let Some(value) = source.value(key, client, request.json(), history) {
                fields.insert(key.clone(), value);
            }
        }
        Body::of(fields.into())
    })
}
