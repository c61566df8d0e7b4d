//! Raises the bounds of a search one by one, for as long as a budget of steps lasts.
//!
//! The budget counts steps and not seconds, so the result is the same on every machine. A search that exceeds its share is not
//! wasted: it has tried the short orders of its bounds, and most bugs need only those.
//!
//! The first search has any number of timers and no faults. The others start at no timers and one operation, and add in
//! turn a timer, an operation, a crash, a lost message and a duplicate, up to eight of each. If a history is checked, the
//! second operation comes before the first timer. A search may take a quarter of the budget. If that is too little, that
//! bound returns to the largest value that was searched completely.

use serde::Serialize;

use orrery_explore::Progress;
use orrery_run::protocol::Definition;
use orrery_run::spec::{Case, CaseError};
use orrery_run::verdict::{PropertyKind, Verdict};
use orrery_sim::plan::Action;

use super::search::Search;
use super::{ExploreOptions, Explored, Faults, Resources, SearchBounds};

/// The default budget for up to [`FEW_NODES`] nodes. Larger states cost more, and get fewer steps.
const BUDGET: u64 = 8_000_000;
const FEW_NODES: u32 = 4;
/// Each bound is raised at most so often.
const ROUNDS: usize = 8;

/// One of the searches of [`explore_rising`](super::explore_rising).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Attempt {
    /// Its bounds.
    pub bounds: SearchBounds,
    /// The number of states that it found.
    pub states: u64,
    /// Whether these are all states within its bounds.
    pub is_complete: bool,
}

/// Searches with rising bounds, each time with at least the timers, operations and faults of `options`.
pub(super) fn explore(
    definition: &dyn Definition,
    case: &Case,
    options: &ExploreOptions<'_>,
    resources: &Resources,
) -> Result<Explored, CaseError> {
    let budget = resources.budget.unwrap_or_else(|| default_budget(definition, case));
    let search = Search::new(definition, case, options, resources);
    let mut rising =
        Rising { search, budget, spent: 0, attempts: Vec::new(), lack_of_memory: None };
    let mut explored = rising.run()?;
    if explored.exploration.verdict == Verdict::Unknown
        && !explored.ends_search()
        && let Some(later) = rising.after_election()?
    {
        explored = later;
    }
    if explored.exploration.verdict == Verdict::Pass
        && let Some(reason) = rising.why_no_fault(&explored)?
    {
        explored.miss("faults", reason);
    }
    // With more free memory, the same command may find a failure.
    if explored.exploration.verdict == Verdict::Pass
        && let Some(reason) = &rising.lack_of_memory
    {
        explored.miss("larger bounds", &format!("{reason}; raise `--memory`, or lower `--budget`"));
    }
    explored.attempts = rising.attempts;
    Ok(explored)
}

fn default_budget(definition: &dyn Definition, case: &Case) -> u64 {
    let steps = BUDGET * u64::from(FEW_NODES) / u64::from(case.nodes.max(FEW_NODES));
    steps / definition.node_kind().event_cost()
}

/// The most faults that a search gets.
fn allowed_faults(definition: &dyn Definition, case: &Case) -> Result<Faults, CaseError> {
    let definition = definition.with(&case.parameters).map_err(CaseError)?;
    if definition.node_kind().is_external() {
        return Ok(Faults::of_scenario(case));
    }
    Ok(Faults::of_model(&definition.fault_model(case.nodes)))
}

/// A bound that can be raised.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Dimension {
    Timers,
    Operations,
    Crashes,
    Drops,
    Duplicates,
}

impl Dimension {
    /// Timers and operations come first, because without them most protocols do nothing that a fault could disturb.
    const ALL: [Self; 5] =
        [Self::Timers, Self::Operations, Self::Crashes, Self::Drops, Self::Duplicates];

    fn raise(self, mut bounds: SearchBounds) -> SearchBounds {
        match self {
            Self::Timers => bounds.timers = bounds.timers.map(|timers| timers + 1),
            Self::Operations => bounds.operations += 1,
            Self::Crashes => bounds.faults.crashes += 1,
            Self::Drops => bounds.faults.drops += 1,
            Self::Duplicates => bounds.faults.duplicates += 1,
        }
        bounds
    }
}

struct Rising<'a> {
    search: Search<'a>,
    budget: u64,
    spent: u64,
    attempts: Vec<Attempt>,
    lack_of_memory: Option<String>,
}

