//! The sentences that explain violations in recorded histories: which operation they name, and what kind of value.

use orrery_check::file::{self, Asked, Judged};
use std::fmt::Write as _;

/// Judges operations that follow each other, such as `write 1` or `read null 2`: function,
/// argument and result, in JSON. A line that ends in `info` or `fail` has no result.
fn judge(model: &str, lines: &[&str]) -> Judged {
    examine(model, lines).0
}

fn examine(model: &str, lines: &[&str]) -> (Judged, Vec<orrery_check::Fact>) {
    let mut text = String::new();
    for (process, line) in lines.iter().enumerate() {
        let (function, values) = line.split_once(' ').unwrap();
        let (asked, answer) = values.split_once(' ').unwrap_or((values, values));
        let (kind, answer) =
            if ["info", "fail"].contains(&answer) { (answer, "null") } else { ("ok", answer) };
        for (kind, value) in [("invoke", asked), (kind, answer)] {
            writeln!(
                text,
                r#"{{"type": "{kind}", "process": {process}, "f": "{function}", "key": "k", "value": {value}}}"#
            )
            .unwrap();
        }
    }
    file::examine(text.as_bytes(), &Asked::about(model)).unwrap()
}

/// Returns the sentence of a violation, and the operations shown.
fn explained(model: &str, lines: &[&str]) -> (String, Vec<String>) {
    let judged = judge(model, lines);
    let orrery_check::Finding::Violated(explanation) = judged.report.finding else {
        panic!("{model}: {}", judged.report)
    };
    assert!(explanation.is_minimal);
    let window = explanation.window.into_iter().map(|operation| operation.description).collect();
    (explanation.sentence, window)
}

#[test]
fn text_is_told_from_numbers() {
    for (model, written, read) in [
        ("register", "write 1", "read null \"1\""),
        ("cas-register", "write 1", "cas [\"1\",2]"),
        ("set", "add 1", "read null [\"1\"]"),
        ("queue", "enqueue 1", "dequeue null \"1\""),
        ("stack", "push 1", "pop null \"1\""),
        ("bag", "put 1", "take null \"1\""),
    ] {
        let (sentence, window) = explained(model, &[written, read]);
        assert!(window.iter().any(|operation| operation.contains("\"1\"")), "{window:?}");
        let told = "The response has the text \"1\", where others have the number 1.";
        assert!(sentence.ends_with(told), "{model}: {sentence}");
    }
    let (sentence, _) = explained("register", &["write \"1\"", "read null 1"]);
    assert!(sentence.ends_with("the number 1, where others have the text \"1\"."), "{sentence}");
    let (sentence, _) = explained("register", &["write 1", "read null 2"]);
    assert!(!sentence.contains("others have"), "{sentence}");
}

#[test]
fn nothing_can_be_compared_and_read() {
    let swapped: [&[&str]; 4] = [
        &["read null", "cas [null,5]", "read null 5"],
        &["cas [null,5] false", "read null"],
        &["cas [null,5]", "cas [null,6] false", "cas [5,7]", "read null 7"],
        &["cas [null,5] info", "read null", "read null 5"],
    ];
    for model in ["cas-register", "kv"] {
        let verdicts = swapped.map(|lines| judge(model, lines).verdict().to_owned());
        assert_eq!(verdicts, ["holds", "violated", "holds", "holds"], "{model}");
        let twice = judge(model, &["cas [null,5]", "cas [null,6]"]);
        assert_eq!(twice.verdict(), "violated");
    }
    assert_eq!(judge("cas-register", &["write 1", "cas [1,null]", "read null"]).verdict(), "holds");
}

#[test]
fn a_stale_read_names_what_overwrote_its_value() {
    for (model, first, second, read) in [
        ("register", "write 21", "write 22", "read null 21"),
        ("cas-register", "write 21", "cas [21,22]", "read null 21"),
        ("kv", "put 21", "put 22", "get null 21"),
        ("set", "add 1", "remove 1", "contains 1 true"),
        (
            "multi-register",
            "txn [[\"w\",\"x\",1]]",
            "txn [[\"w\",\"x\",2]]",
            "txn [[\"r\",\"x\",1]]",
        ),
    ] {
        for count in [1, 2, 11, 40] {
            let mut lines = vec![first; count];
            lines.extend([second, read]);
            let (sentence, window) = explained(model, &lines);
            assert_eq!(window.len(), 3, "{model}, {count}: {window:?}");
            assert!(
                sentence.contains(&format!("was invoked after p{count} ")),
                "{model}: {sentence}"
            );
        }
    }
}

