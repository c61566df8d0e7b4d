//! `orrery new assignment --mutants`: counts the mutants of the reference that the tests reject.

use orrery_course::{Assignment, Fate, Measurement, Options, Sample};

use super::args::NewAssignment;
use crate::cli::output::{Output, Tone, bar};
use crate::cli::{Cli, CliError, Exit};

pub(super) fn measure(
    cli: &Cli,
    assignment: &Assignment,
    arguments: &NewAssignment,
    output: &mut Output,
) -> Result<(Exit, [Measurement; 1]), CliError> {
    let seed = arguments.seed.unwrap_or(0);
    let sample = arguments.sample.map_or(Sample::ALL, |size| Sample::drawn(size as usize, seed));
    let sample = sample.named(&arguments.only);
    let bar = bar(0, "{bar:30} {pos} of {len} mutants", arguments.json);
    let progress = |done: usize, all: usize| {
        bar.set_length(all as u64);
        bar.set_position(done as u64);
    };
    let jobs = Options::default().jobs;
    let measured = orrery_course::measure(&cli.registry, assignment, sample, jobs, &progress);
    bar.finish_and_clear();
    let measured = measured?;
    let Measurement { all, wrong, rejected, mutants, problems, .. } = &measured;
    for mutant in mutants.iter().filter(|mutant| mutant.harmless.is_none()) {
        let word = match mutant.fate {
            Fate::Survived => "survives",
            Fate::Undecided => "too slow",
            _ => continue,
        };
        let word = output.paint(Tone::Doubtful, word);
        output.line(format!("{word}  {}:{}  {}", mutant.file, mutant.line, mutant.name))?;
    }
    let (tried, harmless) = (mutants.len(), mutants.len() - wrong);
    output.line(format!(
        "{tried} of {all} mutants tried, {harmless} of them harmless. The tests reject {rejected} of the other {wrong}."
    ))?;
    for problem in problems {
        output.line(format!("{}  {problem}", output.paint(Tone::Bad, "fail")))?;
    }
    Ok((if problems.is_empty() { Exit::AsExpected } else { Exit::NotAsExpected }, [measured]))
}
