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
