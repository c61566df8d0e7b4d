//! Readers of recorded histories: what they return for each format, and their messages about broken files.

use orrery_check::Clock;
use orrery_check::file::{self, Asked};
use orrery_check::formats::{self, Format, guess, typed};
use orrery_check::record::{ReadError, Record, RecordKind};

fn records(text: &str, format: Option<Format>) -> Result<Vec<Record>, ReadError> {
    formats::read(text.as_bytes(), format)?.collect()
}

/// Returns the records of a text in its guessed format, each as one line.
fn lines(text: &str) -> Vec<String> {
    records(text, None).unwrap().iter().map(line).collect()
}

fn line(record: &Record) -> String {
    let Record { time, process, kind, function, key, value, error, .. } = record;
    let key = key.as_ref().map(|key| format!("{key}=")).unwrap_or_default();
    let error = error.as_ref().map(|error| format!(" ({error})")).unwrap_or_default();
    format!("{time} {process} {} {function} {key}{value}{error}", kind.name())
}

fn error(text: &str) -> String {
    records(text, None).unwrap_err().to_string()
}

#[test]
fn json_lines() {
    let text = r#"{"index": 0, "time": 1000, "type": "invoke", "process": 0, "f": "write", "value": [1, "a", true], "key": "x"}

{"index": 1, "time": 2000, "type": "info", "process": 0, "f": "write", "value": null, "error": ["gone", 7], "node": "n3", "event": 17, "commit": 4}
"#;
    assert_eq!(guess(text.as_bytes()), Some(Format::Jsonl));
    assert_eq!(
        lines(text),
        ["1000 0 invoke write x=[1 a true]", "2000 0 info write nil ([gone 7])"]
    );
    let last = records(text, None).unwrap().pop().unwrap();
    assert_eq!((last.place.line, last.place.column), (3, 1));
    assert_eq!((last.node, last.event, last.commit), (Some(3), Some(17), Some(4)));
}

#[test]
fn entries_without_times_are_counted() {
    let text = "{\"type\": \"invoke\", \"process\": 4, \"f\": \"read\"}\n{\"type\": \"ok\", \"process\": 4, \"f\": \"read\", \"value\": 1}";
    assert_eq!(lines(text), ["0 4 invoke read nil", "1 4 ok read 1"]);
}

