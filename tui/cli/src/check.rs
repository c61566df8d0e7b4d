//! `orrery check`: checks a recorded history.

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use orrery_check::Fact;
use orrery_check::file::{self, Asked, Judged, Summary};
use orrery_check::finding::Finding;
use orrery_check::formats::{Format, typed};
use orrery_check::subject::{Options, subjects};
#[cfg(feature = "builtin")]
use orrery_process::maelstrom::{Workload, recorded};
use orrery_run::checks::Checklist;
use orrery_run::files::write_file;
use orrery_run::verdict::{PropertyKind, Verdict};
use serde::Serialize;

use super::args::{Check, ExpectedFinding};
use super::file_kind::FileKind;
use super::output::{Output, Tone};
use super::output_files::{OutputFiles, cannot_write, exit_after_writing};
use super::summary::counted;
use super::{CliError, Exit};

/// The result, with additional data from the command.
#[derive(Serialize)]
struct Json<'a> {
    #[serde(flatten)]
    summary: Summary<'a>,
    wall_ns: u64,
}

#[expect(clippy::disallowed_types, reason = "how long a check took is told beside it, not in it")]
pub(super) fn check(arguments: &Check, output: &mut Output) -> Result<Exit, CliError> {
    if arguments.model == "list" {
        return list(arguments, output);
    }
    let Some(path) = &arguments.file else {
        let message =
            "name the file to check: `orrery check FILE --model MODEL`, or `-` for standard input";
        return Err(CliError::Input(message.to_owned()));
    };
    let page = arguments.html.as_deref();
    OutputFiles::default().reading([path]).check("--html", page, FileKind::Export)?;
    let asked = asked(arguments)?;
    let started = std::time::Instant::now();
    let (judged, facts) = judge(open(path)?, &asked).map_err(|error| explain(path, &error))?;
    let wall_ns = u64::try_from(started.elapsed().as_nanos()).unwrap_or(u64::MAX);
    let written = page.map_or(Ok(()), |page| {
        write_file(page, judged.html()).map_err(|error| cannot_write(page, error))
    });
    if arguments.json {
        output.json(&Json { summary: judged.summary(), wall_ns })?;
    } else if arguments.quiet {
        output.line(judged.verdict())?;
    } else {
        tell(&judged, &facts, path, arguments.expect, wall_ns, output)?;
        if let Some(page) = page.filter(|_| written.is_ok()) {
            output.line(format!("  drawn in {}", page.display()))?;
        }
    }
    exit_after_writing(exit(&judged, arguments.expect), written, output)
}

fn judge(input: impl Read, asked: &Asked) -> Result<(Judged, Vec<Fact>), file::FileError> {
    #[cfg(feature = "builtin")]
    if let Ok(workload) = asked.model.parse() {
        return recorded::examine(input, workload, asked);
    }
    file::examine(input, asked)
}

fn asked(arguments: &Check) -> Result<Asked, CliError> {
    let value = |option: &str, text: &str| {
        typed(text).map_err(|error| CliError::Input(format!("{option}: {error}")))
    };
    let setting = |(name, text): &(String, String)| {
        value(&format!("--set {name}"), text).map(|value| (name.clone(), value))
    };
    let format = arguments.format.as_deref().map(|name| {
        Format::named(name).ok_or_else(|| {
            let known: Vec<&str> = Format::ALL.iter().map(|format| format.name()).collect();
            CliError::Input(format!("there is no format `{name}`: there are {}", known.join(", ")))
        })
    });
    let options = Options {
        consistency: arguments.consistency.clone(),
        initial: arguments.init.as_deref().map(|text| value("--init", text)).transpose()?,
        settings: arguments.set.iter().map(setting).collect::<Result<_, CliError>>()?,
        picture: arguments.html.is_some(),
        ..Options::default()
    };
    Ok(Asked { model: arguments.model.clone(), format: format.transpose()?, options })
}

fn open(path: &Path) -> Result<Box<dyn Read>, CliError> {
    if path == Path::new("-") {
        return Ok(Box::new(io::stdin().lock()));
    }
    let file = File::open(path);
    let shown = path.display();
    match file.map_err(|error| CliError::Input(format!("cannot open {shown}: {error}")))? {
        file if file.metadata().is_ok_and(|metadata| metadata.is_dir()) => {
            Err(CliError::Input(format!("{shown} is a folder: name a single file")))
        }
        file => Ok(Box::new(file)),
    }
}

