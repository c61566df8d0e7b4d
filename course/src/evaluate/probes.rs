//! Single runs of the reference that say something about the tests.

use std::collections::BTreeSet;

use orrery_harness::Registry;
use orrery_harness::sim::{Duration, SimTime};
use orrery_process::internal::exchanges;
use orrery_run::spec::{Case, RunOptions};
use orrery_run::verdict::Verdict;
use serde_json::Value as Json;

use super::bench::Bench;
use super::{Options, explain};
use crate::files::Scratch;
use crate::{Assignment, Error};

/// The lengths of the empty runs. Shrinking first removes what happens, and then the time.
const EMPTY_RUNS: [Duration; 2] = [Duration::from_millis(1), Duration::from_secs(5)];

/// What the reference does in some test.
#[derive(Clone, Copy, Default)]
pub(crate) struct Usage {
    pub sends: bool,
    pub syncs: bool,
}

/// Calls `work` with one run of the reference for each scenario.
fn with_cases<T>(
    registry: &Registry,
    assignment: &Assignment,
    work: impl FnOnce(&Bench<'_>, Vec<Case>) -> Result<T, Error>,
) -> Result<T, Error> {
    let reference = assignment.reference()?;
    let tests = Scratch::for_processes(&assignment.test_files())?;
    let bench = Bench::alone(registry, assignment, &reference, tests.path(), &Options::default());
    let mut cases = bench.first_cases(&assignment.requirements)?;
    for case in &mut cases {
        case.parameters[explain::VERIFY] = false.into();
    }
    work(&bench, cases)
}

pub(crate) fn usage_of_reference(
    registry: &Registry,
    assignment: &Assignment,
) -> Result<Usage, Error> {
    with_cases(registry, assignment, |bench, cases| {
        let mut usage = Usage::default();
        for case in cases {
            if usage.sends && usage.syncs {
                break;
            }
            let report = bench.subject(&case).run(&case, &RunOptions::default())?;
            usage.sends |= report.messages > 0;
            usage.syncs |= report.stats.get("forced_writes").is_some_and(|count| count.value > 0);
        }
        Ok(usage)
    })
}

/// The requests in one run of each scenario, with the replies of the reference.
pub(crate) fn replies_of_reference(
    registry: &Registry,
    assignment: &Assignment,
) -> Result<Vec<Vec<(Json, Json)>>, Error> {
    with_cases(registry, assignment, |bench, cases| {
        cases.iter().map(|case| Ok(exchanges(bench.subject(case), case)?)).collect()
    })
}

/// Gives each checker runs without requests and faults. Returns their number, and a sentence for each rule that fails one.
pub(crate) fn failures_in_empty_runs(
    registry: &Registry,
    assignment: &Assignment,
) -> Result<(usize, Vec<String>), Error> {
    with_cases(registry, assignment, |bench, cases| {
        let mut checkers = BTreeSet::new();
        let mut rules = BTreeSet::new();
        let mut problems = vec![];
        for case in cases.iter().filter(|case| !case.parameters["checker"].is_null()) {
            let keys = ["checker", "rules", "checker_config"];
            if !checkers.insert(keys.map(|key| case.parameters[key].to_string())) {
                continue;
            }
            for length in EMPTY_RUNS {
                let empty = emptied(case, length);
                let report = bench.subject(case).run(&empty, &RunOptions::default())?;
                let failure = explain::of_report(&report);
                if report.verdict == Verdict::Fail && rules.insert(failure.rule.clone()) {
                    problems.push(format!(
                        "the reference fails a run of {length} without requests and faults, with the rules of {}: {}. \
                        A counterexample would shrink to that run. Let the rule raise `Unknown` until something is due, as `run.had_time` tells",
                        report.scenario,
                        bench.stable(&failure.sentence)
                    ));
                }
            }
        }
        Ok((checkers.len() * EMPTY_RUNS.len(), problems))
    })
}

fn emptied(case: &Case, length: Duration) -> Case {
    let mut empty = case.clone();
    empty.plan.items.clear();
    empty.swarm = None;
    empty.liveness = None;
    empty.clients.workload = None;
    empty.checks.goals.clear();
    empty.stop_at = case.stop_at.min(SimTime::ZERO.saturating_add(length));
    empty
}
