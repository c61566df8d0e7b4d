//! `orrery course calibrate`: tests assignments with their own solutions.

use std::path::Path;

use orrery_course::grading::Course;
use orrery_course::{Assignment, Calibration, Error, Options, Rejection, Requirement, evaluate};
use serde_json::{Value as Json, json};

use super::args::Calibrate;
use crate::output::{Output, Tone};
use crate::student::Progress;
use crate::student::author::note_unused_files;
use crate::{Cli, CliError, Exit};

/// The check of determinism takes two fifths of a run. A reference that fails it does so on nearly every seed.
const VERIFIED_SEEDS: u64 = 20;

pub(super) fn calibrate(
    cli: &Cli,
    arguments: &Calibrate,
    output: &mut Output,
) -> Result<Exit, CliError> {
    output.text_or_json(arguments.json, "assignments", |output| all(cli, arguments, output))
}

/// The result of one assignment for `--json`.
pub(crate) fn as_json(calibration: &Calibration, problems: &[String]) -> Json {
    let Calibration { reference, skeleton, wrong } = calibration;
    let rejection = |rejection: &Rejection| {
        json!({
            "solution": rejection.solution, "requirement": rejection.outcome.name,
            "rejected": rejection.problem().is_none(), "seed": rejection.seed(),
        })
    };
    json!({
        "assignment": reference.assignment, "problems": problems, "possible": reference.possible(),
        "reference": { "points": reference.points(), "requirements": reference.requirements },
        "skeleton": { "points": skeleton.points() },
        "wrong": wrong.iter().map(rejection).collect::<Vec<_>>(),
    })
}

fn all(
    cli: &Cli,
    arguments: &Calibrate,
    output: &mut Output,
) -> Result<(Exit, Vec<Json>), CliError> {
    let path = arguments.course.as_deref().unwrap_or(Path::new(Course::FILE));
    let is_needed = arguments.course.is_some() || arguments.assignments.is_empty();
    let course = (is_needed || path.exists()).then(|| Course::load(path)).transpose()?;
    for note in course.iter().flat_map(Course::notes) {
        Output::aside(&format!("note: {note}"));
    }
    let (mut exit, mut results) = (Exit::AsExpected, Vec::new());
    for assignment in chosen(course.as_ref(), &arguments.assignments)? {
        note_unused_files(&assignment);
        let progress = Progress::new(arguments.json);
        let options = Options {
            seeds: &|requirement: &Requirement| {
                (0..arguments.seeds.max(requirement.seeds)).collect()
            },
            verify_below: Some(VERIFIED_SEEDS),
            progress: &|requirement| {
                progress.begin(&format!("{}/{}", assignment.name, requirement.name));
            },
            jobs: super::jobs(arguments.jobs),
            stories: 0,
            ..Options::default()
        };
        let (calibration, mut problems) =
            orrery_course::calibrate_with_problems(&cli.registry, &assignment, &options)?;
        if let Some(course) = course.as_ref().filter(|course| course.has_hidden_test(&assignment)) {
            problems.extend(hidden_problem(cli, course, &assignment, options)?);
        }
        drop(progress);
        report(&calibration, &problems, output)?;
        results.push(as_json(&calibration, &problems));
        if !problems.is_empty() {
            exit = Exit::NotAsExpected;
        }
    }
    Ok((exit, results))
}

fn chosen(course: Option<&Course>, names: &[String]) -> Result<Vec<Assignment>, Error> {
    let of_course = course.iter().flat_map(|course| &course.units).map(|unit| &unit.assignment);
    if names.is_empty() {
        return Ok(of_course.cloned().collect());
    }
    let named = |name: &String| {
        let found = of_course.clone().find(|assignment| assignment.name == *name);
        found.cloned().map_or_else(|| Assignment::load(name), Ok)
    };
    names.iter().map(named).collect()
}

/// Gives the reference the hidden test. A budget that holds for the mean of many seeds can fail for these few.
fn hidden_problem(
    cli: &Cli,
    course: &Course,
    assignment: &Assignment,
    options: Options<'_>,
) -> Result<Option<String>, Error> {
    let seeds = &|requirement: &Requirement| course.hidden_seeds(assignment, requirement);
    let options = Options { seeds, verify_below: None, ..options };
    let whole = assignment.with_hidden_scenarios()?;
    let results = evaluate(&cli.registry, &whole, &assignment.reference()?, &options)?;
    Ok(results.requirements.iter().find_map(|outcome| {
        let why = &outcome.failure.as_ref()?.sentence;
        Some(format!(
            "the reference loses points in `{}` with the hidden seeds: {why}",
            outcome.name
        ))
    }))
}

fn report(
    calibration: &Calibration,
    problems: &[String],
    output: &mut Output,
) -> std::io::Result<()> {
    let Calibration { reference, skeleton, wrong } = calibration;
    let word = if problems.is_empty() {
        output.paint(Tone::Good, "pass")
    } else {
        output.paint(Tone::Bad, "fail")
    };
    output.line(format!(
        "{word}  {}: the reference earns {} of {} points, and the skeleton {}",
        reference.assignment,
        reference.points(),
        reference.possible(),
        skeleton.points()
    ))?;
    for outcome in &reference.requirements {
        output.line(format!("  {}: {}", outcome.name, outcome.counts))?;
        let rejections = wrong.iter().filter(|rejection| {
            rejection.outcome.name == outcome.name && rejection.problem().is_none()
        });
        for Rejection { solution, outcome } in rejections {
            let seed = outcome.failure.as_ref().and_then(|failure| failure.seed);
            let place = seed.map(|seed| format!(" at seed {seed}")).unwrap_or_default();
            output.line(format!("    rejects {solution}{place}"))?;
        }
    }
    for problem in problems {
        output.line(format!("  {}", output.paint(Tone::Bad, problem)))?;
    }
    output.flush()
}
