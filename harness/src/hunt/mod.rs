//! Searches for a failing run with fewer events than a sweep needs.
//!
//! Each run has the next seed, as in a sweep. If the scenario has a swarm, each run also gets
//! [aimed faults](crate::case::Swarm::aimed). It may get more clients, and lose or duplicate many messages.
//! If the protocol tolerates delays, every second run delays nodes by random priorities, after Burckhardt et al.,
//! "A Randomized Scheduler with Probabilistic Guarantees of Finding Bugs", ASPLOS 2010.

mod crowd;
mod noise;
mod priorities;

use serde::Serialize;

use orrery_sim::ledger::Family;
use orrery_sim::random::{Domain, Randomness, StreamId};

use crate::case::{Case, Goal, Swarm};
use crate::definition::Definition;
use crate::report::{Failure, Report, Verdict};
use crate::runner::Runner;
use crate::subject::{CaseError, RunOptions};
use crate::swarm;

use priorities::Priorities;

/// The depth of priorities for strategies that name none.
const DEPTH: u32 = 3;
/// How many faults are aimed during the time that the longest outage of a swarm lasts.
const AIMED_PER_OUTAGE: u64 = 12;
/// The largest number of aimed faults in a run.
const AIMED_MOST: u64 = 600;

/// The depth of the priorities in a search. All variants select the same search.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Strategy {
    /// The same as `Priorities(3)`.
    Guided,
    /// The same as `Priorities(3)`.
    Random,
    /// In runs with priorities, these change one time less than this number.
    Priorities(u32),
}

/// The options of a search.
#[derive(Clone, Copy)]
pub struct HuntOptions<'a> {
    /// The seed of the first run. Later runs use the following seeds.
    pub seed: u64,
    /// The largest number of events in all runs together.
    pub events: u64,
    /// The depth of the priorities.
    pub strategy: Strategy,
    /// Called after each run with the number of events so far, and with [`Hunt::states`].
    pub progress: &'a dyn Fn(u64, usize),
}

/// The result of a search.
#[derive(Clone, Debug)]
pub struct Hunt {
    /// The number of runs.
    pub runs: u64,
    /// The number of events in all runs.
    pub events: u64,
    /// Always 0: the search does not count states.
    pub states: usize,
    /// The failing run with its report. Its case may have more faults and more clients than the one that was searched.
    pub found: Option<(Case, Report)>,
}

/// Searches for a failing run of `case`.
///
/// # Errors
/// If the case cannot be run: a message that says what is wrong and how to correct it.
pub fn hunt(
    definition: &dyn Definition,
    case: &Case,
    options: &HuntOptions<'_>,
) -> Result<Hunt, CaseError> {
    let depth = match options.strategy {
        Strategy::Guided | Strategy::Random => DEPTH,
        Strategy::Priorities(depth) => depth,
    };
    let randomness = Randomness::new(options.seed);
    let mut hunt = Hunt { runs: 0, events: 0, states: 0, found: None };
    // The number of events of the longest run so far.
    let mut longest = 1;
    let mut aimed = case.clone();
    if let Some(swarm) = case.swarm.as_ref().filter(|swarm| swarm.aimed() == 0) {
        swarm::set_aimed(&mut aimed, aimed_for(swarm));
    }
    let with_parameters = definition.with(&case.parameters).map_err(CaseError)?;
    let model = with_parameters.fault_model(case.nodes);
    while hunt.found.is_none() && hunt.events < options.events {
        let mut own = Case { seed: options.seed.wrapping_add(hunt.runs), ..aimed.clone() };
        noise::add(&mut own, hunt.runs, &model);
        let has_priorities = hunt.runs % 2 == 1 && model.families.contains(&Family::Delay);
        // One run in six has neither noise nor priorities. It keeps its clients too, so that its goals count.
        if !hunt.runs.is_multiple_of(6) {
            crowd::gather(&mut own);
        }
        let has_same_faults = own.swarm == case.swarm && own.interventions == case.interventions;
        hunt.runs += 1;
        let mut runner = Runner::new(definition, &own, &RunOptions::default())?;
        if has_priorities {
            let draw = &mut randomness.at(StreamId::new(Domain::Config, 0, 0), hunt.runs);
            let nodes = runner.world().node_count();
            Priorities::draw(nodes, depth, longest, draw).follow(&mut runner)?;
        }
        while runner.step() {}
        let report = runner.conclude();
        (hunt.events, longest) = (hunt.events + report.events.max(1), longest.max(report.events));
        let is_fair = |goal: &Goal| {
            let follows_faults = goal.after.as_deref() == Some(Swarm::QUIET);
            !has_priorities && own.clients == case.clients && (follows_faults || has_same_faults)
        };
        if is_finding(&report, case, is_fair) {
            own.interventions = runner.interventions().to_vec();
            hunt.found = Some((own, report));
        }
        (options.progress)(hunt.events, hunt.states);
    }
    Ok(hunt)
}

/// The number of aimed faults for a swarm that has none.
fn aimed_for(swarm: &Swarm) -> u32 {
    let outages = swarm.until.since(swarm.from).as_nanos() / swarm.outage.as_nanos().max(1);
    outages.max(1).saturating_mul(AIMED_PER_OUTAGE).min(AIMED_MOST) as u32
}

/// Whether a run has failed. An additional fault, delay or client can make a correct protocol miss a goal, so a missed goal
/// counts only if it `is_fair` to demand it.
fn is_finding(report: &Report, case: &Case, is_fair: impl Fn(&Goal) -> bool) -> bool {
    let counts = |failure: &Failure| {
        let mut goals = case.checks.goals.iter();
        !failure.is_goal() || goals.any(|goal| goal.name == failure.rule && is_fair(goal))
    };
    report.verdict == Verdict::Fail && report.violation.as_ref().is_some_and(counts)
}
