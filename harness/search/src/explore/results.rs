//! The result of each property, and the verdict that follows from them.

use serde::Serialize;

use orrery_explore::{Bound, Demand, Order, ReportOf};
use orrery_run::checks::Checklist;
use orrery_run::protocol::host::{Host, WITHIN_LIMITS};
use orrery_run::spec::Goal;
use orrery_run::verdict::{
    HISTORY, LINEARIZABILITY, PropertyKind, PropertyResult, PropertyStatus, Verdict,
};
use orrery_sim::NodeId;
use orrery_sim::erased::AnyNode;

use super::confirm::{Runs, is_script};
use super::ends::{End, Ends};
use super::judge::{Judge, PANIC};
use super::operations::Dependency;
use super::{
    Attempt, Counterexample, Exploration, ExploreOptions, Finding, Found, Model, Nodes,
    SearchBounds, goals,
};

/// The name of a checker program among the properties.
const CHECKER: &str = "checker";
const IDLE: &str = "no node sends a message or completes an operation within these bounds";
const STOPPED: &str = "the search stopped at a violation";

/// An exploration with the result of each property.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Explored {
    /// The verdict, the counts and the counterexample.
    #[serde(flatten)]
    pub exploration: Exploration,
    /// The invariants, the checks of the history, and the goals. A pass needs the
    /// [required](PropertyResult::is_required) ones to hold. A complete search leaves the others to runs if it cannot decide them.
    pub properties: Vec<PropertyResult>,
    /// What runs of the scenario have and the explored orders lack.
    pub left_out: Vec<&'static str>,
    /// The bounds of the search.
    pub bounds: SearchBounds,
    /// The kinds of faults within the bounds that the protocol does not claim to tolerate.
    pub outside_fault_model: Vec<&'static str>,
    /// Whether it has visited all states within the bounds.
    pub is_complete: bool,
    /// All searches with rising bounds, in order; empty if the bounds were given.
    pub attempts: Vec<Attempt>,
    /// The leader, if the search starts after one order of its election.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub elected: Option<NodeId>,
    /// Whether it would have passed, had it not left random values untried.
    #[doc(hidden)]
    #[serde(skip)]
    pub lacks_only_random_values: bool,
    /// A node of whose random values it has tried only one: that of a program, or one drawn at the first start.
    #[serde(skip)]
    pub(super) unvaried: Option<NodeId>,
    /// Whether the nodes have done nothing that a property could judge.
    #[serde(skip)]
    pub(super) is_idle: bool,
    /// Says that it has run out of memory, if it has.
    #[serde(skip)]
    pub(super) lack_of_memory: Option<String>,
    /// The steps of the search and the events of its runs.
    #[serde(skip)]
    pub(super) cost: u64,
}

impl Explored {
    pub(super) fn stop_at_limit(&mut self, limit: &str) {
        self.miss(WITHIN_LIMITS, limit);
        self.is_complete = false;
    }

    /// Withdraws what has held, if other random values could break it. That comes after the last search, because rising bounds go on only
    /// after a complete one, and can still find a failure.
    pub(super) fn doubt_unvaried_draws(mut self) -> Self {
        let Some(node) = self.unvaried else { return self };
        if !self.is_complete || self.exploration.verdict == Verdict::Fail {
            return self;
        }
        let reason = format!("{node} may use random values that the search cannot vary");
        for property in self.properties.iter_mut().filter(|it| it.status == PropertyStatus::Held) {
            property.status = PropertyStatus::NotChecked;
            property.reason = Some(reason.clone());
        }
        let Exploration { rules, goals, verdict, doubt, bound, depth, .. } = &mut self.exploration;
        for found in rules.iter_mut().chain(goals).filter(|it| it.finding == Finding::Holds) {
            found.finding = Finding::Unknown;
        }
        self.lacks_only_random_values = *verdict == Verdict::Pass;
        *verdict = Verdict::Unknown;
        doubt.get_or_insert_with(|| reason.clone());
        *bound = Some(reason);
        *depth = None;
        self.is_complete = false;
        self
    }

    /// Whether it has found a failure, or has brought a program to a limit.
    pub(super) fn ends_search(&self) -> bool {
        self.exploration.verdict == Verdict::Fail
            || self.properties.iter().any(|it| it.name == WITHIN_LIMITS)
    }

    /// Makes a pass unknown, because the search has not come as far as `what`.
    pub(super) fn miss(&mut self, what: &str, reason: &str) {
        let result = PropertyKind::Sometimes.not_checked(what, reason);
        self.exploration.verdict = Verdict::Unknown;
        self.exploration.doubt = Some(result.not_checked_sentence());
        self.properties.push(PropertyResult { is_required: true, ..result });
    }