#[test]
fn what_did_nothing_is_not_to_blame() {
    for (model, lines) in [
        ("cas-register", ["read null 31", "cas [32,31] false"]),
        ("cas-register", ["cas [32,31] false", "read null 31"]),
        ("kv", ["get null \"31\"", "cas [\"32\",\"31\"] false"]),
        ("set", ["contains 1 true", "remove 1 false"]),
        ("set", ["read null [1]", "add 1 false"]),
    ] {
        let (sentence, _) = explained(model, &lines);
        assert!(!sentence.contains("shows the effect"), "{model}: {sentence}");
    }
}

#[test]
fn the_values_of_a_store_are_text_unless_a_number_is_put() {
    for lines in [
        ["put \"a\"", "get null \"a\""],
        ["append 1", "get null \"1\""],
        ["append \"ab\"", "get null \"ab\""],
    ] {
        assert_eq!(judge("kv", &lines).verdict(), "holds", "{lines:?}");
    }
    assert_eq!(judge("kv", &["put 1", "get null \"1\""]).verdict(), "violated");
}

/// Each of these operations may have taken effect before any of the others, or never.
#[test]
#[ignore = "needs an optimised build"]
fn what_nobody_saw_need_not_have_happened() {
    let many = |line: &str| (0..16).map(|n| line.replace('#', &n.to_string())).collect::<Vec<_>>();
    for (model, unseen, right, wrong) in [
        ("kv", "append \"u#;\" info", "cas [\"p\",\"q\"] false", "get null \"z\""),
        ("kv", "put \"u#;\" info", "cas [\"p\",\"q\"] false", "get null \"z\""),
        ("cas-register", "write 10# info", "cas [7,8] false", "read null 9"),
        ("cas-register", "cas [10#,1#] info", "cas [7,8] false", "read null 9"),
        ("set", "add 10# info", "contains 1 false", "contains 1 true"),
        ("queue", "enqueue 10# info", "dequeue null", "dequeue null 1"),
        ("stack", "push 10# info", "pop null", "pop null 1"),
        ("bag", "put 10# info", "take null", "take null 1"),
    ] {
        let unseen = many(unseen);
        let mut lines: Vec<&str> = unseen.iter().map(String::as_str).collect();
        lines.extend([right; 3]);
        assert_eq!(judge(model, &lines).verdict(), "holds", "{model}");
        lines.push(wrong);
        assert_eq!(judge(model, &lines).verdict(), "violated", "{model}");
    }
}

/// `first`, then `count` operations from `each`, then `last`.
fn long(first: &[&str], count: usize, each: fn(usize) -> String, last: &[&str]) -> Vec<String> {
    let owned = |lines: &[&str]| lines.iter().map(ToString::to_string).collect::<Vec<_>>();
    [owned(first), (0..count).map(each).collect(), owned(last)].concat()
}

fn explained_long(model: &str, lines: &[String]) -> (String, Vec<String>) {
    explained(model, &lines.iter().map(String::as_str).collect::<Vec<_>>())
}

#[test]
#[ignore = "needs an optimised build"]
fn detours_to_a_state_are_left_out() {
    let swap: fn(usize) -> String = |at| ["cas [0,4]", "cas [4,0]"][at % 2].into();
    let lock: fn(usize) -> String = |at| ["acquire null", "release null"][at % 2].into();
    let pass: fn(usize) -> String = |at| ["enqueue 1", "dequeue null 1"][at % 2].into();
    let flip: fn(usize) -> String = |at| ["add 1 true", "remove 1 true"][at % 2].into();
    for count in [8, 24, 400] {
        for (model, first, each, last, shown) in [
            ("cas-register", &["write 0"][..], swap, &["write 3", "read null 4"][..], 4),
            ("cas-register", &["write 0"], swap, &["read null 4"], 4),
            ("kv", &["put 0"], swap, &["put 3", "get null 4"], 4),
            ("mutex", &[], lock, &["acquire null", "acquire null"], 2),
            ("queue", &[], pass, &["dequeue null 1"], 3),
            ("set", &[], flip, &["contains 1 true"], 3),
        ] {
            let lines = long(first, count, each, last);
            let (sentence, window) = explained_long(model, &lines);
            assert_eq!(window.len(), shown, "{model}, {count}: {window:?}");
            let overwriter = format!("was invoked after p{} ", lines.len() - 2);
            assert!(sentence.contains(&overwriter), "{model}, {count}: {sentence}");
        }
    }
}

