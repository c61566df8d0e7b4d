//! Properties of the readers of histories: they read back what was written, and no input makes them panic.

use std::fmt::Write as _;
use std::io::Read;

use proptest::prelude::*;

use orrery_check::Clock;
use orrery_check::formats::{self, Format, MAX_FORM_BYTES, write_edn, write_jsonl};
use orrery_check::record::{Place, ReadError, Record, RecordKind, Value};

use crate::entries::entry;

/// Returns a value. It has keywords, and maps with keys other than text, only if the format supports them.
fn value(is_edn: bool) -> impl Strategy<Value = Value> {
    let text = prop_oneof!["[a-z]{0,4}", "[ -~]{0,6}", any::<String>()].prop_map(Value::Text);
    let leaf = prop_oneof![
        Just(Value::Nil),
        any::<bool>().prop_map(Value::Bool),
        any::<i64>().prop_map(Value::Int),
        text,
        "[a-z][a-z0-9-]{0,5}".prop_map(move |name| {
            if is_edn { Value::Keyword(name) } else { Value::Text(name) }
        }),
    ];
    leaf.prop_recursive(3, 12, 4, move |inner| {
        let key = if is_edn {
            inner.clone().boxed()
        } else {
            any::<String>().prop_map(Value::Text).boxed()
        };
        prop_oneof![
            prop::collection::vec(inner.clone(), 0..4).prop_map(Value::List),
            prop::collection::vec((key, inner), 0..3).prop_map(|mut entries| {
                // The readers sort the entries of a map.
                entries.sort();
                Value::Map(entries)
            }),
        ]
    })
}

fn record(is_edn: bool) -> impl Strategy<Value = Record> {
    let kinds = [RecordKind::Invoke, RecordKind::Ok, RecordKind::Fail, RecordKind::Info];
    let key = prop::option::of(value(is_edn).prop_filter("no key", |key| !key.is_nil()));
    let numbers = (
        prop::option::of(any::<u32>()),
        prop::option::of(0..1u64 << 62),
        prop::option::of(0..1u64 << 62),
    );
    let error = prop::option::of(any::<String>());
    let function = prop_oneof!["[a-z]{1,6}", any::<String>()];
    let what = (0..1u64 << 40, prop::sample::select(kinds.to_vec()), function);
    (what, key, value(is_edn), numbers, error).prop_map(
        |((process, kind, function), key, value, (node, event, commit), error)| Record {
            place: Place { line: 1, column: 1 },
            process,
            kind,
            function,
            key,
            value,
            time: 0,
            clock: Clock::Nanoseconds,
            node,
            event,
            commit,
            error,
        },
    )
}

/// Returns records with times that never go back. Their places are those in a file with one record per line.
fn history(is_edn: bool) -> impl Strategy<Value = Vec<Record>> {
    // In EDN the order of the file counts, so the reader moves equal times apart.
    let shortest_step = u64::from(is_edn);
    prop::collection::vec((record(is_edn), shortest_step..1_000), 1..6).prop_map(|steps| {
        let mut time = 0;
        let number = |(index, (mut record, step)): (usize, (Record, u64))| {
            time += step;
            record.time = time;
            record.place.line = index as u32 + 1;
            record
        };
        steps.into_iter().enumerate().map(number).collect()
    })
}

/// Checks that the format is guessed from the content, and that the reader returns what was
/// written, except for places.
fn is_read_back(text: &str, format: Format, records: &[Record]) -> Result<(), TestCaseError> {
    prop_assert_eq!(formats::guess(text.as_bytes()), Some(format), "{}", text);
    let mut read = read(text.as_bytes(), None).unwrap();
    prop_assert_eq!(read.len(), records.len(), "{}", text);
    for (read, record) in read.iter_mut().zip(records) {
        read.place = record.place;
    }
    prop_assert_eq!(&*read, records, "{}", text);
    Ok(())
}