    pub(super) fn fail(&mut self, found: Counterexample) {
        let (kind, mut name) = match found.failure() {
            Some(failure) if failure.is_goal() => (PropertyKind::Goal, failure.rule.clone()),
            Some(failure) if failure.is_of_history() => (PropertyKind::History, found.rule.clone()),
            _ => (PropertyKind::Invariant, found.rule.clone()),
        };
        // A run does not say which check of its history has failed.
        if name == HISTORY {
            let mut checks =
                self.properties.iter().filter(|it| it.kind == kind && it.name != LINEARIZABILITY);
            if let (Some(only), None) = (checks.next(), checks.next()) {
                name.clone_from(&only.name);
            }
        }
        let (is_goal, reason) = (kind == PropertyKind::Goal, found.facts.join("; "));
        let mut known =
            self.properties.iter_mut().filter(|it| (it.kind == PropertyKind::Goal) == is_goal);
        match known.find(|it| it.name == name) {
            Some(known) => *known = known.kind.violated(&name, &reason),
            None => self.properties.push(kind.violated(&name, &reason)),
        }
        let Exploration { rules, goals, verdict, counterexample, doubt, .. } =
            &mut self.exploration;
        let list = if is_goal { goals } else { rules };
        match list.iter_mut().find(|it| it.name == name) {
            Some(known) => known.finding = Finding::Violated,
            None => list.push(Found { name, finding: Finding::Violated }),
        }
        (*verdict, *counterexample, *doubt) = (Verdict::Fail, Some(found), None);
    }
}

/// All that a search and its runs have shown, except for a counterexample.
pub(super) struct Evidence<'a> {
    pub options: &'a ExploreOptions<'a>,
    pub report: &'a ReportOf<Nodes<AnyNode>>,
    pub runs: &'a Runs<'a>,
    /// `None` if only the steps were to be checked.
    pub ends: Option<&'a Ends>,
    pub has_failed: bool,
    /// Why the search has stopped, if it has run out of steps or memory.
    pub limit: Option<String>,
}

