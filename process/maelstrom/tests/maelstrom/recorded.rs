//! Histories in the form of Maelstrom's `history.edn`.

use std::fmt::Write as _;

use orrery_check::file::{Asked, Judged};
use orrery_maelstrom::{Workload, recorded};

/// Each line of a script is an operation: its second, its process, its function, and the values of its two entries.
fn edn(script: &str) -> String {
    let mut text = String::new();
    for line in script.lines() {
        let parts: Vec<_> = line.split('|').map(str::trim).collect();
        let [second, process, function, asked, answered] = parts[..] else { panic!("{line}") };
        for (kind, value, nanos) in [("invoke", asked, 0), ("ok", answered, 500)] {
            writeln!(text, "{{:time {second}{nanos:09}, :type :{kind}, :process {process}, :f :{function}, :value {value}}}").unwrap();
        }
    }
    text
}

fn judge(workload: Workload, text: &str) -> Judged {
    recorded::judge(text.as_bytes(), workload, &Asked::default()).expect(text)
}

const BROADCAST: &str = "1 | 0 | broadcast | 7 | 7
    2 | 1 | read | nil | nil
    3 | 1 | read | nil, :final? true | (7), :final? true
    4 | 0 | read | nil, :final? true | [7], :final? true";
const SET: &str = "1 | 0 | add | 7 | 7\n2 | 1 | read | nil | []\n12 | 1 | read | nil | [7]";
const COUNTER: &str = "1 | 0 | add | 2 | 2\n2 | 1 | add | 3 | 3\n3 | 1 | read | nil | 3
    14 | 0 | read | nil, :final? true | 5, :final? true";
const KAFKA: &str = r#"1 | 0 | send | [[:send "k" 7]] | [[:send "k" [0 7]]]
    2 | 0 | send | [[:send "k" 8]] | [[:send "k" [2 8]]]
    3 | 0 | send | [[:send "k" 9]] | [[:send "k" [3 9]]]
    4 | 1 | assign | ["k"] | ["k"]
    5 | 1 | poll | [[:poll]] | [[:poll {"k" [[2 8]]}]]
    14 | 1 | assign | ["k"], :seek-to-beginning? true | ["k"], :seek-to-beginning? true
    15 | 1 | poll | [[:poll]] | [[:poll {"k" [[0 7]]}]]
    16 | 1 | poll | [[:poll]] | [[:poll {"k" [[2 8] [3 9]]}]]"#;

/// Returns a correct script, and its twins: a text, its replacement, and a part of the violation.
const fn scripts(workload: Workload) -> (&'static str, &'static [[&'static str; 3]]) {
    match workload {
        Workload::Echo => (
            r#"1 | 0 | echo | "a" | {:type "echo_ok", :in_reply_to 1, :echo "a"}"#,
            &[[r#":echo "a""#, r#":echo "b""#, "exact echoes"]],
        ),
        Workload::UniqueIds => (
            "1 | 0 | generate | nil | [0 7]\n2 | 1 | generate | nil | [1 7]",
            &[["[1 7]", "[0 7]", "twice"]],
        ),
        Workload::Broadcast => {
            (BROADCAST, &[["(7)", "()", "lacks 7"], ["(7)", "(7 8)", "no client had sent"]])
        }
        Workload::GSet => (SET, &[["[7]", "[]", "lacks 7"]]),
        Workload::GCounter => {
            (COUNTER, &[["| 5", "| 2", "the adds give 5"], ["nil | 3", "nil | 4", "sums of adds"]])
        }
        Workload::PnCounter => (COUNTER, &[["2 | 2", "-2 | -2", "returned 5"]]),
        Workload::LinKv => (
            "1 | 0 | write | [0 1] | [0 1]\n2 | 0 | cas | [0 [1 2]] | [0 [1 2]]\n3 | 1 | read | [0 nil] | [0 2]",
            &[["[0 2]", "[0 1]", "not linearizable"]],
        ),
        Workload::Kafka => (
            KAFKA,
            &[
                ["[2 8] [3 9]", "[3 9]", "skipped offset 2"],
                ["[[0 7]]", "[]", "skipped offset 0"],
                ["[2 8] [3 9]", "", "no lost messages"],
                ["[3 9]", "[2 9]", "two sends got offset 2"],
            ],
        ),
        Workload::TxnListAppend => (
            "1 | 0 | txn | [[:append 9 1]] | [[:append 9 1]]\n2 | 1 | txn | [[:r 9 nil]] | [[:r 9 [1]]]",
            &[["[1]", "nil", "not strictly serializable"]],
        ),
        Workload::TxnRwRegister => (
            "1 | 0 | txn | [[:w 9 1]] | [[:w 9 1]]\n2 | 1 | txn | [[:r 9 nil]] | [[:r 9 1]]",
            &[[":r 9 1", ":r 9 nil", "not strictly serializable"]],
        ),
    }
}

#[test]
fn each_workload_holds_and_its_twins_fail() {
    for workload in Workload::ALL {
        let (script, twins) = scripts(workload);
        let judged = judge(workload, &edn(script));
        assert!(judged.report.holds(), "{workload:?}: {}", judged.text());
        for [right, wrong, part] in twins {
            let judged = judge(workload, &edn(&script.replace(right, wrong)));
            let text = judged.text();
            assert!(judged.report.is_violated() && text.contains(part), "{workload:?}: {text}");
            assert!(!text.contains("n0"), "the file names no node: {text}");
        }
    }
}

#[test]
fn a_history_without_its_deciding_reads_is_unknown() {
    for workload in Workload::ALL {
        let script = scripts(workload).0;
        let text = edn(script);
        let open = text.lines().next().unwrap().to_owned();
        let mut histories = vec![String::new(), open, text.replace(":ok", ":fail")];
        let first = edn(script.lines().next().unwrap());
        histories.push(first.replace(":ok", ":info"));
        if !matches!(workload, Workload::Echo | Workload::UniqueIds) {
            histories.push(first);
        }
        if [BROADCAST, SET, COUNTER, KAFKA].contains(&script) {
            let (before, after) = text.rsplit_once(":ok").unwrap();
            histories.push(format!("{before}:fail{after}"));
            histories.push(text.split_inclusive('\n').take(4).collect());
        }
        for history in histories {
            assert_eq!(judge(workload, &history).verdict(), "unknown", "{workload:?}:\n{history}");
        }
    }
}

#[test]
fn a_history_of_another_workload_is_refused() {
    let error =
        recorded::judge(edn(SET).as_bytes(), Workload::Broadcast, &Asked::default()).unwrap_err();
    assert!(error.to_string().contains("among broadcast, read"), "{error}");
}

#[test]
fn without_the_results_of_final_polls_the_earlier_polls_decide() {
    let sends: String = KAFKA.split_inclusive('\n').take(4).collect();
    for (messages, verdict) in [("[0 7] [2 8]", "holds"), ("[2 8]", "violated"), ("", "unknown")] {
        let poll = format!(r#"5 | 1 | poll | [[:poll]] | [[:poll {{"k" [{messages}]}}]]"#);
        let script = format!("{sends}{poll}\n15 | 1 | poll | [[:poll]] | [[:poll]]");
        assert_eq!(judge(Workload::Kafka, &edn(&script)).verdict(), verdict, "{messages}");
    }
}
