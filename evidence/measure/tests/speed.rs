//! What `cargo measure speed` prints.

use std::process::{Command, Output};

fn speed(arguments: &[&str]) -> Output {
    let mut program = Command::new(env!("CARGO_BIN_EXE_orrery-measure"));
    program.arg("speed").args(arguments).output().unwrap()
}

fn printed(arguments: &[&str]) -> String {
    let output = speed(arguments);
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

fn json(arguments: &[&str]) -> serde_json::Value {
    serde_json::from_str(&printed(arguments)).unwrap()
}

#[test]
fn a_benchmark_prints_the_line_that_others_compare() {
    let line = json(&["flood", "2_000", "3"]);
    for key in ["events", "sim_seconds", "wall_seconds", "cpu_seconds", "ns_per_msg", "max_rss_kb"]
    {
        assert!(line[key].is_number(), "no number `{key}` in {line}");
    }
    assert_eq!((&line["workload"], &line["n_nodes"]), (&"flood".into(), &50.into()));
    assert_eq!(line["messages_delivered"], 2_000);
    assert_eq!(line["digest"], json(&["flood", "2000", "3"])["digest"]);
    assert_eq!(line["digest"], json(&["flood", "2000", "3", "--typed"])["digest"]);
    let refused = speed(&["flood", "0"]);
    assert_eq!(refused.status.code(), Some(2));
    assert!(String::from_utf8_lossy(&refused.stderr).contains("1_000_000"), "{refused:?}");
}

#[test]
fn the_benchmark_of_jumps_tells_their_times_and_what_they_take() {
    let line = json(&["seek", "1_000", "3", "--json"]);
    assert_eq!((&line["workload"], &line["events"]), (&"seek".into(), &1_000.into()));
    for times in ["seek_ms", "step_back_ms", "step_on_ms"] {
        let [median, worst] = ["median", "max"].map(|key| line[times][key].as_f64().unwrap());
        assert!(0.0 < median && median <= worst, "{times}: {line}");
    }
    assert!(line["memory_mib"].is_number() || line["memory_mib"].is_null(), "{line}");
    let table = printed(&["seek", "1_000"]);
    assert!(table.contains("a Raft run of 1,000 events") && table.contains("step back"), "{table}");
}

#[test]
fn the_table_of_benchmarks_has_a_row_per_workload_beside_its_floor() {
    let table = printed(&["all", "2_000", "--json"]);
    let rows = table.lines().map(|line| serde_json::from_str::<serde_json::Value>(line).unwrap());
    let rows: Vec<_> = rows.collect();
    assert_eq!(rows.len(), 3);
    assert!(rows.iter().all(|row| row["ratio"].is_number()), "{table}");
}
