//! Transactions, from the file to the verdict. Each figure is the best of several runs. Each run
//! has its own process, so that its peak memory is its own. `adya` runs on the same files.

#![expect(clippy::disallowed_methods, reason = "the files of a measurement are temporary")]

use std::fmt::Write as _;
use std::fs::File;
use std::path::Path;
use std::process::Command;
use std::time::Instant;

use orrery_check::formats;
use orrery_check::subject::{Options, subject};

use crate::histories::{self, Random};

const RUNS: usize = 5;

/// Prints the table.
pub(crate) fn print() {
    let folder = std::env::temp_dir().join("orrery-check-figures");
    std::fs::create_dir_all(&folder).expect("a folder for the histories");
    let lists = folder.join("list-append-100000.jsonl");
    std::fs::write(&lists, list_append(100_000, 20)).expect("a history can be written");
    let causal_file = folder.join("causal-100000.txt");
    std::fs::write(&causal_file, causal(100_000, 300)).expect("a history can be written");
    println!("| history | at most | tool | verdict | file to verdict | peak memory |");
    println!("|---|---|---|---|---|---|");
    let strict = "strict-serializable";
    let name = "list-append, 100 000 transactions";
    row(name, "0.6 s, 250 MB", &lists, "list-append", strict);
    let name = "causal, 100 000 events, 300 sessions";
    row(name, "0.4 s, 150 MB", &causal_file, "rw-register", "causal");
    let huge = histories::folder().join("elle/huge-scc.edn");
    if huge.exists() {
        row("huge-scc, 10 301 transactions", "", &huge, "list-append", strict);
    } else {
        println!("| huge-scc | skipped: there is no {} | | | | |", huge.display());
    }
}

/// Prints the best of several runs of each tool.
fn row(name: &str, target: &str, file: &Path, model: &str, level: &str) {
    let bytes = std::fs::metadata(file).map_or(0, |file| file.len());
    let name = format!("{name} ({} MB), {level}", bytes.div_ceil(1_000_000));
    // Adya's tool reads lists only.
    for tool in ["orrery", "adya"].into_iter().take(if model == "list-append" { 2 } else { 1 }) {
        let runs = (0..RUNS).map(|_| {
            let program = std::env::current_exe().expect("this program");
            let output = Command::new(program)
                .args(["--one", tool])
                .arg(file)
                .args([model, level])
                .output()
                .expect("this program runs");
            let text = String::from_utf8(output.stdout).expect("text");
            let fields: Vec<String> = text.split_whitespace().map(str::to_owned).collect();
            let number = |index: usize| fields[index].parse::<u64>().expect("a number");
            (number(0), number(1), fields[2..].join(" "))
        });
        let (micros, kilobytes, verdict) = runs.min().expect("at least one run");
        let (ms, tenths) = (micros / 1_000, micros % 1_000 / 100);
        println!(
            "| {name} | {target} | {tool} | {verdict} | {ms}.{tenths} ms | {} MB |",
            kilobytes / 1_000
        );
    }
}

/// Runs a tool once. Prints the time in microseconds, the peak memory in kilobytes, and the verdict.
pub(crate) fn one(tool: &str, file: &str, model: &str, level: &str) {
    let start = Instant::now();
    let verdict = if tool == "orrery" {
        let mut records =
            formats::read(File::open(file).expect("a file"), None).expect("a history");
        let options = Options { consistency: Some(level.to_owned()), ..Options::default() };
        let judge = subject(model).expect("a model").judge;
        let report = judge(&mut records, &options).expect("a history");
        match &report.finding {
            orrery_check::Finding::Holds(_) => "holds".to_owned(),
            orrery_check::Finding::Violated(why) => format!("violated: {}", why.pattern),
            orrery_check::Finding::Unknown(why) => format!("unknown: {why}"),
        }
    } else {
        let text = std::fs::read_to_string(file).expect("a file");
        let history = adya::History::parse(&text).expect("a history");
        let options = adya::Opts { models: vec![level.to_owned()], ..adya::Opts::default() };
        let report = adya::check(&history, adya::Workload::ListAppend, &options);
        format!("{:?}: {}", report.valid, report.anomaly_types.join(", "))
    };
    let micros = start.elapsed().as_micros();
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:"));
    let peak = peak.and_then(|peak| peak.split_whitespace().next()).unwrap_or("0");
    println!("{micros} {peak} {verdict}");
}

