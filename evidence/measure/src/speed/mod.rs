//! `cargo measure speed`: measures the cost of a message, of a call to a program, and of a jump in a long run.

mod meter;
mod options;
mod process;
mod seek;
mod story;

use orrery_harness::Registry;
use orrery_measure::workloads::{Prepared, Workload, idle};
use orrery_sim::internal::grouped;
use orrery_sim::text::decimal;

use crate::Result;
use meter::{Reading, measure};
use options::Measured;
pub(crate) use options::Options;

/// How often each row of the table is measured. The fastest measurement counts.
const TURNS: usize = 5;
/// The number of nodes in the row without idle nodes, and in the row with them.
const IDLE: [u32; 2] = [5, 10_000];

pub(crate) fn speed(registry: &Registry, options: &Options) -> Result<()> {
    if options.typed
        && !matches!(options.workload, Measured::Ring | Measured::Flood | Measured::Echo)
    {
        return Err("`--typed` needs the workload `ring`, `flood` or `echo`".into());
    }
    match options.workload {
        Measured::All => table(options),
        Measured::Ring => once(Workload::Ring, options),
        Measured::Flood => once(Workload::Flood, options),
        Measured::Echo => once(Workload::Echo, options),
        Measured::Idle => compare_idle(options),
        Measured::Process => process::calls(registry, options)?,
        Measured::Story => story::story(registry, options)?,
        Measured::Seek => seek::seek(registry, options)?,
    }
    Ok(())
}

/// Runs one workload once, and prints a line for comparison with other engines.
fn once(workload: Workload, options: &Options) {
    let prepare = if options.typed { Workload::typed } else { Workload::engine };
    let reading = measure(prepare(workload, options.seed), options.messages);
    println!("{}", reading.json(workload.name(), workload.nodes()));
}

/// Measures several runs of this many messages. They are prepared outside of the measurement and
/// run in turns, so that temporary slowness affects all.
fn in_turns<const N: usize>(messages: u64, runs: [&dyn Fn() -> Prepared; N]) -> [Reading; N] {
    let mut fastest = runs.map(|run| measure(run(), messages));
    for _ in 1..TURNS {
        for (best, run) in fastest.iter_mut().zip(runs) {
            *best = best.faster(measure(run(), messages));
        }
    }
    fastest
}

/// How many times as long `one` took as `other`.
fn ratio(one: u64, other: u64) -> String {
    decimal(one * 100 / other.max(1), 2)
}

fn table(options: &Options) {
    let messages = options.messages;
    let seed = options.seed;
    if !options.json {
        let count = grouped(messages);
        println!("CPU time per delivered message, fastest of {TURNS} runs of {count}");
        println!("{:8}{:>12}{:>12}{:>9}{:>12}", "", "engine", "floor", "ratio", "typed");
    }
    for workload in Workload::ALL {
        let runs: [&dyn Fn() -> Prepared; 3] =
            [&|| workload.engine(seed), &|| workload.floor(seed), &|| workload.typed(seed)];
        let picos = in_turns(messages, runs).map(|reading| reading.picos_per_message());
        let ratio = ratio(picos[0], picos[1]);
        let [engine, floor, typed] = picos.map(|picos| decimal(picos / 100, 1));
        if options.json {
            println!(
                "{{\"workload\":\"{}\",\"engine_ns_per_message\":{engine},\
                 \"floor_ns_per_message\":{floor},\"ratio\":{ratio},\
                 \"typed_ns_per_message\":{typed}}}",
                workload.name()
            );
        } else {
            let [engine, floor, typed] = [engine, floor, typed].map(|time| format!("{time} ns"));
            let name = workload.name();
            println!("{name:8}{engine:>12}{floor:>12}{ratio:>9}{typed:>12}");
        }
    }
    if !options.json {
        println!(
            "\nThe floor is the same work written by hand: no links, no faults, no digest. A typed engine is compiled\n\
             for one kind of node, as tests of single nodes can use it."
        );
    }
}

fn compare_idle(options: &Options) {
    let messages = options.messages;
    let seed = options.seed;
    let [few, many] = IDLE;
    let picos = in_turns(messages, [&|| idle(many, seed), &|| idle(few, seed)])
        .map(|reading| reading.picos_per_event());
    let ratio = ratio(picos[0], picos[1]);
    let [many, few] = picos.map(|picos| decimal(picos / 100, 1));
    if options.json {
        println!(
            "{{\"workload\":\"idle\",\"nodes\":[{},{}],\"ns_per_event\":[{few},{many}],\"ratio\":{ratio}}}",
            IDLE[0], IDLE[1]
        );
        return;
    }
    println!("CPU time per event while five nodes talk, fastest of {TURNS} runs");
    println!("{:>8} nodes{few:>10} ns", grouped(u64::from(IDLE[0])));
    println!("{:>8} nodes{many:>10} ns", grouped(u64::from(IDLE[1])));
    println!("{:>8}      {ratio:>10}", "ratio");
}
