//! One small history for each anomaly.

use super::support::{judge, lines, refuse, violation};

/// Judges a story as `list-append`. Checks the anomaly, the weakest levels violated and the strongest ones satisfied.
#[track_caller]
fn list_append(
    story: &str,
    level: &str,
    name: &str,
    weakest: &[&str],
    strongest: &[&str],
) -> String {
    let report = judge(lines(story).as_bytes(), "list-append", level);
    let explanation = violation(&report);
    assert_eq!(explanation.pattern, name, "{report}");
    assert_eq!(report.weakest_violated, weakest, "{report}");
    assert_eq!(report.strongest_kept, strongest, "{report}");
    assert!(explanation.is_minimal, "{report}");
    explanation.sentence.clone()
}

#[test]
fn serial() {
    let story = "
        0 i [['append','x',1]]
        0 o [['append','x',1]]
        1 i [['r','x',null],['append','x',2]]
        1 o [['r','x',[1]],['append','x',2]]
        2 i [['r','x',null]]
        2 o [['r','x',[1,2]]]";
    let report = judge(lines(story).as_bytes(), "list-append", "strict-serializable");
    assert!(report.holds(), "{report}");
    assert_eq!(report.strongest_kept, ["strict-serializable"]);
    assert!(report.weakest_violated.is_empty());
}

#[test]
fn write_cycle() {
    let story = "
        0 i [['append','x',1],['append','y',1]]
        1 i [['append','x',2],['append','y',2]]
        0 o [['append','x',1],['append','y',1]]
        1 o [['append','x',2],['append','y',2]]
        2 i [['r','x',null],['r','y',null]]
        2 o [['r','x',[1,2]],['r','y',[2,1]]]";
    let sentence = list_append(story, "serializable", "G0", &["read-uncommitted"], &[]);
    assert_eq!(
        sentence,
        "The history is not serializable: o2 read x with the 1 of o0 before the 2 of o1; o2 read y \
         with the 2 of o1 before the 1 of o0 (G0)."
    );
}

#[test]
fn aborted_read() {
    let story = "
        0 i [['append','x',1]]
        1 i [['r','x',null]]
        0 f [['append','x',1]]
        1 o [['r','x',[1]]]";
    let sentence = list_append(story, "serializable", "G1a", &["PL-2"], &["read-uncommitted"]);
    assert!(sentence.contains("o1 read 1 in x, which o0 appended and aborted (G1a)"), "{sentence}");
}

#[test]
fn read_skew() {
    let story = "
        0 i [['append','x',1],['append','y',1]]
        1 i [['r','x',null],['r','y',null]]
        0 o [['append','x',1],['append','y',1]]
        1 o [['r','x',[1]],['r','y',null]]";
    let sentence = list_append(
        story,
        "snapshot-isolation",
        "observed-transaction-vanishes",
        &["read-committed"],
        &["PL-2"],
    );
    assert!(sentence.ends_with("(observed-transaction-vanishes)."), "{sentence}");
}

#[test]
fn write_skew() {
    let story = "
        0 i [['r','x',null],['append','y',1]]
        1 i [['r','y',null],['append','x',1]]
        0 o [['r','x',null],['append','y',1]]
        1 o [['r','y',null],['append','x',1]]";
    list_append(
        story,
        "strict-serializable",
        "G2-item",
        &["serializable"],
        &["strong-snapshot-isolation"],
    );
}

#[test]
fn lost_update() {
    let story = "
        0 i [['r','x',null],['append','x',1]]
        1 i [['r','x',null],['append','x',2]]
        0 o [['r','x',[]],['append','x',1]]
        1 o [['r','x',[]],['append','x',2]]
        2 i [['r','x',null]]
        2 o [['r','x',[1,2]]]";
    list_append(
        story,
        "serializable",
        "lost-update",
        &["parallel-snapshot-isolation"],
        &["strong-session-prefix"],
    );
}

#[test]
fn long_fork() {
    let story = "
        0 i [['append','x',1]]
        1 i [['append','y',1]]
        2 i [['r','x',null],['r','y',null]]
        3 i [['r','x',null],['r','y',null]]
        0 o [['append','x',1]]
        1 o [['append','y',1]]
        2 o [['r','x',[1]],['r','y',[]]]
        3 o [['r','x',[]],['r','y',[1]]]";
    list_append(
        story,
        "serializable",
        "G-nonadjacent",
        &["prefix"],
        &["strong-session-parallel-snapshot-isolation"],
    );
}

#[test]
fn stale_read() {
    let story = "
        0 i [['append','x',1]]
        0 o [['append','x',1]]
        1 i [['r','x',null]]
        1 o [['r','x',null]]";
    let sentence = list_append(
        story,
        "strict-serializable",
        "G-single-realtime",
        &["strong-snapshot-isolation"],
        &["strong-session-serializable"],
    );
    assert_eq!(
        sentence,
        "The history is not strictly serializable: o1 read x as [], without the 1 that o0 appended to \
         it; o0 had ended at 2us when o1 began at 3us (G-single-realtime)."
    );
}

