//! The tables of known answers: each can be measured, a small part of it is, and a wrong answer is detected.

use orrery_harness::sweep::Column;
use orrery_harness::sweep::{Summary, SweepOptions, sweep};
use orrery_scenarios::{Answer, AnswerTable, Catalogue, Override, registry};

/// The first column of a table's row over this many runs.
fn measured(table: &AnswerTable, row: usize, runs: u64) -> Summary {
    let set: Vec<Override> =
        table.settings(&table.rows[row]).map(|text| text.parse().unwrap()).collect();
    let registry = registry();
    let scenario = Catalogue::builtin().load(&table.scenario).unwrap();
    let case = scenario.case(&registry, Some(0), &set, &[]).unwrap();
    let options =
        SweepOptions { jobs: 0, stops_at_failure: false, failures_shown: 1, progress: &|_, _| {} };
    let subject = registry.get(&case.protocol).unwrap();
    let report = sweep(subject.as_ref(), &case, &|_| String::new(), 0..runs, &options).unwrap();
    assert!(report.as_expected, "{}: {:?}", table.title, report.failures);
    report.stats[&table.columns[0]]
}

#[test]
fn every_table_names_a_scenario_with_its_settings_and_statistics() {
    let registry = registry();
    for (family, tables) in AnswerTable::builtin() {
        for table in tables {
            let scenario = Catalogue::builtin().load(&table.scenario).unwrap();
            for row in &table.rows {
                let set: Vec<Override> =
                    table.settings(row).map(|text| text.parse().unwrap()).collect();
                let case = scenario.case(&registry, Some(0), &set, &[]);
                let case =
                    case.unwrap_or_else(|error| panic!("{family}, {}: {error}", table.title));
                let known =
                    Column::all(registry.get(&case.protocol).unwrap().as_ref(), &case.parameters);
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
fn an_answer_agrees_and_that_of_another_row_does_not() {
    for (family, tables) in AnswerTable::builtin() {
        for table in tables.iter().filter(|table| 1 < table.rows.len()) {
            // Runs of a thousand sites take long.
            let runs = table.runs.min(if family == "gossip" { 100 } else { 2_000 });
            let first = measured(table, 0, runs);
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
