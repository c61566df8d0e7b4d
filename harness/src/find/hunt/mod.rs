//! Searches for a failing run in schedules that a sweep hardly ever draws.
//!
//! A [`Search`] is a row of campaigns, each in a world of its own. In most of them an adversary plays short episodes: it
//! decides when each message arrives, which node crashes, and what clients ask. The others make whole runs with aimed
//! faults. So do all campaigns of a protocol that needs bounded delays. `method.md` describes the moves.

pub(super) mod adversary;
mod campaign;
mod coverage;
mod crowd;
mod dice;
mod found;
mod noise;
mod novelty;
mod search;
mod swarmed;

use std::ops::ControlFlow;

use serde::Serialize;

use crate::run::case::{Case, CaseError};
use crate::run::definition::Definition;
use crate::run::report::Report;

pub use coverage::{Coverage, Unreached};
pub use found::{Finding, Found};
pub use search::{Search, Worlds};

/// Goals get this many times their bound, because a hunt leaves more to repair than the scenario does.
const SLACK: u64 = 3;

/// A choice of release 0.1.0. All variants select the same search.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Strategy {
    /// The same as `Priorities(3)`.
    Guided,
    /// The same as `Priorities(3)`.
    Random,
    /// The number has no effect.
    Priorities(u32),
}

/// The options of a search.
#[derive(Clone, Copy)]
pub struct HuntOptions<'a> {
    /// The seed of all draws.
    pub seed: u64,
    /// The search ends with the run that reaches this number of events.
    pub events: u64,
    /// Has no effect.
    pub strategy: Strategy,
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
    /// The number of [different steps](Coverage::steps).
    pub states: usize,
    /// The failing run with its report. Its case has other faults and clients than the one that was searched.
    pub found: Option<(Case, Report)>,
}

/// Searches for a failing run in the world of `case`, on one core. [`Search`] has more options.
///
/// # Errors
/// If the case cannot be run: a message that says what is wrong and how to correct it.
pub fn hunt(
    definition: &dyn Definition,
    case: &Case,
    options: &HuntOptions<'_>,
) -> Result<Hunt, CaseError> {
    let worlds = |_| Ok(case.clone());
    let search = Search::new(definition, &worlds).seed(options.seed).events(options.events).jobs(1);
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
