//! `orrery new assignment --mutants`: counts the mutants of the reference that the tests reject.

use std::io;

use orrery_course::{Assignment, Fate, Measurement, Mutant, Options, Sample};

use super::Progress;
use super::args::NewAssignment;
use crate::output::{Output, Tone};
use crate::{Cli, CliError, Exit};

pub(super) fn measure(
    cli: &Cli,
    assignment: &Assignment,
    arguments: &NewAssignment,
    output: &mut Output,
) -> Result<(Exit, [Measurement; 1]), CliError> {
    let seed = arguments.seed.unwrap_or(0);
    let sample = arguments.sample.map_or(Sample::ALL, |size| Sample::drawn(size as usize, seed));
    let sample = sample.named(&arguments.only);
    let progress = Progress::new(arguments.json);
    progress.begin("mutants");
    let count = |done: usize, all: usize| progress.show(format!(": {done} of {all}"));
    let jobs = Options::default().jobs;
    let measured = orrery_course::measure(&cli.registry, assignment, sample, jobs, &count);
    drop(progress);
    let measured = measured?;
    show(&measured, "", output)?;
    for problem in &measured.problems {
        output.line(format!("{}  {problem}", output.paint(Tone::Bad, "fail")))?;
    }
    let exit = if measured.problems.is_empty() { Exit::AsExpected } else { Exit::NotAsExpected };
    Ok((exit, [measured]))
}

/// Lists the mutants that the tests have not rejected, and counts all.
pub(super) fn show(measured: &Measurement, indent: &str, output: &mut Output) -> io::Result<()> {
    let Measurement { all, wrong, rejected, mutants, .. } = measured;
    for mutant in mutants.iter().filter(|mutant| mutant.harmless.is_none()) {
        let word = match mutant.fate {
            Fate::Survived => "survives",
            Fate::Undecided => "too slow",
            _ => continue,
        };
        let word = output.paint(Tone::Doubtful, word);
        output.line(format!("{indent}{word}  {}:{}  {}", mutant.file, mutant.line, mutant.name))?;
    }
    let tried = mutants.len();
    let harmless = tried - wrong;
    output.line(format!(
        "{indent}{tried} of {all} mutants tried, {harmless} of them harmless. The tests reject {rejected} of the other {wrong}."
    ))?;
    let is_open = |it: &&Mutant| it.harmless.is_none() && matches!(it.fate, Fate::Survived);
    let Some(survivor) = mutants.iter().find(is_open) else { return Ok(()) };
    let name = serde_json::Value::from(survivor.name.as_str());
    output.line(format!(
        "{indent}If a survivor is wrong, add a test. If not, write in solutions/mutants.toml:\n\
         {indent}  [[harmless]]\n{indent}  why = \"..\"\n{indent}  mutants = [{name}]"
    ))
}
