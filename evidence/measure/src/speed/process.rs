//! `cargo measure speed process`: the cost of a call to a node that is a program.
#![expect(clippy::disallowed_types, reason = "a call takes the time of two processes")]

use std::time::{Duration, Instant};

use orrery_harness::Registry;
use orrery_run::spec::RunOptions;
use orrery_run::verdict::Verdict;
use orrery_sandbox::{Launch, Process};
use orrery_scenarios::{Catalogue, Override};
use orrery_sim::text::decimal;

use super::{Options, TURNS, ratio};
use crate::Result;
use crate::run::Run;

/// The most calls in one run, all of which stay in memory.
const CALLS: u64 = 50_000;

/// Measures whole runs of echo, with engine and checks, and as many empty round trips through a pipe.
pub(super) fn calls(registry: &Registry, options: &Options) -> Result<()> {
    let command = serde_json::to_string(options.command.as_deref().unwrap_or_default())?;
    let rate = options.messages.min(CALLS).to_string();
    let set = [
        ("command", &*command),
        ("rate", &rate),
        ("time_limit", "1"),
        ("node_count", "1"),
        ("verify", "false"),
    ];
    let set = set.map(|(key, value)| Override { key: key.into(), value: value.into() });
    let scenario = Catalogue::builtin().load("maelstrom/echo")?;
    let run = Run::new(registry, &scenario, Some(options.seed), &set, &[])?;
    if run.subject.hosting(&run.case)?.is_some_and(|hosting| hosting.is_real_time) {
        return Err("the program must answer in turns, but it runs in real time".into());
    }
    let (mut call, mut pipe) = (u64::MAX, u64::MAX);
    for _ in 0..TURNS {
        let start = Instant::now();
        let report = run.subject.run(&run.case, &RunOptions::default())?;
        if report.verdict != Verdict::Pass {
            let token = &report.token;
            return Err(format!("the program does not pass: see `orrery run {token}`").into());
        }
        let each = |start: Instant| start.elapsed().as_nanos() as u64 / report.events;
        call = call.min(each(start));
        let start = Instant::now();
        empty_round_trips(report.events)?;
        pipe = pipe.min(each(start));
    }
    let ratio = ratio(call, pipe);
    let [call, pipe] = [call, pipe].map(|nanos| decimal(nanos / 100, 1));
    println!(
        r#"{{"workload":"process","us_per_call":{call},"us_per_empty_round_trip":{pipe},"ratio":{ratio}}}"#
    );
    Ok(())
}

/// Sends `count` lines to `cat`, and waits for each to come back.
fn empty_round_trips(count: u64) -> Result<()> {
    let launch = Launch { command: vec![String::from("cat")], ..Launch::default() };
    let mut process = Process::start(&launch)?;
    for _ in 0..count {
        process.send("{}");
        let deadline = Instant::now() + Duration::from_secs(10);
        process.receive(deadline).map_err(|_| "`cat` does not answer")?;
    }
    Ok(())
}
