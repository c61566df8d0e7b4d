//! The services on which nodes can build.

mod stores;

use serde::ser::{Serialize, SerializeStruct, Serializer};
use serde_json::json;

use crate::Json;
use crate::json::{brief, canonical, kind};
use crate::schema::{KEY_DOES_NOT_EXIST, MALFORMED_REQUEST, NOT_SUPPORTED, PRECONDITION_FAILED};

use stores::{LastWriteWins, Linearizable, Sequential};

/// The state of all services. Clones share their tables until one of them writes. Unused services are not shown.
#[derive(Clone, Debug, Default)]
pub struct Services {
    lin_kv: Linearizable,
    seq_kv: Sequential,
    lww_kv: LastWriteWins,
    lin_tso: u64,
}

impl Serialize for Services {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let (has_all, unused) = (!serializer.is_human_readable(), Self::default());
        let mut fields = serializer.serialize_struct("Services", Self::NAMES.len())?;
        if has_all || self.lin_kv != unused.lin_kv {
            fields.serialize_field("lin_kv", &self.lin_kv)?;
        }
        if has_all || self.seq_kv != unused.seq_kv {
            fields.serialize_field("seq_kv", &self.seq_kv)?;
        }
        if has_all || self.lww_kv != unused.lww_kv {
            fields.serialize_field("lww_kv", &self.lww_kv)?;
        }
        if has_all || self.lin_tso != unused.lin_tso {
            fields.serialize_field("lin_tso", &self.lin_tso)?;
        }
        fields.end()
    }
}

impl Services {
    /// The names by which nodes address the services.
    pub const NAMES: [&'static str; 4] = ["lin-kv", "seq-kv", "lww-kv", "lin-tso"];

    /// Returns the reply to a request of the node `from`. A wrong request gets an `error`.
    pub fn handle(
        &mut self,
        service: &str,
        from: u32,
        request: &Json,
        below: &mut dyn FnMut(u64) -> u64,
    ) -> Json {
        let reply = match service {
            "lin-kv" => Request::parse(request, true).map(|request| self.lin_kv.handle(&request)),
            "seq-kv" => Request::parse(request, true)
                .map(|request| self.seq_kv.handle(from, &request, below)),
            "lww-kv" => {
                Request::parse(request, false).map(|request| self.lww_kv.handle(&request, below))
            }
            "lin-tso" if kind(request) == "ts" => {
                self.lin_tso += 1;
                Ok(json!({"type": "ts_ok", "ts": self.lin_tso - 1}))
            }
            "lin-tso" => Err(unsupported(request, "ts")),
            _ => {
                let names = Self::NAMES.join(", ");
                Err(error(
                    NOT_SUPPORTED,
                    &format!("there is no service `{service}`: use one of {names}"),
                ))
            }
        };
        reply.unwrap_or_else(|error| error)
    }
}

fn error(code: i64, text: &str) -> Json {
    json!({"type": "error", "code": code, "text": text})
}

fn unsupported(request: &Json, known: &str) -> Json {
    error(NOT_SUPPORTED, &format!("the type {} is unknown: use {known}", brief(&request["type"])))
}

/// A request to a key-value store.
struct Request<'a> {
    key: String,
    action: Action<'a>,
}

enum Action<'a> {
    Read,
    Write(&'a Json),
    Cas { from: &'a Json, to: &'a Json, creates: bool },
}

impl<'a> Request<'a> {
    /// Returns the request, or the error with which the store replies.
    fn parse(body: &'a Json, may_create: bool) -> Result<Self, Json> {
        // An absent value counts as null, as in Maelstrom: some encoders leave nulls out.
        let action = match kind(body) {
            "read" => Action::Read,
            "write" => Action::Write(&body["value"]),
            "cas" => {
                let creates = may_create && body["create_if_not_exists"] == true;
                Action::Cas { from: &body["from"], to: &body["to"], creates }
            }
            _ => return Err(unsupported(body, "read, write or cas")),
        };
        let key =
            body.get("key").ok_or_else(|| error(MALFORMED_REQUEST, "the request needs a `key`"))?;
        Ok(Self { key: canonical(key), action })
    }

    /// Returns the reply if the key has this value, and the value to store, if any.
    fn apply(&self, current: Option<&Json>) -> (Json, Option<&'a Json>) {
        let swapped = |to| (json!({"type": "cas_ok"}), Some(to));
        match (&self.action, current) {
            (Action::Read, Some(value)) => (json!({"type": "read_ok", "value": value}), None),
            (Action::Write(value), _) => (json!({"type": "write_ok"}), Some(value)),
            (Action::Cas { to, creates: true, .. }, None) => swapped(*to),
            (Action::Cas { from, to, .. }, Some(value)) if *from == value => swapped(*to),
            (Action::Cas { from, .. }, Some(value)) => {
                let text = format!("current value {} is not {}", brief(value), brief(from));
                (error(PRECONDITION_FAILED, &text), None)
            }
            (_, None) => (error(KEY_DOES_NOT_EXIST, "key does not exist"), None),
        }
    }
}
