//! The order in which a student's requirements are tested.

use orrery_course::{DetailedResults, Error, Options, Outcome, Verdict, WorkingFolder};

use super::progress::Progress;
use crate::Cli;

/// Tests in the order of the assignment.
pub(super) fn as_listed(
    cli: &Cli,
    folder: &WorkingFolder,
    options: &Options<'_>,
    progress: &Progress,
) -> Result<DetailedResults, Error> {
    folder.test(&cli.registry, &folder.build_hand_in()?, options, progress)
}

/// Begins with the requirement that failed last. If it still fails, it is the only one in the results.
pub(super) fn last_failing_first(
    cli: &Cli,
    folder: &WorkingFolder,
    options: &Options<'_>,
    progress: &Progress,
) -> Result<DetailedResults, Error> {
    let requirements = &folder.assignment.requirements;
    let mut names: Vec<_> =
        requirements.iter().map(|requirement| requirement.name.clone()).collect();
    let last =
        folder.last_failing().and_then(|last| names.iter().position(|name| *name == last.name));
    let place = last.unwrap_or(0);
    if place == 0 || !options.only.is_empty() {
        return as_listed(cli, folder, options, progress);
    }
    let built = folder.build_hand_in()?;
    let test = |only: &[String]| {
        folder.test(&cli.registry, &built, &Options { only, ..*options }, progress)
    };
    let mut first = test(&[names.remove(place)])?;
    if first.results.first_failing().is_some() {
        return Ok(first);
    }
    let mut all = test(&names)?;
    let DetailedResults { results, remarks, .. } = &mut all;
    // Its points may depend on an earlier requirement that fails.
    let counts =
        results.requirements[..place].iter().all(|outcome| outcome.verdict == Verdict::Pass);
    let outcome = if counts {
        first.results.requirements.remove(0)
    } else {
        Outcome::skipped(&requirements[place], None)
    };
    results.requirements.insert(place, outcome);
    remarks.retain(|remark| first.remarks.iter().all(|known| known.kind != remark.kind));
    remarks.extend(first.remarks);
    Ok(all)
}
