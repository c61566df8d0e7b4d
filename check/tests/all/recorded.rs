//! Recorded files as users have them, from the text to the verdict and the picture.

use std::fmt::Write as _;

use orrery_check::file::{self, Asked, Judged};
use orrery_check::record::Value;
use orrery_check::subject::{Options, subjects};

/// Judges lines such as `0 invoke write [7 1]`, which have the fields of Jepsen's histories.
fn judge(model: &str, options: Options, lines: &str) -> Result<Judged, String> {
    let mut text = String::new();
    for (time, line) in lines.lines().map(str::trim).filter(|line| !line.is_empty()).enumerate() {
        let words: Vec<&str> = line.splitn(4, ' ').collect();
        let [process, kind, function, value] = words[..] else { panic!("{line}") };
        writeln!(
            text,
            "{{:process {process}, :type :{kind}, :f :{function}, :value {value}, :time {time}}}"
        )
        .unwrap();
    }
    let asked = Asked { options, ..Asked::about(model) };
    file::judge(text.as_bytes(), &asked).map_err(|error| error.to_string())
}

fn verdict(model: &str, lines: &str) -> &'static str {
    judge(model, Options::default(), lines).unwrap().verdict()
}

#[test]
fn keys_may_stand_in_the_values() {
    let text = "
        0 invoke write [7 1]
        0 ok write [7 1]
        0 invoke write [8 2]
        0 ok write [8 2]
        1 invoke cas [7 [1 3]]
        1 ok cas [7 [1 3]]
        1 invoke read [8 nil]
        1 ok read [8 2]
        1 invoke read [7 nil]
        1 ok read [7 VALUE]";
    assert_eq!(verdict("cas-register", &text.replace("VALUE", "3")), "holds");
    let judged = judge("cas-register", Options::default(), &text.replace("VALUE", "1")).unwrap();
    assert_eq!(judged.verdict(), "violated");
    assert_eq!(judged.summary().explanation.unwrap().key, Some("7"));
    let later = format!("{text}\n0 invoke read nil").replace("VALUE", "3");
    let error = judge("cas-register", Options::default(), &later).unwrap_err();
    assert!(error.ends_with("have a value of key and value, not `nil`"), "{error}");
    let text = "
        0 invoke add [a 1]
        0 ok add [a 1]
        0 invoke read [b nil]
        0 ok read [b []]
        0 invoke read [a nil]
        0 ok read [a [1]]";
    assert_eq!(verdict("set", text), "holds");
}

#[test]
fn a_value_of_two_is_a_value_where_reads_name_no_key() {
    let text = "
        0 invoke write [7 1]
        0 ok write [7 1]
        0 invoke write [8 1]
        0 ok write [8 1]
        1 invoke read nil
        1 ok read [7 1]";
    assert_eq!(verdict("register", text), "violated");
    assert_eq!(verdict("register", &text.replace("ok read [7 1]", "ok read [8 1]")), "holds");
}

/// An initial value is either used or refused. It is never ignored.
#[test]
fn an_initial_value_is_for_models_that_have_one() {
    let judge = |subject: &str, initial: i64| {
        let options = Options { initial: Some(Value::Int(initial)), ..Options::default() };
        judge(subject, options, "0 invoke read nil\n0 ok read 5").map(|judged| judged.verdict())
    };
    for begins in ["register", "cas-register", "counter"] {
        assert_eq!([5, 6].map(|initial| judge(begins, initial)), [Ok("holds"), Ok("violated")]);
    }
    let mut refusing = Vec::new();
    for subject in subjects() {
        let refused = judge(subject.name, 5);
        if refused.is_err_and(|error| error.ends_with("leave the initial value out")) {
            refusing.push(subject.name);
        }
    }
    for empty in ["set", "mutex", "queue", "bag", "stack", "bank", "set-full", "convergence"] {
        assert!(refusing.contains(&empty), "{empty} is not among {refusing:?}");
    }
}