impl Rising<'_> {
    fn run(&mut self) -> Result<Explored, CaseError> {
        // A protocol that ends by itself may need many timers to get there. Bounds that rise together with the faults would not
        // reach that number.
        let bounds = SearchBounds::of(&self.search.options);
        let unlimited = self.attempt(SearchBounds { timers: None, ..bounds }, self.budget / 16)?;
        if unlimited.ends_search() {
            return Ok(unlimited);
        }
        let largest = self.raise_from(bounds)?;
        let adds_to_unlimited = largest.is_complete
            && (largest.bounds.faults != bounds.faults
                || largest.bounds.operations > bounds.operations);
        let prefers_unlimited = match largest.exploration.verdict {
            _ if largest.ends_search() => false,
            Verdict::Pass if adds_to_unlimited => false,
            _ => unlimited.exploration.verdict == Verdict::Pass,
        };
        Ok(if prefers_unlimited { unlimited } else { largest })
    }

    /// Spends the rest of the budget on what follows an election. `None` if no client waits for one, or nothing is gained.
    fn after_election(&mut self) -> Result<Option<Explored>, CaseError> {
        if self.search.options.from.is_some() || self.search.options.has_symmetry {
            return Ok(None);
        }
        self.search.variation.skips_election = true;
        let start = self.search.start(1)?;
        if start.elected.is_none() || start.operations.list.is_empty() {
            return Ok(None);
        }
        let explored = self.raise_from(SearchBounds::of(&self.search.options))?;
        Ok((explored.is_complete || explored.ends_search()).then_some(explored))
    }

    /// Why the bounds of `explored` have no fault, although the nodes should survive one.
    fn why_no_fault(&self, explored: &Explored) -> Result<Option<&'static str>, CaseError> {
        let Search { definition, case, .. } = self.search;
        let has_fault = |bounds: SearchBounds| bounds.faults != Faults::default();
        if has_fault(explored.bounds) {
            return Ok(None);
        }
        if allowed_faults(definition, case)? == Faults::default() {
            let plans_crash =
                case.plan.items.iter().any(|it| matches!(it.action, Action::Crash { .. }));
            return Ok(plans_crash
                .then_some("only the plan has a crash; `--crashes 1` tries one at every step"));
        }
        // A fault that adds no state, as a loss does where nothing is sent, is not among the bounds.
        let tried = self.attempts.iter().filter(|it| has_fault(it.bounds));
        let are_complete = tried.map(|it| it.is_complete).min() == Some(true);
        Ok((!are_complete)
            .then_some("no search with a fault was completed; try fewer nodes or a larger budget"))
    }

    /// Raises each bound in turn. A bound at which a search does not complete keeps its last value.
    fn raise_from(&mut self, mut bounds: SearchBounds) -> Result<Explored, CaseError> {
        let share = self.budget / 4;
        let mut largest = self.attempt(bounds, share)?;
        if !largest.is_complete || largest.ends_search() {
            return Ok(largest);
        }
        let mut faults = allowed_faults(self.search.definition, self.search.case)?;
        faults.crashes = faults.crashes.max(bounds.faults.crashes);
        let operations = self.search.start(ROUNDS)?.operations.list.len().max(bounds.operations);
        let mut exhausted = Vec::new();
        let mut tried = Vec::new();
        let mut incomplete = None;
        let mut order = Dimension::ALL.repeat(ROUNDS);
        if self.search.variation.skips_election {
            // A timer would begin the next election.
            order[..Dimension::ALL.len()].rotate_left(1);
        } else if largest.properties.iter().any(|it| it.kind == PropertyKind::History) {
            // The check of a history needs a read and a write, so a timer must not take the room of the second operation.
            order[..2].copy_from_slice(&[Dimension::Operations, Dimension::Timers]);
        }
        for dimension in order {
            let raised = dimension.raise(bounds);
            if exhausted.contains(&dimension)
                || tried.contains(&raised)
                || raised.faults.exceeds(faults)
                || raised.operations > operations
            {
                continue;
            }
            if self.spent + largest.exploration.transitions > self.budget {
                break;
            }
            tried.push(raised);
            let explored = self.attempt(raised, share)?;
            if explored.ends_search() {
                return Ok(explored);
            }
            if !explored.is_complete {
                exhausted.push(dimension);
                incomplete.get_or_insert(explored);
                if largest.is_idle && dimension == Dimension::Timers {
                    break;
                }
            } else if explored.exploration.states > largest.exploration.states {
                bounds = raised;
                largest = explored;
            }
        }
        // Bounds within which the nodes do nothing are no result, if there is more to explore.
        Ok(match incomplete {
            Some(incomplete) if largest.is_idle => incomplete,
            _ => largest,
        })
    }

    /// Searches within `bounds`, for at most `steps` steps.
    fn attempt(&mut self, bounds: SearchBounds, steps: u64) -> Result<Explored, CaseError> {
        let steps = steps.min(self.budget.saturating_sub(self.spent));
        let progress = |progress: Progress| {
            let transitions = self.spent + progress.transitions;
            (self.search.options.progress)(Progress { transitions, ..progress });
        };
        let options = ExploreOptions {
            timers: bounds.timers,
            operations: bounds.operations,
            faults: bounds.faults,
            // Each state but the first takes a step, so the steps run out first.
            states: u32::try_from(steps + 1).unwrap_or(u32::MAX),
            is_time_frozen: true,
            progress: &progress,
            ..self.search.options
        };
        let explored = Search { options, steps, is_one_of_many: true, ..self.search }.run()?;
        self.spent += explored.cost;
        if explored.lack_of_memory.is_some() {
            self.lack_of_memory.clone_from(&explored.lack_of_memory);
        }
        self.search.follows_incomplete |= !explored.is_complete;
        self.attempts.push(Attempt {
            bounds: explored.bounds,
            states: explored.exploration.states,
            is_complete: explored.is_complete,
        });
        Ok(explored)
    }
}
