//! `orrery bench`: measures the cost of a message, of a jump in a long run, and of a state of a model.

mod meter;
mod process;
mod seek;
mod states;
mod story;

use orrery_harness::workloads::{Prepared, Workload, idle};
use orrery_sim::text::decimal;

use super::args::{Bench, Measured};
use super::output::Output;
use super::{Cli, CliError, Exit};
use crate::ui::render::text::grouped;

use meter::{Reading, measure};
use states::Counted;

/// How often each row of the table is measured. The fastest measurement counts.
const TURNS: usize = 5;
/// The number of nodes in the row without idle nodes, and in the row with them.
const IDLE: [u32; 2] = [5, 10_000];

pub(super) fn bench(cli: &Cli, arguments: &Bench, output: &mut Output) -> Result<Exit, CliError> {
    let size = arguments.messages;
    if arguments.typed
        && !matches!(arguments.workload, Measured::Ring | Measured::Flood | Measured::Echo)
    {
        return Err(CliError::Input(
            "`--typed` needs the workload `ring`, `flood` or `echo`".into(),
        ));
    }
    match arguments.workload {
        Measured::All => table(arguments, output)?,
        Measured::Ring => once(Workload::Ring, arguments, output)?,
        Measured::Flood => once(Workload::Flood, arguments, output)?,
        Measured::Echo => once(Workload::Echo, arguments, output)?,
        Measured::Idle => compare_idle(arguments, output)?,
        Measured::Mc2pc => output.line(states::count(Counted::TwoPhase, size)?)?,
        Measured::Mc2pcActor => output.line(states::count(Counted::TwoPhaseNodes, size)?)?,
        Measured::McPaxos => output.line(states::count(Counted::Paxos, size)?)?,
        Measured::Process => process::calls(cli, arguments, output)?,
        Measured::Story => story::story(&cli.registry, arguments, output)?,
        Measured::Seek => seek::seek(&cli.registry, arguments, output)?,
    }
    Ok(Exit::AsExpected)
}

/// Runs one workload once, and prints a line for comparison with other engines.
fn once(workload: Workload, arguments: &Bench, output: &mut Output) -> Result<(), CliError> {
    let prepare = if arguments.typed { Workload::typed } else { Workload::engine };
    let reading = measure(prepare(workload, arguments.seed), arguments.messages);
    output.line(reading.json(workload.name(), workload.nodes()))?;
    Ok(())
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

fn table(arguments: &Bench, output: &mut Output) -> Result<(), CliError> {
    let (messages, seed) = (arguments.messages, arguments.seed);
    if !arguments.json {
        let count = grouped(messages);
        output
            .line(format!("CPU time per delivered message, fastest of {TURNS} runs of {count}"))?;
        output.line(format!(
            "{:8}{:>12}{:>12}{:>9}{:>12}",
            "", "engine", "floor", "ratio", "typed"
        ))?;
    }
    for workload in Workload::ALL {
        let runs: [&dyn Fn() -> Prepared; 3] =
            [&|| workload.engine(seed), &|| workload.floor(seed), &|| workload.typed(seed)];
        let picos = in_turns(messages, runs).map(|reading| reading.picos_per_message());
        let ratio = ratio(picos[0], picos[1]);
        let [engine, floor, typed] = picos.map(|picos| decimal(picos / 100, 1));
        if arguments.json {
            output.line(format!(
                "{{\"workload\":\"{}\",\"engine_ns_per_message\":{engine},\
                 \"floor_ns_per_message\":{floor},\"ratio\":{ratio},\
                 \"typed_ns_per_message\":{typed}}}",
                workload.name()
            ))?;
        } else {
            let [engine, floor, typed] = [engine, floor, typed].map(|time| format!("{time} ns"));
            let name = workload.name();
            output.line(format!("{name:8}{engine:>12}{floor:>12}{ratio:>9}{typed:>12}"))?;
        }
        output.flush()?;
    }
    if !arguments.json {
        output.line(
            "\nThe floor is the same work written by hand: no links, no faults, no digest. A typed engine is compiled\n\
             for one kind of node, as tests of single nodes can use it.",
        )?;
    }
    Ok(())
}

fn compare_idle(arguments: &Bench, output: &mut Output) -> Result<(), CliError> {
    let (messages, seed) = (arguments.messages, arguments.seed);
    let [few, many] = IDLE;
    let picos = in_turns(messages, [&|| idle(many, seed), &|| idle(few, seed)])
        .map(|reading| reading.picos_per_event());
    let ratio = ratio(picos[0], picos[1]);
    let [many, few] = picos.map(|picos| decimal(picos / 100, 1));
    if arguments.json {
        output.line(format!(
            "{{\"workload\":\"idle\",\"nodes\":[{},{}],\"ns_per_event\":[{few},{many}],\"ratio\":{ratio}}}",
            IDLE[0], IDLE[1]
        ))?;
        return Ok(());
    }
    output.line(format!("CPU time per event while five nodes talk, fastest of {TURNS} runs"))?;
    output.line(format!("{:>8} nodes{few:>10} ns", grouped(u64::from(IDLE[0]))))?;
    output.line(format!("{:>8} nodes{many:>10} ns", grouped(u64::from(IDLE[1]))))?;
    output.line(format!("{:>8}      {ratio:>10}", "ratio"))?;
    Ok(())
}