#[test]
fn what_is_not_linearizable_may_still_be_sequentially_consistent() {
    let text = "
        0 invoke write 1
        0 ok write 1
        0 invoke write 2
        0 ok write 2
        1 invoke read nil
        1 ok read 1";
    let kept = |text: &str| {
        let report = judge("register", Options::default(), text).unwrap().report;
        (report.weakest_violated, report.strongest_kept)
    };
    assert_eq!(kept(text), (vec!["linearizable"], vec!["sequential"]));
    let twice = format!("{text}\n1 invoke read nil\n1 ok read 2\n1 invoke read nil\n1 ok read 1");
    assert_eq!(kept(&twice), (vec!["sequential"], vec![]));
    assert_eq!(kept(&text.replace("ok read 1", "ok read 2")), (vec![], vec![]));
}

/// Returns the states around each operation, as a page shows them.
fn states(model: &str, consistency: &str, text: &str) -> Vec<[String; 2]> {
    let (consistency, picture) = (Some(consistency.to_owned()), true);
    let options = Options { consistency, picture, ..Options::default() };
    let picture = judge(model, options, text).unwrap().report.drawn();
    let around = picture.states.into_values();
    around.map(|around| [around.before, around.after.unwrap_or_else(|| "!".to_owned())]).collect()
}

#[test]
fn a_picture_has_a_state_for_each_key() {
    let text = "
        0 invoke put [x 1]
        0 ok put [x 1]
        0 invoke put [y 2]
        0 ok put [y 2]
        1 invoke get [x nil]
        1 ok get [x 1]";
    for consistency in ["linearizable", "sequential"] {
        let expected = [["absent", "1"], ["absent", "2"], ["1", "1"]];
        assert_eq!(states("kv", consistency, text), expected, "{consistency}");
    }
}

/// An explanation may show only the part of a result that its operations made. Its states then
/// show only this part, too.
#[test]
fn a_picture_has_the_states_of_what_it_shows() {
    let text = |number| format!("<{number}>");
    let append = |number| {
        let text = text(number);
        format!("0 invoke append [x \"{text}\"]\n0 ok append [x \"{text}\"]\n")
    };
    let appends: String = (0..30).map(append).collect();
    let all: String = (0..30).filter(|&number| number != 20).map(text).collect();
    let text = format!("{appends}1 invoke get [x nil]\n1 ok get [x \"{all}\"]");
    let states = states("kv", "linearizable", &text);
    assert!((2..4).contains(&states.len()), "{states:?}");
    let (last, before) = states.split_last().unwrap();
    assert!(before.iter().all(|[_, after]| after != "!"), "{states:?}");
    assert_eq!(last[1], "!");
    assert!(states[0][1].contains('<') && !states[0][1].contains("><"), "{states:?}");
}

#[test]
fn a_reply_may_name_the_outcome_of_a_cas() {
    let text = "
        0 invoke write [7 1]
        0 ok write [7 1]
        0 invoke cas [7 [2 3]]
        0 ok cas {:swapped OUTCOME}";
    assert_eq!(verdict("kv", &text.replace("OUTCOME", "false")), "holds");
    assert_eq!(verdict("kv", &text.replace("OUTCOME", "true")), "violated");
}

/// The verdict on a write of one value and a read of another.
fn read_after_write(model: &str, written: &str, read: &str) -> &'static str {
    let write = format!("0 invoke write [k {written}]\n0 ok write [k {written}]");
    verdict(model, &format!("{write}\n1 invoke read [k nil]\n1 ok read [k {read}]"))
}

#[test]
fn equal_values_are_equal_however_they_are_written() {
    for model in ["register", "kv", "causal", "sessions", "rw-register"] {
        for (written, read) in [
            ("0.00001", "1e-05"),
            ("1.5", "1.50M"),
            ("-3/2", "-15E-1"),
            ("1/3", "2/6"),
            ("100", "1.0e2"),
            ("0", "-0.0"),
            ("18446744073709551616N", "1.8446744073709551616e19"),
            ("1e300", "10e299"),
            ("{:a 1, :b 2}", "{:b 2.0, :a 1}"),
            ("#{1 2}", "#{2 1}"),
        ] {
            assert_eq!(read_after_write(model, written, read), "holds", "{model} {written} {read}");
        }
        for (written, read) in [
            ("1.5", "\"1.5\""),
            ("\"1\"", "1"),
            ("\"1.5\"", "\"1.50\""),
            ("0.1", "0.10000000000000001"),
            ("1.5", "-1.5"),
            ("1e300", "1e301"),
            ("[1 2]", "[2 1]"),
        ] {
            let found = read_after_write(model, written, read);
            assert_eq!(found, "violated", "{model} {written} {read}");
        }
    }
}