#[test]
fn jepsens_edn() {
    let text = r#"; a comment
[{:type :invoke, :f :cas, :value [1 2], :process 3, :time 10 :index 0}
 #_ {:dropped true}
 {:type :info :f :start :process :nemesis :time 11 :value #{"n1" "n2"}}
 #jepsen.history.Op{:type :ok, :f :cas, :value (1 2), :process 3, :time 9, :at #inst "2020"}
 {:type :fail :f "read" :process 4 :value {:x 1N, "y" 2.5} :error [:no-client "refused \"it\""]
  :time 12}] ; the end"#;
    assert_eq!(guess(text.as_bytes()), Some(Format::Edn));
    assert_eq!(
        lines(text),
        [
            "10 3 invoke cas [1 2]",
            // Workers read their clocks early, so the order of the file counts.
            "11 3 ok cas [1 2]",
            "12 4 fail read {y 2.5, x 1} ([no-client refused \"it\"])",
        ]
    );
}

#[test]
fn elles_files_may_lack_almost_everything() {
    let text = "{:index 0 :type :invoke :value [[:append 253 1]]}\n{:type :ok :value [[:append 253 1]]}\n{:type :ok :value [[:r 253 [1]]]}\n";
    let read = records(text, None).unwrap();
    assert_eq!(read[0].process, read[1].process);
    assert_ne!(read[1].process, read[2].process, "nobody knows whose the last result is");
    let json = r#"[{"type":"invoke","value":[["append",253,1]]},{"type":"ok","value":[["append",253,1]]}, {"type":"ok","value":[["r",253,[1]]]}]"#;
    assert_eq!(guess(json.as_bytes()), Some(Format::ElleJson));
    assert_eq!(lines(json), lines(text));

    let twice = "{:type :invoke :value 1}\n{:type :invoke :value 2}";
    assert_eq!(
        error(twice),
        "2:1: a second operation is open and neither names its process: each entry needs a `process`"
    );
}

#[test]
fn logs_with_tabs_or_blanks() {
    let text = "INFO  jepsen.core - Worker 2 starting\nINFO  jepsen.util - 2\t:invoke\t:cas\t[3 0]\r\nINFO  jepsen.util - 2 :fail  :cas [3 0]\nINFO  jepsen.util - :nemesis :info :start nil\nINFO  jepsen.util - 4 :info :write :timed-out\nINFO  jepsen.util - 5\t:info\t:write\t3\t:timed-out\n";
    assert_eq!(guess(text.as_bytes()), Some(Format::EtcdLog));
    assert_eq!(
        lines(text),
        [
            "0 2 invoke cas [3 0]",
            "1 2 fail cas [3 0]",
            "2 4 info write nil (timed-out)",
            "3 5 info write 3 (timed-out)",
        ]
    );
    assert_eq!(
        error("INFO  jepsen.util - 2 :ok :cas [3 0\nINFO"),
        "1:32: the line ends inside this value"
    );
}

#[test]
fn key_value_logs() {
    let text = "{:process 0, :type :invoke, :f :append, :key \"0\", :value \"x 0 0 y\"}\n";
    assert_eq!(guess(text.as_bytes()), Some(Format::KvLog));
    assert_eq!(lines(text), ["0 0 invoke append 0=x 0 0 y"]);
}

#[test]
fn transactions_in_text() {
    let awdit = "w 0 0\nw 1 0\n=====\nr 0 0\n-----\nr 0 1\nr 1 0\n";
    assert_eq!(guess(awdit.as_bytes()), Some(Format::Awdit));
    let expected =
        ["0 0 ok txn [[w 0 0] [w 1 0]]", "1 1 ok txn [[r 0 0]]", "2 1 ok txn [[r 0 1] [r 1 0]]"];
    assert_eq!(lines(awdit), expected);
    let plume = "w(0,0,0,7)\nw(1,0,0,7)\nr(0,0,1,1)\nr(0,1,1,2)\nr(1,0,1,2)\n";
    assert_eq!(guess(plume.as_bytes()), Some(Format::Plume));
    assert_eq!(lines(plume), expected);
    let kinds = records(plume, None).unwrap();
    assert!(kinds.iter().all(|record| record.kind == RecordKind::Ok), "there is no invocation");

    assert_eq!(
        error("w 0 0\n r 0 x\n"),
        "2:2: `w KEY VALUE`, `r KEY VALUE`, `-----` or `=====` is expected here"
    );
}

#[test]
fn keys_of_awdits_text_may_have_names() {
    let text = "w apples 1\n-----\nr apples 1\n";
    assert_eq!(guess(text.as_bytes()), Some(Format::Awdit));
    assert_eq!(lines(text), ["0 0 ok txn [[w apples 1]]", "1 0 ok txn [[r apples 1]]"]);
}

#[test]
fn plumes_keys_are_0_at_first() {
    // Nobody writes 0 to key 1, but somebody writes it to key 2.
    let text = "r(1,0,0,3)\nr(2,0,0,3)\nw(2,0,1,4)\n";
    assert_eq!(lines(text), ["0 0 ok txn [[r 1 nil] [r 2 0]]", "1 1 ok txn [[w 2 0]]"]);
    let mut asked = Asked::about("rw-register");
    asked.options.consistency = Some("strong-session-causal".to_owned());
    let holds =
        |text: &str, asked: &Asked| file::judge(text.as_bytes(), asked).unwrap().report.holds();
    let [fresh, stale] = ["r(1,0,0,1)\n", "w(1,4,0,1)\nr(1,0,0,2)\n"];
    assert!(holds(fresh, &asked) && !holds(stale, &asked));
    asked.options.initial = Some(0.into());
    assert!(holds(fresh, &asked) && !holds(stale, &asked));
}

#[test]
fn plumes_transactions_have_names_in_any_order_and_lines_apart() {
    let text = "w(1,5,0,9)\nr(1,5,1,2)\nw(2,6,0,9)\nw(1,7,0,-1)\nr(1,7,0,-1)\nw(1,8,0,-4)\n";
    assert_eq!(
        lines(text),
        [
            "0 0 ok txn [[w 1 5] [w 2 6]]",
            "1 1 ok txn [[r 1 5]]",
            "2 0 fail txn [[w 1 7]]",
            "3 0 ok txn [[w 1 8]]",
        ]
    );
    assert_eq!(
        error("w(1,5,0,1)\nr(x,5,0,1)"),
        "2:3: `x` is not a whole number, which Plume requires"
    );
}

#[test]
fn a_time_of_minus_one_is_none() {
    let entry = |kind: &str, time: &str| {
        [
            format!("{{\"type\": \"{kind}\", \"process\": 0, \"f\": \"read\", \"time\": {time}}}"),
            format!("{{:type :{kind}, :process 0, :f :read, :time {time}}}"),
        ]
    };
    let read = |times: [&str; 4], format: Format| {
        let entries = ["invoke", "ok", "invoke", "ok"].into_iter().zip(times);
        let is_edn = usize::from(format == Format::Edn);
        let text: Vec<String> =
            entries.map(|(kind, time)| entry(kind, time)[is_edn].clone()).collect();
        let records = records(&text.join("\n"), Some(format)).unwrap();
        let is_counted = records.iter().all(|record| record.clock == Clock::Entries);
        (records.iter().map(|record| record.time).collect::<Vec<_>>(), is_counted)
    };
    for format in [Format::Jsonl, Format::ElleJson, Format::Edn] {
        assert_eq!(read(["-1"; 4], format), (vec![0, 1, 2, 3], true), "{format}");
        // Entries without a time get one between those of their neighbours, in the order of the file.
        assert_eq!(read(["5", "-1", "-1", "9"], format), (vec![5, 6, 7, 9], false), "{format}");
        assert_eq!(read(["5", "-1", "6", "7"], format), (vec![5, 6, 7, 7], false), "{format}");
        assert_eq!(read(["-1", "5", "6", "7"], format), (vec![0, 1, 2, 3], true), "{format}");
    }
}

#[test]
fn in_a_history_of_jepsens_the_order_of_the_file_counts() {
    let text = "\
{:process 0, :type :invoke, :f :write, :value 1, :time 0}
{:process 0, :type :ok, :f :write, :value 1, :time 0}
{:process 1, :type :invoke, :f :read, :value nil, :time 0}
{:process 1, :type :ok, :f :read, :value 2, :time 0}
{:process 2, :type :invoke, :f :write, :value 2, :time 0}
{:process 2, :type :ok, :f :write, :value 2, :time 0}
";
    let judged = file::judge(text.as_bytes(), &Asked::about("register")).unwrap();
    assert!(judged.report.is_violated(), "2 was read before anybody wrote it: {}", judged.report);
}

#[test]
fn whatever_has_no_number_is_a_nemesis() {
    let client = "{:process 0, :type :invoke, :f :read}\n";
    for name in [":nemesis", ":clock-nemesis", "\"killer\"", "nemesis", "[:nemesis 2]", "2.5"] {
        let text = format!("{{:process {name}, :type :info, :f [:bump], :value 3}}\n{client}");
        let mut reader = formats::read(text.as_bytes(), None).unwrap();
        assert_eq!(reader.by_ref().map(|record| record.unwrap().process).collect::<Vec<_>>(), [0]);
        assert_eq!(reader.faults()[0].label, "[bump] 3", "{name}");
    }
    for number in ["\"7\"", "7.0"] {
        let text = format!("{{\"process\": {number}, \"type\": \"ok\", \"time\": 20.0}}");
        assert_eq!(lines(&text), ["20 7 ok  nil"]);
    }
    // Otherwise the operations of this process would be skipped silently.
    assert!(error("web-1\t:invoke\t:read\tnil\n").starts_with("1:1: the process of a client is"));
    assert_eq!(
        error("{:type :invoke, :process :web-1, :f :read}"),
        "1:26: the process of a client is a whole number: only a nemesis has a name, and all its \
         entries are `info`"
    );
}

#[test]
fn jepsens_history_txt() {
    let text = "\
:clock-nemesis\t:info\t:bump\t{\"n1\" 3}
0\t:invoke\t:cas\t[1 2]
0\t:fail\t:cas\t[1 2]
1\t:invoke\t:read\tnil
1\t:ok\t:read\t:a
0\t:invoke\t:write\t3
0\t:info\t:write\t3\t[:refused no - answer (in 5s]
";
    assert_eq!(guess(text.as_bytes()), Some(Format::EtcdLog));
    let read = lines(text);
    assert_eq!(read[3], "3 1 ok read a", "a keyword is a value");
    assert_eq!(read[5], "5 0 info write 3 ([:refused no - answer (in 5s])");
    let mut reader = formats::read(text.as_bytes(), None).unwrap();
    assert_eq!(reader.by_ref().count(), 6);
    assert_eq!(reader.faults().len(), 1);

    // A failed operation did not take effect, for whatever reason. In a log of Porcupine, the value differed.
    let refused = "0\t:invoke\t:write\t1\n0\t:ok\t:write\t1\n0\t:invoke\t:cas\t[1 2]\n0\t:fail\t:cas\t[1 2]\n";
    let logged = refused.replace("0\t:", "INFO  jepsen.util - 0\t:");
    let holds = |text: &str| {
        file::judge(text.as_bytes(), &Asked::about("cas-register")).unwrap().report.holds()
    };
    assert_eq!([refused, &logged].map(holds), [true, false]);
}

#[test]
fn how_a_file_was_saved_changes_nothing() {
    let files = [
        "{\"type\": \"invoke\", \"process\": 0, \"f\": \"read\"}\n\n{\"type\": \"ok\", \"process\": 0, \"f\": \"read\", \"value\": \"é\"}\n",
        "; a comment\n{:type :ok, :process 0, :f :read, :value \"a\nb\"}\n",
        "[{\"type\":\"ok\",\"value\":[[\"r\",1,[2]]]}]\n",
        "0\t:invoke\t:read\tnil\n0\t:ok\t:read\t1\n",
        "w 0 1\n-----\nr 0 1\n=====\nr 0 1\n",
        "w(0,1,0,1)\nr(0,1,1,2)\n",
    ];
    for text in files {
        let expected = records(text, None).unwrap();
        for ends in ["\n", "\r\n", "\r"] {
            let saved = format!("\u{feff}{}", text.replace('\n', ends));
            let units: Vec<u16> = saved.encode_utf16().collect();
            let little = units.iter().flat_map(|unit| unit.to_le_bytes()).collect();
            let big = units.iter().flat_map(|unit| unit.to_be_bytes()).collect();
            for bytes in [saved.into_bytes(), little, big] {
                let read: Result<Vec<Record>, _> =
                    formats::read(&*bytes, None).and_then(Iterator::collect);
                assert_eq!(read.as_ref(), Ok(&expected), "{text:?} with {ends:?}");
            }
        }
    }
    let unmarked: Vec<u8> = files[0].encode_utf16().flat_map(u16::to_le_bytes).collect();
    let error = formats::read(&*unmarked, None).err().unwrap();
    assert_eq!(
        error.to_string(),
        "1:2: this is not text in UTF-8: save the file as UTF-8, or decompress it if it is compressed"
    );
}

#[test]
fn what_begins_like_a_value_and_is_none_is_refused() {
    for (text, expected) in [
        ("{x 0, y 0", "`{x 0, y 0` begins like a map, and its end is missing"),
        (
            "{x 0, y}",
            "`{x 0, y}` begins like a map, and at character 8, the value of the key before is expected here",
        ),
        (
            "{x: 0}",
            "`{x: 0}` begins like a map, and at character 2, `x:` is not a name: the colon comes first",
        ),
        (
            "{x=0 y=0}",
            "`{x=0 y=0}` begins like a map, and `x=0` is one word: a map is written {x 0, y 0}",
        ),
        ("{x 0}}", "`{x 0}}` begins like a map, and text follows its end"),
        ("[1 2", "`[1 2` begins like a list, and its end is missing"),
        ("\"a", "`\"a` begins like a text in quotes, and its end is missing"),
        ("'0'", "`'0'` begins like a text in quotes, and EDN and JSON have double quotes"),
    ] {
        assert_eq!(typed(text), Err(expected.to_owned()));
    }
    for (text, expected) in [("a b", "a b"), ("12x", "12x"), ("", ""), ("\"{\"", "{")] {
        assert_eq!(typed(text), Ok(expected.into()));
    }
}

#[test]
fn an_operation_without_a_name_is_told_so() {
    let text = "{\"type\": \"invoke\", \"process\": 0, \"op\": \"write\", \"value\": 1}";
    for model in ["register", "set", "queue", "causal", "bank"] {
        let error = file::judge(text.as_bytes(), &Asked::about(model)).unwrap_err().to_string();
        let expected = "1:1: this entry has no `f`, the name of the operation, such as `read`";
        assert_eq!(error, expected, "{model}");
    }
}

#[test]
fn what_stands_in_a_file_steers_no_terminal_and_is_not_repeated_at_length() {
    let escape = error("{:type \"\u{1b}[2J\u{9b}31m\"}");
    assert!(escape.contains("`\\u{1b}[2J\\u{9b}31m` is not an entry type"), "{escape}");
    let long = error(&format!("{{\"type\": \"{}\"}}", "é".repeat(100_000)));
    assert!(long.len() < 1_200 && long.ends_with("it is one of invoke, ok, fail, info"), "{long}");
}

#[test]
fn a_file_of_nothing_is_an_error() {
    let nothing = "there is no operation here, so there is nothing to judge: is it the right file and format?";
    assert_eq!(error(""), format!("1:1: {nothing}"));
    assert_eq!(error("[]\n"), format!("1:1: {nothing}"));
    assert_eq!(error("; only a comment"), format!("1:1: {nothing}"));
    assert_eq!(error("{:process :nemesis :type :info}\n"), format!("1:1: {nothing}"));
    for format in Format::ALL {
        let error = records("\n\n", Some(format)).unwrap_err();
        assert_eq!(error.message, nothing, "{format}");
    }
    assert_eq!(
        error("\x1f\u{8b}\0"),
        "1:3: this is not text in UTF-8: save the file as UTF-8, or decompress it if it is compressed"
    );
    assert!(
        error("Hello, world")
            .starts_with("1:1: the format is not recognised; the known formats are jsonl, edn")
    );
}

#[test]
fn errors_say_where_and_what_would_be_right() {
    for (text, expected) in [
        ("{\"type\": \"invoke\",\n \"process\": x}", "2:13: a value is expected here"),
        (
            "{\"type\": \"did\"}",
            "1:10: `did` is not an entry type: it is one of invoke, ok, fail, info",
        ),
        ("{\"process\": 1}", "1:1: this entry has no `type`: it is one of invoke, ok, fail, info"),
        ("{\"type\": \"ok\", \"process\": -1}", "1:27: processes are numbered from 0"),
        (
            "{\"type\": \"ok\", \"process\": 1, \"time\": 1.5}",
            "1:38: `time` is nanoseconds, a whole number from 0, not `1.5`",
        ),
        ("{\"type\": \"ok\", \"é\": 1, \"f\": 3}", "1:29: `f` names the operation, such as `read`"),
        ("{\"type\": \"ok\", \"type\": \"ok\"}", "1:24: this entry has a second `type`"),
        ("{\"type\": \"ok\" \"process\": 1}", "1:15: `,` or `}` is expected here"),
        (
            "{\"type\": \"ok\"}",
            "1:1: this entry has no `process`, the number of a client (which `elle-json` files may leave out)",
        ),
        (
            "{\"type\": \"ok\", \"process\": 1",
            "1:1: the file ends inside what starts here: is it cut off?",
        ),
        ("[{\"type\": \"ok\"}", "1:16: the file ends before the `]` of its list: is it cut off?"),
        ("[{\"type\": \"ok\"} {}]", "1:17: `,` or `]` is expected here"),
        ("[{:type :ok}] 1", "1:15: unexpected text after the list of entries"),
        ("{:type :ok :value [1 2}}", "1:23: `]` is expected here"),
        (
            "{:type :ok :time 1}\n{:type :ok}",
            "2:1: this entry has no `time`: give every entry a `time`, or none",
        ),
        ("{:type :ok :value 12x}", "1:19: `12x` is not a number"),
    ] {
        assert_eq!(error(text), expected, "{text}");
    }
    let deep = format!("{{:type :ok :value {}", "[".repeat(200));
    assert_eq!(error(&deep), "1:119: values nest deeper than 100 here");
}
