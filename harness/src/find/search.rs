//! Searches for the first seed whose run has some property, using all cores.

use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};

use crate::find::subject::Subject;
use crate::run::spec::case::{Case, CaseError, RunOptions};
use crate::run::verdict::report::Report;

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

/// The work of one thread.
#[derive(Default)]
struct Share {
    /// The seeds, and the number of events of their runs.
    runs: Vec<(u64, u64)>,
    hit: Option<Report>,
}

/// Runs `case` with each of `seeds` in order until `is_hit` accepts a run. It uses `jobs` threads, or all cores if
/// `jobs` is 0. Each thread takes the next seed, so at most `jobs` - 1 runs after the hit are wasted. `progress` is
/// called after each run.
///
/// # Errors
/// If the case cannot be run.
pub fn first(
    subject: &Subject,
    case: &Case,
    seeds: Range<u64>,
    jobs: usize,
    is_hit: &(dyn Fn(&Report) -> bool + Sync),
    progress: &(dyn Fn() + Sync),
) -> Result<Search, CaseError> {
    let pool = rayon::ThreadPoolBuilder::new()
        .num_threads(jobs)
        .build()
        .map_err(|error| CaseError(format!("cannot start the search threads: {error}")))?;
    let next = AtomicU64::new(seeds.start);
    // No run with this seed or a later one matters any more.
    let end = AtomicU64::new(seeds.end);
    let work = |_: rayon::BroadcastContext<'_>| -> Result<Share, CaseError> {
        let mut share = Share::default();
        loop {
            let seed = next.fetch_add(1, Ordering::Relaxed);
            if end.load(Ordering::Relaxed) <= seed {
                return Ok(share);
            }
            let case = Case { seed, token: String::new(), ..case.clone() };
            let stop = |_: &CaseError| end.store(0, Ordering::Relaxed);
            let report = subject.run(&case, &RunOptions::default()).inspect_err(stop)?;
            share.runs.push((seed, report.events));
            progress();
            if is_hit(&report) {
                end.fetch_min(seed, Ordering::Relaxed);
                share.hit = Some(report);
                return Ok(share);
            }
        }
    };
    let shares: Result<Vec<Share>, CaseError> = pool.broadcast(work).into_iter().collect();
    let mut shares = shares?;
    let hits = shares.iter_mut().filter_map(|share| share.hit.take());
    let hit = hits.min_by_key(|report| report.seed);
    let last = hit.as_ref().map_or(seeds.end.saturating_sub(1), |report| report.seed);
    let runs = shares.iter().flat_map(|share| &share.runs).filter(|(seed, _)| *seed <= last);
    let (tried, events) = runs.fold((0, 0), |(n, sum), (_, events)| (n + 1, sum + events));
    Ok(Search { tried, events, hit })
}