#[test]
fn a_store_appends_numbers_as_text() {
    let text = "0 invoke put [k 1]\n0 ok put [k 1]\n0 invoke append [k 2]\n0 ok append [k 2]
        0 invoke get [k nil]\n0 ok get [k \"12\"]";
    assert_eq!(verdict("kv", text), "holds");
}

/// Lines such as `add [7 2]` or `read [7 nil] -> [7 2]`, as operations of one process.
fn in_turn(operations: &[&str]) -> String {
    let mut text = String::new();
    for operation in operations {
        let (function, values) = operation.split_once(' ').unwrap();
        let (asked, answer) = values.split_once(" -> ").unwrap_or((values, values));
        writeln!(text, "0 invoke {function} {asked}\n0 ok {function} {answer}").unwrap();
    }
    text
}

#[test]
fn every_checker_keeps_independent_keys_apart() {
    let amounts = ["add [7 5]", "add [8 2]", "read [7 nil] -> [7 5]", "read [8 nil] -> [8 LAST]"];
    let writes =
        ["write [7 5]", "write [8 2]", "read [7 nil] -> [7 5]", "read [8 nil] -> [8 LAST]"];
    let sets = ["add [7 5]", "add [8 2]", "read [7 nil] -> [7 [5]]", "read [8 nil] -> [8 [LAST]]"];
    let banks = [
        "read [7 nil] -> [7 {a 9}]",
        "read [8 nil] -> [8 {a 2, b 0}]",
        "transfer [8 {from a, to b, amount 2}]",
        "read [8 nil] -> [8 {a 0, b LAST}]",
    ];
    let transactions = [
        "txn [8 [[w x 2]]]",
        "txn [7 [[w x 5]]]",
        "txn [7 [[r x nil]]] -> [7 [[r x 5]]]",
        "txn [8 [[r x nil]]] -> [8 [[r x LAST]]]",
    ];
    for (model, consistency, operations) in [
        ("counter", Some("bounds"), amounts),
        ("monotonic", None, writes),
        ("causal", None, writes),
        ("sessions", None, writes),
        ("set-full", None, sets),
        ("bank", None, banks),
        ("multi-register", None, transactions),
        ("rw-register", None, transactions),
    ] {
        let options = Options { consistency: consistency.map(String::from), ..Options::default() };
        for (last, expected) in [("2", "holds"), ("1", "violated")] {
            let text = in_turn(&operations).replace("LAST", last);
            let judged = judge(model, options.clone(), &text).unwrap();
            assert_eq!(judged.verdict(), expected, "{model}: {}", judged.text());
        }
    }
}

#[test]
fn the_key_of_a_violation_is_named_and_an_unchecked_key_is_no_pass() {
    let checked = ["add [7 5]", "read [7 nil] -> [7 [5]]", "add [8 2]"];
    assert_eq!(verdict("set-full", &in_turn(&checked)), "unknown");
    let text = in_turn(&checked) + &in_turn(&["read [8 nil] -> [8 []]"]);
    let judged = judge("set-full", Options::default(), &text).unwrap();
    assert_eq!(judged.summary().explanation.unwrap().key, Some("8"));
    assert!(judged.text().contains("on the independent key 8"), "{}", judged.text());
}

#[test]
fn a_fault_between_two_operations_is_named_in_the_legend() {
    let text =
        "0 invoke write 1\n0 ok write 1\n:nemesis info kill :majority\n:nemesis info start :all
        1 invoke read nil\n1 ok read nil";
    let shown = judge("register", Options::default(), text).unwrap().text();
    assert!(shown.contains("fault  kill majority  2ns to 3ns"), "{shown}");
}