/// Returns entries as in the logs of other tools: without times, and with these functions.
fn log(
    functions: &'static [&'static str],
    key: impl Strategy<Value = Option<Value>>,
    value: impl Strategy<Value = Value>,
    error: impl Strategy<Value = Option<String>>,
) -> impl Strategy<Value = Vec<Record>> {
    let kinds = [RecordKind::Invoke, RecordKind::Ok, RecordKind::Fail, RecordKind::Info];
    let who = (0..99u64, prop::sample::select(kinds.to_vec()), prop::sample::select(functions));
    prop::collection::vec((who, key, value, error), 1..6).prop_map(|entries| {
        let record = |(time, ((process, kind, function), key, value, error))| Record {
            key,
            error,
            ..entry(time, process, kind, function, value)
        };
        (0..).zip(entries).map(record).collect()
    })
}

fn json(value: &Value) -> String {
    let quoted = |text: &str| serde_json::Value::from(text).to_string();
    match value {
        Value::Nil => "null".to_owned(),
        Value::Bool(_) | Value::Int(_) | Value::Number(_) => value.to_string(),
        Value::Text(text) | Value::Keyword(text) => quoted(text),
        Value::List(list) => {
            format!("[{}]", list.iter().map(json).collect::<Vec<_>>().join(","))
        }
        Value::Map(entries) => {
            let entry = |(key, value): &(Value, Value)| format!("{}:{}", json(key), json(value));
            format!("{{{}}}", entries.iter().map(entry).collect::<Vec<_>>().join(","))
        }
    }
}

/// Formats a history as Elle's tests do: as an array of objects.
fn elle_json(records: &[Record]) -> String {
    let object = |record: &Record| {
        let Record { process, kind, function, key, value, time, error, .. } = record;
        let function = json(&function.as_str().into());
        let mut text = format!("{{\"type\":\"{}\",\"process\":{process}", kind.name());
        write!(text, ",\"f\":{function},\"value\":{},\"time\":{time}", json(value)).unwrap();
        for (name, number) in [("event", record.event), ("commit", record.commit)] {
            if let Some(number) = number {
                write!(text, ",\"{name}\":{number}").unwrap();
            }
        }
        if let Some(node) = record.node {
            write!(text, ",\"node\":\"n{node}\"").unwrap();
        }
        let error = error.as_ref().map(|error| Value::Text(error.clone()));
        for (name, value) in [("key", key), ("error", &error)] {
            if let Some(value) = value {
                write!(text, ",\"{name}\":{}", json(value)).unwrap();
            }
        }
        text + "}"
    };
    format!("[{}]", records.iter().map(object).collect::<Vec<_>>().join(","))
}

/// Formats the history of a store as Porcupine's test data does.
fn kv_log(records: &[Record]) -> String {
    let line = |Record { process, kind, function, key, value, .. }: &Record| {
        let (kind, key) = (kind.name(), json(key.as_ref().unwrap()));
        let value = if value.is_nil() { "nil".to_owned() } else { json(value) };
        format!(
            "{{:process {process}, :type :{kind}, :f :{function}, :key {key}, :value {value}}}\n"
        )
    };
    records.iter().map(line).collect()
}

/// Formats a history as Jepsen's log, with other lines between the entries.
fn etcd_log(records: &[Record]) -> String {
    let line = |Record { process, kind, function, value, error, .. }: &Record| {
        let error = error.as_ref().map(|error| format!("\t:{error}")).unwrap_or_default();
        let kind = kind.name();
        format!(
            "INFO  jepsen.util - {process}\t:{kind}\t:{function}\t{value}{error}\n\
             INFO  jepsen.core - Worker {process} goes on\n"
        )
    };
    records.iter().map(line).collect()
}

/// Transactions: how much the numbers of the session and of the transaction grow before it, and its steps.
type Transactions = Vec<(u64, u64, Vec<(bool, i64, Option<i64>)>)>;

fn transactions() -> impl Strategy<Value = Transactions> {
    let steps = prop::collection::vec((any::<bool>(), any::<i64>(), any::<Option<i64>>()), 1..4);
    prop::collection::vec((0..3u64, 1..9u64, steps), 1..6)
}

fn transaction(time: u64, session: u64, steps: &[(bool, i64, Option<i64>)]) -> Record {
    let step = |&(is_write, key, value): &(bool, i64, Option<i64>)| {
        let function = Value::Keyword(if is_write { "w" } else { "r" }.to_owned());
        Value::List(vec![function, key.into(), value.map_or(Value::Nil, Value::Int)])
    };
    let steps = Value::List(steps.iter().map(step).collect());
    entry(time, session, RecordKind::Ok, "txn", steps)
}