/// Returns a strictly serializable history of appends and reads. Every transaction takes effect when it returns.
fn list_append(count: usize, processes: usize) -> String {
    const PER_KEY: usize = 20;
    let mut dice = Random(0x5eed);
    let mut text = String::new();
    let mut lists: Vec<Vec<usize>> = vec![Vec::new(); 10];
    let mut open: Vec<Option<Vec<(bool, usize)>>> = vec![None; processes];
    let (mut begun, mut ended, mut index) = (0, 0, 0);
    while ended < count {
        let process = dice.index(processes);
        let line = |text: &mut String, kind: &str, index: usize, steps: &[String]| {
            let _ = writeln!(
                text,
                "{{\"index\": {index}, \"time\": {}, \"type\": \"{kind}\", \"process\": {process}, \
                 \"f\": \"txn\", \"value\": [{}]}}",
                index * 1_000,
                steps.join(", ")
            );
        };
        // A value is unknown until it is appended, so an invocation names the key and reserves the value.
        let (steps, kind): (Vec<String>, &str) = match open[process].take() {
            None if begun < count => {
                let mut plan = Vec::new();
                for _ in 0..=dice.index(4) {
                    let key = lists.len() - 1 - dice.index(10);
                    plan.push((dice.index(2) == 0, key));
                }
                begun += 1;
                let value = |step: usize| begun * 8 + step;
                let name = |(step, &(append, key)): (usize, &(bool, usize))| {
                    if append {
                        format!("[\"append\", {key}, {}]", value(step))
                    } else {
                        format!("[\"r\", {key}, null]")
                    }
                };
                let steps = plan.iter().enumerate().map(name).collect();
                plan.push((true, begun));
                open[process] = Some(plan);
                (steps, "invoke")
            }
            None => continue,
            Some(plan) => {
                let number = plan[plan.len() - 1].1;
                let mut steps = Vec::new();
                for (step, &(append, key)) in plan[..plan.len() - 1].iter().enumerate() {
                    if append {
                        let value = number * 8 + step;
                        lists[key].push(value);
                        steps.push(format!("[\"append\", {key}, {value}]"));
                        if lists[key].len() == PER_KEY {
                            lists.push(Vec::new());
                        }
                    } else {
                        let names: Vec<String> =
                            lists[key].iter().map(ToString::to_string).collect();
                        steps.push(format!("[\"r\", {key}, [{}]]", names.join(", ")));
                    }
                }
                ended += 1;
                (steps, "ok")
            }
        };
        line(&mut text, kind, index, &steps);
        index += 1;
    }
    text
}

/// Returns a causally consistent history of eight replicas. Each replica applies its own writes
/// at once, and those of the others from time to time.
fn causal(events: usize, sessions: usize) -> String {
    const KEYS: usize = 1_000;
    const REPLICAS: usize = 8;
    const STEPS: usize = 5;
    let mut dice = Random(0x00ca_05a1);
    let mut texts = vec![String::new(); sessions];
    // All writes in one order, the value of each key at each replica, and how much of the order
    // each replica has applied.
    let mut log: Vec<(usize, usize)> = Vec::new();
    let mut states = vec![vec![None::<usize>; KEYS]; REPLICAS];
    let mut applied = [0; REPLICAS];
    for txn in 0..events / STEPS {
        let session = dice.index(sessions);
        let replica = session % REPLICAS;
        if dice.index(20) == 0 {
            for &(key, value) in &log[applied[replica]..] {
                states[replica][key] = states[replica][key].max(Some(value));
            }
            applied[replica] = log.len();
        }
        let text = &mut texts[session];
        if !text.is_empty() {
            text.push_str("-----\n");
        }
        let mut written = Vec::new();
        for step in 0..STEPS {
            let key = dice.index(KEYS);
            let mine =
                written.iter().rev().find(|(other, _)| *other == key).map(|(_, value)| *value);
            if mine.is_none() && dice.index(2) == 0 {
                let value = txn * STEPS + step + 1;
                written.push((key, value));
                let _ = writeln!(text, "w {key} {value}");
            } else {
                match mine.or(states[replica][key]) {
                    Some(value) => drop(writeln!(text, "r {key} {value}")),
                    None => drop(writeln!(text, "r {key} nil")),
                }
            }
        }
        for (key, value) in written {
            states[replica][key] = states[replica][key].max(Some(value));
            log.push((key, value));
        }
    }
    texts.retain(|text| !text.is_empty());
    texts.join("=====\n")
}