#[test]
fn without_invocations_real_time_is_refused() {
    let text = "w 0 1\n-----\nr 0 1\n";
    let error = refuse(text, "rw-register", "strict-serializable");
    assert_eq!(
        error,
        "1:1: strict-serializable needs to know when transactions began, and no `invoke` says so \
         here: ask for strong-session-serializable or weaker"
    );
    let report = judge(text.as_bytes(), "rw-register", "strong-session-serializable");
    assert!(report.holds(), "{report}");
}

#[test]
fn a_value_written_twice_is_refused() {
    let story = "
        0 i [['append','x',1]]
        0 o [['append','x',1]]
        1 i [['append','x',1]]
        1 o [['append','x',1]]";
    let error = refuse(&lines(story), "list-append", "serializable");
    assert!(error.contains("o1 writes 1 to x, which o0 has written before"), "{error}");
}

/// A list that a transaction reads after its own append shows the order of all appends, like any other list.
#[test]
fn own_appends_have_one_order_with_those_of_others() {
    let verdicts = |story: &str| {
        let levels = ["read-uncommitted", "PL-2", "read-committed", "prefix", "serializable"];
        levels.map(|level| judge(lines(story).as_bytes(), "list-append", level).holds())
    };
    let append = "
        0 i [['append','x',1]]
        0 o [['append','x',1]]
        1 i [['append','x',2],['r','x',null]]";
    // One read shows that 1 was appended first, and another that 2 was.
    let hidden = format!(
        "{append}
        1 o [['append','x',2],['r','x',[2]]]
        2 i [['r','x',null]]
        2 o [['r','x',[1]]]"
    );
    assert_eq!(verdicts(&hidden), [true, false, false, false, false]);
    let report = judge(lines(&hidden).as_bytes(), "list-append", "PL-2");
    assert_eq!(
        violation(&report).sentence,
        "The history violates read committed (PL-2): o2 read x as [1] and o1 as [2]: neither is a \
         prefix of the other (incompatible-order)."
    );
    // No other transaction reads. The two contradict each other by the lists that include their own appends.
    let both = format!(
        "{append}
        3 i [['append','x',3],['r','x',null]]
        1 o [['append','x',2],['r','x',[1,2]]]
        3 o [['append','x',3],['r','x',[1,3]]]"
    );
    assert_eq!(verdicts(&both), [true, false, false, false, false]);
    // Another append came between 1 and 2, which contradicts the read of [1, 2].
    let between = format!(
        "{append}
        1 o [['append','x',2],['r','x',[1,2]]]
        3 i [['append','x',3]]
        3 o [['append','x',3]]
        2 i [['r','x',null]]
        2 o [['r','x',[1,3,2]]]"
    );
    assert_eq!(verdicts(&between), [true, false, false, false, false]);
    // All reads agree on one order. A transaction that appends twice sees it step by step.
    let same = format!(
        "{append}
        1 o [['append','x',2],['r','x',[1,2]]]
        3 i [['append','x',3],['r','x',null],['append','x',4],['r','x',null]]
        3 o [['append','x',3],['r','x',[1,2,3]],['append','x',4],['r','x',[1,2,3,4]]]
        2 i [['r','x',null]]
        2 o [['r','x',[1,2,3,4]]]"
    );
    assert_eq!(verdicts(&same), [true; 5]);
}

/// A level whose name does not mention sessions does not require their order, whether there are invocations or not.
#[test]
fn only_levels_named_after_sessions_ask_for_their_order() {
    let story = "
        0 i [['w','x',1]]
        0 o [['w','x',1]]
        0 i [['r','x',null]]
        0 o [['r','x',null]]";
    let with = lines(story);
    let without: String =
        with.lines().filter(|line| !line.contains("invoke")).collect::<Vec<_>>().join("\n");
    for text in [with, without, "w 0 1\n-----\nr 0 nil\n".to_owned()] {
        let holds = |level: &str| judge(text.as_bytes(), "rw-register", level).holds();
        for level in [
            "read-committed",
            "read-atomic",
            "causal",
            "prefix",
            "snapshot-isolation",
            "serializable",
        ] {
            assert!(holds(level), "{level}: {text}");
            let has_sessions = holds(&format!("strong-session-{level}"));
            assert_eq!(has_sessions, level == "read-committed", "{level}: {text}");
        }
        assert!(!holds("transactional-causal"));
    }
}

/// The reader saw the effect in one list and missed its cause in another.
#[test]
fn a_missed_cause_is_told_by_those_who_saw_it() {
    let story = "
        1 i [['append','x',1]]
        1 o [['append','x',1]]
        2 i [['r','x',null],['append','y',1]]
        2 o [['r','x',[1]],['append','y',1]]
        3 i [['r','y',null],['r','x',null]]
        3 o [['r','y',[1]],['r','x',[]]]";
    let report = judge(lines(story).as_bytes(), "list-append", "causal");
    assert_eq!(
        violation(&report).sentence,
        "The history is not causally consistent: o1 read the 1 that o0 appended to x; o2 read the 1 that o1 \
         appended to y; o2 read x as [], without the 1 that o0 appended to it (causality-violation)."
    );
}
