//! Divides the events of a campaign among the methods of searching. No method is best on all bugs.

use serde::{Deserialize, Serialize};

use orrery_run::faults::adaptive;
use orrery_run::protocol::Definition;
use orrery_run::runner::adaptation;
use orrery_run::spec::{Case, CaseError};

use super::found::{Find, Found};
use super::swarmed;
use crate::adversary::campaign::Campaign;
use crate::adversary::dice::Dice;
use crate::adversary::{self, Arena};

/// A way of searching for a failing run.
///
/// | method | the bugs that it is good for |
/// |---|---|
/// | `episodes` | late messages, crashes, and stalls after the faults |
/// | `phases` | lost writes, stale reads, and the order of writes to a disk |
/// | `races` | responses to earlier requests, reused ids, and locks that a crash loses |
/// | `rounds` | quorums, ballots, and stale responses |
/// | `runs` | clocks, failing disks, and long histories |
/// | `exhaustive` | short races |
///
/// Only `episodes` has all oracles. `exhaustive` does not work with programs, nodes without `Clone`, or connections. A method that
/// cannot work leaves its share of the events to the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum Method {
    /// An adversary plays short episodes.
    Episodes,
    /// One node after the other sends a round of requests, which often reaches no majority.
    Rounds,
    /// Whole runs, as in a sweep and with more faults.
    Runs,
    /// All orders of a few events at one or two nodes.
    Exhaustive,
    /// One group after the other works undisturbed, and is often interrupted in the middle of an operation.
    Phases,
    /// A message or a sync is held while other operations, restarts and elections overtake it.
    Races,
}

impl Method {
    /// All methods, in the order in which a campaign uses them.
    pub const ALL: &[Self] =
        &[Self::Episodes, Self::Phases, Self::Races, Self::Rounds, Self::Runs, Self::Exhaustive];

    /// The methods of a hunt that names none. In the benchmarks, [`Exhaustive`](Self::Exhaustive) finds no bug that these miss.
    const DEFAULT: &[Self] = &[Self::Episodes, Self::Phases, Self::Races, Self::Rounds, Self::Runs];

    /// Its name on the command line and in JSON.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Episodes => "episodes",
            Self::Rounds => "rounds",
            Self::Runs => "runs",
            Self::Exhaustive => "exhaustive",
            Self::Phases => "phases",
            Self::Races => "races",
        }
    }

    /// Its weight in the division of the events.
    const fn share(self, checks_history: bool, is_default: bool, share_of_runs: u64) -> u64 {
        match self {
            Self::Episodes => 8,
            // Phases spend most of their events on reads.
            Self::Phases if checks_history => 14,
            Self::Phases => 4,
            Self::Races => 10,
            // Beside phases and races, less would lose mistakes of single-decree Paxos. Named methods decide the marks of
            // assignments, and keep their weights.
            Self::Rounds if is_default => 4,
            Self::Rounds => 2,
            Self::Runs => share_of_runs,
            Self::Exhaustive => 1,
        }
    }
}

impl Found {
    /// The method that found it.
    pub const fn method(&self) -> Method {
        self.method
    }
}

/// Searches with those of the `chosen` or default methods that work in the world of `case`, or else with whole runs.
pub(super) fn search(
    definition: &dyn Definition,
    case: &Case,
    chosen: Option<&[Method]>,
    campaign: &mut Campaign<'_>,
) -> Result<Option<Found>, CaseError> {
    let mut arena = Arena::new(definition, case, &mut Dice::new(case.seed, 0))?;
    if let Some(arena) = &mut arena {
        arena.has_strict_oracles |= campaign.has_strict_oracles;
    }
    let methods = possible(chosen.unwrap_or(Method::DEFAULT), arena.as_ref())?;
    let checks_history = arena.as_ref().is_some_and(Arena::checks_history);
    let is_default = chosen.is_none();
    let share_of_runs = share_of_runs(definition, case)?;
    let share = |method: &Method| method.share(checks_history, is_default, share_of_runs);
    let shares: u64 = methods.iter().map(share).sum();
    let budget = campaign.budget;
    let mut given = 0;
    for method in methods {
        given += share(&method);
        campaign.budget = (budget * given).div_ceil(shares);
        let of_script = |script| Find::Script(Box::new(script));
        let find = match (method, arena.clone()) {
            (Method::Episodes, Some(arena)) => adversary::play(arena, campaign)?.map(of_script),
            (Method::Phases, Some(arena)) => {
                adversary::play_phases(arena, campaign)?.map(of_script)
            }
            (Method::Races, Some(arena)) => adversary::play_races(arena, campaign)?.map(of_script),
            (Method::Rounds, Some(arena)) => {
                adversary::play_rounds(arena, campaign)?.map(of_script)
            }
            (Method::Exhaustive, Some(arena)) => {
                adversary::explore(arena, campaign)?.map(of_script)
            }
            (_, arena) => swarmed::run(definition, case, arena.as_ref(), campaign)?,
        };
        if let Some(find) = find {
            return Ok(Some(Found::new(find, method)));
        }
    }
    Ok(None)
}

/// The weight of whole runs. In an adaptive world they try all time scales, and only they can wait for hundreds of ticks.
fn share_of_runs(definition: &dyn Definition, case: &Case) -> Result<u64, CaseError> {
    let definition = definition.with(&case.parameters).map_err(CaseError)?;
    Ok(match adaptation::adapted(&*definition, case, adaptive::Limits::Grown).1 {
        None => 5,
        Some(adaptation) if adaptation.counts_ticks() => 80,
        Some(_) => 20,
    })
}

fn possible(chosen: &[Method], arena: Option<&Arena>) -> Result<Vec<Method>, CaseError> {
    let Some(arena) = arena else { return Ok(vec![Method::Runs]) };
    let can_explore = chosen.contains(&Method::Exhaustive) && arena.can_be_explored()?;
    let mut methods = Method::ALL.to_vec();
    methods.retain(|it| chosen.contains(it) && (can_explore || *it != Method::Exhaustive));
    Ok(if methods.is_empty() { vec![Method::Runs] } else { methods })
}
