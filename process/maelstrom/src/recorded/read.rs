//! Turns the operations that Maelstrom's clients have recorded back into requests and replies.

use std::collections::BTreeMap;

use orrery_check::Clock;
use orrery_check::formats::Reader;
use orrery_check::record::{ReadError, Record, RecordKind, Value};
use serde_json::json;

use crate::json::kind;
use crate::{Json, Moment, Operation, Outcome, Test, Workload};

use super::kafka::Consumers;

pub(super) struct Recorded {
    pub(super) operations: Vec<Operation>,
    pub(super) clock: Clock,
    /// The time of the first invocation that is marked as final.
    pub(super) first_final: Option<u64>,
    /// Whether a poll has succeeded whose messages are not in the file. Maelstrom records its final polls so.
    pub(super) omits_polls: bool,
    /// By process: the index of its open operation.
    open: BTreeMap<u64, usize>,
    consumers: Consumers,
}

pub(super) fn read(records: &mut Reader<'_>, test: &Test) -> Result<Recorded, ReadError> {
    let mut recorded = Recorded {
        operations: Vec::new(),
        clock: Clock::Nanoseconds,
        first_final: None,
        omits_polls: false,
        open: BTreeMap::new(),
        consumers: Consumers::default(),
    };
    let mut position = 0;
    while let Some(record) = records.next().transpose()? {
        if test.workload == Workload::Kafka && matches!(&*record.function, "assign" | "crash") {
            recorded.consumers.reassign(&record, records.has_flag("seek-to-beginning?"));
            continue;
        }
        let moment = Moment { time: record.time, event: position as u64, position };
        position += 1;
        recorded.clock = record.clock;
        let index = match record.kind {
            RecordKind::Invoke => recorded.invoke(test, &record, moment),
            _ => recorded.end(test.workload, &record, moment),
        };
        let index = index.map_err(|why| ReadError::new(record.place, why))?;
        if records.has_flag("final?") {
            let time = recorded.operations[index].invoked.time;
            recorded.first_final = Some(time.min(recorded.first_final.unwrap_or(time)));
        }
    }
    Ok(recorded)
}

impl Recorded {
    /// Adds an operation, and returns its index.
    fn invoke(&mut self, test: &Test, record: &Record, invoked: Moment) -> Result<usize, String> {
        let process = record.process;
        let client = u32::try_from(process)
            .map_err(|_| "this entry needs a `process`, the number of a client")?;
        let request = request(test.workload, &record.function, &to_json(&record.value));
        test.check_request(&request)?;
        let index = self.operations.len();
        if self.open.insert(process, index).is_some() {
            return Err(format!("p{process} invokes an operation while its last one is open"));
        }
        self.operations.push(Operation {
            client,
            node: None,
            request: request.into(),
            invoked,
            ended: None,
            outcome: Outcome::Unknown,
        });
        Ok(index)
    }

    /// Ends the open operation of a process, and returns its index.
    fn end(&mut self, workload: Workload, record: &Record, ended: Moment) -> Result<usize, String> {
        let Record { process, function, .. } = record;
        let open = self.open.remove(process);
        let Some(index) = open.filter(|&index| kind(&self.operations[index].request) == function)
        else {
            return Err(format!(
                "p{process} has no open `{function}`: an `invoke` must come first"
            ));
        };
        let operation = &mut self.operations[index];
        operation.ended = Some(ended);
        operation.outcome = match record.kind {
            RecordKind::Ok => match reply(workload, function, to_json(&record.value)) {
                Some(reply) => Outcome::Ok(reply.into()),
                None => Outcome::Unknown,
            },
            RecordKind::Fail => Outcome::Fail,
            RecordKind::Info | RecordKind::Invoke => Outcome::Unknown,
        };
        if function == "poll" {
            self.omits_polls |= record.kind == RecordKind::Ok && !operation.is_ok();
            self.consumers.complete_poll(*process, operation);
        }
        Ok(index)
    }
}

fn request(workload: Workload, function: &str, value: &Json) -> Json {
    let mut request = match (function, workload) {
        ("echo", _) => json!({"echo": value}),
        ("broadcast", _) => json!({"message": value}),
        ("add", Workload::GSet) => json!({"element": value}),
        ("add", _) => json!({"delta": value}),
        // The value is `[[:send key message]]`.
        ("send", _) => match &value[0][1] {
            Json::Number(key) => json!({"key": key.to_string(), "msg": value[0][2]}),
            key => json!({"key": key, "msg": value[0][2]}),
        },
        ("poll", _) => json!({"offsets": {}}),
        _ => json!({}),
    };
    request["type"] = function.into();
    request
}

/// Returns the reply that an `ok` stands for, or `None` if the file does not show it.
fn reply(workload: Workload, function: &str, mut value: Json) -> Option<Json> {
    if value.is_null() && matches!(workload, Workload::Broadcast | Workload::GSet) {
        // Maelstrom accepts null as an empty list.
        value = json!([]);
    }
    let mut reply = match (function, workload) {
        ("echo", _) => json!({"echo": value.get("echo").unwrap_or(&value)}),
        ("generate", _) => json!({"id": value}),
        ("read", Workload::Broadcast) => json!({"messages": value}),
        ("read", _) => json!({"value": value}),
        // The value is `[[:send key [offset message]]]`.
        ("send", _) => json!({"offset": value[0][2][0]}),
        // The value is `[[:poll {key [[offset message] ..]}]]`.
        ("poll", _) => {
            let mut logs = value[0].get(1)?.clone();
            for log in logs.as_object_mut()?.values_mut().filter(|log| log.is_null()) {
                *log = json!([]);
            }
            json!({"msgs": logs})
        }
        _ => json!({}),
    };
    reply["type"] = format!("{function}_ok").into();
    Some(reply)
}

fn to_json(value: &Value) -> Json {
    match value {
        Value::Nil => Json::Null,
        Value::Bool(value) => json!(value),
        Value::Int(number) => json!(number),
        // JSON has no ratios such as 1/3, so these stay texts.
        Value::Number(number) => crate::numbers::parse(number).unwrap_or_else(|_| json!(number)),
        Value::Text(text) | Value::Keyword(text) => json!(text),
        Value::List(list) => list.iter().map(to_json).collect(),
        Value::Map(entries) => {
            entries.iter().map(|(key, value)| (key.to_string(), to_json(value))).collect()
        }
    }
}
