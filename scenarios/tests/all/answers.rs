//! The tables of known answers: each can be measured, a small part of it is, and a wrong answer is detected.

use orrery_scenarios::{Answer, AnswerTable, registry};
use orrery_search::sweep::Column;

use crate::known_answers::support::measure;
use crate::support::case;

#[test]
#[ignore = "needs an optimised build"]
fn every_table_names_a_scenario_with_its_settings_and_statistics() {
    let registry = registry();
    for (family, tables) in AnswerTable::builtin() {
        for table in tables {
            for row in &table.rows {
                let case = case(&table.scenario, &table.settings(row).collect::<Vec<_>>());
                let known = Column::all(registry.get(&case.protocol).unwrap(), &case.parameters);
                for column in &table.columns {
                    assert!(
                        known.iter().any(|statistic| statistic.name == *column),
                        "{family}: {column}"
                    );
                }
            }
        }
    }
}

#[test]
#[ignore = "needs an optimised build"]
fn an_answer_agrees_and_that_of_another_row_does_not() {
    for (family, tables) in AnswerTable::builtin() {
        let with_rows = tables.iter().filter(|table| table.rows.len() > 1);
        for table in with_rows.take(crate::sample(1, usize::MAX)) {
            // Runs of a thousand sites take long.
            let runs = table.runs.min(if family == "gossip" { 100 } else { 2_000 });
            let settings: Vec<&str> = table.settings(&table.rows[0]).collect();
            let first = measure(&table.scenario, &settings, None, runs).stats[&table.columns[0]];
            let agrees = |text: &str| {
                let answer = Answer::read(text).unwrap();
                if table.is_proportion {
                    first.agrees_as_proportion(answer.value, answer.rounding)
                } else {
                    first.agrees(answer.value, answer.rounding)
                }
            };
            let others = table.rows.iter().map(|row| row.answers[0].as_str());
            let differ: Vec<&str> =
                others.filter(|other| *other != table.rows[0].answers[0]).collect();
            assert!(agrees(&table.rows[0].answers[0]), "{}: {first:?}", table.title);
            assert!(differ.iter().any(|other| !agrees(other)), "{}: {first:?}", table.title);
        }
    }
}

#[test]
fn a_file_that_is_no_table_is_refused_with_what_is_wrong() {
    let error = AnswerTable::read("[[table]]\ntitle = 3").unwrap_err();
    assert!(error.contains("line 2"), "{error}");
    let text = r#"[[table]]
title = "t"
source = "s"
scenario = "ping/hello"
runs = 1
columns = ["messages"]
rows = [{ set = [], answers = ["ten"] }]"#;
    let error = AnswerTable::read(text).unwrap_err();
    assert!(error.contains("`ten` is not a decimal number"), "{error}");
    let error = AnswerTable::read(&text.replace("[\"ten\"]", "[]")).unwrap_err();
    assert!(error.contains("0 answers for 1 columns"), "{error}");
}
