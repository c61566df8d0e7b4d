//! Searches for a failing run in schedules that a sweep hardly ever draws.
//!
//! A [`Search`] is a short sweep and then a row of campaigns, each in a world of its own. Its [`Survey`] chooses the first worlds.
//! A campaign gives each [`Method`] a fixed share of its events.
//! The modules of `adversary` say how each method works.

mod budget;
pub(crate) mod coverage;
mod crowd;
mod found;
mod left_out;
mod noise;
mod portfolio;
mod reach;
mod search;
mod substitute;
mod survey;
mod suspect;
mod swarmed;
mod violated;

use std::ops::ControlFlow;

use orrery_run::Runnable;
use orrery_run::spec::{Case, CaseError};
use orrery_run::verdict::Report;

pub use crate::adversary::SLACK;
pub use coverage::{Coverage, Unreached, is_still_growing};
pub use found::{Found, Smallest};
pub use portfolio::Method;
pub use search::{Search, Worlds};
pub use survey::{Survey, Unvisited};
pub use suspect::{Example, Suspect};
pub use violated::Violated;

/// The options of a search.
#[derive(Clone, Copy)]
pub struct HuntOptions<'a> {
    /// The seed of all draws.
    pub seed: u64,
    /// The search ends with the run that reaches this number of events.
    pub events: u64,
    /// Called now and then with the number of events so far, and with [`Hunt::states`].
    pub progress: &'a dyn Fn(u64, usize),
}

/// The result of a search.
#[derive(Clone, Debug)]
pub struct Hunt {
    /// The number of episodes and whole runs.
    pub runs: u64,
    /// The number of events in all runs.
    pub events: u64,
    /// The number of [different steps](crate::hunt::coverage::Coverage::steps).
    pub states: usize,
    /// The failing run with its report. Its case has other faults and clients than the one that was searched.
    pub found: Option<(Case, Report)>,
}

/// Searches for a failing run in the world of `case`, on one core. [`Search`] has more options.
///
/// # Errors
/// If the case cannot be run: a message that says what is wrong and how to correct it.
pub fn hunt(subject: &Runnable, case: &Case, options: &HuntOptions<'_>) -> Result<Hunt, CaseError> {
    let worlds = |_| Ok(case.clone());
    let search = Search::new(subject.definition(), &worlds)
        .seed(options.seed)
        .events(options.events)
        .jobs(1);
    let (coverage, found) = search.with_runs(case, 0..0).run(&mut |coverage| {
        (options.progress)(coverage.events(), coverage.steps());
        ControlFlow::Continue(())
    })?;
    let found = found.as_ref().map(Found::run).transpose()?;
    Ok(Hunt {
        runs: coverage.episodes(),
        events: coverage.events(),
        states: coverage.steps(),
        found,
    })
}
