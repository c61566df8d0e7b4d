//! Generates requests, without state.
//!
//! Keys are retired in generations, which keeps lists, logs and the checkers' searches short.
//! Generation `g` has the keys from `g * key_count`. A client derives the generation from its own
//! progress, and [`Test::complete`] moves it to that of faster clients.

use serde_json::json;

use crate::template::Fill;
use crate::{Json, Test, Workload};

/// The number of values in `lin-kv`. With few values, a `cas` often succeeds.
const VALUES: u64 = 5;
/// One in this many polls starts at the beginning of the logs.
const REWIND: u64 = 10;

impl Test {
    /// Returns the request `number` of a client, which may be a template. Numbers count from 1.
    /// `operation` is one of [`Workload::operations`].
    pub fn generate(
        &self,
        operation: &str,
        client: u32,
        number: u64,
        below: &mut dyn FnMut(u64) -> u64,
    ) -> Json {
        // No two requests of a run have the same serial number.
        let round = number.saturating_sub(1).saturating_mul(self.clients.max(1).into());
        let serial = round.saturating_add(client.saturating_sub(1).into());
        match (self.workload, operation) {
            (Workload::Echo, "echo") => {
                json!({"type": "echo", "echo": format!("Please echo {}", below(128))})
            }
            (Workload::Broadcast, "broadcast") => json!({"type": "broadcast", "message": serial}),
            (Workload::GSet, "add") => json!({"type": "add", "element": serial}),
            (Workload::GCounter, "add") => json!({"type": "add", "delta": below(5)}),
            (Workload::PnCounter, "add") => {
                json!({"type": "add", "delta": below(10).cast_signed() - 5})
            }
            (Workload::LinKv, _) => self.register_request(operation, serial, below),
            (Workload::Kafka, _) => self.log_request(operation, serial, below),
            (Workload::TxnListAppend | Workload::TxnRwRegister, "txn") => {
                self.transaction(serial, below)
            }
            _ => json!({"type": operation}),
        }
    }

    /// Returns the final requests, in order. Every node receives them `settle` after the last fault
    /// and update.
    pub fn final_requests(&self) -> Vec<Json> {
        match self.workload {
            Workload::Broadcast | Workload::GSet | Workload::GCounter | Workload::PnCounter => {
                vec![json!({"type": "read"})]
            }
            // A node may return only the first few messages, so one poll asks for the last.
            Workload::Kafka => {
                let poll = json!({"type": "poll", "offsets": {"0": 0}});
                vec![Fill::All.mark(poll.clone()), Fill::Last.mark(poll)]
            }
            Workload::TxnListAppend | Workload::TxnRwRegister if self.has_final_transactions() => {
                vec![Fill::All.mark(json!({"type": "txn", "txn": [["r", 0]]}))]
            }
            _ => Vec::new(),
        }
    }

    /// Returns the number of keys in a generation.
    pub(crate) fn active_keys(&self) -> u64 {
        // The search for a linearization is exponential in the number of clients on a key.
        let default = if self.workload == Workload::LinKv { self.clients.div_ceil(6) } else { 4 };
        self.key_count.unwrap_or(default).max(1).into()
    }

    /// Returns the first key of the generation that is in use after this many writes.
    fn first_key(&self, writes: u64) -> u64 {
        let default = if self.workload.write_step().is_some() { 16 } else { 64 };
        let retired = writes / u64::from(self.max_writes_per_key.unwrap_or(default).max(1));
        retired - retired % self.active_keys()
    }

    fn register_request(
        &self,
        operation: &str,
        serial: u64,
        below: &mut dyn FnMut(u64) -> u64,
    ) -> Json {
        let key = self.first_key(serial / 2) + below(self.active_keys());
        Fill::Current.mark(match operation {
            "write" => json!({"type": operation, "key": key, "value": below(VALUES)}),
            "cas" => {
                json!({"type": operation, "key": key, "from": below(VALUES), "to": below(VALUES)})
            }
            _ => json!({"type": operation, "key": key}),
        })
    }

    fn log_request(&self, operation: &str, serial: u64, below: &mut dyn FnMut(u64) -> u64) -> Json {
        let first = self.first_key(serial / 2);
        let keys = (first..first + self.active_keys()).map(|key| key.to_string());
        match operation {
            "send" => {
                let key = (first + below(self.active_keys())).to_string();
                Fill::Current.mark(json!({"type": operation, "key": key, "msg": serial}))
            }
            "poll" => {
                let offsets: Json = keys.map(|key| (key, 0)).collect();
                let fill = if below(REWIND) == 0 { Fill::Current } else { Fill::Resume };
                fill.mark(json!({"type": operation, "offsets": offsets}))
            }
            "commit_offsets" => Fill::Resume.mark(json!({"type": operation, "offsets": {}})),
            _ => Fill::Current.mark(json!({"type": operation, "keys": keys.collect::<Json>()})),
        }
    }

    fn transaction(&self, serial: u64, below: &mut dyn FnMut(u64) -> u64) -> Json {
        let longest = u64::from(self.max_txn_length.unwrap_or(4).max(1));
        // A transaction has (longest + 1) / 2 steps on average, and half of them write.
        let first = self.first_key(serial.saturating_mul(longest + 1) / 4);
        let steps = (1..=1 + below(longest)).map(|step| {
            let key = first + below(self.active_keys());
            if below(2) == 0 {
                return json!(["r", key]);
            }
            let value = serial.saturating_mul(longest).saturating_add(step);
            json!([self.workload.write_step(), key, value])
        });
        Fill::Current.mark(json!({"type": "txn", "txn": steps.collect::<Json>()}))
    }
}