/// Returns the function, the key and the value of a step, as text.
fn words(&(is_write, key, value): &(bool, i64, Option<i64>)) -> (&'static str, i64, String) {
    let value = value.map_or("null".to_owned(), |value| value.to_string());
    (if is_write { "w" } else { "r" }, key, value)
}

fn read(bytes: &[u8], format: Option<Format>) -> Result<Vec<Record>, ReadError> {
    formats::read(bytes, format)?.collect()
}

/// Reads to the end in every format. For any input, an error has a place, and nothing follows it.
fn survives(bytes: &[u8]) -> Result<(), TestCaseError> {
    for format in Format::ALL.into_iter().map(Some).chain([None]) {
        let Ok(mut records) = formats::read(bytes, format) else { continue };
        let failed = records.by_ref().find_map(Result::err);
        if let Some(error) = failed {
            prop_assert!(
                error.place.line > 0 && error.place.column > 0 && !error.message.is_empty()
            );
        }
        prop_assert!(records.next().is_none());
    }
    Ok(())
}

/// Files of various formats, which the tests damage.
const SEEDS: [&str; 6] = [
    "{\"time\": 1, \"type\": \"invoke\", \"process\": 0, \"f\": \"cas\", \"value\": [1, {\"a\": \"\\u00e9\\n\"}], \"key\": \"x\"}\n{\"time\": 2, \"type\": \"ok\", \"process\": 0, \"f\": \"cas\", \"value\": null}\n",
    "; note\n[{:type :invoke, :f :txn, :value [[:append 1 2] [:r #{3} \"\\\"\"]], :process 3} #_ [x] {:type :ok :f :txn :value (nil 2.5 \\a 1/2) :process 3, :error #inst \"2020\"}]",
    "INFO  jepsen.util - 2\t:invoke\t:cas\t[3 0]\nINFO  jepsen.util - 2 :info :cas :timed-out\n",
    "[{\"type\":\"invoke\",\"value\":[[\"append\",253,1]]},{\"type\":\"ok\",\"value\":[[\"append\",253,1]]}]",
    "w 0 0\n-----\nr 0 0\nw 1 -5\n=====\nr 1 nil\n",
    "w(0,0,0,0)\nr(1,null,1,1)\nr(0,0,1,2)\n",
];

