//! The schemas of requests and replies.

use crate::json::{brief, entries, kind, list};
use crate::template::{FILL, Fill};
use crate::{Json, Test, Workload};

pub(crate) const NOT_SUPPORTED: i64 = 10;
pub(crate) const MALFORMED_REQUEST: i64 = 12;
pub(crate) const KEY_DOES_NOT_EXIST: i64 = 20;
pub(crate) const PRECONDITION_FAILED: i64 = 22;

/// Whether an error with this code says that the operation did not take effect and never will.
pub fn is_definite(code: i64) -> bool {
    matches!(code, 1 | 10..=12 | 14 | 20..=22 | 30)
}

#[derive(Clone, Copy)]
enum Shape {
    Any,
    Int,
    Natural,
    Text,
    List,
    Keys,
    Offsets,
    Messages,
}

type Fields = &'static [(&'static str, Shape)];

impl Shape {
    fn name(self) -> &'static str {
        match self {
            Self::Any => "any value",
            Self::Int => "an integer",
            Self::Natural => "an integer from 0",
            Self::Text => "a string",
            Self::List => "a list",
            Self::Keys => "a list of strings",
            Self::Offsets => "an object of integers",
            Self::Messages => "an object of lists of [offset, message]",
        }
    }

    fn admits(self, value: &Json, null_is_list: bool) -> bool {
        let is_list = |value: &Json| value.is_array() || (null_is_list && value.is_null());
        let is_pair = |pair: &Json| matches!(list(pair), [offset, _] if offset.is_i64());
        match self {
            Self::Any => true,
            Self::Int => value.is_i64(),
            Self::Natural => value.as_i64() >= Some(0),
            Self::Text => value.is_string(),
            Self::List => is_list(value),
            Self::Keys => is_list(value) && list(value).iter().all(Json::is_string),
            Self::Offsets => value.is_object() && entries(value).all(|(_, offset)| offset.is_i64()),
            Self::Messages => {
                value.is_object()
                    && entries(value).all(|(_, log)| is_list(log) && list(log).iter().all(is_pair))
            }
        }
    }
}

/// Returns the fields of a request and those of its reply.
fn fields(workload: Workload, operation: &str) -> (Fields, Fields) {
    use Shape::{Any, Int, Keys, List, Messages, Natural, Offsets, Text};
    match (operation, workload) {
        ("echo", _) => (&[("echo", Any)], &[("echo", Any)]),
        ("generate", _) => (&[], &[("id", Any)]),
        ("broadcast", _) => (&[("message", Any)], &[]),
        ("add", Workload::GSet) => (&[("element", Any)], &[]),
        ("add", Workload::GCounter) => (&[("delta", Natural)], &[]),
        ("add", _) => (&[("delta", Int)], &[]),
        ("read", Workload::Broadcast) => (&[], &[("messages", List)]),
        ("read", Workload::GSet) => (&[], &[("value", List)]),
        ("read", Workload::LinKv) => (&[("key", Any)], &[("value", Any)]),
        ("read", _) => (&[], &[("value", Int)]),
        ("write", _) => (&[("key", Any), ("value", Any)], &[]),
        ("cas", _) => (&[("key", Any), ("from", Any), ("to", Any)], &[]),
        ("send", _) => (&[("key", Text), ("msg", Any)], &[("offset", Int)]),
        ("poll", _) => (&[("offsets", Offsets)], &[("msgs", Messages)]),
        ("commit_offsets", _) => (&[("offsets", Offsets)], &[]),
        ("list_committed_offsets", _) => (&[("keys", Keys)], &[("offsets", Offsets)]),
        ("txn", _) => (&[("txn", List)], &[("txn", List)]),
        _ => (&[], &[]),
    }
}

/// Checks that a body has all `fields`, and no other keys than `type` and the `optional` ones.
fn check_fields(
    body: &Json,
    fields: Fields,
    optional: &[&str],
    null_is_list: bool,
) -> Result<(), String> {
    for &(name, shape) in fields {
        let Some(value) = body.get(name) else {
            return Err(format!("`{name}` in `{}`, with {}", kind(body), shape.name()));
        };
        if !shape.admits(value, null_is_list) {
            return Err(format!("`{name}` as {}, not {}", shape.name(), brief(value)));
        }
    }
    let is_known = |key: &str| {
        key == "type" || optional.contains(&key) || fields.iter().any(|(name, _)| *name == key)
    };
    match entries(body).find(|(key, _)| !is_known(key)) {
        Some((key, _)) => {
            Err(format!("`{}` without the key `{}`", kind(body), brief(&key.escape_debug())))
        }
        None => Ok(()),
    }
}

