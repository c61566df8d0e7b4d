//! One search of a case, with the runs that confirm what it finds.

use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::sync::Arc;

use orrery_explore::{Bound, Explorer, Model, Progress, Refusal, ReportOf};
use orrery_run::protocol::Definition;
use orrery_run::spec::{Case, CaseError};
use orrery_run::verdict::Verdict;
use orrery_sim::erased::AnyNode;

use super::confirm::Runs;
use super::ends::Ends;
use super::resources::MemoryLimit;
use super::results::{Evidence, Explored};
use super::retrace::PathOf;
use super::start::{Start, Variation};
use super::threads::{self, MakeNodes};
use super::{Counterexample, ExploreError, ExploreOptions, Nodes, Resources, start};

/// The steps that a search may take for each state that it may find. Many random values can lead to one state, so the limit on
/// states alone would not end it.
const STEPS_PER_STATE: u64 = 64;

#[derive(Clone, Copy)]
pub(super) struct Search<'a> {
    pub definition: &'a dyn Definition,
    pub case: &'a Case,
    pub options: ExploreOptions<'a>,
    pub resources: Resources,
    /// The most steps that it takes.
    pub steps: u64,
    /// Whether it includes the goals and the checks at the end of a run.
    pub checks_ends: bool,
    /// Whether it shares a budget with other searches.
    pub is_one_of_many: bool,
    /// Whether an earlier search has stopped early, perhaps for lack of memory.
    pub follows_incomplete: bool,
    pub variation: Variation,
}

impl<'a> Search<'a> {
    pub(super) fn new(
        definition: &'a dyn Definition,
        case: &'a Case,
        options: &ExploreOptions<'a>,
        resources: &Resources,
    ) -> Self {
        Self {
            definition,
            case,
            options: *options,
            resources: *resources,
            steps: STEPS_PER_STATE * u64::from(options.states).max(1 << 13),
            checks_ends: true,
            is_one_of_many: false,
            follows_incomplete: false,
            variation: Variation::default(),
        }
    }

    /// Its start, with up to so many operations.
    pub(super) fn start(&self, operations: usize) -> Result<Start, CaseError> {
        let options = ExploreOptions { operations, ..self.options };
        Start::new(self.definition, self.case, &options, self.variation)
    }

    pub(super) fn run(&self) -> Result<Explored, CaseError> {
        refuse_unsupported(self.case)?;
        let start = self.start(self.options.operations)?;
        let first = self.run_from(&start)?;
        let verdict = first.exploration.verdict;
        if !start.operations.has_arbitrary_order || !first.is_complete || verdict == Verdict::Fail {
            return Ok(first);
        }
        let reversed =
            Self { variation: Variation { is_reversed: true, ..self.variation }, ..*self };
        let second = reversed.run_from(&reversed.start(self.options.operations)?)?;
        let cost = first.cost + second.cost;
        // One order is enough as evidence, but each must be searched to its end.
        let adds_nothing = second.is_complete && second.exploration.verdict == Verdict::Unknown;
        let unvaried = first.unvaried.or(second.unvaried);
        Ok(Explored { unvaried, cost, ..if adds_nothing { first } else { second } })
    }

    fn run_from(&self, start: &Start) -> Result<Explored, CaseError> {
        let Self { definition, case, ref options, checks_ends, .. } = *self;
        let memory = Arc::new(MemoryLimit::new(self.resources.memory, self.follows_incomplete));
        let mut nodes = start::nodes(case, start, options, checks_ends)?;
        nodes.draws.memory = Some(Arc::clone(&memory));
        let nodes = &nodes;
        let progress = |progress: Progress| {
            // A state has a pointer for each node and message, and its share of the tables and caches.
            memory.check(progress.states * (512 + 16 * u64::from(case.nodes)));
            (options.progress)(progress);
        };
        let explorer = self.explorer(nodes).progress(&progress).interrupt(&memory.is_reached);
        let explorer = explorer.threads(memory.threads(self.resources.jobs));
        let make = self.nodes_for_threads(&memory);
        // The turns of programs take nearly all the time, and each thread would repeat them.
        let make = definition.node_kind().is_cloned().then_some::<MakeNodes<'_>>(&make);
        let mut cost = 0;
        let ignored_by_scenario = OnceCell::new();
        loop {
            let (report, to_ends, mut ends) =
                threads::search(nodes, &explorer, make, checks_ends).map_err(refusal)?;
            cost += report.transitions;
            let limit = self.limit_reached(&report, &memory);
            let events = self.events_of_runs(&report);
            let mut runs = Runs {
                case,
                nodes,
                calm: &start.calm,
                planned: &start.planned,
                events,
                listed: None,
                doubts: BTreeMap::new(),
                limit: None,
                ignored_by_scenario: &ignored_by_scenario,
            };
            let mut paths = report.judged.iter().filter_map(|judged| judged.finding.path());
            let found = match paths.find_map(|path| Some((path, path.last().broken()?))) {
                Some((path, broken)) => match (runs.violation(path, broken), &nodes.judge) {
                    (Err(reason), Some(judge))
                        if judge.ignore(&broken.rule, &reason) && runs.limit.is_none() =>
                    {
                        continue;
                    }
                    (found, _) => found.ok(),
                },
                None if checks_ends && !memory.is_reached() => {
                    failing_end(&mut runs, &report, to_ends, &mut ends)
                        .map_err(|error| refusal(error.into()))?
                }
                None => None,
            };
            let evidence = Evidence {
                options,
                report: &report,
                runs: &runs,
                ends: checks_ends.then_some(&ends),
                has_failed: found.is_some(),
                limit,
            };
            let mut explored = evidence.summary();
            if memory.is_reached() && !explored.is_complete {
                explored.lack_of_memory = Some(memory.reason());
            }
            explored.elected = start.elected;
            explored.unvaried = start.first_to_draw.or(nodes.draws.unvaried.get());
            explored.cost = cost + (events - runs.events);
            if let Some(found) = found {
                explored.fail(found);
            } else if let Some(limit) = &runs.limit {
                explored.stop_at_limit(limit);
            }
            return Ok(explored);
        }
    }