fn explain(path: &Path, error: &file::FileError) -> CliError {
    CliError::Input(match error {
        file::FileError::Read(error) => format!("{}:{error}", path.display()),
        file::FileError::Model { asked, .. } => {
            let known = models().iter().map(|model| model.name).collect();
            let error = file::FileError::Model { asked: asked.clone(), known };
            format!("{error}; `orrery check --model list` says what they are")
        }
    })
}

/// The exit code, depending on the expected result.
fn exit(judged: &Judged, expected: ExpectedFinding) -> Exit {
    let kind = PropertyKind::History;
    let name = &judged.consistency;
    let mut checklist = Checklist::default();
    checklist.require(kind, name, "the history was not judged");
    checklist.record(match &judged.report.finding {
        Finding::Holds(_) => kind.held(name),
        Finding::Violated(explanation) => kind.violated(name, &explanation.sentence),
        Finding::Unknown(reason) => kind.not_checked(name, &reason.to_string()),
    });
    match (checklist.verdict(), expected) {
        (Verdict::Pass, ExpectedFinding::Holds) | (Verdict::Fail, ExpectedFinding::Violated) => {
            Exit::AsExpected
        }
        (Verdict::Pass | Verdict::Fail, _) => Exit::NotAsExpected,
        (Verdict::Unknown | Verdict::Error, _) => Exit::Unknown,
    }
}

/// The answer for a person.
fn tell(
    judged: &Judged,
    facts: &[Fact],
    path: &Path,
    expected: ExpectedFinding,
    wall_ns: u64,
    output: &mut Output,
) -> Result<(), CliError> {
    let Judged { model, consistency, format, report, .. } = judged;
    let tone = match report.finding {
        Finding::Holds(_) => Tone::Good,
        Finding::Violated(_) => Tone::Bad,
        Finding::Unknown(_) => Tone::Doubtful,
    };
    let word = output.paint(tone, judged.verdict());
    let shown = path.display();
    output.line(format!("{word}  {shown} ({format}) as {model}, {consistency}"))?;
    output.line("")?;
    output.line(judged.text_with(facts))?;
    output.line("")?;
    for (title, names) in [
        ("weakest model violated", &report.weakest_violated),
        ("strongest model kept", &report.strongest_kept),
    ] {
        if !names.is_empty() {
            output.line(format!("  {title}: {}", names.join(", ")))?;
        }
    }
    let operations = counted(report.operations as u64, "operation");
    let keys = counted(report.keys as u64, "key");
    let steps = counted(report.steps, "step");
    output.line(format!("  {operations}, {keys}, {steps}, {}", duration(wall_ns)))?;
    if exit(judged, expected) == Exit::NotAsExpected && expected == ExpectedFinding::Violated {
        let text = "  the history holds; a violation was expected";
        output.line(output.paint(Tone::Doubtful, text))?;
    }
    Ok(())
}

/// A wall time with one unit.
fn duration(ns: u64) -> String {
    match ns {
        0..10_000 => format!("{ns} ns"),
        10_000..10_000_000 => format!("{} us", ns / 1_000),
        10_000_000..10_000_000_000 => format!("{} ms", ns / 1_000_000),
        _ => format!("{} s", ns / 1_000_000_000),
    }
}

/// A model for programs.
#[derive(Serialize)]
struct Row {
    name: &'static str,
    summary: &'static str,
    consistencies: Vec<&'static str>,
}

/// The models of the checkers, and then Maelstrom's workloads.
fn models() -> Vec<Row> {
    let models = subjects().map(|subject| Row {
        name: subject.name,
        summary: subject.summary,
        consistencies: subject.consistencies.to_vec(),
    });
    #[cfg(feature = "builtin")]
    let models = models.chain(Workload::ALL.map(|workload| Row {
        name: workload.name(),
        summary: recorded::summary(workload),
        consistencies: recorded::consistencies(workload),
    }));
    models.collect()
}

fn list(arguments: &Check, output: &mut Output) -> Result<Exit, CliError> {
    if arguments.json {
        output.json(&models())?;
        return Ok(Exit::AsExpected);
    }
    for subject in models() {
        let name = output.paint(Tone::Strong, &format!("{:<15}", subject.name));
        output.line(format!("{name} {}", subject.summary))?;
        output.line(format!("{:<15} --consistency {}", "", subject.consistencies.join(" | ")))?;
    }
    Ok(Exit::AsExpected)
}
