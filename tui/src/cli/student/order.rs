//! The order in which a student's requirements are tested.

use orrery_course::{
    Error, Options, Outcome, Remark, Results, Verdict, WorkingFolder, evaluate_with_remarks,
};

use crate::cli::Cli;

/// Tests in the order of the assignment.
pub(super) fn as_listed(
    cli: &Cli,
    folder: &WorkingFolder,
    options: &Options<'_>,
) -> Result<(Results, Vec<Remark>), Error> {
    evaluate_with_remarks(&cli.registry, &folder.assignment, &folder.build()?, options)
}

/// Begins with the requirement that failed last. If it still fails, it is the only one in the results.
pub(super) fn last_failing_first(
    cli: &Cli,
    folder: &WorkingFolder,
    options: &Options<'_>,
) -> Result<(Results, Vec<Remark>), Error> {
    let requirements = &folder.assignment.requirements;
    let mut names: Vec<_> =
        requirements.iter().map(|requirement| requirement.name.clone()).collect();
    let last =
        folder.last_failing().and_then(|last| names.iter().position(|name| *name == last.name));
    let place = last.unwrap_or(0);
    if place == 0 || !options.only.is_empty() {
        return as_listed(cli, folder, options);
    }
    let (mut first, first_remarks) =
        as_listed(cli, folder, &Options { only: &[names.remove(place)], ..*options })?;
    if first.first_failing().is_some() {
        return Ok((first, first_remarks));
    }
    let (mut results, mut remarks) = as_listed(cli, folder, &Options { only: &names, ..*options })?;
    // Its points may depend on an earlier requirement that fails.
    let counts =
        results.requirements[..place].iter().all(|outcome| outcome.verdict == Verdict::Pass);
    let outcome = if counts {
        first.requirements.remove(0)
    } else {
        Outcome::skipped(&requirements[place], None)
    };
    results.requirements.insert(place, outcome);
    remarks.retain(|remark| first_remarks.iter().all(|known| known.kind != remark.kind));
    remarks.extend(first_remarks);
    Ok((results, remarks))
}
