//! Searches for the first seed whose run has some property, using all cores.

mod parallel;

use std::ops::Range;

use orrery_run::Runnable;
use orrery_run::spec::{Case, CaseError, RunOptions};
use orrery_run::verdict::Report;

pub use parallel::try_seeds;

/// The result of a search. It depends only on the seeds, not on the threads.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Search {
    /// The number of seeds tried, including that of the hit; all seeds if there is no hit.
    pub tried: u64,
    /// The number of events in the runs of these seeds.
    pub events: u64,
    /// The run of the first seed with the property.
    pub hit: Option<Report>,
}

/// Runs `case` with each of `seeds` in order until `is_hit` accepts a run. It uses `jobs` threads, or all cores if
/// `jobs` is 0. Each thread takes the next seed, so at most `jobs` - 1 runs after the hit are wasted. `progress` is
/// called after each run.
///
/// # Errors
/// If the case cannot be run.
pub fn first(
    subject: &Runnable,
    case: &Case,
    seeds: Range<u64>,
    jobs: usize,
    is_hit: &(dyn Fn(&Report) -> bool + Sync),
    progress: &(dyn Fn() + Sync),
) -> Result<Search, CaseError> {
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    let runs = try_seeds(seeds, if jobs == 0 { cores } else { jobs }, |seed, cutoff| {
        let case = Case { seed, token: String::new(), ..case.clone() };
        let report = subject.run(&case, &RunOptions::default());
        let report = report.inspect_err(|_| cutoff.stop_after(seed))?;
        progress();
        if !is_hit(&report) {
            return Ok((report.events, None));
        }
        cutoff.stop_after(seed);
        Ok((report.events, Some(Box::new(report))))
    });
    let mut runs = runs.into_iter().collect::<Result<Vec<_>, CaseError>>()?;
    let (tried, events) = (runs.len() as u64, runs.iter().map(|(events, _)| events).sum());
    Ok(Search { tried, events, hit: runs.pop().and_then(|(_, hit)| Some(*hit?)) })
}