impl Evidence<'_> {
    pub(super) fn summary(&self) -> Explored {
        let Self { report, runs, options, .. } = self;
        let mut properties =
            runs.nodes.judge.as_ref().map_or_else(Vec::new, |judge| self.rules(judge));
        let found = |result: &PropertyResult, otherwise| {
            let finding =
                if result.status == PropertyStatus::Held { Finding::Holds } else { otherwise };
            Found { name: result.name.clone(), finding }
        };
        let rules = properties.iter().map(|rule| found(rule, Finding::Unknown)).collect();
        let mut goals = Vec::new();
        if let Some(ends) = self.ends {
            for (goal, before) in runs.case.checks.goals.iter().zip(runs.calm.goal_reports()) {
                let doubt = self.doubt_of_goal(goal, before.reached_at_event.is_some(), ends);
                let mut result = result(PropertyKind::Goal, &goal.name, doubt);
                result.is_undecided = self.misses_tentative_goal(goal, ends);
                goals.push(found(
                    &result,
                    runs.nodes.goal(goal).map_or(Finding::NotAsked, |_| Finding::Unknown),
                ));
                properties.push(result);
            }
        }
        let bound = self.bound();
        let checklist = self.checklist(&mut properties);
        let doubt = checklist.missing().find(|it| it.reason != bound || self.wide_draw().is_some());
        let doubt = doubt.map(PropertyResult::not_checked_sentence);
        let doubt = runs.ignored_by_scenario.get().cloned().or(doubt);
        let depth = match report.bound {
            _ if self.wide_draw().is_some() => None,
            None => Some(report.depth),
            Some(Bound::Depth(depth)) => Some(depth),
            // Not all states at the largest depth were found.
            Some(Bound::States(_)) if options.order == Order::Breadth => {
                Some(report.depth.saturating_sub(1))
            }
            Some(Bound::States(_) | Bound::Boundary | Bound::Violation | Bound::Decided) => None,
        };
        let exploration = Exploration {
            verdict: checklist.verdict(),
            states: report.states,
            transitions: report.transitions,
            terminal: report.terminal,
            depth,
            bound,
            doubt,
            rules,
            goals,
            counterexample: None,
        };
        let model = runs.calm.definition().fault_model(runs.calm.case().nodes);
        let operations = runs.nodes.tasks.iter().filter(|task| task.operation.is_some()).count();
        Explored {
            exploration,
            properties,
            left_out: self.left_out(),
            bounds: SearchBounds { operations, ..SearchBounds::of(options) },
            outside_fault_model: options.faults.outside(&model),
            is_complete: self.gap().is_none(),
            attempts: Vec::new(),
            elected: None,
            lacks_only_random_values: false,
            unvaried: None,
            is_idle: self.is_idle(),
            lack_of_memory: None,
            cost: report.transitions,
        }
    }

    /// Marks the properties that a pass needs: the safety properties that the user has named. The rule against panics is one of
    /// them, and holds only in a complete search.
    fn checklist(&self, properties: &mut [PropertyResult]) -> Checklist {
        let named = self.runs.calm.empty_checklist();
        let has_decided_safety = properties.iter().any(|it| {
            it.kind != PropertyKind::Goal && it.name != PANIC && it.status == PropertyStatus::Held
        });
        // No runs follow a search of the steps alone. And a search that decides no safety property has shown nothing.
        let needs_all = self.ends.is_none() || !has_decided_safety;
        let mut checklist = Checklist::default();
        for result in properties {
            result.is_required = match result.kind {
                PropertyKind::Goal => {
                    result.is_undecided || goals::is_safety(&self.runs.case.checks, &result.name)
                }
                PropertyKind::Invariant => {
                    needs_all || result.name == PANIC || named.requires(result.kind, &result.name)
                }
                _ => true,
            };
            if result.is_required {
                checklist.require(result.kind, &result.name, Checklist::NO_RESULT);
            }
            checklist.record(result.clone());
        }
        if let Some(reason) = self.runs.ignored_by_scenario.get() {
            checklist.record_incomplete(reason);
        }
        checklist
    }

    fn is_idle(&self) -> bool {
        self.report.transitions == 0
            || self.ends.is_some_and(|ends| ends.is_idle(self.runs.nodes.sites.len()))
    }

    /// The limit that has ended the search.
    fn bound(&self) -> Option<String> {
        let of_explorer = || self.report.bound.map(|bound| bound.to_string());
        self.limit.clone().or_else(|| self.wide_draw()).or_else(of_explorer)
    }

    fn wide_draw(&self) -> Option<String> {
        let node = self.runs.nodes.draws.incomplete.get()?;
        Some(format!(
            "{node} draws from too many random values to try them all; for a random timeout, call `set_timer_between`"
        ))
    }

    /// Why some states within the requested depth were not visited.
    fn gap(&self) -> Option<String> {
        match self.report.bound {
            None | Some(Bound::Depth(_)) => self.wide_draw(),
            Some(Bound::Violation) => Some(STOPPED.into()),
            Some(_) => self.bound(),
        }
    }

    fn rules(&self, judge: &Judge<AnyNode>) -> Vec<PropertyResult> {
        let Runs { nodes, doubts, listed, calm, .. } = self.runs;
        let of_steps = |name: &str| {
            judge.doubt(name).or_else(|| self.gap()).or_else(|| doubts.get(name).cloned())
        };
        let idle = || self.is_idle().then(|| IDLE.into());
        let need_end: Vec<_> =
            nodes.initial().iter().flat_map(|first| nodes.undecided_at_end(first)).collect();
        let mut results = Vec::new();
        // A host leaves out of its reports what does not apply to its programs.
        for name in
            judge.names().filter(|name| listed.as_ref().is_none_or(|all| all.contains_key(*name)))
        {
            let doubt = of_steps(name)
                .or_else(|| self.doubt_of_end(name, need_end.contains(&name)))
                .or_else(|| self.why_skipped(name))
                .or_else(idle);
            results.push(result(PropertyKind::Invariant, name, doubt));
        }
        for (name, _) in &judge.models {
            let doubt = of_steps(name).or_else(|| doubts.get(HISTORY).cloned());
            let vacuous = self.why_vacuous(judge).map(String::from);
            results.push(result(PropertyKind::History, name, doubt.or(vacuous)));
        }
        if self.ends.is_some() && calm.definition().host().is_some_and(Host::needs_whole_runs) {
            let name = if judge.models.is_empty() { CHECKER } else { "whole history" };
            results.push(
                PropertyKind::History
                    .not_checked(name, "it is judged on whole runs, and only some orders were run"),
            );
        }
        results.push(result(PropertyKind::Invariant, PANIC, of_steps(PANIC).or_else(idle)));
        results
    }

    /// Why no explored history could have been wrong.
    fn why_vacuous(&self, judge: &Judge<AnyNode>) -> Option<&'static str> {
        self.ends?;
        if !judge.has_judged_history.get() {
            Some("no operation completes within these bounds")
        } else if judge.dependency.get() >= judge.needed {
            None
        } else if judge.needed == Dependency::ReadAfterWrite {
            Some("no read completes after a write of its key within these bounds")
        } else {
            Some("no operation follows another within these bounds")
        }
    }

    /// Why no run has checked an invariant. States cannot tell, because a monitor's memory does not say what it has checked.
    fn why_skipped(&self, name: &str) -> Option<String> {
        self.ends?;
        if let Some(has_checked) = self.runs.nodes.judge.as_ref()?.has_checked(name) {
            return (!has_checked).then(|| "it has nothing to check within these bounds".into());
        }
        let Runs { listed, calm, .. } = self.runs;
        if let Some(listed) = listed {
            return listed.get(name)?.clone();
        }
        let monitors = calm.monitors();
        let mut skipped = monitors.not_checked(calm.world().into()).into_iter();
        let can_skip = skipped.any(|(place, _)| monitors.names()[place] == name);
        can_skip.then(|| "it applies only to some runs, and no order was run to its end".into())
    }

    /// Why the check that an invariant makes at the end of a run is not known to hold.
    fn doubt_of_end(&self, name: &str, needs_end: bool) -> Option<String> {
        let ends = self.ends?;
        let open = ends.open.get(name).copied();
        let is_cut = self.report.bound.is_some() || !ends.has(End::Quiet);
        let why = if ends.cut.contains(name) || (is_cut && (needs_end || open.is_some())) {
            "some orders do not end within these bounds".into()
        } else {
            let open = open.filter(|open| 0 < *open)?;
            if self.has_failed {
                return Some(STOPPED.into());
            }
            format!("no run has repeated {open} of the orders")
        };
        Some(format!("it is judged at the end of a run, and {why}"))
    }

    /// Whether an order ends without a goal that would have failed the search, were it not tentative.
    fn misses_tentative_goal(&self, goal: &Goal, ends: &Ends) -> bool {
        let Runs { case, nodes, .. } = self.runs;
        let Some(place) = nodes.goal(goal) else { return false };
        case.checks.has_tentative_goals
            && ends.misses(End::Quiet, place)
            && !ends.misses_only_after_added_faults(place)
    }

    /// Why a goal is not known to be reached in every order.
    fn doubt_of_goal(&self, goal: &Goal, was_reached: bool, ends: &Ends) -> Option<String> {
        let Runs { case, nodes, .. } = self.runs;
        if case.checks.lasting(&goal.name).is_some() {
            return Some("it must last, and an exploration has no time".into());
        }
        if was_reached {
            return None;
        }
        let Some(place) = nodes.goal(goal) else {
            let too_many = || format!("an exploration follows only {} goals", goals::MAX_GOALS);
            return Some(goals::predicate(goal).err().unwrap_or_else(too_many));
        };
        if let Some(doubt) = nodes.judge.as_ref()?.doubt(&goal.name).or_else(|| self.gap()) {
            return Some(doubt);
        }
        let mut eventual = self.report.judged.iter().filter(|it| it.demand == Demand::Eventually);
        Some(String::from(match (eventual.nth(place), self.report.bound, goal.within) {
            _ if ends.reached >> place & 1 == 0 => "no order reaches it within these bounds",
            _ if ends.misses_only_after_added_faults(place) => {
                "some orders miss it after a fault that the scenario does not have"
            }
            _ if ends.misses(End::Cut, place) => {
                "some orders reach it, and others need more timers"
            }
            _ if ends.misses(End::Quiet, place) => {
                "some orders miss it, but no run was found that does so with the scenario's times and plan"
            }
            (_, Some(_), _) => "some orders reach it, and not all were followed to their end",
            (None, ..) => {
                "endless orders cannot be judged with symmetry, or depth-first with a depth"
            }
            (Some(it), ..) if !it.finding.is_holding() => {
                "some orders reach it, and others go on for ever without it"
            }
            (.., Some(within)) => {
                return Some(format!(
                    "every order reaches it, but only a run can show that it takes at most {within}"
                ));
            }
            (.., None) => return None,
        }))
    }

    fn left_out(&self) -> Vec<&'static str> {
        let Runs { case, nodes, .. } = self.runs;
        let faults = self.options.faults;
        let requests = case
            .plan
            .items
            .iter()
            .filter(|item| matches!(item.action, orrery_sim::plan::Action::Request { .. }));
        let has_workload = case.clients.count > 0 && case.clients.workload.is_some();
        let all = [
            (is_script(case), "the plan's faults"),
            (case.swarm.is_some(), "the swarm's faults"),
            (
                faults.drops == 0 && case.links.all().any(|link| !link.loss.is_never()),
                "lost messages",
            ),
            (
                faults.duplicates == 0 && case.links.all().any(|link| !link.duplicate.is_never()),
                "duplicates",
            ),
            (has_workload || self.options.operations < requests.count(), "more operations"),
            (self.ends.is_some_and(|ends| ends.has(End::Cut)), "more timers"),
            (nodes.has_read_clock.get(), "clocks that advance"),
        ];
        all.into_iter().filter_map(|(is_left_out, what)| is_left_out.then_some(what)).collect()
    }
}

fn result(kind: PropertyKind, name: &str, doubt: Option<String>) -> PropertyResult {
    doubt.map_or_else(|| kind.held(name), |reason| kind.not_checked(name, &reason))
}