impl Test {
    /// Checks a request or a template.
    ///
    /// # Errors
    /// Returns a message that describes the error and what was expected.
    pub fn check_request(&self, request: &Json) -> Result<(), String> {
        self.expect_request(request).map_err(|expected| {
            format!(
                "{} is not a request of {}: expected {expected}",
                brief(request),
                self.workload.name()
            )
        })
    }

    fn expect_request(&self, request: &Json) -> Result<(), String> {
        let (operation, operations) = (kind(request), self.workload.operations());
        if !operations.contains(&operation) {
            return Err(format!("a `type` among {}", operations.join(", ")));
        }
        check_fields(request, fields(self.workload, operation).0, &[FILL], false)?;
        if request.get(FILL).is_some() && Fill::of(request).is_none() {
            return Err(format!("`{FILL}` as one of {}", Fill::ALL.map(Fill::name).join(", ")));
        }
        let Some(write) = self.workload.write_step() else { return Ok(()) };
        let is_step = |step: &Json| match list(step) {
            [name, _] | [name, _, Json::Null] => name == "r",
            [name, _, _] => name == write,
            _ => false,
        };
        match list(&request["txn"]).iter().find(|step| !is_step(step)) {
            Some(step) => {
                Err(format!(r#"["r", key] or ["{write}", key, value], not {}"#, brief(step)))
            }
            None => Ok(()),
        }
    }

    /// Whether an error with this code is a result of the request, to be recorded as ok.
    pub fn is_answer(&self, request: &Json, code: i64) -> bool {
        self.workload == Workload::LinKv
            && matches!(
                (kind(request), code),
                ("read" | "cas", KEY_DOES_NOT_EXIST) | ("cas", PRECONDITION_FAILED)
            )
    }

    /// Checks the form of a reply that is not an error. The request may be the greeting.
    ///
    /// # Errors
    /// Returns a phrase that completes "expected ...".
    pub fn check_reply(&self, request: &Json, reply: &Json) -> Result<(), String> {
        self.check_keys(request, reply)?;
        self.check_steps(list(&request["txn"]), list(&reply["txn"]))
    }

    /// Whether Maelstrom's client accepts a reply. It does not compare the steps of a transaction with those that it asked.
    pub(crate) fn fits_schema(&self, request: &Json, reply: &Json) -> bool {
        let is_step = |step: &Json| match list(step) {
            [name, _, value] if name == "r" => self.is_result(value),
            [name, _, _] => name.as_str() == self.workload.write_step(),
            _ => false,
        };
        self.check_keys(request, reply).is_ok() && list(&reply["txn"]).iter().all(is_step)
    }

    /// Whether a transaction can read this value.
    fn is_result(&self, value: &Json) -> bool {
        self.workload != Workload::TxnListAppend || value.is_array() || value.is_null()
    }

    fn check_keys(&self, request: &Json, reply: &Json) -> Result<(), String> {
        let operation = kind(request);
        if kind(reply).strip_suffix("_ok") != Some(operation) {
            return Err(format!("the type `{operation}_ok`, not {}", brief(&reply["type"])));
        }
        let (_, fields) = fields(self.workload, operation);
        check_fields(reply, fields, &["msg_id", "in_reply_to"], self.as_maelstrom)
    }

    fn check_steps(&self, asked: &[Json], answered: &[Json]) -> Result<(), String> {
        if asked.len() != answered.len() {
            return Err(format!(
                "as many steps in `txn` as were asked: {}, not {}",
                asked.len(),
                answered.len()
            ));
        }
        let has_lists = self.workload == Workload::TxnListAppend;
        for (number, (asked, answered)) in (1..).zip(asked.iter().zip(answered)) {
            let wrong =
                |right| format!("step {number} of `txn` as {right}, not {}", brief(answered));
            if asked[0] == "r" {
                if !matches!(list(answered), [name, key, value] if name == "r" && *key == asked[1] && self.is_result(value))
                {
                    let value = if has_lists { "list" } else { "value" };
                    return Err(wrong(format!(r#"["r",{},{value} or null]"#, brief(&asked[1]))));
                }
            } else if asked != answered {
                return Err(wrong(brief(asked)));
            }
        }
        Ok(())
    }
}