    fn nodes_for_threads(
        &self,
        memory: &Arc<MemoryLimit>,
    ) -> impl Fn() -> Option<Nodes<AnyNode>> + Sync {
        let Self { definition, case, checks_ends, variation, .. } = *self;
        // The options themselves cannot cross threads, because of `progress`.
        let ExploreOptions { from, depth, states, order, faults, timers, .. } = self.options;
        let ExploreOptions { operations, is_time_frozen, has_symmetry, .. } = self.options;
        move || {
            let options = ExploreOptions {
                from,
                depth,
                states,
                order,
                faults,
                timers,
                operations,
                is_time_frozen,
                has_symmetry,
                progress: &|_| {},
            };
            let start = Start::new(definition, case, &options, variation).ok()?;
            let mut nodes = start::nodes(case, &start, &options, checks_ends).ok()?;
            nodes.draws.memory = Some(Arc::clone(memory));
            Some(nodes)
        }
    }

    fn explorer<'m>(&self, nodes: &'m Nodes<AnyNode>) -> Explorer<'m, Nodes<AnyNode>> {
        let explorer = Explorer::new(nodes)
            .order(self.options.order)
            .max_states(self.options.states)
            .max_transitions(self.steps)
            .symmetry(self.options.has_symmetry);
        self.options.depth.map_or(explorer, |depth| explorer.max_depth(depth))
    }

    /// Why the search has stopped, if it has run out of steps or memory.
    fn limit_reached(
        &self,
        report: &ReportOf<Nodes<AnyNode>>,
        memory: &MemoryLimit,
    ) -> Option<String> {
        if !matches!(report.bound, Some(Bound::States(_))) {
            None
        } else if memory.is_reached() {
            Some(memory.reason())
        } else if report.transitions >= self.steps {
            Some(format!("the search needs more than {} steps", self.steps))
        } else {
            None
        }
    }

    /// The events that the runs after the search may take: about as long as the states.
    fn events_of_runs(&self, report: &ReportOf<Nodes<AnyNode>>) -> u64 {
        let mut states = u64::from(self.options.states);
        if self.is_one_of_many {
            states = report.states.max(states / 16).min(states / 4);
        }
        let states_per_event = self.definition.node_kind().event_cost().max(2);
        (states / states_per_event).max(5_000)
    }
}

fn refuse_unsupported(case: &Case) -> Result<(), CaseError> {
    if case.checks.has_conformance {
        return Err(CaseError(String::from(
            "an exploration cannot check conformance rules: add `--set check.conformance=false`, or use a sweep",
        )));
    }
    if case.new_version.is_some() {
        return Err(CaseError(String::from(
            "an exploration cannot upgrade nodes: use a hunt or a sweep, or remove `new_version`",
        )));
    }
    Ok(())
}

/// The first run that fails after a path that misses a goal, or after a path to an end.
fn failing_end(
    runs: &mut Runs<'_>,
    report: &ReportOf<Nodes<AnyNode>>,
    to_ends: impl Iterator<Item = Result<PathOf, Refusal>>,
    ends: &mut Ends,
) -> Result<Option<Counterexample>, Refusal> {
    let mut misses = report.judged.iter().filter_map(|judged| judged.finding.path());
    if let Some(found) = misses.find_map(|path| runs.missed_goal(path)) {
        return Ok(Some(found));
    }
    // The path without steps gives a run even if no order ends.
    let nodes = runs.nodes;
    let first = nodes.initial().into_iter().filter(|state| nodes.end(state).is_none());
    let empty = first.map(|initial| Ok(PathOf { initial, steps: vec![], repeats_from: None }));
    for path in to_ends.chain(empty) {
        let (path, before) = (path?, runs.events);
        let found = runs.broken_end(&path, ends).or_else(|| runs.missed_goal(&path));
        if found.is_some() || runs.events == before || runs.limit.is_some() {
            return Ok(found);
        }
    }
    Ok(None)
}

fn refusal(error: ExploreError) -> CaseError {
    match error {
        ExploreError::ReadsClock { node, action } => CaseError(format!(
            "{node} asks for the time, or draws a duration, in `{action}`: there is no time when every order is explored. \
             With `--freeze-time`, every clock is frozen"
        )),
        error @ (ExploreError::Panicked { .. } | ExploreError::Refused(_)) => {
            CaseError(error.to_string())
        }
    }
}
