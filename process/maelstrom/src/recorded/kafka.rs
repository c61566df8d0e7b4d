//! Follows the offsets of Maelstrom's consumers, because its history does not say what a poll has asked for.

use std::collections::BTreeMap;

use orrery_check::record::{Record, RecordKind};
use serde_json::json;

use crate::Operation;
use crate::json::{entries, list};

/// By process and key: the offset that the next poll asks for, if it is known.
#[derive(Default)]
pub(super) struct Consumers(BTreeMap<u64, BTreeMap<String, i64>>);

impl Consumers {
    /// Follows an `assign` or a `crash`. A new key starts at a committed offset, which the history does not show.
    pub(super) fn reassign(&mut self, record: &Record, seeks_beginning: bool) {
        let offsets = self.0.entry(record.process).or_default();
        let keys = record.value.list().unwrap_or_default().iter().map(ToString::to_string);
        match record.kind {
            RecordKind::Invoke | RecordKind::Fail => {}
            RecordKind::Info => offsets.clear(),
            RecordKind::Ok if seeks_beginning => *offsets = keys.map(|key| (key, 0)).collect(),
            RecordKind::Ok => {
                *offsets = keys.filter_map(|key| offsets.remove_entry(&key)).collect();
            }
        }
    }

    /// Gives an ended poll its request. Where the offset is not known, the poll may start anywhere.
    pub(super) fn complete_poll(&mut self, process: u64, poll: &mut Operation) {
        let offsets = self.0.entry(process).or_default();
        if !poll.is_ok() {
            // The consumer may have advanced before its commit failed.
            offsets.clear();
            return;
        }
        let mut asked = offsets.clone();
        for (key, messages) in entries(&poll.reply()["msgs"]) {
            for offset in list(messages).iter().filter_map(|pair| pair[0].as_i64()) {
                asked.entry(key.to_owned()).or_insert(offset);
                offsets.insert(key.to_owned(), offset.saturating_add(1));
            }
        }
        poll.request = json!({"type": "poll", "offsets": asked}).into();
    }
}