#[test]
fn a_long_way_to_a_state_is_replaced_by_the_state() {
    let chain: fn(usize) -> String = |at| format!("cas [{at},{}]", at + 1);
    let add: fn(usize) -> String = |_| "add 1".into();
    let append: fn(usize) -> String = |_| "append \"x\"".into();
    for (model, lines, left) in [
        ("cas-register", long(&["write 0"], 2_000, chain, &["read null 1999"]), "1999"),
        ("cas-register", long(&["write 0"], 30, chain, &["cas [29,77]"]), "29"),
        ("cas-register", long(&["write 0"], 30, chain, &["read null 15"]), "15"),
        ("counter", long(&[], 9, add, &["read null 8"]), "8"),
        ("counter", long(&[], 90, add, &["read null 89"]), "89"),
        ("kv", long(&[], 8, append, &["get null \"xxxxxxx\""]), "xxxxxxx"),
    ] {
        let (sentence, window) = explained_long(model, &lines);
        assert_eq!(window.len(), 2, "{model}: {window:?}");
        assert!(sentence.ends_with(&format!("before those shown left {left}.")), "{sentence}");
    }
}

#[test]
fn appends_that_were_replaced_are_not_told_as_unwritten() {
    let text: String = (0..30).map(|at| at.to_string() + ";").collect();
    for replace in ["delete null", &format!("cas [\"{text}\",\"q\"]")] {
        let last = [replace, &format!("get null \"{text}\"")];
        let lines = long(&[], 30, |at| format!("append \"{at};\""), &last);
        let (sentence, window) = explained_long("kv", &lines);
        assert!(window.len() == 2 && sentence.contains("was invoked after p30 "), "{sentence}");
    }
}