proptest! {
    #[test]
    fn what_is_written_as_json_lines_is_read_back(records in history(false)) {
        let mut bytes = Vec::new();
        write_jsonl(&records, &mut bytes).unwrap();
        prop_assert_eq!(read(&bytes, None).unwrap(), records);
    }

    #[test]
    fn what_is_written_as_edn_is_read_back(records in history(true)) {
        let mut bytes = Vec::new();
        write_edn(&records, &mut bytes).unwrap();
        prop_assert_eq!(read(&bytes, Some(Format::Edn)).unwrap(), records);
    }

    #[test]
    fn elles_json_is_read_back(mut records in history(false)) {
        // In this format the order of the file counts, so the reader moves equal times apart.
        for (record, later) in records.iter_mut().zip(0..) {
            record.time += later;
        }
        is_read_back(&elle_json(&records), Format::ElleJson, &records)?;
    }

    #[test]
    fn key_value_logs_are_read_back(records in log(
        &["get", "put", "append"],
        "[a-z0-9]{1,3}".prop_map(|key| Some(Value::Text(key))),
        prop_oneof![Just(Value::Nil), "[ -~]{0,8}".prop_map(Value::Text)],
        Just(None),
    )) {
        is_read_back(&kv_log(&records), Format::KvLog, &records)?;
    }

    #[test]
    fn jepsens_logs_are_read_back(records in log(
        &["read", "write", "cas"],
        Just(None),
        prop_oneof![
            Just(Value::Nil),
            any::<i64>().prop_map(Value::Int),
            any::<(i64, i64)>().prop_map(|(a, b)| Value::List(vec![a.into(), b.into()])),
        ],
        prop::option::of("[a-z]{1,5}(-[a-z]{1,5})?"),
    )) {
        is_read_back(&etcd_log(&records), Format::EtcdLog, &records)?;
    }

    #[test]
    fn awdits_text_is_read_back(transactions in transactions()) {
        let (mut text, mut records, mut session) = (String::new(), Vec::new(), 0);
        for (time, (later, _, steps)) in (0..).zip(&transactions) {
            // A session may be empty, but the file must begin with a step.
            for _ in 0..if time == 0 { 0 } else { *later } {
                text.push_str("=====\n");
                session += 1;
            }
            for (function, key, value) in steps.iter().map(words) {
                writeln!(text, "{function} {key} {value}").unwrap();
            }
            text.push_str("-----\n");
            records.push(transaction(time, session, steps));
        }
        is_read_back(&text, Format::Awdit, &records)?;
    }

    #[test]
    fn plumes_text_is_read_back(transactions in transactions()) {
        let (mut text, mut records, mut number) = (String::new(), Vec::new(), 0);
        for (time, (session, later, steps)) in (0..).zip(&transactions) {
            number += later;
            for (function, key, value) in steps.iter().map(words) {
                writeln!(text, "{function}({key},{value},{session},{number})").unwrap();
            }
            records.push(transaction(time, *session, steps));
        }
        is_read_back(&text, Format::Plume, &records)?;
    }

    #[test]
    fn arbitrary_bytes_are_survived(bytes in prop::collection::vec(any::<u8>(), 0..200)) {
        survives(&bytes)?;
    }

    #[test]
    fn arbitrary_signs_are_survived(text in "[\\[\\](){}:;,#_^\"\\\\ \t\nrw=\\-0-9a-f.N/é]{0,80}") {
        survives(text.as_bytes())?;
    }

    #[test]
    fn damaged_files_are_survived(
        seed in prop::sample::select(SEEDS.to_vec()),
        damage in prop::collection::vec((any::<prop::sample::Index>(), any::<u8>(), 0..4u8), 1..4),
    ) {
        let mut bytes = seed.as_bytes().to_vec();
        for (at, byte, how) in damage {
            let at = at.index(bytes.len().max(1));
            match how {
                0 => bytes.truncate(at),
                1 => bytes.insert(at.min(bytes.len()), byte),
                _ if bytes.is_empty() => {}
                2 => bytes[at] = byte,
                _ => drop(bytes.remove(at)),
            }
        }
        survives(&bytes)?;
    }
}

/// Yields the same text repeatedly, in pieces of odd sizes, and never holds more than this text.
struct Endless {
    head: &'static [u8],
    text: &'static [u8],
    at: usize,
    left: u64,
}

impl Read for Endless {
    fn read(&mut self, buffer: &mut [u8]) -> std::io::Result<usize> {
        let source = if self.head.is_empty() { &self.text[self.at..] } else { self.head };
        let length = source.len().min(buffer.len()).min(777).min(self.left as usize);
        buffer[..length].copy_from_slice(&source[..length]);
        self.left -= length as u64;
        if self.head.is_empty() {
            self.at = (self.at + length) % self.text.len();
        } else {
            self.head = &self.head[length..];
        }
        Ok(length)
    }
}

#[test]
fn a_large_file_is_read_as_a_stream() {
    // A reader that kept its input would be as large as the file.
    stream(crate::sample(500_000, 200_000_000));
}

fn stream(bytes: u64) {
    let jsonl = b"{\"type\": \"ok\", \"process\": 1, \"f\": \"read\", \"value\": [1, 2, 3, 4, 5, 6, 7, 8]}\n";
    let edn = b" {:type :ok, :f :read, :value [1 2 3 4 5 6 7 8]}\n";
    for (head, text) in [(&b""[..], &jsonl[..]), (b"[", edn)] {
        let left = bytes / text.len() as u64 * text.len() as u64 + head.len() as u64;
        let mut records = formats::read(Endless { head, text, at: 0, left }, None).unwrap();
        let read = records.by_ref().take_while(Result::is_ok).count() as u64;
        assert_eq!(read, bytes / text.len() as u64);
    }
}

#[test]
fn what_is_too_long_is_refused() {
    let endless = Endless { head: b"{\"type\": \"", text: b"long ", at: 0, left: u64::MAX };
    let error = formats::read(endless, None).unwrap().next().unwrap().unwrap_err();
    let limit = MAX_FORM_BYTES >> 20;
    let expected = format!(
        "1:1: what starts here is longer than {limit} MiB: that is too long for one operation"
    );
    assert_eq!(error.to_string(), expected);
}