#[test]
fn an_impossible_value_names_its_wrong_write() {
    let writes = [r#"append "a""#, r#"append "b" fail"#, r#"append "c""#, r#"append "d""#];
    for (value, words) in [
        ("abcd", "p1 append(k, b) -> ? (#3 to #4, failed), which failed"),
        ("accd", "p2 append(k, c) -> ok (#5 to #6) more than once"),
        ("ad", "lacks append(k, c)"),
        ("cd", "lacks append(k, a)"),
        ("acde", "p5 append(k, e) -> ok (#11 to #12), which was invoked later"),
    ] {
        let read = format!("get null \"{value}\"");
        let (sentence, _) = explained("kv", &[&writes[..], &[&read, r#"append "e""#]].concat());
        assert!(sentence.contains(words), "{sentence}");
    }
    for (add, words) in [("add 2 fail", "which failed"), ("add 2", "lacks add(3)")] {
        let (sentence, _) = explained("set", &["add 1", "add 3", add, "read null [1,2]"]);
        assert!(sentence.contains(words), "{sentence}");
    }
}

#[test]
fn an_overwritten_append_is_not_missing() {
    let lines = [r#"append "a""#, r#"put "b""#, r#"put "c""#, r#"get null "b""#];
    let (sentence, _) = explained("kv", &lines);
    assert!(!sentence.contains("lacks"), "{sentence}");
}

fn plain_words(model: &str, script: &str) -> String {
    let (_, facts) = examine(model, &script.split("; ").collect::<Vec<_>>());
    facts.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ")
}

#[test]
fn patterns_have_plain_words() {
    assert_eq!(
        plain_words("kv", r#"put "a"; get null"#),
        r#"p0 wrote k = "a". Later, p1 read null. Expected: "a"."#
    );
    assert_eq!(
        plain_words("kv", r#"get null "null""#),
        r#"p0 read "null" on key k. Expected: null."#
    );
    assert_eq!(
        plain_words("kv", r#"put "a"; get null "z""#),
        r#"p0 wrote k = "a". Later, p1 read "z". Expected: "a"."#
    );
    assert_eq!(
        plain_words("kv", r#"put "a" fail; get null "a""#),
        r#"p0 tried to write k = "a" and was told that it failed. Later, p1 read "a". Expected: null."#
    );
    assert_eq!(
        plain_words("kv", r#"get null "a"; put "a""#),
        r#"p0 read "a". Expected: null. Later, p1 wrote k = "a"."#
    );
    assert_eq!(
        plain_words("kv", r#"append "a"; get null "aa""#),
        r#"p0 appended "a" to k. Later, p1 read "aa". Expected: "a". The write took effect more than once."#
    );
    assert_eq!(
        plain_words("kv", r#"append "a"; append "b"; append "c"; get null "ac""#),
        r#"p0 appended "a" to k. Later, p1 appended "b" to k. The result lacks this write. Later, p2 appended "c" to k. Later, p3 read "ac". Expected: "abc"."#
    );
    assert_eq!(
        plain_words("kv", r#"put "a"; cas ["a","b"] false"#),
        r#"p0 wrote k = "a". Later, p1 could not change k from "a" to "b". Expected: a change (the value was "a")."#
    );
}

#[test]
fn models_have_plain_words() {
    assert_eq!(
        plain_words("register", "write 1; read null"),
        "p0 wrote 1 on key k. Later, p1 read null on key k. Expected: 1."
    );
    assert_eq!(
        plain_words("counter", "add 2; read null 0"),
        "p0 added 2 on key k. Later, p1 read 0 on key k. Expected: 2."
    );
    assert_eq!(
        plain_words("set", "add 1; read null []"),
        "p0 added 1 on key k. Later, p1 read {} on key k. Expected: {1}."
    );
    assert_eq!(
        plain_words("queue", "enqueue 1; dequeue null"),
        "p0 enqueued 1 on key k. Later, p1 dequeued null on key k. Expected: 1."
    );
    assert_eq!(
        plain_words("stack", "push 1; pop null"),
        "p0 pushed 1 on key k. Later, p1 popped null on key k. Expected: 1."
    );
    assert_eq!(
        plain_words("bag", "put 1; take null"),
        "p0 put 1 on key k. Later, p1 took null on key k. Expected: 1."
    );
    assert_eq!(
        plain_words("mutex", "acquire null; acquire null"),
        "p0 acquired the lock on key k. Later, p1 acquired the lock on key k. Expected: no success (the lock was held)."
    );
    assert_eq!(
        plain_words("multi-register", r#"txn [["w","x",1]]; txn [["r","x",null]]"#),
        "p0 wrote x = 1. Later, p1 read x = null. Expected: x = 1."
    );
}

/// `v1` begins `v10`, so the read may have seen appends that it lacks. Trying their permutations takes minutes.
#[test]
fn lost_appends_of_similar_texts_are_explained() {
    for count in [20, 100] {
        let mut values: Vec<_> = (0..count).map(|number| format!("v{number}")).collect();
        let appends: Vec<_> = values.iter().map(|value| format!("append {value:?}")).collect();
        let lost = values.remove(count - 2);
        let text =
            plain_words("kv", &format!("{}; get null {:?}", appends.join("; "), values.concat()));
        assert!(text.contains(&format!("appended {lost:?}")), "{text}");
        assert!(text.contains("Expected") && text.len() < 240, "{text}");
    }
}

#[test]
fn an_expected_result_names_the_writes_that_lead_to_it() {
    let named = |model, lines: &[&str]| -> Vec<u64> {
        examine(model, lines).1.iter().map(|fact| fact.process.0).collect()
    };
    assert_eq!(
        named("counter", &["add 1", "read null 1", "add 2", "add 4", "read null 3"]),
        [0, 2, 3, 4]
    );
    assert_eq!(named("set", &["add 1", "add 2", "add 3", "read null [1,2]"]), [0, 1, 2, 3]);
    // The first write is overwritten.
    assert_eq!(
        named("kv", &["put 1", "put 2", "append 3", "append 4", "get null 23"]),
        [1, 2, 3, 4]
    );

    let (_, facts) = examine("counter", &[&["add 1"; 20][..], &["read null 19"]].concat());
    assert!(facts.last().unwrap().to_string().ends_with("That follows from 20 writes."));
}

#[test]
fn lists_are_quoted_with_the_elements_of_transactions_that_are_not_shown() {
    // All transactions are concurrent. A further one appends 7, and is not needed to show the anomaly.
    for (transactions, part) in [
        (&["[:append :x 8] [:r :x [7]]"][..], "appended [8] to x and then read [7]"),
        (&["[:append :x 8]", "[:r :x [7]] [:r :x [7 8]]"], "from others as [7] and then as [7 8]"),
        (
            &["[:append :x 8]", "[:r :x [7]] [:append :x 9] [:r :x [7 8 9]]"],
            "read x as [7] and then as [7 8 9], which differ in more than its own appends",
        ),
        (
            &["[:append :x 8]", "[:append :x 9]", "[:r :x [7 8]]", "[:r :x [7 9]]"],
            "read x as [7 9] and o3 as [7 8]",
        ),
        (&["[:append :x 8] [:append :x 9]", "[:r :x [8 7]]"], "read 8 in x without 9 after it"),
        (
            &["[:r :x []] [:append :x 8]", "[:r :x [7]] [:append :x 9]"],
            "read x as [] and o2 as [7], and then both appended to it",
        ),
    ] {
        let mut text = String::new();
        for kind in ["invoke", "ok"] {
            for (process, steps) in ["[:append :x 7]"].iter().chain(transactions).enumerate() {
                writeln!(text, "{{:type :{kind} :f :txn :process {process} :value [{steps}]}}")
                    .unwrap();
            }
        }
        let (judged, _) = file::examine(text.as_bytes(), &Asked::about("list-append")).unwrap();
        let orrery_check::Finding::Violated(explanation) = judged.report.finding else {
            panic!("{}", judged.report)
        };
        assert!(explanation.sentence.contains(part), "{}", explanation.sentence);
    }
}
